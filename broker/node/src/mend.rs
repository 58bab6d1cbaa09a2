//! Damaged records: what a disk does not give back as it was written is copied from another replica.
//!
//! Who reads a log finds damage before anybody gets it; what nobody reads is checked by and by after a start. Where no other
//! replica has the records, the log stays as it is: what is damaged is given to nobody, the rest is.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use client::ClientError;
use env::Env;
use model::{Instant, NodeId, Offset};
use storage::{LogAccess, MendError};
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::{FetchRequest, Records};

use crate::broker::Broker;
use crate::failure::DamagedLog;
use crate::partition::Partition;

/// How long a log is left alone that could not be mended, twice as long each time, since each attempt reads a segment: who
/// comes back with the records is asked before long.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(60);
/// How much of a log is checked at once.
const CHECK_BYTES: u64 = 1 << 20;
/// How much is copied at once, and how long another replica may take to commit it.
const COPY_BYTES_MAX: i32 = 1 << 20;
const COPY_WAIT_MAX: Duration = Duration::from_millis(500);
const COPY_COUNT_MAX: usize = 10;

impl<E: Env> Broker<E> {
    /// Reads what this process has not written, again and again until nothing is left, so that damage is found while other
    /// replicas have the records.
    pub(crate) async fn check_logs(self: Arc<Self>) {
        let bytes_per_second = self.config.log_check_bytes_per_second as f64;
        loop {
            self.env.sleep(self.config.retention_check_interval).await;
            for partition in self.partitions.all() {
                while let Some(segment) = partition.with(|log| log.unchecked_segment()) {
                    match storage::check_segment(&*partition, segment, CHECK_BYTES).await {
                        Ok(size_bytes) => {
                            let pause = Duration::from_secs_f64(size_bytes as f64 / bytes_per_second);
                            self.env.sleep(pause).await;
                        }
                        Err(error) => {
                            self.failure.read_failed(&partition, &error);
                            break;
                        }
                    }
                }
            }
        }
    }

    /// Mends the logs that turn out to be damaged, one after the other.
    pub(crate) async fn mend_logs(self: Arc<Self>) {
        // Until when, and for how long.
        let mut resting: BTreeMap<DamagedLog, (Instant, Duration)> = BTreeMap::new();
        loop {
            let now = self.env.now();
            let is_due = |log: &DamagedLog| resting.get(log).is_none_or(|(until, _)| *until <= now);
            if let Some(damaged) = self.failure.damaged_log(is_due) {
                if self.mend(damaged).await {
                    self.failure.mended(damaged);
                    resting.remove(&damaged);
                } else {
                    let rest = resting.get(&damaged).map_or(RETRY_MIN, |(_, rest)| RETRY_MAX.min(*rest * 2));
                    resting.insert(damaged, (self.env.now() + rest, rest));
                }
                continue;
            }
            let rested = async {
                match resting.values().map(|(until, _)| until).filter(|until| **until > now).min() {
                    Some(until) => self.env.sleep_until(*until).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                () = self.failure.damage.notified() => {}
                () = rested => {}
            }
        }
    }

    /// Whether there is nothing more to do.
    async fn mend(&self, damaged: DamagedLog) -> bool {
        let DamagedLog { topic_id, index, segment } = damaged;
        // It may have been deleted, or moved away.
        let Some(partition) = self.partitions.by_id(topic_id, index) else { return true };
        if partition.with(|log| log.future().is_some()) {
            return false;
        }
        let copy = |offset| self.copy(&partition, offset);
        match storage::mend_segment(&*partition, segment, copy).await {
            Ok(is_mended) => {
                if is_mended {
                    tracing::info!(partition = %partition.at, "damaged records were copied from another replica");
                }
                true
            }
            Err(MendError::Log(error)) => {
                self.failure.read_failed(&partition, &error);
                false
            }
            Err(MendError::NoCopy(reason)) => {
                tracing::error!(partition = %partition.at, segment = segment.0, reason,
                    "damaged records are given to nobody, and no other replica has them. Where none will, DeleteRecords \
                     up to behind them lets readers go on");
                false
            }
        }
    }

    /// The other replicas that run and have all that is committed.
    pub(crate) fn others_in_sync(&self, partition: &Partition<E>) -> Vec<NodeId> {
        let image = self.image();
        let topic = image.topic_by_id(partition.topic_id);
        let registration = topic.and_then(|topic| topic.partitions.get(&partition.at.partition));
        let in_sync = registration.into_iter().flat_map(|registration| &registration.isr);
        let runs = |id: &&NodeId| image.cluster.brokers.get(*id).is_some_and(|broker| broker.is_active());
        in_sync.filter(|id| **id != self.config.node_id).filter(runs).copied().collect()
    }

    /// Whole batches from `offset` on, from any replica that has them.
    async fn copy(&self, partition: &Partition<E>, offset: Offset) -> Result<Bytes, String> {
        let mut reason = "no other replica is in sync".to_owned();
        for source in self.others_in_sync(partition) {
            match self.copy_from(source, partition, offset).await {
                Ok(bytes) => return Ok(bytes),
                Err(error) => reason = format!("broker {source}: {error}"),
            }
        }
        Err(reason)
    }

    /// Fetches as consumers do, of whom followers take requests, too.
    async fn copy_from(
        &self,
        source: NodeId,
        partition: &Partition<E>,
        offset: Offset,
    ) -> Result<Bytes, ClientError> {
        let wanted = FetchPartition {
            partition: partition.at.partition.0,
            fetch_offset: offset.0,
            partition_max_bytes: COPY_BYTES_MAX,
            ..FetchPartition::default()
        };
        let topic = FetchTopic {
            topic: partition.at.topic.clone(),
            topic_id: partition.topic_id,
            partitions: vec![wanted],
        };
        let request = FetchRequest {
            max_wait_ms: COPY_WAIT_MAX.as_millis() as i32,
            min_bytes: 1,
            topics: vec![topic],
            ..FetchRequest::default()
        };
        let connection = self.connect_to(source).await?;
        for _ in 0..COPY_COUNT_MAX {
            let response = connection.request(&request, self.config.request_timeout).await?;
            for answer in response.responses.into_iter().flat_map(|topic| topic.partitions) {
                ClientError::check(|| format!("fetch {}", partition.at), answer.error_code, None)?;
                if let Some(Records::Bytes(bytes)) = answer.records
                    && !bytes.is_empty()
                {
                    return Ok(bytes);
                }
            }
        }
        Err(ClientError::NotAvailable(format!("nothing is committed at offset {offset}")))
    }
}
