//! Lists and selects the stages of `cargo verify`, which [`run`] then runs.
//!
//! The stage `a-name` is the function `run` in `stages/<group>/a_name.rs`, and has a row in [`catalog`]. No stage imports
//! another: what two stages use is in [`crate::harness`].

mod catalog;
mod run;

mod applications;
mod compatibility;
mod faults;
mod guides;
mod operator;
mod packages;
mod platforms;
mod programs;
mod recovery;
mod security;
mod simulation;
mod sources;

#[cfg(test)]
mod workflows;

use std::collections::BTreeSet;

use anyhow::{Result, bail};

use self::catalog::{Group, STAGES};
pub use self::run::{run_isolated, verify};
use crate::harness::context::Context;
use crate::harness::need::Need;
use crate::harness::tally::Tally;

type Run = fn(&Context) -> Result<Tally>;

/// A named part of `cargo verify`.
pub struct Stage {
    name: &'static str,
    group: Group,
    /// Whether `cargo verify` runs it when no stage is named.
    is_in_gate: bool,
    /// How long it took on two cores. This decides which stages start first, and is no limit.
    seconds: u64,
    about: &'static str,
    needs: &'static [Need],
    run: Run,
}

impl Stage {
    const fn gate(
        name: &'static str,
        group: Group,
        seconds: u64,
        about: &'static str,
        needs: &'static [Need],
        run: Run,
    ) -> Stage {
        Stage { name, group, is_in_gate: true, seconds, about, needs, run }
    }

    const fn extra(
        name: &'static str,
        group: Group,
        seconds: u64,
        about: &'static str,
        needs: &'static [Need],
        run: Run,
    ) -> Stage {
        Stage { name, group, is_in_gate: false, seconds, about, needs, run }
    }

    fn print_heading(&self) {
        println!("\n== {} ({}; about {} s)", self.name, self.about, self.seconds);
    }
}

/// The named stages in their usual order. Without names: every stage if `all`, else the gate. Those in `skip` are left out.
pub fn select(names: &[String], all: bool, skip: &[String]) -> Result<Vec<&'static Stage>> {
    if let Some(name) = names.iter().chain(skip).find(|name| STAGES.iter().all(|stage| stage.name != *name)) {
        let known: Vec<&str> = STAGES.iter().map(|stage| stage.name).collect();
        bail!("no stage {name}; there are: {}", known.join(", "));
    }
    let is_selected = |stage: &&Stage| match names {
        [] => all || stage.is_in_gate,
        names => names.iter().any(|name| name == stage.name),
    };
    Ok(STAGES.iter().filter(is_selected).filter(|stage| skip.iter().all(|name| name != stage.name)).collect())
}

/// Prints the stages by group. The headings go to standard error, so that standard output has one line for each stage.
pub fn list() {
    let mut stages = Vec::from_iter(STAGES);
    stages.sort_by_key(|stage| stage.group);

    let mut group = None;
    for stage in stages {
        if group.replace(stage.group) != Some(stage.group) {
            eprintln!("\n{}:", stage.group.title());
        }

        let gate = if stage.is_in_gate { "gate" } else { "" };
        let mut needs: Vec<&str> = stage.needs.iter().flat_map(|need| need.name().split(", ")).collect();
        let mut named = BTreeSet::new();
        needs.retain(|name| named.insert(*name));
        let needs = if needs.is_empty() { String::new() } else { format!(" [needs {}]", needs.join(", ")) };
        println!("{:<27} {:>4} s  {gate:<4}  {}{needs}", stage.name, stage.seconds, stage.about);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_gate_is_the_default_and_other_stages_run_by_name() {
        let selected = |names: &[&str], all| -> Vec<&str> {
            let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
            select(&names, all, &[]).unwrap().iter().map(|stage| stage.name).collect()
        };
        assert!(selected(&[], false).contains(&"sim") && !selected(&[], false).contains(&"fuzz"));
        assert_eq!(selected(&[], true).len(), STAGES.len());
        assert_eq!(selected(&["fuzz", "fmt"], false), ["fmt", "fuzz"]);
        assert_eq!(selected(&["fmt"], true), ["fmt"]);
        assert!(select(&["fzz".to_owned()], false, &[]).is_err());
        assert!(select(&[], false, &["tset".to_owned()]).is_err());

        let rest = select(&[], false, &["test".to_owned()]).unwrap();
        assert!(
            rest.len() == selected(&[], false).len() - 1 && rest.iter().all(|stage| stage.name != "test")
        );
    }
}
