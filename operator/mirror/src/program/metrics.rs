//! The series of `/metrics`: Ottla's own, and MirrorMaker 2's under the names that Strimzi's dashboard reads.
//!
//! A partition is reported only by the worker that copies it, so sums over workers are right.

use std::collections::BTreeMap;

use crate::{CheckpointStats, PartitionStats, Summary};
use api::mirror_worker::{Problem, Report};
use process::metrics::{Family, Labels, Text};

const SOURCE_CONNECTOR: &str = "kafka_connect_mirror_mirrorsourceconnector";
const CHECKPOINT_CONNECTOR: &str = "kafka_connect_mirror_mirrorcheckpointconnector";

/// Reads one figure of a `T`.
type Figure<T> = fn(&T) -> f64;

/// The series of a [`Summary`]: suffix, description and value.
const STATISTICS: [(&str, &str, Figure<Summary>); 4] = [
    ("", "latest", |summary| summary.last),
    ("_min", "minimum", |summary| summary.min),
    ("_max", "maximum", |summary| summary.max),
    ("_avg", "average", |summary| summary.avg),
];

/// The figures that one response of `/metrics` is rendered from.
pub struct Snapshot<'a> {
    pub report: Report,
    pub partitions: Vec<PartitionStats>,
    pub checkpoints: Vec<CheckpointStats>,
    pub source_alias: &'a str,
    pub target_alias: &'a str,
}

pub fn render(snapshot: &Snapshot<'_>) -> String {
    let mut text = Text::default();
    text.gauge("ottla_build_info", "1, with the version.")
        .sample(&[("version", &env!("CARGO_PKG_VERSION"))], 1);
    link(&mut text, &snapshot.report);
    partitions(&mut text, snapshot);
    source_connector(&mut text, snapshot);
    checkpoint_connector(&mut text, snapshot);
    text.into_string()
}

fn link(text: &mut Text, report: &Report) {
    let link: &Labels<'_> = &[("link", &report.link)];
    text.gauge("ottla_mirror_workers", "Members of the link's group; 0 while this worker is not one.")
        .sample(link, report.workers);
    text.gauge("ottla_mirror_current", "1 once this worker has found the topics and measured their lag.")
        .sample(link, u8::from(report.is_current));
    text.gauge("ottla_mirror_buffered_bytes", "Bytes that were fetched and are not written yet.")
        .sample(link, report.buffered_bytes);
    text.gauge("ottla_mirror_problems", "Problems that keep something from being copied or promoted.")
        .sample(link, report.problem_count);
    by_reason(
        text.gauge("ottla_mirror_problem", "The reported problems, by reason."),
        report,
        &report.problems,
    );
    by_reason(
        text.gauge("ottla_mirror_warning", "The reported warnings, by reason."),
        report,
        &report.warnings,
    );

    let mut family = text.gauge("ottla_mirror_topic_state", "1, with the state of the topic.");
    for (name, topic) in &report.topics {
        family
            .sample(&[("link", &report.link), ("topic", name), ("state", &format!("{:?}", topic.state))], 1);
    }

    if let Some(time_ms) = report.groups_synced_at_ms {
        text.gauge(
            "ottla_mirror_last_group_sync_timestamp_seconds",
            "When all group offsets were last copied.",
        )
        .sample(link, time_ms as f64 / 1000.0);
    }
}

fn by_reason(mut family: Family<'_>, report: &Report, problems: &[Problem]) {
    let mut counts = BTreeMap::new();
    for problem in problems {
        *counts.entry(problem.reason).or_insert(0_u32) += 1;
    }
    for (reason, count) in counts {
        family.sample(&[("link", &report.link), ("reason", &format!("{reason:?}"))], count);
    }
}

fn partitions(text: &mut Text, snapshot: &Snapshot<'_>) {
    let write = |mut family: Family<'_>, figure: Figure<PartitionStats>| {
        for stats in &snapshot.partitions {
            family.sample(
                &[("link", &snapshot.report.link), ("topic", &stats.topic), ("partition", &stats.partition)],
                figure(stats),
            );
        }
    };
    write(text.gauge("ottla_mirror_copying", "1 while the partition is being copied."), |stats| {
        u8::from(stats.is_copying).into()
    });
    write(
        text.gauge("ottla_mirror_lag_records", "Offsets between the copy's end and the source's."),
        |stats| stats.lag_records as f64,
    );
    write(
        text.gauge("ottla_mirror_lag_seconds", "Time since the copy was last known to be complete."),
        |stats| stats.lag_seconds,
    );
    write(text.counter("ottla_mirror_records_total", "Records copied."), |stats| stats.record_count as f64);
    write(text.counter("ottla_mirror_bytes_total", "Bytes of record batches copied."), |stats| {
        stats.byte_count as f64
    });
}

/// The bean `MirrorSourceConnector`. The JMX exporter makes gauges of all its attributes.
fn source_connector(text: &mut Text, snapshot: &Snapshot<'_>) {
    let mut write = |name: &str, help: &str, figure: &dyn Fn(&PartitionStats) -> f64| {
        let mut family = text.gauge(&format!("{SOURCE_CONNECTOR}_{name}"), help);
        for stats in &snapshot.partitions {
            let labels: &Labels<'_> = &[
                ("source", &snapshot.source_alias),
                ("target", &snapshot.target_alias),
                ("topic", &stats.target_topic),
                ("partition", &stats.partition),
            ];
            family.sample(labels, figure(stats));
        }
    };
    write("record_count", "Records copied.", &|stats| stats.record_count as f64);
    write("record_rate", "Records copied per second.", &|stats| stats.record_rate);
    write("byte_count", "Bytes of record batches copied.", &|stats| stats.byte_count as f64);
    write("byte_rate", "Bytes of record batches copied per second.", &|stats| stats.byte_rate);

    for (suffix, statistic, of) in STATISTICS {
        let help = format!("The {statistic} age of records when they were fetched.");
        write(&format!("record_age_ms{suffix}"), &help, &|stats| of(&stats.record_age_ms));
        let help = format!("The {statistic} age of records when the target acknowledged them.");
        write(&format!("replication_latency_ms{suffix}"), &help, &|stats| of(&stats.replication_latency_ms));
    }
}

/// The bean `MirrorCheckpointConnector`.
fn checkpoint_connector(text: &mut Text, snapshot: &Snapshot<'_>) {
    for (suffix, statistic, of) in STATISTICS {
        let mut family = text.gauge(
            &format!("{CHECKPOINT_CONNECTOR}_checkpoint_latency_ms{suffix}"),
            &format!("The {statistic} time that it took to copy a group's offset."),
        );
        for stats in &snapshot.checkpoints {
            let labels: &Labels<'_> = &[
                ("source", &snapshot.source_alias),
                ("target", &snapshot.target_alias),
                ("group", &stats.group),
                ("topic", &stats.target_topic),
                ("partition", &stats.partition),
            ];
            family.sample(labels, of(&stats.latency_ms));
        }
    }
}

#[cfg(test)]
mod tests {
    use api::mirror_worker::Reason;

    use super::*;

    #[test]
    fn our_series_use_the_sources_names_and_mirror_maker2s_the_targets() {
        let summary = || Summary { last: 3.0, min: 1.0, max: 4.0, avg: 2.5 };
        let problem =
            Problem { reason: Reason::RecordsLost, topic: None, partition: None, message: String::new() };
        let page = render(&Snapshot {
            report: Report {
                link: "dr".to_owned(),
                problems: vec![problem.clone(), problem],
                problem_count: 30,
                groups_synced_at_ms: Some(1500),
                ..Default::default()
            },
            partitions: vec![PartitionStats {
                topic: "t".to_owned(),
                target_topic: "a.t".to_owned(),
                partition: 2,
                is_copying: true,
                lag_records: 7,
                lag_seconds: 0.5,
                record_count: 10,
                byte_count: 12_345_678_901,
                record_rate: 1.5,
                byte_rate: 15.0,
                record_age_ms: summary(),
                replication_latency_ms: summary(),
            }],
            checkpoints: vec![CheckpointStats {
                group: "g\"\\\n".to_owned(),
                target_topic: "a.t".to_owned(),
                partition: 2,
                latency_ms: summary(),
            }],
            source_alias: "a",
            target_alias: "b",
        });

        for line in [
            r#"ottla_mirror_problems{link="dr"} 30"#,
            r#"ottla_mirror_problem{link="dr",reason="RecordsLost"} 2"#,
            r#"ottla_mirror_last_group_sync_timestamp_seconds{link="dr"} 1.5"#,
            r#"ottla_mirror_lag_records{link="dr",topic="t",partition="2"} 7"#,
            r#"ottla_mirror_lag_seconds{link="dr",topic="t",partition="2"} 0.5"#,
            r#"ottla_mirror_bytes_total{link="dr",topic="t",partition="2"} 12345678901"#,
            r#"kafka_connect_mirror_mirrorsourceconnector_record_count{source="a",target="b",topic="a.t",partition="2"} 10"#,
            r#"kafka_connect_mirror_mirrorsourceconnector_replication_latency_ms_avg{source="a",target="b",topic="a.t",partition="2"} 2.5"#,
            r#"kafka_connect_mirror_mirrorcheckpointconnector_checkpoint_latency_ms_max{source="a",target="b",group="g\"\\\n",topic="a.t",partition="2"} 4"#,
        ] {
            assert!(page.lines().any(|found| found == line), "{line} is not in\n{page}");
        }
    }
}
