//! The tasks that open and remove logs.
//!
//! A partition's name is marked as busy while a task works on its directory, and the assigner leaves busy names alone.
//! So a topic that is created again waits for the removal of its predecessor, and nothing else does. The metadata may
//! change meanwhile, so each task ends by assigning its partition again. A shutdown lets these tasks finish.

use std::sync::Arc;

use env::Env;
use image::MetadataImage;
use model::TopicPartition;
use parking_lot::Mutex;
use storage::Log;

use super::{Assigner, AssignmentChanges, Removal};
use crate::context::{STALL_CHECK_INTERVAL, Turn};
use crate::logs::{LogPlacement, Opening, Retired};
use crate::raft::Applying;
use crate::replicas::truncation::Truncation;
use crate::replicas::{Partition, ReplicaManager};

/// The most logs that share the fsyncs of one removal.
const REMOVAL_COUNT_MAX: usize = 10_000;

/// The logs that one image opens.
struct Openings {
    image: Arc<MetadataImage>,
    queue: Mutex<std::vec::IntoIter<Opening>>,
    placement: LogPlacement,
    applying: Option<Applying>,
}

impl<E: Env> Assigner<E> {
    /// Retries the logs that could not be opened: a random one first, and the others if that succeeds. Trying all at once
    /// could recover each of them in vain.
    pub(crate) async fn retry_unopened(self: Arc<Self>) {
        let node = &self.replicas.node;
        let unopened = &self.replicas.logs.unopened;
        let mut others = unopened.due(node.env.now());
        if others.is_empty() {
            return;
        }

        let probe = others.swap_remove((node.env.random_u64() % others.len() as u64) as usize);
        self.reopen(std::slice::from_ref(&probe)).await;
        if !unopened.contains(&probe) {
            self.reopen(&others).await;
        }
    }

    /// Tries to open logs again, and waits until all attempts have ended.
    async fn reopen(self: &Arc<Self>, partitions: &[TopicPartition]) {
        let (disk_work, applying) = tokio::sync::watch::channel(());

        let exclusive = self.replicas.logs.unopened.hold().await;
        let mut changes = self.current_changes(Some(applying));
        for partition in partitions {
            self.assign_unless_stopping(&mut changes, partition);
        }
        self.start_disk_work(changes);
        drop(exclusive);

        disk_work.closed().await;
        self.replicas.truncations.retry().await;
    }

    /// Ends a pass by spawning the tasks for its removals and openings.
    pub(super) fn start_disk_work(self: &Arc<Self>, changes: AssignmentChanges<E>) {
        let node = &self.replicas.node;
        let AssignmentChanges { image, applying, openings, removals, .. } = changes;
        if !openings.is_empty() || !removals.is_empty() {
            let logs = &self.replicas.logs;
            logs.producers.set_log_count(logs.table.len() + openings.len());
        }
        if !removals.is_empty() {
            node.env.spawn("remove-logs", Arc::clone(self).remove_logs(removals, applying.clone()));
        }

        let task_count = node.dynamic.borrow().recovery_concurrency.min(openings.len());
        let queue = Mutex::new(openings.into_iter());
        let placement = LogPlacement::new();
        let openings = Arc::new(Openings { image, queue, placement, applying });
        for _ in 0..task_count {
            node.env.spawn("open-logs", Arc::clone(self).open_logs(Arc::clone(&openings)));
        }
    }

    /// Opens logs until the queue, which several of these tasks share, is empty.
    async fn open_logs(self: Arc<Self>, openings: Arc<Openings>) {
        let logs = &self.replicas.logs;
        let next = || openings.queue.lock().next();
        while let Some(opening) = next() {
            let log = logs.open(&openings.placement, &opening).await;

            let exclusive = logs.unopened.hold().await;
            let mut changes = self.current_changes(openings.applying.clone());
            let added = self.on_opened(&mut changes, &openings.image, &opening, log);
            self.start_disk_work(changes);
            drop(exclusive);

            if let Some(partition) = added {
                logs.failures.queue_corrupt_segments(&*partition);
            }
        }

        if logs.dirs.all.len() > 1 {
            logs.dirs.report_due.notify_one();
            logs.dirs.move_due.notify_one();
        }
    }

    /// Ends an attempt to open a log for the image `before`. Returns its partition if that is in service now.
    fn on_opened(
        &self,
        changes: &mut AssignmentChanges<E>,
        before: &MetadataImage,
        opening: &Opening,
        log: Option<Log<E>>,
    ) -> Option<Arc<Partition<E>>> {
        let ReplicaManager { logs, truncations, .. } = &*self.replicas;
        let topic_partition = TopicPartition::new(&*opening.topic.name, opening.index);
        let topic_id = opening.topic.id;

        let partition = log.map(|mut log| {
            if !before.configs.ptr_eq(&changes.image.configs) {
                log.set_config(self.topic_config(changes, topic_id, &topic_partition.topic).log);
            }
            Arc::new(Partition::new(topic_partition.clone(), topic_id, log, &logs.changed))
        });

        let assigned = self.assigned_replica(&changes.image, &topic_partition);
        if assigned.is_none_or(|assigned| assigned.topic.id != topic_id) {
            // The replica was deleted or reassigned meanwhile. Its name stays busy until it is removed.
            logs.unopened.remove(&topic_partition);
            changes.removals.push(Removal { topic_partition, partition });
            return None;
        }

        logs.unopened.set_busy(&topic_partition, /* is_busy */ false);
        let partition = partition?;
        self.replicas.fsync_proofs.forget(&partition);
        logs.table.insert(topic_partition.clone(), topic_id, Arc::clone(&partition));

        let has_failed_before = logs.unopened.remove(&topic_partition);
        if has_failed_before && !opening.shutdown_state.is_clean {
            // Recovery may have truncated the log, and the checkpoint at startup did not include it.
            truncations.defer(Truncation::begin(&partition));
        }
        self.assign_unless_stopping(changes, &topic_partition);
        Some(partition)
    }

    /// Removes all logs that are not stalled together, and the others later.
    async fn remove_logs(self: Arc<Self>, removals: Vec<Removal<E>>, applying: Option<Applying>) {
        let ReplicaManager { node, logs, .. } = &*self.replicas;
        let mut turn = Turn::default();

        let (sender, mut retired) = tokio::sync::mpsc::unbounded_channel();
        for removal in removals {
            turn.step().await;
            let retiring = Arc::clone(&self).retire(removal);
            let sender = sender.clone();
            node.env.spawn("retire-log", async move { drop(sender.send(retiring.await)) });
        }
        drop(sender);

        let mut group = Vec::new();
        while retired.recv_many(&mut group, REMOVAL_COUNT_MAX).await > 0 {
            logs.remove(&group).await;

            let _exclusive = logs.unopened.hold().await;
            let mut changes = self.current_changes(applying.clone());
            for Retired { topic_partition, .. } in &std::mem::take(&mut group) {
                turn.step().await;
                logs.unopened.set_busy(topic_partition, /* is_busy */ false);
                self.assign_unless_stopping(&mut changes, topic_partition);
            }
            self.start_disk_work(changes);
        }
    }

    /// Waits until a replica is out of use, so that its files can be deleted.
    async fn retire(self: Arc<Self>, removal: Removal<E>) -> Retired {
        let Removal { topic_partition, partition } = removal;
        let Some(partition) = partition else { return Retired::unopened(topic_partition) };

        while partition.resign().is_err() {
            self.replicas.node.env.sleep(STALL_CHECK_INTERVAL).await;
        }
        self.replicas.logs.retire(&partition).await
    }

    fn assign_unless_stopping(&self, changes: &mut AssignmentChanges<E>, partition: &TopicPartition) {
        if !self.replicas.node.is_stopping() {
            self.assign(changes, partition);
        }
    }
}
