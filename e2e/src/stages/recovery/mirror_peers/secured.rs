//! TLS and SASL to both clusters, and the problems that wrong connection settings cause.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::broker::listeners::{Listeners, PASSWORD};
use crate::harness::broker::pki::Authority;
use crate::harness::broker::{Broker, CLUSTER_ID, Kind, Volume};
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::mirror::TARGET_CLUSTER_ID;
use crate::harness::mirror::clients::Clients;
use crate::harness::mirror::worker::{self, Worker};

const TOPIC: &str = "payments";
const USER: &str = "mirror";
const WRONG_PASSWORD: &str = "mistyped \"and\" quoted;";

/// A broker with the listener `SECURE`. The Java clients use its plaintext listener.
struct Secured {
    broker: Broker,
    /// A side of a worker's file.
    side: Value,
    _listeners: Listeners,
}

fn start(context: &Context, kind: Kind, cluster_id: &str, mechanism: &str) -> Result<Secured> {
    let volume = Volume::new(context, &[])?;
    let authority = Authority::new(&format!("{kind} CA"))?;
    let [store, ca, password] = ["broker.pem", "ca.pem", "password"].map(|name| volume.file(name));
    std::fs::write(&store, authority.issue("broker")?)?;
    std::fs::write(&ca, &authority.certificate)?;
    std::fs::write(&password, PASSWORD)?;

    let mut listeners = Listeners::reserve(&[("SECURE", "SASL_SSL")])?;
    listeners.set("SECURE", "ssl.keystore.type", "PEM");
    listeners.set("SECURE", "ssl.keystore.location", store.display());
    listeners.enable_passwords("SECURE", &[USER]);
    listeners.configure(&volume, &[])?;

    let scram = format!("SCRAM-SHA-512=[name={USER},password={PASSWORD}]");
    volume
        .format_as(context, Kind::Ottla, cluster_id, &["--add-scram", &scram])?
        .success("storage format")?;

    let side = json!({
        "bootstrapServers": listeners.address("SECURE").to_string(),
        "tls": {"caFile": ca},
        "authentication": {"type": mechanism, "username": USER, "passwordFile": password},
    });
    Ok(Secured { broker: volume.start(context, kind)?, side, _listeners: listeners })
}

pub fn run(context: &Context, clients: &mut Clients) -> Result<()> {
    let from = start(context, Kind::Kafka, CLUSTER_ID, "scram-sha-512")?;
    let to = start(context, Kind::Ottla, TARGET_CLUSTER_ID, "plain")?;
    let source = &from.broker.bootstrap();
    let target = &to.broker.bootstrap();
    clients.create(source, TOPIC, 2, json!({}))?;
    clients.produce(source, TOPIC, 20)?;
    let mut config = worker::offset_preserving("secured", source, target, TOPIC);
    config["source"] = from.side.clone();
    config["target"] = to.side.clone();

    // Reserved, so that nothing listens there.
    let closed = Port::reserve()?;
    let address = format!("127.0.0.1:{}", closed.number());
    let mut wrong = config.clone();
    wrong["source"]["bootstrapServers"] = address.as_str().into();
    let worker = Worker::start(context, &wrong)?;
    let mut check = || {
        worker.wait_for_problem(&["SourceUnavailable", &address])?;

        wrong = config.clone();
        wrong["source"]["tls"] = to.side["tls"].clone();
        worker.configure(&wrong)?;
        worker.wait_for_problem(&["SourceAuthenticationFailed", "certificate"])?;

        // Only the password files change from here on.
        let [source_password, target_password] =
            [&from, &to].map(|side| side.broker.volume().file("password"));
        std::fs::write(&source_password, WRONG_PASSWORD)?;
        worker.configure(&config)?;
        worker.wait_for_problem(&["SourceAuthenticationFailed", "SCRAM"])?;
        std::fs::write(&target_password, WRONG_PASSWORD)?;
        std::fs::write(&source_password, PASSWORD)?;
        worker.wait_for_problem(&["TargetAuthenticationFailed"])?;
        let printed = worker.get("/status")? + &std::fs::read_to_string(worker.process.log())?;
        ensure!(!printed.contains("mistyped"), "the worker printed a password");
        std::fs::write(&target_password, PASSWORD)?;
        clients.wait_for_identical(source, target, TOPIC)
    };
    worker.explain(check())?;
    worker.stop()
}
