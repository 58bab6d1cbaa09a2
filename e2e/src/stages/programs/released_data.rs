//! The stage `released-data`: opens the data directories that released versions wrote (`e2e/released`) and reads
//! everything back.

use std::fs;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde::Deserialize;
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::ottla::Ottla;
use crate::harness::ottla::up::Up;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::{self, eventually};

/// The stored voter set names these ports, so the samples cannot run on others.
const PORTS: [RangeInclusive<u16>; 3] = [24_092..=24_114, 26_092..=26_114, 26_192..=26_194];
const LIMIT: Duration = Duration::from_secs(120);
/// Added to `spec.config` of the first sample, which is older than the default retention of records and of committed offsets.
const KEEP_EVERYTHING: &str = "log.retention.ms: -1, offsets.retention.minutes: 2147483647, ";

const EXPECTED: &str = "expected.json";

/// An entry of [`EXPECTED`].
#[derive(Deserialize)]
struct Expected {
    command: Vec<String>,
    output: Value,
    /// Whether it reads the files as the release left them, before the cluster starts.
    #[serde(default)]
    offline: bool,
}

/// Every sample is a check.
pub fn run(context: &Context) -> Result<Tally> {
    context.broker()?; // beside `ottla`, where `up` finds it
    let reserve = || Ok(PORTS.into_iter().flatten().map(Port::try_reserve).collect::<Option<Vec<Port>>>());
    let _ports = wait::until_slowly(&format!("the ports {PORTS:?} to be free"), LIMIT, reserve)?;
    let mut checks = Checks::new();
    for archive in entries(&context.root().join("e2e/released"))? {
        if archive.extension().is_none_or(|extension| extension != "gz") {
            continue;
        }
        let unpacked = context.scratch("released")?;
        process::unpack(&archive, &unpacked)?;
        for sample in entries(&unpacked)? {
            let name = format!("{} of {} is read back whole", name_of(&sample), name_of(&archive));
            let outcome = if sample.join(EXPECTED).exists() {
                read_back(context, &sample, released_pin(&archive))
            } else {
                read_back_first(context, &sample)
            };
            checks.check(name, outcome);
        }
    }
    Ok(checks.tally())
}

/// The pinned recovery point of an archive's buckets, if they have pins.
fn released_pin(archive: &Path) -> &'static str {
    if archive.ends_with("volumes-2a1628e.tar.gz") { "pin:sample" } else { "pin:released" }
}

fn start(context: &Context, sample: &Path) -> Result<Up> {
    let start = Ottla::new(context)?.current_dir(sample).words("up -f cluster.yaml --data-dir data");
    let up = Up::spawn(context, &mut start.into_command())?;
    up.wait_until_in_sync()?;
    Ok(up)
}

fn read_back(context: &Context, sample: &Path, pin: &str) -> Result<()> {
    let expected: Vec<Expected> = serde_json::from_slice(&fs::read(sample.join(EXPECTED))?)?;
    ensure!(!expected.is_empty(), "{EXPECTED} has no command");
    let check = |Expected { command, output, .. }: &Expected| {
        let name = command.join(" ");
        let printed = Ottla::new(context)?.current_dir(sample).args(command).run()?.stdout;
        let actual = if output.is_array() { records(&printed)? } else { serde_json::from_str(&printed)? };
        compare(output, &actual).context(name)
    };
    expected.iter().filter(|it| it.offline).try_for_each(check)?;
    let buckets = sample.join("data/clusters/main/buckets");
    if buckets.exists() {
        restore(context, &buckets, &expected, &[]).context("the released bucket")?;

        if entries(&buckets)?.iter().any(|bucket| bucket.join("pins").exists()) {
            restore(context, &buckets, &expected, &["--point", pin, "--exact"])
                .context("the released pin")?;
        }
    }

    let up = start(context, sample)?;
    expected.iter().filter(|it| !it.offline).try_for_each(check)?;
    if buckets.exists() {
        up.ottla(&["features", "upgrade", "ottla.remote.version=2"], "")?;
        eventually("an immutable point", || up.ottla(&["backups", "create", "--pin", "upgraded"], ""))?;
        restore(context, &buckets, &expected, &["--point", "pin:upgraded", "--exact"])
            .context("the upgraded bucket")?;
    }

    up.ottla(&["produce", "events"], "new\n").context("the cluster takes no new records")?;
    let copy =
        ["consume", "events", "--from-beginning", "--exit-at-end", "-b", &up.text("/clusters/1/bootstrap")?];
    eventually("the link to continue", || {
        ensure!(
            up.ottla(&copy, "")?.stdout.lines().any(|line| line == "new"),
            "the new record is not copied"
        );
        Ok(())
    })?;
    up.stop(Signal::INT)
}

/// Restores a new cluster from the sample's bucket alone, and compares the records of its topics without compaction.
fn restore(context: &Context, buckets: &Path, expected: &[Expected], options: &[&str]) -> Result<()> {
    let bucket = entries(buckets)?.pop().context("the sample has no bucket")?;
    let ottla = Ottla::new(context)?.current_dir(context.scratch("restored")?);
    let start = ottla.words("up --free-ports --restore").arg(bucket).args(options);
    let up = Up::spawn(context, &mut start.into_command())?;

    for topic in ["events", "ledger", "archive"] {
        let consume =
            ["consume", topic, "--from-beginning", "--exit-at-end", "--read-committed", "-o", "jsonl"];
        let stored = expected.iter().find(|it| it.command.iter().take(2).eq(&consume[..2]));
        let stored = stored.with_context(|| format!("{EXPECTED} lacks the records of {topic}"))?;

        let actual = records(&up.ottla(&consume, "")?.stdout)?;
        compare(&stored.output, &actual).with_context(|| format!("topic {topic}"))?;
    }
    up.stop(Signal::INT)
}

/// The first release's sample has one cluster, and a file for each output.
fn read_back_first(context: &Context, sample: &Path) -> Result<()> {
    let manifest = fs::read_to_string(sample.join("cluster.yaml"))?;
    ensure!(manifest.contains("\n  config: {"), "cluster.yaml has no spec.config to add the retention to");
    let manifest = manifest.replacen("\n  config: {", &format!("\n  config: {{{KEEP_EVERYTHING}"), 1);
    fs::write(sample.join("cluster.yaml"), manifest)?;
    let stored: Value = serde_json::from_slice(&fs::read(sample.join("data/ottla-up.json"))?)?;

    let up = start(context, sample)?;
    ensure!(stored["clusterId"] == up.text("/clusterId")?, "the cluster id has changed");
    let levels = up.coordinator_feature_levels()?;
    ensure!(levels == [0, 0], "transaction.version and group.version were raised to {levels:?}");

    let mut topics = Vec::new();
    for file in entries(sample)? {
        let name = name_of(&file);
        let Some(topic) = name.strip_prefix("expected-").and_then(|rest| rest.strip_suffix(".jsonl")) else {
            continue;
        };
        let consume = ["consume", topic, "--from-beginning", "--exit-at-end", "-o", "jsonl"];
        let actual = records(&up.ottla(&consume, "")?.stdout)?;
        compare(&records(&fs::read_to_string(&file)?)?, &actual).with_context(|| format!("topic {topic}"))?;
        topics.push(topic.to_owned());
    }
    let group = up.ottla(&["groups", "describe", "readers", "-o", "json"], "")?.stdout;
    let expected = serde_json::from_slice(&fs::read(sample.join("expected-group.json"))?)?;
    compare(&expected, &serde_json::from_str(&group)?).context("group readers")?;

    let topic = topics.first().context("the sample has no expected-TOPIC.jsonl")?;
    up.ottla(&["produce", topic], "new\n").context("the cluster takes no new records")?;
    up.stop(Signal::INT)
}

/// JSON lines as an array, ordered by partition and offset.
fn records(lines: &str) -> Result<Value> {
    let mut records: Vec<Value> = lines.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    records.sort_by_key(|record| (record["partition"].as_i64(), record["offset"].as_i64()));
    Ok(records.into())
}

/// `actual` must equal `expected`, except that its objects may have more fields.
fn compare(expected: &Value, actual: &Value) -> Result<()> {
    match (expected, actual) {
        (Value::Object(expected), Value::Object(actual)) => expected.iter().try_for_each(|(key, value)| {
            let found = actual.get(key).with_context(|| format!("field {key} is missing"))?;
            compare(value, found).with_context(|| format!("field {key}"))
        }),
        (Value::Array(expected), Value::Array(actual)) => {
            ensure!(
                expected.len() == actual.len(),
                "expected {} items, got {}",
                expected.len(),
                actual.len()
            );
            let mut pairs = expected.iter().zip(actual).enumerate();
            pairs.try_for_each(|(index, (expected, actual))| {
                compare(expected, actual).with_context(|| format!("item {index}"))
            })
        }
        _ => {
            ensure!(expected == actual, "expected {expected}, got {actual}");
            Ok(())
        }
    }
}

fn entries(dir: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(dir).with_context(|| format!("cannot list {}", dir.display()))?;
    let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_added_fields_are_tolerated() {
        let expected = json!([{"key": null, "value": "a"}]);
        assert!(compare(&expected, &json!([{"key": null, "value": "a", "added": 1}])).is_ok());
        for changed in [
            json!([{"key": null, "value": "b"}]),
            json!([{"value": "a"}]),
            json!([]),
            json!([{"key": null, "value": "a"}, {"key": null, "value": "a"}]),
        ] {
            assert!(compare(&expected, &changed).is_err(), "{changed}");
        }
    }
}
