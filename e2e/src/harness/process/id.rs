//! The identity of a process: its pid and its start time.
//!
//! Another program reaps the processes that are not our children, so their pids can be reused at any time. A signal
//! that is sent through a [`ProcessId`] does not reach the later owner of the pid.

use std::fmt;
use std::str::FromStr;

use anyhow::{Context as _, Result, ensure};
use rustix::process::{Pid, PidfdFlags, Signal};
use serde::{Deserialize, Serialize};

/// A process that cannot be mistaken for a later one with the same id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ProcessId {
    pid: u32,
    /// The start time in clock ticks since boot.
    started: u64,
}

/// A part of `/proc/PID/stat`.
struct Stat {
    is_zombie: bool,
    started: u64,
}

impl ProcessId {
    /// The process that has this pid now.
    pub fn from_pid(pid: u32) -> Result<ProcessId> {
        let stat = stat(pid).with_context(|| format!("process {pid} does not exist"))?;
        Ok(ProcessId { pid, started: stat.started })
    }

    /// The one that was started first. That need not have the lowest pid, because pids wrap around.
    pub fn oldest(processes: impl IntoIterator<Item = ProcessId>) -> Option<ProcessId> {
        processes.into_iter().min_by_key(|process| (process.started, process.pid))
    }

    pub fn pid(self) -> u32 {
        self.pid
    }

    /// Whether it is running and not a zombie.
    pub fn is_alive(self) -> bool {
        stat(self.pid).is_some_and(|stat| stat.started == self.started && !stat.is_zombie)
    }

    /// Whether it is running, or has exited and its parent has not reaped it yet.
    pub fn exists(self) -> bool {
        stat(self.pid).is_some_and(|stat| stat.started == self.started)
    }

    /// Sends `signal` to the process. Fails if it no longer exists.
    pub fn signal(self, signal: Signal) -> Result<()> {
        let failed = || format!("cannot send {signal:?} to process {}", self.pid);

        // A pidfd keeps referring to one process. With the check after it is opened, the pid cannot change its owner
        // between the check and the signal.
        let pidfd = rustix::process::pidfd_open(self.raw()?, PidfdFlags::empty()).with_context(failed)?;
        ensure!(self.exists(), "{}: it has exited", failed());
        rustix::process::pidfd_send_signal(pidfd, signal).with_context(failed)
    }

    /// Sends `signal` to what is left of the group that this process leads or has led.
    pub(super) fn signal_group(self, signal: Signal) {
        // A pid is not reused while a group has it as its id. So if it was reused, the group is gone.
        let is_reused = stat(self.pid).is_some_and(|stat| stat.started != self.started);
        if !is_reused && let Ok(group) = self.raw() {
            // An error means that the group no longer exists.
            let _ = rustix::process::kill_process_group(group, signal);
        }
    }

    fn raw(self) -> Result<Pid> {
        let pid = i32::try_from(self.pid).ok().and_then(Pid::from_raw);
        pid.with_context(|| format!("{} is not a pid", self.pid))
    }
}

/// `PID@START`, as the guard reads it.
impl fmt::Display for ProcessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.pid, self.started)
    }
}

impl FromStr for ProcessId {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> Result<ProcessId> {
        let (pid, started) = text.split_once('@').with_context(|| format!("'{text}' is not PID@START"))?;
        Ok(ProcessId { pid: pid.parse()?, started: started.parse()? })
    }
}

fn stat(pid: u32) -> Option<Stat> {
    // The program's name precedes the fields, and may contain any bytes.
    let bytes = std::fs::read(format!("/proc/{pid}/stat")).ok()?;
    let text = String::from_utf8_lossy(&bytes);
    let fields: Vec<&str> = text.rsplit_once(") ")?.1.split(' ').collect();
    Some(Stat { is_zombie: *fields.first()? == "Z", started: fields.get(19)?.parse().ok()? })
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::{CommandExt, ExitStatusExt};
    use std::process::Command;

    use super::*;

    #[test]
    fn the_oldest_process_is_found_after_the_pids_have_wrapped_around() {
        let probe = ProcessId { pid: 400, started: 9000 };
        let server = ProcessId { pid: 29_000, started: 100 };
        assert_eq!(ProcessId::oldest([probe, server]), Some(server));
    }

    #[test]
    fn a_reused_pid_is_not_mistaken_for_this_process() {
        let mut id = ProcessId::from_pid(std::process::id()).unwrap();
        assert!(id.is_alive());
        id.started += 1;
        assert!(!id.is_alive());
    }

    #[test]
    fn the_later_owner_of_a_pid_gets_no_signal() {
        let mut child = Command::new("sleep").arg("1000").process_group(0).spawn().unwrap();
        let owner = ProcessId::from_pid(child.id()).unwrap();
        let former_owner = ProcessId { started: owner.started - 1, ..owner };

        let refused = former_owner.signal(Signal::KILL);
        former_owner.signal_group(Signal::KILL);
        owner.signal(Signal::TERM).unwrap();

        assert_eq!(child.wait().unwrap().signal(), Some(Signal::TERM.as_raw()));
        assert!(refused.is_err());
    }
}
