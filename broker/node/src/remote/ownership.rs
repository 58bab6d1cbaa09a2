//! Whether this cluster may write to the bucket: its role, and the periodic check that keeps that and the status current.
//!
//! `claim` makes one check, `probe` tests the store first, and `owner_query` finds out whether another owner still runs.
//! `deletion` and `secrets` are here because each of their changes confirms the ownership again.

mod claim;
mod deletion;
mod owner_query;
mod probe;
mod secrets;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use image::{BackupKey, MetadataImage, RestorePhase};
use model::Uuid;
use parking_lot::Mutex;

use super::context::RemoteContext;
use super::store::Store;
use super::{RemoteError, RemoteErrorKind};
pub(crate) use claim::takeover_advice;
pub(super) use deletion::{DeletionRound, Deletions};
pub(crate) use owner_query::QueryPatience;

/// How often the task looks whether a check is due early.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The same while it waits for metadata to decide the role.
const UNDECIDED_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How many times as often a store is checked while it fails.
const FAILING_SPEEDUP: u32 = 20;

/// The state of a broker's bucket.
#[derive(Clone, Debug)]
pub struct RemoteStatus {
    /// Without credentials.
    pub url: String,
    /// Whether the first check has ended.
    pub is_checked: bool,
    /// The generation of its owner, if that is known.
    pub generation: Option<u32>,
    /// Why nothing is uploaded.
    pub problem: Option<RemoteError>,
}

/// Whether this cluster may write to the bucket.
pub(crate) struct Ownership<E: Env> {
    context: Arc<RemoteContext<E>>,
    store: Arc<Store<E>>,
    state: Mutex<State>,
    /// This cluster's topics that may have a folder in the bucket, until they are deleted and the folder is marked.
    stored_topics: Mutex<BTreeSet<Uuid>>,
}

#[derive(Default)]
struct State {
    role: Role,
    /// Whether the store has passed the probe. No head is written before.
    is_probed: bool,
    is_checked: bool,
    problem: Option<RemoteError>,
    /// How often the bucket was found emptied. Each time, all that is known of its partitions is void.
    loss_count: u32,
    /// Whether the schedule must look at all partitions, although they have not changed.
    has_news: bool,
}

/// This cluster's role, with the bucket's generation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Role {
    #[default]
    Unknown,
    Owner(u32),
    Reader(u32),
}

/// When a check probes the store.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Probing {
    /// Only if it has never passed.
    Once,
    /// In any case, to find out why writes or deletions fail.
    Again,
}

impl<E: Env> Ownership<E> {
    pub(super) fn new(context: &Arc<RemoteContext<E>>, store: &Arc<Store<E>>) -> Self {
        Self {
            context: Arc::clone(context),
            store: Arc::clone(store),
            state: Mutex::default(),
            stored_topics: Mutex::default(),
        }
    }

    pub(super) fn start(self: &Arc<Self>) {
        self.context.node.spawn("remote-owner", Arc::clone(self).check_loop());
        self.context.node.spawn("remote-reply", Arc::clone(self).reply_loop());
    }

    pub(crate) fn status(&self) -> RemoteStatus {
        let State { role, is_checked, problem, .. } = &*self.state.lock();
        let generation = match role {
            Role::Unknown => None,
            Role::Owner(generation) | Role::Reader(generation) => Some(*generation),
        };
        RemoteStatus {
            url: self.context.config.bucket.to_string(),
            is_checked: *is_checked,
            generation,
            problem: problem.clone(),
        }
    }

    /// Why this cluster does not write to the bucket.
    pub(crate) fn not_owned(&self) -> RemoteError {
        self.status().problem.unwrap_or_else(|| RemoteError::retry("the bucket is not checked yet"))
    }

    pub(super) fn role(&self) -> Role {
        self.state.lock().role
    }

    fn set_role(&self, role: Role) {
        let mut state = self.state.lock();
        state.has_news |= state.role != role;
        state.role = role;
    }

    /// How often the bucket was found emptied.
    pub(super) fn loss_count(&self) -> u32 {
        self.state.lock().loss_count
    }

    /// Whether anything has changed since the last call that concerns all partitions.
    pub(super) fn take_news(&self) -> bool {
        std::mem::take(&mut self.state.lock().has_news)
    }

    /// The ids of this cluster's topics that may have a folder in the bucket.
    pub(super) fn stored_topics(&self) -> BTreeSet<Uuid> {
        self.stored_topics.lock().clone()
    }

    pub(super) fn is_stored_topic(&self, id: Uuid) -> bool {
        self.stored_topics.lock().contains(&id)
    }

    pub(super) fn add_stored_topics(&self, ids: impl IntoIterator<Item = Uuid>) {
        self.stored_topics.lock().extend(ids);
    }

    /// Adds the topics that an earlier process has stored. The schedule may have skipped their partitions so far.
    pub(super) fn load_stored_topics(&self, ids: &BTreeSet<Uuid>) {
        self.stored_topics.lock().extend(ids);
        self.state.lock().has_news = true;
    }

    pub(super) fn remove_stored_topic(&self, id: Uuid) {
        self.stored_topics.lock().remove(&id);
    }

    /// Whether the bucket is another cluster's.
    pub(crate) fn only_reads(&self) -> bool {
        matches!(self.role(), Role::Reader(_))
    }

    /// Whether the cluster was restored, and has neither taken the bucket over nor is told to.
    pub(crate) fn is_drill(&self) -> bool {
        let image = self.context.metadata.image();
        if image.restore_phase().is_none() {
            return false;
        }

        let restored_generation = image.backup_value(BackupKey::RestoreGeneration);
        let takes_over = self.restore_takes_over(&image)
            || restored_generation.is_some_and(|restored| self.context.config.takeover_generation > restored);
        let has_taken_over =
            self.owned_generation().is_some() || image.backup_value::<i64>(BackupKey::Since).is_some();
        !takes_over && !has_taken_over
    }

    /// Whether the restore that has created this cluster takes the bucket over.
    fn restore_takes_over(&self, image: &MetadataImage) -> bool {
        let is_set = |key| image.backup_value(key) == Some(true);
        if is_set(BackupKey::RestoreIsConditional) {
            return true;
        }

        // That phase ends only once the owner is silent, and nothing is claimed before.
        let is_verifying = image.restore_phase() == Some(RestorePhase::Verifying);
        let is_conditional = self.context.config.restore.as_ref().is_some_and(|it| it.is_conditional);
        if is_verifying {
            return is_conditional || self.requests_takeover(image);
        }
        let is_owner_silent = image.backup_value(BackupKey::OwnerHasReplied) == Some(false);
        self.requests_takeover(image) && (is_set(BackupKey::RestoreTakesOver) || is_owner_silent)
    }

    /// Whether `ottla.restore.takeover` is set. Only `ottla.remote.takeover.generation` can make a drill of a superseded
    /// point take the bucket over.
    fn requests_takeover(&self, image: &MetadataImage) -> bool {
        let is_superseded = image.backup_value(BackupKey::RestoreIsSuperseded) == Some(true);
        self.context.config.restore.as_ref().is_some_and(|it| it.takes_over) && !is_superseded
    }

    /// Whether a drill is told to take the bucket over, and may do so only if the owner is silent.
    pub(crate) fn awaits_silent_owner(&self) -> bool {
        self.is_drill() && self.requests_takeover(&self.context.metadata.image())
    }

    /// Whether the records before a head's log start offset are deleted for this cluster too. Another owner's retention
    /// does not apply to the cluster that it has replaced, which may take the bucket back.
    pub(super) fn follows_log_start(&self, head: &remote::Head) -> bool {
        mistakes::inject!(LogFollowsAnotherOwnersStart => return true);
        self.role() == Role::Owner(head.writer.generation) || self.is_drill()
    }

    /// Whether the bucket may be another cluster's, as it is for a drill.
    pub(crate) fn may_be_foreign(&self) -> bool {
        match self.role() {
            Role::Owner(_) => false,
            Role::Reader(_) => true,
            Role::Unknown => self.context.config.restore.is_some(),
        }
    }

    /// The bucket's generation, if this cluster owns it.
    pub(crate) fn owned_generation(&self) -> Option<u32> {
        if let Role::Owner(generation) = self.role() { Some(generation) } else { None }
    }

    /// Whether a new replica can expect to read the bucket.
    pub(crate) fn is_healthy(&self) -> bool {
        self.state.lock().problem.is_none() && !self.store.reads.is_failing()
    }

    /// Reads the owner, and returns the bucket's generation if it is still this cluster.
    pub(super) async fn confirm_ownership(&self) -> Result<u32, RemoteError> {
        self.check(Probing::Once).await?.ok_or_else(|| self.not_owned())
    }

    async fn check_loop(self: Arc<Self>) {
        let store = &self.store;
        loop {
            let level = self.context.feature_level();
            let claimant = self.claimant();

            let has_write_failures = store.writes.is_failing() || store.deletions.is_failing();
            let probing = if has_write_failures { Probing::Again } else { Probing::Once };
            // One failure is no problem yet, and brokers race for a new bucket.
            let problem = match self.check(probing).await {
                Ok(_) => None,
                Err(_) => self.check(probing).await.err(),
            };

            let is_decided =
                problem.is_some() || claimant.is_some() || self.context.metadata.image().is_restoring();
            if is_decided {
                self.report(problem);
            }

            let checked_at = self.context.node.env.now();
            // An upload or a deletion may find first that another cluster has taken the bucket.
            let role = self.role();
            while self.context.feature_level() == level && self.claimant() == claimant && self.role() == role
            {
                self.context
                    .node
                    .env
                    .sleep(if is_decided { POLL_INTERVAL } else { UNDECIDED_POLL_INTERVAL })
                    .await;
                if self.context.node.env.now() >= checked_at + self.check_interval() {
                    break;
                }
            }
        }
    }

    fn check_interval(&self) -> Duration {
        let store = &self.store;
        let has_failed = self.status().problem.is_some_and(|it| it.kind != RemoteErrorKind::OtherOwner);
        if has_failed || [&store.reads, &store.writes, &store.deletions].iter().any(|lane| lane.is_failing())
        {
            self.context.config.check_interval / FAILING_SPEEDUP
        } else {
            self.context.config.check_interval
        }
    }

    fn report(&self, problem: Option<RemoteError>) {
        let is_drill = self.is_drill();
        let mut state = self.state.lock();

        match (&problem, &state.problem) {
            (Some(error), None) if is_drill && error.kind == RemoteErrorKind::OtherOwner => {
                tracing::info!("{error}")
            }
            (Some(error), before) if before.as_ref().is_none_or(|before| before.kind != error.kind) => {
                tracing::warn!(%error, "nothing is uploaded to the bucket; new records stay on the disks meanwhile");
            }
            (None, Some(_)) => tracing::info!(bucket = %self.context.config.bucket, "the bucket works again"),
            _ => {}
        }

        state.is_checked = true;
        state.problem = problem;
    }
}
