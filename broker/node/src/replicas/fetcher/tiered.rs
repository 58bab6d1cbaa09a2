//! After `OFFSET_MOVED_TO_TIERED_STORAGE`, a follower restarts its log where the uploaded records end.
//!
//! A task reads the bucket while the partition backs off, so that a slow store does not hold up the fetcher's other
//! partitions. The log changes only at a later response with the same error.

use std::sync::Arc;

use env::Env;
use storage::{LogAccess, RemoteHistory};
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::FetcherManager;
use super::epochs::list_offset;
use crate::context::spawn_detached;
use crate::replicas::LATEST_TIERED;
use crate::replicas::partition::{FollowedLeader, Partition};
use crate::replicas::truncation::Truncation;

pub(super) async fn skip_uploaded<E: Env>(
    manager: &FetcherManager<E>,
    connection: &client::Connection<E>,
    partition: &Arc<Partition<E>>,
    following: FollowedLeader,
) -> Result<(), String> {
    const WAITING: &str = "waiting for the state at the end of the uploaded records";
    let end = partition.with(|log| log.log_end_offset());
    match take_history(partition, following) {
        Ok(history) if history.offsets.end > end => {
            return restart(manager, partition, following, history).await;
        }
        Err(TryRecvError::Empty) => return Err(WAITING.to_owned()),
        _ => {}
    }

    let remote = manager.remote.clone().ok_or("the topic is tiered, and this broker has no bucket")?;
    let listed = list_offset(&manager.node, connection, partition, following, LATEST_TIERED).await;
    let (last, epoch) = listed.map_err(|error| error.to_string())?;
    let (sender, receiver) = oneshot::channel();
    let partition = Arc::clone(partition);
    *partition.tiered().history.lock() = Some((following, receiver));
    manager.node.spawn("remote-history", async move {
        match remote.history_through(&partition, last, epoch).await {
            Ok(history) => drop(sender.send(history)),
            Err(error) => {
                let attempts = partition.stalled_fetch_count.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
                if attempts >= 4 && attempts.is_power_of_two() {
                    tracing::warn!(partition = %partition.topic_partition, %error, attempts, "failed to start a replica from the bucket; retrying");
                }
            }
        }
    });
    Err(WAITING.to_owned())
}

fn take_history<E: Env>(
    partition: &Partition<E>,
    following: FollowedLeader,
) -> Result<RemoteHistory, TryRecvError> {
    let mut download = partition.tiered().history.lock();
    download.as_mut().filter(|(known, _)| *known == following).ok_or(TryRecvError::Closed)?.1.try_recv()
}

async fn restart<E: Env>(
    manager: &FetcherManager<E>,
    partition: &Arc<Partition<E>>,
    following: FollowedLeader,
    history: RemoteHistory,
) -> Result<(), String> {
    // Its metadata may be behind the leader's.
    partition.with(|log| log.config().tiering).ok_or("the topic is not tiered on this broker")?;
    let Some(truncation) = Truncation::begin_as_follower(partition, following) else { return Ok(()) };
    tracing::info!(partition = %partition.topic_partition, leader = following.leader.0, offset = history.offsets.end.0,
        "starting the replica after the records that are in the bucket");

    let own = Arc::clone(partition);
    let restart = async move { storage::restart_after(&*own, history, || own.follows(following)).await };
    let restarted = spawn_detached(&manager.node.env, "truncate", restart).await;
    manager.truncations.checkpoint(vec![truncation]).await;
    restarted.map_err(|error| {
        manager.logs.failures.log_failed(&partition.topic_partition, &error);
        error.to_string()
    })
}
