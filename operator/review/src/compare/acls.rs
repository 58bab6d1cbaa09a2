//! What one principal gains and loses between two sets of ACLs, for Ottla's users and Strimzi's.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use security::acl::{
    Acl, Authorizer, AuthorizerConfig, Decision, Operation, PatternType, Permission, ResourceType, WILDCARD,
};
use security::{Principal, Requester};

use super::Pair;
use crate::Reason;

/// The reason and the message of each line.
pub(crate) fn changes(principal: Principal, acls: Pair<&BTreeSet<Acl>>) -> Vec<(Reason, String)> {
    let requester = Requester::new(principal, Ipv4Addr::LOCALHOST.into());
    let mut before = Allowed::new(acls.old);
    let mut after = Allowed::new(acls.new);
    let narrow = NarrowAcls::new(acls.old);

    let removed = acls.old.difference(acls.new).map(|acl| match acl.permission {
        Permission::Deny => (Reason::PermissionWidened, "is no longer denied", acl),
        _ if after.covers(&requester, acl) => (Reason::Changed, "keeps, through another ACL,", acl),
        _ => (Reason::PermissionLost, "loses", acl),
    });
    let added = acls.new.difference(acls.old).map(|acl| match acl.permission {
        Permission::Deny => (Reason::PermissionLost, "is denied", acl),
        _ if is_wide(acl) => (Reason::PermissionWidened, "gains", acl),
        _ if narrow.is_widened_by(acl) && !before.covers(&requester, acl) => {
            (Reason::PermissionWidened, "gains", acl)
        }
        _ => (Reason::Changed, "gains", acl),
    });

    // One line has all operations on a resource that have the same consequence.
    let mut grouped: BTreeMap<_, (Reason, Vec<String>)> = BTreeMap::new();
    for (reason, verb, acl) in removed.chain(added) {
        let key = (resource_name(acl), verb, reason.name());
        let (_, operations) = grouped.entry(key).or_insert((reason, Vec::new()));
        operations.push(format!("{:?}", acl.operation));
    }

    let mut lines = Vec::new();
    for ((resource, verb, _), (reason, operations)) in grouped {
        lines.push((reason, format!("{verb} {} on {resource}", operations.join(", "))));
    }
    lines
}

/// Asks the broker's authorizer what a set of ACLs allows. Denials get their own lines, and are left out.
struct Allowed<'a> {
    acls: &'a BTreeSet<Acl>,
    /// An authorizer with the ACLs of each host, built once: building one for each ACL takes quadratic time.
    by_host: BTreeMap<String, Authorizer>,
}

impl<'a> Allowed<'a> {
    fn new(acls: &'a BTreeSet<Acl>) -> Self {
        Self { acls, by_host: BTreeMap::new() }
    }

    /// Whether these ACLs allow all that `other` allows.
    fn covers(&mut self, requester: &Requester, other: &Acl) -> bool {
        if self.by_host.is_empty() {
            for acl in self.acls.iter().filter(|acl| acl.permission == Permission::Allow) {
                let authorizer = self.by_host.entry(acl.host.clone());
                let authorizer = authorizer.or_insert_with(|| Authorizer::new(AuthorizerConfig::default()));
                authorizer.insert(&Acl { host: WILDCARD.to_owned(), ..acl.clone() });
            }
        }

        // Only a pattern that is at least as wide matches a name with this ending.
        let ending = if other.pattern_type == PatternType::Prefixed { "\0" } else { "" };
        let name = format!("{}{ending}", other.resource_name);

        let operations = if other.operation == Operation::All {
            other.resource_type.operations()
        } else {
            &[other.operation]
        };
        operations.iter().all(|operation| {
            let mut authorizers =
                [WILDCARD, &other.host].into_iter().filter_map(|host| self.by_host.get(host));
            authorizers.any(|authorizer| {
                authorizer.authorize(requester, *operation, other.resource_type, &name) == Decision::Allowed
            })
        })
    }
}

/// The permissions that a user had, sorted so that those below a prefix are found without a scan.
struct NarrowAcls<'a>(BTreeMap<(ResourceType, &'a str), Vec<&'a Acl>>);

impl<'a> NarrowAcls<'a> {
    fn new(acls: &'a BTreeSet<Acl>) -> Self {
        let mut by_name: BTreeMap<_, Vec<&Acl>> = BTreeMap::new();
        for acl in acls.iter().filter(|acl| acl.permission == Permission::Allow) {
            by_name.entry((acl.resource_type, acl.resource_name.as_str())).or_default().push(acl);
        }
        Self(by_name)
    }

    /// Whether `added` extends one of them to more names or to every host, or to deleting and altering. A permission
    /// on another resource, or `Write` beside `Read`, is an ordinary addition.
    fn is_widened_by(&self, added: &'a Acl) -> bool {
        let name = added.resource_name.as_str();
        let is_prefix = added.pattern_type == PatternType::Prefixed;
        let is_destructive = matches!(
            added.operation,
            Operation::All | Operation::Delete | Operation::Alter | Operation::AlterConfigs
        );

        let following = self.0.range((added.resource_type, name)..);
        let matched = following.take_while(|((resource_type, other), _)| {
            *resource_type == added.resource_type
                && if is_prefix { other.starts_with(name) } else { *other == name }
        });
        matched.flat_map(|(_, acls)| acls).any(|old| {
            let has_more_names =
                is_prefix && (old.pattern_type != added.pattern_type || old.resource_name != name);
            let has_more_hosts = added.host == WILDCARD && old.host != WILDCARD;
            is_destructive || has_more_names || has_more_hosts
        })
    }
}

fn is_wide(acl: &Acl) -> bool {
    is_wildcard(acl) || matches!(acl.resource_type, ResourceType::Cluster | ResourceType::User)
}

fn is_wildcard(acl: &Acl) -> bool {
    acl.pattern_type == PatternType::Literal && acl.resource_name == WILDCARD
}

/// Describes an ACL's resource, such as `topic payments`, `every group`, or `topics that start with
/// shop. from 10.0.0.1`.
pub(crate) fn resource_name(acl: &Acl) -> String {
    let kind = acl.resource_type.name().to_lowercase().replace('_', " ");
    let resource = if acl.resource_type == ResourceType::Cluster {
        "the cluster".to_owned()
    } else if is_wildcard(acl) {
        format!("every {kind}")
    } else if acl.pattern_type == PatternType::Prefixed {
        format!("{kind}s that start with {}", acl.resource_name)
    } else {
        format!("{kind} {}", acl.resource_name)
    };

    if acl.host == WILDCARD { resource } else { format!("{resource} from {}", acl.host) }
}
