//! Decides whether a bucket may receive the copy, and marks it as one.
//!
//! A copy's `owner` is that of its source under another name. So no cluster writes to the copy without a takeover, and
//! a takeover removes the mark. The name also has the id of the run, by which an earlier run notices that it must stop.
//! Otherwise one run could prune the objects that another has just copied.

use std::collections::BTreeSet;

use remote::{Owner, keys};

use super::target::{Target, read_for_update};
use crate::commands::backups::points;
use crate::operations::bucket::source::{Corruption, Source};
use crate::terminal::failure::CommandError;

/// The id of the run follows.
const NAME_PREFIX: &str = "ottla backups copy, run ";

pub(super) async fn claim(source: &Source, bucket: Source, run_id: u64) -> Result<Target, CommandError> {
    let source_owner = source.get(keys::OWNER, Owner::decode).await?.map_err(|corruption| {
        CommandError::new(
            format!("cannot copy {}: {corruption}; put it back from the store's versions", source.0),
            "",
        )
    })?;

    let (stored, condition) = read_for_update(&bucket, keys::OWNER, Owner::decode).await?;
    let refusal = match stored {
        Ok(stored) => refusal_for_owner(source, &source_owner, &bucket, &stored).await?,
        Err(Corruption { corruption: None, .. }) if content(&bucket).await?.is_empty() => None,
        Err(corruption) => Some(format!("it is not empty, and {corruption}")),
    };
    if let Some(reason) = refusal {
        let message =
            format!("cannot copy to {}: {reason}; give --to an empty prefix or directory", bucket.0);
        return Err(CommandError::new(message, ""));
    }

    let owner = Owner { name: format!("{NAME_PREFIX}{run_id:016x}"), ..source_owner };
    let target = Target { bucket, owner };
    target.put(keys::OWNER, target.owner.encode(), condition).await?;
    Ok(target)
}

/// Why a bucket with the `stored` owner is no copy of the source.
async fn refusal_for_owner(
    source: &Source,
    source_owner: &Owner,
    bucket: &Source,
    stored: &Owner,
) -> Result<Option<String>, CommandError> {
    let cluster = format!("cluster {} in generation {}", stored.cluster_id.escape_debug(), stored.generation);
    if stored == source_owner {
        return Ok(Some("it is the source, or another tool's clone of it".to_owned()));
    }
    if !stored.name.starts_with(NAME_PREFIX) {
        return Ok(Some(format!("it is the bucket of {cluster}, which has created it or taken it over")));
    }

    let is_same_cluster =
        stored.cluster_id == source_owner.cluster_id && stored.identity == source_owner.identity;
    if is_same_cluster && source_owner.generation >= stored.generation {
        return Ok(None);
    }

    // A cluster that takes the source over has a new id, but inherits points and topic ids.
    let may_be_successor = source_owner.generation > stored.generation;
    if may_be_successor && !content(source).await?.is_disjoint(&content(bucket).await?) {
        return Ok(None);
    }
    Ok(Some(format!("it is the copy of another backup, that of {cluster}")))
}

/// The names of a bucket's points, and the ids of its topics. Both are random.
async fn content(bucket: &Source) -> Result<BTreeSet<String>, CommandError> {
    let mut names = BTreeSet::from_iter(points::names(bucket).await?);
    names.extend(bucket.topic_ids().await?.iter().map(ToString::to_string));
    Ok(names)
}
