//! `ottla status`: a cluster's health, its plan and what blocks it, from Kubernetes or from the brokers.

pub mod brokers;
pub mod objects;
pub mod screen;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

use admin::objects::{items, text};
use admin::summary;
use clap::{Args, ValueEnum};
use env::machine::Machine;
use serde_json::{Value, json};

use crate::session::connect::{Access, Connect, ambient_profile};
use crate::session::kubectl::Kubectl;
use crate::session::variables::variable;
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::{invocation, output};

/// Show a cluster's health, nodes and listeners, its plan and what blocks it, and its topics, users, schemas, links,
/// Connect workers and connectors that are not ready.
///
/// Reads Kubernetes through kubectl. Without CLUSTER, it shows the namespace's only cluster, or one line for each.
///
/// Without Kubernetes, it asks the brokers for their nodes, quorum and partitions. It does so with --bootstrap-server, or
/// if no argument names anything on Kubernetes and a profile applies, OTTLA_BOOTSTRAP is set, or kubectl has no current context.
#[derive(Debug, Args)]
#[command(mut_arg("profile", |profile| profile.conflicts_with_all(["cluster", "namespace", "context", "all_namespaces"])))]
#[command(mut_group("Login", |login| login.conflicts_with_all(["cluster", "namespace", "context", "all_namespaces"])))]
#[command(after_help = "Exit code 3: a cluster, or one of its topics, users, schemas or links, is not ready.

Examples:
  ottla status
  ottla status orders --namespace kafka -o json
  ottla status --all-namespaces
  ottla status -b 127.0.0.1:9092")]
pub struct Status {
    /// The KafkaCluster or KafkaExternalCluster
    cluster: Option<String>,
    #[command(flatten)]
    kubectl: Kubectl,
    /// Show the clusters of all namespaces
    #[arg(short = 'A', long, conflicts_with_all = ["cluster", "namespace"])]
    all_namespaces: bool,
    /// Ask these brokers instead of Kubernetes, as host:port, separated by commas
    #[arg(short, long, value_delimiter = ',', value_name = "HOST:PORT")]
    #[arg(conflicts_with_all = ["cluster", "namespace", "context", "all_namespaces"])]
    bootstrap_server: Vec<String>,
    /// A Kafka client's properties file with the TLS and SASL settings of the brokers [env: OTTLA_COMMAND_CONFIG]
    #[arg(long, value_name = "FILE", conflicts_with_all = ["cluster", "namespace", "context", "all_namespaces"])]
    command_config: Option<PathBuf>,
    #[command(flatten)]
    access: Access,
    /// Output format
    #[arg(short, long, value_enum, default_value_t)]
    output: Format,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum Format {
    /// One screen; long lists and messages are shortened
    #[default]
    Text,
    /// Everything, for every cluster
    Wide,
    /// One JSON document
    Json,
}

pub async fn run(env: Machine, args: Status) -> CommandResult {
    // An error may quote a resource or a broker.
    let printable =
        |failure: CommandError| CommandError { message: screen::printable(&failure.message), ..failure };
    let clusters = match args.brokers().await {
        Some(connect) => vec![brokers::summary(&connect.client(env)?).await.map_err(printable)?],
        None => {
            let objects = objects::read(&args.kubectl, args.cluster.as_deref(), args.all_namespaces).await;
            let objects = objects.map_err(printable)?;
            objects.clusters.iter().map(|cluster| summary::summarize(cluster, &objects)).collect()
        }
    };

    output::write(&match (args.output, clusters.as_slice()) {
        (Format::Json, _) => screen::json(
            &json!({"apiVersion": output::API_VERSION, "kind": "ClusterStatusList", "items": clusters}),
        ),
        (Format::Wide, _) => clusters.iter().map(screen::everything).collect::<Vec<_>>().join("\n"),
        (Format::Text, [cluster]) => screen::one(cluster),
        (Format::Text, _) => screen::list(&clusters),
    })?;
    if args.output == Format::Text && clusters.len() > 1 {
        note(&format!("for details: {}", invocation::with_own_name("ottla status CLUSTER -n NAMESPACE")));
    }

    Ok(if clusters.iter().all(is_healthy) { 0 } else { failure::DIFFERENT })
}

fn is_healthy(cluster: &Value) -> bool {
    cluster["healthy"] == true
}

impl Status {
    /// The brokers to ask, or `None` for Kubernetes.
    async fn brokers(&self) -> Option<Connect> {
        let mut bootstrap = self.bootstrap_server.clone();
        if bootstrap.is_empty() {
            bootstrap.extend(variable("OTTLA_BOOTSTRAP"));
        }

        let config =
            self.command_config.clone().or_else(|| variable("OTTLA_COMMAND_CONFIG").map(PathBuf::from));
        let names_brokers =
            !self.bootstrap_server.is_empty() || self.command_config.is_some() || self.access.is_given();
        let has_profile = !matches!(ambient_profile(), Ok(None));
        let names_kubernetes = self.cluster.is_some()
            || self.all_namespaces
            || self.kubectl.namespace.is_some()
            || self.kubectl.context.is_some()
            || invocation::is_plugin();
        let asks_brokers = names_brokers
            || (!names_kubernetes
                && (!bootstrap.is_empty() || has_profile || !self.kubectl.is_configured().await));
        asks_brokers.then(|| {
            Connect::new(bootstrap, config, self.kubectl.request_timeout).with_access(self.access.clone())
        })
    }
}
