//! The configs of a topic whose change makes the brokers refuse what they accept today, respond later, or count a
//! record's age from another time. The values are effective ones, as in [`super::retention`].

use model::zones::TRANSPORT_KEY;

use super::Pair;
use super::retention::Effective;
use crate::Reason;

/// Each limit, and what follows if it is lowered.
const LIMITS: [(&str, &str); 4] = [
    ("max.message.bytes", "larger batches are refused"),
    ("max.decompressed.message.bytes", "larger records are refused"),
    ("message.timestamp.before.max.ms", "records with an older timestamp are refused"),
    ("message.timestamp.after.max.ms", "records with a later timestamp are refused"),
];
const TIMESTAMP_TYPE: &str = "message.timestamp.type";

/// The reason, the key and the message of each such change.
pub(crate) fn changes(topics: Pair<Effective<'_>>) -> Vec<(Reason, &'static str, String)> {
    let describe = |key: &str, effect: &str| {
        let values = topics.map(|topic| topic.printed(key));
        format!("{key} {} -> {}: {effect}", values.old, values.new)
    };

    let mut changes = Vec::new();
    for (key, effect) in LIMITS {
        let limits = topics.and_then(|topic| topic.number(key));
        if limits.is_some_and(|limits| limits.new < limits.old) {
            changes.push((Reason::LimitLowered, key, describe(key, effect)));
        }
    }

    let types = topics.map(|topic| topic.value(TIMESTAMP_TYPE));
    if types.differs() && types.new == "CreateTime" {
        let effect =
            "retention counts from the producers' timestamps, so a record with an old one is deleted early";
        changes.push((Reason::DependsOnLiveState, TIMESTAMP_TYPE, describe(TIMESTAMP_TYPE, effect)));
    }

    let transports = topics.map(|topic| topic.value(TRANSPORT_KEY));
    if transports.differs() && transports.new == "bucket" {
        let effect = "acknowledgements wait for the bucket, usually some hundred milliseconds";
        changes.push((Reason::LatencyRaised, TRANSPORT_KEY, describe(TRANSPORT_KEY, effect)));
    }
    changes
}
