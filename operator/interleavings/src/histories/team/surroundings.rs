//! Faults of what Ottla depends on: clocks, the store's listings, and the operator's own process. Each ends by itself, so
//! the next steps meet it.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use env::Env;

use super::Team;
use crate::harness::Harness;
use crate::histories::finding::Circumstance;
use crate::histories::ledger::{Millis, SECOND};
use crate::histories::manifests::BUCKET_URL;
use crate::histories::site::Site;
use crate::store::Omission;

impl Team {
    /// Sets the clock of the broker that writes the recovery points.
    pub(super) fn set_clock(&mut self, ahead: Millis, duration: Millis, restarts: bool) -> Option<()> {
        let host = self.harness.pod_host(Site::Main.name(), &Site::Main.first_pod());
        let corrected = host.clone();
        self.begin_fault(duration, move |_| corrected.jump_clock(-ahead))?;
        self.wrong_clock_end = self.faults_end;

        let how = if restarts { ", and the broker is killed" } else { "" };
        self.say(format!(
            "# For {} s, the clock of main-nodes-0 is {} s ahead{how}.",
            duration / SECOND,
            ahead / SECOND
        ));
        self.ledger().note(Circumstance::WrongClock);
        self.ledger().clock_is_ahead(ahead);
        host.jump_clock(ahead);
        if restarts {
            host.kill();
        }
        self.count("wrong clocks");
        Some(())
    }

    pub(super) fn shorten_listings(&mut self, omission: Omission, duration: Millis) -> Option<()> {
        self.begin_fault(duration, |harness| harness.store(BUCKET_URL).list_everything())?;
        self.short_listings_end = self.faults_end;

        self.say(format!(
            "# For {} s, the store's listings of {}* leave out {}% of the names.",
            duration / SECOND,
            omission.prefix,
            omission.percent
        ));
        self.ledger().note(Circumstance::ShortListings);
        self.harness.store(BUCKET_URL).omit_from_listings(move |folder, name| omission.omits(folder, name));
        self.count("short listings");
        Some(())
    }

    pub(super) fn keep_empty_folders(&self) -> Option<()> {
        if !self.harness.store(BUCKET_URL).keep_emptied_folders() {
            return None;
        }
        self.say("# Turn on versioning in a store that then keeps listing emptied folders, such as MinIO.");
        self.ledger().note(Circumstance::EmptyFolders);
        Some(())
    }

    pub(super) fn crash_operator(&mut self, duration: Millis) -> Option<()> {
        self.begin_fault(duration, |harness| harness.injects_faults.store(false, Ordering::Relaxed))?;

        self.say(format!(
            "# For {} s, the operator is killed again and again, and its calls fail.",
            duration / SECOND
        ));
        self.harness.injects_faults.store(true, Ordering::Relaxed);
        self.count("crashing operators");
        Some(())
    }

    /// Arranges the end of a fault. Returns `None` while another one lasts.
    fn begin_fault(&mut self, duration: Millis, end: impl FnOnce(&Harness) + Send + 'static) -> Option<()> {
        if self.now() < self.faults_end {
            return None;
        }
        self.faults_end = self.now() + duration + SECOND;

        let harness = Arc::clone(&self.harness);
        self.harness.env.spawn("fault", async move {
            harness.world.sleep(Duration::from_millis(duration.unsigned_abs())).await;
            end(&harness);
        });
        Some(())
    }
}
