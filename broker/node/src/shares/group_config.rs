//! The configs of a share group. They are read from the metadata at each use, so a change applies to the next request.

use std::time::Duration;

use env::Env;
use model::ConfigValue;
use share::Limits;

use super::Shares;
use crate::coordinators::number;
use crate::replicas::IsolationLevel;

impl<E: Env> Shares<E> {
    /// The limits that apply to a group now.
    pub(crate) fn limits(&self, group_id: &str) -> Limits {
        let number = |key| number(self.config(group_id, key));

        // With a single lock, a partition has one batch in flight: the group slows down, but does not stop.
        let lock_count_max =
            if self.memory.is_exceeded() { 1 } else { number("share.partition.max.record.locks").into() };
        let renewal = self.config(group_id, "share.renew.acknowledge.enable");

        Limits {
            lock_duration: Duration::from_millis(number("share.record.lock.duration.ms").into()),
            delivery_count_max: number("share.delivery.count.limit") as i16,
            lock_count_max,
            allows_renewal: renewal != Some(ConfigValue::Boolean(false)),
            has_dead_letter_queue: self.dead_letter_queue(group_id).is_some(),
        }
    }

    pub(super) fn isolation_level(&self, group_id: &str) -> IsolationLevel {
        match self.config(group_id, "share.isolation.level") {
            Some(ConfigValue::String(level)) if level.eq_ignore_ascii_case("read_committed") => {
                IsolationLevel::ReadCommitted
            }
            _ => IsolationLevel::ReadUncommitted,
        }
    }

    pub(super) fn config(&self, group_id: &str, key: &str) -> Option<ConfigValue> {
        let image = self.replicas.metadata.image();
        self.replicas.node.configs(&image).group_value(group_id, key)
    }
}
