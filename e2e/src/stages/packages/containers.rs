//! The stage `containers`: both images in Podman, by themselves, in Docker Compose and in Testcontainers.

mod client;
mod compose;
mod engine;
mod images;
mod single;
mod testcontainers;
mod vendors;

use anyhow::{Context as _, Result};

use self::engine::Engine;
use self::images::{KAFKA, MINIMAL};
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

type Scenario = fn(&Context, &Engine) -> Result<()>;

const SCENARIOS: &[(&str, Scenario)] = &[
    ("the minimal image keeps its data", |_, engine| single::restarts(engine, MINIMAL)),
    ("the image for Kafka keeps its data", |_, engine| single::restarts(engine, KAFKA)),
    ("an arbitrary user and a read-only root", |_, engine| single::restricted(engine)),
    ("a pod's command replaces the default", |_, engine| single::own_command(engine)),
    ("health checks and scripts", |_, engine| single::scripts(engine)),
    ("ottla up", single::up),
    ("the example of a CI service", single::ci_service),
    ("the example of one broker", compose::one_broker),
    ("the example of three brokers", compose::three_brokers),
    ("Kafka's variables for one node", |context, engine| {
        compose::plaintext(context, engine, "single-node", 1)
    }),
    ("a mounted server.properties", |context, engine| compose::plaintext(context, engine, "file-input", 1)),
    ("Kafka's variables for separate controllers", |context, engine| {
        compose::plaintext(context, engine, "isolated", 3)
    }),
    ("Kafka's variables for SSL", compose::ssl),
    ("Kafka's variables for SASL", compose::sasl),
    ("Bitnami's mounted server.properties", vendors::bitnami_file),
    ("Bitnami's users", vendors::bitnami_users),
    ("Debezium's variables and volume", |_, engine| vendors::debezium(engine)),
    ("a service that names ZooKeeper", |_, engine| vendors::zookeeper(engine)),
    ("Confluent's scripts", |_, engine| vendors::confluent_scripts(engine)),
    ("Testcontainers for Java", testcontainers::java),
    ("Testcontainers for Go", testcontainers::go),
    ("Testcontainers for Python", testcontainers::python),
    ("Testcontainers for Node.js", testcontainers::node),
];

pub fn run(context: &Context) -> Result<Tally> {
    let engine = Engine::start(context)?;
    images::build(context, &engine)?;
    let mut checks = Checks::new();
    for (name, scenario) in SCENARIOS {
        println!("  {name}");
        if !checks.check(name, scenario(context, &engine)) {
            engine.print_logs()?;
        }
        engine.clear().with_context(|| format!("cannot remove the containers of '{name}'"))?;
    }
    Ok(checks.tally())
}
