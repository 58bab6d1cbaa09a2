//! ManageBackup: an administrator requests, pins and deletes recovery points, releases retention holds, and cancels
//! restores. Only the coordinator serves it, so that a point does not expire while it is pinned.

use controller::{ApiError, ENABLE_REMOTE_COMMAND};
use env::Env;
use image::BackupKey;
use model::ErrorCode;
use remote::{Pins, PointChoice};
use restore::{listed, reasons};
use wire::ManageBackupRequest;

use super::expiry::Catalog;
use super::{Backup, Duty, Problem};
use crate::remote::RemoteErrorKind;

/// Sorts before the name of every point.
pub(super) const BEFORE_ALL_POINTS: &str = "0";

pub(super) fn api_error(problem: Problem) -> ApiError {
    // Clients retry what may pass by itself.
    let is_passing = problem.reason.is_empty() || problem.reason == RemoteErrorKind::Unreachable.name();
    let code = if is_passing { ErrorCode::CoordinatorNotAvailable } else { ErrorCode::InvalidRequest };
    ApiError::new(code, problem.detail)
}

pub(super) fn refused(message: impl Into<String>) -> Problem {
    Problem::new(reasons::INVALID, message)
}

impl<E: Env> Backup<E> {
    /// Returns the names of the points or topics that the request concerns.
    pub(crate) async fn manage(&self, request: &ManageBackupRequest) -> Result<Vec<String>, ApiError> {
        self.require_coordinator()?;
        self.perform_action(request).await.map_err(api_error)
    }

    pub(super) fn require_coordinator(&self) -> Result<(), ApiError> {
        match self.duty() {
            None => {
                let message = "only the unfenced broker with the lowest id manages the backup";
                Err(ApiError::new(ErrorCode::NotCoordinator, message))
            }
            Some(Duty::Restore) => Err(ApiError::new(ErrorCode::InvalidRequest, controller::RESTORING)),
            Some(Duty::BackUp | Duty::CleanUp) => Ok(()),
        }
    }

    async fn perform_action(&self, request: &ManageBackupRequest) -> Result<Vec<String>, Problem> {
        match request.action.as_str() {
            "Create" => Ok(vec![self.request_point().await?]),
            "Pin" => Ok(vec![self.pin(&request.point, &request.pin).await?]),
            "Unpin" => Ok(Vec::from_iter(self.unpin(&request.pin).await?)),
            "CheckDelete" => {
                let catalog = self.catalog.lock().await;
                Ok(self.deletable_points(&request.point, &catalog).await?.0)
            }
            "Delete" => self.delete_points(&request.point).await,
            "ReleaseRetention" => self.release_retention(&request.topics).await,
            "CancelRestore" => self.cancel_topic_restores(&request.topics).await,
            _ => Err(refused("this broker does not know the action; upgrade it")),
        }
    }

    pub(super) fn require_ownership(&self) -> Result<(), Problem> {
        if !self.node.configs(&self.metadata.image()).is_tiering_enabled() {
            return Err(refused(format!(
                "the cluster does not use its bucket yet; run: {ENABLE_REMOTE_COMMAND}"
            )));
        }
        match self.remote.ownership.owned_generation() {
            Some(_) => Ok(()),
            None => Err(self.remote.ownership.not_owned().into()),
        }
    }

    /// Returns the name after which the requested point's sorts.
    pub(super) async fn request_point(&self) -> Result<String, Problem> {
        self.require_ownership()?;
        if self.duty() != Some(Duty::BackUp) {
            return Err(refused(
                "the backup is off; set spec.remoteStorage.backup, or ottla.remote.backup.enable",
            ));
        }

        let after = self.value(BackupKey::StartedPoint).unwrap_or_else(|| BEFORE_ALL_POINTS.to_owned());
        self.store(&[(BackupKey::RequestedAfter, after.clone())]).await?;
        Ok(after)
    }

    async fn pin(&self, choice: &str, pin: &str) -> Result<String, Problem> {
        self.require_ownership()?;
        let choice: PointChoice = choice.parse().map_err(refused)?;

        let catalog = self.catalog.lock().await;
        let point = self.reader().choose(&choice).await?;
        if catalog.is_condemned(&point.name) {
            return Err(refused(format!(
                "recovery point {} is being deleted; choose a newer one",
                point.name
            )));
        }
        if !point.is_immutable() {
            return Err(refused(format!(
                "recovery point {} is not immutable, so a pin cannot keep its records; pin one that is written after: \
                 {ENABLE_REMOTE_COMMAND}",
                point.name
            )));
        }

        let (mut pins, version) = self.pins().await?;
        pins.add(pin, &point.name).map_err(|error| refused(error.to_string()))?;
        self.write_pins(&pins, version).await?;

        tracing::info!(point = point.name, pin, "pinned a recovery point");
        Ok(point.name)
    }

    async fn unpin(&self, pin: &str) -> Result<Option<String>, Problem> {
        self.require_ownership()?;
        let _catalog = self.catalog.lock().await;

        let (mut pins, version) = self.pins().await?;
        let Some(point) = pins.remove(pin) else { return Ok(None) };
        self.write_pins(&pins, version).await?;

        tracing::info!(point, pin, "removed the pin of a recovery point");
        Ok(Some(point))
    }

    async fn delete_points(&self, selection: &str) -> Result<Vec<String>, Problem> {
        let mut catalog = self.catalog.lock().await;
        let (names, pins) = self.deletable_points(selection, &catalog).await?;
        names.iter().try_for_each(|name| self.require_successor(name))?;

        tracing::info!(
            count = names.len(),
            first = names.first(),
            last = names.last(),
            "deleting recovery points on request"
        );
        // With this, a successor finishes the deletion.
        let newest = names.last().cloned().max(self.value(BackupKey::Erasing));
        self.store(&[(BackupKey::Erasing, newest.unwrap_or_else(|| BEFORE_ALL_POINTS.to_owned()))]).await?;

        catalog.condemn(&names);
        self.has_deletions.notify_one();
        self.remote.collector.revoke_points(&Vec::from_iter(names.iter().map(String::as_str)), &pins).await?;

        if self.value(BackupKey::VerifiedPoint).is_some_and(|verified| names.contains(&verified)) {
            self.store(&[(BackupKey::VerifiedPoint, String::new())]).await?;
        }
        Ok(names)
    }

    /// The newest point of a running backup must stay, because the next one takes its manifests.
    fn require_successor(&self, name: &str) -> Result<(), Problem> {
        let newest = self.value::<String>(BackupKey::Point);
        if self.duty() == Some(Duty::BackUp) && Some(name) >= newest.as_deref() {
            return Err(refused(format!(
                "recovery point {name} has no complete successor, so nothing was deleted; first write one with \
                 `ottla backups create`"
            )));
        }
        Ok(())
    }

    /// The point with a name, or all before a time, and the pins, which keep none of them.
    async fn deletable_points(
        &self,
        selection: &str,
        catalog: &Catalog,
    ) -> Result<(Vec<String>, Pins), Problem> {
        self.require_ownership()?;
        let choice: PointChoice = selection.parse().map_err(refused)?;
        if matches!(choice, PointChoice::Latest | PointChoice::At(_) | PointChoice::Pinned(_)) {
            return Err(refused(
                "give the name of the recovery point to delete, or a time in whole seconds for all points before it",
            ));
        }

        let mut names = self.remote.store.point_names().await?;
        names.retain(|name| !catalog.is_revoked(name));
        if choice.is_time() {
            names.truncate(self.reader().count_before(&names, &choice).await?);
        } else {
            names.retain(|name| choice.allows(name));
        }
        if names.is_empty() && matches!(choice, PointChoice::Named(_)) {
            return Err(self.reader().point_not_found(&choice));
        }

        // With a time, the client writes a new point first if it needs one.
        if let PointChoice::Named(name) = &choice {
            self.require_successor(name)?;
        }

        let uses_one =
            |restore: &image::TopicRestore| restore.points.iter().any(|point| names.contains(point));
        let image = self.metadata.image();
        let blocking_restore = image.unfinished_topic_restores().find(uses_one);
        if let Some(topic) = blocking_restore.and_then(|restore| image.topic_by_id(restore.topic_id)) {
            return Err(refused(format!(
                "topic {0} is being restored from a selected recovery point, so nothing was deleted; wait for that, or \
                 run: ottla backups restore {0} --cancel",
                topic.name
            )));
        }

        let (pins, _) = self.pins().await?;
        let blocking = Vec::from_iter(names.iter().flat_map(|name| pins.for_point(name)));
        if !blocking.is_empty() {
            let commands = Vec::from_iter(blocking.iter().map(|pin| format!("ottla backups unpin {pin}")));
            return Err(refused(format!(
                "pinned recovery points are selected, so nothing was deleted; first run: {}",
                listed(&commands)
            )));
        }
        Ok((names, pins))
    }
}
