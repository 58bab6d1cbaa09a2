//! `ottla up --detach`: the command runs itself again in the background, and returns when that process is ready.
//!
//! Until then the background process shares standard input and standard error, so errors and exit codes are those of a
//! plain `ottla up`. It writes its summary into a pipe and closes it, which tells the command to return.

use std::fs::File;
use std::io;
use std::os::fd::{BorrowedFd, RawFd};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::OnceLock;
use std::time::Duration;

use local::Signals;
use rustix::io::{FdFlags, fcntl_getfd};
use rustix::process::{Pid, Signal, kill_process};
use rustix::stdio::{dup2_stderr, dup2_stdin, dup2_stdout};
use tokio::process::Command;

use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output;

/// Starts the background process, and prints its summary. A signal before that stops it.
pub(super) async fn start() -> CommandResult {
    let failed = |error: io::Error| {
        CommandError::new(format!("cannot run in the background: {error}; leave out --detach"), "")
    };
    let mut signals = Signals::catch().map_err(failed)?;

    let mut command = Command::new(std::env::current_exe().map_err(failed)?);
    command.args(["up", "--in-background"]).args(std::env::args_os().skip(2));
    let mut child = command.stdout(Stdio::piped()).spawn().map_err(failed)?;
    let mut pipe = child.stdout.take().expect("standard output is piped");
    let pid = child.id().and_then(|id| Pid::from_raw(id.cast_signed())).expect("a new child has an id");

    let mut summary = Vec::new();
    let mut is_interrupted = false;
    loop {
        tokio::select! {
            biased;
            () = signals.next() => {
                is_interrupted = true;
                // This fails if it has just exited.
                let _ = kill_process(pid, Signal::TERM);
            }
            count = tokio::io::AsyncReadExt::read_buf(&mut pipe, &mut summary) => {
                if count.map_err(failed)? == 0 {
                    break;
                }
            }
        }
    }

    if !summary.is_empty() && !is_interrupted {
        output::write_bytes(&summary)?;
        return Ok(0);
    }

    let status = child.wait().await.map_err(failed)?;
    match status.code() {
        // It has printed its error.
        Some(code @ 1..) => Ok(u8::try_from(code).unwrap_or(failure::ERROR)),
        _ => Err(CommandError::new("it was stopped before it was ready, and nothing is running", "")),
    }
}

/// Leaves the terminal's session, so that closing the terminal does not stop this process.
pub(super) fn leave_session() -> Result<(), CommandError> {
    match rustix::process::setsid() {
        Ok(_) => Ok(()),
        Err(error) => Err(CommandError::new(
            format!("cannot leave the terminal's session: {error}; leave out --detach"),
            "",
        )),
    }
}

/// Closes the caller's further descriptors. A test runner waits for the end of such a pipe, and `flock` holds a lock in one.
#[allow(unsafe_code)]
pub(super) fn close_inherited_descriptors() {
    let Ok(entries) = std::fs::read_dir("/dev/fd") else { return };
    let descriptors = entries.flatten().filter_map(|entry| entry.file_name().to_str()?.parse::<RawFd>().ok());

    for descriptor in descriptors.filter(|descriptor| *descriptor > 2) {
        // SAFETY: it was just listed, and no other task has started that could close it.
        let flags = fcntl_getfd(unsafe { BorrowedFd::borrow_raw(descriptor) });
        if flags.is_ok_and(|flags| !flags.contains(FdFlags::CLOEXEC)) {
            // SAFETY: this process opens everything with CLOEXEC, so nothing in it owns the descriptor.
            unsafe { rustix::io::close(descriptor) };
        }
    }
}

/// Completes when the data directory, once it is set, has been deleted: `ottla down` could no longer find this process.
pub(super) async fn deleted(data_dir: &OnceLock<PathBuf>) {
    const INTERVAL: Duration = Duration::from_millis(500);

    let is_deleted = |dir: &PathBuf| matches!(dir.try_exists(), Ok(false));
    while !data_dir.get().is_some_and(is_deleted) {
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Sends all further output to a log in `data_dir`, and so lets the command return.
pub(super) fn release_caller(data_dir: &Path) -> io::Result<()> {
    let null = File::options().read(true).write(true).open("/dev/null")?;
    let path = data_dir.join(local::running::LOG_FILE);
    let log = File::create(&path).or_else(|error| {
        note(&format!("warning: cannot write {}: {error}; further notes are discarded", path.display()));
        null.try_clone()
    })?;

    dup2_stdin(&null)?;
    dup2_stderr(&log)?;
    Ok(dup2_stdout(&log)?)
}
