//! The coordinator's part in the deletion of backed-up topics: it dates each deletion, bounds the wait for the
//! [last uploads](super::last_upload), and removes the description once no restore can use it.

use std::time::Duration;

use env::Env;
use image::{BackupKey, DeletedTopic, LastUpload, MetadataImage};
use model::Uuid;
use restore::{TopicSelection, listed};

use super::{Backup, DUTY_INTERVAL, Problem};
use crate::remote::is_erased_after;

/// The logs are kept for at least this long, however short the deletion delay is.
const UPLOAD_TIME_MIN: Duration = Duration::from_secs(60);
/// How often the descriptions are reviewed while no config changes.
const REVIEW_INTERVAL: Duration = Duration::from_secs(5);
/// How long one request for a restore waits for the last uploads. The client then repeats it.
const REQUEST_WAIT_MAX: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Keys of the backup's state with their new values. An empty value removes its key.
type Values = Vec<(String, String)>;

impl<E: Env> Backup<E> {
    pub(super) async fn deleted_topic_loop(&self) {
        loop {
            let configs = self.metadata.image().configs.clone();
            if let Err(problem) = self.review_deleted_topics().await {
                tracing::debug!(error = problem.detail, "failed to update the deleted topics; retrying");
            }

            let next_at = self.node.env.now() + REVIEW_INTERVAL;
            self.node.env.sleep(DUTY_INTERVAL).await;
            self.wait_until(|| {
                self.node.env.now() >= next_at || !self.metadata.image().configs.ptr_eq(&configs)
            })
            .await;
        }
    }

    /// For how long after a deletion the brokers keep a log that they cannot upload.
    pub(super) fn last_upload_time_max(&self) -> Duration {
        self.remote.context.delete_delay().max(UPLOAD_TIME_MIN)
    }

    /// The deleted topics that a restore may mean, once their heads no longer change. An earlier restore would silently
    /// lack their last records.
    pub(super) async fn await_deleted_topics(
        &self,
        selection: &TopicSelection,
    ) -> Result<Vec<DeletedTopic>, Problem> {
        if !selection.may_pass_points() {
            return Ok(Vec::new());
        }
        // The client may have deleted the topic through a broker whose metadata is ahead of this one's.
        let live_id = self.metadata.image().topic(&selection.name).map(|topic| topic.id);
        if live_id.is_some_and(|live_id| selection.id.is_none_or(|id| id == live_id)) {
            let _turn = self.topic_restores.barrier_turn.lock().await;
            self.store(&[(BackupKey::Barrier, self.node.env.random_u64().to_string())]).await?;
        }

        let deadline = self.node.env.now() + REQUEST_WAIT_MAX;
        loop {
            let image = self.metadata.image();
            let mut topics = image.deleted_topics_named(&selection.name);
            topics.retain(|topic| selection.id.is_none_or(|id| id == topic.id));

            let Some(unfinished) = topics.iter().find(|topic| topic.uploads_end_time.is_none()) else {
                return Ok(topics);
            };
            if self.node.env.now() >= deadline {
                return Err(unfinished_uploads(&image, unfinished));
            }
            self.node.env.sleep(POLL_INTERVAL).await;
        }
    }

    async fn review_deleted_topics(&self) -> Result<(), Problem> {
        if self.due_values(&self.metadata.image()).is_empty() {
            return Ok(());
        }

        // A restore begins under this lock, so none begins with a description that is being removed.
        let _catalog = self.catalog.lock().await;
        let image = self.metadata.image();
        let values = self.due_values(&image);
        let Some((key, value)) = values.last().cloned() else { return Ok(()) };

        self.send_values(image.restore_phase(), values).await?;
        self.await_metadata(|image| image.backup_text(&key).unwrap_or_default() == value).await?;
        log_lost_uploads(&image, &self.metadata.image());
        Ok(())
    }

    fn due_values(&self, image: &MetadataImage) -> Values {
        image.deleted_topic_ids().flat_map(|id| self.due_values_of(image, id)).collect()
    }

    /// The next step in the life of one description.
    fn due_values_of(&self, image: &MetadataImage, id: Uuid) -> Values {
        let context = &self.remote.context;
        let removal = || image.deleted_topic_keys(id).into_iter().map(|key| (key, String::new())).collect();
        let Some(topic) = image.deleted_topic(id) else { return removal() };

        if let Some((time, end_time)) = topic.time.zip(topic.uploads_end_time) {
            // From then on the heads are removed from the bucket.
            let is_over = context.has_delay_passed(end_time) || is_erased_after(context.erased_time(), time);
            let is_needed = || image.unfinished_topic_restores().any(|restore| restore.source_id == id);
            return if is_over && !is_needed() { removal() } else { Vec::new() };
        }
        if !self.node.configs(image).backs_up_name(&topic.name) || self.remote.ownership.is_drill() {
            return removal();
        }

        let now = context.timestamp().0.to_string();
        let mut values = Vec::new();
        if topic.time.is_none() {
            values.push((DeletedTopic::time_key(id), now));
        } else if image.last_uploads(id).next().is_none() {
            // Never in the first review, which leaves the group coordinators the time to store their offsets.
            values.push((DeletedTopic::uploads_end_key(id), now));
        }

        let hopeless = self.hopeless_uploads(image, &topic);
        if !hopeless.is_empty() {
            values.push(DeletedTopic::lack_entry(id));
            values.extend(hopeless.into_iter().map(|index| (LastUpload::key(id, index), String::new())));
        }
        values
    }

    /// The partitions whose upload has taken too long, or whose keepers have all left the cluster.
    fn hopeless_uploads(&self, image: &MetadataImage, topic: &DeletedTopic) -> Vec<i32> {
        let waited_ms =
            topic.time.map_or(0, |time| self.remote.context.expiry_time().0.saturating_sub(time.0));
        let is_overdue = i128::from(waited_ms) >= self.last_upload_time_max().as_millis() as i128;
        let has_keeper =
            |upload: &LastUpload| upload.keepers.iter().any(|id| image.cluster.brokers.contains_key(id));

        let uploads = image.last_uploads(topic.id);
        uploads.filter(|(_, upload)| is_overdue || !has_keeper(upload)).map(|(index, _)| index).collect()
    }
}

/// What a restore waits for.
fn unfinished_uploads(image: &MetadataImage, topic: &DeletedTopic) -> Problem {
    let describe = |(index, upload): (i32, LastUpload)| match image.last_uploader(topic.id, index) {
        Some(uploader) => format!("partition {index} on broker {uploader}"),
        None => {
            let keepers = Vec::from_iter(upload.keepers.iter().map(ToString::to_string));
            format!("partition {index}, which needs the start of broker {}", keepers.join(" or "))
        }
    };

    let uploads = Vec::from_iter(image.last_uploads(topic.id).map(describe));
    Problem::waiting(format!(
        "the last records of the deleted topic {} are still being uploaded ({}); retry, or restore a recovery point without \
         them",
        topic.name,
        listed(&uploads)
    ))
}

/// Logs the topics whose last uploads have ended between two images, without all their records.
fn log_lost_uploads(before: &MetadataImage, after: &MetadataImage) {
    for topic in after.deleted_topic_ids().filter_map(|id| after.deleted_topic(id)) {
        let had_ended = before.backup_text(&DeletedTopic::uploads_end_key(topic.id)).is_some();
        if topic.lacks_records && topic.uploads_end_time.is_some() && !had_ended {
            tracing::warn!(topic = topic.name, topic_id = %topic.id,
                "gave up the last upload of a deleted topic, because the store or its brokers were unavailable; a restore may \
                lack its last records");
        }
    }
}
