//! Notes which topics a connection writes and reads, for DescribeClients and for the audit log's class Access.
//!
//! Handlers report only existing topics for which the client is authorized, and never a follower's fetch.

use env::Env;
use model::Uuid;
use security::audit::{Action, Activity, Event, EventClass, Resource, Status};

use super::Call;
use crate::network::Direction;

impl<E: Env> Call<E> {
    /// Counts a request for a topic, with the bytes of its records.
    pub(super) fn count_topic_use(&self, topic_id: Uuid, name: &str, direction: Direction, size_bytes: u64) {
        let is_deleted = |id| self.image().topic_by_id(id).is_none();
        let is_first = self.peer.activity.lock().count_topic_use(
            topic_id,
            direction,
            size_bytes,
            self.received,
            is_deleted,
        );
        if is_first && self.node().audit.records(EventClass::Access) {
            self.record_access(name, direction);
        }
    }

    #[cold]
    fn record_access(&self, topic: &str, direction: Direction) {
        let activity = match direction {
            Direction::Write => Activity::Update,
            Direction::Read => Activity::Read,
        };
        let action = Action::request(self.head.api_key.name(), activity, Resource::new("topic", topic));
        self.node().audit.record_merged(Event {
            class: EventClass::Access,
            actor: self.actor(),
            action,
            status: Status::Success,
        });
    }
}
