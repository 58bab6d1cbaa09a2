//! Verifies the pinned points in turn. No leader can repair one, so its damage is shown until it is put right or unpinned.

use std::collections::BTreeMap;

use env::Env;
use image::BackupKey;
use remote::keys;

use super::{Finding, PARTITION_PAUSE, Scope};
use crate::backup::Backup;
use crate::remote::RemoteError;

impl<E: Env> Backup<E> {
    /// A point that is still pinned, and has failed its verification.
    pub(in crate::backup) fn corrupt_pin(&self) -> Option<(String, Finding)> {
        let stored: String = self.value(BackupKey::DamagedPin)?;
        let (point, finding) = stored.split_once(' ')?;
        if !self.copied_pins().keeps(point) {
            return None;
        }
        Some((point.to_owned(), finding.parse().ok()?))
    }

    /// Checks the corrupt point again, or else the one whose turn it is. Returns the new [`BackupKey::DamagedPin`].
    pub(super) async fn verify_pinned(&self) -> Result<String, RemoteError> {
        let (point, known) = match (self.corrupt_pin(), self.next_pinned_point()) {
            (Some((point, finding)), _) => (point, Some(finding)),
            (None, Some(point)) => (point, None),
            (None, None) => return Ok(String::new()),
        };

        let finding = match self.first_finding(&point, known.as_ref()).await {
            Ok(None) => return Ok(String::new()),
            Ok(Some(finding)) => finding,
            Err(error) => Finding::in_part(error)?,
        };

        // Another owner of the bucket may have unpinned and deleted the point. Reading the pins updates their copy.
        if known.is_none() {
            let _catalog = self.catalog.lock().await;
            if let Err(problem) = self.pins().await {
                tracing::debug!(error = problem.detail, "failed to read the pins; using their copy");
            }
        }
        if known.is_none() && self.copied_pins().keeps(&point) {
            tracing::error!(
                point,
                error = finding.problem.detail,
                "a pinned recovery point has failed its verification"
            );
        }
        Ok(format!("{point} {finding}"))
    }

    fn next_pinned_point(&self) -> Option<String> {
        let image = self.metadata.image();
        let partition_count = image
            .topics
            .by_name
            .keys()
            .filter_map(|name| image.topic(name))
            .map(|it| it.partitions.len())
            .sum();
        let round =
            self.value::<usize>(BackupKey::VerificationCount).unwrap_or(0) / self.turn_count(partition_count);

        let pins = self.copied_pins();
        let (_, point) = pins.iter().nth(round.checked_rem(pins.iter().count())?)?;
        Some(point.to_owned())
    }

    async fn first_finding(
        &self,
        name: &str,
        known: Option<&Finding>,
    ) -> Result<Option<Finding>, RemoteError> {
        let point = self.attempt(|| self.remote.store.read_point(name)).await?;
        let point = point.ok_or_else(|| RemoteError::missing(&keys::point_complete(name)))?;
        self.reader().check_other_parts(&point).await?;

        let scope = Scope {
            verified: Some(point.name.clone()),
            corrupt: BTreeMap::from_iter(known.and_then(|finding| finding.location)),
            ..self.scope(&point)
        };
        let topics = self.reader().topics(&point).await?;
        for (position, (topic, index)) in super::partitions_in(&topics).into_iter().enumerate() {
            let Some(samples) = scope.samples(position, topic, index, || self.node.env.random_u64()) else {
                continue;
            };
            if let Some(finding) = self.verify_partition(topic, index, &samples).await? {
                return Ok(Some(finding));
            }
            self.node.env.sleep(PARTITION_PAUSE).await;
        }
        Ok(None)
    }
}
