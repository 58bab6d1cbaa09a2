//! Runs the queries of the dashboards, with their variables replaced as Grafana would.

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::items;
use crate::harness::lab::{Lab, NAMESPACE, text};
use crate::harness::monitoring::prometheus::Prometheus;

/// The panels that have no series while nothing is wrong, each with the metric that it shows.
const EMPTY_WHEN_HEALTHY: [(&str, &str); 3] = [
    ("Problems by reason", "ottla_mirror_problem"),
    ("Warnings by reason", "ottla_mirror_warning"),
    ("Conditions that are not True", "ottla_operator_cluster_condition"),
];

/// The dashboards in the ConfigMaps that Grafana's sidecar would load.
pub fn read(lab: &Lab) -> Result<Vec<Value>> {
    let maps = lab
        .kubernetes
        .get(&["configmaps", "-n", NAMESPACE, "-l", "grafana_dashboard=1"])?
        .unwrap_or_default();
    let files = items(&maps["items"]).iter().filter_map(|map| map["data"].as_object()).flatten();
    let parse = |(name, json): (&String, &Value)| {
        serde_json::from_str(json.as_str().unwrap_or_default()).with_context(|| name.clone())
    };
    let dashboards: Vec<Value> = files.map(parse).collect::<Result<_>>()?;
    let count = std::fs::read_dir(lab.context.root().join("charts/ottla/dashboards"))?.count();
    ensure!(dashboards.len() == count, "{} of {count} dashboards are installed", dashboards.len());
    Ok(dashboards)
}

/// The variables and queries that return no data, or lack a label of their legend.
pub fn without_data(prometheus: &Prometheus, dashboards: &[Value]) -> Result<Vec<String>> {
    let mut problems = Vec::new();
    for dashboard in dashboards {
        let title = text(dashboard, "/title");
        let mut variables = vec![("$__rate_interval".to_owned(), "1m".to_owned())];
        for variable in items(&dashboard["templating"]["list"]).iter().filter(|one| one["type"] == "query") {
            let query = substitute(text(variable, "/query"), &variables);
            let arguments = query.strip_prefix("label_values(").and_then(|rest| rest.strip_suffix(')'));
            let (selector, label) =
                arguments.and_then(|both| both.rsplit_once(", ")).context(query.clone())?;
            let values = prometheus.api(&format!("label/{label}/values"), &[("match[]", selector)])?;
            // Grafana starts with All, or else with the first value.
            match values[0].as_str().map(|first| variable["allValue"].as_str().unwrap_or(first)) {
                Some(value) => variables.push((format!("${}", text(variable, "/name")), value.to_owned())),
                None => problems.push(format!("{title}: {query} has no value")),
            }
        }

        // The stages `tiered-kubernetes` and `backup` check the metrics that need a bucket, and the test of
        // `ottla cost` checks those of zones.
        let needs_bucket =
            |title: &str| ["Tiered storage:", "Backup:", "Zones:"].iter().any(|it| title.starts_with(it));
        for panel in items(&dashboard["panels"]).iter().filter(|it| !needs_bucket(text(it, "/title"))) {
            ensure!(!items(&panel["targets"]).is_empty(), "{title}: {} has no query", panel["title"]);
            for target in items(&panel["targets"]) {
                let query = substitute(text(target, "/expr"), &variables);
                if let Some(problem) = problem(prometheus, panel, &query, text(target, "/legendFormat"))? {
                    problems.push(format!("{title}, {}: {problem}: {query}", panel["title"]));
                }
            }
        }
    }
    Ok(problems)
}

fn substitute(query: &str, variables: &[(String, String)]) -> String {
    variables.iter().fold(query.to_owned(), |query, (name, value)| query.replace(name, value))
}

fn problem(prometheus: &Prometheus, panel: &Value, query: &str, legend: &str) -> Result<Option<String>> {
    let series = prometheus.query(query)?;
    if let Some((_, metric)) = EMPTY_WHEN_HEALTHY.iter().find(|(title, _)| panel["title"] == *title) {
        let is_declared = !prometheus.api("metadata", &[("metric", metric)])?[metric].is_null();
        let is_right = is_declared && query.contains(&format!("{metric}{{"));
        return Ok((!is_right).then(|| format!("it does not show a declared metric {metric}")));
    }
    let Some((labels, _)) = series.iter().find(|(_, value)| value.is_finite()) else {
        return Ok(Some("no data".to_owned()));
    };
    let mut named = legend.split("{{").skip(1).filter_map(|rest| Some(rest.split_once("}}")?.0));
    Ok(named.find(|label| labels[label].is_null()).map(|label| format!("no label {label}")))
}
