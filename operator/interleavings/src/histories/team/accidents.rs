//! Commits that nobody meant to make, and their reverts. `git revert` alone must undo an accident.

use super::Team;
use crate::call::{CLUSTER, SECRET, TOPIC};
use crate::histories::finding::Symptom;
use crate::histories::ledger::{Millis, SECOND};
use crate::histories::manifests::{self, Resource};
use crate::histories::repository::{Id, Repository, id_of};
use crate::histories::site::Site;
use crate::histories::step::Accident;
use crate::object::{name, secret_value};

/// How often the GitOps tool applies the newest commit again.
const SYNC_INTERVAL: Millis = 10 * SECOND;
/// How long a cluster and its resources may take to return.
const RETURN_TIME_MAX: Millis = 240 * SECOND;

impl Team {
    /// Commits an accident, and reverts it after a while. The resource `meanwhile` is pruned on purpose, and stays so.
    pub(super) async fn undo(
        &mut self,
        accident: &Accident,
        after: Millis,
        meanwhile: Option<&Resource>,
    ) -> Option<()> {
        let mistaken = self.with_accident(accident)?;
        let mut reverted = self.git.clone();
        if let Some(resource) = meanwhile {
            self.git.find(resource)?;
            reverted = reverted.without(resource);
        }

        let is_changed =
            |id: &Id| !mistaken.manifests.contains_key(id) && reverted.manifests.contains_key(id);
        let mut returning = Vec::from_iter(self.ready_in_calm().into_iter().filter(is_changed));
        // Such a topic is deleted on request, and the revert does not say which records it should get back.
        returning.retain(|id| id.0 != TOPIC || !manifests::requests_deletion(&reverted.manifests[id]));
        let pruned_user = match accident {
            Accident::Prune(user @ Resource::User(_)) if !returning.is_empty() => Some(user),
            _ => None,
        };
        let old_password = pruned_user.and_then(|user| self.password_of(user));

        let prunes_main = mistaken.find(&Resource::Cluster(Site::Main)).is_none();
        if prunes_main {
            self.note_recreation();
        }
        self.merge_unreviewed(mistaken).await;
        let merged_at = self.now();
        self.keep_syncing(after).await;

        if let Some(resource) = meanwhile {
            self.merge_unreviewed(self.git.without(resource)).await;
            self.keep_syncing(SYNC_INTERVAL).await;
        }

        self.say(format!("# After {} s, revert the accident.", (self.now() - merged_at) / SECOND));
        self.merge_unreviewed(reverted).await;
        if prunes_main {
            self.backup_began = self.now();
        }
        self.count("reverted accidents");

        let is_back = self.expect_ready_from_git(&returning, "the revert of an accident").await;
        if is_back && let Some((user, old_password)) = pruned_user.zip(old_password) {
            self.check_password_is_new(user, &old_password);
        }
        Some(())
    }

    /// The commit of an accident; `None` if that does not apply.
    fn with_accident(&self, accident: &Accident) -> Option<Repository> {
        let next = match accident {
            Accident::Prune(resource) => self.git.without(resource),
            Accident::Rename(resource) => self.with_renamed(resource)?,
            Accident::PruneAll => Repository::default(),
        };

        // A cluster returns only on volumes that outlive its pods.
        let prunes_cluster =
            self.git.manifests.keys().any(|id| id.0 == CLUSTER && !next.manifests.contains_key(id));
        let has_volumes = !self.is_rebuilding
            && !self.is_down(Site::Main)
            && !self.is_down(Site::Standby)
            && !self.has_terminating_pvcs();
        (next != self.git && (has_volumes || !prunes_cluster)).then_some(next)
    }

    async fn merge_unreviewed(&mut self, next: Repository) {
        if next != self.git {
            let plan = self.git.plan(&next);
            self.merge(next, &plan).await;
        }
    }

    async fn keep_syncing(&mut self, duration: Millis) {
        let end = self.now() + duration;
        while self.now() < end {
            self.sleep(SYNC_INTERVAL.min(end - self.now())).await;
            self.sync().await;
            self.read_manifests();
        }
    }

    /// The resources in Git that are settled, or none if a fault or a cluster could keep them from staying so.
    pub(super) fn ready_in_calm(&self) -> Vec<Id> {
        let unsettled = Vec::from_iter(self.unsettled().iter().map(|resource| id_of(resource)));
        if self.has_faults()
            || self.has_drill()
            || self.is_bucket_taken
            || unsettled.iter().any(|id| id.0 == CLUSTER)
        {
            return Vec::new();
        }

        // The status of a topic that was just deleted beside Git still says `Ready`.
        let has_vanished =
            |id: &Id| id.0 == TOPIC && !self.ledger().exists(&manifests::topic_of(&self.git.manifests[id]));
        let all = self.git.manifests.keys();
        all.filter(|id| !unsettled.contains(id) && !has_vanished(id)).cloned().collect()
    }

    /// Rule 8: these resources become `Ready` while the team only lets Git sync. Returns whether they have.
    pub(super) async fn expect_ready_from_git(&mut self, ids: &[Id], occasion: &str) -> bool {
        let waiting = |team: &Self| {
            let mut unsettled = team.unsettled();
            unsettled.retain(|resource| ids.contains(&id_of(resource)));
            unsettled
        };

        let deadline = self.now() + RETURN_TIME_MAX;
        while !self.wait_until(SYNC_INTERVAL, |team| waiting(team).is_empty()).await {
            if self.now() >= deadline {
                let message = format!("after {occasion}, {}", super::settling::describe(&waiting(self)));
                self.ledger().report(Symptom::GitDoesNotSuffice, message);
                return false;
            }
            self.sync().await;
            self.read_manifests();
        }

        self.outcome.lock().add_count("resources that are Ready from Git alone", ids.len());
        true
    }

    /// Rule 4: a user that was deleted gets a new password, because a revert and the cure for a leak look alike.
    fn check_password_is_new(&self, user: &Resource, old_password: &str) {
        if self.password_of(user).as_deref() == Some(old_password) {
            let message = format!("{user:?} was deleted, and has returned with its password");
            self.ledger().report(Symptom::RevokedAccessReturns, message);
        }
    }

    fn password_of(&self, user: &Resource) -> Option<String> {
        let secret = self.harness.get(SECRET, name(self.git.find(user)?))?;
        secret_value(&secret, "password")
    }
}
