//! A cluster's schema registry: one `ottla-registry` process, with its file and log in the cluster's data directory.

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::PathBuf;
use std::time::Duration;

use api::{AnyResource, Document, FileError, SchemaRegistry};
use env::machine::Machine;
use http_client::{Request, StatusCode};
use model::Instant;
use serde::Serialize;

use crate::UpError;
use crate::cluster::LocalCluster;
use crate::ports::HOST;
use crate::resources::Resources;
use crate::security::write_private;
use crate::worker::Worker;

const CONFIG_FILE: &str = "schema-registry.properties";
const LOG_FILE: &str = "schema-registry.log";
const PROBE_TIMEOUT: Duration = Duration::from_millis(200);
const PROBE_BYTES_MAX: usize = 64 << 10;

/// A schema registry.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReadyRegistry {
    /// The value of the clients' `schema.registry.url`.
    pub url: String,
    /// The CA certificates that clients must trust, in PEM format.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca_file: Option<PathBuf>,
    /// Its process id.
    pub pid: u32,
    /// Its properties file.
    pub config: PathBuf,
    /// Its log file.
    pub log: PathBuf,
    /// The URL of its metrics.
    pub metrics: String,
}

/// Enables the registry of each cluster, as `spec.schemaRegistry.enabled` does.
pub(crate) fn enable_all(documents: &mut [Document]) -> Result<(), Vec<FileError>> {
    let defaults = || serde_json::from_str(r#"{"enabled": true}"#).expect("no other field is required");

    for Document { resource, place } in documents {
        let AnyResource::KafkaCluster(cluster) = resource else { continue };
        cluster.spec.schema_registry.get_or_insert_with(defaults).enabled = true;

        if let Some(violation) = cluster.violations().first() {
            return Err(vec![
                place.error_at(&violation.path, format!("with --schema-registry: {}", violation.message)),
            ]);
        }
    }
    Ok(())
}

/// Reserves the port of a cluster's registry, if it has one: any free port, or the first from 8081 that is not in
/// `held`. It stays bound there.
pub(crate) fn take_port(
    resources: &Resources,
    use_free_ports: bool,
    held: &mut Vec<TcpListener>,
) -> Result<Option<u16>, UpError> {
    if resources.cluster.spec.enabled_registry().is_none() {
        return Ok(None);
    }

    let is_held = |port| held.iter().any(|socket| socket.local_addr().is_ok_and(|it| it.port() == port));
    let usual = (SchemaRegistry::PORT..u16::MAX).find(|port| !is_held(*port));
    let port = usual.filter(|_| !use_free_ports).unwrap_or(0);
    let bound = TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    let (port, socket) = bound.and_then(|it| Ok((it.local_addr()?.port(), it))).map_err(|error| {
        let message = format!(
            "{HOST}:{port}, for the schema registry, cannot be used ({error}): stop the process that uses it, or add \
             --free-ports"
        );
        resources.place.error_at("spec.schemaRegistry", message)
    })?;
    held.push(socket);
    Ok(Some(port))
}

/// The label of a cluster's registry in messages, and its log file.
pub(crate) fn log(cluster: &LocalCluster) -> Option<(String, PathBuf)> {
    let label = format!("schema registry of {}", cluster.name());
    cluster.registry_url().map(|_| (label, cluster.path.join(LOG_FILE)))
}

/// Starts the registry of a ready cluster, if it has one, and waits until it has loaded its topic.
pub(crate) async fn start(
    env: &Machine,
    cluster: &LocalCluster,
    deadline: Instant,
) -> Result<Option<(ReadyRegistry, Worker)>, UpError> {
    let (Some(url), Some(facts), Some(log)) =
        (cluster.registry_url(), cluster.registry_facts(), log(cluster))
    else {
        return Ok(None);
    };

    let config = cluster.path.join(CONFIG_FILE);
    write_private(&config, render::registry_properties(&cluster.resources.cluster.spec, &facts))?;
    let program = cluster.binaries.registry.clone().expect("it was found because the registry is enabled");
    let mut worker = Worker::start(env, program, log, config.clone(), deadline).await?;
    worker.wait_until(env, |http| is_ready(env, http), deadline).await?;

    let ready = ReadyRegistry {
        url,
        ca_file: cluster.ca_file(render::REGISTRY_LISTENER),
        pid: worker.process.pid(),
        config,
        log: worker.log.clone(),
        metrics: format!("http://{}/metrics", worker.http),
    };
    Ok(Some((ready, worker)))
}

/// Whether `/readyz` responds with 200.
async fn is_ready(env: &Machine, http: SocketAddr) -> bool {
    let probe = http_client::send_plain(http, Request::get("/readyz"), PROBE_BYTES_MAX);
    match env::timeout(env, PROBE_TIMEOUT, probe).await {
        Some(Ok(response)) => response.status() == StatusCode::OK,
        Some(Err(_)) | None => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resources::tests::file;

    #[test]
    fn only_an_enabled_registry_gets_a_port_and_each_its_own() {
        let mut held = Vec::new();
        let mut resources = Resources::parse("f.yaml", &file()).unwrap();
        assert_eq!(take_port(&resources, true, &mut held).unwrap(), None);
        resources.cluster.spec.schema_registry = serde_json::from_str(r#"{"enabled": true}"#).unwrap();
        let [first, second] =
            [(); 2].map(|()| take_port(&resources, /* use_free_ports */ true, &mut held).unwrap().unwrap());
        assert!(first > 0 && second > 0 && first != second);
    }
}
