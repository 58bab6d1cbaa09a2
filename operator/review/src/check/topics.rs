//! The mistakes of a `KafkaTopic` that depend on its cluster. Policies are in [`super::admission`].

use controller::config::validate_topic_configs;
use model::ErrorCode;
use plan::Reason;
use plan::kinds::topics::{Change, RISK_KEYS, Risk, refused_by_kafka};
use plan::objects::topic::Topic;

use super::Findings;
use crate::fleet::{Cluster, Fleet};

pub(super) fn check(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    let entry = findings.entry;
    let Some(resource) = entry.topic() else { return };
    let Some(cluster) = fleet.cluster_for(entry) else { return };
    let grants = &cluster.grants;
    let topic = Topic::from(&resource.spec);

    findings.stalls(resource.denial(grants));
    findings.stalls(cluster.state_topics.protect_resource(&resource, None).err());

    // The remaining checks need the number of brokers and their defaults, which are not known for
    // an external cluster.
    if cluster.is_external() {
        return findings.stalls(resource.needs_ottla());
    }

    findings
        .stalls(resource.spec.restore.as_ref().and_then(|restore| resource.restore_denial(restore, grants)));

    let resize = resource.spec.replicas.map(|to| Change::Resize { from: None, to });
    if !cluster.entry.has_unresolved_node_count() {
        let refusal = resize.and_then(|resize| resize.refusal(grants.broker_count));
        findings.violations(Reason::KafkaRefuses, refusal);
    }

    if let Some(refusal) = grants.tiering.refusal(&topic, &resource.spec.cluster) {
        findings.error(refusal.reason, "spec.config.remote.storage.enable", refusal.message);
    }

    if !findings.has_error_in("spec.config")
        && let Err(message) = validate_topic_configs(&topic.configs, &cluster.brokers.configs())
    {
        findings.violations(
            Reason::KafkaRefuses,
            [refused_by_kafka(&topic, ErrorCode::InvalidConfig, Some(&message))],
        );
    }

    for risk in fleet.applied_topic(entry).iter().flat_map(|topic| risks(topic, cluster)) {
        findings.warning(Reason::RiskySettings, "spec", risk.to_string());
    }
}

/// The risks that the operator would warn of; none are known without the replication factor.
pub(crate) fn risks(topic: &Topic, cluster: &Cluster<'_>) -> Vec<Risk> {
    let Some(replicas) = topic.replication_factor.and_then(|count| usize::try_from(count).ok()) else {
        return Vec::new();
    };

    let effective = |key: &str| Some((key.to_owned(), cluster.brokers.topic_value(key, &topic.configs)?));
    plan::kinds::topics::risks(
        replicas,
        cluster.grants.broker_count,
        &RISK_KEYS.into_iter().filter_map(effective).collect(),
    )
}
