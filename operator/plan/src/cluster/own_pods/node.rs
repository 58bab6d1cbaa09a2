//! The pod of a node: the agent sidecar, the broker, and their volumes.

use api::{KafkaCluster, Pool, Role};
use k8s_openapi::api::core::v1::{
    ConfigMapVolumeSource, Container, DownwardAPIVolumeFile, DownwardAPIVolumeSource, EmptyDirVolumeSource,
    EnvVar, EnvVarSource, ExecAction, KeyToPath, Lifecycle, LifecycleHandler, ObjectFieldSelector,
    PodSecurityContext, PodSpec, Probe, ResourceRequirements, SecretVolumeSource, Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use render::{ListenerFile, ListenerPaths, NodeRemote, NodeSecurity, NodeSpec, TokenKey, volume_name};

use crate::cluster::Facts;
use crate::cluster::live::certificates::{KEYSTORE, TRUSTSTORE};
use crate::cluster::names::{
    AGENT_PORT, BROKER, CONTROLLER_PORT, HTTP_PORT, NODE_SPEC, Names, PLACEMENT, RACK, REPLICATION_PORT,
    pool_selector,
};
use crate::objects::object::{match_labels, strings};
use crate::objects::pod_spec::{
    container, container_port, http_probe, mount, pod_security, pull_secrets, quantities, resources,
    secret_source, spread, volume,
};
use crate::objects::security_names::{listener_files, refused_certificates};

/// How long the agent may take to prepare the broker.
pub(in crate::cluster) const START_SECONDS_MAX: i32 = 120;
/// How long a broker may take to close its logs.
const STOP_SECONDS_MAX: i64 = 60;

/// The operator's own pod spec, before [`pod_settings`].
pub(in crate::cluster) fn pod_spec(facts: &Facts, pool: &Pool, start_seconds_max: i32) -> PodSpec {
    let cluster = &facts.cluster;
    let image = facts.image();
    let mut agent = agent(pool, &image, start_seconds_max);
    let mut broker = broker(cluster, pool, &image);
    let node_spec = NodeSpec::for_pool(cluster, pool);

    let mut volumes = volumes(cluster, node_spec.rack.is_some());
    if let Some(remote) = &node_spec.remote {
        add_bucket(remote, &mut volumes, &mut broker);
    }

    if cluster.spec.is_secured() && pool.roles.contains(&Role::Broker) {
        add_security(cluster, &mut volumes, &mut agent, &mut broker);
    } else if cluster.spec.has_delegation_tokens() {
        // A controller gets none of the listeners' keys.
        let item = KeyToPath { key: TokenKey::FILE.into(), path: TokenKey::FILE.into(), mode: None };
        let files = secret_source(listener_files(&cluster.metadata.name));
        let source = SecretVolumeSource { items: Some(vec![item]), ..files };
        volumes.push(Volume { secret: Some(source), ..volume("listeners") });
        agent.volume_mounts.get_or_insert_default().push(mount("listeners", ListenerPaths::POD_DIR));
    }

    // Only a preference: a pod whose volume is bound to a Kubernetes node must be able to start there.
    let zone = cluster.spec.rack.as_ref().map_or("topology.kubernetes.io/zone", |rack| &rack.topology_key);
    let affinity =
        spread(&match_labels(pool_selector(cluster, pool)), &[("kubernetes.io/hostname", 100), (zone, 50)]);
    PodSpec {
        service_account_name: Some(cluster.metadata.name.clone()),
        automount_service_account_token: Some(false),
        enable_service_links: Some(false),
        termination_grace_period_seconds: Some(STOP_SECONDS_MAX),
        affinity: Some(affinity),
        security_context: Some(PodSecurityContext {
            fs_group_change_policy: Some("OnRootMismatch".into()),
            ..pod_security()
        }),
        image_pull_secrets: pull_secrets(&facts.image_pull_secrets),
        init_containers: Some(vec![agent]),
        containers: vec![broker],
        volumes: Some(volumes),
        ..Default::default()
    }
}

fn agent(pool: &Pool, image: &str, start_seconds_max: i32) -> Container {
    let from_field = |name: &str, path: &str| EnvVar {
        name: name.into(),
        value: None,
        value_from: Some(EnvVarSource { field_ref: Some(field(path)), ..Default::default() }),
    };
    let mut env = vec![from_field("POD_NAME", "metadata.name"), from_field("HOST_IP", "status.hostIP")];
    env.extend([
        from_field("POD_NAMESPACE", "metadata.namespace"),
        from_field("OTTLA_BROKER", &format!("metadata.annotations['{BROKER}']")),
    ]);

    let mut mounts = data_mounts(pool);
    if mounts.len() > 1 {
        let dirs: Vec<String> = mounts.iter().map(|mount| format!("{}/data", mount.mount_path)).collect();
        env.push(variable("OTTLA_DATA_DIR", &dirs.join(",")));
    }

    mounts.extend([run_mount(), mount("told", "/etc/ottla"), certificates_mount()]);
    let requests = quantities([("cpu", "10m"), ("memory", "16Mi")]);
    Container {
        // A sidecar: it starts before the broker and stops after it.
        restart_policy: Some("Always".into()),
        command: Some(strings(["ottla-agent", "run"])),
        env: Some(env),
        ports: Some(vec![container_port("ottla-agent", AGENT_PORT)]),
        // Delays the broker until its configuration is written.
        startup_probe: Some(http_probe("/startupz", AGENT_PORT, 1, start_seconds_max)),
        resources: Some(ResourceRequirements { requests: Some(requests), ..Default::default() }),
        volume_mounts: Some(mounts),
        ..container("agent", image)
    }
}

fn broker(cluster: &KafkaCluster, pool: &Pool, image: &str) -> Container {
    let listeners = cluster.spec.listeners.iter().filter(|_| pool.roles.contains(&Role::Broker));
    let mut ports: Vec<_> = listeners.map(|listener| container_port(&listener.name, listener.port)).collect();
    ports.extend([
        container_port("controller", CONTROLLER_PORT),
        container_port("replication", REPLICATION_PORT),
        container_port("ottla-metrics", HTTP_PORT),
    ]);

    let mut mounts = data_mounts(pool);
    mounts.extend([run_mount(), certificates_mount()]);
    let exec = ExecAction { command: Some(strings(["ottla-agent", "pre-stop"])) };
    let pre_stop = LifecycleHandler { exec: Some(exec), ..Default::default() };
    Container {
        command: Some(strings(["ottla-broker", "/run/ottla/server.properties"])),
        ports: Some(ports),
        liveness_probe: Some(Probe { timeout_seconds: Some(5), ..http_probe("/healthz", HTTP_PORT, 10, 6) }),
        readiness_probe: Some(Probe { timeout_seconds: Some(2), ..http_probe("/readyz", AGENT_PORT, 2, 2) }),
        lifecycle: Some(Lifecycle { pre_stop: Some(pre_stop), ..Default::default() }),
        resources: Some(resources(pool.resources.as_ref())),
        volume_mounts: Some(mounts),
        ..container("broker", image)
    }
}

/// The volumes of every pod, apart from its PVCs.
fn volumes(cluster: &KafkaCluster, has_rack: bool) -> Vec<Volume> {
    // On disk, so that the record that this pod had a formatted volume survives a reboot of the Kubernetes node.
    let run = EmptyDirVolumeSource { size_limit: Some(Quantity("4Mi".into())), medium: None };
    let annotations = [("node-spec", NODE_SPEC), ("placement", PLACEMENT)].into_iter();
    let files = annotations.chain(has_rack.then_some(("rack", RACK))).map(|(path, annotation)| {
        DownwardAPIVolumeFile {
            path: path.into(),
            field_ref: Some(field(&format!("metadata.annotations['{annotation}']"))),
            ..Default::default()
        }
    });

    let annotations = DownwardAPIVolumeSource { items: Some(files.collect()), default_mode: None };
    // Pods do not see the next key store of a rotation.
    let items =
        [KEYSTORE, TRUSTSTORE].map(|file| KeyToPath { key: file.into(), path: file.into(), mode: None });
    let certificates =
        SecretVolumeSource { items: Some(items.into()), ..secret_source(Names(cluster).certificates()) };
    vec![
        Volume { empty_dir: Some(run), ..volume("run") },
        Volume { downward_api: Some(annotations), ..volume("told") },
        Volume { secret: Some(certificates), ..volume("certificates") },
    ]
}

/// Adds the listeners' files and the administrator's client configuration to a secured broker pod.
fn add_security(
    cluster: &KafkaCluster,
    volumes: &mut Vec<Volume>,
    agent: &mut Container,
    broker: &mut Container,
) {
    let name = &cluster.metadata.name;
    let security = NodeSecurity::for_cluster(cluster, /* is_broker */ true);
    if security.files().next().is_some() || security.delegation_tokens {
        volumes.push(Volume { secret: Some(secret_source(listener_files(name))), ..volume("listeners") });
        for container in [agent, &mut *broker] {
            container.volume_mounts.get_or_insert_default().push(mount("listeners", ListenerPaths::POD_DIR));
        }
    }

    if security.files().any(|(_, file)| file == ListenerFile::ClientCas) {
        let source = ConfigMapVolumeSource {
            name: refused_certificates(name),
            optional: Some(true),
            ..Default::default()
        };
        volumes.push(Volume { config_map: Some(source), ..volume("refused-certificates") });
        let mount = mount("refused-certificates", ListenerPaths::POD_REFUSED_DIR);
        broker.volume_mounts.get_or_insert_default().push(mount);
    }

    broker.env = Some(vec![variable("OTTLA_COMMAND_CONFIG", "/run/ottla/client.properties")]);
}

/// Mounts the Secrets of the bucket. They are optional: without them a broker starts, and reports the problem.
fn add_bucket(
    NodeRemote { storage, dir, .. }: &NodeRemote,
    volumes: &mut Vec<Volume>,
    broker: &mut Container,
) {
    let credentials = storage.secret_name().map(|name| (NodeRemote::CREDENTIALS, name, None));
    let proxy = storage.proxy_secret_name().map(|name| (NodeRemote::PROXY, name, None));
    let ca = storage.ca.as_ref().map(|ca| {
        let key = ca.key.as_deref().unwrap_or(NodeRemote::CA_FILE).into();
        (
            NodeRemote::CA,
            ca.secret_name.as_str(),
            Some(vec![KeyToPath { key, path: NodeRemote::CA_FILE.into(), mode: None }]),
        )
    });

    for (part, secret, items) in credentials.into_iter().chain(ca).chain(proxy) {
        let name = format!("remote-{part}");
        let source = SecretVolumeSource { items, optional: Some(true), ..secret_source(secret.to_owned()) };
        volumes.push(Volume { secret: Some(source), ..volume(&name) });
        broker.volume_mounts.get_or_insert_default().push(mount(&name, &format!("{dir}/{part}")));
    }
}

fn data_mounts(pool: &Pool) -> Vec<VolumeMount> {
    let mounts = (0..pool.storage.volumes).map(|volume| match volume {
        0 => mount(&volume_name(volume), "/var/lib/ottla"),
        _ => mount(&volume_name(volume), &format!("/var/lib/ottla-{volume}")),
    });
    mounts.collect()
}

fn run_mount() -> VolumeMount {
    mount("run", "/run/ottla")
}

fn certificates_mount() -> VolumeMount {
    mount("certificates", "/etc/ottla-certificates")
}

pub(in crate::cluster) fn field(path: &str) -> ObjectFieldSelector {
    ObjectFieldSelector { field_path: path.into(), api_version: None }
}

fn variable(name: &str, value: &str) -> EnvVar {
    EnvVar { name: name.into(), value: Some(value.into()), value_from: None }
}
