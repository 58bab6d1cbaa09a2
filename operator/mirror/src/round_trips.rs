//! Measures the round trip to each cluster, from which the copier sizes its buffers and batches.

use std::collections::VecDeque;
use std::time::Duration;

use client::{Client, ClientError};
use env::Env;
use parking_lot::Mutex;
use wire::MetadataRequest;

use crate::problem::Side;

/// From this round trip on, Kafka's default socket buffers hold a connection below about 10 MB/s.
const BUFFER_BOUND: Duration = Duration::from_millis(15);
const INTERVAL: Duration = Duration::from_secs(5);
/// The first samples are taken without a pause, because one alone may have waited for a busy broker.
const SAMPLES_MIN: usize = 3;
const SAMPLES_MAX: usize = 24;

/// The recent round trips to one cluster.
#[derive(Default)]
pub(crate) struct RoundTrips {
    samples: Mutex<VecDeque<Duration>>,
}

impl RoundTrips {
    /// The shortest recent round trip, which has waited least in queues; zero until there are
    /// enough samples.
    pub(crate) fn least(&self) -> Duration {
        let samples = self.samples.lock();
        if samples.len() < SAMPLES_MIN {
            return Duration::ZERO;
        }
        samples.iter().copied().min().unwrap_or_default()
    }

    /// Takes samples for ever. Discovery sends the same request, and reports its failures.
    pub(crate) async fn measure<E: Env>(&self, client: &Client<E>, side: Side) {
        let mut has_advised = false;
        loop {
            if let Ok(time) = sample(client).await {
                let mut samples = self.samples.lock();
                samples.push_front(time);
                samples.truncate(SAMPLES_MAX);
                if samples.len() < SAMPLES_MIN {
                    continue;
                }
            }
            if !has_advised && self.least() >= BUFFER_BOUND {
                has_advised = true;
                advise(side, self.least());
            }
            client.env().sleep(INTERVAL).await;
        }
    }
}

/// Logs advice about the brokers' socket buffers, the one limit that the worker can neither see nor
/// lift.
fn advise(side: Side, round_trip: Duration) {
    let (cluster, key) = match side {
        Side::Source => ("source", "socket.send.buffer.bytes"),
        Side::Target => ("target", "socket.receive.buffer.bytes"),
    };
    tracing::info!(
        ?round_trip,
        "the {cluster} is distant; if copying is slow, set {key}=-1 on its brokers \
         (docs/reference/mirror-links.md#slow-and-distant-networks)"
    );
}

async fn sample<E: Env>(client: &Client<E>) -> Result<Duration, ClientError> {
    let connection = client.any_broker().await?;
    let request = MetadataRequest { topics: Some(Vec::new()), ..Default::default() };
    let sent_at = client.env().now();
    connection.request(&request, client.config().request_timeout).await?;
    Ok(client.env().now().saturating_since(sent_at))
}
