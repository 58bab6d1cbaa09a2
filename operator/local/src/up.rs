//! `up`: starts the clusters and links of a manifest, and supervises them until a signal.

use std::path::PathBuf;
use std::time::Duration;

use env::{Env, machine::Machine};
use futures::FutureExt;
use futures::channel::oneshot;
use futures::future::{BoxFuture, Fuse, Shared, join_all, select_all};
use serde::Serialize;

use crate::binaries::{self, BROKER, Binaries, MIRROR, Program, REGISTRY};
use crate::child::{self, ChildProcess};
use crate::cluster::{LocalCluster, Node, Times};
use crate::connect::{self, ConnectRuntime, ReadyConnect};
use crate::console::{Console, ReadyConsole};
use crate::data_dir::DataDir;
use crate::groups::ReadyGroup;
use crate::links::{self, Link, ReadyLink};
use crate::ports::Ports;
use crate::registry::{self, ReadyRegistry};
use crate::resources::{Declared, Input, Registries};
use crate::schemas::ReadySchema;
use crate::signals::Signals;
use crate::users::ReadyUser;
use crate::worker::Worker;
use crate::{UpError, last_point, layout, restore, service_accounts, topic_policies};

/// The delay before a process that exited by itself is restarted.
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// What to bring up, and how.
#[derive(Clone, Debug)]
pub struct UpOptions {
    /// The resources: `KafkaCluster`s with their `KafkaTopic`s, `KafkaUser`s, `KafkaSchema`s and `KafkaMirrorLink`s.
    pub input: Input,
    /// Which clusters get a schema registry.
    pub registries: Registries,
    /// Where the data is kept; `.ottla/<cluster>` in the current directory when `None`.
    pub data_dir: Option<PathBuf>,
    /// Restores the cluster from a bucket, as `spec.restore` does.
    pub restore: Option<restore::RestoreOptions>,
    /// Use any free ports instead of those derived from the manifest.
    pub free_ports: bool,
    /// Where clients connect.
    pub network: crate::Network,
    /// How long it may take until everything is ready.
    pub ready_timeout: Duration,
    /// Also emit the logs of the brokers and workers.
    pub verbose: bool,
    /// The programs that the running program can act as.
    pub built_in: Vec<&'static str>,
    /// Whether the running program has the command `console`.
    pub has_console: bool,
    /// Whether the console shows clusters without a login beyond loopback too.
    pub console_allows_anonymous: bool,
    /// Whether it allows changes beyond loopback too.
    pub console_allows_writes: bool,
    /// What the workers of `KafkaConnect`s run with.
    pub connect: ConnectRuntime,
}

/// Progress to show to the user.
#[derive(Clone, Debug)]
pub enum Event {
    /// A one-line note.
    Note(String),
    /// Lines of the brokers' logs.
    Log(String),
    /// Everything matches the manifest and is ready.
    Ready(Box<Ready>),
    /// A signal arrived, and the brokers are stopping.
    Stopping,
}

/// A ready cluster; the first one if there are several. Its JSON is a stable interface for scripts.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Ready {
    /// The cluster's name.
    pub cluster: String,
    /// The cluster's id.
    pub cluster_id: String,
    /// The bootstrap servers: `host:port` of each broker, separated by commas.
    pub bootstrap: String,
    /// All listeners of the file.
    pub listeners: Vec<ReadyListener>,
    /// The schema registry, if it is enabled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schema_registry: Option<ReadyRegistry>,
    /// The brokers.
    pub nodes: Vec<ReadyNode>,
    /// The topics of the file.
    pub topics: Vec<ReadyTopic>,
    /// The users of the file.
    pub users: Vec<ReadyUser>,
    /// The groups of the file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<ReadyGroup>,
    /// The schemas of the file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub schemas: Vec<ReadySchema>,
    /// Client properties with every right; only of a cluster with security settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub admin_properties: Option<PathBuf>,
    /// The recovery point, if the cluster was created by a restore.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restored_from: Option<String>,
    /// The data directory.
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
    /// The Kafka Connect workers of the file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub connects: Vec<ReadyConnect>,
    /// The web console of all clusters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub console: Option<ReadyConsole>,
}

/// A listener.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReadyListener {
    /// Its name in the file.
    pub name: String,
    /// `host:port` of each broker, separated by commas.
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
    /// Its process id.
    pub pid: u32,
    /// Its log file.
    pub log: PathBuf,
    /// The URL of its metrics.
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

/// Starts the clusters and links of a manifest, runs them until SIGINT, SIGTERM, SIGHUP or `stop`, then stops them.
/// Another signal, at least a second later, kills the processes that have not stopped yet. `emit` receives the progress.
///
/// Once everything is ready, a worker or schema registry that exits is restarted, as on Kubernetes. So is a broker,
/// unless it is the only one.
///
/// # Errors
/// [`UpError`]. No child process is left running.
pub async fn up(
    env: Machine,
    options: UpOptions,
    mut stop: BoxFuture<'_, ()>,
    emit: &(dyn Fn(Event) + Send + Sync),
) -> Result<(), UpError> {
    let called = env.now();
    let mut signals =
        Signals::catch().map_err(|error| UpError::other(format!("cannot catch signals: {error}"), ""))?;
    let (clusters, mut data_dirs, links) = tokio::select! {
        biased;
        () = signals.next() => return Ok(()),
        prepared = prepare(&env, &options, emit) => prepared?,
    };

    let nodes: Vec<(&LocalCluster, &Node)> =
        clusters.iter().flat_map(|cluster| cluster.nodes.iter().map(move |node| (cluster, node))).collect();
    let label = |cluster: &LocalCluster, node: &Node| match clusters.len() {
        1 => format!("node {}", node.id),
        _ => format!("{}: node {}", cluster.name(), node.id),
    };
    let mut brokers: Vec<ChildProcess> =
        nodes.iter().map(|(cluster, node)| cluster.start(node)).collect::<Result<_, _>>()?;
    let ready_nodes = nodes.iter().zip(&brokers).map(|((_, node), broker)| node.ready(broker)).collect();
    let times = Times { called, started: env.now(), limit: options.ready_timeout };
    let supervise = async {
        let mut reconciling =
            std::pin::pin!(reconcile(&env, &clusters, &mut data_dirs, &links, times, ready_nodes, emit));
        let mut is_ready = false;
        let mut workers = Vec::<Worker>::new();
        // Brokers and workers are supervised while the links create their copies.
        let mut copying = std::pin::pin!(Fuse::terminated());
        let mut serving = Box::pin(Fuse::terminated());
        let note = |text| emit(Event::Note(text));
        let mut renewing = std::pin::pin!(service_accounts::renew(&env, &clusters, note));
        let mut connect_workers = Vec::new();
        let (connects_sender, connects) = oneshot::channel();
        let connects = connects.shared();
        let mut connecting =
            Box::pin(connect::run(&env, &clusters, &options, &mut connect_workers, connects_sender, &note));
        let outcome = loop {
            tokio::select! {
                biased;
                () = signals.next() => break Ok(()),
                () = &mut stop => break Ok(()),
                (index, exit) = first_exit(brokers.iter_mut().collect()) => {
                    let (cluster, node) = nodes[index];
                    if !is_ready || nodes.len() == 1 {
                        break Err(cluster.locate_config_error(node, exit));
                    }
                    emit(Event::Note(format!("{}: {exit}; restarting it", label(cluster, node))));
                    env.sleep(RESTART_DELAY).await;
                    match cluster.start(node) {
                        Ok(broker) => brokers[index] = broker,
                        Err(error) => break Err(error),
                    }
                }
                (index, exit) = first_exit(workers.iter_mut().map(|worker| &mut worker.process).collect()) => {
                    emit(Event::Note(format!("{}; restarting it", workers[index].exited(&exit))));
                    env.sleep(RESTART_DELAY).await;
                    if let Err(error) = workers[index].restart() {
                        break Err(error);
                    }
                }
                reconciled = &mut reconciling, if !is_ready => match reconciled {
                    Ok((mut ready, started, times)) => {
                        (is_ready, workers) = (true, started);
                        match options.has_console.then(|| Console::prepare(&clusters, &links, &options)) {
                            Some(Ok(console)) => {
                                ready.console = Some(console.ready.clone());
                                serving.set(console.run(&env, note).fuse());
                            }
                            Some(Err(error)) => note(format!("there is no console: {error}")),
                            None => {}
                        }
                        copying.set(completed(&env, ready, connects.clone(), times).fuse());
                    }
                    Err(error) => break Err(error),
                },
                Err(error) = &mut connecting, if is_ready => break Err(error),
                ready = &mut copying => {
                    crate::diagnostics::record_ready(&ready, emit);
                    emit(Event::Ready(Box::new(ready)));
                }
                never = &mut serving => match never {},
                never = &mut renewing, if is_ready => match never {},
            }
        };
        drop((serving, connecting));
        if outcome.is_ok() {
            emit(Event::Stopping);
        }
        let force = signals.next_distinct(&env).shared();
        let is_clean = outcome.is_ok();
        let stop_all = |kind: &'static str, processes: Vec<ChildProcess>| {
            let count = processes.len();
            let stops = join_all(processes.into_iter().map(|process| process.stop(&env, force.clone())));
            async move {
                let killed = stops.await.into_iter().filter(|stopped_cleanly| !stopped_cleanly).count();
                if killed > 0 && is_clean {
                    emit(Event::Note(format!("{killed} of {count} {kind} did not stop and were killed")));
                }
            }
        };

        // The workers stop first, because they store their progress in the target.
        stop_all("Connect workers", connect_workers).await;
        stop_all("workers", workers.into_iter().map(|worker| worker.process).collect()).await;

        if is_ready && is_clean {
            let notes =
                join_all(clusters.iter().map(|cluster| last_point::write(&env, cluster, force.clone())))
                    .await;
            for (cluster, text) in clusters.iter().zip(notes) {
                let Some(text) = text else { continue };
                with_cluster_prefix(cluster.name().to_owned(), clusters.len(), emit)(Event::Note(text));
            }
        }

        stop_all("brokers", brokers).await;
        outcome
    };
    if !options.verbose {
        return supervise.await;
    }

    let follow = |(label, log): (String, PathBuf)| {
        let env = &env;
        async move {
            child::follow(env, &log, |lines| {
                let lines = lines.lines().map(|line| format!("{label}: {line}\n"));
                emit(Event::Log(lines.collect()));
            })
            .await
        }
    };

    let logs = nodes.iter().map(|(cluster, node)| (label(cluster, node), node.dir.log()));
    let logs = logs.chain(clusters.iter().filter_map(registry::log));
    let logs = logs.chain(connect::all(&clusters).map(|connect| (connect.label(), connect.log())));
    let logs: Vec<_> = logs.chain(links.iter().flat_map(|link| link.logs(&clusters))).collect();
    tokio::select! {
        biased;
        outcome = supervise => outcome,
        _ = join_all(logs.into_iter().map(follow)) => unreachable!("logs are followed forever"),
    }
}

/// Reads the file, and prepares each of its clusters.
async fn prepare(
    env: &Machine,
    options: &UpOptions,
    emit: &(dyn Fn(Event) + Send + Sync),
) -> Result<(Vec<LocalCluster>, Vec<DataDir>, Vec<Link>), UpError> {
    let Declared { clusters: mut declared, mut links, skipped, objects } =
        Declared::read(&options.input, options.registries).map_err(UpError::File)?;
    skipped.iter().for_each(|skipped| emit(Event::Note(skipped.to_string())));
    let names: Vec<&str> =
        declared.iter().map(|resources| resources.cluster.metadata.name.as_str()).collect();
    let paths = layout::data_dirs(options.data_dir.as_deref(), &names)?;
    restore::resolve_all(&mut declared, &paths, options.restore.as_ref())?;
    restore::hold_workers(&mut declared, &mut links, |text| emit(Event::Note(text)));
    options.connect.check(&declared)?;
    for resources in &declared {
        topic_policies::declared(resources)?;
    }

    let find = |name| Program::find(name, &options.built_in, &|text| emit(Event::Note(text)));
    let has_registry = declared.iter().any(|resources| resources.cluster.spec.enabled_registry().is_some());
    let binaries = Binaries {
        cli: binaries::own_path()?,
        broker: find(BROKER)?,
        mirror: links.iter().any(Link::has_workers).then(|| find(MIRROR)).transpose()?,
        registry: has_registry.then(|| find(REGISTRY)).transpose()?,
    };

    // Checked first, so that a port conflict leaves no directory behind. Clusters with existing data are skipped, because
    // a broker of an earlier run may still hold their ports.
    let mut held = Vec::new();
    for (resources, _) in declared.iter().zip(&paths).filter(|(_, path)| !DataDir::is_known(path)) {
        Ports::take(resources, options.free_ports, &mut held)?;
        registry::take_port(resources, options.free_ports, &mut held)?;
    }

    held.clear();
    let mut clusters = Vec::new();
    let mut data_dirs = Vec::new();
    for (resources, path) in declared.into_iter().zip(&paths) {
        let emit = with_cluster_prefix(resources.cluster.metadata.name.clone(), paths.len(), emit);
        let (cluster, data_dir) =
            LocalCluster::prepare(env, options, binaries.clone(), resources, path, &mut held, &emit).await?;
        crate::diagnostics::record_start(&cluster.path, &objects, &emit);
        clusters.push(cluster);
        data_dirs.push(data_dir);
    }
    Ok((clusters, data_dirs, links))
}

/// Reconciles each cluster with the manifest and starts its registry, then starts the links. `nodes` are those of all
/// clusters in order. Restores come first, and the returned limit is longer by their time and that of the
/// reconciliations.
async fn reconcile(
    env: &Machine,
    clusters: &[LocalCluster],
    data_dirs: &mut [DataDir],
    links: &[Link],
    mut times: Times,
    mut nodes: Vec<ReadyNode>,
    emit: &(dyn Fn(Event) + Send + Sync),
) -> Result<(Ready, Vec<Worker>, Times), UpError> {
    for (cluster, data_dir) in clusters.iter().zip(&mut *data_dirs) {
        let emit = with_cluster_prefix(cluster.name().to_owned(), clusters.len(), emit);
        restore::wait(env, cluster, data_dir, times.limit, |text| emit(Event::Note(text))).await?;
        topic_policies::reconcile(env, cluster, data_dir, times.limit, |text| emit(Event::Note(text)))
            .await?;
    }
    times.limit += env.now().saturating_since(times.started);

    // No topic, user or group changes unless the changes of all clusters are possible.
    let began = env.now();
    let mut checks = Vec::new();
    for (cluster, data_dir) in clusters.iter().zip(&mut *data_dirs) {
        let emit = with_cluster_prefix(cluster.name().to_owned(), clusters.len(), emit);
        checks.push(cluster.check(env, data_dir, times, links, &|text| emit(Event::Note(text))).await?);
    }
    for ((cluster, data_dir), checked) in clusters.iter().zip(&mut *data_dirs).zip(&mut checks) {
        let emit = with_cluster_prefix(cluster.name().to_owned(), clusters.len(), emit);
        cluster.restore_topics(checked, data_dir, times, links, &|text| emit(Event::Note(text))).await?;
    }
    times.limit += env.now().saturating_since(began);

    let mut all = Vec::new();
    let mut workers = Vec::new();

    // A source gets its schemas before its links start, and a target after they have failed over.
    #[cfg(feature = "schemas")]
    let is_target =
        |cluster: &LocalCluster| links.iter().any(|link| link.with_target(cluster.name()).is_some());
    for ((cluster, data_dir), checked) in clusters.iter().zip(data_dirs).zip(checks) {
        let emit = with_cluster_prefix(cluster.name().to_owned(), clusters.len(), emit);
        let nodes = nodes.drain(..cluster.nodes.len()).collect();
        let began = env.now();
        let mut ready =
            cluster.apply(checked, data_dir, times, nodes, &|text| emit(Event::Note(text))).await?;
        // Each changed topic and user takes its own requests, so thousands would leave no time for the later steps.
        times.limit += env.now().saturating_since(began);

        // The credentials of a link are not for clients.
        let of_links = || links.iter().flat_map(|link| &link.users);
        ready.users.retain(|user| !of_links().any(|for_link| for_link.metadata.name == user.name));
        if let Some((registry, worker)) = registry::start(env, cluster, times.started + times.limit).await? {
            ready.schema_registry = Some(registry);
            workers.push(worker);
        }

        #[cfg(feature = "schemas")]
        if !is_target(cluster) {
            ready.schemas = crate::schemas::register(cluster, links, |text| emit(Event::Note(text))).await?;
        }
        all.push(ready);
    }

    let note = |text| emit(Event::Note(text));
    let (started, of_links) = links::start(env, links, clusters, times.started + times.limit, note).await?;
    workers.extend(of_links);
    #[cfg(feature = "schemas")]
    for (cluster, ready) in clusters.iter().zip(&mut all).filter(|(cluster, _)| is_target(cluster)) {
        let emit = with_cluster_prefix(cluster.name().to_owned(), clusters.len(), emit);
        ready.schemas = crate::schemas::register(cluster, links, |text| emit(Event::Note(text))).await?;
    }

    let ready = Ready { links: started, ..all[0].clone() };
    Ok((if all.len() > 1 { Ready { clusters: all, ..ready } } else { ready }, workers, times))
}

/// Waits until the links have their copies and the connectors run, or report why not. Running out of time is not an error.
async fn completed(
    env: &Machine,
    mut ready: Ready,
    connects: Shared<oneshot::Receiver<Vec<ReadyConnect>>>,
    times: Times,
) -> Ready {
    links::wait_for_copies(env, &mut ready.links, times.started + times.limit).await;
    ready.connects = connects.await.unwrap_or_default();
    Ready { ready_ms: millis(times.called, env.now()), ..ready }
}

/// The time between two instants in milliseconds, rounded to two decimals.
pub(crate) fn millis(from: model::Instant, to: model::Instant) -> f64 {
    (to.saturating_since(from).as_secs_f64() * 1e5).round() / 1e2
}

/// Prefixes notes with the cluster's name if there are several clusters.
fn with_cluster_prefix(
    cluster: String,
    cluster_count: usize,
    emit: &(dyn Fn(Event) + Send + Sync),
) -> impl Fn(Event) + Send + Sync {
    move |event| match event {
        Event::Note(text) if cluster_count > 1 => emit(Event::Note(format!("{cluster}: {text}"))),
        event => emit(event),
    }
}

/// Waits for the first process that exits by itself. Never completes if there is none.
async fn first_exit(processes: Vec<&mut ChildProcess>) -> (usize, UpError) {
    let exits: Vec<_> = processes.into_iter().map(|process| Box::pin(process.wait_for_exit())).collect();
    if exits.is_empty() {
        return std::future::pending().await;
    }
    let (exit, index, _) = select_all(exits).await;
    (index, exit)
}
