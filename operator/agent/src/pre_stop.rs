//! `ottla-agent pre-stop`: the preStop hook of the broker container.
//!
//! The broker hands over its leaderships itself on SIGTERM. Before that, the hook notifies the agent, so that the pod
//! becomes unready before the broker closes its listeners. It then waits while stopping this broker would make a
//! partition unwritable because another replica is still catching up.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use crate::stop_token;

/// The socket timeouts for `POST /stopping`, and for `GET /stoppable`, which queries the cluster.
const STOPPING_TIMEOUT: Duration = Duration::from_millis(250);
const STOPPABLE_TIMEOUT: Duration = Duration::from_secs(2);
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
        let agent = (Ipv4Addr::LOCALHOST, self.port).into();
        let started = Instant::now();
        let wait_max = Duration::from_secs(self.wait_seconds);

        // Without a token the agent has not started, or refuses the request; either is reported below.
        let token = stop_token::read(&self.properties).unwrap_or_default();
        let stopped = call(agent, &token, "POST /stopping", STOPPING_TIMEOUT).and_then(|_| {
            while !call(agent, &token, "GET /stoppable", STOPPABLE_TIMEOUT)? && started.elapsed() < wait_max {
                std::thread::sleep(INTERVAL);
            }
            Ok(())
        });

        if let Err(error) = stopped {
            // A closed standard error must not hold up the shutdown either.
            let _ = writeln!(
                io::stderr(),
                "ottla-agent: the agent does not respond: {error}; continuing the shutdown"
            );
        }
        ExitCode::SUCCESS
    }
}

/// Sends a request to the agent. Returns true for status 200, false for 503, and an error for any other.
fn call(agent: SocketAddr, token: &str, method_and_path: &str, timeout: Duration) -> io::Result<bool> {
    const OK: &[u8] = b"HTTP/1.1 200 ";
    const UNAVAILABLE: &[u8] = b"HTTP/1.1 503 ";
    let mut stream = TcpStream::connect_timeout(&agent, timeout)?;
    stream.set_write_timeout(Some(timeout))?;
    stream.set_read_timeout(Some(timeout))?;

    let header = stop_token::HEADER;
    let request = format!(
        "{method_and_path} HTTP/1.1\r\nHost: {agent}\r\n{header}: {token}\r\nContent-Length: 0\r\n\r\n"
    );
    stream.write_all(request.as_bytes())?;

    let mut status = [0; OK.len()];
    stream.read_exact(&mut status)?;
    match &status[..] {
        OK => Ok(true),
        UNAVAILABLE => Ok(false),
        _ => Err(io::Error::other("the HTTP status is neither 200 nor 503")),
    }
}
