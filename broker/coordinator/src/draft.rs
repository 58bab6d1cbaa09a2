//! What share and streams groups have in common: their state changes only by their records, which a decision applies to its
//! own copy of the group.

use std::sync::Arc;
use std::time::Duration;

use imbl::OrdMap;
use model::ErrorCode;
use wire::{GroupRecordKey, GroupRecordValue};

use crate::consumer::{ConsumerGroupSettings, ID_BYTES_MAX, MemberTimer, Rejection, reject};
use crate::coordinator::GroupCoordinator;
use crate::decision::{Change, Decision};
use crate::record::{GroupRecord, KindRecord};
use crate::request::{GroupResponse, Now, Reply, RequestContext};
use crate::timers::Timer;

/// The heartbeat interval of a member that waits for its assignment.
const WAITING_INTERVAL: Duration = Duration::from_millis(200);

/// The group types beside classic and consumer groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupKind {
    /// KIP-932.
    Share,
    /// KIP-1071.
    Streams,
}

impl GroupKind {
    /// The name in ListGroups, configs and features.
    pub fn name(self) -> &'static str {
        match self {
            Self::Share => "share",
            Self::Streams => "streams",
        }
    }
}

/// The effective configs of such a group.
#[derive(Clone, Copy, Debug, Default)]
pub struct KindSettings {
    /// Those that consumer groups have too.
    pub timing: ConsumerGroupSettings,
    /// `group.share.max.size` or `group.streams.max.size`.
    pub size_max: usize,
}

impl KindSettings {
    pub(crate) fn heartbeat_interval_ms(&self, is_waiting: bool) -> i32 {
        self.timing
            .heartbeat_interval
            .min(if is_waiting { WAITING_INTERVAL } else { Duration::MAX })
            .as_millis() as i32
    }

    /// A timestamp in the future is another broker's, and delays nothing.
    pub(crate) fn allows_assignment(&self, last_timestamp: i64, now: Now) -> bool {
        !(0..self.timing.assignment_interval.as_millis() as i64)
            .contains(&now.wall.0.saturating_sub(last_timestamp))
    }

    pub(crate) fn check_capacity(&self, kind: GroupKind, member_count: usize) -> Result<(), Rejection> {
        if member_count < self.size_max {
            return Ok(());
        }
        reject(
            ErrorCode::GroupMaxSizeReached,
            format!("The group is full: group.{}.max.size is {}.", kind.name(), self.size_max),
        )
    }
}

pub(crate) type ById<T> = OrdMap<Arc<str>, Arc<T>>;

/// Sets or removes what a group has for one member.
pub(crate) fn put<T>(map: &mut ById<T>, id: &str, value: Option<T>) -> Option<Arc<T>> {
    match value {
        Some(value) => map.insert(id.into(), Arc::new(value)),
        None => map.remove(id),
    }
}

pub(crate) trait KindGroup: Clone + Default {
    const KIND: GroupKind;

    fn all(coordinator: &GroupCoordinator) -> &ById<Self>;

    /// Compaction may have removed any earlier record.
    fn apply(&mut self, record: &KindRecord);

    fn into_change(self, group_id: Arc<str>) -> Change;

    fn tombstone(key: GroupRecordKey) -> GroupRecord {
        GroupRecord::Kind(Self::KIND, Box::new(KindRecord { key, value: None }))
    }
}

pub(crate) fn apply<G: KindGroup>(groups: &mut ById<G>, group_id: &str, record: &KindRecord) {
    if record.deletes_group() {
        groups.remove(group_id);
    } else if record.value.is_some() || groups.contains_key(group_id) {
        Arc::make_mut(groups.entry(group_id.into()).or_default()).apply(record);
    }
}

/// Checks the ids of a heartbeat, each with the name of its field.
pub(crate) fn validate_ids(ids: &[(&str, Option<&String>)]) -> Result<(), Rejection> {
    match ids.iter().find(|(_, id)| id.is_some_and(|id| id.trim().is_empty() || id.len() > ID_BYTES_MAX)) {
        Some((field, _)) => reject(
            ErrorCode::InvalidRequest,
            format!("{field} must not be blank, nor longer than {ID_BYTES_MAX} bytes."),
        ),
        None => Ok(()),
    }
}

pub(crate) fn unknown_member<T>(member_id: &str) -> Result<T, Rejection> {
    reject(ErrorCode::UnknownMemberId, format!("Member {member_id} is not in the group."))
}

pub(crate) fn fenced_member<T>(member_id: &str, sent: i32, epoch: i32) -> Result<T, Rejection> {
    reject(
        ErrorCode::FencedMemberEpoch,
        format!("Member {member_id} sent epoch {sent}, but its epoch is {epoch}. It must rejoin."),
    )
}

/// A decision in the making.
pub(crate) struct Draft<G> {
    pub(crate) now: Now,
    pub(crate) group_id: Arc<str>,
    pub(crate) group: G,
    pub(crate) decision: Decision,
}

impl GroupCoordinator {
    pub(crate) fn existing<G: KindGroup>(&self, group_id: &str) -> Result<&G, Rejection> {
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
    pub(crate) fn draft<G: KindGroup>(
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

impl<G: KindGroup> Draft<G> {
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
