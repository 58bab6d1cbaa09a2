//! The chart's PodMonitors, PrometheusRule and dashboards, on an API server with the Prometheus Operator's CRDs.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::items;
use crate::harness::lab::Lab;
use crate::harness::lab::prometheus_operator::install_prometheus_crds;
use crate::harness::monitoring::alerts::RULES;
use crate::harness::yaml;

pub const RUNBOOK_URL: &str = "https://wiki.example.com/ottla/alerts";

pub fn installs(lab: &Lab) -> Result<()> {
    let render = |values: &str| lab.helm(&["template", "ottla", &lab.chart(), "--set", values]);
    let default = render("replicas=1")?;
    ensure!(
        !default.contains("monitoring.coreos.com") && !default.contains("grafana"),
        "monitoring is on by default"
    );
    let without = |alert: &str| {
        render(&format!("metrics.prometheusRule.enabled=true,metrics.prometheusRule.disabled={{{alert}}}"))
    };
    let rules = without("ScrapeProblem")?;
    ensure!(
        !rules.contains("ScrapeProblem") && rules.contains("OfflinePartitions"),
        "ScrapeProblem is not disabled"
    );
    let refused = without("ScrapeProblems").err().context("an unknown alert can be disabled")?;
    ensure!(format!("{refused:#}").contains(r#"there is no alert "ScrapeProblems""#), "{refused:#}");

    install_prometheus_crds(lab)?;
    let values = format!(
        "metrics.podMonitor.enabled=true,metrics.podMonitor.interval=2s,metrics.dashboards.enabled=true,\
         metrics.prometheusRule.enabled=true,metrics.prometheusRule.alertLabels.team=streaming,\
         metrics.prometheusRule.runbookUrl={RUNBOOK_URL}"
    );
    // Helm applies on the server, which rejects a field that the CRD does not declare.
    lab.install(&["--server-side=true", "--set", &values])?;

    let expressions = |spec: &Value| -> Vec<Value> {
        let rules = items(&spec["groups"]).iter().flat_map(|group| items(&group["rules"]));
        rules.map(|rule| rule["expr"].clone()).collect()
    };
    let file: Value = yaml::from_str(&fs::read_to_string(lab.context.root().join(RULES))?)?;
    let installed = expressions(&lab.get("prometheusrule/ottla")?["spec"]);
    ensure!(
        !installed.is_empty() && installed == expressions(&file),
        "the PrometheusRule differs from {RULES}"
    );
    Ok(())
}
