//! `ottla` against the stage's clusters.

use std::path::PathBuf;

use anyhow::Result;
use serde_json::Value;

use crate::harness::lab::Lab;
use crate::harness::ottla::Ottla;
use crate::harness::scenarios::secure::entry;

/// A file with the client properties of a cluster's user `shop`.
pub fn properties(lab: &Lab, cluster: &str) -> Result<PathBuf> {
    let file = lab.context.scratch("user")?.join("client.properties");
    std::fs::write(&file, entry(lab, &format!("{cluster}-shop"), "client.properties")?)?;
    Ok(file)
}

/// On this host, as that user.
pub fn as_user(lab: &Lab, cluster: &str, arguments: &[&str], input: &str) -> Result<String> {
    let ottla = Ottla::new(lab.context)?.args(arguments).command_config(properties(lab, cluster)?);
    Ok(ottla.input(input).run()?.stdout)
}

/// The committed records of a topic.
pub fn records(lab: &Lab, cluster: &str, topic: &str) -> Result<Vec<Value>> {
    parse(&lab.as_admin(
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
