//! The stage `backup`: clusters under `ottla up` are lost, and restored from their buckets.
//!
//! `OTTLA_SCENARIO=a,b` runs only the scenarios named `a` and `b`, on the stores that the run's depth gives them.

mod bucket;
mod copies;
mod deletions;
mod faults;
mod mistakes;
mod names;
mod restores;
mod site;
mod topics;
mod transfers;

use std::time::Instant;

use anyhow::{Context as _, Result, bail};

use crate::harness::context::Context;
use crate::harness::mirror::clients::Clients;
use crate::harness::servers::minio::Minio;
use crate::harness::servers::seaweedfs::SeaweedFs;
use crate::harness::tally::{Checks, Tally};
use bucket::Store;
use site::BackupSite;

/// A name, what is checked, and the check. The name is also the prefix in the store.
type Scenario = (&'static str, &'static str, fn(&mut BackupSite<'_>) -> Result<()>);

/// A scenario on a store.
type Run<'a> = (Store<'a>, Scenario);

const STANDARD: &[Scenario] = &[
    ("drill", "a drill has all records and offsets, and changes no byte of the bucket", restores::drill),
    ("commands", "points are written, pinned and deleted on request", mistakes::commands),
    ("names", "whatever the list prints names a point", names::listed),
    ("topic", "a deleted topic comes back: to a point, to a time, and through SIGKILL", topics::deleted),
    ("copy", "a copy restores alone, as a drill and with a takeover", copies::restores_alone),
];

const ERASURE: Scenario = ("erasure", "deleted records and a deleted topic are erased", deletions::erasure);
const EXPIRY: Scenario = ("expiry", "points expire with the records that only they have", deletions::expiry);
const TRANSFERS: Scenario = (
    "transfers",
    "a transfer application continues from each point with every balance right",
    transfers::continue_from_points,
);

const ON_EACH_STORE: &[Scenario] = &[
    (
        "mistakes",
        "a point restores whole after a wrong retention, tombstones, a lost segment and all disks",
        mistakes::all,
    ),
    (
        "takeover",
        "one broker takes over from three that still run, once that is confirmed",
        restores::takeover,
    ),
    ("older-point", "an older point has a deleted topic", restores::deleted_topic),
    ("kills", "a restore from three onto five brokers survives SIGKILL", faults::kills),
    ("live", "verify and export accept a compacted topic that is being written", faults::live),
];

const ON_A_DIRECTORY: &[Scenario] = &[
    ("accounts", "the same manifest gets its users and schemas back", restores::accounts),
    ("retention", "the original's retention applies until the manifest sets one", restores::retention),
    ("corruption", "each missing or corrupt object is named", faults::corruption),
    ("variables", "ottla start restores, and says why producers must wait", faults::variables),
];

const ON_MINIO: &[Scenario] = &[(
    "permissions",
    "a copy needs no permission to delete, and follows a takeover",
    copies::least_permissions,
)];

const ON_SEAWEEDFS: &[Scenario] = &[(
    "short-listing",
    "restores and an erasure reach the objects that delete markers hide from a listing",
    deletions::short_listing,
)];

pub fn run(context: &Context) -> Result<Tally> {
    let minio = Minio::start(context)?;
    minio.client().enable_versioning()?;
    let seaweedfs = context.full().then(|| SeaweedFs::start(context)).transpose()?;

    let minio = Store::Minio(&minio);
    let mut runs = [on(Store::Directory, &[STANDARD]), on(minio, &[&[ERASURE, TRANSFERS]])].concat();
    // An expiry is minutes of waiting for the brokers' timers, so it runs beside the other scenarios.
    let mut waiting = on(minio, &[&[EXPIRY]]);

    if let Some(seaweedfs) = &seaweedfs {
        seaweedfs.client().enable_versioning()?;
        let seaweedfs = Store::SeaweedFs(seaweedfs);
        runs.extend(on(Store::Directory, &[&[ERASURE], ON_EACH_STORE, ON_A_DIRECTORY]));
        runs.extend(on(minio, &[STANDARD, ON_EACH_STORE, ON_MINIO]));
        runs.extend(on(seaweedfs, &[STANDARD, &[ERASURE], ON_EACH_STORE, ON_SEAWEEDFS]));
        waiting.extend([(Store::Directory, EXPIRY), (seaweedfs, EXPIRY)]);
    }
    keep_selected([&mut runs, &mut waiting])?;

    std::thread::scope(|scope| {
        let waited = scope.spawn(|| run_in_turn(context, &waiting));
        let mut tally = run_in_turn(context, &runs)?;
        tally += waited.join().ok().context("the scenarios that wait have panicked")??;
        Ok(tally)
    })
}

fn on<'a>(store: Store<'a>, scenarios: &[&[Scenario]]) -> Vec<Run<'a>> {
    scenarios.concat().into_iter().map(|scenario| (store, scenario)).collect()
}

/// Applies `OTTLA_SCENARIO`, if it is set.
fn keep_selected(lists: [&mut Vec<Run<'_>>; 2]) -> Result<()> {
    let Ok(selection) = std::env::var("OTTLA_SCENARIO") else { return Ok(()) };
    let selected: Vec<&str> = selection.split(',').collect();

    let known: Vec<&str> = lists.iter().flat_map(|runs| runs.iter()).map(|(_, (name, ..))| *name).collect();
    if let Some(unknown) = selected.iter().find(|name| !known.contains(name)) {
        bail!("OTTLA_SCENARIO: this stage has no scenario '{unknown}' at this depth");
    }

    for runs in lists {
        runs.retain(|(_, (name, ..))| selected.contains(name));
    }
    Ok(())
}

fn run_in_turn(context: &Context, runs: &[Run<'_>]) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut clients = Clients::start(context)?;
    for &(store, (name, what, scenario)) in runs {
        let started = Instant::now();
        let outcome =
            BackupSite::new(context, &mut clients, store, name).and_then(|mut site| scenario(&mut site));
        let closed = clients.call("close", "", serde_json::json!({}));

        println!("  {:5.1} s  {name} on {}", started.elapsed().as_secs_f64(), store.name());
        checks.check(format_args!("{}: {what}", store.name()), outcome.and(closed));
    }
    Ok(checks.tally())
}
