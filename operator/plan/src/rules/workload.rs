//! The one builder of the objects around pods: those of the nodes, the schema registry, mirror workers and Connect workers.
//!
//! Each kind supplies its name, selector and pod template. Whatever must hold for all of them is decided here: the
//! [`Settings`], and what a [`lost_node`] means.

pub(crate) mod lost_node;
pub(crate) mod pod_state;
mod settings;

use k8s_openapi::api::apps::v1::{
    Deployment, DeploymentSpec, DeploymentStrategy, RollingUpdateDeployment, StatefulSet, StatefulSetSpec,
    StatefulSetUpdateStrategy,
};
use k8s_openapi::api::core::v1::PodTemplateSpec;
use k8s_openapi::api::networking::v1::{NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicySpec};
use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use crate::Kind;
use crate::objects::object::strings;
pub use settings::Settings;
pub(crate) use settings::add_missing;

/// A set of pods, whose objects share one name.
pub(crate) struct Workload {
    metadata: ObjectMeta,
    selector: LabelSelector,
    settings: Settings,
}

/// When a PDB lets a pod that is not ready be evicted.
#[derive(Clone, Copy)]
pub(crate) enum UnreadyEviction {
    /// At any time, so that it never blocks a drain.
    Always,
    /// Only while the other pods are ready.
    IfOthersAreReady,
}

impl Workload {
    pub(crate) fn new(settings: &Settings, mut metadata: ObjectMeta, selector: LabelSelector) -> Self {
        settings.add_metadata(&mut metadata);
        Self { metadata, selector, settings: settings.clone() }
    }

    /// A PDB that lets one pod be evicted at a time, unless PDBs are switched off.
    pub(crate) fn budget(&self, unready: UnreadyEviction) -> Option<PodDisruptionBudget> {
        if self.settings.is_switched_off(Kind::PodDisruptionBudget) {
            return None;
        }

        let policy = match unready {
            UnreadyEviction::Always => "AlwaysAllow",
            UnreadyEviction::IfOthersAreReady => "IfHealthyBudget",
        };
        let spec = PodDisruptionBudgetSpec {
            max_unavailable: Some(IntOrString::Int(1)),
            min_available: None,
            unhealthy_pod_eviction_policy: Some(policy.into()),
            selector: Some(self.selector.clone()),
        };
        Some(PodDisruptionBudget { metadata: self.metadata.clone(), spec: Some(spec), status: None })
    }

    /// A NetworkPolicy with these rules, unless NetworkPolicies are switched off.
    pub(crate) fn network_policy(&self, ingress: Vec<NetworkPolicyIngressRule>) -> Option<NetworkPolicy> {
        if self.settings.is_switched_off(Kind::NetworkPolicy) {
            return None;
        }

        let spec = NetworkPolicySpec {
            pod_selector: Some(self.selector.clone()),
            policy_types: Some(strings(["Ingress"])),
            ingress: Some(ingress),
            egress: None,
        };
        Some(NetworkPolicy { metadata: self.metadata.clone(), spec: Some(spec) })
    }

    /// Completes a StatefulSet. The operator replaces its pods itself, because Kubernetes' rolling update ignores the PDB.
    pub(crate) fn stateful_set(&self, spec: StatefulSetSpec) -> StatefulSet {
        let on_delete = StatefulSetUpdateStrategy { type_: Some("OnDelete".into()), rolling_update: None };
        let spec = StatefulSetSpec {
            selector: self.selector.clone(),
            pod_management_policy: Some("Parallel".into()),
            update_strategy: Some(on_delete),
            ..spec
        };
        StatefulSet { metadata: self.metadata.clone(), spec: Some(spec), status: None }
    }

    /// A Deployment that never has two pods.
    pub(crate) fn single_pod(&self, template: PodTemplateSpec) -> Deployment {
        let spec = DeploymentSpec {
            replicas: Some(1),
            selector: self.selector.clone(),
            strategy: Some(DeploymentStrategy { type_: Some("Recreate".into()), rolling_update: None }),
            revision_history_limit: Some(0),
            template,
            ..Default::default()
        };
        Deployment { metadata: self.metadata.clone(), spec: Some(spec), status: None }
    }

    pub(crate) fn deployment(
        &self,
        replicas: u16,
        rolling_update: RollingUpdateDeployment,
        template: PodTemplateSpec,
    ) -> Deployment {
        let strategy =
            DeploymentStrategy { type_: Some("RollingUpdate".into()), rolling_update: Some(rolling_update) };
        let spec = DeploymentSpec {
            replicas: Some(replicas.into()),
            selector: self.selector.clone(),
            revision_history_limit: Some(1),
            strategy: Some(strategy),
            template,
            ..Default::default()
        };
        Deployment { metadata: self.metadata.clone(), spec: Some(spec), status: None }
    }
}
