//! `ottla-agent pre-stop`: the preStop hook of the broker container.
//!
//! The broker hands over its leaderships itself on SIGTERM. Before that, the hook notifies the agent, so that the pod
//! becomes unready before the broker closes its listeners. It then waits while stopping this broker would make a
//! partition unwritable because another replica is still catching up.

use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use http_client::{Request, RequestBuilder, StatusCode};

use crate::stop_token;

/// The timeouts for `POST /stopping`, and for `GET /stoppable`, which queries the cluster.
const STOPPING_TIMEOUT: Duration = Duration::from_millis(250);
const STOPPABLE_TIMEOUT: Duration = Duration::from_secs(2);
const RESPONSE_BYTES_MAX: usize = 64 << 10;
/// How often the hook polls.
const INTERVAL: Duration = Duration::from_millis(250);

/// Notify the agent that this pod's broker is about to stop. Run it as the preStop hook of the broker container.
///
/// Makes the pod unready, and waits if other replicas or controllers have to catch up before this node can
/// stop safely. Always exits with 0, and does not wait for an agent that does not respond. The broker then receives
/// SIGTERM, hands its leaderships to other brokers where possible, and shuts down.
#[derive(Debug, clap::Args)]
pub struct PreStop {
    /// The agent's port.
    #[arg(long, value_name = "PORT", default_value_t = crate::run::PORT_DEFAULT, env = "OTTLA_AGENT_PORT")]
    port: u16,
    /// The broker's configuration. The token that the agent requires is in the same directory.
    #[arg(
        long,
        value_name = "FILE",
        default_value = "/run/ottla/server.properties",
        env = "OTTLA_PROPERTIES"
    )]
    properties: PathBuf,
    /// How long to wait for other nodes at most. The rest of the pod's grace period is left to the broker.
    #[arg(long, value_name = "SECONDS", default_value_t = 20, env = "OTTLA_PRE_STOP_SECONDS")]
    wait_seconds: u64,
}

impl PreStop {
    /// Runs the command.
    pub fn main(self) -> ExitCode {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let stopped = runtime.and_then(|runtime| runtime.block_on(self.wait_until_stoppable()));

        if let Err(error) = stopped {
            // A closed standard error must not hold up the shutdown either.
            let _ = writeln!(
                io::stderr(),
                "ottla-agent: the agent does not respond: {error}; continuing the shutdown"
            );
        }
        ExitCode::SUCCESS
    }

    async fn wait_until_stoppable(&self) -> io::Result<()> {
        let agent = (Ipv4Addr::LOCALHOST, self.port).into();
        let started = Instant::now();
        let wait_max = Duration::from_secs(self.wait_seconds);

        // Without a token the agent has not started, or refuses the request; either is an error below.
        let token = stop_token::read(&self.properties).unwrap_or_default();
        call(agent, &token, Request::post("/stopping"), STOPPING_TIMEOUT).await?;

        loop {
            let status = call(agent, &token, Request::get("/stoppable"), STOPPABLE_TIMEOUT).await?;
            if status == StatusCode::OK || started.elapsed() >= wait_max {
                return Ok(());
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }
}

/// Sends a request to the agent. Any status but 200 and 503 is an error.
async fn call(
    agent: SocketAddr,
    token: &str,
    request: RequestBuilder,
    timeout: Duration,
) -> io::Result<StatusCode> {
    let request = request.header(stop_token::HEADER, token);
    let sending = http_client::send_plain(agent, request, RESPONSE_BYTES_MAX);
    let response = tokio::time::timeout(timeout, sending).await?.map_err(io::Error::other)?;

    match response.status() {
        status @ (StatusCode::OK | StatusCode::SERVICE_UNAVAILABLE) => Ok(status),
        _ => Err(io::Error::other("the HTTP status is neither 200 nor 503")),
    }
}
