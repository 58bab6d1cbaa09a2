//! Builds and runs the simulator `ottla-sim`, and parses its output.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use super::context::Context;
use super::process::{self, Output};
use super::programs::Build;

pub const PROGRAM: &str = "ottla-sim";
/// The program that simulates the operator together with its nodes.
pub const OPERATOR_PROGRAM: &str = "ottla-interleavings";
const LIMIT: Duration = Duration::from_secs(4 * 3600);

/// The built simulator.
pub struct Simulator(PathBuf);

impl Simulator {
    /// Builds it with assertions, because the deliberate mistakes are compiled out without them.
    pub fn build(context: &Context) -> Result<Simulator> {
        Ok(Simulator(Build::for_simulators(context).run(context, &[PROGRAM])?.join(PROGRAM)))
    }

    pub fn run(&self, seeds_count: u64, arguments: &[&str]) -> Result<Output> {
        let mut command = Command::new(&self.0);
        command.args(["--seeds", &seeds_count.to_string()]).args(arguments);
        process::run(PROGRAM, &mut command, LIMIT)
    }

    /// Runs `seeds` in order, and starts no more once one has failed. `arguments` are separated by spaces.
    pub fn run_until_failure(&self, seeds: Range<u64>, arguments: &str) -> Result<Output> {
        let first_seed = seeds.start.to_string();
        let mut all = vec!["--until-failure", "--first-seed", &first_seed];
        all.extend(arguments.split(' '));
        self.run(seeds.end - seeds.start, &all)
    }
}

/// The failure message of each failed seed: `seed 7 FAILED: lost: …`.
pub fn verdicts(output: &Output) -> BTreeMap<u64, String> {
    let parse = |line: &str| -> Option<(u64, String)> {
        let (seed, verdict) = line.strip_prefix("seed ")?.split_once(" FAILED: ")?;
        Some((seed.parse().ok()?, verdict.to_owned()))
    };
    output.stdout.lines().filter_map(parse).collect()
}

/// The hash of each seed's trace: `seed 7 hash 0123…: …`.
pub fn hashes(output: &Output) -> BTreeMap<u64, String> {
    let parse = |line: &str| -> Option<(u64, String)> {
        let (seed, rest) = line.strip_prefix("seed ")?.split_once(" hash ")?;
        Some((seed.parse().ok()?, rest.split(':').next()?.to_owned()))
    };
    output.stdout.lines().filter_map(parse).collect()
}
