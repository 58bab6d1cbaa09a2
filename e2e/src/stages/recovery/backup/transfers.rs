//! An application with exactly-once processing continues from any recovery point, and every balance stays right.
//!
//! The application is `e2e/programs/transfers`, on Kafka's Java clients. Each of its transactions writes to three topics and
//! commits a group's offsets, and some abort. Points are requested at random times while it runs on three brokers. Each
//! point is restored exactly into a new cluster, where the application processes the rest of the restored orders.

mod books;

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::site::BackupSite;
use crate::harness::clients::java_driver::JavaDriver;
use crate::harness::context::Context;
use crate::harness::mirror::maker;
use crate::harness::wait::eventually;
use books::Books;

const BROKER_COUNT: u32 = 3;
/// Each instance of the application has one partition of each topic.
const TELLER_COUNT: u32 = 4;
const TOPICS: [(&str, &[&str]); 4] = [
    ("transfer-orders", &[]),
    ("debits", &["remote.storage.enable=true", "segment.ms=1000", "local.retention.ms=1000"]),
    ("credits", &[]),
    ("balances", &["cleanup.policy=compact", "segment.ms=1000", "min.cleanable.dirty.ratio=0"]),
];
const POINT_DISTANCE_MS_MAX: u64 = 2000;
/// How often a point is requested again that says it is not consistent, as a busy machine can make it.
const ATTEMPT_COUNT: usize = 5;

/// The JVM of the application.
struct Application {
    driver: JavaDriver,
}

/// What the brokers have acknowledged to the application.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Progress {
    orders: usize,
    transfers: usize,
    aborted_transactions: usize,
}

struct Point {
    name: String,
    /// The progress before the point was requested, all of which the point must have.
    progress: Progress,
}

pub(super) fn continue_from_points(site: &mut BackupSite<'_>) -> Result<()> {
    site.spec["config"]["transaction.state.log.num.partitions"] = BROKER_COUNT.into();
    site.spec["config"]["log.retention.check.interval.ms"] = 1000.into();
    let mut application = Application::start(site.context)?;
    let points = run_original(site, &mut application)?;

    let mut failures = Vec::new();
    for point in &points {
        if let Err(error) = continue_from(site, &mut application, point) {
            failures.push(format!("{}: {error:#}", point.name));
        }
    }
    ensure!(
        failures.is_empty(),
        "the application is wrong after {} of {} restores:\n{}",
        failures.len(),
        points.len(),
        failures.join("\n")
    );

    most_points_are_consistent(site)
}

/// Requests points while the application runs, and stops the cluster.
fn run_original(site: &mut BackupSite<'_>, application: &mut Application) -> Result<Vec<Point>> {
    let (original, bootstrap) = site.original(BROKER_COUNT)?;
    for (topic, configs) in TOPICS {
        let configs: String = configs.iter().map(|config| format!(" --config {config}")).collect();
        site.ottla(&format!(
            "topics create {topic} -p {TELLER_COUNT} -r {BROKER_COUNT}{configs} -b {bootstrap}"
        ))?;
    }

    application.call::<()>("start-customers", &bootstrap)?;
    application.start_tellers(&bootstrap)?;
    eventually("the first commits and aborts", || {
        let progress: Progress = application.call("progress", &bootstrap)?;
        ensure!(progress.transfers >= 100 && progress.aborted_transactions > 0, "{progress:?}");
        Ok(())
    })?;

    let mut points = Vec::new();
    for _ in 0..site.context.by_depth(2, 12, 100) {
        std::thread::sleep(Duration::from_millis(fastrand::u64(..POINT_DISTANCE_MS_MAX)));
        points.push(request_point(site, application, &bootstrap)?);
    }

    // Without this check, a mistake of the application would look like one of the restore.
    application.call::<()>("stop-customers", &bootstrap)?;
    application.finish(&bootstrap)?.check().context("the original cluster")?;
    original.stop(Signal::TERM)?;
    Ok(points)
}

/// A new point that does not say that it is inconsistent.
fn request_point(site: &BackupSite<'_>, application: &mut Application, bootstrap: &str) -> Result<Point> {
    let mut reasons = Vec::new();
    loop {
        let progress = application.call("progress", bootstrap)?;
        let name = site.create_point(bootstrap)?;

        let listed = site.items(&format!("backups list -b {bootstrap}"))?;
        let point = listed.iter().find(|point| point["point"] == name).context("the point is not listed")?;
        if point["consistent"] != false {
            return Ok(Point { name, progress });
        }

        reasons.push(point["inconsistency"].to_string());
        ensure!(reasons.len() < ATTEMPT_COUNT, "no requested point is consistent: {}", reasons.join(", "));
    }
}

fn continue_from(site: &BackupSite<'_>, application: &mut Application, point: &Point) -> Result<()> {
    let Point { name, progress } = point;
    let (restored, bootstrap) =
        site.up(&format!("-f main.yaml --data-dir {name} --restore --point {name} --exact"))?;

    // An empty cluster would have right balances too.
    let Books { orders, debits, .. } = application.read_books(&bootstrap)?;
    ensure!(
        orders.len() >= progress.orders && debits.len() >= progress.transfers,
        "the restore has {} orders and {} debits, but the point was requested at {progress:?}",
        orders.len(),
        debits.len()
    );

    application.start_tellers(&bootstrap)?;
    let books = application.finish(&bootstrap)?;
    ensure!(books.orders.len() == orders.len(), "the orders have changed since the restore");
    books.check()?;
    restored.stop(Signal::KILL)
}

/// Nothing has disturbed the cluster, so its periodic points count too.
fn most_points_are_consistent(site: &BackupSite<'_>) -> Result<()> {
    let points = site.items("backups list --url BUCKET")?;
    let others: Vec<&Value> = points.iter().filter(|point| point["consistent"] != true).collect();
    let reasons: Vec<String> = others.iter().map(|point| point["inconsistency"].to_string()).collect();
    ensure!(
        others.len() * 2 < points.len(),
        "{} of {} points are not consistent: {}",
        others.len(),
        points.len(),
        reasons.join(", ")
    );
    ensure!(
        others.iter().all(|point| point["inconsistency"].is_string()),
        "a point gives no reason: {others:?}"
    );
    Ok(())
}

impl Application {
    fn start(context: &Context) -> Result<Self> {
        let mut java = maker::jars(context)?
            .program("TransferClients", &context.root().join("e2e/programs/transfers"))?;
        Ok(Self { driver: JavaDriver::start(context, "TransferClients", &mut java)? })
    }

    fn start_tellers(&mut self, bootstrap: &str) -> Result<()> {
        self.driver.call("start-tellers", bootstrap, json!({"count": TELLER_COUNT}))
    }

    /// Lets the tellers process all their input, and stops them.
    fn finish(&mut self, bootstrap: &str) -> Result<Books> {
        let finished = self.call::<()>("finish", bootstrap);
        self.call::<()>("close", bootstrap)?;
        finished?;
        self.read_books(bootstrap)
    }

    fn read_books(&mut self, bootstrap: &str) -> Result<Books> {
        Ok(Books {
            orders: self.read(bootstrap, "transfer-orders")?,
            debits: self.read(bootstrap, "debits")?,
            credits: self.read(bootstrap, "credits")?,
            balances: self.read(bootstrap, "balances")?,
        })
    }

    fn read<T: DeserializeOwned>(&mut self, bootstrap: &str, topic: &str) -> Result<Vec<T>> {
        self.driver.call("read", bootstrap, json!({"topic": topic}))
    }

    fn call<T: DeserializeOwned>(&mut self, command: &str, bootstrap: &str) -> Result<T> {
        self.driver.call(command, bootstrap, json!({}))
    }
}
