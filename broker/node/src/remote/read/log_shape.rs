//! What is compared of a log with a head.

use std::ops::Range;

use env::Env;
use model::Offset;
use remote::Head;
use storage::LeaderEpochs;

use crate::remote::context::with_log;
use crate::remote::{RemoteError, RemoteOwner};

/// A log at one moment.
pub(crate) struct LogShape {
    pub(crate) offsets: Range<Offset>,
    pub(crate) local_start: Offset,
    pub(crate) epochs: LeaderEpochs,
    pub(crate) generation: u64,
}

impl LogShape {
    pub(crate) fn from_partition<E: Env>(partition: &impl RemoteOwner<E>) -> Result<Self, RemoteError> {
        with_log(partition, |log| Self {
            offsets: log.log_start_offset()..log.log_end_offset(),
            local_start: log.local_start_offset(),
            epochs: log.leader_epochs().clone(),
            generation: log.generation(),
        })
    }

    pub(crate) fn divergence(&self, head: &Head) -> Option<Offset> {
        head.divergence(&self.epochs, self.offsets.clone())
    }
}
