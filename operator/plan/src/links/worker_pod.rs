//! What `spec.workers.template` and the namespace's policy change in the pods of a link's workers.

use k8s_openapi::api::core::v1::PodTemplateSpec;

use super::{KafkaMirrorLink, WorkerObjects};
use crate::managed::Verdict;
use crate::object::ObjectExt;
use crate::pod_spec::deployment::{FITTED, customized, pod_template};
use crate::pod_spec::template::{self, Target};
use crate::{NamespacePolicy, Reason};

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

impl KafkaMirrorLink {
    /// The verdict on an invalid `spec.workers.template`. Running workers keep their pod template meanwhile.
    pub fn template_problem(&self) -> Option<Verdict> {
        let template = self.spec.workers.template.as_ref()?;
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
        let violations: Vec<String> = violations.iter().map(ToString::to_string).collect();
        (!violations.is_empty()).then(|| Verdict::stalled(Reason::InvalidSpec, violations.join("; ")))
    }

    /// The operator's pod template with the link's, which is valid, and fitted to `policy`.
    pub(super) fn customized(&self, own: &PodTemplateSpec, policy: &NamespacePolicy) -> PodTemplateSpec {
        let workers = &self.spec.workers;
        customized(own, workers.template.as_ref(), (CONTAINER, workers.resources.as_ref()), policy)
    }
}
