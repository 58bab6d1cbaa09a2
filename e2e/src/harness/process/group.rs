//! The process group of a child, which is signalled only while its id is certain to be ours.
//!
//! The kernel may give a pid to another process as soon as its owner has been reaped, and a group has the pid of its
//! leader. So a leader that has exited stays a zombie until the last signal to its group has been sent.

use std::collections::BTreeSet;
use std::io;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, WaitIdStatus};

use super::{ProcessId, notify_guard};
use crate::harness::wait::POLL;

/// The leaders that have not been reaped. None is reaped while this is locked.
static LEADERS: Mutex<BTreeSet<ProcessId>> = Mutex::new(BTreeSet::new());

/// A child and the processes in its group. Dropping it kills them all.
#[derive(Debug)]
pub struct Group {
    /// Only [`Group::reap`] may wait for it, because `wait` and `try_wait` release its pid.
    child: Child,
    leader: ProcessId,
    /// The leader's exit status, once it has been reaped.
    reaped: Option<ExitStatus>,
}

/// The ends of the pipes that a command was configured with.
pub struct Pipes {
    pub stdin: Option<ChildStdin>,
    pub stdout: Option<ChildStdout>,
    pub stderr: Option<ChildStderr>,
}

impl Group {
    /// Starts `command` as the leader of a new group.
    pub fn spawn(name: &str, command: &mut Command) -> Result<Group> {
        // The lock is held so that an interruption either sees the child or prevents it.
        let mut leaders = lock_leaders();
        let child = command
            .process_group(0)
            .spawn()
            .with_context(|| format!("{name}: cannot start {}", command.get_program().display()))?;

        let leader = ProcessId::from_pid(child.id())?;
        leaders.insert(leader);
        notify_guard(format_args!("started {leader}"));
        Ok(Group { child, leader, reaped: None })
    }

    pub fn id(&self) -> u32 {
        self.child.id()
    }

    pub fn take_pipes(&mut self) -> Pipes {
        Pipes {
            stdin: self.child.stdin.take(),
            stdout: self.child.stdout.take(),
            stderr: self.child.stderr.take(),
        }
    }

    /// The leader's exit status, if it has exited. This does not reap it.
    pub fn status(&self) -> io::Result<Option<ExitStatus>> {
        if self.reaped.is_some() {
            return Ok(self.reaped);
        }

        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        let status = rustix::process::waitid(WaitId::Pid(Pid::from_child(&self.child)), options)?;
        Ok(status.map(exit_status))
    }

    /// Sends `signal` to the leader alone. Fails if the leader has been reaped.
    pub fn signal_leader(&self, signal: Signal) -> Result<()> {
        ensure!(self.reaped.is_none(), "the process was already killed");
        Ok(rustix::process::kill_process(Pid::from_child(&self.child), signal)?)
    }

    /// Sends SIGKILL to the whole group, unless that was done when the leader was reaped.
    pub fn kill(&self) {
        if self.reaped.is_none() {
            self.leader.signal_group(Signal::KILL);
        }
    }

    /// Kills the whole group, waits for the leader, and releases its pid.
    pub fn reap(&mut self) -> io::Result<ExitStatus> {
        if let Some(status) = self.reaped {
            return Ok(status);
        }
        self.kill();

        // Both of these may signal the group, so they must forget it before its id is free.
        lock_leaders().remove(&self.leader);
        notify_guard(format_args!("ended {}", self.leader));

        let status = self.child.wait()?;
        self.reaped = Some(status);
        Ok(status)
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        let _ = self.reap();
    }
}

/// Sends SIGTERM to every group, and SIGKILL when their leaders have exited or `grace` has passed.
pub fn terminate_all(grace: Duration) {
    // The lock is held to the end, so that no other thread reaps a leader between the two signals.
    let leaders = lock_leaders();
    for leader in leaders.iter() {
        leader.signal_group(Signal::TERM);
    }

    let deadline = Instant::now() + grace;
    while leaders.iter().any(|leader| leader.is_alive()) && Instant::now() < deadline {
        std::thread::sleep(POLL);
    }

    for leader in leaders.iter() {
        leader.signal_group(Signal::KILL);
    }
}

fn lock_leaders() -> MutexGuard<'static, BTreeSet<ProcessId>> {
    // The children must be terminated after a panic too.
    LEADERS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Encodes the result of `waitid` as `wait` would have reported it.
fn exit_status(status: WaitIdStatus) -> ExitStatus {
    const CODE_SHIFT: u32 = 8;
    const CORE_DUMPED: i32 = 0x80;

    let raw = match status.terminating_signal() {
        Some(signal) if status.dumped() => signal | CORE_DUMPED,
        Some(signal) => signal,
        None => status.exit_status().expect("a process exits with a code or by a signal") << CODE_SHIFT,
    };
    ExitStatus::from_raw(raw)
}
