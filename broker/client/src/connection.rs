//! One connection to one node, with pipelined requests, in-order responses and negotiated API versions.
//!
//! At most [`ConnectionConfig::in_flight_max`] requests are in flight. Each request uses the highest version that both
//! sides support, and requests are sent in the order of the calls to [`Connection::send`]. A request times out on
//! silence, never on duration. That closes the connection, because responses arrive in order and all later
//! ones would be late too. Closing fails every in-flight request. The connection closes when its last clone is dropped.
//!
//! This layer has no topics, retries or routing. Consumers, producers, followers and the controller channel all build on
//! it.

mod sasl;
mod shared;
mod silence;
mod tasks;
mod versions;
mod write_loop;

#[cfg(test)]
mod tests;

use std::io;
use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use env::{Conn, Env, Net};
use futures::FutureExt;
use model::Instant;
use tokio::sync::{OwnedSemaphorePermit, TryAcquireError, oneshot};
use wire::{Chunk, frame};

pub use sasl::{AwsSigner, Sasl, TicketSource, TokenSource};
pub use versions::ApiVersions;

use crate::ClientError;
use shared::{OneWay, Pending, Shared};
use silence::Timeout;
use tasks::{read_frames, write_frames, write_until_closed};
use write_loop::WriteLoop;

/// How long a connection may stay silent after [`Connection::send`] has found all its in-flight slots taken.
const FULL_SILENCE_MAX: Duration = Duration::from_secs(30);
/// A request without a response gets a timeout if it has not been written after this time.
const WRITE_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// A request up to this size is written by its caller. Larger ones are encrypted by the connection's task, so that one caller
/// can keep several cores busy.
const INLINE_WRITE_BYTES_MAX: usize = 4 << 10;

/// The settings of a connection.
#[derive(Clone, Debug)]
pub struct ConnectionConfig {
    /// The `client.id` of every request: in the broker's logs, metrics and quotas.
    pub client_id: String,
    /// The timeout for connecting and negotiating versions.
    pub connect_timeout: Duration,
    /// The most requests that await a response.
    pub in_flight_max: usize,
    /// The largest response that is accepted.
    pub response_bytes_max: usize,
    /// How to log in. The connection re-authenticates before its session expires (KIP-368).
    pub sasl: Option<Sasl>,
    /// How to reach the nodes, if their addresses cannot be connected to directly.
    pub tunnels: Option<Arc<dyn Tunnels>>,
}

/// Forwards connections to addresses in another network. TLS then sees the tunnel's host name, not the node's.
pub trait Tunnels: std::fmt::Debug + Send + Sync {
    /// The host and port at which a tunnel to this address begins, or why there is none.
    fn open<'a>(
        &'a self,
        host: &'a str,
        port: u16,
    ) -> futures::future::BoxFuture<'a, Result<(String, u16), String>>;
}

impl Default for ConnectionConfig {
    fn default() -> Self {
        Self {
            client_id: "ottla".to_owned(),
            connect_timeout: Duration::from_secs(10),
            in_flight_max: 16,
            response_bytes_max: 128 << 20,
            sasl: None,
            tunnels: None,
        }
    }
}

/// A connection; clones share it.
pub struct Connection<E: Env> {
    handle: Arc<Handle<E>>,
    /// Replaces the configured client id in the requests that are sent through this clone.
    client_id: Option<Arc<str>>,
}

impl<E: Env> Clone for Connection<E> {
    fn clone(&self) -> Self {
        Self { handle: Arc::clone(&self.handle), client_id: self.client_id.clone() }
    }
}

/// The state shared by the clones. Dropping it closes the connection, because the tasks hold only `Shared`.
struct Handle<E: Env> {
    env: E,
    shared: Arc<Shared>,
    write_loop: WriteLoop,
    client_id: String,
    versions: ApiVersions,
}

impl<E: Env> Drop for Handle<E> {
    fn drop(&mut self) {
        self.shared.close("no longer used");
    }
}

/// The pending response to one request.
pub struct Response<R: wire::Request> {
    address: Arc<str>,
    version: i16,
    correlation_id: i32,
    frame: oneshot::Receiver<Result<Bytes, ClientError>>,
    request: PhantomData<fn() -> R>,
}

impl<R: wire::Request> Response<R> {
    /// The version of the request.
    pub fn version(&self) -> i16 {
        self.version
    }

    /// Waits for the response for as long as the connection is open. [`Connection::wait`] adds a timeout.
    pub async fn wait(self) -> Result<R::Response, ClientError> {
        let shut_down = || Err(ClientError::ShutDown);
        let frame = self.frame.await.unwrap_or_else(|_| shut_down())?;
        decode::<R>(&self.address, frame, self.version)
    }
}

impl<E: Env> Connection<E> {
    /// Connects to `host:port` and negotiates versions.
    pub async fn connect(
        env: &E,
        host: &str,
        port: u16,
        config: &ConnectionConfig,
    ) -> Result<Connection<E>, ClientError> {
        let address: Arc<str> =
            if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }.into();
        let is_accepted = AtomicBool::new(false);
        let limit = config.connect_timeout;
        let awaited = match config.sasl {
            Some(Sasl::Gssapi(_)) => "ApiVersions or the SASL login, or the KDC issued no ticket,",
            Some(_) => "ApiVersions or the SASL login",
            None => "ApiVersions",
        };

        let timed_out = || ClientError::Connect {
            address: address.to_string(),
            reason: if is_accepted.load(Ordering::Relaxed) {
                format!("it accepted the connection but did not respond to {awaited} within {limit:?}")
            } else {
                format!("timed out after {limit:?}")
            },
            is_refused: false,
        };
        env::timeout(env, limit, Self::open(env, host, port, &address, config, &is_accepted))
            .await
            .unwrap_or_else(|| Err(timed_out()))
    }

    async fn open(
        env: &E,
        host: &str,
        port: u16,
        address: &Arc<str>,
        config: &ConnectionConfig,
        is_accepted: &AtomicBool,
    ) -> Result<Connection<E>, ClientError> {
        let no_tunnel =
            |reason| ClientError::Connect { address: address.to_string(), reason, is_refused: false };
        let (host, port) = match &config.tunnels {
            Some(tunnels) => tunnels.open(host, port).await.map_err(no_tunnel)?,
            None => (host.to_owned(), port),
        };
        let conn = env.net().connect(&host, port).await.map_err(|error| match error.kind() {
            io::ErrorKind::InvalidData => tls_failure(address, &error),
            kind => ClientError::Connect {
                address: address.to_string(),
                reason: error.to_string(),
                is_refused: kind == io::ErrorKind::ConnectionRefused,
            },
        })?;
        is_accepted.store(true, Ordering::Relaxed);

        let (reader, writer) = conn.split();
        let in_flight_max = config.in_flight_max.max(1);
        let shared = Arc::new(Shared::new(Arc::clone(address), in_flight_max));
        let (write_loop, writing) =
            WriteLoop::new(write_until_closed::<E>(Arc::clone(&shared), writer).boxed());
        env.spawn("client-write", write_frames(env.clone(), Arc::clone(&shared), writing));
        env.spawn(
            "client-read",
            read_frames(env.clone(), Arc::clone(&shared), reader, config.response_bytes_max),
        );

        let mut handle = Handle {
            env: env.clone(),
            shared,
            write_loop,
            client_id: config.client_id.clone(),
            versions: ApiVersions::default(),
        };
        handle.versions = versions::negotiate(&handle).await?;

        let handle = Arc::new(handle);
        if let Some(login) = &config.sasl {
            sasl::start_session(&handle, login, config).await?;
        }
        Ok(Connection { handle, client_id: None })
    }

    /// The same connection, with another client id in its requests; `None` is the configured one.
    pub(crate) fn with_client_id(self, client_id: Option<Arc<str>>) -> Self {
        Self { client_id, ..self }
    }

    fn client_id(&self) -> &str {
        self.client_id.as_deref().unwrap_or(&self.handle.client_id)
    }

    /// Whether the peer closed the connection at the first request after ApiVersions, as a SASL listener does.
    pub(crate) fn was_closed_at_first_request(&self) -> bool {
        let state = self.handle.shared.state.lock();
        matches!(state.closed, Some(ClientError::Closed { .. }))
            && state.response_count == 1
            && state.next_correlation_id > 1
    }

    /// Host and port, for messages.
    pub fn address(&self) -> &str {
        &self.handle.shared.address
    }

    /// The API versions that the peer supports.
    pub fn versions(&self) -> &ApiVersions {
        &self.handle.versions
    }

    /// Whether the connection is closed.
    pub fn is_closed(&self) -> bool {
        self.handle.shared.state.lock().closed.is_some()
    }

    /// When bytes last arrived, or a backlog of written bytes last shrank.
    pub(crate) fn last_progress(&self) -> Instant {
        self.handle.shared.state.lock().silence.last_progress()
    }

    /// Whether a response is arriving: it is incomplete, and has grown within `period`.
    pub fn is_receiving(&self, period: Duration) -> bool {
        let now = self.handle.env.now();
        let state = self.handle.shared.state.lock();
        state.is_mid_response && now <= state.silence.last_progress() + period
    }

    /// Closes the connection. In-flight requests fail with [`ClientError::Closed`].
    pub fn close(&self) {
        self.handle.shared.close("closed by this client");
    }

    /// The highest version of `R` that both sides support, at most `limit`.
    pub fn version_of<R: wire::Request>(&self, limit: i16) -> Result<i16, ClientError> {
        self.handle.versions.highest_common::<R>(limit).map_err(|reason| self.unsupported::<R>(reason))
    }

    fn unsupported<R: wire::Request>(&self, reason: String) -> ClientError {
        ClientError::Unsupported { address: self.address().to_owned(), api: R::API_KEY.name(), reason }
    }

    /// Sends a request in the highest common version and waits for its response. The connection is closed if it stays
    /// silent for `limit`, also while the request waits for an in-flight slot, or after the caller has stopped waiting.
    pub async fn request<R: wire::Request>(
        &self,
        request: &R,
        limit: Duration,
    ) -> Result<R::Response, ClientError> {
        self.request_at(request, self.version_of::<R>(i16::MAX)?, limit).await
    }

    /// Like [`Connection::request`], in a version returned by [`Connection::version_of`].
    pub async fn request_at<R: wire::Request>(
        &self,
        request: &R,
        version: i16,
        limit: Duration,
    ) -> Result<R::Response, ClientError> {
        let slot = match self.handle.try_slot::<R>(limit) {
            Err(ClientError::LimitReached(_)) => self.handle.slot().await?,
            slot => slot?,
        };
        let response = self.handle.send_in(slot, self.client_id(), request, version)?;
        self.wait(response, limit).await
    }

    /// Sends a request without waiting. Requests are written in the order of these calls. Fails with
    /// [`ClientError::LimitReached`] if too many are in flight.
    pub fn send<R: wire::Request>(&self, request: &R, version: i16) -> Result<Response<R>, ClientError> {
        self.handle.send_in(self.handle.try_slot::<R>(FULL_SILENCE_MAX)?, self.client_id(), request, version)
    }

    /// Sends a request that gets no response (Produce with `acks=0`).
    pub fn send_without_response<R: wire::Request>(
        &self,
        request: &R,
        version: i16,
    ) -> Result<(), ClientError> {
        self.send_one_way(request, version).map(drop)
    }

    /// Like [`Connection::send_without_response`]. The result is for [`Connection::wait_until_written`].
    pub(crate) fn send_one_way<R: wire::Request>(
        &self,
        request: &R,
        version: i16,
    ) -> Result<oneshot::Receiver<()>, ClientError> {
        let slot = self.handle.try_slot::<R>(FULL_SILENCE_MAX)?;
        let (written, is_written) = oneshot::channel();

        let mut state = self.handle.shared.state.lock();
        let chunks = self.handle.encode(self.client_id(), request, version, state.next_correlation_id)?;
        state.push(chunks, Some(OneWay { slot, written }))?;
        drop(state);

        self.handle.write_loop.wake_task();
        Ok(is_written)
    }

    /// Waits until the kernel has a request, and so sends it even if this process exits. The connection is closed if it
    /// stays silent for `limit` before that.
    pub(crate) async fn wait_until_written<R: wire::Request>(
        &self,
        is_written: oneshot::Receiver<()>,
        limit: Duration,
    ) -> Result<(), ClientError> {
        let Handle { env, shared, .. } = &*self.handle;
        let mut is_written = is_written.fuse();
        loop {
            futures::select_biased! {
                written = is_written => return written.map_err(|_| shared.close_reason()),
                () = shared.closed().fuse() => return Err(shared.close_reason()),
                // Each request before this one ends that timeout, so it is set repeatedly.
                () = env.sleep(WRITE_CHECK_INTERVAL).fuse() => shared.limit_wait_for_slot(self.handle.timeout::<R>(limit)),
            }
        }
    }

    /// The former name of [`Connection::send_without_response`].
    #[deprecated(note = "renamed to `send_without_response`")]
    pub fn send_unanswered<R: wire::Request>(&self, request: &R, version: i16) -> Result<(), ClientError> {
        self.send_without_response(request, version)
    }

    /// Waits for a response. The connection is closed if it stays silent for `limit` before that.
    pub async fn wait<R: wire::Request>(
        &self,
        response: Response<R>,
        limit: Duration,
    ) -> Result<R::Response, ClientError> {
        self.handle.shared.limit_response(response.correlation_id, self.handle.timeout::<R>(limit));
        response.wait().await
    }
}

impl<E: Env> Handle<E> {
    async fn slot(&self) -> Result<OwnedSemaphorePermit, ClientError> {
        Arc::clone(&self.shared.slots).acquire_owned().await.map_err(|_| self.shared.close_reason())
    }

    /// A free in-flight slot. If there is none, one must become free before the connection has been silent for `limit`.
    fn try_slot<R: wire::Request>(&self, limit: Duration) -> Result<OwnedSemaphorePermit, ClientError> {
        match Arc::clone(&self.shared.slots).try_acquire_owned() {
            Ok(slot) => Ok(slot),
            Err(TryAcquireError::Closed) => Err(self.shared.close_reason()),
            Err(TryAcquireError::NoPermits) => {
                self.shared.limit_wait_for_slot(self.timeout::<R>(limit));
                Err(ClientError::LimitReached(format!(
                    "too many requests in flight to {}",
                    self.shared.address
                )))
            }
        }
    }

    fn timeout<R: wire::Request>(&self, limit: Duration) -> Timeout {
        Timeout { api: R::API_KEY.name(), since: self.env.now(), limit }
    }

    fn encode<R: wire::Request>(
        &self,
        client_id: &str,
        request: &R,
        version: i16,
        id: i32,
    ) -> Result<Vec<Chunk>, ClientError> {
        frame::encode_request(version, id, Some(client_id), request).map_err(|error| {
            ClientError::Unsupported {
                address: self.shared.address.to_string(),
                api: R::API_KEY.name(),
                reason: error.to_string(),
            }
        })
    }

    fn send_in<R: wire::Request>(
        &self,
        slot: OwnedSemaphorePermit,
        client_id: &str,
        request: &R,
        version: i16,
    ) -> Result<Response<R>, ClientError> {
        let (reply, frame) = oneshot::channel();
        let mut state = self.shared.state.lock();
        let correlation_id = state.next_correlation_id;
        let chunks = self.encode(client_id, request, version, correlation_id)?;
        let size_bytes: usize = chunks.iter().map(Chunk::size_bytes).sum();
        state.push(chunks, None)?;
        state.pending.push_back(Pending { correlation_id, reply, timeout: None, _slot: slot });
        drop(state);

        if size_bytes <= INLINE_WRITE_BYTES_MAX {
            self.write_loop.poll_here();
        } else {
            self.write_loop.wake_task();
        }
        Ok(Response {
            address: Arc::clone(&self.shared.address),
            version,
            correlation_id,
            frame,
            request: PhantomData,
        })
    }
}

fn tls_failure(address: &str, error: &io::Error) -> ClientError {
    ClientError::Authentication {
        address: address.to_owned(),
        reason: format!("the TLS handshake failed: {error}"),
    }
}

/// Decodes the header and body of a response.
fn decode<R: wire::Request>(address: &str, frame: Bytes, version: i16) -> Result<R::Response, ClientError> {
    let decoded = frame::decode_response::<R>(frame, version);
    decoded.map(|(_, response)| response).map_err(|error| ClientError::Malformed {
        address: address.to_owned(),
        api: R::API_KEY.name(),
        reason: error.to_string(),
    })
}
