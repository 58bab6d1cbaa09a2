//! The stage `endurance`: the [`shop`] runs for half an hour with the optimised programs, under memory limits and a
//! steady load, and suffers a random fault each minute.
//!
//! No acknowledged record may be lost, the bucket transport must resume after each fault, and memory, file descriptors
//! and the bucket must level off. The first third of the run is a warm-up, in which the retention begins to delete. The
//! other two thirds are compared. A restart would hide a leak, so after the warm-up no fault restarts a process that is
//! measured.
//!
//! `OTTLA_SEED` repeats the order of the faults.

mod bucket;
mod bucket_watcher;
mod faults;
mod readings;

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use serde_json::json;

use self::readings::Readings;
use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::lab::resources::{apply, patch};
use crate::harness::programs::Build;
use crate::harness::scenarios::{self, links, runner};
use crate::harness::shop::applications::Application;
use crate::harness::shop::{
    self, INVOICES, LINK, MAIN, ORDERS, STANDBY, Shop, Step, accounting, new_features, optional_features,
};
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::eventually;

const MINUTE: Duration = Duration::from_secs(60);

const CLICKS: &str = "shop.clicks";

const BEFORE: &[Step] = &[
    shop::CREATED,
    optional_features::ENABLED,
    new_features::ENABLED,
    ("memory limits and a short retention are set", limited),
];
const AFTER: &[Step] = &[
    ("the applications finish", |shop| shop.stop_writers()),
    accounting::CHECKED,
    ("the standby has the same records", |shop| {
        eventually("the link", || accounting::check_copy(shop.lab, STANDBY))
    }),
    shop::RESTORED,
];

pub fn run(context: &Context) -> Result<Tally> {
    let minute_count = context.by_depth(30, 30, 120);
    let seed = match std::env::var("OTTLA_SEED") {
        Ok(seed) => seed.parse().with_context(|| format!("OTTLA_SEED must be a number, not '{seed}'"))?,
        Err(_) => fastrand::u64(..),
    };
    println!("  seed {seed}");

    let optimised = Context::new(Build::Release, None)?;
    let context = if context.has_prebuilt_programs() { context } else { &optimised };
    runner::in_lab(context, Version::selected()?, |lab, checks| {
        scenarios::installs(lab)?;
        let mut shop = Shop::new(lab)?;
        shop.take_steps(BEFORE, checks)?;
        endure(&mut shop, seed, minute_count, checks)
            .inspect_err(|_| println!("{}", links::describe(lab)))?;
        shop.take_steps(AFTER, checks)
    })
}

/// The operator has the chart's limit.
fn limited(shop: &mut Shop) -> Result<()> {
    let lab = shop.lab;
    let limit = |memory: &str| json!({"limits": {"memory": memory}});

    for cluster in [STANDBY, MAIN] {
        let resource = format!("kafkacluster/{cluster}");
        let mut pool = lab.get(&resource)?["spec"]["pools"][0].take();
        pool["resources"] = limit("256Mi");
        pool["template"] = json!({"spec": {"containers": [{"name": "agent", "resources": limit("64Mi")}]}});

        let spec = json!({
            "pools": [pool],
            "schemaRegistry": {"resources": limit("64Mi")},
            "config": {"ottla.remote.delete.delay.ms": bucket::DELETION_DELAY.as_millis()},
        });
        patch(lab, &resource, &spec)?;
    }
    patch(lab, LINK, &json!({"workers": {"resources": limit("128Mi")}}))?;

    // These keep all their records. With a segment every five seconds, their files and objects could not level off.
    for topic in [ORDERS, INVOICES] {
        let defaults = json!({"config": {"segment.ms": null, "local.retention.ms": null}});
        patch(lab, &format!("kafkatopic/{topic}"), &defaults)?;
    }

    let config = json!({
        "remote.storage.enable": true,
        "retention.ms": bucket::RETENTION.as_millis(),
        "local.retention.ms": 20_000,
        "segment.ms": 10_000,
        "ottla.transport": "bucket",
    });
    apply(lab, "KafkaTopic", CLICKS, &json!({"cluster": MAIN, "partitions": 6, "config": config}))?;
    shop.settle()
}

fn endure(shop: &mut Shop, seed: u64, minute_count: usize, checks: &mut Checks) -> Result<()> {
    let mut writer = Application::start(shop.lab, MAIN, "clicking", &[])?;
    let mut reader = Application::start(shop.lab, MAIN, "counting", &[])?;
    let mut random = fastrand::Rng::with_seed(seed);

    let warm_up_count = minute_count / 3;
    let mut minutes = (1..).zip(faults::schedule(&mut random, warm_up_count, minute_count));

    let mut run_minute = |shop: &mut Shop, name: &str, fault| -> Result<()> {
        let started = Instant::now();
        faults::inject(shop, fault, &mut random)?;
        shop.settle()?;
        println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());

        // This sleep paces the faults; it waits for nothing.
        std::thread::sleep(MINUTE.saturating_sub(started.elapsed()));

        writer.check_running()?;
        reader.check_running()?;
        new_features::wait_for_transport(shop.lab, CLICKS)?;
        checks.check(name, readings::check_no_oom_kill(shop.lab));
        Ok(())
    };

    for (minute, fault) in minutes.by_ref().take(warm_up_count) {
        let name = format!("minute {minute}: {fault:?}");
        run_minute(shop, &name, fault).context(name)?;
    }

    let mut readings = Readings::start(shop);
    for (minute, fault) in minutes {
        let name = format!("minute {minute}: {fault:?}");
        run_minute(shop, &name, fault).and_then(|()| readings.take(shop)).context(name)?;
    }
    readings.check(checks);

    writer.stop()?;
    let written = writer.finished()?.pop().context("no click was acknowledged")?;
    let read = reader.wait_until(|counts| counts.last() == Some(&written));
    checks.check("every acknowledged click is read once, in order", read);
    println!("         {written} clicks");
    reader.stop()
}
