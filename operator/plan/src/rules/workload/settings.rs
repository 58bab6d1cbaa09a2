//! What a platform asks of every workload: labels and annotations, and no PDB or NetworkPolicy.

use api::{ExtraMetadata, KafkaClusterSpec, PodTemplate, WorkerSwitch};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::Value;

use crate::Kind;

/// The settings of one resource's objects. Those of a `KafkaConnect` and of a link start from their cluster's.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    /// The valid entries of `spec.inheritedMetadata`. An invalid one must not keep a certificate from being renewed.
    metadata: ExtraMetadata,
    omits_budgets: bool,
    omits_network_policies: bool,
}

impl Settings {
    /// The settings of a cluster's nodes and schema registry.
    pub fn for_cluster(spec: &KafkaClusterSpec) -> Self {
        Self::switches_of(spec).with_metadata(spec.inherited_metadata.as_ref())
    }

    /// The same without the labels and annotations.
    pub(crate) fn switches_of(spec: &KafkaClusterSpec) -> Self {
        Self {
            metadata: ExtraMetadata::default(),
            omits_budgets: !spec.has_budgets(),
            omits_network_policies: spec
                .network_policy
                .as_ref()
                .is_some_and(|policy| policy.enabled == Some(false)),
        }
    }

    /// What a resource in `namespace` inherits from these settings of a cluster. Labels often name a team, so they stay in
    /// the cluster's namespace.
    pub(crate) fn inherited_in(&self, namespace: &str, cluster_namespace: &str) -> Self {
        let mut settings = self.clone();
        if namespace != cluster_namespace {
            settings.metadata = ExtraMetadata::default();
        }
        settings
    }

    /// Applies a resource's own `spec.inheritedMetadata`.
    pub(crate) fn with_metadata(mut self, own: Option<&ExtraMetadata>) -> Self {
        self.metadata = self.metadata.overridden_by(own.map(ExtraMetadata::valid_entries).as_ref());
        self
    }

    /// Applies a resource's own `spec.podDisruptionBudget`.
    pub(crate) fn with_budget_switch(mut self, own: Option<WorkerSwitch>) -> Self {
        if let Some(is_enabled) = own.and_then(|switch| switch.enabled) {
            self.omits_budgets = !is_enabled;
        }
        self
    }

    /// Applies a resource's own `spec.networkPolicy`.
    pub(crate) fn with_policy_switch(mut self, own: Option<WorkerSwitch>) -> Self {
        if let Some(is_enabled) = own.and_then(|switch| switch.enabled) {
            self.omits_network_policies = !is_enabled;
        }
        self
    }

    /// Whether objects of this kind are not created, and existing ones deleted.
    pub fn is_switched_off(&self, kind: Kind) -> bool {
        match kind {
            Kind::PodDisruptionBudget => self.omits_budgets,
            Kind::NetworkPolicy => self.omits_network_policies,
            _ => false,
        }
    }

    /// The labels and annotations of every object.
    pub fn metadata(&self) -> &ExtraMetadata {
        &self.metadata
    }

    /// Adds the labels and annotations to an object. The keys that it has keep their values.
    pub fn add_metadata(&self, object: &mut ObjectMeta) {
        add_missing(object, &self.metadata);
    }

    /// Adds the labels and annotations to a merge patch, for the objects that are not applied.
    pub fn patch_with_metadata(&self, mut patch: Value) -> Value {
        for (field, entries) in
            [("labels", &self.metadata.labels), ("annotations", &self.metadata.annotations)]
        {
            for (key, value) in entries {
                patch["metadata"][field][key] = value.as_str().into();
            }
        }
        patch
    }

    /// A resource's pod template with the labels and annotations. Without any it is unchanged, and so is every checksum
    /// that restarts pods.
    pub(crate) fn pod_template(&self, own: Option<&PodTemplate>) -> Option<PodTemplate> {
        if self.metadata == ExtraMetadata::default() {
            return own.cloned();
        }

        let mut template = own.cloned().unwrap_or_default();
        template.metadata = Some(self.metadata.overridden_by(template.metadata.as_ref()));
        Some(template)
    }
}

/// Adds the labels and annotations whose keys an object lacks.
pub(crate) fn add_missing(object: &mut ObjectMeta, extra: &ExtraMetadata) {
    for (map, entries) in [(&mut object.labels, &extra.labels), (&mut object.annotations, &extra.annotations)]
    {
        for (key, value) in entries {
            map.get_or_insert_default().entry(key.clone()).or_insert_with(|| value.clone());
        }
    }
}
