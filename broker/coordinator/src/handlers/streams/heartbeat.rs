//! StreamsGroupHeartbeat, with which a member joins, confirms its tasks and leaves.

use std::sync::Arc;

use image::TopicsImage;
use model::ErrorCode;
use wire::streams_group_heartbeat_response::{Status, TaskIds};
use wire::streams_group_metadata_value::LastAssignmentConfig;
use wire::{
    GroupRecordKey as Key, GroupRecordValue as Value, StreamsGroupHeartbeatRequest as Request,
    StreamsGroupHeartbeatResponse as Response,
};

use crate::groups::classic::GroupState;
use crate::groups::streams::group::StreamsGroup;
use crate::groups::streams::layout::{Code, Layout, some_of};
use crate::groups::streams::tasks::{Current, Role, Tasks, lists, tasks};
use crate::groups::streams::validation::validate;
use crate::handlers::draft::Draft;
use crate::protocol::epochs::JOIN_EPOCH;
use crate::protocol::rejection::{Rejection, reject};
use crate::protocol::request::{GroupResponse, RequestContext};
use crate::protocol::settings::{GroupKind, KindSettings, StreamsSettings};
use crate::protocol::time::{Now, millis};
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::Decision;
use crate::state::timers::MemberTimer;

/// The first version whose clients know the status MISSING_CLIENT_TAGS.
const CLIENT_TAGS_STATUS_VERSION: i16 = 1;

impl GroupCoordinator {
    pub(crate) fn decide_streams_heartbeat(
        &self,
        context: &RequestContext<'_>,
        request: &Request,
        now: Now,
    ) -> Result<Decision, Rejection> {
        let topology = validate(request)?;
        let id = &*request.member_id;
        let epoch = request.member_epoch;
        let mut draft = self.streams_draft(&request.group_id, epoch == JOIN_EPOCH, now)?;
        let settings = context.cluster.kind_settings(GroupKind::Streams, &request.group_id);
        let streams_settings = context.cluster.streams_settings(&request.group_id);
        let owned = request
            .active_tasks
            .as_ref()
            .zip(request.standby_tasks.as_ref())
            .map(|(active, standby)| tasks!(active, standby));

        if draft.group.members.is_empty() {
            draft.group.soft.delayed_until = now.instant + streams_settings.initial_delay;
            draft.group.soft.shutdown_by = None;
        }
        if epoch == JOIN_EPOCH {
            draft.admit(request, &settings)?;
        } else {
            draft.group.check_member(request, owned.as_ref())?;
        }
        if request.shutdown_application {
            draft.group.soft.shutdown_by.get_or_insert_with(|| id.into());
        }

        let mut response = Response {
            member_id: id.to_owned(),
            member_epoch: epoch,
            status: Some(Vec::new()),
            ..Default::default()
        };
        if epoch < JOIN_EPOCH {
            draft.leave(request);
            return Ok(draft.respond(context, GroupResponse::StreamsGroupHeartbeat(response, Vec::new())));
        }

        let topics = context.cluster.topics();
        let before = draft.group.current(id);
        let is_changed = draft.update_member(context, request);
        let (layout, topology_epoch) = draft.update_topology(topology, topics)?;
        draft.group.update_task_offsets(request, &layout);
        draft.update_epoch(&layout, topology_epoch, &streams_settings, is_changed);
        if draft.is_assignment_due(&settings) {
            draft.update_targets(&layout, &streams_settings);
        }
        if let Some(next) = draft.group.reconcile(id, owned.as_ref()) {
            draft.write_current(id, &next);
        }
        draft.set_timer(id, MemberTimer::Session, Some(settings.timing.session_timeout));

        let current = draft.group.current(id);
        // After a lost response, a client reports its tasks again.
        let differs = owned.is_some_and(|owned| !owned.iter().eq(current.assigned.keys()));
        if epoch == JOIN_EPOCH
            || epoch != before.epoch
            || differs
            || !before.assigned.keys().eq(current.assigned.keys())
        {
            let [active, standby] = lists(current.assigned.keys(), |subtopology_id, partitions| TaskIds {
                subtopology_id,
                partitions,
            });
            response.active_tasks = Some(active);
            response.standby_tasks = Some(standby);
            response.warmup_tasks = Some(Vec::new());
        }
        // A client derives from the interval how long it waits for missing topics.
        let is_waiting = layout.problem.is_none() && !current.is_stable_at(draft.group.metadata.epoch);
        response.member_epoch = current.epoch;
        response.heartbeat_interval_ms = settings.heartbeat_interval_ms(is_waiting);
        response.task_offset_interval_ms = streams_settings.task_offset_interval_ms;
        response.acceptable_recovery_lag = streams_settings.acceptable_recovery_lag;

        let mut statuses = draft.statuses(id, &layout, topology_epoch);
        if context.version >= CLIENT_TAGS_STATUS_VERSION {
            statuses.extend(draft.missing_tags(id, &streams_settings));
        }
        response.status = Some(statuses);

        response.endpoint_information_epoch = draft.group.endpoint_epoch();
        if response.endpoint_information_epoch != request.endpoint_information_epoch {
            response.partitions_by_user_endpoint = Some(draft.group.endpoints(topics));
        }
        Ok(draft.respond(context, GroupResponse::StreamsGroupHeartbeat(response, layout.missing.clone())))
    }

    /// An empty classic group becomes a streams group, and keeps its offsets.
    fn streams_draft(
        &self,
        group_id: &str,
        is_joining: bool,
        now: Now,
    ) -> Result<Draft<StreamsGroup>, Rejection> {
        if !is_joining || self.group_state(group_id) != Some(GroupState::Empty) {
            return self.draft(group_id, is_joining, now);
        }
        let mut draft = self.draft_of(group_id, StreamsGroup::default(), now);
        draft.decision.records = self.deletion_of(group_id);
        Ok(draft)
    }
}

impl Draft<StreamsGroup> {
    /// The keys of a member's assignment, target and metadata. Kafka's loader needs their tombstones in this order.
    pub(super) fn keys(&self, member_id: &str) -> [Key; 3] {
        let group_id = self.group_id.to_string();
        let member_id = member_id.to_owned();
        [
            wire::StreamsGroupCurrentMemberAssignmentKey {
                group_id: group_id.clone(),
                member_id: member_id.clone(),
            }
            .into(),
            wire::StreamsGroupTargetAssignmentMemberKey {
                group_id: group_id.clone(),
                member_id: member_id.clone(),
            }
            .into(),
            wire::StreamsGroupMemberMetadataKey { group_id, member_id }.into(),
        ]
    }

    /// Records a member's assignment, and limits the time for its revocations.
    pub(super) fn write_current(&mut self, member_id: &str, current: &Current) {
        let [key, ..] = self.keys(member_id);
        self.write(key, Some(Value::StreamsGroupCurrentMemberAssignment(current.to_record())));

        let timeout = millis(self.group.members[member_id].rebalance_timeout_ms);
        self.set_timer(member_id, MemberTimer::Revocation, (!current.revoking.is_empty()).then_some(timeout));
    }

    pub(super) fn write_target(&mut self, member_id: &str, target: &Tasks) {
        use wire::streams_group_target_assignment_member_value::TaskIds;
        let [active_tasks, standby_tasks] =
            lists(target, |subtopology_id, partitions| TaskIds { subtopology_id, partitions });
        let value = wire::StreamsGroupTargetAssignmentMemberValue {
            active_tasks,
            standby_tasks,
            warmup_tasks: Vec::new(),
        };
        let [_, key, _] = self.keys(member_id);
        self.write(key, Some(Value::StreamsGroupTargetAssignmentMember(value)));
    }

    pub(super) fn bump_epoch(&mut self, mut metadata: wire::StreamsGroupMetadataValue) {
        metadata.epoch = metadata.epoch.saturating_add(1);
        self.write(
            wire::StreamsGroupMetadataKey { group_id: self.group_id.to_string() },
            Some(Value::StreamsGroupMetadata(metadata)),
        );
    }

    /// Stores the first topology. Returns the layout and the epoch of the group's.
    fn update_topology(
        &mut self,
        sent: Option<wire::StreamsGroupTopologyValue>,
        topics: &TopicsImage,
    ) -> Result<(Arc<Layout>, i32), Rejection> {
        match (sent, &self.group.topology) {
            (Some(sent), None) => {
                self.write(
                    wire::StreamsGroupTopologyKey { group_id: self.group_id.to_string() },
                    Some(Value::StreamsGroupTopology(sent)),
                );
            }
            (Some(sent), Some(stored)) if sent.epoch >= stored.epoch && sent != **stored => {
                let message = "The topology differs from the group's, which cannot be updated. Stop the application and run it \
                               once with group.protocol=classic, or use a new application.id.";
                return reject(ErrorCode::InvalidRequest, message);
            }
            _ => {}
        }

        let Some(topology) = &self.group.topology else {
            return reject(
                ErrorCode::FencedMemberEpoch,
                "The group has no topology. The member must rejoin.",
            );
        };

        let layout = match self.group.soft.layout.take() {
            Some((known, layout)) if known.by_id.ptr_eq(&topics.by_id) => layout,
            _ => Arc::new(Layout::from_topology(topology, topics)?),
        };
        self.group.soft.layout = Some((topics.clone(), Arc::clone(&layout)));
        Ok((layout, topology.epoch))
    }

    fn update_epoch(
        &mut self,
        layout: &Layout,
        topology_epoch: i32,
        settings: &StreamsSettings,
        is_changed: bool,
    ) {
        let config = |key: &str, value| LastAssignmentConfig { key: key.to_owned(), value };
        let mut configs = vec![config("num.standby.replicas", settings.standby_count.to_string())];
        if !settings.location_tags.is_empty() {
            configs.push(config("rack.aware.assignment.tags", settings.location_tags.join(",")));
        }

        // The epochs of a topology description that Apache Kafka has stored stay as they are.
        let metadata = wire::StreamsGroupMetadataValue {
            metadata_hash: layout.hash,
            validated_topology_epoch: if layout.problem.is_none() { topology_epoch } else { -1 },
            last_assignment_configs: Some(configs),
            ..*self.group.metadata
        };
        if is_changed || metadata != *self.group.metadata {
            self.bump_epoch(metadata);
        }
    }

    fn is_assignment_due(&self, settings: &KindSettings) -> bool {
        self.group.metadata.epoch > self.group.assignment_epoch
            && self.now.instant >= self.group.soft.delayed_until
            && settings.allows_assignment(self.group.assignment_timestamp, self.now)
    }

    fn update_targets(&mut self, layout: &Layout, settings: &StreamsSettings) {
        let group = &self.group;
        let assignment_epoch = group.metadata.epoch;
        tracing::info!(
            group_id = &*self.group_id,
            assignment_epoch,
            members = group.members.len(),
            "computed a new target assignment; the group is rebalancing"
        );

        for (id, target) in group.assign(layout, settings) {
            if self.group.targets.get(&id).is_none_or(|old| **old != target) {
                self.write_target(&id, &target);
            }
        }

        self.write_assignment_epoch(self.now.wall.0);
    }

    /// Records that the targets are those of the group's epoch.
    pub(super) fn write_assignment_epoch(&mut self, assignment_timestamp: i64) {
        let value = wire::StreamsGroupTargetAssignmentMetadataValue {
            assignment_epoch: self.group.metadata.epoch,
            assignment_timestamp,
        };
        let key = wire::StreamsGroupTargetAssignmentMetadataKey { group_id: self.group_id.to_string() };
        self.write(key, Some(Value::StreamsGroupTargetAssignmentMetadata(value)));
    }

    /// The group's statuses, in Kafka's order.
    fn statuses(&self, member_id: &str, layout: &Layout, topology_epoch: i32) -> Vec<Status> {
        let group = &self.group;
        let mut statuses = Vec::new();
        if group.members[member_id].topology_epoch < topology_epoch {
            let detail = format!("The group has a newer topology, of epoch {topology_epoch}.");
            statuses.push(Code::StaleTopology.with(detail));
        }

        // Without this status, a client that has no tasks yet reports that it is running.
        if self.now.instant < group.soft.delayed_until {
            let detail = "The group waits streams.initial.rebalance.delay.ms for more members.";
            statuses.push(Code::AssignmentDelayed.with(detail));
        } else if group.metadata.epoch > group.assignment_epoch {
            let detail = "The group waits streams.assignment.interval.ms between two assignments.";
            statuses.push(Code::AssignmentDelayed.with(detail));
        }

        statuses.extend(layout.problem.clone());
        if let Some(id) = &group.soft.shutdown_by {
            let detail = format!("Member {id} has failed, and requests that the application shuts down.");
            statuses.push(Code::ShutdownApplication.with(detail));
        }
        statuses
    }

    fn missing_tags(&self, member_id: &str, settings: &StreamsSettings) -> Option<Status> {
        let tags = &self.group.members[member_id].client_tags;
        let missing = settings.location_tags.iter().filter(|key| tags.iter().all(|tag| tag.key != **key));
        let configs = Vec::from_iter(missing.map(|key| format!("client.tag.{key}")));
        if configs.is_empty() {
            return None;
        }
        let detail = format!(
            "The group places standby tasks by tags that this instance lacks. Set {}.",
            some_of(configs.iter())
        );
        Some(Code::MissingClientTags.with(detail))
    }
}
