//! The task that drives the quorum state machine: it feeds in events and performs the resulting actions in order.

use std::collections::{BTreeMap, VecDeque};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use client::{ClientError, Connection};
use controller::KRAFT_VERSION_FEATURE;
use env::Env;
use image::MetadataImage;
use model::{NodeId, Offset};
use quorum::{
    Action, ControlBatch, ElectionState, Event, ReplicaKey, Reply, Request, RequestId, Step, Voter,
    VoterEndpoint,
};
use records::Batches;
use storage::{AppendError, LeaderEpochs, LogAccess, LogError, StorageError, write_quorum_state};
use tokio::sync::{mpsc, oneshot, watch};
use wire::ApiVersionsRequest;

use super::peers::ConnectionKind;
use super::replay::{Replayed, read_batch};
use super::{Appended, Applying, Leader, MetadataLog, MetadataLogError, messages};
use crate::config::ControllerAddress;

/// The backoff after a write failed for lack of disk space or file descriptors.
const WRITE_RETRY: Duration = Duration::from_millis(100);

/// How long a stopping leader may take to announce its resignation.
const RESIGNATION_LIMIT: Duration = Duration::from_millis(500);

/// How often the quorum is told that a response is still arriving.
const ARRIVAL_CHECK_INTERVAL: Duration = Duration::from_millis(300);

/// The backoff after a failed TLS handshake or login. It will fail again, and the peer logs each attempt.
const AUTHENTICATION_BACKOFF: Duration = Duration::from_secs(1);

/// A message to the quorum task.
pub(super) enum QuorumInput {
    /// A request from another node.
    Request { request: Request, reply_to: oneshot::Sender<Reply> },
    /// Another node's reply and its records; `None` if the request failed.
    Response { from: NodeId, id: RequestId, response: Option<(Reply, Bytes)> },
    /// Anything else.
    Event(Event),
}

impl<E: Env> MetadataLog<E> {
    /// Runs the quorum until the node stops. `publish` applies an image to the node. The quorum continues on its own task, and
    /// only the newest of the images committed in that time is published next. Nothing is published before the node has
    /// caught up once: its logs may be newer than its metadata, and would be mistaken for stray logs or another topic's.
    pub(crate) async fn run<F>(self: Arc<Self>, mut publish: impl FnMut(Arc<MetadataImage>, Applying) -> F)
    where
        F: Future<Output = ()>,
    {
        let (commits, mut new_commits) = watch::channel(());
        let publishing = async {
            let mut has_caught_up = false;
            while new_commits.changed().await.is_ok() {
                let (end, image) = {
                    let state = self.state.lock();
                    has_caught_up |= state.quorum.is_caught_up();
                    state.committed.clone()
                };
                if !has_caught_up {
                    continue;
                }
                publish(image, self.publication.begin(end, self.env.now())).await;
                self.publication.end.send_replace(end);
            }
        };

        let log = Arc::clone(&self);
        self.spawn("quorum-wait", async move { log.report_waiting().await });
        for (server, address) in self.peers.bootstrap_servers() {
            let log = Arc::clone(&self);
            self.spawn("quorum-discovery", async move { log.discover(server, address).await });
        }

        let log = Arc::clone(&self);
        self.env
            .spawn("quorum", async move { log.run_quorum(&mut *log.receiver.lock().await, commits).await });
        publishing.await;
    }

    /// Runs a task until the log is stopped.
    fn spawn(self: &Arc<Self>, name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        let log = Arc::clone(self);
        self.env.spawn(name, async move {
            tokio::select! {
                biased;
                () = log.ended() => {}
                () = task => {}
            }
        });
    }

    async fn run_quorum(
        self: &Arc<Self>,
        receiver: &mut mpsc::Receiver<QuorumInput>,
        commits: watch::Sender<()>,
    ) {
        let mut driver = Driver {
            log: Arc::clone(self),
            commits,
            pending_replies: BTreeMap::new(),
            next_request_id: 0,
            fetched: None,
            flushed: None,
            retry_count: 0,
        };

        match driver.drive(receiver).await {
            Err(error) if !*self.stopped.borrow() => self.fail(&mut self.state.lock(), error),
            // During a shutdown, the final flush reports write failures.
            Ok(()) | Err(_) => {}
        }

        // Fail the queued requests immediately.
        receiver.close();
        while receiver.recv().await.is_some() {}
    }

    /// The quorum's reply to another node's request; `None` if this node is stopping.
    pub(crate) async fn handle_request(&self, request: Request) -> Option<Reply> {
        let (reply_to, reply) = oneshot::channel();
        self.inputs.send(QuorumInput::Request { request, reply_to }).await.ok()?;
        reply.await.ok()
    }

    /// Flushes the log for the last time, once [`MetadataLog::run`] has ended.
    pub(crate) async fn close(&self) -> Result<(), LogError> {
        drop(self.receiver.lock().await);
        storage::flush_all(self).await
    }

    pub(super) async fn enqueue(&self, input: QuorumInput) {
        // The task is gone when the node stops.
        let _ = self.inputs.send(input).await;
    }
}

struct Driver<E: Env> {
    log: Arc<MetadataLog<E>>,
    /// Signals each commit.
    commits: watch::Sender<()>,
    /// Requests from other nodes that await a reply.
    pending_replies: BTreeMap<RequestId, oneshot::Sender<Reply>>,
    next_request_id: u64,
    /// The records of the last fetch response.
    fetched: Option<(RequestId, Bytes)>,
    /// The flushed offset last reported to the quorum.
    flushed: Option<Offset>,
    /// The number of consecutive failed writes.
    retry_count: u64,
}

impl<E: Env> Driver<E> {
    async fn drive(&mut self, receiver: &mut mpsc::Receiver<QuorumInput>) -> Result<(), MetadataLogError> {
        let log = Arc::clone(&self.log);
        let mut stopped = log.stopped.subscribe();
        self.step(Event::Start).await?;

        loop {
            self.flush().await?;
            let deadline = log.state.lock().quorum.next_deadline();
            let tick = async {
                match deadline {
                    Some(deadline) => log.env.sleep_until(deadline).await,
                    None => std::future::pending().await,
                }
            };

            let event = tokio::select! {
                biased;
                _ = stopped.wait_for(|stopped| *stopped) => break,
                Some(input) = receiver.recv() => self.event_of(input),
                () = log.work.notified() => {
                    let was_blocked = std::mem::take(&mut log.state.lock().is_append_blocked);
                    if was_blocked { Event::DiskFull } else { Event::Tick }
                }
                () = tick => Event::Tick,
            };

            let is_snapshot_done = matches!(event, Event::SnapshotWritten(_) | Event::SnapshotFailed(_));
            self.step(event).await?;
            if is_snapshot_done {
                self.step(Event::Tick).await?;
            }
        }

        self.step(Event::Shutdown).await?;
        let resignation = async {
            while !log.state.lock().quorum.has_announced_resignation() {
                let Some(input) = receiver.recv().await else { break };
                let event = self.event_of(input);
                self.step(event).await?;
            }
            Ok(())
        };
        env::timeout(&log.env, RESIGNATION_LIMIT, resignation).await.unwrap_or(Ok(()))
    }

    fn event_of(&mut self, input: QuorumInput) -> Event {
        match input {
            QuorumInput::Request { request, reply_to } => {
                let id = RequestId(self.next_request_id);
                self.next_request_id += 1;
                self.pending_replies.insert(id, reply_to);
                Event::RequestReceived { id, request }
            }
            QuorumInput::Response { from, id, response } => {
                let reply = response.map(|(reply, records)| {
                    self.fetched = Some((id, records));
                    reply
                });
                Event::ResponseReceived { from, id, reply }
            }
            QuorumInput::Event(event) => event,
        }
    }

    /// Steps the quorum with an event and performs the resulting actions.
    async fn step(&mut self, event: Event) -> Result<(), MetadataLogError> {
        let mut events = VecDeque::from([event]);
        while let Some(event) = events.pop_front() {
            let (step, leader) = {
                let mut state = self.log.state.lock();
                // Appends are reported to the quorum before any other event.
                let event = match state.appended.take() {
                    Some(Appended { epoch, size_bytes, voters }) => {
                        events.push_front(event);
                        Event::Appended { epoch, end: state.log.log_end_offset(), size_bytes, voters }
                    }
                    None => event,
                };
                let step = state.quorum.step(event, self.log.env.now())?;
                (step, Leader { epoch: state.quorum.election().epoch, node: state.quorum.leader() })
            };

            let actions = match step {
                Step::Act(actions) => actions,
                Step::Persist(persist) => {
                    self.persist(persist.state()).await?;
                    self.log.state.lock().quorum.persisted(persist)
                }
            };
            self.log.env.expose(&self.log.state.lock().quorum);
            self.log.leader.send_if_modified(|known| std::mem::replace(known, leader) != leader);

            let has_leader = self.log.state.lock().quorum.has_working_leader();
            self.log.has_leader.send_if_modified(|known| std::mem::replace(known, has_leader) != has_leader);
            for action in actions {
                self.act(action, &mut events).await?;
            }

            let end = self.log.with(|log| log.log_end_offset());
            self.log.log_end.send_if_modified(|known| std::mem::replace(known, end) != end);
            // Leadership is published only after the epoch's first batch is in the log.
            let led = self.log.state.lock().leadership.map(|leadership| leadership.epoch());
            self.log.led.send_if_modified(|known| std::mem::replace(known, led) != led);
        }
        Ok(())
    }

    /// Writes `quorum-state`, retrying while the disk is full.
    async fn persist(&mut self, election: &ElectionState) -> Result<(), MetadataLogError> {
        mistakes::inject!(VoteIsNotKept => return Ok(()));
        let (mut data, version) = election.to_data(self.log.state.lock().quorum.voters());
        if version == 0 {
            data.cluster_id = self.log.cluster_id.clone();
        }
        loop {
            match write_quorum_state(&self.log.env, &self.log.dir, &data, version).await {
                Err(error) if error.is_transient() => self.back_off(error).await?,
                written => return Ok(written?),
            }
        }
    }

    /// Backs off after a write failed for lack of disk space or file descriptors. Returns the error instead during
    /// startup and shutdown, so that it is reported.
    async fn back_off(&mut self, error: StorageError) -> Result<(), MetadataLogError> {
        self.retry_count += 1;
        if self.retry_count.is_power_of_two() {
            tracing::warn!(%error, retry_count = self.retry_count, "failed to write to the metadata log directory; retrying");
        }
        let mut stopped = self.log.stopped.subscribe();
        let stopped = stopped.wait_for(|stopped| *stopped);
        match env::timeout(&self.log.env, WRITE_RETRY, stopped).await {
            None if self.flushed.is_some() => Ok(()),
            _ => Err(error.into()),
        }
    }

    /// Flushes the whole log and reports the flushed offset to the quorum.
    async fn flush(&mut self) -> Result<(), MetadataLogError> {
        while self.flushed < Some(self.log.with(|log| log.log_end_offset())) {
            let end = self.log.with(|log| log.log_end_offset());
            mistakes::inject!(FetchedMetadataIsNotFlushed if self.log.led.borrow().is_none() => return self.on_flushed(end).await);
            match storage::flush(&*self.log, end).await {
                Ok(()) => self.on_flushed(self.log.with(|log| log.recovery_point())).await?,
                Err(LogError::Storage(error)) if error.is_transient() => self.back_off(error).await?,
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    async fn on_flushed(&mut self, end: Offset) -> Result<(), MetadataLogError> {
        self.flushed = Some(end);
        self.retry_count = 0;
        self.step(Event::Flushed { end }).await
    }

    async fn act(&mut self, action: Action, events: &mut VecDeque<Event>) -> Result<(), MetadataLogError> {
        let log = Arc::clone(&self.log);
        match action {
            Action::Lead(leadership) => {
                tracing::info!(epoch = leadership.epoch().0, "became the leader of the metadata quorum");
                log.state.lock().leadership = Some(leadership);
            }
            Action::Resign { epoch } => {
                tracing::info!(epoch = epoch.0, "resigned as the leader of the metadata quorum");
                let mut state = log.state.lock();
                state.leadership = None;
                state.is_active = false;
                let end = state.log.log_end_offset();
                events.push_back(Event::Appended { epoch, end, size_bytes: 0, voters: Vec::new() });
            }
            Action::Append(batch) => self.append(&batch).await?,
            Action::Commit(offset) => {
                let mut state = log.state.lock();
                if state.take_committed(offset) {
                    log.env.expose(&state.committed);
                    let end = state.committed.0;
                    if state.snapshot_due_at.take_if(|due| *due <= end).is_some() {
                        state.quorum.request_snapshot();
                        log.work.notify_one();
                    }
                    drop(state);
                    log.committed.send_replace(end);
                    self.commits.send_replace(());
                }
            }
            Action::TakeSnapshot(id) => {
                let ((end, image), voters) = {
                    let state = log.state.lock();
                    (state.committed.clone(), state.quorum.committed_voters().clone())
                };
                mistakes::inject!(SnapshotHoldsWhatIsNotCommitted => let image = Arc::new(log.state.lock().speculative.clone()));
                if end == id.end_offset {
                    log.env.clone().spawn("metadata-snapshot", async move {
                        log.take_snapshot(id, image, voters).await;
                    });
                } else {
                    // After a restart: the next commit has an image.
                    events.push_back(Event::SnapshotFailed(id));
                }
            }
            Action::SendRequest { to, id, request } => {
                log.env.clone().spawn("quorum-request", async move {
                    let response = log.send_request(to, &request).await;
                    if let Err(ClientError::Connect { is_refused: true, .. }) = response {
                        log.enqueue(QuorumInput::Event(Event::ProcessExited(to))).await;
                    }
                    if let Err(ClientError::Authentication { .. }) = response {
                        log.env.sleep(AUTHENTICATION_BACKOFF).await;
                    }

                    log.enqueue(QuorumInput::Response { from: to, id, response: response.ok() }).await;
                    // Injects a delayed duplicate. A duplicate fetch would block later requests on the connection.
                    if !matches!(request, Request::Fetch { .. } | Request::ChangeVoters { .. })
                        && log.env.buggify(4)
                    {
                        log.env.sleep(Duration::from_millis(log.env.random_u64() % 2000)).await;
                        let _ = log.send_request(to, &request).await;
                    }
                });
            }
            Action::Reply { id, reply } => {
                if let Some(reply_to) = self.pending_replies.remove(&id) {
                    // The requester may have disconnected.
                    let _ = reply_to.send(reply);
                }
            }
            Action::Replicate(id) => {
                let records = self.fetched.take().filter(|(from, _)| *from == id).map(|(_, records)| records);
                events.push_back(self.replicate(records.unwrap_or_default()).await?);
            }
            Action::Truncate(end) => self.truncate(end).await?,
            Action::FetchSnapshot { from, id } => {
                log.env.clone().spawn("fetch-snapshot", async move {
                    let is_complete = log.fetch_snapshot(from, id).await;
                    log.enqueue(QuorumInput::Event(Event::SnapshotFetched { id, is_complete })).await;
                });
            }
            Action::InstallSnapshot(id) => events.push_back(self.install(id).await?),
        }
        Ok(())
    }

    /// Appends a control batch: the first batch of this node's epoch, or a new voter set.
    async fn append(&mut self, batch: &ControlBatch) -> Result<(), MetadataLogError> {
        let now = self.log.env.wall_clock();
        loop {
            let appended = {
                let mut state = self.log.state.lock();
                let base = state.log.log_end_offset();
                let appended = state.append(batch.epoch, &batch.to_bytes(base, now));
                if appended.is_ok() {
                    let update = state.appended.as_mut();
                    update.into_iter().for_each(|update| update.voters.extend(batch.voters(base)));
                    state.apply_speculatively([]);
                }
                appended
            };
            match appended {
                Err(AppendError::Storage(error)) if error.is_transient() => self.back_off(error).await?,
                appended => return Ok(appended?),
            }
        }
    }

    /// Appends the records fetched from the leader, or none of them if any batch is corrupt.
    async fn replicate(&mut self, records: Bytes) -> Result<Event, MetadataLogError> {
        let start = self.log.with(|log| log.log_end_offset());
        let epoch = self.log.leader.borrow().epoch;
        let nothing =
            Event::Replicated { batches: Vec::new(), end: start, size_bytes: 0, voters: Vec::new() };
        let mut batches = Vec::new();
        let mut voters = Vec::new();
        let mut contents = Vec::new();
        for batch in Batches::new(&records) {
            let Ok(batch) = batch.and_then(|batch| batch.verify_crc().map(|()| batch)) else {
                tracing::warn!(offset = start.0, "fetched metadata records are corrupt; fetching them again");
                return Ok(nothing);
            };
            if batch.header.leader_epoch > epoch {
                // The sender is in a newer epoch, and its log may have changed.
                return Ok(nothing);
            }

            let content = read_batch(&records.slice_ref(batch.bytes), start)?;
            batches.push((batch.header.leader_epoch, batch.header.base_offset));
            voters.extend(content.voters);
            contents.push((records.slice_ref(batch.bytes), content.records, content.last_append_time));
        }

        let mut size_bytes = 0;
        for (bytes, records, last_append_time) in contents {
            loop {
                match storage::append_as_follower(&*self.log, &bytes, &LeaderEpochs::default(), || true).await
                {
                    Err(AppendError::Storage(error)) if error.is_transient() => {
                        self.back_off(error).await?;
                    }
                    appended => {
                        appended?;
                        break;
                    }
                }
            }

            size_bytes += bytes.len() as u64;
            let mut state = self.log.state.lock();
            state.apply_speculatively(&records);
            state.last_append_time = last_append_time;
        }

        let end = self.log.with(|log| log.log_end_offset());
        Ok(Event::Replicated { batches, end, size_bytes, voters })
    }

    /// Truncates the diverging end of the log, and rolls back the speculative image.
    async fn truncate(&mut self, end: Offset) -> Result<(), MetadataLogError> {
        tracing::info!(end = end.0, "truncating uncommitted records of the metadata log");
        storage::truncate_to(&*self.log, end, || true).await?;
        self.flushed = self.flushed.min(Some(end));

        let (at, image) = {
            let mut state = self.log.state.lock();
            let kept = state.pending.truncate(end).cloned();
            kept.unwrap_or_else(|| (state.committed.0, MetadataImage::clone(&state.committed.1)))
        };

        // There is an image for the end of each batch, except for batches that were replayed at startup.
        let mut replayed = Replayed { image, ..Replayed::empty() };
        replayed.read_log(&self.log.dir, &*self.log, at, end).await?;

        let mut state = self.log.state.lock();
        mistakes::inject!(CutOffMetadataStaysInTheImage => replayed.image = state.speculative.clone());
        state.speculative = replayed.image;
        if at < end {
            state.apply_speculatively([]);
        }
        Ok(())
    }

    /// Replaces the log and the image with a fetched snapshot.
    async fn install(&mut self, id: quorum::SnapshotId) -> Result<Event, MetadataLogError> {
        tracing::info!(end_offset = id.end_offset.0, "installing the leader's metadata snapshot");
        let file = storage::SnapshotId { end_offset: id.end_offset, epoch: id.epoch };
        let replayed = Replayed::snapshot(&self.log.env, &self.log.dir, file).await?;
        storage::truncate_fully_and_start_at(&*self.log, id.end_offset, || true).await?;
        self.flushed = Some(id.end_offset);

        let voters = replayed.voters.map(|voters| voters.current().clone());
        let voters = {
            let mut state = self.log.state.lock();
            state.pending.truncate(Offset(-1));
            state.speculative = replayed.image.clone();
            state.last_append_time = replayed.last_append_time;
            state.committed = (id.end_offset, Arc::new(replayed.image));
            voters.unwrap_or_else(|| state.quorum.voters().clone())
        };
        self.log.committed.send_replace(id.end_offset);
        self.commits.send_replace(());
        Ok(Event::SnapshotInstalled(id, voters))
    }
}

impl<E: Env> MetadataLog<E> {
    /// A controller's address. The voter set has no endpoints for static voters, which come from the configuration.
    pub(crate) fn address_of(&self, controller: NodeId) -> Option<ControllerAddress> {
        let own = if controller == self.peers.node_id() {
            self.state.lock().quorum.endpoints().first().map(address)
        } else {
            None
        };
        own.or_else(|| self.peers.address_of(controller, self.address_in_quorum(controller)))
    }

    pub(super) fn address_in_quorum(&self, voter: NodeId) -> Option<ControllerAddress> {
        self.state.lock().quorum.voters().get(voter)?.endpoints.first().map(address)
    }

    /// Records a controller's address as reported by another node.
    pub(crate) fn learn(&self, node: NodeId, address: ControllerAddress) {
        self.peers.learn(node, address);
    }

    /// This node as a replica of the metadata log.
    pub(crate) fn own_key(&self) -> ReplicaKey {
        self.state.lock().quorum.replica()
    }

    /// A connection to another controller.
    pub(crate) async fn connection(
        &self,
        to: NodeId,
        kind: ConnectionKind,
    ) -> Result<Connection<E>, ClientError> {
        self.peers.connection(to, kind, self.address_in_quorum(to)).await
    }

    /// Stops sharing the connections of one kind. Each closes when its last request has ended.
    pub(crate) fn retire_connections(&self, kind: ConnectionKind) {
        self.peers.retire(kind);
    }

    /// Queries the `kraft.version` range that a voter supports, at its advertised endpoint.
    pub(crate) async fn kraft_versions_of(&self, voter: &Voter) -> Result<RangeInclusive<i16>, ClientError> {
        let no_endpoint = || ClientError::Invalid(format!("controller {} has no endpoint", voter.key.id));
        let address = voter.endpoints.first().map(address).ok_or_else(no_endpoint)?;
        let connection = self.peers.connect(&address).await?;
        let request = ApiVersionsRequest {
            client_software_name: "ottla".to_owned(),
            client_software_version: env!("CARGO_PKG_VERSION").to_owned(),
            ..ApiVersionsRequest::default()
        };

        let response = connection.request(&request, self.peers.request_timeout).await?;
        ClientError::check(|| format!("controller {}", voter.key.id), response.error_code, None)?;
        let mut features = response.supported_features.iter();
        let levels = features.find(|feature| feature.name == KRAFT_VERSION_FEATURE);
        Ok(levels.map_or(0..=0, |levels| levels.min_version..=levels.max_version))
    }

    /// Waits for a response, and keeps the quorum from giving up on its sender while it is arriving.
    pub(super) async fn await_response<T>(
        &self,
        from: NodeId,
        connection: &Connection<E>,
        mut response: std::pin::Pin<&mut impl Future<Output = T>>,
    ) -> T {
        loop {
            if let Some(response) = env::timeout(&self.env, ARRIVAL_CHECK_INTERVAL, response.as_mut()).await {
                return response;
            }
            if connection.is_receiving(ARRIVAL_CHECK_INTERVAL) {
                self.enqueue(QuorumInput::Event(Event::ResponseArriving(from))).await;
            }
        }
    }

    async fn send_request(&self, to: NodeId, request: &Request) -> Result<(Reply, Bytes), ClientError> {
        let result = async {
            let connection = self.connection(to, ConnectionKind::Quorum).await?;
            let learn = |node, address| self.peers.learn(node, address);
            let own = self.state.lock().quorum.endpoints().to_vec();
            let exchange = messages::send_request(
                &connection,
                &self.cluster_id,
                &own,
                request,
                self.peers.request_timeout,
                learn,
            );

            let (reply, records) = self.await_response(to, &connection, std::pin::pin!(exchange)).await?;
            if matches!(request, Request::Fetch { .. }) && reply.error.is_none() && reply.leader == Some(to) {
                self.peers.mark_verified(to, &connection);
            }
            Ok((reply, records))
        };

        let result: Result<(Reply, Bytes), ClientError> = result.await;
        self.peers.record_outcome(to, result.as_ref().map(|(reply, _)| reply.error).map_err(Clone::clone));
        // Without a leader, `report_waiting` names the failures of all controllers.
        if result.is_ok() || *self.has_leader.borrow() {
            self.peers.failures.record(to, &result, self.env.now());
        }

        result.inspect_err(|error| tracing::debug!(to = to.0, %error, "request to another controller failed"))
    }
}

fn address(endpoint: &VoterEndpoint) -> ControllerAddress {
    ControllerAddress { host: endpoint.host.clone(), port: endpoint.port }
}
