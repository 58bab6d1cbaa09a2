//! The configs of a share group. They are read from the metadata at each use, so a change applies to the next request.

use std::time::Duration;

use controller::config::{GroupSetting, SettingValue, group_settings};
use env::Env;
use share::Limits;

use super::Shares;
use crate::replicas::IsolationLevel;

impl<E: Env> Shares<E> {
    /// The limits that apply to a group now.
    pub(crate) fn limits(&self, group_id: &str) -> Limits {
        let number = |setting: GroupSetting<i32>| self.config(group_id, setting).unsigned_abs();

        // With a single lock, a partition has one batch in flight: the group slows down, but does not stop.
        let lock_count_max = if self.memory.is_exceeded() {
            1
        } else {
            number(group_settings::SHARE_PARTITION_MAX_RECORD_LOCKS).into()
        };
        let allows_renewal = self.config(group_id, group_settings::SHARE_RENEW_ACKNOWLEDGE_ENABLE);

        Limits {
            lock_duration: Duration::from_millis(
                number(group_settings::SHARE_RECORD_LOCK_DURATION_MS).into(),
            ),
            delivery_count_max: number(group_settings::SHARE_DELIVERY_COUNT_LIMIT) as i16,
            lock_count_max,
            allows_renewal,
            has_dead_letter_queue: self.dead_letter_queue(group_id).is_some(),
        }
    }

    pub(super) fn isolation_level(&self, group_id: &str) -> IsolationLevel {
        let level = self.config(group_id, group_settings::SHARE_ISOLATION_LEVEL);
        if level.eq_ignore_ascii_case("read_committed") {
            IsolationLevel::ReadCommitted
        } else {
            IsolationLevel::ReadUncommitted
        }
    }

    pub(super) fn config<T: SettingValue>(&self, group_id: &str, setting: GroupSetting<T>) -> T {
        let image = self.replicas.metadata.image();
        self.replicas.node.configs(&image).group_value(group_id, setting)
    }
}
