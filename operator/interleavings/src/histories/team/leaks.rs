//! The cure for a leak: a user is removed from Git while something is away, and may be added again.
//!
//! The intruder has the user's password, and a delegation token that it has created with that. From the removal on neither
//! may log in, whatever the later steps do.

use env::BucketErrorKind;
use serde_json::json;
use sim::BucketMode;

use super::{Team, is_true};
use crate::call::{POD, SECRET, USER, Verb};
use crate::histories::finding::Symptom;
use crate::histories::ledger::{Leak, Millis, SECOND};
use crate::histories::manifests::{BUCKET_URL, Resource};
use crate::histories::reader;
use crate::histories::site::Site;
use crate::histories::step::{Absence, Pick};
use crate::object::{name, secret_value};

const MAIN: Resource = Resource::Cluster(Site::Main);
/// How long a cluster may take to restart, stop or return.
const WAIT_MAX: Millis = 240 * SECOND;
/// How long the operator may take to notice a deletion that no finalizer has held up.
const NOTICE_TIME: Millis = 15 * SECOND;

impl Team {
    pub(super) async fn cure_leak(
        &mut self,
        user: &'static str,
        absence: Absence,
        returns: bool,
    ) -> Option<()> {
        let is_calm = !self.has_faults()
            && !self.is_rebuilding
            && !self.is_bucket_taken
            && !self.has_terminating_pvcs();
        if !is_calm || !self.unsettled().is_empty() {
            return None;
        }

        let resource = Resource::User(user);
        let leaks = self.leak(user).await?;
        let manifest = self.git.find(&resource)?.clone();
        self.remove_during(absence, &resource, &leaks).await?;
        self.count("cured leaks");

        if returns {
            self.commit(self.git.with(manifest)).await;
        }
        self.come_back(absence).await;

        for leak in &leaks {
            let Ok(is_accepted) = reader::try_leak(&self.harness, Site::Main, leak).await else { continue };
            self.ledger().judge_leak(leak, is_accepted);
        }
        Some(())
    }

    /// Gives the intruder the password of a user, which is added if Git lacks it, and a token.
    async fn leak(&mut self, user: &'static str) -> Option<[Leak; 2]> {
        let resource = Resource::User(user);
        self.commit(self.git.patched(&MAIN, &json!({"spec": {"delegationTokens": {}}}))?).await;
        self.add(&resource, &json!({})).await;
        self.wait_until(WAIT_MAX, |team| team.unsettled().is_empty()).await.then_some(())?;

        let secret = self.harness.get(SECRET, name(self.git.find(&resource)?))?;
        let password =
            Leak { user: user.to_owned(), token_id: None, secret: secret_value(&secret, "password")? };
        self.say(format!("# The password of {user} leaks, and a delegation token is created with it."));
        let token = reader::create_token(&self.harness, &password).await.ok()?;

        for leak in [&password, &token] {
            if reader::try_leak(&self.harness, Site::Main, leak).await.ok()? {
                self.count("leaks that worked before their cure");
            } else {
                self.ledger()
                    .report(Symptom::ReadyUserDiffers, format!("{leak} is refused before its removal"));
            }
        }
        Some([password, token])
    }

    /// Begins the absence, and removes the user.
    async fn remove_during(&mut self, absence: Absence, resource: &Resource, leaks: &[Leak]) -> Option<()> {
        let has_no_pods = |team: &Self| team.harness.of_cluster(POD, Site::Main.name()).is_empty();
        let resource_name = name(self.git.find(resource)?).to_owned();
        match absence {
            Absence::Nothing => {}
            Absence::Finalizer => {
                self.say(format!("# The finalizer of {resource_name} is removed, just before its deletion."));
                self.harness.write(
                    Verb::Merge,
                    USER,
                    &resource_name,
                    json!({"metadata": {"finalizers": null}}),
                );
                self.harness.delete_if_exists(USER, &resource_name);
            }
            Absence::Stopped => {
                self.commit(self.git.patched(&MAIN, &json!({"spec": {"state": "Stopped"}}))?).await?;
                self.await_or_report(has_no_pods, "the cluster does not stop").await;
            }
            Absence::Pruned => {
                self.note_recreation();
                self.say("kubectl delete kafkaclusters.ottla.dev main  # and suspend its sync");
                self.lost.insert(Site::Main);
                self.harness.delete_if_exists(crate::call::CLUSTER, Site::Main.name());
                self.await_or_report(has_no_pods, "the pods outlive their cluster").await;
                self.sleep(NOTICE_TIME).await;
            }
            Absence::Lost(_) => {
                self.lose_cluster(Site::Main).await?;
                self.sleep(NOTICE_TIME).await;
            }
            Absence::Store { .. } => {
                self.say("# The store fails every request.");
                self.harness.store(BUCKET_URL).set_mode(BucketMode::Fails(BucketErrorKind::Unavailable));
            }
        }

        let without = self.git.without(resource);
        let plan = self.git.plan(&without);
        self.merge(without, &plan).await;
        if absence == Absence::Finalizer {
            self.sleep(NOTICE_TIME).await;
        } else if absence != Absence::Stopped {
            let is_gone = |team: &Self| team.harness.get(USER, &resource_name).is_none();
            self.await_or_report(is_gone, "the removed user is not deleted").await;
        }

        // A broker may learn of the revocation a moment after the controller.
        self.sleep(2 * SECOND).await;
        self.ledger().revoke_leaks(leaks);
        Some(())
    }

    /// Ends the absence, and waits for the cluster.
    async fn come_back(&mut self, absence: Absence) {
        match absence {
            Absence::Nothing | Absence::Finalizer => {}
            Absence::Stopped => {
                let running = self.git.patched(&MAIN, &json!({"spec": {"state": "Running"}}));
                self.commit(running.expect("Git has the main cluster")).await;
                self.backup_began = self.now();
            }
            Absence::Pruned => {
                self.say("# Resume the sync of main, which returns on its volumes.");
                self.lost.remove(&Site::Main);
                self.backup_began = self.now();
            }
            Absence::Lost(point) => drop(self.recover(point, /* cleans_up */ true).await),
            Absence::Store { loses_cluster } => {
                let is_lost = loses_cluster && self.lose_cluster(Site::Main).await.is_some();
                self.say("# The store works again.");
                self.harness.store(BUCKET_URL).set_mode(BucketMode::Healthy);
                self.backup_began = self.now();
                if is_lost {
                    self.recover(Pick::Latest, /* cleans_up */ true).await;
                }
            }
        }

        // The resource of a user that returns is created only once that of its predecessor is gone.
        let is_back = |team: &Self| {
            let mut users = team.git.manifests.keys().filter(|id| id.0 == USER);
            let is_ready = |name: &str| team.harness.get(USER, name).is_some_and(|it| is_true(&it, "Ready"));
            team.cluster_has(Site::Main, "Ready") && users.all(|id| is_ready(&id.1))
        };
        let deadline = self.now() + WAIT_MAX;
        while self.now() < deadline && !self.wait_until(5 * SECOND, is_back).await {
            self.sync().await;
            self.read_manifests();
        }
    }

    async fn await_or_report(&self, is_done: impl Fn(&Self) -> bool, failure: &str) {
        if !self.wait_until(WAIT_MAX, is_done).await {
            self.ledger().report(Symptom::Unsettled, failure.to_owned());
        }
    }
}
