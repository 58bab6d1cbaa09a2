//! Decides whether a requester may perform an operation on a resource.

use std::collections::{BTreeMap, BTreeSet};

use super::patterns::{Map, Patterns};
use super::{Acl, Host, Operation, PatternType, Permission, ResourceType, WILDCARD, WILDCARD_PRINCIPAL};
use crate::{Principal, Requester};

/// The static configuration of the authorizer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuthorizerConfig {
    /// `super.users`.
    pub super_users: BTreeSet<Principal>,
    /// `allow.everyone.if.no.acl.found`: allows access to a resource that no ACL of any principal matches.
    pub allows_resources_without_acls: bool,
    /// `ottla.authorizer.enforce=false`: denials are logged, but the requests proceed.
    pub only_logs_denials: bool,
}

impl AuthorizerConfig {
    /// Whether ACLs do not apply to `principal`.
    pub fn is_super_user(&self, principal: &Principal) -> bool {
        principal.is_node() || self.super_users.contains(principal)
    }

    /// How far ACLs restrict the other principals.
    pub fn enforcement(&self) -> Enforcement {
        if self.only_logs_denials {
            Enforcement::OnlyLogged
        } else if self.allows_resources_without_acls {
            Enforcement::WhereAclsExist
        } else {
            Enforcement::Everywhere
        }
    }
}

/// How far an authorizer restricts requests. The numbers are those of DescribeSession.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum Enforcement {
    /// Every operation needs an ACL.
    Everywhere = 1,
    /// A resource that no ACL matches is open to everyone.
    WhereAclsExist = 2,
    /// Denials are logged, and everything is allowed.
    OnlyLogged = 3,
}

impl Enforcement {
    /// `None` for 0, which a broker that does not report it leaves, and for the numbers of later releases.
    pub fn from_number(number: i8) -> Option<Self> {
        [Self::Everywhere, Self::WhereAclsExist, Self::OnlyLogged].into_iter().find(|it| *it as i8 == number)
    }
}

/// The result of an authorization.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// The operation is allowed.
    Allowed,
    /// A DENY ACL matches.
    DeniedByAcl,
    /// No ALLOW ACL matches.
    NoMatchingAcl,
}

/// The part of an ACL that is not its principal or pattern.
#[derive(Debug, PartialEq)]
struct Rule {
    host: Host,
    operation: Operation,
    permission: Permission,
}

impl Rule {
    fn from_acl(acl: &Acl) -> Self {
        Self { host: Host::parse(&acl.host), operation: acl.operation, permission: acl.permission }
    }

    fn is_for(&self, requester: &Requester) -> bool {
        self.host.matches(requester.address())
    }

    fn names(&self, permission: Permission, operation: Operation) -> bool {
        self.permission == permission && [Operation::All, operation].contains(&self.operation)
    }
}

/// The ACLs of one resource type.
#[derive(Debug, Default)]
struct Index {
    by_principal: Map<Patterns<Rule>>,
    /// The patterns of all principals together.
    all: Patterns<()>,
}

/// The ACLs of a cluster, indexed by principal and pattern.
#[derive(Debug, Default)]
pub struct Authorizer {
    config: AuthorizerConfig,
    by_type: BTreeMap<ResourceType, Index>,
}

impl Authorizer {
    /// An authorizer without ACLs.
    pub fn new(config: AuthorizerConfig) -> Self {
        Self { config, by_type: BTreeMap::new() }
    }

    /// Adds an ACL. One that is added twice must be removed twice.
    pub fn insert(&mut self, acl: &Acl) {
        let index = self.by_type.entry(acl.resource_type).or_default();
        let patterns = index.by_principal.entry(acl.principal.clone()).or_default();
        patterns.insert(acl.pattern_type, &acl.resource_name, Rule::from_acl(acl));
        index.all.insert(acl.pattern_type, &acl.resource_name, ());
    }

    /// Removes an ACL that was added.
    pub fn remove(&mut self, acl: &Acl) {
        let Some(index) = self.by_type.get_mut(&acl.resource_type) else { return };
        let Some(patterns) = index.by_principal.get_mut(&acl.principal) else { return };
        patterns.remove(acl.pattern_type, &acl.resource_name, &Rule::from_acl(acl));
        if patterns.is_empty() {
            index.by_principal.remove(&acl.principal);
        }
        index.all.remove(acl.pattern_type, &acl.resource_name, &());
    }

    /// Super users are always allowed. Otherwise a matching DENY, for the user or for one of its groups, wins over any
    /// ALLOW.
    pub fn authorize(
        &self,
        requester: &Requester,
        operation: Operation,
        resource_type: ResourceType,
        name: &str,
    ) -> Decision {
        if self.config.is_super_user(requester.principal()) {
            return Decision::Allowed;
        }

        let mut is_allowed = false;
        let rules = self.patterns_of(requester, resource_type).flat_map(|patterns| patterns.matching(name));
        for rule in rules.filter(|rule| rule.is_for(requester)) {
            if rule.names(Permission::Deny, operation) {
                return Decision::DeniedByAcl;
            }
            is_allowed |= rule.names(Permission::Allow, operation)
                || (rule.permission == Permission::Allow && rule.operation.implies(operation));
        }

        let has_no_acls =
            || self.by_type.get(&resource_type).is_none_or(|index| index.all.matching(name).next().is_none());
        if is_allowed || (self.config.allows_resources_without_acls && has_no_acls()) {
            Decision::Allowed
        } else {
            Decision::NoMatchingAcl
        }
    }

    /// Whether the operation is allowed on at least one possible resource of the type, as Kafka's
    /// `authorizeByResourceType` decides it: an ALLOW counts unless a DENY covers its whole pattern.
    pub fn authorize_any(
        &self,
        requester: &Requester,
        operation: Operation,
        resource_type: ResourceType,
    ) -> bool {
        // No topic has this name, so only wildcards and the configuration can allow it.
        if self.authorize(requester, operation, resource_type, "\0") == Decision::Allowed {
            return true;
        }

        let patterns = || self.patterns_of(requester, resource_type);
        let applies = |rule: &Rule, permission| rule.is_for(requester) && rule.names(permission, operation);
        let is_covered = |pattern_type: PatternType, name: &str| {
            let literal = if pattern_type == PatternType::Literal { name } else { WILDCARD };
            patterns().any(|patterns| {
                let mut rules = patterns
                    .literal(WILDCARD)
                    .chain(patterns.literal(literal))
                    .chain(patterns.prefixes_of(name));
                rules.any(|rule| applies(rule, Permission::Deny))
            })
        };
        patterns().flat_map(Patterns::iter).any(|(pattern_type, name, rule)| {
            applies(rule, Permission::Allow) && !is_covered(pattern_type, name)
        })
    }

    fn patterns_of<'a>(
        &'a self,
        requester: &'a Requester,
        resource_type: ResourceType,
    ) -> impl Iterator<Item = &'a Patterns<Rule>> {
        let index = self.by_type.get(&resource_type);
        let groups = requester.groups().principals().iter().map(Principal::as_str);
        let principals = [requester.principal().as_str(), WILDCARD_PRINCIPAL].into_iter().chain(groups);
        principals.filter_map(move |principal| index?.by_principal.get(principal))
    }
}
