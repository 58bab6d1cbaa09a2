//! Restores random histories to a random time, as one topic and as a cluster, while nodes crash and the store fails.
//!
//! `OTTLA_SEED_COUNT` runs more seeds, and `OTTLA_SEED` begins with another.

use std::collections::BTreeMap;

use client::TopicRestore;
use model::{ProducerEpoch, ProducerId};
use wire::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};

use super::topic_restore::{RATE, newest};
use super::*;

/// What the partition holds.
#[derive(Clone, Default)]
struct Model {
    end: i64,
    /// The offsets that a consumer with `read_committed` gets in the end.
    committed: Vec<i64>,
    /// The offsets of each producer's open transaction.
    open: BTreeMap<i64, Vec<i64>>,
    next_sequences: BTreeMap<i64, i32>,
}

/// A backup, and what its restore to `time` must have.
struct History {
    is_tiered: bool,
    time: TimestampMs,
    start: i64,
    at_time: Model,
}

fn for_each_seed(test: impl AsyncFn(&Cluster, History)) {
    let number = |name| std::env::var(name).ok().map(|text| text.parse::<u64>().unwrap());
    let first = number("OTTLA_SEED").unwrap_or(0);

    for seed in first..first + number("OTTLA_SEED_COUNT").unwrap_or(8) {
        let world = World::new(seed);
        world.limit_time(1800 * SECOND);
        world.block_on(async {
            let keep_points = |remote: &mut RemoteConfig| remote.delete_delay = 1800 * SECOND;
            let cluster = Cluster::start_at_level(&world, "a", &SimBucket::new(&world), 2, keep_points).await;
            test(&cluster, cluster.write_history(seed % 2 == 0).await).await;
        });
    }
}

impl Cluster {
    fn below(&self, bound: u64) -> i64 {
        self.world.random(|rng| rng.below(bound)) as i64
    }

    async fn write_history(&self, is_tiered: bool) -> History {
        if is_tiered {
            self.create(TOPIC, 1).await;
        } else {
            self.create_untiered().await;
        }
        self.back_up("true").await;

        // The log may start within a batch.
        let mut model = Model::default();
        for _ in 0..self.below(20) {
            self.write_batch(&mut model, None).await;
        }
        let start = self.below(model.end as u64 + 1);
        self.client.delete_records(&[(partition(), Some(Offset(start)))].into()).await;
        self.world.sleep(SECOND).await;
        self.point().await;

        self.write_randomly(&mut model).await;
        let history = History { is_tiered, time: self.quiet_time().await, start, at_time: model.clone() };
        self.write_randomly(&mut model).await;

        for producer in Vec::from_iter(model.open.keys().copied()) {
            self.end_transaction(&mut model, producer).await;
        }
        self.point().await;
        history
    }

    async fn write_randomly(&self, model: &mut Model) {
        for _ in 0..self.below(80) {
            let producer = 1 + self.below(3);
            match self.below(10) {
                0 => self.world.sleep(SECOND).await,
                1..=3 if model.open.contains_key(&producer) => self.end_transaction(model, producer).await,
                4..=6 => self.write_batch(model, Some(producer)).await,
                _ => self.write_batch(model, None).await,
            }
        }
    }

    /// With a producer, the batch is part of its transaction.
    async fn write_batch(&self, model: &mut Model, producer: Option<i64>) {
        let count = 1 + self.below(3);
        let offsets = model.end..model.end + count;
        model.end = offsets.end;

        let mut batch = BatchBuilder::new();
        if let Some(id) = producer {
            let sequence = model.next_sequences.entry(id).or_default();
            batch = batch.producer(ProducerId(id), ProducerEpoch(0), *sequence).transactional(true);
            *sequence += count as i32;
            model.open.entry(id).or_default().extend(offsets.clone());
        } else {
            model.committed.extend(offsets.clone());
        }
        for offset in offsets.clone() {
            batch.push(self.env.wall_clock(), None, Some(format!("{offset:0100}").as_bytes()), &[]);
        }

        let mut request =
            wire::ProduceRequest { transactional_id: producer.map(|id| id.to_string()), ..crate::produce() };
        request.topic_data[0].partition_data[0].records = Some(wire::Records::Bytes(batch.build()));
        let written = self.request(&request, 9).await.responses.remove(0).partition_responses.remove(0);
        assert_eq!((written.error_code, written.base_offset), (0, offsets.start));
    }

    async fn end_transaction(&self, model: &mut Model, producer_id: i64) {
        let commits = self.below(3) > 0;
        let topics = vec![WritableTxnMarkerTopic { name: TOPIC.into(), partition_indexes: vec![0] }];
        let markers = vec![WritableTxnMarker {
            producer_id,
            transaction_result: commits,
            topics,
            ..Default::default()
        }];
        self.request(&wire::WriteTxnMarkersRequest { markers }, 1).await;

        let offsets = model.open.remove(&producer_id).unwrap();
        if commits {
            model.committed.extend(offsets);
        }
        model.end += 1;
    }

    async fn suffer_faults(&self) {
        self.bucket.set_mode(BucketMode::Unreliable);
        self.bucket.set_link_speed(Some(4000));
        for _ in 0..self.below(6) {
            self.world.sleep(SECOND / 10 * self.below(80) as u32).await;
            let node = self.below(3) as i32;
            if self.below(2) == 0 {
                self.host(node).kill();
            } else {
                self.host(node).lose_power();
            }
            self.world.sleep(SECOND * self.below(12) as u32).await;
            self.boot(node);
        }

        self.bucket.set_mode(BucketMode::Healthy);
        self.bucket.set_link_speed(None);
        self.world.sleep(30 * SECOND).await;

        // Only a request finds out that a power loss has ended its connection.
        self.client.describe_remote_storage_of_all(client::RemoteSelection::None).await.unwrap();
    }

    /// Each open transaction has got one marker, and the topic goes on from there: on each broker, and in its own backup.
    async fn check_history(&self, history: &History) {
        let end = history.at_time.end + history.at_time.open.len() as i64;
        let mut expected = history.at_time.committed.clone();
        expected.retain(|offset| *offset >= history.start);
        expected.sort_unstable();

        assert_eq!(self.offset(OffsetSpec::Earliest).await, Some(history.start));
        assert_eq!(self.read().await, expected);

        self.write(end..end + 2).await;
        expected.extend(end..end + 2);
        for node in [2, 1] {
            self.reassign(&[node]).await;
            assert_eq!(self.read().await, expected);
        }

        if !self.status().await.restore.is_some_and(|restore| restore.is_drill) {
            self.point().await;
            assert_eq!(self.offset(OffsetSpec::LatestTiered).await, history.is_tiered.then_some(end + 1));
            assert_eq!(self.restored("z", |_| {}).await.read().await, expected);
        }
    }
}

#[test]
fn a_topic_has_exactly_what_was_committed_at_the_time() {
    for_each_seed(async |cluster, history| {
        cluster.delete_topic().await;
        cluster.set_default(RATE, "1500").await;

        let replication_factor = Some(1 + cluster.below(2) as i16);
        cluster
            .begin_topic(&TopicRestore {
                until: Some(history.time.utc_text()),
                replication_factor,
                ..newest()
            })
            .await;
        cluster.suffer_faults().await;
        cluster.await_topic().await;
        cluster.check_history(&history).await;
    });
}

#[test]
fn a_cluster_has_exactly_what_was_committed_at_the_time() {
    for_each_seed(async |first, history| {
        first.destroy().await;

        let second = first.restoring("b", |config| {
            config.until = Some(history.time);
            config.takes_over = first.below(3) > 0;
        });
        let second = second.await;
        second.suffer_faults().await;
        second.await_restore().await;
        second.check_history(&history).await;
    });
}
