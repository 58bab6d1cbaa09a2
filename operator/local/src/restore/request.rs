//! What to restore: the command line's options over `spec.restore`, and both over what the data directory has recorded.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use api::{BucketCredentials, BucketCredentialsType, BucketProxy, RemoteStorage, Restore};
use serde::{Deserialize, Serialize};

use crate::UpError;
use crate::data_dir::{BUCKETS_DIR, DataDir, State};
use crate::resources::{Input, Resources};

const BARE_NAME: &str = "restored";
pub(super) const BARE_MANIFEST: &str = "apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: restored}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}]
  listeners: [{name: internal, port: 9092, type: internal}]
";

/// The options of `--restore`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RestoreOptions {
    /// Replaces the manifest's bucket.
    pub bucket: Option<RestoreBucket>,
    /// The fields that are set replace those of `spec.restore`.
    pub spec: Restore,
    /// `--until` as it was typed. A relative time such as `-1h` keeps the meaning that it had at the first start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until_text: Option<String>,
    /// Replaces a lower `spec.remoteStorage.takeoverGeneration`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub takeover_generation: Option<u32>,
}

/// A bucket on the command line, with the fields of `spec.remoteStorage`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RestoreBucket {
    /// Its URL.
    pub url: String,
    /// The address of a compatible store.
    pub endpoint: Option<String>,
    /// The region of an S3 bucket.
    pub region: Option<String>,
    /// The storage account of an Azure container.
    pub account: Option<String>,
    /// The URL of a proxy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proxy: Option<String>,
    /// The KMS key of new objects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kms_key: Option<String>,
}

/// What the data directory keeps of the restore that created it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Restored {
    options: RestoreOptions,
    /// Whether `--restore` has requested it. The manifest's `ifBackupExists` then has no effect.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_explicit: bool,
    /// The last `spec.restore`.
    declared: Restore,
    /// The location of the manifest's bucket. That of `options` replaces it until it changes.
    declared_location: Option<String>,
    /// The recovery point, once it can no longer be changed.
    pub(crate) point: Option<String>,
    /// Whether an earlier start has taken the bucket over.
    has_taken_over: bool,
    /// Whether the restore is complete, and the manifest's users own their accounts again.
    pub(crate) is_applied: bool,
    /// `spec.config` at the last start after the restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) config: Option<BTreeMap<String, String>>,
}

/// The cluster of a restore without a manifest, if one is requested or `data_dir` has one.
pub fn bare_restore(is_requested: bool, data_dir: Option<&Path>) -> Option<Input> {
    let state = data_dir.and_then(|dir| DataDir::peek(dir).ok()?).filter(|state| state.cluster == BARE_NAME);
    let is_recorded = state.and_then(|state| state.restore).is_some_and(|it| it.declared_location.is_none());
    (is_requested || is_recorded).then_some(Input::Text { name: "built-in manifest", text: BARE_MANIFEST })
}

/// Completes the spec of each cluster that is or was restored. Writes nothing.
pub(crate) fn resolve_all(
    clusters: &mut [Resources],
    paths: &[PathBuf],
    options: Option<&RestoreOptions>,
) -> Result<(), UpError> {
    let is_alone = clusters.len() == 1;
    let is_meant = |it: &Resources| is_alone || it.cluster.spec.remote_storage.is_some();
    let count = clusters.iter().filter(|it| is_meant(it)).count();
    if options.is_some() && count != 1 {
        let message = format!(
            "--restore needs one cluster with a bucket, and the manifest has {count}: set spec.restore on those to restore"
        );
        return Err(UpError::other(message, ""));
    }

    for (resources, path) in clusters.iter_mut().zip(paths) {
        let options = options.filter(|_| is_meant(resources));
        let state = DataDir::peek(path)?;
        let recorded = state.as_ref().and_then(|state| state.restore.clone());
        if options.is_none() && state.as_ref().is_some_and(State::has_started_empty) {
            resources.cluster.spec.restore.take_if(|restore| restore.if_backup_exists);
        }
        if options.is_some() || recorded.is_some() || resources.cluster.spec.restore.is_some() {
            state.map_or(Ok(()), |state| state.check_restorable(path))?;
            resources.restore = Some(resolve(resources, path, options, recorded.unwrap_or_default())?);
        }
    }
    Ok(())
}

fn overlaid(top: &Restore, base: &Restore) -> Restore {
    let list = |select: fn(&Restore) -> &Vec<String>| {
        select(if select(top).is_empty() { base } else { top }).clone()
    };

    // A time replaces a point, and a point replaces a time.
    let mut base = base.clone();
    if top.until.is_some() {
        base.point = None;
        base.exact = false;
    } else if top.point.is_some() || top.exact {
        base.until = None;
    }

    Restore {
        point: top.point.clone().or(base.point),
        until: top.until.clone().or(base.until),
        exact: top.exact || base.exact,
        if_backup_exists: base.if_backup_exists,
        take_over: top.take_over || base.take_over,
        topics: list(|it| &it.topics),
        exclude_topics: list(|it| &it.exclude_topics),
    }
}

pub(super) fn resolve(
    resources: &mut Resources,
    path: &Path,
    options: Option<&RestoreOptions>,
    recorded: Restored,
) -> Result<Restored, UpError> {
    let spec = &mut resources.cluster.spec;
    let mut next = recorded.clone();
    next.has_taken_over |= recorded.point.is_some() && recorded.spec().takes_over();
    next.is_explicit |= options.is_some() && recorded.point.is_none();
    next.declare(spec.restore.as_deref());
    next.declared_location = spec.remote_storage.as_ref().map(|storage| storage.location());
    if next.declared_location != recorded.declared_location {
        next.options.bucket = None;
    }
    if let Some(options) = options {
        next.request(options.clone());
    }

    let declared = spec.remote_storage.take().map(|storage| *storage);
    let storage_of = |it: &Restored| {
        it.options.bucket.as_ref().map(|bucket| bucket.over(declared.as_ref())).or(declared.clone())
    };
    let Some(mut storage) = storage_of(&next) else {
        return if next.is_applied {
            Ok(next)
        } else {
            Err(UpError::other(
                "a restore needs a bucket: name it after --restore, or in the manifest's spec.remoteStorage",
                "ottla up --help",
            ))
        };
    };

    if let Some(point) = &recorded.point {
        let is_moved = next.options.bucket.is_some()
            && storage_of(&recorded).map(|it| it.location()) != Some(storage.location());
        if is_moved || !recorded.selects_like(&next) {
            let message = format!(
                "{} has the restore of recovery point {point}, whose bucket, point, --until, --exact and topics cannot be changed any more: name another --data-dir",
                path.display()
            );
            return Err(UpError::other(message, ""));
        }

        let is_partial = |spec: &Restore| !(spec.topics.is_empty() && spec.exclude_topics.is_empty());
        let is_unconfirmed = !options.is_some_and(|options| is_partial(&options.spec));
        if next.is_taking_over() && is_partial(&recorded.options.spec) && is_unconfirmed {
            let message = format!(
                "{} is a drill of only some topics, so a takeover would end the backup of the others: name another \
                 --data-dir to restore all, or repeat the drill's --topic and --exclude-topic",
                path.display()
            );
            return Err(UpError::other(message, ""));
        }
    }

    storage.takeover_generation = storage.takeover_generation.max(next.options.takeover_generation);
    spec.remote_storage = Some(Box::new(storage.clone()));
    spec.restore = Some(Box::new(next.spec()));

    if let Some(violation) = resources.cluster.violations().first() {
        return Err(UpError::other(
            format!("--restore sets an invalid {}: {}", violation.path, violation.message),
            "ottla up --help",
        ));
    }

    match storage.directory() {
        Some(dir) if next.may_start_empty() => check_mounted(dir)?,
        Some(dir) if next.point.is_none() => check_directory(dir, path)?,
        _ => {}
    }
    Ok(next)
}

/// A missing directory may be on a volume that is not mounted, so it does not count as a bucket without a backup.
fn check_mounted(dir: &str) -> Result<(), UpError> {
    let path = Path::new(dir);
    if path.is_relative() || path.is_dir() {
        return Ok(());
    }
    let message = format!(
        "cannot tell whether {dir} has a backup, because there is no such directory: mount it, or create it to start empty"
    );
    Err(UpError::other(message, format!("mkdir -p {}", crate::shell::path(&path))))
}

/// A wrong directory is named before a data directory is created.
fn check_directory(name: &str, data_dir: &Path) -> Result<(), UpError> {
    let dir = data_dir.join(BUCKETS_DIR).join(name);
    let advice = match dir.join("points").try_exists() {
        Ok(true) => return Ok(()),
        Err(error) => error.to_string(),
        Ok(false) if Path::new(name).is_relative() => format!(
            "file:{name} is inside each data directory, so name the original's with --restore DATA-DIR/{BUCKETS_DIR}/{name}"
        ),
        Ok(false) => {
            "name the bucket of a cluster with spec.remoteStorage.backup, which has the folder points"
                .to_owned()
        }
    };
    Err(UpError::other(format!("found no recovery point in {}: {advice}", dir.display()), ""))
}

impl Restored {
    pub(crate) fn is_drill(&self) -> bool {
        !self.has_taken_over && !self.spec().takes_over()
    }

    /// Whether this is the first start that asks for a takeover.
    pub(super) fn is_taking_over(&self) -> bool {
        !self.has_taken_over && self.spec().take_over
    }

    /// Whether the cluster starts empty if the bucket has no backup.
    pub(crate) fn may_start_empty(&self) -> bool {
        self.point.is_none() && self.declared.if_backup_exists
    }

    /// Takes the manifest's `spec.restore`.
    fn declare(&mut self, restore: Option<&Restore>) {
        match restore {
            // Such a manifest is meant for the next disaster, and so it ends no drill either.
            Some(restore) if restore.if_backup_exists && self.point.is_some() => {
                self.declared.take_over |= restore.take_over;
            }
            Some(restore) => self.declared = restore.clone(),
            None => {}
        }
        if self.is_explicit {
            self.declared.if_backup_exists = false;
        }
    }

    /// Takes the options of this start. Once the point is chosen, those that are left out keep their values.
    fn request(&mut self, mut options: RestoreOptions) {
        let recorded = std::mem::take(&mut self.options);
        options.bucket = options.bucket.or(recorded.bucket);
        if options.until_text.is_some() && options.until_text == recorded.until_text {
            options.spec.until.clone_from(&recorded.spec.until);
        }

        if self.point.is_some() {
            options.spec = overlaid(&options.spec, &recorded.spec);
            options.until_text = options.until_text.or(recorded.until_text);
            options.takeover_generation = options.takeover_generation.or(recorded.takeover_generation);
        }
        self.options = options;
    }

    fn spec(&self) -> Restore {
        overlaid(&self.options.spec, &self.declared)
    }

    fn selects_like(&self, other: &Self) -> bool {
        let [own, other] = [self, other].map(Self::spec);
        let choice = |it: &Restore| it.point.clone().filter(|point| point != "latest");
        (choice(&own) == choice(&other) || other.point == self.point)
            && own.until == other.until
            && own.exact == other.exact
            && (own.topics, own.exclude_topics) == (other.topics, other.exclude_topics)
    }
}

impl RestoreBucket {
    /// The manifest's settings stay for the same kind of store. Otherwise the credentials are those of the environment.
    fn over(&self, declared: Option<&RemoteStorage>) -> RemoteStorage {
        let similar = declared.filter(|it| it.url.split(':').next() == self.url.split(':').next());
        let environment = BucketCredentials { kind: BucketCredentialsType::Environment, secret_name: None };

        // The manifest's login is not sent to another proxy.
        let proxy = match (&self.proxy, similar.and_then(|it| it.proxy.clone())) {
            (Some(url), Some(declared)) if declared.url == *url => Some(declared),
            (Some(url), _) => Some(BucketProxy { url: url.clone(), secret_name: None }),
            (None, declared) => declared,
        };

        RemoteStorage {
            url: self.url.clone(),
            endpoint: self.endpoint.clone().or_else(|| similar?.endpoint.clone()),
            region: self.region.clone().or_else(|| similar?.region.clone()),
            account: self.account.clone().or_else(|| similar?.account.clone()),
            ca: similar.and_then(|it| it.ca.clone()),
            credentials: similar
                .and_then(|it| it.credentials.clone())
                .or((!self.url.starts_with("file:")).then_some(environment)),
            proxy,
            kms_key: self.kms_key.clone().or_else(|| similar?.kms_key.clone()),
            backup: declared.is_none_or(|it| it.backup),
            retention_hold_seconds: declared.and_then(|it| it.retention_hold_seconds),
            takeover_generation: declared.and_then(|it| it.takeover_generation),
            moved_from: None,
            secret_backup_key: None,
        }
    }
}
