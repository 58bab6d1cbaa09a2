//! The coordinators' records on which the records of flushed topics depend.
//!
//! If a power loss kept a transaction's records but not its state, no marker would end it, and the producer's next commit would
//! expose it. If it kept the commit but not the offsets, the input would be processed twice. Every replica selects these batches
//! by their content, so followers need no signal from their leader. A cluster without flushed topics has no rules.

use bytes::Bytes;
use controller::config::{FlushedTopics, NodeConfigs};
use records::{BatchHeader, Compression, RecordViews};
use storage::FlushRule;
use transactions::TransactionRecord;

const OFFSETS_TOPIC: &str = "__consumer_offsets";
const TRANSACTIONS_TOPIC: &str = "__transaction_state";

/// The topics whose logs must be reconfigured when another topic gains or loses its flush policy.
pub(crate) const TOPICS_WITH_FLUSH_RULES: [&str; 2] = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC];

/// The rule for a topic's logs, if they need one.
pub(super) fn flush_rule(configs: &NodeConfigs<'_>, topic: &str) -> Option<FlushRule> {
    if !TOPICS_WITH_FLUSH_RULES.contains(&topic) {
        return None;
    }

    let flushed = configs.flushed_topics()?;
    if topic == OFFSETS_TOPIC {
        // A group coordinator does not know which topics a transaction writes to.
        return Some(FlushRule::new(|header, _| header.attributes.is_transactional()));
    }
    // A batch that cannot be read in place is flushed.
    Some(FlushRule::new(move |header, body| affects_flushed_topic(&flushed, header, body).unwrap_or(true)))
}

/// Whether flushed records may depend on a batch of `__transaction_state`. They never depend on the completion of a
/// transaction: without that record, its markers are written again.
fn affects_flushed_topic(flushed: &FlushedTopics, header: &BatchHeader, body: &[u8]) -> Option<bool> {
    if header.attributes.compression().ok()? != Compression::None {
        return None;
    }

    for view in RecordViews::new(header, body) {
        let view = view.ok()?;
        let key = Bytes::copy_from_slice(view.key?);
        let record = TransactionRecord::decode(key, view.value.map(Bytes::copy_from_slice)).ok()?;

        let has_flushed_topic =
            record.topics().any(|topic| topic == OFFSETS_TOPIC || flushed.contains(topic));
        if has_flushed_topic || record.is_initialization() {
            return Some(true);
        }
    }
    Some(false)
}
