//! SeaweedFS from conda-forge, as a second local S3 store. It listens only on loopback, and sends no telemetry.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde_json::json;

use super::s3::{ACCESS_KEY, BUCKET, Client, SECRET_KEY, UNSIGNED};
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::process::{self, Process};
use crate::harness::toolchains::conda;
use crate::harness::wait;

const PACKAGE: &str = "seaweedfs=4.18";
const LIMIT: Duration = Duration::from_secs(120);
/// The servers in its one process. Each has a port for HTTP and one for gRPC.
const SERVERS: [&str; 4] = ["master", "volume", "filer", "s3"];

/// A running server with the bucket [`BUCKET`].
pub struct SeaweedFs {
    _process: Process,
    listeners: Vec<Listener>,
}

/// The ports of one of the [`SERVERS`].
struct Listener {
    server: &'static str,
    http: Port,
    grpc: Port,
}

impl SeaweedFs {
    pub fn start(context: &Context) -> Result<SeaweedFs> {
        let dir = context.scratch("seaweedfs")?;
        let credentials = json!({"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY});
        let identity = json!({"name": "test", "credentials": [credentials], "actions": ["Admin"]});
        std::fs::write(dir.join("s3.json"), json!({"identities": [identity]}).to_string())?;

        let mut command = Command::new(conda::install("seaweedfs", &[PACKAGE])?.join("weed"));
        command.args(["-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1"]);
        command.args(["-master.telemetry=false", "-master.peers=none"]);
        // By default it plans volumes of 30 GB, and has none to write to on a small disk.
        command.args(["-master.volumeSizeLimitMB=256", "-volume.max=64"]);
        command.args(["-s3", "-s3.config=s3.json", "-s3.port.iceberg=0"]);
        command.args(["-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock"]);

        let mut listeners = Vec::new();
        for server in SERVERS {
            let listener = Listener { server, http: Port::reserve()?, grpc: Port::reserve()? };
            command.arg(format!("-{server}.port={}", listener.http.number()));
            command.arg(format!("-{server}.port.grpc={}", listener.grpc.number()));
            listeners.push(listener);
        }

        let log = dir.join("log");
        let process = Process::spawn("SeaweedFS", command.current_dir(&dir), &log)?;
        let seaweedfs = SeaweedFs { _process: process, listeners };

        let client = seaweedfs.client();
        wait::until_slowly("SeaweedFS", LIMIT, || {
            Ok(client.request("s3", BUCKET, &["-X", "PUT", "-H", UNSIGNED]).ok().map(drop))
        })
        .with_context(|| process::tail(&std::fs::read_to_string(&log).unwrap_or_default(), 20))?;
        Ok(seaweedfs)
    }

    pub fn client(&self) -> Client {
        let s3 = self.listeners.iter().find(|listener| listener.server == "s3").expect("S3 is a server");
        Client { endpoint: format!("http://127.0.0.1:{}", s3.http.number()), truststore: None }
    }
}

impl Drop for Listener {
    /// Removes the Unix socket that SeaweedFS opens beside a gRPC port. No option moves it into the scratch directory.
    fn drop(&mut self) {
        let _ =
            std::fs::remove_file(format!("/tmp/seaweedfs-{}-grpc-{}.sock", self.server, self.grpc.number()));
    }
}
