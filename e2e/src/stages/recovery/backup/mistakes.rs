//! The mistakes that a backup is kept for, and the commands with which an administrator keeps and deletes points.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::site::BackupSite;
use crate::harness::mirror::clients::same;
use crate::harness::ottla::up::Up;
use crate::harness::wait::eventually;

const TOPICS: &[&str] = &["expired", "tiered", "accounts", "segments"];
const KEY_COUNT: usize = 1000;

/// Three brokers suffer every mistake, delete all that they may, and lose their disks.
pub(super) fn all(site: &mut BackupSite<'_>) -> Result<()> {
    site.spec["config"]["log.retention.check.interval.ms"] = 200.into();
    let (original, old) = site.original(3)?;
    let compacted = "cleanup.policy=compact --config segment.ms=100 --config min.cleanable.dirty.ratio=0";
    let configs = ["retention.ms=-1", "remote.storage.enable=true", compacted, "segment.ms=1"];
    for (topic, config) in TOPICS.iter().zip(configs) {
        site.ottla(&format!("topics create {topic} -p 1 -r 3 --config {config} -b {old}"))?;
    }

    for topic in ["expired", "tiered", "segments", "segments", "segments"] {
        site.clients.produce(&old, topic, 300)?;
    }
    write_accounts(&original, Some(&"v".repeat(300)))?;
    let expected = site.read(&old, TOPICS)?;
    site.ottla(&format!("backups create --pin good -b {old}"))?;

    for topic in &TOPICS[..2] {
        mistype_retention(site, &old, topic)?;
    }
    flood_with_tombstones(site, &original)?;
    let (original, old) = lose_a_segment(site, original)?;

    // With only the pinned point and the newest left, the brokers sweep at once.
    let count_before = site.bucket.keys("topics/")?.len();
    let newest = site.item(&format!("backups create -b {old}"))?["point"].take();
    let listed: serde_json::Value = serde_json::from_str(&site.ottla("backups list --url BUCKET -o json")?)?;
    for point in listed["items"].as_array().context("no points")? {
        let name = point["point"].as_str().context("no name")?;
        if point["pins"] == json!([]) && Some(name) < newest.as_str() {
            site.ottla(&format!("backups delete {name} --execute -b {old}"))?;
        }
    }
    eventually("the sweep", || {
        ensure!(site.bucket.keys("topics/")?.len() < count_before, "nothing was deleted");
        Ok(())
    })?;

    original.stop(Signal::KILL)?;
    eventually("the loss of all disks", || Ok(fs::remove_dir_all(site.dir.join("old"))?))?;
    site.exits("backups verify pin:good --url BUCKET", 0, "Intact")?;

    let (restored, new) =
        site.up("-f main.yaml --data-dir new --restore --point pin:good --exact --take-over")?;
    site.next_point(&restored)?;
    same(&expected, &site.read(&new, TOPICS)?)?;
    site.exits("backups verify --url BUCKET", 0, "Intact")
}

/// Writes this value, or a tombstone, for every key.
fn write_accounts(up: &Up, value: Option<&str>) -> Result<()> {
    let lines = (0..KEY_COUNT).map(|key| json!({"key": key.to_string(), "value": value}).to_string() + "\n");
    up.ottla(&["produce", "accounts", "--input", "json"], &lines.collect::<String>()).map(drop)
}

fn mistype_retention(site: &mut BackupSite<'_>, bootstrap: &str, topic: &str) -> Result<()> {
    site.ottla(&format!("configs set topic {topic} retention.ms=1 -b {bootstrap}"))?;
    eventually("retention to empty the bucket's copy", || {
        let copy = site.item(&format!("remote verify {topic} --url BUCKET"))?;
        ensure!(copy["sizeBytes"] == 0, "{copy}");
        Ok(())
    })?;
    site.ottla(&format!("configs set topic {topic} retention.ms=-1 -b {bootstrap}")).map(drop)
}

fn flood_with_tombstones(site: &BackupSite<'_>, up: &Up) -> Result<()> {
    eventually("compaction to shrink the bucket's copy", || {
        write_accounts(up, None)?;
        site.next_point(up)?;

        let copy = site.item("remote verify accounts --url BUCKET")?;
        ensure!(copy["sizeBytes"].as_u64().context("no size")? < 200_000, "{copy}");
        Ok(())
    })
}

/// Two brokers lose their oldest segment while the cluster is stopped. Both must get it back.
fn lose_a_segment(site: &mut BackupSite<'_>, up: Up) -> Result<(Up, String)> {
    up.stop(Signal::TERM)?;
    let lost = [0, 1].map(|node| site.dir.join(format!("old/node-{node}/data/segments-0/{:020}.log", 0)));
    lost.iter().try_for_each(fs::remove_file)?;

    let (up, bootstrap) = site.original(3)?;
    eventually("the repair", || {
        lost.iter().try_for_each(|path| {
            ensure!(fs::metadata(path)?.len() > 0, "{} is empty", path.display());
            Ok(())
        })
    })?;
    ensure!(site.clients.read(&bootstrap, "segments")?.len() == 900, "the log lacks records");
    Ok((up, bootstrap))
}

pub(super) fn commands(site: &mut BackupSite<'_>) -> Result<()> {
    site.spec["config"]["ottla.remote.upload.interval.ms"] = 3_600_000.into();
    let (_original, old) = site.original(1)?;
    let has_record = || site.bucket.keys_with("a-line-of-input").map(|keys| !keys.is_empty());

    site.ottla(&format!("produce orders -p 0 -b {old}"))?;
    site.ottla(&format!("backups create --pin audit -b {old}"))?;
    site.ottla(&format!("topics delete-records orders:0 --all --execute -b {old}"))?;
    site.exits("backups list --url BUCKET", 0, "audit")?;
    let topic = site.item("backups describe pin:audit --url BUCKET")?;
    ensure!(topic["startOffsets"] == json!([0, 0]) && topic["endOffsets"] == json!([1, 0]), "{topic}");

    let delete = format!("backups delete --before now -b {old}");
    site.exits(&format!("{delete} --execute"), 1, "ottla backups unpin audit")?;
    site.ottla(&format!("backups unpin audit -b {old}"))?;
    site.exits(&delete, 0, "nothing was deleted")?;
    ensure!(has_record()?, "the record has left the bucket before its point");

    site.ottla(&format!("{delete} --execute"))?;
    eventually("the erasure", || {
        ensure!(!has_record()?, "the bucket still has the record");
        Ok(())
    })?;
    site.exits("backups verify --url BUCKET", 0, "Intact")
}
