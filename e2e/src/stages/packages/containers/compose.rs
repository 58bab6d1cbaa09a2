//! Scenarios of Docker Compose: the examples, and the files in `e2e/data/containers`.

use std::process::Command;

use anyhow::{Result, ensure};

use super::client::{Client, TOPIC};
use super::engine::{Engine, stdout};
use super::images::KAFKA;
use crate::harness::context::Context;
use crate::harness::toolchains::conda;

const STORE_PASSWORD: &str = "store-password";

fn compose(context: &Context, engine: &Engine, file: &str) -> Result<Command> {
    let mut compose =
        engine.command(conda::install("docker-compose", &["docker-compose=5.5.1"])?.join("docker-compose"));
    compose.args(["--project-name=test", "--file"]).arg(context.root().join(file));
    Ok(compose)
}

fn up(engine: &Engine, compose: &mut Command) -> Result<()> {
    stdout("docker-compose up", compose.args(["up", "--detach", "--pull=never"]))?;
    engine.wait_for_nodes()
}

/// Clients connect from outside and from another container, and the records outlast `down`.
pub fn one_broker(context: &Context, engine: &Engine) -> Result<()> {
    let compose = || compose(context, engine, "examples/containers/compose.yaml");
    up(engine, &mut compose()?)?;
    engine.check_health()?;
    Client::plaintext(engine).round_trip(1)?;
    let line = format!("/opt/kafka/bin/kafka-get-offsets.sh --bootstrap-server kafka:19092 --topic {TOPIC}");
    let offsets = engine.podman(&["run", "--rm", "--network=test_default", KAFKA, "bash", "-c", &line])?;
    ensure!(offsets == format!("{TOPIC}:0:1"), "another container got the offsets {offsets}");
    stdout("docker-compose down", compose()?.arg("down"))?;
    up(engine, &mut compose()?)?;
    Client::plaintext(engine).expect(&["first"])
}

/// The cluster works without one of its brokers.
pub fn three_brokers(context: &Context, engine: &Engine) -> Result<()> {
    let compose = || compose(context, engine, "examples/containers/three-brokers.compose.yaml");
    let client = Client::plaintext(engine);
    up(engine, &mut compose()?)?;
    engine.check_health()?;
    client.round_trip(3)?;
    stdout("docker-compose stop", compose()?.args(["stop", "kafka-3"]))?;
    client.produce("second")?;
    client.expect(&["first", "second"])
}

pub fn plaintext(context: &Context, engine: &Engine, name: &str, brokers: u8) -> Result<()> {
    up(engine, &mut compose(context, engine, &format!("e2e/data/containers/{name}.yaml"))?)?;
    Client::plaintext(engine).round_trip(brokers)
}

pub fn ssl(context: &Context, engine: &Engine) -> Result<()> {
    let secrets = context.scratch("secrets")?;
    std::fs::write(secrets.join("password"), format!("{STORE_PASSWORD}\n"))?;
    for step in [
        "-genkeypair -keystore keystore.jks -keyalg RSA -dname CN=kafka -ext SAN=dns:localhost -keypass:file password",
        "-exportcert -keystore keystore.jks -file certificate",
        "-importcert -keystore truststore.jks -file certificate -noprompt",
    ] {
        let mut keytool = Command::new("keytool");
        keytool.current_dir(&secrets).args(step.split(' '));
        stdout("keytool", keytool.args(["-storetype", "JKS", "-storepass", STORE_PASSWORD]))?;
    }
    stdout("chmod", Command::new("chmod").args(["-R", "a+rX"]).arg(&secrets))?;
    up(engine, compose(context, engine, "e2e/data/containers/ssl.yaml")?.env("SECRETS", &secrets))?;

    let store = |kind: &str| {
        format!(
            "ssl.{kind}.location={}/{kind}.jks\nssl.{kind}.password={STORE_PASSWORD}\n",
            secrets.display()
        )
    };
    let anonymous = format!("security.protocol=SSL\n{}", store("truststore"));
    Client::with_properties(context, engine, &format!("{anonymous}{}", store("keystore")))?.round_trip(3)?;
    Client::with_properties(context, engine, &anonymous)?.expect_rejection("certificate")
}

pub fn sasl(context: &Context, engine: &Engine) -> Result<()> {
    up(engine, &mut compose(context, engine, "e2e/data/containers/sasl.yaml")?)?;
    let client = |password: &str| {
        let properties = format!(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=\
             org.apache.kafka.common.security.plain.PlainLoginModule required username=\"shop\" password=\"{password}\";\n"
        );
        Client::with_properties(context, engine, &properties)
    };
    client("shop-password")?.round_trip(1)?;
    client("wrong")?.expect_rejection("authentication")
}
