//! `ottla backups copy`, and restores from a copy whose source is gone.

use std::fs;

use anyhow::{Result, bail, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::bucket::{Store, files};
use super::site::BackupSite;
use crate::harness::mirror::clients::same;

const TOPICS: &[&str] = &["orders", "tiered", "emptied", "empty"];
const COPY: &str = "backups copy --url BUCKET --to vault";

pub(super) fn restores_alone(site: &mut BackupSite<'_>) -> Result<()> {
    let vault = site.dir.join("vault");
    fs::create_dir(&vault)?;
    let (original, old) = site.original(1)?;
    for topic in &TOPICS[1..] {
        site.clients.create(&old, topic, 1, json!({"remote.storage.enable": *topic == "tiered"}))?;
    }

    TOPICS[..3].iter().try_for_each(|topic| site.clients.produce(&old, topic, 20).map(drop))?;
    let pinned = site.read(&old, TOPICS)?;
    site.ottla(&format!("backups create --pin good -b {old}"))?;
    site.ottla(&format!("backups create -b {old}"))?;
    site.exits(COPY, 0, "Copied")?;

    TOPICS[..2].iter().try_for_each(|topic| site.clients.produce(&old, topic, 20).map(drop))?;
    site.ottla(&format!("topics delete-records emptied --all --execute -b {old}"))?;
    site.clients.commit(&old, "billing", "tiered", 2)?;
    let newest = site.read(&old, TOPICS)?;
    site.ottla(&format!("backups unpin good -b {old}"))?;
    site.next_point(&original)?;
    site.exits(&format!("{COPY} --prune-older-than 1ms"), 0, "pruned")?;
    original.stop(Signal::KILL)?;

    for point in ["latest", "pin:good"] {
        let verified = site.item(&format!("backups verify {point} --url vault"))?;
        ensure!(verified["laterProblems"] == json!([]), "{verified}");
    }

    let before = files(&vault)?;
    let (drill, new) = site.up("--restore vault --data-dir drill --point pin:good --exact")?;
    same(&pinned, &site.read(&new, TOPICS)?)?;
    has_no_warning(site, &new)?;
    drill.stop(Signal::TERM)?;
    ensure!(files(&vault)? == before, "the drill has changed the copy");

    let (_successor, new) = site.up("--restore vault --data-dir new --take-over")?;
    same(&newest, &site.read(&new, TOPICS)?)?;
    ensure!(site.clients.committed(&new, "billing", "tiered")? == Some(2), "the group lacks its offset");
    TOPICS.iter().try_for_each(|topic| site.clients.produce(&new, topic, 5).map(drop))?;
    site.ottla(&format!("backups create -b {new}"))?;
    has_no_warning(site, &new)?;

    site.exits("backups verify --url vault", 0, "Intact")?;
    site.exits(COPY, 1, "taken it over")
}

/// The source's credentials may only read, and those of the target, which has Object Lock, may not delete.
pub(super) fn least_permissions(site: &mut BackupSite<'_>) -> Result<()> {
    const READING: &[&str] = &["s3:GetObject", "s3:ListBucket"];
    let Store::Minio(minio) = site.store else { bail!("the scenario needs MinIO") };
    minio.create_locked_bucket("vault")?;
    fs::write(site.dir.join("source.env"), minio.temporary_credentials(READING)?)?;
    fs::write(
        site.dir.join("target.env"),
        minio.temporary_credentials(&[READING, &["s3:PutObject"]].concat())?,
    )?;

    let endpoint = minio.endpoint();
    let copy = format!(
        "backups copy --url BUCKET --credentials source.env --to s3://vault/main --to-endpoint {endpoint}"
    );
    let (original, old) = site.original(1)?;
    site.next_point(&original)?;
    site.exits(&format!("{copy} --to-credentials source.env"), 1, "cannot write owner")?;

    let copy = format!("{copy} --to-credentials target.env");
    site.clients.produce_transactions(&old, "orders")?;
    site.next_point(&original)?;
    site.exits(&copy, 0, "Copied")?;
    original.stop(Signal::KILL)?;

    // The copy follows the source through a takeover.
    let (successor, new) = site.up("-f main.yaml --data-dir new --restore --take-over")?;
    site.clients.produce(&new, "orders", 10)?;
    site.next_point(&successor)?;
    site.exits(&copy, 0, "Copied")?;
    site.exits(&format!("{copy} --prune-older-than 1ms"), 1, "cannot delete")?;

    let (_drill, drill) = site.up(&format!("--restore s3://vault/main --endpoint {endpoint}"))?;
    same(&site.clients.read(&new, "orders")?, &site.clients.read(&drill, "orders")?)?;
    has_no_warning(site, &drill)
}

fn has_no_warning(site: &BackupSite<'_>, bootstrap: &str) -> Result<()> {
    let status = site.item(&format!("backups status -b {bootstrap}"))?;
    ensure!(status["restore"]["phase"] == "Complete", "{status}");
    ensure!(status["warning"].is_null() && status["restore"]["warning"].is_null(), "{status}");
    Ok(())
}
