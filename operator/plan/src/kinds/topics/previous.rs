//! The deleted topic whose name a new one has, as after a prune that was reverted. The new topic is empty, so its status
//! says that the backup has the old one, and how to get it.
//!
//! Searching the backup reads every recovery point, which is too slow to do for each new topic. So the id of a topic is
//! recorded in Kafka before the topic is deleted, and the backup is searched only for recorded ids.

use std::collections::BTreeMap;

use api::{KafkaTopicStatus, PreviousTopicStatus};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use super::{LiveTopic, ManagedTopic};
use crate::Reason;
use crate::objects::verdict::{ResourceEvent, Verdict};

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

    /// The changes that record the topics of these resources as deleted, and forget the oldest deletions.
    pub fn record(&self, resources: &[&ManagedTopic], now: Timestamp) -> Vec<(String, Option<String>)> {
        let mut changes = BTreeMap::new();
        let mut oldest = Vec::from_iter(&self.0);
        oldest.sort_by_key(|(_, entry)| entry.deleted_at);
        let excess = (self.0.len() + resources.len()).saturating_sub(ENTRY_COUNT_MAX);
        changes.extend(oldest.into_iter().take(excess).map(|(name, _)| Self::forget(name)));

        for resource in resources {
            let Some(topic_id) = resource.status.topic_id.clone() else { continue };
            let entry = serde_json::json!(Entry { topic_id, deleted_at: now.as_second() });
            changes.insert(format!("{PREFIX}{}", resource.topic_name()), Some(entry.to_string()));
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
    checked_at.is_none_or(|checked_at| now.duration_since(checked_at).abs() >= CHECK_INTERVAL)
}

impl ManagedTopic {
    /// Whether the topic in the status was deleted directly in Kafka. `live` is the one that has its name now.
    pub fn has_lost_topic(&self, live: Option<&LiveTopic>) -> bool {
        self.status.topic_id.as_ref().is_some_and(|id| live.is_none_or(|live| live.id != *id))
    }

    /// The deleted topic that had the name before `live`, or before the topic that is about to be created.
    pub fn previous_topic(
        &self,
        live: Option<&LiveTopic>,
        deleted: &DeletedTopics,
    ) -> Option<PreviousTopicStatus> {
        let topic_id = if self.has_lost_topic(live) {
            self.status.topic_id.clone()?
        } else {
            deleted.0.get(self.topic_name())?.topic_id.clone()
        };

        // A restore is the user's answer already. The ids are equal if a policy has refused the deletion.
        if self.status.restore.is_some() || live.is_some_and(|live| live.id == topic_id) {
            return None;
        }
        let stored = self.status.previous_topic.as_deref().filter(|stored| stored.topic_id == topic_id);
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
            note: format!("topic '{}' {}", self.topic_name(), self.describe_previous(previous)),
        });
        (KafkaTopicStatus { previous_topic: previous.map(Box::new), ..self.status.clone() }, event)
    }

    /// Adds the previous topic to the verdict on a ready one.
    pub fn explain_previous_topic(&self, verdict: &mut Verdict) {
        if let Some(previous) = &self.status.previous_topic {
            verdict.message += &format!("; it {}", self.describe_previous(previous));
        }
    }

    fn describe_previous(&self, previous: &PreviousTopicStatus) -> String {
        let backup = match &previous.point {
            Some(point) => format!("which the backup has until recovery point {point} expires"),
            None => "which the backup may have, although that could not be checked".to_owned(),
        };
        format!(
            "replaces a deleted topic, {backup}: to get that back, set spec.restore to {{topicId: \"{}\"}} and then delete \
             the new topic and its records with 'ottla topics delete {}', or restore it under another name",
            previous.topic_id,
            self.topic_name()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kinds::topics::ready;
    use crate::objects::topic::Topic;

    fn resource(name: &str, topic_id: Option<&str>) -> ManagedTopic {
        ManagedTopic {
            namespace: "ns".to_owned(),
            name: name.to_owned(),
            created_at: 0,
            generation: 1,
            is_deleting: false,
            has_finalizer: true,
            request: None,
            spec: api::from_yaml("{cluster: demo}").unwrap(),
            status: KafkaTopicStatus { topic_id: topic_id.map(str::to_owned), ..Default::default() },
        }
    }

    fn live(id: &str) -> LiveTopic {
        LiveTopic { id: id.to_owned(), topic: Topic::default(), copy_of: None }
    }

    fn after_deleting(resources: &[&ManagedTopic]) -> DeletedTopics {
        let changes = DeletedTopics::default().record(resources, Timestamp::UNIX_EPOCH);
        DeletedTopics::new(&changes.into_iter().map(|(key, text)| (key, text.unwrap())).collect())
    }

    #[test]
    fn only_another_topic_of_the_same_name_is_a_previous_one() {
        let deleted = after_deleting(&[&resource("orders", Some("old"))]);
        for (name, known_id, live_id, expected) in [
            ("orders", None, None, Some("old")),
            ("orders", Some("new"), Some("new"), Some("old")),
            ("orders", None, Some("old"), None),
            ("payments", None, None, None),
            ("payments", Some("lost"), None, Some("lost")),
        ] {
            let previous = resource(name, known_id).previous_topic(live_id.map(live).as_ref(), &deleted);
            assert_eq!(
                previous.map(|it| it.topic_id).as_deref(),
                expected,
                "{name} {known_id:?} {live_id:?}"
            );
        }
    }

    #[test]
    fn the_backup_is_said_to_have_the_topic_only_after_a_check() {
        let mut topic = resource("orders", Some("new"));
        let mut report = |point: Option<&str>| {
            let point = point.map(str::to_owned);
            let previous = PreviousTopicStatus { topic_id: "old".to_owned(), point, checked_at: None };
            let (status, event) = topic.with_previous_topic(Some(previous));
            topic.status = status;

            let mut verdict = ready();
            topic.explain_previous_topic(&mut verdict);
            assert!(verdict.message.contains(r#"{topicId: "old"}"#), "{verdict:?}");
            (verdict.message.contains("the backup has"), event.is_some())
        };
        assert_eq!(report(None), (false, false));
        assert_eq!(report(Some("point")), (true, true));
        assert_eq!(report(Some("point")), (true, false));
    }

    #[test]
    fn the_oldest_deletion_is_forgotten_first() {
        let all =
            Vec::from_iter((0..ENTRY_COUNT_MAX).map(|index| resource(&format!("t{index}"), Some("id"))));
        let mut deleted = after_deleting(&Vec::from_iter(&all));
        deleted.0.get_mut("t7").unwrap().deleted_at = -1;

        let changes = deleted.record(&[&resource("orders", Some("id"))], Timestamp::UNIX_EPOCH);
        assert_eq!(changes[1..], [DeletedTopics::forget("t7")]);
    }
}
