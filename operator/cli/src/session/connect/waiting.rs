//! What a command says while no broker responds.

use std::net::IpAddr;
use std::time::Duration;

use client::{Client, ClientError};
use env::Env;
use env::machine::Machine;

use super::Origin;
use crate::terminal::failure::note;
use crate::terminal::hints;

/// How long the first response may take without a remark.
const SILENCE_MAX: Duration = Duration::from_secs(1);
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// Describes what an interrupted call was waiting for: `subject`, and the last error that the client retried.
pub fn waiting_for(client: &Client<Machine>, subject: &str) -> String {
    match client.last_retried_error() {
        Some(error) => format!("still waiting for {subject}; last error: {error}"),
        None => format!("still waiting for {subject}"),
    }
}

/// Prints the bootstrap addresses if no broker has responded after a second, and at once if a local port is closed. The
/// command keeps trying, because a script may have just started the cluster.
pub(super) async fn report_slow_bootstrap(client: Client<Machine>, origin: Origin) {
    let env = client.env();
    let config = client.config();
    let addresses = config.bootstrap.join(",");
    let silence_end = env.now() + SILENCE_MAX;

    while client.metadata().brokers.is_empty() {
        if origin == Origin::CommandLine
            && client.last_retried_error().is_some_and(|error| is_closed_local_port(&error))
        {
            hints::remember_missing_local_cluster();
            note(&format!(
                "waiting for {addresses}, up to {:?}: nothing listens there; to start a cluster: ottla up -d",
                config.deadline
            ));
            return;
        }
        if env.now() >= silence_end {
            note(&format!("waiting for {addresses}, up to {:?}", config.deadline));
            return;
        }
        env.sleep(CHECK_INTERVAL).await;
    }
}

fn is_closed_local_port(error: &ClientError) -> bool {
    let ClientError::Connect { address, is_refused: true, .. } = error else { return false };
    let (host, _) = address.rsplit_once(':').unwrap_or_default();
    host == "localhost" || host.trim_matches(['[', ']']).parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}
