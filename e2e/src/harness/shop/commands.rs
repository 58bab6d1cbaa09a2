//! `ottla` against the stage's clusters.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;
use serde_json::Value;

use crate::harness::lab::{LIMIT, Lab};
use crate::harness::process;
use crate::harness::scenarios::secure::entry;

/// A file with the client properties of a cluster's user `shop`.
pub fn properties(lab: &Lab, cluster: &str) -> Result<PathBuf> {
    let file = lab.context.scratch("user")?.join("client.properties");
    std::fs::write(&file, entry(lab, &format!("{cluster}-shop"), "client.properties")?)?;
    Ok(file)
}

/// On this host, as that user.
pub fn as_user(lab: &Lab, cluster: &str, arguments: &[&str], input: &str) -> Result<String> {
    let name = arguments.join(" ");
    let mut ottla = Command::new(lab.context.cli()?);
    ottla.args(arguments).arg("--command-config").arg(properties(lab, cluster)?);
    Ok(process::run_with_input(&name, &mut ottla, process::input(input)?, LIMIT)?.success(&name)?.stdout)
}

/// In a cluster's pod, where it has every right.
pub fn as_admin(lab: &Lab, cluster: &str, arguments: &str) -> Result<String> {
    lab.kubectl(&Vec::from_iter(format!("exec {cluster}-nodes-0 -- ottla {arguments}").split(' ')))
}

/// The committed records of a topic.
pub fn records(lab: &Lab, cluster: &str, topic: &str) -> Result<Vec<Value>> {
    parse(&as_admin(
        lab,
        cluster,
        &format!("consume {topic} --from-beginning --exit-at-end --read-committed -o=jsonl"),
    )?)
}

/// Records in JSON lines, by partition and offset.
pub fn parse(lines: &str) -> Result<Vec<Value>> {
    let mut records: Vec<Value> = lines.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    records.sort_by_key(|record| (record["partition"].as_i64(), record["offset"].as_i64()));
    Ok(records)
}
