//! One cluster of a manifest: prepares its nodes' files, and waits for the brokers.

pub(crate) mod reconcile;

use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use client::{Client, ClientConfig};
use env::{Env, machine::Machine};
use model::{Instant, NodeId};
use plan::kinds::users::{ClusterFacts, UserRegistry};
use plan::objects::service_accounts::LocalIssuer;
use render::{
    Address, CONTROLLER_LISTENER, ListenerFile, LocalFacts, NodeRole, NodeSpec, REGISTRY_LISTENER,
    REPLICATION_LISTENER, RegistryFacts,
};
use tokio::process::Command;

use crate::binaries::Binaries;
use crate::child::ChildProcess;
use crate::data_dir::{DataDir, NodeDir};
use crate::ports::{HOST, Ports};
use crate::resources::Resources;
use crate::security::Security;
use crate::up::{Event, ReadyNode, UpOptions};
use crate::{Network, UpError, registry, remote};

/// The bounds of the interval at which a starting broker is polled.
const POLL_INTERVAL_MIN: Duration = Duration::from_millis(2);
const POLL_INTERVAL_MAX: Duration = Duration::from_millis(50);
/// The audit log of a node or a schema registry, beside its log file.
const AUDIT_FILE: &str = "audit.log";
const EXTRA_PORTS_KEY: &str = "ottla.listeners.extra.ports";

/// When `up` was called, when the brokers were started, and how long they may take to become ready.
#[derive(Clone, Copy)]
pub(crate) struct Times {
    pub(crate) called: Instant,
    pub(crate) started: Instant,
    pub(crate) limit: Duration,
}

/// A cluster that runs on this machine, with everything that its brokers need.
pub(crate) struct LocalCluster {
    pub(crate) resources: Resources,
    /// The spec of the first node. Those of the other nodes differ only in what depends on their roles.
    spec: NodeSpec,
    pub(crate) binaries: Binaries,
    security: Security,
    network: Network,
    /// The port of its schema registry, if that is enabled.
    registry_port: Option<u16>,
    /// When it was started, in milliseconds since 1970. The claims of its users are confirmed for that time.
    started_ms: i64,
    /// Its data directory.
    pub(crate) path: PathBuf,
    pub(crate) nodes: Vec<Node>,
}

/// A node of a [`LocalCluster`].
pub(crate) struct Node {
    pub(crate) id: NodeId,
    /// Whether it has the broker role.
    is_broker: bool,
    pub(crate) dir: NodeDir,
    ports: Ports,
    /// The path of `server.properties`.
    properties: PathBuf,
}

impl Node {
    pub(crate) fn ready(&self, broker: &ChildProcess) -> ReadyNode {
        let metrics = format!("http://{HOST}:{}/metrics", self.ports.http);
        ReadyNode { id: self.id.0, pid: broker.pid(), log: self.dir.log(), metrics }
    }
}

impl LocalCluster {
    /// Locks the data directory, reserves the ports, renders the configurations and formats the volumes. The ports stay
    /// bound in `held`, so that another cluster cannot take them.
    pub(crate) async fn prepare(
        env: &Machine,
        options: &UpOptions,
        binaries: Binaries,
        resources: Resources,
        path: &Path,
        held: &mut Vec<TcpListener>,
        emit: &(dyn Fn(Event) + Send + Sync),
    ) -> Result<(Self, DataDir), UpError> {
        let cluster = &resources.cluster;
        let mut data_dir =
            DataDir::open(env, path, &cluster.metadata.name, resources.restore.is_some()).await?;
        resources.restore.clone().map_or(Ok(()), |restore| data_dir.record_restore(restore))?;

        let pools = cluster.spec.pools.iter().map(|pool| (pool, node_spec(cluster, pool)));
        let mut specs: Vec<NodeSpec> =
            pools.clone().flat_map(|(pool, spec)| vec![spec; pool.replicas as usize]).collect();
        let ids = pools.flat_map(|(pool, _)| {
            (0..pool.replicas).map(|index| NodeId(pool.first_node_id + index.cast_signed()))
        });
        let ids: Vec<NodeId> = ids.collect();
        let directory_ids = data_dir.directory_ids(env, &ids)?;
        let dirs = ids.iter().map(|id| data_dir.node(*id)).collect::<Result<Vec<NodeDir>, _>>()?;
        for dir in &dirs {
            // A broker of an earlier run frees its ports when it releases the volume.
            dir.wait_until_unused(env).await?;
        }

        let held_defaults = crate::retention_defaults::held(&resources, &data_dir, &dirs[0])?;
        specs.iter_mut().for_each(|spec| spec.config.extend(held_defaults.clone()));

        remote::prepare(&resources, &data_dir)?;
        for bucket in specs.iter_mut().filter_map(|spec| spec.remote.as_mut()) {
            remote::localize(bucket, &data_dir)?;
        }
        for transport in specs.iter_mut().filter_map(|spec| spec.transport.as_mut()) {
            remote::localize_transport(transport, &data_dir)?;
        }

        let ports = Ports::take(&resources, options.free_ports, held)?;
        let registry_port = registry::take_port(&resources, options.free_ports, held)?;
        let render_error =
            |error: String| UpError::other(error, format!("ls -la {}", crate::shell::path(&path)));
        let is = |spec: &NodeSpec, role| spec.roles.contains(&role);
        let controllers = ids.iter().zip(&specs).zip(&ports).zip(&directory_ids);
        let controllers = controllers.filter(|(((_, spec), _), _)| is(spec, NodeRole::Controller));
        let (controllers, voters): (Vec<Address>, Vec<String>) = controllers
            .map(|(((id, _), ports), directory_id)| {
                let address = ports.address(CONTROLLER_LISTENER);
                let voter = format!("{id}@{address}:{directory_id}");
                (address, voter)
            })
            .unzip();

        let network = options.network.clone();
        network.warning(cluster).into_iter().for_each(|warning| emit(Event::Note(warning)));
        let missing =
            |it: &api::Listener| resources.given.get(&it.name)?.missing_principal(it, &network.host);
        cluster.spec.listeners.iter().filter_map(missing).for_each(|warning| emit(Event::Note(warning)));

        let security = Security::prepare(
            data_dir.path(),
            cluster,
            &resources.given,
            &network.host,
            jiff::Timestamp::now(),
        )?;

        // The declared ports are the first node's. A controller does not use them, so the first broker serves them too.
        let first_broker = specs.iter().position(|spec| is(spec, NodeRole::Broker));
        if !options.free_ports
            && let Some(index @ 1..) = first_broker
        {
            let listeners = cluster.spec.listeners.iter();
            let declared: Vec<String> =
                listeners.map(|listener| format!("{}:{}", listener.name, listener.port)).collect();
            specs[index].config.insert(EXTRA_PORTS_KEY.to_owned(), declared.join(","));
        }

        let started_ms = env.wall_clock().0;
        let mut nodes = Vec::new();
        for (((id, dir), ports), spec) in ids.iter().zip(dirs).zip(ports).zip(&mut specs) {
            let audit_file = dir.log().with_file_name(AUDIT_FILE);
            spec.config.insert(render::AUDIT_FILE_KEY.to_owned(), audit_file.display().to_string());

            let facts = facts(*id, &dir, &ports, &controllers, &security, &network).map_err(render_error)?;
            let rack = spec.rack.as_ref().map(|_| zone(*id).to_owned());
            let facts = LocalFacts { rack, started_ms: Some(started_ms), ..facts };
            let text =
                render::server_properties(spec, &facts).map_err(|error| render_error(error.to_string()))?;
            let properties = dir.write_properties(&text)?;
            nodes.push(Node { id: *id, is_broker: is(spec, NodeRole::Broker), dir, ports, properties });
        }

        let fields = resources.ignored_fields().join(", ");
        if !fields.is_empty() {
            emit(Event::Note(format!("ignored outside Kubernetes: {fields}")));
        }

        for (node, spec) in nodes.iter().zip(&specs) {
            let voters = is(spec, NodeRole::Controller).then(|| voters.join(","));
            format(&binaries, node, voters, &mut data_dir).await?;
        }

        let [spec, ..] = &specs[..] else { unreachable!("a valid cluster has at least one node") };
        let spec = spec.clone();
        let path = data_dir.path().to_owned();
        Ok((
            Self { resources, spec, binaries, security, network, registry_port, started_ms, path, nodes },
            data_dir,
        ))
    }

    /// The cluster's name.
    pub(crate) fn name(&self) -> &str {
        &self.resources.cluster.metadata.name
    }

    /// Starts the broker of one of its nodes.
    pub(crate) fn start(&self, node: &Node) -> Result<ChildProcess, UpError> {
        ChildProcess::start(&self.binaries.broker, &node.dir, &node.properties)
    }

    /// A client with every right, whose calls may take `limit`. In a secured cluster, it connects as a node.
    /// Its changes are attributed to the `KafkaCluster`, unless a caller names another resource.
    pub(crate) fn admin(&self, env: &Machine, limit: Duration) -> Result<Client<Machine>, UpError> {
        let client = match &self.security.nodes {
            Some((_, tls)) => {
                client(&env.with_tls(Arc::clone(tls)), &self.bootstrap(REPLICATION_LISTENER), limit)
            }
            None => client(env, &self.bootstrap(&self.spec.inter_broker_listener), limit),
        }?;

        let namespace = self.resources.cluster.metadata.namespace.as_deref().unwrap_or_default();
        Ok(client.on_behalf_of(&plan::objects::attribution::declared("KafkaCluster", namespace, self.name())))
    }

    /// If the broker exited because it rejected a key of `spec.config`, reports the error at that key in the manifest.
    pub(crate) fn locate_config_error(&self, node: &Node, exit: UpError) -> UpError {
        let UpError::BrokerExited { last_lines, .. } = &exit else { return exit };
        let properties = std::fs::read_to_string(&node.properties).unwrap_or_default();
        let rejected = last_lines.last().and_then(|line| rejected_key(line, &properties));
        match rejected {
            Some((key, message)) if self.spec.config.contains_key(key) => {
                self.resources.place.error_at(&format!("spec.config.{key}"), message).into()
            }
            _ => exit,
        }
    }

    /// Reports a broker's startup warning at each key of `spec.config` that it names.
    fn locate_warning(&self, warning: &str) -> Vec<String> {
        let words: Vec<&str> = warning.split([' ', ',', '=']).collect();
        let keys = self.spec.config.keys().filter(|key| words.contains(&key.as_str()));
        let placed: Vec<String> = keys
            .map(|key| self.resources.place.error_at(&format!("spec.config.{key}"), warning).to_string())
            .collect();
        if placed.is_empty() { vec![format!("broker warning: {warning}")] } else { placed }
    }

    /// The bootstrap servers of a listener: the addresses of all brokers.
    pub(crate) fn bootstrap(&self, listener: &str) -> String {
        let brokers = self.nodes.iter().filter(|node| node.is_broker);
        let addresses = brokers.map(|node| {
            self.network.listener(listener, node.ports.listeners[listener]).advertised.to_string()
        });
        addresses.collect::<Vec<_>>().join(",")
    }

    /// Its listeners, as the operator would report them.
    pub(crate) fn listener_statuses(&self) -> Vec<api::ListenerStatus> {
        let status = |listener: &api::Listener| api::ListenerStatus {
            name: listener.name.clone(),
            bootstrap: self.bootstrap(&listener.name),
            security_protocol: Some(listener.security_protocol().to_owned()),
            sasl_mechanism: listener.sasl_mechanism().map(str::to_owned),
            audience: self.resources.cluster.token_audience(listener),
            certificates: self.security.server_cas.get(&listener.name).cloned().into_iter().collect(),
            ..Default::default()
        };
        self.resources.cluster.spec.listeners.iter().map(status).collect()
    }

    /// The facts from which the users' files are generated.
    pub(crate) fn facts_for_users(&self) -> ClusterFacts {
        let cluster = &self.resources.cluster;
        let statuses = self.listener_statuses();
        let registry = self.registry_url().map(|url| UserRegistry {
            url,
            certificates: self.security.server_cas.get(REGISTRY_LISTENER).cloned().unwrap_or_default(),
            accepts_all_listeners: true,
            authentication: cluster.spec.listeners.iter().find_map(api::Listener::authentication_type),
            ..Default::default()
        });

        let clients_ca = self.security.clients_ca.clone();
        ClusterFacts {
            registry,
            ..ClusterFacts::new(&cluster.metadata.name, &cluster.spec, &statuses, clients_ca)
        }
    }

    /// The file with the CAs that verify a listener, if clients need one.
    pub(crate) fn ca_file(&self, listener: &str) -> Option<PathBuf> {
        self.security.ca_file(listener)
    }

    /// Signs the tokens of ServiceAccounts, if a listener accepts them.
    pub(crate) fn token_issuer(&self) -> Option<&LocalIssuer> {
        self.security.token_issuer.as_ref()
    }

    /// The path of its nodes' key store, if it is secured.
    #[cfg(feature = "schemas")]
    pub(crate) fn node_keystore(&self) -> Option<&str> {
        self.security.nodes.as_ref().map(|(files, _)| files.keystore.as_str())
    }

    /// The URL of its schema registry, if that is enabled.
    pub(crate) fn registry_url(&self) -> Option<String> {
        let scheme = if self.resources.cluster.spec.registry_has_tls() { "https" } else { "http" };
        Some(format!(
            "{scheme}://{}",
            self.network.listener(REGISTRY_LISTENER, self.registry_port?).advertised
        ))
    }

    /// The facts from which the file of its schema registry is rendered, if that is enabled.
    pub(crate) fn registry_facts(&self) -> Option<RegistryFacts> {
        let certificates = self.security.registry.clone();
        let own =
            if certificates.is_some() { REPLICATION_LISTENER } else { &self.spec.inter_broker_listener };
        let login = self.resources.cluster.spec.registry_login_listener().map(|listener| &listener.name);
        Some(RegistryFacts {
            bind: self.network.listener(REGISTRY_LISTENER, self.registry_port?).bind,
            keystore: self.security.paths.file(REGISTRY_LISTENER, ListenerFile::Keystore),
            bootstrap: self.bootstrap(own),
            certificates,
            accepts_all_listeners: true,
            audit_file: Some(self.path.join(AUDIT_FILE).display().to_string()),
            login_bootstrap: login.map(|name| self.bootstrap(name)).unwrap_or_default(),
            login_truststore: login
                .and_then(|name| self.ca_file(name))
                .map(|path| path.display().to_string()),
        })
    }

    /// Waits until a Metadata response lists every broker, which means that all are registered.
    pub(crate) async fn wait_for_brokers(
        &self,
        client: &Client<Machine>,
        cluster_id: &str,
        deadline: Instant,
    ) -> Result<(), UpError> {
        let env = client.env();
        loop {
            let metadata = client.refresh().await?;
            let mut brokers = self.nodes.iter().filter(|node| node.is_broker);
            let missing = brokers.find(|node| !metadata.brokers.contains_key(&node.id));
            match (&metadata.cluster_id, missing) {
                (Some(found), _) if found != cluster_id => {
                    let message = format!(
                        "connected to a broker of cluster {found}, but expected cluster {cluster_id}"
                    );
                    return Err(UpError::other(message, "ss -ltnp"));
                }
                (_, None) => return Ok(()),
                (_, Some(node)) if env.now() >= deadline => {
                    return Err(UpError::Timeout(format!(
                        "broker {} did not register with the controller in time",
                        node.id
                    )));
                }
                _ => env.sleep(POLL_INTERVAL_MIN).await,
            }
        }
    }
}

/// The spec of a pool's nodes, with `spec.logLevel`, the time of retention holds and the zones of clients in their
/// files, and the local key for ServiceAccounts.
fn node_spec(cluster: &api::KafkaCluster, pool: &api::Pool) -> NodeSpec {
    let mut spec = NodeSpec::for_pool(cluster, pool);
    if let Some(level) = cluster.spec.log_level {
        // `up` reads each broker's log up to the line `ready`.
        spec.config.insert(api::LogLevel::KEY.to_owned(), format!("{},ottla.server=INFO", level.name()));
    }
    if let Some(hold_ms) = cluster.spec.retention_hold_ms() {
        spec.config.insert(api::RemoteStorage::RETENTION_HOLD_KEY.to_owned(), hold_ms.to_string());
    }
    if cluster.spec.detects_client_zones() {
        // There are no Nodes, so the table may be empty. A client then names its zone in its client id.
        spec.config.insert(
            model::zones::CLIENT_ZONES_KEY.to_owned(),
            cluster.spec.declared_client_zones().to_string(),
        );
        let selector = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
        spec.config.entry("replica.selector.class".to_owned()).or_insert_with(|| selector.to_owned());
    }

    for listener in spec.security.listeners.values_mut() {
        if let Some(service_accounts) = &mut listener.service_accounts {
            service_accounts.use_key_file();
        }
    }
    spec
}

/// The rack of a broker in a cluster with `spec.rack`. All nodes are on one machine, so the zones are only names.
fn zone(id: NodeId) -> &'static str {
    ["zone-a", "zone-b", "zone-c"][id.0.unsigned_abs() as usize % 3]
}

/// Formats a node's volume, with the initial voters if it is one of them. For a volume that is already formatted, checks
/// that it belongs to this cluster and node.
async fn format(
    binaries: &Binaries,
    node: &Node,
    voters: Option<String>,
    data_dir: &mut DataDir,
) -> Result<(), UpError> {
    let mut command = Command::new(&binaries.cli);
    command.args(["storage", "format", "--ignore-formatted"]);
    match voters {
        Some(voters) => command.args(["--initial-controllers", &voters]),
        None => command.arg("--no-initial-controllers"),
    };
    command.arg("--config").arg(&node.properties).args(["--cluster-id", &data_dir.state.cluster_id]);

    let output = command.stdin(Stdio::null()).kill_on_drop(true).output().await;
    let failed = |reason: &str| {
        let next = format!("ottla storage info --config {}", crate::shell::path(&node.properties));
        UpError::other(format!("cannot format the volume of node {}: {reason}", node.id), next)
    };
    let output = output.map_err(|error| failed(&error.to_string()))?;
    if !output.status.success() {
        let text = String::from_utf8_lossy(&output.stderr);
        let line = text.lines().last().unwrap_or_default().trim_start_matches("ottla: ");
        return Err(failed(line.split("; try: ").next().unwrap_or_default()));
    }
    data_dir.record_formatted(node.id)
}

/// The [`LocalFacts`] of a node on this machine. An error is a one-line message.
fn facts(
    id: NodeId,
    dir: &NodeDir,
    ports: &Ports,
    controllers: &[Address],
    security: &Security,
    network: &Network,
) -> Result<LocalFacts, String> {
    let volume = dir.volume();
    let log_dir = volume.to_str().ok_or_else(|| format!("{} is not UTF-8", volume.display()))?;
    Ok(LocalFacts {
        peer_domain: None,
        certificates: security.nodes.as_ref().map(|(files, _)| files.clone()),
        listener_paths: security.paths.clone(),
        node_id: id,
        log_dirs: vec![log_dir.to_owned()],
        listeners: ports
            .listeners
            .iter()
            .map(|(name, port)| (name.clone(), network.listener(name, *port)))
            .collect(),
        controllers: controllers.to_vec(),
        token_key: security.token_key.clone(),
        started_ms: None,
        reloads_addresses: false,
        rack: None,
        http: Some(Address::new(HOST, ports.http)),
    })
}

/// The key of `server.properties` that a broker's last log line, `... line N: message`, refers to, and the message.
fn rejected_key<'a>(line: &'a str, properties: &'a str) -> Option<(&'a str, &'a str)> {
    let (_, rest) = line.split_once("line ")?;
    let (number, message) = rest.split_once(": ")?;
    let index = number.parse::<usize>().ok()?.checked_sub(1)?;
    let (key, _) = properties.lines().nth(index)?.split_once('=')?;
    Some((key, message))
}

/// A client with a short retry backoff, since a broker starts within milliseconds.
fn client(env: &Machine, bootstrap: &str, limit: Duration) -> Result<Client<Machine>, UpError> {
    let mut config = ClientConfig {
        bootstrap: bootstrap.split(',').map(str::to_owned).collect(),
        deadline: limit,
        retry_backoff_min: POLL_INTERVAL_MIN,
        retry_backoff_max: POLL_INTERVAL_MAX,
        ..Default::default()
    };
    config.connection.client_id = "ottla-up".to_owned();
    Ok(Client::new(env.clone(), config)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_example_with_zones_has_three_racks_and_follower_reads() {
        let resources = Resources::parse("zones.yaml", include_str!("../../../examples/zones.yaml")).unwrap();
        let spec = node_spec(&resources.cluster, &resources.cluster.spec.pools[0]);

        assert!(spec.transport.is_some() && spec.config["replica.selector.class"].contains("RackAware"));
        assert_eq!([0, 1, 2, 3].map(|id| zone(NodeId(id))), ["zone-a", "zone-b", "zone-c", "zone-a"]);
    }

    #[test]
    fn a_brokers_last_log_line_identifies_the_rejected_key() {
        let properties = "# comment\nnode.id=1\nnum.partitons=3\n";
        let line = "ottla-broker: /x/server.properties: line 3: no such key; did you mean num.partitions?";
        let expected = ("num.partitons", "no such key; did you mean num.partitions?");
        assert_eq!(rejected_key(line, properties), Some(expected));
        for other in ["ottla-broker: no room", "line 1: a", "line 9: a", "line x: a", "line 0: a", ""] {
            assert_eq!(rejected_key(other, properties), None, "{other}");
        }
    }
}
