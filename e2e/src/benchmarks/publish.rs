//! Writes the results of a case to the benchmarks page, its charts, and the README.

use std::fs;
use std::path::Path;

use anyhow::Result;

use super::cases::Case;
use super::chart::CHARTS;
use super::headlines::HEADLINES;
use super::page;
use super::report::{Report, figure};
use crate::harness::broker::kafka::VERSION;
use crate::harness::context::Context;
use crate::harness::packaging::oci::sha256;

/// Replaces what the docs say of `case`, and keeps the rest.
pub fn write(context: &Context, report: &Report, case: &Case) -> Result<()> {
    let build = sha256(&fs::read(context.broker()?)?);
    let setup = format!("build {}; Apache Kafka {VERSION}; {}", &build[..8], hardware()?);
    write_to(context.root(), report, case, &setup)
}

fn write_to(root: &Path, report: &Report, case: &Case, setup: &str) -> Result<()> {
    let Case { name, .. } = case;
    let docs = root.join("docs/reference");
    for chart in CHARTS.iter().filter(|chart| chart.case == *name) {
        let medians =
            chart.metrics.iter().map(|metric| report.medians(case, metric).map(|([a, b], _)| (a, b)));
        let (ottla, kafka): (Vec<_>, Vec<_>) = medians.collect::<Result<_>>()?;
        fs::write(docs.join(chart.file), chart.svg(&ottla, &kafka))?;
    }

    let scale = report.scale();
    let load = if scale.divisor == 1 { String::new() } else { format!("; `--divisor {}`", scale.divisor) };
    let rounds = scale.rounds.map_or(String::new(), |rounds| format!("; `--rounds {rounds}`"));
    edit(&docs.join("benchmarks.md"), |text| {
        let text = page::set_rows(text, name, |figure| report.results(case, figure))?;
        Ok(page::set_setup(&text, name, &format!("{setup}{rounds}{load}.")))
    })?;

    // The README does not state the load, so it takes only the full one.
    for headline in HEADLINES.iter().filter(|headline| headline.case == *name && scale.divisor == 1) {
        let (medians, unit) = report.medians(case, headline.metric)?;
        let cells = medians.map(|value| format!("{} {unit}", figure(value)));
        edit(&root.join("README.md"), |text| headline.set(text, cells))?;
    }
    Ok(())
}

fn edit(path: &Path, change: impl FnOnce(&str) -> Result<String>) -> Result<()> {
    Ok(fs::write(path, change(&fs::read_to_string(path)?)?)?)
}

/// Describes this machine's CPUs, memory and kernel.
fn hardware() -> Result<String> {
    let cpus = fs::read_to_string("/proc/cpuinfo")?;
    let model = cpus
        .lines()
        .find_map(|line| line.strip_prefix("model name"))
        .and_then(|rest| rest.split_once(':'))
        .map_or("unknown", |(_, model)| model.trim());

    let memory = fs::read_to_string("/proc/meminfo")?;
    let kib: f64 = memory
        .lines()
        .find_map(|line| line.strip_prefix("MemTotal:"))
        .and_then(|rest| rest.split_whitespace().next())
        .and_then(|kib| kib.parse().ok())
        .unwrap_or(0.0);

    let kernel = fs::read_to_string("/proc/sys/kernel/osrelease")?;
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
    use crate::benchmarks::headlines::RECOVERY;
    use crate::benchmarks::report::Metric;
    use crate::benchmarks::{Scale, events, parts};
    use crate::harness::broker::Kind;

    #[test]
    fn a_case_replaces_its_rows_chart_and_headline() {
        let root = tempfile::tempdir().unwrap();
        let docs = root.path().join("docs/reference");
        let readme = root.path().join("README.md");
        let page = |cells| {
            format!(
                "| case | figure | Ottla | Kafka |\n| `latency`: x | p99 end to end | {cells} |\n| `recovery`: y | {} | {cells} |\n\n",
                RECOVERY.metric
            )
        };
        fs::create_dir_all(&docs).unwrap();
        fs::write(docs.join("benchmarks.md"), page("old | old")).unwrap();
        fs::write(&readme, format!("| {} | old | old |\n", RECOVERY.label)).unwrap();

        let [case, recovery] =
            ["latency", RECOVERY.case].map(|name| parts::select(&[name.to_owned()]).unwrap()[0]);
        for (divisor, headline) in [(4, "| old | old |"), (1, "| 2 ms | 20 ms |")] {
            let mut report = Report::new(Scale { rounds: Some(3), divisor });
            for (case, names) in [(recovery, &[RECOVERY.metric][..]), (case, &events::END_TO_END)] {
                for metric in names.iter().map(|name| Metric { name, unit: "ms" }) {
                    report.add(case, metric, Kind::Ottla, 2.0);
                    report.add(case, metric, Kind::Kafka, 20.0);
                }
                write_to(root.path(), &report, case, "2 cores").unwrap();
            }
            assert!(fs::read_to_string(&readme).unwrap().contains(headline));
        }

        let new = fs::read_to_string(docs.join("benchmarks.md")).unwrap();
        assert_eq!(new, page("2 ms | 20 ms") + "- Cases `latency`, `recovery`: 2 cores; `--rounds 3`.\n");
        assert!(docs.join("benchmarks-latency.svg").exists());
    }
}
