//! The stage `clients`: one scenario through the newest releases of common client libraries, and through an old one
//! that is still widely deployed. `e2e/compat/clients/README.md` describes the drivers that run it.

mod scenario;

use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};

use self::scenario::Scenario;
use crate::harness::broker::Broker;
use crate::harness::clients::batch;
use crate::harness::clients::drivers::{CLIENTS, java_program};
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};

/// How long a driver may take for the whole scenario.
const LIMIT: Duration = Duration::from_secs(300);

/// Runs the scenario with every client against one broker.
pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let settings = [
        ("offsets.topic.num.partitions", "4"),
        ("transaction.state.log.num.partitions", "4"),
        ("auto.create.topics.enable", "false"),
        ("group.consumer.min.heartbeat.interval.ms", "200"),
        ("group.consumer.heartbeat.interval.ms", "200"),
    ];

    let broker = Broker::start(context, context.broker_kind(), &settings)?;
    let connection = [("bootstrap.servers", broker.bootstrap())];
    for (name, driver) in &CLIENTS {
        let mut command = driver.command(context, name)?;
        command.args(connection.iter().map(|(key, value)| format!("{key}={value}")));
        let scenario = Scenario::new(name);
        let played = play(name, &mut command, &scenario, &mut checks);
        if checks.check(format_args!("{name}: runs every command"), played) {
            let stored = check_batches(&broker, name, &scenario);
            checks.check(format_args!("{name}: batches keep their codec and producer id"), stored);
        }
    }

    checks.check("kafka-clients: transactions commit, abort and fence", transactions(context, &broker));
    checks.check(
        "kafka-clients: a group migrates to the consumer protocol and back",
        consumer_groups(context, &broker),
    );
    checks.check("the broker's log", broker.stop(&[]).map(drop));
    Ok(checks.tally())
}

/// Sends the scenario's commands to the driver and checks each result. Fails if the driver exits early.
fn play(name: &str, driver: &mut Command, scenario: &Scenario, checks: &mut Checks) -> Result<()> {
    let commands: String = scenario.steps.iter().map(|step| format!("{}\n", step.command)).collect();
    let output = process::run_with_input(name, driver, process::input(&commands)?, LIMIT)?;
    let results: Vec<&str> = output.stdout.lines().collect();
    for (step, result) in scenario.steps.iter().zip(&results) {
        checks.check(format_args!("{name}: {}", step.name), step.check(result));
    }

    ensure!(
        output.status.success() && results.len() == scenario.steps.len(),
        "the driver exited ({}) at \"{}\":\n{}",
        output.status,
        scenario.steps.get(results.len()).map_or("its shutdown", |step| &step.name),
        process::tail(&output.stderr, 40)
    );
    Ok(())
}

/// Runs `Transactions.java`: four transactions with records and offsets, of which the second is aborted and the third is
/// fenced by another producer.
fn transactions(context: &Context, broker: &Broker) -> Result<()> {
    const TOPIC: &str = "transactions";
    const EXPECTED: [&str; 6] = [
        "open: Ongoing in 3 partitions",
        "old producer: fenced",
        "offset: 1",
        "read_committed: committed last",
        "read_uncommitted: committed aborted fenced last",
        "listed: true",
    ];
    broker.create_topic(TOPIC, 2, &[])?;
    expect_output(context, "Transactions", [&broker.bootstrap(), TOPIC], &EXPECTED)
}

/// Runs `ConsumerGroups.java`. No record is received twice, because each new owner finds the committed offset.
fn consumer_groups(context: &Context, broker: &Broker) -> Result<()> {
    const TOPIC: &str = "migrating";
    const EXPECTED: [&str; 6] = [
        "classic: Classic [6], 6 records",
        "upgraded: Consumer [3, 3], 12 records",
        "static member with a regex: Consumer [2, 2, 2], 18 records",
        "restarted: Consumer [2, 2, 2], 24 records",
        "same epoch: true",
        "downgraded: Classic [6], 30 records",
    ];
    broker.create_topic(TOPIC, 6, &[])?;
    expect_output(context, "ConsumerGroups", [&broker.bootstrap(), TOPIC], &EXPECTED)
}

fn expect_output(context: &Context, main_class: &str, arguments: [&str; 2], expected: &[&str]) -> Result<()> {
    let output = process::run(main_class, java_program(context, main_class)?.args(arguments), LIMIT)?;
    ensure!(
        output.status.success() && output.stdout.lines().eq(expected.iter().copied()),
        "expected {expected:#?}, but the program ({}) printed:\n{}{}",
        output.status,
        output.stdout,
        process::tail(&output.stderr, 40)
    );
    Ok(())
}

/// Proves that the driver really compressed and really was idempotent, which a consumer cannot see.
fn check_batches(broker: &Broker, topic: &str, scenario: &Scenario) -> Result<()> {
    for (partition, records) in (0..).zip(&scenario.partitions) {
        let log = broker.probe()?.fetch_all(topic, partition, 0)?;
        let mut stored = Vec::new();
        for (base_offset, bytes) in batch::split(&log) {
            // The low bits of the attributes, and the sign of the producer id.
            let codec = bytes[22] & 0x07;
            let is_idempotent = bytes[43] & 0x80 == 0;
            stored.extend((base_offset..batch::next_offset(bytes)).map(|_| (codec, is_idempotent)));
        }

        let expected: Vec<_> =
            records.iter().map(|record| (record.codec.id(), record.is_idempotent)).collect();
        ensure!(
            stored == expected,
            "the (codec, idempotent) of the records in partition {partition} are {stored:?}, not {expected:?}"
        );
    }
    Ok(())
}
