//! `spec.topicPolicies` and `maxUsers` under `ottla up`, over several runs on one directory.

use std::fs;

use anyhow::{Result, ensure};
use rustix::process::Signal;

use super::{LIMIT, quickstart};
use crate::harness::context::Context;
use crate::harness::ottla::up::{Up, up};
use crate::harness::process;

const SMALL: &str = "topicPolicies: [{name: small, partitions: {max: 1}, allowDeletion: false}]";
const BOUNDED: &str =
    "topicPolicies: [{name: small, allowDeletion: false, config: [{name: retention.ms, min: 3600000}]}]";
const VIOLATION: &str = "topic 'greetings' violates policy 'small'";
const USER: &str = "---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: shop.app, namespace: shop}
spec: {cluster: quickstart, clusterNamespace: kafka}
";

pub(super) fn follow_the_file(context: &Context) -> Result<()> {
    let dir = context.scratch("policies")?;
    let file = dir.join("cluster.yaml");
    let data = dir.join("data");
    let write = |policies: &str, max_users: u32| -> Result<()> {
        let grant =
            format!("userNamespaces: [{{namespace: shop, prefixes: [shop.], maxUsers: {max_users}}}]");
        let text = quickstart(context)?.replace("  pools: ", &format!("  {policies}\n  {grant}\n  pools: "));
        // The topic has the brokers' retention.
        Ok(fs::write(&file, text.replace("retention.ms: 604800000", "segment.ms: 604800000") + USER)?)
    };
    let is_refused = |says: &str| -> Result<()> {
        let output = process::run("up", &mut up(context, &file, &data)?, LIMIT)?;
        ensure!(
            !output.status.success() && output.stderr.contains(says),
            "expected '{says}': {}",
            output.text()
        );
        Ok(())
    };

    // The policy precedes the first topic, and goes with its field.
    write(SMALL, 0)?;
    is_refused(VIOLATION)?;
    write("", 0)?;
    is_refused("has 0 user(s), and its maxUsers")?;
    write("", 1)?;
    Up::start(context, &file, &data)?.stop(Signal::INT)?;

    // The topic and the user exist now, and stay.
    write(SMALL, 0)?;
    let running = Up::start(context, &file, &data)?;
    let log = fs::read_to_string(running.log())?;
    ensure!(log.contains(&format!("warning: {VIOLATION}")), "the violation is not reported: {log}");
    running.stop(Signal::INT)?;

    // No broker starts with a default that would delete protected records, however often that is tried.
    let with_default =
        |hours: u32, policies: &str| format!("{policies}\n  config: {{log.retention.hours: {hours}}}");
    write(&with_default(1, SMALL), 1)?;
    is_refused("topic 'greetings' is protected by policy 'small'")?;
    is_refused("topic 'greetings' is protected by policy 'small'")?;

    // Within the policy's bound it is set dynamically, and the next start has it in the file.
    write(&with_default(1, BOUNDED), 1)?;
    for is_in_file in [false, true] {
        Up::start(context, &file, &data)?.stop(Signal::INT)?;
        let properties = fs::read_to_string(data.join("node-0/server.properties"))?;
        ensure!(properties.contains("log.retention.ms=604800000") != is_in_file, "{properties}");
    }
    Ok(())
}
