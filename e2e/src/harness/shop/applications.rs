//! The applications of `e2e/programs/all-features`, as processes on this host.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::ChildStdin;

use anyhow::{Result, bail, ensure};

use super::commands::properties;
use crate::harness::lab::{LIMIT, Lab};
use crate::harness::process::{self, Process};
use crate::harness::wait;

pub struct Application {
    name: &'static str,
    process: Process,
    /// Closing it stops the application.
    input: Option<ChildStdin>,
    journal: PathBuf,
}

impl Application {
    pub fn start(lab: &Lab, cluster: &str, name: &'static str, arguments: &[&str]) -> Result<Self> {
        let dir = lab.context.scratch(name)?;
        let journal = dir.join("journal");
        fs::write(&journal, "")?;

        let mut java =
            lab.context.kafka()?.program("Shop", &lab.context.root().join("e2e/programs/all-features"))?;
        java.arg(name).arg(properties(lab, cluster)?).arg(&journal).args(arguments);
        let (process, input, _) = Process::spawn_piped(name, &mut java, &dir.join("log"))?;
        Ok(Self { name, process, input: Some(input), journal })
    }

    /// The lines of its journal, such as the ids of the orders that it has finished.
    pub fn finished(&self) -> Result<Vec<String>> {
        let text = fs::read_to_string(&self.journal)?;
        Ok(text.split_inclusive('\n').filter_map(|line| Some(line.strip_suffix('\n')?.to_owned())).collect())
    }

    pub fn check_running(&mut self) -> Result<()> {
        ensure!(self.process.status()?.is_none(), "{} has exited:\n{}", self.name, self.log()?);
        Ok(())
    }

    pub fn stop(&mut self) -> Result<()> {
        self.input = None;
        ensure!(self.process.wait(LIMIT)?.success(), "{} failed:\n{}", self.name, self.log()?);
        Ok(())
    }

    /// Waits until it has exited with an error that contains `text`.
    pub fn wait_refused(&mut self, text: &str) -> Result<()> {
        let status = self.process.wait(LIMIT)?;
        let log = self.log()?;
        ensure!(!status.success() && log.contains(text), "{} exited with {status}:\n{log}", self.name);
        Ok(())
    }

    pub fn wait_until(&mut self, holds: impl Fn(Vec<String>) -> bool) -> Result<()> {
        let waited = wait::until_slowly(&format!("the progress of {}", self.name), LIMIT, || {
            ensure!(self.process.status()?.is_none(), "{} has exited", self.name);
            Ok(holds(self.finished()?).then_some(()))
        });
        waited.or_else(|error| bail!("{error:#}\n{}", self.log()?))
    }

    fn log(&self) -> Result<String> {
        Ok(process::tail(&fs::read_to_string(self.process.log())?, 30))
    }
}

/// All three, from their start on one cluster to their stop.
pub struct Applications {
    pub ordering: Application,
    pub billing: Application,
    pub shipping: Application,
}

impl Applications {
    /// The ids of their orders start with `prefix`.
    pub fn start(lab: &Lab, cluster: &str, prefix: &str, schema_id: u64) -> Result<Self> {
        let start = |name| Application::start(lab, cluster, name, &[prefix, &schema_id.to_string()]);
        Ok(Self { ordering: start("ordering")?, billing: start("billing")?, shipping: start("shipping")? })
    }

    /// Waits for enough new orders to reach every partition, and until all orders so far are billed and shipped.
    pub fn wait_for_progress(&mut self) -> Result<()> {
        let count = self.ordering.finished()?.len() + 40;
        self.ordering.wait_until(|orders| orders.len() >= count)?;
        self.catch_up()
    }

    /// Stops them once the last order is billed and shipped.
    pub fn finish(&mut self) -> Result<()> {
        self.ordering.stop()?;
        self.catch_up()?;
        self.billing.stop().and(self.shipping.stop())
    }

    fn catch_up(&mut self) -> Result<()> {
        let orders = BTreeSet::from_iter(self.ordering.finished()?);
        let has_all = |finished| orders.is_subset(&BTreeSet::from_iter(finished));
        self.billing.wait_until(has_all)?;
        self.shipping.wait_until(has_all)
    }
}
