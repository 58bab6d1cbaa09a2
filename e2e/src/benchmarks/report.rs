//! The results of a run: medians and their targets, as a table and as the blocks of `docs/reference/benchmarks.md`.

use std::fmt::Write;

use anyhow::{Result, ensure};

use super::cases::{CASES, Case};
use super::{Scale, isolation, mirror, page, rebalances, registry, transactions};
use crate::harness::broker::Kind;

/// The header of a table of results, and the line below it.
const COLUMNS: &str = "| figure | unit | Ottla | Apache Kafka | target | met |";
const RULE: &str = "|---|---|---|---|---|---|";

/// The name and unit of a figure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Metric {
    pub name: &'static str,
    pub unit: &'static str,
}

/// The bound for one of Ottla's figures.
#[derive(Clone, Copy, Debug)]
enum Target {
    /// At most an absolute value.
    Is(f64),
    /// At most a multiple of Apache Kafka's figure in the same run.
    TimesKafka(f64),
    /// At least a multiple of Apache Kafka's figure in the same run.
    AtLeastKafka(f64),
}

use Target::{AtLeastKafka, Is, TimesKafka};

/// The targets, by case number and metric name.
const TARGETS: &[(&str, &str, Target)] = &[
    ("2", "broker user CPU per GB produced", Is(0.10)),
    ("5", "broker CPU per request", Is(12.0)),
    ("11", "broker user CPU per GB fetched", Is(0.01)),
    ("11", "broker system CPU per GB fetched", Is(0.35)),
    ("17", "CPU of all brokers per GB", TimesKafka(0.1)),
    ("17", "throughput", AtLeastKafka(3.0)),
    ("17a", "CPU of all brokers per GB", TimesKafka(0.2)),
    ("17b", "CPU of all brokers per GB", TimesKafka(0.1)),
    ("17b", "throughput", AtLeastKafka(3.0)),
    ("17c", "CPU of all brokers per GB", TimesKafka(0.2)),
    ("18", "max ack latency after kill -9 of a leader", TimesKafka(1.0)),
    ("18", "controller failover", Is(4.0)),
    ("18a", "max ack latency after kill -9 of a leader", Is(3.0)),
    ("18a", "controller failover", Is(2.0)),
    ("18a", "max ack latency after SIGTERM of a leader", Is(0.5)),
    ("18a", "SIGTERM to process exit", TimesKafka(1.0)),
    ("18a", "restart to full ISR", Is(10.0)),
    ("19", "start to first Metadata response", Is(30.0)),
    ("19", "start to first ack", Is(60.0)),
    ("19", "idle CPU", Is(0.2)),
    ("19", "idle RssAnon", Is(4.0)),
    ("19", "idle VmRSS", Is(20.0)),
    ("19", "VmRSS after 10 GB", Is(40.0)),
    ("20", "topic creation to full ISR", Is(20.0)),
    ("20", "VmRSS per replica", Is(8.0)),
    ("20", "node restart to first ack", Is(3.0)),
    ("21", "load time per million committed offsets", Is(1.0)),
    ("24", transactions::CPU, TimesKafka(0.5)),
    ("24", transactions::COMMIT_P99, TimesKafka(1.0)),
    ("24", transactions::TRANSACTION_P99, TimesKafka(1.0)),
    ("26", "broker CPU per GB produced", TimesKafka(0.5)),
    ("27", "extra CPU with ACLs", Is(5.0)),
    ("28", mirror::CPU[0], TimesKafka(0.2)),
    ("28", mirror::CPU[1], TimesKafka(0.2)),
    ("28", mirror::THROUGHPUT[0], AtLeastKafka(1.0)),
    ("28", mirror::THROUGHPUT[1], AtLeastKafka(1.0)),
    ("28", mirror::DELAY_P99[0], TimesKafka(1.0)),
    ("28", mirror::DELAY_P99[1], TimesKafka(1.0)),
    ("28", mirror::MEMORY[0], Is(64.0)),
    ("28", mirror::MEMORY[1], Is(64.0)),
    ("28", mirror::MEMORY_TARGET_DOWN[0], Is(64.0)),
    ("28", mirror::MEMORY_TARGET_DOWN[1], Is(64.0)),
    ("29", rebalances::LARGE_GROUP_AT_DEFAULTS[0], TimesKafka(1.0)),
    ("29", rebalances::LARGE_GROUP_AT_DEFAULTS[1], TimesKafka(1.0)),
    ("29", rebalances::LARGE_GROUP_AT_DEFAULTS[2], TimesKafka(1.0)),
    ("29", rebalances::LARGE_GROUP[0], TimesKafka(1.0)),
    ("29", rebalances::LARGE_GROUP[1], TimesKafka(1.0)),
    ("29", rebalances::LARGE_GROUP[2], TimesKafka(1.0)),
    ("30", isolation::LATENCY_RATIO, Is(1.5)),
    ("30", isolation::CPU_RATIO, Is(1.5)),
    ("30", isolation::MEMORY, Is(4.0)),
    ("30a", isolation::LATENCY_RATIO, Is(3.0)),
    ("30a", isolation::CPU_RATIO, Is(3.0)),
    ("30a", isolation::MEMORY, Is(4.0)),
    ("31", isolation::STALLED[0], Is(100.0)),
    ("31", isolation::STALLED[1], Is(100.0)),
    ("32", registry::LOAD, Is(2.0)),
    ("32", registry::MEMORY, Is(128.0)),
    ("32", registry::LOOKUP_RATIO, Is(1.5)),
];

/// Readings of one metric of one case.
#[derive(Debug)]
struct Row {
    case: &'static str,
    metric: Metric,
    ottla: Vec<f64>,
    kafka: Vec<f64>,
}

/// All readings of a run.
#[derive(Debug)]
pub struct Report {
    scale: Scale,
    rows: Vec<Row>,
}

impl Report {
    pub fn new(scale: Scale) -> Report {
        Report { scale, rows: Vec::new() }
    }

    /// The load and the number of rounds.
    pub fn scale(&self) -> Scale {
        self.scale
    }

    /// Adds one reading.
    pub fn add(&mut self, case: &Case, metric: Metric, kind: Kind, value: f64) {
        let at = self.rows.iter().position(|row| row.case == case.number && row.metric == metric);
        let at = at.unwrap_or_else(|| {
            self.rows.push(Row { case: case.number, metric, ottla: Vec::new(), kafka: Vec::new() });
            self.rows.len() - 1
        });
        self.rows[at].of(kind).push(value);
    }

    /// Fails if a figure of `kind` is missing or not finite.
    pub fn complete(mut self, kind: Kind) -> Result<()> {
        ensure!(!self.rows.is_empty(), "no figures");
        for row in &mut self.rows {
            let name = row.metric.name;
            let values = row.of(kind);
            ensure!(!values.is_empty() && values.iter().all(|value| value.is_finite()), "{name}: {values:?}");
        }
        Ok(())
    }

    /// The medians of all cases as one Markdown table.
    pub fn table(&self) -> String {
        let mut text = format!("| case {COLUMNS}\n|---{RULE}\n");
        for row in &self.rows {
            let _ = writeln!(text, "| {} {}", row.case, row.cells());
        }
        text
    }

    /// Updates `docs/reference/benchmarks.md`, given as `text`: replaces the block of each measured case and keeps the rest.
    pub fn update_page(&self, text: &str) -> Result<String> {
        self.update_page_for(text, &hardware()?)
    }

    fn update_page_for(&self, text: &str, hardware: &str) -> Result<String> {
        let mut text = text.to_owned();
        for case in CASES.iter().filter(|case| self.rows.iter().any(|row| row.case == case.number)) {
            text = page::set_block(&text, case.number, &self.block(case, hardware))?;
        }
        Ok(text)
    }

    /// The description of a case, its table, and how it was measured.
    fn block(&self, case: &Case, hardware: &str) -> String {
        let Case { number, name, about, .. } = case;
        let mut text = format!("**Case {number}, `{name}`.** {about}\n\n{COLUMNS}\n{RULE}\n");
        for row in self.rows.iter().filter(|row| row.case == case.number) {
            let _ = writeln!(text, "{}", row.cells());
        }
        let Scale { rounds, divisor } = self.scale;
        let load = if divisor == 1 { String::new() } else { format!(" --divisor {divisor}") };
        let version = crate::harness::kafka::VERSION;
        let _ = writeln!(
            text,
            "\n`cargo measure --rounds {rounds}{load} {name}`; Apache Kafka {version}; {hardware}."
        );
        text
    }
}

impl Row {
    /// The row of a Markdown table with the header [`COLUMNS`].
    fn cells(&self) -> String {
        let Metric { name, unit } = self.metric;
        let target = TARGETS.iter().find(|(case, metric, _)| *case == self.case && *metric == name);
        let is_minimum = matches!(target, Some((_, _, AtLeastKafka(_))));
        let (target, bound) = match target {
            Some((_, _, Is(most))) => (format!("≤ {most}"), Some(*most)),
            Some((_, _, TimesKafka(factor))) => {
                (format!("≤ {factor}x"), median(&self.kafka).map(|theirs| theirs * factor))
            }
            Some((_, _, AtLeastKafka(factor))) => {
                (format!("≥ {factor}x"), median(&self.kafka).map(|theirs| theirs * factor))
            }
            None => (String::new(), None),
        };
        let is_within = |ours: f64, bound: f64, factor: f64| match is_minimum {
            true => ours * factor >= bound,
            false => ours <= bound * factor,
        };
        let met = match (bound, median(&self.ottla)) {
            (None, _) => "",
            (Some(bound), Some(ours)) if is_within(ours, bound, 1.0) => "yes",
            (Some(bound), Some(ours)) if is_within(ours, bound, 2.0) => "no",
            (Some(_), _) => "**no**",
        };
        let (ottla, kafka) = (summary(&self.ottla), summary(&self.kafka));
        format!("| {name} | {unit} | {ottla} | {kafka} | {target} | {met} |")
    }

    fn of(&mut self, kind: Kind) -> &mut Vec<f64> {
        match kind {
            Kind::Ottla => &mut self.ottla,
            Kind::Kafka => &mut self.kafka,
        }
    }
}

fn median(values: &[f64]) -> Option<f64> {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let middle = sorted.len() / 2;
    match sorted.len() {
        0 => None,
        count if count % 2 == 1 => Some(sorted[middle]),
        _ => Some((sorted[middle - 1] + sorted[middle]) / 2.0),
    }
}

/// Formats readings as `median (minimum–maximum)`.
fn summary(values: &[f64]) -> String {
    let Some(median) = median(values) else { return "–".to_owned() };
    let (least, most) =
        values.iter().fold((f64::MAX, f64::MIN), |(a, b), value| (a.min(*value), b.max(*value)));
    match values.len() {
        1 => figure(median),
        _ => format!("{} ({}–{})", figure(median), figure(least), figure(most)),
    }
}

/// Formats a value with about three significant digits.
fn figure(value: f64) -> String {
    let digits = match value.abs() {
        size if size >= 100.0 => 0,
        size if size >= 10.0 => 1,
        size if size >= 1.0 => 2,
        _ => 3,
    };
    format!("{value:.digits$}")
}

/// Describes this machine's CPUs, memory and kernel.
fn hardware() -> Result<String> {
    let cpus = std::fs::read_to_string("/proc/cpuinfo")?;
    let model = cpus
        .lines()
        .find_map(|line| line.strip_prefix("model name"))
        .and_then(|rest| rest.split_once(':'))
        .map_or("unknown", |(_, model)| model.trim());
    let memory = std::fs::read_to_string("/proc/meminfo")?;
    let kib: f64 = memory
        .lines()
        .find_map(|line| line.strip_prefix("MemTotal:"))
        .and_then(|rest| rest.split_whitespace().next())
        .and_then(|kib| kib.parse().ok())
        .unwrap_or(0.0);
    let kernel = std::fs::read_to_string("/proc/sys/kernel/osrelease")?;
    let count = std::thread::available_parallelism()?;
    Ok(format!(
        "{count} cores ({model}), {:.0} GiB of memory, Linux {}",
        kib / f64::from(1 << 20),
        kernel.trim()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn medians() {
        assert_eq!(median(&[]), None);
        assert_eq!(median(&[3.0, 1.0, 2.0]), Some(2.0));
        assert_eq!(median(&[4.0, 1.0]), Some(2.5));
    }

    #[test]
    fn figures_keep_three_digits() {
        assert_eq!(figure(0.0123), "0.012");
        assert_eq!(figure(12.34), "12.3");
        assert_eq!(summary(&[1.0, 3.0, 2.0]), "2.00 (1.00–3.00)");
    }

    #[test]
    fn a_throughput_has_a_lower_bound() {
        let metric = Metric { name: mirror::THROUGHPUT[0], unit: "MB/s" };
        for (ours, met) in [(100.0, "yes"), (60.0, "no"), (40.0, "**no**")] {
            let cells = Row { case: "28", metric, ottla: vec![ours], kafka: vec![100.0] }.cells();
            assert!(cells.ends_with(&format!("| ≥ 1x | {met} |")), "{cells}");
        }
    }

    #[test]
    fn only_the_blocks_of_measured_cases_are_written() {
        let case = CASES.iter().find(|case| case.number == "5").unwrap();
        let metric = Metric { name: "broker CPU per request", unit: "µs" };
        let mut report = Report::new(Scale { rounds: 1, divisor: 4 });
        report.add(case, metric, Kind::Ottla, 11.0);
        report.add(case, metric, Kind::Kafka, 100.0);
        let kept = "Method\n\n<!-- case 2 -->\nkept\n<!-- end of case 2 -->\n";
        let old = format!("{kept}<!-- case 5 -->\nstale\n<!-- end of case 5 -->\n");
        let new = report.update_page_for(&old, "2 cores").unwrap();
        assert!(new.starts_with(kept) && !new.contains("stale"), "{new}");
        assert!(new.contains("| broker CPU per request | µs | 11.0 | 100 | ≤ 12 | yes |\n"), "{new}");
        assert!(new.contains("`cargo measure --rounds 1 --divisor 4 produce-unbatched`"), "{new}");
        assert!(new.ends_with("; 2 cores.\n\n<!-- end of case 5 -->\n"), "{new}");
    }
}
