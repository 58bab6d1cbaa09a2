//! Records when a core runs nothing at all, as when a hypervisor has stopped it.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result};
use rustix::thread::{CpuSet, gettid, sched_getaffinity, sched_setaffinity};

const STEP: Duration = Duration::from_millis(2);
/// More than a step and the time slice of another thread.
const PAUSE_MS_MIN: f64 = 8.0;

/// The pauses of all cores by their starts, in milliseconds since the Unix epoch.
pub struct Pauses(Vec<Range<f64>>);

impl Pauses {
    /// Runs `work`, while a thread of the highest priority on each core notes when it wakes up late.
    pub fn during<T>(work: impl FnOnce() -> Result<T>) -> Result<(T, Self)> {
        let cores = sched_getaffinity(None)?;
        let is_done = &AtomicBool::new(false);
        std::thread::scope(|scope| {
            let cores = (0..CpuSet::MAX_CPU).filter(|core| cores.is_set(*core));
            let threads = Vec::from_iter(cores.map(|core| scope.spawn(move || watch(core, is_done))));
            let output = work();
            let mut pauses = Vec::new();
            is_done.store(true, Ordering::Relaxed);
            for thread in threads {
                pauses.extend(thread.join().ok().context("a thread that watches a core panicked")??);
            }
            pauses.sort_by(|a, b| a.start.total_cmp(&b.start));
            Ok((output?, Self(pauses)))
        })
    }

    /// The milliseconds of `span` in which no core was paused.
    pub fn running_ms(&self, span: Range<f64>) -> f64 {
        let mut position = span.start;
        let mut running = 0.0;
        for pause in self.0.iter().take_while(|pause| pause.start < span.end) {
            running += (pause.start - position).max(0.0);
            position = position.max(pause.end);
        }
        running + (span.end - position).max(0.0)
    }
}

fn watch(core: usize, is_done: &AtomicBool) -> Result<Vec<Range<f64>>> {
    let mut cores = CpuSet::new();
    cores.set(core);
    sched_setaffinity(None, &cores)?;

    if let Err(error) = rustix::process::setpriority_process(Some(gettid()), -20) {
        println!(
            "  failed to raise a thread's priority ({error}); core {core} may count as paused when it is busy"
        );
    }

    let now_ms = || SystemTime::UNIX_EPOCH.elapsed().map(|since| since.as_secs_f64() * 1e3);
    let mut last = now_ms()?;
    let mut pauses = Vec::new();
    while !is_done.load(Ordering::Relaxed) {
        std::thread::sleep(STEP);
        let now = now_ms()?;
        pauses.extend((now - last > PAUSE_MS_MIN).then_some(last..now));
        last = now;
    }
    Ok(pauses)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_of_two_cores_count_once() {
        let pauses = Pauses(vec![0.0..5.0, 10.0..30.0, 15.0..25.0, 20.0..35.0, 50.0..70.0, 90.0..99.0]);
        for (span, running) in [(8.0..60.0, 17.0), (12.0..33.0, 0.0), (36.0..40.0, 4.0), (95.0..100.0, 1.0)] {
            assert_eq!(pauses.running_ms(span), running);
        }
    }
}
