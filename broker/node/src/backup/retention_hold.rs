//! Keeps a restored topic's retention from deleting what the restore has just brought back.
//!
//! A point's records may be older than their retention by now, and with later records a log may exceed a size limit that
//! had been lifted. No retention applies during a restore. At its end, each topic that would lose records at once gets a
//! *hold*, which suspends its retention until that is raised enough, or an administrator releases it.

use controller::config::{EffectiveConfig, topic_settings};
use env::Env;
use image::{MetadataImage, retention_hold_key};
use model::{TimestampMs, Uuid};
use remote::NeededRetention;
use restore::TopicPlan;

use super::manage::refused;
use super::{Backup, Problem};

impl<E: Env> Backup<E> {
    /// The key and the value of the hold that a topic needs, if it is restored under this name and id.
    pub(super) fn needed_hold(&self, topic: &TopicPlan, name: &str, id: Uuid) -> Option<(String, String)> {
        let image = self.metadata.image();
        let configs = self.node.configs(&image);

        let NeededRetention { ms, bytes } =
            needed_retention(topic, &configs.topic(name), self.node.env.wall_clock());
        if !configs.retains_less_than(name, ms, bytes) {
            return None;
        }

        tracing::warn!(
            topic = name,
            needed_retention_ms = ms,
            needed_retention_bytes = bytes,
            "holding a restored topic's retention, because it would delete records of the recovery point at once; \
             raise the retention, or let it apply with `ottla backups release`"
        );
        Some((retention_hold_key(id), format!("{ms},{bytes}")))
    }

    /// The names and ids of the topics whose retention is held, in order.
    pub(super) fn held_topics(&self, image: &MetadataImage) -> Vec<(String, Uuid)> {
        let topics =
            image.retention_holds().filter_map(|id| Some((image.topic_by_id(id)?.name.to_string(), id)));
        let mut held =
            Vec::from_iter(topics.filter(|(name, _)| self.node.configs(image).is_retention_held(name)));
        held.sort();
        held
    }

    /// Releases these topics, or all if there are none. Returns those that were held.
    pub(super) async fn release_retention(&self, topics: &[String]) -> Result<Vec<String>, Problem> {
        let image = self.metadata.image();
        if let Some(unknown) = topics.iter().find(|name| image.topic(name).is_none()) {
            let message = format!("topic {unknown:?} does not exist, so nothing was released");
            return Err(refused(message));
        }

        let selected = self
            .held_topics(&image)
            .into_iter()
            .filter(|(name, _)| topics.is_empty() || topics.contains(name));
        let (names, ids): (Vec<String>, Vec<Uuid>) = selected.unzip();
        self.remove_holds(&ids).await?;

        for name in &names {
            tracing::info!(topic = name, "released the retention of a restored topic");
        }
        Ok(names)
    }

    /// Removes the holds without an effect, so that none returns if its retention is lowered later.
    pub(super) async fn remove_ended_holds(&self) {
        let image = self.metadata.image();
        let is_held = |id| {
            image
                .topic_by_id(id)
                .is_some_and(|topic| self.node.configs(&image).is_retention_held(&topic.name))
        };
        let ended = Vec::from_iter(image.retention_holds().filter(|id| !is_held(*id)));

        if let Err(problem) = self.remove_holds(&ended).await {
            tracing::debug!(error = problem.detail, "failed to remove retention holds; retrying");
        }
    }

    async fn remove_holds(&self, topics: &[Uuid]) -> Result<(), Problem> {
        let Some(last) = topics.last() else { return Ok(()) };

        let removals = topics.iter().map(|id| (retention_hold_key(*id), String::new()));
        let phase = self.metadata.image().restore_phase();
        self.send_values(phase, removals.collect()).await?;
        self.await_metadata(|image| image.backup_text(&retention_hold_key(*last)).is_none()).await
    }
}

fn needed_retention(topic: &TopicPlan, config: &EffectiveConfig, now: TimestampMs) -> NeededRetention {
    let segment_bytes = config.get(topic_settings::SEGMENT_BYTES).unsigned_abs().into();

    let needs = topic.partitions.iter().filter_map(|partition| {
        let oldest = partition.oldest.as_ref()?;
        Some(if topic.saved.is_tiered {
            NeededRetention::for_objects(oldest, partition.size_bytes, now)
        } else {
            NeededRetention::for_segments(oldest, partition.size_bytes, segment_bytes, now)
        })
    });
    needs.fold(NeededRetention::default(), NeededRetention::max)
}
