//! Reads the recovery points of a bucket, while a cluster may add and delete them.

use clap::Args;
use remote::{
    Pins, PointChoice, PointContent, PointCut, PointItem, PointTopic, RecoveryPoint, RemoteError, keys,
};
use restore::Reader;

use super::naming::parse_choice;
use crate::operations::bucket::source::{Checked, Corruption, Source, SourceArgs};
use crate::terminal::failure::CommandError;
use crate::terminal::output::OutputArgs;
use crate::terminal::time::format_time;

/// The options of a command about one point.
#[derive(Debug, Args)]
pub(super) struct PointArgs {
    #[command(flatten)]
    pub(super) source: SourceArgs,
    #[command(flatten)]
    pub(super) output: OutputArgs,
    /// A point's name, pin or time as 'ottla backups list' shows it, or a time such as 2027-01-31T12:00:00Z for the newest point before it
    #[arg(default_value = "latest", value_parser = parse_choice)]
    pub(super) point: PointChoice,
}

/// A complete point's name and description.
pub(super) type Stored = (String, Result<RecoveryPoint, Corruption>);

/// The oldest first, including unfinished ones and some that are gone.
pub(super) async fn names(source: &Source) -> Result<Vec<String>, CommandError> {
    Reader::without_retries(source).point_names().await.map_err(failed)
}

/// Whether a complete point is consistent, and where an exact restore of it ends.
pub(super) async fn cut(source: &Source, name: &str) -> Result<PointCut, CommandError> {
    Reader::without_retries(source).cut(name).await.map_err(failed)
}

fn failed(error: RemoteError) -> CommandError {
    CommandError::new(error.message, "ottla remote verify --help")
}

/// `None` if the point is unfinished or being deleted.
pub(super) async fn read(source: &Source, name: &str) -> Result<Option<Stored>, CommandError> {
    Ok(match source.get(&keys::point_complete(name), |bytes| RecoveryPoint::decode(name, bytes)).await? {
        Err(Corruption { corruption: None, .. }) => None,
        found => Some((name.to_owned(), found)),
    })
}

/// The name of the newest complete point, even if that is corrupt.
pub(super) async fn newest_name(source: &Source) -> Result<Option<String>, CommandError> {
    for name in names(source).await?.into_iter().rev() {
        if read(source, &name).await?.is_some() {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

/// The point that a restore would choose.
pub(super) async fn choose(source: &Source, choice: &PointChoice) -> Result<Stored, CommandError> {
    let choice = &match choice {
        PointChoice::Pinned(_) => pins(source)
            .await?
            .map_err(|corruption| CommandError::new(corruption.to_string(), ""))?
            .resolve(choice),
        _ => choice.clone(),
    };

    // A new point may replace all those of the first listing.
    for _ in 0..2 {
        let stored = match Reader::without_retries(source).find(choice).await.map_err(failed)? {
            Some((name, Ok(point))) => Some((name, Ok(point))),
            // The commands report damage with its key.
            Some((name, Err(_))) => read(source, &name).await?,
            None => None,
        };
        if let Some(stored) = stored {
            return Ok(stored);
        }
    }
    Err(not_found(source, choice))
}

pub(super) fn not_found(source: &Source, choice: &PointChoice) -> CommandError {
    let advice = match choice {
        PointChoice::Latest => "check the URL and its prefix, and the cluster's 'ottla backups status'",
        _ => "'ottla backups list' shows those that it has",
    };
    CommandError::new(format!("{} has no {choice}; {advice}", source.0), "")
}

/// The items in the intact parts of a section. The other parts are added to `corruption`.
pub(super) async fn items<T: PointItem>(
    source: &Source,
    point: &RecoveryPoint,
    corruption: &mut Vec<Corruption>,
) -> Result<Vec<T>, CommandError> {
    let mut items = Vec::new();
    for index in 0..point.part_count(T::SECTION) {
        let key = keys::point_part(&point.name, T::SECTION, index);
        match source.get(&key, |bytes| point.decode_part::<T>(index, bytes)).await? {
            Ok(more) => items.extend(more),
            Err(found) => corruption.push(found),
        }
    }
    Ok(items)
}

/// What is missing from a point that has expired meanwhile is no damage.
pub(super) async fn require_kept(source: &Source, name: &str) -> Result<(), CommandError> {
    let expired = || {
        CommandError::new(format!("recovery point {name} expired while it was read; choose a newer one"), "")
    };
    read(source, name).await?.map(drop).ok_or_else(expired)
}

/// A bucket without the object has no pins.
pub(super) async fn pins(source: &Source) -> Checked<Pins> {
    Ok(match source.get(keys::PINS, Pins::decode).await? {
        Err(Corruption { corruption: None, .. }) => Ok(Pins::default()),
        read => read,
    })
}

/// Each partition that was unavailable at a point, with a sentence about what the point has of it.
pub(super) fn lacks(point: &RecoveryPoint, topics: &[PointTopic]) -> Vec<(String, String)> {
    let mut lacks = Vec::new();
    for topic in topics {
        for (index, partition) in topic.partitions.iter().enumerate() {
            let content = match &partition.content {
                PointContent::Stale(_, time) if time.0 < 0 => {
                    format!("the point ends at offset {}", partition.end)
                }
                PointContent::Stale(_, time) => {
                    format!("the point may lack its records after {}", format_time(*time))
                }
                PointContent::Absent => "a restore takes whatever the bucket has of it then".to_owned(),
                PointContent::Saved(_) | PointContent::LowerBound => continue,
            };
            lacks.push((
                format!("{}-{index}", topic.name),
                format!("it was unavailable, behind or in a long transaction, so {content}"),
            ));
        }
    }

    for index in point.details.iter().flat_map(|details| &details.lacking_offsets_partitions) {
        let sentence = "it was unavailable, so its groups have the offsets of an earlier point, or none";
        lacks.push((format!("__consumer_offsets-{index}"), sentence.to_owned()));
    }
    lacks
}
