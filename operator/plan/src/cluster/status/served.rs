//! The listeners as the brokers serve them. Clients get a changed listener only once no broker has the old one, and a
//! new one once all brokers have it.

use api::{Listener, ListenerStatus, ListenerType};
use k8s_openapi::api::apps::v1::StatefulSet;
use render::{NodeSpec, Placement};
use serde_json::json;

use super::registry;
use crate::cluster::build::listeners;
use crate::cluster::live::{bucket_wait, pods, remote, restore, secret_backup, topic_policies};
use crate::cluster::names::{NODE_SPEC, Names, PLACEMENT, broker_pools, node_ids};
use crate::cluster::{Facts, clients_ca};
use crate::kinds::users::ClusterFacts;
use crate::objects::object::{ObjectExt, StatefulSetExt};
use crate::rules::grants::Grants;
use crate::rules::recovery::{ALLOW_WORKERS, Recovery};
use crate::{Kind, ObjectId};

/// What a broker has started with, or will start with.
struct Settings(NodeSpec, Placement);

impl Settings {
    fn from_pod(pod: &impl ObjectExt) -> Option<Self> {
        let spec = NodeSpec::from_json(pod.annotation(NODE_SPEC)?).ok()?;
        Some(Self(spec, Placement::from_json(pod.annotation(PLACEMENT)?).ok()?))
    }

    /// `listener` with the port, TLS and authentication that this broker has for its name.
    fn apply(&self, listener: &Listener) -> Option<Listener> {
        let security = self.0.security.listeners.get(&listener.name);
        let kind = security.and_then(|security| security.authentication);
        let authentication = if kind == listener.authentication_type() {
            listener.authentication.clone()
        } else {
            kind.and_then(|kind| serde_json::from_value(json!({"type": kind})).ok())
        };
        let port = self.1.listeners.get(&listener.name)?.port;
        let tls = security.is_some_and(|it| it.tls);
        Some(Listener { port, tls, authentication, ..listener.clone() })
    }

    /// Like [`Self::apply`], and with the audience that this broker requires of ServiceAccounts.
    fn variant(&self, cluster: &api::KafkaCluster, listener: &Listener) -> Option<Listener> {
        let mut variant = self.apply(listener)?;
        let security = self.0.security.listeners.get(&listener.name);
        let audience =
            security.and_then(|security| Some(security.service_accounts.as_ref()?.audience.clone()));

        if audience != cluster.token_audience(&variant) {
            variant.authentication.as_mut()?.audience = audience;
        }
        Some(variant)
    }

    /// A listener of this broker that the spec no longer has.
    fn removed(&self, name: &str) -> Option<Listener> {
        let placement = self.1.listeners.get(name)?;
        let kind = match (placement.node_ports.is_empty(), &placement.source) {
            (false, _) => ListenerType::NodePort,
            (true, Some(_)) => ListenerType::LoadBalancer,
            (true, None) => ListenerType::Internal,
        };
        self.apply(&serde_json::from_value(json!({"name": name, "port": placement.port, "type": kind})).ok()?)
    }
}

fn brokers(facts: &Facts) -> Vec<Settings> {
    let names = Names(&facts.cluster);
    let mut all = Vec::new();
    for pool in broker_pools(&facts.cluster) {
        let set = facts.own_as::<StatefulSet>(&ObjectId::new(Kind::StatefulSet, names.stateful_set(pool)));
        let for_node = |id| match pods::find(facts, &names.pod(pool, id)) {
            Some(pod) => Settings::from_pod(pod),
            None => Settings::from_pod(set?.template()?),
        };
        all.extend(node_ids(pool).filter_map(for_node));
    }
    all
}

fn served(facts: &Facts, brokers: &[Settings]) -> Vec<Listener> {
    let desired = &facts.cluster.spec.listeners;
    let current = desired.iter().filter_map(|listener| {
        let variants: Vec<Listener> =
            brokers.iter().filter_map(|broker| broker.variant(&facts.cluster, listener)).collect();
        let is_everywhere = variants.len() == brokers.len();
        variants
            .into_iter()
            .find(|variant| variant != listener)
            .or_else(|| is_everywhere.then(|| listener.clone()))
    });

    let removed =
        facts.status.listeners.iter().filter(|status| desired.iter().all(|it| it.name != status.name));
    current
        .chain(removed.filter_map(|status| brokers.iter().find_map(|broker| broker.removed(&status.name))))
        .collect()
}

/// For `status.listeners`.
pub(super) fn statuses(facts: &Facts) -> Vec<ListenerStatus> {
    let status = |listener: &Listener| {
        let desired = facts.cluster.spec.listeners.iter().find(|it| it.name == listener.name);
        let published = facts.status.listeners.iter().find(|it| it.name == listener.name);
        let (Some(published), true) = (published, desired != Some(listener)) else {
            return listeners::status(facts, listener);
        };

        // The Services and the Secret with the files may have changed already.
        let mut status =
            desired.and_then(|_| listeners::status(facts, listener)).unwrap_or_else(|| published.clone());
        if status.certificates.is_empty() && listener.tls {
            status.certificates.clone_from(&published.certificates);
        }
        if status.service_principals.is_empty() && listener.kerberos().is_some() {
            status.service_principals.clone_from(&published.service_principals);
            status.missing_principals.clone_from(&published.missing_principals);
        }
        Some(status)
    };
    served(facts, &brokers(facts)).iter().filter_map(status).collect()
}

/// What the users and links of a cluster with this `status.listeners` need to know.
pub fn facts_for_users(facts: &Facts, statuses: &[ListenerStatus]) -> ClusterFacts {
    let cluster = &facts.cluster;
    let brokers = brokers(facts);
    let mut users = ClusterFacts::new(&cluster.metadata.name, &cluster.spec, statuses, clients_ca(facts));
    users.serve(&served(facts, &brokers), statuses);
    users.registry = registry::for_users(facts);
    users.secret_backup = secret_backup::secret_backup(facts);
    if !brokers.is_empty() {
        let enforces =
            |broker: &Settings| broker.0.security.authorization.as_ref().is_some_and(|it| it.enforce);
        users.enforces_acls = brokers.iter().any(enforces);
    }
    users
}

/// The grants of the spec. The name of a removed super user stays reserved until no pod has it.
pub fn grants(facts: &Facts) -> Grants {
    let mut grants = Grants::from(&facts.cluster.spec);
    grants.workloads = facts.workload_settings();
    grants.policies = topic_policies::for_resources(facts);
    grants.tiering =
        crate::rules::tiering::Tiering::from_spec(&facts.cluster.spec, remote::feature_level(facts));

    let restore = restore::status(facts);
    let allows_workers = facts.cluster.metadata.annotations.get(ALLOW_WORKERS).is_some_and(|it| it == "true");
    grants.recovery = Recovery {
        cluster_uid: Some(facts.uid.clone()),
        started_ms: crate::cluster::live::start::latest_ms(facts),
        has_backup: facts.cluster.spec.has_backup(),
        is_restored: restore.is_some(),
        is_unfinished: restore.as_ref().is_some_and(|it| !it.is_complete()),
        awaits_bucket: bucket_wait::holds_resources(facts),
        awaits_secrets: secret_backup::is_restoring(facts),
        is_drill: secret_backup::is_drill(facts),
        holds_workers: restore.is_some_and(|it| it.drill) && !allows_workers,
    };

    let running =
        pods::all(facts).filter_map(|(_, pod)| NodeSpec::from_json(pod.annotation(NODE_SPEC)?).ok());
    for name in running.filter_map(|spec| spec.security.authorization).flat_map(|it| it.super_users) {
        if !grants.super_users.contains(&name) {
            grants.super_users.push(name);
        }
    }
    grants
}
