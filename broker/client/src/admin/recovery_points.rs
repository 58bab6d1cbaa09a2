//! Requests, pins and deletes recovery points, through Ottla's own API ManageBackup. It needs Alter on the cluster.

use std::pin::pin;

use env::Env;
use model::NodeId;
use wire::ManageBackupRequest;

use crate::client::Route;
use crate::{BackupState, Client, ClientError, NamedPoint};

/// A recovery point that was requested. The cluster remembers the request until it has written one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PointRequest {
    /// Every point whose name sorts after this text was begun after the request.
    pub after: String,
}

impl PointRequest {
    /// The newest point, once that was begun after the request. It may [lack partitions](BackupState::lacking_partition_count).
    pub fn point_in<'a>(&self, backup: &'a BackupState) -> Option<&'a NamedPoint> {
        backup.point.as_ref().filter(|point| point.name > self.after)
    }
}

impl<E: Env> Client<E> {
    /// Makes the cluster begin a recovery point now. It does not wait for the point.
    pub async fn request_recovery_point(&self) -> Result<PointRequest, ClientError> {
        let after = self.manage_backup(request("Create")).await?.concat();
        Ok(PointRequest { after })
    }

    /// Keeps a point until `pin` is removed, and returns the point's name. `point` is a name, a time or `latest`.
    pub async fn pin_recovery_point(&self, point: &str, pin: &str) -> Result<String, ClientError> {
        let request = ManageBackupRequest { point: point.to_owned(), pin: pin.to_owned(), ..request("Pin") };
        Ok(self.manage_backup(request).await?.concat())
    }

    /// Removes a pin, and returns the name of its point; `None` if there was no such pin.
    pub async fn unpin_recovery_point(&self, pin: &str) -> Result<Option<String>, ClientError> {
        let request = ManageBackupRequest { pin: pin.to_owned(), ..request("Unpin") };
        Ok(self.manage_backup(request).await?.pop())
    }

    /// The names of the points that [`Client::delete_recovery_points`] would delete, or its refusal.
    pub async fn deletable_recovery_points(&self, selection: &str) -> Result<Vec<String>, ClientError> {
        self.manage_backup(ManageBackupRequest { point: selection.to_owned(), ..request("CheckDelete") })
            .await
    }

    /// Deletes the point with a name, or all points before a time, and returns their names. It deletes none if one of them
    /// is pinned, or is the newest point of a running backup. The objects that only they name are deleted soon afterwards.
    pub async fn delete_recovery_points(&self, selection: &str) -> Result<Vec<String>, ClientError> {
        self.manage_backup(ManageBackupRequest { point: selection.to_owned(), ..request("Delete") }).await
    }

    /// Lets retention delete the restored records of these topics, or without topics of all. Returns those that were held.
    pub async fn release_retention(&self, topics: &[String]) -> Result<Vec<String>, ClientError> {
        self.manage_backup(ManageBackupRequest { topics: topics.to_vec(), ..request("ReleaseRetention") })
            .await
    }

    async fn manage_backup(&self, request: ManageBackupRequest) -> Result<Vec<String>, ClientError> {
        let mut attempts = self.attempts("ManageBackup");
        loop {
            let route = self.backup_coordinator().await?.map_or(Route::Any, Route::Broker);
            let limit = self.request_limit(&attempts);
            let sending = pin!(self.call_once(route, i16::MAX, |_| request.clone(), limit));

            let result = attempts.run(self.env(), route, sending).await.and_then(|response| {
                let subject = || "the backup".to_owned();
                ClientError::check(subject, response.error_code, response.error_message.as_deref())?;
                Ok(response.names)
            });
            match result {
                Ok(names) => return Ok(names),
                Err(error) => attempts.back_off(self.env(), error).await?,
            }
        }
    }

    /// The unfenced broker with the lowest id, which writes and deletes the points.
    async fn backup_coordinator(&self) -> Result<Option<NodeId>, ClientError> {
        let brokers = self.describe_cluster().await?.brokers;
        Ok(brokers.iter().filter(|(_, is_fenced)| !is_fenced).map(|(broker, _)| broker.id).min())
    }
}

fn request(action: &str) -> ManageBackupRequest {
    ManageBackupRequest { action: action.to_owned(), ..Default::default() }
}
