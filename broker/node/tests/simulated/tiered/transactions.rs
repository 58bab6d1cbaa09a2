//! No restore has a part of a transaction, and a consistent point has group offsets that fit its records.

use std::cell::Cell;

use client::TopicRestore;
use model::{ProducerEpoch, ProducerId};
use wire::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};
use wire::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};

use super::backup::{COMPACTED, with_backup};
use super::mishaps::{TIERED, UNTIL_SWEPT};
use super::topic_restore::newest;
use super::*;

const PAUSE: &str = "ottla.remote.backup.commit.pause.ms";
const CREDITS: &str = "credits";

/// A transactional producer whose coordinator is the test.
struct Writer<'a> {
    cluster: &'a Cluster,
    id: ProducerId,
    sequence: i32,
}

impl Writer<'_> {
    /// Appends the record that [`Cluster::read`] expects at `offset`.
    async fn write(&mut self, offset: i64) {
        self.put(offset, offset).await;
    }

    async fn put(&mut self, key: i64, value: i64) {
        let mut batch =
            BatchBuilder::new().producer(self.id, ProducerEpoch(0), self.sequence).transactional(true);
        let value = format!("{value:0100}");
        batch.push(
            self.cluster.env.wall_clock(),
            Some(key.to_string().as_bytes()),
            Some(value.as_bytes()),
            &[],
        );
        self.sequence += 1;

        let mut request = wire::ProduceRequest { transactional_id: Some("any".into()), ..crate::produce() };
        request.topic_data[0].partition_data[0].records = Some(wire::Records::Bytes(batch.build()));
        assert_eq!(self.cluster.request(&request, 9).await.responses[0].partition_responses[0].error_code, 0);
    }

    async fn commit(&self) {
        let topics = vec![WritableTxnMarkerTopic { name: TOPIC.into(), partition_indexes: vec![0] }];
        let marker = WritableTxnMarker {
            producer_id: self.id.0,
            transaction_result: true,
            topics,
            ..Default::default()
        };
        self.cluster.request(&wire::WriteTxnMarkersRequest { markers: vec![marker] }, 1).await;
    }
}

/// An application with exactly-once processing. Each transaction has a debit, a credit and its group's next offset.
struct Transfers<'a> {
    cluster: &'a Cluster,
    name: String,
    producer_id: i64,
    epoch: i16,
    count: Cell<i32>,
}

impl<'a> Transfers<'a> {
    async fn start(cluster: &'a Cluster, name: &str) -> Self {
        // These requests create the coordinators' topics.
        cluster.commit(name, 0, "").await;
        cluster.client.init_transactions(name, 60 * SECOND).await.unwrap();

        let request = wire::InitProducerIdRequest {
            transactional_id: Some(name.into()),
            transaction_timeout_ms: 60_000,
            ..Default::default()
        };
        let response = cluster.to_coordinator(&request, 1, |it| it.error_code).await;
        Self {
            cluster,
            name: name.to_owned(),
            producer_id: response.producer_id,
            epoch: response.producer_epoch,
            count: Cell::new(0),
        }
    }

    async fn transfer(&self) {
        self.begin_transfer().await;
        self.commit().await;
    }

    /// Leaves the transaction open.
    async fn begin_transfer(&self) {
        let Self { cluster, name, producer_id, epoch, count } = self;
        let number = count.replace(count.get() + 1);
        let topic = |name: &str| wire::add_partitions_to_txn_request::AddPartitionsToTxnTopic {
            name: name.into(),
            partitions: vec![0],
        };
        let add = wire::AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: name.clone(),
            v3_and_below_producer_id: *producer_id,
            v3_and_below_producer_epoch: *epoch,
            v3_and_below_topics: vec![topic(TOPIC), topic(CREDITS)],
            ..Default::default()
        };
        cluster
            .to_coordinator(&add, 3, |it| {
                it.results_by_topic_v3_and_below[0].results_by_partition[0].partition_error_code
            })
            .await;

        for topic in [TOPIC, CREDITS] {
            let mut batch = BatchBuilder::new()
                .producer(ProducerId(*producer_id), ProducerEpoch(*epoch), number)
                .transactional(true);
            batch.push(cluster.env.wall_clock(), Some(name.as_bytes()), None, &[]);

            let mut request =
                wire::ProduceRequest { transactional_id: Some(name.clone()), ..crate::produce() };
            request.topic_data[0].name = topic.into();
            request.topic_data[0].partition_data[0].records = Some(wire::Records::Bytes(batch.build()));
            cluster.to_coordinator(&request, 9, |it| it.responses[0].partition_responses[0].error_code).await;
        }

        self.commit_offset(i64::from(number) + 1).await;
    }

    async fn commit(&self) {
        let end = wire::EndTxnRequest {
            transactional_id: self.name.clone(),
            producer_id: self.producer_id,
            producer_epoch: self.epoch,
            committed: true,
        };
        self.cluster.to_coordinator(&end, 3, |it| it.error_code).await;
    }

    async fn commit_offset(&self, committed_offset: i64) {
        let add = wire::AddOffsetsToTxnRequest {
            transactional_id: self.name.clone(),
            producer_id: self.producer_id,
            producer_epoch: self.epoch,
            group_id: self.name.clone(),
        };
        self.cluster.to_coordinator(&add, 3, |it| it.error_code).await;

        let partitions = vec![TxnOffsetCommitRequestPartition { committed_offset, ..Default::default() }];
        let commit = wire::TxnOffsetCommitRequest {
            transactional_id: self.name.clone(),
            group_id: self.name.clone(),
            producer_id: self.producer_id,
            producer_epoch: self.epoch,
            topics: vec![TxnOffsetCommitRequestTopic {
                name: TOPIC.into(),
                partitions,
                ..Default::default()
            }],
            ..Default::default()
        };
        self.cluster.to_coordinator(&commit, 3, |it| it.topics[0].partitions[0].error_code).await;
    }
}

impl Cluster {
    fn writer(&self, id: i64) -> Writer<'_> {
        Writer { cluster: self, id: ProducerId(id), sequence: 0 }
    }

    /// Tries both brokers until one has no error.
    async fn to_coordinator<R: wire::Request>(
        &self,
        request: &R,
        version: i16,
        error_code: impl Fn(&R::Response) -> i16,
    ) -> R::Response {
        for node in [1, 2].into_iter().cycle() {
            let connection = self.client.broker(NodeId(node), client::Lane::Shared).await.unwrap();
            let response = connection.request_at(request, version, 60 * SECOND).await.unwrap();
            if error_code(&response) == 0 {
                return response;
            }
        }
        unreachable!("the brokers are tried for ever")
    }

    /// How many committed records with this key a topic has.
    async fn committed_count(&self, topic: &str, key: &str) -> i64 {
        let partition = TopicPartition::new(topic, PartitionIndex(0));
        let specs = [(partition.clone(), OffsetSpec::Latest)].into();
        let end = self
            .client
            .list_offsets(&specs, IsolationLevel::ReadUncommitted)
            .await
            .remove(0)
            .1
            .unwrap()
            .offset;

        let config = FetcherConfig { isolation: IsolationLevel::ReadCommitted, ..Default::default() };
        let mut fetcher = Fetcher::new(self.client.clone(), config);
        fetcher.assign(partition.clone(), Offset(0));
        let mut count = 0;
        while fetcher.position(&partition) < end {
            let fetched = fetcher.poll(SECOND).await;
            let records = fetched.partitions.iter().flat_map(|it| it.records()).map(Result::unwrap);
            count += records.filter(|record| record.key.as_deref() == Some(key.as_bytes())).count() as i64;
        }
        count
    }

    /// Leaves a committed transaction at offsets 20 and 22, of which only the first can be uploaded.
    async fn upload_half_a_transaction(&self) {
        self.write(0..20).await;
        let mut transfer = self.writer(1);
        transfer.write(20).await;
        self.writer(2).write(21).await;
        transfer.write(22).await;
        transfer.commit().await;

        self.until(async || self.head().is_some_and(|head| head.end() == Offset(21))).await;
    }

    async fn lose_partition(&self) {
        self.host(1).kill();
        self.host(1).lose_dirs(DIR.as_ref(), |name| name.starts_with(TOPIC));
        self.boot(1);
        self.until(async || self.client.broker(NodeId(1), client::Lane::Shared).await.is_ok()).await;
    }

    async fn inconsistency(&self) -> String {
        self.point().await;
        let backup = self.status().await.backup.unwrap();
        assert_eq!(backup.is_consistent, backup.inconsistency.is_empty());
        backup.inconsistency
    }
}

#[test]
fn no_restore_or_recovery_commits_a_transaction_whose_end_it_lacks() {
    with_backup(async |first| {
        first.upload_half_a_transaction().await;

        let second = first.restored("b", |_| {}).await;
        assert_eq!(second.read().await, Vec::from_iter(0..20));
        assert!(second.restore_warning().await.contains("producer 1 in numbers-0 from offset 20"));

        first.lose_partition().await;
        first.write(22..23).await;
        assert_eq!(first.read().await, Vec::from_iter((0..20).chain([22])));
    });
}

#[test]
fn a_tiered_transaction_that_a_recovery_aborts_stays_aborted_in_the_bucket() {
    with_backup(async |first| {
        first.configure(&TIERED).await;
        first.upload_half_a_transaction().await;

        // A drill cannot amend the footers.
        let drill = first.restored("b", |_| {}).await;
        drill.reassign(&[2]).await;
        assert_eq!(drill.read().await, Vec::from_iter(0..20));
        drill.destroy().await;

        // The new records fill an object, so that the one with the transaction is not merged with them.
        first.configure(&[("segment.ms", "500")]).await;
        first.lose_partition().await;
        first.write_remote(22..60).await;
        let expected = Vec::from_iter((0..20).chain(22..60));
        assert_eq!(first.read().await, expected);

        first.world.sleep(UNTIL_SWEPT).await;
        assert_eq!(first.restored("c", |_| {}).await.read().await, expected);
    });
}

/// The other cluster's restore ends within the transaction, so it aborts that and amends the footer.
#[test]
fn a_cluster_that_takes_its_bucket_back_has_its_committed_transactions() {
    for is_tiered in [true, false] {
        with_backup(async |first| {
            first.configure(if is_tiered { &TIERED } else { &[] }).await;
            first.configure(&[("segment.ms", "500")]).await;
            first.write(0..20).await;
            first.point().await;

            let mut transfer = first.writer(1);
            transfer.write(20).await;
            first.world.sleep(SECOND).await;
            first.writer(2).write(21).await;
            transfer.write(22).await;
            transfer.commit().await;
            first.until(async || first.head().is_some_and(|head| head.end() == Offset(21))).await;
            if is_tiered {
                first.until(async || first.offset(OffsetSpec::EarliestLocal).await == Some(21)).await;
                // Otherwise the restart would find the deleted segment's file.
                first.world.sleep(10 * SECOND).await;
            }

            first.destroy().await;
            let mistake = first.restored("b", |config| config.takes_over = true).await;
            mistake.until(async || mistake.head().is_some_and(|head| head.end() == Offset(22))).await;
            assert_eq!(mistake.read().await, Vec::from_iter(0..20));
            mistake.destroy().await;

            if is_tiered {
                // Until the bucket is taken back, a consumer waits at the record instead of skipping it.
                first.boot_all().await;
                first.world.sleep(10 * SECOND).await;
                assert_eq!(first.fetch(20).await, (ErrorCode::KafkaStorageError, false));
            }

            first.take_back().await;
            first.writer(2).commit().await;
            assert_eq!(first.read().await, Vec::from_iter(0..23));

            let point = first.requested_point().await;
            assert_eq!(first.restored_exactly("c", &point).await.read().await, Vec::from_iter(0..23));
        });
    }
}

/// The transaction is open at the cut, and the point's manifest ends between its records.
#[test]
fn an_exact_restore_aborts_what_was_open_at_the_cut() {
    for configs in [&[][..], &TIERED] {
        with_backup(async |cluster| {
            cluster.configure(configs).await;
            cluster.write_points_only_on_request().await;
            cluster.write(0..20).await;
            let mut transfer = cluster.writer(1);
            transfer.write(20).await;

            let meanwhile = async {
                cluster.world.sleep(5 * SECOND).await;
                cluster.write(21..22).await;
                cluster.writer(2).write(22).await;
                transfer.write(23).await;
                transfer.commit().await;
            };
            let (point, ()) = tokio::join!(cluster.requested_point(), meanwhile);

            let second = cluster.restored_exactly("b", &point).await;
            assert_eq!(second.read().await, Vec::from_iter(0..20));
            assert_eq!(second.offset(OffsetSpec::Latest).await, Some(22), "one record and its marker follow");
            assert_eq!(second.restore_warning().await, "");

            cluster.delete_topic().await;
            cluster.restore_topic(&TopicRestore { point: Some(point), ..newest() }).await;
            assert_eq!(cluster.read().await, Vec::from_iter(0..20));
        });
    }
}

#[test]
fn a_point_without_a_cut_says_so_and_has_the_markers_of_what_was_open() {
    with_backup(async |cluster| {
        cluster.set_default(PAUSE, "0").await;
        cluster.write_points_only_on_request().await;
        let mut transfer = cluster.writer(1);
        let mut other = cluster.writer(2);
        transfer.write(0).await;

        let meanwhile = async {
            cluster.world.sleep(5 * SECOND).await;
            other.write(1).await;
            transfer.commit().await;
            cluster.world.sleep(5 * SECOND).await;
            other.commit().await;
        };
        let (point, ()) = tokio::join!(cluster.requested_point(), meanwhile);

        let second = cluster.restored_exactly("b", &point).await;
        assert_eq!(second.read().await, [0, 1]);
        let warning = second.restore_warning().await;
        assert!(warning.contains("is not consistent") && warning.contains(PAUSE), "{warning}");
    });
}

#[test]
fn every_point_has_each_transfer_whole_and_with_its_offset() {
    with_backup(async |first| {
        let names = ["one", "two", "three"];
        first.create_on(CREDITS, 2).await;

        let mut applications = Vec::new();
        for name in names {
            applications.push(Transfers::start(first, name).await);
        }
        first.write_points_only_on_request().await;

        let mut points = Vec::new();
        for pin in ["b", "c", "d", "e", "f", "g"] {
            first.world.sleep(SECOND).await;
            // The cut is taken within this time after the request.
            let until = first.world.now() + SECOND * 2 / 5;
            let transfers = futures::future::join_all(applications.iter().map(async |application| {
                while first.world.now() < until {
                    application.transfer().await;
                }
            }));

            let (_, point) = tokio::join!(transfers, first.requested_point());
            points.push((pin, first.client.pin_recovery_point(&point, pin).await.unwrap()));
        }

        let mut earlier_count = 0;
        for (cluster_name, point) in points {
            let restored = first.restored_exactly(cluster_name, &point).await;
            assert_eq!(restored.restore_warning().await, "");

            let mut total_count = 0;
            for name in names {
                let offset = restored.committed(name).await;
                assert_eq!(restored.committed_count(TOPIC, name).await, offset, "the debits of {name}");
                assert_eq!(restored.committed_count(CREDITS, name).await, offset, "the credits of {name}");
                total_count += offset;
            }
            assert!(total_count > earlier_count, "no transfer was committed between two points");
            earlier_count = total_count;
            restored.destroy().await;
        }
    });
}

#[test]
fn commits_wait_neither_for_the_bucket_nor_for_a_coordinator_that_is_gone() {
    with_backup(async |cluster| {
        cluster.create_on(CREDITS, 2).await;
        let application = Transfers::start(cluster, "one").await;
        let timed_transfer = async || {
            let start = cluster.world.now();
            application.transfer().await;
            cluster.world.now().saturating_since(start)
        };

        cluster.bucket.set_mode(BucketMode::Hangs);
        for _ in 0..100 {
            assert!(timed_transfer().await < SECOND / 5);
            cluster.world.sleep(SECOND / 10).await;
        }

        // No step follows this one, and a broker's own limit holds whatever it is asked for.
        let pause = wire::CutBackupRequest { cut_id: 1, step: 1, pause_ms: 60_000 };
        for node in [1, 2] {
            let connection = cluster.client.broker(NodeId(node), client::Lane::Shared).await.unwrap();
            assert_eq!(connection.request_at(&pause, 0, SECOND).await.unwrap().error_code, 0);
        }
        let waited = timed_transfer().await;
        assert!((SECOND / 2..SECOND + SECOND / 5).contains(&waited), "{waited:?}");
    });
}

#[test]
fn a_point_is_not_consistent_while_a_partition_is_unavailable() {
    with_backup(async |cluster| {
        cluster.create_on(CREDITS, 2).await;
        assert_eq!(cluster.inconsistency().await, "");

        cluster.host(2).kill();
        cluster.world.sleep(30 * SECOND).await;
        assert!(cluster.inconsistency().await.contains("credits-0"));

        cluster.boot(2);
        cluster.until(async || cluster.inconsistency().await.is_empty()).await;
    });
}

#[test]
fn a_point_is_not_consistent_if_unread_records_are_deleted_before_its_upload() {
    with_backup(async |cluster| {
        cluster.write_points_only_on_request().await;
        cluster.write(0..10).await;
        cluster.commit("group", 3, "").await;
        let mut open = cluster.writer(1);
        open.write(10).await;

        let meanwhile = async {
            cluster.world.sleep(5 * SECOND).await;
            cluster.client.delete_records(&[(partition(), Some(Offset(8)))].into()).await;
            open.commit().await;
        };
        tokio::join!(cluster.requested_point(), meanwhile);
        assert!(cluster.status().await.backup.unwrap().inconsistency.contains("a group had not read"));
    });
}

/// The cleaner would remove the value at the cut, because of one that the restore leaves out.
#[test]
fn the_cleaner_stays_before_the_cut_until_it_is_saved() {
    with_backup(async |cluster| {
        cluster.configure(&COMPACTED).await;
        cluster.write_points_only_on_request().await;
        cluster.configure(&[("ottla.remote.upload.interval.ms", "100")]).await;
        cluster.put(0, Some(0)).await;

        // The cut is taken, and then the store keeps the point from asking the leader.
        let has_begun = Arc::new(tokio::sync::Notify::new());
        let notify = Arc::clone(&has_begun);
        cluster.bucket.watch(move |_, key, _| {
            if key.ends_with("metadata-0") {
                notify.notify_one();
            }
        });
        let meanwhile = async {
            has_begun.notified().await;
            cluster.bucket.set_link_speed(Some(10));
            for value in 1..100 {
                cluster.put(0, Some(value)).await;
            }
            cluster.world.sleep(20 * SECOND).await;
            cluster.bucket.set_link_speed(None);
        };
        let (point, ()) = tokio::join!(cluster.requested_point(), meanwhile);

        let second = cluster.restored_exactly("b", &point).await;
        assert_eq!(second.restore_warning().await, "");
        assert_eq!(second.table().await, [(0, 0)].into());
    });
}

/// The open transaction holds the point up, while the head of another topic drops what its manifest references.
#[test]
fn a_point_in_progress_keeps_the_objects_of_a_manifest_that_the_listing_lacks() {
    with_backup(async |cluster| {
        cluster.set_default("ottla.remote.upload.interval.ms", "3600000").await;
        cluster.create_on(CREDITS, 1).await;
        let earlier = cluster.requested_point().await;

        let credits = TopicPartition::new(CREDITS, PartitionIndex(0));
        let mut batch = BatchBuilder::new();
        batch.push(cluster.env.wall_clock(), None, Some(b"credit"), &[]);
        let written = cluster.client.produce_batches(&[(credits.clone(), batch.build())].into()).await;
        written.into_iter().for_each(|(_, it)| _ = it.unwrap());

        let mut writer = Writer { cluster, id: ProducerId(1), sequence: 0 };
        writer.write(0).await;
        cluster.bucket.omit_from_listings(|_, name| remote::ManifestName::parse(name).is_some());
        cluster.client.request_recovery_point().await.unwrap();
        cluster.world.sleep(5 * SECOND).await;

        let folder = remote::keys::partition(cluster.client.topic(CREDITS).await.unwrap().id, 0);
        let objects = || {
            let in_folder = |key: &&String| key.starts_with(&folder);
            cluster.bucket.with_objects(|objects| Vec::from_iter(objects.keys().filter(in_folder).cloned()))
        };
        let saved = objects();
        assert_eq!(saved.len(), 3, "a head, a manifest and the record: {saved:?}");

        let deleted = cluster.client.delete_records(&[(credits, None)].into()).await;
        deleted.into_iter().for_each(|(_, it)| _ = it.unwrap());
        cluster.world.sleep(60 * SECOND).await;
        assert_eq!(cluster.status().await.backup.unwrap().point, earlier, "the point has not waited");
        assert_eq!(objects(), saved);
    });
}

#[test]
fn the_last_upload_of_a_deleted_topic_ends_its_open_transactions_as_their_coordinator_does() {
    with_backup(async |cluster| {
        cluster.create_on(CREDITS, 2).await;
        let abandoned = Transfers::start(cluster, "abandoned").await;
        let committed = Transfers::start(cluster, "committed").await;
        let complete = Transfers::start(cluster, "complete").await;
        cluster.write_points_only_on_request().await;

        abandoned.begin_transfer().await;
        committed.begin_transfer().await;
        complete.transfer().await;
        cluster.delete_at_once(TOPIC).await;
        committed.commit().await;

        cluster.restore_topic(&newest()).await;
        for (key, count) in [("abandoned", 0), ("committed", 1), ("complete", 1)] {
            assert_eq!(cluster.committed_count(TOPIC, key).await, count, "{key}");
        }
    });
}
