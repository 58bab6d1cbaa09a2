//! The stage `pipeline`: `examples/pipeline` with its generator and a real OpenSearch node.

mod kills;

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::broker::kafka::Kafka;
use crate::harness::clients::pipeline::{self, LIMIT, Part, count_edits, curl, records};
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::{self, eventually};

pub fn run(context: &Context) -> Result<Tally> {
    context.broker()?;
    let dir = pipeline::copy(context)?;
    let mut checks = Checks::new();
    let mut script = Command::new(dir.join("run.sh"));
    let programs = context.cli()?.parent().context("ottla has no directory")?.to_owned();
    script.env("PATH", format!("{}:{}", programs.display(), std::env::var("PATH")?));
    script.env_remove("SOURCE_URL").env_remove("OPENSEARCH_URL").arg("--free-ports");

    let mut script = Part::start(context, "run.sh", script)?;
    let summary = wait::until_slowly("run.sh to print its summary", LIMIT * 5, || {
        ensure!(script.process.status()?.is_none(), "run.sh exited: {}", script.log());
        Ok(Some(script.log()).filter(|log| log.contains("  logs  ")))
    })?;
    let printed = |label: &str| {
        let value = summary.lines().find_map(|line| line.trim().strip_prefix(label));
        value.map(str::trim).with_context(|| format!("run.sh does not print {label}: {summary}"))
    };
    checks.check("run.sh leads to results", has_results(printed("counts")?, printed("documents")?));
    checks.check("the query in Flink SQL", flink(context, &dir, printed("brokers")?));

    let (status, _) = script.process.stop(Duration::from_secs(60))?;
    checks.that(
        "run.sh stops all its parts",
        status.success() && curl(printed("documents")?, &[]).is_err(),
        status,
    );

    kills::run(context, &dir, &mut checks)?;
    Ok(checks.tally())
}

fn has_results(counts: &str, documents: &str) -> Result<()> {
    let (console, page) = counts.split_once("/#/wiki/topics/").context("the counts have no page")?;
    let topic = page.split('?').next().unwrap_or_default();
    eventually("counts and documents", || {
        let shown: Value =
            serde_json::from_str(&curl(&format!("{console}/api/records?topic={topic}"), &["--json", "{}"])?)?;
        ensure!(
            shown["records"][0]["key"]["text"].as_str().is_some_and(|site| site.ends_with(".org")),
            "{shown}"
        );
        ensure!(curl(documents, &[])?.contains("Otter"), "no document is found");
        Ok(())
    })
}

/// The events keep coming, so the query must reach the counts of those that were there when it started.
fn flink(context: &Context, dir: &Path, bootstrap: &str) -> Result<()> {
    let ottla = |arguments: &[&str]| -> Result<String> {
        Ok(Ottla::new(context)?.args(arguments).bootstrap_server(bootstrap).limit(LIMIT).run()?.stdout)
    };

    let consume =
        |topic| records(&ottla(&["consume", topic, "--from-beginning", "--exit-at-end", "-o", "jsonl"])?);
    let by_user = || -> Result<BTreeMap<String, String>> {
        let events: Vec<String> = consume("wiki.changes")?.into_iter().map(|(_, event)| event).collect();
        Ok(count_edits(&events, |edit| edit["user"].as_str().unwrap_or_default().to_owned()))
    };
    ottla(&["topics", "create", "wiki.edits-by-user", "--config", "cleanup.policy=compact"])?;

    let query = dir.join("query.sql");
    let sources = dir.join("flink");
    std::fs::write(
        &query,
        std::fs::read_to_string(sources.join("edits-by-user.sql"))?.replace("127.0.0.1:9092", bootstrap),
    )?;

    let mut java = Kafka::fetch("flink-jars", &sources.join("pom.xml"))?.program("RunSql", &sources)?;
    java.arg(query)
        .env("JAVA_TOOL_OPTIONS", format!("-Djava.io.tmpdir={}", context.scratch("flink")?.display()));

    let before = by_user()?;
    let flink = Part::start(context, "flink", java)?;
    let counted = eventually("Flink's counts", || {
        let counted: BTreeMap<_, _> = consume("wiki.edits-by-user")?.into_iter().collect();
        ensure!(
            !before.is_empty() && is_at_most(&before, &counted),
            "{counted:?} are less than {before:?}: {}",
            flink.log()
        );
        Ok(counted)
    })?;
    let after = by_user()?;
    ensure!(is_at_most(&counted, &after), "{counted:?} are more than {after:?}");
    Ok(())
}

fn is_at_most(lower: &BTreeMap<String, String>, higher: &BTreeMap<String, String>) -> bool {
    let number = |count: &String| count.parse::<u64>().ok();
    lower
        .iter()
        .all(|(key, count)| number(count).zip(higher.get(key).and_then(number)).is_some_and(|(a, b)| a <= b))
}
