//! The stage `zones-kubernetes`: one field and one topic config keep an unchanged application's records out of the network
//! between three zones.

use std::net::Ipv4Addr;
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::clients::in_zones::{Application, PARTITION_COUNT, TOPIC, Tuning};
use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::lab::bucket::{start_minio, storage};
use crate::harness::lab::resources::{apply, patch};
use crate::harness::lab::{Lab, metrics, text};
use crate::harness::scenarios::{installs, runner};
use crate::harness::servers::minio::{ACCESS_KEY, BUCKET, Minio, SECRET_KEY};
use crate::harness::tally::Tally;
use crate::harness::wait::eventually;

const CLUSTER: &str = "kafkacluster/main";
const BYTES_PER_SECOND: u64 = 4_000_000;
/// The producer's records for the leaders in the two other zones, and a little for keys that are spread unevenly.
const CROSSINGS_MAX: f64 = 0.72;

pub fn run(context: &Context) -> Result<Tally> {
    runner::in_lab(context, Version::selected()?, |lab, checks| {
        installs(lab)?;
        lab.install(&["--set", "readNodes=true"])?;
        let minio = start_minio(lab)?;
        checks.check(
            "one field and one topic config are enough",
            saves(lab, &minio).map_err(|error| error.context(lab.describe())),
        );
        Ok(())
    })
}

fn saves(lab: &Lab, minio: &Minio) -> Result<()> {
    create_cluster(lab, minio)?;
    publish_pod_subnets(lab)?;
    patch(lab, CLUSTER, &json!({"bucketTransport": {}}))?;
    lab.wait_ready(CLUSTER)?;

    let config = json!({"ottla.transport": "bucket"});
    apply(
        lab,
        "KafkaTopic",
        TOPIC,
        &json!({"cluster": "main", "partitions": PARTITION_COUNT, "replicas": 3, "config": config}),
    )?;
    lab.wait_ready(&format!("kafkatopic/{TOPIC}"))?;

    let pods = pods(lab)?;
    let mut application = start_application(lab, &pods)?;
    application.start_producer(BYTES_PER_SECOND, Tuning::Recommended)?;
    eventually("only the producer's records to cross zones", || {
        application.sample()?;
        let before = paid_bytes(&pods)?;
        std::thread::sleep(Duration::from_secs(15));
        let crossings = (paid_bytes(&pods)? - before) / application.sample()?.size_bytes();

        println!("  {crossings:.2} bytes have crossed zones for each produced byte");
        ensure!((0.6..=CROSSINGS_MAX).contains(&crossings), "each byte crosses {crossings:.2} times");
        Ok(())
    })?;
    application.finish_producer()?;

    println!("{}", lab.as_admin("main", "cost --duration 2s")?);
    lab.wait_ready(CLUSTER)
}

/// A cluster with a node in each zone, and a bucket.
fn create_cluster(lab: &Lab, minio: &Minio) -> Result<()> {
    let data = json!({"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY});
    let secret =
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "keys"}, "stringData": data});
    lab.apply(&secret.to_string())?;

    let spec = json!({
        "pools": [{"name": "nodes", "roles": ["broker", "controller"], "replicas": 3, "storage": {"size": "1Gi"}}],
        "listeners": [{"name": "internal", "port": 9092, "type": "internal"}],
        "rack": {"topologyKey": "topology.kubernetes.io/zone"},
        "remoteStorage": storage(minio, BUCKET),
    });
    apply(lab, "KafkaCluster", "main", &spec)?;
    lab.wait_ready(CLUSTER)
}

fn pods(lab: &Lab) -> Result<Vec<Value>> {
    (0..3).map(|index| lab.get(&format!("pod/main-nodes-{index}"))).collect()
}

/// This Kubernetes gives each Node's pods a /24, but has no allocator that says so in the Node.
fn publish_pod_subnets(lab: &Lab) -> Result<()> {
    for pod in pods(lab)? {
        let [first, second, third, _] = text(&pod, "/status/podIP").parse::<Ipv4Addr>()?.octets();
        let subnet = format!("{first}.{second}.{third}.0/24");
        patch(
            lab,
            &format!("node/{}", text(&pod, "/spec/nodeName")),
            &json!({"podCIDR": subnet, "podCIDRs": [subnet]}),
        )?;
    }
    Ok(())
}

/// The image has no JVM, so the application runs in the brokers' pods' networks, with a hosts file instead of their DNS.
fn start_application(lab: &Lab, pods: &[Value]) -> Result<Application> {
    let mut lines = String::new();
    for pod in pods {
        let [host, service, namespace] =
            ["/spec/hostname", "/spec/subdomain", "/metadata/namespace"].map(|path| text(pod, path));
        let name = format!("{host}.{service}.{namespace}.svc");
        lines += &format!("{} {name} {name}.cluster.local\n", text(pod, "/status/podIP"));
    }
    let hosts = lab.context.scratch("zones")?.join("hosts");
    std::fs::write(&hosts, lines)?;

    let mut zones = Vec::new();
    for pod in pods {
        let process = lab.process(pod, text(pod, "/spec/containers/0/name"))?;
        let mut command = Command::new("nsenter");
        command.arg(format!("--net=/proc/{}/ns/net", process.pid()));
        command.env("JAVA_TOOL_OPTIONS", format!("-Djdk.net.hosts.file={}", hosts.display()));
        zones.push(command);
    }
    Application::start(lab.context, zones, format!("{}:9092", text(&pods[0], "/status/podIP")))
}

/// The bytes that have crossed zones, or may have.
fn paid_bytes(pods: &[Value]) -> Result<f64> {
    metrics::sum(pods, &["ottla_cross_zone_bytes_total{", "ottla_unknown_zone_bytes_total{"])
}
