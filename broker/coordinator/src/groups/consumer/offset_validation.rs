//! Who may commit and fetch the offsets of a consumer group.

use model::{ErrorCode, Uuid};

use crate::groups::consumer::group::ConsumerGroup;
use crate::groups::consumer::member::Member;

/// The first OffsetCommit that carries a member epoch.
pub(crate) const OFFSET_COMMIT_MEMBER_EPOCH: i16 = 9;

/// The request that commits offsets.
#[derive(Clone, Copy, Debug)]
pub(crate) enum CommitKind {
    Plain { version: i16 },
    Transactional { has_instance_id: bool },
}

impl ConsumerGroup {
    /// A member commits with its epoch. An older epoch is enough for partitions that the member has held ever since
    /// (KIP-1251), so a commit does not fail because a heartbeat overtook it.
    pub(crate) fn validate_offset_commit(
        &self,
        member_id: &str,
        member_epoch: i32,
        kind: CommitKind,
        partitions: impl IntoIterator<Item = (Uuid, i32)>,
    ) -> Result<(), ErrorCode> {
        // An administrator, or a consumer with a manual assignment.
        if member_epoch < 0 && self.is_empty() {
            return Ok(());
        }

        // A producer that was given no group metadata.
        let is_anonymous = member_epoch == -1 && member_id.is_empty();
        if is_anonymous && matches!(kind, CommitKind::Transactional { has_instance_id: false }) {
            return Ok(());
        }

        let member = self.member(member_id).ok_or(ErrorCode::UnknownMemberId)?;
        if matches!(kind, CommitKind::Plain { version: ..OFFSET_COMMIT_MEMBER_EPOCH }) && !member.is_classic()
        {
            return Err(ErrorCode::UnsupportedVersion);
        }

        let current = &member.current;
        mistakes::inject!(StaleMemberEpochMayCommit if member_epoch < current.epoch => return Ok(()));
        let was_held = |partition| current.held_since(&partition).is_some_and(|since| since <= member_epoch);
        if member_epoch == current.epoch
            || member_epoch < current.epoch && partitions.into_iter().all(was_held)
        {
            return Ok(());
        }
        Err(wrong_epoch(member))
    }

    /// A member fetches with its epoch; other clients name no member.
    pub(crate) fn validate_offset_fetch(
        &self,
        member_id: Option<&str>,
        member_epoch: i32,
    ) -> Result<(), ErrorCode> {
        if member_id.is_none() && member_epoch < 0 {
            return Ok(());
        }
        let member =
            member_id.and_then(|member_id| self.member(member_id)).ok_or(ErrorCode::UnknownMemberId)?;
        if member.current.epoch == member_epoch { Ok(()) } else { Err(wrong_epoch(member)) }
    }
}

fn wrong_epoch(member: &Member) -> ErrorCode {
    if member.is_classic() { ErrorCode::IllegalGeneration } else { ErrorCode::StaleMemberEpoch }
}
