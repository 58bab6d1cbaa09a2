//! Logs failures that last, at a limited rate.

use std::time::Duration;

use client::ClientError;
use env::Env;

use crate::link::Link;
use crate::problem::cause;

const REPEAT_INTERVAL: Duration = Duration::from_secs(60);

/// Notes an attempt at `action`, as in "list the topics", and warns if it keeps failing.
pub(crate) fn note<E: Env>(link: &Link<E>, action: &str, error: Option<&ClientError>) {
    let mut retries = link.retries.lock();
    let Some(error) = error.map(cause) else {
        retries.remove(action);
        return;
    };
    if let Some(duration) = retries.entry(action.to_owned()).or_default().record_failure(link.env().now()) {
        let source_servers = &link.config.source.bootstrap_servers;
        let target_servers = &link.config.target.bootstrap_servers;
        tracing::warn!(%error, ?duration, source_servers, target_servers, "failed to {action}; retrying");
    } else {
        tracing::debug!(%error, "failed to {action}; retrying");
    }
}

/// Repeats one problem of each reason that lasts, with its current cause. A problem is first logged where it is found.
pub(crate) async fn repeat_problems<E: Env>(link: &Link<E>) {
    let source_servers = &link.config.source.bootstrap_servers;
    let target_servers = &link.config.target.bootstrap_servers;
    let mut earlier = Vec::new();
    loop {
        link.env().sleep(REPEAT_INTERVAL).await;
        let mut problems = link.monitor.report().problems;
        problems.dedup_by_key(|problem| problem.reason);
        for problem in problems.iter().filter(|problem| earlier.contains(&problem.reason)) {
            let reason = problem.reason;
            let topic = &problem.topic;
            tracing::warn!(?reason, topic, source_servers, target_servers, "{}", problem.message);
        }
        earlier = problems.iter().map(|problem| problem.reason).collect();
    }
}
