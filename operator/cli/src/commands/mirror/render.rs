//! A link's status as text.

use api::mirror_worker::{Problem, TopicReport, TopicState, state_topic};
use serde_json::Value;

use super::link::{Link, MEASUREMENT_AGE_SECONDS_MAX, Promotion, is_switched};
use crate::terminal::output::{Format, OutputArgs, Row, counted, table};

const COLUMNS: [&str; 6] = ["TOPIC", "STATE", "PARTITIONS", "LAG", "LAG-SECONDS", "PROGRESS"];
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
    lines.extend(link.source_use().map(|usage| format!("On source:   {usage}")));
    lines.extend(report.problems.iter().map(|problem| format!("Problem:     {}", describe(problem))));

    let left_out = report.problem_count.saturating_sub(report.problems.len() as u64);
    lines.extend((left_out > 0).then(|| format!("Problem:     {left_out} more; see the workers' logs")));
    lines.extend(report.warnings.iter().map(|warning| format!("Warning:     {}", describe(warning))));

    if let Some(recopy) = &report.recopy {
        let topics: Vec<String> =
            recopy.topics.iter().map(|(name, count)| format!("{name}: {count}")).collect();
        let is_deleted = |name: &String| !recopy.ranges.iter().any(|range| range.topic == *name);
        let action = if recopy.ranges.is_empty() {
            "deleting these topics here and copying them again"
        } else {
            "removing the following"
        };

        lines.push(format!(
            "Recopy:      {action} loses up to {} that the source may lack ({})",
            records(recopy.records_lost),
            topics.join(", ")
        ));
        lines.extend(recopy.ranges.iter().map(|range| format!("Removes:     {range}")));

        let deleted = recopy.topics.keys().filter(|name| !recopy.ranges.is_empty() && is_deleted(name));
        lines.extend(deleted.map(|name| format!("Removes:     topic {name}, with its configs")));
        lines.push(format!(
            "Approval:    {} (to approve that, set it as the annotation ottla.dev/approve-recopy, or as 'approval' \
             in the worker's file)",
            recopy.approval
        ));
    }

    let names = link.topic_names();
    let is_wide = args.output == Format::Wide;
    let mut ages = names
        .iter()
        .filter_map(|name| link.known_lag(name))
        .map(|lag| link.seconds_since(lag.measured_at_ms));
    let shows_age = is_wide
        || ages.any(|age| age > MEASUREMENT_AGE_SECONDS_MAX || !link.has_workers() || !report.is_current);
    let mut columns = COLUMNS.to_vec();
    columns.extend(is_wide.then_some("TARGET-TOPIC"));
    columns.extend(shows_age.then_some("MEASURED"));

    let rows: Vec<Row> = names.into_iter().map(|name| row(link, name, is_wide)).collect();
    // Messages can quote group ids, which any client chooses.
    let lines: String = lines.iter().map(|line| line.replace(char::is_control, " ") + "\n").collect();
    format!("{lines}\n{}", table(&columns, &rows, args.no_headers))
}

pub fn records(count: u64) -> String {
    counted(usize::try_from(count).unwrap_or(usize::MAX), "record")
}

fn promotion(link: &Link) -> String {
    match link.promotion() {
        Promotion::NotNeeded if link.stored.is_empty() && link.has_ended() => format!(
            "does not apply: the link has ended; to remove it from this list, delete the topic {}",
            state_topic(&link.report.link)
        ),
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

fn row(link: &Link, name: &str, is_wide: bool) -> Row {
    let topic = link.report.topics.get(name);
    let lag = link.known_lag(name);
    // A read-only topic that current workers do not report is not selected.
    let idle = |state| {
        if state == TopicState::Mirroring && link.report.is_current { TopicState::Paused } else { state }
    };
    let state =
        topic.map(|topic| topic.state).or(link.stored.get(name).copied().map(idle)).unwrap_or_default();

    // An earlier lag does not belong to the report's other figures.
    let measured = topic.filter(|_| lag.is_some() && lag != link.report.earlier_lags.get(name).copied());
    let mut cells = vec![
        Some(name.to_owned()),
        (is_switched(state) || !link.superseded.contains(name))
            .then(|| if link.is_unconfirmed(state) { "Unknown".to_owned() } else { format!("{state:?}") }),
        measured.map(|topic| topic.partitions.to_string()),
        lag.map(|lag| lag.records.to_string()),
        lag.map(|lag| format!("{:.1}", lag.seconds)),
        measured.map(progress_bar),
    ];

    let target = topic.map(|topic| topic.target.as_str()).or(link.stored.contains_key(name).then_some(name));
    cells.extend(is_wide.then(|| target.map(str::to_owned)));
    cells.push(lag.map(|lag| format!("{:.0} s ago", link.seconds_since(lag.measured_at_ms))));
    let cells = cells.into_iter().map(|cell| cell.unwrap_or_else(|| "-".to_owned())).collect();
    Row { name: name.to_owned(), cells, json: Value::Null }
}

/// Rounds down, so that only a complete copy shows 100%.
pub fn progress_bar(topic: &TopicReport) -> String {
    let total = u128::from(topic.source_records.max(topic.lag_records));
    let percent = ((total - u128::from(topic.lag_records)) * 100).checked_div(total).unwrap_or(100) as usize;
    format!("[{:.<BAR_WIDTH$}] {percent:3}%", "#".repeat(percent * BAR_WIDTH / 100))
}
