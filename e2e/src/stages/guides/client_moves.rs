//! The stage `client-moves`: what running clients do when their bootstrap address leads to a promoted cluster.
//!
//! Clients reach Apache Kafka through forwarders, which are closed before the promotion. The bootstrap port then leads to
//! Ottla, which has another cluster id, other topic ids and lower leader epochs. What each client does must be in the manual's
//! table. After a restart all must work, and no acknowledged record may be missing.

mod forwarder;

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use self::forwarder::Forwarder;
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::clients::applications::{self, Application, LIBRARIES, Role};
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::mirror::clients::Clients;
use crate::harness::mirror::worker::{Worker, offset_preserving};
use crate::harness::mirror::{TARGET_CLUSTER_ID, start_broker};
use crate::harness::ottla::Ottla;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::eventually;

const PAGE: &str = "docs/migrate/keep-clients.md";
const ORDERS: &str = "orders";
/// The groups start here, so a lower offset shows that a consumer has lost its position.
const FIRST_OFFSET: i64 = 5;
const SOURCE_RECORD_COUNT: u32 = 20;
/// How long clients are observed. Most libraries refresh their metadata after five minutes.
const OBSERVATION: Duration = Duration::from_secs(360);

pub fn run(context: &Context) -> Result<Tally> {
    let [bootstrap, advertised, listening] = [Port::reserve()?, Port::reserve()?, Port::reserve()?];
    let mut clients = Clients::start(context)?;
    let source = start_source(context, address(&listening), address(&advertised))?;
    let target = start_broker(context, Kind::Ottla, TARGET_CLUSTER_ID)?;

    eventually("the first records", || clients.produce(&source.bootstrap(), ORDERS, SOURCE_RECORD_COUNT))?;
    for (group, _) in LIBRARIES {
        clients.commit(&source.bootstrap(), group, ORDERS, FIRST_OFFSET)?;
    }

    let old_service = Forwarder::start(&bootstrap, address(&listening))?;
    let old_broker = Forwarder::start(&advertised, address(&listening))?;
    let mut applications = applications::start_all(context, &address(&bootstrap).to_string())?;
    for application in &applications {
        wait_until_working(application, &mut clients, &source)?;
    }

    old_service.stop()?;
    old_broker.stop()?;
    promote(context, &source, &target)?;
    source.kill()?;

    // A consumer that resets its position to the end skips these.
    eventually("a write to the promoted topic", || clients.produce(&target.bootstrap(), ORDERS, 10))?;
    applications.iter_mut().try_for_each(Application::mark)?;
    let new_service = Forwarder::start(&bootstrap, target.address())?;
    observe(&applications, &mut clients, &target)?;

    let mut checks = Checks::new();
    let page = std::fs::read_to_string(context.root().join(PAGE))?;
    let mut behaviours = Vec::new();
    for application in &mut applications {
        let behaviour = behaviour(application)?;
        println!("  {application}: {behaviour:?}");
        checks.check(
            format_args!("{application} does what the manual says"),
            is_documented(&page, application, behaviour),
        );

        behaviours.push(behaviour);
        application.restart()?;
    }

    clients.produce(&target.bootstrap(), ORDERS, 10)?;
    for (application, behaviour) in applications.iter().zip(behaviours) {
        checks.check(
            format_args!("{application} works after a restart"),
            wait_until_working(application, &mut clients, &target),
        );
        if behaviour != Behaviour::Skips {
            checks.check(
                format_args!("{application} has lost no record"),
                has_lost_nothing(context, application, &target),
            );
        }
    }

    new_service.stop()?;
    Ok(checks.tally())
}

/// What a client does without a restart, by its word in the manual's table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Behaviour {
    Follows,
    Stalls,
    Skips,
    Rewinds,
}

fn address(port: &Port) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port.number()).into()
}

/// Apache Kafka with all topics, and with a second listener for the applications.
fn start_source(context: &Context, listening: SocketAddr, advertised: SocketAddr) -> Result<Broker> {
    let mut volume = Volume::new(context, &[])?;
    let direct = volume.address();
    let controller = volume.controller_address();
    volume.add_java_option("-XX:TieredStopAtLevel=1");
    volume.configure(&[
        ("listeners", &format!("PLAINTEXT://{direct},APPS://{listening},CONTROLLER://{controller}")),
        ("advertised.listeners", &format!("PLAINTEXT://{direct},APPS://{advertised}")),
        ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,APPS:PLAINTEXT,CONTROLLER:PLAINTEXT"),
        ("offsets.topic.num.partitions", "1"),
    ])?;
    volume.format(context, Kind::Ottla)?.success("storage format")?;

    let mut source = volume.start(context, Kind::Kafka)?;
    for topic in LIBRARIES.map(|(name, _)| name).into_iter().chain([ORDERS]) {
        source.create_topic(topic, 1, &[])?;
    }

    // Restarts raise the leader epochs above those of a new cluster.
    for _ in 0..2 {
        source = source.kill()?.start(context, Kind::Kafka)?;
    }
    Ok(source)
}

/// Waits until the application has new records, and a consumer has committed all.
fn wait_until_working(application: &Application, clients: &mut Clients, broker: &Broker) -> Result<()> {
    eventually(&application.to_string(), || {
        ensure!(
            !application.records_since_mark()?.is_empty(),
            "it has no new record: {}",
            application.tail()?
        );

        if application.role == Role::Consumer {
            let end = clients.ends(&broker.bootstrap(), ORDERS)?[0];
            let committed = clients.committed(&broker.bootstrap(), application.library, ORDERS)?;
            ensure!(committed == Some(end), "it has committed {committed:?} of {end}");
        }
        Ok(())
    })
}

fn promote(context: &Context, source: &Broker, target: &Broker) -> Result<()> {
    let mut link = offset_preserving("move", &source.bootstrap(), &target.bootstrap(), ".*");
    let worker = Worker::start(context, &link)?;
    let wait_for_all = |state: &str| {
        worker.wait_for_report(&format!("all topics to be {state}"), |report| {
            let topics = report["topics"].as_object().into_iter().flat_map(|topics| topics.values());
            topics.filter(|topic| topic["state"] == state).count() == LIBRARIES.len() + 1
        })
    };
    wait_for_all("Mirroring")?;

    link["state"] = "Promoted".into();
    link["writersStopped"] = true.into();
    worker.configure(&link)?;
    wait_for_all("Promoted")?;
    worker.stop()
}

/// Writes a record each second, until all applications have resumed or the [`OBSERVATION`] ends.
fn observe(applications: &[Application], clients: &mut Clients, target: &Broker) -> Result<()> {
    let started = Instant::now();
    let mut waiting: Vec<&Application> = applications.iter().collect();

    while !waiting.is_empty() && started.elapsed() < OBSERVATION {
        clients.produce(&target.bootstrap(), ORDERS, 1)?;
        std::thread::sleep(Duration::from_secs(1));

        for application in std::mem::take(&mut waiting) {
            if application.records_since_mark()?.is_empty() {
                waiting.push(application);
            } else {
                println!("  {application} has resumed after {} s", started.elapsed().as_secs());
            }
        }
    }
    Ok(())
}

fn behaviour(application: &Application) -> Result<Behaviour> {
    let records = application.records_since_mark()?;
    Ok(if records.is_empty() {
        Behaviour::Stalls
    } else if application.role == Role::Producer {
        Behaviour::Follows
    } else if first_gap(&application.records()?).is_some() {
        Behaviour::Skips
    } else if records.iter().any(|offset| *offset < FIRST_OFFSET) {
        Behaviour::Rewinds
    } else {
        Behaviour::Follows
    })
}

fn first_gap(offsets: &[i64]) -> Option<i64> {
    (FIRST_OFFSET..*offsets.iter().max()?).find(|offset| !offsets.contains(offset))
}

fn is_documented(page: &str, application: &Application, behaviour: Behaviour) -> Result<()> {
    let start = format!("| `{}`", application.library);
    let row = page.lines().find(|line| line.starts_with(&start));
    let column = if application.role == Role::Producer { 3 } else { 4 };
    let cell = row
        .and_then(|row| row.split('|').nth(column))
        .with_context(|| format!("{PAGE} has no row for it"))?;

    let word = format!("{behaviour:?}").to_lowercase();
    ensure!(cell.contains(&word), "it {word}, but {PAGE} says '{}':\n{}", cell.trim(), application.tail()?);
    Ok(())
}

fn has_lost_nothing(context: &Context, application: &Application, target: &Broker) -> Result<()> {
    let records = application.records()?;
    if application.role == Role::Consumer {
        let gap = first_gap(&records);
        ensure!(gap.is_none(), "it has not received the offset {gap:?}");
        return Ok(());
    }

    let consume = ["consume", application.library, "--from-beginning", "--exit-at-end"];
    let output = Ottla::new(context)?.args(consume).bootstrap_variable(&target.bootstrap()).run()?;
    let stored: BTreeSet<i64> = output.stdout.lines().map(str::parse).collect::<Result<_, _>>()?;

    let missing: Vec<&i64> = records.iter().filter(|value| !stored.contains(value)).collect();
    ensure!(missing.is_empty(), "the target lacks the acknowledged values {missing:?}");
    Ok(())
}
