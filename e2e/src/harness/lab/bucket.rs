//! The bucket of a cluster in the lab: MinIO on this host, and the recovery points in the cluster's status.

use std::net::{SocketAddr, UdpSocket};
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::process;
use crate::harness::servers::minio::Minio;
use crate::harness::wait::eventually;

pub fn start_minio(lab: &Lab) -> Result<Minio> {
    // Pods reach this host at its address on the route to their node. No packet is sent.
    let route = UdpSocket::bind("0.0.0.0:0")?;
    route.connect((lab.kubernetes.node_address("node-1")?, 9000))?;
    let SocketAddr::V4(own) = route.local_addr()? else { anyhow::bail!("the nodes have no IPv4 address") };
    Minio::start_at(lab.context, *own.ip())
}

pub fn storage(minio: &Minio, bucket: &str) -> Value {
    let url = format!("s3://{bucket}/main");
    let endpoint = format!("http://{}", minio.address());
    json!({"url": url, "endpoint": endpoint, "credentials": {"secretName": "keys"}})
}

/// Waits for a recovery point that is later than this call, and returns its name.
pub fn next_point(lab: &Lab, cluster: &str) -> Result<String> {
    let since = now()?;
    eventually("a new recovery point", || {
        let status = lab.get(cluster)?["status"].take();
        ensure!(point_time(&status["backup"]).is_ok_and(|time| time >= since), "the status is {status}");
        Ok(text(&status, "/backup/point").to_owned())
    })
}

/// The time of the point in a status, in seconds.
pub fn point_time(status: &Value) -> Result<u64> {
    let time = status["pointTime"].as_str().context("there is no recovery point")?;
    Ok(process::run("date", Command::new("date").args(["+%s", "-d", time]), LIMIT)?
        .success("date")?
        .stdout
        .trim()
        .parse()?)
}

/// The next full second.
pub fn now() -> Result<u64> {
    Ok(SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs() + 1)
}
