//! `up`: from a file to a running cluster, and on until a signal.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use client::{Client, ClientConfig};
use env::{Env, machine::Machine};
use futures::FutureExt;
use futures::future::{join_all, select_all};
use model::{Instant, NodeId};
use render::{Address, CONTROLLER_LISTENER, ListenerFacts, LocalFacts, NodeRole, NodeSpec};
use serde::Serialize;
use tokio::process::Command;

use crate::binaries::Binaries;
use crate::broker::{self, Broker};
use crate::data_dir::{DataDir, NodeDir};
use crate::ports::{HOST, Ports};
use crate::resources::{Input, Resources, Topic};
use crate::signals::Signals;
use crate::{UpError, topics};

/// The waits between looks at a broker that starts.
const LOOK_INTERVAL_MIN: Duration = Duration::from_millis(2);
const LOOK_INTERVAL_MAX: Duration = Duration::from_millis(50);

/// How long a broker that has ended by itself rests before it is started again.
const RESTART_PAUSE: Duration = Duration::from_secs(1);

/// What to bring up, and how.
#[derive(Clone, Debug)]
pub struct UpOptions {
    /// The resources: one `KafkaCluster` and its `KafkaTopic`s.
    pub input: Input,
    /// Where the data is kept; `.ottla/<cluster>` in the current directory when `None`.
    pub data_dir: Option<PathBuf>,
    /// Take any free ports instead of those that follow from the file.
    pub free_ports: bool,
    /// How long it may take until everything is ready.
    pub ready_limit: Duration,
    /// Tell the brokers' logs too.
    pub verbose: bool,
}

/// What happens, to be shown.
#[derive(Clone, Debug)]
pub enum Event {
    /// One line for people.
    Note(String),
    /// Lines of the brokers' logs.
    Log(String),
    /// Everything is as the file says, and serves.
    Ready(Ready),
    /// A signal came; the brokers stop.
    Stopping,
}

/// A cluster that serves. Its JSON is a promise to scripts.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Ready {
    /// The cluster's name.
    pub cluster: String,
    /// The cluster's id.
    pub cluster_id: String,
    /// Where clients connect: `host:port` of each broker, with commas between.
    pub bootstrap: String,
    /// All listeners of the file.
    pub listeners: Vec<ReadyListener>,
    /// The brokers.
    pub nodes: Vec<ReadyNode>,
    /// The topics of the file.
    pub topics: Vec<ReadyTopic>,
    /// Where the data is.
    pub data_dir: PathBuf,
    /// Milliseconds from the start of the brokers' processes until they have all joined the cluster.
    pub broker_ready_ms: f64,
    /// Milliseconds from the call of [`up`] until everything was ready.
    pub ready_ms: f64,
}

/// A listener.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReadyListener {
    /// Its name in the file.
    pub name: String,
    /// `host:port` of each broker, with commas between.
    pub bootstrap: String,
}

/// A broker.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReadyNode {
    /// The node's id.
    pub id: i32,
    /// Its process.
    pub pid: u32,
    /// Its log file.
    pub log: PathBuf,
    /// Where its metrics are.
    pub metrics: String,
}

/// A topic of the file.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReadyTopic {
    /// Its name in Kafka.
    pub name: String,
    /// How many partitions it has.
    pub partitions: i32,
}

/// Brings a file's cluster up and keeps it up until SIGINT, SIGTERM or SIGHUP; then stops it and returns. A
/// further signal, a second or more later, kills what has not stopped yet. `tell` hears what happens meanwhile.
///
/// Once all is ready, a broker of several that ends by itself is started again, as a Kubernetes would.
///
/// # Errors
/// [`UpError`]; nothing runs any more then.
pub async fn up(
    env: Machine,
    options: UpOptions,
    tell: &(dyn Fn(Event) + Send + Sync),
) -> Result<(), UpError> {
    let called = env.now();
    let mut signals = Signals::catch()
        .map_err(|error| UpError::other(format!("cannot catch signals: {error}"), "ulimit -a"))?;
    let (cluster, mut data_dir) = tokio::select! {
        biased;
        () = signals.next() => return Ok(()),
        prepared = Cluster::prepare(&env, &options, tell) => prepared?,
    };
    let start = |node: &Node| Broker::start(&cluster.binaries.broker, &node.dir, &node.properties);
    let mut brokers: Vec<Broker> = cluster.nodes.iter().map(start).collect::<Result<_, _>>()?;
    let nodes = cluster.nodes.iter().zip(&brokers).map(|(node, broker)| node.ready(broker)).collect();
    let times = Times { called, started: env.now(), limit: options.ready_limit };
    let whole_life = async {
        let mut serving = std::pin::pin!(cluster.serve(&env, &mut data_dir, times, nodes, tell));
        let mut is_ready = false;
        let outcome = loop {
            tokio::select! {
                biased;
                () = signals.next() => break Ok(()),
                (index, ended) = first_ended(&mut brokers) => {
                    let node = &cluster.nodes[index];
                    if !is_ready || cluster.nodes.len() == 1 {
                        break Err(cluster.blame(node, ended));
                    }
                    tell(Event::Note(format!("node {}: {ended}; it is started again", node.id)));
                    env.sleep(RESTART_PAUSE).await;
                    match start(node) {
                        Ok(broker) => brokers[index] = broker,
                        Err(error) => break Err(error),
                    }
                }
                served = &mut serving, if !is_ready => match served {
                    Ok(ready) => {
                        is_ready = true;
                        tell(Event::Ready(ready));
                    }
                    Err(error) => break Err(error),
                },
            }
        };
        if outcome.is_ok() {
            tell(Event::Stopping);
        }
        let hurry = signals.next_wish(&env).shared();
        let stops = brokers.into_iter().map(|broker| broker.stop(&env, hurry.clone()));
        let killed = join_all(stops).await.into_iter().filter(|by_itself| !by_itself).count();
        if killed > 0 && outcome.is_ok() {
            tell(Event::Note(format!(
                "{killed} of {} brokers did not stop and were killed",
                cluster.nodes.len()
            )));
        }
        outcome
    };
    if !options.verbose {
        return whole_life.await;
    }
    let follow = |node: &Node| {
        let (id, env, log) = (node.id, &env, node.dir.log());
        async move {
            broker::follow(env, &log, |lines| {
                let lines = lines.lines().map(|line| format!("node {id}: {line}\n"));
                tell(Event::Log(lines.collect()));
            })
            .await
        }
    };
    tokio::select! {
        biased;
        outcome = whole_life => outcome,
        _ = join_all(cluster.nodes.iter().map(follow)) => unreachable!("logs are followed for ever"),
    }
}

/// The first broker that ends by itself, and why.
async fn first_ended(brokers: &mut [Broker]) -> (usize, UpError) {
    let ends = brokers.iter_mut().map(|broker| Box::pin(broker.ended()));
    let (ended, index, _) = select_all(ends).await;
    (index, ended)
}

/// When things happened, and how long the rest may take.
#[derive(Clone, Copy)]
struct Times {
    called: Instant,
    started: Instant,
    limit: Duration,
}

/// A file's cluster, with all that its brokers need.
struct Cluster {
    resources: Resources,
    /// Of the first node; in all but its roles, the same as of the others.
    spec: NodeSpec,
    binaries: Binaries,
    nodes: Vec<Node>,
}

/// One of its nodes.
struct Node {
    id: NodeId,
    /// Whether it keeps records, and clients can connect to it.
    is_broker: bool,
    dir: NodeDir,
    ports: Ports,
    /// The path of `server.properties`.
    properties: PathBuf,
}

impl Node {
    fn ready(&self, broker: &Broker) -> ReadyNode {
        let metrics = format!("http://{HOST}:{}/metrics", self.ports.http);
        ReadyNode { id: self.id.0, pid: broker.pid(), log: self.dir.log(), metrics }
    }
}

impl Cluster {
    /// Reads the file, takes the data directory and the ports, renders the configurations, formats the volumes.
    async fn prepare(
        env: &Machine,
        options: &UpOptions,
        tell: &(dyn Fn(Event) + Send + Sync),
    ) -> Result<(Self, DataDir), UpError> {
        let resources = Resources::read(&options.input)?;
        let cluster = &resources.cluster;
        let node_count = cluster.node_count();
        let binaries = Binaries::find()?;
        let default_dir = || Path::new(".ottla").join(&cluster.metadata.name);
        let path = options.data_dir.clone().unwrap_or_else(default_dir);
        let ports = || match options.free_ports {
            true => Ports::free(&cluster.spec.listeners, node_count)
                .map_err(|error| UpError::other(format!("no free ports: {error}"), "ss -ltn")),
            false => Ports::of_nodes(&cluster.spec.listeners, node_count, &resources.place),
        };
        if !DataDir::is_known(&path) {
            ports()?; // a refusal leaves no directory behind
        }
        let mut data_dir = DataDir::open(env, &path, &cluster.metadata.name).await?;
        let pools = cluster.spec.pools.iter().map(|pool| (pool, NodeSpec::of_pool(cluster, pool)));
        let specs: Vec<NodeSpec> =
            pools.clone().flat_map(|(pool, spec)| vec![spec; pool.replicas as usize]).collect();
        let ids = pools.flat_map(|(pool, _)| {
            (0..pool.replicas).map(|index| NodeId(pool.first_node_id + index.cast_signed()))
        });
        let ids: Vec<NodeId> = ids.collect();
        let directory_ids = data_dir.directory_ids(env, &ids)?;
        let dirs = ids.iter().map(|id| data_dir.node(*id)).collect::<Result<Vec<NodeDir>, _>>()?;
        for dir in &dirs {
            // Its ports are free, too, once an earlier broker has gone.
            dir.wait_until_unused(env).await?;
        }
        let ports = ports()?;
        let cannot = |error: String| UpError::other(error, format!("ls -la {}", path.display()));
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
        let mut nodes = Vec::new();
        for (((id, dir), ports), spec) in ids.iter().zip(dirs).zip(ports).zip(&specs) {
            let facts = facts(*id, &dir, &ports, &controllers).map_err(cannot)?;
            let text = render::server_properties(spec, &facts).map_err(|error| cannot(error.to_string()))?;
            let properties = dir.write_properties(&text)?;
            nodes.push(Node { id: *id, is_broker: is(spec, NodeRole::Broker), dir, ports, properties });
        }
        let fields = resources.fields_without_meaning().join(", ");
        tell(Event::Note(format!("without a meaning on one machine: {fields}")));
        for (node, spec) in nodes.iter().zip(&specs) {
            let voters = is(spec, NodeRole::Controller).then(|| voters.join(","));
            format(&binaries, node, voters, &mut data_dir).await?;
        }
        let [spec, ..] = &specs[..] else { unreachable!("a cluster has a pool, and that a node") };
        let spec = spec.clone();
        Ok((Self { resources, spec, binaries, nodes }, data_dir))
    }

    /// What the broker refuses in its configuration is an error of the file when it comes from there.
    fn blame(&self, node: &Node, ended: UpError) -> UpError {
        let UpError::BrokerEnded { last_lines, .. } = &ended else { return ended };
        let properties = std::fs::read_to_string(&node.properties).unwrap_or_default();
        let refused = last_lines.last().and_then(|line| refused_key(line, &properties));
        match refused {
            Some((key, message)) if self.spec.config.contains_key(key) => {
                self.resources.place.error_at(&format!("spec.config.{key}"), message).into()
            }
            _ => ended,
        }
    }

    /// A warning of the brokers' start, at each key of the file that it names.
    fn place_warning(&self, warning: &str) -> Vec<String> {
        let words: Vec<&str> = warning.split([' ', ',', '=']).collect();
        let keys = self.spec.config.keys().filter(|key| words.contains(&key.as_str()));
        let placed: Vec<String> = keys
            .map(|key| self.resources.place.error_at(&format!("spec.config.{key}"), warning).to_string())
            .collect();
        if placed.is_empty() { vec![format!("the broker warns: {warning}")] } else { placed }
    }

    /// Where clients find all brokers by a listener.
    fn bootstrap(&self, listener: &str) -> String {
        let brokers = self.nodes.iter().filter(|node| node.is_broker);
        let addresses = brokers.map(|node| node.ports.address(listener).to_string());
        addresses.collect::<Vec<_>>().join(",")
    }

    /// Waits until the brokers serve, and brings the topics in line.
    async fn serve(
        &self,
        env: &Machine,
        data_dir: &mut DataDir,
        times: Times,
        nodes: Vec<ReadyNode>,
        tell: &(dyn Fn(Event) + Send + Sync),
    ) -> Result<Ready, UpError> {
        let bootstrap = self.bootstrap(&self.spec.inter_broker_listener);
        let deadline = times.started + times.limit;
        let client = client(env, &bootstrap, deadline.saturating_since(env.now()))?;
        self.wait_until_serving(&client, &data_dir.state.cluster_id, deadline).await?;
        let brokers_ready = env.now();
        let note = |text| tell(Event::Note(text));
        let mut warnings = BTreeSet::new();
        for node in &self.nodes {
            warnings.extend(broker::start_warnings(env, &node.dir.log(), deadline).await);
        }
        warnings.iter().flat_map(|warning| self.place_warning(warning)).for_each(note);
        let topics = topics::reconcile(&client, &self.resources.topics, &data_dir.state.topics, note).await?;
        data_dir.remember_topics(topics)?;
        // To the hundredth: the rest is noise.
        let millis =
            |from: Instant, to: Instant| (to.saturating_since(from).as_secs_f64() * 1e5).round() / 1e2;
        let listener = |name: &String| ReadyListener { name: name.clone(), bootstrap: self.bootstrap(name) };
        let topic = |(name, topic): (&String, &Topic)| ReadyTopic {
            name: name.clone(),
            partitions: topic.wanted.partition_count,
        };
        Ok(Ready {
            cluster: self.spec.cluster_name.clone(),
            cluster_id: data_dir.state.cluster_id.clone(),
            bootstrap,
            listeners: self.spec.listeners.iter().map(listener).collect(),
            nodes,
            topics: self.resources.topics.iter().map(topic).collect(),
            data_dir: data_dir.path().to_owned(),
            broker_ready_ms: millis(times.started, brokers_ready),
            ready_ms: millis(times.called, env.now()),
        })
    }

    /// The brokers answer Metadata with all of them in it, which they do once they are registered.
    async fn wait_until_serving(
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
                    let message = format!("a broker of cluster {found} answers instead of {cluster_id}");
                    return Err(UpError::other(message, "ss -ltnp"));
                }
                (_, None) => return Ok(()),
                (_, Some(node)) if env.now() >= deadline => {
                    return Err(UpError::Timeout(format!("broker {} did not join its cluster", node.id)));
                }
                _ => env.sleep(LOOK_INTERVAL_MIN).await,
            }
        }
    }
}

/// Formats a node's volume, with the first voters if it is one of them; one that is formatted already is checked to be this
/// cluster's and this node's.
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
        let next = format!("ottla storage info --config {}", node.properties.display());
        UpError::other(format!("cannot format the volume of node {}: {reason}", node.id), next)
    };
    let output = output.map_err(|error| failed(&error.to_string()))?;
    if !output.status.success() {
        let text = String::from_utf8_lossy(&output.stderr);
        let line = text.lines().last().unwrap_or_default().trim_start_matches("ottla: ");
        return Err(failed(line.split("; try: ").next().unwrap_or_default()));
    }
    data_dir.remember_formatted(node.id)
}

/// What this machine says about the node; an error is one line.
fn facts(id: NodeId, dir: &NodeDir, ports: &Ports, controllers: &[Address]) -> Result<LocalFacts, String> {
    let volume = dir.volume();
    let log_dir = volume.to_str().ok_or_else(|| format!("{} is not UTF-8", volume.display()))?;
    let at = |name: &String| {
        let address = ports.address(name);
        (name.clone(), ListenerFacts { bind: address.clone(), advertised: address })
    };
    Ok(LocalFacts {
        certificates: None,
        node_id: id,
        log_dirs: vec![log_dir.to_owned()],
        listeners: ports.listeners.keys().map(at).collect(),
        controllers: controllers.to_vec(),
        // All nodes are on one machine, and fail together.
        rack: None,
        http: Some(Address::new(HOST, ports.http)),
    })
}

/// The key of `server.properties` that a broker's last words, `... line N: message`, are about, and the message.
fn refused_key<'a>(words: &'a str, properties: &'a str) -> Option<(&'a str, &'a str)> {
    let (_, rest) = words.split_once("line ")?;
    let (number, message) = rest.split_once(": ")?;
    let index = number.parse::<usize>().ok()?.checked_sub(1)?;
    let (key, _) = properties.lines().nth(index)?.split_once('=')?;
    Some((key, message))
}

/// A client that looks often, since a broker starts within milliseconds.
fn client(env: &Machine, bootstrap: &str, limit: Duration) -> Result<Client<Machine>, UpError> {
    let mut config = ClientConfig {
        bootstrap: bootstrap.split(',').map(str::to_owned).collect(),
        deadline: limit,
        retry_backoff_min: LOOK_INTERVAL_MIN,
        retry_backoff_max: LOOK_INTERVAL_MAX,
        ..Default::default()
    };
    config.connection.client_id = "ottla-up".to_owned();
    Ok(Client::new(env.clone(), config)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_brokers_last_words_lead_to_the_key() {
        let properties = "# comment\nnode.id=1\nnum.partitons=3\n";
        let words = "ottla-broker: /x/server.properties: line 3: no such key; did you mean num.partitions?";
        let expected = ("num.partitons", "no such key; did you mean num.partitions?");
        assert_eq!(refused_key(words, properties), Some(expected));
        for other in ["ottla-broker: no room", "line 1: a", "line 9: a", "line x: a", "line 0: a", ""] {
            assert_eq!(refused_key(other, properties), None, "{other}");
        }
    }
}
