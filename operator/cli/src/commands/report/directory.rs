//! Collects from the data directory of `ottla up`, and from its processes if they run.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom};
use std::path::Path;
use std::time::Duration;

use admin::objects::{items, text};
use env::machine::Machine;
use local::diagnostics::{self, FileKind, READY_FILE, RESOURCES_FILE};
use serde_json::{Value, json};

use super::collection::{Collection, LOG_BYTES_MAX, LogWriter};
use super::{kafka, metrics};
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, note};

const JSON_BYTES_MAX: u64 = 64 << 20;

/// The ports of metrics, each with the path of its file in the archive.
type MetricsPorts = BTreeMap<u16, String>;

pub async fn collect(
    env: &Machine,
    path: &Path,
    limit: Duration,
    collection: &mut Collection,
) -> Result<(), CommandError> {
    let dirs = diagnostics::cluster_dirs(path);
    if dirs.is_empty() {
        let message = format!(
            "{} is not a readable data directory of 'ottla up': name another --data-dir",
            path.display()
        );
        return Err(CommandError::new(message, format!("ls -la {}", local::shell::path(&path))));
    }

    let mut ports = MetricsPorts::new();
    for dir in &dirs {
        note(&format!("collecting from {}", dir.display()));
        let nested = Path::new("up").join(dir.strip_prefix(path).unwrap_or(dir));
        let prefix = nested.to_string_lossy().trim_end_matches('/').to_owned();
        let nodes = collect_files(dir, &prefix, collection);
        if !diagnostics::is_running(dir) {
            collection.add_gap(&format!("{prefix}: status, topics and metrics"), "'ottla up' is not running");
            continue;
        }

        let description = match connect(dir, &nodes, limit) {
            Some(connect) => kafka::describe(env, &connect).await,
            None => {
                json!({"gaps": {"status and configs": "no server.properties has the address of a broker"}})
            }
        };
        kafka::add(&format!("{prefix}/kafka"), &description, collection);

        for node in &nodes {
            let file = format!("{prefix}/node-{}/metrics.txt", text(&node["node.id"]));
            ports.extend(port(text(&node["ottla.http.listener"])).map(|port| (port, file)));
        }
        find_ports(
            &read_json(&dir.join(READY_FILE)).unwrap_or_default(),
            &format!("{prefix}/metrics"),
            &mut ports,
        );
    }

    for (port, file) in ports {
        collection.add_text(&file, metrics::scrape(port, limit).await);
    }
    Ok(())
}

/// Returns the nodes' configs.
fn collect_files(dir: &Path, prefix: &str, collection: &mut Collection) -> Vec<Value> {
    if !dir.join(RESOURCES_FILE).exists() {
        collection.add_gap(
            &format!("{prefix}/{RESOURCES_FILE}"),
            "no 'ottla up' of 0.4.0 or later has started this cluster",
        );
    }

    let mut nodes = Vec::new();
    for (name, kind) in diagnostics::files(dir) {
        let file = dir.join(&name);
        let path = format!("{prefix}/{name}");
        let log = || read_end(&file).map_err(|error| error.to_string());
        match kind {
            Ok(FileKind::Json) => collection.add_json(&path, read_json(&file)),
            Ok(FileKind::Log) => collection.add_log(&path, LogWriter::Ottla, log()),
            Ok(FileKind::ConnectLog) => collection.add_log(&path, LogWriter::Connect, log()),
            Ok(FileKind::NodeProperties) => {
                let config = read_properties(&file);
                nodes.extend(config.clone());
                collection.add_json(&format!("{path}.json"), config.map(|config| json!({"config": config})));
            }
            Err(error) => collection.add_gap(&path, &error.to_string()),
        }
    }
    nodes
}

/// Connects as `ottla up` itself does.
fn connect(dir: &Path, nodes: &[Value], limit: Duration) -> Option<Connect> {
    if nodes.iter().any(|node| text(&node["listener.security.protocol.map"]).contains(":SSL")) {
        return Some(Connect::new(Vec::new(), Some(dir.join("admin.properties")), limit));
    }

    let address = |node: &Value| {
        let scheme = format!("{}://", node["inter.broker.listener.name"].as_str()?);
        let address =
            text(&node["listeners"]).split(',').find_map(|listener| listener.strip_prefix(&scheme))?;
        Some(format!("127.0.0.1:{}", port(address)?))
    };
    let bootstrap: Vec<String> = nodes.iter().filter_map(address).collect();
    (!bootstrap.is_empty()).then(|| Connect::new(bootstrap, None, limit))
}

/// Adds the URLs in the fields `metrics` of what `ottla up` has printed: those of registries and workers.
fn find_ports(ready: &Value, path: &str, ports: &mut MetricsPorts) {
    if let Some(port) = port(text(&ready["metrics"]).trim_end_matches("/metrics")) {
        ports.entry(port).or_insert_with(|| format!("{path}.txt"));
    }
    for (name, field) in ready.as_object().into_iter().flatten() {
        find_ports(field, &format!("{path}/{name}"), ports);
    }
    for (index, item) in items(ready).iter().enumerate() {
        find_ports(item, &format!("{path}-{index}"), ports);
    }
}

fn port(address: &str) -> Option<u16> {
    address.rsplit_once(':')?.1.parse().ok()
}

fn read_json(path: &Path) -> Result<Value, String> {
    let file = File::open(path).map_err(|error| error.to_string())?;
    serde_json::from_reader(BufReader::new(file.take(JSON_BYTES_MAX)))
        .map_err(|error| format!("it is not JSON of at most {} MiB: {error}", JSON_BYTES_MAX >> 20))
}

fn read_properties(path: &Path) -> Result<Value, String> {
    let file = File::open(path).map_err(|error| error.to_string())?;
    let properties = model::properties::read(file).map_err(|error| error.to_string())?;
    Ok(properties.into_iter().map(|(key, property)| (key, property.value)).collect())
}

/// One byte more than a collection keeps, so that it notices the cut.
fn read_end(path: &Path) -> io::Result<String> {
    let size = LOG_BYTES_MAX as u64 + 1;
    let mut file = File::open(path)?;
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(size)))?;

    let mut bytes = Vec::new();
    file.take(size).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
