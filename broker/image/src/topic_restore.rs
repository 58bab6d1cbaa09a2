//! The restores of single topics. They are stored as the configs of a name that no topic can have.
//!
//! `ID/FIELD` describes the restore that has created the topic with that id, and stays for as long as the topic. The key
//! `unfinished/ID` has its phase until it is complete. While that key exists, the topic is *hidden* from clients.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{LeaderEpoch, Offset, TimestampMs, Uuid};

use crate::{ConfigResource, MetadataImage, RestorePhase, TopicImage};

const UNFINISHED: &str = "unfinished/";

/// The restore of one topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicRestore {
    /// The id of the topic that it creates.
    pub topic_id: Uuid,
    /// `Verifying`, `Records` or `Complete`.
    pub phase: RestorePhase,
    /// The topic's name in the backup.
    pub source: String,
    /// Its id there.
    pub source_id: Uuid,
    /// Who has asked for it.
    pub requester: String,
    /// The base point, and with `until` the later ones.
    pub points: Vec<String>,
    /// The time of the base point.
    pub point_time: TimestampMs,
    /// The time at which it ends.
    pub until: Option<TimestampMs>,
    /// Whether it has what a deleted source has uploaded after the points.
    pub uses_live_heads: bool,
    /// Where a missing or corrupt object of a live head ends a partition.
    pub limits: BTreeMap<i32, Offset>,
    /// The first leader epoch of all its partitions. Every restored record has a lower one.
    pub first_epoch: LeaderEpoch,
    /// The size of the records.
    pub size_bytes: u64,
    /// The groups that are still to get their offsets.
    pub groups: Vec<String>,
    /// What it lacks.
    pub warning: String,
}

impl TopicRestore {
    /// The stored keys and values. None of the values is empty.
    pub fn to_entries(&self) -> BTreeMap<String, String> {
        let id = self.topic_id;
        let fields = [
            ("source", self.source.clone()),
            ("source-id", self.source_id.to_string()),
            ("requester", self.requester.clone()),
            ("points", self.points.join(" ")),
            ("point-time", self.point_time.to_string()),
            ("until", self.until.map(|time| time.to_string()).unwrap_or_default()),
            ("live-heads", self.uses_live_heads.to_string()),
            ("epoch", self.first_epoch.0.to_string()),
            ("bytes", self.size_bytes.to_string()),
            ("warning", self.warning.clone()),
        ];

        let mut entries = BTreeMap::from(fields.map(|(field, value)| (format!("{id}/{field}"), value)));
        for (index, limit) in &self.limits {
            entries.insert(format!("{id}/limit/{index}"), limit.0.to_string());
        }
        for (position, group) in self.groups.iter().enumerate() {
            entries.insert(format!("{id}/group/{position:04}"), group.clone());
        }
        if self.phase != RestorePhase::Complete {
            entries.insert(format!("{UNFINISHED}{id}"), self.phase.name().to_owned());
        }

        entries.retain(|_, value| !value.is_empty());
        entries
    }

    /// Reads the stored keys and values; `None` unless they describe a restore of that topic.
    pub fn from_entries(id: Uuid, entries: &BTreeMap<String, String>) -> Option<Self> {
        let field = |name: &str| entries.get(&format!("{id}/{name}"));
        let list = |name: &str| {
            let prefix = format!("{id}/{name}/");
            entries.iter().filter_map(move |(key, value)| Some((key.strip_prefix(&prefix)?, value)))
        };

        let phase = match entries.get(&format!("{UNFINISHED}{id}")) {
            Some(name) => RestorePhase::ALL.into_iter().find(|phase| phase.name() == name)?,
            None => RestorePhase::Complete,
        };
        let until = match field("until") {
            Some(ms) => Some(TimestampMs(ms.parse().ok()?)),
            None => None,
        };
        let limits =
            list("limit").map(|(index, limit)| Some((index.parse().ok()?, Offset(limit.parse().ok()?))));

        Some(Self {
            topic_id: id,
            phase,
            source: field("source")?.clone(),
            source_id: field("source-id")?.parse().ok()?,
            requester: field("requester").cloned().unwrap_or_default(),
            points: field("points")?.split(' ').map(str::to_owned).collect(),
            point_time: TimestampMs(field("point-time")?.parse().ok()?),
            until,
            uses_live_heads: field("live-heads")?.parse().ok()?,
            limits: limits.collect::<Option<_>>()?,
            first_epoch: LeaderEpoch(field("epoch")?.parse().ok()?),
            size_bytes: field("bytes")?.parse().ok()?,
            groups: list("group").map(|(_, group)| group.clone()).collect(),
            warning: field("warning").cloned().unwrap_or_default(),
        })
    }
}

impl ConfigResource {
    /// The resource with each [`TopicRestore`].
    pub fn topic_restores() -> Self {
        Self::topic("ottla:restores")
    }
}

impl MetadataImage {
    /// `None` unless a restore of its own has created the topic.
    pub fn topic_restore(&self, id: Uuid) -> Option<TopicRestore> {
        TopicRestore::from_entries(id, &self.topic_restore_entries(id))
    }

    /// The stored keys and values of a topic's restore.
    pub fn topic_restore_entries(&self, id: Uuid) -> BTreeMap<String, String> {
        let entries =
            self.restore_entries(format!("{id}/")).chain(self.restore_entries(format!("{UNFINISHED}{id}")));
        entries.map(|(key, value)| (key.clone(), value.clone())).collect()
    }

    /// The restores of all topics, including complete ones.
    pub fn topic_restores(&self) -> impl Iterator<Item = TopicRestore> {
        let ids = self
            .restore_entries(String::new())
            .filter_map(|(key, _)| key.strip_suffix("/source")?.parse().ok());
        ids.filter_map(|id| self.topic_restore(id))
    }

    /// The restores of the hidden topics.
    pub fn unfinished_topic_restores(&self) -> impl Iterator<Item = TopicRestore> {
        self.hidden_topics().filter_map(|id| self.topic_restore(id))
    }

    /// The topics that clients do not see yet, because they are being restored.
    pub fn hidden_topics(&self) -> impl Iterator<Item = Uuid> {
        self.restore_entries(UNFINISHED.to_owned())
            .filter_map(|(key, _)| key[UNFINISHED.len()..].parse().ok())
    }

    /// Whether a topic is one of the [hidden ones](MetadataImage::hidden_topics).
    pub fn is_hidden(&self, id: Uuid) -> bool {
        let entries = self.configs.get(&ConfigResource::topic_restores());
        entries.is_some_and(|entries| entries.contains_key(&format!("{UNFINISHED}{id}")))
    }

    /// Whether a hidden topic has this name.
    pub fn is_hidden_name(&self, name: &str) -> bool {
        self.topic(name).is_some_and(|topic| self.is_hidden(topic.id))
    }

    /// A topic by name, unless it is hidden.
    pub fn visible_topic(&self, name: &str) -> Option<&Arc<TopicImage>> {
        self.topic(name).filter(|topic| !self.is_hidden(topic.id))
    }

    /// The metadata as clients see it.
    pub fn without_hidden_topics(&self) -> Self {
        let mut visible = self.clone();
        for id in self.hidden_topics() {
            if let Some(topic) = visible.topics.by_id.remove(&id) {
                visible.topics.by_name.remove(&topic.name);
            }
        }
        visible
    }

    fn restore_entries(&self, prefix: String) -> impl Iterator<Item = (&String, &String)> {
        let from_prefix =
            self.configs.get(&ConfigResource::topic_restores()).map(|it| it.range(prefix.clone()..));
        from_prefix.into_iter().flatten().take_while(move |(key, _)| key.starts_with(&prefix))
    }
}
