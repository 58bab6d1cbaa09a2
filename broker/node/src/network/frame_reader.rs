//! Splits a connection's incoming bytes into frames: a 4-byte length and that many bytes.
//!
//! Small frames are sliced out of one shared buffer that grows with the traffic. A large frame gets its own buffer, so
//! that whatever its handler keeps pins nothing else. A request reserves its memory from the node's [`RequestMemory`] in
//! advance, and releases it once its response is ready:
//!
//! - A frame reserves all its memory at once, or queues for it and holds none, so frames cannot deadlock.
//! - Clients' frames that have not arrived yet may reserve three quarters of their pool. Further ones are
//!   [read ahead](read_ahead) instead of queueing behind slow senders, and reserve their memory when they are complete.
//! - Its first bytes select its [`Budget`]. Large frames of clients have a separate pool, so they cannot delay small ones.
//! - A length prefix alone reserves nothing: a large frame reserves its memory only after it has filled the shared
//!   buffer.
//! - A frame that has its memory may arrive slowly (up to the connection's idle limit) while there is enough for all.
//!   Once others wait for memory it must arrive at a minimum rate, or its connection is closed. This also applies while
//!   reading is paused because the client does not read its responses.
//!
//! The shared buffer and very small frames are not counted, since a connection holds little of them (see [`FrameCosts`]).

mod read_ahead;

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use env::{ConnReader, Env};
use model::Instant;
use wire::ApiKey;

use super::memory::{Budget, PendingShare, RequestMemory, RequestMemoryShare};
use crate::config::MemoryConfig;
use read_ahead::ReadAhead;

/// The first buffer of a connection: an idle one costs no more.
const BUFFER_BYTES_MIN: usize = 1 << 10;
/// A Produce request is not counted up to this multiple of the size from which other requests are.
const UNCOUNTED_PRODUCE_FACTOR: usize = 8;
/// The maximum size of a decoded request, as a multiple of its frame size. Records stay in the frame.
const DECODED_FACTOR: usize = 4;
/// How long a stalled frame may keep others waiting for memory.
const STALL_MAX: Duration = Duration::from_secs(2);
const RATE_MIN: Rate = Rate { bytes: 64 << 10, within: STALL_MAX };
/// The first check of a frame that was queued for [`STALL_MAX`]. Its sender has had that time to fill the socket's buffer,
/// which holds more than this. A queue of stalled frames would otherwise take `STALL_MAX` for each poolful.
const RATE_MIN_AFTER_QUEUE: Rate = Rate { bytes: 48 << 10, within: Duration::from_millis(100) };

/// The bytes that must arrive for a frame not to count as stalled, and the time until that is checked.
#[derive(Clone, Copy, Debug)]
struct Rate {
    bytes: usize,
    within: Duration,
}

type Timer = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Selects the budget of the frame that starts with these bytes.
pub(crate) type BudgetOf = Box<dyn Fn(&[u8]) -> Budget + Send + Sync>;

/// The memory to reserve for a frame. Small frames are free, because a connection has few requests in flight.
#[derive(Clone, Copy)]
struct FrameCosts {
    uncounted_bytes_max: usize,
    /// The same for frames that decode to slices of themselves. Others may decode to more than their size.
    uncounted_slices_bytes_max: usize,
}

impl FrameCosts {
    fn new(config: &MemoryConfig) -> Self {
        let produce_bytes = config.uncounted_bytes_max * UNCOUNTED_PRODUCE_FACTOR;
        Self {
            uncounted_bytes_max: config.uncounted_bytes_max,
            uncounted_slices_bytes_max: produce_bytes.min(config.connection_buffer_bytes),
        }
    }

    fn for_request(self, frame_size: usize, api_key: i16) -> usize {
        let has_records = [ApiKey::Produce.key(), ApiKey::MirrorAppend.key()].contains(&api_key);
        if has_records && frame_size > self.uncounted_slices_bytes_max {
            frame_size
        } else if !has_records && frame_size > self.uncounted_bytes_max {
            frame_size * (1 + DECODED_FACTOR)
        } else {
            0
        }
    }

    fn for_login(self, frame_size: usize) -> usize {
        if frame_size > self.uncounted_slices_bytes_max { frame_size } else { 0 }
    }
}

/// A frame without its length prefix, and its reserved memory.
#[derive(Debug)]
pub(crate) struct Frame {
    pub(crate) bytes: Bytes,
    pub(crate) budget: Budget,
    pub(crate) share: RequestMemoryShare,
    /// When it was complete, less the time for which it waited for memory before that.
    pub(crate) received: Instant,
}

/// Why no more frames can be read.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FrameError {
    #[error(
        "request size {announced} exceeds the limit of {max} bytes (socket.request.max.bytes, whose default depends on the memory limit, or sasl.server.max.receive.size before a login)"
    )]
    TooLarge { announced: i64, max: usize },
    #[error(
        "a request of {frame_size} bytes may need more than {max} bytes when decoded; split it, or raise the broker's memory limit or socket.request.max.bytes"
    )]
    TooLargeToDecode { frame_size: usize, max: usize },
    #[error(
        "only {arrived} of a request's {frame_size} bytes arrived in {within:?} while others wait for memory"
    )]
    TooSlow { arrived: usize, frame_size: usize, within: Duration },
    #[error("connection closed in the middle of a frame")]
    Truncated,
    #[error("{0}")]
    Io(#[from] io::Error),
}

/// A large frame that has its memory, and of which the first part has arrived.
#[derive(Debug)]
struct Partial {
    buffer: BytesMut,
    progress: Progress,
    budget: Budget,
    share: RequestMemoryShare,
    /// How long it waited for its memory.
    queued: Duration,
}

/// How quickly a large frame arrives.
#[derive(Debug)]
struct Progress {
    frame_size: usize,
    /// The time of the last rate check, and the bytes received until then.
    last_check: (Instant, usize),
    /// What the next check requires.
    rate_min: Rate,
}

impl Progress {
    /// Fails if too little has arrived since the last check and others wait for this frame's memory.
    fn check(&mut self, now: Instant, received: usize, is_needed: bool) -> Result<(), FrameError> {
        let (since, received_before) = self.last_check;
        let within = now.saturating_since(since);
        let arrived = received - received_before;
        if within < self.rate_min.within {
            return Ok(());
        }
        if arrived < self.rate_min.bytes && is_needed {
            return Err(FrameError::TooSlow { arrived, frame_size: self.frame_size, within });
        }

        self.last_check = (now, received);
        self.rate_min = RATE_MIN;
        Ok(())
    }
}

/// The state of the memory reservation for the first frame in the shared buffer.
enum Admission {
    NotRequested,
    Waiting(PendingShare),
    Granted(RequestMemoryShare),
}

/// Splits the bytes of a [`ConnReader`] into frames.
pub(crate) struct FrameReader<E, R> {
    env: E,
    reader: R,
    buffer: BytesMut,
    buffer_size: usize,
    admission: Admission,
    partial: Option<Partial>,
    /// Set while the shared buffer grows with the frame in it.
    ahead: Option<Box<ReadAhead>>,
    /// The timer for the next rate check. It outlives frames, so that a busy connection rarely sets a timer.
    stall_check: Option<Timer>,
    memory: RequestMemory,
    /// `None` until the connection has authenticated.
    budget_of: Option<BudgetOf>,
    costs: FrameCosts,
    frame_bytes_max: usize,
    /// How far the shared buffer of a busy connection grows, and the largest frame that is read into it.
    buffer_bytes_max: usize,
    held_bytes_max: usize,
    /// When the shared buffer last received bytes.
    last_read: Instant,
}

impl<E: Env, R: ConnReader> FrameReader<E, R> {
    pub(crate) fn new(
        env: E,
        reader: R,
        memory: RequestMemory,
        frame_bytes_max: usize,
        config: &MemoryConfig,
    ) -> Self {
        Self {
            last_read: env.now(),
            buffer_bytes_max: config.connection_buffer_bytes,
            held_bytes_max: config.decoded_request_bytes_max,
            env,
            reader,
            buffer: BytesMut::new(),
            buffer_size: BUFFER_BYTES_MIN,
            admission: Admission::NotRequested,
            partial: None,
            ahead: None,
            stall_check: None,
            memory,
            budget_of: None,
            costs: FrameCosts::new(config),
            frame_bytes_max,
        }
    }

    /// How far the connection's responses have got.
    pub(crate) fn send_progress(&self) -> Option<env::SendProgress> {
        self.reader.send_progress()
    }

    /// Replaces the limits of a connection that has not authenticated.
    pub(crate) fn set_authenticated(&mut self, frame_bytes_max: usize, budget_of: BudgetOf) {
        self.budget_of = Some(budget_of);
        self.frame_bytes_max = frame_bytes_max;
    }

    /// The next frame, if it is complete and has its memory.
    pub(crate) fn ready_frame(&mut self) -> Result<Option<Frame>, FrameError> {
        if self.partial.is_some() {
            return Ok(None);
        }

        let Some(frame_size) = self.announced_size()? else { return Ok(None) };
        if self.buffer.len() < 4 + frame_size {
            return Ok(None);
        }

        let Some((budget, share)) = self.admit(frame_size) else { return Ok(None) };
        let mut bytes = self.buffer.split_to(4 + frame_size);
        let _length = bytes.split_to(4);
        self.end_read_ahead();
        Ok(Some(Frame { bytes: bytes.freeze(), budget, share, received: self.last_read }))
    }

    /// The next frame; `None` when the peer closed between frames. Cancel-safe.
    pub(crate) async fn next_frame(&mut self) -> Result<Option<Frame>, FrameError> {
        loop {
            if let Some(frame) = self.ready_frame()? {
                return Ok(Some(frame));
            }
            if let Admission::Waiting(share) = &mut self.admission {
                self.admission = Admission::Granted(share.await);
                continue;
            }
            if self.partial.is_some() {
                return self.finish_large_frame().await.map(Some);
            }

            let announced = self.announced_size()?.filter(|frame_size| 4 + frame_size > self.buffer_size);
            if let Some(frame_size) = announced {
                self.buffer_size = (4 + frame_size).next_power_of_two().min(self.buffer_bytes_max);
                if self.buffer.len() >= self.buffer_bytes_max {
                    if matches!(self.admission, Admission::NotRequested)
                        && self.budget(frame_size) == Budget::Clients
                        && self.reserve_or_read_ahead(frame_size)
                    {
                        self.read_large_frame().await?;
                        self.last_read = self.env.now();
                    } else if let Some((budget, share)) = self.admit(frame_size) {
                        self.start_large_frame(frame_size, budget, share);
                    }
                    continue;
                }
            }

            self.reserve_capacity();
            self.reader.expect_bytes(
                self.announced_size()?.map_or(0, |size| (4 + size).saturating_sub(self.buffer.len())),
            );

            let had_bytes = !self.buffer.is_empty();
            let count = self.reader.read(&mut self.buffer).await?;
            if count == 0 {
                return if had_bytes { Err(FrameError::Truncated) } else { Ok(None) };
            }

            self.last_read = self.env.now();
            if self.buffer.len() == self.buffer.capacity() {
                self.buffer_size = (self.buffer_size * 2).min(self.buffer_bytes_max);
            }
        }
    }

    /// The size of the frame that the buffer starts with, once its four bytes are there.
    fn announced_size(&self) -> Result<Option<usize>, FrameError> {
        let Some(length) = self.buffer.first_chunk::<4>() else { return Ok(None) };
        let announced = i32::from_be_bytes(*length);
        match usize::try_from(announced) {
            Ok(frame_size) if frame_size <= self.frame_bytes_max => match self.held_bytes(frame_size) {
                Some(held) if held > self.held_bytes_max => {
                    Err(FrameError::TooLargeToDecode { frame_size, max: self.held_bytes_max })
                }
                _ => Ok(Some(frame_size)),
            },
            _ => Err(FrameError::TooLarge { announced: announced.into(), max: self.frame_bytes_max }),
        }
    }

    /// The memory to reserve for the first frame in the buffer, once its API key is there.
    fn held_bytes(&self, frame_size: usize) -> Option<usize> {
        let api_key = i16::from_be_bytes(*self.buffer[4..].first_chunk()?);
        Some(match self.budget_of {
            Some(_) => self.costs.for_request(frame_size, api_key),
            None => self.costs.for_login(frame_size),
        })
    }

    fn budget(&self, frame_size: usize) -> Budget {
        let start = &self.buffer[4..self.buffer.len().min(4 + frame_size)];
        self.budget_of.as_ref().map_or(Budget::Logins, |budget_of| budget_of(start))
    }

    /// Reserves memory for the first frame in the buffer. If none is free, queues for it once and returns `None`.
    fn admit(&mut self, frame_size: usize) -> Option<(Budget, RequestMemoryShare)> {
        let budget = self.budget(frame_size);
        match std::mem::replace(&mut self.admission, Admission::NotRequested) {
            Admission::Granted(share) => return Some((budget, share)),
            Admission::Waiting(share) => self.admission = Admission::Waiting(share),
            Admission::NotRequested => {
                match self.memory.for_frame(budget, frame_size).take(self.held_bytes(frame_size).unwrap_or(0))
                {
                    Ok(share) => return Some((budget, share)),
                    Err(later) => self.admission = Admission::Waiting(later),
                }
            }
        }
        None
    }

    /// Whether a client's incomplete frame is to be read ahead. Otherwise it has its memory, or is queued for it.
    fn reserve_or_read_ahead(&mut self, frame_size: usize) -> bool {
        let pool = self.memory.for_frame(Budget::Clients, frame_size);
        let allowance = self.memory.allowance(frame_size);
        let bytes = self.held_bytes(frame_size).unwrap_or(0);
        if let Some(allowed) = allowance.try_take(bytes)
            && let Some(mut share) = pool.try_take(bytes)
        {
            share.add(allowed);
            self.admission = Admission::Granted(share);
            return false;
        }

        let now = self.env.now();
        let ahead =
            self.ahead.get_or_insert_with(|| Box::new(ReadAhead::new(frame_size, self.buffer.len(), now)));
        if ahead.make_room(&mut self.buffer, self.memory.for_arriving(), now) {
            return true;
        }

        let pool = Arc::clone(pool);
        let allowance = Arc::clone(allowance);
        self.admission = Admission::Waiting(Box::pin(async move {
            let allowed = allowance.wait_for(bytes).await;
            let mut share = pool.wait_for(bytes).await;
            share.add(allowed);
            share
        }));
        false
    }

    /// Releases the memory of a frame that was read ahead, once it has left the buffer.
    fn end_read_ahead(&mut self) {
        if self.ahead.take().is_some() {
            self.buffer = BytesMut::from(&self.buffer[..]);
        }
    }

    /// Reads more of a large frame, or checks its rate if that is due first.
    async fn read_large_frame(&mut self) -> Result<(), FrameError> {
        let Self { env, reader, partial, buffer, stall_check, .. } = self;
        reader.expect_bytes(partial.as_ref().map_or(0, |it| it.progress.frame_size - it.buffer.len()));
        let count = tokio::select! {
            biased;
            count = reader.read(partial.as_mut().map_or(buffer, |partial| &mut partial.buffer)) => count?,
            () = stall_check.get_or_insert_with(|| timer(env, STALL_MAX)) => return self.check_rate(),
        };
        if count == 0 { Err(FrameError::Truncated) } else { Ok(()) }
    }

    /// Called when the timer has fired.
    fn check_rate(&mut self) -> Result<(), FrameError> {
        self.stall_check = None;
        match (&mut self.partial, &mut self.ahead, &self.admission) {
            (Some(Partial { progress, buffer, share, .. }), ..) => {
                progress.check(self.env.now(), buffer.len(), share.is_needed())
            }
            (_, Some(ahead), Admission::NotRequested) if ahead.holds_memory() => {
                let is_needed = self.memory.allowance(ahead.progress.frame_size).waiting_count() > 0;
                ahead.progress.check(self.env.now(), self.buffer.len(), is_needed)
            }
            _ => Ok(()),
        }
    }

    fn reserve_capacity(&mut self) {
        if self.buffer.capacity() - self.buffer.len() < BUFFER_BYTES_MIN / 2 || self.buffer.is_empty() {
            self.buffer.reserve(self.buffer_size - self.buffer.len().min(self.buffer_size / 2));
        }
    }

    fn start_large_frame(&mut self, frame_size: usize, budget: Budget, share: RequestMemoryShare) {
        let _length = self.buffer.split_to(4);
        let arrived = self.buffer.split();
        let mut buffer = BytesMut::with_capacity(frame_size);
        buffer.extend_from_slice(&arrived);
        self.end_read_ahead();

        let last_check = (self.env.now(), buffer.len());
        let queued = last_check.0.saturating_since(self.last_read);
        let mut rate_min = RATE_MIN;
        if queued >= STALL_MAX {
            rate_min = RATE_MIN_AFTER_QUEUE;
            self.stall_check = Some(timer(&self.env, rate_min.within));
        }

        self.partial = Some(Partial {
            buffer,
            progress: Progress { frame_size, last_check, rate_min },
            budget,
            share,
            queued,
        });
    }

    /// Runs while reading is paused, so that the next frame's memory does not keep others waiting. Returns only if the
    /// connection must be closed. Cancel-safe.
    pub(crate) async fn stalled(&mut self) -> FrameError {
        loop {
            if let Admission::Waiting(share) = &mut self.admission {
                self.admission = Admission::Granted(share.await);
                self.stall_check = None;
            }

            if self.partial.is_none()
                && self.ahead.is_none()
                && matches!(self.admission, Admission::NotRequested)
            {
                return std::future::pending().await;
            }

            self.stall_check.get_or_insert_with(|| timer(&self.env, STALL_MAX)).await;
            if let Err(stalled) = self.check_rate() {
                return stalled;
            }

            if let Admission::Granted(share) = &self.admission
                && share.is_needed()
            {
                // Release the unused reservation; it is requested again later.
                self.admission = Admission::NotRequested;
            }
        }
    }

    async fn finish_large_frame(&mut self) -> Result<Frame, FrameError> {
        while self.partial.as_ref().is_some_and(|partial| partial.buffer.len() < partial.progress.frame_size)
        {
            self.read_large_frame().await?;
        }

        let Some(Partial { mut buffer, progress: Progress { frame_size, .. }, budget, mut share, queued }) =
            self.partial.take()
        else {
            return Err(FrameError::Truncated);
        };

        share.remove_added();
        // The allocator may have rounded the buffer up, and the next frame's start may lie in it.
        self.buffer.extend_from_slice(&buffer[frame_size..]);
        buffer.truncate(frame_size);
        self.last_read = self.env.now();
        let received = Instant::from_origin(self.last_read.since_origin().saturating_sub(queued));
        Ok(Frame { bytes: buffer.freeze(), budget, share, received })
    }
}

fn timer<E: Env>(env: &E, duration: Duration) -> Timer {
    let env = env.clone();
    Box::pin(async move { env.sleep(duration).await })
}

#[cfg(test)]
mod tests;
