//! The stage `codec-oracle`: compares the wire codec with Apache Kafka's own message classes.
//!
//! Random instances of every message in every version go both ways: each side must decode what the other encoded to the
//! same JSON, and encode it again to the same bytes. What only Ottla has is listed as unproven; what only this Kafka
//! release has is a failure.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};

/// Instances of each message and version, each way.
const EACH: u64 = 20;
const EACH_FULL: u64 = 500;
const LIMIT: Duration = Duration::from_secs(1200);
/// How many differences are printed.
const SHOWN_MAX: usize = 20;

/// The results of a comparison.
#[derive(Debug)]
pub struct Report {
    /// Pairs of message and version, each by several instances in both directions.
    pub compared: usize,
    /// Instances in both directions.
    pub instances: usize,
    /// The message versions that only Ottla has.
    pub unproven: Vec<String>,
    /// Those that only this Kafka release has.
    pub missing: Vec<String>,
    /// Instances that are not the same on both sides, and how.
    pub differences: Vec<String>,
}

/// Every pair of message and version is a check.
pub fn run(context: &Context) -> Result<Tally> {
    let seed = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH)?.as_secs();
    let report = compare(context, seed)?;
    println!(
        "  {} message versions compared by {} instances, seed {seed}",
        report.compared, report.instances
    );
    println!("  unproven, not in this Kafka: {}", report.unproven.join(", "));
    for difference in report.differences.iter().take(SHOWN_MAX) {
        println!("  differs: {difference}");
    }

    let differing: BTreeSet<&str> =
        report.differences.iter().map(|line| line.split(':').next().unwrap_or_default()).collect();
    let mut checks = Checks::new();
    checks.add(Tally {
        passed: report.compared.saturating_sub(differing.len()) as u64,
        failed: differing.len() as u64,
    });
    checks.that("no message of Kafka is missing", report.missing.is_empty(), report.missing.join(", "));
    Ok(checks.tally())
}

/// Compares instances generated from `seed`.
pub fn compare(context: &Context, seed: u64) -> Result<Report> {
    let dir = context.scratch("oracle-codec")?;
    let path = |name: &str| dir.join(name).display().to_string();
    let each = if context.full() { EACH_FULL } else { EACH };
    let seed = seed.to_string();
    let each = each.to_string();

    ours(context, &["messages", &path("messages")])?;
    kafka(context, &["make", &path("messages"), &path("made"), &seed, &each])?;
    let generated = std::fs::read_to_string(dir.join("made"))?;
    let named = |word: &str| -> Vec<String> {
        let prefix = format!("{word}\t");
        generated.lines().filter_map(|line| line.strip_prefix(&prefix)).map(str::to_owned).collect()
    };
    let unproven = named("unproven");
    let missing = named("missing");

    let is_instance = |line: &&str| line.split('\t').count() == 4;
    let theirs: Vec<&str> = generated.lines().filter(is_instance).collect();
    std::fs::write(dir.join("theirs"), theirs.join("\n"))?;
    ours(context, &["check", &path("theirs"), &path("theirs-judged")])?;

    ours(context, &["make", &path("all-ours"), &seed, &each])?;
    let all_ours = std::fs::read_to_string(dir.join("all-ours"))?;
    let ours: Vec<&str> = all_ours.lines().filter(|line| !unproven.contains(&pair(line))).collect();
    std::fs::write(dir.join("ours"), ours.join("\n"))?;
    kafka(context, &["check", &path("ours"), &path("ours-judged")])?;

    let mut differences = failures(&theirs, &dir.join("theirs-judged"))?;
    differences.extend(failures(&ours, &dir.join("ours-judged"))?);
    let pairs: BTreeSet<String> = theirs.iter().map(|line| pair(line)).collect();
    let both: BTreeSet<String> = ours.iter().map(|line| pair(line)).collect();
    ensure!(
        pairs == both,
        "the two sides generated different messages: {:?}",
        pairs.symmetric_difference(&both)
    );
    Ok(Report { compared: pairs.len(), instances: theirs.len() + ours.len(), unproven, missing, differences })
}

/// Message and version of an instance's line, as `FetchRequest v4`.
fn pair(line: &str) -> String {
    let mut parts = line.split('\t');
    format!("{} v{}", parts.next().unwrap_or_default(), parts.next().unwrap_or_default())
}

/// The instances whose result is not `ok`, as `FetchRequest v4: reason; bytes …`.
fn failures(instances: &[&str], results: &Path) -> Result<Vec<String>> {
    let results = std::fs::read_to_string(results)?;
    let results: Vec<&str> = results.lines().collect();
    ensure!(
        results.len() == instances.len(),
        "only {} of {} instances were checked",
        results.len(),
        instances.len()
    );

    let bad = instances.iter().zip(results).filter(|(_, result)| *result != "ok");
    let describe = |(instance, result): (&&str, &str)| {
        let bytes = instance.split('\t').nth(2).unwrap_or_default();
        format!("{}: {}; bytes {bytes}", pair(instance), result.trim_start_matches("differs\t"))
    };
    Ok(bad.map(describe).collect())
}

fn ours(context: &Context, arguments: &[&str]) -> Result<String> {
    // Without `-p` it is the build of the stage `test`.
    let mut cargo = context.cargo(&["run", "--quiet", "--example", "codec-oracle", "--"]);
    cargo.args(arguments);
    Ok(process::run("codec-oracle", &mut cargo, LIMIT)?.success("codec-oracle")?.stdout)
}

/// Runs the Java side, which the JVM compiles as it starts.
fn kafka(context: &Context, arguments: &[&str]) -> Result<()> {
    let source = context.root().join("e2e/oracle/codec/CodecOracle.java");
    ensure!(source.exists(), "{} is missing", source.display());
    let mut java: Command = context.kafka()?.java(1024);
    java.arg(source).args(arguments);
    process::run("CodecOracle", &mut java, LIMIT).context("CodecOracle")?.success("CodecOracle")?;
    Ok(())
}
