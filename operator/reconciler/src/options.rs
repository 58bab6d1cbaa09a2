//! The command line.

use std::net::SocketAddr;

use clap::Parser;
use process::LogOptions;

/// The Kubernetes operator for KafkaCluster and the other resources of ottla.dev.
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
    /// Let a KafkaUser or KafkaConnect read only Secrets with the label ottla.dev/readable=true.
    #[arg(long, env = "OTTLA_REQUIRE_SECRET_LABEL")]
    pub(crate) require_secret_label: bool,
    /// The address of the metrics and health endpoints.
    #[arg(long, env = "OTTLA_HTTP", default_value = "[::]:8080")]
    pub http: SocketAddr,
    /// The namespace of the leader election Lease.
    #[arg(long, env = "POD_NAMESPACE", default_value = "default")]
    pub(crate) lease_namespace: String,
    /// The name of the leader election Lease. The default is ottla-operator, or DEPLOYMENT-leader if another Deployment
    /// has that Lease.
    #[arg(long, env = "OTTLA_LEASE_NAME")]
    pub(crate) lease_name: Option<String>,
    /// How long a standby waits for a leader that has stopped renewing the Lease.
    #[arg(long, env = "OTTLA_LEASE_DURATION_SECONDS", default_value_t = 15, value_parser = seconds())]
    pub(crate) lease_duration_seconds: u64,
    /// How long after the start of its last renewal a leader exits.
    #[arg(long, env = "OTTLA_LEASE_RENEW_DEADLINE_SECONDS", default_value_t = 10, value_parser = seconds())]
    pub(crate) lease_renew_deadline_seconds: u64,
    /// How often a leader renews the Lease.
    #[arg(long, env = "OTTLA_LEASE_RENEW_INTERVAL_SECONDS", default_value_t = 5, value_parser = seconds())]
    pub(crate) lease_renew_interval_seconds: u64,
    /// The operator's own Deployment, in the namespace of the Lease. The Lease is deleted with it.
    #[arg(long, env = "OTTLA_DEPLOYMENT")]
    pub(crate) deployment: Option<String>,
    /// This replica's identity in leader election. It must be unique.
    #[arg(long, env = "POD_NAME")]
    pub(crate) name: Option<String>,
    /// Accepted for compatibility, and ignored: the Lease outlives the leader's pod.
    #[arg(long = "pod-uid", env = "POD_UID", value_name = "POD_UID")]
    _pod_uid: Option<String>,
    /// How long a request to the API server may take, retries included.
    #[arg(long, env = "OTTLA_REQUEST_TIMEOUT_SECONDS", default_value_t = 30, value_parser = seconds())]
    pub request_timeout_seconds: u64,
    /// How long a reconciliation may take before it is cancelled and retried.
    #[arg(long, env = "OTTLA_RECONCILE_TIMEOUT_SECONDS", default_value_t = 180, value_parser = seconds())]
    pub(crate) reconcile_timeout_seconds: u64,
    /// How long after the deletion of a KafkaTopic or KafkaSchema its topic or subject is deleted.
    #[arg(long, env = "OTTLA_TOPIC_DELETION_DELAY_SECONDS", default_value_t = 15)]
    #[arg(value_parser = clap::value_parser!(u64).range(..=86_400))]
    pub(crate) topic_deletion_delay_seconds: u64,
    /// The logging options.
    #[command(flatten)]
    pub log: LogOptions,
}

fn seconds() -> clap::builder::RangedU64ValueParser {
    clap::value_parser!(u64).range(1..=3600)
}
