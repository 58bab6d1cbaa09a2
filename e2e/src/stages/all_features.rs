//! The stage `all-features`: a secured cluster with tiered topics, a backup, a registry, Connect, a share group,
//! transactions and a standby goes through changes and disasters under load. Every acknowledged record is accounted for.

mod accounting;
mod applications;
mod commands;

use std::collections::BTreeMap;
use std::fs;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use self::applications::Applications;
use self::commands::{as_admin, as_user, records};
use super::backup_kubernetes::next_point;
use super::connect_kubernetes::images;
use super::scenarios::lab::{LIMIT, Lab, text};
use super::scenarios::pages::Shell;
use super::scenarios::{self, links, runner, upgrades};
use super::tiered_kubernetes::{apply, patch, start_minio};
use crate::harness::context::Context;
use crate::harness::kafka::Kafka;
use crate::harness::kubernetes::Version;
use crate::harness::minio::{ACCESS_KEY, BUCKET, Minio, SECRET_KEY};
use crate::harness::mirror::eventually;
use crate::harness::process;
use crate::harness::tally::Tally;

const MAIN: &str = "main";
const STANDBY: &str = "standby";
const CLUSTER: &str = "kafkacluster/main";
const CONNECTOR: &str = "kafkaconnector/ticks";
const LINK: &str = "kafkamirrorlink/dr";
const LINK_BACK: &str = "kafkamirrorlink/back";
const ORDERS: &str = "shop.orders";
const INVOICES: &str = "shop.invoices";
const TICKS: &str = "shop.ticks";

type Step = (&'static str, fn(&mut Scenario) -> Result<()>);

/// Each continues from the one before.
const STEPS: &[Step] = &[
    ("all resources become ready, and records move to the bucket", created),
    ("an operator upgrade restarts no container", operator_upgraded),
    ("a rolling restart", restarted),
    ("a new broker gets replicas of the tiered topics", scaled_up),
    ("a node loses its volume", volume_lost),
    ("the link fails over under load; the source has every record once", failed_over),
    ("the applications continue on the standby, with a new schema", on_standby),
    ("a link back truncates the old source, whose lost orders are saved and written again", linked_back),
    ("it is promoted under load, and the applications return", failed_back),
    ("every acknowledged record is accounted for", |scenario| accounting::check(scenario)),
    ("a restore from the bucket has the same records", restored),
];

struct Scenario<'a> {
    lab: &'a Lab<'a>,
    minio: Minio,
    shell: Shell,
    /// On `main`, on the standby, and on `main` again.
    runs: Vec<Applications>,
    /// Orders that both groups finished minutes before the failover.
    early_orders: Vec<String>,
    /// The files of `ottla mirror save`, by topic.
    saved: BTreeMap<&'static str, String>,
}

pub fn run(context: &Context) -> Result<Tally> {
    runner::in_lab(context, Version::selected()?, |lab, checks| {
        scenarios::installs(lab)?;
        images::load(
            lab,
            Kafka::fetch("connect-jars", &context.root().join("e2e/connect/pom.xml"))?.directory(),
        )?;

        let minio = start_minio(lab)?;
        let shell = Shell::new(lab, context.root())?;
        let mut scenario = Scenario {
            lab,
            minio,
            shell,
            runs: Vec::new(),
            early_orders: Vec::new(),
            saved: BTreeMap::new(),
        };

        for (name, step) in STEPS {
            let started = Instant::now();
            step(&mut scenario).context(*name).with_context(|| links::describe(lab))?;
            println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
            checks.check(name, Ok(()));
        }
        Ok(())
    })
}

impl Scenario<'_> {
    fn applications(&mut self) -> Result<&mut Applications> {
        self.runs.last_mut().context("no applications have started")
    }

    /// Registers the cluster's own version of the orders' schema, and starts the applications with it.
    fn start_on(&mut self, cluster: &str) -> Result<()> {
        let fields =
            json!([{"name": "id", "type": "string"}, {"name": cluster, "type": "null", "default": null}]);
        let schema = json!({"type": "record", "name": "Order", "fields": fields}).to_string();
        let spec = json!({"cluster": cluster, "subject": format!("{ORDERS}-value"), "schema": schema});
        apply(self.lab, "KafkaSchema", cluster, &spec)?;
        let resource = format!("kafkaschema/{cluster}");
        self.lab.wait_ready(&resource)?;
        let id = self.lab.get(&resource)?["status"]["id"].as_u64().context("the schema has no id")?;
        self.runs.push(Applications::start(self.lab, cluster, &format!("run{}", self.runs.len()), id)?);
        self.applications()?.wait_for_progress()
    }

    fn wait_all_ready(&self) -> Result<()> {
        self.shell.run("kubectl wait ottla --all --for=condition=Ready --timeout=5m")
    }

    /// Waits until every resource is ready, and the applications and the backup have made progress.
    fn settle(&mut self) -> Result<()> {
        self.wait_all_ready()?;
        self.applications()?.wait_for_progress()?;
        next_point(self.lab, CLUSTER).map(drop)
    }

    /// Waits for the connector's progress, and then stops it and the applications.
    fn stop_writers(&mut self) -> Result<()> {
        let count = records(self.lab, MAIN, TICKS)?.len();
        eventually("a new tick", || {
            (records(self.lab, MAIN, TICKS)?.len() > count).then_some(()).context("there is none")
        })?;
        patch(self.lab, CONNECTOR, &json!({"state": "Stopped"}))?;
        self.lab.wait(CONNECTOR, "jsonpath={.status.state}=STOPPED")?;
        self.applications()?.finish()
    }

    /// The last tick that Connect has stored as acknowledged.
    fn committed_tick(&self) -> Result<u64> {
        let offsets = records(self.lab, MAIN, "connect.workers.offsets")?;
        let offset: Value =
            serde_json::from_str(text(offsets.last().context("Connect has stored no offset")?, "/value"))?;
        offset["seqno"].as_u64().with_context(|| format!("Connect has stored the offset {offset}"))
    }

    fn describe_orders(&self) -> Result<Value> {
        let described = as_admin(self.lab, MAIN, &format!("topics describe {ORDERS} -o=json"))?;
        Ok(serde_json::from_str::<Value>(&described)?["items"][0].take())
    }

    fn containers(&self, selector: &str) -> Result<String> {
        self.lab.kubectl(&[
            "get",
            "pods",
            "-l",
            selector,
            "-o=jsonpath={.items[*].status.containerStatuses[*].containerID}",
        ])
    }
}

fn created(scenario: &mut Scenario) -> Result<()> {
    let lab = scenario.lab;
    let variables = [
        ("$ACCESS_KEY", ACCESS_KEY),
        ("$SECRET_KEY", SECRET_KEY),
        ("$BUCKET", BUCKET),
        ("$ENDPOINT", &format!("\"http://{}\"", scenario.minio.address())),
        ("$PLUGIN", &format!("\"{}\"", images::PLUGIN)),
    ];

    let manifest = fs::read_to_string(lab.context.root().join("e2e/all-features/resources.yaml"))?;
    lab.apply(&variables.iter().fold(manifest, |text, (name, value)| text.replace(name, value)))?;
    scenario.wait_all_ready()?;
    as_admin(lab, MAIN, "configs set group shop.shipping share.auto.offset.reset=earliest")?;
    scenario.start_on(MAIN)?;
    scenario.early_orders = scenario.applications()?.ordering.finished()?;
    eventually("orders to leave the disks", || {
        let sizes = &scenario.describe_orders()?["tiered"];
        let local = sizes["localBytes"].as_u64();
        let remote = sizes["remoteBytes"].as_u64();
        ensure!(local.is_some() && local < remote, "the sizes are {sizes}");
        Ok(())
    })
}

fn operator_upgraded(scenario: &mut Scenario) -> Result<()> {
    let others = "app.kubernetes.io/name!=ottla-operator";
    let before = scenario.containers(others)?;
    upgrades::upgrade_operator(scenario.lab)?;
    scenario.settle()?;
    ensure!(scenario.containers(others)? == before, "a container was restarted");
    Ok(())
}

fn restarted(scenario: &mut Scenario) -> Result<()> {
    let nodes = "ottla.dev/cluster=main,ottla.dev/pool";
    let before = scenario.containers(nodes)?;
    scenario.shell.run("ottla restart main")?;
    scenario.lab.wait(CLUSTER, "condition=Ready=false")?;
    scenario.settle()?;
    let after = scenario.containers(nodes)?;
    ensure!(before.split(' ').all(|id| !after.contains(id)), "a node was not restarted");
    Ok(())
}

fn scaled_up(scenario: &mut Scenario) -> Result<()> {
    let pool = json!({"name": "more", "roles": ["broker"], "replicas": 1, "firstNodeId": 100, "storage": {"size": "1Gi"}});
    patch(scenario.lab, CLUSTER, &json!({"pools": [scenario.lab.get(CLUSTER)?["spec"]["pools"][0], pool]}))?;
    scenario.settle()?;
    let topic = scenario.describe_orders()?;
    let partitions = topic["partitions"].as_array().into_iter().flatten();
    ensure!(
        partitions.filter_map(|it| it["isr"].as_array()).flatten().any(|id| id == 100),
        "the topic is {topic}"
    );
    Ok(())
}

fn volume_lost(scenario: &mut Scenario) -> Result<()> {
    let lab = scenario.lab;
    let pvc = "pvc/data-main-nodes-1";
    let volume = lab.get(pvc)?["spec"]["volumeName"].take();
    lab.kubectl(&["delete", pvc, "--wait=false"])?;
    lab.kill(&lab.get("pod/main-nodes-1")?, "broker")?;
    lab.kubectl(&["delete", "pod/main-nodes-1", "--grace-period=1"])?;
    lab.wait(CLUSTER, "condition=Ready=false")?;
    scenario.settle()?;
    ensure!(lab.get(pvc)?["spec"]["volumeName"] != volume, "the node has kept its volume");
    Ok(())
}

/// The source takes writes after the failover, and uploads them, so the failback has to truncate the bucket too.
fn failed_over(scenario: &mut Scenario) -> Result<()> {
    patch(scenario.lab, LINK, &json!({"state": "FailedOver"}))?;
    scenario.lab.wait(LINK, "condition=FailedOver")?;
    scenario.applications()?.wait_for_progress()?;
    scenario.stop_writers()?;
    next_point(scenario.lab, CLUSTER)?;
    accounting::check(scenario)
}

fn on_standby(scenario: &mut Scenario) -> Result<()> {
    scenario.start_on(STANDBY)
}

fn linked_back(scenario: &mut Scenario) -> Result<()> {
    let lab = scenario.lab;
    let mut reverse = Command::new(scenario.lab.context.cli()?);
    reverse.args(["mirror", "reverse", "-f", "-", "--name", "back"]);

    let link = process::input(&lab.get(LINK)?.to_string())?;
    lab.apply(
        &process::run_with_input("ottla", &mut reverse, link, LIMIT)?.success("mirror reverse")?.stdout,
    )?;

    let topics = [ORDERS, INVOICES, TICKS];
    let recopy = eventually("the link to list the diverged topics", || {
        let recopy = lab.get(LINK_BACK)?["status"]["recopy"].take();
        ensure!(topics.iter().all(|topic| recopy["topics"][topic].as_u64() > Some(0)), "it lists {recopy}");
        Ok(recopy)
    })?;

    let dir = lab.context.scratch("saved")?;
    as_user(lab, MAIN, &["mirror", "save", "back", "--dir", &dir.display().to_string()], "")?;
    for topic in topics {
        scenario.saved.insert(topic, fs::read_to_string(dir.join(format!("{topic}.jsonl")))?);
    }

    as_user(
        lab,
        STANDBY,
        &["produce", ORDERS, "--input=json", "--keep-partitions"],
        &scenario.saved[ORDERS],
    )?;
    lab.kubectl(&[
        "annotate",
        LINK_BACK,
        &format!("ottla.dev/approve-recopy={}", text(&recopy, "/approval")),
    ])?;
    lab.wait_ready(LINK_BACK)?;
    scenario.applications()?.wait_for_progress()
}

fn failed_back(scenario: &mut Scenario) -> Result<()> {
    let lab = scenario.lab;
    let applications = scenario.applications()?;
    applications.billing.stop().and(applications.shipping.stop())?;
    patch(lab, LINK_BACK, &json!({"state": "Promoted"}))?;
    lab.wait(LINK_BACK, "condition=Promoted")?;
    applications.ordering.wait_refused("kafka.back")?;
    lab.kubectl(&["delete", LINK, LINK_BACK])?;
    patch(lab, CONNECTOR, &json!({"state": "Running"}))?;
    scenario.start_on(MAIN)?;
    scenario.settle()?;
    scenario.stop_writers()
}

fn restored(scenario: &mut Scenario) -> Result<()> {
    let lab = scenario.lab;
    let mut spec = lab.get("kafkacluster/standby")?["spec"].take();
    spec["remoteStorage"] = lab.get(CLUSTER)?["spec"]["remoteStorage"].take();
    spec["restore"] = json!({"point": next_point(lab, CLUSTER)?});
    apply(lab, "KafkaCluster", "drill", &spec)?;
    lab.wait_ready("kafkacluster/drill")?;

    for topic in [ORDERS, INVOICES, TICKS, "_schemas"] {
        let original = records(lab, MAIN, topic)?;
        let restored = records(lab, "drill", topic)?;
        ensure!(
            restored == original,
            "{topic}: its {} records differ from the original's {}",
            restored.len(),
            original.len()
        );
    }
    Ok(())
}
