//! Why replicas are outside their ISRs, through Ottla's own API DescribeFollowerLag.

use std::fmt;

use env::Env;
use model::NodeId;
use wire::{DescribeFollowerLagRequest, DescribeFollowerLagResponse};

use crate::client::Route;
use crate::{Client, ClientError};

/// The replicas on one broker that are behind one leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FollowerLag {
    /// The broker that has the replicas.
    pub follower: NodeId,
    /// The broker that leads their partitions.
    pub leader: NodeId,
    /// How many of them are outside their ISRs.
    pub partition_count: u32,
    /// Whether they stay behind until something is repaired. Otherwise they are catching up.
    pub is_failing: bool,
    /// The follower's explanation.
    pub cause: String,
}

impl fmt::Display for FollowerLag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "broker {} is behind broker {}: {}", self.follower, self.leader, self.cause)
    }
}

impl<E: Env> Client<E> {
    /// Why a broker's replicas are behind. Fails with [`ClientError::Unsupported`] if it is Apache Kafka or an older Ottla.
    pub async fn describe_follower_lag(&self, follower: NodeId) -> Result<Vec<FollowerLag>, ClientError> {
        let check = |response: &DescribeFollowerLagResponse| {
            let subject = || format!("the replicas of broker {follower}");
            ClientError::check(subject, response.error_code, response.error_message.as_deref())
        };
        let request = |_| DescribeFollowerLagRequest::default();
        let response = self.call(Route::Broker(follower), i16::MAX, request, check).await?;

        let lags = response.leaders.into_iter().map(|lag| FollowerLag {
            follower,
            leader: NodeId(lag.leader_id),
            partition_count: lag.partition_count.max(0).unsigned_abs(),
            is_failing: lag.is_failing,
            cause: lag.cause,
        });
        Ok(lags.collect())
    }
}
