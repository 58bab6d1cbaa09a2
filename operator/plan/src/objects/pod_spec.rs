//! The parts of a pod spec that Kafka nodes, schema registries and mirror workers share.

pub(crate) mod deployment;
pub(crate) mod policy;
mod reserved;
mod shape;
pub(crate) mod template;

use std::collections::BTreeMap;

use api::Resources;
use k8s_openapi::api::core::v1::{
    Affinity, Capabilities, Container, ContainerPort, HTTPGetAction, LocalObjectReference, PodAffinityTerm,
    PodAntiAffinity, PodSecurityContext, Probe, ResourceRequirements, SeccompProfile, SecretVolumeSource,
    SecurityContext, Volume, VolumeMount, WeightedPodAffinityTerm,
};
use k8s_openapi::api::networking::v1::NetworkPolicyPort;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use crate::objects::object::strings;

/// The user and group of all processes, unless the namespace or a template has others. It is the image's.
const USER: i64 = 10001;

pub(crate) fn pod_security() -> PodSecurityContext {
    PodSecurityContext {
        run_as_non_root: Some(true),
        run_as_user: Some(USER),
        run_as_group: Some(USER),
        fs_group: Some(USER),
        seccomp_profile: Some(SeccompProfile { type_: "RuntimeDefault".into(), localhost_profile: None }),
        ..Default::default()
    }
}

/// A container with the settings that all have.
pub(crate) fn container(name: &str, image: &str) -> Container {
    let security = SecurityContext {
        allow_privilege_escalation: Some(false),
        capabilities: Some(Capabilities { add: None, drop: Some(strings(["ALL"])) }),
        read_only_root_filesystem: Some(true),
        ..Default::default()
    };
    Container {
        name: name.into(),
        image: Some(image.into()),
        image_pull_policy: Some("IfNotPresent".into()),
        security_context: Some(security),
        termination_message_policy: Some("FallbackToLogsOnError".into()),
        ..Default::default()
    }
}

/// Prefers to spread the selected pods over each topology key, with its weight.
pub(crate) fn spread(selector: &LabelSelector, topology_keys: &[(&str, i32)]) -> Affinity {
    let terms = topology_keys.iter().map(|(key, weight)| WeightedPodAffinityTerm {
        weight: *weight,
        pod_affinity_term: PodAffinityTerm {
            label_selector: Some(selector.clone()),
            topology_key: (*key).to_owned(),
            ..Default::default()
        },
    });
    let anti_affinity = PodAntiAffinity {
        preferred_during_scheduling_ignored_during_execution: Some(terms.collect()),
        ..Default::default()
    };
    Affinity { pod_anti_affinity: Some(anti_affinity), ..Default::default() }
}

/// `imagePullSecrets`. The field is absent if there are none, as the API server stores it.
pub(crate) fn pull_secrets(names: &[String]) -> Option<Vec<LocalObjectReference>> {
    let references = names.iter().map(|name| LocalObjectReference { name: name.clone() });
    (!names.is_empty()).then(|| references.collect())
}

/// The resources that the spec asks for. The default is small requests without limits.
pub(crate) fn resources(desired: Option<&Resources>) -> ResourceRequirements {
    let mut requests = quantities([("cpu", "100m"), ("memory", "128Mi")]);
    let limits = quantities(desired.iter().flat_map(|desired| &desired.limits));
    // As in Kubernetes, a request defaults to its limit.
    requests.extend(limits.clone());
    requests.extend(quantities(desired.iter().flat_map(|desired| &desired.requests)));
    ResourceRequirements {
        requests: Some(requests),
        limits: Some(limits).filter(|limits| !limits.is_empty()),
        claims: None,
    }
}

pub(crate) fn quantities(
    amounts: impl IntoIterator<Item = (impl Into<String>, impl ToString)>,
) -> BTreeMap<String, Quantity> {
    amounts.into_iter().map(|(name, amount)| (name.into(), Quantity(amount.to_string()))).collect()
}

pub(crate) fn http_probe(path: &str, port: u16, period_seconds: i32, failure_threshold: i32) -> Probe {
    let request =
        HTTPGetAction { path: Some(path.into()), port: IntOrString::Int(port.into()), ..Default::default() };
    Probe {
        http_get: Some(request),
        period_seconds: Some(period_seconds),
        failure_threshold: Some(failure_threshold),
        ..Default::default()
    }
}

pub(crate) fn container_port(name: &str, port: u16) -> ContainerPort {
    ContainerPort {
        name: Some(name.into()),
        container_port: port.into(),
        protocol: Some("TCP".into()),
        ..Default::default()
    }
}

/// A container's port as a NetworkPolicy names it.
pub(crate) fn policy_port(port: u16) -> NetworkPolicyPort {
    NetworkPolicyPort {
        protocol: Some("TCP".into()),
        port: Some(IntOrString::Int(port.into())),
        end_port: None,
    }
}

pub(crate) fn mount(name: &str, path: &str) -> VolumeMount {
    VolumeMount { name: name.into(), mount_path: path.into(), ..Default::default() }
}

/// A volume without a source, to be completed by the caller.
pub(crate) fn volume(name: &str) -> Volume {
    Volume { name: name.into(), ..Default::default() }
}

/// A Secret whose files only the pod's user and group can read.
pub(crate) fn secret_source(name: String) -> SecretVolumeSource {
    SecretVolumeSource { secret_name: Some(name), default_mode: Some(0o440), ..Default::default() }
}
