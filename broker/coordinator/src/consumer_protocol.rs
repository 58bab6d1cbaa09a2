//! Reads a member's subscribed topics, the only part of the consumer protocol that the coordinator needs.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use wire::{DecodeError, Decoder, Limits};

/// The protocol type of consumers, as opposed to Connect's workers and others.
pub(crate) const PROTOCOL_TYPE: &str = "consumer";

/// The topics in a subscription. Every version starts like version 0, so unknown versions decode too.
///
/// # Errors
/// If the bytes are not a subscription.
pub(crate) fn subscribed_topics(subscription: Bytes) -> Result<BTreeSet<Arc<str>>, DecodeError> {
    let mut decoder = Decoder::new(subscription, Limits::REQUEST);
    let _version = decoder.i16()?;
    let topics = decoder.array(false, |d| d.string(false))?;
    Ok(topics.into_iter().map(Arc::from).collect())
}
