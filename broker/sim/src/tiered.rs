//! Runs with a bucket. Their topics keep only the last seconds on the disks, so the usual readers check remote reads.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use env::{BucketErrorKind, Env};
use node::{NodeConfig, RemoteConfig};
use remote::keys;
use sim_world::{BucketMode, Objects, SimBucket, World};

use crate::invariants::{InvariantChecker, bucket as heads};
use crate::plan::Plan;
use crate::workload::TRANSIENT_TOPIC_PREFIX;

/// How long a healthy cluster may take to upload everything and remove all orphans.
const SETTLE_LIMIT: Duration = Duration::from_secs(60);
/// The store's faults end this much earlier than the others, because brokers back off after them.
const RECOVERY_TIME: Duration = Duration::from_secs(6);

/// A bucket whose changes the checker sees.
pub(crate) fn bucket(world: &World, plan: &Plan, checker: &Arc<InvariantChecker>) -> SimBucket {
    let bucket = SimBucket::new(world);
    let checker = Arc::clone(checker);
    let allows_data_loss = plan.allows_data_loss;
    bucket.watch(move |objects, key, before| {
        checker.heads.lock().check_change(objects, key, before, allows_data_loss);
        checker.points.lock().check_change(objects, key);
    });
    bucket
}

/// Objects of a few KiB, and daily work every few seconds.
pub(crate) fn configure(world: &World, plan: &Plan, bucket: &SimBucket, config: &mut NodeConfig) {
    let draw = |range| world.random(|rng| rng.range(range));
    config.static_config.insert("ottla.remote.url".to_owned(), bucket.to_string());
    config.remote = Some(RemoteConfig {
        delete_delay: plan.delete_delay,
        memory_bytes: 16 << draw(10..17),
        object_bytes_max: 1 << draw(11..18),
        page_entry_count: draw(2..12) as usize,
        request_timeout: Duration::from_secs(1),
        check_interval: Duration::from_secs(5),
        sweep_interval: Duration::from_secs(draw(3..15)),
        ..RemoteConfig::new(Arc::new(bucket.clone()))
    });
}

pub(crate) fn topic_configs(world: &World) -> Vec<(&'static str, &'static str)> {
    let choose = |values: &[&'static str]| world.random(|rng| *rng.choose(values));
    let local_bytes = choose(&["0", "1", "3000"]);
    let mut configs = vec![
        ("remote.storage.enable", "true"),
        ("local.retention.bytes", local_bytes),
        ("local.retention.ms", choose(&["-2", "1000", "5000"])),
        ("ottla.remote.upload.interval.ms", choose(&["100", "1000", "4000"])),
    ];

    // As in Kafka, the active controller validates a topic against its own `log.retention.bytes`, and the plan sets that
    // of a dedicated controller to 1. Other topics keep the default, to show that this value never applies to their logs.
    if local_bytes == "3000" {
        configs.push(("retention.bytes", "-1"));
    }
    configs
}

/// Lets the store fail now and then, independently of the other faults.
pub(crate) fn start_faults(world: &World, bucket: &SimBucket, length: Duration) {
    use BucketMode::{Fails, Hangs, Unreliable};
    let world = world.clone();
    let bucket = bucket.clone();
    let env = world.host("bucket").boot();
    let end = world.now() + length.saturating_sub(RECOVERY_TIME);
    env.spawn("bucket-faults", async move {
        let pause = || {
            let drawn = world.random(|rng| rng.duration(Duration::from_secs(1)..Duration::from_secs(8)));
            world.sleep(drawn.min(end.saturating_since(world.now())))
        };
        while world.now() < end {
            let modes = [Unreliable, Unreliable, Unreliable, Hangs, Fails(BucketErrorKind::Unavailable)];
            bucket.set_mode(world.random(|rng| *rng.choose(&modes)));
            pause().await;
            bucket.set_mode(BucketMode::Healthy);
            pause().await;
        }
    });
}

/// Waits until an idle cluster has uploaded all its records, and has left no orphans.
pub(crate) async fn await_settled(
    world: &World,
    bucket: &SimBucket,
    plan: &Plan,
    checker: &InvariantChecker,
) {
    let deadline = world.now() + SETTLE_LIMIT;
    while let Some(reason) = bucket.with_objects(|objects| unsettled(objects, plan, checker)) {
        assert!(world.now() < deadline, "bucket: {reason}");
        world.sleep(Duration::from_secs(1)).await;
    }
}

fn unsettled(objects: &Objects, plan: &Plan, checker: &InvariantChecker) -> Option<String> {
    let mut named = BTreeSet::new();
    let mut folders = Vec::new();
    for (folder, bytes) in
        objects.iter().filter_map(|(key, bytes)| Some((key.strip_suffix(keys::HEAD)?, bytes)))
    {
        let head = heads::decode(bytes);
        // When a deleted topic goes depends on clocks that have jumped.
        if head.topic.starts_with(TRANSIENT_TOPIC_PREFIX) {
            continue;
        }

        folders.push(folder);
        let is_own = |partition: &model::TopicPartition| {
            partition.topic == head.topic && folder.ends_with(&format!("/{}/", partition.partition))
        };
        let committed = checker.partitions.lock().committed_count(is_own);

        if head.end().0 != committed && !plan.allows_data_loss {
            return Some(format!(
                "{} in {folder} ends at {}, and its log at {committed}",
                head.topic,
                head.end()
            ));
        }

        named.extend(heads::named_keys(objects, folder, &head));
        // After a truncation, a clock that has jumped decides when they go.
        named.extend(
            objects.keys().filter(|key| head.protected_until.0 >= 0 && key.starts_with(folder)).cloned(),
        );
    }

    folders.extend((!plan.has_backup).then_some(keys::TOPICS));
    let mut stored = objects
        .keys()
        .filter(|key| folders.iter().any(|it| key.starts_with(it)) && !key.ends_with(keys::HEAD));
    match stored.find(|key| !named.contains(*key) && checker.points.lock().naming(key).is_none()) {
        Some(orphan) => Some(format!("neither a head nor a point names {orphan}")),
        None => {
            (checker.heads.lock().early_deletion_count == 0).then(|| "no segment has left a disk".to_owned())
        }
    }
}
