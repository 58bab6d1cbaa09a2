//! What the workers and the connector must survive while the table changes.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::shop::{CLUSTER, CONNECT, CONNECTOR, PASSWORD, Shop, WORKERS};
use crate::harness::mirror::eventually;
use crate::harness::process;
use crate::stages::scenarios::lab::{LIMIT, text};

/// Afterwards everything is ready, and no change is lost. `fault` gets the workers' containers.
fn survives(shop: &Shop, fault: impl FnOnce(&BTreeSet<String>) -> Result<()>) -> Result<()> {
    let workers = shop.running(WORKERS)?;
    ensure!(workers.len() == 2, "{} workers are ready before the fault", workers.len());
    shop.postgres.while_changing(|| fault(&workers))?;
    shop.topic_equals_table()?;
    shop.wait_ready()
}

/// Waits until `count` of the containers `before` are replaced by ready ones. At most one may be down at a time.
fn replaced_in_turn(shop: &Shop, selector: &str, before: &BTreeSet<String>, count: usize) -> Result<()> {
    process::wait_for_slowly(&format!("{count} restarts of {selector}"), LIMIT * 3, || {
        let now = shop.running(selector)?;
        ensure!(now.len() + 1 >= before.len(), "only {} of {} pods are ready", now.len(), before.len());
        Ok((now.difference(before).count() >= count).then_some(()))
    })
}

pub fn killed_worker(shop: &Shop) -> Result<()> {
    survives(shop, |workers| {
        let connector = shop.lab.get(CONNECTOR)?;
        let pod =
            text(&connector, "/status/tasks/0/worker").split('.').next().context("the task has no worker")?;
        shop.lab.kill(&shop.lab.get(&format!("pod/{pod}"))?, "connect")?;
        replaced_in_turn(shop, WORKERS, workers, 1)
    })
}

pub fn database_password(shop: &Shop) -> Result<()> {
    survives(shop, |workers| {
        let password = format!("{PASSWORD} $2\\ü");
        shop.postgres.sql(&format!("ALTER ROLE debezium PASSWORD '{password}'"))?;
        shop.postgres
            .sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'debezium'")?;
        let refused = eventually("the old password to be refused", || {
            let log = shop.lab.kubectl(&["logs", "--selector", WORKERS, "--tail=500"])?;
            log.find("password authentication failed").context("no worker has logged it")
        });
        shop.record();
        shop.lab.kubectl(&[
            "patch",
            "secret/shop-db",
            "--patch",
            &json!({"stringData": {"password": password}}).to_string(),
        ])?;
        refused.and(replaced_in_turn(shop, WORKERS, workers, 2))
    })
}

pub fn kafka_password_and_killed_operator(shop: &Shop) -> Result<()> {
    survives(shop, |workers| {
        shop.lab.kubectl(&["annotate", "kafkauser/debezium", "ottla.dev/renew-credentials=1"])?;
        shop.wait(CONNECT, "Reconciling", &["one at a time"])?;
        shop.record();
        let operator = shop.lab.operator()?;
        shop.lab.kill(&operator, text(&operator, "/spec/containers/0/name"))?;
        replaced_in_turn(shop, WORKERS, workers, 2)
    })
}

pub fn restarted_brokers(shop: &Shop) -> Result<()> {
    const BROKERS: &str = "ottla.dev/pool";
    survives(shop, |workers| {
        let brokers = shop.running(BROKERS)?;
        shop.lab.kubectl(&["annotate", CLUSTER, "ottla.dev/restart=1"])?;
        replaced_in_turn(shop, BROKERS, &brokers, 3)?;
        shop.wait(CLUSTER, "Ready", &[])?;
        shop.wait_ready()?;
        ensure!(shop.running(WORKERS)? == *workers, "a worker has restarted");
        Ok(())
    })
}

pub fn broken_plugins(shop: &Shop) -> Result<()> {
    let plugins = shop.lab.get(CONNECT)?["spec"]["plugins"].take();
    let set = |plugins| {
        shop.lab.kubectl(&[
            "patch",
            CONNECT,
            "--type=merge",
            "--patch",
            &json!({"spec": {"plugins": plugins}}).to_string(),
        ])
    };
    let dead = format!("http://user:{PASSWORD}@{}/gone.zip?token={PASSWORD}", shop.web.address);
    let mistakes = [
        (0, "sha256", "0".repeat(64), ["plugin debezium-postgres: ", text(&plugins, "/0/sha256")]),
        (0, "url", dead, ["plugin debezium-postgres: ", "gone.zip: the server responded with 404"]),
        (1, "path", "/absent".to_owned(), ["plugin mocks: ", "'/absent'"]),
    ];
    survives(shop, |workers| {
        let reported = mistakes.iter().try_for_each(|(index, field, value, message)| {
            let mut broken = plugins.clone();
            broken[*index][*field] = json!(value);
            set(broken)?;
            shop.wait(CONNECT, "Stalled", message).map(|()| shop.record())
        });
        set(plugins.clone())?;
        reported.and(replaced_in_turn(shop, WORKERS, workers, 1))?;
        ensure!(!shop.running(WORKERS)?.is_disjoint(workers), "the other worker has restarted too");
        Ok(())
    })
}
