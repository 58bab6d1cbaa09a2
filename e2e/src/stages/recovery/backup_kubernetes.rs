//! The stage `backup-kubernetes`: `docs/backup/restore-a-cluster.md`, with a versioned bucket in MinIO on this host.

mod from_git;
mod local;
mod manifests;
mod planned_move;
mod pruned_topic;
mod workload;

use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::lab::bucket::{next_point, start_minio};
use crate::harness::lab::resources::{apply, patch, records};
use crate::harness::lab::{Lab, text};
use crate::harness::ottla::Ottla;
use crate::harness::scenarios::runner;
use crate::harness::servers::minio::Minio;
use crate::harness::tally::Tally;
use crate::harness::wait::eventually;
use manifests::{OF_TEAM, apply_all, apply_git, cluster, namespace, wait, wait_for_git};
use workload::Workload;

const MAIN: &str = "kafkacluster/main";
const SECOND: &str = "kafkacluster/second";
/// A user in the namespace `team` that outlives its cluster.
const SURVIVOR: &str = "kafkauser/team.survivor";
/// A resource that is deleted before the disaster, and leaves its topic.
const RELEASED: &str = "kafkatopic/released";

pub fn run(context: &Context) -> Result<Tally> {
    runner::in_lab(context, Version::selected()?, |lab, checks| {
        crate::harness::scenarios::installs(lab)?;
        let minio = &start_minio(lab)?;
        minio.client().enable_versioning()?;
        let started = Instant::now();
        let [shop, rescue, team, other] =
            ["shop", "rescue", "team", "other"].map(|name| namespace(lab, name));
        let shop = &shop?;
        let rescue = &rescue?;
        let team = &team?;
        let other = &other?;
        let mut check = |name: &str, result: Result<()>| {
            println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
            checks.check(name, result);
        };

        check("ottla up follows the same fields", local::same_fields(context));

        let git = &lab.in_namespace("git");
        let first_point = from_git::first_day(git, minio)?;
        check(
            "a deleted namespace comes back from the first day's manifests, twice",
            from_git::rebuilds(git, minio),
        );
        check("a pruned topic comes back by one apply, twice", pruned_topic::comes_back(git));
        check("a topic's restore needs a grant and a free name", pruned_topic::refusals(git, team));
        if context.full() {
            check(
                "an unfinished restore is cancelled, or outlives the operator and holds a scale-down",
                pruned_topic::interruptions(git),
            );
            check("an old point in a topic's spec needs a confirmation", pruned_topic::superseded(git));
        }
        check("an empty cluster on another's backup is not ready", from_git::without_restore(git, minio));
        check(
            "a takeover from a running owner or an old point stalls",
            from_git::stalls(git, minio, &first_point),
        );

        original(shop, team, minio)?;
        check("spec.restore changes no existing cluster", ignored(shop));
        check("a drill beside the original brings a deleted topic back", drill(shop, minio));

        let object = first_object(shop, minio)?;
        let password = secret(shop, "app", "password")?;
        let workload = Workload::start(shop, "main")?;
        next_point(shop, MAIN)?;
        destroy(shop)?;
        team.kubectl(&[&["delete"], &OF_TEAM[..]].concat())?;
        restore(rescue, other, minio, &object)?;
        check(
            "a restore that was corrected and killed keeps the promise",
            workload.compare(rescue, "second"),
        );
        check("only the former resources own their names again", owners(rescue, other, &password));
        check(
            "a drill takes over later, and a surviving user keeps its password",
            late_takeover(rescue, team, minio),
        );

        let moving = &namespace(lab, "moving")?;
        check("an annotation requests a point", planned_move::requested_point(moving, minio));
        check(
            "a stopped cluster is restored with all records",
            planned_move::stop_and_restore(moving, minio),
        );
        Ok(())
    })
}

/// The resources are older than the backup.
fn original(shop: &Lab, team: &Lab, minio: &Minio) -> Result<()> {
    let mut spec = cluster(minio, 2, Value::Null);
    spec["remoteStorage"]["backup"] = false.into();
    spec["config"]["log.retention.hours"] = 1000.into();
    apply(shop, "KafkaCluster", "main", &spec)?;
    apply_git(shop, "main")?;
    apply_all(shop, ("shop", "main"), &[RELEASED])?;
    apply_all(team, ("shop", "main"), &[SURVIVOR])?;
    wait_for_git(shop, "Ready")?;
    shop.ottla("main", &["topics", "create", "deleted", "--partitions=1"], "")?;
    ["notes", "deleted"].iter().try_for_each(|topic| shop.produce("main", topic, &records(0..100)))?;
    patch(shop, MAIN, &json!({"remoteStorage": {"backup": true}}))?;
    shop.wait_ready(MAIN)?;
    shop.wait(MAIN, "condition=BackupReady")?;
    shop.kubectl(&["delete", RELEASED]).map(drop)
}

fn ignored(shop: &Lab) -> Result<()> {
    let before = pods(shop)?;
    patch(shop, MAIN, &json!({"restore": {"takeOver": true}}))?;
    shop.wait_reason(MAIN, "Restored", "RestoreIgnored")?;
    shop.wait_ready(MAIN)?;
    ensure!(pods(shop)? == before, "a pod was restarted");
    Ok(())
}

fn drill(shop: &Lab, minio: &Minio) -> Result<()> {
    let drill = "kafkacluster/drill";
    let link = "kafkamirrorlink/undelete";
    let point = next_point(shop, MAIN)?;
    shop.ottla("main", &["topics", "delete", "deleted", "--yes"], "")?;
    apply(shop, "KafkaCluster", "drill", &cluster(minio, 1, json!({"point": point, "topics": ["deleted"]})))?;

    let spec = json!({"source": {"cluster": "drill"}, "target": {"cluster": "main"}, "mode": "OffsetPreserving", "topics": {"include": ["deleted"]}});
    apply(shop, "KafkaMirrorLink", "undelete", &spec)?;
    apply(shop, "KafkaConnect", "sinks", &json!({"cluster": "drill"}))?;
    shop.wait_ready(drill)?;
    shop.wait_reason(drill, "RemoteStorageReady", "RestoreDrill")?;
    [link, "kafkaconnect/sinks"].iter().try_for_each(|it| wait(shop, it, "RestoreDrill"))?;
    shop.kubectl(&["delete", "kafkaconnect/sinks"])?;
    shop.kubectl(&["annotate", drill, "ottla.dev/allow-workers=true"])?;
    shop.wait_ready(link)?;
    patch(shop, link, &json!({"state": "Promoted", "writersStopped": true}))?;
    shop.wait(link, "condition=Promoted")?;
    ensure!(shop.consume("main", "deleted")? == records(0..100), "the topic has other records");

    shop.wait_reason(MAIN, "RemoteStorageReady", "AsWanted")
}

fn destroy(lab: &Lab) -> Result<()> {
    let namespace = format!("namespace/{}", lab.namespace);
    lab.kubectl(&["delete", &namespace, "--wait=false"])?;
    eventually("the namespace and its volumes to be deleted", || {
        // Brokers would wait for their controller, which is gone.
        lab.kubectl(&["delete", "pods", "--all", "--grace-period=1", "--wait=false"])?;
        ensure!(lab.find(&namespace)?.is_none(), "the namespace is left");

        let is_own = |volume: &Value| text(volume, "/spec/claimRef/namespace") == lab.namespace;
        ensure!(!lab.get_list("pv", "")?.iter().any(is_own), "a volume is left");
        Ok(())
    })
}

/// A wrong point holds the restore in its first phase, and a corrupt object in its last.
fn restore(rescue: &Lab, other: &Lab, minio: &Minio, object: &str) -> Result<()> {
    minio.invert(object)?;
    apply_all(
        other,
        ("rescue", "second"),
        &["kafkatopic/orders", "kafkauser/app", "kafkaschema/orders-value"],
    )?;
    apply(
        rescue,
        "KafkaCluster",
        "second",
        &cluster(minio, 3, json!({"takeOver": true, "point": "2020-01-01T00:00:00Z"})),
    )?;
    apply_git(rescue, "second")?;
    wait(rescue, SECOND, "RecoveryPointNotFound")?;
    patch(rescue, SECOND, &json!({"restore": {"point": null}}))?;
    wait(rescue, SECOND, "RemoteRecordsMissing")?;
    let status = rescue.get(SECOND)?["status"].take();
    let name = object.rsplit('/').next().unwrap_or(object);
    ensure!(
        status["restore"]["phase"] == "Records" && status.to_string().contains(name),
        "the status is {status}"
    );
    wait_for_git(rescue, "Restoring")?;
    ensure!(rescue.get_list("deployments", "")?.is_empty(), "the registry did not wait");

    for pod in ["pod/second-nodes-0", "pod/second-more-1"] {
        eventually("a broker to kill", || rescue.kill(&rescue.get(pod)?, "broker"))?;
    }
    rescue.kill(&rescue.operator()?, "operator")?;
    minio.invert(object)?;
    rescue.wait_ready(SECOND)?;
    ensure!(rescue.consume("second", "notes")? == records(0..100), "the repaired topic has other records");
    let before = pods(rescue)?;
    patch(rescue, SECOND, &json!({"restore": null}))?;
    rescue.wait_ready(SECOND)?;
    ensure!(pods(rescue)? == before, "the removal of spec.restore restarted a pod");
    Ok(())
}

fn owners(rescue: &Lab, other: &Lab, old_password: &str) -> Result<()> {
    wait_for_git(rescue, "Ready")?;
    for (resource, reason) in [
        ("kafkatopic/orders", "TopicTaken"),
        ("kafkauser/app", "UserTaken"),
        ("kafkaschema/orders-value", "SubjectTaken"),
    ] {
        wait(other, resource, reason)?;
    }

    apply_all(rescue, ("rescue", "second"), &[RELEASED, SURVIVOR])?;
    wait(rescue, RELEASED, "Ready")?;
    wait(rescue, SURVIVOR, "UserExists")?;
    ensure!(secret(rescue, "app", "password")? != old_password, "the password is the same");

    logs_in(rescue, "app")?;
    let configs = rescue.ottla("second", &["configs", "describe", "topic", "notes", "--all"], "")?.stdout;
    ensure!(configs.contains("3600000000"), "the original's retention is lost: {configs}");
    Ok(())
}

/// Restores the backup of the restored cluster, under the original's name.
fn late_takeover(rescue: &Lab, team: &Lab, minio: &Minio) -> Result<()> {
    let shop = &namespace(rescue, "shop")?;
    let password = secret(team, "team.survivor", "password")?;
    next_point(rescue, SECOND)?;
    apply(shop, "KafkaCluster", "main", &cluster(minio, 1, json!({})))?;
    shop.wait_reason(MAIN, "Restored", "RestoreDrill")?;
    wait(team, SURVIVOR, "Ready")?;
    ensure!(secret(team, "team.survivor", "password")? == password, "the password has changed");

    logs_in(team, "team.survivor")?;
    // The owner, which has generation 2 since its own takeover, still runs. So this one needs a confirmation.
    patch(shop, MAIN, &json!({"restore": {"takeOver": true}, "remoteStorage": {"takeoverGeneration": 3}}))?;
    shop.wait_reason(MAIN, "Restored", "RestoreComplete")?;
    next_point(shop, MAIN)?;
    rescue.wait_reason(SECOND, "BackupReady", "BucketOwnedByOtherCluster")
}

/// The key of the first data object of the topic `notes`.
fn first_object(shop: &Lab, minio: &Minio) -> Result<String> {
    let folder = format!("main/topics/{}/0/", text(&shop.get("kafkatopic/notes")?, "/status/topicId"));
    let keys = minio.client().current_versions(&folder)?.into_keys();
    keys.filter(|key| key.ends_with(".data")).min().context("the topic has no object")
}

fn pods(lab: &Lab) -> Result<String> {
    lab.kubectl(&["get", "pods", "-o=jsonpath={.items[*].metadata.uid}"])
}

fn secret(lab: &Lab, name: &str, key: &str) -> Result<String> {
    lab.kubectl(&[
        "get",
        "secret",
        name,
        &format!("-o=go-template={{{{index .data \"{key}\" | base64decode}}}}"),
    ])
}

fn logs_in(lab: &Lab, user: &str) -> Result<()> {
    let file = lab.context.scratch("user")?.join("client.properties");
    eventually("a login with the user's Secret", || {
        std::fs::write(&file, secret(lab, user, "client.properties")?)?;
        Ottla::new(lab.context)?.words("topics list").command_config(&file).run().map(drop)
    })
}
