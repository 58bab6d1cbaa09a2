//! The options that say which clusters a console shows.

use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;

use admin::objects::{is_external, items, text};
use clap::Args;
use console::{ApiServer, Manifest, ObjectKind, POD_SELECTOR, ProviderGrant, Providers, Settings, Source};
use env::machine::Machine;
use model::properties::{self, Place, Properties};
use serde_json::Value;

use crate::session::connect::{Access, Connect};
use crate::session::kubectl::Kubectl;
use crate::session::port_forwards::PortForwards;
use crate::session::profiles::forwarding;
use crate::session::sign_in::SignInOptions;
use crate::terminal::failure::CommandError;

#[derive(Debug, Args)]
#[command(mut_arg("sign_in_issuer", |issuer| issuer.conflicts_with_all(["in_cluster", "sasl_username"])))]
pub struct Clusters {
    /// A KafkaCluster or KafkaExternalCluster. Without --bootstrap-server and --command-config, the console uses
    /// its external listeners, or else kubectl port-forward
    cluster: Option<String>,
    #[command(flatten)]
    kubectl: Kubectl,
    /// Bootstrap brokers, as host:port, separated by commas [default: 127.0.0.1:9092]
    #[arg(short, long, env = "OTTLA_BOOTSTRAP", value_delimiter = ',', value_name = "HOST:PORT")]
    bootstrap_server: Vec<String>,
    /// A Kafka client's properties file with the TLS and SASL settings; its bootstrap.servers replaces the default
    #[arg(long, env = "OTTLA_COMMAND_CONFIG", value_name = "FILE")]
    command_config: Option<PathBuf>,
    #[command(flatten)]
    access: Access,
    /// The schema registry's URLs, separated by commas [default: schema.registry.url of --command-config, or none]
    #[arg(long, env = "OTTLA_SCHEMA_REGISTRY", hide_env_values = true, value_name = "URL")]
    schema_registry: Option<String>,
    /// Have each user log in, with the security.protocol and sasl.mechanism of --command-config
    #[arg(long)]
    login: bool,
    /// In a pod: show all clusters that its service account may list
    #[arg(long, conflicts_with_all = ["cluster", "namespace", "context"])]
    in_cluster: bool,
    /// With --in-cluster, only the resources of this namespace; may be repeated
    #[arg(long, value_name = "NAME", requires = "in_cluster")]
    watch_namespace: Vec<String>,
    /// With --in-cluster, let the clusters of a namespace sign people in at this identity provider; may be repeated
    #[arg(long, value_name = "NAMESPACE=ISSUER", requires = "in_cluster")]
    allow_sign_in: Vec<ProviderGrant>,
    /// The objects that `ottla up` runs
    #[arg(long, hide = true)]
    objects: Option<PathBuf>,
    #[command(flatten)]
    sign_in: SignInOptions,
}

impl Clusters {
    /// Whether the options name the brokers. Otherwise the status of each `KafkaCluster` does.
    fn names_brokers(&self) -> bool {
        let is_named = !self.bootstrap_server.is_empty()
            || self.command_config.is_some()
            || self.access.is_given()
            || self.sign_in.is_given();
        !self.in_cluster && self.objects.is_none() && (is_named || self.cluster.is_none())
    }

    /// Whether all users would act as one.
    pub fn shares_credentials(&self) -> bool {
        self.names_brokers() && !self.requires_login()
    }

    fn requires_login(&self) -> bool {
        self.login || self.sign_in.is_given()
    }

    /// Settings that allow nothing. The cluster must respond, if the console has credentials to ask it.
    pub async fn settings(&self, env: &Machine) -> Result<Settings, CommandError> {
        let mut cluster = Value::Null;
        let resources: Option<Box<dyn Source>> = match (&self.objects, &self.cluster) {
            (Some(path), _) => Some(Box::new(read_objects(path)?)),
            (None, Some(name)) => {
                cluster = self.kubectl.cluster(name).await?;
                let cluster_kind =
                    if is_external(&cluster) { ObjectKind::ExternalCluster } else { ObjectKind::Cluster };
                Some(Box::new(ThroughKubectl {
                    kubectl: self.kubectl.clone(),
                    cluster: name.clone(),
                    cluster_kind,
                }))
            }
            _ if self.in_cluster => {
                let source = ApiServer::new(&self.watch_namespace);
                Some(Box::new(
                    source.map_err(|error| CommandError::usage(format!("--in-cluster: {error}"), ""))?,
                ))
            }
            _ if self.kubectl.namespace.is_some()
                || self.kubectl.context.is_some()
                || crate::terminal::invocation::is_plugin() =>
            {
                return Err(CommandError::usage(
                    "name the KafkaCluster to show",
                    "ottla status --all-namespaces",
                ));
            }
            _ => None,
        };

        let properties =
            if self.names_brokers() { Some(self.properties(env, &cluster).await?) } else { None };
        let providers =
            if self.in_cluster { Providers::Granted(self.allow_sign_in.clone()) } else { Providers::Any };
        Ok(Settings {
            properties,
            providers,
            lends_credentials: false,
            requires_login: self.requires_login(),
            resources,
            tunnels: self.cluster.as_ref().map(|_| Arc::new(PortForwards::new(self.kubectl.clone())) as _),
            allows_anonymous: false,
            allows_writes: false,
            hosts: Vec::new(),
        })
    }

    async fn properties(&self, env: &Machine, cluster: &Value) -> Result<Properties, CommandError> {
        let timeout = self.kubectl.request_timeout;
        let connect = Connect::new(self.bootstrap_server.clone(), self.command_config.clone(), timeout);
        let mut connect = connect.with_access(self.access.clone());
        if self.requires_login() {
            connect = connect.without_saved_tokens();
        }
        let selection = connect.selection()?;
        let bootstrap = selection.bootstrap.join(",");

        if forwarding::for_address(&selection.properties, &bootstrap, timeout).is_some() {
            let message = format!(
                "{} is inside Kubernetes: name the KafkaCluster instead",
                selection.describe(&bootstrap)
            );
            return Err(CommandError::usage(message, "ottla status --all-namespaces"));
        }

        if !self.requires_login() {
            let client = connect.client(env.clone())?;
            // Until a client has metadata, it reports that it is still waiting for the brokers.
            client.refresh().await?;
            let found = client.describe_cluster().await?.cluster_id;
            let expected = text(&cluster["status"]["clusterId"]);
            if !cluster.is_null() && found != expected {
                let name = text(&cluster["metadata"]["name"]);
                let message = format!(
                    "the brokers are of cluster {found}, but {} {name} has the id '{expected}'",
                    text(&cluster["kind"])
                );
                return Err(CommandError::new(message, format!("ottla status {name}")));
            }
        }

        let mut properties = selection.properties.clone();
        self.sign_in.apply(&mut properties)?;
        properties::insert(&mut properties, "bootstrap.servers", &bootstrap, Place::CommandLine);
        selection.apply_registry_url(self.schema_registry.as_deref(), &mut properties);
        forwarding::redirect_registry(&mut properties, timeout).await?;
        Ok(properties)
    }
}

fn read_objects(path: &Path) -> Result<Manifest, CommandError> {
    let bytes = std::fs::read(path).map_err(|error| error.to_string());
    let objects = bytes.and_then(|bytes| serde_json::from_slice(&bytes).map_err(|error| error.to_string()));
    objects
        .map(Manifest)
        .map_err(|error| CommandError::new(format!("cannot read {}: {error}", path.display()), "ottla up"))
}

/// One cluster, of either kind, and what may belong to it.
struct ThroughKubectl {
    kubectl: Kubectl,
    cluster: String,
    cluster_kind: ObjectKind,
}

impl ThroughKubectl {
    async fn cluster(&self) -> Result<Value, CommandError> {
        self.kubectl.get(&[&format!("{}.ottla.dev/{}", self.cluster_kind.plural(), self.cluster)]).await
    }

    async fn objects(&self, kind: ObjectKind) -> Result<Value, CommandError> {
        let (name, grant) = match kind {
            _ if kind == self.cluster_kind => {
                return Ok(serde_json::json!({"items": [self.cluster().await?]}));
            }
            ObjectKind::Cluster | ObjectKind::ExternalCluster => return Ok(serde_json::json!({"items": []})),
            ObjectKind::Pod => return self.kubectl.get(&["pods", "--selector", POD_SELECTOR]).await,
            ObjectKind::Topic => ("kafkatopics.ottla.dev", "topicNamespaces"),
            ObjectKind::User => ("kafkausers.ottla.dev", "userNamespaces"),
            ObjectKind::Group => ("kafkagroups.ottla.dev", "userNamespaces"),
            ObjectKind::Schema => ("kafkaschemas.ottla.dev", "topicNamespaces"),
            ObjectKind::Connect => ("kafkaconnects.ottla.dev", "topicNamespaces"),
            ObjectKind::Connector => ("kafkaconnectors.ottla.dev", "topicNamespaces"),
            ObjectKind::Link => ("kafkamirrorlinks.ottla.dev", "mirrorNamespaces"),
        };

        let spec = &self.cluster().await?["spec"];
        let has_tenants = matches!(kind, ObjectKind::Connect | ObjectKind::Connector)
            && !items(&spec["userNamespaces"]).is_empty();
        match items(&spec[grant]) {
            [] if !has_tenants => self.kubectl.get(&[name]).await,
            _ => self.kubectl.get(&[name, "--all-namespaces"]).await,
        }
    }
}

impl Source for ThroughKubectl {
    fn list<'a>(
        &'a self,
        kind: ObjectKind,
        visit: &'a mut (dyn FnMut(&Value) + Send),
    ) -> Pin<Box<dyn Future<Output = Result<console::Unlisted, String>> + Send + 'a>> {
        Box::pin(async move {
            items(&self.objects(kind).await.map_err(|failure| failure.message)?["items"])
                .iter()
                .for_each(visit);
            Ok(console::Unlisted::new())
        })
    }
}
