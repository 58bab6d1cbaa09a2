//! One connection to one node, with pipelined requests, in-order responses and negotiated API versions.
//!
//! At most [`ConnectionConfig::in_flight_max`] requests are in flight. Each request uses the highest version that both
//! sides support, and requests are sent in the order of the calls to [`Connection::send`]. A request timeout closes the
//! connection, because responses arrive in order and all later ones would be late too. Closing fails every in-flight
//! request with the same typed error. The connection closes when its last clone is dropped.
//!
//! This layer has no topics, retries or routing. Consumers, producers, followers and the controller channel all build on
//! it.

mod sasl;
mod versions;

#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::io;
use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use env::{Conn, ConnOf, ConnReader, ConnWriter, Env, FileOf, Net, Part};
use futures::FutureExt;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot, watch};
use wire::Chunk;
use wire::frame::{self, SIZE_PREFIX_BYTES};

pub use sasl::{Sasl, TicketSource, TokenSource};
pub use versions::ApiVersions;

use crate::ClientError;

/// The most that is reserved ahead of the bytes that have arrived.
const READ_AHEAD_BYTES_MAX: usize = 1 << 20;
/// The buffer space reserved for a read when the size of the next frame is unknown.
const READ_BYTES_MIN: usize = 8 << 10;

/// How a TLS alert starts.
const TLS_ALERT: [u8; 2] = [21, 3];

type Writer<E> = <ConnOf<E> as Conn<FileOf<E>>>::Writer;
type Reader<E> = <ConnOf<E> as Conn<FileOf<E>>>::Reader;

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
}

impl<E: Env> Clone for Connection<E> {
    fn clone(&self) -> Self {
        Self { handle: Arc::clone(&self.handle) }
    }
}

/// The state shared by the clones. Dropping it closes the connection, because the tasks hold only `Shared`.
struct Handle<E: Env> {
    env: E,
    shared: Arc<Shared>,
    slots: Arc<Semaphore>,
    client_id: String,
    versions: ApiVersions,
}

impl<E: Env> Drop for Handle<E> {
    fn drop(&mut self) {
        self.shared.close("no longer used");
    }
}

/// What the handle and the two tasks share.
struct Shared {
    address: Arc<str>,
    state: Mutex<State>,
    /// Becomes true when the connection is closed.
    ended: watch::Sender<bool>,
}

struct State {
    next_correlation_id: i32,
    pending: VecDeque<Pending>,
    /// `None` once closed.
    outgoing: Option<mpsc::Sender<Outgoing>>,
    closed: Option<ClientError>,
    response_count: u64,
}

/// A request that awaits its response. Responses arrive in request order.
struct Pending {
    correlation_id: i32,
    reply: oneshot::Sender<Result<Bytes, ClientError>>,
    _slot: OwnedSemaphorePermit,
}

/// A frame queued for writing. A request that gets no response holds its slot until it is written.
struct Outgoing {
    chunks: Vec<Chunk>,
    _slot: Option<OwnedSemaphorePermit>,
}

/// The pending response to one request.
pub struct Response<R: wire::Request> {
    address: Arc<str>,
    version: i16,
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
            reason: match is_accepted.load(Ordering::Relaxed) {
                true => {
                    format!("it accepted the connection but did not respond to {awaited} within {limit:?}")
                }
                false => format!("timed out after {limit:?}"),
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
        let (outgoing, to_write) = mpsc::channel(in_flight_max);
        let shared = Arc::new(Shared {
            address: Arc::clone(address),
            state: Mutex::new(State {
                next_correlation_id: 0,
                pending: VecDeque::new(),
                outgoing: Some(outgoing),
                closed: None,
                response_count: 0,
            }),
            ended: watch::Sender::new(false),
        });
        env.spawn("client-write", write_frames::<E>(Arc::clone(&shared), writer, to_write));
        env.spawn("client-read", read_frames::<E>(Arc::clone(&shared), reader, config.response_bytes_max));
        let mut handle = Handle {
            env: env.clone(),
            shared,
            slots: Arc::new(Semaphore::new(in_flight_max)),
            client_id: config.client_id.clone(),
            versions: ApiVersions::default(),
        };
        handle.versions = versions::negotiate(&handle).await?;
        let handle = Arc::new(handle);
        if let Some(login) = &config.sasl {
            sasl::start_session(&handle, login, config).await?;
        }
        Ok(Connection { handle })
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

    /// Sends a request in the highest common version and waits for its response. `limit` includes the wait for a free
    /// in-flight slot.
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
        let env = &self.handle.env;
        let started = env.now();
        let Some(slot) = env::timeout(env, limit, self.handle.slot()).await else {
            return Err(ClientError::LimitReached(format!(
                "too many requests in flight to {}",
                self.address()
            )));
        };
        let response = self.handle.send_in(slot, request, version)?;
        let remaining = limit.saturating_sub(env.now().saturating_since(started));
        self.wait(response, remaining).await
    }

    /// Sends a request without waiting. Requests are written in the order of these calls. Fails with
    /// [`ClientError::LimitReached`] if too many are in flight.
    pub fn send<R: wire::Request>(&self, request: &R, version: i16) -> Result<Response<R>, ClientError> {
        self.handle.send_in(self.handle.try_slot()?, request, version)
    }

    /// Sends a request that gets no response (Produce with `acks=0`).
    pub fn send_without_response<R: wire::Request>(
        &self,
        request: &R,
        version: i16,
    ) -> Result<(), ClientError> {
        let slot = self.handle.try_slot()?;
        let mut state = self.handle.shared.state.lock();
        let chunks = self.handle.encode(request, version, state.next_correlation_id)?;
        state.push(chunks, Some(slot))
    }

    /// The former name of [`Connection::send_without_response`].
    #[deprecated(note = "renamed to `send_without_response`")]
    pub fn send_unanswered<R: wire::Request>(&self, request: &R, version: i16) -> Result<(), ClientError> {
        self.send_without_response(request, version)
    }

    /// Waits for a response. If `limit` passes first, the connection is closed.
    pub async fn wait<R: wire::Request>(
        &self,
        response: Response<R>,
        limit: Duration,
    ) -> Result<R::Response, ClientError> {
        match env::timeout(&self.handle.env, limit, response.wait()).await {
            Some(result) => result,
            None => {
                let api = R::API_KEY.name();
                self.handle.shared.close(&format!("no response to {api} within {limit:.1?}"));
                Err(ClientError::RequestTimeout { address: self.address().to_owned(), api, limit })
            }
        }
    }
}

impl<E: Env> Handle<E> {
    async fn slot(&self) -> OwnedSemaphorePermit {
        Arc::clone(&self.slots).acquire_owned().await.expect("the semaphore is never closed")
    }

    fn try_slot(&self) -> Result<OwnedSemaphorePermit, ClientError> {
        Arc::clone(&self.slots).try_acquire_owned().map_err(|_| {
            ClientError::LimitReached(format!("too many requests in flight to {}", self.shared.address))
        })
    }

    fn encode<R: wire::Request>(
        &self,
        request: &R,
        version: i16,
        id: i32,
    ) -> Result<Vec<Chunk>, ClientError> {
        frame::encode_request(version, id, Some(&self.client_id), request).map_err(|error| {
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
        request: &R,
        version: i16,
    ) -> Result<Response<R>, ClientError> {
        let (reply, frame) = oneshot::channel();
        let mut state = self.shared.state.lock();
        let correlation_id = state.next_correlation_id;
        let chunks = self.encode(request, version, correlation_id)?;
        state.push(chunks, None)?;
        state.pending.push_back(Pending { correlation_id, reply, _slot: slot });
        Ok(Response { address: Arc::clone(&self.shared.address), version, frame, request: PhantomData })
    }
}

impl State {
    /// Queues a frame for the writer and advances the correlation id.
    fn push(&mut self, chunks: Vec<Chunk>, slot: Option<OwnedSemaphorePermit>) -> Result<(), ClientError> {
        let Some(outgoing) = &self.outgoing else {
            return Err(self.closed.clone().unwrap_or(ClientError::ShutDown));
        };
        // Each queued frame holds an in-flight slot, and the channel has the same capacity, so it is never full. It is
        // closed only if the environment dropped the writer task.
        outgoing.try_send(Outgoing { chunks, _slot: slot }).map_err(|_| ClientError::ShutDown)?;
        self.next_correlation_id = self.next_correlation_id.wrapping_add(1) & i32::MAX;
        Ok(())
    }
}

impl Shared {
    /// Closes the connection. Only the first reason is kept.
    fn close(&self, reason: &str) {
        self.fail(ClientError::Closed { address: self.address.to_string(), reason: reason.to_owned() });
    }

    /// Like [`Shared::close`], with any kind of error.
    fn fail(&self, error: ClientError) {
        let pending = {
            let mut state = self.state.lock();
            if state.closed.is_some() {
                return;
            }
            state.closed = Some(error.clone());
            state.outgoing = None;
            std::mem::take(&mut state.pending)
        };
        self.ended.send_replace(true);
        for request in pending {
            // The caller may have stopped waiting.
            let _ = request.reply.send(Err(error.clone()));
        }
    }

    /// Completes the oldest pending request with a response frame.
    fn complete(&self, frame: Bytes) -> Result<(), String> {
        let correlation_id = frame::correlation_id(&frame).map_err(|error| error.to_string())?;
        let pending = {
            let mut state = self.state.lock();
            state.response_count += 1;
            state.pending.pop_front()
        };
        match pending {
            Some(pending) if pending.correlation_id == correlation_id => {
                let _ = pending.reply.send(Ok(frame));
                Ok(())
            }
            Some(pending) => {
                let expected = pending.correlation_id;
                let reason =
                    format!("expected a response with correlation id {expected}, but got {correlation_id}");
                let _ = pending.reply.send(Err(ClientError::Closed {
                    address: self.address.to_string(),
                    reason: reason.clone(),
                }));
                Err(reason)
            }
            None => Err(format!("unexpected response with correlation id {correlation_id}")),
        }
    }
}

/// The writer task. It writes frames until the connection is closed or fails.
async fn write_frames<E: Env>(
    shared: Arc<Shared>,
    mut writer: Writer<E>,
    mut frames: mpsc::Receiver<Outgoing>,
) {
    while let Some(outgoing) = frames.recv().await {
        let parts = outgoing.chunks.into_iter().map(|chunk| match chunk {
            Chunk::Bytes(bytes) => Ok(Part::Bytes(bytes)),
            Chunk::External { .. } => Err(io::Error::other("records outside memory in a request")),
        });
        let written = match parts.collect::<io::Result<Vec<_>>>() {
            Ok(parts) => writer.write(parts).await,
            Err(error) => Err(error),
        };
        if let Err(error) = written {
            shared.close(&format!("write failed: {error}"));
            return;
        }
    }
}

/// The reader task. It completes pending requests until the connection is closed or fails.
async fn read_frames<E: Env>(shared: Arc<Shared>, mut reader: Reader<E>, frame_bytes_max: usize) {
    let error = {
        let mut reading = std::pin::pin!(read_until_error::<E>(&shared, &mut reader, frame_bytes_max).fuse());
        let mut ended = shared.ended.subscribe();
        let mut closing = std::pin::pin!(ended.wait_for(|ended| *ended).map(drop).fuse());
        futures::select_biased! {
            () = closing => return,
            error = reading => error,
        }
    };
    shared.fail(error);
}

async fn read_until_error<E: Env>(
    shared: &Shared,
    reader: &mut Reader<E>,
    frame_bytes_max: usize,
) -> ClientError {
    let closed = |reason| ClientError::Closed { address: shared.address.to_string(), reason };
    let mut buffer = BytesMut::new();
    let mut has_responded = false;
    loop {
        let missing_bytes = match buffer.first_chunk() {
            // Small responses share a buffer.
            None => READ_BYTES_MIN / 8,
            Some(prefix) => match frame::frame_size(*prefix, frame_bytes_max) {
                Ok(size) if SIZE_PREFIX_BYTES + size <= buffer.len() => {
                    buffer.advance(SIZE_PREFIX_BYTES);
                    if let Err(reason) = shared.complete(buffer.split_to(size).freeze()) {
                        return closed(reason);
                    }
                    has_responded = true;
                    continue;
                }
                Ok(size) => SIZE_PREFIX_BYTES + size - buffer.len(),
                Err(_) if !has_responded && prefix.starts_with(&TLS_ALERT) => {
                    let reason = "the listener uses TLS, but this client sent plaintext; set security.protocol to SSL or SASL_SSL";
                    return ClientError::Authentication {
                        address: shared.address.to_string(),
                        reason: reason.to_owned(),
                    };
                }
                // The peer does not speak the Kafka protocol, so a retry would fail too.
                Err(error) if !has_responded => {
                    return ClientError::Malformed {
                        address: shared.address.to_string(),
                        api: wire::ApiKey::ApiVersions.name(),
                        reason: error.to_string(),
                    };
                }
                Err(error) => return closed(error.to_string()),
            },
        };
        if buffer.capacity() - buffer.len() < missing_bytes {
            buffer.reserve(missing_bytes.clamp(READ_BYTES_MIN, READ_AHEAD_BYTES_MAX));
        }
        match reader.read(&mut buffer).await {
            Ok(0) if !has_responded => {
                let reason = "closed by the peer before its first response; the broker's log has the reason, such as a connection limit or a rejected certificate";
                return closed(reason.to_owned());
            }
            Ok(0) => return closed("closed by the peer".to_owned()),
            Ok(_) => {}
            // With TLS 1.3, the client learns only here that its certificate was rejected.
            Err(error) if !has_responded && error.kind() == io::ErrorKind::InvalidData => {
                return tls_failure(&shared.address, &error);
            }
            Err(error) => return closed(format!("read failed: {error}")),
        }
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
