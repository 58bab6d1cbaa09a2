//! The stage `agent`: the sidecar of a broker pod, with real brokers. It checks which volumes the agent accepts and
//! refuses, and that agent and broker survive each other's restarts. A directory stands in for the pod: the projected
//! annotations, the volume, `/run/ottla` and the termination message.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::{Value, json};

use crate::harness::broker::certificates::Certificates;
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::host::usage;
use crate::harness::ottla::Ottla;
use crate::harness::process::{self, Process};
use crate::harness::tally::{Checks, Tally};
use crate::harness::{timing, wait};

const LIMIT: Duration = Duration::from_secs(120);
const CLUSTER: &str = "b3R0bGEtZTJlLWNsdXN0ZQ";
/// The id of the node's log directory.
const DIRECTORY: &str = "b3R0bGEtZTJlLWRpci0wMQ";
const OTHER_CLUSTER: &str = "b3R0bGEtZTJlLW90aGVyMQ";
const POD: &str = "demo-nodes-3";

/// How much memory the agent may use.
const RESIDENT_BYTES_MAX: u64 = 12 << 20;
/// How long the agent should take to exit after SIGTERM.
const STOP_TARGET: Duration = Duration::from_millis(1500);
/// How long `pre-stop` should delay a stop when the agent does not respond.
const PRE_STOP_TARGET: Duration = Duration::from_secs(1);

pub fn run(context: &Context) -> Result<Tally> {
    // All three go into one directory, as in the image.
    context.cli()?;
    context.broker()?;
    context.agent()?;

    let mut checks = Checks::new();
    lifecycle(context, &mut checks)?;
    checks.check("an interrupted format is completed", format_again(context));
    checks.check("a changed configuration is logged", changes(context));
    checks.check("a broker waits for its rack, and the volume remembers it", waits_for_rack(context));
    checks.check("a volume that is lost under a running pod is not formatted again", loses_volume(context));
    checks.check("pre-stop does not wait for an unresponsive or absent agent", pre_stop_alone(context));

    for refusal in REFUSALS {
        checks.check(format_args!("refused: {}", refusal.what), refuse(context, refusal));
    }
    Ok(checks.tally())
}

/// A pod's files and ports.
struct Pod {
    dir: PathBuf,
    listener: Port,
    controller: Port,
    replication: Port,
    http: Port,
    agent: Port,
}

impl Pod {
    /// Node 3 of a new cluster, with an empty volume.
    fn new(context: &Context) -> Result<Pod> {
        let pod = Pod {
            dir: context.scratch("pod")?,
            listener: Port::reserve()?,
            controller: Port::reserve()?,
            replication: Port::reserve()?,
            http: Port::reserve()?,
            agent: Port::reserve()?,
        };
        for dir in ["volume", "run"] {
            std::fs::create_dir(pod.dir.join(dir))?;
        }

        std::fs::write(pod.termination_log(), "")?;
        Certificates::issue()?.write(&pod.dir.join("certificates"))?;
        pod.annotate("node-spec", &json!({}))?;
        pod.annotate("placement", &json!({}))?;
        Ok(pod)
    }

    /// Writes an annotation with `changes` to its usual fields.
    fn annotate(&self, name: &str, changes: &Value) -> Result<()> {
        let listener = self.listener.number();
        let controller = self.controller.number();
        let mut value = match name {
            "node-spec" => json!({
                "version": 1,
                "clusterName": "demo",
                "roles": ["broker", "controller"],
                "listeners": ["external"],
                "interBrokerListener": "external",
                "brokerCount": 1,
            }),
            _ => json!({
                "version": 3,
                "clusterId": CLUSTER,
                "domain": "demo-pods.ns.svc",
                "controllerPort": controller,
                "replicationPort": self.replication.number(),
                "httpPort": self.http.number(),
                "listeners": {"external": {"port": listener, "nodePorts": {"3": listener}}},
                "controllers": [format!("{POD}.demo-pods.ns.svc:{controller}")],
                "initialControllers": [format!("3@{POD}.demo-pods.ns.svc:{controller}:{DIRECTORY}")],
            }),
        };
        let fields = value.as_object_mut().context("an object")?;
        fields.extend(changes.as_object().context("an object")?.clone());
        Ok(std::fs::write(self.dir.join(name), value.to_string())?)
    }

    fn data(&self) -> PathBuf {
        self.dir.join("volume/data")
    }

    fn properties(&self) -> PathBuf {
        self.dir.join("run/server.properties")
    }

    fn termination_log(&self) -> PathBuf {
        self.dir.join("termination-log")
    }

    /// `ottla-agent run` with this pod's environment.
    fn agent(&self, context: &Context) -> Result<Command> {
        let mut command = Command::new(context.agent()?);
        command
            .arg("run")
            .env("POD_NAME", POD)
            .env("HOST_IP", "127.0.0.1")
            .env("OTTLA_NODE_SPEC", self.dir.join("node-spec"))
            .env("OTTLA_PLACEMENT", self.dir.join("placement"))
            .env("OTTLA_RACK", self.dir.join("rack"))
            .env("OTTLA_DATA_DIR", self.data())
            .env("OTTLA_CERTIFICATES", self.dir.join("certificates"))
            .env("OTTLA_PROPERTIES", self.properties())
            .env("OTTLA_TERMINATION_LOG", self.termination_log())
            .env("OTTLA_AGENT_PORT", self.agent.number().to_string());
        Ok(command)
    }

    /// Starts the agent and waits for its startup probe, which gates the broker.
    fn start_agent(&self, context: &Context) -> Result<Process> {
        self.start_agent_until(context, 200)
    }

    /// Starts the agent and waits until its startup probe returns `expected`.
    fn start_agent_until(&self, context: &Context, expected: u16) -> Result<Process> {
        let log = context.scratch("agent")?.join("log");
        let mut agent = Process::spawn("ottla-agent", &mut self.agent(context)?, &log)?;
        wait::until("the agent", LIMIT, || {
            if let Some(status) = agent.status()? {
                bail!("the agent exited ({status}): {}", std::fs::read_to_string(&log)?);
            }
            Ok(self.request("GET /startupz").ok().filter(|(status, _)| *status == expected).map(drop))
        })?;
        Ok(agent)
    }

    /// Starts the broker as its container does, and waits until the pod is ready.
    fn start_broker(&self, context: &Context) -> Result<Process> {
        let log = context.scratch("broker")?.join("log");
        let broker = Process::spawn("broker", Command::new(context.broker()?).arg(self.properties()), &log)?;
        self.wait_ready(true).with_context(|| std::fs::read_to_string(&log).unwrap_or_default())?;
        Ok(broker)
    }

    fn wait_ready(&self, is_ready: bool) -> Result<()> {
        let expected = if is_ready { 200 } else { 503 };
        wait::until("the pod's readiness to change", LIMIT, || {
            Ok((self.request("GET /readyz")?.0 == expected).then_some(()))
        })
    }

    /// Sends an HTTP request to the agent, and returns the status and the body.
    fn request(&self, request: &str) -> Result<(u16, String)> {
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, self.agent.number()));
        let mut stream = TcpStream::connect(address)?;
        stream.set_read_timeout(Some(LIMIT))?;
        write!(stream, "{request} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n")?;
        let mut response = String::new();
        stream.read_to_string(&mut response)?;
        let (head, body) = response.split_once("\r\n\r\n").context("malformed HTTP response")?;
        Ok((head.split(' ').nth(1).context("no status")?.parse()?, body.to_owned()))
    }

    fn pre_stop(&self, context: &Context) -> Result<process::Output> {
        let mut command = Command::new(context.agent()?);
        command.arg("pre-stop").env("OTTLA_AGENT_PORT", self.agent.number().to_string());
        command.env("OTTLA_PROPERTIES", self.properties());
        process::run("pre-stop", &mut command, LIMIT)?.success("pre-stop")
    }

    /// Runs `ottla` as an external client, at the advertised address.
    fn ottla(&self, context: &Context, arguments: &[&str], input: &str) -> Result<String> {
        let address = format!("127.0.0.1:{}", self.listener.number());
        Ok(Ottla::new(context)?.args(arguments).bootstrap_variable(&address).input(input).run()?.stdout)
    }

    fn read_back(&self, context: &Context) -> Result<()> {
        let read = self.ottla(context, &["consume", "life", "--from-beginning", "--exit-at-end"], "")?;
        ensure!(read == "one\ntwo\n", "read back: {read:?}");
        Ok(())
    }
}

/// One pod from its first start to its termination. Each step depends on the previous ones.
fn lifecycle(context: &Context, checks: &mut Checks) -> Result<()> {
    let pod = Pod::new(context)?;
    let mut agent = pod.start_agent(context)?;
    let formatted = std::fs::read_to_string(pod.data().join("meta.properties"))?;
    let is_ours = formatted.contains("node.id=3\n") && formatted.contains(&format!("cluster.id={CLUSTER}\n"));
    checks.that("an empty volume is formatted for this node", is_ours, &formatted);
    let (status, reason) = pod.request("GET /readyz")?;
    checks.that("without a broker the pod is not ready", status == 503, format_args!("{status} {reason}"));

    let mut broker = pod.start_broker(context)?;
    pod.ottla(context, &["topics", "create", "life"], "")?;
    pod.ottla(context, &["produce", "life"], "one\ntwo\n")?;
    checks.check("the broker runs with the rendered configuration", pod.read_back(context));
    checks.check("/metrics", metrics(&pod));
    let refused = pod.request("GET /stopping")?.0;
    checks.that("/stopping requires POST", refused == 403, refused);
    // The sidecar of a service mesh forwards requests from a loopback address.
    let statuses =
        [pod.request("POST /stopping")?.0, pod.request("GET /stoppable")?.0, pod.request("GET /readyz")?.0];
    checks.that(
        "a loopback request without the token stops nothing",
        statuses == [403, 403, 200],
        format_args!("{statuses:?}"),
    );

    broker.kill()?;
    checks.check("a broker that was killed: not ready", pod.wait_ready(false));
    let mut broker = pod.start_broker(context)?;
    checks.check("a broker that was killed: started again, nothing lost", pod.read_back(context));

    agent.kill()?;
    checks.check("the agent was killed: the broker serves", pod.read_back(context));
    let before = (std::fs::read(pod.properties())?, modified(&pod.properties())?);
    let mut agent = pod.start_agent(context)?;
    checks.check("the agent is back: the pod is ready", pod.wait_ready(true));
    let after = (std::fs::read(pod.properties())?, modified(&pod.properties())?);
    checks.that("the agent is back: the configuration was not touched", before == after, "it was written");
    checks.that("the agent is back: the broker never stopped", broker.status()?.is_none(), "it exited");

    let mut peak = usage::Peak::default();
    peak.add(usage::memory(agent.id())?);
    pod.pre_stop(context)?;
    checks.check("pre-stop: not ready while the broker still serves", pod.wait_ready(false));
    checks.check("pre-stop: the broker still serves", pod.read_back(context));
    let (status, _) = broker.stop(LIMIT)?;
    checks.that("the broker stops", status.success(), status);
    // A kubelet does not restart a container within milliseconds.
    wait::until("the agent to detect that the broker exited", LIMIT, || {
        Ok(pod.request("GET /readyz")?.1.contains("does not respond").then_some(()))
    })?;
    let mut broker = pod.start_broker(context).context("a broker whose container alone was stopped")?;

    peak.add(usage::memory(agent.id())?);
    let memory = peak.resident_as_released(context.build(), usage::AGENT_CODE_BYTES);
    println!(
        "  the agent's peak RSS, with the code of a release, is {:.1} MiB",
        memory as f64 / f64::from(1 << 20)
    );
    checks.that("the agent is small", memory <= RESIDENT_BYTES_MAX, format_args!("{memory} bytes"));
    broker.stop(LIMIT)?;
    let (status, took) = agent.stop(LIMIT)?;
    checks.that("the agent exits cleanly on SIGTERM", status.success(), status);
    timing::record("agent: SIGTERM to exit", took, STOP_TARGET);
    let log = std::fs::read_to_string(agent.log())?;
    let is_quiet = !["WARN", "ERROR", "panicked"].iter().any(|level| log.contains(level));
    checks.that("the agent logged nothing unexpected", is_quiet, log);
    Ok(())
}

fn metrics(pod: &Pod) -> Result<()> {
    let (_, page) = pod.request("GET /metrics")?;
    let series: BTreeMap<&str, f64> = page
        .lines()
        .filter_map(|line| line.split_once(' '))
        .filter_map(|(name, value)| Some((name, value.parse().ok()?)))
        .collect();

    let value = |name: &str| series.get(name).copied().with_context(|| format!("no {name} in {page}"));
    ensure!(value("ottla_agent_up")? == 1.0 && value("ottla_agent_broker_ready")? == 1.0, "{page}");
    let bytes = |what: &str| value(&format!(r#"ottla_agent_volume_{what}_bytes{{volume="data"}}"#));
    let size = bytes("size")?;
    let available = bytes("available")?;
    ensure!(0.0 < available && available <= size, "{page}");
    Ok(())
}

/// A format that was killed leaves a directory beside the log directory, which the agent must discard.
fn format_again(context: &Context) -> Result<()> {
    let pod = Pod::new(context)?;
    let unfinished = pod.dir.join("volume/data.formatting");
    std::fs::create_dir(&unfinished)?;
    std::fs::write(unfinished.join("bootstrap.checkpoint"), "")?;
    std::fs::create_dir(pod.data())?;
    let _agent = pod.start_agent(context)?;
    ensure!(!unfinished.exists(), "the unfinished directory still exists");
    pod.start_broker(context)?.stop(LIMIT)?;
    Ok(())
}

/// An agent that restarts with changed annotations renders them, and logs a warning.
fn changes(context: &Context) -> Result<()> {
    let pod = Pod::new(context)?;
    pod.start_agent(context)?;
    pod.annotate("node-spec", &json!({"config": {"num.partitions": "7"}}))?;

    let agent = pod.start_agent(context)?;
    ensure!(
        std::fs::read_to_string(pod.properties())?.contains("\nnum.partitions=7\n"),
        "server.properties was not updated"
    );

    let log = std::fs::read_to_string(agent.log())?;
    ensure!(
        log.contains("WARN") && log.contains("the configuration has changed"),
        "the agent logged no warning: {log}"
    );
    Ok(())
}

/// The operator annotates the pod with its rack only after the pod is scheduled.
fn waits_for_rack(context: &Context) -> Result<()> {
    let pod = Pod::new(context)?;
    pod.annotate("node-spec", &json!({"rack": "example.com/room"}))?;
    let rack_file = pod.dir.join("rack");
    std::fs::write(&rack_file, "")?;
    let _agent = pod.start_agent_until(context, 503)?;
    let (_, reason) = pod.request("GET /startupz")?;
    ensure!(
        reason.contains("waiting for the broker's rack, the label example.com/room"),
        "unexpected reason: {reason}"
    );
    ensure!(!pod.properties().exists() && !pod.data().exists(), "the agent did not wait for the rack");

    std::fs::write(&rack_file, "b12")?;
    wait::until("the agent to continue", LIMIT, || {
        Ok(pod.request("GET /startupz").ok().filter(|(status, _)| *status == 200).map(drop))
    })?;
    let properties = std::fs::read_to_string(pod.properties())?;
    ensure!(properties.contains("\nbroker.rack=b12\n"), "the configuration is {properties}");
    let remembered = std::fs::read_to_string(pod.dir.join("volume/rack"))?;
    ensure!(remembered == "example.com/room=b12\n", "the volume stores the rack {remembered}");
    Ok(())
}

/// The pod was created when its cluster was new, and its annotation still says so.
fn loses_volume(context: &Context) -> Result<()> {
    let pod = Pod::new(context)?;
    pod.start_agent(context)?;
    std::fs::remove_dir_all(pod.data())?;

    let refused = process::run("ottla-agent", &mut pod.agent(context)?, LIMIT)?;
    ensure!(
        refused.status.code() == Some(21),
        "the process exited with {}: {}",
        refused.status,
        refused.stderr
    );
    ensure!(!pod.data().exists(), "the agent wrote to the volume");
    Ok(())
}

fn pre_stop_alone(context: &Context) -> Result<()> {
    let pod = Pod::new(context)?;
    let check = |says: &str| -> Result<()> {
        let started = Instant::now();
        let output = pod.pre_stop(context)?;
        timing::record("agent: preStop hook without a responding agent", started.elapsed(), PRE_STOP_TARGET);
        ensure!(output.stderr.contains(says), "the output lacks '{says}': {}", output.stderr);
        Ok(())
    };
    check("the agent does not respond: ")?;

    let unresponsive = TcpListener::bind(("127.0.0.1", pod.agent.number()))?;
    check("the agent does not respond: ")?;
    // Each request has its own connection, which is still in the accept queue.
    unresponsive.set_nonblocking(true)?;

    let requests = unresponsive.incoming().map_while(Result::ok).count();
    ensure!(requests == 1, "pre-stop sent {requests} requests to an unresponsive agent, expected 1");
    Ok(())
}

/// A reason for the agent to refuse to start the broker.
struct RefusalCase {
    what: &'static str,
    code: i32,
    /// Texts that the error must contain.
    says: &'static [&'static str],
    prepare: fn(&Context, &Pod) -> Result<()>,
}

const REFUSALS: &[RefusalCase] = &[
    RefusalCase {
        what: "the volume of another cluster",
        code: 12,
        says: &["data-demo-nodes-3", "node 3 of cluster b3R0bGEtZTJlLW90aGVyMQ", CLUSTER, "bind the PVC"],
        prepare: |context, pod| format(context, pod, OTHER_CLUSTER, 3),
    },
    RefusalCase {
        what: "the volume of another node",
        code: 12,
        says: &["belongs to node 7", "this is node 3"],
        prepare: |context, pod| format(context, pod, CLUSTER, 7),
    },
    RefusalCase {
        what: "an empty volume of a cluster that was already formed",
        code: 21,
        says: &["data-demo-nodes-3 is empty", CLUSTER, "replace-a-volume.md"],
        prepare: |_, pod| pod.annotate("placement", &json!({"formedNodes": [3]})),
    },
    RefusalCase {
        what: "foreign files",
        code: 22,
        says: &["'PG_VERSION'", "an empty one"],
        prepare: |_, pod| {
            std::fs::create_dir(pod.data())?;
            Ok(std::fs::write(pod.data().join("PG_VERSION"), "17\n")?)
        },
    },
    RefusalCase {
        what: "foreign files at the volume's root",
        code: 22,
        says: &["'base'", "an empty one"],
        prepare: |_, pod| Ok(std::fs::create_dir(pod.dir.join("volume/base"))?),
    },
    RefusalCase {
        what: "a damaged volume",
        code: 15,
        says: &["meta.properties is damaged: "],
        prepare: |_, pod| {
            std::fs::create_dir(pod.data())?;
            Ok(std::fs::write(pod.data().join("meta.properties"), "version=1\n")?)
        },
    },
    RefusalCase {
        what: "no volume",
        code: 15,
        says: &["no volume is mounted"],
        prepare: |_, pod| Ok(std::fs::remove_dir(pod.dir.join("volume"))?),
    },
    RefusalCase {
        what: "a pod without the annotation",
        code: 10,
        says: &["/node-spec: the pod lacks this annotation"],
        prepare: |_, pod| Ok(std::fs::write(pod.dir.join("node-spec"), "")?),
    },
    RefusalCase {
        what: "a truncated annotation",
        code: 10,
        says: &["/placement: not a placement: EOF"],
        prepare: |_, pod| {
            let path = pod.dir.join("placement");
            let text = std::fs::read_to_string(&path)?;
            Ok(std::fs::write(&path, &text[..text.len() / 2])?)
        },
    },
    RefusalCase {
        what: "an annotation of a newer operator",
        code: 10,
        says: &["/placement: placement version 9 is newer than 4"],
        prepare: |_, pod| pod.annotate("placement", &json!({"version": 9})),
    },
    RefusalCase {
        what: "a node port that is missing",
        code: 10,
        says: &["listeners.external.nodePorts has no port for node 3"],
        prepare: |_, pod| {
            let listeners = json!({"external": {"port": 9094, "nodePorts": {"0": 31094}}});
            pod.annotate("placement", &json!({"listeners": listeners}))
        },
    },
];

/// The agent must print one line, which is also the termination message, exit with the refusal's code, write no
/// configuration, and leave the volume unchanged.
fn refuse(context: &Context, refusal: &RefusalCase) -> Result<()> {
    let pod = Pod::new(context)?;
    (refusal.prepare)(context, &pod)?;
    let before = files(&pod.dir.join("volume"))?;
    let refused = process::run("ottla-agent", &mut pod.agent(context)?, LIMIT)?;
    let code = refused.status.code();
    let text = refused.stderr.trim_end();
    ensure!(code == Some(refusal.code), "the process exited with {}: {text}", refused.status);
    ensure!(text.lines().count() == 1, "expected one line, got: {text}");

    for part in refusal.says {
        ensure!(text.contains(part), "the output lacks '{part}': {text}");
    }

    let message = std::fs::read_to_string(pod.termination_log())?;
    ensure!(text == format!("ottla-agent: {message}"), "the termination message is '{message}'");
    ensure!(!pod.properties().exists(), "the agent wrote a configuration");
    ensure!(files(&pod.dir.join("volume"))? == before, "the agent changed the volume");
    Ok(())
}

fn format(context: &Context, pod: &Pod, cluster_id: &str, node_id: i32) -> Result<()> {
    Ottla::new(context)?
        .args(["storage", "format", "--standalone", "--cluster-id", cluster_id, "--log-dir"])
        .arg(pod.data())
        .args(["--node-id", &node_id.to_string()])
        .run()
        .map(drop)
}

fn modified(path: &Path) -> Result<SystemTime> {
    Ok(std::fs::metadata(path)?.modified()?)
}

/// The modification time and content of everything below a directory.
fn files(dir: &Path) -> Result<BTreeMap<PathBuf, (SystemTime, Vec<u8>)>> {
    let mut found = BTreeMap::new();
    if !dir.exists() {
        return Ok(found);
    }

    found.insert(dir.to_owned(), (modified(dir)?, Vec::new()));
    for entry in std::fs::read_dir(dir)? {
        let path = entry?.path();
        if path.is_dir() {
            found.extend(files(&path)?);
        } else {
            let bytes = std::fs::read(&path)?;
            found.insert(path.clone(), (modified(&path)?, bytes));
        }
    }
    Ok(found)
}
