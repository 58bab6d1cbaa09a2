//! Containers that are defined for the images of Bitnami, Debezium and Confluent.

use anyhow::{Result, ensure};

use super::client::{Client, TOPIC};
use super::engine::{Engine, LIMIT};
use super::images::KAFKA;
use super::single::{NAME, start, stop};
use crate::harness::context::Context;
use crate::harness::process;

pub fn bitnami_file(context: &Context, engine: &Engine) -> Result<()> {
    let file = context.scratch("bitnami")?.join("server.properties");
    std::fs::write(&file, "log.retention.hours=-1\n")?;

    for dir in ["/bitnami/kafka/config", "/opt/bitnami/kafka/config"] {
        let mount = format!("--volume={}:{dir}/server.properties:ro", file.display());
        start(engine, &["--volume=data:/bitnami/kafka", &mount, KAFKA])?;
        expect_endless_retention(engine)?;
        engine.clear()?;
    }
    Ok(())
}

pub fn bitnami_users(context: &Context, engine: &Engine) -> Result<()> {
    start(
        engine,
        &[
            "--env=KAFKA_CFG_NODE_ID=0",
            "--env=KAFKA_CFG_PROCESS_ROLES=controller,broker",
            "--env=KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@localhost:9093",
            "--env=KAFKA_CFG_LISTENERS=CLIENT://:9092,CONTROLLER://:9093",
            "--env=KAFKA_CFG_ADVERTISED_LISTENERS=CLIENT://localhost:9092",
            "--env=KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            "--env=KAFKA_CFG_INTER_BROKER_LISTENER_NAME=CLIENT",
            "--env=KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN",
            "--env=KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN",
            "--env=KAFKA_CFG_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer",
            "--env=KAFKA_CFG_SUPER_USERS=User:alice;User:controller_user",
            "--env=KAFKA_CONTROLLER_PASSWORD=third",
            "--env=KAFKA_CLIENT_USERS=alice,bob",
            "--env=KAFKA_CLIENT_PASSWORDS=fi=r]st,second",
            KAFKA,
        ],
    )?;

    let client = |mechanism: &str, name: &str, password: &str| {
        let module = if mechanism == "PLAIN" { "plain.PlainLoginModule" } else { "scram.ScramLoginModule" };
        let properties = format!(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\nsasl.jaas.config=\
             org.apache.kafka.common.security.{module} required username=\"{name}\" password=\"{password}\";\n"
        );
        Client::with_properties(context, engine, &properties)
    };
    client("PLAIN", "alice", "fi=r]st")?.round_trip(1)?;
    client("SCRAM-SHA-512", "alice", "fi=r]st")?.expect(&["first"])?;
    client("PLAIN", "alice", "second")?.expect_rejection("authentication")?;
    client("PLAIN", "user", "bitnami")?.expect_rejection("authentication")?;
    // Without an ACL, the topic is hidden.
    client("SCRAM-SHA-256", "bob", "second")?.expect_rejection("does not exist")
}

pub fn debezium(engine: &Engine) -> Result<()> {
    let arguments = [
        "--volume=data:/kafka/data",
        "--env=CLUSTER_ID=b3R0bGEtY29udGFpbmVycw",
        "--env=NODE_ID=4",
        "--env=NODE_ROLE=combined",
        "--env=ADVERTISED_HOST_NAME=localhost",
        "--env=KAFKA_CONTROLLER_QUORUM_VOTERS=4@localhost:9093",
        KAFKA,
    ];
    start(engine, &arguments)?;
    Client::plaintext(engine).round_trip(1)?;
    engine.podman(&["exec", NAME, "ls", "/kafka/data/4/meta.properties", "/kafka/bin/kafka-topics.sh"])?;

    stop(engine, "TERM", "0")?;
    start(engine, &arguments)?;
    Client::plaintext(engine).expect(&["first"])
}

/// Not even ZooKeeper on localhost is taken for the sign of a single broker.
pub fn zookeeper(engine: &Engine) -> Result<()> {
    let service = ["--env=KAFKA_ZOOKEEPER_CONNECT=localhost:2181", KAFKA, "/etc/confluent/docker/run"];
    let mut run = engine.command("podman");
    run.args(["run", "--rm", "--pull=never", "--timeout=90"]).args(service);
    let output = process::run("podman run", &mut run, LIMIT)?;
    let text = output.text();
    ensure!(
        output.status.code() == Some(1) && text.contains("OTTLA_SINGLE_BROKER=true"),
        "no refusal: {text}"
    );

    start(engine, &[&service[..], &["OTTLA_SINGLE_BROKER=true"]].concat())?;
    Client::plaintext(engine).round_trip(1)?;
    stop(engine, "TERM", "0")
}

/// An edit between `configure` and `launch` overrides the variables.
pub fn confluent_scripts(engine: &Engine) -> Result<()> {
    let script = "cd /etc/confluent/docker; . ./bash-config; ./configure; ./ensure; \
                  echo log.retention.hours=-1 >>/etc/kafka/kafka.properties; exec ./launch";
    start(engine, &["--env=KAFKA_LOG_RETENTION_HOURS=1", KAFKA, "bash", "-c", script])?;
    expect_endless_retention(engine)
}

fn expect_endless_retention(engine: &Engine) -> Result<()> {
    Client::plaintext(engine).round_trip(1)?;
    let line = format!("kafka-configs --bootstrap-server localhost:9092 --describe --all --topic {TOPIC}");
    let configs = engine.podman(&["exec", NAME, "sh", "-c", &line])?;
    ensure!(configs.contains(" retention.ms=-1 "), "the topic's retention is limited: {configs}");
    Ok(())
}
