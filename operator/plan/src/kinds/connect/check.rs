//! The check that precedes a restart: can a new pod install the plugins and pull the images?
//!
//! A Deployment runs one small pod with the installers of the new template. Until that pod is ready, the workers'
//! StatefulSet and Secrets stay as they are, so even a worker that is evicted meanwhile returns unchanged. The pod runs no
//! JVM, and lacks the label by which Services, the PDB and autoscalers select workers.

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Container, Pod, PodSpec, PodTemplateSpec};
use serde_json::json;

use super::live::is_ready;
use super::objects::REVISION;
use super::pod::{AGENT, CONTAINER, PLUGIN_PREFIX, PLUGINS, SHARED_VOLUME};
use super::{CONNECT, Live, ManagedConnect};
use crate::objects::object::{
    Object, ObjectExt, StatefulSetExt, TypedObject, match_labels, string_map, strings,
};
use crate::objects::pod_spec::policy::Defaults;
use crate::objects::pod_spec::{deployment, quantities};
use crate::objects::verdict::Verdict;
use crate::rules::workload::Workload;
use crate::rules::workload::pod_state::{PodState, pod_state};
use crate::{Kind, NamespacePolicy, ObjectId, Reason};

/// The label of the check's pod, with the name of the `KafkaConnect`.
const CHECK: &str = "ottla.dev/connect-check";
/// On that pod: a checksum of its template, so that the result of an earlier check does not count.
const CHECKED: &str = "ottla.dev/checked";
/// In thousandths of a CPU and of a byte, where the namespace requires limits.
const LIMITS: [Option<u128>; 2] = [Some(500), Some((256 << 20) * 1000)];

impl ManagedConnect {
    /// The check's Deployment.
    pub fn check_id(&self) -> ObjectId {
        ObjectId::new(Kind::Deployment, format!("{}-connect-check", self.name))
    }

    /// The label selector of the check's pod.
    pub fn check_selector(&self) -> String {
        format!("{CHECK}={}", self.name)
    }

    /// The check's Deployment, if it is to be deleted once the `desired` objects are written.
    pub fn finished_check<'a>(&self, live: &'a Live, desired: &[Object]) -> Option<&'a Object> {
        let id = self.check_id();
        if desired.iter().any(|object| object.id() == id) {
            return None;
        }
        live.objects.get(&id).filter(|object| live.owns(object))
    }

    /// Why the workers cannot get `template` yet, and the Deployment to write meanwhile.
    pub(super) fn pending_check(
        &self,
        live: &Live,
        template: &PodTemplateSpec,
    ) -> Option<(Verdict, Option<Object>)> {
        if !self.needs_check(live, template) {
            return None;
        }
        let existing = live.objects.get(&self.check_id());
        if existing.is_some_and(|object| !live.owns(object)) {
            return Some((cannot_check(&format!("{} has another owner", self.check_id())), None));
        }

        let desired = self.check_pod(template, &live.policy);
        let is_current =
            |pod: &&Pod| !pod.is_terminating() && pod.annotation(CHECKED) == desired.annotation(CHECKED);
        let pods: Vec<_> = live.check_pods.iter().filter(is_current).collect();
        if pods.iter().any(|pod| is_ready(pod)) {
            return None;
        }

        let failure = match pods.first() {
            Some(pod) => self.check_failure(pod),
            None => {
                existing.and_then(Deployment::from_object).and_then(deployment::refusal).map(cannot_check)
            }
        };
        let verdict = failure.unwrap_or_else(|| {
            let message = format!(
                "checking the plugins and images before the workers restart; if this lasts, see kubectl describe pods \
                 -n {} -l {}",
                self.namespace,
                self.check_selector()
            );
            Verdict::reconciling(Reason::WorkersRestarting, message)
        });
        Some((verdict, Some(self.check_deployment(live, desired))))
    }

    /// Unchanged plugins are checked too, because their URLs may have died since the last restart. The pods' states do
    /// not matter: a worker that is down for a moment must not return with an unchecked template.
    fn needs_check(&self, live: &Live, template: &PodTemplateSpec) -> bool {
        let Some(before) = live.stateful_set().and_then(|set| set.template()) else { return false };
        if before == template || self.spec.check_plugins == Some(false) || self.spec.replicas == 0 {
            return false;
        }

        // While pods are refused, each reconciliation fits the same revision to the namespace's policy again.
        if live.refusal().is_some() && before.annotation(REVISION) == template.annotation(REVISION) {
            return false;
        }

        let image = |pod: &PodTemplateSpec| pod.spec.as_ref()?.containers.first()?.image.clone();
        let installs = !self.spec.plugins.is_empty() || self.spec.exporter().is_some();
        let has_workers = live.stateful_set().and_then(|set| set.replicas()) != Some(0);
        has_workers && (installs || image(before) != image(template))
    }

    fn check_failure(&self, pod: &Pod) -> Option<Verdict> {
        if let Some(cause) = self.installation_error(pod) {
            let message =
                format!("the workers stay unchanged, because pod {} cannot install {cause}", pod.name());
            return Some(Verdict::stalled(Reason::PluginFailed, message));
        }
        let PodState::Failing { reason, details } = pod_state(pod) else { return None };
        Some(cannot_check(&format!("pod {} is not running ({}): {details}", pod.name(), reason.as_str())))
    }

    fn check_deployment(&self, live: &Live, template: PodTemplateSpec) -> Object {
        let metadata = self.metadata(self.check_id().name, live);
        let selector = match_labels(string_map([(CHECK, self.name.as_str())]));
        Workload::new(&live.settings, metadata, selector).single_pod(template).into()
    }

    fn check_pod(&self, template: &PodTemplateSpec, policy: &NamespacePolicy) -> PodTemplateSpec {
        let mut spec = template.spec.clone().unwrap_or_default();
        keep_only_installers(&mut spec);
        shrink(&mut spec, policy);
        // The rules that spread the workers may leave no node for one more pod.
        spec.topology_spread_constraints = None;
        spec.affinity.get_or_insert_default().pod_anti_affinity = None;
        spec.readiness_gates = None;

        let mut metadata = template.meta().clone();
        let labels = metadata.labels.get_or_insert_default();
        labels.remove(CONNECT);
        labels.insert(CHECK.to_owned(), self.name.clone());

        // The revision differs at each reconciliation until renewed certificates are stored.
        let annotations = metadata.annotations.get_or_insert_default();
        annotations.remove(REVISION);
        let checksum = crc32c::crc32c(json!([labels, annotations, spec]).to_string().as_bytes());
        annotations.insert(CHECKED.to_owned(), format!("{checksum:08x}"));
        PodTemplateSpec { metadata: Some(metadata), spec: Some(spec) }
    }
}

fn cannot_check(cause: &str) -> Verdict {
    let message = format!(
        "the workers stay unchanged, because the check of their plugins and images failed: {cause}; correct \
         that, or set spec.checkPlugins to false"
    );
    Verdict::stalled(Reason::PluginFailed, message)
}

/// The worker's container only waits. The user's containers are dropped, and so are volumes that no installer mounts.
fn keep_only_installers(pod: &mut PodSpec) {
    let worker = pod.containers.swap_remove(0);
    let mut mounts = worker.volume_mounts.unwrap_or_default();
    mounts.retain(|mount| mount.name == SHARED_VOLUME);
    pod.containers = vec![Container {
        command: Some(strings([AGENT, "connect", "wait"])),
        volume_mounts: Some(mounts),
        env: None,
        env_from: None,
        lifecycle: None,
        ports: None,
        startup_probe: None,
        liveness_probe: None,
        readiness_probe: None,
        ..worker
    }];

    let copies_image =
        |name: &str| name.strip_prefix(PLUGIN_PREFIX).is_some_and(|index| index.parse::<u8>().is_ok());
    let installers = pod.init_containers.get_or_insert_default();
    installers.retain(|container| container.name == PLUGINS || copies_image(&container.name));

    let mounted: Vec<_> =
        installers.iter().flat_map(|container| container.volume_mounts.iter().flatten()).collect();
    pod.volumes
        .get_or_insert_default()
        .retain(|volume| mounted.iter().any(|mount| mount.name == volume.name));
}

/// Requests little, so that the pod fits beside the workers.
fn shrink(pod: &mut PodSpec, policy: &NamespacePolicy) {
    let resources = pod.containers[0].resources.get_or_insert_default();
    let workers_limits = resources.limits.clone().unwrap_or_default();
    for amounts in [&mut resources.requests, &mut resources.limits].into_iter().flatten() {
        amounts.retain(|name, _| name == "ephemeral-storage");
    }
    resources.requests.get_or_insert_default().extend(quantities([("cpu", "10m"), ("memory", "64Mi")]));
    policy.fit_resources(pod, &Defaults { container: CONTAINER, limits: LIMITS, resources: None }, None);

    // A webhook may require the limits that the workers have.
    let resources = pod.containers[0].resources.get_or_insert_default();
    for (name, limit) in workers_limits {
        if name == "cpu" || name == "memory" {
            resources.limits.get_or_insert_default().entry(name).or_insert(limit);
        }
    }
    for installer in pod.init_containers.iter_mut().flatten() {
        installer.resources = Some(resources.clone());
    }
}
