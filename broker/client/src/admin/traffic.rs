//! The brokers' traffic, through Ottla's own API DescribeTraffic.

use std::collections::BTreeMap;
use std::time::Duration;

use env::Env;
use futures::future::try_join_all;
use model::{ClientTraffic, NodeId, PartitionIndex, TopicPartition};
use wire::{DescribeTrafficRequest, DescribeTrafficResponse};

use crate::client::Route;
use crate::{Client, ClientError};

/// One broker's counters of the traffic between zones and of its requests to buckets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ZoneTraffic {
    /// The time that the counters cover, which begins at the broker's start.
    pub elapsed: Duration,
    /// The topics with any traffic; empty if the broker has no rack.
    pub topics: BTreeMap<String, TopicZoneTraffic>,
    /// The bytes of topics with bucket transport that have crossed zones directly, by cause.
    pub fallbacks: BTreeMap<String, u64>,
    /// The writes to buckets, for tiered storage, backups and the bucket transport.
    pub bucket_writes: u64,
    /// The reads from buckets.
    pub bucket_reads: u64,
}

/// The bytes of one topic's records. A broker counts them with each replica, and forgets them when that is deleted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TopicZoneTraffic {
    /// Whether the topic has `ottla.transport=bucket`.
    pub uses_bucket: bool,
    /// From all producers.
    pub bytes_in: u64,
    /// From producers in other zones.
    pub cross_zone_bytes_in: u64,
    /// To consumers in other zones.
    pub cross_zone_bytes_out: u64,
    /// Sent directly to followers in other zones.
    pub cross_zone_replicated_bytes: u64,
    /// From producers whose zone is unknown.
    pub unknown_zone_bytes_in: u64,
    /// To consumers whose zone is unknown.
    pub unknown_zone_bytes_out: u64,
    /// What followers have got through the bucket.
    pub packed_bytes: u64,
}

impl TopicZoneTraffic {
    /// The bytes that have crossed zones, together with those of clients whose zone is unknown.
    pub fn possible_crossing_bytes(&self) -> u64 {
        let known = [self.cross_zone_bytes_in, self.cross_zone_bytes_out, self.cross_zone_replicated_bytes];
        let unknown = [self.unknown_zone_bytes_in, self.unknown_zone_bytes_out];
        known.into_iter().chain(unknown).fold(0, u64::saturating_add)
    }

    /// Adds the counters of another broker or topic.
    pub fn add(&mut self, other: &Self) {
        let mut other = *other;
        self.uses_bucket |= other.uses_bucket;
        for (own, added) in self.counters().into_iter().zip(other.counters()) {
            *own = own.saturating_add(*added);
        }
    }

    /// The growth since an earlier reading; `None` if a counter has fallen.
    pub fn since(&self, earlier: &Self) -> Option<Self> {
        let mut earlier = *earlier;
        let mut growth = *self;
        for (own, subtracted) in growth.counters().into_iter().zip(earlier.counters()) {
            *own = own.checked_sub(*subtracted)?;
        }
        Some(growth)
    }

    fn counters(&mut self) -> [&mut u64; 7] {
        [
            &mut self.bytes_in,
            &mut self.cross_zone_bytes_in,
            &mut self.cross_zone_bytes_out,
            &mut self.cross_zone_replicated_bytes,
            &mut self.unknown_zone_bytes_in,
            &mut self.unknown_zone_bytes_out,
            &mut self.packed_bytes,
        ]
    }
}

impl<E: Env> Client<E> {
    /// The counters of these brokers. Fails with [`ClientError::Unsupported`] if one is Apache Kafka or an older Ottla.
    pub async fn describe_traffic(
        &self,
        brokers: &[NodeId],
    ) -> Result<BTreeMap<NodeId, ClientTraffic>, ClientError> {
        let described = brokers.iter().map(|&id| async move {
            self.request_traffic(id).await.map(|response| (id, counters(&response)))
        });
        Ok(try_join_all(described).await?.into_iter().collect())
    }

    /// A broker's counters by zone; `None` if it has DescribeTraffic, but is too old to count by zone.
    pub async fn describe_zone_traffic(&self, broker: NodeId) -> Result<Option<ZoneTraffic>, ClientError> {
        self.request_traffic(broker).await.map(zone_counters)
    }

    async fn request_traffic(&self, broker: NodeId) -> Result<DescribeTrafficResponse, ClientError> {
        let check = |response: &DescribeTrafficResponse| {
            let subject = || format!("the traffic of broker {broker}");
            ClientError::check(subject, response.error_code, response.error_message.as_deref())
        };
        self.call(Route::Broker(broker), i16::MAX, |_| DescribeTrafficRequest::default(), check).await
    }
}

fn zone_counters(response: DescribeTrafficResponse) -> Option<ZoneTraffic> {
    // An older broker leaves this field at -1.
    let bucket_writes = u64::try_from(response.bucket_writes).ok()?;

    let topics = response.zone_topics.into_iter().map(|topic| {
        let counters = TopicZoneTraffic {
            uses_bucket: topic.uses_bucket,
            bytes_in: unsigned(topic.bytes_in),
            cross_zone_bytes_in: unsigned(topic.cross_zone_bytes_in),
            cross_zone_bytes_out: unsigned(topic.cross_zone_bytes_out),
            cross_zone_replicated_bytes: unsigned(topic.cross_zone_replicated_bytes),
            unknown_zone_bytes_in: unsigned(topic.unknown_zone_bytes_in),
            unknown_zone_bytes_out: unsigned(topic.unknown_zone_bytes_out),
            packed_bytes: unsigned(topic.packed_bytes),
        };
        (topic.name, counters)
    });
    let fallbacks =
        response.fallbacks.into_iter().map(|fallback| (fallback.cause, unsigned(fallback.size_bytes)));
    Some(ZoneTraffic {
        elapsed: Duration::from_millis(unsigned(response.elapsed_ms)),
        topics: topics.collect(),
        fallbacks: fallbacks.collect(),
        bucket_writes,
        bucket_reads: unsigned(response.bucket_reads),
    })
}

fn counters(response: &DescribeTrafficResponse) -> ClientTraffic {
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

fn unsigned(number: i64) -> u64 {
    number.max(0) as u64
}
