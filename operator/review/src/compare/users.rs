//! What a user gains and loses. The ACLs are those that the operator would store, so a narrowed grant counts too.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use api::UserAuthenticationType::{ScramSha256, ScramSha512};
use plan::kinds::users::ManagedUser;
use security::acl::{
    Acl, Authorizer, AuthorizerConfig, Decision, Operation, PatternType, Permission, ResourceType, WILDCARD,
};
use security::{Principal, Requester};

use super::{Fleets, Lines, Pair, external};
use crate::Reason;
use crate::check::granted_acls;
use crate::input::Entry;

const ACLS: &str = "spec.authorization.acls";

pub(super) fn creation(fleets: Fleets<'_>, lines: &mut Lines<'_>) {
    let Some(user) = lines.entry.user() else { return };
    let cluster = fleets.new.cluster_for(lines.entry);
    if lines.is_refused() {
        return;
    }

    if user.spec.adopt {
        let message = "adopts the principal if it exists, and replaces the credentials, ACLs and quotas that the spec declares";
        lines.add(Reason::DependsOnLiveState, "spec.adopt", message);
    } else {
        lines.add(Reason::Created, "", "is created");
    }

    if cluster.is_some_and(|cluster| cluster.grants.super_users.contains(&user.principal_name())) {
        lines.add(Reason::PermissionWidened, "", "is a super user, and may do everything");
    }
    add_acl_changes(&user, &Pair { old: BTreeSet::new(), new: granted_acls(&user, cluster) }, lines);
}

pub(super) fn update(fleets: Fleets<'_>, entries: Pair<&Entry>, lines: &mut Lines<'_>) {
    let Some(users) = entries.and_then(Entry::user) else { return };
    let sides = users.as_ref().zip(fleets.zip(entries).map(|(fleet, entry)| fleet.cluster_for(entry)));
    let keeps_all = external::keeps(fleets, entries.new, api::Deletable::Users);

    let is_denied =
        sides.map(|(user, cluster)| cluster.is_some_and(|cluster| user.denial(&cluster.grants).is_some()));
    if is_denied.new && !is_denied.old {
        if keeps_all {
            lines.add(
                Reason::NotRevoked,
                "spec",
                "is no longer granted, but keeps its credentials, ACLs and quotas",
            );
            return;
        }
        lines.add(
            Reason::UserRevoked,
            "spec",
            "is no longer granted, and loses its credentials, ACLs and quotas",
        );
        return;
    }

    let mut acls = sides.map(|(user, cluster)| granted_acls(user, cluster));
    if keeps_all {
        for acl in acls.old.difference(&acls.new) {
            let message = format!(
                "keeps its ACL for {:?} on {}, and stalls: its external cluster does not allow the deletion",
                acl.operation,
                resource_name(acl)
            );
            lines.add(Reason::NotRevoked, ACLS, message);
        }
        acls.new.extend(acls.old.iter().cloned());
    }
    add_acl_changes(&users.new, &acls, lines);
    lines.explain(ACLS);

    let quotas = sides.and_then(|(user, cluster)| Some(user.effective_quotas(&cluster?.grants)));
    if quotas.is_some_and(|quotas| quotas.differs()) && !lines.is_unexplained("spec.quotas") {
        lines.add(Reason::Changed, "spec.quotas", "its quotas follow the new maxQuotas of its namespace");
    }

    if keeps_all {
        add_kept_parts(users.as_ref(), lines);
    }

    for name in fleets.changed_secrets(entries.new, users.new.spec.password_ref().map(|source| &source.name))
    {
        lines.add(
            Reason::CredentialsChanged,
            "",
            format!("Secret '{name}' with its password changes or is removed"),
        );
    }
}

/// Explains the password and the quotas that leave the spec, and stay in an external cluster.
fn add_kept_parts(users: Pair<&ManagedUser>, lines: &mut Lines<'_>) {
    const CAUSE: &str = "its external cluster does not allow the deletion";

    let types = users.map(|user| user.spec.authentication_type());
    if types.differs() && matches!(types.old, Some(ScramSha256 | ScramSha512)) {
        lines.add(
            Reason::NotRevoked,
            "spec.authentication",
            format!("its previous password stays valid: {CAUSE}"),
        );
    }

    let quotas = users.map(|user| serde_json::json!(user.spec.quotas));
    for (name, _) in
        quotas.old.as_object().into_iter().flatten().filter(|(name, _)| quotas.new[name].is_null())
    {
        lines.add(
            Reason::Changed,
            &format!("spec.quotas.{name}"),
            format!("keeps its quota {name}: {CAUSE}"),
        );
    }
}

fn add_acl_changes(user: &ManagedUser, acls: &Pair<BTreeSet<Acl>>, lines: &mut Lines<'_>) {
    let removed = acls.old.difference(&acls.new).map(|acl| match acl.permission {
        Permission::Deny => (Reason::PermissionWidened, "is no longer denied", acl),
        _ if is_still_allowed(user, acl, &acls.new) => (Reason::Changed, "keeps, through another ACL,", acl),
        _ => (Reason::PermissionLost, "loses", acl),
    });
    let added = acls.new.difference(&acls.old).map(|acl| match acl.permission {
        Permission::Deny => (Reason::PermissionLost, "is denied", acl),
        _ if is_wide(acl) => (Reason::PermissionWidened, "gains", acl),
        _ => (Reason::Changed, "gains", acl),
    });

    // One line has all operations on a resource.
    let mut grouped: BTreeMap<(String, &str), (Reason, Vec<String>)> = BTreeMap::new();
    for (reason, verb, acl) in removed.chain(added) {
        let (_, operations) = grouped.entry((resource_name(acl), verb)).or_insert((reason, Vec::new()));
        operations.push(format!("{:?}", acl.operation));
    }
    for ((resource, verb), (reason, operations)) in grouped {
        lines.add(reason, ACLS, format!("{verb} {} on {resource}", operations.join(", ")));
    }
}

/// Whether the `remaining` ACLs allow all that `removed` did, according to the broker's authorizer.
/// New denials are ignored, because they get their own lines.
fn is_still_allowed(user: &ManagedUser, removed: &Acl, remaining: &BTreeSet<Acl>) -> bool {
    let mut authorizer = Authorizer::new(AuthorizerConfig::default());
    for acl in remaining.iter().filter(|acl| acl.permission == Permission::Allow) {
        if acl.host == WILDCARD || acl.host == removed.host {
            authorizer.insert(&Acl { host: WILDCARD.to_owned(), ..acl.clone() });
        }
    }

    // Only a pattern that is at least as wide matches a name with this ending.
    let ending = if removed.pattern_type == PatternType::Prefixed { "\0" } else { "" };
    let name = format!("{}{ending}", removed.resource_name);

    let requester = Requester::new(Principal::user(&user.principal_name()), Ipv4Addr::LOCALHOST.into());
    let operations = if removed.operation == Operation::All {
        removed.resource_type.operations()
    } else {
        &[removed.operation]
    };
    operations.iter().all(|operation| {
        authorizer.authorize(&requester, *operation, removed.resource_type, &name) == Decision::Allowed
    })
}

fn is_wide(acl: &Acl) -> bool {
    is_wildcard(acl) || matches!(acl.resource_type, ResourceType::Cluster | ResourceType::User)
}

fn is_wildcard(acl: &Acl) -> bool {
    acl.pattern_type == PatternType::Literal && acl.resource_name == WILDCARD
}

/// Describes an ACL's resource, such as `topic payments`, `every group`, or `topics that start with
/// shop. from 10.0.0.1`.
fn resource_name(acl: &Acl) -> String {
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
