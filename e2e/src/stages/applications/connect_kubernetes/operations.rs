//! Everyday changes through the resources, none of which restarts a worker.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::shop::{CONNECTOR, Shop, WORKERS};
use super::task_session;
use crate::harness::lab::text;
use crate::harness::wait::eventually;

pub fn restarts(shop: &Shop) -> Result<()> {
    for (request, restarts_task) in [("all", true), ("task-7:1", false), ("task-0:1", true)] {
        let before = task_session(shop)?;
        shop.lab.kubectl(&["annotate", "--overwrite", CONNECTOR, &format!("ottla.dev/restart={request}")])?;
        shop.lab.wait(CONNECTOR, &format!("jsonpath={{.status.lastRestartRequest}}={request}"))?;
        shop.wait_ready()?;

        eventually(&format!("the effect of the request '{request}'"), || {
            let has_restarted = task_session(shop)? != before;
            ensure!(has_restarted == restarts_task, "whether the task has restarted: {has_restarted}");
            Ok(())
        })?;
    }

    let events = shop.lab.kubectl(&["events", "--types=Warning"])?;
    ensure!(events.contains("ignored the request to restart task 7"), "{events}");
    Ok(())
}

/// At `INFO`, the REST server logs each probe.
pub fn log_levels(shop: &Shop) -> Result<()> {
    let workers = shop.running(WORKERS)?;
    let verbose = json!({"loggers": {"org.apache.kafka.connect.runtime.rest.RestServer": "INFO"}});
    for logging in [verbose, json!(null)] {
        shop.change_workers(&json!({"logging": logging}))?;
        eventually(&format!("the log to follow {logging}"), || {
            let log = shop.lab.kubectl(&["logs", "--selector", WORKERS, "--since=10s", "--tail=-1"])?;
            ensure!(log.contains("GET /health") == logging.is_object(), "{log}");
            Ok(())
        })?;
    }

    ensure!(shop.running(WORKERS)? == workers, "a worker has restarted");
    Ok(())
}

/// No metrics server runs, so an autoscaler that Kubernetes accepts gets as far as requesting its metric.
pub fn autoscalers(shop: &Shop) -> Result<()> {
    let metric =
        json!({"metric": {"name": "lag"}, "target": {"type": "AverageValue", "averageValue": "100"}});
    for (kind, name) in [("KafkaConnect", "cdc"), ("KafkaConnector", "orders")] {
        let autoscaler = json!({
            "apiVersion": "autoscaling/v2",
            "kind": "HorizontalPodAutoscaler",
            "metadata": {"name": name},
            "spec": {
                "scaleTargetRef": {"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "name": name},
                "maxReplicas": 4,
                "metrics": [{"type": "External", "external": metric}],
            },
        });
        shop.lab.apply(&autoscaler.to_string())?;

        let reason = eventually("the autoscaler's condition", || {
            let autoscaler = shop.lab.get(&format!("hpa/{name}"))?;
            let mut conditions = autoscaler["status"]["conditions"].as_array().into_iter().flatten();
            let active = conditions.find(|it| it["type"] == "ScalingActive").context("it has none")?;
            Ok(text(active, "/reason").to_owned())
        })?;
        ensure!(reason == "FailedGetExternalMetric", "the autoscaler of {kind} {name} reports {reason}");
    }
    shop.lab.kubectl(&["delete", "hpa", "--all"]).map(drop)
}
