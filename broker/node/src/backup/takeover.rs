//! The guards of a takeover. Its settings stay in Git, and so apply again when no administrator has asked for that.
//!
//! Each refusal is confirmed with `ottla.remote.takeover.generation`. That names one takeover, so it can stay in Git too.

use env::Env;
use image::RestorePhase::Verifying;
use image::{BackupKey, MetadataImage};
use remote::RecoveryPoint;
use restore::{RestorePlan, reasons};

use super::{Backup, Problem};
use crate::config::RestoreConfig;
use crate::remote::{QueryPatience, takeover_advice};

const OWNER_WAS_ALIVE: &str = "was still running when this one asked to take over";
const AWAITING_REPLY: &str = "waiting for a reply from the bucket's owner, in case it still runs";

impl<E: Env> Backup<E> {
    /// Whether the bucket has been listed, and has neither a recovery point nor records. Any failure is an error.
    pub(super) async fn has_no_backup(&self) -> Result<bool, Problem> {
        let reader = self.reader();
        if reader.newest_complete(&reader.point_names().await?).await?.is_some() {
            return Ok(false);
        }

        for id in self.attempt(|| self.remote.store.topic_folders()).await? {
            if reader.has_topic_objects(id).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Makes this a cluster that no restore has created.
    pub(super) async fn start_empty(&self) -> Result<(), Problem> {
        tracing::info!(bucket = self.reader().url(), "the bucket has no backup; starting an empty cluster");

        let values =
            [(BackupKey::RestoreFoundNothing, true.to_string()), (BackupKey::RestorePhase, String::new())];
        self.store_in(Some(Verifying), &values).await
    }

    /// Whether a point is older than the bucket's last takeover, and no confirmation covers that. Only a drill may then go on.
    pub(super) async fn check_superseded(
        &self,
        config: &RestoreConfig,
        point: &RecoveryPoint,
    ) -> Result<bool, Problem> {
        let generation = self.reader().generation().await?;
        if self.is_confirmed(generation) || !self.reader().is_superseded(point).await? {
            return Ok(false);
        }
        if !config.takes_bucket() {
            return Ok(true);
        }

        let detail = format!(
            "recovery point {} is from before an earlier takeover of {}, so this restore would lack everything since. To get \
             the newest state, remove spec.restore.point and until (set ottla.restore.point to latest). To confirm the old \
             one, {}",
            point.name,
            self.reader().url(),
            takeover_advice(generation)
        );
        Err(Problem::new(reasons::SUPERSEDED, detail))
    }

    /// An owner that has replied once is not taken over during its next restart or outage.
    pub(super) async fn refuse_known_owner(&self, config: &RestoreConfig) -> Result<(), Problem> {
        if !config.takes_bucket() || self.value::<u32>(BackupKey::RestoreLiveOwner).is_none() {
            return Ok(());
        }

        let generation = self.reader().generation().await?;
        if self.is_confirmed(generation) {
            return Ok(());
        }
        Err(self.bucket_in_use(OWNER_WAS_ALIVE, generation))
    }

    /// Lets a restore that takes the bucket over go on only if the owner is gone, and has written nothing since the plan.
    pub(super) async fn await_owners_silence(
        &self,
        config: &RestoreConfig,
        source: &RestorePlan,
    ) -> Result<(), Problem> {
        if !config.takes_bucket() || self.is_confirmed(source.generation) {
            return Ok(());
        }
        if config.is_conditional && !source.point().is_immutable() {
            return Err(self.bucket_in_use(
                "may run a release before 0.4.0, which cannot say whether it is alive",
                source.generation,
            ));
        }

        self.report(Problem::waiting(AWAITING_REPLY));
        let patience = if config.is_conditional { QueryPatience::Long } else { QueryPatience::Short };
        if self.remote.ownership.query_owner(patience).await? {
            self.store_in(Some(Verifying), &[(BackupKey::RestoreLiveOwner, source.generation.to_string())])
                .await?;
            return Err(self.bucket_in_use(OWNER_WAS_ALIVE, source.generation));
        }

        let has_new_point =
            config.until.is_none() && self.reader().choose(&config.point).await? != *source.point();
        if has_new_point || self.reader().generation().await? > source.generation {
            return Err(Problem::waiting("the bucket has changed meanwhile; checking it again"));
        }
        Ok(())
    }

    /// Lets a drill that is told to take the bucket over do so, if the owner is gone. The setting changes only with a restart.
    pub(super) async fn take_over_after_drill(&self) {
        let ownership = &self.remote.ownership;
        while ownership.awaits_silent_owner() && self.value::<bool>(BackupKey::OwnerHasReplied).is_none() {
            if let Err(problem) = self.query_for_drill().await {
                tracing::warn!(
                    error = problem.detail,
                    "failed to ask whether the bucket's owner still runs; retrying"
                );
                self.node.env.sleep(self.remote.context.config.check_interval / 4).await;
            }
        }
    }

    async fn query_for_drill(&self) -> Result<(), Problem> {
        // The role shows whether this cluster is the owner already, and would reply to itself.
        self.wait_until(|| self.remote.ownership.status().generation.is_some()).await;
        if !self.remote.ownership.awaits_silent_owner() {
            return Ok(());
        }

        let has_replied = self.remote.ownership.query_owner(QueryPatience::Short).await?;
        self.store(&[(BackupKey::OwnerHasReplied, has_replied.to_string())]).await?;

        if let Some(problem) = self.drill_takeover_problem() {
            tracing::error!(
                error = problem.detail,
                "refused to take the bucket over; this cluster stays a drill"
            );
        }
        Ok(())
    }

    /// Why a drill has not taken the bucket over although it is told to.
    pub(super) fn drill_takeover_problem(&self) -> Option<Problem> {
        if !self.remote.ownership.awaits_silent_owner() {
            return None;
        }

        match self.remote.ownership.status().generation {
            Some(generation) if self.value(BackupKey::OwnerHasReplied) == Some(true) => {
                Some(self.bucket_in_use(OWNER_WAS_ALIVE, generation))
            }
            _ => Some(Problem::waiting(AWAITING_REPLY)),
        }
    }

    /// Whether an administrator has asked for the takeover from the owner of this generation.
    fn is_confirmed(&self, generation: u32) -> bool {
        self.remote.context.config.takeover_generation > generation
    }

    /// `state` completes "another cluster, which".
    fn bucket_in_use(&self, state: &str, generation: u32) -> Problem {
        let detail = format!(
            "{} belongs to another cluster, which {state}, so it is not taken over. Give this cluster its own prefix or, to \
             replace the other one, stop that and {}",
            self.reader().url(),
            takeover_advice(generation)
        );
        Problem::new(reasons::BUCKET_IN_USE, detail)
    }
}

/// What a drill of a superseded point needs to take over.
pub(super) fn superseded_warning(image: &MetadataImage) -> Option<String> {
    if image.backup_value(BackupKey::RestoreIsSuperseded) != Some(true) {
        return None;
    }

    let advice = takeover_advice(image.backup_value(BackupKey::RestoreGeneration)?);
    Some(format!(
        "the point is from before an earlier takeover, so takeOver has no effect; to take the bucket over, {advice}"
    ))
}
