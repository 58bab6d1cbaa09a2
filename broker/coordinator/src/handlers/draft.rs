//! A decision about a share or streams group. Each record is applied at once to the draft's own copy of the group.

use std::sync::Arc;
use std::time::Duration;

use model::ErrorCode;
use wire::{GroupRecordKey, GroupRecordValue};

use crate::groups::kind::{ById, KindGroup};
use crate::groups::record::{GroupRecord, KindRecord};
use crate::groups::share::group::ShareGroup;
use crate::groups::streams::group::StreamsGroup;
use crate::protocol::rejection::{Rejection, reject};
use crate::protocol::request::{GroupResponse, Reply, RequestContext};
use crate::protocol::time::Now;
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::{Change, Decision};
use crate::state::timers::{MemberTimer, Timer};

/// A decision in the making.
pub(crate) struct Draft<G> {
    pub(crate) now: Now,
    pub(crate) group_id: Arc<str>,
    pub(crate) group: G,
    pub(crate) decision: Decision,
}

impl GroupCoordinator {
    pub(crate) fn existing<G: StoredGroup>(&self, group_id: &str) -> Result<&G, Rejection> {
        let message = match (G::all(self).get(group_id), self.type_of(group_id)) {
            (Some(group), _) => return Ok(group),
            (None, Some(other)) => {
                format!("Group {group_id} is a {other} group, not a {} group.", G::KIND.name())
            }
            (None, None) => format!("Group {group_id} not found."),
        };
        reject(ErrorCode::GroupIdNotFound, message)
    }

    /// A draft of an existing group, or of a new one if `may_create` and the id is free.
    pub(crate) fn draft<G: StoredGroup>(
        &self,
        group_id: &str,
        may_create: bool,
        now: Now,
    ) -> Result<Draft<G>, Rejection> {
        let is_new = may_create && self.type_of(group_id).is_none();
        Ok(self.draft_of(
            group_id,
            if is_new { G::default() } else { self.existing::<G>(group_id)?.clone() },
            now,
        ))
    }

    pub(crate) fn draft_of<G>(&self, group_id: &str, group: G, now: Now) -> Draft<G> {
        Draft { now, group_id: group_id.into(), group, decision: self.decide_records(Vec::new()) }
    }
}

impl<G: StoredGroup> Draft<G> {
    pub(crate) fn write(&mut self, key: impl Into<GroupRecordKey>, value: Option<GroupRecordValue>) {
        let record = KindRecord { key: key.into(), value };
        self.group.apply(&record);
        self.decision.records.push(GroupRecord::Kind(G::KIND, Box::new(record)));
    }

    /// Without a delay, it cancels the timer.
    pub(crate) fn set_timer(&mut self, member_id: &str, kind: MemberTimer, delay: Option<Duration>) {
        let timer = Timer::Member { group_id: Arc::clone(&self.group_id), member_id: member_id.into(), kind };
        self.decision.changes.push(match delay {
            Some(delay) => Change::Schedule { timer, deadline: self.now.instant + delay },
            None => Change::Cancel { timer },
        });
    }

    /// `keys` are those of the member's records.
    pub(crate) fn delete_member(&mut self, member_id: &str, keys: [GroupRecordKey; 3], reason: &str) {
        tracing::info!(group_id = &*self.group_id, member_id, reason, "removed a member from the group");
        keys.into_iter().for_each(|key| self.write(key, None));
        self.set_timer(member_id, MemberTimer::Session, None);
        self.set_timer(member_id, MemberTimer::Revocation, None);
    }

    pub(crate) fn finish(mut self) -> Decision {
        self.decision.changes.push(self.group.into_change(self.group_id));
        self.decision
    }

    pub(crate) fn respond(mut self, context: &RequestContext<'_>, response: GroupResponse) -> Decision {
        self.decision.replies.push(Reply { token: context.token, response });
        self.finish()
    }
}

/// Where the coordinator keeps the groups of one kind.
pub(crate) trait StoredGroup: KindGroup {
    fn all(coordinator: &GroupCoordinator) -> &ById<Self>;

    /// The change that replaces the stored group with this one.
    fn into_change(self, group_id: Arc<str>) -> Change;
}

impl StoredGroup for ShareGroup {
    fn all(coordinator: &GroupCoordinator) -> &ById<Self> {
        &coordinator.share_groups
    }

    fn into_change(self, group_id: Arc<str>) -> Change {
        Change::ShareGroup { group_id, group: Arc::new(self) }
    }
}

impl StoredGroup for StreamsGroup {
    fn all(coordinator: &GroupCoordinator) -> &ById<Self> {
        &coordinator.streams_groups
    }

    fn into_change(self, group_id: Arc<str>) -> Change {
        Change::StreamsGroup { group_id, group: Arc::new(self) }
    }
}
