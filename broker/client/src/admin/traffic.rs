//! The brokers' traffic, through Ottla's own API DescribeTraffic.

use std::collections::BTreeMap;
use std::time::Duration;

use env::Env;
use futures::future::try_join_all;
use model::{ClientTraffic, NodeId, PartitionIndex, TopicPartition};
use wire::{DescribeTrafficRequest, DescribeTrafficResponse};

use crate::client::Route;
use crate::{Client, ClientError};

impl<E: Env> Client<E> {
    /// The counters of these brokers. Fails with [`ClientError::Unsupported`] if one is Apache Kafka or an older Ottla.
    pub async fn describe_traffic(
        &self,
        brokers: &[NodeId],
    ) -> Result<BTreeMap<NodeId, ClientTraffic>, ClientError> {
        let described = brokers.iter().map(|&id| async move {
            let check = |it: &DescribeTrafficResponse| {
                ClientError::check(
                    || format!("the traffic of broker {id}"),
                    it.error_code,
                    it.error_message.as_deref(),
                )
            };
            let response =
                self.call(Route::Broker(id), i16::MAX, |_| DescribeTrafficRequest::default(), check).await;
            response.map(|response| (id, counters(&response)))
        });
        Ok(try_join_all(described).await?.into_iter().collect())
    }
}

fn counters(response: &DescribeTrafficResponse) -> ClientTraffic {
    let unsigned = |number: i64| number.max(0) as u64;
    let led = response.topics.iter().flat_map(|topic| {
        topic.partitions.iter().map(move |it| {
            (
                TopicPartition::new(&topic.name, PartitionIndex(it.index)),
                [it.bytes_in, it.bytes_out].map(unsigned),
            )
        })
    });
    ClientTraffic {
        elapsed: Duration::from_millis(unsigned(response.elapsed_ms)),
        led: led.collect(),
        follower_bytes_out: unsigned(response.follower_bytes_out),
    }
}
