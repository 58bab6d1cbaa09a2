//! The process that owns an instance. It boots the instance, handles requests, and provisions volumes and load-balancer
//! addresses. It removes everything on SIGTERM, or when the process that created the instance dies.
//!
//! One thread acts; the others only send it events. It relists the objects after every change of a PVC or Service and
//! every few seconds, so a missed event does no harm.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener, UnixStream};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::balancers::Balancers;
use super::cgroup::Cgroup;
use super::control_plane::{ControlPlane, check_running};
use super::instance::Instance;
use super::node::Node;
use super::{NodeAction, network, pki, policies, removal, volumes};
use crate::harness::process::{self, Process, ProcessId};
use crate::harness::wait;

const READY_LIMIT: Duration = Duration::from_secs(240);
const REQUEST_LIMIT: Duration = Duration::from_secs(300);
const LIST_LIMIT: Duration = Duration::from_secs(30);
/// How often to check that the owner is alive.
const TICK: Duration = Duration::from_millis(250);
/// How long to wait for `up` to write this process's id to the record.
const RECORD_LIMIT: Duration = Duration::from_secs(60);
/// How often to relist without a watch event; more often while load balancers depend on the nodes' health.
const LIST_INTERVAL: Duration = Duration::from_secs(5);
const LIST_INTERVAL_BALANCERS: Duration = Duration::from_secs(1);
/// The delay before a watch restarts.
const WATCH_PAUSE: Duration = Duration::from_secs(1);
/// The capacity of the event queue. Senders block when it is full.
const EVENTS_MAX: usize = 64;

/// A request to a supervisor.
#[derive(Debug, Serialize, Deserialize)]
pub enum Request {
    Node { node: String, act: NodeAction },
    Load { image: PathBuf },
    RestartApiServer,
}

#[derive(Debug, Serialize, Deserialize)]
struct Response {
    error: Option<String>,
}

/// An event for the main thread.
#[derive(Debug)]
enum Event {
    /// A request, and the stream for its response.
    Request(Request, UnixStream),
    /// A watched object changed.
    Changed,
}

/// Sends a request to the supervisor of an instance, and waits for the result.
pub fn send(instance: &Instance, request: &Request) -> Result<()> {
    let mut stream =
        UnixStream::connect_addr(&address(instance)?).context("cannot connect to the supervisor")?;
    stream.set_read_timeout(Some(REQUEST_LIMIT))?;
    writeln!(stream, "{}", serde_json::to_string(request)?)?;

    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line)?;
    let response: Response =
        serde_json::from_str(&line).context("the supervisor exited without a response")?;
    match response.error {
        Some(error) => bail!("{error}"),
        None => Ok(()),
    }
}

/// Whether a node is Ready and has no taints. A node that returns keeps its taints for a moment.
pub fn is_ready(node: &Value) -> bool {
    let conditions = node["status"]["conditions"].as_array().into_iter().flatten();
    let is_tainted = node["spec"]["taints"].as_array().is_some_and(|taints| !taints.is_empty());
    let is_ready_condition =
        |condition: &Value| condition["type"] == "Ready" && condition["status"] == "True";
    !is_tainted && conditions.into_iter().any(is_ready_condition)
}

/// Runs the supervisor of the instance `name` until the instance is removed.
pub fn run(name: &str) -> Result<()> {
    // Start a new session, so that signals from the terminal of `up` do not reach this process.
    rustix::process::setsid().context("cannot create a session")?;
    let terminated = Arc::new(AtomicBool::new(false));
    for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGINT] {
        signal_hook::flag::register(signal, Arc::clone(&terminated))?;
    }

    // `up` records our pid after it has started us. Removing the instance requires that pid.
    let instance = wait::until("the record of this process", RECORD_LIMIT, || {
        let instance = Instance::open(name)?;
        let is_ours = instance.record.supervisor == Some(ProcessId::from_pid(std::process::id())?);
        Ok(is_ours.then_some(instance))
    })?;

    let mut supervisor = Supervisor::new(instance.clone(), terminated);
    let supervised = supervisor.boot().and_then(|()| supervisor.serve());
    supervisor.print_logs_on_failure(&supervised);
    let removed = supervisor.shut_down();
    supervised.and(removed)
}

#[derive(Debug)]
struct Supervisor {
    instance: Instance,
    terminated: Arc<AtomicBool>,
    started: Instant,
    cgroup: Cgroup,
    processes: Vec<Process>,
    nodes: Vec<Node>,
    balancers: Balancers,
}

impl Supervisor {
    fn new(instance: Instance, terminated: Arc<AtomicBool>) -> Supervisor {
        let cgroup = Cgroup::named(instance.record.slot.cgroup());
        let nodes = (1..=instance.record.nodes).map(|number| Node::new(&instance, number, &cgroup)).collect();
        Supervisor {
            instance,
            terminated,
            started: Instant::now(),
            cgroup,
            processes: Vec::new(),
            nodes,
            balancers: Balancers::default(),
        }
    }

    /// Boots everything, up to Ready nodes. The nodes get their namespaces and containerd while the API server starts.
    fn boot(&mut self) -> Result<()> {
        let slot = self.instance.record.slot;
        std::fs::create_dir_all(self.instance.dir().join("log"))?;
        pki::create(&self.instance)?;
        network::create(slot, self.instance.record.nodes)?;
        if self.instance.record.network.is_dual_stack {
            network::isolate_ipv6(slot)?;
        }
        let cgroup = self.cgroup.child("control");
        cgroup.create()?;
        let instance = self.instance.clone();
        let plane = ControlPlane { instance: &instance, cgroup: &cgroup };
        self.processes.extend(plane.api()?);
        self.log("control plane started");

        in_parallel(&mut self.nodes, Node::prepare)?;
        self.log("nodes prepared");
        let should_run = self.should_run();
        let processes = &mut self.processes;
        plane.wait_api(&mut || {
            ensure!(should_run(), "the boot was cancelled");
            check_running(processes)
        })?;
        self.log("API server ready");
        if self.instance.record.is_bare {
            return Ok(());
        }
        self.processes.push(plane.controllers()?);
        if !self.nodes.is_empty() {
            for node in &mut self.nodes {
                node.join()?;
            }
            self.processes.extend(plane.for_nodes()?);
            self.instance.apply(&volumes::storage_class())?;
        }
        self.wait_ready()
    }

    /// Waits for Ready nodes, and for what every pod needs: a service account and DNS.
    fn wait_ready(&mut self) -> Result<()> {
        let should_run = self.should_run();
        let dns = std::net::SocketAddr::from((self.instance.record.slot.host(), 53));
        wait::until_slowly("Ready nodes, a service account and DNS", READY_LIMIT, || {
            ensure!(should_run(), "the boot was cancelled");
            check_running(&mut self.processes)?;
            let ended: Vec<String> = self.nodes.iter_mut().flat_map(Node::take_exits).collect();
            ensure!(ended.is_empty(), "{}", ended.join(", "));

            if !self.nodes.is_empty() && TcpStream::connect(dns).is_err() {
                return Ok(None);
            }

            let Ok(objects) = list(&self.instance, "serviceaccounts,nodes") else { return Ok(None) };
            let accounts = objects.iter().filter(|object| {
                object["kind"] == "ServiceAccount" && object["metadata"]["namespace"] == "default"
            });
            let ready = objects.iter().filter(|object| object["kind"] == "Node" && is_ready(object)).count();
            Ok((accounts.count() > 0 && ready == self.nodes.len()).then_some(()))
        })
    }

    /// Handles requests and reconciles volumes and addresses until the instance must stop.
    fn serve(&mut self) -> Result<()> {
        let (events, inbox) = sync_channel(EVENTS_MAX);
        listen(&self.instance, events.clone())?;
        // The owner may send a request as soon as this file exists.
        std::fs::write(self.instance.ready(), "")?;
        self.log("ready");

        if !self.nodes.is_empty() {
            let mut kinds = vec!["persistentvolumeclaims", "services"];
            if self.instance.record.network.enforces_policies {
                kinds.extend(["pods", "networkpolicies"]);
            }
            for kind in kinds {
                let command = self.watch_command(kind)?;
                watch(command, events.clone(), Arc::clone(&self.terminated));
            }
        }
        let should_run = self.should_run();
        let mut listed: Option<Instant> = None;
        while should_run() {
            let mut changed = self.next(&inbox);
            let interval = if self.balancers.are_in_use() { LIST_INTERVAL_BALANCERS } else { LIST_INTERVAL };
            changed |= listed.is_none_or(|listed| listed.elapsed() > interval);
            if changed && !self.nodes.is_empty() {
                self.reconcile();
                listed = Some(Instant::now());
            }
            self.log_exits();
        }
        Ok(())
    }

    /// Handles all pending events, waiting up to [`TICK`] for the first. Returns whether an object changed.
    fn next(&mut self, inbox: &Receiver<Event>) -> bool {
        let mut changed = false;
        let mut limit = TICK;
        loop {
            match inbox.recv_timeout(limit) {
                Ok(Event::Changed) => changed = true,
                Ok(Event::Request(request, mut stream)) => {
                    let error = self.handle(&request).err().map(|error| format!("{error:#}"));
                    if let Some(error) = &error {
                        self.log(format_args!("{request:?}: {error}"));
                    }
                    // The client may have disconnected.
                    let response = serde_json::to_string(&Response { error }).unwrap_or_default();
                    let _ = writeln!(stream, "{response}");
                }
                Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => return changed,
            }
            limit = Duration::ZERO;
        }
    }

    fn handle(&mut self, request: &Request) -> Result<()> {
        match request {
            Request::Node { node, act } => {
                let number = self.instance.record.node_number(node)?;
                let node = &mut self.nodes[usize::from(number) - 1];
                match act {
                    NodeAction::Stop => node.stop(),
                    NodeAction::Start => node.prepare().and_then(|()| node.join()),
                    NodeAction::Cut => node.set_connected(false),
                    NodeAction::Heal => node.set_connected(true),
                }
            }
            Request::Load { image } => in_parallel(&mut self.nodes, |node| node.load_image(image)),
            Request::RestartApiServer => self.restart_api_server(),
        }
    }

    fn restart_api_server(&mut self) -> Result<()> {
        let log = self.instance.log_of("kube-apiserver");
        let server = self.processes.iter_mut().find(|process| process.log() == log);
        let server = server.context("the API server is not running")?;
        server.kill()?;

        let plane = ControlPlane { instance: &self.instance, cgroup: &self.cgroup.child("control") };
        *server = plane.api_server()?;
        plane.wait_api(&mut || check_running(&mut self.processes))
    }

    fn reconcile(&mut self) {
        if self.instance.record.network.enforces_policies {
            let objects = list(&self.instance, "namespaces,pods,networkpolicies");
            if let Err(error) =
                objects.and_then(|objects| policies::enforce(&self.instance, &self.nodes, &objects))
            {
                self.log(format_args!("failed to enforce the NetworkPolicies: {error:#}"));
            }
        }

        let kinds = "persistentvolumeclaims,persistentvolumes,storageclasses,services";
        match list(&self.instance, kinds) {
            Ok(objects) => {
                volumes::reconcile(&self.instance, &self.nodes, &objects);
                self.balancers.reconcile(&self.instance, &self.nodes, &objects);
            }
            Err(error) => self.log(format_args!("{error:#}")),
        }
    }

    /// Whether the instance should keep running: there was no SIGTERM, and its owner is alive or has detached it.
    fn should_run(&self) -> impl Fn() -> bool + use<> {
        let terminated = Arc::clone(&self.terminated);
        let owner = self.instance.record.owner;
        let keep = self.instance.record.keep;
        let ready = self.instance.ready();
        move || !terminated.load(Ordering::Relaxed) && (owner.is_alive() || keep && ready.exists())
    }

    /// Logs the processes that have exited unexpectedly.
    fn log_exits(&mut self) {
        let mut ended: Vec<String> = self.nodes.iter_mut().flat_map(Node::take_exits).collect();
        self.processes.retain_mut(|process| match process.status() {
            Ok(Some(status)) => {
                ended.push(format!("{} exited ({status})", process.log().display()));
                false
            }
            _ => true,
        });
        for line in ended {
            self.log(line);
        }
    }

    /// After a failure, prints the tail of every log, because the files are about to be removed.
    fn print_logs_on_failure(&self, supervised: &Result<()>) {
        let Err(error) = supervised else { return };
        self.log(format_args!("failed: {error:#}"));
        for entry in std::fs::read_dir(self.instance.dir().join("log")).into_iter().flatten().flatten() {
            let text = std::fs::read_to_string(entry.path()).unwrap_or_default();
            println!("-- {}\n{}", entry.file_name().display(), process::tail(&text, 5));
        }
    }

    /// Kills everything, and removes what remains.
    fn shut_down(mut self) -> Result<()> {
        self.terminated.store(true, Ordering::Relaxed);
        self.cgroup.kill()?;
        self.nodes.clear();
        self.processes.clear();
        removal::remove(&self.instance)
    }

    fn watch_command(&self, kind: &str) -> Result<Command> {
        let kubectl = self.instance.kubectl_command();
        let mut command = self.cgroup.child("control").command(kubectl.get_program())?;
        command.args(kubectl.get_args());
        command.args(["get", kind, "--all-namespaces", "--watch", "--output=name"]);
        Ok(command)
    }

    fn log(&self, what: impl std::fmt::Display) {
        println!("{:7.2} {what}", self.started.elapsed().as_secs_f64());
    }
}

/// Runs `act` on all nodes in parallel.
fn in_parallel(nodes: &mut [Node], act: impl Fn(&mut Node) -> Result<()> + Sync) -> Result<()> {
    let act = &act;
    std::thread::scope(|scope| {
        let started: Vec<_> = nodes.iter_mut().map(|node| scope.spawn(move || act(node))).collect();
        let done =
            started.into_iter().map(|thread| thread.join().unwrap_or_else(|_| bail!("a thread panicked")));
        done.collect()
    })
}

/// All objects of these kinds in all namespaces.
fn list(instance: &Instance, kinds: &str) -> Result<Vec<Value>> {
    let arguments = ["get", kinds, "--all-namespaces", "--output=json"];
    let output = instance.kubectl(&arguments, Stdio::null(), LIST_LIMIT)?.success("kubectl get")?;
    let mut list: Value = serde_json::from_str(&output.stdout)?;
    match list["items"].take() {
        Value::Array(items) => Ok(items),
        other => bail!("not a list: {other}"),
    }
}

/// Spawns a thread that sends an event for every change, until the receiver is dropped.
fn watch(mut command: Command, events: SyncSender<Event>, terminated: Arc<AtomicBool>) {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    std::thread::spawn(move || {
        while !terminated.load(Ordering::Relaxed) {
            if let Ok(mut child) = command.spawn() {
                let lines = child.stdout.take().map(BufReader::new).into_iter().flat_map(BufRead::lines);
                for _ in lines.map_while(Result::ok) {
                    if events.send(Event::Changed).is_err() {
                        return;
                    }
                }
                let _ = child.wait();
            }
            // The API server closes watches from time to time.
            std::thread::sleep(WATCH_PAUSE);
        }
    });
}

/// Spawns a thread that accepts one request per connection, until the receiver is dropped.
fn listen(instance: &Instance, events: SyncSender<Event>) -> Result<()> {
    let listener = UnixListener::bind_addr(&address(instance)?)?;
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            // A late or malformed request gets no response.
            let event = read_request(&stream).map(|request| Event::Request(request, stream));
            if let Ok(event) = event
                && events.send(event).is_err()
            {
                return;
            }
        }
    });
    Ok(())
}

fn read_request(stream: &UnixStream) -> Result<Request> {
    stream.set_read_timeout(Some(Duration::from_secs(5)))?;
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line)?;
    Ok(serde_json::from_str(&line)?)
}

/// The abstract socket address for requests, which the kernel releases when this process exits.
fn address(instance: &Instance) -> Result<SocketAddr> {
    Ok(SocketAddr::from_abstract_name(format!("ottla-e2e-kubernetes-{}", instance.dir().display()))?)
}
