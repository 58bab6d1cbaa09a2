//! What `spec.workers.template` and the namespace's policy change in the pods of a link's workers.

use k8s_openapi::api::core::v1::PodTemplateSpec;

use super::{ManagedLink, WorkerObjects};
use crate::Reason;
use crate::objects::object::ObjectExt;
use crate::objects::pod_spec::deployment::{FITTED, customized, pod_template};
use crate::objects::pod_spec::template::{self, Target};
use crate::objects::verdict::Verdict;

/// The name of the worker's container.
pub(super) const CONTAINER: &str = "mirror";

impl WorkerObjects {
    /// Whether the namespace's policy applies to the workers. Any change of their pods restarts them, so workers that run
    /// with the plain defaults keep those until a pod is refused.
    pub fn follow_policy(&self, uid: &str) -> bool {
        let pod = self.own_deployment(uid).and_then(pod_template);
        pod.is_none_or(|pod| pod.annotation(FITTED).is_some()) || self.problem(uid).is_some()
    }
}

impl ManagedLink {
    /// The verdict on an invalid `spec.workers.template` or `spec.inheritedMetadata`. Running workers keep their pod
    /// template meanwhile.
    pub fn template_problem(&self) -> Option<Verdict> {
        let template = &self.spec.workers.template.clone().unwrap_or_default();
        let target = Target {
            path: "spec.workers",
            resources: self.spec.workers.resources.as_ref(),
            pod: &self.pod("", &[]),
            claims: &[],
            grace_seconds_min: 1,
            may_read_secrets: false,
        };
        let mut violations = template.metadata_violations("spec.workers.template");
        violations.extend(template::violations(template, &target));
        if let Some(metadata) = &self.spec.inherited_metadata {
            violations.extend(metadata.violations("spec.inheritedMetadata"));
        }

        let violations: Vec<String> = violations.iter().map(ToString::to_string).collect();
        (!violations.is_empty()).then(|| Verdict::stalled(Reason::InvalidSpec, violations.join("; ")))
    }

    /// The operator's pod template with the link's, which is valid, and fitted to the namespace's policy.
    pub(super) fn customized(&self, own: &PodTemplateSpec, live: &WorkerObjects) -> PodTemplateSpec {
        let workers = &self.spec.workers;
        let template = live.settings.pod_template(workers.template.as_ref());
        customized(own, template.as_ref(), (CONTAINER, workers.resources.as_ref()), &live.policy)
    }
}
