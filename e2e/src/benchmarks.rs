//! Benchmarks: the same load on Ottla and on Apache Kafka 4.3.1, in the same run, interleaved, medians.
//!
//! The main figure is the broker's CPU time, split into user and system: on one small machine that also runs the clients,
//! it says more than throughput. Nothing here is asserted; the stage `bench-smoke` only checks that every case runs.

mod cases;
mod cluster;
pub mod fleet;
mod isolation;
mod load;
mod mirror;
mod offsets;
mod page;
mod rebalances;
mod registry;
mod report;
mod security;
mod transactions;
mod validation;

use std::time::Instant;

use anyhow::{Result, ensure};

use self::cases::{CASES, Case};
use self::report::{Metric, Report};
use crate::harness::broker::{Broker, Kind};
use crate::harness::context::Context;
use crate::harness::programs::Build;
use crate::harness::tally::{Checks, Tally};

/// The size of the load and the number of rounds.
#[derive(Clone, Copy, Debug)]
pub struct Scale {
    /// Rounds of each case; one round runs it on both brokers.
    pub rounds: usize,
    /// Record counts and durations are divided by this.
    pub divisor: u64,
}

/// The full measurement.
pub const FULL: Scale = Scale { rounds: 5, divisor: 1 };
/// Just enough to check that every case runs and yields its figures.
const SMOKE: Scale = Scale { rounds: 1, divisor: 100 };

/// One measured value.
#[derive(Debug)]
struct Reading {
    metric: Metric,
    value: f64,
    /// The broker that the value belongs to, if the case measures both in one call.
    kind: Option<Kind>,
}

/// Runs the cases with the given names or numbers, or all, and prints the results. With `write`, also replaces the blocks of
/// those cases in `docs/reference/benchmarks.md`.
pub fn run(context: &Context, names: &[String], scale: Scale, write: bool) -> Result<()> {
    let mut report = Report::new(scale);
    let measured = measure(context, names, &[Kind::Ottla, Kind::Kafka], &mut report);
    // Print partial results after a failure too: they may have taken an hour.
    println!("{}", report.table());
    measured?;
    if write {
        let path = context.root().join("docs/reference/benchmarks.md");
        std::fs::write(&path, report.update_page(&std::fs::read_to_string(&path)?)?)?;
    }
    Ok(())
}

/// Runs every case once at a small scale, and checks that it yields all its figures.
pub fn smoke(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let kind = context.broker_kind();
    for case in CASES {
        let mut report = Report::new(SMOKE);
        let measured = measure(context, &[case.number.to_owned()], &[kind], &mut report);
        let complete = measured.and_then(|()| report.complete(kind));
        checks.check(format_args!("case {} runs", case.number), complete);
    }
    let fleet = fleet::Size { clusters: 2, topics: 20, quiet_seconds: 1 };
    checks.check("the fleet benchmark runs", fleet::run(context, fleet));
    Ok(checks.tally())
}

fn measure(context: &Context, names: &[String], kinds: &[Kind], report: &mut Report) -> Result<()> {
    let scale = report.scale();
    let is_named = |case: &Case, name: &String| name == case.name || name == case.number;
    for name in names {
        let known: Vec<String> =
            CASES.iter().map(|case| format!("{} ({})", case.name, case.number)).collect();
        ensure!(
            CASES.iter().any(|case| is_named(case, name)),
            "no case {name}; there are: {}",
            known.join(", ")
        );
    }
    build_programs(context)?;
    for case in CASES.iter().filter(|case| names.is_empty() || names.iter().any(|name| is_named(case, name)))
    {
        for round in 0..scale.rounds {
            // Alternate the order, so that drift in the machine's speed affects both brokers equally.
            let mut order = kinds.to_vec();
            if round % 2 == 1 {
                order.reverse();
            }
            for kind in order {
                let started = Instant::now();
                let readings = (case.run)(context, kind, scale)?;
                let has_both = readings.iter().any(|reading| reading.kind.is_some());
                for reading in readings {
                    report.add(case, reading.metric, reading.kind.unwrap_or(kind), reading.value);
                }
                println!(
                    "  {} {kind:<6} round {} of {}: {:.1} s",
                    case.name,
                    round + 1,
                    scale.rounds,
                    started.elapsed().as_secs_f64()
                );
                if has_both {
                    break;
                }
            }
        }
    }
    Ok(())
}

/// Builds what every benchmark needs, before anything is timed. `ottla` only formats volumes, so it is not optimised.
fn build_programs(context: &Context) -> Result<()> {
    context.programs_of(Build::Dev, &["ottla"])?;
    context.broker().map(drop)
}

/// Starts a broker with default settings. Apache Kafka first gets an unmeasured load, to warm up the JIT compiler.
fn warm_broker(context: &Context, kind: Kind, scale: Scale) -> Result<Broker> {
    let broker = Broker::start(context, kind, &[])?;
    if kind == Kind::Kafka {
        load::warm_up(&broker, scale)?;
    }
    Ok(broker)
}
