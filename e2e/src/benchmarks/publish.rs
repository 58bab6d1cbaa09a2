//! Writes the results of a case to the benchmarks page, and to the README and its chart.

use std::fs;
use std::path::Path;

use anyhow::Result;

use super::cases::Case;
use super::headlines::HEADLINES;
use super::report::{Report, figure};
use super::{chart, page};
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
    let page_path = docs.join("benchmarks.md");
    if !page::cases(&fs::read_to_string(&page_path)?).contains(name) {
        println!(
            "  Nothing is written, because docs/reference/benchmarks.md has no row for {name}. \
             To publish it, add \"| `{name}`: LOAD | FIGURE |\" to a table."
        );
        return Ok(());
    }

    let scale = report.scale();
    let load = if scale.divisor == 1 { String::new() } else { format!("; `--divisor {}`", scale.divisor) };
    let rounds = scale.rounds.map_or(String::new(), |rounds| format!("; `--rounds {rounds}`"));
    edit(&page_path, |text| {
        let text = page::set_rows(text, name, |figure| report.results(case, figure))?;
        Ok(page::set_setup(&text, name, &format!("{setup}{rounds}{load}.")))
    })?;

    // The README does not state the load, so it takes only the full one.
    if scale.divisor > 1 {
        return Ok(());
    }
    if *name == chart::CASE {
        let figures = chart::LOADS.iter().map(|(_, metric)| Ok(report.medians(case, metric)?.0));
        fs::write(docs.join(chart::FILE), chart::svg(&figures.collect::<Result<Vec<_>>>()?))?;
    }
    for headline in HEADLINES.iter().filter(|headline| headline.case == *name) {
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
    use crate::benchmarks::report::Metric;
    use crate::benchmarks::{Scale, parts};
    use crate::harness::broker::Kind;

    const PAGE: &str = "docs/reference/benchmarks.md";

    fn page(cells: &str) -> String {
        format!("| case | figure | Ottla | Kafka |\n| `sustained`: x | highest rate | {cells} |\n\n")
    }

    fn repository() -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir_all(root.path().join("docs/reference")).unwrap();
        fs::write(root.path().join(PAGE), page("old | old")).unwrap();
        let rows = HEADLINES.map(|headline| format!("| {} | old | old |\n", headline.label));
        fs::write(root.path().join("README.md"), rows.concat()).unwrap();
        root
    }

    fn publish(root: &Path, name: &str, divisor: u64) {
        let case = parts::select(&[name.to_owned()]).unwrap()[0];
        let mut report = Report::new(Scale { rounds: Some(3), divisor });
        let names =
            HEADLINES.iter().map(|headline| headline.metric).chain(chart::LOADS.map(|(_, name)| name));
        for name in names.collect::<std::collections::BTreeSet<_>>() {
            report.add(case, Metric { name, unit: "ms" }, Kind::Ottla, 2.0);
            report.add(case, Metric { name, unit: "ms" }, Kind::Kafka, 20.0);
        }
        write_to(root, &report, case, "2 cores").unwrap();
    }

    #[test]
    fn a_case_replaces_its_rows_and_only_at_full_load_its_chart_and_headlines() {
        let root = repository();
        let read = |path: &str| fs::read_to_string(root.path().join(path)).unwrap();
        let chart = root.path().join("docs/reference").join(chart::FILE);

        publish(root.path(), "sustained", 4);
        assert!(!read("README.md").contains("2 ms") && !chart.exists());

        publish(root.path(), "sustained", 1);
        assert!(read("README.md").contains("| Highest produce rate | 2 ms | 20 ms |"));
        assert!(fs::read_to_string(chart).unwrap().contains(">Apache Kafka 20</text>"));
        assert_eq!(read(PAGE), page("2 ms | 20 ms") + "- Cases `sustained`: 2 cores; `--rounds 3`.\n");
    }

    #[test]
    fn a_case_without_a_row_leaves_the_page_alone() {
        let root = repository();
        publish(root.path(), "latency", 1);
        assert_eq!(fs::read_to_string(root.path().join(PAGE)).unwrap(), page("old | old"));
    }
}
