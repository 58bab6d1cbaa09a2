//! This cluster's role in the bucket, and the periodic check that keeps it and the status current.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use image::{BackupKey, MetadataImage, RestorePhase};

use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStatus, RemoteStorage};

/// How often the task looks whether a check is due early.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The same while it waits for metadata to decide the role.
const UNDECIDED_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How many times as often a store is checked while it fails.
const FAILING_SPEEDUP: u32 = 20;

#[derive(Default)]
pub(super) struct Ownership {
    role: Role,
    /// Whether the store has passed the probe. No head is written before.
    pub(super) is_probed: bool,
    is_checked: bool,
    problem: Option<RemoteError>,
    /// How often the bucket was found emptied. Each time, all that is known of its partitions is void.
    pub(super) loss_count: u32,
    /// Whether the schedule must look at all partitions, although they have not changed.
    pub(super) has_news: bool,
}

/// This cluster's role, with the bucket's generation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Role {
    #[default]
    Unknown,
    Owner(u32),
    Reader(u32),
}

/// When a check probes the store.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Probing {
    /// Only if it has never passed.
    Once,
    /// In any case, to find out why writes or deletions fail.
    Again,
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    pub(crate) fn status(&self) -> RemoteStatus {
        let Ownership { role, is_checked, problem, .. } = &*self.ownership.lock();
        let generation = match role {
            Role::Unknown => None,
            Role::Owner(generation) | Role::Reader(generation) => Some(*generation),
        };
        RemoteStatus {
            url: self.config.bucket.to_string(),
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
        self.ownership.lock().role
    }

    pub(super) fn set_role(&self, role: Role) {
        let mut ownership = self.ownership.lock();
        ownership.has_news |= ownership.role != role;
        ownership.role = role;
    }

    /// Whether the bucket is another cluster's.
    pub(crate) fn only_reads(&self) -> bool {
        matches!(self.role(), Role::Reader(_))
    }

    /// Whether the cluster was restored, and has neither taken the bucket over nor is told to.
    pub(crate) fn is_drill(&self) -> bool {
        let image = self.metadata.image();
        if image.restore_phase().is_none() {
            return false;
        }

        let restored_generation = image.backup_value(BackupKey::RestoreGeneration);
        let takes_over = self.restore_takes_over(&image)
            || restored_generation.is_some_and(|restored| self.config.takeover_generation > restored);
        let has_taken_over =
            self.owned_generation().is_some() || image.backup_value::<i64>(BackupKey::Since).is_some();
        !takes_over && !has_taken_over
    }

    /// Whether the restore that has created this cluster takes the bucket over. Only `ottla.remote.takeover.generation` can
    /// make a drill of a superseded point do that.
    pub(super) fn restore_takes_over(&self, image: &MetadataImage) -> bool {
        let is_set = |key| image.backup_value(key) == Some(true);
        if is_set(BackupKey::RestoreIsConditional) {
            return true;
        }

        let Some(restore) = &self.config.restore else { return false };
        let is_undecided = restore.is_conditional && image.restore_phase() == Some(RestorePhase::Verifying);
        is_undecided || restore.takes_over && !is_set(BackupKey::RestoreIsSuperseded)
    }

    /// The bucket's generation, if this cluster owns it.
    pub(crate) fn owned_generation(&self) -> Option<u32> {
        if let Role::Owner(generation) = self.role() { Some(generation) } else { None }
    }

    /// Whether a new replica can expect to read the bucket.
    pub(crate) fn is_healthy(&self) -> bool {
        self.ownership.lock().problem.is_none() && !self.store.reads.is_failing()
    }

    /// Reads the owner, and returns the bucket's generation if it is still this cluster.
    pub(super) async fn confirm_ownership(&self) -> Result<u32, RemoteError> {
        self.check(Probing::Once).await?.ok_or_else(|| self.not_owned())
    }

    pub(super) fn feature_level(&self) -> i16 {
        self.metadata.image().features.level(controller::REMOTE_FEATURE)
    }

    pub(super) async fn check_loop(self: Arc<Self>) {
        let store = &self.store;
        loop {
            let level = self.feature_level();
            let claimant = self.claimant();

            let has_write_failures = store.writes.is_failing() || store.deletions.is_failing();
            let probing = if has_write_failures { Probing::Again } else { Probing::Once };
            // One failure is no problem yet, and brokers race for a new bucket.
            let problem = match self.check(probing).await {
                Ok(_) => None,
                Err(_) => self.check(probing).await.err(),
            };

            let is_decided = problem.is_some() || claimant.is_some() || self.metadata.image().is_restoring();
            if is_decided {
                self.report(problem);
            }

            let checked_at = self.node.env.now();
            while self.feature_level() == level && self.claimant() == claimant {
                self.node.env.sleep(if is_decided { POLL_INTERVAL } else { UNDECIDED_POLL_INTERVAL }).await;
                if self.node.env.now() >= checked_at + self.check_interval() {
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
            self.config.check_interval / FAILING_SPEEDUP
        } else {
            self.config.check_interval
        }
    }

    fn report(&self, problem: Option<RemoteError>) {
        let is_drill = self.is_drill();
        let mut ownership = self.ownership.lock();

        match (&problem, &ownership.problem) {
            (Some(error), None) if is_drill && error.kind == RemoteErrorKind::OtherOwner => {
                tracing::info!("{error}")
            }
            (Some(error), before) if before.as_ref().is_none_or(|before| before.kind != error.kind) => {
                tracing::warn!(%error, "nothing is uploaded to the bucket; new records stay on the disks meanwhile");
            }
            (None, Some(_)) => tracing::info!(bucket = %self.config.bucket, "the bucket works again"),
            _ => {}
        }

        ownership.is_checked = true;
        ownership.problem = problem;
    }
}
