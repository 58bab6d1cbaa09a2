//! `up`: from a file to running clusters and links, and on until a signal.

use std::path::PathBuf;
use std::time::Duration;

use env::{Env, machine::Machine};
use futures::FutureExt;
use futures::future::{join_all, select_all};
use serde::Serialize;

use crate::child::{self, Broker};
use crate::cluster::{Cluster, Node, Times};
use crate::data_dir::DataDir;
use crate::links::{self, Link, ReadyLink, Worker};
use crate::ports::Ports;
use crate::resources::{Declared, Input};
use crate::signals::Signals;
use crate::users::ReadyUser;
use crate::{UpError, layout};

/// How long a process that has ended by itself rests before it is started again.
const RESTART_PAUSE: Duration = Duration::from_secs(1);

/// What to bring up, and how.
#[derive(Clone, Debug)]
pub struct UpOptions {
    /// The resources: `KafkaCluster`s with their `KafkaTopic`s, `KafkaUser`s and `KafkaMirrorLink`s.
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
    Ready(Box<Ready>),
    /// A signal came; the brokers stop.
    Stopping,
}

/// A cluster that serves; of several, the first. Its JSON is a promise to scripts.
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
    /// The users of the file.
    pub users: Vec<ReadyUser>,
    /// Client properties with every right; only of a cluster with security settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub admin_properties: Option<PathBuf>,
    /// Where the data is.
    pub data_dir: PathBuf,
    /// Milliseconds from the start of the brokers' processes until they have all joined the cluster.
    pub broker_ready_ms: f64,
    /// Milliseconds from the call of [`up`] until everything was ready.
    pub ready_ms: f64,
    /// All clusters, if the file has several.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub clusters: Vec<Ready>,
    /// The mirror links of the file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<ReadyLink>,
}

/// A listener.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReadyListener {
    /// Its name in the file.
    pub name: String,
    /// `host:port` of each broker, with commas between.
    pub bootstrap: String,
    /// The clients' `security.protocol`, unless it is `PLAINTEXT`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub security_protocol: Option<&'static str>,
    /// The clients' `sasl.mechanism`, if they use SASL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sasl_mechanism: Option<&'static str>,
    /// The CA certificates that clients must trust, in PEM format.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca_file: Option<PathBuf>,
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

/// Brings a file's clusters and links up and keeps them up until SIGINT, SIGTERM or SIGHUP; then stops them and returns.
/// A further signal, a second or more later, kills what has not stopped yet. `tell` hears what happens meanwhile.
///
/// Once all is ready, a worker, or a broker of several, that ends by itself is started again, as a Kubernetes would.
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
    let (clusters, mut data_dirs, links) = tokio::select! {
        biased;
        () = signals.next() => return Ok(()),
        prepared = prepare(&env, &options, tell) => prepared?,
    };
    let nodes: Vec<(&Cluster, &Node)> =
        clusters.iter().flat_map(|cluster| cluster.nodes.iter().map(move |node| (cluster, node))).collect();
    let label = |cluster: &Cluster, node: &Node| match clusters.len() {
        1 => format!("node {}", node.id),
        _ => format!("{}: node {}", cluster.name(), node.id),
    };
    let mut brokers: Vec<Broker> =
        nodes.iter().map(|(cluster, node)| cluster.start(node)).collect::<Result<_, _>>()?;
    let ready_nodes = nodes.iter().zip(&brokers).map(|((_, node), broker)| node.ready(broker)).collect();
    let times = Times { called, started: env.now(), limit: options.ready_limit };
    let whole_life = async {
        let mut serving =
            std::pin::pin!(serve(&env, &clusters, &mut data_dirs, &links, times, ready_nodes, tell));
        let (mut is_ready, mut workers) = (false, Vec::<Worker>::new());
        let outcome = loop {
            tokio::select! {
                biased;
                () = signals.next() => break Ok(()),
                (index, ended) = first_ended(brokers.iter_mut().collect()) => {
                    let (cluster, node) = nodes[index];
                    if !is_ready || nodes.len() == 1 {
                        break Err(cluster.blame(node, ended));
                    }
                    tell(Event::Note(format!("{}: {ended}; it is started again", label(cluster, node))));
                    env.sleep(RESTART_PAUSE).await;
                    match cluster.start(node) {
                        Ok(broker) => brokers[index] = broker,
                        Err(error) => break Err(error),
                    }
                }
                (index, ended) = first_ended(workers.iter_mut().map(|worker| &mut worker.process).collect()) => {
                    tell(Event::Note(format!("{}; restarting it", workers[index].exited(&ended))));
                    env.sleep(RESTART_PAUSE).await;
                    if let Err(error) = workers[index].restart() {
                        break Err(error);
                    }
                }
                served = &mut serving, if !is_ready => match served {
                    Ok((ready, started)) => {
                        (is_ready, workers) = (true, started);
                        tell(Event::Ready(Box::new(ready)));
                    }
                    Err(error) => break Err(error),
                },
            }
        };
        if outcome.is_ok() {
            tell(Event::Stopping);
        }
        let hurry = signals.next_wish(&env).shared();
        // The workers go first, because they store their progress in the target.
        let workers = workers.into_iter().map(|worker| worker.process).collect();
        for (kind, processes) in [("workers", workers), ("brokers", brokers)] {
            let count = processes.len();
            let stops = processes.into_iter().map(|process| process.stop(&env, hurry.clone()));
            let killed = join_all(stops).await.into_iter().filter(|by_itself| !by_itself).count();
            if killed > 0 && outcome.is_ok() {
                tell(Event::Note(format!("{killed} of {count} {kind} did not stop and were killed")));
            }
        }
        outcome
    };
    if !options.verbose {
        return whole_life.await;
    }
    let follow = |(label, log): (String, PathBuf)| {
        let env = &env;
        async move {
            child::follow(env, &log, |lines| {
                let lines = lines.lines().map(|line| format!("{label}: {line}\n"));
                tell(Event::Log(lines.collect()));
            })
            .await
        }
    };
    let logs = nodes.iter().map(|(cluster, node)| (label(cluster, node), node.dir.log()));
    let logs: Vec<_> = logs.chain(links.iter().flat_map(|link| link.logs(&clusters))).collect();
    tokio::select! {
        biased;
        outcome = whole_life => outcome,
        _ = join_all(logs.into_iter().map(follow)) => unreachable!("logs are followed for ever"),
    }
}

/// Reads the file, and prepares each of its clusters.
async fn prepare(
    env: &Machine,
    options: &UpOptions,
    tell: &(dyn Fn(Event) + Send + Sync),
) -> Result<(Vec<Cluster>, Vec<DataDir>, Vec<Link>), UpError> {
    let Declared { clusters: declared, links, skipped } = Declared::read(&options.input)?;
    skipped.iter().for_each(|skipped| tell(Event::Note(skipped.to_string())));
    let names: Vec<&str> =
        declared.iter().map(|resources| resources.cluster.metadata.name.as_str()).collect();
    let paths = layout::data_dirs(options.data_dir.as_deref(), &names)?;
    if links.iter().any(Link::has_workers) {
        crate::binaries::find_mirror()?;
    }
    // A refusal leaves no directory behind. The ports of a known cluster may still be held by an earlier broker.
    let mut held = Vec::new();
    for (resources, _) in declared.iter().zip(&paths).filter(|(_, path)| !DataDir::is_known(path)) {
        Ports::take(resources, options.free_ports, &mut held)?;
    }
    held.clear();
    let (mut clusters, mut data_dirs) = (Vec::new(), Vec::new());
    for (resources, path) in declared.into_iter().zip(&paths) {
        let tell = about(resources.cluster.metadata.name.clone(), paths.len(), tell);
        let (cluster, data_dir) = Cluster::prepare(env, options, resources, path, &mut held, &tell).await?;
        clusters.push(cluster);
        data_dirs.push(data_dir);
    }
    Ok((clusters, data_dirs, links))
}

/// Waits until each cluster is as the file says, then starts the links. `nodes` are those of all clusters in order.
async fn serve(
    env: &Machine,
    clusters: &[Cluster],
    data_dirs: &mut [DataDir],
    links: &[Link],
    times: Times,
    mut nodes: Vec<ReadyNode>,
    tell: &(dyn Fn(Event) + Send + Sync),
) -> Result<(Ready, Vec<Worker>), UpError> {
    let mut all = Vec::new();
    for (cluster, data_dir) in clusters.iter().zip(data_dirs) {
        let tell = about(cluster.name().to_owned(), clusters.len(), tell);
        let nodes = nodes.drain(..cluster.nodes.len()).collect();
        let mut ready = cluster.serve(env, data_dir, times, nodes, &tell).await?;
        // The credentials of a link are not for clients.
        let of_links = || links.iter().flat_map(|link| &link.users);
        ready.users.retain(|user| !of_links().any(|of_link| of_link.metadata.name == user.name));
        all.push(ready);
    }
    let note = |text| tell(Event::Note(text));
    let (links, workers) = links::start(env, links, clusters, times.started + times.limit, note).await?;
    let ready = Ready { links, ready_ms: millis(times.called, env.now()), ..all[0].clone() };
    Ok((if all.len() > 1 { Ready { clusters: all, ..ready } } else { ready }, workers))
}

/// Milliseconds to the hundredth: the rest is noise.
pub(crate) fn millis(from: model::Instant, to: model::Instant) -> f64 {
    (to.saturating_since(from).as_secs_f64() * 1e5).round() / 1e2
}

/// Starts the notes about one of several clusters with its name.
fn about(
    cluster: String,
    cluster_count: usize,
    tell: &(dyn Fn(Event) + Send + Sync),
) -> impl Fn(Event) + Send + Sync {
    move |event| match event {
        Event::Note(text) if cluster_count > 1 => tell(Event::Note(format!("{cluster}: {text}"))),
        event => tell(event),
    }
}

/// The first process that ends by itself, and why. Never completes if there is none.
async fn first_ended(processes: Vec<&mut Broker>) -> (usize, UpError) {
    let ends: Vec<_> = processes.into_iter().map(|process| Box::pin(process.ended())).collect();
    if ends.is_empty() {
        return std::future::pending().await;
    }
    let (ended, index, _) = select_all(ends).await;
    (index, ended)
}
