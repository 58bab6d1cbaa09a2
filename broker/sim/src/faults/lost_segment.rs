//! The loss of a segment file on a stopped node, while other replicas have its records.

use std::path::{Path, PathBuf};

use model::Offset;
use records::BATCH_HEADER_SIZE_BYTES;
use sim_world::{Host, Rng, World};

use super::{POLL_INTERVAL, RECOVERY_LIMIT};
use crate::cluster::{Cluster, Member};
use crate::plan::Plan;

/// Removes a random sealed segment of `member`, if it has one, and waits until it is repaired or deleted.
pub(super) async fn lose_and_await_repair(
    world: &World,
    cluster: &Cluster,
    plan: &Plan,
    member: &Member,
    rng: &mut Rng,
) {
    let Member { id, host, .. } = member;
    let mut candidates: Vec<(String, PathBuf, Offset)> = Vec::new();
    for name in cluster.replicas_on(*id) {
        for dir in plan.log_dirs.iter().map(|log_dir| Path::new(log_dir).join(&name)) {
            candidates.extend(
                sealed_segments(host, &dir).into_iter().map(|base| (name.clone(), dir.clone(), base)),
            );
        }
    }
    if candidates.is_empty() {
        return;
    }

    let (name, dir, base) = rng.choose(&candidates);
    let path = |suffix: &str| dir.join(format!("{:020}.{suffix}", base.0));
    let suffixes: &[&str] = if rng.one_in(2) { &["log"] } else { &["log", "index", "timeindex", "txnindex"] };
    tracing::info!(
        node = id.0,
        partition = name,
        segment = base.0,
        ?suffixes,
        "removing the files of a segment"
    );
    for file in suffixes.iter().copied().map(path).filter(|file| host.file_contents(file).is_some()) {
        host.lose_file(&file);
    }

    let partitions = &cluster.checker().partitions;
    partitions.lock().lost_segment = Some((*id, name.clone(), *base));
    if let Err(reason) = cluster.in_sync(RECOVERY_LIMIT).await {
        panic!("not in sync {RECOVERY_LIMIT:?} after node {id} lost a segment: {reason}");
    }

    let deadline = world.now() + RECOVERY_LIMIT;
    let is_placeholder = |contents: Vec<u8>| (1..BATCH_HEADER_SIZE_BYTES).contains(&contents.len());
    while host.file_contents(&path("log")).is_some_and(is_placeholder) {
        assert!(
            world.now() < deadline,
            "not repaired: node {id} lacks {name}@{base} after {RECOVERY_LIMIT:?}"
        );
        world.sleep(POLL_INTERVAL).await;
    }
    partitions.lock().lost_segment = None;
}

/// The base offsets of the segments that are completely flushed.
fn sealed_segments(host: &Host, dir: &Path) -> Vec<Offset> {
    let list = host.file_contents(&dir.join("segment-list")).unwrap_or_default();
    let list = String::from_utf8_lossy(&list);

    let mut bases: Vec<Offset> =
        list.lines().filter_map(|line| line.strip_prefix("segment ")?.parse().ok()).map(Offset).collect();
    bases.pop();
    bases
}
