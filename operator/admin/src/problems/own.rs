//! The problems that brokers report about themselves.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::{BrokerProblem, Client, Metadata};
use env::Env;
use futures::future::join_all;
use model::NodeId;

use super::{Area, Problem, Severity};
use crate::unread::{Unread, within};

const SUBJECT: &str = "the brokers' own problems";

/// Asks every live broker, each within `limit`. Brokers with the same problem share an entry.
pub async fn read<E: Env>(client: &Client<E>, metadata: &Metadata, limit: Duration) -> Vec<Problem> {
    let ask =
        |id: NodeId| async move { (id, within(client, limit, client.describe_broker_problems(id)).await) };
    from_reports(join_all(metadata.brokers.keys().copied().map(ask)).await)
}

pub(super) fn from_reports(reports: Vec<(NodeId, Result<Vec<BrokerProblem>, Unread>)>) -> Vec<Problem> {
    let mut brokers: BTreeMap<BrokerProblem, BTreeSet<NodeId>> = BTreeMap::new();
    let mut problems = Vec::new();
    for (id, report) in reports {
        let cause = match report {
            Ok(reported) => {
                reported.into_iter().for_each(|problem| _ = brokers.entry(problem).or_default().insert(id));
                continue;
            }
            Err(cause @ Unread::Denied(_)) => cause.needing("Describe on the cluster"),
            Err(Unread::Unsupported(_)) => Unread::Unsupported("this needs Ottla 0.5.0 or later".to_owned()),
            // A broker that does not respond has an entry of its own, which decides the health.
            Err(Unread::Failed(_)) => Unread::Unsupported(format!("broker {id} has not responded")),
        };
        problems.push(Problem::unread(Area::Brokers, SUBJECT, &cause));
    }

    for (BrokerProblem { reason, is_error, message }, ids) in brokers {
        let noun = if ids.len() == 1 { "broker" } else { "brokers" };
        let ids = Vec::from_iter(ids.iter().map(ToString::to_string)).join(", ");
        let severity = if is_error { Severity::Error } else { Severity::Warning };
        problems.push(Problem::new(severity, Area::Brokers, &reason, format!("{noun} {ids}: {message}")));
    }
    problems
}
