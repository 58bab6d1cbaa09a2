//! DescribeBrokerProblems: what only this broker knows to be wrong with itself, for `ottla status`, the console and the operator.
//!
//! A message continues "broker 1: ", and has no figure that changes by itself, because the operator copies it to a status.

use controller::LeaderZone;
use controller::config::DURABILITY_KEY;
use env::Env;
use model::zones::{LEADER_ZONE_KEY, TRANSPORT_KEY};
use wire::describe_broker_problems_response::DescribedBrokerProblem;
use wire::{DescribeBrokerProblemsRequest, DescribeBrokerProblemsResponse};

use super::BrokerParts;
use crate::logs::LogOwner;
use crate::replicas::ReplicaManager;

pub(crate) async fn describe<E: Env>(
    broker: BrokerParts<E>,
    _: DescribeBrokerProblemsRequest,
) -> DescribeBrokerProblemsResponse {
    let replicas = &broker.replicas;
    let problems = [
        producer_ids(replicas),
        durability(replicas),
        unenforced_acls(replicas),
        bucket_transport(&broker),
        leader_zone(replicas),
    ];
    DescribeBrokerProblemsResponse {
        problems: problems.into_iter().flatten().collect(),
        ..Default::default()
    }
}

fn warning(reason: &str, message: impl Into<String>) -> DescribedBrokerProblem {
    DescribedBrokerProblem { reason: reason.to_owned(), is_error: false, message: message.into() }
}

fn producer_ids<E: Env>(replicas: &ReplicaManager<E>) -> Option<DescribedBrokerProblem> {
    if replicas.logs.refuses_producers() {
        let message = "the memory for producer ids is full, so new producers are refused until others have been idle for 15 \
                       minutes; raise the memory limit, or reuse producers (docs/concepts/memory.md#producer-ids)";
        return Some(DescribedBrokerProblem { is_error: true, ..warning("ProducerIdsRefused", message) });
    }

    let message = "producer ids take more than half of their memory, so a deployment that replaces all producers would be \
                   refused; if this lasts, raise the memory limit (docs/concepts/memory.md#producer-ids)";
    replicas.logs.producers.is_over_half().then(|| warning("ProducerIdsAboveHalf", message))
}

/// Only a broker without fsync reports the difference, since it is the one that can lose records.
fn durability<E: Env>(replicas: &ReplicaManager<E>) -> Option<DescribedBrokerProblem> {
    let image = replicas.metadata.image();
    let mut active = image.cluster.brokers.values().filter(|broker| !broker.fenced);
    if replicas.logs.flushes_every_write
        || !active.any(|broker| controller::runs_with_fsync(broker) == Some(true))
    {
        return None;
    }

    let message = format!(
        "{DURABILITY_KEY} is not fsync, unlike on other brokers, so a power loss can lose acknowledged records; set the same on all"
    );
    Some(warning("DurabilityDiffers", message))
}

fn unenforced_acls<E: Env>(replicas: &ReplicaManager<E>) -> Option<DescribedBrokerProblem> {
    let authorizer = replicas.node.config.security.authorizer.as_ref()?;
    let message = "ACLs are not enforced, so every user may do everything; once the log shows no more denials, remove \
                   ottla.authorizer.enforce=false, or enforce: false from spec.authorization";
    authorizer.only_logs_denials.then(|| warning("AclsNotEnforced", message))
}

fn bucket_transport<E: Env>(broker: &BrokerParts<E>) -> Option<DescribedBrokerProblem> {
    let missing = match (&broker.transport, &broker.replicas.node.config.rack) {
        (Some(transport), Some(_)) => return Some(warning("BucketTransportBypassed", transport.problem()?)),
        (None, _) => "spec.bucketTransport, or ottla.transport.enable",
        (_, None) => "spec.rack, or broker.rack",
    };

    let partitions = broker.replicas.logs.table.all();
    let affected =
        partitions.iter().find(|it| it.try_with(|log| log.config().has_bucket_transport) == Some(true))?;
    let topic = &affected.topic_partition.topic;
    let message = format!("{TRANSPORT_KEY}=bucket of topic {topic} has no effect; set {missing}");
    Some(warning("BucketTransportDisabled", message))
}

/// Every broker would find the same, so only the first one reports it.
fn leader_zone<E: Env>(replicas: &ReplicaManager<E>) -> Option<DescribedBrokerProblem> {
    let image = replicas.metadata.visible_image();
    let first = image.cluster.brokers.values().find(|broker| broker.is_active())?;
    if first.id != replicas.node.config.node_id {
        return None;
    }

    let mut topics = image.topics.by_name.keys();
    let (topic, zone) =
        topics.find_map(|name| Some((name, LeaderZone::for_topic(&image, name).unknown_name()?)))?;
    let message = format!(
        "{LEADER_ZONE_KEY} of topic {topic} has no effect, because no broker has the rack {zone:?}; 'ottla nodes list' shows the racks"
    );
    Some(warning("LeaderZoneUnknown", message))
}
