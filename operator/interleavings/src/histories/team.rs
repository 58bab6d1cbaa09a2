//! The team that administers Ottla: it takes a history's steps, and tells the ledger what it has stated and what Ottla has
//! announced. After each step it audits the clusters.
//!
//! The team has a [`Habit`], and acts only on what a person could see. Each action returns `None` if it does not apply
//! in the present state, and has then changed nothing.

mod accidents;
mod audit;
mod backups;
mod commits;
mod consent;
mod disasters;
mod drill_credentials;
mod drills;
mod leaks;
mod links;
mod remedies;
mod requests;
mod settling;
mod surroundings;
#[cfg(test)]
mod tests;
mod volumes;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use client::Client;
use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;
use sim::SimEnv;

use super::applications::Applications;
use super::ledger::{Ledger, Millis, SECOND};
use super::manifests::Resource;
use super::repository::{Repository, id_of};
use super::site::Site;
use super::step::{Action, Habit, History, Setup};
use super::{Outcome, open_findings, reader};
use crate::call::CLUSTER;
use crate::harness::Harness;
use crate::object::{condition, is_terminating};

/// How many steps a history has, not counting those that do not apply.
const STEP_COUNT: usize = 16;

pub struct Team {
    harness: Arc<Harness>,
    ledger: Arc<Mutex<Ledger>>,
    /// Shared, so that it outlives a panic.
    outcome: Arc<Mutex<Outcome>>,
    setup: Setup,
    applications: Applications,
    /// The newest commit.
    git: Repository,
    /// The commit before it, if the newest may be reverted.
    revertible: Option<Repository>,
    /// The manifests as the GitOps tool last applied them.
    applied: Repository,
    /// The clusters that are lost. The GitOps tool is suspended for them.
    lost: BTreeSet<Site>,
    /// Whether the main cluster is being built again, and has not been `Ready` yet.
    is_rebuilding: bool,
    /// Whether the ledger knows a point of the main cluster since that was built, and no drill has taken over since.
    has_current_backup: bool,
    /// Since when the points in the bucket are those of the present main cluster.
    backup_began: Millis,
    /// Whether a drill has taken the bucket, and the main cluster has not taken it back.
    is_bucket_taken: bool,
    /// When a drill was last told to take the bucket.
    bucket_taken_at: Millis,
    /// Whether a drill has had the bucket for a deletion delay. The manual warns that it then deletes tiered records.
    has_forfeited_records: bool,
    link: Option<links::Link>,
    /// Every user and password that a Secret has had, the oldest first.
    passwords: Vec<(String, String)>,
    /// When the last fault of the surroundings ends.
    faults_end: Millis,
    /// When the store's listings were last short.
    short_listings_end: Millis,
    /// When a broker's clock was last wrong.
    wrong_clock_end: Millis,
    /// Whether that was so during the last erasure.
    has_erased_with_wrong_clock: bool,
    /// Makes the names of links and restored topics unique.
    name_count: usize,
}

impl Team {
    pub fn new(harness: &Arc<Harness>, outcome: &Arc<Mutex<Outcome>>, setup: &Setup) -> Self {
        let ledger = Arc::default();
        Self {
            harness: Arc::clone(harness),
            applications: Applications::start(harness, &ledger, setup),
            ledger,
            outcome: Arc::clone(outcome),
            setup: setup.clone(),
            git: Repository::default(),
            revertible: None,
            applied: Repository::default(),
            lost: BTreeSet::new(),
            is_rebuilding: false,
            has_current_backup: false,
            backup_began: 0,
            is_bucket_taken: false,
            bucket_taken_at: 0,
            has_forfeited_records: false,
            link: None,
            passwords: Vec::new(),
            faults_end: 0,
            short_listings_end: 0,
            wrong_clock_end: 0,
            has_erased_with_wrong_clock: false,
            name_count: 0,
        }
    }

    /// Takes the steps with these numbers, or else the first that apply. Then it ends the faults, and lets everything settle.
    pub async fn run(&mut self, history: &History, selected: Option<&[usize]>) {
        self.first_commit().await;

        let steps = history.steps.iter().enumerate();
        for (number, step) in steps.filter(|(number, _)| selected.is_none_or(|it| it.contains(number))) {
            if self.has_ended() || self.outcome.lock().steps.len() == STEP_COUNT {
                break;
            }

            let began = self.harness.world.now();
            self.outcome.lock().begin_step(number, self.now());
            // An action that has sent a request has changed the run, even if it then gave up.
            if self.act(&step.action).await.is_none() && self.harness.world.now() == began {
                self.outcome.lock().forget_step();
                continue;
            }
            self.sleep(step.pause).await;
            self.audit().await;
        }

        if !self.has_ended() {
            self.outcome.lock().begin_section("The faults end", self.now());
            self.settle().await;
        }
        self.collect_findings();
        self.outcome.lock().counts.extend(self.ledger.lock().checks());
    }

    async fn act(&mut self, action: &Action) -> Option<()> {
        match action {
            Action::Add(resource, spec) => self.add(resource, spec).await,
            Action::Patch(resource, patch) => self.edit(self.git.patched(resource, patch)?).await,
            Action::Rename(resource) => self.rename(resource).await,
            Action::Prune(resource) => self.edit(self.git.without(resource)).await,
            Action::Revert => self.edit(self.revertible.clone()?).await,
            Action::Undo { accident, after, meanwhile } => {
                self.undo(accident, *after, meanwhile.as_ref()).await
            }
            Action::Replace(resource) => self.replace(resource).await,
            Action::LoseStatus(resource) => self.lose_status(resource),

            Action::AlterConfigs(topic, configs) => self.alter_configs(topic, configs).await,
            Action::DeleteRecords(topic) => self.delete_records(topic).await,
            Action::DeleteTopic(topic) => self.delete_topic(topic).await,
            Action::GrantRead { user, topic } => self.grant_read(user, topic).await,

            Action::CureLeak { user, absence, returns } => self.cure_leak(user, *absence, *returns).await,

            Action::Pin(pin) => self.pin(pin).await,
            Action::Unpin(pin) => self.unpin(pin).await,
            Action::RestoreBeside { topic, point, retention } => {
                self.restore_beside(topic, *point, *retention).await
            }
            Action::RestoreInGit { topic, point, restores_group } => {
                self.restore_in_git(topic, *point, *restores_group).await
            }
            Action::Undelete(topic) => self.undelete(topic).await,
            Action::RollBack { topic, point } => self.roll_back(topic, *point).await,
            Action::ReleaseRetention => self.release_retention().await,
            Action::Erase(topic) => self.erase(topic).await,

            Action::Drill { point, is_exact, takes_over } => self.drill(*point, *is_exact, *takes_over).await,
            Action::DrillTakesOver => self.let_drill_take_over().await,
            Action::DeleteDrill => self.delete_drill().await,

            Action::Link { retention } => self.create_link(*retention).await,
            Action::Promote { is_reverted } => self.promote(*is_reverted).await,
            Action::FailOver => self.fail_over().await,
            Action::FollowStatus => self.follow_status().await,

            Action::LoseVolume => self.lose_volume().await,
            Action::DeletePvcs { restarts } => self.delete_pvcs(*restarts).await,
            Action::Outage(site) => self.begin_outage(*site),
            Action::LoseCluster(site) => self.lose_cluster(*site).await,
            Action::LoseNamespace => self.lose_namespace().await,
            Action::Recover { point, cleans_up } => self.recover(*point, *cleans_up).await,

            Action::WrongClock { ahead, duration, restarts } => self.set_clock(*ahead, *duration, *restarts),
            Action::ShortListings { omission, duration } => self.shorten_listings(*omission, *duration),
            Action::KeepEmptyFolders => self.keep_empty_folders(),
            Action::CrashOperator { duration } => self.crash_operator(*duration),
        }
    }

    /// Moves the ledger's findings into the outcome.
    fn collect_findings(&self) {
        let findings = self.ledger().take_findings();
        findings.into_iter().for_each(|finding| self.outcome.lock().add_finding(finding));
    }

    /// Whether a finding makes the rest of the history meaningless.
    fn has_ended(&self) -> bool {
        self.collect_findings();
        let outcome = self.outcome.lock();
        outcome
            .findings
            .iter()
            .any(|finding| open_findings::cause_of(finding).is_none_or(|it| it.ends_history))
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock()
    }

    fn passes_options(&self) -> bool {
        self.setup.habit == Habit::Manual
    }

    fn now(&self) -> Millis {
        self.harness.now_ms()
    }

    async fn sleep(&self, duration: Millis) {
        self.harness.world.sleep(Duration::from_millis(duration.max(0).unsigned_abs())).await;
    }

    /// Returns whether the condition has come true within the limit.
    async fn wait_until(&self, limit: Millis, is_done: impl Fn(&Self) -> bool) -> bool {
        let deadline = self.now() + limit;
        while !is_done(self) {
            if self.now() >= deadline {
                return false;
            }
            self.sleep(SECOND / 2).await;
        }
        true
    }

    /// Adds a line to the transcript.
    fn say(&self, line: impl Into<String>) {
        self.outcome.lock().say(line.into());
    }

    /// Adds a command that runs in a cluster's first pod.
    fn say_ottla(&self, site: Site, arguments: &str) {
        self.say(format!("kubectl exec {} -- ottla {arguments}", site.first_pod()));
    }

    fn count(&self, what: &'static str) {
        self.outcome.lock().add_count(what, 1);
    }

    /// A client of a cluster, unless the team knows that it is down.
    fn client(&self, site: Site) -> Option<Client<SimEnv>> {
        let is_down = self.is_down(site) || (site == Site::Main && self.is_rebuilding);
        if is_down { None } else { reader::super_user(&self.harness, site) }
    }

    fn is_down(&self, site: Site) -> bool {
        self.lost.contains(&site) || self.harness.outages.lock().contains(site.name())
    }

    /// Whether something that the history does on purpose can keep Ottla from working.
    fn has_faults(&self) -> bool {
        self.now() < self.faults_end || !self.lost.is_empty() || !self.harness.outages.lock().is_empty()
    }

    /// The object in Kubernetes of a resource in Git.
    fn live(&self, resource: &Resource) -> Option<Arc<Value>> {
        let (kind, name) = id_of(self.git.find(resource)?);
        self.harness.get(kind, &name)
    }

    /// Whether Kubernetes has an object for a resource, even one that Git no longer has.
    fn has_object_for(&self, resource: &Resource) -> bool {
        self.harness.all(resource.kind()).iter().any(|live| resource.matches(live))
    }

    fn cluster_has(&self, site: Site, condition_type: &str) -> bool {
        self.harness.get(CLUSTER, site.name()).is_some_and(|cluster| is_true(&cluster, condition_type))
    }
}

/// Whether a resource has a condition that is `True` for its present spec.
fn is_true(resource: &Value, condition_type: &str) -> bool {
    let is_observed = resource["status"]["observedGeneration"] == resource["metadata"]["generation"];
    is_observed && !is_terminating(resource) && condition(resource, condition_type)["status"] == "True"
}
