//! The deleted topic whose name a resource declares, as after a deletion by mistake.
//!
//! An empty topic that is `Ready` would let the backup's copy expire unnoticed. So while the backup may have the deleted
//! topic, no new one is created and the resource is not ready, until its spec chooses between `restore` and `replaces`.
//! Once no backup has it, the status says that the topic is a new one.
//!
//! Searching the backup reads every recovery point, which is too slow to do for each new topic. So it is searched only for
//! an id that the status, the entry of the topic's owner, or an entry of a deleted topic has.

use std::collections::BTreeMap;

use api::{KafkaTopicStatus, PreviousTopicStatus};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use super::{LiveTopic, ManagedTopic};
use crate::Reason;
use crate::objects::verdict::{ResourceEvent, Verdict};
use crate::rules::recovery::{Inheritance, Owning};

/// How the keys of the entries among the resource owners begin. The topic's name follows.
pub const PREFIX: &str = "deleted-topic/";

/// How many deletions a cluster remembers. Most names never return, so nothing else would remove their entries.
const ENTRY_COUNT_MAX: usize = 5000;
/// How often the backup is searched again. Its points expire without a watch event.
const CHECK_INTERVAL: SignedDuration = SignedDuration::from_hours(1);

/// Kafka and backups keep this JSON, so fields may only be added.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Entry {
    topic_id: String,
    /// In seconds since 1970.
    deleted_at: i64,
}

/// The last deleted topic of each name.
#[derive(Clone, Debug, Default)]
pub struct DeletedTopics(BTreeMap<String, Entry>);

impl DeletedTopics {
    /// From the entries with the [`PREFIX`] that the brokers store.
    pub fn new(stored: &BTreeMap<String, String>) -> Self {
        let entry = |(key, text): (&String, &String)| {
            Some((key.strip_prefix(PREFIX)?.to_owned(), serde_json::from_str(text).ok()?))
        };
        Self(stored.iter().filter_map(entry).collect())
    }

    /// The id of the deleted topic with this name.
    pub fn id(&self, topic: &str) -> Option<&str> {
        self.0.get(topic).map(|entry| entry.topic_id.as_str())
    }

    /// The changes that record these topic ids by name, and forget the oldest deletions.
    pub fn record(&self, ids: BTreeMap<String, String>, now: Timestamp) -> Vec<(String, Option<String>)> {
        let mut changes = BTreeMap::new();
        let mut oldest = Vec::from_iter(&self.0);
        oldest.sort_by_key(|(_, entry)| entry.deleted_at);
        let excess = (self.0.len() + ids.len()).saturating_sub(ENTRY_COUNT_MAX);
        changes.extend(oldest.into_iter().take(excess).map(|(name, _)| Self::forget(name)));

        for (name, topic_id) in ids {
            let entry = serde_json::json!(Entry { topic_id, deleted_at: now.as_second() });
            changes.insert(format!("{PREFIX}{name}"), Some(entry.to_string()));
        }
        changes.into_iter().collect()
    }

    /// The change that removes the entry of a name.
    pub fn forget(topic: &str) -> (String, Option<String>) {
        (format!("{PREFIX}{topic}"), None)
    }
}

/// Whether the backup is to be searched for the topic now.
pub fn is_check_due(previous: &PreviousTopicStatus, now: Timestamp) -> bool {
    let checked_at = previous.checked_at.as_ref().and_then(|time| time.parse().ok());
    !previous.lost
        && checked_at.is_none_or(|checked_at| now.duration_since(checked_at).abs() >= CHECK_INTERVAL)
}

/// A deleted topic that no backup has.
pub fn lost(topic_id: String) -> PreviousTopicStatus {
    PreviousTopicStatus { topic_id, lost: true, ..PreviousTopicStatus::default() }
}

impl ManagedTopic {
    /// The deleted topic that had the name before `live`, or before the topic that is about to be created, unless the
    /// spec has dealt with it.
    pub fn previous_topic(
        &self,
        live: Option<&LiveTopic>,
        deleted: &DeletedTopics,
        inheritance: &Inheritance,
    ) -> Option<PreviousTopicStatus> {
        // A restore has brought records back, and a link gets its copy's records from the source.
        if self.status.restore.is_some() || live.is_some_and(|live| live.copy_of.is_some()) {
            return None;
        }

        let stored = self.status.previous_topic.as_deref();
        let last_id =
            self.status.topic_id.as_deref().or_else(|| inheritance.owner(&self.owner_key())?.topic_id());

        // A topic that may be in the backup comes first. Otherwise the deletion of an empty topic, which a producer has
        // created in its place, would hide it.
        let ids = [
            stored.filter(|stored| !stored.lost).map(|stored| stored.topic_id.as_str()),
            deleted.id(self.topic_name()),
            last_id,
            stored.map(|stored| stored.topic_id.as_str()),
        ];
        let is_open =
            |id: &&str| self.spec.replaces.as_deref() != Some(*id) && live.is_none_or(|live| live.id != *id);
        let topic_id = ids.into_iter().flatten().find(is_open)?.to_owned();

        let stored = stored.filter(|stored| stored.topic_id == topic_id);
        Some(stored.cloned().unwrap_or(PreviousTopicStatus { topic_id, ..PreviousTopicStatus::default() }))
    }

    /// The status with `previous`, and the event if the backup has just been found to have it.
    pub fn with_previous_topic(
        &self,
        previous: Option<PreviousTopicStatus>,
    ) -> (KafkaTopicStatus, Option<ResourceEvent>) {
        let is_reported = |previous: &PreviousTopicStatus| {
            let stored = self.status.previous_topic.as_ref();
            stored.is_some_and(|stored| stored.topic_id == previous.topic_id && stored.point.is_some())
        };
        let found = previous.as_ref().filter(|previous| previous.point.is_some() && !is_reported(previous));
        let event = found.map(|previous| ResourceEvent {
            is_warning: true,
            reason: Reason::PreviousTopicInBackup,
            note: format!("topic '{}' was deleted, and {}", self.topic_name(), describe_backup(previous)),
        });
        (KafkaTopicStatus { previous_topic: previous.map(Box::new), ..self.status.clone() }, event)
    }

    /// Why the resource is not ready while the backup may have its previous topic. If `live` is `None`, that also keeps
    /// it from creating a topic.
    pub fn previous_topic_verdict(&self, live: Option<&LiveTopic>) -> Option<Verdict> {
        let previous = self.status.previous_topic.as_ref().filter(|previous| !previous.lost)?;
        let name = self.topic_name();
        let id = &previous.topic_id;
        let backup = describe_backup(previous);

        let message = match live {
            None => format!(
                "the topic '{name}' was deleted, and {backup}: to get its records back, set spec.restore to \
                 {{topicId: \"{id}\"}}; for a new, empty topic, set spec.replaces to \"{id}\""
            ),
            Some(_) => format!(
                "the topic '{name}' is a new one: the previous one was deleted, and {backup}; to get that back, set \
                 spec.restore to {{topicId: \"{id}\"}} and then delete the new topic and its records with 'ottla topics \
                 delete {name}'; to keep the new topic, set spec.replaces to \"{id}\""
            ),
        };

        if previous.checked_at.is_none() {
            return Some(Verdict::reconciling(Reason::TopicInBackup, message));
        }
        Some(Verdict::stalled(Reason::TopicInBackup, message))
    }

    /// Adds to the verdict on a ready topic that it replaces a lost one.
    pub fn explain_previous_topic(&self, verdict: &mut Verdict) {
        if let Some(previous) = self.status.previous_topic.as_ref().filter(|previous| previous.lost) {
            verdict.message += &format!("; it {}", describe_lost(&previous.topic_id));
        }
    }
}

/// What a topic that replaces a lost one is, as the predicate of a sentence.
pub fn describe_lost(topic_id: &str) -> String {
    format!(
        "is a new topic: the previous one (ID {topic_id}) was deleted, and no backup has any of its records"
    )
}

fn describe_backup(previous: &PreviousTopicStatus) -> String {
    match &previous.point {
        Some(point) => format!("the backup has it until recovery point {point} expires"),
        None => "the backup may have it, although that could not be checked".to_owned(),
    }
}

#[cfg(test)]
mod tests;
