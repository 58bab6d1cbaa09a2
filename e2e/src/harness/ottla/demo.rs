//! Runs `ottla demo` and checks its report.

use std::process::Command;

use anyhow::{Result, ensure};

use crate::harness::process;
use crate::harness::toolchains::cargo::LIMIT;

/// Runs a demo, and checks its report.
pub fn round_trip(demo: &mut Command, count: u32) -> Result<()> {
    let report = process::run("the demo", demo, LIMIT)?.success("the demo")?.stdout;
    print!("{report}");
    for part in [format!("read back          {count} records"), "Try next".to_owned()] {
        ensure!(report.contains(&part), "its report lacks {part:?}");
    }
    Ok(())
}
