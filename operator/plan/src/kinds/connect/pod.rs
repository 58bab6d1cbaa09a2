//! A worker's pod. Its first init container provides the agent, which then runs in images that know nothing of Ottla.

use api::{ConnectMetrics, Violation, thousandths};
use k8s_openapi::api::core::v1::{
    Container, EnvVar, EnvVarSource, ExecAction, ObjectFieldSelector, PodSpec, PodTemplateSpec, Probe,
    Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::json;

use super::{ManagedConnect, REST_PORT, SECRETS_DIRECTORY, heap_options};
use crate::NamespacePolicy;
use crate::kinds::links::Runtime;
use crate::objects::object::{string_map, strings};
use crate::objects::pod_spec::policy::Defaults;
use crate::objects::pod_spec::template::{self, Target};
use crate::objects::pod_spec::{
    container, container_port, mount, pod_security, pull_secrets, quantities, resources, secret_source,
    spread, volume,
};

pub(super) const CONTAINER: &str = "connect";
/// The init container with Ottla's image.
pub(super) const PLUGINS: &str = "plugins";
/// Before the index in `spec.plugins`, the name of an init container with a plugin's image.
pub(super) const PLUGIN_PREFIX: &str = "plugin-";
/// The volume with the agent and the plugins.
pub(super) const SHARED_VOLUME: &str = "ottla-run";
pub(super) const AGENT: &str = "/run/ottla/bin/ottla-agent";
const HEAP_VARIABLE: &str = "KAFKA_HEAP_OPTS";
const MEMORY_BYTES: u64 = 1 << 30;
const MEMORY_BYTES_MIN: u64 = 384 << 20;

/// Kubernetes expands `$(NAME)` in commands and variables.
fn literal(text: &str) -> String {
    text.replace('$', "$$")
}

fn variable(name: &str, value: &str) -> EnvVar {
    EnvVar { name: name.to_owned(), value: Some(literal(value)), value_from: None }
}

fn probe(flags: &[&str], period_seconds: i32, failure_threshold: i32) -> Option<Probe> {
    let command = [AGENT, "connect", "probe"].iter().chain(flags).map(ToString::to_string).collect();
    Some(Probe {
        exec: Some(ExecAction { command: Some(command) }),
        period_seconds: Some(period_seconds),
        failure_threshold: Some(failure_threshold),
        timeout_seconds: Some(15),
        ..Default::default()
    })
}

/// The container's memory limit, or else its request.
fn memory_bytes(container: &Container) -> Option<u64> {
    let set = container.resources.as_ref()?;
    let amount = set.limits.iter().chain(&set.requests).find_map(|amounts| amounts.get("memory"))?;
    u64::try_from(thousandths(&amount.0)? / 1000).ok()
}

impl ManagedConnect {
    pub(super) fn template_violations(&self) -> Vec<Violation> {
        let pod = &self.pod(
            "",
            &self.workers_name(),
            &Runtime { image: "", upgrades: false, image_pull_secrets: &[] },
        );
        let resources = self.spec.resources.as_ref();
        let target = Target {
            path: "spec",
            resources,
            pod,
            claims: &[],
            grace_seconds_min: 10,
            may_read_secrets: true,
        };

        let mut violations: Vec<_> =
            self.spec.template.iter().flat_map(|it| template::violations(it, &target)).collect();
        if memory_bytes(&pod.containers[0]).is_some_and(|bytes| bytes < MEMORY_BYTES_MIN) {
            let message = "a worker's JVM needs at least 384Mi of memory: set a limit such as 1Gi".to_owned();
            violations.push(Violation { path: "spec.resources".to_owned(), message });
        }
        violations
    }

    /// The pod with the spec's template, which is valid, and fitted to `policy`.
    pub(super) fn pod_template(
        &self,
        image: &str,
        own_secret: &str,
        runtime: &Runtime<'_>,
        policy: &NamespacePolicy,
    ) -> PodTemplateSpec {
        let mut spec = self.pod(image, own_secret, runtime);
        let desired = self.spec.template.as_ref();
        let own: Vec<_> = spec.init_containers.iter().flatten().map(|it| it.name.clone()).collect();
        policy.fit_user(&mut spec);

        let annotations = Some(string_map([("kubectl.kubernetes.io/default-container", CONTAINER)]));
        let metadata = ObjectMeta { labels: Some(self.labels()), annotations, ..Default::default() };
        let mut pod = PodTemplateSpec { metadata: Some(metadata), spec: Some(spec) };
        template::apply(&mut pod, desired);

        let spec = pod.spec.get_or_insert_default();
        let limits = [Some(1000), Some(u128::from(MEMORY_BYTES) * 1000)];
        policy.fit_resources(
            spec,
            &Defaults { container: CONTAINER, limits, resources: self.spec.resources.as_ref() },
            desired,
        );

        let worker = &mut spec.containers[0];
        let heap = heap_options(memory_bytes(worker).unwrap_or(MEMORY_BYTES));
        let variables = worker.env.get_or_insert_default();
        if variables.iter().all(|it| it.name != HEAP_VARIABLE) {
            variables.push(variable(HEAP_VARIABLE, &heap));
        }

        // They run before the worker, so the same resources cost nothing and meet the same policy.
        for init in spec
            .init_containers
            .iter_mut()
            .flatten()
            .filter(|it| own.contains(&it.name) && it.resources.is_none())
        {
            init.resources.clone_from(&worker.resources);
        }
        pod
    }

    fn pod(&self, image: &str, own_secret: &str, runtime: &Runtime<'_>) -> PodSpec {
        let mut volumes = Vec::new();
        let mut mounts = Vec::new();
        for (name, path) in
            [(SHARED_VOLUME, "/run/ottla"), ("ottla-tmp", "/tmp"), ("ottla-secrets", SECRETS_DIRECTORY)]
        {
            volumes.push(Volume { empty_dir: Some(Default::default()), ..volume(name) });
            mounts.push(mount(name, path));
        }

        let listed =
            self.spec.secrets.iter().map(|name| (name.clone(), format!("{SECRETS_DIRECTORY}/{name}")));
        for (index, (secret, path)) in
            [(own_secret.to_owned(), "/etc/ottla-connect".to_owned())].into_iter().chain(listed).enumerate()
        {
            let name = format!("ottla-secret-{index}");
            volumes.push(Volume { secret: Some(secret_source(secret)), ..volume(&name) });
            mounts.push(VolumeMount { read_only: Some(true), ..mount(&name, &path) });
        }

        PodSpec {
            automount_service_account_token: self.spec.service_account_name.is_none().then_some(false),
            service_account_name: self.spec.service_account_name.clone(),
            enable_service_links: Some(false),
            termination_grace_period_seconds: Some(60),
            affinity: Some(spread(&self.label_selector(), &[("kubernetes.io/hostname", 100)])),
            security_context: Some(pod_security()),
            image_pull_secrets: pull_secrets(runtime.image_pull_secrets),
            init_containers: Some(self.installers(runtime.image, &mounts[0])),
            containers: vec![Container { volume_mounts: Some(mounts), ..self.worker(image) }],
            volumes: Some(volumes),
            ..Default::default()
        }
    }

    fn installers(&self, own_image: &str, shared: &VolumeMount) -> Vec<Container> {
        let installer = |name: &str, image: &str, command| Container {
            command: Some(command),
            volume_mounts: Some(vec![shared.clone()]),
            ..container(name, image)
        };
        let downloads: Vec<_> = self.spec.plugins.iter().filter(|plugin| plugin.image.is_none()).collect();

        let mut variables = vec![variable("OTTLA_PLUGINS", &json!(downloads).to_string())];
        if let Some(exporter) = self.spec.exporter() {
            variables.push(variable("OTTLA_EXPORTER", &json!(exporter).to_string()));
        }

        let first = Container {
            env: Some(variables),
            ..installer(PLUGINS, own_image, strings(["ottla-agent", "connect", "prepare"]))
        };
        let copies = self.spec.plugins.iter().enumerate().filter_map(|(index, plugin)| {
            let name = format!("--name={}", plugin.name);
            let from = format!("--from={}", literal(plugin.path.as_ref()?));
            Some(installer(
                &format!("{PLUGIN_PREFIX}{index}"),
                plugin.image.as_ref()?,
                strings([AGENT, "connect", "copy", &name, &from]),
            ))
        });
        [first].into_iter().chain(copies).collect()
    }

    fn worker(&self, image: &str) -> Container {
        let desired = self.spec.resources.as_ref();
        let mut resources = resources(desired);
        if !desired.is_some_and(|it| it.requests.contains_key("memory") || it.limits.contains_key("memory")) {
            resources.requests.get_or_insert_default().extend(quantities([("memory", "1Gi")]));
        }

        let mut ports = vec![container_port("rest", REST_PORT)];
        if self.spec.exporter().is_some() {
            ports.push(container_port("ottla-metrics", ConnectMetrics::PORT));
        }

        let field = ObjectFieldSelector { field_path: "metadata.name".to_owned(), api_version: None };
        let source = EnvVarSource { field_ref: Some(field), ..Default::default() };
        Container {
            command: Some(strings([AGENT, "connect", "run", &format!("--domain={}", self.domain())])),
            env: Some(vec![EnvVar { name: "POD_NAME".to_owned(), value: None, value_from: Some(source) }]),
            ports: Some(ports),
            // Scanning many plugins takes minutes on a small share of a CPU.
            startup_probe: probe(&["--alive"], 3, 300),
            liveness_probe: probe(&["--alive"], 20, 6),
            readiness_probe: probe(&[], 5, 3),
            resources: Some(resources),
            ..container(CONTAINER, image)
        }
    }
}
