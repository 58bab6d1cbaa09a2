//! `ottla down`: stops `ottla up` as Ctrl-C does, and waits for it. It deletes nothing.

use std::path::{Path, PathBuf};
use std::time::Duration;

use admin::terminal::printable;
use clap::Args;
use env::Env;
use env::machine::Machine;
use local::diagnostics::cluster_dirs;
use local::running::{self, Holder};
use local::shell;
use rustix::io::Errno;
use rustix::process::{Signal, kill_process};

use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::time::parse_duration;

const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Stop the clusters that `ottla up` runs, and wait until they have stopped. Their data is kept.
#[derive(Debug, Args)]
#[command(
    after_help = "Exit code 3: a detached cluster stopped with a warning, such as a failed last recovery point.

Examples:
  ottla down
  ottla down quickstart
  ottla down --data-dir data"
)]
pub struct Down {
    /// Only this cluster, and those that were started with it
    cluster: Option<String>,
    /// The data directory that `ottla up` was given; defaults to .ottla
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// How long to wait
    #[arg(long, default_value = "3m", value_parser = parse_duration, value_name = "DURATION")]
    timeout: Duration,
}

/// A cluster's directory, and the process that uses it.
struct Found {
    name: String,
    dir: PathBuf,
    holder: Option<Holder>,
    /// The size of the log of a detached `up` before the signal.
    log_bytes: usize,
}

pub async fn run(env: Machine, args: &Down) -> CommandResult {
    let root = args.data_dir.as_deref().unwrap_or(Path::new(running::DEFAULT_DIR));
    let mut clusters = Vec::new();
    for dir in cluster_dirs(root) {
        clusters.push(Found {
            name: printable(&running::cluster_name(&dir)),
            holder: holder(&dir)?,
            log_bytes: read_log(&dir).len(),
            dir,
        });
    }

    let is_selected = |cluster: &&Found| args.cluster.as_ref().is_none_or(|name| *name == cluster.name);
    let selected: Vec<&Found> = clusters.iter().filter(is_selected).collect();
    if selected.is_empty() {
        let cluster =
            args.cluster.as_ref().map_or("a cluster".to_owned(), |name| format!("cluster '{name}'"));
        let message = format!(
            "{} does not have the data of {cluster}: run this where `ottla up` ran, with the same --data-dir",
            root.display()
        );
        return Err(CommandError::new(message, ""));
    }

    let mut signalled = Vec::new();
    for cluster in selected {
        if let Some(holder) = cluster.holder.filter(|holder| !signalled.contains(holder)) {
            cluster.signal(holder)?;
            signalled.push(holder);
        }
    }
    if signalled.is_empty() {
        note(&format!("nothing to stop in {}", root.display()));
    }

    let mut exit_code = 0;
    let deadline = env.now() + args.timeout;
    clusters.retain(|cluster| cluster.holder.is_some_and(|holder| signalled.contains(&holder)));
    for cluster in &clusters {
        // `up` holds the lock until its last broker has exited.
        while holder(&cluster.dir)? == cluster.holder {
            if env.now() >= deadline {
                let message = format!(
                    "{} is still stopping after {:?}: wait, or repeat this command to kill its processes",
                    cluster.name, args.timeout
                );
                return Err(CommandError::timeout(message, ""));
            }
            env.sleep(POLL_INTERVAL).await;
        }

        for line in cluster.last_notes() {
            note(&line);
            if line.contains("warning: ") || line.starts_with("ottla: ") {
                exit_code = failure::DIFFERENT;
            }
        }
        note(&format!("stopped {}; its data stays in {}", cluster.name, cluster.dir.display()));
    }
    Ok(exit_code)
}

impl Found {
    /// What a detached `up` has printed since the signal.
    fn last_notes(&self) -> Vec<String> {
        let log = read_log(&self.dir);
        let text = String::from_utf8_lossy(log.get(self.log_bytes..).unwrap_or_default());
        text.lines().filter(|line| *line != "stopping").map(printable).collect()
    }

    fn signal(&self, holder: Holder) -> Result<(), CommandError> {
        let reason = match holder {
            Holder::Hidden => "its process is outside this container; stop it where it runs".to_owned(),
            Holder::Process(pid) => match kill_process(pid, Signal::TERM) {
                Ok(()) | Err(Errno::SRCH) => return Ok(()),
                Err(error) => {
                    format!("process {}: {error}; run this as the user who started it", pid.as_raw_nonzero())
                }
            },
        };
        Err(CommandError::new(format!("cannot stop {}: {reason}", self.name), ""))
    }
}

fn holder(dir: &Path) -> Result<Option<Holder>, CommandError> {
    running::holder(dir).map_err(|error| {
        CommandError::new(
            format!("cannot tell whether {} is in use: {error}", dir.display()),
            format!("ls -la {}", shell::path(&dir)),
        )
    })
}

/// An `up` in the foreground has no log, and prints to its terminal.
fn read_log(dir: &Path) -> Vec<u8> {
    std::fs::read(dir.join(running::LOG_FILE)).unwrap_or_default()
}
