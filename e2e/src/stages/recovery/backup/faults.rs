//! Kills, missing and corrupt objects, and a bucket that changes while it is read.

use std::collections::BTreeMap;
use std::fs;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::bucket::files;
use super::site::BackupSite;
use crate::harness::broker::Volume;
use crate::harness::clients::http;
use crate::harness::mirror::clients::{Record, same};
use crate::harness::process::{Process, ProcessId};
use crate::harness::wait::{self, LIMIT, eventually};

pub(super) fn kills(site: &mut BackupSite<'_>) -> Result<()> {
    let (original, old) = site.original(3)?;
    site.clients.call::<i64>("produce", &old, json!({"topic": "orders", "count": 1000, "bytes": 60_000}))?;
    site.clients.produce_transactions(&old, "orders")?;
    site.clients.commit(&old, "billing", "orders", 7)?;

    let expected = site.clients.read(&old, "orders")?;
    site.next_point(&original)?;
    original.stop(Signal::KILL)?;
    site.write_manifest(5, "")?;

    for (index, (options, line)) in
        [(" --restore --take-over", "restore: phase"), ("", "restore: phase Records")].into_iter().enumerate()
    {
        let mut command =
            site.command(&format!("up --free-ports -f main.yaml --data-dir new{options}"))?.into_command();
        let log = site.dir.join(format!("log-{index}"));
        let mut up = Process::spawn("ottla up", &mut command, &log)?;
        wait::until(line, LIMIT, || {
            let text = fs::read_to_string(&log)?;
            ensure!(
                up.status()?.is_none() && !text.contains("restore: complete"),
                "it was not interrupted: {text}"
            );
            Ok(text.contains(line).then_some(()))
        })?;

        // Otherwise the brokers would stop cleanly when it dies.
        up.signal(Signal::STOP)?;
        let mut count = 0;
        for task in fs::read_dir(format!("/proc/{}/task", up.id()))? {
            for child in fs::read_to_string(task?.path().join("children"))?.split_whitespace() {
                ProcessId::from_pid(child.parse()?)?.signal(Signal::KILL)?;
                count += 1;
            }
        }

        up.kill()?;
        ensure!(count == 5, "{count} brokers were killed");
    }

    let (restored, new) = site.up("-f main.yaml --data-dir new")?;
    same(&expected, &site.clients.read(&new, "orders")?)?;
    ensure!(site.clients.committed(&new, "billing", "orders")? == Some(7), "the group's offset differs");

    restored.wait_until_in_sync()?;
    site.next_point(&restored).map(drop)
}

pub(super) fn live(site: &mut BackupSite<'_>) -> Result<()> {
    site.spec["config"]["ottla.remote.delete.delay.ms"] = 5000.into();
    let (original, old) = site.original(1)?;
    site.clients.create_compacted(&old, "compacted")?;
    site.next_point(&original)?;

    // The same keys again and again, until the log has been uploaded anew twice.
    let lines: String = (0..20).map(|key| format!("{key}:{}\n", "v".repeat(20_000))).collect();
    let mut last_size = None;
    let mut shrink_count = 0;
    wait::until_slowly("the copy to shrink", LIMIT, || {
        original.ottla(&["produce", "compacted", "--key-separator", ":"], &lines)?;
        site.ottla("backups verify --url BUCKET")?;
        let size = site.item("remote verify compacted --url BUCKET")?["sizeBytes"].as_u64();
        shrink_count += u32::from(size < std::mem::replace(&mut last_size, size));
        Ok((shrink_count == 2).then_some(()))
    })?;
    site.next_point(&original)?;

    let newest = |records: Vec<Record>| {
        let by_key = records.into_iter().map(|it| (it.content.split(' ').next().map(str::to_owned), it));
        Vec::from_iter(BTreeMap::from_iter(by_key))
    };
    let expected = newest(site.clients.read(&old, "compacted")?);
    site.ottla("remote export compacted --url BUCKET --to out")?;

    let (restored, new) = site.up("--restore BUCKET --data-dir new")?;
    same(&expected, &newest(site.clients.read(&new, "compacted")?)).context("the restore")?;
    restored.stop(Signal::TERM)?;

    let replica = site.dir.join("new/node-0/data/compacted-0");
    fs::remove_dir_all(&replica)?;
    fs::rename(site.dir.join("out/compacted-0"), replica)?;
    let (_restored, new) = site.up("--data-dir new")?;
    same(&expected, &newest(site.clients.read(&new, "compacted")?)).context("the export")
}

fn flipped(bytes: &[u8]) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    bytes
}

/// Leaves a bucket with 100 records in each partition of `orders`, in one object. Returns the folder of the first.
fn lose_cluster(site: &mut BackupSite<'_>) -> Result<String> {
    let (original, old) = site.original(1)?;
    site.clients.produce(&old, "orders", 200)?;
    site.clients.commit(&old, "billing", "orders", 7)?;
    site.next_point(&original)?;
    original.stop(Signal::TERM)?;
    Ok(format!(
        "topics/{}/0",
        site.item("backups describe --url BUCKET")?["topicId"].as_str().context("no id")?
    ))
}

fn data_key(site: &BackupSite<'_>, folder: &str) -> Result<String> {
    let objects = files(&site.directory().join(folder))?;
    let (largest, _) = objects.iter().max_by_key(|(_, bytes)| bytes.len()).context("no object")?;
    Ok(largest.strip_prefix(site.directory())?.display().to_string())
}

/// The newest, because their names begin with that of their point.
fn manifest_key(site: &BackupSite<'_>, folder: &str) -> Result<String> {
    let objects = files(&site.directory().join(folder))?;
    let newest = objects.keys().rfind(|path| path.extension().is_some_and(|it| it == "manifest"));
    Ok(newest.context("no manifest")?.strip_prefix(site.directory())?.display().to_string())
}

pub(super) fn corruption(site: &mut BackupSite<'_>) -> Result<()> {
    const RESTORE: &str = "up --free-ports --restore BUCKET --ready-timeout 3s --data-dir";
    let folder = lose_cluster(site)?;
    let points = site.ottla("backups list --url BUCKET -o name")?;
    let head = format!("{folder}/head");
    let point = points.lines().last().and_then(|it| it.strip_prefix("recoverypoint/")).context("no point")?;
    let parts =
        ["complete", "topics-0", "metadata-0", "offsets-0"].map(|part| format!("points/{point}/{part}"));
    for key in parts.into_iter().chain([manifest_key(site, &folder)?, data_key(site, &folder)?]) {
        let path = site.directory().join(&key);
        let bytes = fs::read(&path)?;
        // A point without its description is only unfinished.
        for state in ["missing", "corrupt"].into_iter().skip(key.ends_with("complete").into()) {
            if state == "missing" { fs::remove_file(&path) } else { fs::write(&path, flipped(&bytes)) }?;
            site.exits("backups verify --url BUCKET", 3, &format!("{key} is {state}"))?;
            site.exits(&format!("{RESTORE} new"), 1, &key)?;
        }
        fs::write(path, bytes)?;
    }
    let (restored, new) = site.up("--data-dir new")?;
    ensure!(site.clients.read(&new, "orders")?.len() == 200, "the repaired restore lacks records");
    restored.stop(Signal::TERM)?;

    // The point does not depend on the head, but on its own objects.
    fs::remove_file(site.directory().join(&head))?;
    site.exits("backups verify --url BUCKET", 0, &format!("warning: the object {head} is missing"))?;
    let (_headless, headless) = site.up("--restore BUCKET --data-dir headless")?;
    ensure!(site.clients.read(&headless, "orders")?.len() == 200, "the restore without a head lacks records");

    let key = data_key(site, &folder)?;
    fs::remove_file(site.directory().join(&key))?;
    site.exits(&format!("{RESTORE} other"), 1, &key)?;
    site.up("--restore --data-dir other --exclude-topic orders").map(drop)
}

pub(super) fn variables(site: &mut BackupSite<'_>) -> Result<()> {
    let folder = lose_cluster(site)?;
    let key = data_key(site, &folder)?;
    let bytes = fs::read(site.directory().join(&key))?;
    let ports = Volume::new(site.context, &[])?;
    fs::write(site.directory().join(&key), flipped(&bytes))?;

    let new = ports.address().to_string();
    let controller = ports.controller_address();
    let start = site.command(&format!(
        "start KAFKA_NODE_ID=1 KAFKA_PROCESS_ROLES=broker,controller KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER \
         KAFKA_LISTENERS=PLAINTEXT://{new},CONTROLLER://{controller} KAFKA_CONTROLLER_QUORUM_VOTERS=1@{controller} \
         KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 KAFKA_LOG_DIRS=new KAFKA_OTTLA_HTTP_LISTENER={} \
         KAFKA_OTTLA_REMOTE_BACKUP_ENABLE=true KAFKA_OTTLA_RESTORE_POINT=latest KAFKA_OTTLA_RESTORE_TAKEOVER=true",
        ports.http_address()
    ))?;
    let url = format!("file://{}", site.directory().display());
    let mut start = start.env("KAFKA_OTTLA_REMOTE_URL", url).into_command();

    let _broker = Process::spawn("ottla start", &mut start, &site.dir.join("log"))?;
    eventually("the report of the object", || site.exits(&format!("backups status -b {new}"), 3, &key))?;
    site.exits(&format!("status -b {new}"), 3, "Unavailable (Restoring)")?;
    site.exits(
        &format!("produce orders --request-timeout 2s -b {new}"),
        124,
        "until its restore is complete",
    )?;
    site.has_charted_metrics(&http::get(ports.http_address(), "/metrics")?, "ottla_restore_")?;
    fs::write(site.directory().join(key), bytes)?;
    eventually("the restore, and a new point", || {
        site.exits(&format!("backups status -b {new}"), 0, "Ready")
    })?;
    ensure!(site.clients.read(&new, "orders")?.len() == 200, "the records differ");
    Ok(())
}
