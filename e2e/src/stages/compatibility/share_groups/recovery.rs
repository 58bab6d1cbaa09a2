//! A group's state after its broker or its cluster has changed. The clusters run under `ottla up`.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Result, ensure};
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::harness::clients::share::{Queue, SETTINGS, STATE_TOPIC};
use crate::harness::cluster::now_ms;
use crate::harness::context::Context;
use crate::harness::ottla::up::Up;
use crate::harness::wait::eventually;

fn resource(kind: &str, name: &str, spec: &Value) -> String {
    format!(
        "---\n{}\n",
        json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec})
    )
}

fn spec(node_count: u32) -> Value {
    json!({
        "pools": [{"name": "nodes", "roles": ["broker", "controller"], "replicas": node_count, "storage": {"size": "1Gi"}}],
        "listeners": [{"name": "internal", "port": 9092, "type": "internal"}],
        "config": BTreeMap::from(SETTINGS),
    })
}

fn spec_with_bucket(context: &Context) -> Result<Value> {
    let mut spec = spec(1);
    spec["remoteStorage"] =
        json!({"url": format!("file://{}", context.scratch("bucket")?.display()), "backup": true});
    spec["config"]["log.initial.task.delay.ms"] = 0.into();
    spec["config"]["log.retention.check.interval.ms"] = 100.into();
    spec["config"]["ottla.remote.upload.interval.ms"] = 1000.into();
    Ok(spec)
}

fn up(context: &Context, dir: &Path, manifest: &str) -> Result<Up> {
    std::fs::write(dir.join("main.yaml"), manifest)?;
    Up::start(context, &dir.join("main.yaml"), &dir.join("data"))
}

/// Starts a cluster on new volumes, and points the clients at it.
fn start(context: &Context, queue: &mut Queue, spec: &Value) -> Result<Up> {
    let up = up(context, &context.scratch("share")?, &resource("KafkaCluster", "main", spec))?;
    queue.bootstrap = up.text("/bootstrap")?;
    Ok(up)
}

/// Waits until a number in the JSON of an `ottla` command has reached `least`.
fn wait_for(up: &Up, words: &[&str], field: &str, least: i64) -> Result<()> {
    eventually(field, || {
        let status: Value = serde_json::from_str(&up.ottla(&[words, &["-o", "json"]].concat(), "")?.stdout)?;
        ensure!(status["items"][0][field].as_i64() >= Some(least), "{status}");
        Ok(())
    })
}

/// A new member gets exactly these deliveries, and leaves.
fn visit(queue: &mut Queue, expected: &str, end: i64) -> Result<()> {
    queue.join("visitor")?;
    queue.drains("visitor", expected, &[end])?;
    queue.leave()
}

/// A group with the default reset to `latest` has finished `a`, `c` and `d`, released `b`, and not yet received `e`.
fn leave_backlog(queue: &mut Queue) -> Result<()> {
    queue.call::<()>("create", json!({}))?;
    visit(queue, "", 0)?;
    queue.join("one")?;
    queue.release_one_of_four("one", 0)?;
    queue.leave()?;
    queue.produce("e")
}

pub(super) fn leader_changes(context: &Context, queue: &mut Queue) -> Result<()> {
    let up = start(context, queue, &spec(3))?;
    let topic = queue.name.clone();
    queue.call::<()>("create", json!({}))?;
    queue.lead(&topic, 0)?;
    // The group resolves `latest`, and has acknowledged nothing when the leader changes.
    visit(queue, "", 0)?;
    queue.produce("z")?;
    queue.lead(&topic, 1)?;
    queue.lead(STATE_TOPIC, 0)?;
    queue.join("one")?;
    queue.drains("one", "z1", &[1])?;

    queue.release_one_of_four("one", 1)?;
    queue.lead(&topic, 2)?;
    queue.lead(STATE_TOPIC, 1)?;
    queue.drains("one", "b2", &[5])?;

    queue.release_one_of_four("one", 5)?;
    queue.leave()?;
    (0..3).try_for_each(|node| up.kill(node))?;
    visit(queue, "b2", 9)
}

pub(super) fn tiered(context: &Context, queue: &mut Queue) -> Result<()> {
    let up = start(context, queue, &spec_with_bucket(context)?)?;
    queue.create(&json!({"remote.storage.enable": true, "local.retention.ms": 1}))?;
    queue.configure("share.isolation.level", "read_committed")?;
    queue.call::<()>("produce", json!({"keys": "x", "commit": false}))?;
    queue.produce("ab")?;
    wait_for(&up, &["remote", "status", &queue.name], "localStartOffset", 4)?;
    queue.join("one")?;
    queue.receives("one", "a1 b1")?;
    queue.acknowledge("one", &json!({"b": "RELEASE"}))?;
    queue.produce("c")?;
    queue.drains("one", "b2 c1", &[5])?;
    queue.leave()?;
    up.stop(Signal::TERM)
}

pub(super) fn restore(context: &Context, queue: &mut Queue) -> Result<()> {
    let mut spec = spec_with_bucket(context)?;
    let original = start(context, queue, &spec)?;
    leave_backlog(queue)?;
    wait_for(&original, &["backups", "status"], "pointTimeMs", now_ms()? + 1)?;
    original.stop(Signal::KILL)?;
    spec["restore"] = json!({});
    let restored = start(context, queue, &spec)?;
    visit(queue, "b1 c1 d1 e1", 5)?;
    restored.stop(Signal::TERM)
}

pub(super) fn failover(context: &Context, queue: &mut Queue) -> Result<()> {
    context.mirror()?; // beside `ottla`, where `up` finds it
    let standby = |state: &str| {
        let link = json!({
            "source": {"cluster": "main"}, "target": {"cluster": "standby"}, "mode": "OffsetPreserving", "state": state,
            "groups": {"intervalSeconds": 1},
        });
        resource("KafkaCluster", "standby", &spec(1)) + &resource("KafkaMirrorLink", "link", &link)
    };

    let dir = context.scratch("share")?;
    let both = up(context, &dir, &(resource("KafkaCluster", "main", &spec(1)) + &standby("Mirroring")))?;
    queue.bootstrap = both.text("/clusters/0/bootstrap")?;
    leave_backlog(queue)?;
    queue.bootstrap = both.text("/clusters/1/bootstrap")?;
    queue.is_at(1, 4)?;
    both.stop(Signal::TERM)?;

    let alone = up(context, &dir, &standby("FailedOver"))?;
    queue.bootstrap = alone.text("/bootstrap")?;
    queue.produce("f")?;
    visit(queue, "b1 c1 d1 e1 f1", 6)?;
    alone.stop(Signal::TERM)
}
