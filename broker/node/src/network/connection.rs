//! One client connection: reads request frames and writes their responses in order.
//!
//! A request is handled entirely in the connection's own task. It starts once the previous one has appended or is
//! waiting; one for offsets starts once all earlier ones are done. With [`IN_FLIGHT_COUNT_MAX`] requests in flight,
//! reading pauses. Responses are sent in request order, and those that are ready together share one write. A malformed
//! frame closes only its own connection, and so does a client that does not read its responses.

mod excess;
mod login;
mod login_events;
mod session;
mod unauthenticated;

use std::collections::VecDeque;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll};
use std::time::Duration;

use env::{Conn, ConnOf, ConnReader, ConnWriter, Env, FileOf, Part};
use model::Instant;
use tokio::sync::oneshot;
use wire::ApiKey;

use super::client_quotas::ExcessConnection;
use super::clients::ListedClient;
use super::dispatch::{self, HandlerOutcome};
use super::frame_reader::{BudgetOf, Frame, FrameError, FrameReader};
use super::memory::{Budget, RequestMemoryShare, UnsentCharge};
use super::peer::Peer;
use super::timeline::Timeline;
use super::{BoundListener, SocketServer};
use crate::config::ListenerRole;
pub(super) use excess::wait_for_admission;
use session::{Admission, Session};
pub(crate) use unauthenticated::Unauthenticated;
use unauthenticated::UnauthenticatedSlot;

/// The maximum number of pipelined requests per connection that await their responses.
pub(crate) const IN_FLIGHT_COUNT_MAX: usize = 5;
/// The same with those that wait for packs. librdkafka sends one request for each partition every few milliseconds.
const QUEUED_COUNT_MAX: usize = 1024;
/// Reading pauses while a connection holds more than this of unsent responses in memory.
const UNSENT_BYTES_MAX: usize = 1 << 20;
/// The time allowed for a response grows with its size, at this rate.
const WRITE_BYTES_PER_SECOND_MIN: u64 = 256 << 10;
/// After that time, a client counts as not reading unless it receives this much in each request timeout.
const SLOW_WRITE_BYTES_MIN: u64 = 64 << 10;
/// How long a connection stays open after the response that refuses its login. kafka-python discards a response that
/// it reads together with the end of the stream, and then retries forever.
const REFUSAL_LINGER: Duration = Duration::from_secs(1);
/// How long the changes of a closed connection may take to reach their outcome. It is recorded as unknown after that.
const CHANGE_GRACE: Duration = Duration::from_secs(5);
/// What a client may send last, without waiting for the response. As in Kafka, these take effect although their connection
/// has closed. Otherwise a busy coordinator would lose a commit, or keep a member's partitions until its session expires.
const PARTING_REQUESTS: [ApiKey; 7] = [
    ApiKey::OffsetCommit,
    ApiKey::LeaveGroup,
    ApiKey::ConsumerGroupHeartbeat,
    ApiKey::ShareGroupHeartbeat,
    ApiKey::ShareAcknowledge,
    ApiKey::StreamsGroupHeartbeat,
    ApiKey::EndTxn,
];

/// An encoded response; empty if the request expects none.
pub(crate) type EncodedResponse<E> = Vec<Part<FileOf<E>>>;

/// A response that is not ready yet; `None` closes the connection.
pub(crate) type PendingResponse<E> = Pin<Box<dyn Future<Output = Option<EncodedResponse<E>>> + Send>>;

/// Serves the connection until either side closes it. On a listener with TLS or SASL, it holds `slot` until it has
/// authenticated. With `excess`, it is delayed or closed unless it is another broker's.
///
/// Rare steps are boxed, because every connection pays for the size of this future.
pub(crate) async fn serve<E: Env>(
    server: Arc<SocketServer<E>>,
    listener: Arc<BoundListener>,
    conn: ConnOf<E>,
    slot: Option<UnauthenticatedSlot>,
    excess: Option<ExcessConnection>,
) {
    let peer = Arc::new(Peer::new(conn.peer_addr(), listener, &server));
    let (authenticated, has_authenticated) = oneshot::channel();
    let unfinished = {
        let mut limit = pin!(limit_authentication(&server, slot, has_authenticated));
        let mut connection = None;
        let served = async {
            let opened =
                Connection::open(&server, &peer, conn, authenticated).await.inspect_err(|reason| {
                    if let CloseReason::Authentication(reason) = reason {
                        login_events::record_tls_failure(&server.node.audit, &peer, reason);
                    }
                })?;
            let connection = connection.insert(opened);
            if let Some(excess) = excess
                && !Box::pin(connection.admit_excess(excess)).await?
            {
                return Ok(());
            }
            connection.run().await
        };

        let ended = tokio::select! {
            biased;
            ended = served => ended,
            reason = &mut limit => Err(CloseReason::Authentication(reason)),
            () = peer.evicted.notified() => Err(CloseReason::Evicted),
        };
        report_end(&server, &peer, &ended);

        if let (Err(CloseReason::Refused(_)), Some(connection)) = (ended, &mut connection) {
            tokio::select! {
                biased;
                _ = limit => {}
                () = Box::pin(connection.linger()) => {}
            }
        }

        let has_changes = peer.unrecorded_change_count.load(Ordering::Relaxed) > 0;
        let has_turns = peer.turns.unfinished_count() > 0;
        mistakes::inject!(WaitingWritesEndWithTheirConnection => let has_turns = false);
        peer.turns.close();
        connection
            .as_mut()
            .map(|connection| std::mem::take(&mut connection.in_flight))
            .filter(|requests| has_changes || has_turns || requests.iter().any(InFlightRequest::is_parting))
    };

    let other = *peer.broker.lock();
    if let Some((node, epoch)) = other {
        Box::pin(server.controller.probe_liveness(node, epoch)).await;
    }
    if let Some(requests) = unfinished {
        Box::pin(finish_changes(&server, &peer, requests)).await;
    }
}

/// Lets the requests of a closed connection continue until the audit log has the outcomes of their changes, the
/// [`PARTING_REQUESTS`] are done, and those with `acks=0` that wait for packs are appended. Their producer may close as
/// soon as it has sent them.
async fn finish_changes<E: Env>(
    server: &SocketServer<E>,
    peer: &Peer,
    mut requests: VecDeque<InFlightRequest<E>>,
) {
    let recorded = poll_fn(|cx| {
        advance(server, peer, &mut requests, cx);
        requests.retain(|request| matches!(request.response, ResponseState::Later { .. }));
        let is_done = peer.unrecorded_change_count.load(Ordering::Relaxed) == 0
            && peer.turns.unfinished_count() == 0
            && !requests.iter().any(InFlightRequest::is_parting);
        if is_done { Poll::Ready(()) } else { Poll::Pending }
    });
    env::timeout(&server.node.env, CHANGE_GRACE, recorded).await;
}

/// Logs why a connection ends, and counts a failed authentication.
fn report_end<E: Env>(server: &SocketServer<E>, peer: &Peer, ended: &Result<(), CloseReason>) {
    let address = peer.address;
    match ended {
        Err(CloseReason::Authentication(reason) | CloseReason::Refused(reason)) => {
            server.node.metrics.failed_authentications.add(1);
            tracing::info!(peer = %address, listener = peer.listener.name, reason, "authentication failed; closing the connection");
        }
        Ok(()) => tracing::debug!(peer = %address, "connection closed"),
        Err(reason) if reason.is_peer_fault() => {
            tracing::info!(peer = %address, %reason, "closing the connection because of a client error")
        }
        Err(reason) => tracing::debug!(peer = %address, %reason, "closing the connection"),
    }
}

/// Ends, with the reason, if the connection takes too long to authenticate.
async fn limit_authentication<E: Env>(
    server: &SocketServer<E>,
    slot: Option<UnauthenticatedSlot>,
    authenticated: oneshot::Receiver<()>,
) -> String {
    if let Some(mut slot) = slot {
        let limit = server.node.config.security.authentication_timeout;
        tokio::select! {
            biased;
            _ = authenticated => {}
            () = slot.evicted() => return "it is the oldest unauthenticated connection, and ottla.max.unauthenticated.connections or max.connections is reached".to_owned(),
            () = server.node.env.sleep(limit) => return format!("the client did not authenticate within {limit:?}"),
        }
    }
    std::future::pending().await
}

/// Why a connection is closed from this side.
#[derive(Debug, thiserror::Error)]
enum CloseReason {
    #[error(transparent)]
    Frame(#[from] FrameError),
    #[error("{0}")]
    Malformed(String),
    #[error("{0}")]
    Authentication(String),
    /// Authentication has failed, and the last response says so.
    #[error("{0}")]
    Refused(String),
    #[error("the request failed and no error response can be sent")]
    ByHandler,
    #[error("idle for {0:?}")]
    Idle(Duration),
    #[error("the client did not read {size_bytes} bytes within {limit:?}")]
    NotReading { size_bytes: u64, limit: Duration },
    #[error(
        "its response is the oldest that has not been read, and other requests need the memory; read responses sooner, or raise the node's memory limit"
    )]
    Evicted,
    #[error("{0}")]
    Io(std::io::Error),
}

impl CloseReason {
    /// Whether the client misbehaved, rather than just disconnected.
    fn is_peer_fault(&self) -> bool {
        matches!(
            self,
            CloseReason::Malformed(_)
                | CloseReason::NotReading { .. }
                | CloseReason::Evicted
                | CloseReason::Frame(
                    FrameError::TooLarge { .. }
                        | FrameError::TooLargeToDecode { .. }
                        | FrameError::TooSlow { .. }
                )
        )
    }
}

struct InFlightRequest<E: Env> {
    response: ResponseState<E>,
    /// Whether later requests must wait until this one has its response.
    blocks: bool,
    /// See [`HandlerOutcome::Queued`].
    is_queued: bool,
    timeline: Option<Timeline>,
    budget: Budget,
    /// Counts its response once that is ready.
    charge: Option<UnsentCharge>,
}

impl<E: Env> InFlightRequest<E> {
    fn new(response: ResponseState<E>, blocks: bool, budget: Budget) -> Self {
        Self { response, blocks, is_queued: false, timeline: None, budget, charge: None }
    }

    /// Whether it is one of the [`PARTING_REQUESTS`], and not done yet.
    fn is_parting(&self) -> bool {
        matches!(self.response, ResponseState::Later { .. })
            && self.timeline.is_some_and(|timeline| PARTING_REQUESTS.contains(&timeline.key))
    }

    /// Counts the response as unsent, if it is ready and not small.
    fn charge(&mut self, server: &SocketServer<E>, peer: &Peer) {
        let size_bytes = self.held_bytes();
        if size_bytes > server.node.config.memory.uncounted_bytes_max {
            self.charge = Some(peer.memory.unsent(self.budget).charge(size_bytes, &peer.evicted));
        }
    }

    /// The memory that its response holds; a file range holds only its entry in the list.
    fn held_bytes(&self) -> usize {
        let ResponseState::Ready(parts) = &self.response else { return 0 };
        let in_memory = |part: &Part<FileOf<E>>| if let Part::Bytes(bytes) = part { bytes.len() } else { 0 };
        parts.iter().map(in_memory).sum::<usize>() + size_of_val(&parts[..])
    }
}

enum ResponseState<E: Env> {
    /// The request's memory is already released, however long earlier requests take.
    Ready(EncodedResponse<E>),
    /// The request holds its memory until the response is ready, unless the handler releases it earlier.
    Later { response: PendingResponse<E>, _memory: RequestMemoryShare },
    /// The connection closes after all earlier responses are sent.
    Close(CloseReason),
}

struct Connection<E: Env> {
    server: Arc<SocketServer<E>>,
    peer: Arc<Peer>,
    frames: FrameReader<E, <ConnOf<E> as Conn<FileOf<E>>>::Reader>,
    writer: <ConnOf<E> as Conn<FileOf<E>>>::Writer,
    in_flight: VecDeque<InFlightRequest<E>>,
    session: Session,
    /// A frame that the session has put off. It comes before all others.
    deferred: Option<Frame>,
    /// A request for offsets that waits until the earlier requests are done. No other is accepted meanwhile.
    offsets_request: Option<Box<Frame>>,
    /// Dropped once the client has authenticated.
    unauthenticated: Option<oneshot::Sender<()>>,
    /// Its entry in the table of clients, from then on.
    listed: Option<ListedClient>,
}

impl<E: Env> Connection<E> {
    /// Completes the TLS handshake, if there is one.
    async fn open(
        server: &Arc<SocketServer<E>>,
        peer: &Arc<Peer>,
        conn: ConnOf<E>,
        unauthenticated: oneshot::Sender<()>,
    ) -> Result<Self, CloseReason> {
        let (mut reader, writer) = conn.split();
        reader.handshake().await.map_err(|error| match error.kind() {
            std::io::ErrorKind::InvalidData => CloseReason::Authentication(format!("TLS handshake: {error}")),
            // Health checks connect and close.
            _ => CloseReason::Io(error),
        })?;

        let session =
            Session::new(server, peer, reader.peer_certificate()).map_err(CloseReason::Authentication)?;
        let frame_bytes_max = server.node.config.security.unauthenticated_bytes_max;
        let mut connection = Self {
            server: Arc::clone(server),
            peer: Arc::clone(peer),
            frames: FrameReader::new(
                server.node.env.clone(),
                reader,
                server.request_memory.clone(),
                frame_bytes_max,
                &server.node.config.memory,
            ),
            writer,
            in_flight: VecDeque::new(),
            session,
            deferred: None,
            offsets_request: None,
            unauthenticated: Some(unauthenticated),
            listed: None,
        };
        connection.apply_login();
        Ok(connection)
    }

    /// Publishes the identity of an authenticated client. The first time, it also lifts the limits for strangers.
    fn apply_login(&mut self) {
        if !self.session.is_authenticated() {
            return;
        }

        self.peer.activity.lock().identity = Some(self.session.identity());
        if self.unauthenticated.take().is_none() {
            return;
        }

        let budget_of = self.budget_of();
        self.frames.set_authenticated(self.server.node.config.request_bytes_max, budget_of);
        if self.peer.listener.role == ListenerRole::Broker {
            self.listed = Some(self.server.clients.add(&self.peer));
        }
    }

    /// Before its first node request, a connection may be a node's if it has the permissions of one, and is on a listener for
    /// nodes or has a broker's client id on the inter-broker listener.
    fn budget_of(&self) -> BudgetOf {
        let server = Arc::clone(&self.server);
        let peer = Arc::clone(&self.peer);
        // Re-authentication cannot change the principal.
        let requester = Arc::clone(&self.session.requester);
        let is_for_nodes = peer.listener.is_for_nodes(&server.node.config);
        let is_inter_broker = peer.listener.name == server.node.config.inter_broker_listener;
        Box::new(move |frame| {
            let may_be_node = |has_broker_id| {
                (is_for_nodes || is_inter_broker && has_broker_id) && (server.has_node_rights)(&requester)
            };
            Budget::for_frame(frame, peer.listener.role, || *peer.kind.lock(), may_be_node)
        })
    }

    async fn run(&mut self) -> Result<(), CloseReason> {
        let env = self.server.node.env.clone();
        let idle_max = self.server.node.config.connection_idle_max;
        let mut last_active = env.now();
        let mut idle = Box::pin(env.sleep_until(last_active + idle_max));
        loop {
            if !self.has_pending_response()
                && let Some(frame) = self.offsets_request.take()
            {
                self.handle(Ok(*frame))?;
            }

            while self.may_accept()
                && let Some(frame) =
                    self.deferred.take().map(Ok).or_else(|| self.frames.ready_frame().transpose())
            {
                last_active = env.now();
                self.accept(frame)?;
            }

            match self.in_flight.front().map(|front| &front.response) {
                Some(ResponseState::Ready(_)) => {
                    // Handle requests that have arrived meanwhile, so that their responses share the write.
                    if self.may_accept()
                        && let Some(frame) = self.arrived_frame().await
                    {
                        self.accept(Ok(frame))?;
                        continue;
                    }
                    last_active = self.send_ready().await?;
                    continue;
                }
                Some(ResponseState::Later { .. }) | None => {}
                Some(ResponseState::Close(_)) => {
                    if let Some(InFlightRequest { response: ResponseState::Close(reason), .. }) =
                        self.in_flight.pop_front()
                    {
                        return Err(reason);
                    }
                }
            }

            let muted_until = self.muted_until();
            let may_read =
                muted_until.is_none() && self.offsets_request.is_none() && may_accept(&self.in_flight);
            let unmuted = async {
                match muted_until {
                    Some(until) => env.sleep_until(until).await,
                    None => std::future::pending().await,
                }
            };

            let Self { server, peer, frames, in_flight, offsets_request, .. } = &mut *self;
            let memory_is_needed = async {
                match offsets_request {
                    Some(frame) => frame.share.release_requested().await,
                    None => std::future::pending().await,
                }
            };
            let front_ready = poll_fn(|cx| {
                advance(server, peer, in_flight, cx);
                match in_flight.front() {
                    None | Some(InFlightRequest { response: ResponseState::Later { .. }, .. }) => {
                        Poll::Pending
                    }
                    Some(_) => Poll::Ready(()),
                }
            });

            tokio::select! {
                biased;
                () = front_ready => {}
                () = unmuted => last_active = env.now(),
                // The client chooses how long a Fetch waits, and that must not delay others.
                () = memory_is_needed => {
                    let frame = self.offsets_request.take().expect("only a waiting request is asked for its memory");
                    self.handle(Ok(*frame))?;
                }
                frame = async { if may_read { frames.next_frame().await } else { Err(frames.stalled().await) } } => {
                    let Some(frame) = frame.transpose() else { return Ok(()) };
                    last_active = env.now();
                    self.accept(frame)?;
                }
                () = &mut idle => {
                    let idle_for = env.now().saturating_since(last_active);
                    // This also applies with requests in flight, as in Kafka: a connection at its pipelining limit is not
                    // read, so a disconnect would go unnoticed.
                    if idle_for >= idle_max {
                        return Err(CloseReason::Idle(idle_for));
                    }
                    idle = Box::pin(env.sleep_until(last_active + idle_max));
                }
            }
        }
    }

    /// Discards requests until the client closes the connection or [`REFUSAL_LINGER`] has passed.
    async fn linger(&mut self) {
        let Self { server, frames, .. } = self;
        let deadline = server.node.env.now() + REFUSAL_LINGER;
        // A client that keeps sending can starve the timer, so the loop reads the clock too.
        let discard = async {
            while server.node.env.now() < deadline && matches!(frames.next_frame().await, Ok(Some(_))) {}
        };
        env::timeout(&server.node.env, REFUSAL_LINGER, discard).await;
    }

    fn may_accept(&self) -> bool {
        self.offsets_request.is_none() && may_accept(&self.in_flight) && self.muted_until().is_none()
    }

    fn has_pending_response(&self) -> bool {
        self.in_flight.iter().any(|request| matches!(request.response, ResponseState::Later { .. }))
    }

    fn muted_until(&self) -> Option<Instant> {
        let mut until = self.peer.muted_until.lock();
        until.take_if(|until| *until <= self.server.node.env.now());
        *until
    }

    /// The next frame, if it is available without waiting. An error recurs on the next read.
    async fn arrived_frame(&mut self) -> Option<Frame> {
        let mut next = pin!(self.frames.next_frame());
        match poll_fn(|cx| Poll::Ready(next.as_mut().poll(cx))).await {
            Poll::Ready(Ok(frame)) => frame,
            Poll::Ready(Err(_)) | Poll::Pending => None,
        }
    }

    /// Handles one request, or puts it off if it asks for offsets while earlier ones wait.
    ///
    /// Clients take a later response for the newer one, because Kafka handles one request at a time. After an end offset
    /// before the records that it has just fetched, Kafka Streams stops processing a task.
    fn accept(&mut self, frame: Result<Frame, FrameError>) -> Result<(), CloseReason> {
        match frame {
            Ok(frame) if asks_for_offsets(&frame) && self.has_pending_response() => {
                assert!(self.offsets_request.is_none(), "no request is accepted while one waits");
                self.offsets_request = Some(Box::new(frame));
                Ok(())
            }
            frame => self.handle(frame),
        }
    }

    /// Handles one request until it has to wait. A request that closes the connection does so after all earlier responses
    /// are sent.
    fn handle(&mut self, frame: Result<Frame, FrameError>) -> Result<(), CloseReason> {
        let closes = |reason| (ResponseState::Close(reason), true);
        let mut timeline = None;
        let mut is_queued = false;
        let budget = frame.as_ref().map_or(Budget::Clients, |frame| frame.budget);
        let (response, blocks) = match frame {
            Ok(Frame { bytes, share, received, .. }) => match self.session.admit(&self.server, bytes) {
                Admission::Dispatch(bytes) => {
                    let frame = Frame { bytes, budget, share: share.clone(), received };
                    let outcome;
                    (outcome, timeline) =
                        dispatch::handle(&self.server, &self.peer, &self.session.requester, frame);

                    is_queued = matches!(outcome, HandlerOutcome::Queued(_));
                    match outcome {
                        HandlerOutcome::Ready(response) => (ResponseState::Ready(response), false),
                        HandlerOutcome::Later(response) | HandlerOutcome::Queued(response) => {
                            (ResponseState::Later { response, _memory: share }, false)
                        }
                        HandlerOutcome::Blocked(response) => {
                            (ResponseState::Later { response, _memory: share }, true)
                        }
                        HandlerOutcome::Close => closes(CloseReason::ByHandler),
                        HandlerOutcome::Malformed(reason) => closes(CloseReason::Malformed(reason)),
                    }
                }
                Admission::Respond(response) => {
                    self.apply_login();
                    (ResponseState::Ready(response), false)
                }
                Admission::Defer(bytes, wait) => {
                    self.deferred = Some(Frame { bytes, budget, share, received });
                    let response = Box::pin(async move {
                        wait.await;
                        Some(Vec::new())
                    });
                    (ResponseState::Later { response, _memory: RequestMemoryShare::default() }, true)
                }
                Admission::Fail(response, reason) => {
                    let env = self.server.node.env.clone();
                    let delay = self.server.node.config.security.failed_authentication_delay;
                    let close =
                        if response.is_empty() { CloseReason::Authentication } else { CloseReason::Refused };
                    let response = Box::pin(async move {
                        env.sleep(delay).await;
                        Some(response)
                    });
                    let response = ResponseState::Later { response, _memory: RequestMemoryShare::default() };
                    self.in_flight.push_back(InFlightRequest::new(response, /* blocks */ true, budget));
                    closes(close(reason))
                }
                Admission::Close(reason) => closes(CloseReason::Authentication(reason)),
            },
            Err(error @ (FrameError::TooLarge { .. } | FrameError::TooLargeToDecode { .. })) => {
                closes(error.into())
            }
            Err(error) => return Err(error.into()),
        };
        let mut request =
            InFlightRequest { timeline, is_queued, ..InFlightRequest::new(response, blocks, budget) };
        request.charge(&self.server, &self.peer);
        self.in_flight.push_back(request);
        Ok(())
    }

    /// Sends the responses at the front of the queue that are ready, and returns the time afterwards.
    async fn send_ready(&mut self) -> Result<Instant, CloseReason> {
        let mut parts = Vec::new();
        let mut timelines = [None; IN_FLIGHT_COUNT_MAX];
        let mut charges = Vec::new();
        for slot in &mut timelines {
            let Some(InFlightRequest { response: ResponseState::Ready(response), timeline, charge, .. }) =
                self.in_flight.front_mut()
            else {
                break;
            };
            let response = std::mem::take(response);
            *slot = *timeline;
            charges.extend(charge.take());
            self.in_flight.pop_front();
            if parts.is_empty() { parts = response } else { parts.extend(response) }
        }

        self.server.node.env.settle().await;
        let sending = self.server.node.env.now();
        self.write(parts).await?;
        drop(charges);

        let sent = self.server.node.env.now();
        let muted_until = *self.peer.muted_until.lock();
        for timeline in timelines.iter().flatten() {
            timeline.record(&self.server.node.metrics, sending, sent, muted_until);
        }
        Ok(sent)
    }

    async fn write(&mut self, parts: EncodedResponse<E>) -> Result<(), CloseReason> {
        if parts.is_empty() {
            return Ok(());
        }
        let size_bytes: u64 = parts.iter().map(Part::size_bytes).sum();
        self.peer.activity.lock().response_bytes += size_bytes;

        let Self { server, peer, frames, writer, in_flight, .. } = self;
        let request_timeout = server.node.config.request_timeout;
        let mut sending = pin!(writer.write(parts));

        // Progress is first sampled halfway through a request timeout, so that usual writes cost no system call for it.
        let mut limit = request_timeout / 2;
        let mut waited = Duration::ZERO;
        let mut sampled_bytes = None;
        loop {
            let sent = {
                let mut stalled = pin!(frames.stalled());
                let sent = poll_fn(|cx| {
                    advance(server, peer, in_flight, cx);
                    match sending.as_mut().poll(cx) {
                        Poll::Ready(sent) => Poll::Ready(sent.map_err(CloseReason::Io)),
                        Poll::Pending => stalled.as_mut().poll(cx).map(|error| Err(error.into())),
                    }
                });
                env::timeout(&server.node.env, limit, sent).await
            };
            if let Some(sent) = sent {
                return sent;
            }

            waited += limit;
            let acknowledged_bytes = frames.send_progress().map_or(0, |progress| progress.acknowledged_bytes);
            limit = match sampled_bytes.replace(acknowledged_bytes) {
                None => request_timeout / 2 + Duration::from_secs(size_bytes / WRITE_BYTES_PER_SECOND_MIN),
                Some(before) if acknowledged_bytes >= before + SLOW_WRITE_BYTES_MIN => request_timeout,
                Some(_) => return Err(CloseReason::NotReading { size_bytes, limit: waited }),
            };
        }
    }
}

fn asks_for_offsets(frame: &Frame) -> bool {
    let key = frame.bytes.first_chunk().and_then(|key| ApiKey::from_i16(i16::from_be_bytes(*key)));
    matches!(key, Some(ApiKey::ListOffsets | ApiKey::OffsetForLeaderEpoch))
}

/// Whether another request may be accepted.
fn may_accept<E: Env>(in_flight: &VecDeque<InFlightRequest<E>>) -> bool {
    in_flight.len() < QUEUED_COUNT_MAX
        && in_flight.iter().filter(|request| !request.is_queued).count() < IN_FLIGHT_COUNT_MAX
        && !in_flight.back().is_some_and(|last| last.blocks)
        && in_flight.iter().map(InFlightRequest::held_bytes).sum::<usize>() <= UNSENT_BYTES_MAX
}

/// Polls every pending response, not only the first. A later one may be next in line for a resource that others,
/// including the first, are waiting for.
fn advance<E: Env>(
    server: &SocketServer<E>,
    peer: &Peer,
    in_flight: &mut VecDeque<InFlightRequest<E>>,
    cx: &mut Context<'_>,
) {
    let count = in_flight.len();
    for (index, request) in in_flight.iter_mut().enumerate() {
        // The unfinished turns are those of the latest requests, and only the first of them can continue.
        if count - index < peer.turns.unfinished_count() {
            return;
        }

        if let ResponseState::Later { response: later, .. } = &mut request.response
            && let Poll::Ready(ready) = later.as_mut().poll(cx)
        {
            if let Some(timeline) = &mut request.timeline {
                timeline.ready = server.node.env.now();
            }
            request.blocks |= ready.is_none();
            request.response =
                ready.map_or(ResponseState::Close(CloseReason::ByHandler), ResponseState::Ready);
            request.charge(server, peer);
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use sim::SimEnv;

    use super::*;

    fn in_flight(response: ResponseState<SimEnv>, blocks: bool) -> InFlightRequest<SimEnv> {
        InFlightRequest::new(response, blocks, Budget::Clients)
    }

    fn waiting() -> InFlightRequest<SimEnv> {
        later(/* blocks */ false)
    }

    fn later(blocks: bool) -> InFlightRequest<SimEnv> {
        let response = Box::pin(std::future::pending());
        in_flight(ResponseState::Later { response, _memory: RequestMemoryShare::default() }, blocks)
    }

    /// A response that is ready.
    fn ready(size_bytes: usize) -> InFlightRequest<SimEnv> {
        in_flight(
            ResponseState::Ready(vec![Part::Bytes(Bytes::from(vec![0; size_bytes]))]),
            /* blocks */ false,
        )
    }

    #[test]
    fn a_connection_holds_a_bounded_count_of_responses_and_of_their_bytes() {
        let mut held = VecDeque::new();
        for _ in 0..IN_FLIGHT_COUNT_MAX {
            assert!(may_accept(&held));
            held.push_back(waiting());
        }
        assert!(!may_accept(&held));

        let mut held = VecDeque::from([waiting(), ready(UNSENT_BYTES_MAX / 2)]);
        assert!(may_accept(&held));
        held.push_back(ready(UNSENT_BYTES_MAX));
        assert!(!may_accept(&held), "earlier responses must be sent first");
        held.truncate(1);
        assert!(may_accept(&held));

        held.push_back(later(/* blocks */ true));
        assert!(!may_accept(&held), "it must not be overtaken");
    }
}
