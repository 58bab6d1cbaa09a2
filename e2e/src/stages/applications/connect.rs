//! The stage `connect`: two distributed Kafka Connect workers copy a growing file exactly once with Kafka's
//! `FileStreamSourceConnector`, although they and the brokers are killed during transactions.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use client::IsolationLevel::ReadCommitted;
use model::{PartitionIndex, TopicPartition};
use serde_json::{Value, json};

use crate::harness::cluster::exactly_once::kills::{self, Application, Instance, Producer};
use crate::harness::cluster::exactly_once::{self, Testbed};
use crate::harness::context::Context;
use crate::harness::mirror::clients::same;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::eventually;

const GROUP: &str = "connect";
/// The REST addresses of the workers, inside the cluster's own network namespace.
const WORKERS: [&str; 2] = ["127.0.0.1:8083", "127.0.0.1:8084"];
/// Each connector is named after its `transaction.boundary`, and writes to the topic of that name. The first keeps its
/// transactions open for long enough to be paused in one.
const CONNECTORS: [&str; 2] = ["interval", "poll"];

const WORKER_SETTINGS: &str = "exactly.once.source.support=enabled
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
config.storage.topic=connect-configs
offset.storage.topic=connect-offsets
offset.storage.partitions=3
status.storage.topic=connect-status
status.storage.partitions=1
heartbeat.interval.ms=1000
scheduled.rebalance.max.delay.ms=0
plugin.discovery=service_load
";

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut testbed = Testbed::start(context, kills::SETTINGS)?;
    let file = context.scratch("source")?.join("lines");
    let mut application = start(context, &testbed)?;
    testbed.call::<()>("feed-file", json!({"file": file}))?;

    let has_passed = checks.check("the connectors are created", create_connectors(&mut testbed, &file))
        && application.survives_kills(context, &mut testbed, &mut checks)
        && checks.check("every line is copied exactly once", check_copies(&mut testbed, &file))
        && checks.check("no process has failed", application.alive(&mut testbed));
    if !has_passed {
        for connector in CONNECTORS {
            println!("  task of connector {connector}: {:?}", task_status(&mut testbed, connector));
        }
        application.print_logs(&testbed)?;
    }
    Ok(checks.tally())
}

fn start(context: &Context, testbed: &Testbed) -> Result<Application> {
    let mut java = exactly_once::jars(context)?.java(256);
    java.args(["-XX:TieredStopAtLevel=1", "org.apache.kafka.connect.cli.ConnectDistributed"]);
    let mut instances = Vec::new();
    for address in WORKERS {
        let dir = context.scratch("connect")?;
        let file = dir.join("worker.properties");
        let bootstrap = testbed.cluster.bootstrap();
        let own = format!("bootstrap.servers={bootstrap}\ngroup.id={GROUP}\nlisteners=http://{address}\n");
        std::fs::write(&file, own + WORKER_SETTINGS)?;
        let mut command = testbed.cluster.network.wrap(&java);
        command.arg(file);
        instances.push(Instance::start(format!("Connect worker {address}"), command, dir.join("log"))?);
    }

    Ok(Application {
        instances,
        group: GROUP,
        outputs: CONNECTORS.map(|topic| TopicPartition::new(topic, PartitionIndex(0))).into(),
        find_producers: Box::new(|testbed| producer(testbed, CONNECTORS[0]).into_iter().collect()),
    })
}

fn create_connectors(testbed: &mut Testbed, file: &Path) -> Result<()> {
    for name in CONNECTORS {
        testbed.cluster.create_topic(name, 1)?;
        let config = json!({
            "connector.class": "org.apache.kafka.connect.file.FileStreamSourceConnector",
            "file": file,
            "topic": name,
            "exactly.once.support": "required",
            "transaction.boundary": name,
            "transaction.boundary.interval.ms": "2500",
        });
        let request =
            json!({"url": format!("http://{}/connectors/{name}/config", WORKERS[0]), "put": config});
        eventually("the worker to accept the connector", || testbed.call::<Value>("http", request.clone()))?;
    }
    Ok(())
}

/// The status of a connector's only task, from the first worker that responds.
fn task_status(testbed: &mut Testbed, connector: &str) -> Result<Value> {
    let mut get = |worker: &str| {
        testbed.call("http", json!({"url": format!("http://{worker}/connectors/{connector}/tasks/0/status")}))
    };
    get(WORKERS[0]).or_else(|_| get(WORKERS[1]))
}

/// The producer of a connector's task, while it runs.
fn producer(testbed: &mut Testbed, connector: &str) -> Option<Producer> {
    let status = task_status(testbed, connector).ok().filter(|status| status["state"] == "RUNNING")?;
    let instance = WORKERS.iter().position(|worker| status["worker_id"] == *worker)?;
    Some(Producer { instance, transactional_id: format!("{GROUP}-{connector}-0") })
}

/// Stops the input. Each topic must then get exactly the lines of the file, in order.
fn check_copies(testbed: &mut Testbed, file: &Path) -> Result<()> {
    testbed.call::<usize>("stop-feed", json!({}))?;
    let text = std::fs::read_to_string(file)?;
    let lines: Vec<&str> = text.lines().collect();
    for connector in CONNECTORS {
        let copy = eventually("the last line", || {
            let copy = testbed.read(connector, ReadCommitted)?;
            ensure!(copy.len() >= lines.len(), "{connector} has {} of {} lines", copy.len(), lines.len());
            Ok(copy)
        })?;
        let copy: Vec<&str> = copy.iter().map(|record| record.value.as_str()).collect();
        same(&lines, &copy).with_context(|| format!("topic {connector}"))?;

        // A stored position before the end would repeat lines at the task's next start.
        let url = format!("http://{}/connectors/{connector}/offsets", WORKERS[0]);
        eventually("the stored position to be the end of the file", || {
            let offsets: Value = testbed.call("http", json!({"url": url}))?;
            let position = &offsets["offsets"][0]["offset"]["position"];
            ensure!(*position == text.len(), "{connector} is at {position} of {} bytes", text.len());
            Ok(())
        })?;
    }

    println!("  {} lines were copied by each connector", lines.len());
    Ok(())
}
