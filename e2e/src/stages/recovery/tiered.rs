//! The stage `tiered`: brokers with a bucket on real stores, under Kafka's Java clients.

mod access;
mod azurite;
mod lifecycle;
mod proxy;
mod reads;
mod site;
mod store;
mod tools;
mod uploads;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::mirror::clients::Clients;
use crate::harness::servers::minio::Minio;
use crate::harness::tally::{Checks, Tally};
use site::TieredSite;
use store::Store;

/// Each has a cluster and a prefix of its own.
type Scenario = (&'static str, fn(&mut TieredSite<'_>) -> Result<()>);

const STANDARD: &[Scenario] = &[
    ("local and remote records give the same results", reads::same_results),
    ("a new replica copies only the tail, and serves everything", lifecycle::new_replica),
    ("an outage stops no producer, and a consumer skips nothing", reads::outage),
];

const FULL: &[Scenario] = &[
    ("a missing bucket is named", access::missing_bucket),
    ("a second cluster only reads until it takes over", access::takeover),
    ("an existing cluster enables and disables tiered storage", lifecycle::feature),
    ("retention empties the bucket", lifecycle::deletion),
    ("a mirror link copies remote records that arrive slowly", reads::mirror_link),
    ("Apache Kafka and Ottla open an export", tools::export),
];

const CORRUPT_UPLOAD: Scenario =
    ("an upload that a proxy corrupts is refused and repeated", uploads::corrupted);
const LOCKED_BUCKET: Scenario =
    ("Object Lock and a KMS key apply, through a proxy", uploads::locked_and_encrypted);

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut clients = Clients::start(context)?;
    let mut run_on = |name: &str, mut store: Store, scenarios: &[&[Scenario]]| {
        for (index, (what, scenario)) in scenarios.concat().into_iter().enumerate() {
            let mut site = TieredSite {
                context,
                clients: &mut clients,
                store: &mut store,
                prefix: format!("test/case {index}"),
            };
            let outcome = scenario(&mut site).and(clients.call("close", "", serde_json::json!({})));
            checks.check(format_args!("{name}: {what}"), outcome);
        }
    };

    let minio = Store::Minio(Minio::start(context)?);
    if context.full() {
        let rotation: Scenario =
            ("wrong credentials are named, and new ones are loaded", access::credentials);
        let corruption: Scenario = ("verify names each missing or corrupt object", tools::corruption);
        let live: Scenario = ("verify accepts a bucket that is being written", tools::live);
        run_on("MinIO", minio, &[STANDARD, FULL, &[CORRUPT_UPLOAD, rotation, live]]);
        run_on(
            "MinIO over TLS",
            Store::Minio(Minio::start(context)?.with_tls()?),
            &[&STANDARD[..1], &[LOCKED_BUCKET]],
        );
        run_on(
            "a directory",
            Store::Directory(context.scratch("bucket")?),
            &[STANDARD, FULL, &[corruption, live]],
        );
        run_on(
            "Azurite",
            Store::Azurite(azurite::Azurite::start(context)?),
            &[STANDARD, FULL, &[CORRUPT_UPLOAD, rotation]],
        );
    } else {
        run_on("MinIO", minio, &[STANDARD, &[CORRUPT_UPLOAD, LOCKED_BUCKET]]);
    }
    Ok(checks.tally())
}
