//! A client's settings, with the defaults of Kafka's own clients where they have one.

use std::time::Duration;

use crate::connection::ConnectionConfig;

/// The settings of a [`crate::Client`].
#[derive(Clone, Debug)]
pub struct ClientConfig {
    /// Where to find the cluster: `host:port` or `PLAINTEXT://host:port`, tried in turn. An entry may be a list.
    pub bootstrap: Vec<String>,
    /// Whether every request goes to the bootstrap address, whichever broker it is meant for. For probing one node.
    pub is_pinned: bool,
    /// Every connection's settings.
    pub connection: ConnectionConfig,
    /// How long a connection may stay silent while a request awaits its response.
    pub request_timeout: Duration,
    /// How long a call with all its retries may take.
    pub deadline: Duration,
    /// How long after the deadline a running attempt is abandoned, unless a response is arriving. With `None` it runs
    /// until its own connection and request timeouts.
    pub deadline_grace: Option<Duration>,
    /// How long connecting to any broker waits for one address before it also tries the next. With `None` it tries one
    /// at a time.
    pub connect_stagger: Option<Duration>,
    /// The wait before the first retry; doubles with each, with ±20 % of jitter.
    pub retry_backoff_min: Duration,
    /// The longest wait between retries.
    pub retry_backoff_max: Duration,
    /// Metadata older than this is fetched again before use.
    pub metadata_age_max: Duration,
    /// How long an unknown topic is retried, because metadata is eventually consistent.
    pub unknown_topic_patience: Duration,
    /// Whether a Metadata request may create a topic, if the broker's `auto.create.topics.enable` also allows it.
    pub auto_create_topics: bool,
    /// The most topics in the metadata cache. The least recently refreshed are evicted first.
    pub metadata_topics_max: usize,
    /// How long brokers must report a lower leader epoch than the cached one before it is accepted, as after a restore of
    /// the cluster from a backup. By default it never is.
    pub lower_epochs_after: Duration,
    /// The most coordinators in the cache.
    pub coordinators_max: usize,
}

impl ClientConfig {
    /// The request timeout, shortened so that a silent connection is replaced well within `deadline`.
    pub fn request_timeout_within(&self, deadline: Duration) -> Duration {
        const ATTEMPT_COUNT: u32 = 3;
        const SHORTENED_MIN: Duration = Duration::from_secs(5);

        self.request_timeout.min((deadline / ATTEMPT_COUNT).max(SHORTENED_MIN))
    }
}

impl Default for ClientConfig {
    fn default() -> Self {
        Self {
            bootstrap: vec!["127.0.0.1:9092".to_owned()],
            is_pinned: false,
            connection: ConnectionConfig::default(),
            request_timeout: Duration::from_secs(30),
            deadline: Duration::from_secs(60),
            deadline_grace: None,
            connect_stagger: Some(Duration::from_secs(1)),
            retry_backoff_min: Duration::from_millis(100),
            retry_backoff_max: Duration::from_secs(1),
            metadata_age_max: Duration::from_secs(300),
            unknown_topic_patience: Duration::from_secs(2),
            auto_create_topics: false,
            metadata_topics_max: 10_000,
            lower_epochs_after: Duration::MAX,
            coordinators_max: 1_000,
        }
    }
}
