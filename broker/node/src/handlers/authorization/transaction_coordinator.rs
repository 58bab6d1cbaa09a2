//! The permissions to extend, end, describe and list transactions.

use std::collections::BTreeSet;

use model::ErrorCode;
use security::acl::Operation::{ClusterAction, Describe, Read, Write};
use security::acl::ResourceType::{Group, Topic, TransactionalId};

use super::{Access, RequiredRights, Verdict, remove_denied};
use crate::handlers::transactions::{BATCHED_VERSION, RequestedPartitions, undescribed};

const ID_DENIED: ErrorCode = ErrorCode::TransactionalIdAuthorizationFailed;

/// CLUSTER_ACTION in the versions that brokers send. A client needs WRITE on the transactional id and on every topic;
/// otherwise no partition is added.
impl RequiredRights for wire::AddPartitionsToTxnRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        if access.version >= BATCHED_VERSION {
            return Verdict::allow_if(access.check_cluster(ClusterAction), || {
                wire::AddPartitionsToTxnResponse {
                    error_code: ErrorCode::ClusterAuthorizationFailed.code(),
                    ..Default::default()
                }
            });
        }

        let is_id_allowed = access.check(Write, TransactionalId, &self.v3_and_below_transactional_id);
        let names = self.v3_and_below_topics.iter().map(|topic| topic.name.as_str());
        let denied: BTreeSet<_> =
            names.filter(|name| is_id_allowed && !access.check(Write, Topic, name)).collect();
        Verdict::allow_if(is_id_allowed && denied.is_empty(), || {
            let refusal = |topic: &str| {
                if is_id_allowed {
                    denied.contains(topic).then_some(ErrorCode::TopicAuthorizationFailed)
                } else {
                    Some(ID_DENIED)
                }
            };
            let requested = RequestedPartitions::from_topics(&self.v3_and_below_topics);
            wire::AddPartitionsToTxnResponse {
                results_by_topic_v3_and_below: requested.refused(&access.image, refusal),
                ..Default::default()
            }
        })
    }
}

/// WRITE on the transactional id, and READ on the group.
impl RequiredRights for wire::AddOffsetsToTxnRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let error = if !access.check(Write, TransactionalId, &self.transactional_id) {
            ID_DENIED
        } else if !access.check(Read, Group, &self.group_id) {
            ErrorCode::GroupAuthorizationFailed
        } else {
            return Verdict::Allow;
        };
        Verdict::Deny(wire::AddOffsetsToTxnResponse { error_code: error.code(), ..Default::default() })
    }
}

/// WRITE on the transactional id.
impl RequiredRights for wire::EndTxnRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        Verdict::allow_if(access.check(Write, TransactionalId, &self.transactional_id), || {
            wire::EndTxnResponse { error_code: ID_DENIED.code(), ..Default::default() }
        })
    }
}

/// DESCRIBE on each transactional id. Topics without DESCRIBE are left out.
impl RequiredRights for wire::DescribeTransactionsRequest {
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response> {
        let denied = remove_denied(&mut self.transactional_ids, |id| {
            (!access.check(Describe, TransactionalId, id)).then(|| undescribed(id, ID_DENIED))
        });
        Verdict::amend(|response: &mut Self::Response, access| {
            for state in &mut response.transaction_states {
                state.topics.retain(|topic| access.reveals(Describe, Topic, &topic.topic));
            }
            response.transaction_states.extend(denied);
        })
    }
}

/// Lists only the transactional ids with DESCRIBE.
impl RequiredRights for wire::ListTransactionsRequest {
    fn authorize(&mut self, _: &Access) -> Verdict<Self::Response> {
        Verdict::amend(|response: &mut Self::Response, access| {
            let states = &mut response.transaction_states;
            states.retain(|state| access.reveals(Describe, TransactionalId, &state.transactional_id));
        })
    }
}
