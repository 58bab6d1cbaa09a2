//! What Java puts into the output of Kafka's scripts: exceptions, numbers and the order of hash tables.

use client::ClientError;
use model::{ErrorCode, TopicPartition, java_string_hash};

/// The exception that Kafka's client throws for an error.
#[derive(Debug)]
pub struct Exception {
    class: String,
    pub message: String,
}

/// The errors that scripts commonly meet and that brokers send without a message: their class, and its default message.
const EXCEPTIONS: [(ErrorCode, &str, &str); 14] = [
    (
        ErrorCode::OffsetOutOfRange,
        "OffsetOutOfRange",
        "The requested offset is not within the range of offsets maintained by the server.",
    ),
    (
        ErrorCode::UnknownTopicOrPartition,
        "UnknownTopicOrPartition",
        "This server does not host this topic-partition.",
    ),
    (
        ErrorCode::InvalidTopicException,
        "InvalidTopic",
        "The request attempted to perform an operation on an invalid topic.",
    ),
    (ErrorCode::TopicAuthorizationFailed, "TopicAuthorization", "Topic authorization failed."),
    (ErrorCode::GroupAuthorizationFailed, "GroupAuthorization", "Group authorization failed."),
    (ErrorCode::ClusterAuthorizationFailed, "ClusterAuthorization", "Cluster authorization failed."),
    (ErrorCode::TopicAlreadyExists, "TopicExists", "Topic with this name already exists."),
    (ErrorCode::InvalidConfig, "InvalidConfiguration", "Configuration is invalid."),
    (
        ErrorCode::PolicyViolation,
        "PolicyViolation",
        "Request parameters do not satisfy the configured policy.",
    ),
    (ErrorCode::NonEmptyGroup, "GroupNotEmpty", "The group is not empty."),
    (ErrorCode::GroupIdNotFound, "GroupIdNotFound", "The group id does not exist."),
    (ErrorCode::InvalidGroupId, "InvalidGroupId", "The group id is invalid."),
    (
        ErrorCode::GroupSubscribedToTopic,
        "GroupSubscribedToTopic",
        "Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to it.",
    ),
    (
        ErrorCode::MessageTooLarge,
        "RecordTooLarge",
        "The request included a message larger than the max message size the server will accept.",
    ),
];

impl From<&ClientError> for Exception {
    fn from(error: &ClientError) -> Self {
        let broker = match error {
            ClientError::Deadline { last, .. } if last.code() == Some(ErrorCode::UnknownTopicOrPartition) => {
                return Self::from(&**last);
            }
            ClientError::Broker(broker) => broker,
            ClientError::Authentication { .. } => return Self::new("Authentication", error.to_string()),
            ClientError::Unsupported { .. } => return Self::new("UnsupportedVersion", error.to_string()),
            _ if error.is_timeout() => return Self::new("Timeout", error.to_string()),
            _ => return Self::new("Api", error.to_string()),
        };

        let known = EXCEPTIONS.iter().find(|(code, ..)| *code == broker.code);
        let class = known.map_or_else(|| format!("{:?}", broker.code), |(_, class, _)| (*class).to_owned());
        let message = broker.message.clone().filter(|message| !message.is_empty());
        let message = message.or(known.map(|(.., message)| (*message).to_owned()));
        Self::new(class.trim_end_matches("Exception"), message.unwrap_or_else(|| broker.to_string()))
    }
}

impl Exception {
    fn new(class: &str, message: String) -> Self {
        Self { class: class.to_owned(), message }
    }
}

impl std::fmt::Display for Exception {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "org.apache.kafka.common.errors.{}Exception: {}", self.class, self.message)
    }
}

/// The capacity of a `HashMap` that is created without one.
pub const DEFAULT_CAPACITY: usize = 16;

/// `items` in the order of a `HashMap` of this initial capacity into which they were put.
pub fn hash_order<T>(
    items: impl IntoIterator<Item = T>,
    capacity: usize,
    hash: impl Fn(&T) -> i32,
) -> Vec<T> {
    let mut items: Vec<T> = items.into_iter().collect();
    let mut buckets = capacity.next_power_of_two();
    while items.len() > buckets * 3 / 4 {
        buckets *= 2;
    }
    items.sort_by_cached_key(|item| {
        let hash = hash(item).cast_unsigned();
        (hash ^ (hash >> 16)) as usize & (buckets - 1)
    });
    items
}

/// [`hash_order`] for a default table with string keys.
pub fn name_order<T>(items: impl IntoIterator<Item = T>, name: impl Fn(&T) -> &str) -> Vec<T> {
    hash_order(items, DEFAULT_CAPACITY, |item| java_string_hash(name(item)))
}

/// [`hash_order`] for a default table with partitions as keys.
pub fn partition_order<V>(items: impl IntoIterator<Item = (TopicPartition, V)>) -> Vec<(TopicPartition, V)> {
    hash_order(items, DEFAULT_CAPACITY, |(partition, _)| {
        partition
            .partition
            .0
            .wrapping_add(31)
            .wrapping_mul(31)
            .wrapping_add(java_string_hash(&partition.topic))
    })
}

/// A `float` or `double` as Java prints it.
pub fn decimal<T: Copy + Into<f64> + std::fmt::Debug + std::fmt::UpperExp>(number: T) -> String {
    let size = number.into().abs();
    if size.is_infinite() {
        return format!("{number:?}").replace("inf", "Infinity");
    }
    if size == 0.0 || size.is_nan() || (1e-3..1e7).contains(&size) {
        return format!("{number:?}");
    }
    let text = format!("{number:E}");
    if text.contains('.') { text } else { text.replace('E', ".0E") }
}

/// The milliseconds of an ISO 8601 duration such as `P1DT2H`, in which a day has 24 hours.
pub fn parse_duration(text: &str) -> Option<i64> {
    let span = jiff::fmt::temporal::SpanParser::new().parse_span(text).ok()?;
    let duration = span.to_duration(jiff::SpanRelativeTo::days_are_24_hours()).ok()?;
    i64::try_from(duration.as_millis()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_has_no_months() {
        let parsed = ["PT1M", "P1DT0.5S", "P1M", "1h"].map(parse_duration);
        assert_eq!(parsed, [Some(60_000), Some(86_400_500), None, None]);
    }

    #[test]
    fn decimals_are_printed_as_in_java() {
        let printed = [1024.0, 0.5, 1e7, 10_485_760.0, 0.0001, 0.0, f64::NEG_INFINITY].map(decimal);
        assert_eq!(printed, ["1024.0", "0.5", "1.0E7", "1.048576E7", "1.0E-4", "0.0", "-Infinity"]);
    }

    #[test]
    fn names_are_in_the_order_of_a_hash_map() {
        assert_eq!(name_order(["one", "two", "three", "four"], |name| name), ["four", "one", "two", "three"]);
    }
}
