//! The stage `acl-oracle`: authorization, SASL errors and the security admin APIs against Apache Kafka's.
//!
//! The requests are in `e2e/oracle/acls`, and [`answers`] compares the responses. At the end the two brokers swap
//! their volumes, so that each reads the ACLs, quotas, credentials and consumer groups that the other stored.

mod users;

use anyhow::Result;

use crate::harness::broker::answers::{self, Addresses, Request};
use crate::harness::broker::listeners::{AUTHORIZER, Listeners};
use crate::harness::broker::{Broker, Kind, Volume, audit};
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

const SETTINGS: [(&str, &str); 10] = [
    answers::NO_RETENTION_CHECK,
    ("share.coordinator.state.topic.num.partitions", "1"),
    ("offsets.topic.num.partitions", "1"),
    ("transaction.state.log.num.partitions", "1"),
    // On a busy machine the whole matrix leaves some connections idle for longer than the default.
    ("connections.max.idle.ms", "3600000"),
    // The members of setup.yaml send no heartbeats, and their assignments must not depend on timing.
    ("group.consumer.max.session.timeout.ms", "3600000"),
    ("group.consumer.session.timeout.ms", "3600000"),
    ("group.streams.max.session.timeout.ms", "3600000"),
    ("group.streams.session.timeout.ms", "3600000"),
    ("group.consumer.assignment.interval.ms", "0"),
];
const LISTENERS: [(&str, &str); 2] = [("SASL", "SASL_PLAINTEXT"), ("SASL_CONTROLLER", "SASL_PLAINTEXT")];
const UNSIGNED_TOKENS: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required \
                               unsecuredLoginStringClaim_sub=\"unused\" unsecuredValidatorAllowableClockSkewMs=\"1000\";";

/// A running broker and its SASL listeners.
struct Node {
    broker: Broker,
    listeners: Listeners,
}

/// Every request is a check, however many users send it.
pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut users = users::generate(context.full());
    if context.broker_kind() == Kind::Ottla {
        users.extend(users::members(&users));
    }
    let names: Vec<&str> = users.iter().map(|user| user.name.as_str()).collect();
    let read = |file: &str| answers::read(context, &format!("acls/{file}.yaml"));
    let kind = context.broker_kind();

    let mut requests = read("admin")?;
    requests.extend(read("handshake")?);
    let kafka = Node::create(context, Kind::Kafka, &names)?;
    let other = Node::create(context, kind, &names)?;
    let addresses = || [kafka.addresses(), other.addresses()];
    answers::check(context, &requests, addresses(), &mut checks)?;

    let acls: Vec<_> = users.iter().flat_map(|user| user.acls.clone()).collect();
    for node in [&kafka, &other] {
        node.broker.probe()?.create_acls(&acls)?;
    }
    let mut requests = read("setup")?;
    let matrix = matrix(context, read("matrix")?, &names);
    let count: usize = matrix.iter().map(|request| request.users.len() * request.versions.len().max(1)).sum();
    println!("  {} users with {} ACLs send {count} requests", users.len(), acls.len());
    requests.extend(matrix);
    answers::check(context, &requests, addresses(), &mut checks)?;

    if kind == Kind::Ottla {
        let events = audit::events(&other.broker.log()?)?;
        checks.check(
            "the audit log has every change",
            audit::check_against_metadata(context, other.broker.volume(), &events),
        );
    }

    let of_kafka = kafka.stop()?;
    let of_other = other.stop()?;
    let kafka = Node::start(context, Kind::Kafka, of_other)?;
    let other = Node::start(context, kind, of_kafka)?;
    answers::check(context, &read("stored")?, [kafka.addresses(), other.addresses()], &mut checks)?;
    kafka.broker.kill()?;
    checks.check("the broker's log", other.stop().map(drop));
    Ok(checks.tally())
}

/// Has every user send each request, and then checks that no API was left out.
fn matrix(context: &Context, mut requests: Vec<Request>, users: &[&str]) -> Vec<Request> {
    for request in &mut requests {
        request.users = users.iter().map(|user| (*user).to_owned()).collect();
        // Ottla refuses it to a session with groups.
        if request.api == "CreateDelegationToken" {
            request.users.retain(|user| !user.starts_with(users::MEMBER_PREFIX));
        }
        if context.broker_kind() == Kind::Kafka && request.kafka_listener.is_some() {
            request.listener.clone_from(&request.kafka_listener);
        }
        if !context.full() {
            request.versions = request.versions.pop().into_iter().collect();
        }
    }

    // Apache Kafka serves more APIs than the matrix has.
    if context.broker_kind() == Kind::Ottla {
        requests.extend(["broker", "controller"].map(|listener| Request {
            name: format!("the matrix has every API of the {listener}"),
            api: "UntestedApis".to_owned(),
            listener: Some(listener.to_owned()),
            ..Request::default()
        }));
    }
    requests
}

impl Node {
    fn create(context: &Context, kind: Kind, users: &[&str]) -> Result<Node> {
        let mut listeners = Listeners::reserve(&LISTENERS)?;
        for (name, _) in LISTENERS {
            listeners.enable_passwords(name, users);
            listeners.set(name, "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER");
            listeners.set(name, "oauthbearer.sasl.jaas.config", UNSIGNED_TOKENS);
            listeners.set(name, "ottla.sasl.oauthbearer.groups.claim", "groups");
        }
        let volume = Volume::new(context, &[])?;
        listeners.configure(&volume, &[&SETTINGS[..], &AUTHORIZER].concat())?;
        volume.format(context, kind)?.success("storage format")?;
        Node::start(context, kind, (volume, listeners))
    }

    fn start(context: &Context, kind: Kind, (volume, listeners): (Volume, Listeners)) -> Result<Node> {
        Ok(Node { broker: volume.start(context, kind)?, listeners })
    }

    fn stop(self) -> Result<(Volume, Listeners)> {
        // Apache Kafka may stop before it has written the leader epoch checkpoint of a new partition.
        let expected = ["gathering leader epochs from the log", "accepts unsigned OAUTHBEARER tokens"];
        Ok((self.broker.stop(&expected)?.0, self.listeners))
    }

    fn addresses(&self) -> Addresses {
        let mut addresses = answers::addresses(&self.broker);
        addresses.insert("sasl-broker", self.listeners.address("SASL").to_string());
        addresses.insert("sasl-controller", self.listeners.address("SASL_CONTROLLER").to_string());
        addresses
    }
}
