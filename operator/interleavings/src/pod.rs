//! A model of the kubelet and the agent, around a real node that runs with the configuration that the operator rendered.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

use api::RemoteStorage;
use client::Client;
use env::{Env, Listener, Net};
use futures::FutureExt;
use model::NodeId;
use node::{Node, NodeConfig};
use render::{
    Address, CertificateFiles, LocalFacts, NodeRole, NodeSpec, Placement, TokenKey, UNKNOWN_CLUSTER_ID,
    VolumeContents, VolumeReport,
};
use serde_json::{Value, json};
use server::config::Settings;
use sim::SimEnv;
use storage::{ControllerEndpoint, Format, InitialController, InitialControllers};

use crate::call::{POD, SECRET, Verb};
use crate::harness::{self, Harness};
use crate::histories::scale;
use crate::object::{is_terminating, name, number, secret_value, text};

/// An image that cannot be pulled.
pub const BROKEN_IMAGE: &str = "ottla:broken";
/// How long a stopping pod waits for other replicas to catch up, as in `ottla-agent pre-stop`.
const PRE_STOP_LIMIT: Duration = Duration::from_secs(20);

/// The node spec in a pod's annotations.
pub fn node_spec(pod: &Value) -> NodeSpec {
    NodeSpec::from_json(text(&pod["metadata"]["annotations"]["ottla.dev/node-spec"])).expect("a node spec")
}

pub fn image(pod: &Value) -> &str {
    text(&pod["spec"]["containers"][0]["image"])
}

struct Pod {
    harness: Arc<Harness>,
    object: Arc<Value>,
    placement: Placement,
    config: NodeConfig,
    is_broker: bool,
    address: IpAddr,
}

/// Runs a pod from creation to deletion, with one log directory per volume.
pub async fn run(harness: Arc<Harness>, object: Arc<Value>, log_dirs: Vec<String>) {
    let placement = text(&object["metadata"]["annotations"]["ottla.dev/placement"]);
    let spec = node_spec(&object);
    let placement = Placement::from_json(placement).expect("a placement");
    let host = harness.world.host(&format!("{}.{}", name(&object), placement.domain));
    let agent = host.boot();
    let address = agent.net().listen("", 0).await.and_then(|any| any.local_addr()).expect("a free port").ip();
    let log_dirs: Vec<&str> = log_dirs.iter().map(String::as_str).collect();
    let rack = if spec.rack.is_some() { rack(&harness, name(&object)).await } else { None };
    let token_key = token_key(&harness, &spec);
    let mut config = configure(name(&object), &spec, &placement, &log_dirs, rack, token_key);
    if let Some((remote, desired)) = config.remote.as_mut().zip(spec.remote.as_ref()) {
        remote.bucket = Arc::new(harness.store(&desired.storage.url));
        scale::shorten_intervals(remote);
    }
    if let Some((transport, desired)) = config.transport.as_mut().zip(spec.transport.as_ref()) {
        let url = desired.url.as_ref().or(spec.remote.as_ref().map(|remote| &remote.storage.url));
        transport.bucket = Arc::new(harness.store(url.expect("a valid spec has a bucket")));
        // The applications write a few bytes at a time.
        transport.pack_bytes_min = 1;
    }
    let is_broker = spec.roles.contains(&NodeRole::Broker);
    let pod = Arc::new(Pod { harness: Arc::clone(&harness), object, placement, config, is_broker, address });
    harness.pause(100..2000).await;
    if pod.placement.cluster_id == UNKNOWN_CLUSTER_ID {
        pod.report_volumes(&log_dirs);
        pod.deleted().await;
    } else if let Err(reason) = pod.prepare(&agent, &log_dirs, spec.remote.is_some()).await {
        pod.report("Pending", json!({"waiting": {"reason": reason}}), /* is_ready */ false);
        pod.deleted().await;
    }

    while !pod.is_deleted() {
        if harness.outages.lock().contains(&spec.cluster_name) {
            harness.pause(500..1500).await;
            continue;
        }

        pod.report_running(/* is_ready */ false);
        host.start(|env| Arc::clone(&pod).run_node(env)).ended().await;
        pod.report("Running", json!({"terminated": {"exitCode": 0}}), /* is_ready */ false);
        harness.pause(500..1500).await;
    }

    harness.write(Verb::Delete, POD, name(&pod.object), json!({"gracePeriodSeconds": 0}));
}

/// Completes when the kubelet has noticed a pod's deletion.
pub async fn deletion(harness: Arc<Harness>, name: String) {
    while harness.get(POD, &name).is_some_and(|pod| !is_terminating(&pod)) {
        harness.change().await;
    }
    harness.pause(10..300).await;
}

/// Waits until the operator has annotated the pod with its rack, or the pod is deleted.
async fn rack(harness: &Harness, name: &str) -> Option<String> {
    loop {
        let pod = harness.get(POD, name).filter(|pod| !is_terminating(pod))?;
        if let Some(rack) = pod["metadata"]["annotations"]["ottla.dev/rack"].as_str() {
            return Some(rack.to_owned());
        }
        harness.change().await;
    }
}

/// The key that the pod's volume would have. A pod that outlives its cluster's Secrets gets any, and is about to be deleted.
fn token_key(harness: &Harness, spec: &NodeSpec) -> Option<TokenKey> {
    let secret = harness.get(SECRET, &format!("{}-delegation-tokens", spec.cluster_name));
    let key = secret.and_then(|secret| secret_value(&secret, TokenKey::FILE));
    TokenKey::parse(key.as_deref().unwrap_or("the key of a deleted cluster").as_bytes())
}

fn configure(
    name: &str,
    spec: &NodeSpec,
    placement: &Placement,
    log_dirs: &[&str],
    rack: Option<String>,
    token_key: Option<TokenKey>,
) -> NodeConfig {
    let certificates = CertificateFiles::from_dir("/certificates");
    let pod = render::Pod { name, host_ip: Ipv4Addr::LOCALHOST.into(), log_dirs, certificates };
    let facts = LocalFacts { rack, token_key, ..placement.local_facts(&pod).expect("a valid placement") };
    let text = render::server_properties(spec, &facts).expect("a valid spec");
    let properties = server::properties::parse(text.as_bytes()).expect("properties");
    let config = Settings::from_properties(&properties).expect("a valid broker configuration").node;
    // Simulated volumes hold a few mebibytes, and tests set their free space exactly.
    NodeConfig { log_dir_reserve_bytes: Some(0), ..config }
}

impl Pod {
    /// Formats new volumes. The error is the reason that a kubelet reports for a container that does not start.
    async fn prepare(&self, agent: &SimEnv, log_dirs: &[&str], has_bucket: bool) -> Result<(), &'static str> {
        let node_id = self.config.node_id;
        let placement = &self.placement;
        if image(&self.object) == BROKEN_IMAGE {
            return Err("ImagePullBackOff");
        }
        if placement.fenced_node == Some(node_id.0) {
            return Err("PodInitializing");
        }

        let voters = placement.initial_controllers.iter().map(|text| voter(text).expect("a voter"));
        let voters: Vec<InitialController> = voters.collect();
        let mut levels = vec![("metadata.version", 30), ("eligible.leader.replicas.version", 1)];
        levels.extend(has_bucket.then_some((RemoteStorage::FEATURE, RemoteStorage::IMMUTABLE_LEVEL)));
        for log_dir in log_dirs.iter().filter(|log_dir| !self.harness.volumes.lock().contains_key(**log_dir))
        {
            if placement.formed_nodes.contains(&node_id.0) {
                return Err("CrashLoopBackOff");
            }

            let is_voter = *log_dir == log_dirs[0] && voters.iter().any(|voter| voter.node_id == node_id);
            let format = Format {
                cluster_id: placement.cluster_id.clone(),
                node_id,
                log_dirs: vec![log_dir.into()],
                metadata_log_dir: log_dir.into(),
                feature_levels: levels.iter().map(|(name, level)| ((*name).to_owned(), *level)).collect(),
                controllers: if is_voter {
                    InitialControllers::Listed(voters.clone())
                } else {
                    InitialControllers::External
                },
                ignore_formatted: false,
            };
            if self.harness.checks_invariants {
                self.harness.checker.lock().check_format(&format);
            }

            let contents =
                VolumeContents::Logs { cluster_id: placement.cluster_id.clone(), node_id: node_id.0 };
            self.harness.volumes.lock().insert((*log_dir).to_owned(), contents);
            format.run(agent).await.expect("an empty volume");
        }
        Ok(())
    }

    /// The broker's process.
    async fn run_node(self: Arc<Self>, env: SimEnv) {
        let id = self.config.node_id;
        let client = harness::client(&env, vec![format!("127.0.0.1:{}", self.placement.replication_port)]);
        let running = async {
            let node = Node::start(env.clone(), self.config.clone()).await;
            let node = match node {
                Ok(node) => node,
                Err(error) => return error.to_string(),
            };
            self.harness.nodes.lock().insert(id, node);
            self.probe(&client).await
        };

        tokio::select! {
            biased;
            () = self.deleted() => drop(env::timeout(&env, PRE_STOP_LIMIT, self.pre_stop(&client)).await),
            reason = running => tracing::info!(%id, reason, "node failed"),
        }

        let Some(node) = self.harness.nodes.lock().remove(&id) else { return };
        let grace = Duration::from_secs(number(&self.object["spec"]["terminationGracePeriodSeconds"]) as u64);
        env::timeout(&env, grace, node.stop()).await;
    }

    /// Reports the pod's readiness until the node fails, and returns the reason.
    async fn probe(&self, client: &Client<SimEnv>) -> String {
        let id = self.config.node_id;
        let mut has_caught_up = !self.is_broker;
        let mut is_ready = false;
        let mut has_passed = false;
        loop {
            self.harness.pause(1500..2500).await;
            if let Some(reason) = self.harness.nodes.lock()[&id].failed().now_or_never() {
                return reason.message;
            }

            let is_node_ready = self.harness.nodes.lock()[&id].unready_reason().is_none();
            has_caught_up =
                has_caught_up || (is_node_ready && gate::lagging_partition(client, id).await == Ok(None));

            // A pod becomes unready after two consecutive failures.
            let had_passed = std::mem::replace(&mut has_passed, is_node_ready && has_caught_up);
            if is_ready != (has_passed || had_passed) {
                is_ready = !is_ready;
                self.report_running(is_ready);
            }
        }
    }

    async fn pre_stop(&self, client: &Client<SimEnv>) {
        let nodes = [self.config.node_id].into();
        let stop = gate::Stop {
            nodes,
            includes_brokers: true,
            are_running: true,
            is_any_ready: true,
            allows_unavailable: true,
        };
        while self.is_broker
            && matches!(gate::may_stop(Some(client), &stop).await, Err(gate::StopRefusal::Obstacle(_)))
        {
            self.harness.pause(200..300).await;
        }
    }

    fn is_deleted(&self) -> bool {
        self.harness.get(POD, name(&self.object)).is_none_or(|pod| is_terminating(&pod))
    }

    async fn deleted(&self) {
        deletion(Arc::clone(&self.harness), name(&self.object).to_owned()).await;
    }

    /// Reports what the volumes hold, as the agent does while the operator does not know the cluster's ID.
    fn report_volumes(&self, log_dirs: &[&str]) {
        let formatted = self.harness.volumes.lock().clone();
        let volumes =
            log_dirs.iter().map(|dir| formatted.get(*dir).cloned().unwrap_or(VolumeContents::Empty));
        let message = VolumeReport { volumes: volumes.collect(), image: None }.to_message();

        let agent = json!({"name": "agent", "state": {"terminated": {"exitCode": 23, "message": message}}});
        let status = json!({"status": {"initContainerStatuses": [agent]}});
        self.harness.write(Verb::MergeStatus, POD, name(&self.object), status);
    }

    fn report_running(&self, is_ready: bool) {
        self.report("Running", json!({"running": {}}), is_ready);
    }

    fn report(&self, phase: &str, state: Value, is_ready: bool) {
        let pod = name(&self.object);
        tracing::info!(pod, %state, is_ready);
        let status = json!({
            "phase": phase,
            "podIP": self.address,
            "conditions": [{"type": "Ready", "status": if is_ready { "True" } else { "False" }}],
            "containerStatuses": [{"name": "broker", "state": state}],
        });
        self.harness.write(Verb::MergeStatus, POD, pod, json!({"status": status}));
    }
}

/// Parses `id@host:port:directory-id`.
fn voter(text: &str) -> Option<InitialController> {
    let (id, rest) = text.split_once('@')?;
    let (address, directory_id) = rest.rsplit_once(':')?;
    let Address { host, port } = Address::parse(address)?;
    Some(InitialController {
        node_id: NodeId(id.parse().ok()?),
        directory_id: directory_id.parse().ok()?,
        endpoint: ControllerEndpoint { listener: "CONTROLLER".to_owned(), host, port },
    })
}
