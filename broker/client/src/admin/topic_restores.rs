//! Restores one topic from the backup into its live cluster, through Ottla's own API RestoreTopic.

use std::collections::BTreeMap;
use std::fmt;

use env::Env;
use model::{TimestampMs, Uuid};
use wire::describe_remote_storage_response::DescribedTopicRestore;
use wire::restore_topic_request::RestoredConfig;
use wire::restore_topic_response::TopicRestorePlan;
use wire::{RestoreTopicRequest, RestoreTopicResponse};

use super::remote::problem;
use crate::{BucketState, Client, ClientError, NamedPoint, RemoteProblem};

const PHASES: [&str; 3] = ["Verifying", "Records", "Complete"];

/// Which topic to restore, and how. The restored topic gets a new id.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicRestore {
    /// The name of the topic to create.
    pub topic: String,
    /// Its name in the backup.
    pub source: String,
    /// Tells a recreated topic from its predecessor. The topic with this id must have the name `source`.
    pub source_id: Option<Uuid>,
    /// The restore ends exactly at this point. Without it and `until`, it has the newest point with the topic and, if the
    /// topic is deleted, what was uploaded later.
    pub point: Option<String>,
    /// The restore ends at this time in UTC, such as `2027-01-31T12:00:00Z`.
    pub until: Option<String>,
    /// Leaves out what was uploaded after the newest point.
    pub is_exact: bool,
    /// The groups that get their offsets back. They must have no members.
    pub groups: Vec<String>,
    /// Whether all groups with offsets in the topic get them back.
    pub has_all_groups: bool,
    /// Replaces the saved replication factor.
    pub replication_factor: Option<i16>,
    /// These replace the saved values of their keys.
    pub configs: BTreeMap<String, String>,
    /// Identifies the caller, in at most 256 bytes. If its restore has created the topic, a repeated request succeeds.
    pub requester: String,
    /// Refuses the restore if the backup has a newer topic with the name `topic` that an earlier restore has created.
    pub refuses_superseded: bool,
    /// The id of such a topic, which is no reason to refuse.
    pub superseded_id: Option<Uuid>,
}

/// The restore of a topic that exists. A number that is unknown is `None`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicRestoreState {
    /// The name of the restored topic.
    pub topic: String,
    /// Its id.
    pub topic_id: Uuid,
    /// Its name in the backup.
    pub source: String,
    /// Its id in the backup.
    pub source_id: Uuid,
    /// See [`TopicRestore::requester`].
    pub requester: String,
    /// `Verifying`, `Records` or `Complete`. A later release may have others.
    pub phase: String,
    /// The point from which it is restored.
    pub point: NamedPoint,
    /// The time at which it ends, if it has one.
    pub until: Option<TimestampMs>,
    /// How many partitions the topic has.
    pub partition_count: Option<u32>,
    /// How many of them are restored on all their running replicas.
    pub restored_partition_count: Option<u32>,
    /// The size of the records.
    pub total_bytes: Option<u64>,
    /// How much of that the leaders have.
    pub restored_bytes: Option<u64>,
    /// What it waits for. [`TopicRestoreState::fault`] leaves out normal progress.
    pub problem: Option<RemoteProblem>,
    /// What it lacks, which transactions may be partial, and whether its retention is held.
    pub warning: Option<String>,
    /// Whether retention is held, because it would delete restored records at once.
    pub is_retention_held: bool,
}

impl<E: Env> Client<E> {
    /// Begins a restore, and returns the new topic's id or the brokers' refusal. It needs Alter on the cluster.
    /// [`Recovery::topic_restores`](crate::Recovery::topic_restores) has the progress.
    pub async fn restore_topic(
        &self,
        restore: &TopicRestore,
    ) -> Result<Result<Uuid, RemoteProblem>, ClientError> {
        let response = self.send_restore(restore.request()).await?;
        Ok(refusal(&response).map_or(Ok(response.topic_id), Err))
    }

    /// What [`Client::restore_topic`] would restore, and why it would refuse. A refusal may come with a plan.
    pub async fn plan_topic_restore(
        &self,
        restore: &TopicRestore,
    ) -> Result<(Option<TopicRestorePlan>, Option<RemoteProblem>), ClientError> {
        let request = RestoreTopicRequest { validate_only: true, ..restore.request() };
        let response = self.send_restore(request).await?;

        let refusal = refusal(&response);
        Ok((response.plan, refusal))
    }

    async fn send_restore(&self, request: RestoreTopicRequest) -> Result<RestoreTopicResponse, ClientError> {
        let check = |response: &RestoreTopicResponse| {
            if refusal(response).is_some() {
                return Ok(());
            }
            let subject = || format!("the restore of topic {}", request.topic);
            ClientError::check(subject, response.error_code, response.error_message.as_deref())
        };
        self.call_backup_coordinator("RestoreTopic", &request, check).await
    }
}

fn refusal(response: &RestoreTopicResponse) -> Option<RemoteProblem> {
    problem(response.reason.clone(), response.error_message.clone().unwrap_or_default())
}

impl TopicRestore {
    fn request(&self) -> RestoreTopicRequest {
        let configs = self.configs.clone().into_iter().map(|(name, value)| RestoredConfig { name, value });
        RestoreTopicRequest {
            topic: self.topic.clone(),
            source: self.source.clone(),
            source_id: self.source_id.unwrap_or_default(),
            point: self.point.clone().unwrap_or_default(),
            until: self.until.clone().unwrap_or_default(),
            is_exact: self.is_exact,
            groups: self.groups.clone(),
            has_all_groups: self.has_all_groups,
            replication_factor: self.replication_factor.unwrap_or(-1),
            configs: configs.collect(),
            requester: self.requester.clone(),
            refuses_superseded: self.refuses_superseded,
            superseded_id: self.superseded_id.unwrap_or_default(),
            validate_only: false,
        }
    }
}

impl TopicRestoreState {
    /// Whether clients see the topic.
    pub fn is_complete(&self) -> bool {
        self.phase == "Complete"
    }

    /// The problem, unless the restore only waits for downloads, replicas or coordinators.
    pub fn fault(&self) -> Option<&RemoteProblem> {
        self.problem.as_ref().filter(|problem| problem.reason != "RestoreWaiting")
    }

    pub(super) fn from_described(described: DescribedTopicRestore) -> Self {
        Self {
            topic: described.topic,
            topic_id: described.topic_id,
            source: described.source,
            source_id: described.source_id,
            requester: described.requester,
            phase: described.phase,
            point: NamedPoint { name: described.point, time: TimestampMs(described.point_time_ms) },
            until: (described.until_ms >= 0).then_some(TimestampMs(described.until_ms)),
            partition_count: described.partition_count.try_into().ok(),
            restored_partition_count: described.restored_partition_count.try_into().ok(),
            total_bytes: described.total_bytes.try_into().ok(),
            restored_bytes: described.restored_bytes.try_into().ok(),
            problem: problem(described.reason, described.detail),
            warning: Some(described.warning).filter(|warning| !warning.is_empty()),
            is_retention_held: described.is_retention_held,
        }
    }

    /// The restores that the brokers report, by topic name. Each has the earliest phase that a broker reports.
    pub(super) fn from_buckets(buckets: &[&BucketState]) -> Vec<Self> {
        let mut merged: BTreeMap<(&str, Uuid), Self> = BTreeMap::new();
        for state in buckets.iter().flat_map(|bucket| &bucket.topic_restores) {
            let key = (state.topic.as_str(), state.topic_id);
            let state = match merged.remove(&key) {
                Some(known) => known.merge(state.clone()),
                None => state.clone(),
            };
            merged.insert(key, state);
        }
        merged.into_values().collect()
    }

    fn merge(self, other: Self) -> Self {
        let rank = |phase: &String| PHASES.iter().position(|known| known == phase);
        Self {
            phase: std::cmp::min_by_key(self.phase, other.phase, rank),
            restored_partition_count: self.restored_partition_count.or(other.restored_partition_count),
            restored_bytes: self.restored_bytes.or(other.restored_bytes),
            problem: self.problem.or(other.problem),
            warning: self.warning.or(other.warning),
            ..self
        }
    }
}

/// The progress, such as `phase Records, 3 of 8 partitions, 10 of 52 MiB`.
impl fmt::Display for TopicRestoreState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "phase {}", self.phase)?;
        if let Some((done, all)) = self.restored_partition_count.zip(self.partition_count) {
            write!(f, ", {done} of {all} partitions")?;
        }
        match self.restored_bytes.zip(self.total_bytes).map(|(done, all)| (done >> 20, all >> 20)) {
            Some((done, all @ 1..)) => write!(f, ", {done} of {all} MiB"),
            _ => Ok(()),
        }
    }
}
