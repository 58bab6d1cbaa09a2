//! Loses all disks at a random moment of the faults, and restores a new cluster from a random recovery point in the bucket of
//! that moment, under further faults. The run goes on in between, which shows the outcomes of the requests that were in doubt.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use image::{BackupKey, RestorePhase};
use model::{Offset, PartitionIndex, TopicPartition};
use node::RestoreConfig;
use parking_lot::Mutex;
use remote::{PointChoice, PointCut, PointTopic, continued, keys};
use sim_world::{BucketMode, Objects, World};

use crate::agreement::Agreement;
use crate::cluster::{Cluster, POLL_INTERVAL, SYNC_LIMIT};
use crate::invariants::bucket as heads;
use crate::invariants::points::{complete_points, read_manifest, read_point};
use crate::run::GROUP;
use crate::workload::{Original, Promise, WorkloadContext};
use crate::{History, Plan};

/// How long a restore may take after its last fault.
const RESTORE_LIMIT: Duration = Duration::from_secs(120);
const FAULT_COUNT_MAX: u64 = 8;

/// What is left after the disaster, once that has happened.
#[derive(Clone, Default)]
pub(crate) struct Disaster(Arc<Mutex<Option<Remains>>>);

struct Remains {
    objects: Objects,
    /// The point to restore.
    point: String,
    promise: Promise,
}

impl Disaster {
    pub(crate) fn schedule(world: &World, cluster: &Cluster, history: &History, length: Duration) -> Self {
        let disaster = Self::default();
        let remains = Arc::clone(&disaster.0);

        let striking = strike(world.clone(), cluster.clone(), history.clone(), length);
        world.host("bucket").boot().spawn("disaster", async move {
            let left = striking.await;
            *remains.lock() = Some(left);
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
        let Remains { objects, point, mut promise } =
            self.0.lock().take().expect("backup: a healthy cluster wrote no recovery point");
        for member in stopped.members() {
            member.host.lose_power();
            member.host.lose_dirs(Path::new("/"), |_| true);
        }

        let (plan, takes_over) = world.random(|rng| (plan.restored(rng), rng.one_in(2)));
        let is_exact = read_point(&objects, &point).0.is_immutable() && world.random(|rng| rng.one_in(2));
        tracing::info!(?plan, takes_over, is_exact, point, "restoring");

        let config = RestoreConfig {
            takes_over,
            is_exact,
            broker_count: plan.brokers().count(),
            ..RestoreConfig::new(PointChoice::Named(point.clone()))
        };

        let history = History::new();
        let agreement = Agreement::new(&plan);
        let cluster =
            Cluster::start(world, &plan, &history, &agreement, Some((&objects, config.clone()))).await;
        let bucket = cluster.bucket.clone().expect("a restore has a bucket");
        let phase = || cluster.checker().partitions.lock().image().restore_phase();
        bucket.set_mode(BucketMode::Unreliable);

        for _ in 0..world.random(|rng| rng.below(FAULT_COUNT_MAX)) {
            world.sleep(world.random(|rng| rng.duration(Duration::ZERO..Duration::from_secs(8)))).await;
            let host = &world.random(|rng| rng.choose(cluster.members())).host;
            // Afterwards the usual limits of durability apply.
            if phase() < Some(RestorePhase::Complete) && world.random(|rng| rng.one_in(2)) {
                host.lose_power()
            } else {
                host.kill()
            }
        }

        bucket.set_mode(BucketMode::Healthy);
        let context = WorkloadContext::new(world.host("clients").boot(), history, agreement, &plan, None);
        let deadline = world.now() + RESTORE_LIMIT;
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
        add_saved_offsets(&mut promise, &objects, &point, &config);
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

/// Notes what each point promises until the disaster. In half of the runs that comes at the end of a point, when the bucket
/// has least to spare, and that point is restored. In the others it is any point that is kept.
async fn strike(world: World, cluster: Cluster, history: History, length: Duration) -> Remains {
    let due_at = world.now() + world.random(|rng| rng.duration(length / 8..length));
    let awaits_point = world.random(|rng| rng.one_in(2));

    let bucket = cluster.bucket.clone().expect("a backup has a bucket");
    let kept = || bucket.with_objects(|objects| complete_points(objects));
    let started =
        || cluster.checker().partitions.lock().image().backup_value::<String>(BackupKey::StartedPoint);

    let mut promises = BTreeMap::new();
    loop {
        let ends = cluster.checker().partitions.lock().committed();
        let promise = Promise { ends, commits: history.known_commits(GROUP), ..Promise::default() };
        let started_before = started();
        let kept_before = if world.now() >= due_at { Some(kept()) } else { None };

        world.sleep(POLL_INTERVAL / 2).await;
        if started() != started_before {
            promises.extend(started().map(|name| (name, promise)));
        }
        let Some(kept_before) = kept_before else { continue };

        let mut candidates = kept();
        candidates
            .retain(|name| promises.contains_key(name) && !(awaits_point && kept_before.contains(name)));
        if !candidates.is_empty() {
            let point = world.random(|rng| rng.choose(&candidates).clone());
            let promise = promises.remove(&point).expect("a candidate has a promise");
            return Remains { objects: bucket.with_objects(|objects| objects.clone()), point, promise };
        }
    }
}

/// Adds where each restored partition starts and ends, and takes back what the point says that it lacks.
fn add_saved_offsets(promise: &mut Promise, objects: &Objects, name: &str, config: &RestoreConfig) {
    let (point, topics) = read_point(objects, name);
    let cut = objects
        .get(&keys::point_cut(name))
        .map(|bytes| PointCut::decode(name, bytes).expect("a cut is intact"));
    let cut = cut.unwrap_or_default();
    if point.details.is_some_and(|details| !details.lacking_offsets_partitions.is_empty()) {
        promise.commits.clear();
    }

    for topic in &topics {
        for (index, saved) in topic.partitions.iter().enumerate() {
            let partition = TopicPartition::new(&*topic.name, PartitionIndex(index as i32));
            if saved.is_lacking() {
                promise.lacks_partitions = true;
                promise.ends.insert(partition.clone(), saved.end);
                promise
                    .commits
                    .entry(partition.clone())
                    .and_modify(|offset| *offset = saved.end.min(*offset));
            }

            if let Some(log) = saved.saved().filter(|log| log.manifest.is_some()) {
                promise.starts.insert(partition.clone(), log.start);
            }

            let end = if config.is_exact && saved.saved().is_some() {
                cut.end((topic.id, index as i32), saved)
            } else {
                continued_end(objects, topic, index, point.generation)
            };
            promise.uploaded.insert(partition, end);
        }
    }
    promise.is_exact = config.is_exact;
}

/// The offset after the point's records, and after the later ones that the restore includes.
fn continued_end(objects: &Objects, topic: &PointTopic, index: usize, generation: u32) -> Offset {
    let saved = &topic.partitions[index];
    let folder = keys::partition(topic.id, index as i32);
    let Some(live) = objects.get(&keys::head(&folder)).map(heads::decode) else { return saved.end };
    let Some((_, manifest)) = read_manifest(objects, topic, index) else { return live.end() };

    let mut later = heads::data_entries(objects, &folder, &live);
    later.retain(|object| object.end >= saved.end);
    continued(&manifest, &live, &later, generation).end()
}
