//! A link's status as text and as JSON.

use std::collections::BTreeSet;

use api::mirror_worker::{Problem, TopicReport};
use serde_json::{Value, json};

use super::link::{Link, Promotion, is_measured, is_switched};
use crate::output::{Format, OutputArgs, Row, counted, table};

const COLUMNS: [&str; 7] = ["TOPIC", "STATE", "PARTITIONS", "LAG", "LAG-SECONDS", "PROGRESS", "TARGET-TOPIC"];
/// The columns without `-o wide`.
const NARROW_COUNT: usize = 6;
const BAR_WIDTH: usize = 20;

pub fn text(link: &Link, args: OutputArgs) -> String {
    let report = &link.report;
    let mut lines = vec![format!("Link:        {}", report.link)];
    if let (Some(source), Some(target)) = (&report.source_cluster_id, &report.target_cluster_id) {
        lines.push(format!("Clusters:    {source} -> {target}"));
    }
    lines.push(match link.report_age_seconds() {
        Some(age) if link.has_workers() => {
            format!("Workers:     {}, last report {age:.0} s ago", report.workers)
        }
        Some(age) => format!("Workers:     none running; this is their last report, from {age:.0} s ago"),
        None => "Workers:     none has reported yet".to_owned(),
    });
    lines.push(match report.groups_synced_at_ms {
        Some(time_ms) => format!("Group sync:  {:.0} s ago", link.seconds_since(time_ms)),
        None => "Group sync:  none yet".to_owned(),
    });
    lines.push(format!("Promotion:   {}", promotion(link)));
    lines.extend(report.problems.iter().map(|problem| format!("Problem:     {}", describe(problem))));
    let left_out = report.problem_count.saturating_sub(report.problems.len() as u64);
    lines.extend((left_out > 0).then(|| format!("Problem:     {left_out} more; see the workers' logs")));
    lines.extend(report.warnings.iter().map(|warning| format!("Warning:     {}", describe(warning))));
    if let Some(recopy) = &report.recopy {
        let topics: Vec<String> =
            recopy.topics.iter().map(|(name, count)| format!("{name}: {count}")).collect();
        lines.push(format!(
            "Recopy:      deleting the diverged topics loses {} that only this cluster has ({})",
            records(recopy.records_lost),
            topics.join(", ")
        ));
        lines.push(format!(
            "Approval:    {} (the annotation ottla.dev/approve-recopy, or 'approval' in the worker's file)",
            recopy.approval
        ));
    }
    let names: BTreeSet<&String> = report.topics.keys().chain(link.stored.keys()).collect();
    let columns = if args.output == Format::Wide { &COLUMNS[..] } else { &COLUMNS[..NARROW_COUNT] };
    let rows: Vec<Row> = names.into_iter().map(|name| row(link, name)).collect();
    // Messages can quote group ids, which any client chooses.
    let lines: String = lines.iter().map(|line| line.replace(char::is_control, " ") + "\n").collect();
    format!("{lines}\n{}", table(columns, &rows, args.no_headers))
}

pub fn records(count: u64) -> String {
    counted(usize::try_from(count).unwrap_or(usize::MAX), "record")
}

fn promotion(link: &Link) -> String {
    match link.promotion() {
        Promotion::NotNeeded if link.stored.is_empty() => {
            "does not apply: the link has no read-only topics".to_owned()
        }
        Promotion::NotNeeded => "not needed: all topics are writable".to_owned(),
        Promotion::Unsafe(reasons) => format!("not safe: {}", reasons.join("; ")),
        Promotion::Safe => {
            let mirrors = link.report.topics.values().filter(|topic| !is_switched(topic.state));
            let lag = records(mirrors.fold(0, |sum, topic| topic.lag_records.saturating_add(sum)));
            let advice = if link.report.warnings.is_empty() { "" } else { "; read the warnings first" };
            format!("safe, with {lag} left to copy{advice}")
        }
    }
}

fn describe(problem: &Problem) -> String {
    let subject = match (&problem.topic, problem.partition) {
        (Some(topic), Some(partition)) => format!(" {topic}-{partition}"),
        (Some(topic), None) => format!(" {topic}"),
        (None, _) => String::new(),
    };
    format!("{:?}{subject}: {}", problem.reason, problem.message)
}

fn row(link: &Link, name: &str) -> Row {
    let cells = match link.report.topics.get(name) {
        Some(topic) if !is_measured(topic) => {
            [name, &format!("{:?}", topic.state), "-", "-", "-", "-", &topic.target].map(str::to_owned).into()
        }
        Some(topic) => vec![
            name.to_owned(),
            format!("{:?}", topic.state),
            topic.partitions.to_string(),
            topic.lag_records.to_string(),
            format!("{:.1}", topic.lag_seconds),
            progress_bar(topic),
            topic.target.clone(),
        ],
        None => {
            let state = format!("{:?}", link.stored.get(name).copied().unwrap_or_default());
            [name, &state, "-", "-", "-", "-", name].map(str::to_owned).into()
        }
    };
    Row { name: name.to_owned(), cells, json: Value::Null }
}

/// Rounds down, so that only a complete copy shows 100%.
pub fn progress_bar(topic: &TopicReport) -> String {
    let total = u128::from(topic.source_records.max(topic.lag_records));
    let percent = ((total - u128::from(topic.lag_records)) * 100).checked_div(total).unwrap_or(100) as usize;
    format!("[{:.<BAR_WIDTH$}] {percent:3}%", "#".repeat(percent * BAR_WIDTH / 100))
}

/// The report's fields, and what follows from them.
pub fn json(link: &Link) -> Value {
    let (state, reasons) = match link.promotion() {
        Promotion::NotNeeded => ("NotNeeded", Vec::new()),
        Promotion::Safe => ("Safe", Vec::new()),
        Promotion::Unsafe(reasons) => ("Unsafe", reasons),
    };
    let mut value = json!(link.report);
    value["reportAgeSeconds"] = json!(link.report_age_seconds());
    value["lagRecords"] = json!(link.report.lag_records());
    value["lagSeconds"] = json!(link.report.lag_seconds());
    value["storedStates"] = json!(link.stored);
    value["promotion"] = json!({"state": state, "reasons": reasons});
    value
}
