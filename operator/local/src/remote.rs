//! The bucket of a cluster on this machine: a directory, or a store whose Secrets are in the manifest.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use api::{BucketTransport, FileError, KafkaCluster, Place, RemoteStorage};
use client::{Client, RemoteProblem, RemoteSelection};
use env::{Env, machine::Machine};
use plan::rules::tiering::Tiering;
use render::NodeRemote;

use crate::UpError;
use crate::data_dir::{BUCKETS_DIR, DataDir};
use crate::resources::Resources;
use crate::restore::Restored;
use crate::security::{failed, secret, write_private};

/// The directory of the [`Files`], in the data directory.
const FILES_DIR: &str = "bucket-secrets";
/// The keys of a Secret that a broker reads.
const CREDENTIAL_KEYS: [&str; 5] = [
    "AWS_ACCESS_KEY_ID",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_SESSION_TOKEN",
    "AZURE_STORAGE_ACCOUNT_KEY",
    "credentials.json",
];
/// The keys of the proxy's Secret.
const PROXY_KEYS: [&str; 2] = ["username", "password"];
/// How long the start waits for a broker's first check of the bucket.
const CHECK_TIME_MAX: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// What the bucket takes from the Secrets of the manifest, by directory and file name.
#[derive(Default)]
pub(crate) struct Files(BTreeMap<(&'static str, &'static str), Vec<u8>>);

impl std::fmt::Debug for Files {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.0.keys()).finish()
    }
}

impl Files {
    pub(crate) fn for_cluster(
        cluster: &KafkaCluster,
        place: &Place,
        secrets: &[Place],
    ) -> Result<Self, FileError> {
        let mut files = BTreeMap::new();
        let Some(storage) = &cluster.spec.remote_storage else { return Ok(Self(files)) };
        let mut take = |field: &'static str, name: &str, keys: &[(&str, &'static str)]| {
            let error = |reason: &str| {
                place.error_at(
                    &format!("spec.remoteStorage.{field}.secretName"),
                    format!("cannot use Secret '{name}': {reason}"),
                )
            };

            let mut data =
                secret(cluster, secrets, name).ok_or_else(|| error("it is not in this file: add it"))?.data;
            if !keys.iter().any(|(key, _)| data.contains_key(*key)) {
                let keys: Vec<&str> = keys.iter().map(|(key, _)| *key).collect();
                return Err(error(&format!("it has no key {}", keys.join(" or "))));
            }

            files.extend(keys.iter().filter_map(|(key, file)| Some(((field, *file), data.remove(*key)?))));
            Ok(())
        };
        if let Some(name) = storage.secret_name() {
            take(NodeRemote::CREDENTIALS, name, &CREDENTIAL_KEYS.map(|key| (key, key)))?;
        }

        if let Some(name) = storage.proxy_secret_name() {
            for key in PROXY_KEYS {
                take(NodeRemote::PROXY, name, &[(key, key)])?;
            }
        }

        if let Some(ca) = &storage.ca {
            take(
                NodeRemote::CA,
                &ca.secret_name,
                &[(ca.key.as_deref().unwrap_or(NodeRemote::CA_FILE), NodeRemote::CA_FILE)],
            )?;
        }
        Ok(Self(files))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Refuses a manifest that would strand the records in the bucket, and writes the bucket's files.
pub(crate) fn prepare(resources: &Resources, data_dir: &DataDir) -> Result<(), UpError> {
    let refusal = data_dir.state.remote_location.as_ref().and_then(|used| match &resources.cluster.spec.remote_storage {
        Some(storage) => storage.unconfirmed_move(used),
        None => Some(format!(
            "the cluster has tiered storage in {used}: restore this field; to remove it, first disable tiered storage \
             on every topic, and run once with {}: 0 in spec.features",
            RemoteStorage::FEATURE
        )),
    });
    if let Some(message) = refusal {
        return Err(resources.place.error_at("spec.remoteStorage", message).into());
    }

    let root = data_dir.path().join(FILES_DIR);
    if root.exists() {
        fs::remove_dir_all(&root).map_err(|error| failed("remove", &root, &error))?;
    }

    for ((dir, name), content) in &resources.bucket_files.0 {
        let dir = root.join(dir);
        fs::create_dir_all(&dir).map_err(|error| failed("create", &dir, &error))?;
        write_private(&dir.join(name), content)?;
    }
    Ok(())
}

/// Gives a node the paths of this machine, and the bucket's owner.
pub(crate) fn localize(remote: &mut NodeRemote, data_dir: &DataDir) -> Result<(), UpError> {
    let path = data_dir.path();
    remote.dir = path.join(FILES_DIR).display().to_string();
    // A copy of the data directory has its own copy of a bucket inside it.
    let is_inside = remote.storage.directory().is_some_and(|dir| Path::new(dir).is_relative());
    remote.owner = if is_inside { "ottla-up".to_owned() } else { identity(path)? };

    if let Some(dir) = remote.storage.directory().map(|dir| path.join(BUCKETS_DIR).join(dir)) {
        // One that was in use may be on a volume that is not mounted. The brokers report it.
        let may_be_empty = data_dir.state.restore.as_ref().is_none_or(Restored::may_start_empty);
        if data_dir.state.remote_location.is_none() && may_be_empty {
            fs::create_dir_all(&dir).map_err(|error| failed("create", &dir, &error))?;
        }
        remote.storage.url = format!("file://{}", dir.display());
    }
    Ok(())
}

/// Creates the transport's own directory, if it has one, and gives a node its path.
pub(crate) fn localize_transport(transport: &mut BucketTransport, data_dir: &DataDir) -> Result<(), UpError> {
    if let Some(dir) = transport.directory().map(|dir| data_dir.path().join(BUCKETS_DIR).join(dir)) {
        fs::create_dir_all(&dir).map_err(|error| failed("create", &dir, &error))?;
        transport.url = Some(format!("file://{}", dir.display()));
    }
    Ok(())
}

/// A directory's path and, where the file system has it, the time of its creation. A copy differs in one of them.
pub(crate) fn identity(dir: &Path) -> Result<String, UpError> {
    let unreadable = |error| failed("read", dir, &error);
    let created = fs::metadata(dir).map_err(unreadable)?.created();
    let created = created.ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    Ok(format!(
        "{}@{}",
        dir.canonicalize().map_err(unreadable)?.display(),
        created.unwrap_or_default().as_micros()
    ))
}

/// Whether the cluster is ready only once it owns its bucket, which is the operator's rule: it has a backup, and is new or
/// runs on a copy of another's data. No problem of the bucket stops a cluster that has been ready in this directory.
fn needs_bucket(resources: &Resources, data_dir: &DataDir) -> Result<bool, UpError> {
    let spec = &resources.cluster.spec;
    let is_disabled = spec.features.get(RemoteStorage::FEATURE) == Some(&0);
    let Some(ready_as) = data_dir.state.ready_as.as_ref().filter(|_| spec.has_backup() && !is_disabled)
    else {
        return Ok(false);
    };

    // A restore reports its own problems, and a drill never owns the bucket.
    let is_restored = data_dir.state.restore.as_ref().is_some_and(|it| it.is_drill() || !it.is_applied);
    Ok(!is_restored && *ready_as != identity(data_dir.path())?)
}

/// The error of a cluster that [needs its bucket](needs_bucket), and has this problem with it.
fn bucket_error(resources: &Resources, data_dir: &DataDir, problem: Option<&RemoteProblem>) -> UpError {
    let waiting = "a new cluster with a backup is ready once it owns its bucket";
    let is_new = data_dir.state.ready_as.as_deref() == Some("");

    let message = match problem {
        None => format!("{waiting}, but the store has not responded: check the bucket's address"),
        Some(problem) if problem.reason != "BucketOwnedByOtherCluster" => {
            format!("{waiting}: {}: {}", problem.reason, problem.message)
        }
        Some(problem) if is_new => format!(
            "this cluster is new and empty, and its bucket belongs to another cluster: to restore that cluster's backup \
             and take its bucket over, set spec.restore to {{ifBackupExists: true}} and name a new --data-dir; to stay \
             empty, use another bucket or prefix; {}: {}",
            problem.reason, problem.message
        ),
        Some(problem) => format!(
            "this data directory was copied or moved, and would make no backups: for a copy beside the original, set \
             spec.remoteStorage.backup to false; {}: {}",
            problem.reason, problem.message
        ),
    };
    resources.place.error_at("spec.remoteStorage", message).into()
}

/// Notes a problem of the bucket, and records its location once the cluster owns it. Fails if the cluster
/// [needs its bucket](needs_bucket) and does not own it, or if a topic of the manifest cannot be tiered.
pub(crate) async fn check(
    client: &Client<Machine>,
    resources: &Resources,
    data_dir: &mut DataDir,
    note: impl Fn(String),
) -> Result<(), UpError> {
    let cluster = &resources.cluster;
    let mut level = 0;
    if let Some(storage) = &cluster.spec.remote_storage {
        let warn = |message: &str| {
            note(format!("warning: {}", resources.place.error_at("spec.remoteStorage", message)))
        };
        let desired = cluster.spec.features.get(RemoteStorage::FEATURE).map(|level| *level > 0);
        let env = client.env();
        let needs_bucket = needs_bucket(resources, data_dir)?;
        let deadline = env.now() + if needs_bucket { client.config().deadline } else { CHECK_TIME_MAX };
        let (is_enabled, bucket) = loop {
            let described = client.describe_remote_storage_of_all(RemoteSelection::None).await?;
            let described = described.into_iter().next().map(|(_, outcome)| outcome).transpose()?;
            let report = described.as_ref().and_then(|it| it.report());
            let is_enabled = report.is_some_and(|it| it.is_enabled);
            let bucket = report.and_then(|it| it.bucket.clone()).filter(|it| {
                it.is_checked
                    && (it.problem.is_some() || it.is_drill || it.generation.is_some() || !is_enabled)
            });

            // The store may be starting too, and the broker may not know of a changed level yet.
            let problem = bucket.as_ref().and_then(|bucket| bucket.problem.as_ref());
            let awaits_store =
                needs_bucket && problem.is_some_and(|problem| problem.reason == "BucketUnreachable");
            let has_level = desired.is_none_or(|desired| desired == is_enabled);
            if (bucket.is_some() && has_level && !awaits_store) || env.now() >= deadline {
                break (is_enabled, bucket);
            }
            env.sleep(POLL_INTERVAL).await;
        };

        if bucket.as_ref().is_some_and(|it| it.is_drill) {
            note("this cluster is a drill: it only reads the bucket, and has no backup; to replace the original, restore with --take-over".to_owned());
        } else if storage.backup && storage.directory().is_some_and(|dir| Path::new(dir).is_relative()) {
            warn(
                "the backup is inside the data directory, and is deleted with it; use file:///DIRECTORY for one that lasts",
            );
        }

        if let Some(bucket) = &bucket {
            // The broker may not know of a raised level yet.
            let desired_level =
                cluster.spec.features.get(RemoteStorage::FEATURE).map(|level| i16::from(*level));
            if desired_level != Some(RemoteStorage::IMMUTABLE_LEVEL)
                && let Some(warning) = &bucket.backup.warning
            {
                warn(warning);
            }

            // The first start has noted this at the end of the restore.
            let is_restarted = data_dir.state.restore.as_ref().is_some_and(|restored| restored.is_applied);
            let holding =
                bucket.restore.as_ref().filter(|restore| restore.held_topic_count > 0 || bucket.is_drill);
            if is_restarted && let Some(warning) = holding.and_then(|restore| restore.warning.as_ref()) {
                note(format!("warning: {warning}"));
            }
        }

        let problem = bucket.as_ref().and_then(|bucket| bucket.problem.as_ref());
        if needs_bucket && (bucket.is_none() || problem.is_some()) {
            return Err(bucket_error(resources, data_dir, problem));
        }

        match bucket.map(|it| it.problem.or(it.first_partition_problem)) {
            None => warn("the store has not responded yet; 'ottla remote status' shows its state"),
            Some(Some(problem)) => warn(&format!("{}: {}", problem.reason, problem.message)),
            Some(None) if is_enabled => data_dir.record_remote_location(Some(storage.location()))?,
            Some(None) => warn(&format!(
                "no topic can be tiered or backed up without {}: 2 in spec.features",
                RemoteStorage::FEATURE
            )),
        }

        if !is_enabled {
            data_dir.record_remote_location(None)?;
        }
        level = is_enabled.into();
    }

    let tiering = Tiering::from_spec(&cluster.spec, Some(level));
    let refusal = resources.topics.values().find_map(|topic| {
        let verdict = tiering.refusal(&topic.desired, &cluster.metadata.name)?;
        Some(topic.place.error_at("spec.config.remote.storage.enable", verdict.message))
    });
    refusal.map_or(Ok(()), |error| Err(error.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_known_keys_of_a_secret_become_files() {
        let cluster = include_str!("../../../examples/tiered.yaml")
            .replace("file:records", "s3://records\n    credentials: {secretName: keys}");
        let parse = |name: &str, data: &str| {
            let secret = format!(
                "{{apiVersion: v1, kind: Secret, metadata: {{name: {name}}}, stringData: {{{data}}}}}"
            );
            Resources::parse("a.yaml", &format!("{cluster}---\n{secret}\n")).map(|it| it.bucket_files)
        };

        let files = parse("keys", "AWS_ACCESS_KEY_ID: hunter2, ../a: b").unwrap();
        assert_eq!(format!("{files:?}"), r#"[("credentials", "AWS_ACCESS_KEY_ID")]"#);
        for (name, says) in [("keys", "no key AWS_ACCESS_KEY_ID"), ("other", "not in this file")] {
            assert!(parse(name, "a: b").unwrap_err()[0].to_string().contains(says));
        }
    }
}
