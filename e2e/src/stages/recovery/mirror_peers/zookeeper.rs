//! A migration from Kafka 2.8 with ZooKeeper.

use std::net::{Ipv4Addr, SocketAddr, TcpStream};

use anyhow::{Result, ensure};
use serde_json::json;

use crate::harness::broker::kafka::Kafka;
use crate::harness::broker::{self, Kind};
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::mirror::clients::Clients;
use crate::harness::mirror::worker::{self, Worker};
use crate::harness::mirror::{TARGET_CLUSTER_ID, start_broker};
use crate::harness::process::{self, Process};
use crate::harness::wait::eventually;

/// Kafka 2.8 and its ZooKeeper.
struct OldCluster {
    address: SocketAddr,
    processes: Vec<Process>,
    _ports: [Port; 2],
}

impl OldCluster {
    fn start(context: &Context) -> Result<OldCluster> {
        let jars = Kafka::fetch(
            "zookeeper-kafka-jars",
            &context.root().join("e2e/programs/mirror/zookeeper/pom.xml"),
        )?;
        let dir = context.scratch("zookeeper")?;
        let ports = [Port::reserve()?, Port::reserve()?];
        let [zookeeper, address] =
            ports.each_ref().map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port.number())));
        let spawn = |name: &str, main_class: &str, properties: String| {
            let file = dir.join(format!("{name}.properties"));
            std::fs::write(&file, properties)?;
            let mut java = jars.java(512);
            java.args(["-XX:TieredStopAtLevel=1", "-Dzookeeper.jmx.log4j.disable=true", main_class])
                .arg(file);
            Process::spawn(name, &mut java, &dir.join(format!("{name}.log")))
        };

        let wait = |process: Process, is_ready: &dyn Fn() -> bool| {
            eventually("Kafka 2.8 to start", || {
                ensure!(is_ready(), "{}", process::tail(&std::fs::read_to_string(process.log())?, 20));
                Ok(())
            })
            .map(|()| process)
        };

        let properties = format!(
            "dataDir={}/zookeeper\nclientPortAddress=127.0.0.1\nclientPort={}\nadmin.enableServer=false\n",
            dir.display(),
            zookeeper.port()
        );
        let quorum = spawn("zookeeper", "org.apache.zookeeper.server.ZooKeeperServerMain", properties)?;
        let quorum = wait(quorum, &|| TcpStream::connect(zookeeper).is_ok())?;
        let properties = format!(
            "zookeeper.connect={zookeeper}\nlisteners=PLAINTEXT://{address}\nlog.dirs={}/kafka\n\
             offsets.topic.replication.factor=1\noffsets.topic.num.partitions=1\n\
             transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n\
             transaction.state.log.num.partitions=1\n",
            dir.display()
        );
        let kafka = wait(spawn("kafka", "kafka.Kafka", properties)?, &|| broker::ready(address))?;
        Ok(OldCluster { address, processes: vec![kafka, quorum], _ports: ports })
    }
}

pub fn run(context: &Context, clients: &mut Clients) -> Result<()> {
    let mut old = OldCluster::start(context)?;
    let new = start_broker(context, Kind::Ottla, TARGET_CLUSTER_ID)?;
    let source = &old.address.to_string();
    let target = &new.bootstrap();
    // Kafka 4 has no `message.format.version`, so the link must leave that config out.
    clients.create(
        source,
        "orders",
        3,
        json!({"message.format.version": "2.8", "retention.ms": 86_400_000}),
    )?;
    clients.produce_transactions(source, "orders")?;
    clients.commit(source, "billing", "orders", 1)?;
    clients.create(source, "legacy", 1, json!({"message.format.version": "0.10.2"}))?;
    let request =
        json!({"topic": "legacy", "count": 5, "headers": false, "settings": {"enable.idempotence": false}});
    clients.call::<i64>("produce", source, request)?;

    let mut config = worker::offset_preserving("from-zookeeper", source, target, ".*");
    let worker = Worker::start(context, &config)?;
    let mut check = || {
        worker.wait_for_problem(&["UnsupportedMessageFormat", "legacy", "v1"])?;
        clients.produce(source, "orders", 30)?;
        clients.wait_for_identical(source, target, "orders")?;
        config["topics"]["overrides"] =
            json!([{"name": "orders", "state": "Promoted", "writersStopped": true}]);
        worker.configure(&config)?;

        let end = clients.ends(source, "orders")?[0];
        let offset = eventually("the promotion", || clients.produce(target, "orders", 1))?;
        ensure!(offset == end, "the first write got offset {offset}; the source ends at {end}");

        let committed = clients.committed(target, "billing", "orders")?;
        ensure!(committed == Some(1), "the group is at {committed:?}");
        Ok(())
    };
    worker.explain(check())?;
    worker.stop()?;
    old.processes.iter_mut().try_for_each(|process| process.kill().map(drop))
}
