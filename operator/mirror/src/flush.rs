//! Stores the progress of a worker's partitions.

use client::ClientError;
use env::Env;
use model::TopicPartition;

use crate::link::Session;
use crate::link::caches::Copied;
use crate::mm2;
use crate::partition::Progress;
use crate::route::Route;
use crate::store::{Pair, Store};

/// The record that stores a partition's progress.
pub(crate) fn progress_record<E: Env>(
    session: &Session<'_, E>,
    route: &Route,
    partition: &TopicPartition,
    progress: &Progress,
) -> Pair {
    let key = Progress::key(&route.copy_id, partition.partition.0);
    if session.link.keeps_offsets() {
        // Where offsets are kept, a former owner may still append. So the version is the leader
        // epoch, and not the writer's claim: whichever worker has seen the latest epoch has the
        // valid progress.
        let epoch = progress.epochs.last().map_or(-1, |(epoch, _)| i64::from(*epoch));
        Store::<E>::versioned(key, (epoch, progress.next), progress)
    } else {
        session.store.record(key, progress)
    }
}

/// Stores the progress of the partitions that have changed, and publishes it in MirrorMaker 2's topics.
pub(crate) async fn flush<E: Env>(session: &Session<'_, E>) -> Result<(), ClientError> {
    let _one_at_a_time = session.flushing.lock().await;
    let mut records = Vec::new();
    let mut changed = Vec::new();
    for (topic_partition, partition) in
        session.link.monitor.lock().partitions.iter().filter(|(_, partition)| partition.is_dirty)
    {
        if let Some(progress) = &partition.progress {
            // Transactions store the progress themselves.
            if !session.link.is_transactional() {
                records.push(progress_record(session, &partition.route, topic_partition, progress));
            }
            changed.push(Copied {
                partition: topic_partition.clone(),
                next: progress.next,
                last: progress.map.last_record(),
            });
        }
    }

    session.store.put(&records).await?;
    for copied in &changed {
        let mut state = session.link.monitor.lock();
        if let Some(partition) = state.partitions.get_mut(&copied.partition) {
            let now = partition.progress.as_ref().map(|progress| (progress.next, progress.map.last_record()));
            partition.is_dirty = !session.link.keeps_offsets() && now != Some((copied.next, copied.last));
        }
    }

    // MirrorMaker 2's topics come second, because after a takeover the next worker adopts a
    // progress there that is further than the stored one, and would lack the exact offset map for
    // it.
    mm2::publish(session, changed).await;
    Ok(())
}
