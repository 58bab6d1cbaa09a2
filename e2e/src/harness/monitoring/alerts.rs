//! The chart's alert rules, and the cases in which each must fire or stay quiet.

use std::collections::BTreeMap;
use std::fs;

use anyhow::{Context as _, Result};
use serde::Deserialize;

use crate::harness::context::Context;
use crate::harness::yaml;

pub const RULES: &str = "charts/ottla/rules/alerts.yaml";
pub const CASES: &str = "e2e/data/alerts/cases.yaml";
/// The words that stand for labels in the cases, in the order in which they are replaced.
const ABBREVIATIONS: [(&str, &str); 8] = [
    ("$broker0", r#"$pod0, ottla_component="broker""#),
    ("$broker1", r#"$pod1, ottla_component="broker""#),
    ("$pod0", r#"$cluster, pod="main-nodes-0""#),
    ("$pod1", r#"$cluster, pod="main-nodes-1""#),
    ("$cluster", r#"namespace="shop", kafka_cluster="main""#),
    ("$link", r#"namespace="shop", link="shop.dr""#),
    ("$resource", r#"$operator, cluster_namespace="shop", cluster="main""#),
    ("$operator", r#"namespace="ottla", job="ottla/ottla""#),
];

/// A situation in which an alert fires, or stays quiet.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Case {
    pub name: String,
    pub at: String,
    pub fires: Option<String>,
    pub series: BTreeMap<String, String>,
}

/// The cases of each alert.
pub fn cases(context: &Context) -> Result<BTreeMap<String, Vec<Case>>> {
    let text = fs::read_to_string(context.root().join(CASES))?;
    let text = ABBREVIATIONS.iter().fold(text, |text, (word, labels)| text.replace(word, labels));
    yaml::from_str(&text).context(CASES)
}
