//! Child processes that never outlive this one.
//!
//! Every process starts in its own process group and is tracked by its pid. It is terminated when its [`Process`] is
//! dropped, when this program is interrupted ([`terminate_all_on_signals`]), or when it panics. Signals go to the pid, never to
//! a name, and SIGTERM comes first so that a process can stop its own children. If this program is killed, a [`guard`]
//! process cleans up.
//!
//! No signal goes to a pid that may have been reused: [`group`] ensures that for our children, and [`ProcessId`] for
//! other processes.

mod group;
mod id;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use rustix::process::Signal;

use self::group::Group;
pub use self::id::ProcessId;
use super::wait::{self, POLL, Pace};

/// The time between SIGTERM and SIGKILL during cleanup.
const GRACE: Duration = Duration::from_secs(3);

/// Whether an interruption is the normal way for the command to exit.
static INTERRUPTION_EXPECTED: AtomicBool = AtomicBool::new(false);

/// Directories to remove when interrupted.
static SCRATCH: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());
/// The guard process, which detects the exit of this one.
static GUARD: Mutex<Option<Child>> = Mutex::new(None);

/// A running child process with its output in a file.
#[derive(Debug)]
pub struct Process {
    name: String,
    group: Group,
    log: PathBuf,
}

/// The exit status and output of a finished command.
#[derive(Debug)]
pub struct Output {
    pub status: ExitStatus,
    pub stdout: String,
    pub stderr: String,
}

impl Output {
    /// Both streams, for messages.
    pub fn text(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }

    /// The output if the command succeeded, or else an error with the tail of the output.
    pub fn success(self, name: &str) -> Result<Output> {
        if !self.status.success() {
            bail!("{name} failed ({}):\n{}", self.status, tail(&self.text(), 30));
        }
        Ok(self)
    }
}

/// The last `lines` lines of a text.
pub fn tail(text: &str, lines: usize) -> String {
    let all: Vec<&str> = text.lines().collect();
    all[all.len().saturating_sub(lines)..].join("\n")
}

impl Process {
    /// Starts `command` with both output streams appended to the file `log`.
    pub fn spawn(name: &str, command: &mut Command, log: &Path) -> Result<Process> {
        let out =
            File::options().create(true).append(true).open(log).with_context(|| log.display().to_string())?;
        command.stdin(Stdio::null()).stdout(out.try_clone()?).stderr(out);
        let group = Group::spawn(name, command)?;
        Ok(Process { name: name.to_owned(), group, log: log.to_owned() })
    }

    /// Starts `command` with pipes to its standard input and output; its errors go to the file `log`.
    pub fn spawn_piped(
        name: &str,
        command: &mut Command,
        log: &Path,
    ) -> Result<(Process, ChildStdin, ChildStdout)> {
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(File::create(log)?);
        let mut group = Group::spawn(name, command)?;
        let pipes = group.take_pipes();
        let stdin = pipes.stdin.expect("piped");
        let stdout = pipes.stdout.expect("piped");
        Ok((Process { name: name.to_owned(), group, log: log.to_owned() }, stdin, stdout))
    }

    /// Its pid, which no other process can have until this one is [killed](Process::kill) or dropped.
    pub fn id(&self) -> u32 {
        self.group.id()
    }

    /// The file that holds its output.
    pub fn log(&self) -> &Path {
        &self.log
    }

    /// Its exit status, if it has exited.
    pub fn status(&mut self) -> Result<Option<ExitStatus>> {
        Ok(self.group.status()?)
    }

    /// Sends `signal` to the process alone.
    pub fn signal(&self, signal: Signal) -> Result<()> {
        self.group.signal_leader(signal).with_context(|| format!("cannot send {signal:?} to {}", self.name))
    }

    /// Waits for it to exit. Fails after `limit`.
    pub fn wait(&mut self, limit: Duration) -> Result<ExitStatus> {
        let status = wait::poll(Pace::Every(POLL), limit, || self.status())?;
        status.with_context(|| format!("{} did not exit within {limit:?}", self.name))
    }

    /// Sends SIGTERM, then SIGKILL after `grace`. Returns the exit status and the elapsed time.
    pub fn stop(&mut self, grace: Duration) -> Result<(ExitStatus, Duration)> {
        let started = Instant::now();
        if self.status()?.is_none() {
            self.signal(Signal::TERM)?;
        }
        let status = match self.wait(grace) {
            Ok(status) => status,
            Err(_) => self.kill()?,
        };
        Ok((status, started.elapsed()))
    }

    /// Kills its process group with SIGKILL.
    pub fn kill(&mut self) -> Result<ExitStatus> {
        self.group.kill();
        self.wait(Duration::from_secs(30))?;
        Ok(self.group.reap()?)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Let the process stop its own children first. The drop of `group` then kills what is left.
        if matches!(self.status(), Ok(None)) && self.signal(Signal::TERM).is_ok() {
            let _ = self.wait(GRACE);
        }
    }
}

/// Runs `command` to completion and returns its output. Fails after `limit`.
pub fn run(name: &str, command: &mut Command, limit: Duration) -> Result<Output> {
    run_with_input(name, command, Stdio::null(), limit)
}

/// [`run`] with a standard input.
pub fn run_with_input(name: &str, command: &mut Command, input: Stdio, limit: Duration) -> Result<Output> {
    command.stdin(input).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut group = Group::spawn(name, command)?;
    let pipes = group.take_pipes();
    let stdout = reader(pipes.stdout);
    let stderr = reader(pipes.stderr);
    let deadline = Instant::now() + limit;

    let mut exit = None;
    while exit.is_none() && Instant::now() < deadline {
        exit = group.status()?;
        std::thread::sleep(POLL);
    }

    // This also kills anything left in its group, so that the pipes close.
    let status = group.reap()?;

    let stdout = join(stdout);
    let stderr = join(stderr);
    match exit {
        Some(_) => Ok(Output { status, stdout, stderr }),
        None => bail!("{name} did not exit within {limit:?}:\n{}", tail(&format!("{stdout}{stderr}"), 30)),
    }
}

/// Runs `command` with inherited output, so that the user sees its progress. Fails unless it succeeds within `limit`.
pub fn run_visibly(name: &str, command: &mut Command, limit: Duration) -> Result<()> {
    let group = Group::spawn(name, command.stdin(Stdio::null()))?;
    let status = Process { name: name.to_owned(), group, log: PathBuf::new() }.wait(limit)?;
    if !status.success() {
        bail!("{name} failed ({status}); see its output above");
    }
    Ok(())
}

/// Unpacks a `.tar.gz` file into the directory `to`.
pub fn unpack(archive: &Path, to: &Path) -> Result<()> {
    let mut tar = Command::new("tar");
    tar.args(["--no-same-owner", "-xzf"]).arg(archive).arg("-C").arg(to);
    run("tar", &mut tar, Duration::from_secs(120))?.success("tar").map(drop)
}

/// A text as the standard input of [`run_with_input`].
pub fn input(text: &str) -> Result<Stdio> {
    use std::io::{Seek, SeekFrom};
    let mut file = tempfile::tempfile()?;
    file.write_all(text.as_bytes())?;
    file.seek(SeekFrom::Start(0))?;
    Ok(file.into())
}

/// Removes `dir` when this program is interrupted or killed (its owner removes it otherwise).
pub fn remove_on_signal(dir: &Path) {
    SCRATCH.lock().expect("scratch list").insert(dir.to_owned());
    notify_guard(format_args!("scratch {}", dir.display()));
}

/// Starts the [`guard`] of this process.
pub fn start_guard() -> Result<()> {
    // The running executable, even if a build has since replaced the file.
    let mut command = Command::new("/proc/self/exe");
    command.arg("guard").stdin(Stdio::piped()).stdout(Stdio::null()).process_group(0);
    let child = command.spawn().context("cannot start the guard process")?;
    *GUARD.lock().expect("guard") = Some(child);
    Ok(())
}

/// Reads the live process groups and the scratch directories from standard input, one per line. End of input means that
/// the parent has exited: then it kills the remaining groups and removes the directories.
pub fn guard() {
    let mut live = BTreeSet::new();
    let mut scratch = Vec::new();
    for line in std::io::stdin().lines().map_while(Result::ok) {
        match line.split_once(' ') {
            Some(("started", id)) => live.extend(id.parse::<ProcessId>()),
            Some(("ended", id)) => live.retain(|known| known.to_string() != id),
            Some(("scratch", dir)) => scratch.push(PathBuf::from(dir)),
            _ => {}
        }
    }

    for leader in live {
        leader.signal_group(Signal::KILL);
    }
    for dir in scratch {
        let _ = std::fs::remove_dir_all(dir);
    }
}

fn notify_guard(line: std::fmt::Arguments<'_>) {
    if let Ok(mut guard) = GUARD.lock()
        && let Some(stdin) = guard.as_mut().and_then(|guard| guard.stdin.as_mut())
    {
        // If the guard is gone, `Drop` and the signal handlers still clean up.
        let _ = writeln!(stdin, "{line}");
    }
}

/// Makes SIGINT, SIGTERM, SIGHUP and panics terminate all children and remove the scratch directories.
pub fn terminate_all_on_signals() -> Result<()> {
    use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
    let mut signals = signal_hook::iterator::Signals::new([SIGINT, SIGTERM, SIGHUP])?;
    std::thread::spawn(move || {
        if let Some(signal) = signals.forever().next() {
            terminate_all();
            let expected = INTERRUPTION_EXPECTED.load(Ordering::Relaxed);
            std::process::exit(if expected { 0 } else { 128 + signal });
        }
    });

    let default = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        terminate_all();
        default(info);
    }));
    Ok(())
}

/// Makes an interruption exit with code 0 from now on.
pub fn expect_interruption() {
    INTERRUPTION_EXPECTED.store(true, Ordering::Relaxed);
}

fn terminate_all() {
    group::terminate_all(GRACE);

    let scratch = SCRATCH.lock().map(|dirs| dirs.clone()).unwrap_or_default();
    for dir in scratch {
        let _ = std::fs::remove_dir_all(dir);
    }
}

type Reader = std::thread::JoinHandle<Vec<u8>>;

fn reader(stream: Option<impl Read + Send + 'static>) -> Reader {
    let mut stream = stream.expect("piped");
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        let _ = stream.read_to_end(&mut bytes);
        bytes
    })
}

fn join(reader: Reader) -> String {
    String::from_utf8_lossy(&reader.join().unwrap_or_default()).into_owned()
}
