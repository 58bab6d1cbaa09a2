//! Probes the readiness of this pod's broker through its HTTP port.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use http_client::Request;
use tokio::time::timeout;

/// How long the broker may take to respond: less than the default probe timeout of one second.
const RESPONSE_TIMEOUT: Duration = Duration::from_millis(800);
const RESPONSE_BYTES_MAX: usize = 64 << 10;

/// The HTTP endpoint of the broker.
#[derive(Clone, Copy, Debug)]
pub struct Broker {
    http: SocketAddr,
}

impl Broker {
    /// The broker that serves metrics and health checks on this port.
    pub fn new(http_port: u16) -> Self {
        Self { http: (Ipv4Addr::LOCALHOST, http_port).into() }
    }

    /// The reason why the broker is not ready; `None` if it is ready.
    pub async fn unready_reason(&self) -> Option<String> {
        let probe = http_client::send_plain(self.http, Request::get("/readyz"), RESPONSE_BYTES_MAX);
        match timeout(RESPONSE_TIMEOUT, probe).await {
            Ok(Ok(response)) if response.status() == 200 => None,
            Ok(Ok(response)) => Some(String::from_utf8_lossy(response.body()).trim().to_owned()),
            Ok(Err(error)) => Some(format!("the broker does not respond to /readyz: {error}")),
            Err(_) => Some(format!(
                "the broker did not respond to /readyz within {} ms",
                RESPONSE_TIMEOUT.as_millis()
            )),
        }
    }
}
