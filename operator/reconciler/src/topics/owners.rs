//! Kafka's record of which resource owns each topic (see [`plan::rules::recovery`]), and the topics that it shows to be
//! retained. An entry stays for as long as its topic does.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::{RetainedTopic, RetainedTopics};
use client::{Client, ClientError, Metadata};
use env::Env;
use plan::kinds::topics::ManagedTopic;
use plan::kinds::topics::previous::{self, DeletedTopics};
use plan::rules::external::External;
use plan::rules::recovery::{Ownership, Owning, Recovery, owner_entry, unclaimed_owners};

use super::Topics;
use super::kafka::Found;
use crate::context::Context;
use crate::managed::{self, Batch, Requeue};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

/// Reports and removes the resources that declare a topic which their namespace may not take.
pub(super) fn retain_granted<E: Env>(
    batch: &Batch<'_, E>,
    resources: &mut Vec<Arc<Resource>>,
    found: &BTreeMap<String, Found>,
    reports: &mut Vec<Report>,
) {
    let grants = &batch.cluster.grants;
    if grants.external.as_ref().is_some_and(External::is_observed) {
        return;
    }

    resources.retain(|resource| {
        let topic = &resource.object;
        let Some(found) = found.get(topic.topic_name()) else { return true };
        let Some(denial) = topic.adoption_denial(&found.live, grants, batch.inheritance) else { return true };

        // A finalizer that came with the manifest would keep the topic from its owner.
        let report = Report::with_verdict(Arc::clone(resource), denial, Requeue::Settled);
        reports.push(Report { is_released: true, ..report });
        false
    });
}

/// Records the new owners among `reports` before their statuses say so, because a ready resource may be pruned at once.
pub(super) async fn record<E: Env>(batch: &Batch<'_, E>, reports: &[Report]) {
    let entry = |report: &Report| {
        let live = report.observed.as_ref()?;
        let mut topic = report.resource.object.clone();
        if topic.is_ready() && topic.status.topic_id.as_ref() == Some(&live.id) {
            return None;
        }

        topic.status = topic.status(report.verdict.as_ref()?, Some(live), &batch.context.now());
        owner_entry(&batch.cluster.grants.recovery, &topic)
    };

    // After a failure, the periodic comparison of the owners writes them.
    let entries = Vec::from_iter(reports.iter().filter_map(entry));
    if let Err(error) = batch.client.alter_resource_owners(&entries).await
        && !error.is_refusal()
    {
        tracing::info!(count = entries.len(), %error, "failed to record the owners of topics; retrying");
    }
}

/// The changes that turn the `unclaimed` entries whose topics are gone into entries of deleted topics.
pub(super) async fn forget_deleted<E: Env>(
    context: &Context<E>,
    client: &Client<E>,
    unclaimed: BTreeMap<String, Ownership>,
) -> Result<Vec<(String, Option<String>)>, ClientError> {
    let metadata = client.all_topics().await?;

    let mut removals = Vec::new();
    let mut deleted_ids = BTreeMap::new();
    for (key, owner) in unclaimed {
        let name = topic_name(&key);
        if !has_owned_topic(&metadata, name, &owner) {
            deleted_ids.extend(owner.topic_id().map(|id| (name.to_owned(), id.to_owned())));
            removals.push((key, None));
        }
    }
    if removals.is_empty() {
        return Ok(removals);
    }

    // The deletions come first, so that a topic's id is in one of the two entries at all times.
    let deleted = DeletedTopics::new(&client.describe_resource_owners(previous::PREFIX).await?);
    let mut changes = deleted.record(deleted_ids, context.timestamp());
    changes.extend(removals);
    Ok(changes)
}

/// The topics that a resource has owned, and that none of the `declared` ones names.
pub(super) async fn retained<'a, E: Env>(
    client: &Client<E>,
    metadata: &Metadata,
    declared: impl Iterator<Item = &'a ManagedTopic>,
) -> Result<RetainedTopics, ClientError> {
    let declared = BTreeSet::from_iter(declared.map(ManagedTopic::topic_name));
    let stored = client.describe_resource_owners(ManagedTopic::PREFIX).await?;
    let mut owners = unclaimed_owners::<ManagedTopic>(&Recovery::default(), &stored, []);
    owners.retain(|key, owner| {
        !declared.contains(topic_name(key)) && has_owned_topic(metadata, topic_name(key), owner)
    });
    if owners.is_empty() {
        return Ok(RetainedTopics::default());
    }

    let sizes = sizes(client, metadata).await;
    let retained = owners.iter().map(|(key, owner)| RetainedTopic {
        name: topic_name(key).to_owned(),
        resource: owner.resource(),
        size_bytes: sizes.get(topic_name(key)).copied(),
    });
    Ok(RetainedTopics::new(retained.collect()))
}

/// The bytes of each topic for which every replica is reported.
async fn sizes<E: Env>(client: &Client<E>, metadata: &Metadata) -> BTreeMap<String, i64> {
    let brokers = Vec::from_iter(metadata.brokers.keys().copied());
    let dirs =
        client.describe_log_dirs(&brokers).await.into_iter().flat_map(|(_, dirs)| dirs.unwrap_or_default());

    let mut replica_sizes = BTreeMap::<String, Vec<i64>>::new();
    for replica in dirs.flat_map(|dir| dir.replicas).filter(|replica| !replica.is_future) {
        replica_sizes.entry(replica.partition.topic).or_default().push(replica.size_bytes);
    }

    replica_sizes.retain(|name, sizes| {
        let partitions = metadata.topics.get(name).into_iter().flat_map(|topic| &topic.partitions);
        sizes.len() >= partitions.map(|partition| partition.replicas.len()).sum()
    });
    replica_sizes.into_iter().map(|(name, sizes)| (name, sizes.into_iter().sum())).collect()
}

fn topic_name(key: &str) -> &str {
    key.strip_prefix(ManagedTopic::PREFIX).unwrap_or(key)
}

fn has_owned_topic(metadata: &Metadata, name: &str, owner: &Ownership) -> bool {
    metadata.topics.get(name).is_some_and(|topic| owner.topic_id() == Some(&topic.id.to_string()))
}
