//! What secured pods need before they are rolled out: their files, and an image that knows the settings.

use api::Role;
use render::{ListenerFile, ListenerPaths, NodeSecurity, NodeSpec};
use serde_json::{Value, json};

use super::listeners::Files;
use super::names::{NODE_SPEC, Names, broker_pools, node_ids};
use super::{Concern, Facts, ObjectChange, Problem, image, pods};
use crate::Reason;
use crate::object::{annotation, list, text};
use crate::security_names::{listener_files, refused_certificates};

/// A configuration key that exactly the brokers with security features know.
const SECURITY_KEY: &str = "ottla.internal.listeners";
/// What the agent of every release reports about a node spec that is too new for it.
const AGENT_REFUSAL: [&str; 2] = ["node spec version", "is newer than"];
/// On a pod: the version of the Secret with the listeners' files.
const FILES_VERSION: &str = "ottla.dev/listener-files";

/// Why pods with the current spec could not start. A paused cluster starts none.
pub(super) fn missing_files(facts: &Facts) -> Option<Problem> {
    let (files, security) = (Files::stored(facts), NodeSecurity::of(&facts.cluster.spec, true));
    let (listener, _) = security.files().find(|(listener, file)| files.get(listener, *file).is_none())?;
    let message = format!("no pod is created or restarted until listener {listener} has its certificates");
    let problem = Problem::passing(Reason::WaitingForCertificate, message).of(Concern::Certificates);
    (!facts.cluster.spec.paused).then_some(problem)
}

/// The stall of a secured cluster whose brokers run the requested image and report no security features.
pub(super) fn running_image_too_old(facts: &Facts) -> Option<Problem> {
    let configs = facts.configs.as_ref().filter(|_| facts.cluster.spec.is_secured())?;
    // The first ready broker is the one that reports its configuration.
    let names = Names(&facts.cluster);
    let brokers =
        broker_pools(&facts.cluster).flat_map(|pool| node_ids(pool).map(move |id| names.pod(pool, id)));
    let asked = brokers.filter_map(|name| pods::find(facts, &name)).find(|pod| pods::is_ready(pod))?;
    let is_too_old = !configs.known_keys.contains_key(SECURITY_KEY) && image::asked(asked)? == facts.image();
    is_too_old.then(|| too_old(facts, "the pods keep their previous settings"))
}

/// The stall of a cluster with a pod whose agent refuses the security settings. The pod's broker never starts, which
/// stops a rolling restart.
pub(super) fn requested_image_too_old(facts: &Facts) -> Option<Problem> {
    let refuses = |container: &Value| {
        let messages =
            ["/state/terminated/message", "/lastState/terminated/message"].map(|at| text(container, at));
        messages.iter().any(|message| AGENT_REFUSAL.iter().all(|part| message.contains(part)))
    };
    let (id, _) = pods::all(facts).find(|(_, pod)| {
        list(pod, "/status/initContainerStatuses").iter().any(refuses)
            && image::asked(pod) == Some(facts.image())
    })?;
    facts.cluster.spec.is_secured().then(|| too_old(facts, &format!("pod {} does not start", id.name)))
}

fn too_old(facts: &Facts, effect: &str) -> Problem {
    let message = format!(
        "spec.image: {} is too old for tls, authentication and authorization, so {effect}: set spec.image to a newer \
         image, or remove these settings",
        facts.image()
    );
    Problem::stalled(Reason::ImageTooOld, message)
}

/// Annotates the pods whose files have changed. That makes the kubelet update their volumes at once, instead of at its
/// next periodic sync.
pub(super) fn refreshes(facts: &Facts) -> Vec<ObjectChange> {
    let Some(secret) = facts.own(&Files::id(facts)) else { return Vec::new() };
    let version = text(secret, "/metadata/resourceVersion");
    let is_stale = |pod: &Value| {
        let spec = annotation(pod, NODE_SPEC).and_then(|text| NodeSpec::from_json(text).ok());
        spec.is_some_and(|spec| spec.security.files().next().is_some())
            && annotation(pod, FILES_VERSION).unwrap_or_default() != version
            && text(pod, "/metadata/deletionTimestamp").is_empty()
    };
    let patch = json!({"metadata": {"annotations": {FILES_VERSION: version}}});
    let stale = pods::all(facts).filter(|(_, pod)| is_stale(pod));
    stale.map(|(id, _)| ObjectChange { id: id.clone(), patch: patch.clone() }).collect()
}

/// Adds to the spec of a secured broker pod its files and the administrator's client configuration. Other pods stay as they
/// are.
pub(super) fn secured_pod(mut pod: Value, cluster: &api::KafkaCluster, pool: &api::Pool) -> Value {
    if !cluster.spec.is_secured() || !pool.roles.contains(&Role::Broker) {
        return pod;
    }
    let mut push = |pointer: &str, item: Value| {
        pod.pointer_mut(pointer).and_then(Value::as_array_mut).expect("a list of the pod").push(item);
    };
    let (name, security) = (&cluster.metadata.name, NodeSecurity::of(&cluster.spec, true));
    if security.files().next().is_some() {
        let secret = json!({"secretName": listener_files(name), "defaultMode": 0o440});
        push("/volumes", json!({"name": "listeners", "secret": secret}));
        for container in ["/initContainers/0/volumeMounts", "/containers/0/volumeMounts"] {
            push(container, json!({"name": "listeners", "mountPath": ListenerPaths::POD_DIR}));
        }
    }
    if security.files().any(|(_, file)| file == ListenerFile::ClientCas) {
        let config_map = json!({"name": refused_certificates(name), "optional": true});
        push("/volumes", json!({"name": "refused-certificates", "configMap": config_map}));
        let mount = json!({"name": "refused-certificates", "mountPath": ListenerPaths::POD_REFUSED_DIR});
        push("/containers/0/volumeMounts", mount);
    }
    pod["containers"][0]["env"] =
        json!([{"name": "OTTLA_COMMAND_CONFIG", "value": "/run/ottla/client.properties"}]);
    pod
}
