//! The series that repeat each cluster's status, for alerts and dashboards.

use std::collections::HashMap;
use std::sync::Arc;

use api::KafkaClusterStatus;
use parking_lot::Mutex;
use prometheus_client::encoding::{EncodeLabelSet, LabelSetEncoder};
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use super::labels;
use crate::catalog::Key;

type Gauges = Family<SharedLabels, Gauge>;

/// The labels of a series, stored once for its family and its cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct SharedLabels(Arc<[(&'static str, String)]>);

impl EncodeLabelSet for SharedLabels {
    fn encode(&self, encoder: &mut LabelSetEncoder<'_>) -> std::fmt::Result {
        (&*self.0).encode(encoder)
    }
}

/// The families, and the series that each cluster has in them.
pub(super) struct ClusterSeries {
    conditions: Gauges,
    nodes: Gauges,
    ready_nodes: Gauges,
    restarts: Gauges,
    reassignments: Gauges,
    balancing_warnings: Gauges,
    listener_certificates: Gauges,
    stale_signing_keys: Gauges,
    failed_volumes: Gauges,
    lost_volumes: Gauges,
    unmanaged: Gauges,
    exported: Mutex<HashMap<Key, Vec<(Gauges, SharedLabels)>>>,
}

impl ClusterSeries {
    pub(super) fn register(registry: &mut Registry) -> Self {
        let mut gauges = |name: &str, help: &str| {
            let family = Gauges::default();
            registry.register(name, help, family.clone());
            family
        };
        Self {
            conditions: gauges("cluster_condition", "1 for each condition in the status of a cluster"),
            nodes: gauges("cluster_nodes", "Nodes that a cluster should have"),
            ready_nodes: gauges("cluster_ready_nodes", "Ready nodes of a cluster"),
            restarts: gauges("cluster_pending_restarts", "Pods that the plan of a cluster restarts"),
            reassignments: gauges(
                "cluster_pending_reassignments",
                "Partitions that the plan of a cluster reassigns",
            ),
            balancing_warnings: gauges(
                "cluster_balancing_warnings",
                "Imbalances that no reassignment can remove",
            ),
            listener_certificates: gauges(
                "listener_certificate_expiration_timestamp_seconds",
                "Unix time at which the certificate of a listener expires",
            ),
            stale_signing_keys: gauges(
                "cluster_signing_keys_stale",
                "1 while a cluster's copy of the keys that sign the tokens of ServiceAccounts cannot be refreshed",
            ),
            failed_volumes: gauges(
                "cluster_failed_volume",
                "1 for each volume whose I/O error has stopped a node",
            ),
            lost_volumes: gauges(
                "cluster_lost_volume",
                "1 for each local volume that waits for its replacement",
            ),
            unmanaged: gauges("cluster_unmanaged", "What is in Kafka, and in no resource"),
            exported: Mutex::default(),
        }
    }

    /// Replaces the series of a cluster.
    pub(super) fn set(&self, key: &Key, status: &KafkaClusterStatus) {
        self.forget(key);
        let mut exported = Vec::new();
        let mut export = |family: &Gauges, more: &[(&'static str, &str)], value: i64| {
            let mut labels = labels(key);
            labels.extend(more.iter().map(|(name, value)| (*name, (*value).to_owned())));
            let labels = SharedLabels(labels.into());
            family.get_or_create(&labels).set(value);
            exported.push((family.clone(), labels));
        };
        for one in &status.conditions {
            let labels = [("condition", &*one.kind), ("status", &*one.status), ("reason", &*one.reason)];
            export(&self.conditions, &labels, 1);
            if one.kind == plan::cluster::SIGNING_KEYS_CURRENT {
                export(&self.stale_signing_keys, &[], i64::from(one.status != "True"));
            }
        }

        export(&self.nodes, &[], status.pools.iter().map(|pool| i64::from(pool.replicas)).sum());
        export(&self.ready_nodes, &[], status.pools.iter().map(|pool| i64::from(pool.ready)).sum());
        let plan = status.plan.as_ref();
        let restarts = plan.map_or(0, |plan| plan.restarts.len());
        export(&self.restarts, &[], restarts.try_into().unwrap_or(i64::MAX));

        let moves = plan.and_then(|plan| plan.moves.as_ref()).map_or(0, |moves| moves.partitions);
        export(&self.reassignments, &[], moves.try_into().unwrap_or(i64::MAX));
        if let Some(balancing) = status.balancing.as_ref().filter(|it| it.traffic.is_some()) {
            export(&self.balancing_warnings, &[], balancing.warnings.len() as i64);
        }

        for volume in &status.failed_volumes {
            export(
                &self.failed_volumes,
                &[("cluster_pod", &volume.pod), ("persistentvolumeclaim", &volume.pvc)],
                1,
            );
        }

        for volume in &status.lost_volumes {
            export(
                &self.lost_volumes,
                &[("cluster_pod", &volume.pod), ("persistentvolumeclaim", &volume.pvc)],
                1,
            );
        }

        let unmanaged = status.unmanaged.clone().unwrap_or_default();
        for (kind, found) in [
            ("topics", unmanaged.topics),
            ("users", unmanaged.users),
            ("acls", unmanaged.acls),
            ("suspendedUsers", unmanaged.suspended_users),
            ("unclaimedUsers", unmanaged.unclaimed_users),
        ] {
            if let Some(found) = found {
                export(&self.unmanaged, &[("kind", kind)], found.count.into());
            }
        }
        if let Some(retained) = unmanaged.retained_topics {
            export(&self.unmanaged, &[("kind", "retainedTopics")], retained.count.into());
        }

        for listener in &status.listeners {
            if let Some(Ok(time)) =
                listener.certificate_not_after.as_deref().map(str::parse::<jiff::Timestamp>)
            {
                export(&self.listener_certificates, &[("listener", &listener.name)], time.as_second());
            }
        }

        self.exported.lock().insert(key.clone(), exported);
    }

    /// Removes the series of a cluster.
    pub(super) fn forget(&self, key: &Key) {
        for (family, labels) in self.exported.lock().remove(key).unwrap_or_default() {
            family.remove(&labels);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::metrics::Metrics;

    fn status(reason: &str) -> KafkaClusterStatus {
        let status = json!({
            "conditions": [{"type": "Ready", "status": "False", "reason": reason, "message": "", "lastTransitionTime": ""}],
            "pools": [{"name": "a", "replicas": 3, "ready": 2}, {"name": "b", "replicas": 1, "ready": 1}],
            "plan": {"hash": "1", "restarts": [{"pod": "main-a-0", "reasons": []}]},
            "listeners": [{"name": "apps", "bootstrap": "", "certificateNotAfter": "1970-01-02T00:00:00Z"}],
            "unmanaged": {"topics": {"count": 2}},
        });
        serde_json::from_value(status).unwrap()
    }

    #[test]
    fn a_cluster_has_only_the_series_of_its_latest_status() {
        let metrics = Metrics::default();
        let key = Key { namespace: "shop".into(), name: "main".into() };
        metrics.cluster_status(&key, &status("Starting"));
        metrics.cluster_status(&key, &status("Restarting"));

        let text = metrics.text().replace(r#"cluster_namespace="shop",cluster="main""#, "@");
        for line in [
            r#"cluster_condition{@,condition="Ready",status="False",reason="Restarting"} 1"#,
            "cluster_nodes{@} 4",
            "cluster_ready_nodes{@} 3",
            "cluster_pending_restarts{@} 1",
            "cluster_pending_reassignments{@} 0",
            r#"cluster_unmanaged{@,kind="topics"} 2"#,
            r#"listener_certificate_expiration_timestamp_seconds{@,listener="apps"} 86400"#,
        ] {
            assert!(text.contains(&format!("ottla_operator_{line}\n")), "{line} is not in\n{text}");
        }

        assert!(!text.contains(r#"kind="acls""#), "what was not checked is not zero: {text}");
        assert!(!text.contains("Starting"), "{text}");
        metrics.forget(&key);
        assert!(!metrics.text().contains("shop"));
    }
}
