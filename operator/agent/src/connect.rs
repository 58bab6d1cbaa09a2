//! `ottla-agent connect`: the commands of a Kafka Connect worker's pod.
//!
//! The last line of a failed container's output becomes the message in the `KafkaConnect`'s status.

mod probe;
mod worker;

use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{env, fs};

use api::ConnectPlugin;

/// The volume that all containers of the pod share.
const SHARED: &str = "/run/ottla";
/// Below it: the plugins, the metrics exporter, and the files of the running worker.
const PLUGINS: &str = "plugins";
const EXPORTER: &str = "exporter";
const WORKER: &str = "worker";

/// Prepare, start and probe a Kafka Connect worker in its pod.
#[derive(Debug, clap::Subcommand)]
pub enum Connect {
    /// Copy this program to /run/ottla/bin, and download plugins into /run/ottla/plugins.
    Prepare {
        /// The entries of spec.plugins that have no image, as a JSON array.
        #[arg(
            long,
            value_name = "JSON",
            default_value = "[]",
            env = "OTTLA_PLUGINS",
            hide_env_values = true
        )]
        plugins: String,
        /// The metrics exporter, in the form of such an entry.
        #[arg(
            long,
            value_name = "JSON",
            default_value = "null",
            env = "OTTLA_EXPORTER",
            hide_env_values = true
        )]
        exporter: String,
    },
    /// Wait for SIGTERM, in the pod that only checks the plugins.
    Wait,
    /// Copy a plugin from this container's image into /run/ottla/plugins.
    Copy {
        /// The plugin's name.
        #[arg(long)]
        name: String,
        /// Its directory, jar or archive.
        #[arg(long, value_name = "PATH")]
        from: PathBuf,
    },
    /// Complete the configuration of /etc/ottla-connect, and run the worker in /opt/kafka.
    Run {
        /// The domain of the workers' headless Service.
        #[arg(long)]
        domain: String,
        /// This pod's name.
        #[arg(long, value_name = "NAME", env = "POD_NAME")]
        pod: String,
    },
    /// Exit with 0 if this pod's worker is ready, and with 1 otherwise.
    Probe {
        /// Accept any HTTP response, as from a worker that cannot reach its brokers.
        #[arg(long)]
        alive: bool,
    },
}

impl Connect {
    /// Runs the command.
    pub fn main(self) -> ExitCode {
        let shared = Path::new(SHARED);
        let result = match self {
            Self::Prepare { plugins, exporter } => until_terminated(prepare(&plugins, &exporter, shared)),
            Self::Wait => until_terminated(std::future::pending()),
            Self::Copy { name, from } => {
                plugins::copy(&name, &from, &shared.join(PLUGINS)).map_err(|it| it.to_string())
            }
            Self::Run { domain, pod } => run(&format!("{pod}.{domain}"), shared),
            Self::Probe { alive } => until_terminated(probe::run(&shared.join(WORKER), alive)),
        };
        let Err(message) = result else { return ExitCode::SUCCESS };
        let _ = writeln!(io::stderr(), "{message}");
        ExitCode::FAILURE
    }
}

/// A container's first process ignores SIGTERM unless it handles it, and would delay the pod's replacement.
fn until_terminated(work: impl Future<Output = Result<(), String>>) -> Result<(), String> {
    use tokio::signal::unix::{SignalKind, signal};
    let failed = |error| format!("cannot start the agent's runtime: {error}");
    tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failed)?.block_on(async {
        let mut terminate = signal(SignalKind::terminate()).map_err(failed)?;
        tokio::select! {
            result = work => result,
            _ = terminate.recv() => Err("stopped by SIGTERM".to_owned()),
        }
    })
}

async fn prepare(plugins: &str, exporter: &str, shared: &Path) -> Result<(), String> {
    let plugins: Vec<ConnectPlugin> = parse("OTTLA_PLUGINS", plugins)?;
    let exporter: Option<ConnectPlugin> = parse("OTTLA_EXPORTER", exporter)?;

    let bin = shared.join("bin");
    let copy_self = || {
        fs::create_dir_all(&bin)?;
        fs::copy(env::current_exe()?, bin.join(".new"))?;
        fs::rename(bin.join(".new"), bin.join("ottla-agent"))
    };
    copy_self().map_err(|error| {
        format!("cannot copy the agent to {}: {error}; check the node's free disk space", bin.display())
    })?;

    plugins::install_all(&plugins, &shared.join(PLUGINS)).await.map_err(|error| error.to_string())?;
    plugins::install_all(exporter.as_slice(), &shared.join(EXPORTER)).await.map_err(|error| error.to_string())
}

/// The parser's own message could quote a URL with its password.
fn parse<T: serde::de::DeserializeOwned>(variable: &str, json: &str) -> Result<T, String> {
    serde_json::from_str(json).map_err(|error| {
        format!("{variable} is not valid at column {}; let the operator set it", error.column())
    })
}

fn run(host: &str, shared: &Path) -> Result<(), String> {
    let paths =
        worker::Paths { shared, secret: Path::new("/etc/ottla-connect"), kafka: Path::new("/opt/kafka") };
    let mut command = paths.command(host, |name| env::var(name).ok().filter(|value| !value.is_empty()))?;
    let error = command.exec();
    Err(format!(
        "cannot run {}: {error}; set spec.image to an image with bash and Java, in which every user may run this script",
        command.get_program().display()
    ))
}
