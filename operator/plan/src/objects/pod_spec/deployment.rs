//! What the Deployments of mirror workers and of schema registries share.

use api::{PodTemplate, Resources};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Pod, PodTemplateSpec};

use super::policy::{Defaults, MAIN_LIMITS};
use super::template;
use crate::NamespacePolicy;
use crate::objects::object::{ObjectExt, PodExt};

/// On a pod: its defaults were changed to fit the namespace's policy.
pub(crate) const FITTED: &str = "ottla.dev/fitted-to-namespace";

pub(crate) fn pod_template(deployment: &Deployment) -> Option<&PodTemplateSpec> {
    Some(&deployment.spec.as_ref()?.template)
}

/// The image of the main container.
pub(crate) fn image(deployment: &Deployment) -> Option<&str> {
    pod_template(deployment)?.spec.as_ref()?.containers.first()?.image.as_deref()
}

/// Whether a pod belongs to a Deployment, and is neither terminating nor terminated.
pub(crate) fn is_active_pod_of(deployment: &Deployment, pod: &Pod) -> bool {
    let replica_set = format!("{}-{}", deployment.name(), pod.label("pod-template-hash").unwrap_or_default());
    pod.owners().iter().any(|owner| owner.kind == "ReplicaSet" && owner.name == replica_set)
        && !pod.is_terminating()
        && !matches!(pod.phase(), Some("Failed" | "Succeeded"))
}

/// The error with which the API server refuses a Deployment's pods, if it does.
pub(crate) fn refusal(deployment: &Deployment) -> Option<&str> {
    let conditions = deployment.status.as_ref()?.conditions.as_ref()?;
    let failure = conditions.iter().find(|one| one.type_ == "ReplicaFailure" && one.status == "True")?;
    Some(failure.message.as_deref().unwrap_or_default())
}

/// Whether the previous run of a container exceeded its memory limit.
pub(crate) fn was_oom_killed(pod: &Pod, container: &str) -> bool {
    let status = pod.container_statuses().iter().find(|status| status.name == container);
    let last = status.and_then(|status| status.last_state.as_ref()?.terminated.as_ref());
    last.is_some_and(|terminated| terminated.reason.as_deref() == Some("OOMKilled"))
}

/// The operator's pod template with the user's, which is valid, and fitted to `policy`. `resources` are those of
/// `container`.
pub(crate) fn customized(
    own: &PodTemplateSpec,
    template: Option<&PodTemplate>,
    (container, resources): (&'static str, Option<&Resources>),
    policy: &NamespacePolicy,
) -> PodTemplateSpec {
    let under = |policy: &NamespacePolicy| {
        let mut pod = own.clone();
        policy.fit_user(pod.spec.get_or_insert_default());
        template::apply(&mut pod, template);
        let defaults = Defaults { container, limits: MAIN_LIMITS, resources };
        policy.fit_resources(pod.spec.get_or_insert_default(), &defaults, template);
        pod
    };

    let mut pod = under(policy);
    if pod != under(&NamespacePolicy::default()) {
        let annotations = pod.metadata.get_or_insert_default().annotations.get_or_insert_default();
        annotations.insert(FITTED.into(), "true".into());
    }
    pod
}
