//! The environment abstraction: a node does all I/O, timing and spawning through one type parameter, `E: Env`.
//!
//! There are two implementations: the machine (tokio and real files, behind the feature `machine`) and the simulator (one
//! thread, one seed, virtual time, and a network and disks that fail). Code that is generic over `Env` uses only
//! libraries that need no runtime (`tokio::sync`, `futures`, `bytes`), and every `select!` is `biased`.
//!
//! There are two kinds of disk calls. *Inline* calls (open, write, cached read) are synchronous and run on the request's
//! own task, under short locks. In the simulator they return immediately and accumulate latency, which [`Env::settle`]
//! waits out. A task that made inline calls awaits it before responding, so that a hung disk delays the response. In
//! production, a thread that is stuck in one is replaced. *Blocking* calls (fsync, uncached read, directory operations) are futures.

mod bucket;
mod disk;
#[cfg(feature = "machine")]
pub mod machine;
mod net;
mod race;

pub use bucket::{
    Bucket, BucketError, BucketErrorKind, BucketFuture, Listing, ObjectVersion, PutCondition,
    TransferProgress, WHOLE_OBJECT_BYTES_MAX,
};
pub use disk::{DirEntry, Disk, DiskUsage, File, OpenMode, is_out_of_file_descriptors};
pub use net::{Conn, ConnReader, ConnWriter, IpFamilies, Listener, Net, Part, SendProgress};
pub use race::{ADDRESS_STAGGER, first_success};

use std::any::Any;
use std::time::Duration;

use model::{Instant, TimestampMs};

/// A file of the environment `E`.
pub type FileOf<E> = <<E as Env>::Disk as Disk>::File;
/// A connection of the environment `E`.
pub type ConnOf<E> = <<E as Env>::Net as Net<FileOf<E>>>::Conn;

/// The environment of one node. Clones share it.
pub trait Env: Clone + Send + Sync + 'static {
    /// The node's disks.
    type Disk: Disk;
    /// The network.
    type Net: Net<<Self::Disk as Disk>::File>;

    /// The disks.
    fn disk(&self) -> &Self::Disk;

    /// The network.
    fn net(&self) -> &Self::Net;

    /// The monotonic clock; all timers use it.
    fn now(&self) -> Instant;

    /// The wall clock, which may jump; only for timestamps in records and files.
    fn wall_clock(&self) -> TimestampMs;

    /// 64 random bits.
    fn random_u64(&self) -> u64;

    /// Runs `task` until it completes or the node's process exits. `name` is for traces and metrics.
    fn spawn(&self, name: &'static str, task: impl Future<Output = ()> + Send + 'static);

    /// This environment with threads that only its own tasks and sockets use: those of the metadata quorum and of
    /// heartbeats.
    fn reserved(&self) -> Self {
        self.clone()
    }

    /// Runs `wait`, which blocks its thread for long. Other tasks continue on another thread meanwhile.
    fn block<T>(wait: impl FnOnce() -> T) -> T {
        wait()
    }

    /// Runs a computation that would hold up other tasks. In production it gets a thread of its own.
    fn compute<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> impl Future<Output = T> + Send {
        async move { work() }
    }

    /// Completes at or after `deadline`.
    fn sleep_until(&self, deadline: Instant) -> impl Future<Output = ()> + Send;

    /// Completes after `duration`.
    fn sleep(&self, duration: Duration) -> impl Future<Output = ()> + Send {
        self.sleep_until(self.now() + duration)
    }

    /// Whether to force a legal but rare event here, to exercise paths that are otherwise almost never taken. Always
    /// false in production; true with probability `1 / one_in` in the simulator.
    fn buggify(&self, _one_in: u64) -> bool {
        false
    }

    /// Passes a log, quorum state or metadata image that has just changed to the simulator's invariant checker, which
    /// checks all nodes together at that instant. Does nothing in production.
    fn expose(&self, _state: &dyn Any) {}

    /// This environment with the TLS settings of the named listener (`listener.security.protocol.map`) applied to every
    /// socket that it listens or connects on. A listener without TLS settings is plaintext, as are all in the simulator.
    fn protected_as(&self, _listener: &str) -> Self {
        self.clone()
    }

    /// Waits out the simulated latency of the inline disk calls made so far. Returns immediately in production.
    fn settle(&self) -> impl Future<Output = ()> + Send;
}

/// The output of `future`, or `None` if `limit` elapses first.
pub async fn timeout<E: Env, T>(env: &E, limit: Duration, future: impl Future<Output = T>) -> Option<T> {
    let mut future = std::pin::pin!(future);
    let mut sleep = std::pin::pin!(env.sleep(limit));
    std::future::poll_fn(|context| {
        use std::task::Poll;
        if let Poll::Ready(output) = future.as_mut().poll(context) {
            return Poll::Ready(Some(output));
        }
        sleep.as_mut().poll(context).map(|()| None)
    })
    .await
}
