//! Every client library with every way to authenticate.

use anyhow::Result;

use super::driver::Driver;
use super::setup::{Login, MECHANISMS, PRIVATE_TOPIC, Secured, USER};
use crate::harness::clients::drivers::CLIENTS;
use crate::harness::context::Context;
use crate::harness::tally::Checks;

const SASL_LISTENERS: [&str; 2] = ["SASL_PLAINTEXT", "SASL_SSL"];

pub(super) fn names() -> impl Iterator<Item = &'static str> {
    CLIENTS.iter().map(|(name, _)| *name).chain(["librdkafka", "kafka-python"])
}

/// The client's own topic, which is also the name of its group.
pub(super) fn topic(client: &str) -> String {
    format!("app.{client}")
}

/// With each login the client writes a record, reads it in a group, and is refused a topic that its ACLs do not cover.
pub(super) fn run(context: &Context, secured: &Secured, name: &str, checks: &mut Checks) -> Result<()> {
    let mut driver = Driver::start(context, secured, name)?;
    let topic = topic(name);
    // Without --full a mechanism is used on one of the two listeners, which alternates between clients.
    let position = names().position(|client| client == name).unwrap_or_default();
    let mut sasl = Vec::new();
    for (index, mechanism) in MECHANISMS.into_iter().enumerate() {
        let is_used = |listener: &usize| context.full() || (position + index + listener).is_multiple_of(2);
        sasl.extend((0..2).filter(is_used).map(|listener| (SASL_LISTENERS[listener], mechanism)));
    }
    let mut logins = vec![("SSL", Login::Anonymous), ("MTLS", Login::Certificate)];
    logins.extend(sasl.iter().map(|(listener, mechanism)| (*listener, Login::with(mechanism))));

    for (offset, (listener, login)) in logins.into_iter().enumerate() {
        driver.connect(&secured.client_file(listener, login)?)?;
        // Larger than a TLS record.
        let record = format!("0,1700000000000,key,{},header,{offset}", "v".repeat(20_000));
        let round_trip = driver
            .expect(&format!("produce {topic} none idempotent {record}"), &offset.to_string())
            .and_then(|()| {
                driver.expect(&format!("consume {topic} {topic} 1"), &format!("{record}@{offset}"))
            })
            .map_err(|error| anyhow::anyhow!("{}", format!("{error:#}").replace(&record, "RECORD")));

        if !checks
            .check(format_args!("{name}: produces and consumes on {listener} with {login:?}"), round_trip)
        {
            // The later offsets would be wrong too.
            return Ok(());
        }

        if !matches!(login, Login::Anonymous) {
            let denied = driver.expect_error(PRIVATE_TOPIC, "authoriz");
            checks.check(format_args!("{name}: ACLs apply on {listener} with {login:?}"), denied);
        }
    }
    // sarama 1.38 uses SaslHandshake v0, after which a broker can only close the connection.
    let refusal = if name == "sarama-1.38" { "eof" } else { "authentication" };
    for (listener, mechanism) in sasl.into_iter().filter(|(_, mechanism)| *mechanism != "OAUTHBEARER") {
        driver.connect(&secured.client_file(listener, Login::Password(mechanism, USER, "wrong"))?)?;
        let refused = driver.expect_error(&topic, refusal);
        checks.check(
            format_args!("{name}: a wrong password is refused on {listener} with {mechanism}"),
            refused,
        );
    }
    Ok(())
}
