//! Two clusters and three workers, under load and random faults.
//!
//! The source's final log is the truth. The copy must lose, duplicate and reorder none of it (mode MirrorMaker2 may
//! duplicate, unless it has `exactlyOnce`), and no offset that a group ever had on the target may skip a record.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Reason, TopicState};
use client::{ElectionType, Producer, ProducerConfig};
use model::ErrorCode;
use serde_json::json;

use crate::cluster::{Row, record, topic_partition};
use crate::invariants::{STOPPING, STORED_WARNINGS, writable_by_marks};
use crate::link::Link;
use crate::*;

const PARTITIONS: usize = 4;
const WORKERS: usize = 3;

#[derive(Clone, Copy, PartialEq)]
enum Ending {
    CatchUp,
    Promotion,
    /// Ends as one of the two above.
    RevertedPromotion,
    Failover,
}

/// A group's offset on the target, and its highest offset on the source at that time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    partition: usize,
    target: i64,
    source: i64,
}

/// The applications on the source, and an observer of the target.
struct Workload<'a> {
    a: &'a Cluster,
    b: &'a Cluster,
    copy: String,
    is_writing: Cell<bool>,
    is_consuming: Cell<bool>,
    /// The numbers that each partition has acknowledged, by offset.
    acknowledged: RefCell<[BTreeMap<i64, u64>; PARTITIONS]>,
    /// The last offset that the group has tried to commit in each partition.
    commits: RefCell<[i64; PARTITIONS]>,
    positions: RefCell<BTreeSet<Position>>,
}

impl Workload<'_> {
    async fn pause(&self, range: Range<Duration>) {
        self.a.world.sleep(self.a.world.random(|rng| rng.duration(range))).await;
    }

    async fn produce(&self, partition: usize) {
        let producer = Producer::new(self.a.client.clone(), ProducerConfig::default());
        let mut numbers = 0..;
        while self.is_writing.get() {
            let mut deliveries = Vec::new();
            for number in numbers.by_ref().take(self.a.world.random(|rng| rng.range(1..6)) as usize) {
                let Ok(delivery) = producer.send(record(TOPIC, partition as i32, number, 0)).await else {
                    return;
                };
                deliveries.push((number, delivery));
            }

            for (number, delivery) in deliveries {
                match delivery.wait().await {
                    Ok(delivered) => self.acknowledged.borrow_mut()[partition]
                        .extend(delivered.offset.map(|at| (at.0, number))),
                    Err(error) if error.code() == Some(ErrorCode::PolicyViolation) => return,
                    Err(_) => {}
                }
            }
            self.pause(SECOND / 100..SECOND).await;
        }
    }

    async fn consume(&self) {
        while self.is_consuming.get() {
            let partition = self.a.world.random(|rng| rng.below(PARTITIONS as u64)) as usize;
            let end =
                self.acknowledged.borrow()[partition].last_key_value().map_or(0, |(offset, _)| offset + 1);
            let behind = self.a.world.random(|rng| rng.below(10)) as i64;
            let offset = (end - behind).max(self.commits.borrow()[partition]);
            self.commits.borrow_mut()[partition] = offset;
            while self.a.try_commit(GROUP, topic_partition(TOPIC, partition as i32), offset).await.is_err() {
                self.pause(SECOND / 10..SECOND).await;
            }
            self.pause(SECOND / 10..SECOND).await;
        }
    }

    async fn observe(&self) {
        while self.is_writing.get() {
            for (topic_partition, commit) in
                self.b.client.fetch_offsets(GROUP, None).await.unwrap_or_default()
            {
                let partition = topic_partition.partition.0 as usize;
                let target = commit.offset.0;
                let position = Position { partition, target, source: self.commits.borrow()[partition] };
                let is_new = self.positions.borrow_mut().insert(position);
                let index = topic_partition.partition.0;
                if is_new
                    && let Some(offsets) = self.b.offsets(&self.copy, index).await
                    && target > offsets.end
                {
                    // The client may have asked a former leader.
                    let end = self.b.highest_end(&self.copy, index).await;
                    assert!(Some(target) <= end, "{position:?} is past the copy, {offsets:?} or to {end:?}");
                }
            }
            self.pause(SECOND..2 * SECOND).await;
        }
    }

    /// Injects one fault, and ends it.
    async fn inject(&self, link: &mut Link) {
        let world = &self.a.world;
        let below = |bound: usize| world.random(|rng| rng.below(bound as u64)) as usize;
        let cluster = [self.a, self.b][below(2)];
        let node = below(self.a.hosts.len());
        let worker = below(WORKERS);
        let host = link.workers[worker].host.clone();
        let lasts = self.pause(SECOND / 10..[2, 12, 30][below(3)] * SECOND);
        let fault = below(12);
        tracing::info!(fault, cluster = cluster.name, node, worker, "injecting a fault");

        match fault {
            0 => {
                if below(2) == 0 {
                    host.kill()
                } else {
                    host.lose_power()
                }
                lasts.await;
                link.replace(worker);
            }
            1 => {
                host.pause();
                lasts.await;
                host.resume();
            }
            2 => {
                cluster.hosts[node].kill();
                lasts.await;
                cluster.start_node(node);
            }
            3 => {
                cluster.hosts.iter().for_each(|broker| world.partition(&host, broker));
                lasts.await;
            }
            4 => {
                // The worker's requests arrive, and the responses do not.
                world.partition_one_way(&cluster.hosts[node], &host);
                lasts.await;
                host.reset_connections();
            }
            5 => {
                let others = cluster.hosts.iter().enumerate().filter(|(index, _)| *index != node);
                others.for_each(|(_, other)| world.partition(&cluster.hosts[node], other));
                lasts.await;
            }
            6 => {
                link.workers[worker].terminate();
                lasts.await;
                link.replace(worker);
            }
            // Otherwise a pause would revert the promotion.
            7 if link.config().settings.state == LinkState::Mirroring => {
                link.restart(json!({"state": "Paused"})).await;
                lasts.await;
                link.restart(json!({"state": "Mirroring"})).await;
            }
            9 => {
                let connections = host.outgoing_connections();
                if !connections.is_empty() {
                    host.silence_connection(connections[below(connections.len())].0);
                }
                self.check_progress(link).await;
            }
            10 => {
                cluster.hosts.iter().for_each(|broker| host.limit_line(broker, Some(30_000)));
                lasts.await;
                self.check_progress(link).await;
                cluster.hosts.iter().for_each(|broker| host.limit_line(broker, None));
            }
            11 => {
                // Brokers refuse records from more than an hour in the future.
                let step_ms = [1_800_000, -86_400_000][below(2)];
                host.jump_clock(step_ms);
                lasts.await;
                self.check_progress(link).await;
                host.jump_clock(-step_ms);
            }
            // Fails for partitions whose preferred replica is not in sync.
            _ => drop(cluster.client.elect_leaders(ElectionType::Preferred, None).await),
        }

        world.heal();
        self.pause(SECOND / 10..5 * SECOND).await;
        check_findings(link);
    }

    /// What the source acknowledges in the next seconds must reach the copy while a fault lasts.
    async fn check_progress(&self, link: &Link) {
        self.a.world.sleep(2 * SECOND).await;
        let states = ottla_mirror::switched_topics(&self.b.client, &link.config().name).await.unwrap();
        if states.get(TOPIC) == Some(&TopicState::FailedOver) {
            return;
        }
        let last_numbers = self.acknowledged.borrow().each_ref().map(|all| all.values().last().copied());
        for (partition, last) in (0..).zip(last_numbers) {
            let has_last = async || self.b.numbers(&self.copy, partition).await.into_iter().max() >= last;
            link.expect_within(90 * SECOND, true, has_last).await;
        }
    }

    fn check_positions(&self, partition: usize, source: &[Row], copy: &[Row]) {
        let last_offsets: BTreeMap<u64, i64> = copy.iter().map(|row| (row.number, row.offset)).collect();
        for position in self.positions.borrow().iter().filter(|position| position.partition == partition) {
            let mut unread = source.iter().filter(|row| row.offset >= position.source);
            let skipped =
                unread.find(|row| last_offsets.get(&row.number).is_some_and(|last| *last < position.target));
            assert_eq!(skipped, None, "the group skips a record at {position:?}");
        }
    }
}

/// These faults lose no record, and only the link writes to the copy, so nothing may say that the copy differs.
fn check_findings(link: &Link) {
    let is_stored = |reason: &Reason| STOPPING.contains(reason) || STORED_WARNINGS.contains(reason);
    assert_eq!(link.findings().into_iter().find(|finding| is_stored(&finding.reason)), None);
}

/// The numbers and timestamps of the records, without repetitions.
fn originals(rows: &[Row]) -> Vec<(u64, i64)> {
    first_copies(&Vec::from_iter(rows.iter().map(|row| (row.number, row.timestamp))))
}

async fn run(a: &Cluster, b: &Cluster, mode: &str, is_transactional: bool, ending: Ending) {
    a.create(TOPIC, PARTITIONS as i32, &[]).await;
    let mut settings = if is_transactional { exactly_once::on() } else { json!({}) };
    settings["groups"] = json!({"intervalSeconds": 1});
    let mut link = Link::start(a, b, mode, settings);
    (1..WORKERS).for_each(|_| link.add_worker());
    let workload = Workload {
        a,
        b,
        copy: link.copy(TOPIC),
        is_writing: Cell::new(true),
        is_consuming: Cell::new(true),
        acknowledged: RefCell::default(),
        commits: RefCell::default(),
        positions: RefCell::default(),
    };
    let is_consumer_stopped = Cell::new(false);
    let consumer = async {
        workload.consume().await;
        is_consumer_stopped.set(true);
    };
    let operations = async {
        for _ in 0..if a.hosts.len() == 1 { 12 } else { 5 } {
            workload.inject(&mut link).await;
        }

        workload.is_consuming.set(false);
        link.until("the consumer stops", async || is_consumer_stopped.get()).await;
        match ending {
            Ending::CatchUp => {}
            Ending::Promotion => {
                link.restart(json!({"state": "Promoted"})).await;
                workload.pause(SECOND / 10..8 * SECOND).await;
                workload.inject(&mut link).await;
                link.reaches(TOPIC, TopicState::Promoted).await;
            }
            Ending::RevertedPromotion => {
                link.restart(json!({"state": "Promoted"})).await;
                workload.pause(SECOND / 10..6 * SECOND).await;
                link.workers.iter().for_each(|worker| worker.host.kill());
                link.restart(json!({"state": "Mirroring"})).await;
                workload.inject(&mut link).await;
            }
            Ending::Failover => {
                // The workers keep running with their old file.
                link.until("the copy exists", async || b.offsets(TOPIC, 0).await.is_some()).await;
                ottla_mirror::fail_over(&b.client, &link.config().name, |_| true).await.unwrap();
                workload.inject(&mut link).await;
            }
        }
        workload.is_writing.set(false);
    };
    let producers = futures::future::join_all((0..PARTITIONS).map(|partition| workload.produce(partition)));
    futures::join!(producers, consumer, workload.observe(), operations);
    a.world.sleep(15 * SECOND).await;
    check_findings(&link);
    let mut ending = ending;
    if ending == Ending::RevertedPromotion {
        link.until("one side is writable", async || writable_by_marks(a, b).await != [false, false]).await;
        let [on_source, on_target] = writable_by_marks(a, b).await;
        assert_ne!(on_source, on_target, "both sides are writable");
        ending = if on_target { Ending::Promotion } else { Ending::CatchUp };
    }

    for (partition, index) in (0..PARTITIONS).zip(0..) {
        let source = a.read(TOPIC, index).await;
        let stored: BTreeMap<i64, u64> = source.iter().map(|row| (row.offset, row.number)).collect();
        assert!(workload.acknowledged.borrow()[partition].iter().all(|(at, n)| stored.get(at) == Some(n)));

        if ending == Ending::CatchUp {
            link.expect(originals(&source), async || originals(&b.read(&workload.copy, index).await)).await;
        }

        let copy = b.read(&workload.copy, index).await;
        let commit = workload.commits.borrow()[partition];
        workload.check_positions(partition, &source, &copy);
        if is_transactional {
            let numbers = |rows: &[Row]| rows.iter().map(|row| row.number).collect::<Vec<_>>();
            assert_eq!(numbers(&copy), numbers(&source), "partition {partition}");
        }

        if mode == MM2 {
            let is_synced = async || b.committed(GROUP, &workload.copy, index).await.is_some();
            link.until("the group is synced", async || commit == 0 || is_synced().await).await;
            continue;
        }

        let committed = async || b.committed(GROUP, TOPIC, index).await.unwrap_or(0);
        match ending {
            Ending::CatchUp => link.expect(commit, committed).await,
            Ending::Promotion | Ending::RevertedPromotion => assert_eq!(committed().await, commit),
            Ending::Failover => assert!(committed().await <= commit.min(copy.len() as i64)),
        }

        let expected = if ending == Ending::Failover { &source[..copy.len()] } else { &source };
        assert_eq!(copy, expected, "partition {partition}");
        assert_eq!(b.try_write(TOPIC, index, 0..1).await.is_ok(), ending != Ending::CatchUp);
    }
}

fn run_seeds(mode: &str, is_transactional: bool, ending: Ending) {
    for seed in seeds() {
        // Clusters of one node have no leader changes, but cost much less for each fault of a worker.
        let size = if seed.is_multiple_of(4) { 3 } else { 1 };
        with_clusters(seed, size, async |a, b| run(a, b, mode, is_transactional, ending).await);
    }
}

#[test]
fn offset_preserving_copies_each_record_exactly_once() {
    run_seeds(PRESERVING, false, Ending::CatchUp);
}

#[test]
fn mirror_maker2_copies_each_record_at_least_once_and_in_order() {
    run_seeds(MM2, false, Ending::CatchUp);
}

#[test]
fn mirror_maker2_with_transactions_copies_each_record_exactly_once() {
    run_seeds(MM2, true, Ending::CatchUp);
}

#[test]
fn a_promotion_under_load_loses_nothing() {
    run_seeds(PRESERVING, false, Ending::Promotion);
}

#[test]
fn a_reverted_promotion_under_load_leaves_one_side_writable() {
    run_seeds(PRESERVING, false, Ending::RevertedPromotion);
}

#[test]
fn a_failover_under_load_leaves_a_writable_prefix() {
    run_seeds(PRESERVING, false, Ending::Failover);
}
