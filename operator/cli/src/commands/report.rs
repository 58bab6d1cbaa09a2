//! `ottla report`: one archive for a bug report.
//!
//! The collectors only read, never request a Secret or a record, and note each failure instead of stopping. Everything
//! that they collect passes through [`review::redact`] in [`archive`], the only module that writes.

mod archive;
mod collection;
mod directory;
mod kafka;
mod kubernetes;
mod metrics;
mod pods;

use std::path::{Path, PathBuf};

use admin::terminal::printable;
use clap::Args;
use env::machine::Machine;

use crate::session::connect::{Access, Connect, ambient_profile};
use crate::session::kubectl::Kubectl;
use crate::session::variables::variable;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, counted};
use archive::Archive;
use collection::Collection;

/// Where `ottla up` keeps its clusters without `--data-dir`.
const DEFAULT_DATA_DIR: &str = ".ottla";
/// The index has all of them.
const GAPS_PRINTED_MAX: usize = 20;

/// Write one archive for a bug report: versions, resources, events, status, configs, logs and metrics.
///
/// It reads no Secret and no record, hides passwords, and uploads nothing. Names and addresses stay, so read the archive
/// before you share it. What cannot be collected is listed with its cause.
///
/// Without options it takes the first that exists of: OTTLA_BOOTSTRAP or OTTLA_COMMAND_CONFIG, a profile, the
/// directory .ottla, kubectl's current namespace, and 127.0.0.1:9092.
#[derive(Debug, Args)]
#[command(mut_arg("request_timeout", |timeout| timeout.default_value("15s")))]
#[command(after_help = "Examples:
  ottla report --namespace kafka
  ottla report --data-dir .ottla/quickstart
  ottla report -b broker:9092 --command-config admin.properties --file report.tar.gz")]
pub struct Report {
    /// The archive, which must not exist [default: ottla-report-TIME.tar.gz]
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    #[command(flatten)]
    kubectl: Kubectl,
    /// The operator's namespace [default: search all namespaces]
    #[arg(long, value_name = "NAME")]
    operator_namespace: Option<String>,
    /// A data directory of 'ottla up', which need not be running
    #[arg(long, value_name = "DIR")]
    #[arg(conflicts_with_all = ["namespace", "context", "operator_namespace", "bootstrap_server", "command_config", "profile", "Login"])]
    data_dir: Option<PathBuf>,
    /// Brokers, as host:port, separated by commas. With --namespace, they are used instead of kubectl exec
    #[arg(short, long, value_delimiter = ',', value_name = "HOST:PORT")]
    bootstrap_server: Vec<String>,
    /// A Kafka client's properties file with the TLS and SASL settings of the brokers [env: OTTLA_COMMAND_CONFIG]
    #[arg(long, value_name = "FILE")]
    command_config: Option<PathBuf>,
    #[command(flatten)]
    access: Access,
    /// Print what the brokers describe, for the 'ottla report' that runs this one in a pod
    #[arg(long, hide = true)]
    print_description: bool,
}

/// What a report is about.
enum Subject<'a> {
    Kubernetes,
    Directory(&'a Path),
    Brokers,
}

pub async fn run(env: Machine, args: Report) -> CommandResult {
    if args.print_description {
        output::write(&kafka::describe(&env, &args.connect()).await.to_string())?;
        return Ok(0);
    }

    let now = jiff::Timestamp::now();
    let name = format!("ottla-report-{}", now.strftime("%Y%m%dT%H%M%SZ"));
    let path = args.file.clone().unwrap_or_else(|| format!("{name}.tar.gz").into());
    let archive = Archive::create(&path)?;

    let collection = args.collect(&env).await?;
    let index = archive.write(collection, &name, now)?;

    for gap in index.gaps.iter().take(GAPS_PRINTED_MAX) {
        note(&format!("not collected: {gap}"));
    }
    if index.gaps.len() > GAPS_PRINTED_MAX {
        note(&format!("not collected: {} more; see index.txt", index.gaps.len() - GAPS_PRINTED_MAX));
    }
    note(&format!(
        "collected {}; passwords are hidden, but names and addresses are not: read the archive before you share it",
        counted(index.files.len(), "file")
    ));
    output::write(&format!("{}\n", printable(&path.to_string_lossy())))?;
    Ok(0)
}

impl Report {
    async fn collect(&self, env: &Machine) -> Result<Collection, CommandError> {
        let mut collection = Collection::default();
        match self.subject().await {
            Subject::Directory(path) => {
                directory::collect(env, path, self.kubectl.request_timeout, &mut collection).await?
            }
            Subject::Kubernetes => {
                note("collecting from Kubernetes");
                let pods =
                    kubernetes::collect(&self.kubectl, self.operator_namespace.as_deref(), &mut collection)
                        .await;
                if self.names_brokers() {
                    kafka::add("kafka", &kafka::describe(env, &self.connect()).await, &mut collection);
                } else {
                    pods::describe_clusters(&self.kubectl, &pods, &mut collection).await;
                }
                pods::collect(&self.kubectl, pods, &mut collection).await;
            }
            Subject::Brokers => {
                note("collecting from the brokers");
                kafka::add("kafka", &kafka::describe(env, &self.connect()).await, &mut collection);
                collection.add_gap(
                    "resources, logs and metrics",
                    "Kafka's protocol does not offer them; use --namespace or --data-dir",
                );
            }
        }
        Ok(collection)
    }

    async fn subject(&self) -> Subject<'_> {
        let names_kubernetes = self.kubectl.namespace.is_some()
            || self.kubectl.context.is_some()
            || self.operator_namespace.is_some()
            || crate::terminal::invocation::is_plugin();
        let has_variables = variable("OTTLA_BOOTSTRAP").or(variable("OTTLA_COMMAND_CONFIG")).is_some();
        let default_dir = Path::new(DEFAULT_DATA_DIR);

        if let Some(path) = &self.data_dir {
            Subject::Directory(path)
        } else if names_kubernetes {
            Subject::Kubernetes
        } else if self.names_brokers() || has_variables || !matches!(ambient_profile(), Ok(None)) {
            Subject::Brokers
        } else if !local::diagnostics::cluster_dirs(default_dir).is_empty() {
            Subject::Directory(default_dir)
        } else if self.kubectl.is_configured().await {
            Subject::Kubernetes
        } else {
            Subject::Brokers
        }
    }

    fn names_brokers(&self) -> bool {
        !self.bootstrap_server.is_empty() || self.command_config.is_some() || self.access.is_given()
    }

    fn connect(&self) -> Connect {
        let mut bootstrap = self.bootstrap_server.clone();
        if bootstrap.is_empty() {
            bootstrap.extend(variable("OTTLA_BOOTSTRAP"));
        }
        let config =
            self.command_config.clone().or_else(|| variable("OTTLA_COMMAND_CONFIG").map(PathBuf::from));
        Connect::new(bootstrap, config, self.kubectl.request_timeout).with_access(self.access.clone())
    }
}
