//! Decides what to do with each source topic, from snapshots of both clusters. This module makes no
//! requests.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::kafka_mirror_link::{LinkState, Naming};
use api::mirror_worker::{
    HEARTBEATS_TOPIC, MirrorMaker2Names, ORIGINS_PREFIX, Problem, Reason, TopicState, WorkerConfig,
};
use client::{Metadata, MirrorMark, MirrorTopic, Topic};
use model::Uuid;

use super::origins::{Origin, Origins};
use super::provenance::Provenance;
use crate::filters::{Filters, is_internal};
use crate::findings::recovery_advice;
use crate::mark::{DIVERGED_SUFFIX, Ends, FENCE_SUFFIX, Info, STOPPING_SUFFIX, Stage};
use crate::problem::for_topic;
use crate::route::Route;

const TOPIC_NAME_BYTES_MAX: usize = 249;

/// The state of one Kafka cluster, as it was last read.
#[derive(Default)]
pub(crate) struct ClusterSnapshot {
    pub(crate) id: String,
    pub(crate) metadata: Arc<Metadata>,
    /// The topics that have a mark; `None` if the cluster does not support marks.
    pub(crate) marks: Option<BTreeMap<String, MirrorTopic>>,
    pub(super) origins: Origins,
}

impl ClusterSnapshot {
    /// A topic with its mark, which may be empty.
    pub(crate) fn marked(&self, topic: &Topic) -> MirrorTopic {
        let known = self
            .marks
            .as_ref()
            .and_then(|marks| marks.get(&topic.name))
            .filter(|marked| marked.id == topic.id);
        known.cloned().unwrap_or_else(|| MirrorTopic {
            name: topic.name.clone(),
            id: topic.id,
            mark: MirrorMark::default(),
        })
    }

    pub(crate) fn info(&self, topic: &Topic) -> Option<Info> {
        Info::parse(&self.marked(topic).mark.info)
    }

    /// The link whose mirror topic this is.
    fn marking_link(&self, topic: &Topic) -> Option<String> {
        self.info(topic).filter(Info::is_mirror).map(|info| info.link)
    }

    /// The links whose records of origins have the topic's id.
    pub(super) fn claims<'a>(&'a self, topic: &'a Topic) -> impl Iterator<Item = (&'a str, &'a Origin)> {
        self.origins.for_topic(&topic.name).filter(|(_, origin)| origin.topic_id == topic.id.to_string())
    }
}

/// What a topic needs.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Decision {
    /// Copy the topic. If the source has more partitions than the route, the copy needs more too.
    Copy(Route),
    /// Create the copy with this mark.
    CreateMirror(Info),
    /// Make an existing topic the copy if it has the log ends of the info; otherwise it has diverged, or is another topic.
    Adopt {
        info: Info,
        is_reversal: bool,
    },
    /// Check the log ends again, now that the topic is read-only; or truncate it, if it has diverged.
    Verify(Info),
    /// Create the copy if necessary, and store its origin.
    Claim(Origin),
    /// Store this info, which says that the link's own switch of the topic is out of date.
    Supersede(Info),
    /// Complete an interrupted failover.
    FinishFailover,
    /// Leave the topic alone, because it was created on the source after the link's promotion.
    AfterPromotion,
    Report(TopicState),
    Refuse(Problem),
    Ignore,
}

/// A link and its two clusters.
pub(super) struct Facts<'a> {
    pub(super) config: &'a WorkerConfig,
    pub(super) filters: &'a Filters,
    pub(super) mm2: Option<&'a MirrorMaker2Names>,
    pub(super) source: &'a ClusterSnapshot,
    pub(super) target: &'a ClusterSnapshot,
}

impl Facts<'_> {
    pub(super) fn target_name(&self, topic: &str) -> String {
        self.mm2.map_or_else(|| topic.to_owned(), |names| names.target_name(topic))
    }

    pub(super) fn is_own(&self, copy: &Topic) -> bool {
        self.target.marking_link(copy).as_ref() == Some(&self.config.name)
            || self.target.claims(copy).any(|(link, _)| link == self.config.name)
    }

    /// Another link that claims a copy, and whether that counts. A record does not take a copy from a link that has its
    /// mark, or that has had it uncontested.
    pub(super) fn rival(&self, copy: &Topic) -> Option<(String, bool)> {
        let own = &self.config.name;
        let marking = self.target.marking_link(copy);
        if let Some(other) = marking.as_ref().filter(|link| *link != own) {
            return Some((other.clone(), true));
        }
        let (other, _) = self.target.claims(copy).find(|(link, _)| link != own)?;
        let is_uncontested =
            self.target.claims(copy).any(|(link, origin)| link == own && origin.is_uncontested);
        Some((other.to_owned(), marking.is_none() && !is_uncontested))
    }

    pub(super) fn is_heartbeats(&self, topic: &str) -> bool {
        self.mm2.is_some_and(|names| topic.rsplit(&names.settings.separator).next() == Some(HEARTBEATS_TOPIC))
    }

    /// Whether the topic is copied, unless it has come from the target.
    pub(super) fn is_candidate(&self, topic: &str) -> bool {
        let separator = self.mm2.map_or(".", |names| &names.settings.separator);
        let is_included = self.filters.includes_topic(topic)
            || self.is_heartbeats(topic) && self.mm2.is_some_and(|names| names.settings.heartbeats);
        let is_granted =
            self.config.source.allows(topic) && self.config.target.allows(&self.target_name(topic));
        is_included && is_granted && !is_internal(topic, separator)
    }

    /// Whether a topic's name shows that it was copied from the target. MirrorMaker 2 leaves no
    /// origins, so its own rule for that applies too.
    pub(super) fn has_target_alias(&self, topic: &str) -> bool {
        self.mm2.is_some_and(|names| {
            let separator = &names.settings.separator;
            let is_prefixed = names.settings.naming == Naming::Prefixed;
            let mut aliases = topic.rsplit(separator).skip(1);
            (is_prefixed || self.is_heartbeats(topic)) && aliases.any(|alias| alias == names.target_alias)
                || is_prefixed && topic.starts_with(&format!("{}{separator}", names.target_alias))
        })
    }

    pub(super) fn selects(&self, topic: &str) -> bool {
        self.is_candidate(topic) && !self.has_target_alias(topic)
    }

    /// Decides what one topic needs. A new copy starts at the source's end in the partitions below
    /// `latest`. `was_copied` is whether a link of this name has ever copied to the target's topic.
    pub(super) fn decide(
        &self,
        topic: &Topic,
        provenance: Provenance,
        latest: i32,
        was_copied: bool,
    ) -> Decision {
        let name = self.target_name(&topic.name);
        let refuse = |reason, message| Decision::Refuse(for_topic(reason, &topic.name, message));
        if let Some(other_link) = provenance.returned_by {
            if self.mm2.is_none() || name != topic.name {
                return Decision::Ignore;
            }
            let message = format!(
                "topic {name} on the source is a copy from the target, made by link {other_link}, and a topic has one \
                 origin; exclude it in one direction or use naming Prefixed; the topic \
                 {ORIGINS_PREFIX}{other_link} on the source records that link's copies, even if the link is gone"
            );
            return refuse(Reason::TopicHasAnotherOrigin, message);
        }

        if name.len() > TOPIC_NAME_BYTES_MAX {
            let message = format!(
                "the name {name} is longer than {TOPIC_NAME_BYTES_MAX} characters; use a shorter alias, or exclude the topic"
            );
            return refuse(Reason::TargetRefused, message);
        }

        if provenance.is_pending {
            return Decision::Report(TopicState::Pending);
        }

        let mut origins = provenance.clusters;
        origins.push(self.source.id.clone());
        let copy = self.target.metadata.topics.get(&name).map(Arc::as_ref);
        if let Some((other, true)) = copy.and_then(|copy| self.rival(copy)) {
            let message = format!(
                "topic {name} on the target is the copy of link {other}, and a topic has one origin; exclude it from \
                 one of the links, or if that link is gone, delete any topic {ORIGINS_PREFIX}{other} on the target"
            );
            return refuse(Reason::TopicHasAnotherOrigin, message);
        }

        match self.mm2 {
            Some(_) => self.renumbered(topic, &name, copy, Origin { origins, latest, ..Origin::default() }),
            None => self.mirrored(topic, copy, Info { origins, latest, ..Info::default() }, was_copied),
        }
    }

    fn route(&self, topic: &Topic, copy: &Topic, copy_id: String, latest: i32) -> Decision {
        let info = self.target.info(copy).unwrap_or_default();
        let is_fenced = self.source.marked(topic).mark.link.strip_suffix(FENCE_SUFFIX)
            == Some(&self.config.name)
            && self.source.info(topic).is_some_and(|fence| fence.attempt == info.attempt);
        let state = match self.config.settings.state_of(&topic.name) {
            LinkState::FailedOver => return Decision::Report(TopicState::Pending),
            // After a revert, a promotion still finishes if it can.
            _ if is_fenced && self.mm2.is_none() => LinkState::Promoted,
            state => state,
        };

        Decision::Copy(Route {
            source: topic.name.clone(),
            source_id: topic.id,
            target: copy.name.clone(),
            target_id: copy.id,
            copy_id,
            partition_count: topic.partitions.len().min(copy.partitions.len()) as i32,
            latest,
            state,
            promoted_groups: info.groups,
            switched_at_ms: info.switched_at_ms,
        })
    }

    /// Rejects a source that is not the one that the copy was made from. Its records would be
    /// appended to those of another topic.
    fn changed(&self, topic: &Topic, cluster_id: &str, topic_id: &str) -> Option<Decision> {
        // A cluster gets topic ids when it is upgraded to Kafka 2.8.
        let has_ids = topic.id != Uuid::ZERO && topic_id != Uuid::ZERO.to_string();
        let change = if cluster_id != self.source.id {
            format!("cluster {cluster_id}, but the source is cluster {}", self.source.id)
        } else if has_ids && topic_id != topic.id.to_string() {
            format!("a topic with id {topic_id}, but the source's topic was recreated with id {}", topic.id)
        } else {
            return None;
        };

        let message = format!(
            "the copy of topic {} was made from {change}, so none of its records, from offset 0 on, are copied; {}{}",
            topic.name,
            if cluster_id == self.source.id { "" } else { "correct the source's address, " },
            recovery_advice(self.config.settings.mode)
        );
        Some(Decision::Refuse(for_topic(Reason::SourceChanged, &topic.name, message)))
    }

    /// The decision in mode MirrorMaker2.
    fn renumbered(&self, topic: &Topic, name: &str, copy: Option<&Topic>, new: Origin) -> Decision {
        let new = Origin { source_topic: topic.name.clone(), source_topic_id: topic.id.to_string(), ..new };
        let stored = self.target.origins.get(&self.config.name, name);
        match (copy, stored) {
            (Some(copy), Some(stored)) if stored.topic_id == copy.id.to_string() => {
                let cluster_id = stored.origins.last().map_or("", String::as_str);
                let changed = self.changed(topic, cluster_id, &stored.source_topic_id);
                changed.unwrap_or_else(|| self.route(topic, copy, stored.copy_id.clone(), stored.latest))
            }
            (_, Some(stored)) if stored.topic_id.is_empty() => {
                Decision::Claim(Origin { latest: stored.latest, ..new })
            }
            _ => Decision::Claim(new),
        }
    }

    /// The decision in mode OffsetPreserving.
    fn mirrored(&self, topic: &Topic, copy: Option<&Topic>, new: Info, was_copied: bool) -> Decision {
        let link = &self.config.name;
        let name = &topic.name;
        let desired = self.config.settings.state_of(name);
        let upstream = self.source.info(topic);
        let new = Info {
            link: link.clone(),
            source_cluster_id: self.source.id.clone(),
            source_topic_id: topic.id.to_string(),
            generation: upstream.as_ref().map_or(0, |info| info.generation).saturating_add(1),
            ..new
        };

        let Some(copy) = copy else {
            return if desired == LinkState::FailedOver {
                Decision::Ignore
            } else {
                Decision::CreateMirror(new)
            };
        };

        let mark = self.target.marked(copy).mark;
        let info = self.target.info(copy);
        if mark.link.strip_suffix(STOPPING_SUFFIX) == Some(link) {
            return Decision::FinishFailover;
        }

        if let Some(info) = info.as_ref().filter(|_| mark.link.trim_end_matches(DIVERGED_SUFFIX) == link) {
            return self.changed(topic, &info.source_cluster_id, &info.source_topic_id).unwrap_or_else(
                || match info.stage {
                    Stage::Adopting => Decision::Verify(info.clone()),
                    _ => self.route(topic, copy, info.copy_id(copy.id), info.latest),
                },
            );
        }

        let reversed = upstream.filter(|upstream| {
            upstream.has_switched()
                && (&upstream.source_cluster_id, &upstream.source_topic_id)
                    == (&self.target.id, &copy.id.to_string())
                && upstream.generation > info.as_ref().map_or(0, |info| info.generation)
        });

        let adopt = |Info { ends, end_offsets, groups, switched_at_ms, .. }, is_reversal| {
            let latest = if is_reversal { 0 } else { new.latest };
            Decision::Adopt {
                info: Info {
                    stage: Stage::Adopting,
                    ends,
                    end_offsets,
                    latest,
                    groups,
                    switched_at_ms,
                    ..new.clone()
                },
                is_reversal,
            }
        };

        match (reversed, info) {
            (Some(_), Some(info)) if info.has_switched() && info.link == *link && !info.is_superseded => {
                Decision::Supersede(Info { is_superseded: true, ..info })
            }
            (None, Some(info)) if info.has_switched() && info.link == *link && !info.is_superseded => {
                Decision::Report(if info.stage == Stage::Promoted {
                    TopicState::Promoted
                } else {
                    TopicState::FailedOver
                })
            }
            _ if desired == LinkState::FailedOver => Decision::Ignore,
            // A link that was left running after its promotion must not move the topic again.
            (Some(upstream), info)
                if desired == LinkState::Promoted
                    && (was_copied
                        || info
                            .as_ref()
                            .is_some_and(|it| it.replaced.as_deref().unwrap_or(it).link == *link)) =>
            {
                let message = format!(
                    "topic {name} is not promoted: link {} has moved it to the source since this link last copied it; \
                     delete this link, or set its state to Mirroring, and promote it once it copies the topic again",
                    upstream.link
                );
                Decision::Refuse(for_topic(Reason::TopicsSwitched, name, message))
            }
            (Some(upstream), _) => adopt(upstream, true),
            (None, None) if mark.link.is_empty() => {
                adopt(Info { ends: Some(Ends::default()), ..Info::default() }, false)
            }
            (None, Some(info)) if info.has_switched() && info.source_cluster_id == self.source.id => {
                let message = format!(
                    "topic {name} is not copied, because link {} has made it writable on the target; exclude it, copy \
                     it with a link in the other direction, or delete it on the target if you do not need it",
                    info.link
                );
                Decision::Refuse(for_topic(Reason::TopicsSwitched, name, message))
            }
            _ => Decision::Refuse(self.exists(name, "has been part of another link")),
        }
    }
}
