//! Holds the changes after which the brokers could not read the records in their bucket.

use api::{RemoteStorage, Violation};

use crate::Reason;
use crate::cluster::live::configuration::running_spec;
use crate::cluster::live::pods;
use crate::cluster::live::remote::{feature_level, used_location};
use crate::cluster::{Facts, Problem};

/// The tags of the releases without tiered storage begin like this.
const OLD_TAGS: [&str; 2] = ["0.1.", "0.2."];
/// The same for the releases with tiered storage, but without immutable recovery points.
const MUTABLE_TAGS: [&str; 1] = ["0.3."];

/// A directory is valid only under `ottla up`.
pub(super) fn violation(facts: &Facts) -> Option<Violation> {
    facts.cluster.spec.remote_storage.as_ref()?.directory()?;
    let message =
        "pods share no directory, so file: works only under 'ottla up': use s3://, gs:// or azure://";
    Some(Violation { path: "spec.remoteStorage.url".to_owned(), message: message.to_owned() })
}

/// Why no pod may get the spec.
pub(super) fn stranding(facts: &Facts) -> Option<Problem> {
    let level = feature_level(facts).filter(|level| *level > 0)?;
    let disable = format!(
        "first disable tiered storage on every topic and set {}: 0 in spec.features",
        RemoteStorage::FEATURE
    );
    let message = match &facts.cluster.spec.remote_storage {
        None => format!(
            "spec.remoteStorage is missing, but tiered storage is enabled: restore the field, or {disable}"
        ),
        Some(_) if is_old_release(facts, &OLD_TAGS) => format!(
            "spec.image: {} cannot read the records in the bucket: restore the previous image, or {disable}, and \
             remove spec.remoteStorage",
            facts.image()
        ),
        Some(_) if level >= RemoteStorage::IMMUTABLE_LEVEL && is_old_release(facts, &MUTABLE_TAGS) => {
            format!(
                "spec.image: {} does not support level {level} of {}: restore the previous image, or remove \
             spec.remoteStorage.backup under that image, and {disable}",
                facts.image(),
                RemoteStorage::FEATURE
            )
        }
        Some(storage) => {
            let used = used_location(facts)?;
            let reason =
                storage.unconfirmed_move(&used).or_else(|| still_uploading(facts, storage, &used))?;
            format!("spec.remoteStorage: {reason}")
        }
    };
    Some(Problem::stalled(Reason::RemoteStorageInUse, format!("{message}; no pod is restarted meanwhile")))
}

/// In a rolling restart, leaders would upload to both buckets.
fn still_uploading(facts: &Facts, desired: &RemoteStorage, used: &str) -> Option<String> {
    let bucket = |it: &RemoteStorage| RemoteStorage { endpoint: None, ..it.clone() }.location();
    let (id, _) = pods::all(facts).find(|(id, _)| {
        let running = running_spec(facts, &id.name).and_then(|spec| spec.remote);
        running.is_some_and(|it| it.storage.location() == used && bucket(&it.storage) != bucket(desired))
    })?;
    Some(format!(
        "pod {} still uploads to {used}, so the copy may be incomplete: restore the previous value and set \
         spec.state to Stopped, then copy the objects and change the value",
        id.name
    ))
}

/// Whether the image is an older release from the repository of the running one. Of any other image that is known only
/// when the first pod does not start.
fn is_old_release(facts: &Facts, old_tags: &[&str]) -> bool {
    let release = |image: &str| {
        let (repository, tag) = image.split('@').next()?.rsplit_once(':')?;
        let is_old = old_tags.iter().any(|old| tag.trim_start_matches('v').starts_with(old));
        Some((repository.to_owned(), is_old))
    };
    let Some((repository, true)) = release(&facts.image()) else { return false };
    facts.status.image.as_deref().and_then(release) == Some((repository, false))
}
