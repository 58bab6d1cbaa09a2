//! The mistakes that a backup is kept for, and the commands with which an administrator keeps and deletes points.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::lab::Lab;
use crate::harness::mirror::clients::same;
use crate::harness::mirror::eventually;
use crate::harness::ottla::up::Up;

const TOPICS: &[&str] = &["expired", "tiered", "accounts", "segments"];
const KEY_COUNT: usize = 1000;

/// Three brokers suffer every mistake, delete all that they may, and lose their disks.
pub(super) fn all(lab: &mut Lab<'_>) -> Result<()> {
    lab.spec["config"]["log.retention.check.interval.ms"] = 200.into();
    let (original, old) = lab.original(3)?;
    let compacted = "cleanup.policy=compact --config segment.ms=100 --config min.cleanable.dirty.ratio=0";
    let configs = ["retention.ms=-1", "remote.storage.enable=true", compacted, "segment.ms=1"];
    for (topic, config) in TOPICS.iter().zip(configs) {
        lab.ottla(&format!("topics create {topic} -p 1 -r 3 --config {config} -b {old}"))?;
    }

    for topic in ["expired", "tiered", "segments", "segments", "segments"] {
        lab.clients.produce(&old, topic, 300)?;
    }
    write_accounts(lab, &original, Some(&"v".repeat(300)))?;
    let expected = lab.read(&old, TOPICS)?;
    lab.ottla(&format!("backups create --pin good -b {old}"))?;

    for topic in &TOPICS[..2] {
        mistype_retention(lab, &old, topic)?;
    }
    flood_with_tombstones(lab, &original)?;
    let (original, old) = lose_a_segment(lab, original)?;

    // With only the pinned point and the newest left, the brokers sweep at once.
    let count_before = lab.bucket.keys("topics/")?.len();
    let newest = lab.item(&format!("backups create -b {old}"))?["point"].take();
    let listed: serde_json::Value = serde_json::from_str(&lab.ottla("backups list --url BUCKET -o json")?)?;
    for point in listed["items"].as_array().context("no points")? {
        let name = point["point"].as_str().context("no name")?;
        if point["pins"] == json!([]) && Some(name) < newest.as_str() {
            lab.ottla(&format!("backups delete {name} --execute -b {old}"))?;
        }
    }
    eventually("the sweep", || {
        ensure!(lab.bucket.keys("topics/")?.len() < count_before, "nothing was deleted");
        Ok(())
    })?;

    original.stop(Signal::KILL)?;
    eventually("the loss of all disks", || Ok(fs::remove_dir_all(lab.dir.join("old"))?))?;
    lab.exits("backups verify pin:good --url BUCKET", 0, "Intact")?;

    let (restored, new) =
        lab.up("-f main.yaml --data-dir new --restore --point pin:good --exact --take-over")?;
    lab.next_point(&restored)?;
    same(&expected, &lab.read(&new, TOPICS)?)?;
    lab.exits("backups verify --url BUCKET", 0, "Intact")
}

/// Writes this value, or a tombstone, for every key.
fn write_accounts(lab: &Lab<'_>, up: &Up, value: Option<&str>) -> Result<()> {
    let lines = (0..KEY_COUNT).map(|key| json!({"key": key.to_string(), "value": value}).to_string() + "\n");
    up.ottla(lab.context, &["produce", "accounts", "--input", "json"], &lines.collect::<String>()).map(drop)
}

fn mistype_retention(lab: &mut Lab<'_>, bootstrap: &str, topic: &str) -> Result<()> {
    lab.ottla(&format!("configs set topic {topic} retention.ms=1 -b {bootstrap}"))?;
    eventually("retention to empty the bucket's copy", || {
        let copy = lab.item(&format!("remote verify {topic} --url BUCKET"))?;
        ensure!(copy["sizeBytes"] == 0, "{copy}");
        Ok(())
    })?;
    lab.ottla(&format!("configs set topic {topic} retention.ms=-1 -b {bootstrap}")).map(drop)
}

fn flood_with_tombstones(lab: &Lab<'_>, up: &Up) -> Result<()> {
    eventually("compaction to shrink the bucket's copy", || {
        write_accounts(lab, up, None)?;
        lab.next_point(up)?;

        let copy = lab.item("remote verify accounts --url BUCKET")?;
        ensure!(copy["sizeBytes"].as_u64().context("no size")? < 200_000, "{copy}");
        Ok(())
    })
}

/// Two brokers lose their oldest segment while the cluster is stopped. Both must get it back.
fn lose_a_segment(lab: &mut Lab<'_>, up: Up) -> Result<(Up, String)> {
    up.stop(Signal::TERM)?;
    let lost = [0, 1].map(|node| lab.dir.join(format!("old/node-{node}/data/segments-0/{:020}.log", 0)));
    lost.iter().try_for_each(fs::remove_file)?;

    let (up, bootstrap) = lab.original(3)?;
    eventually("the repair", || {
        lost.iter().try_for_each(|path| {
            ensure!(fs::metadata(path)?.len() > 0, "{} is empty", path.display());
            Ok(())
        })
    })?;
    ensure!(lab.clients.read(&bootstrap, "segments")?.len() == 900, "the log lacks records");
    Ok((up, bootstrap))
}

pub(super) fn commands(lab: &mut Lab<'_>) -> Result<()> {
    lab.spec["config"]["ottla.remote.upload.interval.ms"] = 3_600_000.into();
    let (_original, old) = lab.original(1)?;
    let has_record = || lab.bucket.keys_with("a-line-of-input").map(|keys| !keys.is_empty());

    lab.ottla(&format!("produce orders -p 0 -b {old}"))?;
    lab.ottla(&format!("backups create --pin audit -b {old}"))?;
    lab.ottla(&format!("topics delete-records orders:0 --all --execute -b {old}"))?;
    lab.exits("backups list --url BUCKET", 0, "audit")?;
    let topic = lab.item("backups describe pin:audit --url BUCKET")?;
    ensure!(topic["startOffsets"] == json!([0, 0]) && topic["endOffsets"] == json!([1, 0]), "{topic}");

    let delete = format!("backups delete --before now -b {old}");
    lab.exits(&format!("{delete} --execute"), 1, "ottla backups unpin audit")?;
    lab.ottla(&format!("backups unpin audit -b {old}"))?;
    lab.exits(&delete, 0, "nothing was deleted")?;
    ensure!(has_record()?, "the record has left the bucket before its point");

    lab.ottla(&format!("{delete} --execute"))?;
    eventually("the erasure", || {
        ensure!(!has_record()?, "the bucket still has the record");
        Ok(())
    })?;
    lab.exits("backups verify --url BUCKET", 0, "Intact")
}
