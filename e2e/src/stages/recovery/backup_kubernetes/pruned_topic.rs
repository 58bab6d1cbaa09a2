//! `spec.restore` of a `KafkaTopic`: `docs/backup/restore-a-topic.md`.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::MAIN;
use super::from_git::write_point;
use super::manifests::{stall, wait};
use crate::harness::lab::resources::{apply, patch, records};
use crate::harness::lab::{Lab, text};

const NAME: &str = "team.events";
const EVENTS: &str = "kafkatopic/team.events";
const GROUP: &str = "team.billing";
const THROTTLE: &str = "ottla.remote.restore.max.bytes.per.second";

/// The last records are only in what the leader uploads when the topic is deleted.
pub fn comes_back(git: &Lab) -> Result<()> {
    apply(
        git,
        "KafkaTopic",
        NAME,
        &json!({"cluster": "main", "partitions": 1, "config": {"retention.ms": -1}, "deletionPolicy": "Delete"}),
    )?;
    git.wait_ready(EVENTS)?;
    write_point(git)?;

    for count in [10, 20] {
        git.produce("main", NAME, &records(count - 10..count - 5))?;
        consume_as_group(git)?;
        git.produce("main", NAME, &records(count - 5..count))?;
        git.kubectl(&["delete", EVENTS])?;
        ensure!(!is_listed(git, NAME)?, "the pruned topic is left");

        apply(git, "KafkaTopic", NAME, &json!({"cluster": "main", "clusterNamespace": "git"}))?;
        stall(git, EVENTS, "TopicInBackup")?;
        ensure!(!is_listed(git, NAME)?, "a plain revert has created an empty topic");

        apply_restore(git, NAME, json!({"groups": [GROUP]}))?;
        wait(git, EVENTS, "Ready")?;
        ensure!(git.consume("main", NAME)? == records(0..count), "the topic lacks some of {count} records");
        ensure!(
            consume_as_group(git)? == records(count - 5..count),
            "the group did not continue at its offset"
        );

        let status = git.get(EVENTS)?["status"].take();
        ensure!(status["restore"]["phase"] == "Complete", "the status is {status}");
        let configs = git.ottla("main", &["configs", "describe", "topic", NAME], "")?.stdout;
        ensure!(configs.contains("retention.ms"), "the restored retention was reset: {configs}");
    }
    keeps_its_configs_for_a_new_resource(git)
}

/// The new resource has neither `restore` nor the old one's status.
fn keeps_its_configs_for_a_new_resource(git: &Lab) -> Result<()> {
    patch(git, EVENTS, &json!({"deletionPolicy": "Retain"}))?;
    git.kubectl(&["delete", EVENTS])?;
    apply(git, "KafkaTopic", NAME, &json!({"cluster": "main"}))?;
    git.wait_ready(EVENTS)?;

    let status = git.get(EVENTS)?["status"].take();
    ensure!(status["inheritedConfig"] == json!(["retention.ms"]), "the status is {status}");
    let configs = git.ottla("main", &["configs", "describe", "topic", NAME], "")?.stdout;
    ensure!(configs.contains("retention.ms"), "the new resource has reset the retention: {configs}");
    Ok(())
}

pub fn refusals(git: &Lab, team: &Lab) -> Result<()> {
    let copy = "kafkatopic/team.copy";
    apply_restore(team, "team.copy", json!({"topic": "orders"}))?;
    let message = stall(team, copy, "NotGranted")?;
    ensure!(message.contains("allowRestores"), "the message is: {message}");

    let grant = json!({"namespace": "team", "prefixes": ["team."], "allowRestores": true});
    patch(git, MAIN, &json!({"userNamespaces": [grant]}))?;
    patch(team, copy, &json!({"restore": {"topic": "team.unknown"}}))?;
    stall(team, copy, "RecoveryPointNotFound")?;
    patch(team, copy, &json!({"restore": {"topic": "orders"}}))?;
    stall(team, copy, "NotGranted")?;

    // The resource has its finalizer by now, but the topic is not its own.
    git.ottla("main", &["topics", "create", "team.copy"], "")?;
    patch(team, copy, &json!({"restore": {"topic": NAME}}))?;
    stall(team, copy, "TopicExists")?;

    git.ottla("main", &["topics", "delete", "team.copy", "--yes"], "")?;
    wait(team, copy, "Ready")?;
    ensure!(git.consume("main", "team.copy")? == records(0..20), "the copy has other records");

    patch(team, copy, &json!({"deletionPolicy": "Retain"}))?;
    team.kubectl(&["delete", copy]).map(drop)
}

/// The throttle keeps the restores unfinished.
pub fn interruptions(git: &Lab) -> Result<()> {
    let nodes = git.get(MAIN)?["spec"]["pools"][0].take();
    let more = json!({"name": "more", "roles": ["broker"], "replicas": 1, "firstNodeId": 1, "storage": {"size": "1Gi"}});
    patch(git, MAIN, &json!({"pools": [nodes, more], "changes": {"allowUnavailable": true}}))?;
    git.wait_ready(MAIN)?;

    let lines: Vec<String> = records(0..4000).iter().map(|number| number.repeat(1000)).collect();
    git.ottla("main", &["topics", "create", "large", "--partitions=2", "--replication-factor=1"], "")?;
    git.produce("main", "large", &lines)?;
    write_point(git)?;
    patch(git, MAIN, &json!({"config": {THROTTLE: 65_536}}))?;
    git.wait_ready(MAIN)?;

    let slow = "kafkatopic/slow";
    let begin = || {
        apply_restore(git, "slow", json!({"topic": "large"}))?;
        git.wait(slow, "jsonpath={.status.restore.phase}=Records")
    };
    begin()?;
    git.kubectl(&["delete", slow])?;

    // A new resource would wait for a restore that was not cancelled.
    begin()?;
    git.kill(&git.operator()?, "operator")?;
    ensure!(!is_listed(git, "slow")?, "clients see the unfinished topic");

    // The broker that leaves has the only replica of one partition.
    patch(git, MAIN, &json!({"pools": [nodes]}))?;
    wait(git, MAIN, "Restoring")?;

    patch(git, MAIN, &json!({"config": {THROTTLE: 1 << 30}}))?;
    wait(git, slow, "Ready")?;
    wait(git, MAIN, "Ready")?;

    let mut restored = git.consume("main", "slow")?;
    restored.sort();
    ensure!(restored == lines, "the topic has other records");
    Ok(())
}

pub fn superseded(git: &Lab) -> Result<()> {
    let resource = "kafkatopic/earlier";
    let restore = json!({"topic": NAME, "point": write_point(git)?});
    apply_restore(git, "earlier", restore.clone())?;
    wait(git, resource, "Ready")?;

    let id = text(&git.get(resource)?, "/status/topicId").to_owned();
    git.produce("main", "earlier", &records(20..30))?;
    git.kubectl(&["delete", resource])?;

    apply_restore(git, "earlier", restore)?;
    let message = stall(git, resource, "RecoveryPointSuperseded")?;
    ensure!(message.contains(&id), "the message lacks the topic id {id}: {message}");

    patch(git, resource, &json!({"restore": {"supersedes": id}}))?;
    wait(git, resource, "Ready")?;
    ensure!(git.consume("main", "earlier")? == records(0..20), "the topic is not that of the point");
    Ok(())
}

fn apply_restore(lab: &Lab, name: &str, restore: Value) -> Result<()> {
    let spec =
        json!({"cluster": "main", "clusterNamespace": "git", "restore": restore, "deletionPolicy": "Delete"});
    apply(lab, "KafkaTopic", name, &spec)
}

fn consume_as_group(git: &Lab) -> Result<Vec<String>> {
    let output =
        git.ottla("main", &["consume", NAME, "--group", GROUP, "--from-beginning", "--exit-at-end"], "")?;
    Ok(output.stdout.lines().map(str::to_owned).collect())
}

fn is_listed(git: &Lab, topic: &str) -> Result<bool> {
    Ok(git.ottla("main", &["topics", "list"], "")?.stdout.contains(topic))
}
