//! Checks the changes of one request against the topic policies.

use std::sync::Arc;

use image::{ConfigResource, MetadataImage, PartitionRegistration, TopicImage};
use model::ErrorCode;
use security::topic_policy::{
    Action, CONFIG_KEY, InvalidPolicies, Policies, THROTTLE_KEYS, Topic, Totals, Usage, Violation,
    is_always_exempt, refusal,
};
use wire::create_topics_request::CreatableTopic;
use wire::{ConfigRecord, MetadataRecord};

use super::losses::ConfigChange;
use super::resolve::{declared_topic, effective_configs, existing_topic, target_replica_count};
use super::{DeclaredTopic, PolicyJournal, PolicyState};
use crate::config::NodeConfigs;
use crate::{ApiError, Context, VersionedRecord};

/// The policies during one request. A change that passes counts towards the totals of the request's later changes, so
/// this must be the last check that can refuse it.
pub(crate) struct PolicyCheck<'a> {
    state: &'a PolicyState,
    configs: NodeConfigs<'a>,
    policies: Result<Arc<Policies>, InvalidPolicies>,
    /// `None` until a change needs them.
    totals: Option<Totals>,
    /// The image with the config changes that have passed, unless no policy protects records. Two changes that are each
    /// harmless may delete records together: the reset of a topic's retention, and a lower default.
    changed: Option<MetadataImage>,
    journal: PolicyJournal,
}

impl<'a> PolicyCheck<'a> {
    pub(crate) fn new(context: &Context<'a>) -> Self {
        Self::on_node(context.policies, context.configs())
    }

    pub(super) fn on_node(state: &'a PolicyState, configs: NodeConfigs<'a>) -> Self {
        Self {
            state,
            configs,
            policies: state.policies(configs.image),
            totals: None,
            changed: None,
            journal: PolicyJournal::default(),
        }
    }

    /// Checks a new topic that is otherwise valid.
    pub(crate) fn creation(&mut self, topic: &CreatableTopic) -> Result<(), ApiError> {
        let Some(policies) = self.policies_for(&topic.name)? else { return Ok(()) };

        let configs =
            topic.configs.iter().filter_map(|config| Some((config.name.clone(), config.value.clone()?)));
        let mut declared = DeclaredTopic {
            name: &topic.name,
            partitions: (topic.num_partitions != -1).then_some(topic.num_partitions.into()),
            replicas: (topic.replication_factor != -1).then_some(topic.replication_factor.into()),
            configs: &configs.collect(),
        };
        if let Some(first) = topic.assignments.first() {
            declared.partitions = Some(topic.assignments.len() as i64);
            declared.replicas = Some(first.broker_ids.len() as i64);
        }

        let after = declared_topic(&self.configs, &policies.rule_config_names(), &declared);
        self.change(&policies, None, &after)
    }

    /// Checks that a topic may get `added_count` more partitions, each with `replica_count` replicas.
    pub(crate) fn new_partitions(
        &mut self,
        topic: &TopicImage,
        added_count: usize,
        replica_count: usize,
    ) -> Result<(), ApiError> {
        let Some(policies) = self.policies_for(&topic.name)? else { return Ok(()) };
        let before = existing_topic(&self.configs, &policies.rule_config_names(), topic);

        let mut after = before.clone();
        after.partitions.value += added_count as i64;
        let (fewest, most) = after.replicas.value.into_inner();
        after.replicas.value = fewest.min(replica_count as i64)..=most.max(replica_count as i64);

        self.change(&policies, Some(&before), &after)
    }

    /// Checks the records that change a topic's configs. They include the deletions that a request only implies.
    pub(crate) fn config_change(
        &mut self,
        topic: &TopicImage,
        records: &[VersionedRecord],
    ) -> Result<(), ApiError> {
        let changes: Vec<&ConfigRecord> = records.iter().filter_map(restricted_config).collect();
        if changes.is_empty() {
            return Ok(());
        }
        let Some(policies) = self.policies_for(&topic.name)? else { return Ok(()) };

        let current = self.configs.image.config(&ConfigResource::topic(&*topic.name));
        let new_value = |key: &str| match changes.iter().find(|change| change.name == key) {
            Some(change) => change.value.as_ref(),
            None => current.get(key),
        };

        let keys = policies.rule_config_names();
        let before = existing_topic(&self.configs, &keys, topic);
        let after = Topic { configs: effective_configs(&self.configs, &keys, new_value), ..before.clone() };

        let violations = policies.check_rules(Some(&before), &after, &Totals::default());
        self.losses(&ConfigResource::topic(&*topic.name), records, violations)
    }

    /// Checks the records that change the configs of one broker or of all, which topics inherit. Only `allowDeletion` can
    /// refuse them.
    pub(crate) fn default_change(
        &mut self,
        resource: &ConfigResource,
        records: &[VersionedRecord],
    ) -> Result<(), ApiError> {
        self.losses(resource, records, Vec::new())
    }

    /// Checks the target of one partition's reassignment. A violation of another partition is no excuse for this one.
    pub(crate) fn reassignment(
        &mut self,
        topic: &TopicImage,
        partition: &PartitionRegistration,
        replica_count: usize,
    ) -> Result<(), ApiError> {
        let current_count = target_replica_count(partition);
        if current_count == replica_count as i64 {
            return Ok(());
        }
        let Some(policies) = self.policies_for(&topic.name)? else { return Ok(()) };

        let with_replicas = |count| Topic::new(&topic.name, topic.partitions.len() as i64, count);
        self.change(&policies, Some(&with_replicas(current_count)), &with_replicas(replica_count as i64))
    }

    /// Checks the deletion of a topic or of its records.
    pub(crate) fn deletion(&mut self, topic: &str) -> Result<(), ApiError> {
        let Some(policies) = self.policies_for(topic)? else { return Ok(()) };
        verdict(&mut self.journal, policies.check_deletion(topic))
    }

    /// Has the request's violations logged and counted. A request that only validates does not call this.
    pub(crate) fn write_journal(self) {
        self.state.append_journal(self.journal);
    }

    /// The verdict on a change of configs that has these `violations` of other rules than `allowDeletion`.
    fn losses(
        &mut self,
        resource: &ConfigResource,
        records: &[VersionedRecord],
        mut violations: Vec<Violation>,
    ) -> Result<(), ApiError> {
        if self.policies.as_ref().is_ok_and(|policies| !policies.restricts_deletion()) {
            return verdict(&mut self.journal, violations);
        }

        let before =
            NodeConfigs { image: self.changed.as_ref().unwrap_or(self.configs.image), ..self.configs };
        let mut after = MetadataImage::clone(before.image);
        records.iter().for_each(|(record, _)| after.apply(record));

        let change = ConfigChange { resource, before, after: &after };
        match &self.policies {
            Ok(policies) => violations.extend(change.violations(policies)),
            Err(_) => change.affected_topics().try_for_each(|topic| self.policies_for(topic).map(drop))?,
        }
        verdict(&mut self.journal, violations)?;

        self.changed = Some(after);
        Ok(())
    }

    /// `None` if no policy covers the topic.
    fn policies_for(&self, topic: &str) -> Result<Option<Arc<Policies>>, ApiError> {
        match &self.policies {
            Ok(policies) => Ok(policies.applies_to(topic).then(|| Arc::clone(policies))),
            Err(_) if is_always_exempt(topic) => Ok(None),
            Err(error) => {
                let message = format!(
                    "topic '{topic}' cannot be checked, because the cluster's topic policies are unreadable ({:.300}); \
                     replace or delete the cluster-wide config {CONFIG_KEY}",
                    error.to_string()
                );
                Err(ApiError::new(ErrorCode::PolicyViolation, message))
            }
        }
    }

    fn change(&mut self, policies: &Policies, before: Option<&Topic>, after: &Topic) -> Result<(), ApiError> {
        let totals = self.totals.get_or_insert_with(|| self.state.totals(self.configs.image));
        verdict(&mut self.journal, policies.check_rules(before, after, totals))?;

        policies.count(totals, &after.name, Usage::growth(before, after));
        Ok(())
    }
}

/// The record, if it changes a config that a policy can restrict.
fn restricted_config((record, _): &VersionedRecord) -> Option<&ConfigRecord> {
    match record {
        MetadataRecord::Config(config) if !THROTTLE_KEYS.contains(&config.name.as_str()) => Some(config),
        _ => None,
    }
}

fn verdict(journal: &mut PolicyJournal, mut violations: Vec<Violation>) -> Result<(), ApiError> {
    let Some(message) = refusal(&violations) else {
        journal.record(violations);
        return Ok(());
    };

    // A warning says that the change was made.
    violations.retain(|violation| violation.action == Action::Deny);
    journal.record(violations);
    Err(ApiError::new(ErrorCode::PolicyViolation, message))
}
