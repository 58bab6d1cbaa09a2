//! Topic policies under random admin requests and controller failovers.
//!
//! The metadata log is replayed at the end, so that every committed image is checked. The checker has its own arithmetic,
//! and shares no code with the policies.

use std::cell::Cell;
use std::collections::BTreeMap;

use client::{ClientError, ConfigResource, NewPartitions};
use image::MetadataImage;
use records::{Batches, DECOMPRESSED_BYTES_MAX, RecordIter};
use security::topic_policy::CONFIG_KEY;
use wire::MetadataRecord;

use super::*;

const POLICIES: &str = r#"{"version": 1, "policies": [
    {"name": "all", "partitions": {"max": 4}, "replicas": {"min": 2}, "totals": {"topics": 5, "partitions": 14},
     "config": [{"name": "retention.ms", "max": 1000}]},
    {"name": "kept", "prefixes": ["kept"], "allowDeletion": false}]}"#;
const TOPICS: [&str; 9] = ["kept", "a", "b", "c", "d", "e", "f", "g", "h"];
const DEFAULT_RETENTION_MS: i64 = 604_800_000;
const CLIENT_COUNT: usize = 4;
const FAILOVER_COUNT: i32 = 4;

/// Goal: no committed image has a violation that is new or larger than in the image before.
#[test]
fn no_violation_grows_during_failovers() {
    for seed in 0..3 {
        let (world, hosts) = new_world(seed, 900);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            // This topic violates every rule from the start.
            create(&client, "kept", 1).await;
            let policies = [(CONFIG_KEY.to_owned(), Some(POLICIES.to_owned()))].into();
            client.set_configs(ConfigResource::broker(None), &policies).await.unwrap();

            // A client retries a request for a missing topic until its deadline.
            let impatient = ClientConfig { deadline: Duration::from_millis(300), ..client.config().clone() };
            let impatient = Client::new(client.env().clone(), impatient).unwrap();

            let is_over = Cell::new(false);
            let refused_count = Cell::new(0);
            let clients = (0..CLIENT_COUNT).map(async |_| {
                while !is_over.get() {
                    let error = random_request(&world, &impatient).await.err();
                    if error.and_then(|error| error.code()) == Some(ErrorCode::PolicyViolation) {
                        refused_count.set(refused_count.get() + 1);
                    }
                    world.sleep(Duration::from_millis(world.random(|rng| rng.below(40)))).await;
                }
            });
            let failovers = async {
                for _ in 0..FAILOVER_COUNT {
                    fail_over(&world, &hosts, &client).await;
                }
                is_over.set(true);
            };
            futures::join!(futures::future::join_all(clients), failovers);

            world.sleep(Duration::from_secs(10)).await;
            let quorum = client.describe_quorum().await.unwrap();
            assert!(quorum.leader_epoch.0 > FAILOVER_COUNT, "seed {seed}: {quorum:?}");

            let images = images_with_policies(&hosts[quorum.leader.0 as usize - 1]).await;
            for pair in images.windows(2) {
                check_change(seed, &pair[0], &pair[1]);
            }

            assert!(images.len() > 100, "seed {seed}: only {} changes", images.len());
            assert!(refused_count.get() > 50, "seed {seed}: only {} refusals", refused_count.get());
        });
    }
}

/// Replaces the active controller. An isolated one goes on deciding for a while, and loses those records.
async fn fail_over(world: &World, hosts: &[Host; 3], client: &Client<SimEnv>) {
    let outage = Duration::from_secs(8);
    let active = client.describe_quorum().await.unwrap().leader.0;

    if world.random(|rng| rng.one_in(2)) {
        isolate(world, active);
        world.sleep(outage).await;
        world.heal();
    } else {
        let host = &hosts[active as usize - 1];
        host.kill();
        world.sleep(outage).await;
        start(host, active);
    }
    world.sleep(outage).await;
}

async fn random_request(world: &World, client: &Client<SimEnv>) -> Result<(), ClientError> {
    let number = |range: Range<u64>| world.random(|rng| rng.range(range)) as i32;
    let topic = || world.random(|rng| *rng.choose(&TOPICS)).to_owned();
    let retention =
        || world.random(|rng| *rng.choose(&["1", "500", "1000", "1001", "2000", "-1"])).to_owned();

    match number(0..6) {
        0 | 1 => {
            let topics = BTreeSet::from([topic(), topic(), topic()]).into_iter().map(|name| CreateTopic {
                name,
                partition_count: Some(number(1..6)),
                replication_factor: Some(number(1..4) as i16),
                configs: [("retention.ms".to_owned(), retention())].into(),
                ..CreateTopic::default()
            });
            client
                .create_topics(&Vec::from_iter(topics), /* validate_only */ false)
                .await
                .remove(0)
                .1
                .map(drop)
        }
        2 => {
            let growth = NewPartitions { topic: topic(), count: number(2..9), assignments: None };
            client.create_partitions(&[growth], /* validate_only */ false).await.remove(0).1
        }
        3 => {
            let value = (number(0..4) > 0).then(retention);
            client
                .set_configs(ConfigResource::topic(topic()), &[("retention.ms".to_owned(), value)].into())
                .await
        }
        4 => {
            let first = number(0..3);
            let replicas = (0..number(1..4)).map(|step| NodeId((first + step) % 3 + 1)).collect();
            let targets = [(TopicPartition::new(topic(), PartitionIndex(0)), Some(replicas))].into();
            client.alter_partition_reassignments(&targets, /* may_change_factor */ true).await.remove(0).1
        }
        _ => client.delete_topics(&[topic()]).await.remove(0).1,
    }
}

/// Stops the host, and returns the image after each batch of its metadata log, from the one that stored the policies.
async fn images_with_policies(host: &Host) -> Vec<MetadataImage> {
    host.kill();
    let path = Path::new(DIR).join("__cluster_metadata-0/00000000000000000000.log");
    let log = host.boot().disk().read(&path).await.unwrap();

    let mut image = MetadataImage::default();
    let mut images = Vec::new();
    for batch in Batches::new(&log).map(Result::unwrap).filter(|batch| !batch.header.attributes.is_control())
    {
        for record in RecordIter::new(&log.slice_ref(batch.bytes), DECOMPRESSED_BYTES_MAX).unwrap() {
            image.apply(&MetadataRecord::decode(record.unwrap().value.unwrap()).unwrap());
        }
        if ::controller::has_topic_policies(&image) && images.last() != Some(&image) {
            images.push(image.clone());
        }
    }
    images
}

fn check_change(seed: u64, before: &MetadataImage, after: &MetadataImage) {
    assert!(after.topic("kept").is_some(), "seed {seed}: the protected topic was deleted");

    let earlier = excesses(before);
    for (what, excess) in excesses(after) {
        let allowed = earlier.get(&what).copied().unwrap_or(0).max(0);
        assert!(excess <= allowed, "seed {seed}: {what} missed its limit by {allowed}, and now by {excess}");
    }
}

/// By how much each value misses its limit in [`POLICIES`].
fn excesses(image: &MetadataImage) -> BTreeMap<String, i64> {
    let mut excesses = BTreeMap::from([
        ("the total of topics".to_owned(), image.topics.by_id.len() as i64 - 5),
        ("the total of partitions".to_owned(), image.topics.partitions().count() as i64 - 14),
    ]);

    for topic in image.topics.by_id.values() {
        let name = &*topic.name;
        excesses.insert(format!("the partition count of {name}"), topic.partitions.len() as i64 - 4);

        for (index, partition) in &topic.partitions {
            let target_count = partition.replicas.len() - partition.removing_replicas.len();
            excesses.insert(format!("the replica count of {name}-{index}"), 2 - target_count as i64);
        }

        let retention_ms = match image.config(&image::ConfigResource::topic(name)).get("retention.ms") {
            None => DEFAULT_RETENTION_MS,
            Some(value) if value == "-1" => i64::MAX,
            Some(value) => value.parse().unwrap(),
        };
        excesses.insert(format!("the retention of {name}"), retention_ms - 1000);
    }
    excesses
}
