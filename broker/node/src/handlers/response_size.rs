//! Bounds the memory that handling a request takes, however the request repeats itself.
//!
//! A response has two parts. One grows with the request: a result for each entry, which can be a hundred times as large
//! as the entry. [`decode`] estimates that part before the handler runs. The other is the state that the request asks
//! for, such as a topic's partitions. Handlers bound it with [`at_most`], so that it grows only with the cluster.
//!
//! The test `every_api_stays_within_the_limit` measures every array of every request against these estimates.

use std::collections::HashMap;
use std::hash::Hash;

use wire::{ApiKey, DecodeError, Decoder, ELEMENTS_MAX, Request, Shape};

use super::write_txn_markers::MARKER_COUNT_MAX;
use crate::backup::CIPHERTEXT_BYTES_MAX;
use crate::network::{Demand, RequestMemoryShare};

/// How often a response repeats the state that a request names repeatedly, where Apache Kafka has no limit.
pub(super) const REPEAT_COUNT_MAX: usize = 2;
/// The usual size of a result, in Rust and encoded, with an error message and the handler's state for it.
pub(super) const RESULT_BYTES: usize = 512;
/// The same without a message or state. No element costs less.
const SMALL_RESULT_BYTES: usize = 256;
/// What a read of groups reserves until it knows their size. It waits for their coordinator, so that many reads would
/// otherwise be admitted before the first response is counted.
const GROUP_READ_BYTES: usize = 1 << 20;
/// The size of a topic's configuration, in Rust and encoded.
const TOPIC_CONFIG_BYTES: usize = 12 << 10;
/// The size of a marker that waits for its commit.
const WAITING_MARKER_BYTES: usize = 1 << 10;
/// How many copies a string needs if the response repeats it: one in Rust, and those of a buffer that grows.
pub(super) const COPY_COUNT: usize = 4;
/// Estimates up to this size reserve nothing.
const UNCOUNTED_BYTES_MAX: usize = 512 << 10;
/// Up to this estimate, a response without state is small enough to be built whatever is unsent.
const SMALL_BYTES_MAX: usize = 64 << 10;

/// Why a request is refused.
#[derive(Debug, thiserror::Error)]
pub(super) enum SizeError {
    #[error(transparent)]
    Malformed(DecodeError),
    #[error(
        "the {api} request has too many entries for a response within {bytes_max} bytes of memory; split the request, or \
         raise the node's memory limit"
    )]
    TooLarge { api: ApiKey, bytes_max: usize },
}

/// The memory that each part of a request costs.
struct Costs {
    entry_bytes: usize,
    nested_bytes: usize,
    /// Whether a result, record or error message can repeat the names of the enclosing topic or group.
    repeats_names: bool,
}

/// Decodes a request whose entries need at most `bytes_max`, and says what it needs before its handler runs.
pub(super) fn decode<R: Request>(
    body: &mut Decoder,
    version: i16,
    bytes_max: usize,
) -> Result<(R, Demand), SizeError> {
    let too_large = || SizeError::TooLarge { api: R::API_KEY, bytes_max };
    body.limit_elements(bytes_max / SMALL_RESULT_BYTES);
    let request = R::decode(body, version).map_err(|error| match error {
        DecodeError::TooManyElements { count, .. } if count as usize <= ELEMENTS_MAX => too_large(),
        error => SizeError::Malformed(error),
    })?;
    Ok((request, demand(R::API_KEY, body.take_shape(), bytes_max).ok_or_else(too_large)?))
}

fn demand(api: ApiKey, shape: Shape, bytes_max: usize) -> Option<Demand> {
    let Costs { entry_bytes, nested_bytes, repeats_names } = costs(api);
    let text_bytes =
        shape.text_bytes.saturating_add(if repeats_names { shape.inherited_text_bytes } else { 0 });
    let bytes = (shape.entry_count * entry_bytes + shape.nested_count * nested_bytes)
        .saturating_add(text_bytes.saturating_mul(COPY_COUNT));
    if bytes > bytes_max {
        return None;
    }

    let likely_bytes = match api {
        // The size depends on the resources, so the handler enforces the limit.
        ApiKey::DescribeConfigs => bytes + shape.entry_count * TOPIC_CONFIG_BYTES,
        ApiKey::WriteTxnMarkers => bytes + shape.nested_count.min(MARKER_COUNT_MAX) * WAITING_MARKER_BYTES,
        ApiKey::OffsetFetch
        | ApiKey::DescribeGroups
        | ApiKey::ConsumerGroupDescribe
        | ApiKey::ShareGroupDescribe
        | ApiKey::StreamsGroupDescribe
        | ApiKey::DescribeShareGroupOffsets => bytes + GROUP_READ_BYTES,
        // The secret comes from the bucket, so many reads would be admitted before the first response is counted.
        ApiKey::AccessBackupSecret => bytes + CIPHERTEXT_BYTES_MAX,
        _ => bytes,
    };
    Some(Demand {
        reserved_bytes: if likely_bytes > UNCOUNTED_BYTES_MAX { likely_bytes } else { 0 },
        may_be_large: bytes > SMALL_BYTES_MAX || !is_urgent(api),
    })
}

fn costs(api: ApiKey) -> Costs {
    use ApiKey::*;
    let (entry_bytes, nested_bytes, repeats_names) = match api {
        CreateTopics => (TOPIC_CONFIG_BYTES, SMALL_RESULT_BYTES, false),
        // Each transaction has a future of its own.
        AddPartitionsToTxn => (10 * RESULT_BYTES, RESULT_BYTES, false),
        WriteTxnMarkers => (2 * RESULT_BYTES, RESULT_BYTES, false),
        // Each partition becomes a record.
        OffsetCommit | TxnOffsetCommit | OffsetDelete => (RESULT_BYTES, RESULT_BYTES * 5 / 2, true),
        Produce | Fetch | ShareFetch | ShareAcknowledge => (RESULT_BYTES, RESULT_BYTES, false),
        Metadata
        | OffsetFetch
        | ListOffsets
        | OffsetForLeaderEpoch
        | DescribeLogDirs
        | DescribeConfigs
        | AlterPartition
        | ListPartitionReassignments
        | ShareGroupHeartbeat
        | ConsumerGroupHeartbeat => (RESULT_BYTES, SMALL_RESULT_BYTES, false),
        _ => (RESULT_BYTES, RESULT_BYTES, true),
    };
    Costs { entry_bytes, nested_bytes, repeats_names }
}

/// Whether a delay would hold up records or end a session, and the response has little besides a result for each entry.
fn is_urgent(api: ApiKey) -> bool {
    use ApiKey::*;
    matches!(
        api,
        Produce
            | Fetch
            | MirrorAppend
            | ApiVersions
            | ListOffsets
            | OffsetForLeaderEpoch
            | OffsetCommit
            | Heartbeat
            | ConsumerGroupHeartbeat
            | ShareGroupHeartbeat
            | StreamsGroupHeartbeat
            | ShareFetch
            | ShareAcknowledge
            | WriteShareGroupState
            | InitProducerId
            | AddPartitionsToTxn
            | AddOffsetsToTxn
            | TxnOffsetCommit
            | EndTxn
            | WriteTxnMarkers
            | Vote
            | BeginQuorumEpoch
            | EndQuorumEpoch
            | BrokerHeartbeat
            | AlterPartition
    )
}

/// Tracks the size of a response that is read from group coordinators. A read then waits until what it has seen is
/// committed, which takes long while a follower is slow, so the last one releases the memory that is not needed.
pub(super) struct GroupReads<'a> {
    memory: &'a RequestMemoryShare,
    left_count: usize,
    size_bytes: usize,
}

impl<'a> GroupReads<'a> {
    pub(super) fn new(memory: &'a RequestMemoryShare, group_count: usize) -> Self {
        Self { memory, left_count: group_count, size_bytes: group_count * RESULT_BYTES }
    }

    /// Counts one group, with the size of the text in each of its members or offsets.
    pub(super) fn add(&mut self, text_bytes: impl Iterator<Item = usize>) {
        self.size_bytes += text_bytes.map(|bytes| SMALL_RESULT_BYTES + bytes * COPY_COUNT).sum::<usize>();
        self.left_count -= 1;
        if self.left_count == 0 {
            self.memory.keep_for_response(self.size_bytes);
        }
    }
}

/// A filter that passes each key at most `count_max` times.
pub(super) fn at_most<K: Hash + Eq>(count_max: usize) -> impl FnMut(K) -> bool {
    let mut counts = HashMap::<K, usize>::new();
    move |key| *counts.entry(key).and_modify(|count| *count += 1).or_insert(1) <= count_max
}
