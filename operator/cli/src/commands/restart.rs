//! `ottla restart`: requests a rolling restart from the operator.

use std::time::SystemTime;

use clap::Args;
use plan::cluster::CANCEL_RESTART;
use plan::objects::labels::RESTART;

use crate::session::announce;
use crate::session::kubectl::Kubectl;
use crate::terminal::failure::{CommandResult, note};

/// Restart the nodes of a cluster on Kubernetes one at a time, waiting before each until it is safe for its partitions.
///
/// Needs kubectl and permission to modify the cluster.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla restart orders
  ottla restart orders --pod orders-brokers-101")]
pub struct Restart {
    /// The KafkaCluster
    cluster: String,
    /// Restart only this pod
    #[arg(long, value_name = "NAME")]
    pod: Option<String>,
    /// Cancel the cluster's requested restart for the pods that have not restarted yet
    #[arg(long, conflicts_with = "pod")]
    cancel: bool,
    #[command(flatten)]
    kubectl: Kubectl,
}

pub async fn run(args: Restart) -> CommandResult {
    let Restart { cluster, pod, cancel, kubectl } = args;
    announce::target("cluster", &format!("{cluster} ({})", kubectl.describe().await));

    let resource = match pod {
        Some(pod) => format!("pod/{pod}"),
        None => format!("kafkaclusters.ottla.dev/{cluster}"),
    };
    if cancel {
        kubectl.annotate(&resource, &format!("{RESTART}={CANCEL_RESTART}")).await?;
        note(&format!("cancelled any requested restart of {resource}; a changed spec still restarts pods"));
        return Ok(0);
    }

    let now_ms = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_millis();
    let annotation = format!("{RESTART}={now_ms}");
    kubectl.annotate(&resource, &annotation).await?;

    let namespace = kubectl.namespace.map(|name| format!(" -n {name}")).unwrap_or_default();
    note(&format!(
        "requested a restart of {resource}; to see its progress or what it waits for: ottla status {cluster}{namespace}"
    ));
    Ok(0)
}
