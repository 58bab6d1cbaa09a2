//! The task of one fetcher.
//!
//! Each round brings the session up to date with the partitions, and then does one of four things: start the flushes that
//! are due, wait until there is a partition to fetch, connect, or fetch and hand the response to the
//! [lanes](super::lanes). So one request is in flight at a time, and it is built from the current state of the logs.

use std::sync::Arc;
use std::time::Duration;

use client::{ClientError, Connection};
use env::Env;
use futures::FutureExt;
use model::{ErrorCode, Instant};
use tokio::sync::watch;
use wire::fetch_request::ReplicaState;
use wire::{FetchRequest, FetchResponse};

use super::followed::{Followed, Paused};
use super::lanes::{Job, Lanes};
use super::session::FollowerSession;
use super::{BACKOFF_MIN, FetcherManager, ReplicaFetcher, jobs};
use crate::context::STALL_CHECK_INTERVAL;
use crate::replicas::connect_to_broker;

/// The errors of a leader whose fetch session is lost or out of step. The next request is a full fetch.
const SESSION_ERRORS: [ErrorCode; 2] =
    [ErrorCode::FetchSessionIdNotFound, ErrorCode::InvalidFetchSessionEpoch];

/// The state of a fetcher's task.
pub(super) struct Rounds<E: Env> {
    manager: Arc<FetcherManager<E>>,
    fetcher: Arc<ReplicaFetcher<E>>,
    followed: Followed<E>,
    lanes: Lanes<E>,
    session: FollowerSession,
    connection: Option<Connection<E>>,
}

impl<E: Env> Rounds<E> {
    pub(super) fn new(
        manager: Arc<FetcherManager<E>>,
        fetcher: Arc<ReplicaFetcher<E>>,
        generation: watch::Receiver<()>,
    ) -> Self {
        Self {
            followed: Followed::new(fetcher.leader),
            lanes: Lanes::new(&manager.node, manager.logs.dirs.all.len(), generation),
            session: FollowerSession::default(),
            connection: None,
            manager,
            fetcher,
        }
    }

    /// Fetches until it is dropped. Jobs that have begun go on.
    pub(super) async fn run(mut self) {
        let node = Arc::clone(&self.manager.node);
        let backoff = node.config.cluster.replica_fetch_backoff;
        // Fetches must carry the broker epoch, because a restarted follower may have lost records.
        node.registered().await;

        loop {
            let added = std::mem::take(&mut *self.fetcher.added.lock());
            for (key, partition) in added {
                self.followed.insert(key, partition);
            }

            let paused = self.followed.update(&self.manager, &self.lanes, &mut self.session);
            if !paused.unflushed.is_empty() {
                self.run_jobs(jobs::flushes(&self.manager, &self.followed, &paused.unflushed)).await;
                continue;
            }

            if self.session.is_empty() {
                self.manager.failures.forget_requests(self.fetcher.leader);
                self.wait_for_partitions(&paused).await;
                continue;
            }

            match self.fetch_once(&paused).await {
                // The simulator sometimes makes a follower reconnect or fall behind.
                Ok(()) if node.env.buggify(200) => self.connection = None,
                Ok(()) if node.env.buggify(50) => node.env.sleep(backoff / 8).await,
                Ok(()) => {}
                Err(error) => {
                    self.manager.failures.request_failed(self.fetcher.leader, &error, node.env.now());
                    self.connection = None;
                    node.env.sleep(backoff).await;
                }
            }
        }
    }

    async fn run_jobs(&mut self, jobs: Vec<Job>) {
        for job in &jobs {
            self.followed.set_busy(&job.keys);
        }
        self.lanes.run(jobs).await;
    }

    /// Waits until a partition is added, or a pause may have ended.
    async fn wait_for_partitions(&mut self, paused: &Paused) {
        let env = &self.manager.node.env;
        let stall_check = if paused.has_stalled { Some(env.now() + STALL_CHECK_INTERVAL) } else { None };
        let pause_ends = [paused.backoff_end, paused.throttled_until, stall_check];
        let resumed = async {
            match pause_ends.into_iter().flatten().min() {
                Some(until) => env.sleep_until(until).await,
                None => std::future::pending().await,
            }
        };

        tokio::select! {
            biased;
            () = self.fetcher.changed.notified() => {}
            () = self.lanes.drained() => {}
            () = resumed => {}
        }
    }

    /// Fetches once. Without a connection it only connects, because the partitions may change while it does.
    async fn fetch_once(&mut self, paused: &Paused) -> Result<(), ClientError> {
        let Some(connection) = self.connection.clone().filter(|connection| !connection.is_closed()) else {
            return self.connect().await;
        };

        let response = self.request(&connection, paused).await?;
        self.session.on_response(&response);
        if SESSION_ERRORS.contains(&ErrorCode::from_code(response.error_code)) {
            return Ok(());
        }

        ClientError::check(
            || format!("fetch from broker {}", self.fetcher.leader),
            response.error_code,
            None,
        )?;
        self.manager.failures.request_succeeded(self.fetcher.leader);

        let jobs =
            jobs::from_response(&self.manager, &self.followed, &mut self.session, &connection, response);
        self.run_jobs(jobs).await;
        Ok(())
    }

    async fn connect(&mut self) -> Result<(), ClientError> {
        // Discard the notification of an earlier restart, which does not affect the new connection.
        self.fetcher.restarted.notified().now_or_never();

        let FetcherManager { node, metadata, .. } = &*self.manager;
        let purpose = format!("fetcher-{}", self.fetcher.index);
        let connection = connect_to_broker(node, metadata, self.fetcher.leader, &purpose).await?;

        self.connection = Some(connection);
        self.session.reset();
        Ok(())
    }

    /// How long a request may wait at the leader. It must not outlast the pause of a partition that it lacks.
    fn wait_max(&self, paused: &Paused) -> Duration {
        let node = &self.manager.node;
        let time_until = |end: Instant| end.saturating_since(node.env.now());

        let throttle = paused.throttled_until.map(time_until);
        mistakes::inject!(ThrottledFetchSleepsOn => let throttle = None);
        let backoff = paused.backoff_end.map(|end| time_until(end).max(BACKOFF_MIN));
        let stall_check = if paused.has_stalled { Some(STALL_CHECK_INTERVAL) } else { None };

        let pauses = [throttle, backoff, stall_check, paused.flush_check].into_iter().flatten();
        pauses.fold(node.config.cluster.replica_fetch_wait_max, Duration::min)
    }

    async fn request(
        &mut self,
        connection: &Connection<E>,
        paused: &Paused,
    ) -> Result<FetchResponse, ClientError> {
        let node = &self.manager.node;
        let config = &node.config.cluster;
        let wait_max = self.wait_max(paused);
        let request = self.session.build_request(FetchRequest {
            replica_state: ReplicaState { replica_id: node.config.node_id.0, replica_epoch: node.epoch().0 },
            max_wait_ms: wait_max.as_nanos().div_ceil(1_000_000) as i32,
            min_bytes: config.replica_fetch_bytes_min,
            max_bytes: node.config.memory.replica_fetch_bytes(self.manager.fetcher_count()),
            ..FetchRequest::default()
        });

        tokio::select! {
            biased;
            () = self.fetcher.restarted.notified() => {
                Err(ClientError::NotAvailable(format!("broker {} was restarted", self.fetcher.leader)))
            }
            response = connection.request(&request, config.replica_fetch_timeout) => response,
        }
    }
}
