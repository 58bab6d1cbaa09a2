//! Lists, requests, pins and deletes recovery points, through Ottla's own APIs. Listing needs Describe on the cluster, and
//! the rest needs Alter.

use std::pin::pin;

use env::Env;
use model::{NodeId, TimestampMs};
use wire::list_recovery_points_response::DescribedPoint;
use wire::{ListRecoveryPointsRequest, ManageBackupRequest, Request};

use crate::client::Route;
use crate::{BackupState, Client, ClientError, NamedPoint};

/// A recovery point that was requested. The cluster remembers the request until it has written one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PointRequest {
    /// Every point whose name sorts after this text was begun after the request.
    pub after: String,
}

/// Some of a bucket's recovery points.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PointPage {
    /// The newest first.
    pub points: Vec<ListedPoint>,
    /// Whether there may be older ones.
    pub has_more: bool,
}

/// A recovery point that was completed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedPoint {
    /// Names sort by age.
    pub name: String,
    /// The pins that keep it.
    pub pins: Vec<String>,
    /// What it has, or why that cannot be read.
    pub summary: Result<PointSummary, String>,
}

/// What a recovery point has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PointSummary {
    /// It has everything that was committed before this time.
    pub time: TimestampMs,
    /// The generation of the bucket's owner that wrote it.
    pub generation: u32,
    /// How many topics it has.
    pub topic_count: u32,
    /// How many partitions they have.
    pub partition_count: u32,
    /// How many groups have offsets in it.
    pub group_count: u32,
    /// How many partitions were unavailable, so that it lacks their last records.
    pub lacking_partition_count: u32,
    /// Whether nothing that happens later changes it.
    pub is_immutable: bool,
    /// Why it is not consistent across partitions and group offsets; `None` if it is.
    pub inconsistency: Option<String>,
}

impl PointRequest {
    /// The newest point, once that was begun after the request. It may [lack partitions](BackupState::lacking_partition_count).
    pub fn point_in<'a>(&self, backup: &'a BackupState) -> Option<&'a NamedPoint> {
        backup.point.as_ref().filter(|point| point.name > self.after)
    }
}

impl<E: Env> Client<E> {
    /// The newest points whose names sort `before` a name, or the newest of all. A broker returns at most 200 at once.
    pub async fn list_recovery_points(
        &self,
        before: Option<&str>,
        limit: u16,
    ) -> Result<PointPage, ClientError> {
        let request =
            ListRecoveryPointsRequest { before: before.unwrap_or_default().to_owned(), limit: limit.into() };
        let listing = self.call_backup_coordinator("ListRecoveryPoints", &request, |response| {
            ClientError::check(subject, response.error_code, response.error_message.as_deref())
        });

        let response = listing.await?;
        Ok(PointPage {
            points: response.points.into_iter().map(listed_point).collect(),
            has_more: response.has_more,
        })
    }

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

    /// Deletes a topic whose restore is unfinished, and returns whether there was one. It never deletes a topic that clients see.
    pub async fn cancel_topic_restore(&self, topic: &str) -> Result<bool, ClientError> {
        let request = ManageBackupRequest { topics: vec![topic.to_owned()], ..request("CancelRestore") };
        Ok(!self.manage_backup(request).await?.is_empty())
    }

    async fn manage_backup(&self, request: ManageBackupRequest) -> Result<Vec<String>, ClientError> {
        let managing = self.call_backup_coordinator("ManageBackup", &request, |response| {
            ClientError::check(subject, response.error_code, response.error_message.as_deref())
        });
        Ok(managing.await?.names)
    }

    /// Repeats a request while `check` finds a retriable error.
    pub(super) async fn call_backup_coordinator<R: Request + Clone>(
        &self,
        what: &'static str,
        request: &R,
        check: impl Fn(&R::Response) -> Result<(), ClientError>,
    ) -> Result<R::Response, ClientError> {
        let mut attempts = self.attempts(what);
        loop {
            let route = self.backup_coordinator().await?.map_or(Route::Any, Route::Broker);
            let limit = self.request_limit(&attempts);
            let sending = pin!(self.call_once(route, i16::MAX, |_| request.clone(), limit));

            let sent = attempts.run(self.env(), route, sending).await;
            let error = match sent.and_then(|response| check(&response).map(|()| response)) {
                Ok(response) => return Ok(response),
                Err(error) => error,
            };
            attempts.back_off(self.env(), error).await?;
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

fn subject() -> String {
    "the backup".to_owned()
}

fn listed_point(described: DescribedPoint) -> ListedPoint {
    let summary = PointSummary {
        time: TimestampMs(described.time_ms),
        generation: described.generation as u32,
        topic_count: described.topic_count.unsigned_abs(),
        partition_count: described.partition_count.unsigned_abs(),
        group_count: described.group_count.unsigned_abs(),
        lacking_partition_count: described.lacking_partition_count.unsigned_abs(),
        is_immutable: described.is_immutable,
        inconsistency: super::backup::inconsistency(described.is_consistent, described.inconsistency),
    };
    let summary = if described.damage.is_empty() { Ok(summary) } else { Err(described.damage) };
    ListedPoint { name: described.name, pins: described.pins, summary }
}
