//! Shortcuts through the optional fields of `k8s-openapi`'s types.

use std::sync::LazyLock;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{
    ContainerStatus, PersistentVolumeClaim, Pod, PodCondition, PodTemplateSpec, Secret,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};

/// Access to an object's metadata.
pub trait ObjectExt {
    /// All of the metadata.
    fn meta(&self) -> &ObjectMeta;

    /// The name; empty for a template.
    fn name(&self) -> &str {
        self.meta().name.as_deref().unwrap_or_default()
    }

    /// The UID; empty until the object is stored.
    fn uid(&self) -> &str {
        self.meta().uid.as_deref().unwrap_or_default()
    }

    /// The resource version; empty until the object is stored.
    fn resource_version(&self) -> &str {
        self.meta().resource_version.as_deref().unwrap_or_default()
    }

    /// The value of a label.
    fn label(&self, key: &str) -> Option<&str> {
        self.meta().labels.as_ref()?.get(key).map(String::as_str)
    }

    /// The value of an annotation.
    fn annotation(&self, key: &str) -> Option<&str> {
        self.meta().annotations.as_ref()?.get(key).map(String::as_str)
    }

    /// The owner references.
    fn owners(&self) -> &[OwnerReference] {
        self.meta().owner_references.as_deref().unwrap_or_default()
    }

    /// Whether the object with this UID is one of the owners.
    fn is_owned_by(&self, uid: &str) -> bool {
        self.owners().iter().any(|owner| owner.uid == uid)
    }

    /// Whether the object has a deletion timestamp.
    fn is_terminating(&self) -> bool {
        self.meta().deletion_timestamp.is_some()
    }
}

impl ObjectExt for ObjectMeta {
    fn meta(&self) -> &ObjectMeta {
        self
    }
}

impl ObjectExt for PodTemplateSpec {
    fn meta(&self) -> &ObjectMeta {
        static EMPTY: LazyLock<ObjectMeta> = LazyLock::new(ObjectMeta::default);
        self.metadata.as_ref().unwrap_or(&EMPTY)
    }
}

pub(crate) trait PodExt {
    /// The Kubernetes node, once the pod is scheduled.
    fn node_name(&self) -> Option<&str>;
    fn pod_ip(&self) -> Option<&str>;
    fn host_ip(&self) -> Option<&str>;
    fn phase(&self) -> Option<&str>;
    /// The condition with this type and status.
    fn condition(&self, kind: &str, status: &str) -> Option<&PodCondition>;
    fn init_container_statuses(&self) -> &[ContainerStatus];
    fn container_statuses(&self) -> &[ContainerStatus];
}

impl PodExt for Pod {
    fn node_name(&self) -> Option<&str> {
        self.spec.as_ref()?.node_name.as_deref().filter(|name| !name.is_empty())
    }

    fn pod_ip(&self) -> Option<&str> {
        self.status.as_ref()?.pod_ip.as_deref().filter(|ip| !ip.is_empty())
    }

    fn host_ip(&self) -> Option<&str> {
        self.status.as_ref()?.host_ip.as_deref().filter(|ip| !ip.is_empty())
    }

    fn phase(&self) -> Option<&str> {
        self.status.as_ref()?.phase.as_deref()
    }

    fn condition(&self, kind: &str, status: &str) -> Option<&PodCondition> {
        self.status
            .as_ref()?
            .conditions
            .as_ref()?
            .iter()
            .find(|one| one.type_ == kind && one.status == status)
    }

    fn init_container_statuses(&self) -> &[ContainerStatus] {
        self.status.as_ref().and_then(|status| status.init_container_statuses.as_deref()).unwrap_or_default()
    }

    fn container_statuses(&self) -> &[ContainerStatus] {
        self.status.as_ref().and_then(|status| status.container_statuses.as_deref()).unwrap_or_default()
    }
}

pub(crate) trait StatefulSetExt {
    /// `spec.replicas`.
    fn replicas(&self) -> Option<i32>;
    /// `spec.ordinals.start`.
    fn first_ordinal(&self) -> Option<i32>;
    fn template(&self) -> Option<&PodTemplateSpec>;
    fn claim_templates(&self) -> &[PersistentVolumeClaim];
}

impl StatefulSetExt for StatefulSet {
    fn replicas(&self) -> Option<i32> {
        self.spec.as_ref()?.replicas
    }

    fn first_ordinal(&self) -> Option<i32> {
        self.spec.as_ref()?.ordinals.as_ref()?.start
    }

    fn template(&self) -> Option<&PodTemplateSpec> {
        Some(&self.spec.as_ref()?.template)
    }

    fn claim_templates(&self) -> &[PersistentVolumeClaim] {
        self.spec.as_ref().and_then(|spec| spec.volume_claim_templates.as_deref()).unwrap_or_default()
    }
}

/// The size that a PVC requests.
pub(crate) fn requested_storage(claim: &PersistentVolumeClaim) -> Option<&str> {
    Some(&claim.spec.as_ref()?.resources.as_ref()?.requests.as_ref()?.get("storage")?.0)
}

/// The decoded value of a Secret's key.
pub(crate) fn secret_bytes<'a>(secret: &'a Secret, key: &str) -> Option<&'a [u8]> {
    Some(&secret.data.as_ref()?.get(key)?.0)
}

/// The termination messages of a container's current and previous run, in this order.
pub(crate) fn termination_messages(container: &ContainerStatus) -> impl Iterator<Item = &str> {
    let states = container.state.iter().chain(&container.last_state);
    states.filter_map(|state| state.terminated.as_ref()?.message.as_deref())
}
