//! The subscriptions and assignments that consumers embed in the requests of the classic protocol.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use wire::consumer_protocol_assignment::TopicPartition;
use wire::{ConsumerProtocolAssignment, ConsumerProtocolSubscription, DecodeError, Decoder, Limits, Message};

/// The protocol type of consumers, as opposed to Connect's workers and others.
pub(crate) const PROTOCOL_TYPE: &str = "consumer";

/// Enough for any list of distinct topics: a name of three letters decodes to less than six times its size.
const LIMITS: Limits = Limits { factor: 6, ..Limits::REQUEST };

/// The topics in a subscription. Every version starts like version 0, so unknown versions decode too.
///
/// # Errors
/// If the bytes are not a subscription.
pub(crate) fn subscribed_topics(subscription: Bytes) -> Result<BTreeSet<Arc<str>>, DecodeError> {
    let mut decoder = Decoder::new(subscription, LIMITS);
    let _version = decoder.i16()?;
    let topics = decoder.array(/* flexible */ false, |d| d.string(/* flexible */ false))?;
    Ok(topics.into_iter().map(Arc::from).collect())
}

/// Decodes a whole subscription.
pub(crate) fn subscription(bytes: Bytes) -> Result<ConsumerProtocolSubscription, DecodeError> {
    decode(bytes)
}

/// Decodes an assignment. A member that has none yet has no bytes.
pub(crate) fn assignment(bytes: Bytes) -> Result<ConsumerProtocolAssignment, DecodeError> {
    if bytes.is_empty() { Ok(ConsumerProtocolAssignment::default()) } else { decode(bytes) }
}

/// Encodes an assignment in the version of the member's subscription.
pub(crate) fn encode_assignment(assigned_partitions: Vec<TopicPartition>, subscription: &[u8]) -> Bytes {
    let version = subscription.first_chunk().map_or(0, |bytes| i16::from_be_bytes(*bytes));
    let version = version.clamp(0, *ConsumerProtocolAssignment::VERSIONS.end());
    let assignment = ConsumerProtocolAssignment { assigned_partitions, user_data: None };
    wire::encode_versioned(&assignment, version).expect("topic names fit a protocol string")
}

/// A newer version only appends fields, so it is read as the newest known one.
fn decode<M: Message>(bytes: Bytes) -> Result<M, DecodeError> {
    let mut decoder = Decoder::new(bytes, LIMITS);
    let version = decoder.i16()?.min(*M::VERSIONS.end());
    M::decode(&mut decoder, version)
}
