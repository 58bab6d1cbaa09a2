//! The stage `kerberos`: GSSAPI logins with tickets of MIT's KDC, and delegation tokens. With `--full`, every check also runs
//! against Apache Kafka, which proves the expected values and Ottla's client.

mod between_nodes;
mod clients;
mod keys;
mod logins;
mod principals;
mod realms;
mod tickets;
mod token_tool;
mod tokens;

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;

use self::realms::Realms;
use crate::harness::broker::Kind;
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

/// The deadline of every wait.
const LIMIT: Duration = Duration::from_secs(90);

type Part = (&'static str, fn(&mut Realms<'_>) -> Result<()>);

const STANDARD: [Part; 3] = [
    ("logins", clients::java_and_ottla),
    ("a token's life", tokens::life_cycle),
    ("refused tickets", tickets::misdirected_and_replayed),
];

const FULL: [Part; 9] = [
    ("other clients", clients::others),
    ("principals", principals::run),
    ("clocks", tickets::clocks),
    ("errors of ottla", clients::errors),
    ("kafka-delegation-tokens", token_tool::run),
    ("logins between nodes", between_nodes::run),
    ("key versions", keys::versions),
    ("encryption types", keys::encryption_types),
    ("RC4", keys::rc4),
];

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut kinds = BTreeSet::from([context.broker_kind()]);
    kinds.extend(context.full().then_some(Kind::Kafka));

    for kind in kinds {
        let mut realms = Realms::start(context, kind)?;
        for (name, part) in STANDARD.iter().chain(FULL.iter().filter(|_| context.full())) {
            let result = part(&mut realms);
            realms.check(format_args!("{name}: runs to completion"), result);
        }
        if kind == Kind::Ottla {
            realms.check("the log has no key and no HMAC", realms.find_no_secret());
        }

        checks.add(realms.tally());
        let stopped = if context.full() {
            tokens::survive_a_change_of_broker(realms)
        } else {
            realms.broker.stop(&[]).map(drop)
        };
        checks.check(
            format_args!("{kind}: stops cleanly, and with --full the other broker takes its tokens"),
            stopped,
        );
    }
    Ok(checks.tally())
}
