//! Membership in a group whose members divide their work by rank, with no subscriptions.

use std::time::Duration;

use bytes::{Buf, Bytes};
use env::Env;
use model::ErrorCode;
use parking_lot::Mutex;
use wire::join_group_request::JoinGroupRequestProtocol;
use wire::leave_group_request::MemberIdentity;
use wire::sync_group_request::SyncGroupRequestAssignment;
use wire::{HeartbeatRequest, JoinGroupRequest, LeaveGroupRequest, Request, SyncGroupRequest};

use crate::client::Route;
use crate::error::Subject;
use crate::{Client, ClientError, Lane, RetryClass};

/// A member's place in one generation of its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rank {
    /// The generation.
    pub generation: i32,
    /// The member's number, from 0.
    pub index: u32,
    /// The number of members.
    pub count: u32,
}

/// A member of a group that gives each member a rank. Every call is one attempt; the caller sends the heartbeats.
pub struct RankedMember<E: Env> {
    client: Client<E>,
    group: String,
    protocol_type: &'static str,
    session_timeout: Duration,
    id: Mutex<String>,
}

impl<E: Env> RankedMember<E> {
    /// A member that has not joined yet. A rebalance waits for other members for `session_timeout`.
    pub fn new(
        client: Client<E>,
        group: String,
        protocol_type: &'static str,
        session_timeout: Duration,
    ) -> Self {
        Self { client, group, protocol_type, session_timeout, id: Mutex::default() }
    }

    async fn call<R: Request>(
        &self,
        lane: Lane,
        build: impl Fn(i16) -> R,
        code: impl Fn(&R::Response) -> i16,
    ) -> Result<R::Response, ClientError> {
        let limit = if lane == Lane::Group { self.session_timeout * 2 } else { self.session_timeout / 2 };
        let response =
            self.client.call_once(Route::Coordinator(&self.group, lane), i16::MAX, build, limit).await;
        let checked = response.and_then(|response| {
            ClientError::check(|| Subject::group(&self.group), code(&response), None).map(|()| response)
        });

        match &checked {
            Err(error) if error.code() == Some(ErrorCode::UnknownMemberId) => self.id.lock().clear(),
            Err(error) if error.retry_class() != RetryClass::Never => {
                self.client.invalidate_coordinator(&self.group)
            }
            _ => {}
        }
        checked
    }

    /// Joins the group, or joins it again after a failed heartbeat.
    pub async fn join(&self) -> Result<Rank, ClientError> {
        let timeout_ms = self.session_timeout.as_millis() as i32;
        let joined = loop {
            let build = |_| JoinGroupRequest {
                group_id: self.group.clone(),
                session_timeout_ms: timeout_ms,
                rebalance_timeout_ms: timeout_ms,
                member_id: self.id.lock().clone(),
                protocol_type: self.protocol_type.to_owned(),
                protocols: vec![JoinGroupRequestProtocol { name: "rank".to_owned(), metadata: Bytes::new() }],
                ..Default::default()
            };

            let id_required = ErrorCode::MemberIdRequired.code();
            let code = |joined: &wire::JoinGroupResponse| {
                if joined.error_code == id_required { 0 } else { joined.error_code }
            };
            let joined = self.call(Lane::Group, build, code).await?;
            self.id.lock().clone_from(&joined.member_id);
            if joined.error_code == 0 {
                break joined;
            }
        };

        let mut members: Vec<&String> = joined.members.iter().map(|member| &member.member_id).collect();
        members.sort();
        let mut assignments = Vec::new();
        for (index, id) in members.iter().enumerate() {
            let assignment = [index as u32, members.len() as u32].map(u32::to_be_bytes).concat().into();
            assignments.push(SyncGroupRequestAssignment { member_id: (*id).clone(), assignment });
        }

        let build = |_| SyncGroupRequest {
            group_id: self.group.clone(),
            generation_id: joined.generation_id,
            member_id: joined.member_id.clone(),
            protocol_type: Some(self.protocol_type.to_owned()),
            protocol_name: joined.protocol_name.clone(),
            assignments: assignments.clone(),
            ..Default::default()
        };

        let mut assignment = self.call(Lane::Group, build, |synced| synced.error_code).await?.assignment;
        match (assignment.try_get_u32(), assignment.try_get_u32()) {
            (Ok(index), Ok(count)) if index < count => {
                Ok(Rank { generation: joined.generation_id, index, count })
            }
            _ => {
                Err(ClientError::NotAvailable(format!("the leader of group {} assigned no rank", self.group)))
            }
        }
    }

    /// Sends a heartbeat. Its success proves that no member has a rank of a later generation yet.
    pub async fn heartbeat(&self, rank: Rank) -> Result<(), ClientError> {
        let build = |_| HeartbeatRequest {
            group_id: self.group.clone(),
            generation_id: rank.generation,
            member_id: self.id.lock().clone(),
            ..Default::default()
        };
        // The shared connection could be busy with a write that waits for followers.
        self.call(Lane::Heartbeat, build, |response| response.error_code).await.map(drop)
    }

    /// Leaves the group, so that the others need not wait for the session timeout.
    pub async fn leave(&self) -> Result<(), ClientError> {
        let group_id = self.group.clone();
        let member_id = std::mem::take(&mut *self.id.lock());
        if member_id.is_empty() {
            return Ok(());
        }

        let build = |version| {
            let group_id = group_id.clone();
            let member_id = member_id.clone();
            match version {
                0..=2 => LeaveGroupRequest { group_id, member_id, ..Default::default() },
                _ => {
                    let members =
                        vec![MemberIdentity { member_id, group_instance_id: None, ..Default::default() }];
                    LeaveGroupRequest { group_id, members, ..Default::default() }
                }
            }
        };
        self.call(Lane::Heartbeat, build, |response| response.error_code).await.map(drop)
    }
}
