//! What `ottla topics describe` adds for a tiered topic.

use admin::tiering::{Figures, Tiering};
use client::DescribedTopic;
use serde_json::Value;

use crate::terminal::output::View;
use crate::terminal::size::format_bytes;

const COLUMNS: &[&str] = &["PARTITION", "LEADER", "REPLICAS", "ISR", "LOCAL", "REMOTE", "UPLOAD-LAG"];

/// Adds the columns to the table of the topic's partitions, and returns a line with their totals.
pub fn extend_table(view: &mut View, topic: &DescribedTopic, tiering: &Tiering) -> String {
    let index = std::mem::replace(&mut view.columns, COLUMNS).len();
    for (row, partition) in view.rows.iter_mut().zip(&topic.partitions) {
        row.cells.splice(index..index, cells(&tiering.figures(&topic.name, [partition.index])));
    }
    let [local, remote, lag] = cells(&total(topic, tiering));
    format!("tiered  local {local}  remote {remote}  upload lag {lag}\n")
}

/// Adds the field `tiered` to the topic and its partitions.
pub fn extend_json(json: &mut Value, topic: &DescribedTopic, tiering: &Tiering) {
    json["tiered"] = total(topic, tiering).to_json();
    for (index, partition) in topic.partitions.iter().enumerate() {
        json["partitions"][index]["tiered"] = tiering.figures(&topic.name, [partition.index]).to_json();
    }
}

fn total(topic: &DescribedTopic, tiering: &Tiering) -> Figures {
    tiering.figures(&topic.name, topic.partitions.iter().map(|partition| partition.index))
}

fn cells(figures: &Figures) -> [String; 3] {
    let age = figures.lag_seconds.filter(|seconds| *seconds > 0).map(|seconds| format!(" ({seconds} s)"));
    let lag = format_bytes(figures.lag_bytes) + &age.unwrap_or_default();
    [format_bytes(figures.local_bytes), format_bytes(figures.remote_bytes), lag]
}
