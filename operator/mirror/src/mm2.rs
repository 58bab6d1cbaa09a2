//! MirrorMaker 2's topics: heartbeats, offset syncs, checkpoints, and its progress in Kafka Connect's offset topic.

pub(crate) mod formats;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::kafka_mirror_link::{LinkState, OffsetSyncs};
use api::mirror_worker::{HEARTBEATS_TOPIC, MirrorMaker2Names, Problem, Reason};
use client::{Client, ClientError};
use env::Env;
use model::{Offset, PartitionIndex, TopicPartition};

use crate::link::Session;
use crate::link::caches::{Copied, Peer, PeerProgress};
use crate::problem::{Side, for_link};
use crate::store::{Pair, append, ensure_topic, first_partition, read_to_end};

const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);
/// The most offset syncs that are kept of one partition during a takeover.
const SYNCS_MAX: usize = 512;

/// Writes to the first partition of one of MirrorMaker 2's topics, which is created if necessary.
pub(crate) async fn write<E: Env>(
    session: &Session<'_, E>,
    side: Side,
    topic: &str,
    records: &[Pair],
) -> Result<(), Problem> {
    let client = if side == Side::Source { &session.link.source } else { &session.link.target };
    let failed = |error: ClientError| {
        session.mm2_state.lock().created.remove(topic);
        side.failed(&format!("write to topic {topic}"), &error)
    };
    if !session.mm2_state.lock().created.contains(topic) {
        ensure_topic(client, topic).await.map_err(failed)?;
        session.mm2_state.lock().created.insert(topic.to_owned());
    }
    append(client, &first_partition(topic), records).await.map(drop).map_err(failed)
}

/// Writes heartbeats while the source responds. `RemoteClusterUtils` finds an upstream cluster by the name of the copy
/// of its heartbeats; where the source has none, the link writes that topic itself and leaves the source alone.
pub(crate) async fn heartbeats<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    let Some(names) = link.mm2.as_ref().filter(|names| names.settings.heartbeats) else { return };
    loop {
        let routes = session.routes().await;
        if link.config.settings.state != LinkState::Paused && link.source.refresh().await.is_ok() {
            let record =
                [formats::heartbeat(&names.source_alias, &names.target_alias, link.env().wall_clock().0)];
            let mut outcome = write(session, Side::Target, HEARTBEATS_TOPIC, &record).await;
            if outcome.is_ok() && !routes.contains_key(HEARTBEATS_TOPIC) {
                outcome = write(session, Side::Target, &names.target_name(HEARTBEATS_TOPIC), &record).await;
            }
            link.monitor.set("heartbeats", Vec::new(), outcome.err().into_iter().collect());
        }
        link.env().sleep(HEARTBEAT_INTERVAL).await;
    }
}

/// Writes offset syncs, and after a takeover MirrorMaker 2's progress. What fails is written with the next call.
pub(crate) async fn publish<E: Env>(session: &Session<'_, E>, changed: Vec<Copied>) {
    let Some(names) = &session.link.mm2 else { return };
    let copied: Vec<Copied> = {
        let mut state = session.mm2_state.lock();
        state.unpublished.extend(changed.into_iter().map(|copied| (copied.partition.clone(), copied)));
        state.unpublished.values().cloned().collect()
    };
    if copied.is_empty() {
        return;
    }

    let syncs: Vec<Pair> =
        copied.iter().filter_map(|copied| Some(formats::sync(&copied.partition, copied.last?))).collect();
    let side = if names.settings.offset_syncs == OffsetSyncs::Source { Side::Source } else { Side::Target };
    let synced = write(session, side, &names.offset_syncs_topic(names.settings.offset_syncs), &syncs).await;
    let handed_back = hand_back(&session.link.target, names, &copied).await;
    let outcome = synced
        .and(handed_back.map_err(|error| Side::Target.failed("write MirrorMaker 2's progress", &error)));
    if outcome.is_ok() {
        session.mm2_state.lock().unpublished.clear();
    }

    session.link.monitor.set("offset syncs", Vec::new(), outcome.err().into_iter().collect());
}

async fn hand_back<E: Env>(
    target: &Client<E>,
    names: &MirrorMaker2Names,
    copied: &[Copied],
) -> Result<(), ClientError> {
    let Some((topic, connector)) = names.take_over() else { return Ok(()) };
    let count = target.topic(&topic).await?.partitions.len().max(1) as i32;
    let mut records: BTreeMap<i32, Vec<Pair>> = BTreeMap::new();
    for copied in copied.iter().filter(|copied| copied.next > 0) {
        let record = formats::progress(&connector, &names.source_alias, &copied.partition, copied.next - 1);
        records.entry((client::murmur2(&record.0) & i32::MAX) % count).or_default().push(record);
    }
    for (index, records) in records {
        append(target, &TopicPartition::new(&topic, PartitionIndex(index)), &records).await?;
    }
    Ok(())
}

/// Reads what MirrorMaker 2 has left, once in a generation, if the link takes over.
pub(crate) async fn taken_over<E: Env>(session: &Session<'_, E>) -> Result<Option<Arc<Peer>>, Problem> {
    let link = session.link;
    let Some((names, (topic, connector))) =
        link.mm2.as_ref().and_then(|names| Some((names, names.take_over()?)))
    else {
        return Ok(None);
    };

    if let Some(peer) = session.mm2_state.lock().peer.clone() {
        return Ok(Some(peer));
    }

    let mut peer = Peer::default();
    let visit =
        |key: &[u8], value: &[u8]| match formats::parse_progress(&connector, &names.source_alias, key, value)
        {
            Some((at, Some(next))) => {
                drop(peer.partitions.insert(at, PeerProgress { next, syncs: Vec::new() }))
            }
            Some((at, None)) => drop(peer.partitions.remove(&at)),
            None => {}
        };
    read_all(&link.target, Side::Target, &topic, visit).await?;

    // Without any progress, the takeover is most likely misconfigured. Continuing would copy every
    // record a second time.
    if peer.partitions.is_empty() {
        let message = format!(
            "topic {topic} on the target has no progress of connector '{connector}' for the source alias '{}'; correct \
             mirrorMaker2.takeOver and sourceAlias, or remove takeOver to copy from the start",
            names.source_alias
        );
        return Err(for_link(Reason::InvalidConfig, message));
    }

    let sides = [
        (&link.source, Side::Source, OffsetSyncs::Source),
        (&link.target, Side::Target, OffsetSyncs::Target),
    ];
    for (client, side, location) in sides {
        let visit = |key: &[u8], value: &[u8]| {
            let Some((at, sync)) = formats::parse_sync(key, value) else { return };
            let Some(PeerProgress { syncs, .. }) = peer.partitions.get_mut(&at) else { return };
            while syncs.pop_if(|last| last.0 >= sync.0).is_some() {}
            if syncs.len() >= SYNCS_MAX {
                *syncs = syncs.iter().copied().step_by(2).collect();
            }
            syncs.push(sync);
        };
        read_all(client, side, &names.offset_syncs_topic(location), visit).await?;
    }

    let visit = |key: &[u8], value: &[u8]| peer.checkpoints.extend(formats::parse_checkpoint(key, value));
    read_all(&link.target, Side::Target, &names.checkpoints_topic(), visit).await?;
    tracing::info!(partitions = peer.partitions.len(), topic, "read the progress of MirrorMaker 2");
    Ok(Some(Arc::clone(session.mm2_state.lock().peer.insert(Arc::new(peer)))))
}

/// Reads all partitions of a topic; one that does not exist, or that the link may not describe, is empty.
async fn read_all<E: Env>(
    client: &Client<E>,
    side: Side,
    topic: &str,
    mut visit: impl FnMut(&[u8], &[u8]) + Send,
) -> Result<(), Problem> {
    let failed = |error| side.failed(&format!("read topic {topic}"), &error);
    let count = client
        .all_topics()
        .await
        .map_err(failed)?
        .topics
        .get(topic)
        .map_or(0, |topic| topic.partitions.len());
    for index in 0..count {
        let partition = TopicPartition::new(topic, PartitionIndex(index as i32));
        read_to_end(client, &partition, &mut Offset(0), &mut visit).await.map_err(failed)?;
    }
    Ok(())
}
