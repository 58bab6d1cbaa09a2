//! The stage `connect-kubernetes`: `examples/debezium.yaml` with a real PostgreSQL, through faults and changes.
//!
//! `OTTLA_STEPS=a,b` runs only the steps whose names contain `a` or `b`. The last two steps need earlier ones.

mod faults;
mod operations;
mod shop;

use std::time::Instant;

use anyhow::{Result, ensure};
use serde_json::json;

use self::shop::{CLUSTER, CONNECT, CONNECTOR, Shop, WORKERS, replaced};
use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::lab::pages::{self, Example, Shell};
use crate::harness::scenarios::{self, runner, upgrades};
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::eventually;

type Step = (&'static str, fn(&Shop) -> Result<()>);

/// They need the running example. The failure of one does not end the stage.
const STEPS: &[Step] = &[
    ("the REST API needs a client certificate", rest_api),
    ("each worker accepts a connector of the plugin from an image", foreign_connector),
    ("ottla connectors and ottla status show the connector", command_line),
    ("the manual's commands run as written, and lose no change", manual),
    ("the status, the health check and the metric follow an invalid config and a pause", states),
    ("an annotation restarts the connector or one task", operations::restarts),
    ("a log level changes without a restart", operations::log_levels),
    ("the connector and its workers can both have an autoscaler", operations::autoscalers),
    ("no change is lost when the task's worker is killed", faults::killed_worker),
    ("a new database password restarts one worker at a time", faults::database_password),
    (
        "so does a new Kafka password, although the operator is killed",
        faults::kafka_password_and_killed_operator,
    ),
    ("a rolling restart of the brokers restarts no worker", faults::restarted_brokers),
    ("an operator upgrade and kubectl scale restart no worker and no task", upgraded_and_scaled),
    ("a wrong plugin is named, and does not stop the only worker", faults::broken_plugins),
    ("at the end the topic equals the table", |shop| shop.topic_equals_table()),
    ("no status, event or log has a password", |shop| shop.no_password_is_published()),
    ("deleting the resources removes their objects, but no foreign connector", deleted),
];

pub fn run(context: &Context) -> Result<Tally> {
    let steps = selected_steps()?;
    runner::in_lab(context, Version::selected()?, |lab, checks| {
        scenarios::installs(lab)?;
        let shop = Shop::prepare(lab)?;
        check(&shop, checks, ("a missing right is named, and no worker starts", missing_right));

        let is_running = check(&shop, checks, ("the example becomes ready and copies the table", example));
        for step in steps {
            if is_running {
                _ = check(&shop, checks, *step);
            } else {
                _ = checks.that(step.0, false, "did not run, because the example failed");
            }
        }
        Ok(())
    })
}

fn selected_steps() -> Result<Vec<&'static Step>> {
    let selection = std::env::var("OTTLA_STEPS").unwrap_or_default();
    for part in selection.split(',') {
        ensure!(
            STEPS.iter().any(|(name, _)| name.contains(part)),
            "OTTLA_STEPS: no step has '{part}' in its name"
        );
    }
    Ok(STEPS.iter().filter(|(name, _)| selection.split(',').any(|part| name.contains(part))).collect())
}

fn check(shop: &Shop, checks: &mut Checks, (name, step): Step) -> bool {
    let started = Instant::now();
    let passed = checks.check(name, step(shop));
    if !passed {
        println!("{}", shop.describe());
    }
    shop.record();
    println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
    passed
}

fn missing_right(shop: &Shop) -> Result<()> {
    shop.lab.apply(&replaced(
        &shop.manifest,
        "{type: group, name: connect.cdc}",
        "{type: group, name: other}",
    )?)?;
    shop.wait(CLUSTER, "Ready", &[])?;
    shop.wait(CONNECT, "Stalled", &["User:debezium lacks Read on group 'connect.cdc'"])?;
    ensure!(shop.lab.get_list("pods", WORKERS)?.is_empty(), "there are workers");
    shop.wait(CONNECTOR, "Reconciling", &["cdc"])
}

fn example(shop: &Shop) -> Result<()> {
    shop.lab.apply(&shop.manifest)?;
    shop.postgres.while_changing(|| shop.wait_ready())?;
    shop.topic_equals_table()
}

fn rest_api(shop: &Shop) -> Result<()> {
    let config = shop.rest(0, "/connectors/orders/config", &[])?;
    ensure!(
        config.contains("${secret:/secrets/shop-db:password}"),
        "the config has no placeholder: {config}"
    );
    let anonymous = shop.curl(0, &[], "/connectors", &["--write-out", "%{http_code}"])?;
    ensure!(anonymous.stdout == "000", "without a certificate: {}", anonymous.text());
    Ok(())
}

/// One of the two workers has to forward the request to the other, its leader.
fn foreign_connector(shop: &Shop) -> Result<()> {
    let plugins = shop.rest(0, "/connector-plugins", &[])?;
    ensure!(
        plugins.contains("FileStreamSinkConnector"),
        "the image's file connectors are missing: {plugins}"
    );
    (0..2).try_for_each(|worker| {
        let config = json!({"connector.class": "VerifiableSourceConnector"});
        let body = json!({"name": format!("foreign-{worker}"), "config": config, "initial_state": "STOPPED"})
            .to_string();
        eventually("the connector to be created", || shop.rest(worker, "/connectors", &["--json", &body]))
            .map(drop)
    })
}

fn command_line(shop: &Shop) -> Result<()> {
    shop.ottla_shows("status", &["Connect     1/1 ready", "Connectors  1/1 ready"])?;
    shop.ottla_shows("connectors list", &["orders", "RUNNING"])?;
    shop.ottla_shows("connectors describe orders", &["PostgresConnector", "cdc-connect-"])?;
    eventually("a committed offset", || shop.ottla_shows("connectors offsets orders", &["lsn"]))?;
    let before = task_session(shop)?;
    shop.ottla_shows("connectors restart orders", &["orders"])?;
    eventually("the task to restart", || {
        ensure!(task_session(shop)? != before, "it has the same session");
        Ok(())
    })
}

fn manual(shop: &Shop) -> Result<()> {
    let mut pages = pages::all(shop.lab)?;
    pages.retain(|page| page.example == Example::Debezium);
    ensure!(!pages.is_empty(), "no page has commands for examples/debezium.yaml");
    let shell = Shell::new(shop.lab, &shop.lab.context.scratch("manual")?)?;
    shop.postgres.while_changing(|| pages.iter().try_for_each(|page| shell.run(&page.script)))?;
    shop.wait_ready()?;
    shop.topic_equals_table()
}

fn states(shop: &Shop) -> Result<()> {
    let set = |state: &str, port: &str| {
        let patch = json!({"spec": {"state": state, "config": {"database.port": port}}});
        shop.lab.kubectl(&["patch", CONNECTOR, "--type=merge", "--patch", &patch.to_string()])
    };
    let port = shop.postgres.port.number().to_string();
    set("Running", "none")?;

    let invalid =
        shop.wait(CONNECTOR, "Stalled", &["database.port"]).and_then(|()| shop.ready_metric(Some("0")));
    set("Paused", &port)?;

    let paused = shop.wait(CONNECTOR, "Paused", &[]);
    set("Running", &port)?;
    invalid.and(paused).and(shop.wait_ready()).and_then(|()| shop.ready_metric(Some("1")))
}

/// The PostgreSQL process that streams to the task. It changes when the task restarts.
fn task_session(shop: &Shop) -> Result<u32> {
    eventually("the task to stream", || {
        Ok(shop.postgres.sql("SELECT active_pid FROM pg_replication_slots")?.trim().parse()?)
    })
}

fn upgraded_and_scaled(shop: &Shop) -> Result<()> {
    let workers = shop.running(WORKERS)?;
    let session = task_session(shop)?;
    upgrades::upgrade_operator(shop.lab)?;

    // A new generation shows that the new operator has reconciled the connector.
    shop.lab.kubectl(&["patch", CONNECTOR, "--type=merge", "--patch", r#"{"spec": {"adopt": true}}"#])?;
    shop.wait_ready()?;
    ensure!(task_session(shop)? == session, "the task has restarted");

    shop.postgres.while_changing(|| {
        [3, 2].into_iter().try_for_each(|count| {
            shop.lab.kubectl(&["scale", CONNECT, &format!("--replicas={count}")])?;
            shop.wait(CONNECT, "Ready", &[])?;
            let now = shop.running(WORKERS)?;
            ensure!(
                now.len() == count && now.is_superset(&workers),
                "the containers {workers:?} became {now:?}"
            );
            Ok(())
        })
    })
}

fn deleted(shop: &Shop) -> Result<()> {
    shop.lab.kubectl(&["delete", CONNECTOR, "--timeout=120s"])?;
    let only_foreign = eventually("only the foreign connectors to be left", || {
        let mut names: Vec<String> = serde_json::from_str(&shop.rest(0, "/connectors", &[])?)?;
        names.sort();
        ensure!(names == ["foreign-0", "foreign-1"], "there are {names:?}");
        let status = shop.rest(0, "/connectors/foreign-0/status", &[])?;
        ensure!(status.contains("STOPPED"), "its state has changed: {status}");
        Ok(())
    });
    shop.lab.kubectl(&["delete", CONNECT, "--timeout=120s"])?;
    only_foreign.and(shop.ready_metric(None)).and(eventually("the workers' objects to be deleted", || {
        let kinds = "statefulsets,pods,services,secrets,poddisruptionbudgets,networkpolicies";
        let left = shop.lab.kubectl(&["get", kinds, "--selector", WORKERS, "--output=name"])?;
        ensure!(left.is_empty(), "left: {left}");
        Ok(())
    }))
}
