//! Prints the dry run of a restore, with one row for each partition.

use std::collections::BTreeSet;

use client::RemoteProblem;
use model::TimestampMs;
use serde_json::{Value, json};
use wire::restore_topic_response::{PlannedPartition, TopicRestorePlan};

use crate::terminal::failure::{CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, OutputArgs, Row, View, counted, join};
use crate::terminal::size::format_bytes;
use crate::terminal::time::format_time;

/// What a restore would do.
pub(super) struct Report {
    pub(super) point: String,
    pub(super) point_time: TimestampMs,
    pub(super) until: Option<TimestampMs>,
    pub(super) topics: Vec<TopicRestorePlan>,
    /// Those that concern no single partition.
    pub(super) warnings: Vec<String>,
    /// Why the brokers would not begin it.
    pub(super) refusal: Option<RemoteProblem>,
}

pub(super) fn print(report: &Report, output: OutputArgs) -> CommandResult {
    let mut rows = Vec::new();
    let mut remarks = Vec::new();
    for topic in &report.topics {
        for (index, partition) in topic.partitions.iter().enumerate() {
            let row = row(topic, index, partition);
            remarks.extend(
                partition_remarks(partition).iter().map(|remark| format!("partition {}: {remark}", row.name)),
            );
            rows.push(row);
        }
    }

    let partitions = || report.topics.iter().flat_map(|topic| &topic.partitions);
    let is_possible = report.refusal.is_none() && partitions().all(|partition| partition.damage.is_empty());
    let size_bytes: Option<i64> = partitions().map(|partition| known(partition.size_bytes)).sum();
    let groups = BTreeSet::from_iter(report.topics.iter().flat_map(|topic| &topic.groups));

    let summary = json!({
        "point": report.point,
        "pointTimeMs": report.point_time.0,
        "untilMs": report.until.map(|time| time.0),
        "bytes": size_bytes,
        "groups": groups,
        "possible": is_possible,
        "warnings": report.warnings,
        "refusal": report.refusal.as_ref().map(|it| json!({"reason": it.reason, "message": it.message})),
    });
    let columns = &["TOPIC", "PARTITION", "START", "END", "SIZE", "EXPIRING", "STATE", "TOPIC-ID"];
    let view = View { kind: "PlannedPartition", columns, wide_columns: &["RETAINED-FROM", "TIERED"], rows };
    output::print_with(&view, output, &summary)?;

    note(&format!(
        "dry run: {}{} from recovery point {}, of {}",
        counted(report.topics.len(), "topic"),
        size_bytes.map(|bytes| format!(" with {}", format_bytes(Some(bytes)))).unwrap_or_default(),
        report.point,
        format_time(report.point_time)
    ));
    if !groups.is_empty() {
        let names = Vec::from_iter(groups.iter().map(|group| group.escape_debug().to_string()));
        note(&format!("groups that get their offsets back: {}", restore::listed(&names)));
    }
    if partitions().any(|partition| partition.expiring_bytes > 0) {
        note(
            "EXPIRING is beyond the topic's retention; the restore holds that until you raise it or run 'ottla backups release'",
        );
    }

    remarks.iter().for_each(|remark| note(remark));
    report.warnings.iter().for_each(|warning| note(&format!("warning: {warning}")));
    if let Some(refusal) = &report.refusal {
        note(&format!("the restore would be refused: {}", refusal.message));
    }
    Ok(if is_possible { 0 } else { DIFFERENT })
}

fn known(number: i64) -> Option<i64> {
    (number >= 0).then_some(number)
}

fn row(topic: &TopicRestorePlan, index: usize, partition: &PlannedPartition) -> Row {
    let (state, problem) = if !partition.damage.is_empty() {
        ("Missing", Some(&partition.damage))
    } else if !partition.shortfall.is_empty() {
        ("Incomplete", Some(&partition.shortfall))
    } else {
        ("Whole", None)
    };
    let aborted = partition.aborted_transactions.iter();
    let aborted: Value =
        aborted.map(|it| json!({"producerId": it.producer_id, "firstOffset": it.first_offset})).collect();

    Row {
        name: format!("{}-{index}", topic.source),
        cells: vec![
            topic.source.clone(),
            index.to_string(),
            partition.start_offset.to_string(),
            partition.end_offset.to_string(),
            format_bytes(known(partition.size_bytes)),
            format_bytes(known(partition.expiring_bytes)),
            state.to_owned(),
            topic.source_id.to_string(),
            join(known(partition.retained_start_offset)),
            topic.is_tiered.to_string(),
        ],
        json: json!({
            "topic": topic.source,
            "topicId": topic.source_id.to_string(),
            "tiered": topic.is_tiered,
            "partition": index,
            "startOffset": partition.start_offset,
            "endOffset": partition.end_offset,
            "bytes": known(partition.size_bytes),
            "expiringBytes": known(partition.expiring_bytes),
            "retainedStartOffset": known(partition.retained_start_offset),
            "state": state,
            "problem": problem,
            "abortedTransactions": aborted,
        }),
    }
}

fn partition_remarks(partition: &PlannedPartition) -> Vec<String> {
    let mut remarks = Vec::new();
    if !partition.damage.is_empty() {
        remarks.push(partition.damage.clone());
    }
    if !partition.shortfall.is_empty() {
        remarks.push(format!("it may lack records: {}", partition.shortfall));
    }

    for aborted in &partition.aborted_transactions {
        remarks.push(format!(
            "the transaction of producer {} from offset {} is aborted, and is partial if another partition has its commit",
            aborted.producer_id, aborted.first_offset
        ));
    }
    remarks
}
