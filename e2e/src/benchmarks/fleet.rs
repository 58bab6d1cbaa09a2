//! One operator with many clusters and topics: what it uses, and how soon things are ready. The API server is real, and so is
//! the only broker of each cluster; Kubernetes nodes and pods are made up.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::broker::CLUSTER_ID;
use crate::harness::context::Context;
use crate::harness::operator_fixture::{Fixture, Guarded, NAMESPACE};
use crate::harness::port::Port;
use crate::harness::process::{self, Process};
use crate::harness::{http, require, usage};

/// How long anything may take.
const LIMIT: Duration = Duration::from_secs(900);
/// How long an operator that has listed everything is given to look at it.
const SETTLE: Duration = Duration::from_secs(10);
/// Where topics are in the API.
const TOPICS: &str = "/apis/ottla.dev/v1alpha1/namespaces/check/kafkatopics";
/// How many objects the operator lists at once.
const PAGE_SIZE: usize = 500;
/// The topic that is edited while others are made.
const EDITED: &str = "edited";

/// How many of each.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct Size {
    /// Clusters, of one broker each
    #[arg(long, default_value_t = 100)]
    pub clusters: usize,
    /// Topics of all clusters together
    #[arg(long, default_value_t = 10_000)]
    pub topics: usize,
    /// How long it is looked at what an operator does that has nothing to do
    #[arg(long, default_value_t = 60)]
    pub quiet_seconds: u64,
}

/// Measures and prints.
pub fn run(context: &Context, size: Size) -> Result<()> {
    let mut fixture = Fixture::new(context)?;
    let told = |what: &str, value: f64, unit: &str| println!("  {what:<60}{value:>10.1} {unit}");
    let name = |number: usize| format!("fleet{number}");
    let started = Instant::now();
    let mut brokers = Vec::new();
    for number in 0..size.clusters {
        let broker = Guarded::start(context, fixture.certificates())?;
        let manifest = identity(&name(number)) + &fixture.cluster_of(&name(number), &broker, "");
        fixture.kubernetes().apply(&manifest)?;
        fixture.start_pod_at(&name(number), broker.pod_address())?;
        brokers.push(broker);
    }
    wait_metric(&fixture, "clusters", size.clusters)?;
    told("all clusters are ready after", started.elapsed().as_secs_f64(), "s");

    let api = Api::open(context, &fixture)?;
    api.ask("POST", TOPICS, &topic(EDITED, &name(0)))?;
    wait_metric(&fixture, "topics", 1)?;
    let mut apply = apply(
        context,
        &fixture,
        (0..size.topics).map(|number| topic(&format!("t{number}"), &name(number % size.clusters))),
    )?;
    let (started, is_over) = (Instant::now(), AtomicBool::new(false));
    let api_seconds = || api.count(|line| line.starts_with("process_cpu_seconds_total "));
    let (cpu, api_before) = (usage::cpu(fixture.operator())?, api_seconds()?);
    let mut edits = std::thread::scope(|scope| {
        let edits = scope.spawn(|| edit(&api, &is_over));
        let made = process::run("curl", &mut apply, LIMIT)
            .and_then(|output| output.success("curl"))
            .and_then(|_| wait_metric(&fixture, "topics", size.topics + 1));
        is_over.store(true, Ordering::Relaxed);
        let edits = edits.join().map_err(|_| anyhow::anyhow!("the edits have panicked"))?;
        made.and(edits)
    })?;
    told(
        "topics ready a second, while one after the other is applied",
        size.topics as f64 / started.elapsed().as_secs_f64(),
        "",
    );
    let used = usage::cpu(fixture.operator())?.total().saturating_sub(cpu.total());
    told("processor time of the operator for each", used.as_secs_f64() * 1e3 / size.topics as f64, "ms");
    told("and of the API server", (api_seconds()? - api_before) * 1e3 / size.topics as f64, "ms");
    edits.sort();
    let percentile = |share: f64| edits[((edits.len() - 1) as f64 * share) as usize].as_secs_f64() * 1e3;
    told(&format!("an edit meanwhile is ready after, median of {}", edits.len()), percentile(0.5), "ms");
    told("the same, 99th percentile", percentile(0.99), "ms");

    let mebibytes = |bytes: u64| bytes as f64 / f64::from(1 << 20);
    told("RSS of the operator", mebibytes(usage::memory(fixture.operator())?.resident), "MiB");
    let writes = api.count(is_write)?;
    fixture.stop_operator()?;
    let started = Instant::now();
    fixture.start_operator()?;
    let http = fixture.operator_http()?;
    process::wait_for("the operator to be ready", LIMIT, || Ok(http::get(http, "/readyz").ok()))?;
    told("a new operator is ready, and leads, after", started.elapsed().as_secs_f64(), "s");
    wait_metric(&fixture, "topics", size.topics + 1)?;
    told("it has read all topics after", started.elapsed().as_secs_f64(), "s");
    wait_metric(&fixture, "clusters", size.clusters)?;
    told("and has looked at all clusters after", started.elapsed().as_secs_f64(), "s");
    std::thread::sleep(SETTLE);
    told("its writes until then", api.count(is_write)? - writes, "");
    let before = usage::memory(fixture.operator())?;
    told("its RSS", mebibytes(before.resident), "MiB");
    told("the highest since its start", mebibytes(before.resident_peak), "MiB");
    api.expire_watches(size)?;
    let peak = usage::memory(fixture.operator())?.resident_peak;
    told(
        "the highest after it had to list all again, of its RSS before",
        peak as f64 / before.resident as f64,
        "x",
    );

    let (requests, writes, cpu) =
        (api.count(is_of_operator)?, api.count(is_write)?, usage::cpu(fixture.operator())?);
    std::thread::sleep(Duration::from_secs(size.quiet_seconds));
    let resources = (size.clusters + size.topics + 1) as f64;
    let requests = (api.count(is_of_operator)? - requests) / size.quiet_seconds as f64;
    told("requests a second and resource when nothing is to be done", requests / resources * 1e3, "/1000");
    told("writes meanwhile", api.count(is_write)? - writes, "");
    let used = usage::cpu(fixture.operator())?.total().saturating_sub(cpu.total());
    told("processor time meanwhile", used.as_secs_f64(), "s");
    Ok(())
}

/// The id that the broker was formatted with: the cluster takes it.
fn identity(cluster: &str) -> String {
    let labels = json!({"app.kubernetes.io/managed-by": "ottla-operator", "ottla.dev/cluster": cluster});
    let metadata = json!({"name": format!("{cluster}-identity"), "namespace": NAMESPACE, "labels": labels});
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"clusterId": CLUSTER_ID}});
    format!("{secret}\n---\n")
}

/// A topic of its own name.
fn topic(name: &str, cluster: &str) -> String {
    let (metadata, spec) = (json!({"name": name}), json!({"cluster": cluster}));
    json!({"apiVersion": "ottla.dev/v1alpha1", "kind": "KafkaTopic", "metadata": metadata, "spec": spec})
        .to_string()
}

/// What creates topics one after the other, by one connection: a proxy, or `kubectl`, would take a good part of the processors
/// that are measured.
fn apply(context: &Context, fixture: &Fixture, topics: impl Iterator<Item = String>) -> Result<Command> {
    require::debian_packages(&[("curl", "/usr/bin/curl")])?;
    let config: Value = serde_yaml::from_str(&std::fs::read_to_string(fixture.kubernetes().kubeconfig())?)?;
    let (cluster, user) = (&config["clusters"][0]["cluster"], &config["users"][0]["user"]);
    let url =
        json!(format!("{}{TOPICS}", cluster["server"].as_str().context("the kubeconfig has no server")?));
    let request = |topic: String| {
        format!(
            "url {url}\ncacert {}\ncert {}\nkey {}\njson {}\noutput /dev/null\nnoproxy *\nfail\n",
            cluster["certificate-authority"],
            user["client-certificate"],
            user["client-key"],
            json!(topic)
        )
    };
    let file = context.scratch("fleet")?.join("requests");
    std::fs::write(&file, topics.map(request).collect::<Vec<_>>().join("next\n"))?;
    let mut curl = Command::new("curl");
    curl.args(["--no-progress-meter", "--fail-early", "--config"]).arg(file);
    Ok(curl)
}

/// Waits until the operator counts so many ready ones; to list them all would keep the API server from it.
fn wait_metric(fixture: &Fixture, what: &str, count: usize) -> Result<()> {
    let line = format!("ottla_operator_{what}{{state=\"ready\"}} {count}\n");
    process::wait_every(Duration::from_millis(50), &format!("{count} {what}"), LIMIT, || {
        Ok(http::get(fixture.operator_http()?, "/metrics")
            .is_ok_and(|page| page.contains(&line))
            .then_some(()))
    })
}

/// Edits one topic again and again: how long each took to be ready.
fn edit(api: &Api, is_over: &AtomicBool) -> Result<Vec<Duration>> {
    let path = format!("{TOPICS}/{EDITED}");
    let mut took = Vec::new();
    // To ask again and again would add to the load that is measured.
    let watch = api.send("GET", &format!("{TOPICS}?watch=true&fieldSelector=metadata.name={EDITED}"), "")?;
    let mut changes =
        BufReader::new(watch).lines().map_while(Result::ok).filter(|line| line.starts_with('{'));
    for retention_ms in 100_000.. {
        if is_over.load(Ordering::Relaxed) {
            break;
        }
        let started = Instant::now();
        let patch = json!({"spec": {"config": {"retention.ms": retention_ms}}}).to_string();
        let generation = api.ask("PATCH", &path, &patch)?["metadata"]["generation"].clone();
        loop {
            let change: Value =
                serde_json::from_str(&changes.next().context("the watch of edits has ended")?)?;
            let status = &change["object"]["status"];
            let conditions = status["conditions"].as_array().map(Vec::as_slice).unwrap_or_default();
            let is_ready = conditions.iter().any(|one| one["type"] == "Ready" && one["status"] == "True");
            if is_ready && status["observedGeneration"] == generation {
                break;
            }
            ensure!(started.elapsed() < LIMIT, "the edit does not get ready: {status}");
        }
        took.push(started.elapsed());
        std::thread::sleep(Duration::from_millis(100));
    }
    Ok(took)
}

/// The API server without a `kubectl` for each request.
struct Api {
    address: SocketAddr,
    _proxy: (Process, Port),
}

impl Api {
    fn open(context: &Context, fixture: &Fixture) -> Result<Api> {
        let port = Port::reserve()?;
        let mut proxy = Command::new(fixture.kubernetes().kubectl_path());
        proxy.args(["proxy", "--port", &port.number().to_string()]);
        proxy.env("KUBECONFIG", fixture.kubernetes().kubeconfig());
        let proxy = Process::spawn("kubectl proxy", &mut proxy, &context.scratch("proxy")?.join("log"))?;
        let api = Api { address: (Ipv4Addr::LOCALHOST, port.number()).into(), _proxy: (proxy, port) };
        process::wait_for("kubectl proxy", Duration::from_secs(30), || {
            Ok(api.ask("GET", "/version", "").ok())
        })?;
        Ok(api)
    }

    fn ask(&self, method: &str, path: &str, body: &str) -> Result<Value> {
        serde_json::from_str(&self.text(method, path, body)?).with_context(|| format!("{method} {path}"))
    }

    /// Sends a request by HTTP/1.0, whose answers have no chunks.
    fn send(&self, method: &str, path: &str, body: &str) -> Result<TcpStream> {
        let mut stream = TcpStream::connect(self.address)?;
        stream.set_read_timeout(Some(LIMIT))?;
        let content = match body {
            "" => String::new(),
            _ => {
                let kind = if method == "PATCH" { "merge-patch+json" } else { "json" };
                format!("Content-Type: application/{kind}\r\nContent-Length: {}\r\n", body.len())
            }
        };
        let request = format!("{method} {path} HTTP/1.0\r\nHost: localhost\r\n{content}\r\n{body}");
        stream.write_all(request.as_bytes())?;
        Ok(stream)
    }

    /// The body of an answer.
    fn text(&self, method: &str, path: &str, body: &str) -> Result<String> {
        let mut answer = String::new();
        self.send(method, path, body)?.read_to_string(&mut answer)?;
        let (head, body) = answer.split_once("\r\n\r\n").context("no HTTP answer")?;
        ensure!(
            head.split(' ').nth(1).is_some_and(|status| status.starts_with('2')),
            "{method} {path}: {answer}"
        );
        Ok(body.to_owned())
    }

    /// Has the operator list all clusters and topics again: with a definition that changes, the API server forgets the
    /// history that watches go on from.
    fn expire_watches(&self, size: Size) -> Result<()> {
        for (plural, count) in [("kafkaclusters", size.clusters), ("kafkatopics", size.topics)] {
            let is_list =
                |line: &str| is_request(line, "verb", &["LIST"]) && is_request(line, "resource", &[plural]);
            let before = self.count(is_list)?;
            let definition =
                format!("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{plural}.ottla.dev");
            self.ask("PATCH", &definition, r#"{"spec": {"names": {"categories": ["ottla", "relisted"]}}}"#)?;
            process::wait_for_slowly(&format!("all {plural} to be listed again"), SETTLE * 3, || {
                Ok((self.count(is_list)? - before >= count.div_ceil(PAGE_SIZE) as f64).then_some(()))
            })?;
        }
        std::thread::sleep(SETTLE);
        Ok(())
    }

    /// The sum of those of the API server's metrics that count.
    fn count(&self, counts: impl Fn(&str) -> bool) -> Result<f64> {
        let page = self.text("GET", "/metrics", "")?;
        let lines = page.lines().filter(|line| counts(line));
        Ok(lines.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum())
    }
}

/// Whether a metric counts the operator's requests: it is the only one with a ServiceAccount of its own.
fn is_of_operator(line: &str) -> bool {
    line.starts_with("apiserver_flowcontrol_dispatched_requests_total{")
        && line.contains("flow_schema=\"service-accounts\"")
}

/// Whether a metric counts writes of what an operator writes, but for its lease and events.
fn is_write(line: &str) -> bool {
    const KINDS: [&str; 10] = [
        "kafkaclusters",
        "kafkatopics",
        "secrets",
        "serviceaccounts",
        "services",
        "poddisruptionbudgets",
        "networkpolicies",
        "persistentvolumeclaims",
        "statefulsets",
        "pods",
    ];
    is_request(line, "verb", &["POST", "PUT", "PATCH", "APPLY", "DELETE"])
        && is_request(line, "resource", &KINDS)
}

/// Whether a metric counts requests whose `label` has one of these values.
fn is_request(line: &str, label: &str, values: &[&str]) -> bool {
    line.starts_with("apiserver_request_total{")
        && values.iter().any(|value| line.contains(&format!(",{label}=\"{value}\"")))
}
