//! A connection beyond the `connection_creation_rate` of its address: it is delayed or closed, unless it is a broker's.
//!
//! Where brokers and clients share a listener, only a connection's requests show whose it is. One that has the client id of
//! another broker may negotiate versions and log in at once, and must then make a request that only nodes make. It gets no
//! other response before its delay has passed.

use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::time::Duration;

use env::Env;
use wire::ApiKey;
use wire::frame;

use super::{CloseReason, Connection, ResponseState};
use crate::network::client_quotas::ExcessConnection;
use crate::network::frame_reader::Frame;
use crate::network::{SocketServer, names_other_broker};

/// The most requests with which a broker opens a connection, up to the first that only nodes make.
const OPENING_REQUEST_COUNT_MAX: usize = 8;
/// How long a broker may take for them after the delay.
const OPENING_GRACE: Duration = Duration::from_secs(5);

/// Waits for the connection's delay, and returns whether it is then served.
pub(crate) async fn wait_for_admission<E: Env>(
    server: &SocketServer<E>,
    address: SocketAddr,
    excess: ExcessConnection,
) -> bool {
    server.node.env.sleep_until(excess.until).await;
    if excess.is_refused {
        server.node.metrics.connections_refused.add(1);
        tracing::info!(peer = %address, "closed a new connection: its address exceeds the quota connection_creation_rate");
    }
    !excess.is_refused
}

impl<E: Env> Connection<E> {
    /// Whether the connection is served: at once if it is a broker's, and otherwise as [`wait_for_admission`] decides.
    pub(super) async fn admit_excess(&mut self, excess: ExcessConnection) -> Result<bool, CloseReason> {
        let env = self.server.node.env.clone();
        let mut deadline = excess.until;
        let mut unhandled = None;
        for _ in 0..OPENING_REQUEST_COUNT_MAX {
            let limit = deadline.saturating_since(env.now());
            let Some(read) = env::timeout(&env, limit, self.frames.next_frame()).await else { break };
            let Some(frame) = read? else { return Ok(false) };
            match self.api_of_broker(&frame) {
                Some(ApiKey::ApiVersions | ApiKey::SaslHandshake | ApiKey::SaslAuthenticate) => {
                    self.accept(Ok(frame))?;
                    if !matches!(
                        self.in_flight.front().map(|front| &front.response),
                        Some(ResponseState::Ready(_))
                    ) {
                        break;
                    }
                    self.send_ready().await?;
                    deadline = excess.until + OPENING_GRACE;
                }
                Some(ApiKey::Fetch | ApiKey::WriteTxnMarkers) => {
                    self.accept(Ok(frame))?;
                    break;
                }
                _ => {
                    unhandled = Some(frame);
                    break;
                }
            }
        }

        let is_admitted = self.peer.is_node.load(Ordering::Relaxed)
            || wait_for_admission(&self.server, self.peer.address, excess).await;
        if let Some(frame) = unhandled.filter(|_| is_admitted) {
            self.accept(Ok(frame))?;
        }
        Ok(is_admitted)
    }

    /// The frame's API, if its client id is that of another broker.
    fn api_of_broker(&self, frame: &Frame) -> Option<ApiKey> {
        let (head, _) = frame::decode_request(frame.bytes.clone()).ok()?;
        names_other_broker(head.client_id.as_deref()?, &self.server.node, &self.server.metadata.image())
            .then_some(head.api_key)
    }
}
