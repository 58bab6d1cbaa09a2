//! What this node does about new metadata: opens, leads, reconfigures and removes the partitions that it keeps.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use controller::config::ConfigValue;
use env::Env;
use futures::StreamExt;
use image::{
    ConfigResourceType, MetadataDelta, MetadataImage, PartitionRegistration, TopicChange, TopicImage,
};
use model::{Instant, NodeId, Offset, PartitionIndex, TopicPartition, Uuid};
use parking_lot::Mutex;
use storage::{
    FileError, LogAccess, LogConfig, OpenError, OpenLog, PartitionDirState, RetireError, StorageError,
    read_partition_metadata, write_partition_metadata,
};

use crate::broker::Broker;
use crate::coordinators::runtime::OFFSETS_TOPIC;
use crate::coordinators::transactions::{TRANSACTIONS_TOPIC, may_coordinate, open_transactions};
use crate::logs::boot::{Boot, Checkpointed};
use crate::logs::checkpoints::Offsets;
use crate::logs::directories::Placer;
use crate::logs::topic_config::log_config;
use crate::replicas::partition::Partition;
use crate::replicas::truncation::Cut;

/// How long a log that could not be read is left alone: each attempt may recover it again.
const UNREADABLE_RETRY: Duration = Duration::from_secs(10);

/// A partition to open.
struct Opening {
    topic: Arc<TopicImage>,
    index: PartitionIndex,
    registration: Arc<PartitionRegistration>,
    config: Arc<LogConfig>,
    boot: Arc<Boot>,
}

/// The partitions whose logs there was no room to open, on a full disk or for want of file handles, or that have an unreadable
/// file. They are not served until they can be opened. Others are, but a change of topics, and a stop, wait while one of these is being opened again, which
/// for a log that needs recovery takes as long as that.
#[derive(Default)]
pub(crate) struct Unopened {
    /// With what the last shutdown left of them.
    partitions: Mutex<BTreeMap<TopicPartition, (Uuid, Arc<Boot>)>>,
    /// When those with an unreadable file are tried again.
    retry_at: Mutex<BTreeMap<TopicPartition, Instant>>,
    /// Held while partitions come and go.
    turn: tokio::sync::Mutex<()>,
}

impl Unopened {
    /// Whether a log is still to be opened.
    pub(crate) fn contains(&self, at: &TopicPartition) -> bool {
        self.partitions.lock().contains_key(at)
    }

    /// All of them.
    pub(crate) fn all(&self) -> Vec<TopicPartition> {
        self.partitions.lock().keys().cloned().collect()
    }

    /// Keeps partitions from coming and going until it is dropped.
    pub(crate) async fn hold(&self) -> impl Drop {
        self.turn.lock().await
    }

    /// What the last shutdown left of a log that is still to be opened.
    fn boot_of(&self, topic: &TopicImage, index: PartitionIndex) -> Option<Arc<Boot>> {
        let partitions = self.partitions.lock();
        let (id, boot) = partitions.get(&TopicPartition::new(&*topic.name, index))?;
        (*id == topic.id).then(|| Arc::clone(boot))
    }

    /// Takes out one partition.
    fn remove(&self, topic: &TopicImage, index: PartitionIndex) -> Option<TopicPartition> {
        let at = TopicPartition::new(&*topic.name, index);
        self.partitions.lock().remove(&at).map(|_| at)
    }

    /// Takes out the partitions of a topic.
    fn remove_topic(&self, topic: Uuid) -> Vec<TopicPartition> {
        self.partitions.lock().extract_if(.., |_, (id, _)| *id == topic).map(|(at, _)| at).collect()
    }
}

/// Makes the node act on `image`; when this returns, clients may be told of it. `boot` says what the last shutdown
/// left, for the logs that were there then.
pub(crate) async fn publish<E: Env>(broker: &Arc<Broker<E>>, image: Arc<MetadataImage>, boot: Arc<Boot>) {
    let _turn = broker.unopened.hold().await;
    if broker.is_stopping() {
        // Its logs are being closed; nobody opens one of them now.
        return;
    }
    let old = broker.image();
    let delta = MetadataDelta::between(&old, &image);
    let mut openings = Vec::new();
    let mut deleted = Vec::new();
    for topic in &delta.topics {
        match &topic.change {
            TopicChange::Deleted => deleted.push(Arc::clone(&topic.topic)),
            TopicChange::Created => {
                let all = topic.topic.partitions.iter();
                openings.extend(all.map(|(index, _)| (Arc::clone(&topic.topic), *index)));
            }
            TopicChange::Partitions(changed) => {
                for (index, before, now) in changed {
                    openings.push((Arc::clone(&topic.topic), *index));
                    if let Some(before) = before.as_ref().filter(|_| now.leader == broker.config.node_id) {
                        broker.metrics.isr_changed(before, now);
                    }
                }
            }
        }
    }
    delete_topics(broker, &deleted).await;
    // Readers see the new image before its partitions lead, so that an answered append is of a known topic.
    broker.set_image(Arc::clone(&image));
    open_and_lead(broker, &image, openings, boot).await;
    // Not before who leads no more knows it: a smaller `min.insync.replicas` would let it commit alone.
    reconfigure(broker, &image, &delta);
    if !delta.configs.is_empty() {
        // A topic may have come to accept data loss.
        broker.failure.retry_repairs();
    }
    mistakes::inject!(OffsetsOutliveTheirTopic => return);
    if !deleted.is_empty() {
        let deleted = deleted.iter().map(|topic| (topic.name.to_string(), topic.id)).collect();
        broker.groups.topics_deleted(&deleted).await;
    }
}

/// Opens the logs that there was no room for before: one at random, and once there is room for that all others. To try
/// more of them could mean to recover each of them in vain.
pub(crate) async fn open_again<E: Env>(broker: &Arc<Broker<E>>) {
    let _turn = broker.unopened.hold().await;
    let (mut others, now) = (broker.unopened.all(), broker.env.now());
    broker.unopened.retry_at.lock().retain(|_, due| *due > now);
    others.retain(|at| !broker.unopened.retry_at.lock().contains_key(at));
    if others.is_empty() || broker.is_stopping() {
        return;
    }
    let one = others.swap_remove((broker.env.random_u64() % others.len() as u64) as usize);
    let image = broker.image();
    for some in [vec![one], others] {
        let openings =
            some.iter().filter_map(|at| Some((Arc::clone(image.topic(&at.topic)?), at.partition))).collect();
        open_and_lead(broker, &image, openings, Arc::default()).await;
        if some.iter().any(|at| broker.unopened.contains(at)) {
            return;
        }
    }
}

async fn open_and_lead<E: Env>(
    broker: &Arc<Broker<E>>,
    image: &MetadataImage,
    changed: Vec<(Arc<TopicImage>, PartitionIndex)>,
    boot: Arc<Boot>,
) {
    let node = broker.config.node_id;
    let mut configs: Option<(Uuid, Arc<LogConfig>)> = None;
    let mut openings = Vec::new();
    let mut gone = Gone::default();
    for (topic, index) in changed {
        let Some(registration) = topic.partitions.get(&index).cloned() else { continue };
        if !registration.replicas.contains(&node) {
            gone.opened.extend(broker.partitions.remove(topic.id, index.0));
            gone.unopened.extend(broker.unopened.remove(&topic, index));
            continue;
        }
        if let Some(partition) = broker.partitions.by_id(topic.id, index.0) {
            lead_or_follow(broker, image, &partition, &registration).await;
            continue;
        }
        let config = match &configs {
            Some((id, config)) if *id == topic.id => Arc::clone(config),
            _ => topic_log_config(broker, image, &topic.name),
        };
        configs = Some((topic.id, Arc::clone(&config)));
        let boot = broker.unopened.boot_of(&topic, index).unwrap_or_else(|| Arc::clone(&boot));
        openings.push(Opening { topic, index, registration, config, boot });
    }
    let (placer, opens_any) = (Placer::new(), !openings.is_empty());
    let opened = futures::stream::iter(openings)
        .map(|opening| open(broker, &placer, opening))
        .buffer_unordered(broker.config.recovery_concurrency.max(1));
    opened.for_each(|()| std::future::ready(())).await;
    if opens_any && broker.log_dirs.all.len() > 1 {
        broker.log_dirs.report_due.notify_one();
        broker.log_dirs.move_due.notify_one();
    }
    remove_partitions(broker, gone).await;
}

async fn open<E: Env>(broker: &Arc<Broker<E>>, placer: &Placer, opening: Opening) {
    let at = TopicPartition::new(&*opening.topic.name, opening.index);
    match open_log(broker, placer, &at, &opening).await {
        Ok(log) => {
            let partition = Arc::new(Partition::new(at.clone(), opening.topic.id, log));
            broker.partitions.insert(Arc::clone(&partition));
            broker.failure.queue_corrupt_segments(&partition);
            if at.topic == TRANSACTIONS_TOPIC {
                match open_transactions(&partition).await {
                    Ok(Some(ids)) => broker.fail(format!(
                        "{at} has open transactions, which this version cannot coordinate: end those of {ids} before \
                         this volume leaves Apache Kafka (kafka-transactions.sh lists and aborts them)"
                    )),
                    Ok(None) => {}
                    Err(error) => broker.failure.read_failed(&partition, &error),
                }
            }
            // Not before: the checkpoints name what is at either place.
            let is_late = broker.unopened.partitions.lock().remove(&at).is_some();
            if is_late && !opening.boot.is_clean {
                // The start has done that for the other logs.
                broker.waiting_cuts.add(Cut::begin(&partition));
            }
            lead_or_follow(broker, &broker.image(), &partition, &opening.registration).await;
        }
        Err(reason) if reason.is_transient() => {
            let value = (opening.topic.id, opening.boot);
            if broker.unopened.partitions.lock().insert(at.clone(), value).is_none() {
                tracing::warn!(partition = %at, %reason, "the log is opened once there is room, or a file handle");
            }
        }
        Err(OpenFailure::Log(OpenError::Storage(error)) | OpenFailure::File(FileError::Storage(error)))
            if error.is_unreadable() =>
        {
            let value = (opening.topic.id, opening.boot);
            let is_retry = broker.unopened.partitions.lock().insert(at.clone(), value).is_some();
            if is_retry && is_redundant(broker, &opening.registration) {
                return set_unreadable_aside(broker, &at, &error).await;
            }
            broker.unopened.retry_at.lock().insert(at.clone(), broker.env.now() + UNREADABLE_RETRY);
            tracing::error!(partition = %at, %error,
                "failed to open the log; this replica is offline and retries. It is replicated anew once another broker \
                 leads the partition. If there is none, restore the file or move it out of the directory; see \
                 docs/operations/repair-corrupt-records.md");
        }
        Err(reason) => {
            tracing::error!(partition = %at, %reason, "open log");
            broker.fail(format!("log of {at} cannot be opened: {reason}"));
        }
    }
}

/// Whether another broker leads a partition, and the controller does not count on this broker's records.
fn is_redundant<E: Env>(broker: &Broker<E>, registration: &PartitionRegistration) -> bool {
    let (node, image) = (broker.config.node_id, broker.image());
    let registered = image.cluster.brokers.get(&node);
    registered.is_some_and(|known| known.incarnation_id == broker.incarnation_id)
        && registration.is_served()
        && !registration.isr.contains(&node)
        && !registration.elr.contains(&node)
}

/// Renames the directory of a log that cannot be read, so that the next attempt opens an empty one.
async fn set_unreadable_aside<E: Env>(broker: &Broker<E>, at: &TopicPartition, error: &StorageError) {
    for home in broker.log_dirs.all.iter().filter(|dir| error.path.starts_with(dir.log_dir.path())) {
        match home.log_dir.retire(at, PartitionDirState::Stray).await {
            Ok(stray) => tracing::error!(partition = %at, %error, dir = %stray.name,
                "failed to open the log; set its directory aside and replicating the partition from the leader. Delete \
                 that directory once the replica is in sync"),
            Err(RetireError { source, .. }) => broker.storage_failed(at, &source),
        }
    }
}

/// Why a log could not be opened.
#[derive(Debug, thiserror::Error)]
enum OpenFailure {
    #[error(transparent)]
    Log(#[from] OpenError),
    #[error(transparent)]
    File(#[from] FileError),
}

impl From<StorageError> for OpenFailure {
    fn from(error: StorageError) -> Self {
        OpenFailure::File(error.into())
    }
}

impl OpenFailure {
    /// Whether the same may succeed later.
    fn is_transient(&self) -> bool {
        match self {
            OpenFailure::Log(OpenError::Storage(error)) | OpenFailure::File(FileError::Storage(error)) => {
                error.is_transient()
            }
            _ => false,
        }
    }
}

async fn open_log<E: Env>(
    broker: &Broker<E>,
    placer: &Placer,
    at: &TopicPartition,
    opening: &Opening,
) -> Result<storage::Log<E>, OpenFailure> {
    let believed = opening.registration.directory_of(broker.config.node_id);
    let home = placer.place(broker, (at, opening.topic.id), believed).await?;
    let dir = home.log_dir.partition_path(at);
    let on_disk = read_partition_metadata(&broker.env, &dir).await?;
    let is_of_another = on_disk.is_some_and(|id| id != opening.topic.id);
    mistakes::inject!(NewTopicTakesAnOldLog => let is_of_another = false);
    if is_of_another {
        // A topic of that name that was deleted and created again while this node was down.
        let retired =
            home.log_dir.retire(at, PartitionDirState::Stray).await.map_err(|error| error.source)?;
        tracing::warn!(partition = %at, dir = %retired.name, "set aside the log of another topic of this name");
    }
    let is_known = on_disk == Some(opening.topic.id);
    if !is_known {
        home.checkpoints.forget(&home.log_dir, &BTreeSet::from([at.clone()])).await?;
    }
    let checkpointed = opening.boot.checkpointed.get(home.index).filter(|_| is_known);
    let offset = |of: fn(&Checkpointed) -> &Offsets| {
        checkpointed.and_then(|checkpointed| of(checkpointed).get(at)).copied().unwrap_or_default()
    };
    let log = OpenLog {
        env: broker.env.clone(),
        files: Arc::clone(&broker.files),
        dir: dir.clone(),
        config: Arc::clone(&opening.config),
        is_clean: opening.boot.is_clean,
        recovery_point: offset(|of| &of.recovery_points),
        log_start_offset: offset(|of| &of.log_starts),
        high_watermark: offset(|of| &of.high_watermarks),
        first_dirty_offset: offset(|of| &of.first_dirty_offsets),
    };
    let mut log = log.open().await?;
    if !is_known && log.log_end_offset() == Offset(0) {
        log.set_topic(opening.topic.id);
    } else if !is_known {
        write_partition_metadata(&broker.env, &dir, opening.topic.id).await?;
    }
    Ok(log)
}

/// Makes this node what the metadata says that it is to a partition.
async fn lead_or_follow<E: Env>(
    broker: &Arc<Broker<E>>,
    image: &MetadataImage,
    partition: &Arc<Partition<E>>,
    registration: &PartitionRegistration,
) {
    let led_before = partition.leader_epoch();
    let is_of_groups = partition.at.topic == OFFSETS_TOPIC;
    // What the last process of this node led, it led with records that this one may not have.
    let registered = image.cluster.brokers.get(&broker.config.node_id);
    let is_registered = registered.is_some_and(|known| known.incarnation_id == broker.incarnation_id);
    let is_chosen = registration.leader == broker.config.node_id && is_registered;
    if is_chosen && registration.is_comparing_logs() {
        broker.comparison_due.notify_one();
    } else if is_chosen {
        let is_of_transactions = partition.at.topic == TRANSACTIONS_TOPIC;
        if led_before.is_none() && is_of_transactions && !may_coordinate(broker, partition).await {
            return;
        }
        let isr_min = isr_min(broker, image, &partition.at.topic);
        // A new leader must not accept writes after a link has drained the old one. The mark is not applied earlier,
        // because a deposed leader would then confirm a log end that is not final.
        partition.with(|log| log.set_mirror_link(image.mirror_mark(&partition.at.topic).link));
        partition.lead(broker.config.node_id, registration, isr_min, broker.env.now());
        if led_before.is_none() && is_of_groups {
            broker.spawn("load-groups", broker.groups.lead(Arc::clone(partition)));
        }
        return;
    }
    if [NodeId::NONE, broker.config.node_id].contains(&registration.leader) {
        partition.resign();
    } else {
        partition.follow(registration.leader, registration.leader_epoch);
        broker.followers.fetch(broker, partition, registration.leader);
    }
    mistakes::inject!(FormerCoordinatorGoesOn => return);
    if led_before.is_some() && is_of_groups {
        broker.groups.resign_one(partition.at.partition).await;
    }
}

/// `min.insync.replicas` of a topic.
fn isr_min<E: Env>(broker: &Broker<E>, image: &MetadataImage, topic: &str) -> usize {
    match broker.configs(image).topic_value(topic, "min.insync.replicas") {
        Some(ConfigValue::Int(count)) => usize::try_from(count).unwrap_or(1),
        _ => 1,
    }
}

/// Partitions that were taken off the list of those kept here.
struct Gone<E: Env> {
    opened: Vec<Arc<Partition<E>>>,
    unopened: Vec<TopicPartition>,
}

impl<E: Env> Default for Gone<E> {
    fn default() -> Self {
        Self { opened: Vec::new(), unopened: Vec::new() }
    }
}

async fn delete_topics<E: Env>(broker: &Arc<Broker<E>>, topics: &[Arc<TopicImage>]) {
    let mut gone = Gone::default();
    for topic in topics {
        gone.opened.extend(broker.partitions.remove_topic(topic.id));
        gone.unopened.extend(broker.unopened.remove_topic(topic.id));
    }
    remove_partitions(broker, gone).await;
}

/// Takes partitions out of use at once, and removes their files later.
async fn remove_partitions<E: Env>(broker: &Arc<Broker<E>>, gone: Gone<E>) {
    if gone.opened.is_empty() && gone.unopened.is_empty() {
        return;
    }
    let mut retiring = Vec::new();
    for partition in gone.opened {
        partition.resign();
        if partition.at.topic == OFFSETS_TOPIC {
            broker.groups.resign_one(partition.at.partition).await;
        }
        storage::retire(&*partition).await;
        broker.log_dirs.wanted.lock().remove(&partition.key());
        let (dir, delay_ms) =
            partition.with(|log| (broker.log_dirs.of(log), log.config().file_delete_delay_ms));
        retiring.push((partition.at.clone(), dir, delay_ms));
    }
    for at in gone.unopened {
        retiring.extend(broker.log_dirs.all.iter().map(|dir| (at.clone(), dir, 0)));
    }
    for (at, home, delay_ms) in &retiring {
        let renamed = match home.log_dir.retire(at, PartitionDirState::Deleted).await {
            Ok(retired) => Some(retired),
            // One that was never opened, or never had a record.
            Err(RetireError { source, .. }) if source.source.kind() == io::ErrorKind::NotFound => None,
            Err(RetireError { source, renamed }) => {
                broker.storage_failed(at, &source);
                renamed
            }
        };
        if let Some(dir) = renamed {
            remove_later(broker, home.index, dir, Duration::from_millis(*delay_ms.max(&0) as u64));
        }
    }
    let gone: BTreeSet<TopicPartition> = retiring.into_iter().map(|(at, ..)| at).collect();
    for dir in &broker.log_dirs.all {
        if let Err(error) = dir.checkpoints.forget(&dir.log_dir, &gone).await {
            tracing::warn!(%error, "take deleted partitions out of the checkpoints; tried again before their names are used");
        }
    }
}

/// Removes a retired directory from the log directory of this index after a while.
pub(crate) fn remove_later<E: Env>(
    broker: &Arc<Broker<E>>,
    index: usize,
    dir: storage::PartitionDir,
    delay: Duration,
) {
    let owner = Arc::clone(broker);
    broker.spawn("remove-partition", async move {
        owner.env.sleep(delay).await;
        if let Err(error) = owner.log_dirs.all[index].log_dir.remove(&dir).await {
            tracing::warn!(dir = %dir.name, %error, "remove deleted partition; tried again at the next start");
        }
    });
}

/// Gives logs their new settings.
fn reconfigure<E: Env>(broker: &Broker<E>, image: &MetadataImage, delta: &MetadataDelta) {
    let all_changed = delta.configs.iter().any(|resource| resource.kind == ConfigResourceType::Broker);
    if all_changed {
        let mut current: Option<(Uuid, Arc<LogConfig>)> = None;
        for partition in broker.partitions.all() {
            let config = match &current {
                Some((id, config)) if *id == partition.topic_id => Arc::clone(config),
                _ => topic_log_config(broker, image, &partition.at.topic),
            };
            current = Some((partition.topic_id, Arc::clone(&config)));
            partition.reconfigure(config, isr_min(broker, image, &partition.at.topic));
        }
        return;
    }
    for resource in &delta.configs {
        if resource.kind != ConfigResourceType::Topic {
            continue;
        }
        let Some(topic) = image.topic(&resource.name) else { continue };
        let config = topic_log_config(broker, image, &topic.name);
        let isr_min = isr_min(broker, image, &topic.name);
        for partition in broker.partitions.of_topic(topic.id) {
            partition.reconfigure(Arc::clone(&config), isr_min);
        }
    }
}

fn topic_log_config<E: Env>(broker: &Broker<E>, image: &MetadataImage, topic: &str) -> Arc<LogConfig> {
    let configs = broker.configs(image);
    let producer_id_expiration_ms = match configs.effective_broker("producer.id.expiration.ms") {
        Some(ConfigValue::Int(ms)) => i64::from(ms),
        Some(ConfigValue::Long(ms)) => ms,
        _ => LogConfig::default().producer_id_expiration_ms,
    };
    let (validation, link) = (broker.config.produce_validation, image.mirror_mark(topic).link);
    Arc::new(log_config(&configs.topic(topic), producer_id_expiration_ms, validation, link))
}
