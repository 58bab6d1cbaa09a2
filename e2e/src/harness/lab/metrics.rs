//! Reads the metrics of brokers from their pods.

use std::net::SocketAddr;

use anyhow::Result;
use serde_json::Value;

use super::text;
use crate::harness::clients::http;

const PORT: u16 = 9404;

/// The sum, over all pods, of the series that start with one of `prefixes`, such as `name{`.
pub fn sum(pods: &[Value], prefixes: &[&str]) -> Result<f64> {
    let mut sum = 0.0;
    for pod in pods {
        let page = http::get(SocketAddr::new(text(pod, "/status/podIP").parse()?, PORT), "/metrics")?;
        for line in page.lines().filter(|line| prefixes.iter().any(|prefix| line.starts_with(prefix))) {
            sum += line.rsplit(' ').next().unwrap_or_default().parse::<f64>()?;
        }
    }
    Ok(sum)
}
