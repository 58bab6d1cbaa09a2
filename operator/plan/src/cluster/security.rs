//! What secured pods need before they are rolled out: their files, and an image that knows the settings.

use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use render::{NodeSecurity, NodeSpec};

use super::listeners::Files;
use super::names::{NODE_SPEC, Names, broker_pools, node_ids};
use super::{Concern, Facts, ObjectChange, Problem, image, pods};
use crate::Reason;

use crate::object::{ObjectExt, Patch, PodExt, termination_messages};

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
    let problem = Problem::transient(Reason::WaitingForCertificate, message).of(Concern::Certificates);
    (!facts.cluster.spec.paused).then_some(problem)
}

/// The stall of a secured cluster whose brokers run the requested image and report no security features.
pub(super) fn running_image_too_old(facts: &Facts) -> Option<Problem> {
    let configs = facts.configs.as_ref().filter(|_| facts.cluster.spec.is_secured())?;
    // The first ready broker is the one that reports its configuration.
    let names = Names(&facts.cluster);
    let brokers =
        broker_pools(&facts.cluster).flat_map(|pool| node_ids(pool).map(move |id| names.pod(pool, id)));
    let first_ready = brokers.filter_map(|name| pods::find(facts, &name)).find(|pod| pods::is_ready(pod))?;
    let is_too_old =
        !configs.known_keys.contains_key(SECURITY_KEY) && image::requested(first_ready)? == facts.image();
    is_too_old.then(|| too_old(facts, "the pods keep their previous settings"))
}

/// The stall of a cluster with a pod whose agent refuses the security settings. The pod's broker never starts, which
/// stops a rolling restart.
pub(super) fn requested_image_too_old(facts: &Facts) -> Option<Problem> {
    let refuses = |container: &ContainerStatus| {
        termination_messages(container).any(|message| AGENT_REFUSAL.iter().all(|part| message.contains(part)))
    };
    let (id, _) = pods::all(facts).find(|(_, pod)| {
        pod.init_container_statuses().iter().any(refuses) && image::requested(*pod) == Some(facts.image())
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
    let version = secret.resource_version();
    let is_stale = |pod: &Pod| {
        let spec = pod.annotation(NODE_SPEC).and_then(|text| NodeSpec::from_json(text).ok());
        spec.is_some_and(|spec| spec.security.files().next().is_some())
            && pod.annotation(FILES_VERSION).unwrap_or_default() != version
            && !pod.is_terminating()
    };
    let patch = Patch::annotate(FILES_VERSION, version);
    let stale = pods::all(facts).filter(|(_, pod)| is_stale(pod));
    stale.map(|(id, _)| ObjectChange { id: id.clone(), patch: patch.clone() }).collect()
}
