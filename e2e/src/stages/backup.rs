//! The stage `backup`: clusters under `ottla up` are lost, and restored from their buckets.

mod copies;
mod faults;
mod lab;
mod mistakes;
mod names;
mod restores;
mod topics;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::minio::Minio;
use crate::harness::mirror::clients::Clients;
use crate::harness::tally::{Checks, Tally};
use lab::Lab;

/// Each has a bucket of its own.
type Scenario = (&'static str, fn(&mut Lab<'_>) -> Result<()>);

const STANDARD: &[Scenario] = &[
    ("a drill has all records and offsets, and changes no byte of the bucket", restores::drill),
    ("points are written, pinned and deleted on request", mistakes::commands),
    ("whatever the list prints names a point", names::listed),
    ("a deleted topic comes back: to a point, to a time, and through SIGKILL", topics::deleted),
    ("a copy restores alone, as a drill and with a takeover", copies::restores_alone),
];

const ON_EACH_STORE: &[Scenario] = &[
    (
        "a point restores whole after a wrong retention, tombstones, a lost segment and all disks",
        mistakes::all,
    ),
    ("one broker takes over from three that still run", restores::takeover),
    ("an older point has a deleted topic", restores::deleted_topic),
    ("a restore from three onto five brokers survives SIGKILL", faults::kills),
    ("verify and export accept a compacted topic that is being written", faults::live),
];

const ON_A_DIRECTORY: &[Scenario] = &[
    ("the same manifest gets its users and schemas back", restores::accounts),
    ("the original's retention applies until the manifest sets one", restores::retention),
    ("each missing or corrupt object is named", faults::corruption),
    ("ottla start restores, and says why producers must wait", faults::variables),
];

const ON_MINIO: &[Scenario] =
    &[("a copy needs no permission to delete, and follows a takeover", copies::least_permissions)];

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut clients = Clients::start(context)?;
    let mut run_on = |name: &str, minio: Option<&Minio>, scenarios: &[&[Scenario]]| {
        for (index, (what, scenario)) in scenarios.concat().into_iter().enumerate() {
            let outcome =
                Lab::new(context, &mut clients, minio, index).and_then(|mut lab| scenario(&mut lab));
            checks.check(
                format_args!("{name}: {what}"),
                outcome.and(clients.call("close", "", serde_json::json!({}))),
            );
        }
    };
    run_on("a directory", None, &[STANDARD]);
    if context.full() {
        run_on("a directory", None, &[ON_EACH_STORE, ON_A_DIRECTORY]);
        run_on("MinIO", Some(&Minio::start(context)?), &[STANDARD, ON_EACH_STORE, ON_MINIO]);
    }
    Ok(checks.tally())
}
