//! Where a source topic's records come from, and how far other links are trusted about that.
//!
//! A mirror mark needs permissions on its topic, but any tenant's link can write a record of origins for any name. A record
//! that announces a copy, or says that a topic came from this link's target, keeps the topic from being copied. So:
//!
//! - It is confirmed if it has the topic's id, and the target has the original or the writer is a link of the same
//!   namespace.
//! - Otherwise it does not stop a copy that exists.
//! - It expires if it lacks the topic's id, or if the original would have the copy's name and the target has no such topic.
//! - What remains may be true of an original that was deleted or that this link may not describe. Ignoring it could
//!   start a loop, so it holds, and is reported.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::mirror_worker::{Problem, Reason, origins_topic};
use client::{Metadata, Topic};
use model::{Instant, Uuid};

use super::decide::Facts;
use super::origins::{CLUSTERS_MAX, Origin};
use crate::mark::Info;
use crate::problem::for_topic;

/// How long unconfirmed records hold up a topic. A link confirms its announcement right after it has created the copy.
const EXPIRY: Duration = Duration::from_secs(15);

/// What is known about the origin of a source topic.
#[derive(Default)]
pub(super) struct Provenance {
    /// The clusters that the topic's records came through, without the source.
    pub(super) clusters: Vec<String>,
    /// The link that copied the topic from the target, directly or through other clusters.
    pub(super) returned_by: Option<String>,
    /// Whether the topic waits for a record to be confirmed or to expire.
    pub(super) is_pending: bool,
    /// The warning about the first record that is not confirmed.
    pub(super) warning: Option<Problem>,
}

/// The topics that other links' records hold up. Time runs by topic and on this worker's clock, so nothing that a record
/// contains, and no further record, extends it.
#[derive(Default)]
pub(super) struct Holds {
    pending_since: BTreeMap<(String, Uuid), Instant>,
    logged: BTreeSet<(String, Uuid)>,
}

impl Holds {
    /// The provenance of a source topic.
    pub(super) fn assess(&mut self, facts: &Facts<'_>, topic: &Topic, now: Instant) -> Provenance {
        let key = (topic.name.clone(), topic.id);
        let is_overdue =
            self.pending_since.get(&key).is_some_and(|since| now.saturating_since(*since) >= EXPIRY);
        let provenance = facts.provenance(topic, is_overdue);
        if provenance.is_pending {
            self.pending_since.entry(key).or_insert(now);
        } else if let Some(link) = provenance.returned_by.as_ref().filter(|_| self.logged.insert(key)) {
            tracing::info!(
                topic = topic.name,
                link,
                "not copying a topic that another link copied from the target"
            );
        }
        provenance
    }

    /// Forgets the topics that the source no longer has.
    pub(super) fn retain(&mut self, source: &Metadata) {
        let exists =
            |(name, id): &(String, Uuid)| source.topics.get(name).is_some_and(|topic| topic.id == *id);
        self.pending_since.retain(|key, _| exists(key));
        self.logged.retain(exists);
    }
}

/// What another link's record does to a source topic.
#[derive(Clone, Copy)]
enum Effect {
    /// The topic is a copy from clusters other than the target.
    Inherit,
    /// The topic is a copy from the target.
    Return {
        is_confirmed: bool,
    },
    /// The topic waits until the record is confirmed or expires.
    Wait,
    Disregard,
}

impl Facts<'_> {
    fn provenance(&self, topic: &Topic, is_overdue: bool) -> Provenance {
        let mut provenance = Provenance::default();
        let warn = |text: String| Some(for_topic(Reason::UnconfirmedOrigin, &topic.name, text));
        let name = &topic.name;
        let mark = self.source.info(topic).filter(Info::is_mirror);
        let is_marked = mark.is_some();

        if let Some(info) = mark {
            if info.origins.contains(&self.target.id) {
                // The mark's link has inherited all but the last cluster, possibly from a record.
                if info.origins.last() != Some(&self.target.id) && !self.has_ancestor(topic) {
                    provenance.warning = warn(format!(
                        "topic {name} is not copied, because link {} has marked it as coming from the target, where no \
                         original is visible; if that is wrong, check the topics of origins on that link's source",
                        info.link
                    ));
                }
                provenance.returned_by = Some(info.link);
            }
            provenance.clusters = info.origins;
        }

        let id = topic.id.to_string();
        let records = self.source.origins.for_topic(name);
        for (link, record) in
            records.filter(|(_, record)| record.topic_id.is_empty() || record.topic_id == id)
        {
            // Only its mark's link can write to a mirror topic.
            let effect =
                if is_marked { Effect::Disregard } else { self.effect(topic, link, record, is_overdue) };
            match effect {
                Effect::Inherit => provenance.clusters.extend(record.origins.iter().cloned()),
                Effect::Return { .. } => provenance.returned_by = Some(link.to_owned()),
                Effect::Wait => provenance.is_pending = true,
                Effect::Disregard => {}
            }

            let (outcome, advice) = match effect {
                Effect::Disregard => ("is ignored", "check who writes to that topic"),
                Effect::Return { is_confirmed: false } => (
                    "keeps the topic from being copied, as a copy from the target",
                    "if that is wrong, delete that topic; otherwise exclude the copy from this link",
                ),
                Effect::Wait if is_overdue => (
                    "keeps the topic from being copied",
                    "start that link, or delete that topic if the link is gone",
                ),
                _ => continue,
            };

            if provenance.warning.is_none() || !matches!(effect, Effect::Disregard) {
                provenance.warning = warn(format!(
                    "nothing confirms the record for topic {name} in {} on the source, and it {outcome}; {advice}",
                    origins_topic(link)
                ));
            }
        }

        let mut seen = BTreeSet::new();
        provenance.clusters.retain(|cluster| seen.insert(cluster.clone()));
        provenance.clusters.truncate(CLUSTERS_MAX - 1);
        provenance
    }

    /// The effect of a `record` that announces the topic or has its id.
    fn effect(&self, topic: &Topic, link: &str, record: &Origin, is_overdue: bool) -> Effect {
        let name = self.target_name(&topic.name);
        let copy = self.target.metadata.topics.get(&name);
        let is_copied = copy.is_some_and(|copy| self.is_own(copy));
        let is_direct = record.origins.last() == Some(&self.target.id);

        // A cluster gets topic ids when it is upgraded to Kafka 2.8.
        let has_id = |original: &Topic| {
            [original.id, Uuid::ZERO].iter().any(|id| id.to_string() == record.source_topic_id)
        };
        let original = self.target.metadata.topics.get(&record.source_topic);
        let original = original.filter(|_| original_names(&topic.name).any(|it| it == record.source_topic));
        let has_original =
            is_direct && original.is_some_and(|original| has_id(original) && self.may_be_original(original));
        let expiring = if is_overdue { Effect::Disregard } else { Effect::Wait };

        if record.topic_id.is_empty() {
            return if is_copied {
                Effect::Disregard
            } else if has_original {
                Effect::Wait
            } else {
                expiring
            };
        }

        if !record.origins.contains(&self.target.id) {
            return Effect::Inherit;
        }
        if has_original || is_same_namespace(link, &self.config.name) {
            // A record that stops an existing copy counts as unconfirmed, so that it is reported.
            return Effect::Return { is_confirmed: !is_copied };
        }

        // The link has permissions on the copy's name, so it would see an original of that name.
        let would_see = is_direct && record.source_topic == name;
        // With naming Identity, links that start together can each take over the other's source topic.
        let may_circle =
            self.mm2.is_some() && name == topic.name && (!would_see || copy.is_some_and(|copy| has_id(copy)));

        if is_copied && !may_circle {
            Effect::Disregard
        } else if would_see && copy.is_none() {
            expiring
        } else {
            Effect::Return { is_confirmed: !is_direct && self.has_ancestor(topic) }
        }
    }

    /// Whether a topic of the target can be the original of one on the source. This link's copies cannot, except for
    /// heartbeats, which links also write themselves.
    fn may_be_original(&self, topic: &Topic) -> bool {
        !self.is_own(topic) || self.is_heartbeats(&topic.name)
    }

    /// Whether the target has a topic from which a chain of links could have made this one: each link prefixes or keeps
    /// the name.
    fn has_ancestor(&self, topic: &Topic) -> bool {
        original_names(&topic.name).any(|name| {
            self.target.metadata.topics.get(name).is_some_and(|found| self.may_be_original(found))
        })
    }
}

/// The name itself, and what follows each separator in it. Any suffix would let a tenant's topic `s` confirm a record for
/// `payments`.
fn original_names(copy: &str) -> impl Iterator<Item = &str> {
    let separators = copy.match_indices(|character: char| !character.is_ascii_alphanumeric());
    std::iter::once(copy).chain(separators.map(|(start, separator)| &copy[start + separator.len()..]))
}

/// The id of a `KafkaMirrorLink` is its namespace, a dot and its name.
fn is_same_namespace(one: &str, other: &str) -> bool {
    one.split_once('.').zip(other.split_once('.')).is_some_and(|((one, _), (other, _))| one == other)
}
