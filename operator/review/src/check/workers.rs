//! The mistakes of links, Connect workers and connectors. The Secrets that they reference are
//! assumed to exist.

use std::collections::BTreeMap;

use api::kafka_mirror_link::Side;
use plan::Reason;
use plan::kinds::connect::ManagedConnect;
use plan::kinds::connectors::Workers;
use plan::kinds::links::ManagedLink;
use plan::objects::labels::CREDENTIALS_LABEL;
use plan::objects::secret::Secret;
use plan::objects::verdict::Verdict;
use plan::rules::secret_access::SecretRules;
use serde_json::json;

use super::{Findings, granted_acls};
use crate::fleet::Fleet;
use crate::input::{Entry, Kind};

pub(super) fn check_link(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    let Some(link) = findings.entry.link() else { return };
    if !findings.entry.errors.is_empty() {
        return;
    }

    findings.stalls(link_stalls(&link, &secret_rules(fleet, &link.namespace)));

    for side in Side::BOTH {
        for (field, source) in link.spec.side(side).secret_refs() {
            findings.check_secret_key(fleet, &format!("spec.{side}.{field}"), source);
        }

        let Some(cluster) = fleet.link_cluster(&link, side) else { continue };
        match link.shared_login(side, &cluster.grants) {
            Ok(None) => findings.stalls(link.access(side, &cluster.for_users, &cluster.grants, None).err()),
            login => findings.stalls(login.err()),
        }
    }
}

/// The rules for the links and external clusters of a namespace.
pub(super) fn secret_rules(fleet: &Fleet<'_>, namespace: &str) -> SecretRules {
    let beside = fleet.all_clusters().filter(|cluster| cluster.entry.id.namespace == namespace);
    SecretRules::new(beside.flat_map(|cluster| cluster.for_users.secret_names.clone()).collect())
}

pub(super) fn labelled_secret() -> Secret {
    Secret::from_json(&json!({"metadata": {"labels": {CREDENTIALS_LABEL: "true"}}}))
}

/// The verdicts of the operator and of the workers on a link with a namespace, apart from those of its clusters.
pub fn link_stalls(link: &ManagedLink, rules: &SecretRules) -> Vec<Verdict> {
    let mut secrets: BTreeMap<String, Secret> = BTreeMap::new();
    for (_, reference) in Side::BOTH.iter().flat_map(|side| link.spec.side(*side).secret_refs()) {
        let secret = secrets.entry(reference.name.clone()).or_insert_with(labelled_secret);
        secret.data.insert(reference.key.clone(), b"value".to_vec());
    }

    let [source, target] = Side::BOTH.map(|side| {
        let mut endpoint = link.external_connection(side, &secrets, rules)?.endpoint;
        if link.cluster_of(side).is_some() {
            endpoint.bootstrap_servers = format!("{side}:9092");
        }
        Ok::<_, Verdict>(endpoint)
    });

    let mut verdicts = Vec::from_iter(link.template_problem());
    match (source, target) {
        (Ok(source), Ok(target)) => verdicts.extend(link.worker_config(source, target).err()),
        (source, target) => verdicts.extend(source.err().into_iter().chain(target.err())),
    }
    // The Secrets above have placeholder values, so a verdict on their contents means nothing.
    verdicts.retain(|verdict| verdict.reason != Reason::SecretInvalid);

    let filters = mirror::check_filters(&link.spec.settings).into_iter();
    verdicts
        .extend(filters.map(|violation| Verdict::stalled(Reason::InvalidSpec, format!("spec.{violation}"))));
    verdicts
}

pub(super) fn check_connect(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    let entry = findings.entry;
    let Some(connect) = entry.connect() else { return };

    let beside = fleet.with_kind(Kind::Connect).filter(|other| other.parent() == entry.parent());
    let mut earlier: Vec<ManagedConnect> =
        beside.filter(|other| other.id < entry.id).filter_map(Entry::connect).collect();
    for other in &mut earlier {
        other.status.group_id = Some(other.group_id());
    }
    findings.stalls(connect.check(&earlier).err());

    let Some(cluster) = fleet.cluster_for(entry) else { return };
    findings.stalls(connect.check_grant(&cluster.grants).err());
    findings.stalls(connect.check_mode(&cluster.grants).err());

    let Some(name) = &connect.spec.user else {
        return findings.stalls(connect.anonymous_connection(&cluster.for_users).err());
    };
    let Some(user) = fleet.get(&entry.neighbour(Kind::User, name)).and_then(Entry::user) else {
        let message = format!(
            "KafkaUser '{name}' is not in the input, and the workers need it: declare it, or add it with --with"
        );
        return findings.unknown(crate::Reason::ResourceMissing, "spec.user", message);
    };
    findings.stalls(connect.principal(Some(&user)).err());

    // This is no error, because ACLs can also be created by other means.
    let principal = user.principal_name();
    if cluster.for_users.enforces_acls
        && !cluster.grants.super_users.contains(&principal)
        && let Some(verdict) = connect.missing_rights(&principal, &granted_acls(&user, Some(cluster)), &[])
    {
        findings.unknown(crate::Reason::DependsOnLiveState, "spec.user", verdict.message);
    }
}

pub(super) fn check_connector(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    let Some(mut connector) = findings.entry.connector() else { return };
    let Some(connect) = findings.entry.parent().and_then(|id| fleet.get(&id)?.connect()) else { return };

    let secrets = connect.spec.secrets.iter().map(|name| (name.clone(), None)).collect();
    let workers = Workers { secrets, ..Workers::default() };

    // Each key is checked alone, because the operator reports only the first key with a problem.
    for config in std::mem::take(&mut connector.spec.config) {
        connector.spec.config = [config].into();
        findings.stalls(connector.config_problem(&workers));
    }
}
