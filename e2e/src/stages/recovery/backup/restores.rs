//! What a restore brings back, and who owns the bucket afterwards.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::lab::{Lab, admin, metrics};
use crate::harness::mirror::clients::{Record, same};
use crate::harness::mirror::eventually;
use crate::harness::ottla::up::Up;

const OTHER_OWNER: &str = "BucketOwnedByOtherCluster";

pub(super) fn drill(lab: &mut Lab<'_>) -> Result<()> {
    const TOPICS: &[&str] = &["orders", "tiered", "compacted", "empty"];
    let (original, old) = lab.original(1)?;
    lab.clients.create(&old, "tiered", 1, json!({"remote.storage.enable": true}))?;
    lab.clients.create(&old, "empty", 1, json!({"retention.ms": 123_456_789}))?;
    TOPICS[..2].iter().try_for_each(|topic| lab.clients.produce_transactions(&old, topic))?;
    lab.clients.create_compacted(&old, "compacted")?;
    lab.clients.commit(&old, "billing", "tiered", 2)?;
    let expected = lab.read(&old, TOPICS)?;
    lab.next_point(&original)?;
    lab.exits("backups verify --url BUCKET", 0, "Intact")?;
    eventually("the first verification", || lab.has_charted_metrics(&metrics(&original)?, "ottla_backup_"))?;
    ensure!(
        lab.item(&format!("topics describe orders -b {old}"))?["tiered"].is_null(),
        "orders is shown as tiered"
    );
    lab.clients.begin(&old, "never ended", "orders", 4)?;
    original.stop(Signal::KILL)?;
    lab.exits("up --free-ports -f main.yaml --data-dir old --restore", 1, "already has the data")?;
    fs::remove_dir_all(lab.dir.join("old"))?;

    let before = lab.bucket.snapshot()?;
    lab.spec["restore"] = json!({});
    lab.write_manifest(1, "")?;
    let (drill, new) = lab.up("-f main.yaml --data-dir new")?;
    let mut found = lab.read(&new, &TOPICS[..2])?;
    // The bucket may still have records that compaction has removed.
    found.extend(lab.read(&new, &TOPICS[2..])?.into_iter().filter(|it| expected.contains(it)));
    same(&expected, &found)?;
    lab.clients.has_no_open_transaction(&new, "orders")?;
    let resumed: Record = lab.clients.call("resume", &new, json!({"group": "billing", "topic": "tiered"}))?;
    ensure!(resumed.offset == 2, "the group resumes at {resumed:?}");
    lab.exits(&format!("topics describe empty -b {new} -o json"), 0, "123456789")?;
    lab.clients.produce_transactions(&new, "tiered")?;
    lab.ottla(&format!("topics delete orders --yes -b {new}"))?;
    for command in ["status", "remote status", "backups status"] {
        lab.exits(&format!("{command} -b {new}"), 0, "is a drill")?;
    }
    let page = metrics(&drill)?;
    let is_quiet = page.contains(&format!("{OTHER_OWNER}\"}} 0")) && !page.contains("\nottla_backup_");
    ensure!(is_quiet && !page.contains("\nottla_remote_upload_lag"), "the drill would fire an alert");
    // An owner would upload, and write a point, within this time.
    std::thread::sleep(std::time::Duration::from_secs(2));
    drill.stop(Signal::TERM)?;
    ensure!(lab.bucket.snapshot()? == before, "the drill has changed the bucket");
    Ok(())
}

pub(super) fn retention(lab: &mut Lab<'_>) -> Result<()> {
    let config = lab.spec["config"].clone();
    lab.spec["config"]["log.retention.ms"] = 987_654_321.into();
    let (original, _) = lab.original(1)?;
    lab.next_point(&original)?;
    original.stop(Signal::TERM)?;
    lab.spec["config"] = config;

    for expected in ["987654321", "3600000000"] {
        lab.write_manifest(1, "")?;
        let (restored, new) = lab.up("-f main.yaml --data-dir new --restore")?;
        lab.exits(&format!("configs describe topic orders --all -b {new}"), 0, expected)?;
        restored.stop(Signal::TERM)?;
        lab.spec["config"]["log.retention.hours"] = 1000.into();
    }
    Ok(())
}

pub(super) fn takeover(lab: &mut Lab<'_>) -> Result<()> {
    let (original, old) = lab.original(3)?;
    lab.clients.produce_transactions(&old, "orders")?;
    lab.next_point(&original)?;
    lab.write_manifest(1, "")?;
    lab.up("-f main.yaml --data-dir new --restore")?.0.stop(Signal::TERM)?;
    lab.exits("up --free-ports -f main.yaml --data-dir new --restore --take-over", 1, "BucketInUse")?;
    lab.next_point(&original).context("the drill has ended the original's backup")?;

    // The original has generation 1.
    let (successor, new) =
        lab.up("-f main.yaml --data-dir new --restore --take-over --takeover-generation 2")?;
    same(&lab.clients.read(&old, "orders")?, &lab.clients.read(&new, "orders")?)?;
    lab.clients.produce(&new, "orders", 10)?;
    lab.next_point(&successor)?;
    lab.clients.produce(&old, "orders", 50)?;
    eventually("the original's report", || lab.exits(&format!("backups status -b {old}"), 3, OTHER_OWNER))?;

    // A new cluster is refused like the drill.
    lab.exits("up --free-ports --restore BUCKET --take-over", 1, "BucketInUse")?;
    lab.next_point(&successor).context("the refused takeover has ended the successor's backup")?;
    let (_third, third) = lab.up("--restore BUCKET --take-over --takeover-generation 3")?;
    same(&lab.clients.read(&new, "orders")?, &lab.clients.read(&third, "orders")?)?;
    // A restored cluster that loses the bucket is no drill.
    eventually("the successor's report", || lab.exits(&format!("backups status -b {new}"), 3, OTHER_OWNER))?;
    lab.exits("backups verify --url BUCKET", 0, "Intact")
}

pub(super) fn deleted_topic(lab: &mut Lab<'_>) -> Result<()> {
    let (original, old) = lab.original(1)?;
    lab.clients.create(&old, "gone", 3, json!({}))?;
    lab.clients.produce(&old, "gone", 100)?;

    let expected = lab.clients.read(&old, "gone")?;
    lab.next_point(&original)?;
    lab.ottla(&format!("topics delete gone --yes -b {old}"))?;
    lab.next_point(&original)?;
    ensure!(lab.ottla("backups describe --url BUCKET -o name")? == "recoverypointtopic/orders\n");

    let points = lab.ottla("backups list --url BUCKET --topic gone -o name")?;
    let point = points
        .lines()
        .last()
        .and_then(|it| it.strip_prefix("recoverypoint/"))
        .context("no point has the topic")?;
    lab.exits(&format!("backups verify {point} --url BUCKET"), 0, "Intact")?;
    for wrong in ["--topic gone", "--topic orders --exclude-topic orders", "--point 2001-01-01T00:00:00Z"] {
        lab.exits(&format!("up --free-ports --restore BUCKET {wrong}"), 1, "RecoveryPointNotFound")?;
    }

    lab.up(&format!("--restore BUCKET --topic gone --point {point}"))?.0.stop(Signal::TERM)?;
    lab.exits("up --free-ports --restore --topic orders", 1, "cannot be changed")?;
    let (restored, new) = lab.up("--data-dir .ottla/restored")?;
    ensure!(
        restored.text("/restoredFrom")? == point
            && lab.ottla(&format!("topics list -o name -b {new}"))? == "topic/gone\n"
    );

    same(&expected, &lab.clients.read(&new, "gone")?)
}

pub(super) fn accounts(lab: &mut Lab<'_>) -> Result<()> {
    let mut more = String::new();
    for (name, first) in [("secure", 1), ("schemas", 2)] {
        let text = fs::read_to_string(lab.context.root().join(format!("examples/{name}.yaml")))?;
        more.extend(
            text.replace(&format!("cluster: {name}"), "cluster: main")
                .split("---\n")
                .skip(first)
                .flat_map(|it| ["---\n", it]),
        );
    }

    lab.spec["listeners"] = json!([
        {"name": "scram", "port": 9093, "type": "internal", "authentication": {"type": "scram-sha-512"}},
        {"name": "mutual", "port": 9094, "type": "internal", "tls": true, "authentication": {"type": "tls"}},
    ]);
    lab.spec["authorization"] = json!({"type": "simple"});
    lab.spec["schemaRegistry"] = json!({"enabled": true});
    lab.spec["remoteStorage"]["url"] = "file:inside".into();

    // The schemas get a second version, which a new registry would number 1.
    lab.write_manifest(1, &more.replace("\"long\"", "\"int\""))?;
    lab.up("-f main.yaml --data-dir old")?.0.stop(Signal::TERM)?;
    lab.write_manifest(1, &more)?;

    let (original, _) = lab.up("-f main.yaml --data-dir old")?;
    for words in [
        "users set ann",
        "acls add --allow ann --producer --topic payments",
        "quotas set --user ann producer_byte_rate=123456",
    ] {
        lab.ottla(&format!("{words} {}", admin(&original)?))?;
    }

    let state = |up: &Up| -> Result<Vec<String>> {
        let lists =
            ["users", "acls", "quotas"].iter().map(|kind| lab.ottla(&format!("{kind} list {}", admin(up)?)));
        lists.chain([up.text("/schemas")]).collect()
    };
    lab.next_point(&original)?;

    let expected = state(&original)?;
    ensure!(original.text("/schemas/1/version")? == "2");
    original.stop(Signal::KILL)?;
    lab.exits("up --free-ports -f main.yaml --data-dir old --restore", 1, "the bucket is inside it")?;
    lab.exits("up --free-ports -f main.yaml --data-dir new --restore", 1, "DATA-DIR/buckets/inside")?;
    lab.up("--restore old/buckets/inside")?.0.stop(Signal::TERM)?;
    lab.up("-f main.yaml --data-dir new --restore old/buckets/inside --take-over")?.0.stop(Signal::TERM)?;

    let (restored, _) = lab.up("-f main.yaml --data-dir new")?;
    same(&expected, &state(&restored)?)?;
    let login = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=\
        org.apache.kafka.common.security.scram.ScramLoginModule required username=\"ann\" password=\"a-line-of-input\";";
    fs::write(
        lab.dir.join("ann"),
        format!("{login}\nbootstrap.servers={}", restored.text("/listeners/0/bootstrap")?),
    )?;
    for file in ["ann", "new/users/shop/client.properties"] {
        lab.ottla(&format!("produce payments --command-config {file}"))?;
        lab.exits(&format!("produce orders --command-config {file}"), 1, "AUTHORIZATION_FAILED")?;
    }
    lab.next_point(&restored).map(drop)
}
