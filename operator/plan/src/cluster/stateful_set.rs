//! A pool's StatefulSet: what its pods are made of.

use std::collections::BTreeMap;

use api::{ClusterState, KafkaCluster, ListenerType, Pool, Resources, Role};
use model::NodeId;
use render::{
    Address, ListenerPlacement, NodeSpec, PLACEMENT_VERSION, Placement, initial_controllers, volume_name,
};
use serde_json::{Value, json};

use super::Facts;
use super::certificates::{KEYSTORE, TRUSTSTORE};
use super::conflicts::Conflicts;
use super::identity::Identity;
use super::names::{
    AGENT_PORT, BROKER, CLUSTER, CLUSTER_ID, CONTROLLER_PORT, DRAINED, HTTP_PORT, NODE_SPEC, Names,
    PLACEMENT, POOL, RACK, REPLICATION_PORT, RESTART, controller_pools, node_ids, pod_labels, pool_labels,
};
use super::retention::NO_PRUNE;
use super::security::secured_pod;
use crate::object::annotation;
use crate::{Kind, ObjectId};

/// The user and group of all processes; the image has no other.
pub(crate) const USER: u32 = 10001;
/// How long an agent may prepare a broker. One that may wait for its rack has an hour: a container that is killed again
/// and again is started later and later.
const START_SECONDS_MAX: u32 = 120;
const RACK_SECONDS_MAX: u32 = 3600;
/// One that holds a fenced broker back is never given up.
const FENCE_SECONDS_MAX: u32 = i32::MAX.cast_unsigned();
/// How long a broker may take to close its logs.
const STOP_SECONDS_MAX: u32 = 60;
/// The field of a StatefulSet's spec that says when it deletes its PVCs.
const RETENTION: &str = "persistentVolumeClaimRetentionPolicy";

/// The StatefulSet of a pool; `None` until the API server has drawn all node ports, and while a conflict prevents its creation.
pub(super) fn stateful_set(
    facts: &Facts,
    pool: &Pool,
    identity: &Identity,
    conflicts: &Conflicts,
) -> Option<Value> {
    let cluster = &facts.cluster;
    let image = &facts.image();
    let names = Names(cluster);
    let name = names.stateful_set(pool);
    let labels = pool_labels(cluster, pool);
    let live = facts.own(&ObjectId::new(Kind::StatefulSet, &name));
    let mut broker = json!({"image": image, "resources": resources(pool.resources.as_ref())});
    if let Some(restart) = cluster.metadata.annotations.get(RESTART) {
        broker["restart"] = json!(restart);
    }
    let claims =
        (0..pool.storage.volumes).map(|volume| claim_template(cluster, (pool, volume), identity, live));
    // A cluster that is to stop keeps its pods until they may all end.
    let replicas = match cluster.spec.state {
        _ if !conflicts.allow_growth(facts, pool) => live?["spec"]["replicas"].clone(),
        ClusterState::Running => json!(pool.replicas),
        ClusterState::Stopped => live.map_or(json!(0), |live| live["spec"]["replicas"].clone()),
    };
    Some(json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": name, "labels": labels},
        "spec": {
            "serviceName": names.pods(),
            "replicas": replicas,
            "podManagementPolicy": "Parallel",
            "updateStrategy": {"type": "OnDelete"},
            "ordinals": {"start": pool.first_node_id},
            RETENTION: retention(),
            "selector": {"matchLabels": {CLUSTER: cluster.metadata.name, POOL: pool.name}},
            "template": {
                "metadata": {
                    "labels": pod_labels(cluster, pool),
                    "annotations": {
                        "kubectl.kubernetes.io/default-container": "broker",
                        BROKER: broker.to_string(),
                        NODE_SPEC: NodeSpec::of_pool(cluster, pool).to_json(),
                        PLACEMENT: placement(facts, pool, identity)?.to_json(),
                    },
                },
                "spec": with_pull_secrets(secured_pod(pod(cluster, pool, image), cluster, pool), &facts.image_pull_secrets),
            },
            "volumeClaimTemplates": claims.collect::<Vec<_>>(),
        },
    }))
}

/// A StatefulSet never deletes PVCs, whatever the cluster's `deletionPolicy` is: see [`super::retention`].
fn retention() -> Value {
    json!({"whenDeleted": "Retain", "whenScaled": "Retain"})
}

/// Whether a live StatefulSet leaves its PVCs alone.
pub(super) fn retains_claims(live: &Value) -> bool {
    live["spec"][RETENTION] == retention()
}

/// A live StatefulSet that would delete its PVCs, changed only in that it retains them; `None` for any other object.
pub(super) fn with_retention(id: &ObjectId, live: &Value) -> Option<Value> {
    if id.kind != Kind::StatefulSet || retains_claims(live) {
        return None;
    }
    let mut set = with(id, live, RETENTION, retention());
    if let Some(drained) = annotation(live, DRAINED) {
        set["metadata"]["annotations"] = json!({DRAINED: drained});
    }
    Some(set)
}

/// A live StatefulSet that cannot become what is planned yet, with what does not wait: which nodes have served, since their
/// volumes are never formatted again, and, if it may grow, more pods like those that it has. `None` when there is nothing.
pub(super) fn kept(id: &ObjectId, live: &Value, planned: &Value, may_grow: bool) -> Option<Value> {
    if id.kind != Kind::StatefulSet {
        return None;
    }
    let placed = |set: &Value| Placement::from_json(annotation(&set["spec"]["template"], PLACEMENT)?).ok();
    let (was, wanted) = (placed(live)?, placed(planned)?);
    let mut is = was.clone();
    is.formed_nodes.extend(&wanted.formed_nodes);
    let ports = |placement: &Placement| -> Vec<(String, u16)> {
        placement.listeners.iter().map(|(name, at)| (name.clone(), at.port)).collect()
    };
    let size = |set: &Value| set["spec"]["replicas"].as_u64();
    let grows = may_grow && size(live) < size(planned) && ports(&was) == ports(&wanted);
    if grows {
        is.listeners = wanted.listeners;
    } else if is == was {
        return None;
    }
    let replicas = if grows { planned } else { live }["spec"]["replicas"].clone();
    let mut kept = with(id, live, "replicas", replicas);
    kept["spec"]["template"]["metadata"]["annotations"][PLACEMENT] = json!(is.to_json());
    Some(kept)
}

/// Whether pods would end that a live StatefulSet has: that takes the brokers' word, which no plan has.
pub fn ends_pods(live: Option<&Value>, object: &Value) -> bool {
    let replicas = |object: &Value| object["spec"]["replicas"].as_u64();
    let first = |object: &Value| object["spec"]["ordinals"]["start"].as_i64().unwrap_or_default();
    let has_pods = |live: &&Value| replicas(live) > Some(0);
    object["kind"] == "StatefulSet"
        && live
            .filter(has_pods)
            .is_some_and(|live| replicas(object) < replicas(live) || first(object) != first(live))
}

/// A live StatefulSet with nothing new but one field of its spec.
pub(super) fn with(id: &ObjectId, live: &Value, field: &str, value: Value) -> Value {
    let mut spec = live["spec"].clone();
    spec[field] = value;
    json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": id.name, "labels": live["metadata"]["labels"]},
        "spec": spec,
    })
}

/// Where the pool's nodes are; `None` until the API server has drawn all node ports.
fn placement(facts: &Facts, pool: &Pool, identity: &Identity) -> Option<Placement> {
    let cluster = &facts.cluster;
    let names = Names(cluster);
    let (is_broker, is_controller) = (has(pool, Role::Broker), has(pool, Role::Controller));
    let mut placed = BTreeMap::new();
    for listener in &cluster.spec.listeners {
        let node_ports = match listener.kind {
            ListenerType::NodePort if is_broker => node_ids(pool)
                .map(|id| Some((id, node_port(facts, names.external(listener, id))?)))
                .collect::<Option<_>>()?,
            _ => BTreeMap::new(),
        };
        placed.insert(listener.name.clone(), ListenerPlacement { port: listener.port, node_ports });
    }
    let address = |pool: &Pool, id| (NodeId(id), names.controller(pool, id));
    let controllers = controller_pools(cluster);
    let controllers: Vec<(NodeId, Address)> =
        controllers.flat_map(|pool| node_ids(pool).map(move |id| address(pool, id))).collect();
    let is_initial = |(id, _): &&(NodeId, Address)| identity.initial_controllers.contains(&id.0);
    let initial: Vec<(NodeId, Address)> = controllers.iter().filter(is_initial).cloned().collect();
    Some(Placement {
        version: PLACEMENT_VERSION,
        cluster_id: identity.cluster_id.clone(),
        formed_nodes: identity.formed_nodes.clone(),
        fenced_node: fenced_node(cluster, pool),
        domain: names.domain(),
        controller_port: CONTROLLER_PORT,
        replication_port: REPLICATION_PORT,
        http_port: HTTP_PORT,
        listeners: placed,
        initial_controllers: match is_controller {
            true => initial_controllers(&identity.cluster_id, &initial),
            false => Vec::new(),
        },
        controllers: controllers.into_iter().map(|(_, address)| address.to_string()).collect(),
    })
}

fn fenced_node(cluster: &KafkaCluster, pool: &Pool) -> Option<i32> {
    node_ids(pool).find(|id| cluster.spec.fenced_broker == Some(*id))
}

fn has(pool: &Pool, role: Role) -> bool {
    pool.roles.contains(&role)
}

/// The port of the Kubernetes nodes that the API server drew for a Service.
pub(super) fn node_port(facts: &Facts, service: String) -> Option<u16> {
    let service = facts.own(&ObjectId::new(Kind::Service, service))?;
    let port = service.pointer("/spec/ports/0/nodePort")?.as_u64()?;
    u16::try_from(port).ok().filter(|port| *port != 0)
}

/// The pod with Secrets for its image; without the field when there are none, as the API server keeps it.
pub(crate) fn with_pull_secrets(mut pod: Value, names: &[String]) -> Value {
    if !names.is_empty() {
        pod["imagePullSecrets"] = names.iter().map(|name| json!({"name": name})).collect();
    }
    pod
}

fn pod(cluster: &KafkaCluster, pool: &Pool, image: &str) -> Value {
    let probe = |path: &str, port: u16| json!({"httpGet": {"path": path, "port": port}});
    let with = |mut probe: Value, settings: Value| {
        for (name, value) in settings.as_object().into_iter().flatten() {
            probe[name] = value.clone();
        }
        probe
    };
    let port = |name: &str, port: u16| json!({"name": name, "containerPort": port, "protocol": "TCP"});
    let listeners = cluster.spec.listeners.iter().filter(|_| has(pool, Role::Broker));
    let mut broker_ports: Vec<Value> =
        listeners.map(|listener| port(&listener.name, listener.port)).collect();
    broker_ports.extend([
        port("controller", CONTROLLER_PORT),
        port("replication", REPLICATION_PORT),
        port("ottla-metrics", HTTP_PORT),
    ]);
    let security = json!({
        "allowPrivilegeEscalation": false,
        "capabilities": {"drop": ["ALL"]},
        "readOnlyRootFilesystem": true,
    });
    let field =
        |name: &str, path: &str| json!({"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}});
    let file = |path: &str, annotation: &str| json!({"path": path, "fieldRef": {"fieldPath": format!("metadata.annotations['{annotation}']")}});
    let mount = |name: &str, path: &str| json!({"name": name, "mountPath": path});
    let certificates = mount("certificates", "/etc/ottla-certificates");
    let volumes = (0..pool.storage.volumes).map(|volume| match volume {
        0 => (volume_name(volume), "/var/lib/ottla".to_owned()),
        _ => (volume_name(volume), format!("/var/lib/ottla-{volume}")),
    });
    let mounts = |others: &[Value]| -> Vec<Value> {
        volumes.clone().map(|(name, path)| mount(&name, &path)).chain(others.iter().cloned()).collect()
    };
    let mut env = vec![field("POD_NAME", "metadata.name"), field("HOST_IP", "status.hostIP")];
    if pool.storage.volumes > 1 {
        let dirs: Vec<String> = volumes.clone().map(|(_, path)| format!("{path}/data")).collect();
        env.push(json!({"name": "OTTLA_DATA_DIR", "value": dirs.join(",")}));
    }
    // A wish, no condition: a pod whose volume is bound to its Kubernetes node must start there in any case.
    let apart = |topology_key: &str, weight: u8| {
        let pool = json!({"matchLabels": {CLUSTER: cluster.metadata.name, POOL: pool.name}});
        json!({"weight": weight, "podAffinityTerm": {"labelSelector": pool, "topologyKey": topology_key}})
    };
    let zone = cluster.spec.rack.as_ref().map_or("topology.kubernetes.io/zone", |rack| &rack.topology_key);
    let mut told = vec![file("node-spec", NODE_SPEC), file("placement", PLACEMENT)];
    let mut start_seconds_max = START_SECONDS_MAX;
    if NodeSpec::of_pool(cluster, pool).rack.is_some() {
        told.push(file("rack", RACK));
        start_seconds_max = RACK_SECONDS_MAX;
    }
    if fenced_node(cluster, pool).is_some() {
        start_seconds_max = FENCE_SECONDS_MAX;
    }
    json!({
        "serviceAccountName": cluster.metadata.name,
        "automountServiceAccountToken": false,
        "enableServiceLinks": false,
        "terminationGracePeriodSeconds": STOP_SECONDS_MAX,
        "affinity": {"podAntiAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [
                apart("kubernetes.io/hostname", 100),
                apart(zone, 50),
            ],
        }},
        "securityContext": {
            "runAsNonRoot": true,
            "runAsUser": USER,
            "runAsGroup": USER,
            "fsGroup": USER,
            "fsGroupChangePolicy": "OnRootMismatch",
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "initContainers": [{
            "name": "agent",
            // A sidecar: it starts before the broker and ends after it.
            "restartPolicy": "Always",
            "image": image,
            "imagePullPolicy": "IfNotPresent",
            "command": ["ottla-agent", "run"],
            "env": env,
            "ports": [port("ottla-agent", AGENT_PORT)],
            // Holds the broker back until its configuration is there.
            "startupProbe": with(
                probe("/startupz", AGENT_PORT),
                json!({"periodSeconds": 1, "failureThreshold": start_seconds_max}),
            ),
            "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}},
            "securityContext": security,
            "terminationMessagePolicy": "FallbackToLogsOnError",
            "volumeMounts": mounts(&[mount("run", "/run/ottla"), mount("told", "/etc/ottla"), certificates.clone()]),
        }],
        "containers": [{
            "name": "broker",
            "image": image,
            "imagePullPolicy": "IfNotPresent",
            "command": ["ottla-broker", "/run/ottla/server.properties"],
            "ports": broker_ports,
            "livenessProbe": with(
                probe("/healthz", HTTP_PORT),
                json!({"periodSeconds": 10, "timeoutSeconds": 5, "failureThreshold": 6}),
            ),
            "readinessProbe": with(
                probe("/readyz", AGENT_PORT),
                json!({"periodSeconds": 2, "timeoutSeconds": 2, "failureThreshold": 2}),
            ),
            "lifecycle": {"preStop": {"exec": {"command": ["ottla-agent", "pre-stop"]}}},
            "resources": resources(pool.resources.as_ref()),
            "securityContext": security,
            "terminationMessagePolicy": "FallbackToLogsOnError",
            "volumeMounts": mounts(&[mount("run", "/run/ottla"), certificates]),
        }],
        "volumes": [
            // On disk: it outlives a restart of the Kubernetes node, and with it that this pod had a formatted volume.
            {"name": "run", "emptyDir": {"sizeLimit": "4Mi"}},
            {"name": "told", "downwardAPI": {"items": told}},
            // Only what nodes show and believe now.
            {"name": "certificates", "secret": {
                "secretName": Names(cluster).certificates(),
                "defaultMode": 0o440,
                "items": ([KEYSTORE, TRUSTSTORE].map(|file| json!({"key": file, "path": file}))),
            }},
        ],
    })
}

/// What the broker may use: as the user says, or enough for a small one, without limits.
pub(crate) fn resources(wanted: Option<&Resources>) -> Value {
    let mut requests = BTreeMap::from([("cpu", "100m".to_owned()), ("memory", "128Mi".to_owned())]);
    let Some(wanted) = wanted else { return json!({"requests": requests}) };
    let limits: BTreeMap<&str, String> =
        wanted.limits.iter().map(|(name, amount)| (name.as_str(), amount.to_string())).collect();
    // As in Kubernetes: a limit without a request is the request too.
    requests.extend(limits.iter().map(|(name, amount)| (*name, amount.clone())));
    requests.extend(wanted.requests.iter().map(|(name, amount)| (name.as_str(), amount.to_string())));
    match limits.is_empty() {
        true => json!({"requests": requests}),
        false => json!({"requests": requests, "limits": limits}),
    }
}

/// The template of the claims of one volume. Kubernetes lets nobody change it, so a live one is sent as it is; claims grow one by one.
fn claim_template(
    cluster: &KafkaCluster,
    (pool, volume): (&Pool, u8),
    identity: &Identity,
    live: Option<&Value>,
) -> Value {
    let found = live.and_then(|live| live["spec"]["volumeClaimTemplates"].get(usize::from(volume)));
    let mut template = match found {
        Some(found) => json!({
            "metadata": {
                "name": found["metadata"]["name"],
                "labels": found["metadata"]["labels"],
                "annotations": found["metadata"]["annotations"],
            },
            "spec": {
                "accessModes": found["spec"]["accessModes"],
                "resources": found["spec"]["resources"],
            },
        }),
        None => json!({
            "metadata": {
                "name": volume_name(volume),
                "labels": pool_labels(cluster, pool),
                "annotations": BTreeMap::from_iter(NO_PRUNE.into_iter().chain([(CLUSTER_ID, identity.cluster_id.as_str())])),
            },
            "spec": {
                "accessModes": ["ReadWriteOnce"],
                "resources": {"requests": {"storage": pool.storage.size.to_string()}},
            },
        }),
    };
    let class = match found {
        Some(found) => found.pointer("/spec/storageClassName").and_then(Value::as_str),
        None => pool.storage.class.as_deref(),
    };
    if let Some(class) = class {
        template["spec"]["storageClassName"] = json!(class);
    }
    template
}
