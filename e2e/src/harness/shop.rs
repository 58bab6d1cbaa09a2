//! The installation of the stages `all-features` and `endurance`: a secured cluster with tiered topics, a backup, a
//! registry, Connect and a standby. Its applications use transactions and a share group, and keep journals.

pub mod accounting;
pub mod applications;
pub mod commands;
pub mod new_features;
pub mod optional_features;

use std::collections::BTreeMap;
use std::fs;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use self::applications::Applications;
use self::commands::records;
use super::scenarios::links;
use super::scenarios::secure::listener_cas;
use crate::harness::lab::bucket::{next_point, start_minio};
use crate::harness::lab::pages::Shell;
use crate::harness::lab::resources::{apply, patch};
use crate::harness::lab::{Lab, images, text};
use crate::harness::servers::minio::{ACCESS_KEY, BUCKET, Minio, SECRET_KEY};
use crate::harness::tally::Checks;
use crate::harness::wait::eventually;

pub const MAIN: &str = "main";
pub const STANDBY: &str = "standby";
pub const CLUSTER: &str = "kafkacluster/main";
pub const CONNECTOR: &str = "kafkaconnector/ticks";
pub const LINK: &str = "kafkamirrorlink/dr";
pub const ORDERS: &str = "shop.orders";
pub const INVOICES: &str = "shop.invoices";
pub const TICKS: &str = "shop.ticks";

pub type Step = (&'static str, fn(&mut Shop) -> Result<()>);

pub const CREATED: Step = ("all resources become ready, and records move to the bucket", created);
pub const RESTORED: Step = ("a restore from the bucket has the same records and CAs", restored);

pub struct Shop<'a> {
    pub lab: &'a Lab<'a>,
    pub minio: Minio,
    pub shell: Shell,
    /// One for each start of the applications.
    pub runs: Vec<Applications>,
    /// How many of those ended before or with the failover, once there has been one.
    pub runs_before_failover: Option<usize>,
    /// Orders that both groups finished minutes before the failover.
    early_orders: Vec<String>,
    /// The files of `ottla mirror save`, by topic.
    pub saved: BTreeMap<&'static str, String>,
}

impl<'a> Shop<'a> {
    /// For a lab that has an operator.
    pub fn new(lab: &'a Lab<'a>) -> Result<Self> {
        images::load(lab, &images::jars(lab)?)?;
        Ok(Shop {
            lab,
            minio: start_minio(lab)?,
            shell: Shell::new(lab, lab.context.root())?,
            runs: Vec::new(),
            runs_before_failover: None,
            early_orders: Vec::new(),
            saved: BTreeMap::new(),
        })
    }

    /// Each step continues from the one before, so the first failure ends them.
    pub fn take_steps(&mut self, steps: &[Step], checks: &mut Checks) -> Result<()> {
        for (name, step) in steps {
            let started = Instant::now();
            step(self).inspect_err(|_| println!("{}", links::describe(self.lab))).context(*name)?;
            println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
            checks.check(name, Ok(()));
        }
        Ok(())
    }

    /// Kills a node of `main` and deletes its volume. Waits until it has caught up on a new one.
    pub fn lose_volume(&mut self, pod: &str) -> Result<()> {
        let lab = self.lab;
        let pvc = format!("pvc/data-{pod}");
        let pod = format!("pod/{pod}");
        let volume = lab.get(&pvc)?["spec"]["volumeName"].take();

        lab.kubectl(&["delete", &pvc, "--wait=false"])?;
        lab.kill(&lab.get(&pod)?, "broker")?;
        lab.kubectl(&["delete", &pod, "--grace-period=1"])?;
        lab.wait(CLUSTER, "condition=Ready=false")?;

        self.settle()?;
        ensure!(lab.get(&pvc)?["spec"]["volumeName"] != volume, "the node has kept its volume");
        Ok(())
    }

    pub fn applications(&mut self) -> Result<&mut Applications> {
        self.runs.last_mut().context("no applications have started")
    }

    /// Registers the cluster's own version of the orders' schema, and starts the applications with it.
    pub fn start_on(&mut self, cluster: &str) -> Result<()> {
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

    pub fn wait_all_ready(&self) -> Result<()> {
        self.shell.run("kubectl wait ottla --all --for=condition=Ready --timeout=5m")
    }

    /// Waits until every resource is ready, and the applications and the backup have made progress.
    pub fn settle(&mut self) -> Result<()> {
        self.wait_all_ready()?;
        self.applications()?.wait_for_progress()?;
        next_point(self.lab, CLUSTER).map(drop)
    }

    /// Waits for the connector's progress, and then stops it and the applications.
    pub fn stop_writers(&mut self) -> Result<()> {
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

    pub fn describe_orders(&self) -> Result<Value> {
        let described = self.lab.as_admin(MAIN, &format!("topics describe {ORDERS} -o=json"))?;
        Ok(serde_json::from_str::<Value>(&described)?["items"][0].take())
    }

    pub fn containers(&self, selector: &str) -> Result<String> {
        self.lab.kubectl(&[
            "get",
            "pods",
            "-l",
            selector,
            "-o=jsonpath={.items[*].status.containerStatuses[*].containerID}",
        ])
    }
}

fn created(shop: &mut Shop) -> Result<()> {
    let lab = shop.lab;
    let variables = [
        ("$ACCESS_KEY", ACCESS_KEY),
        ("$SECRET_KEY", SECRET_KEY),
        ("$BUCKET", BUCKET),
        ("$ENDPOINT", &format!("\"http://{}\"", shop.minio.address())),
        ("$PLUGIN", &format!("\"{}\"", images::PLUGIN)),
    ];

    let manifest = fs::read_to_string(lab.context.root().join("e2e/programs/all-features/resources.yaml"))?;
    lab.apply(&variables.iter().fold(manifest, |text, (name, value)| text.replace(name, value)))?;
    shop.wait_all_ready()?;
    lab.as_admin(MAIN, "configs set group shop.shipping share.auto.offset.reset=earliest")?;
    shop.start_on(MAIN)?;
    shop.early_orders = shop.applications()?.ordering.finished()?;
    eventually("orders to leave the disks", || {
        let sizes = &shop.describe_orders()?["tiered"];
        let local = sizes["localBytes"].as_u64();
        let remote = sizes["remoteBytes"].as_u64();
        ensure!(local.is_some() && local < remote, "the sizes are {sizes}");
        Ok(())
    })
}

fn restored(shop: &mut Shop) -> Result<()> {
    let lab = shop.lab;
    let mut spec = lab.get("kafkacluster/standby")?["spec"].take();
    spec["remoteStorage"] = lab.get(CLUSTER)?["spec"]["remoteStorage"].take();
    spec["restore"] = json!({"point": next_point(lab, CLUSTER)?});
    apply(lab, "KafkaCluster", "drill", &spec)?;
    lab.wait_ready("kafkacluster/drill")?;
    accounting::check_copy(lab, "drill")?;

    let original = listener_cas(lab, CLUSTER)?;
    ensure!(!original.is_empty(), "the status of {CLUSTER} has no CA");
    ensure!(listener_cas(lab, "kafkacluster/drill")? == original, "the restored cluster has another CA");
    Ok(())
}
