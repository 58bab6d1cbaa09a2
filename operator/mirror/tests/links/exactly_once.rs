//! Links with `mirrorMaker2.exactlyOnce`. `faults` runs them under random faults as well.

use std::cell::Cell;

use api::mirror_worker::{Reason, state_topic};
use serde_json::{Value, json};

use crate::cluster::{record, topic_partition};
use crate::link::Link;
use crate::*;

const PARTITIONS: i32 = 2;

pub fn on() -> Value {
    json!({"mirrorMaker2": {"exactlyOnce": true}})
}

fn off() -> Value {
    json!({"mirrorMaker2": {"exactlyOnce": false}})
}

/// Writes to each partition ten times a second while `during` runs, and returns how many numbers each has.
async fn under_load(a: &Cluster, during: impl Future<Output = ()>) -> u64 {
    let is_done = Cell::new(false);
    let load = async {
        let producer = client::Producer::new(a.client.clone(), client::ProducerConfig::default());
        let mut count = 0;
        while !is_done.get() {
            for partition in 0..PARTITIONS {
                producer.send(record(TOPIC, partition, count, 0)).await.unwrap().wait().await.unwrap();
            }
            count += 1;
            a.world.sleep(SECOND / 10).await;
        }
        count
    };

    let during = async {
        during.await;
        is_done.set(true);
    };
    futures::join!(load, during).0
}

async fn has_all(link: &Link, b: &Cluster, count: u64) {
    for partition in 0..PARTITIONS {
        link.copied(b, TOPIC, partition, 0..count).await;
    }
    link.settled().await;
}

async fn has_workers(link: &Link, count: u32) {
    link.expect((count, true), async || (link.report().workers, link.report().is_current)).await;
}

/// Pauses a worker at a moment when it has an open transaction with a write to `topic`.
async fn pause_in_transaction(link: &Link, b: &Cluster, worker: usize, topic: &str) {
    let host = &link.workers[worker].host;
    let deadline = b.world.now() + LIMIT;
    loop {
        host.pause();
        // The other workers' transactions end meanwhile.
        let mut open = Vec::new();
        for _ in 0..2 {
            b.world.sleep(SECOND / 20).await;
            open.push(b.open_transactions(topic).await);
        }
        if open[0].iter().any(|transaction| open[1].contains(transaction)) {
            return;
        }

        host.resume();
        assert!(b.world.now() < deadline, "the worker had no open transaction");
        b.world.sleep(b.world.random(|rng| rng.duration(Duration::ZERO..SECOND / 200))).await;
    }
}

#[test]
fn a_replacement_aborts_the_transaction_of_a_killed_worker() {
    with_clusters(1, 1, async |a, b| {
        a.create(TOPIC, PARTITIONS, &[]).await;
        let mut link = Link::start(a, b, MM2, on());
        let count = under_load(a, async {
            for topic in [link.copy(TOPIC), state_topic(&link.config().name)] {
                has_workers(&link, 1).await;
                pause_in_transaction(&link, b, 0, &topic).await;
                let left = b.open_transactions(&topic).await;
                link.replace(0);
                // Well before the transaction's timeout.
                let is_open = async || b.open_transactions(&topic).await.iter().any(|it| left.contains(it));
                link.expect_within(30 * SECOND, false, is_open).await;
            }
        })
        .await;
        has_all(&link, b, count).await;
    });
}

#[test]
fn a_worker_whose_partitions_have_moved_commits_nothing() {
    // The one that remains has rank 0, so one of the two loses its partitions to another transactional id.
    for paused in 0..2 {
        with_clusters(1, 1, async |a, b| {
            a.create(TOPIC, PARTITIONS, &[]).await;
            let mut link = Link::start(a, b, MM2, on());
            link.add_worker();

            let count = under_load(a, async {
                has_workers(&link, 2).await;
                let copy = link.copy(TOPIC);
                pause_in_transaction(&link, b, paused, &copy).await;
                let is_released = async || b.open_transactions(&copy).await.is_empty();
                link.expect_within(30 * SECOND, true, is_released).await;
                a.world.sleep(3 * SECOND).await;
                link.workers[paused].host.resume();
                a.world.sleep(5 * SECOND).await;
                has_workers(&link, 2).await;
            })
            .await;
            has_all(&link, b, count).await;
        });
    }
}

/// As when a deposed coordinator still confirms the worker's generation: only the state topic says that it has ended.
#[test]
fn a_later_claim_stops_a_worker_that_the_group_has_not_removed() {
    with_clusters(1, 1, async |a, b| {
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..10).await;
        let link = Link::start(a, b, MM2, on());
        link.copied(b, TOPIC, 0, 0..10).await;

        let copy = link.copy(TOPIC);
        let state = state_topic(&link.config().name);
        let claim = client::ProducerRecord { key: Some("claim/1/2".into()), ..record(&state, 0, 0, 0) };
        b.send([claim].into_iter()).await.unwrap();
        a.write(TOPIC, 0, 10..20).await;
        link.copied(b, TOPIC, 0, 0..20).await;
        let rows = b.read(&copy, 0).await;
        assert!(rows[10].offset > rows[9].offset + 2, "an aborted batch lies between them: {rows:?}");
    });
}

#[test]
fn the_setting_can_be_switched_on_and_off_under_load() {
    with_clusters(1, 1, async |a, b| {
        a.create(TOPIC, PARTITIONS, &[]).await;
        let mut link = Link::start(a, b, MM2, json!({}));
        link.add_worker();

        let count = under_load(a, async {
            for settings in [on(), off(), on(), off()] {
                has_workers(&link, 2).await;
                a.world.sleep(3 * SECOND).await;
                link.restart(settings).await;
            }
        })
        .await;
        has_all(&link, b, count).await;

        let copy = link.copy(TOPIC);
        let number = count as usize * 2 / 3;
        a.commit(GROUP, TOPIC, 0, number as i64).await;
        let offset = b.read(&copy, 0).await[number].offset;
        link.expect(Some(offset), async || b.committed(GROUP, &copy, 0).await).await;
    });
}

#[test]
fn a_worker_without_the_setting_continues_after_one_that_was_killed_in_a_transaction() {
    with_clusters(1, 1, async |a, b| {
        a.create(TOPIC, PARTITIONS, &[]).await;
        let mut link = Link::start(a, b, MM2, on());
        let count = under_load(a, async {
            has_workers(&link, 1).await;
            pause_in_transaction(&link, b, 0, &state_topic(&link.config().name)).await;
            link.workers[0].host.kill();
            link.restart(off()).await;
        })
        .await;
        has_all(&link, b, count).await;
    });
}

#[test]
fn a_partition_that_the_target_refuses_stops_no_other() {
    with_clusters(1, 1, async |a, b| {
        a.create(TOPIC, PARTITIONS, &[]).await;
        // A compacted topic refuses records without a key.
        let keyless = client::ProducerRecord { key: None, ..record("keyless", 0, 0, 0) };
        a.create("keyless", 1, &[]).await;
        a.send([keyless].into_iter()).await.unwrap();

        let mut settings = on();
        settings["configs"] = json!({"set": {"cleanup.policy": "compact"}});
        let mut link = Link::start(a, b, MM2, settings);
        let count = under_load(a, async {
            let problem = link.reports(Reason::TargetRefused).await;
            assert_eq!(problem.topic.as_deref(), Some("keyless"));
            a.world.sleep(10 * SECOND).await;
        })
        .await;
        for partition in 0..PARTITIONS {
            link.copied(b, TOPIC, partition, 0..count).await;
        }

        link.restart(json!({"configs": {"set": {"cleanup.policy": "delete"}}})).await;
        link.copied(b, "keyless", 0, 0..1).await;
        has_all(&link, b, count).await;
    });
}

#[test]
fn a_deleted_copy_is_filled_again() {
    with_clusters(1, 1, async |a, b| {
        a.create(TOPIC, PARTITIONS, &[]).await;
        let link = Link::start(a, b, MM2, on());
        let count = under_load(a, async {
            has_workers(&link, 1).await;
            pause_in_transaction(&link, b, 0, &link.copy(TOPIC)).await;
            b.client.delete_topics(&[link.copy(TOPIC)]).await.remove(0).1.unwrap();
            link.workers[0].host.resume();
            a.world.sleep(10 * SECOND).await;
        })
        .await;
        has_all(&link, b, count).await;
    });
}

#[test]
fn a_target_that_cannot_run_transactions_is_reported_and_gets_no_record() {
    with_clusters(1, 1, async |a, b| {
        let restart_with = |replicas| {
            b.kill();
            b.transaction_log_replicas.set(replicas);
            b.start_again();
        };
        restart_with(3);
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..10).await;

        let link = Link::start(a, b, MM2, on());
        let problem = link.reports(Reason::TransactionsUnavailable).await;
        assert!(problem.message.contains("transaction.state.log.replication.factor"), "{problem:?}");
        assert_eq!((link.report().lag_records(), b.offsets(&link.copy(TOPIC), 0).await), (10, Some(0..0)));

        restart_with(1);
        link.copied(b, TOPIC, 0, 0..10).await;
        link.settled().await;
        assert_eq!(b.client.open_transactions(&topic_partition(&link.copy(TOPIC), 0)).await, Ok(Vec::new()));
    });
}
