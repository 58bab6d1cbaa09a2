//! A model of the kubelet around a real mirror worker, which runs with the file that the operator wrote into its Secret.

use std::sync::Arc;

use api::ManifestFile;
use api::mirror_worker::{Endpoint, Report, WorkerConfig};
use bytes::BytesMut;
use client::{Client, Sasl};
use env::{Conn, ConnReader, ConnWriter, Env, Listener, Net, Part};
use mirror::Monitor;
use security::scram::ScramMechanism;
use serde_json::{Value, json};
use sim::{SimEnv, SimListener};

use crate::call::{POD, SECRET, Verb};
use crate::harness::Harness;
use crate::object::{name, secret_value, text, uid};
use crate::pod;

/// The port at which the operator fetches a worker's report.
const HTTP_PORT: u16 = 9406;

/// Runs a worker's pod from creation to deletion.
pub async fn run(harness: Arc<Harness>, pod: Arc<Value>) {
    let host = harness.world.host(uid(&pod));
    let env = host.boot();
    harness.pause(100..2000).await;

    // The operator empties the Secret when it stops the workers, and a cluster may have been deleted since.
    match load(&harness, &env, &pod) {
        Some((config, source, target)) => {
            let listener = env.net().listen("", HTTP_PORT).await.expect("a free port");
            let status = json!({
                "phase": "Running",
                "podIP": listener.local_addr().expect("a bound address").ip(),
                "conditions": [{"type": "Ready", "status": "True"}],
            });
            harness.write(Verb::MergeStatus, POD, name(&pod), json!({"status": status}));

            let monitor = Monitor::default();
            env.spawn("status", serve_reports(listener, config.clone(), monitor.clone()));
            let stop = pod::deletion(Arc::clone(&harness), name(&pod).to_owned());
            host.start(|_| mirror::run(source, target, config, monitor, stop)).ended().await;
        }
        None => harness.pause(2000..5000).await,
    }

    host.kill();
    harness.write(Verb::Delete, POD, name(&pod), json!({"gracePeriodSeconds": 0}));
}

fn load(
    harness: &Harness,
    env: &SimEnv,
    pod: &Value,
) -> Option<(WorkerConfig, Client<SimEnv>, Client<SimEnv>)> {
    let secret = harness.get(SECRET, text(&pod["spec"]["volumes"][0]["secret"]["secretName"]))?;
    let bytes = secret_value(&secret, "worker.yaml")?.into_bytes();
    let file = ManifestFile { name: "worker.yaml".to_owned(), bytes };
    let (config, _) = file.parse_worker_config().expect("a valid file of a worker");

    let source = connect(harness, env, &secret, &config.source, &config.name)?;
    let target = connect(harness, env, &secret, &config.target, &config.name)?;
    Some((config, source, target))
}

fn connect(
    harness: &Harness,
    env: &SimEnv,
    secret: &Value,
    side: &Endpoint,
    link: &str,
) -> Option<Client<SimEnv>> {
    let mut config = mirror::client_config(side, link);

    // The simulated network has no Services, so the brokers stand in for the one that selects them.
    let (service, port) = side.bootstrap_servers.rsplit_once(':')?;
    let (cluster, _) = service.split_once("-bootstrap")?;
    config.bootstrap = harness.broker_addresses(cluster, port.parse().ok()?);

    if let Some(login) = &side.authentication {
        let file = login.password_file.as_deref()?.rsplit('/').next()?;
        let password = secret_value(secret, file)?.as_str().into();
        let user = login.username.clone()?;
        config.connection.sasl = Some(Sasl::Scram { mechanism: ScramMechanism::Sha512, user, password });
    }
    Client::new(env.clone(), config).ok()
}

/// Responds to every request as `GET /status` does.
async fn serve_reports(mut listener: SimListener, config: WorkerConfig, monitor: Monitor) {
    while let Ok(connection) = listener.accept().await {
        let (mut reader, mut writer) = connection.split();
        if reader.read(&mut BytesMut::with_capacity(1024)).await.is_err() {
            continue;
        }

        let report =
            Report { link: config.name.clone(), revision: config.revision.clone(), ..monitor.report() };
        let response = format!("HTTP/1.0 200 OK\r\n\r\n{}", json!(report));
        // An operator that was killed has closed its connection.
        let _ = writer.write(vec![Part::Bytes(response.into())]).await;
    }
}
