//! Finds the ACLs that would allow more without the DENYs that an export leaves out.
//!
//! A DENY reaches beyond its own principal: that of `User:*` limits every ALLOW, and a session has the ACLs of its user
//! and of all its groups. Who is in a group is not known, so anyone may be.

use std::collections::{BTreeMap, BTreeSet};

use security::acl::{Acl, Host, Operation, PatternType, Permission, WILDCARD};

/// An ALLOW, and the DENY without which it permits more.
pub(super) struct Widening<'a> {
    pub(super) allow: &'a Acl,
    pub(super) deny: &'a Acl,
}

/// Those of the `exportable` principals whose ACLs must be left out too, each with the first reason.
pub(super) fn widenings<'a>(
    acls: &'a BTreeSet<Acl>,
    exportable: &BTreeSet<String>,
) -> BTreeMap<&'a str, Widening<'a>> {
    let (exported, mut omitted): (Vec<&Acl>, Vec<&Acl>) =
        acls.iter().partition(|acl| exportable.contains(&acl.principal));

    let mut found = BTreeMap::new();
    while let Some(deny) = omitted.pop() {
        if deny.permission != Permission::Deny {
            continue;
        }

        for &allow in exported.iter().filter(|acl| acl.permission == Permission::Allow && limits(deny, acl)) {
            let has_same_deny = acls.contains(&Acl { principal: allow.principal.clone(), ..deny.clone() });
            if has_same_deny || found.contains_key(allow.principal.as_str()) {
                continue;
            }

            found.insert(allow.principal.as_str(), Widening { allow, deny });
            // A resource has all ACLs of its principal or none, so its own DENYs are left out as well.
            omitted.extend(exported.iter().filter(|acl| acl.principal == allow.principal));
        }
    }
    found
}

/// Whether some request could match both ACLs.
fn limits(deny: &Acl, allow: &Acl) -> bool {
    let are_both_users = [deny, allow].iter().all(|acl| acl.principal.starts_with("User:"));
    let may_share_session = !are_both_users || deny.shares_principal_with(allow);

    may_share_session
        && deny.resource_type == allow.resource_type
        && (covers_name(deny, allow) || covers_name(allow, deny))
        && share_operation(deny.operation, allow.operation)
        && share_client(&Host::parse(&deny.host), &Host::parse(&allow.host))
}

/// Whether the pattern of `acl` matches the name or prefix of `other`.
fn covers_name(acl: &Acl, other: &Acl) -> bool {
    if acl.pattern_type == PatternType::Prefixed {
        other.resource_name.starts_with(&acl.resource_name)
    } else {
        acl.resource_name == WILDCARD || acl.resource_name == other.resource_name
    }
}

fn share_operation(denied: Operation, allowed: Operation) -> bool {
    [denied, allowed].contains(&Operation::All) || denied == allowed || allowed.implies(denied)
}

/// A host name counts as any client, because another vendor's authorizer may match it.
fn share_client(denied: &Host, allowed: &Host) -> bool {
    match (denied, allowed) {
        (Host::Unmatched(_), _) => true,
        (Host::Address(address), other) | (other, Host::Address(address)) => other.matches(*address),
        (Host::Subnet(one), Host::Subnet(other)) => one.covers(*other) || other.covers(*one),
        _ => true,
    }
}
