//! Broker sessions: the heartbeat state that decides fencing and is not stored in the log.

use std::collections::BTreeMap;
use std::time::Duration;

use image::MetadataImage;
use model::{BrokerEpoch, Instant, NodeId, Offset};

/// One broker's heartbeat state.
#[derive(Clone, Copy, Debug)]
struct BrokerSession {
    epoch: BrokerEpoch,
    /// The last heartbeat while unfenced; `None` while it is fenced, when it has no session to expire.
    last_contact: Option<Instant>,
    /// The last heartbeat, even while fenced, as during log recovery.
    last_heartbeat: Option<Instant>,
    /// Whether this controller has taken the session over, and has not heard from the broker itself.
    is_presumed: bool,
    /// Whether its process has exited since.
    has_exited: bool,
    /// The metadata offset that it last reported.
    metadata_offset: Offset,
    /// The offset that it must reach before it is unfenced.
    registered_at: Offset,
    /// The offset that all other brokers must reach before it may shut down.
    shutdown_at: Option<Offset>,
}

/// The active controller's broker sessions. They are rebuilt whenever a controller becomes active.
#[derive(Clone, Debug)]
pub struct Heartbeats {
    session_timeout: Duration,
    brokers: BTreeMap<NodeId, BrokerSession>,
}

impl Heartbeats {
    /// The sessions of a newly active controller. Each unfenced broker gets a full session timeout. A fenced one must
    /// catch up to the log end, which is certain to include its registration.
    pub fn at_leadership(
        image: &MetadataImage,
        session_timeout: Duration,
        log_end: Offset,
        now: Instant,
    ) -> Self {
        let brokers = image.cluster.brokers.values().map(|broker| {
            let last_contact = (!broker.fenced).then_some(now);
            mistakes::inject!(NewControllerStartsNoSessions => let last_contact = None);
            let session = BrokerSession {
                epoch: broker.epoch,
                last_contact,
                last_heartbeat: (!broker.fenced).then_some(now),
                is_presumed: true,
                has_exited: false,
                metadata_offset: Offset::UNKNOWN,
                registered_at: log_end.plus(-1),
                shutdown_at: broker.in_controlled_shutdown.then_some(log_end),
            };
            (broker.id, session)
        });
        Heartbeats { session_timeout, brokers: brokers.collect() }
    }

    /// Whether this incarnation of the broker has sent a heartbeat within the session timeout.
    pub(crate) fn has_session(&self, id: NodeId, epoch: BrokerEpoch, now: Instant) -> bool {
        self.brokers.get(&id).is_some_and(|session| {
            let in_time = |contact: Instant| now.saturating_since(contact) < self.session_timeout;
            session.epoch == epoch && !session.has_exited && session.last_heartbeat.is_some_and(in_time)
        })
    }

    /// Whether the broker has sent this controller no heartbeat since it became active.
    pub(crate) fn is_presumed(&self, id: NodeId) -> bool {
        self.brokers.get(&id).is_some_and(|session| session.is_presumed)
    }

    /// A new incarnation is registered, fenced, by the record at `registered_at`.
    pub(crate) fn register(&mut self, id: NodeId, epoch: BrokerEpoch, registered_at: Offset) {
        let session = BrokerSession {
            epoch,
            last_contact: None,
            last_heartbeat: None,
            is_presumed: false,
            has_exited: false,
            metadata_offset: Offset::UNKNOWN,
            registered_at,
            shutdown_at: None,
        };
        self.brokers.insert(id, session);
    }

    /// Records a heartbeat. `fenced` is the broker's state after it, and `is_last` whether it may now shut down.
    pub(crate) fn touch(
        &mut self,
        id: NodeId,
        (fenced, is_last): (bool, bool),
        metadata_offset: Offset,
        now: Instant,
    ) {
        if let Some(session) = self.brokers.get_mut(&id) {
            session.last_contact = (!fenced).then_some(now);
            session.last_heartbeat = (!is_last).then_some(now);
            session.is_presumed = false;
            session.has_exited = false;
            session.metadata_offset = metadata_offset;
        }
    }

    /// Starts a controlled shutdown, which completes once the other brokers have reached `offset`.
    pub(crate) fn begin_shutdown(&mut self, id: NodeId, offset: Offset) {
        if let Some(session) = self.brokers.get_mut(&id) {
            session.shutdown_at = Some(offset);
        }
    }

    /// Whether a broker at `offset` has replayed its own registration.
    pub(crate) fn is_caught_up(&self, id: NodeId, offset: Offset) -> bool {
        self.brokers.get(&id).is_some_and(|session| offset >= session.registered_at)
    }

    /// Whether every other active broker has seen this one's leaderships move.
    pub(crate) fn others_know_of_shutdown(&self, id: NodeId) -> bool {
        let Some(requested) = self.brokers.get(&id).and_then(|session| session.shutdown_at) else {
            return true;
        };
        let is_active =
            |session: &&BrokerSession| session.last_contact.is_some() && session.shutdown_at.is_none();
        let others = self.brokers.iter().filter(|(other, _)| **other != id).map(|(_, session)| session);
        others.filter(is_active).all(|session| session.metadata_offset >= requested)
    }

    /// Ends the session of the incarnation with this epoch, whose process has exited.
    pub fn process_exited(&mut self, id: NodeId, epoch: BrokerEpoch) {
        if let Some(session) = self.brokers.get_mut(&id).filter(|session| session.epoch == epoch) {
            session.has_exited = true;
        }
    }

    /// The unfenced brokers whose session has expired.
    pub(crate) fn stale(&self, now: Instant) -> Vec<NodeId> {
        let is_expired = |time: Instant| now.saturating_since(time) >= self.session_timeout;
        let is_stale = |session: &BrokerSession| {
            session.last_contact.is_some_and(|contact| session.has_exited || is_expired(contact))
        };
        self.brokers.iter().filter(|(_, session)| is_stale(session)).map(|(id, _)| *id).collect()
    }

    /// Ends the session of a fenced broker.
    pub(crate) fn fence(&mut self, id: NodeId) {
        if let Some(session) = self.brokers.get_mut(&id) {
            session.last_contact = None;
        }
    }

    /// When the next session expires without a heartbeat, which is the time to call
    /// [`decide_fence_stale_brokers`](crate::decide_fence_stale_brokers).
    pub fn next_deadline(&self) -> Option<Instant> {
        let deadlines = self.brokers.values().filter_map(|session| {
            let contact = session.last_contact?;
            Some(if session.has_exited { contact } else { contact + self.session_timeout })
        });
        deadlines.min()
    }
}
