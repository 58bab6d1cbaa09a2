//! What the workers and the connector must survive while the table changes.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::shop::{CLUSTER, CONNECT, CONNECTOR, DEBEZIUM, PASSWORD, Shop, WORKERS};
use crate::harness::lab::{LIMIT, text};
use crate::harness::wait::{self, eventually};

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
    wait::until_slowly(&format!("{count} restarts of {selector}"), LIMIT * 3, || {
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

/// Ends with one worker, which has Debezium from a Maven repository.
pub fn broken_plugins(shop: &Shop) -> Result<()> {
    shop.change_workers(&json!({"replicas": 1}))?;
    shop.wait_ready()?;
    let worker = shop.running(WORKERS)?;

    let by_url = shop.lab.get(CONNECT)?["spec"]["plugins"].take();
    let checksum = text(&by_url, "/0/sha256");
    let server = format!("http://user:{PASSWORD}@{}", shop.web.address);
    let mut by_maven = by_url.clone();
    by_maven[0] =
        json!({"name": "debezium-postgres", "maven": DEBEZIUM, "repositories": [server], "sha256": checksum});

    let mistakes = [
        (&by_url, 0, "sha256", "0".repeat(64), checksum),
        (
            &by_url,
            0,
            "url",
            format!("{server}/gone.zip?token={PASSWORD}"),
            "gone.zip: the server responded with 404",
        ),
        (&by_url, 1, "path", "/absent".to_owned(), "'/absent'"),
        (&by_url, 1, "image", format!("{}/absent:1", shop.web.address), "its image does not start"),
        (&by_maven, 0, "maven", "io.debezium:absent:1".to_owned(), "has no absent-1.pom"),
    ];
    shop.postgres.while_changing(|| {
        for (plugins, index, field, value, cause) in mistakes {
            let mut broken = plugins.clone();
            broken[index][field] = json!(value);
            shop.change_workers(&json!({"plugins": broken}))?;

            let plugin = format!("plugin {}: ", text(&broken[index], "/name"));
            shop.wait(CONNECT, "Stalled", &[&plugin, cause])?;
            shop.record();
            ensure!(shop.running(WORKERS)? == worker, "a wrong {field} has stopped the worker");
        }
        Ok(())
    })?;
    shop.topic_equals_table()?;

    // A worker that is evicted meanwhile returns with the previous plugins.
    shop.lab.kubectl(&["delete", "pods", "--selector", WORKERS])?;
    replaced_in_turn(shop, WORKERS, &worker, 1)?;

    let worker = shop.running(WORKERS)?;
    shop.change_workers(&json!({"plugins": by_maven}))?;
    shop.postgres.while_changing(|| replaced_in_turn(shop, WORKERS, &worker, 1))?;
    shop.wait_ready()?;
    ensure!(shop.lab.find("deployment/cdc-connect-check")?.is_none(), "the check's Deployment is left");
    Ok(())
}
