//! The registry's pod template. Its properties file is an annotation, so the file and the pod change together.

use api::{Listener, SchemaRegistry, Violation};
use k8s_openapi::api::core::v1::{
    Container, DownwardAPIVolumeFile, DownwardAPIVolumeSource, KeyToPath, Lifecycle, LifecycleHandler,
    PodSpec, PodTemplateSpec, Probe, SecretVolumeSource, SleepAction, Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use render::{Address, CertificateFiles, ListenerFile, ListenerPaths, REGISTRY_LISTENER, RegistryFacts};
use serde_json::json;

use super::{HTTP_PORT, SECURITY, Security, deployment, selector, status};
use crate::NamespacePolicy;
use crate::cluster::Facts;
use crate::cluster::build::exposure::addresses;
use crate::cluster::build::listeners::Files;
use crate::cluster::build::pod_template::field;
use crate::cluster::names::{Names, REPLICATION_PORT, RESTART};
use crate::object::{ObjectExt, match_labels, string_map, strings};
use crate::pod_spec::deployment::{FITTED, customized, image, pod_template};
use crate::pod_spec::template::{self, Target};
use crate::pod_spec::{
    container, container_port, http_probe, mount, pod_security, pull_secrets, resources, secret_source,
    spread, volume,
};
use crate::security_names::listener_files;
use crate::users::secret::MANAGED_BY;

/// The program, and the pods' `app.kubernetes.io/name`.
pub(super) const PROGRAM: &str = "ottla-registry";
pub(super) const CONTAINER: &str = "registry";
pub(super) const API_PORT_NAME: &str = "registry";
/// On the pods: their properties file.
const CONFIG: &str = "ottla.dev/registry-config";
/// On the pods: a checksum of what restarts them.
pub(super) const REVISION: &str = "ottla.dev/revision";
const CONFIG_DIR: &str = "/etc/ottla-registry";
const CONFIG_FILE: &str = "registry.properties";
const CERTIFICATES_DIR: &str = "/etc/ottla-certificates";
/// How long a terminating pod still accepts connections, while it is removed from the Service.
const PRE_STOP_SECONDS: i64 = 3;

/// The violations in the pod spec of `spec.schemaRegistry.template`.
pub(in crate::cluster) fn violations(facts: &Facts) -> Vec<Violation> {
    let Some(registry) = facts.cluster.spec.enabled_registry() else { return Vec::new() };
    let Some(template) = &registry.template else { return Vec::new() };
    let target = Target {
        path: "spec.schemaRegistry",
        resources: registry.resources.as_ref(),
        pod: &pod_spec(facts, registry, ""),
        claims: &[],
        grace_seconds_min: PRE_STOP_SECONDS + 1,
        may_read_secrets: true,
    };
    template::violations(template, &target)
}

/// The pod template. An operator upgrade restarts no pod: they get its image when they restart anyway, as they do with
/// the nodes' image or restart annotation, or when they are failing. The same goes for the namespace's policy.
pub(super) fn template(facts: &Facts, registry: &SchemaRegistry) -> PodTemplateSpec {
    let cluster = &facts.cluster;
    let config = render::registry_properties(&cluster.spec, &registry_facts(facts));
    let restart = cluster.metadata.annotations.get(RESTART);
    let revision = json!([config, registry.resources, registry.template, facts.image(), restart]).to_string();
    let revision = format!("{:08x}", crc32c::crc32c(revision.as_bytes()));
    let unchanged = deployment(facts).filter(|live| {
        pod_template(live).is_some_and(|pod| pod.annotation(REVISION) == Some(revision.as_str()))
            && status::failure(facts).is_none()
    });
    let image =
        unchanged.filter(|_| !facts.upgrades_clusters).and_then(image).unwrap_or(&facts.operator_image);
    let unrestricted = NamespacePolicy::default();
    let is_plain = unchanged.and_then(pod_template).is_some_and(|pod| pod.annotation(FITTED).is_none());
    let policy = if is_plain { &unrestricted } else { &facts.namespace_policy };

    let name = cluster.metadata.name.as_str();
    let mut labels =
        string_map([("app.kubernetes.io/name", PROGRAM), ("app.kubernetes.io/instance", name), MANAGED_BY]);
    labels.extend(selector(cluster));
    let security = json!(Security::desired(cluster)).to_string();
    let annotations = string_map([(CONFIG, config.as_str()), (SECURITY, &security), (REVISION, &revision)]);
    let own = PodTemplateSpec {
        metadata: Some(ObjectMeta {
            labels: Some(labels),
            annotations: Some(annotations),
            ..Default::default()
        }),
        spec: Some(pod_spec(facts, registry, image)),
    };
    customized(&own, registry.template.as_ref(), (CONTAINER, registry.resources.as_ref()), policy)
}

/// The registry reads its topic as a node. The headless Service has the addresses of all nodes, whatever their number.
fn registry_facts(facts: &Facts) -> RegistryFacts {
    let (names, paths) = (Names(&facts.cluster), ListenerPaths::of_pod());
    let login_bootstrap = |listener: &Listener| {
        let own = Address::new(format!("{}.{}.svc", names.bootstrap(), names.namespace()), listener.port);
        // A certificate from a Secret may have only the name that clients use.
        let is_given = listener.certificate.as_ref().is_some_and(|it| it.secret_name.is_some());
        addresses::of_bootstrap(facts, listener).pop().filter(|_| is_given).unwrap_or(own).to_string()
    };
    RegistryFacts {
        bind: Address::new("", SchemaRegistry::PORT),
        keystore: paths.file(REGISTRY_LISTENER, ListenerFile::Keystore),
        bootstrap: Address::new(names.domain(), REPLICATION_PORT).to_string(),
        certificates: Some(CertificateFiles::of_dir(CERTIFICATES_DIR)),
        login_bootstrap: facts
            .cluster
            .spec
            .registry_login_listener()
            .map(login_bootstrap)
            .unwrap_or_default(),
        login_truststore: login_cas(facts).map(|file| format!("{}/{file}", paths.dir)),
    }
}

/// The name of the file with the CAs that verify the login listener, if it has one.
fn login_cas(facts: &Facts) -> Option<String> {
    let listener = facts.cluster.spec.registry_login_listener().filter(|listener| listener.tls)?;
    let is_stored = Files::stored(facts).get(&listener.name, ListenerFile::ServerCas).is_some();
    is_stored.then(|| ListenerFile::ServerCas.name(&listener.name))
}

fn pod_spec(facts: &Facts, registry: &SchemaRegistry, image: &str) -> PodSpec {
    let cluster = &facts.cluster;
    let (volumes, mounts) = volumes(facts)
        .into_iter()
        .map(|(path, volume)| {
            let mount = VolumeMount { read_only: Some(true), ..mount(&volume.name, path) };
            (volume, mount)
        })
        .unzip();
    let probe = |path, period, failures| Probe {
        timeout_seconds: Some(5),
        ..http_probe(path, HTTP_PORT, period, failures)
    };
    let (config, http) = (format!("{CONFIG_DIR}/{CONFIG_FILE}"), format!(":{HTTP_PORT}"));
    let pre_stop =
        LifecycleHandler { sleep: Some(SleepAction { seconds: PRE_STOP_SECONDS }), ..Default::default() };
    let main = Container {
        command: Some(strings([PROGRAM, "--config", &config, "--http", &http])),
        ports: Some(vec![
            container_port(API_PORT_NAME, SchemaRegistry::PORT),
            container_port("ottla-metrics", HTTP_PORT),
        ]),
        liveness_probe: Some(probe("/healthz", 10, 6)),
        readiness_probe: Some(probe("/readyz", 2, 3)),
        lifecycle: Some(Lifecycle { pre_stop: Some(pre_stop), ..Default::default() }),
        resources: Some(resources(registry.resources.as_ref())),
        volume_mounts: Some(mounts),
        ..container(CONTAINER, image)
    };
    let zone = cluster.spec.rack.as_ref().map_or("topology.kubernetes.io/zone", |rack| &rack.topology_key);
    PodSpec {
        automount_service_account_token: Some(false),
        enable_service_links: Some(false),
        termination_grace_period_seconds: Some(30),
        affinity: Some(spread(
            &match_labels(selector(cluster)),
            &[("kubernetes.io/hostname", 100), (zone, 50)],
        )),
        security_context: Some(pod_security()),
        image_pull_secrets: pull_secrets(&facts.image_pull_secrets),
        containers: vec![main],
        volumes: Some(volumes),
        ..Default::default()
    }
}

/// Each volume with its mount path. The pods see no listener's key.
fn volumes(facts: &Facts) -> Vec<(&'static str, Volume)> {
    let cluster = &facts.cluster;
    let of_secret = |name: &str, secret: String, files: Vec<String>| {
        let items = files.into_iter().map(|file| KeyToPath { key: file.clone(), path: file, mode: None });
        Volume {
            secret: Some(SecretVolumeSource { items: Some(items.collect()), ..secret_source(secret) }),
            ..volume(name)
        }
    };
    let config = DownwardAPIVolumeFile {
        path: CONFIG_FILE.into(),
        field_ref: Some(field(&format!("metadata.annotations['{CONFIG}']"))),
        ..Default::default()
    };
    let config = DownwardAPIVolumeSource { items: Some(vec![config]), default_mode: None };
    let of_nodes = strings([CertificateFiles::KEYSTORE, CertificateFiles::TRUSTSTORE]);
    let mut volumes = vec![
        (CONFIG_DIR, Volume { downward_api: Some(config), ..volume("config") }),
        (CERTIFICATES_DIR, of_secret("certificates", Names(cluster).certificates(), of_nodes)),
    ];
    if cluster.spec.registry_has_tls() {
        let files = [ListenerFile::Keystore.name(REGISTRY_LISTENER)].into_iter().chain(login_cas(facts));
        let secret = listener_files(&cluster.metadata.name);
        volumes.push((ListenerPaths::POD_DIR, of_secret("listeners", secret, files.collect())));
    }
    volumes
}
