//! One check of the object `owner`, and the claim of a bucket that is free.
//!
//! A cluster id and a name do not prove ownership: a container that restarts with an empty volume has the same ones. So
//! the owner has a random identity from the metadata log. Where the bucket has none, because 0.3.0 wrote it or `owner` is
//! lost, a cluster claims it only if it knows the bucket's content. A drill never claims it.

use controller::IMMUTABLE_POINTS_LEVEL;
use env::{Env, ObjectVersion, PutCondition};
use image::BackupKey;
use remote::{Claim, DeletionMark, Owner, keys};
use restore::Reader;

use super::Ownership;
use super::{Probing, Role};
use crate::remote::{RemoteError, RemoteErrorKind};

impl<E: Env> Ownership<E> {
    /// This cluster, with the generation that it may take over with. `None` until it has its identity, and until a restore
    /// has verified its point.
    pub(super) fn claimant(&self) -> Option<Owner> {
        let image = match self.context.raft.current_image() {
            Some(image) => image,
            // Metadata that is still being fetched may lack the identity.
            None if self.role() == Role::Unknown => return None,
            None => self.context.raft.committed_image().1,
        };

        let mut owner = Owner {
            generation: self.context.config.takeover_generation,
            cluster_id: self.context.node.cluster_id().to_owned(),
            name: self.context.config.owner.clone(),
            identity: image.backup_value(BackupKey::Identity),
        };
        if owner.identity.is_none()
            && image.features.level(controller::REMOTE_FEATURE) >= IMMUTABLE_POINTS_LEVEL
        {
            return None;
        }

        if image.restore_phase().is_some() {
            owner.name += &format!("/restore-{}", image.backup_value::<String>(BackupKey::RestoreId)?);
            let next = image.backup_value::<u32>(BackupKey::RestoreGeneration)?.saturating_add(1);
            if self.restore_takes_over(&image) {
                owner.generation = owner.generation.max(next);
            }
        }
        Some(owner)
    }

    /// Reads the owner, and claims the bucket if this cluster may. Returns the generation in which it owns the bucket, or
    /// `None` if that cannot be decided yet. After a failed request the role stays as it was.
    pub(super) async fn check(&self, probing: Probing) -> Result<Option<u32>, RemoteError> {
        let owned_before = self.owned_generation();
        let found = self.store.get(keys::OWNER, Owner::decode).await?;
        let (stored, version) = found.map(|(owner, version, _)| (owner, version)).unzip();
        let Some(claimant) = self.claimant() else { return Ok(None) };

        // The bucket was emptied under this cluster, which need not prove again that it is the owner.
        if let (None, Some(generation)) = (&stored, owned_before) {
            self.require_probe(probing).await?;
            self.report_emptied();
            return self.write_owner(Owner { generation, ..claimant }, None).await;
        }
        self.refuse_for_drill(&claimant, stored.as_ref())?;

        let owner = match claimant.claim(stored.as_ref()) {
            Claim::Holds(generation) => {
                self.require_probe(probing).await?;
                self.set_role(Role::Owner(generation));
                return Ok(Some(generation));
            }
            Claim::OnlyReads(other) => return Err(self.only_read(&claimant, Some(&other))),
            Claim::TakesOver(owner) => owner,
            // At level 1 it has no identity, and brokers of 0.3.0 would claim the bucket in any case.
            Claim::Unproven(owner) if owner.identity.is_none() || self.knows_content().await? => owner,
            Claim::Unproven(_) => return Err(self.only_read(&claimant, stored.as_ref())),
        };

        self.require_probe(probing).await?;
        self.write_owner(owner, version).await
    }

    /// A drill only reads, even if the object `owner` is lost.
    fn refuse_for_drill(&self, claimant: &Owner, stored: Option<&Owner>) -> Result<(), RemoteError> {
        let image = self.context.raft.committed_image().1;
        let Some(generation) = image.backup_value(BackupKey::RestoreGeneration) else { return Ok(()) };
        if claimant.generation > generation || stored.is_some_and(|stored| stored.generation > generation) {
            return Ok(());
        }

        self.set_role(Role::Reader(generation));
        let advice = if image.backup_value(BackupKey::RestoreIsSuperseded) == Some(true) {
            takeover_advice(generation)
        } else if self.requests_takeover(&image) {
            "let that one stop, and see `ottla backups status`".to_owned()
        } else {
            "set spec.restore.takeOver (ottla.restore.takeover) to true".to_owned()
        };
        let message = format!(
            "this cluster was restored from {} and only reads it; to replace the original cluster, {advice}. That \
             discards what the original has uploaded since the restore",
            self.context.config.bucket
        );
        Err(RemoteError::new(RemoteErrorKind::OtherOwner, message))
    }

    /// Whether this cluster's metadata has one of the bucket's topics or recovery points, or the bucket has nothing to lose.
    async fn knows_content(&self) -> Result<bool, RemoteError> {
        let topics = self.store.topic_folders().await?;
        let points = self.store.point_names().await?;
        let image = self
            .context
            .raft
            .current_image()
            .ok_or_else(|| RemoteError::retry("the metadata is not current"))?;

        let knows_topic = topics
            .iter()
            .any(|id| image.topic_by_id(*id).is_some() || self.stored_topics.lock().contains(id));
        let knows_point = [BackupKey::Point, BackupKey::StartedPoint, BackupKey::RestorePoint]
            .into_iter()
            .filter_map(|key| image.backup_value(key))
            .any(|name| points.contains(&name));
        if knows_topic || knows_point {
            return Ok(true);
        }

        // The index may still have points that are deleted.
        let reader = Reader::new(&*self.store);
        for name in &points {
            if reader.exists(&keys::point_complete(name)).await? || self.store.is_point_begun(name).await? {
                return Ok(false);
            }
        }
        for id in topics {
            let is_deleted = self.store.get(&keys::deletion_mark(id), DeletionMark::decode).await?.is_some();
            if !is_deleted && reader.has_topic_objects(id).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn require_probe(&self, probing: Probing) -> Result<(), RemoteError> {
        if probing == Probing::Once && self.state.lock().is_probed {
            return Ok(());
        }

        let probed = self.probe().await;
        match &probed {
            Ok(()) => self.state.lock().is_probed = true,
            Err(error) if error.kind == RemoteErrorKind::IgnoresConditions => {
                self.state.lock().is_probed = false;
                self.set_role(Role::Unknown);
            }
            Err(_) => {}
        }
        probed
    }

    /// `replaced` is the version of the stored owner, if there is one.
    async fn write_owner(
        &self,
        owner: Owner,
        replaced: Option<ObjectVersion>,
    ) -> Result<Option<u32>, RemoteError> {
        if self.context.feature_level() == 0 {
            return Ok(None);
        }

        let condition = replaced.map_or(PutCondition::IfAbsent, PutCondition::IfMatch);
        self.store.put(keys::OWNER, vec![owner.encode()], condition).await?;

        tracing::info!(bucket = %self.context.config.bucket, generation = owner.generation, "this cluster now owns the bucket");
        self.set_role(Role::Owner(owner.generation));
        Ok(Some(owner.generation))
    }

    fn report_emptied(&self) {
        if self.context.feature_level() == 0 {
            return;
        }
        tracing::error!(bucket = %self.context.config.bucket,
            "the object `owner` has disappeared, so the bucket may have been emptied; uploading again what it lacks. \
             Recovery points and tiered records that were deleted must be restored from the store's versions");

        let mut state = self.state.lock();
        state.loss_count += 1;
        state.has_news = true;
    }

    /// Becomes a reader, and says why.
    fn only_read(&self, claimant: &Owner, stored: Option<&Owner>) -> RemoteError {
        let generation = stored.map_or(1, |stored| stored.generation);
        self.set_role(Role::Reader(generation));

        let owner = match stored {
            Some(stored) if stored.has_names_of(claimant) => {
                "a cluster with the same id but other metadata, as after the loss of this cluster's volumes"
                    .to_owned()
            }
            Some(Owner { cluster_id, name, .. }) => format!("cluster {cluster_id} with the owner {name:?}"),
            None => "an unknown cluster, whose topics or recovery points it has".to_owned(),
        };
        let message = format!(
            "{} belongs to {owner}, so this cluster only reads it. To get its records back from a backup, create a new \
             cluster with spec.restore, ottla.restore.point or `ottla up --restore`. Otherwise give each cluster its own \
             prefix or, if the other one is gone, {}. That discards the bucket's records that these brokers do not know, and \
             expires its recovery points by this cluster's settings",
            self.context.config.bucket,
            takeover_advice(generation)
        );
        RemoteError::new(RemoteErrorKind::OtherOwner, message)
    }
}

pub(crate) fn takeover_advice(generation: u32) -> String {
    let next = generation.saturating_add(1);
    format!("set spec.remoteStorage.takeoverGeneration (ottla.remote.takeover.generation) to {next}")
}
