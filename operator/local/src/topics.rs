//! Reconciles topics with the manifest, by the same rules as on Kubernetes ([`plan::kinds::topics`]).
//!
//! An impossible change is rejected before anything is changed. A topic that was removed from the manifest is kept. Every
//! outcome is reported as a note.

use std::collections::{BTreeMap, BTreeSet};

use api::FileError;
use api::kafka_mirror_link::Side;
use client::{
    AlterConfig, AttributedTopic, Client, ClientError, ConfigResource, CreateTopic, NewPartitions,
    call_separately, first_error,
};
use env::machine::Machine;
use model::{ErrorCode, NodeId, TopicPartition};
use plan::cluster::balance::{self, Moves, PlacedPartition};
use plan::kinds::links::ManagedLink;
use plan::kinds::topics::inherited::{self, InheritedConfigs, Recorded};
use plan::kinds::topics::{self, Change, CopyOf, refused_by_kafka};
use plan::rules::grants::Grants;
use plan::rules::state_topics::{StateTopics, configs_of_former_owner, kept_configs};

use crate::UpError;
use crate::data_dir::State;
use crate::resources::{Resources, Topic};

/// The new replicas of partitions, as AlterPartitionReassignments takes them.
type Reassignments = BTreeMap<TopicPartition, Option<Vec<NodeId>>>;

/// The changes to make.
#[derive(Debug, Default, PartialEq, Eq)]
struct TopicsPlan {
    creations: Vec<CreateTopic>,
    growths: Vec<NewPartitions>,
    /// The new replication factor of each topic whose factor changes.
    resizes: BTreeMap<String, usize>,
    alterations: BTreeMap<ConfigResource, Vec<AlterConfig>>,
    /// The notes for the user, one line each.
    notes: Vec<String>,
}

/// Makes the cluster's topics match `resources`, and waits until they have leaders. `state` has the topics that
/// manifests have declared so far. Returns the set to record from now on. `links` have this cluster as their target.
pub(crate) async fn reconcile(
    client: &Client<Machine>,
    resources: &Resources,
    state: &State,
    (links, grants): (&[&ManagedLink], &Grants),
    mut note: impl FnMut(String),
) -> Result<BTreeSet<String>, UpError> {
    let desired = &resources.topics;
    let recorded = &state.topics;
    let mut existing = observe(client, desired).await?;
    let desired = &protected(resources, &existing, &state.connect_topics, links, grants)?;

    let traces = mirroring::Traces::read(client, &existing.keys().map(String::as_str).collect()).await?;
    let mut copies = traces.copies(client, links, grants).await;
    let adopted = existing.keys().filter(|name| !recorded.contains(*name));
    traces.add_unlinked(client, adopted.map(String::as_str).collect(), &mut copies).await;
    if let Some((name, error)) = copies.unknown.first_key_value() {
        let message = format!("cannot find out whether topic {name} is the copy of a mirror link: {error}");
        return Err(UpError::other(message, "ottla up --verbose"));
    }
    let all = client.all_topics().await?;

    let entries = inherited::parse(&client.describe_resource_owners(inherited::PREFIX).await?);
    let mut entry_changes = Vec::new();
    for (name, live) in &mut existing {
        let Some(topic_id) = all.topics.get(name).map(|topic| topic.id.to_string()) else { continue };
        let spec = &resources.topics[name].desired;
        let mut configs = earlier_inherited_configs(name, &topic_id, &entries, state);
        let has_inherited = configs.is_some();

        let configs = configs.get_or_insert_default();
        configs.follow_link(spec, live, copies.found.get(name), copies.ended.get(name).map(String::as_str));
        configs.keys.retain(|key| !spec.configs.contains_key(key));
        if has_inherited || configs.link_state.is_some() {
            entry_changes.extend(configs.change(&topic_id, &entries));
        }

        // The plan does not see inherited configs, and so does not reset them.
        live.configs
            .retain(|key, _| !configs.keys.contains(key) || desired[name].desired.configs.contains_key(key));
        describe_inherited(name, configs).into_iter().for_each(&mut note);
    }

    let orphaned = orphaned(desired, recorded, |name| all.topics.contains_key(name));
    let plan = plan(desired, &existing, &copies.found, recorded, all.brokers.len()).map_err(UpError::File)?;
    apply(client, desired, &plan).await?;
    // After the changes, so that a key stays inherited if Kafka refuses the value that the manifest has for it.
    client.alter_resource_owners(&entry_changes).await?;
    plan.notes.into_iter().for_each(&mut note);
    for name in &orphaned {
        note(format!(
            "topic {name}: kept, although it is no longer in the file; 'ottla topics delete {name}' deletes it"
        ));
    }
    wait_for_leaders(client, desired.keys().cloned().collect()).await?;
    warnings(client, desired, grants.broker_count).await?.into_iter().for_each(note);
    Ok(desired.keys().cloned().chain(orphaned).collect())
}

/// What a topic had inherited before this start. The data directory knows of a restore first, and is all that 0.4.0 wrote.
fn earlier_inherited_configs(
    name: &str,
    topic_id: &str,
    entries: &Recorded,
    state: &State,
) -> Option<InheritedConfigs> {
    let restored = state.inherited_configs.get(name);
    let restored =
        restored.map(|restored| InheritedConfigs { keys: restored.keys.clone(), link_state: None });
    entries.get(topic_id).cloned().or(restored)
}

/// The note on a topic that keeps inherited configs.
fn describe_inherited(name: &str, configs: &InheritedConfigs) -> Option<String> {
    if configs.keys.is_empty() {
        return None;
    }

    let origin = if configs.link_state.is_some() { "configs from a mirror link" } else { "restored configs" };
    let keys = Vec::from_iter(configs.keys.clone()).join(", ");
    Some(format!("topic {name}: keeps these {origin} until the file sets them: {keys}"))
}

/// The storage topics of the manifest's `KafkaConnect`s.
pub(crate) fn connect_topics(resources: &Resources) -> BTreeSet<String> {
    resources.connects.iter().flat_map(|connect| connect.resource.storage_topics()).collect()
}

/// The topics of the manifest, with what the present and former owners of state topics need.
fn protected(
    resources: &Resources,
    existing: &BTreeMap<String, plan::objects::topic::Topic>,
    earlier_connect_topics: &BTreeSet<String>,
    links: &[&ManagedLink],
    grants: &Grants,
) -> Result<BTreeMap<String, Topic>, FileError> {
    let mut state_topics = StateTopics::for_cluster(grants);
    for link in links {
        state_topics.add_link(link, Side::Target, grants);
    }
    state_topics.add_connects(resources.connects.iter().map(|connect| &connect.resource), grants);

    let mut topics = resources.topics.clone();
    for (name, topic) in &mut topics {
        if let Some(live) = existing.get(name) {
            let kept = if earlier_connect_topics.contains(name) {
                configs_of_former_owner(&topic.desired, live)
            } else {
                kept_configs(name, &topic.desired, live)
            };
            topic.desired.configs.extend(kept);
        }

        let Some(state_topic) = state_topics.get(name) else { continue };
        topic.desired = state_topic
            .protect(&topic.desired, existing.get(name))
            .map_err(|violation| topic.place.error_at(&violation.path, violation.message))?;
    }
    Ok(topics)
}

/// A warning for each risky setting of the desired topics, which exist by now.
async fn warnings(
    client: &Client<Machine>,
    desired: &BTreeMap<String, Topic>,
    broker_count: usize,
) -> Result<Vec<String>, UpError> {
    let metadata = client.all_topics().await?;
    let resources: Vec<ConfigResource> = desired.keys().map(ConfigResource::topic).collect();
    let keys = topics::RISK_KEYS.map(str::to_owned);
    let mut warnings = Vec::new();
    for (ConfigResource { name, .. }, entries) in
        client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await
    {
        let Some(Topic { desired, .. }) = desired.get(&name) else { continue };
        // The broker that responds may not know of the latest changes, so the manifest's values win.
        let live = entries.into_iter().flatten().filter_map(|entry| Some((entry.name, entry.value?)));
        let configs = live.chain(desired.configs.clone()).collect();
        let live_replicas = || Some(metadata.topics.get(&name)?.partitions.first()?.replicas.len());
        let replicas = desired.replication_factor.and_then(|count| usize::try_from(count).ok());
        let risks = topics::risks(replicas.or_else(live_replicas).unwrap_or(0), broker_count, &configs);
        warnings.extend(risks.iter().map(|risk| format!("warning: topic {name}: {risk}")));
    }
    Ok(warnings)
}

/// The number of partitions of each of these topics.
pub(crate) async fn partition_counts(
    client: &Client<Machine>,
    desired: &BTreeMap<String, Topic>,
) -> Result<BTreeMap<String, i32>, UpError> {
    let metadata = client.all_topics().await?;
    let count = |(name, topic): (&String, &Topic)| {
        let found = metadata.topics.get(name).and_then(|found| i32::try_from(found.partitions.len()).ok());
        (name.clone(), topic.desired.requested_partitions().max(found).unwrap_or_default())
    };
    Ok(desired.iter().map(count).collect())
}

/// The desired topics that exist.
pub(crate) async fn observe(
    client: &Client<Machine>,
    desired: &BTreeMap<String, Topic>,
) -> Result<BTreeMap<String, plan::objects::topic::Topic>, UpError> {
    let metadata = client.all_topics().await?;
    let reassignments = client.list_partition_reassignments().await?;
    let mut existing = BTreeMap::new();
    for name in desired.keys() {
        let Some(topic) = metadata.topics.get(name) else { continue };
        let replicas =
            topic.partitions.iter().map(|partition| (partition.index, partition.replicas.as_slice()));
        existing.insert(name.clone(), topic_requests::live_topic(name, replicas, &reassignments));
    }

    let resources: Vec<ConfigResource> = existing.keys().map(ConfigResource::topic).collect();
    if resources.is_empty() {
        return Ok(existing);
    }

    for (resource, entries) in client.describe_configs(&resources, None, /* with_documentation */ false).await
    {
        let configs = topic_requests::own_configs(entries?);
        if let Some(topic) = existing.get_mut(&resource.name) {
            topic.configs = configs;
        }
    }
    Ok(existing)
}

/// The topics that were removed from the manifest but still exist.
fn orphaned(
    desired: &BTreeMap<String, Topic>,
    recorded: &BTreeSet<String>,
    exists: impl Fn(&str) -> bool,
) -> Vec<String> {
    recorded.iter().filter(|name| !desired.contains_key(*name) && exists(name)).cloned().collect()
}

fn plan(
    desired: &BTreeMap<String, Topic>,
    existing: &BTreeMap<String, plan::objects::topic::Topic>,
    copies: &BTreeMap<String, CopyOf>,
    recorded: &BTreeSet<String>,
    brokers: usize,
) -> Result<TopicsPlan, Vec<FileError>> {
    let mut plan = TopicsPlan::default();
    let mut errors = Vec::new();
    for (name, topic) in desired {
        let Some(found) = existing.get(name) else {
            plan.create(name, topic);
            continue;
        };

        let refusal = |change: &Change| change.refusal(brokers);
        let copy = copies.get(name);
        let yielded = copy.map(|copy| copy.yielded(&topic.desired, found));
        let changes = topics::changes(yielded.as_ref().unwrap_or(&topic.desired), found);
        match changes.and_then(|changes| changes.iter().find_map(refusal).map_or(Ok(changes), Err)) {
            Ok(changes) => {
                if !recorded.contains(name) {
                    let note =
                        format!("topic {name}: adopted the existing topic, which now follows the file");
                    plan.notes.push(note);
                }
                let unapplied = copy.and_then(|copy| copy.unapplied(&topic.desired, found, "the file"));
                plan.notes.extend(unapplied.map(|text| format!("topic {name}: {text}")));
                plan.change(name, &changes);
            }
            Err(violation) => errors.push(topic.place.error_at(&violation.path, violation.message)),
        }
    }

    if errors.is_empty() { Ok(plan) } else { Err(errors) }
}

impl TopicsPlan {
    fn create(&mut self, name: &str, topic: &Topic) {
        let desired = &topic.desired;
        self.creations.push(topic_requests::creation(name, desired));
        let count = desired.requested_partitions().map(topics::partitions);
        let count = count.as_deref().unwrap_or("with the cluster's num.partitions");
        self.notes.push(format!("topic {name}: created, {count}"));
    }

    fn change(&mut self, name: &str, changes: &[Change]) {
        for change in changes {
            self.notes.push(format!("topic {name}: {}", change.describe("the file")));
            if let Change::Resize { to, .. } = change {
                self.resizes.insert(name.to_owned(), usize::try_from(*to).unwrap_or_default());
            }
        }

        self.growths.extend(topic_requests::growth(name, changes));
        let configs = topic_requests::config_alterations(changes);
        if !configs.is_empty() {
            self.alterations.insert(ConfigResource::topic(name), configs);
        }
    }
}

/// Applies a plan. The client id of each request names its resource for the audit log. A change that
/// the broker rejects becomes an error at the field that requested it.
async fn apply(
    client: &Client<Machine>,
    desired: &BTreeMap<String, Topic>,
    plan: &TopicsPlan,
) -> Result<(), UpError> {
    let mut failed = Vec::from_iter(create(client, desired, &plan.creations).await);
    let mut record = |names: Vec<&String>, outcomes: Vec<Result<(), ClientError>>| {
        failed.extend(
            names
                .into_iter()
                .zip(outcomes)
                .filter_map(|(name, outcome)| Some((name.clone(), outcome.err()?))),
        );
    };
    let client_for = |name: &str| {
        desired.get(name).map_or_else(|| client.clone(), |topic| client.on_behalf_of(&topic.attribution))
    };

    let growths = plan
        .growths
        .iter()
        .map(|growth| async { topic_requests::grow(&client_for(&growth.topic), growth).await });
    let outcomes = call_separately(growths.collect()).await;
    record(plan.growths.iter().map(|growth| &growth.topic).collect(), outcomes);

    let alterations = plan.alterations.iter().map(|(topic, configs)| async {
        topic_requests::alter_configs(&client_for(&topic.name), &topic.name, configs.clone()).await
    });
    let outcomes = call_separately(alterations.collect()).await;
    record(plan.alterations.keys().map(|topic| &topic.name).collect(), outcomes);

    if !plan.resizes.is_empty() {
        let targets = resize_targets(client, &plan.resizes).await?;
        let resizes = targets.iter().map(|(name, targets)| async {
            let client = client_for(name);
            first_error(
                client
                    .alter_partition_reassignments(targets, /* allow_replication_factor_change */ true)
                    .await,
            )
        });
        let outcomes = call_separately(resizes.collect()).await;
        record(targets.keys().collect(), outcomes);
    }

    let mut errors = Vec::new();
    for (name, error) in failed {
        // Only an error response from the broker concerns the manifest; any other error is a connection problem.
        match (&error, desired.get(&name)) {
            (ClientError::Broker(response), Some(topic)) => {
                let violation = refused_by_kafka(&topic.desired, response.code, response.message.as_deref());
                errors.push(topic.place.error_at(&violation.path, violation.message));
            }
            _ => return Err(error.into()),
        }
    }

    if errors.is_empty() { Ok(()) } else { Err(UpError::File(errors)) }
}

/// Creates topics of `desired`, and returns the failures.
async fn create(
    client: &Client<Machine>,
    desired: &BTreeMap<String, Topic>,
    topics: &[CreateTopic],
) -> BTreeMap<String, ClientError> {
    let attribute = |topic: &CreateTopic| AttributedTopic {
        subject: desired[&topic.name].attribution.clone(),
        topic: topic.clone(),
    };
    let topics: Vec<AttributedTopic> = topics.iter().map(attribute).collect();
    topic_requests::create(client, &topics).await
}

/// The reassignments that change these topics' replication factors, by topic.
async fn resize_targets(
    client: &Client<Machine>,
    resizes: &BTreeMap<String, usize>,
) -> Result<BTreeMap<String, Reassignments>, UpError> {
    let layout = gate::layout(client).await?;
    let placed = layout.partitions.into_iter().map(|(partition, gate::Partition { replicas, bytes, .. })| {
        let replication_factor = resizes.get(&partition.topic).copied().unwrap_or(replicas.len());
        (partition, PlacedPartition { replicas, replication_factor, bytes })
    });
    let options = balance::Options {
        strategy: api::RebalanceStrategy::Load,
        leader_zones: layout.leader_zones,
        ..Default::default()
    };
    let Moves { targets, .. } =
        balance::resize(&placed.collect(), &layout.brokers, &options).map_err(|too_few| {
            UpError::Timeout(format!(
                "a replication factor of {} needs as many ready brokers, and the cluster has {}",
                too_few.replication_factor, too_few.brokers
            ))
        })?;

    let mut by_topic: BTreeMap<String, Reassignments> = BTreeMap::new();
    for (partition, replicas) in targets {
        by_topic.entry(partition.topic.clone()).or_default().insert(partition, Some(replicas));
    }
    Ok(by_topic)
}

/// Waits until each partition of these topics has a leader, for at most the client's deadline.
async fn wait_for_leaders(client: &Client<Machine>, mut names: Vec<String>) -> Result<(), UpError> {
    use env::Env;
    let deadline = client.env().now() + client.config().deadline;
    while !names.is_empty() {
        for (name, outcome) in client.describe_topics(&std::mem::take(&mut names)).await {
            match outcome {
                Ok(topic) if topic.partitions.iter().all(|partition| partition.leader != NodeId::NONE) => {}
                Err(error) if error.code() != Some(ErrorCode::UnknownTopicOrPartition) => {
                    return Err(error.into());
                }
                _ => names.push(name),
            }
        }
        if let Some(name) = names.first() {
            if client.env().now() >= deadline {
                return Err(UpError::Timeout(format!(
                    "timed out waiting for the partitions of topic {name} to get leaders"
                )));
            }
            client.env().sleep(client.config().retry_backoff_min).await;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
