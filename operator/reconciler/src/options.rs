//! The command line.

use std::net::SocketAddr;

use clap::Parser;
use process::LogOptions;

/// The Kubernetes operator for KafkaCluster, KafkaTopic, KafkaUser and KafkaMirrorLink resources.
///
/// Connects to Kubernetes with a kubeconfig (KUBECONFIG or ~/.kube/config), or else with its pod's service account. Stops
/// on SIGTERM and SIGINT.
#[derive(Clone, Debug, Parser)]
#[command(version)]
pub struct Options {
    /// The namespaces to watch, separated by commas. The default is all namespaces.
    #[arg(long, env = "OTTLA_NAMESPACES", value_delimiter = ',')]
    pub(crate) namespaces: Vec<String>,
    /// The image for new clusters that do not set spec.image.
    #[arg(long, env = "OTTLA_IMAGE")]
    pub(crate) image: String,
    /// Also upgrade running clusters to --image, one at a time, unless they set spec.image.
    #[arg(long, env = "OTTLA_UPGRADE_CLUSTERS")]
    pub(crate) upgrade_clusters: bool,
    /// The image pull Secrets for --image, separated by commas. Each must exist in the cluster's namespace.
    #[arg(long, env = "OTTLA_IMAGE_PULL_SECRETS", value_delimiter = ',')]
    pub(crate) image_pull_secrets: Vec<String>,
    /// The address of the metrics and health endpoints.
    #[arg(long, env = "OTTLA_HTTP", default_value = "[::]:8080")]
    pub http: SocketAddr,
    /// The namespace of the leader election Lease.
    #[arg(long, env = "POD_NAMESPACE", default_value = "default")]
    pub(crate) lease_namespace: String,
    /// This replica's identity in leader election. It must be unique.
    #[arg(long, env = "POD_NAME")]
    pub(crate) name: Option<String>,
    /// The UID of the operator's pod. If it is set, the Lease is deleted with the pod.
    #[arg(long, env = "POD_UID", requires = "name")]
    pub(crate) pod_uid: Option<String>,
    /// The logging options.
    #[command(flatten)]
    pub log: LogOptions,
}
