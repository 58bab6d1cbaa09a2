//! What a restore brings back, and who owns the bucket afterwards.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::site::{BackupSite, admin, metrics};
use crate::harness::mirror::clients::{Record, same};
use crate::harness::ottla::up::Up;
use crate::harness::wait::eventually;

const OTHER_OWNER: &str = "BucketOwnedByOtherCluster";

pub(super) fn drill(site: &mut BackupSite<'_>) -> Result<()> {
    const TOPICS: &[&str] = &["orders", "tiered", "compacted", "empty"];
    let (original, old) = site.original(1)?;
    site.clients.create(&old, "tiered", 1, json!({"remote.storage.enable": true}))?;
    site.clients.create(&old, "empty", 1, json!({"retention.ms": 123_456_789}))?;
    TOPICS[..2].iter().try_for_each(|topic| site.clients.produce_transactions(&old, topic))?;
    site.clients.create_compacted(&old, "compacted")?;
    site.clients.commit(&old, "billing", "tiered", 2)?;
    let expected = site.read(&old, TOPICS)?;
    site.next_point(&original)?;
    site.exits("backups verify --url BUCKET", 0, "Intact")?;
    eventually("the first verification", || site.has_charted_metrics(&metrics(&original)?, "ottla_backup_"))?;
    ensure!(
        site.item(&format!("topics describe orders -b {old}"))?["tiered"].is_null(),
        "orders is shown as tiered"
    );
    site.clients.begin(&old, "never ended", "orders", 4)?;
    original.stop(Signal::KILL)?;
    site.exits("up --free-ports -f main.yaml --data-dir old --restore", 1, "already has the data")?;
    fs::remove_dir_all(site.dir.join("old"))?;

    let before = site.bucket.snapshot()?;
    site.spec["restore"] = json!({});
    site.write_manifest(1, "")?;
    let (drill, new) = site.up("-f main.yaml --data-dir new")?;
    let mut found = site.read(&new, &TOPICS[..2])?;
    // The bucket may still have records that compaction has removed.
    found.extend(site.read(&new, &TOPICS[2..])?.into_iter().filter(|it| expected.contains(it)));
    same(&expected, &found)?;
    site.clients.has_no_open_transaction(&new, "orders")?;
    let resumed: Record =
        site.clients.call("resume", &new, json!({"group": "billing", "topic": "tiered"}))?;
    ensure!(resumed.offset == 2, "the group resumes at {resumed:?}");
    site.exits(&format!("topics describe empty -b {new} -o json"), 0, "123456789")?;
    site.clients.produce_transactions(&new, "tiered")?;
    site.ottla(&format!("topics delete orders --yes -b {new}"))?;
    for command in ["status", "remote status", "backups status"] {
        site.exits(&format!("{command} -b {new}"), 0, "is a drill")?;
    }
    let page = metrics(&drill)?;
    let is_quiet = page.contains(&format!("{OTHER_OWNER}\"}} 0")) && !page.contains("\nottla_backup_");
    ensure!(is_quiet && !page.contains("\nottla_remote_upload_lag"), "the drill would fire an alert");
    // An owner would upload, and write a point, within this time.
    std::thread::sleep(std::time::Duration::from_secs(2));
    drill.stop(Signal::TERM)?;
    ensure!(site.bucket.snapshot()? == before, "the drill has changed the bucket");
    Ok(())
}

pub(super) fn retention(site: &mut BackupSite<'_>) -> Result<()> {
    let config = site.spec["config"].clone();
    site.spec["config"]["log.retention.ms"] = 987_654_321.into();
    let (original, _) = site.original(1)?;
    site.next_point(&original)?;
    original.stop(Signal::TERM)?;
    site.spec["config"] = config;

    for expected in ["987654321", "3600000000"] {
        site.write_manifest(1, "")?;
        let (restored, new) = site.up("-f main.yaml --data-dir new --restore")?;
        site.exits(&format!("configs describe topic orders --all -b {new}"), 0, expected)?;
        restored.stop(Signal::TERM)?;
        site.spec["config"]["log.retention.hours"] = 1000.into();
    }
    Ok(())
}

pub(super) fn takeover(site: &mut BackupSite<'_>) -> Result<()> {
    let (original, old) = site.original(3)?;
    site.clients.produce_transactions(&old, "orders")?;
    site.next_point(&original)?;
    site.write_manifest(1, "")?;
    site.up("-f main.yaml --data-dir new --restore")?.0.stop(Signal::TERM)?;
    site.exits("up --free-ports -f main.yaml --data-dir new --restore --take-over", 1, "BucketInUse")?;
    site.next_point(&original).context("the drill has ended the original's backup")?;

    // The original has generation 1.
    let (successor, new) =
        site.up("-f main.yaml --data-dir new --restore --take-over --takeover-generation 2")?;
    same(&site.clients.read(&old, "orders")?, &site.clients.read(&new, "orders")?)?;
    site.clients.produce(&new, "orders", 10)?;
    site.next_point(&successor)?;
    site.clients.produce(&old, "orders", 50)?;
    eventually("the original's report", || site.exits(&format!("backups status -b {old}"), 3, OTHER_OWNER))?;

    // A new cluster is refused like the drill.
    site.exits("up --free-ports --restore BUCKET --take-over", 1, "BucketInUse")?;
    site.next_point(&successor).context("the refused takeover has ended the successor's backup")?;
    let (_third, third) = site.up("--restore BUCKET --take-over --takeover-generation 3")?;
    same(&site.clients.read(&new, "orders")?, &site.clients.read(&third, "orders")?)?;
    // A restored cluster that loses the bucket is no drill.
    eventually("the successor's report", || site.exits(&format!("backups status -b {new}"), 3, OTHER_OWNER))?;
    site.exits("backups verify --url BUCKET", 0, "Intact")
}

pub(super) fn deleted_topic(site: &mut BackupSite<'_>) -> Result<()> {
    let (original, old) = site.original(1)?;
    site.clients.create(&old, "gone", 3, json!({}))?;
    site.clients.produce(&old, "gone", 100)?;

    let expected = site.clients.read(&old, "gone")?;
    site.next_point(&original)?;
    site.ottla(&format!("topics delete gone --yes -b {old}"))?;
    site.next_point(&original)?;
    ensure!(site.ottla("backups describe --url BUCKET -o name")? == "recoverypointtopic/orders\n");

    let points = site.ottla("backups list --url BUCKET --topic gone -o name")?;
    let point = points
        .lines()
        .last()
        .and_then(|it| it.strip_prefix("recoverypoint/"))
        .context("no point has the topic")?;
    site.exits(&format!("backups verify {point} --url BUCKET"), 0, "Intact")?;
    for wrong in ["--topic gone", "--topic orders --exclude-topic orders", "--point 2001-01-01T00:00:00Z"] {
        site.exits(&format!("up --free-ports --restore BUCKET {wrong}"), 1, "RecoveryPointNotFound")?;
    }

    site.up(&format!("--restore BUCKET --topic gone --point {point}"))?.0.stop(Signal::TERM)?;
    site.exits("up --free-ports --restore --topic orders", 1, "cannot be changed")?;
    let (restored, new) = site.up("--data-dir .ottla/restored")?;
    ensure!(
        restored.text("/restoredFrom")? == point
            && site.ottla(&format!("topics list -o name -b {new}"))? == "topic/gone\n"
    );

    same(&expected, &site.clients.read(&new, "gone")?)
}

pub(super) fn accounts(site: &mut BackupSite<'_>) -> Result<()> {
    let mut more = String::new();
    for (name, first) in [("secure", 1), ("schemas", 2)] {
        let text = fs::read_to_string(site.context.root().join(format!("examples/{name}.yaml")))?;
        more.extend(
            text.replace(&format!("cluster: {name}"), "cluster: main")
                .split("---\n")
                .skip(first)
                .flat_map(|it| ["---\n", it]),
        );
    }

    site.spec["listeners"] = json!([
        {"name": "scram", "port": 9093, "type": "internal", "authentication": {"type": "scram-sha-512"}},
        {"name": "mutual", "port": 9094, "type": "internal", "tls": true, "authentication": {"type": "tls"}},
    ]);
    site.spec["authorization"] = json!({"type": "simple"});
    site.spec["schemaRegistry"] = json!({"enabled": true});
    site.spec["remoteStorage"]["url"] = "file:inside".into();

    // The schemas get a second version, which a new registry would number 1.
    site.write_manifest(1, &more.replace("\"long\"", "\"int\""))?;
    site.up("-f main.yaml --data-dir old")?.0.stop(Signal::TERM)?;
    site.write_manifest(1, &more)?;

    let (original, _) = site.up("-f main.yaml --data-dir old")?;
    for words in [
        "users set ann",
        "acls add --allow ann --producer --topic payments",
        "quotas set --user ann producer_byte_rate=123456",
    ] {
        site.ottla(&format!("{words} {}", admin(&original)?))?;
    }

    let state = |up: &Up| -> Result<Vec<String>> {
        let lists =
            ["users", "acls", "quotas"].iter().map(|kind| site.ottla(&format!("{kind} list {}", admin(up)?)));
        lists.chain([up.text("/schemas")]).collect()
    };
    site.next_point(&original)?;

    let expected = state(&original)?;
    ensure!(original.text("/schemas/1/version")? == "2");
    original.stop(Signal::KILL)?;
    site.exits("up --free-ports -f main.yaml --data-dir old --restore", 1, "the bucket is inside it")?;
    site.exits("up --free-ports -f main.yaml --data-dir new --restore", 1, "DATA-DIR/buckets/inside")?;
    site.up("--restore old/buckets/inside")?.0.stop(Signal::TERM)?;
    site.up("-f main.yaml --data-dir new --restore old/buckets/inside --take-over")?.0.stop(Signal::TERM)?;

    let (restored, _) = site.up("-f main.yaml --data-dir new")?;
    same(&expected, &state(&restored)?)?;
    let login = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=\
        org.apache.kafka.common.security.scram.ScramLoginModule required username=\"ann\" password=\"a-line-of-input\";";
    fs::write(
        site.dir.join("ann"),
        format!("{login}\nbootstrap.servers={}", restored.text("/listeners/0/bootstrap")?),
    )?;
    for file in ["ann", "new/users/shop/client.properties"] {
        site.ottla(&format!("produce payments --command-config {file}"))?;
        site.exits(&format!("produce orders --command-config {file}"), 1, "AUTHORIZATION_FAILED")?;
    }
    site.next_point(&restored).map(drop)
}
