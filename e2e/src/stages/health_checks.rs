//! The stage `health-checks`: the Argo CD health checks against the resources in `e2e/health`, which the stage `gitops`
//! recorded from a running operator. A file's name starts with the health that it must get.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};
use crate::harness::yaml;
use crate::harness::{process, require};

const CHECKS: &str = "examples/gitops/argocd/health-checks.yaml";
/// Runs `script` on `obj` with no library, not even the methods of strings.
const SANDBOX: &str = r#"
local check = assert(load(script, "health.lua", "t", {obj = obj, ipairs = ipairs, pairs = pairs, type = type}))
getmetatable("").__index = nil
local health = check()
assert(type(health.message) == "string" and health.message ~= "", "no message")
io.write(health.status)
"#;

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut covered = BTreeSet::new();
    for entry in fs::read_dir(context.root().join("e2e/health")).context("cannot list e2e/health")? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let expected = name.split('-').next().unwrap_or_default();
        let mut object: Value =
            serde_json::from_slice(&fs::read(&path)?).with_context(|| name.to_string())?;
        covered.insert(format!("{expected} {}", object["kind"].as_str().unwrap_or_default()));
        checks.check(&name, expect(context, &object, expected));

        object["metadata"]["generation"] =
            (object["metadata"]["generation"].as_i64().unwrap_or(0) + 1).into();
        checks.check(format_args!("{name} with a newer spec"), expect(context, &object, "Progressing"));

        object["status"].take();
        checks.check(format_args!("{name} without a status"), expect(context, &object, "Progressing"));
    }

    for kind in ["KafkaCluster", "KafkaTopic", "KafkaUser", "KafkaMirrorLink"] {
        let suspended = ["KafkaCluster", "KafkaMirrorLink"].contains(&kind).then_some("Suspended");
        for health in ["Healthy", "Progressing", "Degraded"].into_iter().chain(suspended) {
            let case = format!("{health} {kind}");
            checks.that(&case, covered.contains(&case), "e2e/health has no such resource");
        }
    }

    outages(context, &mut checks)?;
    Ok(checks.tally())
}

/// Gives a recorded healthy cluster the reasons of `Ready` and `Available` that it has while nodes are down.
fn outages(context: &Context, checks: &mut Checks) -> Result<()> {
    let recorded = fs::read(context.root().join("e2e/health/Healthy-KafkaCluster-Ready.json"))?;
    for (ready, available, has_been_ready, expected) in [
        ("Starting", "QuorumLost", true, "Degraded"),
        ("Starting", "PartitionsWithoutLeader", true, "Degraded"),
        ("WaitingForApproval", "NodesNotReady", true, "Degraded"),
        ("Restarting", "PartitionsWithoutLeader", true, "Progressing"),
        ("Starting", "QuorumLost", false, "Progressing"),
    ] {
        let mut object: Value = serde_json::from_slice(&recorded)?;
        for condition in object["status"]["conditions"].as_array_mut().context("no conditions")? {
            let reason = match condition["type"].as_str() {
                Some("Ready") => ready,
                Some("Available") => available,
                _ => continue,
            };
            condition["status"] = "False".into();
            condition["reason"] = reason.into();
        }

        if !has_been_ready {
            object["status"]["image"].take();
        }

        checks.check(
            format_args!("a cluster with {ready} and {available}"),
            expect(context, &object, expected),
        );
    }
    Ok(())
}

/// Fails unless the health check of the object's kind returns `expected`.
pub fn expect(context: &Context, object: &Value, expected: &str) -> Result<()> {
    require::on_path("lua5.4", "lua5.4")?;
    let patch: Value = yaml::from_slice(&fs::read(context.root().join(CHECKS))?)?;
    let key =
        format!("resource.customizations.health.ottla.dev_{}", object["kind"].as_str().unwrap_or_default());
    let script = patch["data"].get(&key).with_context(|| format!("{CHECKS} has no {key}"))?;
    let program = format!("local obj, script = {}, {}\n{SANDBOX}", literal(object), literal(script));
    let mut lua = Command::new("lua5.4");
    let output =
        process::run_with_input("lua", lua.arg("-"), process::input(&program)?, Duration::from_secs(60))?;
    let health = output.success("lua")?.stdout;
    ensure!(health == expected, "the health is {health}, not {expected}: {}", object["status"]);
    Ok(())
}

/// A JSON value as a Lua expression.
fn literal(value: &Value) -> String {
    let string =
        |text: &str| format!("'{}'", text.bytes().map(|byte| format!("\\{byte:03}")).collect::<String>());
    let table = |entries: Vec<String>| format!("{{{}}}", entries.join(","));
    match value {
        Value::Null => "nil".to_owned(),
        Value::Bool(_) | Value::Number(_) => value.to_string(),
        Value::String(text) => string(text),
        Value::Array(items) => table(items.iter().map(literal).collect()),
        Value::Object(fields) => {
            table(fields.iter().map(|(key, value)| format!("[{}]={}", string(key), literal(value))).collect())
        }
    }
}
