//! Runs the Argo CD health checks of `examples/gitops` on a resource.

use std::fs;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::toolchains::require;
use crate::harness::{process, yaml};

const CHECKS: &str = "examples/gitops/argocd/health-checks.yaml";
/// Runs `script` on `obj` with no library, not even the methods of strings.
const SANDBOX: &str = r#"
local check = assert(load(script, "health.lua", "t", {obj = obj, ipairs = ipairs, pairs = pairs, type = type}))
getmetatable("").__index = nil
local health = check()
assert(type(health.message) == "string" and health.message ~= "", "no message")
io.write(health.status)
"#;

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
