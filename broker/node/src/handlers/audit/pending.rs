//! A request whose changes are not recorded yet.
//!
//! It is recorded when it has its response, or as unknown when it is dropped without one. A change that may have taken
//! effect is never recorded as a failure. A broker leaves a forwarded change to the active controller, unless it gets no
//! response: that controller may have crashed before it wrote its event.

use std::hash::{DefaultHasher, Hasher};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use env::Env;
use image::MetadataImage;
use model::{ErrorCode, Instant};
use security::audit::{Action, Actor, Event, EventClass, Resource, Status};
use wire::{ApiKey, CreateTopicsResponse};

use super::trail::{Notes, Progress};
use super::{Change, DeclaredChanges, Describe, Emit, Facts, Sender, Trail, topics};
use crate::config::ListenerRole;
use crate::context::NodeContext;
use crate::handlers::Call;
use crate::network::Peer;

/// The status code of a change that got no result.
const ABANDONED: &str = "ABANDONED";
/// The commits of a connection with more groups than this share one summary.
const SUMMARISED_GROUP_COUNT_MAX: usize = 4;
/// The errors that a leader or coordinator may also return after it has begun to write.
const INCONCLUSIVE_ERRORS: [ErrorCode; 7] = [
    ErrorCode::RequestTimedOut,
    ErrorCode::NotLeaderOrFollower,
    ErrorCode::NotCoordinator,
    ErrorCode::CoordinatorNotAvailable,
    ErrorCode::NotEnoughReplicasAfterAppend,
    ErrorCode::KafkaStorageError,
    ErrorCode::UnknownServerError,
];

pub(crate) struct PendingChanges<Response: Default, E: Env> {
    describe: Describe<Response>,
    /// `None` once the changes are recorded.
    recorder: Option<Box<Recorder<E>>>,
}

/// The part that does not depend on the API.
struct Recorder<E: Env> {
    node: Arc<NodeContext<E>>,
    peer: Arc<Peer>,
    actor: Actor,
    api: ApiKey,
    received: Instant,
    image: Arc<MetadataImage>,
    trail: Trail,
    kind: RequestKind,
}

/// Decides which events of a request are merged with equal ones.
#[derive(Clone, Copy)]
enum RequestKind {
    /// None are.
    Explicit,
    /// All but successes are, because a producer asks for a missing topic several times a second.
    AutomaticCreation,
    /// A commit from outside a group. A repeat is only counted.
    Commit { group_hash: u64, is_repeat: bool },
}

/// Whether the handler has returned.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    Responded,
    Abandoned,
}

impl<Response: Default, E: Env> PendingChanges<Response, E> {
    /// Gives the call a trail, if the request is a change and changes are recorded.
    pub(crate) fn begin<R: DeclaredChanges<Response = Response>>(
        call: &mut Call<E>,
        request: &R,
    ) -> Option<Self> {
        // Produce and Fetch return here, before any lookup.
        let declaration = request.declare(call)?;
        let kind = match declaration.repeats_for_group {
            Some(group_id) => commit_kind(call, group_id),
            None => RequestKind::Explicit,
        };

        let recorder = Recorder::new(call, kind)?;
        call.trail = recorder.trail.clone();
        Some(Self { describe: declaration.describe, recorder: Some(recorder) })
    }

    pub(crate) fn record(mut self, response: &Response) {
        self.record_once(response, Ending::Responded);
    }

    fn record_once(&mut self, response: &Response, ending: Ending) {
        if let Some(recorder) = self.recorder.take() {
            recorder.record(&|facts, emit| (self.describe)(response, facts, emit), ending);
        }
    }
}

impl<E: Env> PendingChanges<CreateTopicsResponse, E> {
    /// The creation of a topic that a client's request causes. The controller sees only this broker, so it is recorded here.
    pub(crate) fn for_automatic_creation(call: &Call<E>, topic: &str) -> Option<Self> {
        let recorder = Recorder::new(call, RequestKind::AutomaticCreation)?;
        let topic = topic.to_owned();
        let describe: Describe<_> =
            Box::new(move |response, _, emit| topics::automatic_creation(&topic, response, emit));
        Some(Self { describe, recorder: Some(recorder) })
    }
}

impl<Response: Default, E: Env> Drop for PendingChanges<Response, E> {
    fn drop(&mut self) {
        self.record_once(&Response::default(), Ending::Abandoned);
    }
}

impl<E: Env> Recorder<E> {
    fn new(call: &Call<E>, kind: RequestKind) -> Option<Box<Self>> {
        if !call.node().audit.records(EventClass::Changes) {
            return None;
        }

        call.peer.unrecorded_change_count.fetch_add(1, Ordering::Relaxed);
        Some(Box::new(Self {
            node: call.shared_node(),
            peer: Arc::clone(&call.peer),
            actor: call.actor(),
            api: call.head.api_key,
            received: call.received,
            image: call.image(),
            trail: Trail::new(),
            kind,
        }))
    }

    fn record(mut self, describe: &dyn Fn(&Facts<'_>, Emit<'_>), ending: Ending) {
        let pending_count = self.peer.unrecorded_change_count.fetch_sub(1, Ordering::Relaxed);
        assert!(pending_count > 0, "every recorder is counted");

        let Notes { progress, change, is_local, previous, is_reset, details } = self.trail.take();
        if progress == Progress::RecordedByController && !is_local.contains(&true) {
            return;
        }

        if is_reset && let RequestKind::Commit { is_repeat, .. } = &mut self.kind {
            *is_repeat = false;
        }

        let facts = Facts {
            before: self.node.configs(change.as_ref().map_or(&self.image, |change| &change.before)),
            after: change.as_ref().map(|change| &change.after),
            is_in_doubt: progress == Progress::InDoubt || ending == Ending::Abandoned,
            is_repeat: self.kind.is_repeat(),
            previous: &previous,
        };
        let first_offset = change.as_ref().and_then(|change| change.first_offset);

        let mut is_local = is_local.into_iter();
        describe(&facts, &mut |Change { activity, mut resource, error_code }| {
            let is_local = is_local.next() == Some(true);
            let progress = if is_local { Progress::Settled } else { progress };
            if progress == Progress::RecordedByController {
                return;
            }

            for (key, value) in &details {
                resource.set_fact(key, value);
            }

            let status = status(error_code, progress, ending);
            let has_records = !is_local && !matches!(status, Status::Failure(_));
            let metadata_offset = if has_records { first_offset } else { None };
            let action = Action::Request {
                operation: self.api.name().to_owned(),
                activity,
                resource,
                metadata_offset,
            };
            self.write(Event { class: EventClass::Changes, actor: self.actor.clone(), action, status });
        });
    }

    /// A mirror link commits for thousands of groups, which would have a summary each.
    fn summary_of_commit(&self, mut event: Event) -> Event {
        let has_many_groups = self.peer.activity.lock().committed_group_count() > SUMMARISED_GROUP_COUNT_MAX;
        if has_many_groups && let Action::Request { resource, .. } = &mut event.action {
            *resource = Resource::new("group", "<several>");
        }
        event
    }

    fn write(&self, event: Event) {
        let is_success = event.status == Status::Success;
        if is_success && let RequestKind::Commit { group_hash, .. } = self.kind {
            self.peer.activity.lock().note_commit(group_hash, self.received);
        }

        let log = &self.node.audit;
        match self.kind {
            RequestKind::Commit { is_repeat: true, .. } => log.record_repeat(self.summary_of_commit(event)),
            RequestKind::AutomaticCreation if !is_success => log.record_merged(event),
            RequestKind::Explicit | RequestKind::AutomaticCreation | RequestKind::Commit { .. } => {
                log.record(event)
            }
        }
    }
}

impl RequestKind {
    fn is_repeat(self) -> bool {
        matches!(self, Self::Commit { is_repeat: true, .. })
    }
}

impl<E: Env> Sender for Call<E> {
    fn is_node(&self) -> bool {
        match self.peer.listener.role {
            ListenerRole::Controller => !self.is_forwarded && self.peer.is_node.load(Ordering::Relaxed),
            ListenerRole::Broker => {
                self.peer.is_node.load(Ordering::Relaxed)
                    && self.is_other_broker(&self.peer, &self.requester, self.client_id())
            }
        }
    }

    fn is_group_member(&self) -> bool {
        self.peer.activity.lock().is_group_member
    }
}

fn commit_kind<E: Env>(call: &Call<E>, group_id: &str) -> RequestKind {
    let mut hasher = DefaultHasher::new();
    hasher.write(group_id.as_bytes());
    let group_hash = hasher.finish();

    let is_repeat = call.peer.activity.lock().has_recently_committed(group_hash, call.received);
    RequestKind::Commit { group_hash, is_repeat }
}

fn status(error_code: Option<i16>, progress: Progress, ending: Ending) -> Status {
    let code = match (ending, error_code) {
        (Ending::Responded, Some(code)) => ErrorCode::from_code(code),
        (Ending::Abandoned, _) | (_, None) => return Status::Unknown(ABANDONED.to_owned()),
    };

    if progress == Progress::InDoubt || INCONCLUSIVE_ERRORS.contains(&code) {
        Status::Unknown(code.name().to_owned())
    } else if code.is_none() {
        Status::Success
    } else {
        Status::failure(code)
    }
}
