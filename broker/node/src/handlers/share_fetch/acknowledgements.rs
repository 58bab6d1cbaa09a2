//! ShareAcknowledge, and the acknowledgements that a ShareFetch carries.
//!
//! The acknowledgements of one partition succeed or fail together. Partitions are independent, and are stored
//! concurrently.

use std::collections::BTreeMap;
use std::sync::Arc;

use env::Env;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use model::{ErrorCode, Offset};
use share::{Acknowledgements, Limits, Renewals, ShareError};
use wire::share_acknowledge_response::{NodeEndpoint, PartitionData, ShareAcknowledgeTopicResponse};
use wire::{ShareAcknowledgeRequest, ShareAcknowledgeResponse, ShareFetchRequest};

use super::validation::{RequestError, check_read_permission, validate_member};
use crate::handlers::Call;
use crate::handlers::current_leader::Leaders;
use crate::shares::{FINAL_EPOCH, INITIAL_EPOCH, Member, PartitionId, Shares};

/// The most partitions of one request that wait for their share coordinators at the same time.
const CONCURRENT_PARTITIONS: usize = 256;

const CANNOT_OPEN_SESSION: ShareError =
    ShareError::new(ErrorCode::InvalidShareSessionEpoch, "Only ShareFetch opens a share session.");

pub(super) type ByPartition<T> = BTreeMap<PartitionId, Result<T, ShareError>>;

/// A request that carries acknowledgements.
pub(super) trait TakeAcknowledgements {
    /// Takes all partitions out of the request, each with its acknowledgements or the first error in them.
    fn take_acknowledgements(&mut self) -> ByPartition<Acknowledgements>;
}

/// The two requests have the same fields in different types.
macro_rules! impl_take_acknowledgements {
    ($request:ty) => {
        impl TakeAcknowledgements for $request {
            fn take_acknowledgements(&mut self) -> ByPartition<Acknowledgements> {
                let renewals = if self.is_renew_ack { Renewals::Announced } else { Renewals::NotAnnounced };
                let mut by_partition = ByPartition::new();

                for topic in std::mem::take(&mut self.topics) {
                    for partition in topic.partitions {
                        // A request may name a partition more than once.
                        let id = PartitionId { topic_id: topic.topic_id, index: partition.partition_index };
                        let entry = by_partition.entry(id).or_insert(Ok(Acknowledgements::default()));

                        for batch in partition.acknowledgement_batches {
                            let Ok(parsed) = entry else { break };
                            let offsets = Offset(batch.first_offset)..=Offset(batch.last_offset);
                            if let Err(error) = parsed.add(offsets, &batch.acknowledge_types, renewals) {
                                *entry = Err(error);
                            }
                        }
                    }
                }
                by_partition
            }
        }
    };
}

impl_take_acknowledgements!(ShareFetchRequest);
impl_take_acknowledgements!(ShareAcknowledgeRequest);

pub(crate) async fn acknowledge<E: Env>(
    shares: Arc<Shares<E>>,
    call: Call<E>,
    mut request: ShareAcknowledgeRequest,
) -> ShareAcknowledgeResponse {
    let mut response = ShareAcknowledgeResponse::default();
    let member = match begin(&shares, &call, &request) {
        Ok(member) => member,
        Err(error) => {
            response.error_code = error.code.code();
            response.error_message = Some(error.message);
            return response;
        }
    };

    let limits = shares.limits(&member.group_id);
    let mut leaders = Leaders::new(&shares.replicas);
    let named = request.take_acknowledgements();
    let results =
        store_acknowledgements(&shares, &call, &member, request.share_session_epoch, named, &limits).await;

    for (PartitionId { topic_id, index }, result) in results {
        let mut data = PartitionData { partition_index: index, ..Default::default() };
        if let Err(error) = result {
            data.error_code = error.code.code();
            data.error_message = Some(error.message.to_owned());
            if error.code == ErrorCode::NotLeaderOrFollower {
                (data.current_leader.leader_id, data.current_leader.leader_epoch) =
                    leaders.find("", topic_id, index);
            }
        }

        match response.responses.last_mut() {
            Some(topic) if topic.topic_id == topic_id => topic.partitions.push(data),
            _ => response.responses.push(ShareAcknowledgeTopicResponse { topic_id, partitions: vec![data] }),
        }
    }

    response.node_endpoints = leaders.endpoints(&call.peer.listener.name, |node_id, host, port, rack| {
        NodeEndpoint { node_id, host, port, rack }
    });
    response.acquisition_lock_timeout_ms = limits.lock_duration.as_millis() as i32;
    response
}

/// Stores the acknowledgements of a request, and then closes the session if `session_epoch` requests that.
pub(super) async fn store_acknowledgements<E: Env>(
    shares: &Shares<E>,
    call: &Call<E>,
    member: &Member,
    session_epoch: i32,
    named: ByPartition<Acknowledgements>,
    limits: &Limits,
) -> ByPartition<()> {
    let access = call.access();
    let mut results = ByPartition::new();
    let mut storing = FuturesUnordered::new();

    for (id, parsed) in named {
        let permission = check_read_permission(access.as_ref(), id.topic_id);
        match (parsed, permission) {
            (Ok(parsed), _) if parsed.is_empty() => {
                results.insert(id, Ok(()));
            }
            (Err(error), _) | (Ok(_), Err(error)) => {
                results.insert(id, Err(error));
            }
            (Ok(parsed), Ok(())) => {
                storing.push(async move { (id, shares.acknowledge(member, id, parsed, limits).await) });
            }
        }

        if storing.len() == CONCURRENT_PARTITIONS
            && let Some((id, result)) = storing.next().await
        {
            results.insert(id, result);
        }
    }
    while let Some((id, result)) = storing.next().await {
        results.insert(id, result);
    }

    if session_epoch == FINAL_EPOCH {
        shares.close_session(member);
    }
    results
}

/// Validates a ShareAcknowledge request and advances the epoch of its session.
fn begin<E: Env>(
    shares: &Shares<E>,
    call: &Call<E>,
    request: &ShareAcknowledgeRequest,
) -> Result<Member, RequestError> {
    let member = validate_member(call, request.group_id.as_deref(), request.member_id.as_deref())?;
    if request.share_session_epoch == INITIAL_EPOCH {
        return Err(CANNOT_OPEN_SESSION.into());
    }

    shares.update_session(&member, request.share_session_epoch, &[], &[])?;
    Ok(member)
}
