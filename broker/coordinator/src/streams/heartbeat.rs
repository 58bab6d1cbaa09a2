//! StreamsGroupHeartbeat, with which a member joins, confirms its tasks and leaves.

use std::sync::Arc;

use image::TopicsImage;
use model::ErrorCode;
use wire::streams_group_heartbeat_response::{Status, TaskIds};
use wire::streams_group_member_metadata_value::{Endpoint, KeyValue};
use wire::streams_group_metadata_value::LastAssignmentConfig;
use wire::{
    GroupRecordKey as Key, GroupRecordValue as Value, StreamsGroupHeartbeatRequest as Request,
    StreamsGroupHeartbeatResponse as Response,
};

use super::StreamsGroup;
use super::layout::{Code, Layout};
use super::tasks::{Role, Tasks, lists, tasks};
use super::validation::validate;
use crate::consumer::{JOIN_EPOCH, LEAVE_EPOCH, MemberTimer, Rejection, millis, reject};
use crate::coordinator::GroupCoordinator;
use crate::decision::Decision;
use crate::draft::{Draft, GroupKind, KindSettings, fenced_member, unknown_member};
use crate::group::GroupState;
use crate::request::{GroupResponse, Now, RequestContext};

impl GroupCoordinator {
    pub(crate) fn decide_streams_heartbeat(
        &self,
        context: &RequestContext<'_>,
        request: &Request,
        now: Now,
    ) -> Result<Decision, Rejection> {
        let (topology, id, epoch) = (validate(request)?, &*request.member_id, request.member_epoch);
        let mut draft = self.streams_draft(&request.group_id, epoch == JOIN_EPOCH, now)?;
        let settings = context.cluster.kind_settings(GroupKind::Streams, &request.group_id);
        let owned = request
            .active_tasks
            .as_ref()
            .zip(request.standby_tasks.as_ref())
            .map(|(active, standby)| tasks!(active, standby));
        draft.admit(request, owned.as_ref(), &settings)?;
        if request.shutdown_application {
            draft.group.soft.shutdown_by.get_or_insert_with(|| id.into());
        }
        let mut response = Response {
            member_id: id.to_owned(),
            member_epoch: epoch,
            status: Some(Vec::new()),
            ..Default::default()
        };
        if epoch == LEAVE_EPOCH {
            draft.remove_member(id, "it left the group");
            return Ok(draft.respond(context, GroupResponse::StreamsGroupHeartbeat(response, Vec::new())));
        }
        let (topics, before, is_changed) =
            (context.cluster.topics(), draft.group.current(id), draft.update_member(context, request));
        let (layout, topology_epoch) = draft.update_topology(topology, topics)?;
        draft.update_epoch(&layout, topology_epoch, &settings, is_changed);
        draft.update_targets(&layout, &settings);
        if let Some(next) = draft.group.reconcile(id, owned.as_ref()) {
            let ([key, ..], timeout) = (draft.keys(id), millis(draft.group.members[id].rebalance_timeout_ms));
            draft.write(key, Some(Value::StreamsGroupCurrentMemberAssignment(next.to_record())));
            draft.set_timer(id, MemberTimer::Revocation, (!next.revoking.is_empty()).then_some(timeout));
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
            (response.active_tasks, response.standby_tasks, response.warmup_tasks) =
                (Some(active), Some(standby), Some(Vec::new()));
        }
        // A client derives from the interval how long it waits for missing topics.
        let is_waiting = layout.problem.is_none() && !current.is_stable_at(draft.group.metadata.epoch);
        (response.member_epoch, response.heartbeat_interval_ms) =
            (current.epoch, settings.heartbeat_interval_ms(is_waiting));
        response.status = Some(draft.statuses(id, &layout, topology_epoch));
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
    fn keys(&self, member_id: &str) -> [Key; 3] {
        let (group_id, member_id) = (self.group_id.to_string(), member_id.to_owned());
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

    /// Accepts a member's epoch, and its previous one if it has only missed a response.
    fn admit(
        &mut self,
        request: &Request,
        owned: Option<&Tasks>,
        settings: &KindSettings,
    ) -> Result<(), Rejection> {
        let (id, epoch, current) =
            (&*request.member_id, request.member_epoch, self.group.current(&request.member_id));
        if self.group.members.is_empty() {
            (self.group.soft.delayed_until, self.group.soft.shutdown_by) =
                (self.now.instant + settings.initial_delay, None);
        }
        let owns_no_other =
            || owned.is_some_and(|owned| owned.iter().all(|task| current.assigned.contains_key(task)));
        match (self.group.members.contains_key(id), epoch) {
            (false, JOIN_EPOCH) => settings.check_capacity(GroupKind::Streams, self.group.members.len()),
            (false, _) => unknown_member(id),
            _ if [JOIN_EPOCH, LEAVE_EPOCH, current.epoch].contains(&epoch)
                || epoch == current.previous_epoch && owns_no_other() =>
            {
                Ok(())
            }
            _ => fenced_member(id, epoch, current.epoch),
        }
    }

    pub(crate) fn remove_member(&mut self, member_id: &str, reason: &str) {
        self.delete_member(member_id, self.keys(member_id), reason);
        self.bump_epoch((*self.group.metadata).clone());
    }

    fn bump_epoch(&mut self, mut metadata: wire::StreamsGroupMetadataValue) {
        metadata.epoch = metadata.epoch.saturating_add(1);
        self.write(
            wire::StreamsGroupMetadataKey { group_id: self.group_id.to_string() },
            Some(Value::StreamsGroupMetadata(metadata)),
        );
    }

    /// Returns whether the member has changed. A heartbeat omits the fields that have not.
    fn update_member(&mut self, context: &RequestContext<'_>, request: &Request) -> bool {
        let old = self.group.members.get(&*request.member_id).cloned();
        let known = old.as_deref().cloned().unwrap_or_default();
        let tags = request
            .client_tags
            .clone()
            .map(|tags| tags.into_iter().map(|it| KeyValue { key: it.key, value: it.value }).collect());
        let new = wire::StreamsGroupMemberMetadataValue {
            instance_id: None,
            rack_id: request.rack_id.clone().or(known.rack_id.filter(|rack| !rack.is_empty())),
            client_id: context.client_id.to_owned(),
            client_host: context.client_host.to_owned(),
            rebalance_timeout_ms: Some(request.rebalance_timeout_ms)
                .filter(|ms| *ms != -1)
                .unwrap_or(known.rebalance_timeout_ms),
            topology_epoch: request.topology.as_ref().map_or(known.topology_epoch, |topology| topology.epoch),
            process_id: request.process_id.clone().unwrap_or(known.process_id),
            user_endpoint: request
                .user_endpoint
                .clone()
                .map(|it| Endpoint { host: it.host, port: it.port })
                .or(known.user_endpoint),
            client_tags: tags.unwrap_or(known.client_tags),
        };
        let is_changed = old.as_deref() != Some(&new);
        if is_changed {
            let [.., key] = self.keys(&request.member_id);
            self.write(key, Some(Value::StreamsGroupMemberMetadata(new)));
        }
        is_changed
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
            _ => Arc::new(Layout::of(topology, topics)?),
        };
        self.group.soft.layout = Some((topics.clone(), Arc::clone(&layout)));
        Ok((layout, topology.epoch))
    }

    fn update_epoch(
        &mut self,
        layout: &Layout,
        topology_epoch: i32,
        settings: &KindSettings,
        is_changed: bool,
    ) {
        let standbys = LastAssignmentConfig {
            key: "num.standby.replicas".to_owned(),
            value: settings.standby_count.to_string(),
        };
        let metadata = wire::StreamsGroupMetadataValue {
            metadata_hash: layout.hash,
            validated_topology_epoch: if layout.problem.is_none() { topology_epoch } else { -1 },
            last_assignment_configs: Some(vec![standbys]),
            ..*self.group.metadata
        };
        if is_changed || metadata != *self.group.metadata {
            self.bump_epoch(metadata);
        }
    }

    fn update_targets(&mut self, layout: &Layout, settings: &KindSettings) {
        let (group, assignment_epoch) = (&self.group, self.group.metadata.epoch);
        let is_due = self.now.instant >= group.soft.delayed_until
            && settings.allows_assignment(group.assignment_timestamp, self.now);
        if assignment_epoch <= group.assignment_epoch || !is_due {
            return;
        }
        tracing::info!(
            group_id = &*self.group_id,
            assignment_epoch,
            members = group.members.len(),
            "computed a new target assignment; the group is rebalancing"
        );
        for (id, target) in group.assign(layout, settings.standby_count) {
            if self.group.targets.get(&id).is_none_or(|old| **old != target) {
                use wire::streams_group_target_assignment_member_value::TaskIds;
                let [active_tasks, standby_tasks] =
                    lists(&target, |subtopology_id, partitions| TaskIds { subtopology_id, partitions });
                let value = wire::StreamsGroupTargetAssignmentMemberValue {
                    active_tasks,
                    standby_tasks,
                    warmup_tasks: Vec::new(),
                };
                let [_, key, _] = self.keys(&id);
                self.write(key, Some(Value::StreamsGroupTargetAssignmentMember(value)));
            }
        }
        let value = wire::StreamsGroupTargetAssignmentMetadataValue {
            assignment_epoch,
            assignment_timestamp: self.now.wall.0,
        };
        let key = wire::StreamsGroupTargetAssignmentMetadataKey { group_id: self.group_id.to_string() };
        self.write(key, Some(Value::StreamsGroupTargetAssignmentMetadata(value)));
    }

    /// The layout's problem is the first.
    fn statuses(&self, member_id: &str, layout: &Layout, topology_epoch: i32) -> Vec<Status> {
        let group = &self.group;
        let statuses = [
            layout.problem.clone(),
            (group.members[member_id].topology_epoch < topology_epoch).then(|| {
                Code::StaleTopology
                    .with(format!("The group has a newer topology, of epoch {topology_epoch}."))
            }),
            (self.now.instant < group.soft.delayed_until).then(|| {
                Code::AssignmentDelayed
                    .with("The group waits streams.initial.rebalance.delay.ms for more members.")
            }),
            (group.soft.shutdown_by.as_ref()).map(|id| {
                Code::ShutdownApplication
                    .with(format!("Member {id} has failed, and requests that the application shuts down."))
            }),
        ];
        statuses.into_iter().flatten().collect()
    }
}
