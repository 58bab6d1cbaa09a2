//! What a coordinator implements to run on the shared runtime.

use std::time::Duration;

use bytes::Bytes;
use coordinator::{Now, RecordPosition, RequestToken};
use model::{ErrorCode, Instant, Offset, PartitionIndex, ProducerId};
use wire::{DecodeError, EncodeError};

/// A record's key and value; no value is a tombstone.
pub(crate) type EncodedRecord = (Bytes, Option<Bytes>);

/// The state of one partition of an internal topic. A state machine does no I/O and reads no clock.
pub(crate) trait StateMachine: Send + Sync + 'static {
    /// The internal topic.
    const TOPIC: &'static str;

    type Config: Send + Sync;
    /// The records and responses that a request or timer leads to. It changes nothing until its records are appended.
    type Decision: Send;
    /// Responses that wait until their records are committed.
    type Held: Send;
    type Response: Send;

    /// The state of an empty partition.
    fn empty(config: &Self::Config, partition: PartitionIndex) -> Self;

    /// Applies a record while loading.
    fn replay(
        &mut self,
        key: Bytes,
        value: Option<Bytes>,
        position: RecordPosition,
    ) -> Result<(), DecodeError>;

    /// Applies a transaction marker, while loading or once it is appended.
    fn replay_marker(&mut self, producer_id: ProducerId, is_commit: bool);

    /// Called once the whole log is applied and committed.
    fn on_loaded(&mut self, now: Now);

    /// Called when this broker has stopped leading. Returns the responses for the requests that
    /// still wait.
    fn on_unloaded(self) -> Vec<(RequestToken, Self::Response)>;

    /// The records to append as one batch; there may be none.
    fn encode(decision: &Self::Decision) -> Result<Vec<EncodedRecord>, EncodeError>;

    /// The group or transactional id of a decision's first record, for warnings.
    fn key_of(decision: &Self::Decision) -> &str;

    /// Whether the records are a client's data, such as offset commits. `max.message.bytes` limits
    /// client data, and the node's higher limit applies to all other records. Requests that list
    /// groups or transactions do not wait for client data to commit, so it must not remove anything
    /// from such a list.
    fn is_client_data(decision: &Self::Decision) -> bool;

    /// Applies a decision whose records start at `first_offset`. Returns `None` if it has no responses.
    fn on_appended(&mut self, decision: Self::Decision, first_offset: Offset) -> Option<Self::Held>;

    /// Discards a decision whose records were not appended. If a timer led to it, that timer must expire again later. The
    /// caller responds to a request.
    fn on_append_failed(&mut self, decision: Self::Decision, now: Now);

    /// The responses to send, now that the wait for the commit has ended.
    fn responses(held: Self::Held, committed: Result<(), ErrorCode>) -> Vec<(RequestToken, Self::Response)>;

    /// When the next timer expires.
    fn deadline(&self) -> Option<Instant>;

    /// The retention period that the next timer enforces, if any. `on_deadline` then gets a
    /// [wall clock](crate::context::NodeContext::expiry_time) that ignores forward steps for this long, so that nothing expires
    /// early. It must not store that time.
    fn next_timer_retention(&self) -> Option<Duration> {
        None
    }

    /// The decision for one expired timer, if there is one.
    fn on_deadline(&self, now: Now) -> Option<Self::Decision>;
}
