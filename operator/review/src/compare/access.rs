//! The changes of a cluster that lock clients out or let them in, with the declared users whom they affect, and
//! those that hide clients from the audit log.

use api::{Listener, ListenerType};
use serde_json::json;

use super::fields::text;
use super::{Fleets, Lines, Pair};
use crate::Reason;
use crate::check::granted_acls;
use crate::fleet::OwnCluster;
use crate::input::{Entry, Kind};
use crate::report::listed;

pub(super) fn update(fleets: Fleets<'_>, clusters: Pair<&OwnCluster<'_>>, lines: &mut Lines<'_>) {
    let listeners = clusters.map(|cluster| &cluster.resource.spec.listeners);

    for old in listeners.old {
        let name = &old.name;
        let field = format!("spec.listeners[{name}]");
        let users = || affected_users(fleets, clusters, name);

        match listeners.new.iter().find(|new| new.name == *name) {
            None => {
                lines.add(
                    Reason::ListenerRemoved,
                    &field,
                    format!("listener {name} is removed: its clients cannot connect{}", users()),
                );
            }
            Some(new) if new.authentication_type() != old.authentication_type() => {
                let effect = if new.authentication.is_none() {
                    "anyone who reaches it can connect"
                } else if new.service_accounts().is_some() {
                    "every pod can log in, and clients need the token of a ServiceAccount"
                } else {
                    "clients need other credentials"
                };
                let message = format!(
                    "listener {name}: authentication {} -> {}: {effect}{}",
                    login(old),
                    login(new),
                    users()
                );
                lines.add(Reason::AuthenticationChanged, &format!("{field}.authentication"), message);
            }
            Some(_) => {}
        }
    }

    for added in listeners.new.iter().filter(|new| listeners.old.iter().all(|old| old.name != new.name)) {
        if added.service_accounts().is_some() {
            let message = format!(
                "listener {} is added for ServiceAccounts: every pod can log in, and gets what ACLs allow to User:*",
                added.name
            );
            lines.add(Reason::AuthenticationChanged, &format!("spec.listeners[{}]", added.name), message);
        }

        let is_external = !matches!(added.kind, ListenerType::Internal | ListenerType::ClusterIp);
        let had_logins = listeners.old.iter().any(|old| old.authentication.is_some());
        if added.authentication.is_none() && (is_external || had_logins) {
            let message = format!(
                "listener {} is added without authentication: anyone who reaches it can connect",
                added.name
            );
            lines.add(Reason::AuthenticationChanged, &format!("spec.listeners[{}]", added.name), message);
        }
    }

    add_authorization(fleets, clusters, lines);
    add_audit(clusters, lines);

    let has_tokens = clusters.map(|cluster| cluster.resource.spec.has_delegation_tokens());
    if has_tokens.differs() {
        let message = format!(
            "clients can {} log in with delegation tokens",
            if has_tokens.new { "also" } else { "no longer" }
        );
        lines.add(Reason::AuthenticationChanged, "spec.delegationTokens", message);
    }
}

fn add_authorization(fleets: Fleets<'_>, clusters: Pair<&OwnCluster<'_>>, lines: &mut Lines<'_>) {
    if !clusters.map(|cluster| std::collections::BTreeSet::from_iter(&cluster.grants.super_users)).differs() {
        lines.explain("spec.authorization.superUsers");
    }

    let enforces = clusters.map(|cluster| cluster.for_users.enforces_acls);
    if enforces.old && !enforces.new {
        lines.add(
            Reason::AuthorizationChanged,
            "spec.authorization",
            "ACLs are no longer enforced: every client may do everything",
        );
    } else if enforces.new && !enforces.old {
        let users = fleets.new.members(&clusters.new.entry.id, Kind::User).filter_map(Entry::user);
        let without_acls = users
            .filter(|user| !user.spec.is_group() && granted_acls(user, Some(clusters.new)).is_empty())
            .map(|user| user.principal_name());
        let locked_out =
            without_acls.filter(|name| !clusters.new.grants.super_users.contains(name)).collect();

        let message = format!(
            "ACLs are enforced: every request that none allows is denied{}",
            clause("users without ACLs", locked_out)
        );
        lines.add(Reason::AuthorizationChanged, "spec.authorization.enforce", message);
        lines.explain("spec.authorization.type");
    }
}

fn add_audit(clusters: Pair<&OwnCluster<'_>>, lines: &mut Lines<'_>) {
    let audits = clusters.map(|cluster| cluster.resource.spec.audit.clone().unwrap_or_default());

    let removed = &audits.old.classes() - &audits.new.classes();
    if !removed.is_empty() {
        let names: Vec<&str> = removed.iter().map(|class| class.name()).collect();
        let message = format!("the audit log no longer records {}", names.join(", "));
        lines.add(Reason::AuditReduced, "spec.audit.events", message);
    }

    let mut excluded = audits.new.exclude_principals;
    excluded.retain(|principal| !audits.old.exclude_principals.contains(principal));
    if !excluded.is_empty() {
        let message = format!("the audit log leaves out the logins and accesses of {}", listed(excluded));
        lines.add(Reason::AuditReduced, "spec.audit.excludePrincipals", message);
    }
}

/// The end of a message, which lists the users that a listener accepted and no longer does.
fn affected_users(fleets: Fleets<'_>, clusters: Pair<&OwnCluster<'_>>, listener: &str) -> String {
    let mut locked_out = Vec::new();
    let mut moved = Vec::new();
    for user in fleets.old.members(&clusters.old.entry.id, Kind::User).filter_map(Entry::user) {
        let accepting = clusters.map(|cluster| cluster.listeners_for(&user));
        if !accepting.old.contains(&listener) || accepting.new.contains(&listener) {
            continue;
        }

        let group = if accepting.new.is_empty() { &mut locked_out } else { &mut moved };
        group.push(user.principal_name());
    }
    clause("users who lose access", locked_out) + &clause("users who need another listener", moved)
}

fn clause(title: &str, names: Vec<String>) -> String {
    if names.is_empty() { String::new() } else { format!("; {title}: {}", listed(names)) }
}

fn login(listener: &Listener) -> String {
    listener.authentication_type().map_or_else(|| "none".to_owned(), |kind| text(&json!(kind)))
}
