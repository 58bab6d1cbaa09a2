//! Runs simulation seeds on all cores and prints one line for each. The last line is a JSON summary.
//!
//! If a seed fails, prints the command that reproduces it and exits with 1.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use clap::Parser;
use mistakes::Mistake;
use ottla_sim::{Flush, Planted, RunReport, Workload, World, run_in};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Runs whole clusters and their clients in a deterministic simulation with faults, and checks their invariants.
#[derive(Parser)]
#[command(
    version,
    after_help = "Examples:\n  ottla-sim --seeds 500\n  ottla-sim --hours 8 --first-seed 100000\n  \
                  ottla-sim --seeds 1 --first-seed 17 --trace 17.txt --log debug"
)]
struct Arguments {
    /// How many seeds to run.
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first seed; the others are consecutive.
    #[arg(long, default_value_t = 0)]
    first_seed: u64,
    /// Run for this many hours of real time instead of a fixed number of seeds.
    #[arg(long, conflicts_with = "seeds")]
    hours: Option<f64>,
    /// The number of brokers in each cluster. By default the seed selects it.
    #[arg(long, value_parser = clap::value_parser!(i32).range(1..=9))]
    nodes: Option<i32>,
    /// The clients of each cluster. By default the seed selects them.
    #[arg(long)]
    workload: Option<Workload>,
    /// Give every cluster a bucket and tiered topics. By default every fifth seed has them.
    #[arg(long)]
    tiered: bool,
    /// How many seeds to run in parallel. Defaults to the number of cores.
    #[arg(long)]
    threads: Option<usize>,
    /// Write every step to a file, to compare two runs of one seed.
    #[arg(long, value_name = "FILE")]
    trace: Option<std::path::PathBuf>,
    /// Plant a bug in the nodes' environment, which the run should detect.
    #[arg(long, value_name = "BUG")]
    plant: Option<Planted>,
    /// Enable a deliberate bug in the nodes' code, which the run should detect.
    #[arg(long)]
    mistake: Option<Mistake>,
    /// Start no more seeds after the first failure.
    #[arg(long)]
    until_failure: bool,
    /// Print the nodes' logs at this level and above on stderr.
    #[arg(long, value_name = "LEVEL")]
    log: Option<tracing::Level>,
}

impl Arguments {
    /// The command that reproduces a seed.
    fn reproduce_command(&self, seed: u64) -> String {
        let mut command = format!("ottla-sim --seeds 1 --first-seed {seed}");
        if let Some(nodes) = self.nodes {
            command += &format!(" --nodes {nodes}");
        }
        if let Some(name) = self.workload.and_then(|workload| clap::ValueEnum::to_possible_value(&workload)) {
            command += &format!(" --workload {}", name.get_name());
        }
        if let Some(name) = self.plant.and_then(|bug| clap::ValueEnum::to_possible_value(&bug)) {
            command += &format!(" --plant {}", name.get_name());
        }
        if self.tiered {
            command += " --tiered";
        }
        if let Some(mistake) = self.mistake {
            command += &format!(" --mistake {mistake}");
        }
        command
    }
}

#[allow(clippy::print_stdout, clippy::print_stderr)] // the output is read by users and by `cargo verify`
fn main() -> std::process::ExitCode {
    let arguments = Arguments::parse();
    if let Some(level) = arguments.log {
        tracing_subscriber::fmt().with_max_level(level).without_time().with_writer(std::io::stderr).init();
    }
    if let Some(mistake) = arguments.mistake {
        mistakes::choose(mistake);
    }

    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let threads = arguments.threads.unwrap_or(cores).max(1);
    let started = Instant::now();
    let next = AtomicU64::new(arguments.first_seed);
    let reports = Mutex::new(Vec::new());
    let failed = Mutex::new(Vec::new());
    let is_over = |seed: u64| {
        let has_failed = || !failed.lock().expect("no panic while held").is_empty();
        let is_time_up = match arguments.hours {
            Some(hours) => started.elapsed().as_secs_f64() >= hours * 3600.0,
            None => seed - arguments.first_seed >= arguments.seeds,
        };
        is_time_up || arguments.until_failure && has_failed()
    };

    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if is_over(seed) {
                        return;
                    }

                    let began = Instant::now();
                    let world = World::new(seed);
                    if arguments.trace.is_some() {
                        world.keep_trace_lines();
                    }

                    let run = || {
                        run_in(&world, arguments.nodes, arguments.workload, arguments.tiered, arguments.plant)
                    };
                    let result = catch_unwind(AssertUnwindSafe(run));
                    world.end();

                    if let Some(path) = &arguments.trace
                        && let Err(error) = std::fs::write(path, world.take_trace_lines().join("\n"))
                    {
                        eprintln!("failed to write the trace to {}: {error}", path.display());
                    }

                    match result {
                        Ok(report) => {
                            println!("{} in {:.2} s", line(&report), began.elapsed().as_secs_f64());
                            reports.lock().expect("no panic while held").push(report);
                        }
                        Err(panic) => {
                            println!("seed {seed} FAILED: {}", message(&*panic));
                            println!("  to reproduce: {}", arguments.reproduce_command(seed));
                            failed.lock().expect("no panic while held").push(seed);
                        }
                    }
                }
            });
        }
    });

    let reports = reports.into_inner().expect("no panic while held");
    let mut failed = failed.into_inner().expect("no panic while held");
    failed.sort_unstable();
    println!("{}", summary(&reports, &failed, started.elapsed().as_secs_f64()));
    if failed.is_empty() { std::process::ExitCode::SUCCESS } else { std::process::ExitCode::FAILURE }
}

/// The message of a panic, which names the violated invariant.
fn message(panic: &(dyn std::any::Any + Send)) -> &str {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("panicked")
}

fn line(report: &RunReport) -> String {
    let flush = match report.plan.flush {
        Flush::EveryRecord => "flush every record",
        Flush::ByOs if report.plan.allows_data_loss => "flush by the OS, data loss allowed",
        Flush::ByOs => "flush by the OS",
    };
    let workload = match report.plan.workload {
        Workload::Basic => "basic",
        Workload::Queue => "queue",
        Workload::Transactional => "transactional",
    };
    format!(
        "seed {} hash {}: {} nodes, {workload} workload, {flush}, {:.1} s simulated, {} operations ({:.0}/s), {} faults, {} steps",
        report.seed,
        report.hash,
        report.plan.nodes().count(),
        report.simulated.as_secs_f64(),
        report.operations_count(),
        report.operations_per_second,
        report.faults_count(),
        report.events_count,
    )
}

fn summary(reports: &[RunReport], failed: &[u64], seconds: f64) -> serde_json::Value {
    let mut faults = BTreeMap::<&str, u64>::new();
    let mut operations = BTreeMap::<&str, u64>::new();
    for report in reports {
        report.faults.iter().for_each(|(kind, count)| *faults.entry(kind).or_default() += count);
        report.operations.iter().for_each(|(kind, count)| *operations.entry(kind).or_default() += count);
    }

    let simulated: f64 = reports.iter().map(|report| report.simulated.as_secs_f64()).sum();
    let least = |figure: fn(&RunReport) -> f64| reports.iter().map(figure).reduce(f64::min).unwrap_or(0.0);
    serde_json::json!({
        "passed": reports.len(),
        "failed": failed,
        "seconds": seconds.round(),
        "cluster_hours": (simulated / 36.0).round() / 100.0,
        "factor": (simulated / seconds).round(),
        "operations": operations,
        "operations_per_second_min": least(|report| report.operations_per_second).floor(),
        "faults": faults,
        "faults_min": least(|report| report.faults_count() as f64),
        "simulated_seconds_min": least(|report| report.simulated.as_secs_f64()).floor(),
    })
}
