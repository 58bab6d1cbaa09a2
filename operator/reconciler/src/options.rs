//! The command line.

use std::net::SocketAddr;

use clap::Parser;
use process::LogOptions;

/// Runs Kafka clusters, topics and users as their resources on Kubernetes say.
///
/// Finds Kubernetes by its pod's service account, or else by KUBECONFIG. Stops on SIGTERM and SIGINT.
#[derive(Clone, Debug, Parser)]
#[command(version)]
pub struct Options {
    /// The namespaces whose resources count, separated by commas; all when not given.
    #[arg(long, env = "OTTLA_NAMESPACES", value_delimiter = ',')]
    pub(crate) namespaces: Vec<String>,
    /// The image of new clusters that name none.
    #[arg(long, env = "OTTLA_IMAGE")]
    pub(crate) image: String,
    /// Give it to the clusters that run too, one after the other, unless they name one.
    #[arg(long, env = "OTTLA_UPGRADE_CLUSTERS")]
    pub(crate) upgrade_clusters: bool,
    /// The Secrets with which it is pulled, separated by commas; each is looked for in the cluster's namespace.
    #[arg(long, env = "OTTLA_IMAGE_PULL_SECRETS", value_delimiter = ',')]
    pub(crate) image_pull_secrets: Vec<String>,
    /// Where metrics and health are served.
    #[arg(long, env = "OTTLA_HTTP", default_value = "[::]:8080")]
    pub http: SocketAddr,
    /// The namespace of the lease by which one of several operators leads.
    #[arg(long, env = "POD_NAMESPACE", default_value = "default")]
    pub(crate) lease_namespace: String,
    /// This operator's name among several; no two may have the same.
    #[arg(long, env = "POD_NAME")]
    pub(crate) name: Option<String>,
    /// The uid of its pod, if it runs in one: then the lease goes with the pod.
    #[arg(long, env = "POD_UID", requires = "name")]
    pub(crate) pod_uid: Option<String>,
    /// What is logged, and how.
    #[command(flatten)]
    pub log: LogOptions,
}
