//! A broker, a schema registry or a link's worker as a child process.
//!
//! The child stops when its standard input is closed, and only this process holds the other end of that pipe. So the
//! child stops however `up` exits, even by SIGKILL. It has its own process group, so that Ctrl-C in a terminal reaches
//! only `up`, which then shuts it down cleanly.

use std::ffi::OsStr;
use std::fs::{File, Metadata};
use std::io::{self, Read, Seek, SeekFrom};
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use env::{Env, machine::Machine};
use model::Instant;
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::{Child, ChildStdin, Command};

use crate::data_dir::NodeDir;
use crate::{Program, UpError};

/// How long a broker may take to stop before it is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(30);

/// How much of the end of a log is read to find its last lines.
const LOG_END_BYTES: u64 = 16 << 10;

/// How many log lines are shown for a broker that has exited.
const LAST_LINE_COUNT: usize = 20;

/// A running broker or worker. It is killed if this is dropped before [`ChildProcess::stop`].
pub(crate) struct ChildProcess {
    child: Child,
    pid: u32,
    log: PathBuf,
    _stdin: ChildStdin,
}

impl ChildProcess {
    /// Starts a node's broker with its log in the node's directory.
    pub(crate) fn start(program: &Program, node: &NodeDir, properties: &Path) -> Result<Self, UpError> {
        Self::spawn(program, &[properties.as_os_str()], node.new_log()?)
    }

    /// Starts one of Ottla's long-running programs with its output in a log file.
    pub(crate) fn spawn(
        program: &Program,
        arguments: &[&OsStr],
        log: (PathBuf, File),
    ) -> Result<Self, UpError> {
        Self::spawn_command(program.command().into(), arguments, None, log)
    }

    /// [`Self::spawn`] for a command that has its first arguments, and perhaps another standard output than its log.
    pub(crate) fn spawn_command(
        mut command: Command,
        arguments: &[&OsStr],
        stdout: Option<OwnedFd>,
        log: (PathBuf, File),
    ) -> Result<Self, UpError> {
        command.args(["--stop-on-stdin-eof", "--log-format", "text"]).args(arguments);
        Self::launch(command, stdout, log)
    }

    /// Starts a program that ignores its standard input. A shell beside it waits for the end of that, and then kills the
    /// process group, which has only the two and the program's children.
    #[cfg(feature = "connect")]
    pub(crate) fn spawn_foreign(words: &[std::ffi::OsString], log: (PathBuf, File)) -> Result<Self, UpError> {
        const SCRIPT: &str = r#"exec 3<&0; (read -r _ <&3; kill -s KILL 0) & exec "$@" </dev/null 3<&-"#;
        let mut command = Command::new("/bin/sh");
        command.args(["-c", SCRIPT, "sh"]).args(words);
        Self::launch(command, None, log)
    }

    fn launch(
        mut command: Command,
        stdout: Option<OwnedFd>,
        (log, output): (PathBuf, File),
    ) -> Result<Self, UpError> {
        let program = PathBuf::from(command.as_std().get_program());
        let spawn_error = |error: &io::Error| {
            UpError::other(
                format!("cannot start {}: {error}", program.display()),
                format!("ls -l {}", crate::shell::path(&program)),
            )
        };

        let stdout = stdout.map_or_else(|| output.try_clone().map(OwnedFd::from), Ok);
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(stdout.map_err(|error| spawn_error(&error))?)
            .stderr(output)
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
            .map_err(|error| spawn_error(&error))?;
        let (Some(stdin), Some(pid)) = (child.stdin.take(), child.id()) else {
            unreachable!("a child that was just spawned has a pid and a piped stdin")
        };

        Ok(Self { child, pid, log, _stdin: stdin })
    }

    pub(crate) fn pid(&self) -> u32 {
        self.pid
    }

    /// Waits until the process exits by itself, and returns its exit status as an error.
    pub(crate) async fn wait_for_exit(&mut self) -> UpError {
        let status = match self.child.wait().await {
            Ok(status) => status.to_string(),
            Err(error) => format!("failed to wait for the process: {error}"),
        };
        UpError::BrokerExited { status, log: self.log.clone(), last_lines: last_lines(&self.log) }
    }

    /// Sends SIGTERM, and SIGKILL after [`STOP_TIMEOUT`] or as soon as `force` completes. Returns false if the process
    /// had to be killed.
    pub(crate) async fn stop(mut self, env: &Machine, force: impl Future<Output = ()>) -> bool {
        // The pid cannot be reused until the child has been waited for.
        if let Some(pid) = self.child.id().and_then(|id| Pid::from_raw(id.cast_signed())) {
            // This fails if the process has just exited.
            let _ = kill_process(pid, Signal::TERM);
        }

        tokio::select! {
            biased;
            _ = self.child.wait() => return true,
            () = force => {}
            () = env.sleep(STOP_TIMEOUT) => {}
        }

        // `kill` also waits for the exit, and fails only if the process is already gone.
        let _ = self.child.kill().await;
        false
    }
}

/// The warnings that a broker logged before its `ready` line, which follows shortly after it starts to serve requests.
pub(crate) async fn start_warnings(env: &Machine, log: &Path, deadline: Instant) -> Vec<String> {
    const INTERVAL: Duration = Duration::from_millis(2);
    loop {
        let text = std::fs::read_to_string(log).unwrap_or_default();
        let start: Option<Vec<&str>> = text
            .lines()
            .position(|line| line.contains("  INFO ready "))
            .map(|ready| text.lines().take(ready).collect());
        if let Some(lines) = start {
            let warnings = lines.into_iter().filter_map(|line| line.split_once("  WARN "));
            return warnings.map(|(_, warning)| warning.to_owned()).collect();
        }
        if env.now() >= deadline {
            return Vec::new();
        }
        env.sleep(INTERVAL).await;
    }
}

/// Follows a log file forever, like `tail -F`: passes on the appended lines, also after the file is replaced.
pub(crate) async fn follow(
    env: &Machine,
    log: &Path,
    mut on_lines: impl FnMut(String),
) -> std::convert::Infallible {
    const INTERVAL: Duration = Duration::from_millis(50);
    let id = |file: Metadata| (file.dev(), file.ino());
    let mut file = File::open(log);
    let mut text = Vec::new();
    loop {
        let open = file.as_ref().ok().and_then(|file| file.metadata().ok()).map(id);
        let is_replaced = std::fs::metadata(log).is_ok_and(|newest| open != Some(id(newest)));
        if let Ok(file) = &mut file
            && file.read_to_end(&mut text).is_ok()
            && let Some(end) = text.iter().rposition(|byte| *byte == b'\n')
        {
            let rest = text.split_off(end + 1);
            on_lines(String::from_utf8_lossy(&text).trim_end().to_owned());
            text = rest;
        }

        if is_replaced {
            file = File::open(log);
            continue;
        }
        env.sleep(INTERVAL).await;
    }
}

/// The end of a log; empty when it cannot be read.
pub(crate) fn log_end(log: &Path) -> String {
    let read = || -> io::Result<Vec<u8>> {
        let mut file = File::open(log)?;
        let size = file.metadata()?.len();
        file.seek(SeekFrom::Start(size.saturating_sub(LOG_END_BYTES)))?;
        let mut end = Vec::new();
        file.take(LOG_END_BYTES).read_to_end(&mut end)?;
        Ok(end)
    };
    String::from_utf8_lossy(&read().unwrap_or_default()).into_owned()
}

fn last_lines(log: &Path) -> Vec<String> {
    let text = log_end(log);
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(LAST_LINE_COUNT)..].iter().map(|line| (*line).to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_lines_of_a_long_log_are_returned() {
        let log = tempfile::NamedTempFile::new().unwrap();
        let text: String = (0..10_000).map(|index| format!("line {index}\n")).collect();
        std::fs::write(log.path(), text).unwrap();
        let lines = last_lines(log.path());
        assert_eq!(lines.len(), LAST_LINE_COUNT);
        assert_eq!(lines[LAST_LINE_COUNT - 1], "line 9999");
        assert_eq!(last_lines(Path::new("/nowhere")), Vec::<String>::new());
    }
}
