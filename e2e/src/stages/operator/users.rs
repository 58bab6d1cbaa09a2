//! The stage `users`: `KafkaUser` resources against a real API server and a real broker. It covers logins with the
//! Secrets, ownership, grants, drift, a killed operator, and the operator's memory with many users.

mod credentials;
mod ownership;
mod scale;
mod secured_cluster;

use std::time::Instant;

use anyhow::Result;

use self::secured_cluster::SecuredCluster;
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

/// The name of a scenario, and the scenario.
type Scenario = (&'static str, fn(&mut SecuredCluster<'_>) -> Result<()>);

const SCENARIOS: &[Scenario] = &[
    ("a SCRAM user's Secret alone gives exactly the declared permissions", credentials::scram),
    ("generated and given passwords are rotated", credentials::rotated),
    ("a certificate is refused after a forced renewal and after deletion", credentials::revoked),
    ("no Secret of another owner is overwritten or read as a password", ownership::secrets),
    ("a manually created user is kept until it is adopted", ownership::adopted),
    ("one resource owns a principal", ownership::duplicates),
    ("a grant limits users and topics, and its revocation removes the permissions", ownership::granted),
    ("deleting a namespace deletes its users", ownership::namespace_deleted),
    ("drift is reported and corrected; what matches is not written", ownership::drift),
    ("an operator that is killed 10 times leaves every user usable", scale::killed),
    ("a cluster that is created again issues its users' certificates again", credentials::recreated),
    ("no password or key is in a status, an event or the log", credentials::undisclosed),
    ("many users at once", scale::many),
];

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut secured = SecuredCluster::new(context)?;
    for (name, scenario) in SCENARIOS {
        let started = Instant::now();
        checks.check(name, scenario(&mut secured));
        println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
    }
    checks.check("nothing unexpected in the operator's log", secured.fixture.check_log(&[]));
    Ok(checks.tally())
}
