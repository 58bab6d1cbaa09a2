//! Reads a program's metrics from a port of this machine.

use std::net::Ipv4Addr;
use std::time::Duration;

use http_client::Request;

const BYTES_MAX: usize = 16 << 20;

pub async fn scrape(port: u16, limit: Duration) -> Result<String, String> {
    let request =
        http_client::send_plain((Ipv4Addr::LOCALHOST, port).into(), Request::get("/metrics"), BYTES_MAX);
    match tokio::time::timeout(limit, request).await {
        Ok(Ok(response)) if response.status().is_success() => {
            Ok(String::from_utf8_lossy(response.body()).into_owned())
        }
        Ok(Ok(response)) => Err(format!("GET /metrics returned {}", response.status())),
        Ok(Err(error)) => Err(format!("GET /metrics failed: {error}")),
        Err(_) => Err(format!("no response to GET /metrics within {limit:?}")),
    }
}
