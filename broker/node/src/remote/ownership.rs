//! Checks that the store works, and whether this cluster may write to it.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use env::{Env, PutCondition};
use image::BackupKey;
use remote::{Claim, Owner, keys};

use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStatus, RemoteStorage};

/// How often the task looks whether a check is due early.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How many times as often a store is checked while it fails.
const FAILING_SPEEDUP: u32 = 20;

#[derive(Default)]
pub(super) struct Ownership {
    role: Role,
    /// Whether the store has passed the probe. No head is written before.
    is_probed: bool,
    is_checked: bool,
    problem: Option<RemoteError>,
    /// Whether all partitions must be visited, although they have not changed.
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

    pub(super) fn role(&self) -> Role {
        self.ownership.lock().role
    }

    /// Whether the bucket is another cluster's.
    pub(crate) fn only_reads(&self) -> bool {
        matches!(self.role(), Role::Reader(_))
    }

    /// Whether the cluster was restored, and has neither taken the bucket over nor is told to.
    pub(crate) fn is_drill(&self) -> bool {
        let (image, config) = (self.metadata.image(), &self.config);
        image.restore_phase().is_some()
            && image
                .backup_value(BackupKey::RestoreGeneration)
                .is_none_or(|it| config.takeover_generation <= it)
            && config.restore.as_ref().is_none_or(|restore| !restore.takes_over)
            && self.owned_generation().is_none()
            && image.backup_value::<i64>(BackupKey::Since).is_none()
    }

    /// The bucket's generation, if this cluster owns it.
    pub(crate) fn owned_generation(&self) -> Option<u32> {
        if let Role::Owner(generation) = self.role() { Some(generation) } else { None }
    }

    /// The generation of the stored owner, or 0.
    pub(crate) async fn stored_generation(&self) -> Result<u32, RemoteError> {
        Ok(self.store.get(keys::OWNER, Owner::decode).await?.map_or(0, |(owner, ..)| owner.generation))
    }

    /// Whether a new replica can expect to read the bucket.
    pub(crate) fn is_healthy(&self) -> bool {
        self.ownership.lock().problem.is_none() && !self.store.reads.is_failing()
    }

    fn set_role(&self, role: Role) {
        let mut ownership = self.ownership.lock();
        ownership.has_news |= std::mem::replace(&mut ownership.role, role) != role;
    }

    pub(super) fn is_enabled(&self) -> bool {
        self.metadata.image().features.level(controller::REMOTE_FEATURE) > 0
    }

    pub(super) async fn check_loop(self: Arc<Self>) {
        let (env, store, interval) = (&self.node.env, &self.store, self.config.check_interval);
        loop {
            let inputs = || (self.is_enabled(), self.claimant());
            let checked_inputs = inputs();
            let needs_probe = store.writes.is_failing() || store.deletions.is_failing();
            // One failure is no problem yet, and brokers race for a new bucket.
            let problem = match self.check(needs_probe).await {
                Ok(()) => None,
                Err(_) => self.check(needs_probe).await.err(),
            };
            let has_failed = problem.as_ref().is_some_and(|it| it.kind != RemoteErrorKind::OtherOwner);
            self.report(problem);
            let checked_at = env.now();
            while inputs() == checked_inputs {
                env.sleep(POLL_INTERVAL).await;
                let is_failing = has_failed
                    || [&store.reads, &store.writes, &store.deletions].iter().any(|it| it.is_failing());
                if env.now() >= checked_at + if is_failing { interval / FAILING_SPEEDUP } else { interval } {
                    break;
                }
            }
        }
    }

    fn report(&self, problem: Option<RemoteError>) {
        let (is_drill, mut ownership) = (self.is_drill(), self.ownership.lock());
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
        (ownership.is_checked, ownership.problem) = (true, problem);
    }

    /// This cluster, with the generation that it may take over with. `None` until a restore has verified its point.
    fn claimant(&self) -> Option<Owner> {
        let (image, config, cluster_id) =
            (self.metadata.image(), &self.config, self.node.cluster_id().to_owned());
        let mut owner =
            Owner { generation: config.takeover_generation, cluster_id, name: config.owner.clone() };
        if image.restore_phase().is_some() {
            owner.name += &format!("/restore-{}", image.backup_value::<String>(BackupKey::RestoreId)?);
            let next = image.backup_value::<u32>(BackupKey::RestoreGeneration)?.saturating_add(1);
            if config.restore.as_ref().is_some_and(|restore| restore.takes_over) {
                owner.generation = owner.generation.max(next);
            }
        }
        Some(owner)
    }

    /// Reads the owner, and claims the bucket if this cluster may. After a failed request the role stays as it was.
    pub(super) async fn check(&self, needs_probe: bool) -> Result<(), RemoteError> {
        let (stored, version) =
            self.store.get(keys::OWNER, Owner::decode).await?.map(|it| (it.0, it.1)).unzip();
        let Some(claimant) = self.claimant() else { return Ok(()) };
        let restored_generation = self.metadata.image().backup_value(BackupKey::RestoreGeneration);
        let is_drill = restored_generation >= Some(claimant.generation);
        let claim = match (claimant.claim(stored.clone()), restored_generation) {
            (Claim::Holds(generation), _) => Claim::Holds(generation),
            // Even if the object `owner` is lost.
            (_, Some(generation)) if is_drill && stored.is_none_or(|it| it.generation <= generation) => {
                self.set_role(Role::Reader(generation));
                let message = format!(
                    "this cluster was restored from {} and only reads it; to replace the original cluster, set \
                     spec.restore.takeOver (ottla.restore.takeover) to true. That discards what the original has uploaded \
                     since the restore",
                    self.config.bucket
                );
                return Err(RemoteError::new(RemoteErrorKind::OtherOwner, message));
            }
            (claim, _) => claim,
        };
        if !matches!(claim, Claim::OnlyReads(_)) && (needs_probe || !self.ownership.lock().is_probed) {
            self.probe().await?;
        }
        match claim {
            Claim::Holds(generation) => self.set_role(Role::Owner(generation)),
            Claim::Writes(_) if !self.is_enabled() => {}
            Claim::Writes(owner) => {
                let condition = version.map_or(PutCondition::IfAbsent, PutCondition::IfMatch);
                self.store.put(keys::OWNER, vec![owner.encode()], condition).await?;
                tracing::info!(bucket = %self.config.bucket, generation = owner.generation, "this cluster now owns the bucket");
                self.set_role(Role::Owner(owner.generation));
            }
            Claim::OnlyReads(Owner { generation, cluster_id, name }) => {
                self.set_role(Role::Reader(generation));
                let message = format!(
                    "{} belongs to cluster {cluster_id} with the owner {name:?}, so this cluster only reads it; give \
                     each cluster its own prefix or, if the other one is gone, {}. That discards the bucket's records \
                     that these brokers do not know. To get them back from a backup instead, create a new cluster with \
                     spec.restore or `ottla up --restore`",
                    self.config.bucket,
                    takeover_advice(generation)
                );
                return Err(RemoteError::new(RemoteErrorKind::OtherOwner, message));
            }
        }
        Ok(())
    }

    /// Tries every kind of request, and both write conditions.
    async fn probe(&self) -> Result<(), RemoteError> {
        let (store, own) = (&self.store, format!("{}-", self.node.config.node_id));
        // Leftovers go first, so that they do not accumulate without the right to delete.
        for name in store.list(keys::PROBES, None).await?.objects.iter().filter(|name| name.starts_with(&own))
        {
            store.delete(&format!("{}{name}", keys::PROBES)).await?;
        }
        let key = format!("{}{own}{:016x}", keys::PROBES, self.node.env.random_u64());
        let put = |text: &'static str, condition| store.put(&key, vec![Bytes::from(text)], condition);
        let first = put("first", PutCondition::IfAbsent).await?;
        put("second", PutCondition::IfMatch(first.clone())).await?;
        let mut ignores_conditions = false;
        for condition in [PutCondition::IfAbsent, PutCondition::IfMatch(first)] {
            match put("third", condition).await {
                Err(error) if error.kind != RemoteErrorKind::Retry => return Err(error),
                written => ignores_conditions |= written.is_ok(),
            }
        }
        self.ownership.lock().is_probed = false;
        if ignores_conditions {
            self.set_role(Role::Unknown);
            let message = format!(
                "the store of {} ignores If-Match or If-None-Match, so a former leader could destroy records; use a \
                 store with conditional writes, and gs:// for Google Cloud Storage",
                self.config.bucket
            );
            return store
                .delete(&key)
                .await
                .and(Err(RemoteError::new(RemoteErrorKind::IgnoresConditions, message)));
        }
        store
            .get_range(&key, 1..4, |bytes| {
                (bytes == "eco").then_some(()).ok_or("it differs from what was written")
            })
            .await?;
        store.delete(&key).await?;
        self.ownership.lock().is_probed = true;
        Ok(())
    }
}

pub(super) fn takeover_advice(generation: u32) -> String {
    let next = generation.saturating_add(1);
    format!("set spec.remoteStorage.takeoverGeneration (ottla.remote.takeover.generation) to {next}")
}
