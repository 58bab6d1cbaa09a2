//! Reads and chooses recovery points, while their cluster may add and delete them.

use remote::{
    GroupOffset, Pins, PointChoice, PointItem, PointTopic, RecoveryPoint, RemoteError, SavedRecord, Section,
    is_point_name, keys,
};

use crate::{Problem, Reader, reasons};

impl Reader<'_> {
    /// From the oldest, including unfinished ones.
    pub async fn point_names(self) -> Result<Vec<String>, RemoteError> {
        let mut names = self.folders(keys::POINTS).await?;
        names.retain(|name| is_point_name(name));
        names.sort();
        names.dedup();
        Ok(names)
    }

    /// `None` unless it is complete.
    pub async fn point(self, name: &str) -> Result<Option<RecoveryPoint>, RemoteError> {
        self.optional(&keys::point_complete(name), None, |bytes| RecoveryPoint::decode(name, bytes)).await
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

    /// A corrupt point is an error, and never silently replaced by an older one.
    pub async fn choose(self, choice: &PointChoice) -> Result<RecoveryPoint, Problem> {
        let mut choice = choice.clone();
        if let PointChoice::Pinned(_) = choice {
            let pins = self.optional(keys::PINS, None, |bytes| Pins::decode(bytes)).await?;
            choice = pins.unwrap_or_default().resolve(&choice);
        }

        let names = self.point_names().await?;
        self.newest_complete(&names, &choice).await?.ok_or_else(|| self.point_not_found(&choice))
    }

    /// The newest complete point that a choice allows. `names` are in order. A corrupt one is an error, and is never skipped.
    pub async fn newest_complete(
        self,
        names: &[String],
        choice: &PointChoice,
    ) -> Result<Option<RecoveryPoint>, RemoteError> {
        for name in names.iter().rev() {
            if choice.allows(name)
                && let Some(point) = self.point(name).await?
                && !choice.is_too_early_for(&point)
            {
                return Ok(Some(point));
            }
        }
        Ok(None)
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
        match self.newest_complete(&names, &PointChoice::Latest).await {
            Ok(newest) => Ok(newest.map_or(0, |newest| newest.generation)),
            Err(error) if error.is_corruption() => self.owner_generation().await,
            Err(error) => Err(error),
        }
    }
}
