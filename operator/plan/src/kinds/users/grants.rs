//! What a cluster allows to a user: its name, and from another namespace its ACLs.

use api::{AclPatternType, AclResource, AclResourceType, AclRule, AclRuleType};
use security::acl::WILDCARD;
use security::service_account;

use super::ManagedUser;
use crate::Reason;
use crate::objects::verdict::Verdict;
use crate::rules::grants::{Grants, has_prefix, quoted};
use crate::rules::link_users::is_link_principal;

impl ManagedUser {
    /// Why the cluster does not allow this user at all, if it does not.
    pub fn denial(&self, grants: &Grants) -> Option<Verdict> {
        let kind = grants.kind();
        let cluster = &self.spec.cluster;
        if let Some(denial) = link_user_denial(self, grants) {
            return Some(denial);
        }

        // A prefix of names says nothing about who is in a group, and its denials would reach other teams' users.
        if self.spec.is_group() && self.is_foreign() {
            let message = format!(
                "spec.principalType: only the namespace of {kind} '{cluster}' may declare a group: move the resource to {}",
                self.cluster_location()
            );
            return Some(Verdict::stalled(Reason::NotGranted, message));
        }

        let is_service_account = self.spec.service_account_name().is_some();
        let has_reserved_name =
            grants.accepts_service_accounts && self.principal_name().starts_with(service_account::PREFIX);
        if has_reserved_name && !is_service_account {
            let message = format!(
                "spec.userName: {kind} '{cluster}' has a listener for ServiceAccounts, which reserves the names that \
                 start with '{}': use another name, or a KafkaUser in the ServiceAccount's namespace with \
                 authentication: {{type: service-account, serviceAccountName: NAME}}",
                service_account::PREFIX
            );
            return Some(Verdict::stalled(Reason::ReservedName, message));
        }

        if self.is_foreign() {
            let Some(prefixes) = grants.prefixes(&self.namespace) else {
                let message = format!(
                    "{kind} '{cluster}' in {} accepts no users of this namespace: add it to \
                     spec.userNamespaces there",
                    self.cluster_location()
                );
                return Some(Verdict::stalled(Reason::NotGranted, message));
            };

            let name = self.spec.user_name.as_ref().unwrap_or(&self.name);
            // A name with `=` can be the subject of any certificate.
            let is_granted = has_prefix(name, prefixes) && !name.contains('=');
            // The principal of a ServiceAccount contains its namespace, and so needs no prefix.
            if !is_granted && !is_service_account {
                let message = format!(
                    "the user name '{name}' is outside this namespace's grant in spec.userNamespaces of {kind} \
                     '{cluster}': use a name that starts with {} and has no '='",
                    quoted(prefixes)
                );
                return Some(Verdict::stalled(Reason::NotGranted, message));
            }
        }

        let name = self.principal_name();
        // A link's user is in the cluster's namespace, but the link's namespace gets its credentials.
        let is_own = !self.is_foreign() && crate::rules::link_users::link_namespace(&self.name).is_none();
        let message = if ["ANONYMOUS", WILDCARD].contains(&name.as_str()) {
            format!("User:{name} is a reserved principal, which no KafkaUser can own: use another name")
        } else if !grants.super_users.contains(&name) || (is_own && grants.allows_super_user_resources) {
            return None;
        } else if grants.external.is_some() {
            format!(
                "User:{name} is the login of a {kind} for this Kafka, or in its spec.reservedUsers, so no KafkaUser can \
                 change it: use another name"
            )
        } else if is_own {
            format!(
                "User:{name} is a super user of {kind} '{cluster}': set \
                 spec.authorization.allowSuperUserResources: true there, or use another name"
            )
        } else {
            format!(
                "User:{name} is a super user of {kind} '{cluster}', which neither a link nor a KafkaUser of \
                 another namespace can own: use another name, or remove it from spec.authorization.superUsers and \
                 wait for the rolling restart"
            )
        };
        Some(Verdict::stalled(Reason::ReservedName, message))
    }

    /// The rules that the grant allows, and the verdict on the first that it does not.
    pub fn granted_rules(&self, grants: &Grants) -> (Vec<&AclRule>, Option<Verdict>) {
        let kind = grants.kind();
        let rules = self.spec.authorization.as_ref().map_or(&[][..], |authorization| &authorization.acls);
        if !self.is_foreign() {
            return (rules.iter().collect(), None);
        }

        let prefixes = grants.prefixes(&self.namespace).unwrap_or_default();
        let is_granted = |rule: &&AclRule| {
            let is_inside = |name: &str| name != WILDCARD && has_prefix(name, prefixes);
            rule.resource.kind != AclResourceType::Cluster
                && !is_for_tokens(rule)
                && rule.resource.name.as_deref().is_some_and(is_inside)
        };

        let verdict = rules.iter().position(|rule| !is_granted(&rule)).map(|index| {
            if is_for_tokens(&rules[index]) {
                let message = format!(
                    "spec.authorization.acls[{index}].resource: rights on users and delegation tokens allow logging in \
                     as another user, so only a KafkaUser in the cluster's namespace can have them: remove the rule"
                );
                return Verdict::stalled(Reason::AclNotGranted, message);
            }
            let message = format!(
                "spec.authorization.acls[{index}].resource: this namespace's grant in spec.userNamespaces of \
                 {kind} '{}' allows no cluster rights and no wildcard, only names that start with {}: remove or \
                 change the rule",
                self.spec.cluster,
                quoted(prefixes)
            );
            Verdict::stalled(Reason::AclNotGranted, message)
        });

        let (mut granted, refused): (Vec<&AclRule>, Vec<&AclRule>) = rules.iter().partition(is_granted);
        // Leaving a denial out must not give the user a right that the spec denies.
        for denial in refused.iter().filter(|rule| rule.kind == AclRuleType::Deny) {
            granted
                .retain(|rule| rule.kind == AclRuleType::Deny || !overlap(&denial.resource, &rule.resource));
        }
        (granted, verdict)
    }
}

fn is_for_tokens(rule: &AclRule) -> bool {
    matches!(rule.resource.kind, AclResourceType::User | AclResourceType::DelegationToken)
}

/// Whether some resource matches both patterns.
fn overlap(one: &AclResource, other: &AclResource) -> bool {
    let covers = |wide: &AclResource, narrow: &AclResource| {
        let [name, inner] = [wide, narrow].map(|resource| resource.name.as_deref().unwrap_or_default());
        match wide.pattern_type {
            AclPatternType::Literal => name == WILDCARD || name == inner,
            AclPatternType::Prefix | AclPatternType::Prefixed => inner.starts_with(name),
        }
    };
    one.kind == other.kind && (covers(one, other) || covers(other, one))
}

/// Why a user may not have its principal, if that is a link's. The grant is checked here as well, so that removing it
/// revokes the credentials of a link that is gone or cannot be reconciled.
fn link_user_denial(user: &ManagedUser, grants: &Grants) -> Option<Verdict> {
    let principal = user.principal_name();
    let name = principal.strip_prefix("CN=").unwrap_or(&principal);
    if !is_link_principal(name) {
        return None;
    }

    let link_namespace = user.name.strip_prefix(name).and_then(|rest| rest.strip_prefix('.'));
    let Some(namespace) = link_namespace.filter(|_| !user.is_foreign()) else {
        let message = format!("User:{principal} is reserved for a KafkaMirrorLink: use another name");
        return Some(Verdict::stalled(Reason::ReservedName, message));
    };

    (namespace != user.namespace && grants.mirror_grant(namespace).is_none()).then(|| {
        let message = format!(
            "this is the user of a KafkaMirrorLink in namespace '{namespace}', which is not in spec.mirrorNamespaces of \
             KafkaCluster '{}': add it there, or delete this resource",
            user.spec.cluster
        );
        Verdict::stalled(Reason::NotGranted, message)
    })
}
