//! What a user gains and loses. The ACLs are those that the operator would store, so a narrowed grant counts too.

use std::collections::BTreeSet;

use api::UserAuthenticationType::{ScramSha256, ScramSha512};
use plan::kinds::users::ManagedUser;
use security::acl::Acl;

use super::acls::{self, resource_name};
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
        add_adoption("if it exists", lines);
    } else {
        lines.add(Reason::Created, "", "is created");
    }

    if cluster.is_some_and(|cluster| cluster.grants.super_users.contains(&user.principal_name())) {
        lines.add(Reason::PermissionWidened, "", "is a super user, and may do everything");
    }
    add_acl_changes(&user, &Pair { old: BTreeSet::new(), new: granted_acls(&user, cluster) }, lines);
}

fn add_adoption(condition: &str, lines: &mut Lines<'_>) {
    let message = format!(
        "adopts the principal {condition}, and replaces the credentials, ACLs and quotas that the spec declares"
    );
    lines.add(Reason::DependsOnLiveState, "spec.adopt", message);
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

    if users.new.spec.adopt && !users.old.spec.adopt && entries.old.id == entries.new.id {
        add_adoption("unless it owns it already", lines);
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

    for name in fleets.changed_secret_keys(entries.new, users.new.spec.password_ref()) {
        lines.add(
            Reason::CredentialsChanged,
            "",
            format!("its password in Secret '{name}' changes or is removed"),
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
    for (reason, message) in acls::changes(user.principal(), acls.as_ref()) {
        lines.add(reason, ACLS, message);
    }
}
