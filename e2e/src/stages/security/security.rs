//! The stage `security`: other projects' clients and tools, and `ottla`, against one broker with TLS, SASL, ACLs and
//! quotas. Keys, certificates and tokens are made for each run.

mod clients;
mod driver;
mod oauth;
mod setup;
mod tools;

use std::time::Duration;

use anyhow::{Result, ensure};

use self::driver::Driver;
use self::setup::{Login, Secured};
use crate::harness::broker::Kind;
use crate::harness::compat::kafka_tools::Jvm;
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait;

/// The deadline of every wait.
const LIMIT: Duration = Duration::from_secs(120);
/// A topic that every user of the stage may use.
const SHARED_TOPIC: &str = "app.shared";

/// The clients and the tools run side by side, because each mostly waits.
pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    // Before the threads, which would otherwise copy the program at the same time.
    context.cli()?;

    let running = Secured::start(context)?;
    let secured = &running;
    std::thread::scope(|scope| {
        let spawn = |name: &'static str, part: Part| {
            scope.spawn(move || {
                let mut checks = Checks::new();
                let result = part(context, secured, name, &mut checks);
                checks.check(format_args!("{name}: runs to completion"), result);
                checks.tally()
            })
        };

        let mut threads: Vec<_> = clients::names().map(|name| spawn(name, clients::run)).collect();
        threads.push(spawn("tools", administer));
        for thread in threads {
            checks.add(thread.join().expect("a panic ends the process"));
        }
    });

    // Last, because it withdraws the key of the clients' token.
    let rotated = oauth::check(secured, &mut checks);
    checks.check("the identity provider rotates its key", rotated);
    checks.check("the broker's log", running.broker.stop(&[]).map(drop));
    Ok(checks.tally())
}

type Part = fn(&Context, &Secured, &str, &mut Checks) -> Result<()>;

/// Runs the command line tools, and checks what a running Java client sees of changes to the broker.
fn administer(context: &Context, secured: &Secured, _name: &str, checks: &mut Checks) -> Result<()> {
    let mut jvm = Jvm::start(context, None)?;
    let mut java = Driver::start(context, secured, "kafka-clients")?;

    // The broker notices the new file while the tools run.
    java.connect(&secured.client_file("REPLACED", Login::Anonymous)?)?;
    java.expect(&format!("describe {SHARED_TOPIC}"), "1")?;
    let trusting_new = secured.replace_certificate()?;
    if secured.broker.kind() == Kind::Kafka {
        // Apache Kafka reads a store again only when its location is set.
        let location = secured.replaced_store().display().to_string();
        let config = format!("listener.name.replaced.ssl.keystore.location={location}");
        let arguments = ["--alter", "--broker", "1", "--add-config", &config];
        let (code, printed) = jvm.run("configs", &secured.broker.bootstrap(), &arguments, "")?;
        ensure!(code == 0, "kafka-configs failed: {printed}");
    }
    tools::run(context, secured, &mut jvm, checks)?;
    let served = wait::until_slowly("the new certificate", LIMIT, || {
        let arguments = ["topics", "list", "--command-config", &trusting_new.display().to_string()];
        Ok(Ottla::new(context)?.args(arguments).input("").output()?.status.success().then_some(()))
    });
    checks.check("a replaced certificate is served", served);
    // This client does not trust the new CA, so it cannot have reconnected.
    let survived = java.expect(&format!("describe {SHARED_TOPIC}"), "1");
    checks.check("a connection outlives the replacement of the certificate", survived);

    for mechanism in context.by_depth(&setup::MECHANISMS[2..3], &setup::MECHANISMS, &setup::MECHANISMS) {
        java.connect(&secured.client_file("REAUTH", Login::with(mechanism))?)?;
        let renewed = java.expect(&format!("await {SHARED_TOPIC} successful-reauthentication-total 1"), "0");
        checks.check(format_args!("a producer re-authenticates with {mechanism} without a retry"), renewed);
    }

    // `tools.yaml` has created this user and its quota of 1 KiB a second.
    java.connect(&secured.client_file("SASL_SSL", Login::Password("SCRAM-SHA-512", "slow", "slow-secret"))?)?;
    let throttled = java.expect(&format!("await {SHARED_TOPIC} produce-throttle-time-max 4000"), "0");
    checks.check("a produce quota gives the producer a throttle time", throttled);
    Ok(())
}
