//! What `spec.workers.template` and the namespace's policy change in the pods of a link's workers.

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::PodTemplateSpec;

use super::{KafkaMirrorLink, WorkerObjects};
use crate::managed::Verdict;
use crate::object::ObjectExt;
use crate::pod_spec::policy::{Defaults, MAIN_LIMITS};
use crate::pod_spec::template::{self, Target};
use crate::{NamespacePolicy, Reason};

/// The name of the worker's container.
pub(super) const CONTAINER: &str = "mirror";
/// On the workers' pods: their defaults were changed to fit the namespace's policy.
const FITTED: &str = "ottla.dev/fitted-to-namespace";

impl WorkerObjects {
    /// Whether the namespace's policy applies to the workers. Any change of their pods restarts them, so workers that run
    /// with the plain defaults keep those until a pod is refused.
    pub fn follow_policy(&self, uid: &str) -> bool {
        let pod = self.own_deployment(uid).and_then(pod_template);
        pod.is_none_or(|pod| pod.annotation(FITTED).is_some()) || self.problem(uid).is_some()
    }
}

pub(super) fn pod_template(deployment: &Deployment) -> Option<&PodTemplateSpec> {
    Some(&deployment.spec.as_ref()?.template)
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
        let (template, resources) =
            (self.spec.workers.template.as_ref(), self.spec.workers.resources.as_ref());
        let under = |policy: &NamespacePolicy| {
            let mut pod = own.clone();
            policy.fit_user(pod.spec.get_or_insert_default());
            template::apply(&mut pod, template);
            let defaults = Defaults { container: CONTAINER, limits: MAIN_LIMITS, resources };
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
}
