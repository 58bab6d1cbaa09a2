//! A client that has the passwords and tokens of removed users, and tries them at any moment: also while the cluster starts, is
//! restored, or is not `Ready`. The audits try passwords only between two steps.

use std::collections::BTreeSet;
use std::ops::Range;

use super::Applications;
use crate::histories::reader;
use crate::histories::site::Site;

/// The pause after a login that has reached a broker, which then hashes the password thousands of times.
const ANSWERED_PAUSE_MS: Range<u64> = 5000..20_000;
/// The pause after one that has not. It is short, so that the next login is among the first that a new broker gets.
const UNANSWERED_PAUSE_MS: Range<u64> = 200..1500;

impl Applications {
    pub(super) async fn try_removed_passwords(self) {
        let mut pause = ANSWERED_PAUSE_MS;
        loop {
            self.harness.pause(pause).await;
            pause = ANSWERED_PAUSE_MS;
            let removed = self.ledger.lock().removed_passwords();
            if removed.is_empty() {
                continue;
            }

            let (user, password) = self.harness.choose(&removed);
            match reader::try_login(&self.harness, &user, &password, &BTreeSet::new()).await {
                Ok(readable) => {
                    self.ledger.lock().judge_removed_password(&user, &password, readable.is_some())
                }
                Err(_) => pause = UNANSWERED_PAUSE_MS,
            }
        }
    }

    /// Tries the leaks that are cured at the main cluster, and at a drill.
    pub(super) async fn try_cured_leaks(self) {
        let mut pause = ANSWERED_PAUSE_MS;
        loop {
            self.harness.pause(pause).await;
            pause = UNANSWERED_PAUSE_MS;
            let cured = self.ledger.lock().cured_leaks();
            if cured.is_empty() {
                continue;
            }

            let leak = self.harness.choose(&cured);
            let has_drill = !self.harness.broker_addresses(Site::Drill.name(), 0).is_empty();
            let site = if has_drill && self.harness.one_in(2) { Site::Drill } else { Site::Main };
            if let Ok(is_accepted) = reader::try_leak(&self.harness, site, &leak).await {
                self.ledger.lock().judge_leak(&leak, is_accepted);
                pause = ANSWERED_PAUSE_MS;
            }
        }
    }
}
