//! The memory and CPU time of a process, from `/proc`.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::harness::programs::Build;

/// An estimate of the file-backed part of the released agent's RSS.
pub const AGENT_CODE_BYTES: u64 = 7 << 20;
/// An estimate of the file-backed part of the released operator's RSS.
pub const OPERATOR_CODE_BYTES: u64 = 16 << 20;

/// Memory of a process in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Memory {
    /// Resident set (`VmRSS`).
    pub resident: u64,
    /// Highest resident set so far (`VmHWM`).
    pub resident_peak: u64,
    /// Resident anonymous pages (`RssAnon`): what the process itself allocated.
    pub anonymous: u64,
}

impl Memory {
    /// The RSS that the process would have if it ran the released program, which maps `code_bytes` of its file. Other
    /// builds allocate the same but have several times the code, so a limit on their own RSS would mean something else.
    pub fn resident_as_released(self, build: Build, code_bytes: u64) -> u64 {
        if build == Build::Release { self.resident } else { self.anonymous + code_bytes }
    }
}

/// The most memory that a process has had, from readings during its work.
///
/// The kernel records only the peak of the whole RSS. It can also evict the pages of code at any time, so the last
/// reading alone does not tell how much of that peak was code.
#[derive(Clone, Copy, Debug, Default)]
pub struct Peak {
    resident: u64,
    anonymous: u64,
    file_backed: u64,
}

impl Peak {
    pub fn add(&mut self, reading: Memory) {
        self.resident = self.resident.max(reading.resident_peak);
        self.anonymous = self.anonymous.max(reading.anonymous);
        self.file_backed = self.file_backed.max(reading.resident.saturating_sub(reading.anonymous));
    }

    /// The most that the process has allocated. A peak between two readings is too low by the code evicted before it.
    pub fn anonymous(self) -> u64 {
        self.anonymous.max(self.resident.saturating_sub(self.file_backed))
    }

    /// The peak of [`Memory::resident_as_released`].
    pub fn resident_as_released(self, build: Build, code_bytes: u64) -> u64 {
        if build == Build::Release { self.resident } else { self.anonymous() + code_bytes }
    }
}

/// The CPU time of all threads of a process.
#[derive(Clone, Copy, Debug, Default)]
pub struct Cpu {
    pub user: Duration,
    pub system: Duration,
}

impl Cpu {
    pub fn total(&self) -> Duration {
        self.user + self.system
    }

    /// The sum of both.
    pub fn plus(self, other: Cpu) -> Cpu {
        Cpu { user: self.user + other.user, system: self.system + other.system }
    }

    /// The CPU time used since `earlier`.
    pub fn since(&self, earlier: Cpu) -> Cpu {
        Cpu { user: self.user - earlier.user, system: self.system - earlier.system }
    }
}

/// The memory of process `id`.
pub fn memory(id: u32) -> Result<Memory> {
    let status = std::fs::read_to_string(format!("/proc/{id}/status")).context("the process has exited")?;
    let field = |name: &str| {
        status
            .lines()
            .find_map(|line| line.strip_prefix(name))
            .and_then(|rest| rest.split_whitespace().next())
            .and_then(|kib| kib.parse::<u64>().ok())
            .map(|kib| kib * 1024)
            .with_context(|| format!("no {name} in /proc/{id}/status"))
    };
    Ok(Memory { resident: field("VmRSS:")?, resident_peak: field("VmHWM:")?, anonymous: field("RssAnon:")? })
}

/// The anonymous memory of process `id` without the read-only tables that the loader has relocated. Like the code, those
/// depend on the build profile and not on what the process does.
pub fn allocated_bytes(id: u32) -> Result<u64> {
    let smaps = std::fs::read_to_string(format!("/proc/{id}/smaps")).context("the process has exited")?;
    writable_anonymous_bytes(&smaps)
}

fn writable_anonymous_bytes(smaps: &str) -> Result<u64> {
    let mut total_kib = 0;
    let mut mapping_kib: u64 = 0;
    for line in smaps.lines() {
        let mut words = line.split_whitespace();
        match words.next() {
            Some("Anonymous:") => mapping_kib = words.next().context("Anonymous has no value")?.parse()?,
            // This is the last line of a mapping.
            Some("VmFlags:") if words.any(|flag| flag == "wr") => total_kib += mapping_kib,
            _ => {}
        }
    }

    anyhow::ensure!(total_kib > 0, "smaps lists no writable anonymous memory");
    Ok(total_kib << 10)
}

/// The CPU time of process `id` so far, with a resolution of 10 ms.
pub fn cpu(id: u32) -> Result<Cpu> {
    let stat = std::fs::read_to_string(format!("/proc/{id}/stat")).context("the process has exited")?;
    parse_stat(&stat)
}

/// The CPU time of the running JIT compiler threads of process `id`. It is zero unless that is a JVM.
pub fn jit_cpu(id: u32) -> Result<Duration> {
    let mut total = Duration::ZERO;
    for thread in std::fs::read_dir(format!("/proc/{id}/task")).context("the process has exited")? {
        // A thread may have ended since it was listed.
        let Ok(stat) = std::fs::read_to_string(thread?.path().join("stat")) else { continue };
        if stat.contains("CompilerThre") {
            total += parse_stat(&stat)?.total();
        }
    }
    Ok(total)
}

fn parse_stat(stat: &str) -> Result<Cpu> {
    // The second field is the name in parentheses, which may contain spaces.
    let rest = stat.rsplit_once(')').context("no name in stat")?.1;
    let ticks = |index: usize| -> Result<Duration> {
        let value: u64 = rest.split_whitespace().nth(index).context("short stat")?.parse()?;
        Ok(Duration::from_secs_f64(value as f64 / rustix::param::clock_ticks_per_second() as f64))
    };
    Ok(Cpu { user: ticks(11)?, system: ticks(12)? })
}

/// The CPU time of the kernel's threads that write files back, by process id.
pub struct KernelThreads(BTreeMap<u32, Duration>);

impl KernelThreads {
    pub fn now() -> Result<Self> {
        let ids =
            std::fs::read_dir("/proc")?.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
        let times = BTreeMap::from_iter(ids.filter_map(|id| {
            let name = std::fs::read_to_string(format!("/proc/{id}/comm")).ok()?;
            ["kworker/", "jbd2/", "ksoftirqd/", "kswapd"].iter().find(|it| name.starts_with(*it))?;
            Some((id, cpu(id).ok()?.total()))
        }));
        anyhow::ensure!(
            !times.is_empty(),
            "/proc shows no kernel threads; run the benchmark in the host's PID namespace"
        );
        Ok(Self(times))
    }

    /// Writes all files back, and returns what the threads have used since.
    pub fn after_sync(self) -> Result<Duration> {
        rustix::fs::sync();
        self.used_since()
    }

    /// What the threads have used since they were read.
    pub fn used_since(self) -> Result<Duration> {
        Ok(Self::now()?
            .0
            .iter()
            .map(|(id, time)| time.saturating_sub(self.0.get(id).copied().unwrap_or_default()))
            .sum())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The peak of a `dev` program whose release has 16 bytes of code, from readings of its anonymous memory, its code
    /// and its `VmHWM`.
    fn released_peak(readings: &[(u64, u64, u64)]) -> u64 {
        let mut peak = Peak::default();
        for &(anonymous, code, resident_peak) in readings {
            peak.add(Memory { resident: anonymous + code, resident_peak, anonymous });
        }
        peak.resident_as_released(Build::Dev, 16)
    }

    #[test]
    fn evicted_code_does_not_count_as_allocated() {
        assert_eq!(released_peak(&[(38, 60, 98), (38, 48, 98)]), 38 + 16);
    }

    #[test]
    fn memory_that_was_freed_between_two_readings_counts() {
        assert_eq!(released_peak(&[(38, 60, 98), (38, 60, 110)]), 50 + 16);
    }

    #[test]
    fn memory_that_was_allocated_after_an_eviction_counts() {
        assert_eq!(released_peak(&[(20, 60, 80), (45, 30, 80), (38, 30, 80)]), 45 + 16);
    }

    #[test]
    fn relocated_tables_do_not_count_as_allocated() {
        let tables = "Rss: 2400 kB\nAnonymous: 2400 kB\nVmFlags: rd mr mw me ac\n";
        let data = "Rss: 40 kB\nAnonymous: 24 kB\nVmFlags: rd wr mr mw me ac\n";
        let heap = "Rss: 1000 kB\nAnonymous: 1000 kB\nVmFlags: rd wr mr mw me ac\n";

        assert_eq!(writable_anonymous_bytes(&[tables, data, heap].concat()).unwrap(), 1 << 20);
        assert!(writable_anonymous_bytes("").is_err());
    }
}
