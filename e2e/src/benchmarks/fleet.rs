//! Measures one operator with many clusters and topics: its resource usage and the time until resources are ready. The
//! API server and the brokers are real; Kubernetes nodes and pods are faked.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::broker::CLUSTER_ID;
use crate::harness::clients::http;
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::host::usage;
use crate::harness::kubernetes::operator_fixture::{
    Fixture, NAMESPACE, PodBroker, condition, running_pod_status,
};
use crate::harness::process::{self, Process};
use crate::harness::toolchains::require;
use crate::harness::{wait, yaml};

/// The deadline of every wait. Creating 20,000 topics takes a quarter of an hour on two slow cores.
const LIMIT: Duration = Duration::from_secs(1800);
/// How long the operator gets to reconcile after it has listed everything.
const SETTLE: Duration = Duration::from_secs(10);
const CLUSTERS: &str = "/apis/ottla.dev/v1alpha1/namespaces/check/kafkaclusters";
const TOPICS: &str = "/apis/ottla.dev/v1alpha1/namespaces/check/kafkatopics";
/// How many objects the operator lists at once.
const PAGE_SIZE: usize = 200;
/// Further clusters have no topics and share one more broker, because a thousand idle ones would take a whole core.
const BROKER_COUNT_MAX: usize = 100;
/// The topic that is edited while the others are created.
const EDITED: &str = "edited";

/// The size of the fleet.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct Size {
    /// Number of clusters, with one broker each
    #[arg(long, default_value_t = 100)]
    pub clusters: usize,
    /// Total number of topics
    #[arg(long, default_value_t = 10_000)]
    pub topics: usize,
    /// How long to measure the idle operator; 300 includes one periodic reconciliation of each cluster
    #[arg(long, default_value_t = 60)]
    pub quiet_seconds: u64,
}

/// Measures and prints.
pub fn run(context: &Context, size: Size) -> Result<()> {
    super::build_programs(context)?;
    let mut fixture = Fixture::new(context)?;
    let report = |what: &str, value: f64, unit: &str| println!("  {what:<60}{value:>10.1} {unit}");
    // The operator starts with the clusters in the order of their names.
    let name = |number: usize| format!("fleet{number:04}");
    let started = Instant::now();
    let api = Api::open(context, &fixture)?;
    let with_topics = size.clusters.min(BROKER_COUNT_MAX);
    let brokers = (0..=with_topics).map(|_| PodBroker::start(context, fixture.certificates()));
    let mut brokers = brokers.collect::<Result<Vec<_>>>()?;
    let clusters = (0..size.clusters).map(|number| (name(number), &brokers[number.min(with_topics)]));

    // With all clusters in its queue, the operator merges the events of each into fewer reconciliations.
    fixture.stop_operator()?;
    for (name, broker) in clusters.clone() {
        let cluster: Value = yaml::from_str(&fixture.cluster_of(&name, broker, ""))?;
        api.request("POST", &format!("/api/v1/namespaces/{NAMESPACE}/secrets"), &identity(&name))?;
        api.request("POST", CLUSTERS, &cluster.to_string())?;
    }
    fixture.start_operator()?;
    for (name, broker) in clusters {
        start_pod(&fixture, &api, &name, broker)?;
    }
    wait_metric(&fixture, "clusters", size.clusters)?;
    report("time until all clusters are ready", started.elapsed().as_secs_f64(), "s");
    let report_memory = |when: &str, fixture: &Fixture| -> Result<()> {
        let mebibytes = |bytes: u64| bytes as f64 / f64::from(1 << 20);
        let memory = usage::memory(fixture.operator())?;
        report(&format!("{when}: RSS of the operator"), mebibytes(memory.resident), "MiB");
        report(&format!("{when}: the same without its code"), mebibytes(memory.anonymous), "MiB");
        report(&format!("{when}: peak RSS"), mebibytes(memory.resident_peak), "MiB");
        Ok(())
    };
    report_memory("without topics", &fixture)?;

    api.request("POST", TOPICS, &topic(EDITED, &name(0)))?;
    wait_metric(&fixture, "topics", 1)?;
    let mut apply = apply(
        context,
        &fixture,
        (0..size.topics).map(|number| topic(&format!("t{number}"), &name(number % with_topics))),
    )?;
    let started = Instant::now();
    let is_over = AtomicBool::new(false);
    let api_seconds = || api.count(|line| line.starts_with("process_cpu_seconds_total "));
    let cpu = usage::cpu(fixture.operator())?;
    let api_before = api_seconds()?;
    let mut edits = std::thread::scope(|scope| {
        let edits = scope.spawn(|| edit(&api, &is_over));
        let created = process::run("curl", &mut apply, LIMIT)
            .and_then(|output| output.success("curl"))
            .and_then(|_| wait_metric(&fixture, "topics", size.topics + 1));
        is_over.store(true, Ordering::Relaxed);
        let edits = edits.join().map_err(|_| anyhow::anyhow!("the thread that edits a topic panicked"))?;
        created.and(edits)
    })?;
    report(
        "topics ready per second, applied sequentially",
        size.topics as f64 / started.elapsed().as_secs_f64(),
        "",
    );
    let used = usage::cpu(fixture.operator())?.total().saturating_sub(cpu.total());
    report("operator CPU per topic", used.as_secs_f64() * 1e3 / size.topics as f64, "ms");
    report("API server CPU per topic", (api_seconds()? - api_before) * 1e3 / size.topics as f64, "ms");
    edits.sort();
    let percentile = |share: f64| edits[((edits.len() - 1) as f64 * share) as usize].as_secs_f64() * 1e3;
    report(
        &format!("time until a concurrent edit is ready, median of {}", edits.len()),
        percentile(0.5),
        "ms",
    );
    report("the same, 99th percentile", percentile(0.99), "ms");

    report_memory("with topics", &fixture)?;

    let writes = api.count(is_write)?;
    fixture.stop_operator()?;
    let requests = api.count(is_operator_request)?;
    let scans = api.count(is_scan)?;
    let api_before = api_seconds()?;
    let started = Instant::now();
    fixture.start_operator()?;
    let http = fixture.operator_http()?;
    wait::until("the operator to be ready", LIMIT, || Ok(http::get(http, "/readyz").ok()))?;
    report("restart: time until the operator is ready and leads", started.elapsed().as_secs_f64(), "s");
    wait_metric(&fixture, "topics", size.topics + 1)?;
    report("restart: time until it has read all topics", started.elapsed().as_secs_f64(), "s");
    wait_metric(&fixture, "clusters", size.clusters)?;
    report("restart: time until it has reconciled all clusters", started.elapsed().as_secs_f64(), "s");
    report("restart: operator CPU", usage::cpu(fixture.operator())?.total().as_secs_f64(), "s");
    report("restart: API server CPU", api_seconds()? - api_before, "s");
    report("restart: API requests", api.count(is_operator_request)? - requests, "");
    report("restart: lists of Services, PVCs, StatefulSets and PDBs", api.count(is_scan)? - scans, "");

    std::thread::sleep(SETTLE);
    report("restart: API writes", api.count(is_write)? - writes, "");
    report_memory("restart", &fixture)?;
    let reconciled_count = reconciliation_count(&fixture)?;
    api.expire_watches(size)?;
    // A relist reconciles every cluster, which must not count as idle time.
    wait::until_every(Duration::from_secs(1), "all clusters to be reconciled again", LIMIT, || {
        Ok((reconciliation_count(&fixture)? >= reconciled_count + size.clusters).then_some(()))
    })?;
    report_memory("after a relist", &fixture)?;

    let requests = api.count(is_operator_request)?;
    let writes = api.count(is_write)?;
    let cpu = usage::cpu(fixture.operator())?;
    std::thread::sleep(Duration::from_secs(size.quiet_seconds));
    let resources = (size.clusters + size.topics + 1) as f64;
    let requests = (api.count(is_operator_request)? - requests) / size.quiet_seconds as f64;
    report("idle: requests per second and resource", requests / resources * 1e3, "/1000");
    report("idle: API writes", api.count(is_write)? - writes, "");
    let used = usage::cpu(fixture.operator())?.total().saturating_sub(cpu.total());
    report("idle: CPU time", used.as_secs_f64(), "s");
    report_memory("idle", &fixture)?;

    let noticed_after = outage(&api, &name(0), brokers.swap_remove(0))?;
    report("time until the status shows that a broker is gone", noticed_after.as_secs_f64(), "s");
    Ok(())
}

/// Stops the cluster's only broker, whose pod stays ready, and returns how long the cluster claims to be available.
fn outage(api: &Api, cluster: &str, broker: PodBroker) -> Result<Duration> {
    let is_available = || -> Result<bool> {
        let resource = api.request("GET", &format!("{CLUSTERS}/{cluster}"), "")?;
        Ok(condition(&resource, "Available").is_some())
    };
    ensure!(is_available()?, "{cluster} is not available while its broker runs");

    drop(broker);
    let started = Instant::now();
    wait::until_slowly("the outage in the status", LIMIT, || Ok((!is_available()?).then_some(())))?;
    Ok(started.elapsed())
}

/// Like [`Fixture::start_pod_of`], whose `kubectl` calls would take many minutes for a large fleet.
fn start_pod(fixture: &Fixture, api: &Api, cluster: &str, broker: &PodBroker) -> Result<()> {
    let namespace = format!("/api/v1/namespaces/{NAMESPACE}");
    let pod = format!("{namespace}/pods/{cluster}-nodes-1");
    wait::until_slowly(&pod, LIMIT, || Ok(api.request("GET", &pod, "").ok()))?;
    // A restarted operator would apply an object again that another field manager has changed.
    api.request(
        "PATCH",
        &format!("{namespace}/secrets/{cluster}-certificates?fieldManager=ottla-operator"),
        &fixture.certificates_patch(),
    )?;
    let patch = json!({"status": running_pod_status(broker.pod_address())});
    api.request("PATCH", &format!("{pod}/status"), &patch.to_string()).map(drop)
}

/// The identity Secret with the cluster id that the broker was formatted with, which the cluster adopts.
fn identity(cluster: &str) -> String {
    let labels = json!({"app.kubernetes.io/managed-by": "ottla-operator", "ottla.dev/cluster": cluster});
    let metadata = json!({"name": format!("{cluster}-identity"), "namespace": NAMESPACE, "labels": labels});
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"clusterId": CLUSTER_ID}});
    secret.to_string()
}

/// A `KafkaTopic` without `spec.topicName`.
fn topic(name: &str, cluster: &str) -> String {
    let metadata = json!({"name": name});
    let spec = json!({"cluster": cluster});
    json!({"apiVersion": "ottla.dev/v1alpha1", "kind": "KafkaTopic", "metadata": metadata, "spec": spec})
        .to_string()
}

/// A command that creates topics sequentially over one connection. A proxy or `kubectl` would take much of the CPU that
/// is measured.
fn apply(context: &Context, fixture: &Fixture, topics: impl Iterator<Item = String>) -> Result<Command> {
    require::debian_packages(&[("curl", "/usr/bin/curl")])?;
    let config: Value = yaml::from_str(&std::fs::read_to_string(fixture.kubernetes().kubeconfig())?)?;
    let cluster = &config["clusters"][0]["cluster"];
    let user = &config["users"][0]["user"];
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

/// Waits until the operator's metric counts `count` ready resources. Listing them would slow down the API server.
fn wait_metric(fixture: &Fixture, what: &str, count: usize) -> Result<()> {
    let line = format!("ottla_operator_{what}{{state=\"ready\"}} {count}\n");
    wait::until_every(Duration::from_secs(1), &format!("{count} {what}"), LIMIT, || {
        Ok(http::get(fixture.operator_http()?, "/metrics")
            .is_ok_and(|page| page.contains(&line))
            .then_some(()))
    })
}

/// How many reconciliations of clusters this operator process has finished.
fn reconciliation_count(fixture: &Fixture) -> Result<usize> {
    const SERIES: &str = "ottla_operator_reconcile_seconds_count{kind=\"KafkaCluster\"} ";
    let page = http::get(fixture.operator_http()?, "/metrics")?;
    let count = page.lines().find_map(|line| line.strip_prefix(SERIES));
    Ok(count.with_context(|| format!("the operator's metrics lack {SERIES}"))?.parse()?)
}

/// Edits one topic repeatedly, and returns how long each edit took to become ready.
fn edit(api: &Api, is_over: &AtomicBool) -> Result<Vec<Duration>> {
    let path = format!("{TOPICS}/{EDITED}");
    let mut took = Vec::new();
    // Polling would add to the load that is measured.
    let watch = api.send("GET", &format!("{TOPICS}?watch=true&fieldSelector=metadata.name={EDITED}"), "")?;
    let mut changes =
        BufReader::new(watch).lines().map_while(Result::ok).filter(|line| line.starts_with('{'));
    for retention_ms in 100_000.. {
        if is_over.load(Ordering::Relaxed) {
            break;
        }

        let started = Instant::now();
        let patch = json!({"spec": {"config": {"retention.ms": retention_ms}}}).to_string();
        let generation = api.request("PATCH", &path, &patch)?["metadata"]["generation"].clone();
        loop {
            let change: Value =
                serde_json::from_str(&changes.next().context("the watch of edits has ended")?)?;
            let status = &change["object"]["status"];
            let conditions = status["conditions"].as_array().map(Vec::as_slice).unwrap_or_default();
            let is_ready = conditions.iter().any(|one| one["type"] == "Ready" && one["status"] == "True");
            if is_ready && status["observedGeneration"] == generation {
                break;
            }
            ensure!(started.elapsed() < LIMIT, "the edited topic did not become ready: {status}");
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
        let mut proxy = fixture.kubernetes().instance.kubectl_command();
        proxy.args(["proxy", "--port", &port.number().to_string()]);
        let proxy = Process::spawn("kubectl proxy", &mut proxy, &context.scratch("proxy")?.join("log"))?;
        let api = Api { address: (Ipv4Addr::LOCALHOST, port.number()).into(), _proxy: (proxy, port) };
        wait::until("kubectl proxy", Duration::from_secs(30), || {
            Ok(api.request("GET", "/version", "").ok())
        })?;
        Ok(api)
    }

    fn request(&self, method: &str, path: &str, body: &str) -> Result<Value> {
        serde_json::from_str(&self.text(method, path, body)?).with_context(|| format!("{method} {path}"))
    }

    /// Sends a request with HTTP/1.0, whose responses are not chunked.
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

    /// Sends a request and returns the response body.
    fn text(&self, method: &str, path: &str, body: &str) -> Result<String> {
        let mut response = String::new();
        self.send(method, path, body)?.read_to_string(&mut response)?;
        let (head, body) = response.split_once("\r\n\r\n").context("malformed HTTP response")?;
        ensure!(
            head.split(' ').nth(1).is_some_and(|status| status.starts_with('2')),
            "{method} {path}: {response}"
        );
        Ok(body.to_owned())
    }

    /// Makes the operator relist all clusters and topics: when a CRD changes, the API server drops the history from which
    /// watches resume.
    fn expire_watches(&self, size: Size) -> Result<()> {
        for (plural, count) in [("kafkaclusters", size.clusters), ("kafkatopics", size.topics)] {
            let is_list =
                |line: &str| is_request(line, "verb", &["LIST"]) && is_request(line, "resource", &[plural]);
            let before = self.count(is_list)?;
            let crd = format!("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{plural}.ottla.dev");
            self.request("PATCH", &crd, r#"{"spec": {"names": {"categories": ["ottla", "relisted"]}}}"#)?;
            wait::until_slowly(&format!("all {plural} to be listed again"), LIMIT, || {
                Ok((self.count(is_list)? - before >= count.div_ceil(PAGE_SIZE) as f64).then_some(()))
            })?;
        }
        std::thread::sleep(SETTLE);
        Ok(())
    }

    /// The sum of the API server's metric lines that `counts` selects.
    fn count(&self, counts: impl Fn(&str) -> bool) -> Result<f64> {
        let page = self.text("GET", "/metrics", "")?;
        let lines = page.lines().filter(|line| counts(line));
        Ok(lines.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum())
    }
}

/// Whether a metric counts the operator's requests: it is the only one with a ServiceAccount of its own.
fn is_operator_request(line: &str) -> bool {
    line.starts_with("apiserver_flowcontrol_dispatched_requests_total{")
        && line.contains("flow_schema=\"service-accounts\"")
}

/// Whether a metric counts the lists for which the API server reads the objects of all clusters.
fn is_scan(line: &str) -> bool {
    const KINDS: [&str; 4] = ["services", "persistentvolumeclaims", "statefulsets", "poddisruptionbudgets"];
    is_request(line, "verb", &["LIST"]) && is_request(line, "resource", &KINDS)
}

/// Whether a metric counts writes of the kinds that the operator manages, excluding its Lease and events.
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
