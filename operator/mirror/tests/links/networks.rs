//! Links over slow, long and faulty networks. All times are simulated.

use api::mirror_worker::Reason;
use ottla_mirror::Buffers;

use crate::cluster::{record, topic_partition};
use crate::link::{Link, Outage};
use crate::transactor::Transactor;
use crate::*;

const RECORD_BYTES: u64 = 50_000;

/// Creates the topic with `count` large records in each partition.
async fn backlog(cluster: &Cluster, partition_count: i32, count: u64) {
    cluster.create(TOPIC, partition_count, &[]).await;
    for partition in 0..partition_count {
        for number in 0..count {
            cluster
                .send([record(TOPIC, partition, number, RECORD_BYTES as usize)].into_iter())
                .await
                .unwrap();
        }
    }
}

/// Waits until the workers have copied `count` records, which they must do without a problem. Returns the bytes a second.
async fn rate_until(link: &Link, world: &World, count: u64) -> f64 {
    let started = world.now();
    let first = link.record_count();
    link.until("the records are copied", async || {
        assert_eq!(link.report().problems, []);
        link.record_count() >= count
    })
    .await;
    ((link.record_count() - first) * RECORD_BYTES) as f64
        / world.now().saturating_since(started).as_secs_f64()
}

#[test]
fn a_slow_line_to_either_cluster_is_used_at_its_rate() {
    const RATE: u64 = 100_000;
    for slow in 0..2 {
        in_every_way(async |a, b, mode, settings| {
            backlog(a, 6, 30).await;
            let link = Link::start(a, b, mode, settings);
            link.workers[0].host.limit_line(&[a, b][slow].hosts[0], Some(RATE));
            let rate = rate_until(&link, &a.world, 180).await;
            assert!(rate > 0.8 * RATE as f64, "{rate} bytes a second in mode {mode}");
            for partition in 0..6 {
                link.copied(b, TOPIC, partition, 0..30).await;
            }
        });
    }
}

#[test]
fn a_batch_that_takes_longer_than_the_request_timeout_arrives() {
    for slow in 0..2 {
        in_every_way(async |a, b, mode, settings| {
            let link = Link::with_ten_records(a, b, mode, settings).await;
            link.workers[0].host.limit_line(&[a, b][slow].hosts[0], Some(30_000));
            a.send([record(TOPIC, 0, 10, 900_000)].into_iter()).await.unwrap();
            link.expect_within(35 * SECOND, 11, async || link.record_count()).await;
        });
    }
}

#[test]
fn a_restart_over_a_slow_line_does_not_download_the_backlog_to_compare_it() {
    with_clusters(1, 1, async |a, b| {
        a.create(TOPIC, 8, &[]).await;
        let mut link = Link::start(a, b, PRESERVING, json!({}));
        for partition in 0..8 {
            a.write(TOPIC, partition, 0..1).await;
            link.copied(b, TOPIC, partition, 0..1).await;
        }

        link.stop().await;
        for number in 0..80 {
            a.send([record(TOPIC, number % 8, 1, 100_000)].into_iter()).await.unwrap();
        }

        link.resume(Outage::Stopped);
        link.workers[0].host.limit_line(&a.hosts[0], Some(100_000));
        link.expect_within(15 * SECOND, true, async || link.record_count() > 0).await;
    });
}

#[test]
fn one_partition_fills_a_long_line_to_either_cluster() {
    const RATE: u64 = 8_000_000;
    for distant in 0..2 {
        in_both_modes(async |a, b, mode| {
            backlog(a, 1, 1200).await;
            let link = Link::start(a, b, mode, json!({}));
            let worker = &link.workers[0].host;
            let broker = &[a, b][distant].hosts[0];
            worker.set_distance(broker, SECOND / 5);
            worker.limit_line(broker, Some(RATE));
            rate_until(&link, &a.world, 100).await;
            let rate = rate_until(&link, &a.world, 1200).await;
            assert!(rate > 0.7 * RATE as f64, "{rate} bytes a second in mode {mode}, side {distant}");
        });
    }
}

#[test]
fn a_long_line_takes_no_more_memory_than_the_limit_allows() {
    with_clusters(1, 1, async |a, b| {
        backlog(a, 1, 600).await;
        let mut link = Link::start(a, b, PRESERVING, json!({}));
        link.buffers = Buffers::within(Some(64 << 20));
        link.replace(0);
        link.workers[0].host.set_distance(&a.hosts[0], SECOND / 20);
        link.workers[0].host.limit_line(&b.hosts[0], Some(2_000_000));
        link.expect(600, async || {
            assert!(link.report().buffered_bytes <= 12 << 20, "{:?}", link.report());
            link.record_count()
        })
        .await;
    });
}

#[test]
fn a_link_without_progress_names_the_broker_until_it_advances() {
    for slow in 0..2 {
        in_both_modes(async |a, b, mode| {
            let link = Link::with_ten_records(a, b, mode, json!({})).await;
            let worker = &link.workers[0].host;
            let broker = &[a, b][slow].hosts[0];
            worker.limit_line(broker, Some(15_000));
            a.send([record(TOPIC, 0, 10, 900_000)].into_iter()).await.unwrap();
            link.expect_within(30 * SECOND, true, async || link.has(Reason::NoProgress)).await;
            assert!(link.reports(Reason::NoProgress).await.message.contains("from a-1:9092 to b-1:9092"));
            link.settled().await;
        });
    }
}

#[test]
fn neither_an_open_transaction_nor_a_pause_is_a_lack_of_progress() {
    with_clusters(1, 1, async |a, b| {
        let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
        let has_no_problem = async |link: &Link| {
            for _ in 0..30 {
                a.world.sleep(SECOND).await;
                assert_eq!(link.report().problems, []);
            }
            assert!(link.report().lag_records() > 0);
        };

        let mut transactor = Transactor::new(a, "open").await;
        transactor.write(&topic_partition(TOPIC, 0), 10..12).await.unwrap();
        has_no_problem(&link).await;
        link.restart(json!({"state": "Paused"})).await;
        transactor.end(true).await;
        has_no_problem(&link).await;
    });
}

#[test]
fn each_silent_connection_is_replaced() {
    in_every_way(async |a, b, mode, settings| {
        let link = Link::with_ten_records(a, b, mode, settings).await;
        link.settled().await;
        let worker = &link.workers[0].host;
        let copy = link.copy(TOPIC);
        for (number, connection) in (10..).zip(worker.outgoing_connections()) {
            if worker.outgoing_connections().contains(&connection) {
                worker.silence_connection(connection.0);
            }
            a.write(TOPIC, 0, number..number + 1).await;
            a.world.sleep(30 * SECOND).await;
            assert_eq!(first_copies(&b.numbers(&copy, 0).await), Vec::from_iter(0..=number), "{mode}");
            assert_eq!((link.report().lag_seconds(), link.report().problems), (0.0, Vec::new()));
        }
    });
}
