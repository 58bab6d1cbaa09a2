//! The status of a `KafkaConnect`, and why a worker does not start.

use api::KafkaConnectStatus;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};

use super::live::is_ready;
use super::pod::{CONTAINER, PLUGIN_PREFIX, PLUGINS};
use super::{Inputs, Live, ManagedConnect, REST_PORT};
use crate::Reason;
use crate::objects::object::{ObjectExt, PodExt, StatefulSetExt, termination_messages};
use crate::objects::pod_spec::deployment::was_oom_killed;
use crate::objects::verdict::Verdict;
use crate::rules::redact::Redactor;
use crate::rules::workload::pod_state::{PodState, pod_state};

const CAUSE_CHARACTERS_MAX: usize = 400;

impl ManagedConnect {
    /// The status with `verdict`. Without `live`, the number of workers is unknown.
    pub fn status(&self, verdict: &Verdict, live: Option<&Live>, now: &str) -> KafkaConnectStatus {
        let mut status = KafkaConnectStatus {
            observed_generation: self.generation,
            conditions: verdict.conditions(&self.status.conditions, self.generation, now),
            replicas: live.map(|live| live.workers().count() as i32),
            ready_replicas: live.map(|live| live.workers().filter(|pod| is_ready(pod)).count() as i32),
            selector: Some(self.selector()),
            ..self.status.clone()
        };
        if let Some(live) = live
            && let Some(pod) = live.stateful_set().and_then(|set| set.template()?.spec.as_ref())
        {
            status.image = pod.containers.first().and_then(|worker| worker.image.clone());
            status.url = Some(format!("https://{}.{}.svc:{REST_PORT}", self.rest_name(), self.namespace));
            status.rest_secret = Some(self.rest_secret(live));
            status.group_id = Some(self.group_id());
            status.storage_topics = self.storage_topics().into();
            status.external_cluster = live.external_cluster.clone();
        }
        status
    }

    /// The state of workers whose objects match the spec.
    pub fn verdict(&self, live: &Live, inputs: &Inputs) -> Verdict {
        if let Some(verdict) = live.lost_node() {
            return verdict;
        }

        let mut verdict = self.verdict_on_pods(live, inputs);
        if let Some(listener) = &inputs.closed_listener {
            verdict.message += &format!(
                "; the workers are shut out of listener '{listener}' unless its networkPolicyPeers admit the label {} \
                 in this namespace",
                self.selector()
            );
        }
        verdict
    }

    fn verdict_on_pods(&self, live: &Live, inputs: &Inputs) -> Verdict {
        let Some((current, outdated)) = live.current_and_outdated() else {
            let message = format!("waiting for Kubernetes to update StatefulSet {}", self.workers_name());
            return Verdict::reconciling(Reason::WorkersStarting, message);
        };

        let unready = || current.iter().filter(|pod| !is_ready(pod) && !pod.is_terminating());
        if let Some(failure) =
            unready().find_map(|pod| self.plugin_failure(pod).or_else(|| self.failure(pod, inputs)))
        {
            return failure;
        }

        if let Some(refusal) = live.refusal() {
            return Verdict::stalled(
                Reason::WorkersFailing,
                format!("a worker's pod cannot be created: {refusal}"),
            );
        }

        let ready = current.iter().filter(|pod| is_ready(pod)).count();
        let desired = usize::from(self.spec.replicas);
        let cause = match (live.events.iter().rfind(|event| event.reason == "FailedMount"), unready().next())
        {
            (Some(event), _) => format!("; {}: {}", event.subject, event.note),
            (None, Some(pod)) => format!("; if this lasts, see {}", self.logs(pod)),
            (None, None) => String::new(),
        };

        if !outdated.is_empty() {
            let message =
                format!("restarting the workers one at a time: {ready} of {desired} are done{cause}");
            return Verdict::reconciling(Reason::WorkersRestarting, message);
        }

        match desired {
            _ if current.len() > desired => Verdict::reconciling(
                Reason::WorkersStarting,
                format!("scaling down to {desired} of {} workers", current.len()),
            ),
            0 => Verdict::ready("spec.replicas is 0, so no connector runs"),
            _ if ready == desired => Verdict::ready(format!("{ready} of {desired} workers are ready")),
            _ => Verdict::reconciling(
                Reason::WorkersStarting,
                format!("{ready} of {desired} workers are ready{cause}"),
            ),
        }
    }

    fn logs(&self, pod: &Pod) -> String {
        format!("kubectl logs -n {} {}", self.namespace, pod.name())
    }

    fn plugin_failure(&self, pod: &Pod) -> Option<Verdict> {
        let cause = self.installation_error(pod)?;
        Some(Verdict::stalled(
            Reason::PluginFailed,
            format!("worker pod {} cannot install {cause}", pod.name()),
        ))
    }

    /// Which plugin a pod cannot install, and why. The error stays while the init container tries again.
    pub(super) fn installation_error(&self, pod: &Pod) -> Option<String> {
        let is_done = |it: &ContainerStatus| {
            it.state.as_ref().and_then(|it| it.terminated.as_ref()).is_some_and(|it| it.exit_code == 0)
        };
        let installer = pod.init_container_statuses().iter().find(|it| !is_done(it))?;
        let of_image = installer
            .name
            .strip_prefix(PLUGIN_PREFIX)
            .and_then(|index| self.spec.plugins.get(index.parse::<usize>().ok()?));
        let last = termination_messages(installer).find_map(|text| text.trim().lines().last());
        let reported = last.and_then(|line| Some(&line[line.find("plugin ")?..]));
        let cause = match (reported, of_image, pod_state(pod)) {
            (Some(line), _, _) if of_image.is_some() || installer.name == PLUGINS => line.to_owned(),
            (_, Some(plugin), PodState::Failing { reason, details }) => {
                format!("plugin {}: its image does not start ({}): {details}", plugin.name, reason.as_str())
            }
            _ => return None,
        };
        Some(cause)
    }

    fn failure(&self, pod: &Pod, inputs: &Inputs) -> Option<Verdict> {
        let worker = pod.container_statuses().iter().find(|it| it.name == CONTAINER);
        let output = worker.and_then(|worker| termination_messages(worker).next());
        let cause = match (pod_state(pod), output) {
            _ if was_oom_killed(pod, CONTAINER)
                || output.is_some_and(|it| it.contains("java.lang.OutOfMemoryError")) =>
            {
                "ran out of memory: raise spec.resources.limits.memory".to_owned()
            }
            (PodState::Failing { .. }, Some(output)) => {
                format!(
                    "keeps exiting: {}; see {} --previous",
                    java_cause(output, self, inputs),
                    self.logs(pod)
                )
            }
            (PodState::Failing { reason, details }, None) => {
                format!("is not running ({}): {details}", reason.as_str())
            }
            _ => return None,
        };
        Some(Verdict::stalled(Reason::WorkersFailing, format!("worker pod {} {cause}", pod.name())))
    }
}

/// The innermost exception at the end of a worker's output, or else its last line.
fn java_cause(output: &str, connect: &ManagedConnect, inputs: &Inputs) -> String {
    let mut redactor = Redactor::default();
    inputs.secrets.values().for_each(|secret| redactor.add_secret(secret));
    inputs.password.iter().for_each(|password| redactor.add(password));
    redactor.add_config(&connect.settings(&inputs.connection, inputs.broker_count, ""), &[]);
    let lines = || output.lines().rev().filter(|line| line.starts_with(|first: char| !first.is_whitespace()));
    let line = lines()
        .find(|line| line.contains("Exception: ") || line.contains("Error: "))
        .or_else(|| lines().next());
    let line = line.unwrap_or("no error message was reported").trim_start_matches("Caused by: ");
    redactor.redact(line).chars().take(CAUSE_CHARACTERS_MAX).collect()
}
