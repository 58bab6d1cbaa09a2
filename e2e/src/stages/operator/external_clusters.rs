//! The stage `external-clusters`: the operator manages an Apache Kafka, over TLS and as a user who is no super user.
//!
//! Kafka's metadata log is the judge of whether anything was written. Each scenario has names of its own, and sets the
//! cluster's spec that it needs.

mod cluster;
mod export;
mod external_cluster;
mod kafka;
mod moves;
mod others;
mod tools;
mod topics;
mod users;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};
use external_cluster::ExternalCluster;
use kafka::Version;

/// The last scenario changes these CRDs, which ends their watches with a warning.
const CHANGED_CRDS: [&str; 2] = ["kafkaexternalclusters", "kafkagroups"];

type Scenario = (&'static str, fn(&mut ExternalCluster<'_>) -> Result<()>);

const QUICK: &[Scenario] = &[
    // First, because it adopts all that the Kafka has.
    ("applying an export changes nothing", export::round_trip),
    ("mode Observe reports differences and writes nothing", cluster::observe),
    ("a topic is changed only if adopted, and deleted only if allowed", topics::adoption_and_deletion),
    (
        "a new user logs in with its Secret, and loses access only if that is allowed",
        users::creation_and_deletion,
    ),
];

const FULL: &[Scenario] = &[
    ("an export names what its login may not read", export::missing_permissions),
    ("the console shows the cluster and its owners", tools::console),
    ("ottla status and ottla report include the cluster", tools::status_and_report),
    ("an adopted user keeps its password", users::adoption),
    ("the operator's login and reserved users are never changed", users::reserved),
    ("a recreated topic is neither changed nor deleted", topics::recreated),
    ("a fight with another manager is reported, and ends", topics::another_manager),
    ("a refusal stalls only its own topic", topics::refusals),
    ("without permissions on the cluster, only users stall", users::missing_permissions),
    ("policies limit resources and no other client", topics::policies),
    ("the configs of groups", others::groups),
    ("subjects in the cluster's registry", others::schemas),
    ("a user whose deletion is missed keeps only its denials", users::missed_deletion),
    ("a password outlives a lost Secret and a removed field", users::kept_password),
    ("two clusters for one Kafka share their claims and logins", cluster::siblings),
    ("grants limit other namespaces", cluster::grants),
    ("wrong logins and addresses are named, and a certificate works", cluster::connections),
    ("neither a restart nor the cluster's deletion writes anything", cluster::restart_and_deletion),
    ("resources move to a KafkaCluster and delete nothing", moves::to_own_cluster),
    ("a KafkaCluster with the same name takes no resource", moves::same_name),
    ("old CRDs are named, and a KafkaCluster's resources work with them", moves::without_crd),
];

pub fn run(context: &Context) -> Result<Tally> {
    let mut versions = vec![Version::Oracle];
    let mut scenarios = QUICK.to_vec();
    if context.full() {
        versions.push(Version::Three);
        scenarios.extend(FULL);
    }

    let mut checks = Checks::new();
    for version in versions {
        let mut external = ExternalCluster::start(context, version)?;
        for (name, scenario) in &scenarios {
            checks.check(format_args!("{version}: {name}"), scenario(&mut external));
        }
        checks
            .check(format_args!("{version}: the operator's log"), external.fixture.check_log(&CHANGED_CRDS));
    }
    Ok(checks.tally())
}
