//! Benchmarks: the same load on Ottla and on Apache Kafka 4.3.1, in the same run, interleaved, medians.
//!
//! What is measured first is processor time of the broker, user and system apart: on one small machine with the
//! clients beside the broker it says more than throughput. The cases and their numbers are those of the project's
//! performance plan. Nothing here is asserted; `verify` only runs it small to see that it works.

mod cases;
mod cluster;
pub mod fleet;
mod load;
mod mirror;
mod offsets;
mod page;
mod report;
mod security;
mod validation;

use std::time::Instant;

use anyhow::{Result, ensure};

use self::cases::CASES;
use self::report::{Metric, Report};
use crate::harness::broker::{Broker, Kind};
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

/// How much load and how often.
#[derive(Clone, Copy, Debug)]
pub struct Scale {
    /// Rounds of each case; one round runs it on both brokers.
    pub rounds: usize,
    /// Amounts of records and seconds are divided by this.
    pub divisor: u64,
}

/// The full measurement.
pub const FULL: Scale = Scale { rounds: 5, divisor: 1 };
/// Only to see that every case runs and gives figures.
const SMOKE: Scale = Scale { rounds: 1, divisor: 100 };

/// One reading: what was measured and its value.
#[derive(Debug)]
struct Reading {
    metric: Metric,
    value: f64,
    /// Whose figure it is, if the case measures both sides in one call.
    kind: Option<Kind>,
}

/// Runs the cases with the given numbers, or all, and prints the results. With `write`, also replaces the blocks of
/// those cases in `docs/benchmarks.md`.
pub fn run(context: &Context, names: &[String], scale: Scale, write: bool) -> Result<()> {
    let mut report = Report::new(scale);
    let measured = measure(context, names, &[Kind::Ottla, Kind::Kafka], &mut report);
    // Also what came before a failure: it took an hour.
    println!("{}", report.table());
    measured?;
    if write {
        let path = context.root().join("docs/benchmarks.md");
        std::fs::write(&path, report.update_page(&std::fs::read_to_string(&path)?)?)?;
    }
    Ok(())
}

/// Every case once, small: a check a case, that each of its figures is there.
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
    checks.check("an operator with some clusters is measured", fleet::run(context, fleet));
    Ok(checks.tally())
}

fn measure(context: &Context, names: &[String], kinds: &[Kind], report: &mut Report) -> Result<()> {
    let scale = report.scale();
    let known: Vec<&str> = CASES.iter().map(|case| case.number).collect();
    for name in names {
        ensure!(known.contains(&name.as_str()), "no case {name}; there are: {}", known.join(", "));
    }
    for case in CASES.iter().filter(|case| names.is_empty() || names.iter().any(|name| name == case.number)) {
        for round in 0..scale.rounds {
            // A B, B A, A B …: what drifts on the machine hits both alike.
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
                    "  case {:<3} {kind:<6} round {} of {}: {:.1} s",
                    case.number,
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

/// A broker with default settings whose code is warm: a JVM compiles what it runs often, so it first gets a load that
/// is not counted.
fn warm_broker(context: &Context, kind: Kind, scale: Scale) -> Result<Broker> {
    let broker = Broker::start(context, kind, &[])?;
    if kind == Kind::Kafka {
        load::warm_up(&broker, scale)?;
    }
    Ok(broker)
}
