//! Runs seeds side by side, each in a world of its own.

use std::panic::{AssertUnwindSafe, catch_unwind};

use anyhow::{Result, anyhow};
use parking_lot::Mutex;

use crate::STACK_BYTES;
use crate::harness::Harness;

/// Calls `run` for each seed, on one thread for each core.
pub fn for_each(seeds: impl Iterator<Item = u64> + Send, run: impl Fn(u64) + Sync) {
    let seeds = Mutex::new(seeds);
    let work = || std::iter::from_fn(|| seeds.lock().next()).for_each(&run);

    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, work).expect("a thread");
        }
    });
}

/// Runs a simulation, and then ends its world. The error is the message of a panic.
pub fn catch_panic(harness: &Harness, simulate: impl FnOnce()) -> Result<()> {
    let outcome = catch_unwind(AssertUnwindSafe(simulate));
    harness.world.end();

    outcome.map_err(|panic| {
        let message = panic.downcast_ref::<String>().map(String::as_str);
        anyhow!("{}", message.or(panic.downcast_ref::<&str>().copied()).unwrap_or("a panic"))
    })
}
