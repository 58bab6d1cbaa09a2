//! `ottla backups restore`: one topic comes back into its live cluster.

use anyhow::{Context as _, Result, ensure};
use model::TimestampMs;
use serde_json::{Value, json};

use super::site::BackupSite;
use crate::harness::cluster::now_ms;
use crate::harness::mirror::clients::same;
use crate::harness::ottla::up::Up;
use crate::harness::wait::eventually;

const TOPIC: &str = "payments";
const RATE: &str = "ottla.remote.restore.max.bytes.per.second";

pub(super) fn deleted(site: &mut BackupSite<'_>) -> Result<()> {
    let (cluster, bootstrap) = site.original(1)?;
    site.clients.create(&bootstrap, TOPIC, 2, json!({"retention.ms": -1, "max.message.bytes": 1_234_567}))?;
    site.clients.produce_transactions(&bootstrap, TOPIC)?;
    site.clients.call::<i64>(
        "produce",
        &bootstrap,
        json!({"topic": TOPIC, "count": 600, "bytes": 10_000}),
    )?;
    site.clients.commit(&bootstrap, "billing", TOPIC, 2)?;
    let good = site.clients.read(&bootstrap, TOPIC)?;
    let good_point = site.ottla(&format!("backups create -o name -b {bootstrap}"))?;

    site.ottla(&format!("produce {TOPIC} -p 0 -b {bootstrap}"))?;
    let before_mistake = site.clients.read(&bootstrap, TOPIC)?;
    let mistake_time = TimestampMs(now_ms()?).utc_text();
    site.ottla(&format!("produce {TOPIC} -p 0 -b {bootstrap}"))?;
    let all = site.clients.read(&bootstrap, TOPIC)?;
    site.ottla(&format!("backups create -b {bootstrap}"))?;

    let restore = format!("backups restore {TOPIC} -b {bootstrap}");
    site.exits(&restore, 1, "exists")?;
    site.ottla(&format!("topics delete {TOPIC} --yes -b {bootstrap}"))?;

    site.ottla(&format!("{restore} --as at-point --point {}", good_point.trim()))?;
    same(&good, &site.clients.read(&bootstrap, "at-point")?)?;
    site.ottla(&format!("{restore} --as at-time --until {mistake_time}"))?;
    same(&before_mistake, &site.clients.read(&bootstrap, "at-time")?)?;

    ensure!(
        site.clients.committed(&bootstrap, "billing", "at-time")?.is_none(),
        "a group was restored unasked"
    );

    let (_restarted, bootstrap) = restore_through_kill(site, cluster, &format!("{restore} --group billing"))?;
    same(&all, &site.clients.read(&bootstrap, TOPIC)?)?;
    ensure!(site.clients.committed(&bootstrap, "billing", TOPIC)? == Some(2), "the group lacks its offset");
    site.exits(&format!("topics describe {TOPIC} -b {bootstrap} -o json"), 0, "1234567")?;

    site.clients.produce(&bootstrap, TOPIC, 10)?;
    site.ottla(&format!("backups create -b {bootstrap}"))?;
    site.exits("backups verify --url BUCKET", 0, "Intact")
}

/// Kills the broker when it has a part of the records. Returns the restarted cluster, with its bootstrap servers.
fn restore_through_kill(site: &mut BackupSite<'_>, cluster: Up, restore: &str) -> Result<(Up, String)> {
    let old = cluster.text("/bootstrap")?;
    throttle(site, &old, 500_000)?;
    site.ottla(&format!("{restore} --no-wait"))?;
    wait_for_restore(site, &old, "the first records", |state| state["restoredBytes"].as_u64() > Some(0))?;
    throttle(site, &old, 1000)?;
    require_hidden(site, &old)?;

    // `ottla up` does not restart its only broker.
    cluster.kill(0)?;
    drop(cluster);
    let (restarted, new) = site.original(1)?;
    wait_for_restore(site, &new, "the restore to go on", |state| state["phase"] == "Records")?;
    require_hidden(site, &new)?;

    throttle(site, &new, 100_000_000)?;
    wait_for_restore(site, &new, "the end of the restore", |state| state["phase"] == "Complete")?;
    Ok((restarted, new))
}

fn throttle(site: &BackupSite<'_>, bootstrap: &str, bytes_per_second: u32) -> Result<()> {
    site.ottla(&format!("configs set broker default {RATE}={bytes_per_second} -b {bootstrap}")).map(drop)
}

fn require_hidden(site: &BackupSite<'_>, bootstrap: &str) -> Result<()> {
    let topics = site.ottla(&format!("topics list -o name -b {bootstrap}"))?;
    ensure!(!topics.contains(TOPIC), "clients see a topic that is being restored");
    Ok(())
}

fn wait_for_restore(
    site: &BackupSite<'_>,
    bootstrap: &str,
    what: &str,
    holds: fn(&Value) -> bool,
) -> Result<()> {
    eventually(what, || {
        let status = site.item(&format!("backups status -b {bootstrap}"))?;
        let restores = status["topicRestores"].as_array().context("no restores")?;
        ensure!(restores.iter().any(|state| state["topic"] == TOPIC && holds(state)), "{status}");
        Ok(())
    })
}
