//! One client connection: frames in, answers out, in order.
//!
//! A request is handled start to finish in the connection's own task. Each starts once the one before has appended
//! or waits for something; up to [`PARKED_COUNT_MAX`] may be unanswered, then nothing more is read. Answers leave in
//! the order of their requests, those that are ready together in one write. A malformed frame closes its connection
//! and no other; so does a client that does not read its answers.

mod login;
mod session;
mod unauthenticated;

use std::collections::VecDeque;
use std::future::poll_fn;
use std::net::SocketAddr;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::task::{Context, Poll};
use std::time::Duration;

use env::{Conn, ConnOf, ConnReader, ConnWriter, Env, FileOf, Part};
use model::{BrokerEpoch, Instant, NodeId};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::dispatch::{self, Outcome};
use super::inbox::{Frame, Inbox, InboxError, RequestMemoryShare};
use super::{BoundListener, SocketServer};
use session::{Admission, Session};
use unauthenticated::Place;
pub(crate) use unauthenticated::Unauthenticated;

/// How many requests of one connection may wait for their answers: what clients pipeline.
pub(crate) const PARKED_COUNT_MAX: usize = 5;
/// As long as more than this of answers is held in memory and not sent, nothing more is read of a connection.
const UNSENT_BYTES_MAX: usize = 1 << 20;
/// The pace below which a client counts as not reading.
const WRITE_BYTES_PER_SECOND_MIN: u64 = 256 << 10;
/// How long a connection stays open after the response that refuses its login. kafka-python discards a response that
/// it reads together with the end of the stream, and then retries for ever.
const REFUSAL_LINGER: Duration = Duration::from_secs(1);

/// An encoded answer; empty when the request wants none.
pub(crate) type Answer<E> = Vec<Part<FileOf<E>>>;

/// An answer that waits for something; `None` closes the connection.
pub(crate) type LaterAnswer<E> = Pin<Box<dyn Future<Output = Option<Answer<E>>> + Send>>;

/// What a handler may know of where its request came from.
#[derive(Debug)]
pub(crate) struct Peer {
    pub(crate) address: SocketAddr,
    pub(crate) listener: Arc<BoundListener>,
    /// The broker that sends heartbeats or fetches metadata on this connection.
    pub(crate) broker: Mutex<Option<(NodeId, BrokerEpoch)>>,
    /// Whether its last fetch was an authorized follower's, which no client quota applies to.
    pub(crate) is_replica: AtomicBool,
    /// No request is read before this time, because the client has exceeded a quota.
    pub(crate) muted_until: Mutex<Option<Instant>>,
}

/// Serves the connection until either side closes it. On a listener with TLS or SASL, it holds `place` until it has
/// authenticated.
pub(crate) async fn serve<E: Env>(
    server: Arc<SocketServer<E>>,
    listener: Arc<BoundListener>,
    conn: ConnOf<E>,
    place: Option<Place>,
) {
    let address = conn.peer_addr();
    let peer = Arc::new(Peer {
        address,
        listener,
        broker: Mutex::default(),
        is_replica: AtomicBool::new(false),
        muted_until: Mutex::default(),
    });
    let (authenticated, has_authenticated) = oneshot::channel();
    {
        let mut limit = pin!(limit_authentication(&server, place, has_authenticated));
        let mut connection = None;
        let served = async {
            let opened = Connection::open(&server, &peer, conn, authenticated).await?;
            connection.insert(opened).run().await
        };
        let ended = tokio::select! {
            biased;
            ended = served => ended,
            reason = &mut limit => Err(CloseReason::Authentication(reason)),
        };
        report_end(&server, &peer, &ended);
        if let (Err(CloseReason::Refused(_)), Some(connection)) = (ended, &mut connection) {
            tokio::select! {
                biased;
                _ = limit => {}
                () = connection.linger() => {}
            }
        }
    }
    let other = *peer.broker.lock();
    if let Some((node, epoch)) = other {
        server.controller.probe_liveness(node, epoch).await;
    }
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
        Err(reason) if reason.is_peer_fault() => tracing::info!(peer = %address, %reason, "close connection"),
        Err(reason) => tracing::debug!(peer = %address, %reason, "close connection"),
    }
}

/// Ends, with the reason, if the connection takes too long to authenticate.
async fn limit_authentication<E: Env>(
    server: &SocketServer<E>,
    place: Option<Place>,
    authenticated: oneshot::Receiver<()>,
) -> String {
    if let Some(mut place) = place {
        let limit = server.node.config.security.authentication_timeout;
        tokio::select! {
            biased;
            _ = authenticated => {}
            () = place.evicted() => return "it is the oldest of more than ottla.max.unauthenticated.connections".to_owned(),
            () = server.node.env.sleep(limit) => return format!("the client did not authenticate within {limit:?}"),
        }
    }
    std::future::pending().await
}

/// Why a connection is closed from this side.
#[derive(Debug, thiserror::Error)]
enum CloseReason {
    #[error(transparent)]
    Inbox(#[from] InboxError),
    #[error("{0}")]
    Malformed(String),
    #[error("{0}")]
    Authentication(String),
    /// Authentication has failed, and the last response says so.
    #[error("{0}")]
    Refused(String),
    #[error("request asks to close the connection")]
    Asked,
    #[error("idle for {0:?}")]
    Idle(Duration),
    #[error("the client did not read {size_bytes} bytes within {limit:?}")]
    NotReading { size_bytes: u64, limit: Duration },
    #[error("{0}")]
    Io(std::io::Error),
}

impl CloseReason {
    /// Whether somebody should look at the client, rather than that it just went away.
    fn is_peer_fault(&self) -> bool {
        matches!(
            self,
            CloseReason::Malformed(_)
                | CloseReason::NotReading { .. }
                | CloseReason::Inbox(InboxError::TooLarge { .. } | InboxError::TooSlow { .. })
        )
    }
}

struct Unanswered<E: Env> {
    answer: Waiting<E>,
    /// Whether later requests must wait until this one is answered.
    blocks: bool,
}

impl<E: Env> Unanswered<E> {
    /// What its answer holds in memory; ranges of files hold none.
    fn held_bytes(&self) -> usize {
        let Waiting::Ready(parts) = &self.answer else { return 0 };
        let in_memory = |part: &Part<FileOf<E>>| if let Part::Bytes(bytes) = part { bytes.len() } else { 0 };
        parts.iter().map(in_memory).sum()
    }
}

enum Waiting<E: Env> {
    /// It holds nothing of its request any more, however long those before it take.
    Ready(Answer<E>),
    /// The request counts until its answer is known, unless it gives its share back before.
    Later { answer: LaterAnswer<E>, _memory: RequestMemoryShare },
    /// The connection is to be closed once everything before is answered.
    Close(CloseReason),
}

struct Connection<E: Env> {
    server: Arc<SocketServer<E>>,
    peer: Arc<Peer>,
    inbox: Inbox<E, <ConnOf<E> as Conn<FileOf<E>>>::Reader>,
    writer: <ConnOf<E> as Conn<FileOf<E>>>::Writer,
    unanswered: VecDeque<Unanswered<E>>,
    session: Session,
    /// Dropped once the client has authenticated.
    unauthenticated: Option<oneshot::Sender<()>>,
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
            inbox: Inbox::new(
                server.node.env.clone(),
                reader,
                server.request_memory.clone(),
                frame_bytes_max,
            ),
            writer,
            unanswered: VecDeque::new(),
            session,
            unauthenticated: Some(unauthenticated),
        };
        connection.lift_limits_if_authenticated();
        Ok(connection)
    }

    fn lift_limits_if_authenticated(&mut self) {
        if self.session.is_authenticated() && self.unauthenticated.take().is_some() {
            self.inbox.set_frame_bytes_max(self.server.node.config.request_bytes_max);
        }
    }

    async fn run(&mut self) -> Result<(), CloseReason> {
        let env = self.server.node.env.clone();
        let idle_max = self.server.node.config.connection_idle_max;
        let mut last_active = env.now();
        let mut idle = Box::pin(env.sleep_until(last_active + idle_max));
        loop {
            while self.may_accept()
                && let Some(frame) = self.inbox.ready_frame().transpose()
            {
                last_active = env.now();
                self.accept(frame)?;
            }
            match self.unanswered.front().map(|front| &front.answer) {
                Some(Waiting::Ready(_)) => {
                    // What has arrived meanwhile is answered with them.
                    if self.may_accept()
                        && let Some(frame) = self.arrived_frame().await
                    {
                        self.accept(Ok(frame))?;
                        continue;
                    }
                    self.send_ready().await?;
                    last_active = env.now();
                    continue;
                }
                Some(Waiting::Later { .. }) | None => {}
                Some(Waiting::Close(_)) => {
                    if let Some(Unanswered { answer: Waiting::Close(reason), .. }) =
                        self.unanswered.pop_front()
                    {
                        return Err(reason);
                    }
                }
            }
            let muted_until = self.muted_until();
            let may_read = muted_until.is_none() && may_accept(&self.unanswered);
            let unmuted = async {
                match muted_until {
                    Some(until) => env.sleep_until(until).await,
                    None => std::future::pending().await,
                }
            };
            let Self { inbox, unanswered, .. } = &mut *self;
            let front_answered = poll_fn(|cx| {
                advance(unanswered, cx);
                match unanswered.front() {
                    None | Some(Unanswered { answer: Waiting::Later { .. }, .. }) => Poll::Pending,
                    Some(_) => Poll::Ready(()),
                }
            });
            tokio::select! {
                biased;
                () = front_answered => {}
                () = unmuted => last_active = env.now(),
                frame = async { if may_read { inbox.next_frame().await } else { Err(inbox.stalled().await) } } => {
                    let Some(frame) = frame.transpose() else { return Ok(()) };
                    last_active = env.now();
                    self.accept(frame)?;
                }
                () = &mut idle => {
                    let idle_for = env.now().saturating_since(last_active);
                    // Also while answers are waited for, as Kafka does: behind as many as a connection may wait for,
                    // nothing is read, and so not noticed either that the client has gone.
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
        let Self { server, inbox, .. } = self;
        let deadline = server.node.env.now() + REFUSAL_LINGER;
        // A client that keeps sending can starve the timer, so the loop reads the clock too.
        let discard = async {
            while server.node.env.now() < deadline && matches!(inbox.next_frame().await, Ok(Some(_))) {}
        };
        env::timeout(&server.node.env, REFUSAL_LINGER, discard).await;
    }

    fn may_accept(&self) -> bool {
        may_accept(&self.unanswered) && self.muted_until().is_none()
    }

    fn muted_until(&self) -> Option<Instant> {
        let mut until = self.peer.muted_until.lock();
        until.take_if(|until| *until <= self.server.node.env.now());
        *until
    }

    /// The next frame, if it need not be waited for. What is wrong with it comes up again with the next look.
    async fn arrived_frame(&mut self) -> Option<Frame> {
        let mut next = pin!(self.inbox.next_frame());
        match poll_fn(|cx| Poll::Ready(next.as_mut().poll(cx))).await {
            Poll::Ready(Ok(frame)) => frame,
            Poll::Ready(Err(_)) | Poll::Pending => None,
        }
    }

    /// Handles one request as far as it goes at once. One that closes the connection does so once those before it are
    /// answered.
    fn accept(&mut self, frame: Result<Frame, InboxError>) -> Result<(), CloseReason> {
        let closes = |reason| (Waiting::Close(reason), true);
        let (answer, blocks) = match frame {
            Ok(Frame { bytes, share }) => match self.session.admit(&self.server, bytes) {
                Admission::Dispatch(bytes) => match dispatch::handle(
                    &self.server,
                    &self.peer,
                    &self.session.requester,
                    bytes,
                    share.clone(),
                ) {
                    Outcome::Answer(answer) => (Waiting::Ready(answer), false),
                    Outcome::Later(answer) => (Waiting::Later { answer, _memory: share }, false),
                    Outcome::Blocked(answer) => (Waiting::Later { answer, _memory: share }, true),
                    Outcome::Close => closes(CloseReason::Asked),
                    Outcome::Malformed(reason) => closes(CloseReason::Malformed(reason)),
                },
                Admission::Respond(answer) => {
                    self.lift_limits_if_authenticated();
                    (Waiting::Ready(answer), false)
                }
                Admission::Fail(answer, reason) => {
                    let (env, delay) = (
                        self.server.node.env.clone(),
                        self.server.node.config.security.failed_authentication_delay,
                    );
                    let close =
                        if answer.is_empty() { CloseReason::Authentication } else { CloseReason::Refused };
                    let answer = Box::pin(async move {
                        env.sleep(delay).await;
                        Some(answer)
                    });
                    let answer = Waiting::Later { answer, _memory: RequestMemoryShare::default() };
                    self.unanswered.push_back(Unanswered { answer, blocks: true });
                    closes(close(reason))
                }
                Admission::Close(reason) => closes(CloseReason::Authentication(reason)),
            },
            Err(error @ InboxError::TooLarge { .. }) => closes(error.into()),
            Err(error) => return Err(error.into()),
        };
        self.unanswered.push_back(Unanswered { answer, blocks });
        Ok(())
    }

    /// Sends the answers at the front of the queue that are ready.
    async fn send_ready(&mut self) -> Result<(), CloseReason> {
        let mut parts = Vec::new();
        while let Some(Unanswered { answer: Waiting::Ready(_), .. }) = self.unanswered.front() {
            if let Some(Unanswered { answer: Waiting::Ready(answer), .. }) = self.unanswered.pop_front() {
                if parts.is_empty() { parts = answer } else { parts.extend(answer) }
            }
        }
        self.server.node.env.settle().await;
        if parts.is_empty() {
            return Ok(());
        }
        let size_bytes: u64 = parts.iter().map(Part::size_bytes).sum();
        let limit = self.server.node.config.request_timeout
            + Duration::from_secs(size_bytes / WRITE_BYTES_PER_SECOND_MIN);
        let Self { server, inbox, writer, unanswered, .. } = self;
        let mut sending = pin!(env::timeout(&server.node.env, limit, writer.write(parts)));
        let mut stalled = pin!(inbox.stalled());
        let sent = poll_fn(|cx| {
            advance(unanswered, cx);
            match sending.as_mut().poll(cx) {
                Poll::Ready(sent) => Poll::Ready(Ok(sent)),
                Poll::Pending => stalled.as_mut().poll(cx).map(Err),
            }
        });
        match sent.await? {
            Some(sent) => sent.map_err(CloseReason::Io),
            None => Err(CloseReason::NotReading { size_bytes, limit }),
        }
    }
}

/// Whether there may be another request behind these.
fn may_accept<E: Env>(unanswered: &VecDeque<Unanswered<E>>) -> bool {
    unanswered.len() < PARKED_COUNT_MAX
        && !unanswered.back().is_some_and(|last| last.blocks)
        && unanswered.iter().map(Unanswered::held_bytes).sum::<usize>() <= UNSENT_BYTES_MAX
}

/// Lets every answer that waits go on. Not only the first: one behind it may be the next in the queue for something that
/// others wait for, the first one among them, and must not sit on it.
fn advance<E: Env>(unanswered: &mut VecDeque<Unanswered<E>>, cx: &mut Context<'_>) {
    for Unanswered { answer, blocks } in unanswered {
        if let Waiting::Later { answer: later, .. } = answer
            && let Poll::Ready(ready) = later.as_mut().poll(cx)
        {
            *blocks |= ready.is_none();
            *answer = ready.map_or(Waiting::Close(CloseReason::Asked), Waiting::Ready);
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use sim::SimEnv;

    use super::*;

    fn unanswered(answer: Waiting<SimEnv>, blocks: bool) -> Unanswered<SimEnv> {
        Unanswered { answer, blocks }
    }

    fn waiting() -> Unanswered<SimEnv> {
        later(false)
    }

    fn later(blocks: bool) -> Unanswered<SimEnv> {
        let answer = Box::pin(std::future::pending());
        unanswered(Waiting::Later { answer, _memory: RequestMemoryShare::default() }, blocks)
    }

    /// An answer that is ready, behind one that is not.
    fn ready(size_bytes: usize) -> Unanswered<SimEnv> {
        unanswered(Waiting::Ready(vec![Part::Bytes(Bytes::from(vec![0; size_bytes]))]), false)
    }

    #[test]
    fn a_connection_holds_a_bounded_count_of_answers_and_of_their_bytes() {
        let mut held = VecDeque::new();
        for _ in 0..PARKED_COUNT_MAX {
            assert!(may_accept(&held));
            held.push_back(waiting());
        }
        assert!(!may_accept(&held));

        let mut held = VecDeque::from([waiting(), ready(UNSENT_BYTES_MAX / 2)]);
        assert!(may_accept(&held));
        held.push_back(ready(UNSENT_BYTES_MAX));
        assert!(!may_accept(&held), "the first ones are to be sent before");
        held.truncate(1);
        assert!(may_accept(&held));

        held.push_back(later(true));
        assert!(!may_accept(&held), "it must not be overtaken");
    }
}
