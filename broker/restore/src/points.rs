//! Finds and reads recovery points, while their cluster may add and delete them.

use std::collections::BTreeSet;

use remote::{
    GroupOffset, Pins, PointChoice, PointCut, PointIndex, PointItem, PointTopic, RecoveryPoint, RemoteError,
    RemoteErrorKind, SavedRecord, Section, decode_items, is_point_name, keys,
};

use crate::{Problem, Reader, reasons};

impl Reader<'_> {
    /// The names under which the bucket may have points, from the oldest. Some are unfinished, being deleted or gone.
    pub async fn point_names(self) -> Result<Vec<String>, RemoteError> {
        let mut names = self.recorded_point_names().await?;
        names.extend(self.listed_point_names().await?);
        Ok(names.into_iter().collect())
    }

    /// The points that the listing has, without those that are known to be gone.
    pub async fn listed_point_names(self) -> Result<Vec<String>, RemoteError> {
        let mut names = self.folders(keys::POINTS).await?;
        names.retain(|name| is_point_name(name) && !self.store.is_emptied_point(name));
        Ok(names)
    }

    /// The points that the index and the pins have. The coordinator replaces those objects if they are corrupt.
    pub async fn recorded_point_names(self) -> Result<BTreeSet<String>, RemoteError> {
        mistakes::inject!(PointsComeFromTheListingAlone => return Ok(BTreeSet::new()));
        let index = self.optional(keys::POINT_INDEX, None, |bytes| PointIndex::decode(bytes)).await;
        let mut names = unless_corrupt(index)?.unwrap_or_default().0;

        let pins = self.optional(keys::PINS, None, |bytes| Pins::decode(bytes)).await;
        let pins = unless_corrupt(pins)?.unwrap_or_default();
        names.extend(pins.iter().map(|(_, point)| point.to_owned()));
        Ok(names)
    }

    /// `None` unless it is complete.
    pub async fn point(self, name: &str) -> Result<Option<RecoveryPoint>, RemoteError> {
        self.optional(&keys::point_complete(name), None, |bytes| RecoveryPoint::decode(name, bytes)).await
    }

    /// Whether a complete point is consistent, and where an exact restore of it ends. Its records do not depend on that
    /// object, so damage only makes the point inconsistent.
    pub async fn cut(self, name: &str) -> Result<PointCut, RemoteError> {
        match self.optional(&keys::point_cut(name), None, |bytes| PointCut::decode(name, bytes)).await {
            Ok(cut) => Ok(cut.unwrap_or_else(|| PointCut::inconsistent(PointCut::UNRECORDED))),
            Err(error) if error.kind == RemoteErrorKind::Missing => {
                Ok(PointCut::inconsistent(format!("the object {} is corrupt", keys::point_cut(name))))
            }
            Err(error) => Err(error),
        }
    }

    /// The topics in the parts that a point without `complete` still has.
    pub async fn remaining_topics(self, name: &str) -> Result<Vec<PointTopic>, RemoteError> {
        let mut topics = Vec::new();
        for index in 0.. {
            let key = keys::point_part(name, Section::Topics, index);
            let part = self.optional(&key, None, |bytes| decode_items::<PointTopic>(bytes)).await;
            let Some(part) = unless_corrupt(part)? else { break };
            topics.extend(part);
        }
        Ok(topics)
    }

    /// One part of the section of `T`.
    pub async fn part<T: PointItem>(
        self,
        point: &RecoveryPoint,
        index: usize,
    ) -> Result<Vec<T>, RemoteError> {
        let key = keys::point_part(&point.name, T::SECTION, index);
        self.required(&key, None, |bytes| point.decode_part(index, bytes)).await
    }

    /// The selected items of a section. Of the others, only one part is in memory at a time.
    pub async fn items<T: PointItem>(
        self,
        point: &RecoveryPoint,
        selects: impl Fn(&T) -> bool,
    ) -> Result<Vec<T>, RemoteError> {
        let mut items = Vec::new();
        for index in 0..point.part_count(T::SECTION) {
            let part = self.part::<T>(point, index).await?;
            items.extend(part.into_iter().filter(&selects));
        }
        Ok(items)
    }

    /// A point's topics, by name.
    pub async fn topics(self, point: &RecoveryPoint) -> Result<Vec<PointTopic>, RemoteError> {
        let mut topics = self.items::<PointTopic>(point, |_| true).await?;
        topics.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(topics)
    }

    /// Checks that a point's metadata and group offsets can be read.
    pub async fn check_other_parts(self, point: &RecoveryPoint) -> Result<(), RemoteError> {
        for index in 0..point.part_count(Section::Metadata) {
            self.part::<SavedRecord>(point, index).await?;
        }
        for index in 0..point.part_count(Section::Offsets) {
            self.part::<GroupOffset>(point, index).await?;
        }
        Ok(())
    }

    /// The problem if a choice allows no point.
    pub fn point_not_found(self, choice: &PointChoice) -> Problem {
        let detail = format!(
            "{} has no {choice}; check the URL, and the points with `ottla backups list`",
            self.url()
        );
        Problem::new(reasons::NOT_FOUND, detail)
    }

    /// Whether the cluster that wrote a point has been replaced by one that has written points too.
    pub async fn is_superseded(self, point: &RecoveryPoint) -> Result<bool, RemoteError> {
        Ok(self.newest_points_generation().await? > point.generation)
    }

    /// The generation of the bucket's last owner, even if the object `owner` is lost.
    pub async fn generation(self) -> Result<u32, RemoteError> {
        Ok(self.owner_generation().await?.max(self.newest_points_generation().await?))
    }

    /// A corrupt point counts as the owner's.
    async fn newest_points_generation(self) -> Result<u32, RemoteError> {
        let names = self.point_names().await?;
        match self.newest_complete(&names).await {
            Ok(newest) => Ok(newest.map_or(0, |newest| newest.generation)),
            Err(error) if error.is_corruption() => self.owner_generation().await,
            Err(error) => Err(error),
        }
    }
}

/// Treats a corrupt object like a missing one.
pub(crate) fn unless_corrupt<T>(read: Result<Option<T>, RemoteError>) -> Result<Option<T>, RemoteError> {
    match read {
        Err(error) if error.kind == RemoteErrorKind::Missing => Ok(None),
        read => read,
    }
}
