//! The coordinator's decisions, and the replies that wait for their commit.
//!
//! A [`Decision`] has no effect by itself. Its records are appended first. Then
//! [`GroupCoordinator::accept`](crate::GroupCoordinator::accept) applies it and returns [`PendingReplies`], which are
//! sent only once the log is committed that far. So no client sees state that a failure could still lose, and a decision
//! whose append failed is simply dropped.

use std::sync::Arc;

use model::{ErrorCode, Instant, ProducerId};

use crate::groups::classic::Group;
use crate::groups::consumer::group::ConsumerGroup;
use crate::groups::consumer::job::Job;
use crate::groups::record::GroupRecord;
use crate::groups::share::group::ShareGroup;
use crate::groups::share::partitions::StateChange;
use crate::groups::streams::group::StreamsGroup;
use crate::protocol::request::Reply;
use crate::state::timers::Timer;

/// Records to append, with the state changes and replies that depend on them. It must be accepted or dropped before the
/// next decision is made.
#[derive(Debug)]
#[must_use = "a decision has no effect until it is accepted"]
pub struct Decision {
    pub(crate) revision: u64,
    pub(crate) records: Vec<GroupRecord>,
    pub(crate) changes: Vec<Change>,
    pub(crate) replies: Vec<Reply>,
    pub(crate) jobs: Vec<Job>,
    pub(crate) state_change: Option<StateChange>,
    /// The timer that caused this decision; it is retried if the append fails.
    pub(crate) timer: Option<Timer>,
    /// The producer whose transaction the records belong to, or [`ProducerId::NONE`].
    pub(crate) producer_id: ProducerId,
}

/// One edit of the coordinator's soft state.
#[derive(Clone, Debug)]
pub(crate) enum Change {
    Group { group_id: Arc<str>, group: Group },
    ConsumerGroup { group_id: Arc<str>, group: Arc<ConsumerGroup> },
    ShareGroup { group_id: Arc<str>, group: Arc<ShareGroup> },
    StreamsGroup { group_id: Arc<str>, group: Arc<StreamsGroup> },
    Schedule { timer: Timer, deadline: Instant },
    Cancel { timer: Timer },
}

impl Decision {
    /// The records to append, in order, before the decision is accepted; often none. They must be one batch.
    pub fn records(&self) -> &[GroupRecord] {
        &self.records
    }

    /// The jobs to run once the decision is accepted.
    pub fn take_jobs(&mut self) -> Vec<Job> {
        std::mem::take(&mut self.jobs)
    }

    /// What to request of the share coordinators once the decision is committed.
    pub fn take_state_change(&mut self) -> Option<StateChange> {
        self.state_change.take()
    }

    pub(crate) fn respond(revision: u64, reply: Reply) -> Self {
        Decision {
            revision,
            records: Vec::new(),
            changes: Vec::new(),
            replies: vec![reply],
            jobs: Vec::new(),
            state_change: None,
            timer: None,
            producer_id: ProducerId::NONE,
        }
    }
}

/// Replies that wait for the commit of their own decision's records, or of earlier ones.
#[derive(Debug, Default)]
#[must_use = "clients wait for these replies"]
pub struct PendingReplies {
    replies: Vec<Reply>,
}

impl PendingReplies {
    pub(crate) fn new(replies: Vec<Reply>) -> Self {
        PendingReplies { replies }
    }

    /// Whether there are no replies.
    pub fn is_empty(&self) -> bool {
        self.replies.is_empty()
    }

    /// The replies. Call it once everything that was in the log when the decision was accepted is committed.
    pub fn release(self) -> Vec<Reply> {
        self.replies
    }

    /// Fails the replies instead, for example with NOT_COORDINATOR when leadership is lost, or with
    /// COORDINATOR_NOT_AVAILABLE when the commit times out.
    pub fn fail(mut self, error: ErrorCode) -> Vec<Reply> {
        self.replies.iter_mut().for_each(|reply| reply.response.fail(error));
        self.replies
    }
}
