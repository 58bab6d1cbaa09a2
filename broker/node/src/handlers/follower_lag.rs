//! DescribeFollowerLag: why this broker's replicas are outside their ISRs.

use std::sync::Arc;

use env::Env;
use wire::describe_follower_lag_response::LagBehindLeader;
use wire::{DescribeFollowerLagRequest, DescribeFollowerLagResponse};

use super::Call;
use crate::replicas::ReplicaManager;

pub(crate) async fn describe<E: Env>(
    replicas: Arc<ReplicaManager<E>>,
    _: Call<E>,
    _: DescribeFollowerLagRequest,
) -> DescribeFollowerLagResponse {
    let leaders = replicas.follower_lag().into_iter().map(|lag| LagBehindLeader {
        leader_id: lag.leader.0,
        partition_count: i32::try_from(lag.partition_count).unwrap_or(i32::MAX),
        is_failing: lag.cause.is_failure(),
        cause: lag.cause.to_string(),
    });
    DescribeFollowerLagResponse { leaders: leaders.collect(), ..Default::default() }
}
