//! ListRecoveryPoints, for clients without credentials for the bucket. It names no topics.

use env::Env;
use futures::{StreamExt, TryStreamExt};
use remote::{Pins, PointDetails};
use wire::list_recovery_points_response::DescribedPoint;
use wire::{ListRecoveryPointsRequest, ListRecoveryPointsResponse};

use super::Backup;
use super::status::shortened;
use crate::remote::RemoteError;

const PAGE_POINT_COUNT_MAX: i32 = 200;
const CONCURRENT_POINTS: usize = 8;

impl<E: Env> Backup<E> {
    pub(crate) async fn describe_points(
        &self,
        request: &ListRecoveryPointsRequest,
    ) -> Result<ListRecoveryPointsResponse, RemoteError> {
        let mut names = self.remote.store.point_names().await?;
        names.retain(|name| request.before.is_empty() || *name < request.before);
        let pins = match self.remote.store.read_pins().await {
            Err(error) if error.is_corruption() => self.copied_pins(),
            read => read?.0,
        };

        let mut reads = futures::stream::iter(names.into_iter().rev())
            .map(|name| self.describe_point(name, &pins))
            .buffered(CONCURRENT_POINTS)
            .boxed();

        let limit = request.limit.clamp(1, PAGE_POINT_COUNT_MAX) as usize;
        let mut points = Vec::new();
        while points.len() <= limit
            && let Some(point) = reads.try_next().await?
        {
            points.extend(point);
        }

        let has_more = points.len() > limit;
        points.truncate(limit);
        Ok(ListRecoveryPointsResponse { points, has_more, ..Default::default() })
    }

    /// `None` if the point is unfinished or being deleted.
    async fn describe_point(&self, name: String, pins: &Pins) -> Result<Option<DescribedPoint>, RemoteError> {
        let pins = pins.for_point(&name).map(str::to_owned).collect();
        let point = match self.remote.store.read_point(&name).await {
            Err(error) if error.is_corruption() => {
                return Ok(Some(DescribedPoint {
                    name,
                    pins,
                    damage: shortened(&error.message),
                    ..Default::default()
                }));
            }
            read => read?,
        };

        let Some(point) = point else { return Ok(None) };
        let inconsistency = self.reader().cut(&name).await?.inconsistency;
        Ok(Some(DescribedPoint {
            is_consistent: inconsistency.is_none(),
            inconsistency: inconsistency.unwrap_or_default(),
            name,
            pins,
            damage: String::new(),
            time_ms: point.time.0,
            generation: point.generation.into(),
            topic_count: point.topic_count as i32,
            partition_count: point.partition_count as i32,
            group_count: point.group_count as i32,
            lacking_partition_count: point.details.as_ref().map_or(0, PointDetails::lacking_count) as i32,
            is_immutable: point.is_immutable(),
        }))
    }
}
