//! The stage `alerts`: the alert rules under promtool, and their runbook entries.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::monitoring::alerts::{CASES, Case, RULES, cases};
use crate::harness::tally::{Checks, Tally};
use crate::harness::{process, yaml};

const RUNBOOK: &str = "docs/runbooks/alerts.md";

pub fn run(context: &Context) -> Result<Tally> {
    let file = context.root().join(RULES);
    let mut checks = Checks::new();
    checks.check("promtool accepts the rules", promtool("check", &file));

    let groups: Value = yaml::from_str(&fs::read_to_string(&file)?)?;
    let groups = groups["groups"].as_array().context("the rules file has no groups")?;
    let mut cases = cases(context)?;
    let runbook = fs::read_to_string(context.root().join(RUNBOOK))?;
    let mut entries: BTreeSet<&str> = runbook.lines().filter_map(|line| line.strip_prefix("### ")).collect();
    for group in groups {
        let rules = group["rules"].as_array().context("a group has no rules")?;
        for rule in rules {
            let Some(name) = rule["alert"].as_str() else { continue };
            // With only its own rule and the group's recording rules, a test takes a fraction of the time.
            let needed: Vec<&Value> =
                rules.iter().filter(|other| other["alert"].is_null()).chain([rule]).collect();
            let cases = cases.remove(name).unwrap_or_default();
            checks.check(
                format_args!("{name} fires only when it should"),
                test(context, rule, &needed, &cases),
            );

            let url = &rule["annotations"]["runbook_url"];
            let expected = format!("{RUNBOOK}#{}", name.to_lowercase());
            checks.that(
                format_args!("{name} links to its runbook entry"),
                entries.remove(name) && *url == expected,
                format_args!(
                    "{RUNBOOK} needs the heading '### {name}', and runbook_url must be {expected}, not {url}"
                ),
            );
        }
    }

    checks.that("every case has an alert", cases.is_empty(), format_args!("{:?}", cases.keys()));
    checks.that("every runbook entry has an alert", entries.is_empty(), format_args!("{entries:?}"));
    Ok(checks.tally())
}

fn test(context: &Context, rule: &Value, rules: &[&Value], cases: &[Case]) -> Result<()> {
    let firing: Vec<&str> = cases.iter().filter_map(|case| case.fires.as_deref()).collect();
    ensure!(!firing.is_empty() && firing.len() < cases.len(), "{CASES} needs a firing and a quiet case");
    let description = rule["annotations"]["description"].as_str().context("it has no description")?;
    for rest in description.split("$labels.").skip(1) {
        let label = rest.split(' ').next().unwrap_or_default();
        let is_present = firing.iter().any(|labels| labels.contains(&format!("{label}=")));
        ensure!(is_present, "its description uses the label {label}, which the alert does not have");
    }

    let test = |case: &Case| {
        let alerts = r#"ALERTS{alertstate="firing"}"#;
        let (query, samples) = match &case.fires {
            Some(labels) => (
                format!("sum without (alertname, alertstate, severity) ({alerts})"),
                json!([{"labels": format!("{{{labels}}}"), "value": 1}]),
            ),
            None => (format!("max_over_time({alerts}[1d])"), json!([])),
        };

        let series = case.series.iter().map(|(series, values)| json!({"series": series, "values": values}));
        json!({
            "name": case.name,
            "interval": "1m",
            "input_series": series.collect::<Vec<_>>(),
            "promql_expr_test": [{"expr": query, "eval_time": case.at, "exp_samples": samples}],
        })
    };

    let dir = context.scratch("alert")?;
    fs::write(dir.join("rules.json"), json!({"groups": [{"name": "test", "rules": rules}]}).to_string())?;
    let tests: Vec<Value> = cases.iter().map(test).collect();
    let tests = json!({"rule_files": ["rules.json"], "evaluation_interval": "1m", "tests": tests});
    fs::write(dir.join("tests.json"), tests.to_string())?;
    promtool("test", &dir.join("tests.json"))
}

fn promtool(verb: &str, file: &Path) -> Result<()> {
    let mut promtool = Command::new("promtool");
    promtool.args([verb, "rules"]).arg(file);
    process::run("promtool", &mut promtool, Duration::from_secs(300))?.success("promtool").map(drop)
}
