//! The task of one fetcher: it sends a request, hands the response to its [lanes](super::lanes), and repeats.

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
            for (key, (partition, is_in_sync)) in added {
                self.followed.insert(key, partition, is_in_sync);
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
        jobs.iter().for_each(|job| self.followed.set_busy(&job.keys));
        self.lanes.run(jobs).await;
    }

    async fn wait_for_partitions(&mut self, paused: &Paused) {
        let env = &self.manager.node.env;
        let stall_check = paused.has_stalled.then(|| env.now() + STALL_CHECK_INTERVAL);
        let resumed = async {
            match [paused.backoff_end, paused.throttled_until, stall_check].into_iter().flatten().min() {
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

    /// Fetches once, or only connects: the partitions may change meanwhile.
    async fn fetch_once(&mut self, paused: &Paused) -> Result<(), ClientError> {
        let Some(connection) = self.connection.clone().filter(|connection| !connection.is_closed()) else {
            // Earlier restarts do not affect the new connection.
            self.fetcher.restarted.notified().now_or_never();
            let manager = &self.manager;
            let purpose = format!("fetcher-{}", self.fetcher.index);
            self.connection = Some(
                connect_to_broker(&manager.node, &manager.metadata, self.fetcher.leader, &purpose).await?,
            );
            self.session.reset();
            return Ok(());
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

    async fn request(
        &mut self,
        connection: &Connection<E>,
        paused: &Paused,
    ) -> Result<FetchResponse, ClientError> {
        let node = &self.manager.node;
        let config = &node.config.cluster;
        let left = |until: Instant| until.saturating_since(node.env.now());

        // The request must not outlast the pause of a partition that it lacks.
        let throttled = paused.throttled_until.map(left);
        mistakes::inject!(ThrottledFetchSleepsOn => let throttled = None);
        let backoff = paused.backoff_end.map(|end| left(end).max(BACKOFF_MIN));
        let pauses =
            [paused.has_stalled.then_some(STALL_CHECK_INTERVAL), paused.flush_check, backoff, throttled];
        let wait_max = pauses.into_iter().flatten().fold(config.replica_fetch_wait_max, Duration::min);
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
