//! What a policy with `allowDeletion: false` promises: retention and compaction go on as they were, and no later request
//! or config deletes a record.

use super::statements::Allowance;
use super::{Ledger, LogId, Millis};

pub(super) struct Protection {
    /// When a view first found the topic protected.
    since: Millis,
    /// The longest retention that it has had since; `None` for no limit.
    retention: Option<Millis>,
    /// Whether it has been compacted throughout.
    compacts: bool,
}

impl Protection {
    fn narrow(&self, allowance: &mut Allowance) {
        allowance.retention = allowance.retention.zip(self.retention).map(|(stated, own)| stated.max(own));
        allowance.compacts &= self.compacts;
    }
}

impl Ledger {
    /// Begins, continues or ends the protection of a log, with the statements since its previous view.
    pub(super) fn note_protection(&mut self, now: Millis, id: LogId, is_protected: bool) {
        let log = &self.logs[id];
        // The statements about a copy are those of its source, which this cluster's policy does not know.
        if !is_protected || log.is_copy {
            self.logs[id].protection = None;
            return;
        }

        let mut allowance = self.allowance(&log.topic, log.viewed_at);
        if let Some(protection) = &log.protection {
            protection.narrow(&mut allowance);
        }
        let since = log.protection.as_ref().map_or(now, |protection| protection.since);
        self.logs[id].protection =
            Some(Protection { since, retention: allowance.retention, compacts: allowance.compacts });
    }

    /// What remains of an allowance while the log is protected.
    pub(super) fn despite_policy(&self, id: LogId, mut allowance: Allowance) -> Allowance {
        let log = &self.logs[id];
        if let Some(protection) = &log.protection {
            protection.narrow(&mut allowance);
            allowance.waivers.retain(|waiver| self.waived_at(&log.topic, *waiver) < Some(protection.since));
        }
        allowance
    }
}
