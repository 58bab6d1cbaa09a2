//! The timeouts of `ottla consume` while a step is blocked: `--timeout`, and `--request-timeout` for a group.

use std::time::Duration;

use client::{Client, ClientError};
use env::Env;
use env::machine::Machine;
use model::Instant;

use super::{Consume, POLL_LIMIT};
use crate::session::connect::{GRACE, waiting_for};
use crate::terminal::failure::{CommandError, note};

/// How long a poll may be blocked before the group's coordinator is probed, and the interval of the probes.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);
/// What joining may add to `--timeout`: brokers delay a new group's first rebalance, by 3 seconds by default.
pub(super) const JOIN_ALLOWANCE: Duration = Duration::from_secs(4);

/// Fails when a step that waits for `subject` is still blocked after `--timeout`. Never returns without that option.
pub(super) async fn idle(
    client: &Client<Machine>,
    args: &Consume,
    since: Instant,
    subject: &str,
) -> CommandError {
    let Some(timeout) = args.timeout else { return std::future::pending().await };
    client.env().sleep_until(since + timeout + POLL_LIMIT + GRACE).await;
    let message = format!("no record within --timeout {timeout:?}: {}", waiting_for(client, subject));
    CommandError::timeout(message, "ottla nodes list")
}

/// Runs alongside one poll, and fails when the poll must be abandoned. `--timeout` counts from `last_record`.
pub(super) async fn poll(
    client: &Client<Machine>,
    args: &Consume,
    last_record: Instant,
    is_joining: bool,
) -> CommandError {
    let Some(group) = &args.group else {
        return idle(client, args, last_record, "the partitions' leaders").await;
    };
    let since = if is_joining { last_record + JOIN_ALLOWANCE } else { last_record };
    let subject = format!("group {group}");
    tokio::select! {
        failure = idle(client, args, since, &subject) => failure,
        failure = coordinator_lost(client, group) => failure,
    }
}

/// Fails when the group has had no working coordinator for `--request-timeout`.
///
/// JoinGroup itself cannot have that timeout: it takes as long as the slowest member needs to rejoin.
async fn coordinator_lost(client: &Client<Machine>, group: &str) -> CommandError {
    let env = client.env();
    let mut note_at = Some(env.now() + client.config().deadline + PROBE_INTERVAL);
    loop {
        env.sleep(PROBE_INTERVAL).await;
        match client.fetch_offsets(group, Some(&[])).await {
            Err(ClientError::Deadline { limit, last, .. }) => {
                let what = format!("joining group {group}");
                return ClientError::Deadline { what, limit, last }.into();
            }
            Err(error) => return error.into(),
            Ok(_) => {}
        }
        if note_at.take_if(|time| env.now() >= *time).is_some() {
            note(&format!("group {group} is rebalancing; waiting for its other members to rejoin or expire"));
        }
    }
}
