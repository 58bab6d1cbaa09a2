//! Loses all disks at a random moment of the faults, and restores a new cluster from the bucket of that moment, under further
//! faults. The run goes on in between, which shows the outcomes of the requests that were in doubt.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use image::{BackupKey, RestorePhase};
use model::{PartitionIndex, TopicPartition};
use node::RestoreConfig;
use parking_lot::Mutex;
use remote::{PointChoice, keys};

use crate::agreement::Agreement;
use crate::cluster::{Cluster, POLL_INTERVAL, SYNC_LIMIT};
use crate::invariants::bucket as heads;
use crate::run::GROUP;
use crate::workload::{Original, Promise, WorkloadContext};
use crate::{BucketMode, History, Objects, Plan, World};

/// How long a restore may take after its last fault.
const RESTORE_LIMIT: Duration = Duration::from_secs(120);
const FAULT_COUNT_MAX: u64 = 8;

/// The bucket at the disaster, and what its newest recovery point promises.
#[derive(Clone, Default)]
pub(crate) struct Disaster(Arc<Mutex<Option<(Objects, Promise)>>>);

fn newest_point(objects: &Objects) -> Option<String> {
    let points =
        objects.range(keys::POINTS.to_owned()..).map_while(|(key, _)| key.strip_prefix(keys::POINTS));
    points.filter_map(|key| key.strip_suffix("/complete")).last().map(str::to_owned)
}

impl Disaster {
    /// In half of the runs it waits for the end of a point, when the bucket has least to spare.
    pub(crate) fn schedule(world: &World, cluster: &Cluster, history: &History, length: Duration) -> Self {
        let (disaster, world, cluster, history) =
            (Self::default(), world.clone(), cluster.clone(), history.clone());
        let (due_at, awaits_point) = (
            world.now() + world.random(|rng| rng.duration(length / 8..length)),
            world.random(|rng| rng.one_in(2)),
        );
        let (this, bucket) = (disaster.clone(), cluster.bucket.clone().expect("a backup has a bucket"));
        world.host("bucket").boot().spawn("disaster", async move {
            let started = || {
                cluster.checker().partitions.lock().image().backup_value::<String>(BackupKey::StartedPoint)
            };
            let mut promises = BTreeMap::new();
            loop {
                let (ends, before) = (
                    cluster.checker().partitions.lock().committed(),
                    bucket.with_objects(|it| newest_point(it)),
                );
                let (promise, was_started) = (
                    Promise { ends, commits: history.known_commits(GROUP), ..Promise::default() },
                    started(),
                );
                world.sleep(POLL_INTERVAL / 2).await;
                promises.extend(
                    started().filter(|name| Some(name) != was_started.as_ref()).map(|name| (name, promise)),
                );
                let newest = bucket.with_objects(|it| newest_point(it));
                if world.now() >= due_at
                    && (!awaits_point || newest != before)
                    && let Some(promise) = newest.and_then(|name| promises.remove(&name))
                {
                    *this.0.lock() = Some((bucket.with_objects(|objects| objects.clone()), promise));
                    return;
                }
            }
        });
        disaster
    }

    /// Replaces the stopped cluster. Without the `original`, because records may be lost, the restore must only end.
    pub(crate) async fn restore(
        &self,
        world: &World,
        stopped: &Cluster,
        plan: &Plan,
        original: Option<Original>,
    ) {
        let (objects, mut promise) =
            self.0.lock().take().expect("backup: a healthy cluster wrote no recovery point");
        for member in stopped.members() {
            member.host.lose_power();
            member.host.lose_dirs(Path::new("/"), |_| true);
        }
        let (plan, takes_over) = world.random(|rng| (plan.restored(rng), rng.one_in(2)));
        tracing::info!(?plan, takes_over, point = newest_point(&objects), "restoring");
        let config = RestoreConfig {
            takes_over,
            broker_count: plan.brokers().count(),
            ..RestoreConfig::new(PointChoice::Latest)
        };
        let (history, agreement) = (History::new(), Agreement::new(&plan));
        let cluster = Cluster::start(world, &plan, &history, &agreement, Some((&objects, config))).await;
        let (bucket, phase) = (cluster.bucket.clone().expect("a restore has a bucket"), || {
            cluster.checker().partitions.lock().image().restore_phase()
        });
        bucket.set_mode(BucketMode::Unreliable);
        for _ in 0..world.random(|rng| rng.below(FAULT_COUNT_MAX)) {
            world.sleep(world.random(|rng| rng.duration(Duration::ZERO..Duration::from_secs(8)))).await;
            let host = &world.random(|rng| rng.choose(cluster.members())).host;
            // Afterwards the usual limits of durability apply.
            match phase() < Some(RestorePhase::Complete) && world.random(|rng| rng.one_in(2)) {
                true => host.lose_power(),
                false => host.kill(),
            }
        }
        bucket.set_mode(BucketMode::Healthy);
        let (context, deadline) = (
            WorkloadContext::new(world.host("clients").boot(), history, agreement, &plan, None),
            world.now() + RESTORE_LIMIT,
        );
        while phase() != Some(RestorePhase::Complete) {
            if world.now() > deadline {
                let states =
                    context.client().describe_remote_storage_of_all(client::RemoteSelection::None).await;
                panic!("restore: it does not end: {states:?}");
            }
            world.sleep(POLL_INTERVAL).await;
        }
        cluster
            .in_sync(3 * SYNC_LIMIT)
            .await
            .unwrap_or_else(|reason| panic!("restore: not in sync: {reason}"));
        for (key, head) in objects
            .iter()
            .filter(|(key, _)| key.ends_with(keys::HEAD))
            .map(|(key, it)| (key, heads::decode(it)))
        {
            let index =
                key.rsplit('/').nth(1).and_then(|index| index.parse().ok()).expect("a partition's folder");
            promise.uploaded.insert(TopicPartition::new(&*head.topic, PartitionIndex(index)), head.end());
        }
        if let Some(original) = original {
            original.check_restored(&context, &promise).await;
        }
        assert!(
            takes_over || bucket.with_objects(|now| *now == objects),
            "restore: a drill has changed the bucket"
        );
        cluster.stop().await;
    }
}
