//! The topics that were deleted while the cluster had a backup. They are part of the backup's state.
//!
//! The controller writes both kinds of keys together with the deletion:
//!
//! - `backup/deleted/ID/FIELD` describes the topic, so that it can be restored even if no recovery point has it.
//! - `backup/last-upload/ID/PARTITION` exists until the partition's last records are in the bucket, or are given up.
//!
//! The group and transaction coordinators add to the description what only they know.
//!
//! A large deletion takes several batches, so the keys count only once the topic is gone.

use std::collections::BTreeMap;

use model::{LeaderEpoch, NodeId, Offset, ProducerId, TimestampMs, Uuid};

use crate::{ConfigResource, MetadataImage};

const DELETED: &str = "backup/deleted/";
const LAST_UPLOAD: &str = "backup/last-upload/";
const CONFIG: &str = "config/";
const OFFSET: &str = "group-offset/";
const TRANSACTION: &str = "transaction/";

/// A topic as it was at its deletion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeletedTopic {
    /// The id that it had.
    pub id: Uuid,
    /// Its name, which a new topic may have by now.
    pub name: String,
    /// The number of its partitions.
    pub partition_count: i32,
    /// Its replication factor.
    pub replication_factor: i16,
    /// Its own configs.
    pub configs: BTreeMap<String, String>,
    /// Whether it was tiered.
    pub is_tiered: bool,
    /// Whether a restore of its own had created it.
    pub is_restored: bool,
    /// The offset of the deletion in the metadata log. A broker with a later epoch has restarted since.
    pub offset: Offset,
    /// When the backup's coordinator learned of the deletion; `None` until then.
    pub time: Option<TimestampMs>,
    /// When the coordinator saw that the last uploads had ended; `None` until then.
    pub uploads_end_time: Option<TimestampMs>,
    /// Whether the last upload of a partition was given up.
    pub lacks_records: bool,
}

/// The upload that a partition of a deleted topic still needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastUpload {
    /// The epoch in which it is written. It follows that of the last leader, whose sweep may still run.
    pub epoch: LeaderEpoch,
    /// The brokers that keep their logs for it, the last leader first.
    pub keepers: Vec<NodeId>,
}

/// The offset that a group had committed in a partition when its topic was deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastOffset {
    /// The group's id.
    pub group: String,
    /// The partition.
    pub partition: i32,
    /// The position.
    pub offset: Offset,
    /// The leader epoch that the client committed with it.
    pub epoch: LeaderEpoch,
    /// The client's metadata string.
    pub metadata: String,
}

/// How a transaction ends in the partitions of a deleted topic that have not got its marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransactionResult {
    /// Its records count.
    Commit,
    /// They do not.
    Abort,
}

impl DeletedTopic {
    /// The key of [`DeletedTopic::time`].
    pub fn time_key(id: Uuid) -> String {
        format!("{DELETED}{id}/time")
    }

    /// The key of [`DeletedTopic::uploads_end_time`].
    pub fn uploads_end_key(id: Uuid) -> String {
        format!("{DELETED}{id}/uploads-end")
    }

    /// The key and the value that set [`DeletedTopic::lacks_records`].
    pub fn lack_entry(id: Uuid) -> (String, String) {
        (format!("{DELETED}{id}/lacks-records"), true.to_string())
    }

    /// The keys and values of what the controller knows at the deletion.
    pub fn initial_entries(&self) -> Vec<(String, String)> {
        let id = self.id;
        let fields = [
            ("name", self.name.clone()),
            ("partitions", self.partition_count.to_string()),
            ("replicas", self.replication_factor.to_string()),
            ("tiered", self.is_tiered.to_string()),
            ("restored", self.is_restored.to_string()),
            ("offset", self.offset.0.to_string()),
        ];

        let mut entries = Vec::from(fields.map(|(field, value)| (format!("{DELETED}{id}/{field}"), value)));
        for (name, value) in &self.configs {
            entries.push((format!("{DELETED}{id}/{CONFIG}{name}"), value.clone()));
        }
        entries
    }
}

impl LastUpload {
    /// The key of a partition's upload.
    pub fn key(id: Uuid, index: i32) -> String {
        format!("{LAST_UPLOAD}{id}/{index}")
    }

    /// Whether a key of the backup's state is such a key.
    pub fn is_key(key: &str) -> bool {
        key.starts_with(LAST_UPLOAD)
    }

    /// The stored value: the epoch, and then the keepers. Without keepers it is empty, which removes the key.
    pub fn to_value(&self) -> String {
        if self.keepers.is_empty() {
            return String::new();
        }

        let keepers = Vec::from_iter(self.keepers.iter().map(|id| id.0.to_string()));
        format!("{} {}", self.epoch.0, keepers.join(" "))
    }

    fn from_value(value: &str) -> Option<Self> {
        let mut numbers = value.split(' ').map(|number| number.parse::<i32>().ok());
        let epoch = LeaderEpoch(numbers.next()??);
        let keepers = numbers.map(|id| id.map(NodeId)).collect::<Option<_>>()?;
        Some(Self { epoch, keepers })
    }
}

impl LastOffset {
    /// The key and the value with which it is stored for a deleted topic.
    pub fn entry(&self, id: Uuid) -> (String, String) {
        let Self { group, partition, offset, epoch, metadata } = self;
        (format!("{DELETED}{id}/{OFFSET}{partition}/{group}"), format!("{} {} {metadata}", offset.0, epoch.0))
    }

    /// `key` is what follows the prefix.
    fn from_entry(key: &str, value: &str) -> Option<Self> {
        let (partition, group) = key.split_once('/')?;
        let mut fields = value.splitn(3, ' ');
        Some(Self {
            group: group.to_owned(),
            partition: partition.parse().ok()?,
            offset: Offset(fields.next()?.parse().ok()?),
            epoch: LeaderEpoch(fields.next()?.parse().ok()?),
            metadata: fields.next()?.to_owned(),
        })
    }
}

impl TransactionResult {
    /// The key and the value with which it is stored for a producer's open transaction in a deleted topic.
    pub fn entry(self, id: Uuid, producer: ProducerId) -> (String, String) {
        (Self::key(id, producer), self.name().to_owned())
    }

    /// Whether a key of the backup's state has such a result.
    pub fn is_key(key: &str) -> bool {
        let field = key.strip_prefix(DELETED).and_then(|rest| rest.split_once('/'));
        field.is_some_and(|(_, field)| field.starts_with(TRANSACTION))
    }

    fn key(id: Uuid, producer: ProducerId) -> String {
        format!("{DELETED}{id}/{TRANSACTION}{}", producer.0)
    }

    fn name(self) -> &'static str {
        match self {
            Self::Commit => "commit",
            Self::Abort => "abort",
        }
    }
}

impl MetadataImage {
    /// `None` unless the topic is deleted, and its description is still stored.
    pub fn deleted_topic(&self, id: Uuid) -> Option<DeletedTopic> {
        if self.topic_by_id(id).is_some() {
            return None;
        }

        let field = |name: &str| self.backup_text(&format!("{DELETED}{id}/{name}"));
        let time = |key: String| self.backup_text(&key)?.parse().ok().map(TimestampMs);
        let configs = self.backup_entries_from(format!("{DELETED}{id}/{CONFIG}"));

        Some(DeletedTopic {
            id,
            name: field("name")?.to_owned(),
            partition_count: field("partitions")?.parse().ok()?,
            replication_factor: field("replicas")?.parse().ok()?,
            configs: configs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            is_tiered: field("tiered")?.parse().ok()?,
            is_restored: field("restored")?.parse().ok()?,
            offset: Offset(field("offset")?.parse().ok()?),
            time: time(DeletedTopic::time_key(id)),
            uploads_end_time: time(DeletedTopic::uploads_end_key(id)),
            lacks_records: self.backup_text(&DeletedTopic::lack_entry(id).0).is_some(),
        })
    }

    /// The deleted topics that have had this name, in the order of their deletions.
    pub fn deleted_topics_named(&self, name: &str) -> Vec<DeletedTopic> {
        let ids = self.deleted_topic_ids().filter(|id| self.deleted_topic_name(*id) == Some(name));
        let mut topics = Vec::from_iter(ids.filter_map(|id| self.deleted_topic(id)));
        topics.sort_by_key(|topic| topic.offset);
        topics
    }

    /// The name in a deleted topic's description.
    pub fn deleted_topic_name(&self, id: Uuid) -> Option<&str> {
        self.backup_text(&format!("{DELETED}{id}/name"))
    }

    /// The deleted topics of whose description any key is left.
    pub fn deleted_topic_ids(&self) -> impl Iterator<Item = Uuid> {
        self.absent_topics_under(DELETED)
    }

    /// All keys of a deleted topic, with those of its last uploads first.
    pub fn deleted_topic_keys(&self, id: Uuid) -> Vec<String> {
        let mut keys = Vec::new();
        for prefix in [format!("{LAST_UPLOAD}{id}/"), format!("{DELETED}{id}/")] {
            keys.extend(self.backup_entries_from(prefix.clone()).map(|(rest, _)| format!("{prefix}{rest}")));
        }
        keys
    }

    /// The deleted topics that still need an upload. Without any it is cheap enough for every transaction.
    pub fn topics_with_last_uploads(&self) -> impl Iterator<Item = Uuid> {
        self.absent_topics_under(LAST_UPLOAD)
    }

    /// The uploads that a deleted topic still needs, each with its partition.
    pub fn last_uploads(&self, id: Uuid) -> impl Iterator<Item = (i32, LastUpload)> {
        let entries = self.backup_entries_from(format!("{LAST_UPLOAD}{id}/"));
        entries.filter_map(|(index, value)| Some((index.parse().ok()?, LastUpload::from_value(value)?)))
    }

    /// The upload that one partition of a deleted topic still needs.
    pub fn last_upload(&self, id: Uuid, index: i32) -> Option<LastUpload> {
        if self.topic_by_id(id).is_some() {
            return None;
        }
        LastUpload::from_value(self.backup_text(&LastUpload::key(id, index))?)
    }

    /// The broker that makes that upload now: the first keeper that is not fenced. One that has restarted since the
    /// deletion comes after the others, because a crash may have cost it records that they have.
    pub fn last_uploader(&self, id: Uuid, index: i32) -> Option<NodeId> {
        let upload = self.last_upload(id, index)?;
        let deletion_offset: i64 = self.backup_text(&format!("{DELETED}{id}/offset"))?.parse().ok()?;

        let brokers = upload.keepers.iter().filter_map(|keeper| self.cluster.brokers.get(keeper));
        let unfenced = brokers.filter(|broker| !broker.fenced);
        unfenced.min_by_key(|broker| broker.epoch.0 >= deletion_offset).map(|broker| broker.id)
    }

    /// The offsets that the groups had in a deleted topic, as far as their coordinators have stored them.
    pub fn last_offsets(&self, id: Uuid) -> impl Iterator<Item = LastOffset> {
        let entries = self.backup_entries_from(format!("{DELETED}{id}/{OFFSET}"));
        entries.filter_map(|(key, value)| LastOffset::from_entry(key, value))
    }

    /// How a producer's open transaction ends in a deleted topic; `None` while that is not decided.
    pub fn transaction_result(&self, id: Uuid, producer: ProducerId) -> Option<TransactionResult> {
        let name = self.backup_text(&TransactionResult::key(id, producer))?;
        [TransactionResult::Commit, TransactionResult::Abort].into_iter().find(|result| result.name() == name)
    }

    /// The topics that do not exist, and whose id follows `prefix` in a key. It reads one key of each.
    fn absent_topics_under(&self, prefix: &'static str) -> impl Iterator<Item = Uuid> {
        let state = self.configs.get(&ConfigResource::backup_state());
        let first_id_from = move |start: String| {
            let (key, _) = state?.range(start..).next()?;
            let (id, _) = key.strip_prefix(prefix)?.split_once('/')?;
            Some(id)
        };

        // '0' is the character after '/', so this start is beyond all keys of the id.
        let next_id = move |id: &&str| first_id_from(format!("{prefix}{id}0"));
        let ids = std::iter::successors(first_id_from(prefix.to_owned()), next_id);
        ids.filter_map(|id| id.parse().ok()).filter(|id| self.topic_by_id(*id).is_none())
    }
}
