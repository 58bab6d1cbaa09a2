//! What a dead-letter queue gets, and what happens to records while it cannot be written.

use client::{ConfigResource, MirrorChange, MirrorMark};
use model::{TimestampMs, Uuid};
use ottla_node::DeadLetterMetrics;
use records::{BatchBuilder, Compression, Record};

use super::worker::*;
use super::*;

/// Runs `test` on one broker with little memory, whose topic has a compressed batch with values of these sizes.
fn with_records(sizes: &[usize], test: impl AsyncFnOnce(&World, &Worker, &DeadLetterMetrics)) {
    with_memory(POOL_BYTES, sizes, test);
}

fn with_memory(
    pool_bytes: usize,
    sizes: &[usize],
    test: impl AsyncFnOnce(&World, &Worker, &DeadLetterMetrics),
) {
    let world = World::new(1);
    let host = world.host(HOST);
    let mut config = config();
    config.memory.share_group_bytes = pool_bytes;

    world.block_on(async {
        format(&host).await;
        let node = Node::start(host.boot(), config).await.unwrap();
        let client = client_of(&world);
        create_flushed_topic(&client).await;

        let mut batch = BatchBuilder::new().compression(Compression::Lz4, None);
        for size in sizes {
            batch.push(TimestampMs(1), Some(b"key"), Some(&vec![0; *size]), &[]);
        }
        for (_, written) in client.produce_batches(&[(first_partition(TOPIC), batch.build())].into()).await {
            written.unwrap();
        }

        test(&world, &Worker::start(&client).await, &node.metrics().dead_letters).await;
    });
}

fn header_values(letter: &Record) -> String {
    let values = letter.headers.iter().map(|it| str::from_utf8(it.value.as_ref().unwrap()).unwrap());
    Vec::from_iter(values).join(" ")
}

#[test]
fn rejected_and_exhausted_records_arrive_with_their_cause() {
    with_records(&[1, 2, 3], async |_, worker, metrics| {
        worker.create_queue(1, &[]).await;
        worker.acknowledge(&[ACCEPT, REJECT]).await;
        assert_eq!(worker.settled_start().await, 2);

        worker.set(ConfigResource::group(GROUP), COPY_KEY, "false").await.unwrap();
        for _ in 0..5 {
            worker.acknowledge(&[RELEASE]).await;
        }
        assert_eq!(worker.settled_start().await, 3);

        let expected = [
            "numbers 0 1 workers 1 Offset rejected by client.",
            "numbers 0 2 workers 5 Offset delivery count exceeded the threshold.",
        ];
        assert_eq!(Vec::from_iter(worker.dead_letters().await.iter().map(header_values)), expected);
        assert_eq!(worker.copied_sizes().await, [Some(2), None]);
        assert_eq!((metrics.written.get(), metrics.uncopied.get()), (2, 0));
    });
}

#[test]
fn batches_are_split_and_deleted_or_oversized_records_keep_their_headers() {
    with_records(&[1, 6000, 6001, 20_000, 2], async |_, worker, metrics| {
        worker.acknowledge(&[REJECT; 5]).await;
        worker.0.delete_records(&[(first_partition(TOPIC), Some(Offset(1)))].into()).await;
        worker.create_queue(1, &[("max.message.bytes", "10000")]).await;

        assert_eq!(worker.settled_start().await, 5);
        assert_eq!(worker.copied_sizes().await, [None, Some(6000), Some(6001), None, Some(2)]);
        assert_eq!(metrics.uncopied.get(), 2);
    });
}

#[test]
fn a_record_waits_and_is_reported_until_its_queue_is_usable() {
    with_records(&[1, 2], async |world, worker, metrics| {
        let state = async || (worker.settled_start().await, metrics.blocked_partitions.get());
        let set_prefix = async |prefix| {
            worker
                .set(ConfigResource::broker(None), "errors.deadletterqueue.topic.name.prefix", prefix)
                .await
                .unwrap();
        };
        let set_link = async |from: &str, to: &str| {
            let [expected, mark] =
                [from, to].map(|link| MirrorMark { link: link.to_owned(), info: String::new() });
            let change = MirrorChange {
                name: QUEUE.to_owned(),
                id: Uuid::ZERO,
                expected,
                mark,
                partition_count: None,
            };
            worker.0.alter_mirror_topics(&[change]).await.remove(0).1.unwrap();
        };

        worker.acknowledge(&[REJECT]).await;
        worker.acknowledge(&[ACCEPT]).await;
        world.sleep(Duration::from_secs(120)).await;
        assert_eq!(state().await, (0, 1), "no topic, and no member for long");

        worker.create_queue(1, &[(ENABLE_KEY, "false")]).await;
        assert_eq!(state().await, (0, 1), "not enabled");

        set_prefix("dead.").await;
        worker.set(ConfigResource::topic(QUEUE), ENABLE_KEY, "true").await.unwrap();
        assert_eq!(state().await, (0, 1), "another prefix");

        set_link("", "link").await;
        set_prefix("").await;
        assert_eq!(state().await, (0, 1), "a mirror topic");

        set_link("link", "").await;
        assert_eq!(state().await, (2, 0));
        assert_eq!(worker.copied_sizes().await, [Some(1)]);
    });
}

#[test]
fn a_reset_or_switching_the_queue_off_unblocks_the_group() {
    with_records(&[1, 2], async |_, worker, metrics| {
        worker.acknowledge(&[REJECT]).await;
        worker.reset(1).await;
        assert_eq!(worker.settled_start().await, 1);
        assert_eq!(metrics.blocked_partitions.get(), 0);

        worker.acknowledge(&[REJECT]).await;
        worker.set(ConfigResource::group(GROUP), TOPIC_KEY, "").await.unwrap();
        assert_eq!(worker.settled_start().await, 2);
        assert_eq!(metrics.discarded.get(), 1);
    });
}

#[test]
fn the_topic_is_created_on_request_and_gets_nothing_at_level_1() {
    with_records(&[1, 2], async |world, worker, _| {
        let key = "errors.deadletterqueue.auto.create.topics.enable";
        worker.set(ConfigResource::broker(None), key, "true").await.unwrap();
        worker.acknowledge(&[REJECT]).await;
        assert_eq!(worker.settled_start().await, 1);

        set_level(world, 1, UpgradeType::SafeDowngrade).await;
        worker.acknowledge(&[REJECT]).await;
        assert_eq!(worker.settled_start().await, 2);
        assert_eq!(worker.copied_sizes().await, [Some(1)]);
    });
}

#[test]
fn a_record_waits_while_a_topic_policy_refuses_its_queue() {
    with_records(&[1], async |world, worker, metrics| {
        let set_default =
            async |key, value| worker.set(ConfigResource::broker(None), key, value).await.unwrap();
        let policies = r#"{"version": 1, "policies": [{"name": "full", "totals": {"topics": 1}}]}"#;
        set_default(security::topic_policy::CONFIG_KEY, policies).await;
        set_default("errors.deadletterqueue.auto.create.topics.enable", "true").await;

        worker.acknowledge(&[REJECT]).await;
        world.sleep(std::time::Duration::from_secs(10)).await;
        assert_eq!(worker.settled_start().await, 0);
        assert_eq!(metrics.blocked_partitions.get(), 1);

        set_default(security::topic_policy::CONFIG_KEY, r#"{"version":1,"policies":[]}"#).await;
        assert_eq!(worker.settled_start().await, 1);
    });
}

#[test]
fn a_group_that_reads_its_own_queue_writes_no_letter_again() {
    with_records(&[1], async |_, worker, metrics| {
        worker.create_queue(1, &[]).await;
        worker.acknowledge(&[REJECT]).await;
        worker.reset_in(GROUP, QUEUE, 0).await;

        worker.acknowledge_in(GROUP, QUEUE, &[REJECT]).await;
        assert_eq!(worker.settled_start_in(GROUP, QUEUE).await, 1);
        assert_eq!(worker.copied_sizes().await, [Some(1)]);
        assert_eq!((metrics.written.get(), metrics.looped.get()), (1, 1));
    });
}

#[test]
fn a_letter_passes_through_a_circle_of_queues_once() {
    for copies in ["true", "false"] {
        with_memory(4 * POOL_BYTES, &[1], async |_, worker, metrics| {
            let circle = [("b", QUEUE, "dlq.b"), ("c", "dlq.b", "dlq.c"), ("d", "dlq.c", QUEUE)];
            for (group, _, queue) in circle {
                worker.create_named_queue(queue, 1, &[]).await;
                worker.set(ConfigResource::group(group), TOPIC_KEY, queue).await.unwrap();
                worker.set(ConfigResource::group(group), COPY_KEY, copies).await.unwrap();
            }

            worker.acknowledge(&[REJECT]).await;
            for (group, source, _) in circle {
                worker.reset_in(group, source, 0).await;
                worker.acknowledge_in(group, source, &[REJECT]).await;
                assert_eq!(worker.settled_start_in(group, source).await, 1);
            }
            assert_eq!((metrics.written.get(), metrics.looped.get()), (3, 1));

            // A record that begins elsewhere in the circle has not been in the first queue yet.
            let mut batch = BatchBuilder::new();
            batch.push(TimestampMs(1), None, Some(b"late"), &[]);
            let produced =
                worker.0.produce_batches(&[(first_partition("dlq.b"), batch.build())].into()).await;
            assert!(produced.into_iter().all(|(_, written)| written.is_ok()));
            for (group, source, _) in &circle[1..] {
                worker.acknowledge_in(group, source, &[REJECT]).await;
                assert_eq!(worker.settled_start_in(group, source).await, 2);
            }

            let letters = worker.dead_letters().await;
            assert_eq!(letters.len(), 2);
            assert_eq!(header_values(&letters[1]), "dlq.c 0 1 d 1 Offset rejected by client. dlq.b");
            assert_eq!(letters[1].value.is_some(), copies == "true");
        });
    }
}
