//! The pod of the schema registry.

use api::SchemaRegistry;
use k8s_openapi::api::core::v1::{
    Container, DownwardAPIVolumeFile, DownwardAPIVolumeSource, KeyToPath, Lifecycle, LifecycleHandler,
    PodSpec, Probe, SecretVolumeSource, SleepAction, Volume, VolumeMount,
};
use render::{CertificateFiles, ListenerFile, ListenerPaths, REGISTRY_LISTENER};

use super::node::field;
use crate::cluster::Facts;
use crate::cluster::live::listeners::Files;
use crate::cluster::live::registry::{CONTAINER, Identity, selector};
use crate::cluster::names::Names;
use crate::objects::object::{match_labels, strings};
use crate::objects::pod_spec::{
    container, container_port, http_probe, mount, pod_security, pull_secrets, resources, secret_source,
    spread, volume,
};
use crate::objects::security_names::listener_files;

/// The program, and the pods' `app.kubernetes.io/name`.
pub(in crate::cluster) const PROGRAM: &str = "ottla-registry";
pub(in crate::cluster) const API_PORT_NAME: &str = "registry";
/// On the pods: their properties file.
pub(in crate::cluster) const CONFIG: &str = "ottla.dev/registry-config";
const CONFIG_DIR: &str = "/etc/ottla-registry";
const CONFIG_FILE: &str = "registry.properties";
pub(in crate::cluster) const CERTIFICATES_DIR: &str = "/etc/ottla-certificates";
/// How long a terminating pod still accepts connections, while it is removed from the Service.
pub(in crate::cluster) const PRE_STOP_SECONDS: i64 = 3;
/// The port of the probes and metrics.
pub(in crate::cluster) const HTTP_PORT: u16 = 9407;

pub(in crate::cluster) fn pod_spec(
    facts: &Facts,
    registry: &SchemaRegistry,
    image: &str,
    identity: Identity,
) -> PodSpec {
    let cluster = &facts.cluster;
    let (volumes, mounts) = volumes(facts, identity)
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
    let config = format!("{CONFIG_DIR}/{CONFIG_FILE}");
    let http = format!(":{HTTP_PORT}");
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
fn volumes(facts: &Facts, identity: Identity) -> Vec<(&'static str, Volume)> {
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
    let certificates = strings([identity.keystore(), CertificateFiles::TRUSTSTORE]);

    let mut volumes = vec![
        (CONFIG_DIR, Volume { downward_api: Some(config), ..volume("config") }),
        (CERTIFICATES_DIR, of_secret("certificates", Names(cluster).certificates(), certificates)),
    ];
    if cluster.spec.registry_has_tls() {
        let files = [ListenerFile::Keystore.name(REGISTRY_LISTENER)].into_iter().chain(login_cas(facts));
        let secret = listener_files(&cluster.metadata.name);
        volumes.push((ListenerPaths::POD_DIR, of_secret("listeners", secret, files.collect())));
    }
    volumes
}

/// The name of the file with the CAs that verify the login listener, if it has one.
pub(in crate::cluster) fn login_cas(facts: &Facts) -> Option<String> {
    let listener = facts.cluster.spec.registry_login_listener().filter(|listener| listener.tls)?;
    let is_stored = Files::stored(facts).get(&listener.name, ListenerFile::ServerCas).is_some();
    is_stored.then(|| ListenerFile::ServerCas.name(&listener.name))
}
