//! Reconciles topics with the manifest, by the operator's planner ([`plan::kinds::topics`]).
//!
//! Where the operator would stall a resource, the start fails, and no topic has been changed. A topic that was removed from
//! the manifest is kept. Every outcome is reported as a note.

mod previous;
pub(crate) mod records;
mod requests;

use std::collections::{BTreeMap, BTreeSet};

use api::kafka_mirror_link::Side;
use api::{FileError, PreviousTopicStatus};
use client::{Client, ConfigResource};
use env::machine::Machine;
use plan::Reason;
use plan::kinds::links::ManagedLink;
use plan::kinds::topics::inherited::{self, InheritedConfigs, Recorded};
use plan::kinds::topics::previous::describe_lost;
use plan::kinds::topics::{self, DefaultConfigs, LiveTopic, TopicAction};
use plan::objects::verdict::Verdict;
use plan::rules::grants::Grants;
use plan::rules::state_topics::{StateTopics, configs_of_former_owner, kept_configs};

use self::records::Claim;
use self::requests::Requests;
use crate::UpError;
use crate::data_dir::{DataDir, State};
use crate::error::at_field;
use crate::resources::{Resources, Topic};

/// A declared topic that exists.
#[derive(Clone, Debug)]
pub(crate) struct Existing {
    pub(crate) live: LiveTopic,
    defaults: DefaultConfigs,
    /// The config keys that keep their values.
    inherited_keys: Vec<String>,
}

/// What the plans of the manifest's topics rest on.
struct Facts<'a> {
    existing: &'a BTreeMap<String, Existing>,
    /// The deleted topics that had their names.
    previous: &'a BTreeMap<String, PreviousTopicStatus>,
    state: &'a State,
    grants: &'a Grants,
}

/// The changes that make the topics match the manifest. The planner and Kafka have accepted all of them.
#[derive(Debug, Default)]
pub(crate) struct TopicsPlan {
    desired: BTreeMap<String, Topic>,
    requests: Requests,
    /// The changes to Kafka's record of inherited configs.
    entry_changes: Vec<(String, Option<String>)>,
    /// The notes for the user, one line each.
    notes: Vec<String>,
}

/// Plans the topics of `resources`, and changes nothing. `links` have this cluster as their target. A missing topic with
/// `spec.restore` is left to [`crate::restore::topics`].
pub(crate) async fn check(
    client: &Client<Machine>,
    resources: &Resources,
    state: &State,
    links: &[&ManagedLink],
    grants: &Grants,
) -> Result<TopicsPlan, UpError> {
    let mut existing = observe(client, &resources.topics).await?;
    let mut desired = protected(resources, &existing, &state.connect_topics, links, grants)?;
    desired.retain(|name, topic| existing.contains_key(name) || topic.restore.is_none());

    let traces = mirroring::Traces::read(client, &existing.keys().map(String::as_str).collect()).await?;
    let mut copies = traces.copies(client, links, grants).await;
    let adopted = existing.keys().filter(|name| !state.topics.contains(*name));
    traces.add_unlinked(client, adopted.map(String::as_str).collect(), &mut copies).await;
    if let Some((name, error)) = copies.unknown.first_key_value() {
        let message = format!("cannot find out whether topic {name} is the copy of a mirror link: {error}");
        return Err(UpError::other(message, "ottla up --verbose"));
    }

    let entries = inherited::parse(&client.describe_resource_owners(inherited::PREFIX).await?);
    let mut entry_changes = Vec::new();
    let mut notes = Vec::new();
    for (name, Existing { live, inherited_keys, .. }) in &mut existing {
        live.copy_of = copies.found.remove(name);
        let spec = &resources.topics[name].desired;
        let mut configs = earlier_inherited_configs(name, &live.id, &entries, state);
        let has_inherited = configs.is_some();

        let configs = configs.get_or_insert_default();
        configs.follow_link(
            spec,
            &live.topic,
            live.copy_of.as_ref(),
            copies.ended.get(name).map(String::as_str),
        );
        configs.keys.retain(|key| !spec.configs.contains_key(key));
        if has_inherited || configs.link_state.is_some() {
            entry_changes.extend(configs.change(&live.id, &entries));
        }

        inherited_keys.extend(configs.keys.clone());
        notes.extend(describe_inherited(name, configs));
    }

    let has_backup = resources.cluster.spec.has_backup();
    let mut previous = BTreeMap::new();
    for (name, topic) in &desired {
        let live = existing.get(name).map(|existing| &existing.live);
        let found = previous::find(client, topic, live, state, has_backup).await?;
        previous.extend(found.map(|found| (name.clone(), found)));
    }

    let mut plan = TopicsPlan { entry_changes, notes, ..TopicsPlan::default() };
    plan.add_all(desired, &Facts { existing: &existing, previous: &previous, state, grants })
        .map_err(UpError::File)?;
    plan.requests.validate(client, &plan.desired).await?;
    Ok(plan)
}

impl TopicsPlan {
    /// Makes the changes, and waits until the topics have leaders.
    pub(crate) async fn apply(
        self,
        client: &Client<Machine>,
        resources: &Resources,
        data_dir: &mut DataDir,
        note: impl Fn(String),
    ) -> Result<(), UpError> {
        let Self { desired, requests, entry_changes, notes } = self;
        assert!(
            desired.keys().eq(resources.topics.keys()),
            "the topics are planned again after their restores"
        );

        // As with the operator's finalizer, a start that is killed leaves no topic that the next one would refuse.
        data_dir.record_topics(data_dir.state.with_claims(&desired))?;
        requests.send(client, &desired).await?;
        // After the changes, so that a key stays inherited if Kafka refuses the value that the manifest has for it.
        client.alter_resource_owners(&entry_changes).await?;

        let all = client.all_topics().await?;
        data_dir.record_topics(data_dir.state.with_applied(
            &desired,
            &all,
            resources.cluster.spec.has_backup(),
        ))?;
        data_dir.record_connect_topics(connect_topics(resources))?;

        notes.into_iter().for_each(&note);
        let is_retained = |name: &&String| !desired.contains_key(*name) && all.topics.contains_key(*name);
        for name in data_dir.state.topics.iter().filter(is_retained) {
            note(format!(
                "topic {name}: kept, although it is no longer in the file; 'ottla topics delete {name}' deletes it"
            ));
        }

        let broker_count = resources.cluster.broker_count() as usize;
        warnings(client, &desired, broker_count).await?.into_iter().for_each(note);
        Ok(())
    }

    /// Plans each topic, and returns the errors of all that would stall.
    fn add_all(&mut self, desired: BTreeMap<String, Topic>, facts: &Facts<'_>) -> Result<(), Vec<FileError>> {
        let mut errors = Vec::new();
        for (name, topic) in &desired {
            if let Err(verdict) = self.add(name, topic, facts) {
                errors.push(at_field(&topic.place, &verdict));
            }
        }

        self.desired = desired;
        if errors.is_empty() { Ok(()) } else { Err(errors) }
    }

    fn add(&mut self, name: &str, topic: &Topic, facts: &Facts<'_>) -> Result<(), Verdict> {
        let existing = facts.existing.get(name);
        let live = existing.map(|existing| &existing.live);
        let mut resource = facts.state.resource(topic, live);

        resource.status.previous_topic = facts.previous.get(name).cloned().map(Box::new);
        if let Some(mut verdict) = resource.previous_topic_verdict(live) {
            if live.is_some() {
                verdict.message += "; to run commands first, start once without this KafkaTopic";
            }
            return Err(verdict);
        }
        if let Some(lost) = facts.previous.get(name) {
            self.notes.push(format!("warning: topic {name} {}", describe_lost(&lost.topic_id)));
        }

        let Some(Existing { live, defaults, inherited_keys }) = existing else {
            self.create(name, topic);
            return Ok(());
        };
        resource.status.inherited_config.clone_from(inherited_keys);

        let claim = facts.state.claim(topic, Some(live));
        let action = match claim {
            Claim::Former => resource.take_back(live, defaults),
            Claim::Owner | Claim::Stranger => resource.next_for_existing(live, defaults),
        };
        let changes = match action {
            TopicAction::Refuse(verdict) => return Err(verdict),
            TopicAction::Change(changes, _) => changes,
            TopicAction::Keep(drift) => {
                self.notes
                    .extend(drift.map(|drift| format!("topic {name}: {}", topics::drifted(&drift).message)));
                Vec::new()
            }
            TopicAction::Create(_) => unreachable!("an existing topic is not created"),
        };

        for change in &changes {
            if let Some(violation) = change.refusal(facts.grants.broker_count) {
                return Err(Verdict::refused(Reason::KafkaRefuses, &violation));
            }
            if let Some(violation) = resource.resize_refusal(change, &facts.grants.policies.rules) {
                return Err(Verdict::refused(Reason::PolicyViolation, &violation));
            }
        }

        if claim != Claim::Owner {
            self.notes.push(format!("topic {name}: adopted the existing topic, which now follows the file"));
        }
        let unapplied =
            live.copy_of.as_ref().and_then(|copy| copy.unapplied(&topic.desired, &live.topic, "the file"));
        self.notes.extend(unapplied.map(|text| format!("topic {name}: {text}")));
        self.notes
            .extend(changes.iter().map(|change| format!("topic {name}: {}", change.describe("the file"))));
        self.requests.change(name, &changes);
        Ok(())
    }

    fn create(&mut self, name: &str, topic: &Topic) {
        let desired = &topic.desired;
        self.requests.creations.push(topic_requests::creation(name, desired));
        let count = desired.requested_partitions().map(topics::partitions);
        let count = count.as_deref().unwrap_or("with the cluster's num.partitions");
        self.notes.push(format!("topic {name}: created, {count}"));
    }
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
fn connect_topics(resources: &Resources) -> BTreeSet<String> {
    resources.connects.iter().flat_map(|connect| connect.resource.storage_topics()).collect()
}

/// The topics of the manifest, with what the present and former owners of state topics need.
fn protected(
    resources: &Resources,
    existing: &BTreeMap<String, Existing>,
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
        let live = existing.get(name).map(|existing| &existing.live.topic);
        if let Some(live) = live {
            let kept = if earlier_connect_topics.contains(name) {
                configs_of_former_owner(&topic.desired, live)
            } else {
                kept_configs(name, &topic.desired, live)
            };
            topic.desired.configs.extend(kept);
        }

        let Some(state_topic) = state_topics.get(name) else { continue };
        topic.desired = state_topic
            .protect(&topic.desired, live)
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
) -> Result<BTreeMap<String, Existing>, UpError> {
    let metadata = client.all_topics().await?;
    let reassignments = client.list_partition_reassignments().await?;
    let mut existing = BTreeMap::new();
    for name in desired.keys() {
        let Some(topic) = metadata.topics.get(name) else { continue };
        let replicas =
            topic.partitions.iter().map(|partition| (partition.index, partition.replicas.as_slice()));
        let live = LiveTopic {
            id: topic.id.to_string(),
            topic: topic_requests::live_topic(name, replicas, &reassignments),
            copy_of: None,
        };
        existing.insert(
            name.clone(),
            Existing { live, defaults: DefaultConfigs::new(), inherited_keys: Vec::new() },
        );
    }

    let resources: Vec<ConfigResource> = existing.keys().map(ConfigResource::topic).collect();
    if resources.is_empty() {
        return Ok(existing);
    }

    for (resource, entries) in client.describe_configs(&resources, None, /* with_documentation */ false).await
    {
        let entries = entries?;
        if let Some(existing) = existing.get_mut(&resource.name) {
            existing.defaults = topic_requests::default_configs(&entries);
            existing.live.topic.configs = topic_requests::own_configs(entries);
        }
    }
    Ok(existing)
}

#[cfg(test)]
mod tests;
