//! `ottla backups restore`: one topic comes back into its live cluster.

use anyhow::{Context as _, Result, ensure};
use model::TimestampMs;
use serde_json::{Value, json};

use super::lab::Lab;
use crate::harness::cluster::now_ms;
use crate::harness::mirror::clients::same;
use crate::harness::mirror::eventually;
use crate::harness::ottla::up::Up;

const TOPIC: &str = "payments";
const RATE: &str = "ottla.remote.restore.max.bytes.per.second";

pub(super) fn deleted(lab: &mut Lab<'_>) -> Result<()> {
    let (cluster, bootstrap) = lab.original(1)?;
    lab.clients.create(&bootstrap, TOPIC, 2, json!({"retention.ms": -1, "max.message.bytes": 1_234_567}))?;
    lab.clients.produce_transactions(&bootstrap, TOPIC)?;
    lab.clients.call::<i64>("produce", &bootstrap, json!({"topic": TOPIC, "count": 600, "bytes": 10_000}))?;
    lab.clients.commit(&bootstrap, "billing", TOPIC, 2)?;
    let good = lab.clients.read(&bootstrap, TOPIC)?;
    let good_point = lab.ottla(&format!("backups create -o name -b {bootstrap}"))?;

    lab.ottla(&format!("produce {TOPIC} -p 0 -b {bootstrap}"))?;
    let before_mistake = lab.clients.read(&bootstrap, TOPIC)?;
    let mistake_time = TimestampMs(now_ms()?).utc_text();
    lab.ottla(&format!("produce {TOPIC} -p 0 -b {bootstrap}"))?;
    let all = lab.clients.read(&bootstrap, TOPIC)?;
    lab.ottla(&format!("backups create -b {bootstrap}"))?;

    let restore = format!("backups restore {TOPIC} -b {bootstrap}");
    lab.exits(&restore, 1, "exists")?;
    lab.ottla(&format!("topics delete {TOPIC} --yes -b {bootstrap}"))?;

    lab.ottla(&format!("{restore} --as at-point --point {}", good_point.trim()))?;
    same(&good, &lab.clients.read(&bootstrap, "at-point")?)?;
    lab.ottla(&format!("{restore} --as at-time --until {mistake_time}"))?;
    same(&before_mistake, &lab.clients.read(&bootstrap, "at-time")?)?;

    ensure!(
        lab.clients.committed(&bootstrap, "billing", "at-time")?.is_none(),
        "a group was restored unasked"
    );

    let (_restarted, bootstrap) = restore_through_kill(lab, cluster, &format!("{restore} --group billing"))?;
    same(&all, &lab.clients.read(&bootstrap, TOPIC)?)?;
    ensure!(lab.clients.committed(&bootstrap, "billing", TOPIC)? == Some(2), "the group lacks its offset");
    lab.exits(&format!("topics describe {TOPIC} -b {bootstrap} -o json"), 0, "1234567")?;

    lab.clients.produce(&bootstrap, TOPIC, 10)?;
    lab.ottla(&format!("backups create -b {bootstrap}"))?;
    lab.exits("backups verify --url BUCKET", 0, "Intact")
}

/// Kills the broker when it has a part of the records. Returns the restarted cluster, with its bootstrap servers.
fn restore_through_kill(lab: &mut Lab<'_>, cluster: Up, restore: &str) -> Result<(Up, String)> {
    let old = cluster.text("/bootstrap")?;
    throttle(lab, &old, 500_000)?;
    lab.ottla(&format!("{restore} --no-wait"))?;
    wait_for_restore(lab, &old, "the first records", |state| state["restoredBytes"].as_u64() > Some(0))?;
    throttle(lab, &old, 1000)?;
    require_hidden(lab, &old)?;

    // `ottla up` does not restart its only broker.
    cluster.kill(0)?;
    drop(cluster);
    let (restarted, new) = lab.original(1)?;
    wait_for_restore(lab, &new, "the restore to go on", |state| state["phase"] == "Records")?;
    require_hidden(lab, &new)?;

    throttle(lab, &new, 100_000_000)?;
    wait_for_restore(lab, &new, "the end of the restore", |state| state["phase"] == "Complete")?;
    Ok((restarted, new))
}

fn throttle(lab: &Lab<'_>, bootstrap: &str, bytes_per_second: u32) -> Result<()> {
    lab.ottla(&format!("configs set broker default {RATE}={bytes_per_second} -b {bootstrap}")).map(drop)
}

fn require_hidden(lab: &Lab<'_>, bootstrap: &str) -> Result<()> {
    let topics = lab.ottla(&format!("topics list -o name -b {bootstrap}"))?;
    ensure!(!topics.contains(TOPIC), "clients see a topic that is being restored");
    Ok(())
}

fn wait_for_restore(lab: &Lab<'_>, bootstrap: &str, what: &str, holds: fn(&Value) -> bool) -> Result<()> {
    eventually(what, || {
        let status = lab.item(&format!("backups status -b {bootstrap}"))?;
        let restores = status["topicRestores"].as_array().context("no restores")?;
        ensure!(restores.iter().any(|state| state["topic"] == TOPIC && holds(state)), "{status}");
        Ok(())
    })
}
