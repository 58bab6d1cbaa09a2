//! The share coordinator on the shared runtime. It has no timers and no transactions.

use bytes::Bytes;
use coordinator::{Now, RecordPosition, RequestToken, error_of_append};
use model::{ErrorCode, Instant, Offset, PartitionIndex, ProducerId};
use share::{OperationResult, ShareCoordinator, StateRecord};
use wire::{DecodeError, EncodeError};

use crate::coordinators::runtime::{EncodedRecord, StateMachine};

type Reply = (RequestToken, OperationResult);

/// A record to append, and the reply to send once the log is committed that far. Pruning has no reply.
pub(crate) struct Decision {
    pub(super) record: Option<StateRecord>,
    pub(super) reply: Option<Reply>,
}

impl StateMachine for ShareCoordinator {
    const TOPIC: &'static str = super::SHARE_TOPIC;

    type Config = usize;
    type Decision = Decision;
    type Held = Reply;
    type Response = OperationResult;

    fn empty(updates_per_snapshot: &usize, _: PartitionIndex) -> Self {
        Self::new(*updates_per_snapshot)
    }

    fn replay(
        &mut self,
        key: Bytes,
        value: Option<Bytes>,
        position: RecordPosition,
    ) -> Result<(), DecodeError> {
        let record = StateRecord::decode(key, value)?;
        self.apply(record, position.offset);
        Ok(())
    }

    fn replay_marker(&mut self, _: ProducerId, _: bool) {}

    fn on_loaded(&mut self, _: Now) {}

    fn on_unloaded(self) -> Vec<Reply> {
        Vec::new()
    }

    fn encode(decision: &Decision) -> Result<Vec<EncodedRecord>, EncodeError> {
        decision.record.iter().map(StateRecord::encode).collect()
    }

    fn key_of(decision: &Decision) -> &str {
        decision.record.as_ref().map_or("", |record| &record.key.group_id)
    }

    fn is_client_data(_: &Decision) -> bool {
        false
    }

    fn on_appended(&mut self, decision: Decision, offset: Offset) -> Option<Reply> {
        if let Some(record) = decision.record {
            self.apply(record, offset);
        }
        decision.reply
    }

    fn on_append_failed(&mut self, _: Decision, _: Now) {}

    fn responses((token, result): Reply, committed: Result<(), ErrorCode>) -> Vec<Reply> {
        match committed {
            Ok(()) => vec![(token, result)],
            Err(error) => vec![(token, Err(error_of_append(error, false)))],
        }
    }

    fn deadline(&self) -> Option<Instant> {
        None
    }

    fn on_deadline(&self, _: Now) -> Option<Decision> {
        None
    }
}
