//! `ottla backups copy`, and restores from a copy whose source is gone.

use std::fs;

use anyhow::{Result, bail, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::bucket::{Store, files};
use super::lab::Lab;
use crate::harness::mirror::clients::same;

const TOPICS: &[&str] = &["orders", "tiered", "emptied", "empty"];
const COPY: &str = "backups copy --url BUCKET --to vault";

pub(super) fn restores_alone(lab: &mut Lab<'_>) -> Result<()> {
    let vault = lab.dir.join("vault");
    fs::create_dir(&vault)?;
    let (original, old) = lab.original(1)?;
    for topic in &TOPICS[1..] {
        lab.clients.create(&old, topic, 1, json!({"remote.storage.enable": *topic == "tiered"}))?;
    }

    TOPICS[..3].iter().try_for_each(|topic| lab.clients.produce(&old, topic, 20).map(drop))?;
    let pinned = lab.read(&old, TOPICS)?;
    lab.ottla(&format!("backups create --pin good -b {old}"))?;
    lab.ottla(&format!("backups create -b {old}"))?;
    lab.exits(COPY, 0, "Copied")?;

    TOPICS[..2].iter().try_for_each(|topic| lab.clients.produce(&old, topic, 20).map(drop))?;
    lab.ottla(&format!("topics delete-records emptied --all --execute -b {old}"))?;
    lab.clients.commit(&old, "billing", "tiered", 2)?;
    let newest = lab.read(&old, TOPICS)?;
    lab.ottla(&format!("backups unpin good -b {old}"))?;
    lab.next_point(&original)?;
    lab.exits(&format!("{COPY} --prune-older-than 1ms"), 0, "pruned")?;
    original.stop(Signal::KILL)?;

    for point in ["latest", "pin:good"] {
        let verified = lab.item(&format!("backups verify {point} --url vault"))?;
        ensure!(verified["laterProblems"] == json!([]), "{verified}");
    }

    let before = files(&vault)?;
    let (drill, new) = lab.up("--restore vault --data-dir drill --point pin:good --exact")?;
    same(&pinned, &lab.read(&new, TOPICS)?)?;
    has_no_warning(lab, &new)?;
    drill.stop(Signal::TERM)?;
    ensure!(files(&vault)? == before, "the drill has changed the copy");

    let (_successor, new) = lab.up("--restore vault --data-dir new --take-over")?;
    same(&newest, &lab.read(&new, TOPICS)?)?;
    ensure!(lab.clients.committed(&new, "billing", "tiered")? == Some(2), "the group lacks its offset");
    TOPICS.iter().try_for_each(|topic| lab.clients.produce(&new, topic, 5).map(drop))?;
    lab.ottla(&format!("backups create -b {new}"))?;
    has_no_warning(lab, &new)?;

    lab.exits("backups verify --url vault", 0, "Intact")?;
    lab.exits(COPY, 1, "taken it over")
}

/// The source's credentials may only read, and those of the target, which has Object Lock, may not delete.
pub(super) fn least_permissions(lab: &mut Lab<'_>) -> Result<()> {
    const READING: &[&str] = &["s3:GetObject", "s3:ListBucket"];
    let Store::Minio(minio) = lab.store else { bail!("the scenario needs MinIO") };
    minio.create_locked_bucket("vault")?;
    fs::write(lab.dir.join("source.env"), minio.temporary_credentials(READING)?)?;
    fs::write(
        lab.dir.join("target.env"),
        minio.temporary_credentials(&[READING, &["s3:PutObject"]].concat())?,
    )?;

    let endpoint = minio.endpoint();
    let copy = format!(
        "backups copy --url BUCKET --credentials source.env --to s3://vault/main --to-endpoint {endpoint}"
    );
    let (original, old) = lab.original(1)?;
    lab.next_point(&original)?;
    lab.exits(&format!("{copy} --to-credentials source.env"), 1, "cannot write owner")?;

    let copy = format!("{copy} --to-credentials target.env");
    lab.clients.produce_transactions(&old, "orders")?;
    lab.next_point(&original)?;
    lab.exits(&copy, 0, "Copied")?;
    original.stop(Signal::KILL)?;

    // The copy follows the source through a takeover.
    let (successor, new) = lab.up("-f main.yaml --data-dir new --restore --take-over")?;
    lab.clients.produce(&new, "orders", 10)?;
    lab.next_point(&successor)?;
    lab.exits(&copy, 0, "Copied")?;
    lab.exits(&format!("{copy} --prune-older-than 1ms"), 1, "cannot delete")?;

    let (_drill, drill) = lab.up(&format!("--restore s3://vault/main --endpoint {endpoint}"))?;
    same(&lab.clients.read(&new, "orders")?, &lab.clients.read(&drill, "orders")?)?;
    has_no_warning(lab, &drill)
}

fn has_no_warning(lab: &Lab<'_>, bootstrap: &str) -> Result<()> {
    let status = lab.item(&format!("backups status -b {bootstrap}"))?;
    ensure!(status["restore"]["phase"] == "Complete", "{status}");
    ensure!(status["warning"].is_null() && status["restore"]["warning"].is_null(), "{status}");
    Ok(())
}
