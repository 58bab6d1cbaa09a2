//! The Kubernetes objects of a link's workers, and the state of their pods.

use std::net::{IpAddr, SocketAddr};

use api::kafka_mirror_link::Side;
use api::mirror_worker::WorkerConfig;
use aws_lc_rs::hmac;
use k8s_openapi::api::apps::v1::{Deployment, RollingUpdateDeployment};
use k8s_openapi::api::core::v1::{
    Container, Pod, PodSpec, PodTemplateSpec, Probe, Secret, Volume, VolumeMount,
};
use k8s_openapi::api::networking::v1::NetworkPolicyIngressRule;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta, OwnerReference};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use serde_json::json;

use super::worker_pod::CONTAINER;
use super::{Connection, Files, ManagedLink};
use crate::objects::verdict::Verdict;
use crate::rules::workload::pod_state::{PodState, pod_state};

use crate::objects::labels::{LINK, MANAGED_BY};
use crate::objects::object::{
    Object, ObjectExt, PodExt, StringMap, TypedObject, controller_reference, match_labels, metadata,
    secret_bytes, secret_data, string_map, strings,
};
use crate::objects::pki;
use crate::objects::pod_spec::deployment::{image, is_active_pod_of, pod_template, refusal, was_oom_killed};
use crate::objects::pod_spec::{
    container, container_port, http_probe, mount, pod_security, policy_port, pull_secrets, resources,
    secret_source, spread, volume,
};
use crate::rules::peers::MIRROR_WORKERS;
use crate::rules::workload::{Settings, Workload, lost_node};
use crate::{Kind, NamespacePolicy, Reason};

/// The port of the workers' status, metrics and probes.
pub const HTTP_PORT: u16 = 9406;
/// On the workers' pods: the revision of their file and credentials, so that a change restarts them.
const REVISION: &str = "ottla.dev/revision";
const DIRECTORY: &str = "/etc/ottla-mirror";
const CONFIG_FILE: &str = "worker.yaml";
/// In the workers' Secret: the key of the revision's HMAC, which keeps a revision from revealing a password.
const REVISION_KEY: &str = "revision.key";

/// The operator's settings for the workers' pods.
#[derive(Clone, Copy, Debug)]
pub struct Runtime<'a> {
    /// The operator's image.
    pub image: &'a str,
    /// Whether running workers are restarted to upgrade them to it.
    pub upgrades: bool,
    /// Its image pull Secrets.
    pub image_pull_secrets: &'a [String],
}

/// The live objects of a link's workers. All but the pods have the name [`ManagedLink::workers_name`].
#[derive(Clone, Default)]
pub struct WorkerObjects {
    /// The Secret with their file and credentials.
    pub secret: Option<Object>,
    /// The NetworkPolicy that opens their port.
    pub network_policy: Option<Object>,
    /// The Deployment.
    pub deployment: Option<Object>,
    /// The pods that have the link's label.
    pub pods: Vec<Pod>,
    /// What their namespace requires of new pods. It is read only if they [follow it](Self::follow_policy).
    pub policy: NamespacePolicy,
    /// The result of [`ManagedLink::workload_settings`].
    pub settings: Settings,
}

impl WorkerObjects {
    /// One of the three objects.
    pub fn get(&self, kind: Kind) -> Option<&Object> {
        match kind {
            Kind::Secret => self.secret.as_ref(),
            Kind::NetworkPolicy => self.network_policy.as_ref(),
            Kind::Deployment => self.deployment.as_ref(),
            _ => None,
        }
    }

    /// Like [`Self::get`], but only if the link with this UID owns the object, or may take it over after a restore.
    pub fn own(&self, kind: Kind, uid: &str) -> Option<&Object> {
        self.get(kind).filter(|object| object.is_owned_by(uid) || super::restore::is_restored(*object))
    }

    /// The Deployment, if the link with this UID owns it.
    pub fn own_deployment(&self, uid: &str) -> Option<&Deployment> {
        self.own(Kind::Deployment, uid).and_then(Deployment::from_object)
    }

    /// The pods of the link's Deployment that run its present template and are not terminating.
    fn current_pods(&self, uid: &str) -> impl Iterator<Item = &Pod> {
        let deployment = self.own_deployment(uid);
        self.pods.iter().filter(move |pod| {
            let Some(deployment) = deployment else { return false };
            is_active_pod_of(deployment, pod) && pod.annotation(REVISION) == Some(revision(deployment))
        })
    }

    /// Where the running workers serve their reports.
    pub fn addresses(&self, uid: &str) -> Vec<SocketAddr> {
        let has_host_network =
            |pod: &Pod| pod.spec.as_ref().is_some_and(|spec| spec.host_network == Some(true));
        let running =
            self.current_pods(uid).filter(|pod| pod.phase() == Some("Running") && !has_host_network(pod));
        let ips = running.filter_map(|pod| pod.pod_ip()?.parse::<IpAddr>().ok());
        ips.map(|ip| SocketAddr::new(ip, HTTP_PORT)).collect()
    }

    /// Why a worker does not start, if one does not.
    pub fn problem(&self, uid: &str) -> Option<Verdict> {
        let failing = self.current_pods(uid).find_map(|pod| match pod_state(pod) {
            PodState::Failing { reason, details } => {
                let details = if was_oom_killed(pod, CONTAINER) {
                    "OOMKilled: raise the memory in spec.workers.resources"
                } else {
                    &details
                };
                Some(format!("worker pod {} is not running ({}): {details}", pod.name(), reason.as_str()))
            }
            _ => None,
        });
        let refused =
            || Some(format!("a worker's pod cannot be created: {}", refusal(self.own_deployment(uid)?)?));
        failing.or_else(refused).map(|message| Verdict::stalled(Reason::WorkersFailing, message))
    }

    /// The verdict while a worker's Kubernetes node is lost.
    pub fn lost_node(&self, uid: &str) -> Option<Verdict> {
        let message = lost_node::awaited_replacement(self.current_pods(uid))?;
        Some(Verdict::reconciling(Reason::NodeLost, message))
    }

    /// The NetworkPolicy, if it is to be deleted.
    pub fn switched_off(&self, uid: &str) -> Option<&Object> {
        self.own(Kind::NetworkPolicy, uid).filter(|policy| self.settings.is_switched_off(policy.kind()))
    }

    /// An operator upgrade restarts no worker. Workers get the new image when they restart anyway, or are failing.
    fn image<'a>(&'a self, uid: &str, desired_revision: &str, runtime: &Runtime<'a>) -> &'a str {
        let kept = self.own_deployment(uid).filter(|deployment| {
            !runtime.upgrades && revision(deployment) == desired_revision && self.problem(uid).is_none()
        });
        kept.map_or(runtime.image, |deployment| image(deployment).unwrap_or_default())
    }
}

/// The revision that the workers of a Deployment report.
pub fn revision(deployment: &Deployment) -> &str {
    deployment.spec.as_ref().and_then(|spec| spec.template.annotation(REVISION)).unwrap_or_default()
}

impl ManagedLink {
    /// The name of the workers' Deployment, Secret and NetworkPolicy.
    pub fn workers_name(&self) -> String {
        format!("{}-mirror", self.name)
    }

    /// The settings of the workers' objects. They follow a cluster in the link's namespace before another one, and the
    /// target before the source. `for_cluster` returns the settings of a side's `KafkaCluster`.
    pub fn workload_settings(&self, for_cluster: impl Fn(Side) -> Option<Settings>) -> Settings {
        let clusters = [Side::Target, Side::Source].into_iter().filter_map(|side| {
            let (namespace, _) = self.cluster_of(side)?;
            Some((namespace, for_cluster(side)?))
        });
        let nearest = clusters.min_by_key(|(namespace, _)| *namespace != self.namespace);

        nearest
            .map(|(namespace, settings)| settings.inherited_in(&self.namespace, namespace))
            .unwrap_or_default()
            .with_metadata(self.spec.inherited_metadata.as_ref())
            .with_policy_switch(self.spec.network_policy)
    }

    pub(super) fn owner_reference(&self, uid: &str) -> OwnerReference {
        controller_reference("KafkaMirrorLink", &self.name, uid)
    }

    pub(super) fn conflict(&self, object: &str) -> Verdict {
        let message = format!(
            "{object} does not belong to this link and is not overwritten: give the link another name"
        );
        Verdict::stalled(Reason::NameConflict, message)
    }

    /// The Secret, NetworkPolicy and Deployment of running workers, in the order in which they are written.
    ///
    /// # Errors
    /// The spec is not valid, or one of the objects is not this link's.
    pub fn worker_objects(
        &self,
        uid: &str,
        [source, target]: [Connection; 2],
        live: &WorkerObjects,
        runtime: &Runtime<'_>,
    ) -> Result<Vec<Object>, Verdict> {
        for kind in [Kind::Secret, Kind::NetworkPolicy, Kind::Deployment] {
            if live.settings.is_switched_off(kind) {
                continue;
            }

            let Some(other) = live.get(kind).filter(|_| live.own(kind, uid).is_none()) else { continue };
            let object = format!("{} {}", kind.name(), self.workers_name());
            return Err(if other.owners().iter().any(|owner| owner.kind == "KafkaMirrorLink") {
                Verdict::reconciling(
                    Reason::WaitingForDeletion,
                    format!(
                        "waiting for Kubernetes to delete {object}, which belongs to an earlier link of this name"
                    ),
                )
            } else {
                self.conflict(&object)
            });
        }
        let mut config = self.worker_config(source.endpoint, target.endpoint)?;
        let mut files: Files = source.files.into_iter().chain(target.files).collect();
        let kept =
            live.secret.as_ref().and_then(|live| secret_bytes(Secret::from_object(live)?, REVISION_KEY));
        let kept = kept.and_then(|key| String::from_utf8(key.to_vec()).ok()).filter(|key| !key.is_empty());
        let key = kept.map_or_else(pki::random_password, Ok).map_err(|error| {
            Verdict::reconciling(
                Reason::CredentialsFailed,
                format!("failed to generate a key for the workers' Secret; retrying: {error}"),
            )
        })?;
        config.revision = digest(&key, &config, &files);
        // JSON is YAML.
        files.insert(CONFIG_FILE.to_owned(), format!("{:#}\n", json!(config)).into_bytes());
        files.insert(REVISION_KEY.to_owned(), key.into_bytes());
        let mut pod = match self.template_problem() {
            // Changed credentials still reach the running workers.
            Some(problem) => live.own_deployment(uid).and_then(pod_template).cloned().ok_or(problem)?,
            None => {
                let spec = self.pod(live.image(uid, &config.revision, runtime), runtime.image_pull_secrets);
                let metadata = ObjectMeta { labels: Some(self.labels()), ..Default::default() };
                self.customized(&PodTemplateSpec { metadata: Some(metadata), spec: Some(spec) }, live)
            }
        };
        let annotations = pod.metadata.get_or_insert_default().annotations.get_or_insert_default();
        annotations.insert(REVISION.into(), config.revision);

        let workload = Workload::new(&live.settings, self.metadata(uid), self.selector());
        let open_port = NetworkPolicyIngressRule { from: None, ports: Some(vec![policy_port(HTTP_PORT)]) };
        // Workers with an old file or old credentials stop whether or not the new ones become ready.
        let rolling_update = RollingUpdateDeployment {
            max_unavailable: Some(IntOrString::String("100%".into())),
            max_surge: Some(IntOrString::Int(0)),
        };

        let mut objects = vec![self.workers_secret(uid, &files, &live.settings)];
        objects.extend(workload.network_policy(vec![open_port]).map(Object::from));
        objects.push(workload.deployment(self.spec.workers.replicas, rolling_update, pod).into());
        Ok(objects)
    }

    /// The workers' Secret with these files. The operator may not delete Secrets, so it empties this one instead.
    pub fn workers_secret(&self, uid: &str, files: &Files, settings: &Settings) -> Object {
        let mut metadata = self.metadata(uid);
        settings.add_metadata(&mut metadata);
        Secret { metadata, data: Some(secret_data(files)), ..Default::default() }.into()
    }

    fn labels(&self) -> StringMap {
        string_map([
            ("app.kubernetes.io/name", MIRROR_WORKERS),
            ("app.kubernetes.io/instance", &self.name),
            MANAGED_BY,
            (LINK, &self.name),
        ])
    }

    fn selector(&self) -> LabelSelector {
        match_labels(string_map([(LINK, self.name.as_str())]))
    }

    fn metadata(&self, uid: &str) -> ObjectMeta {
        ObjectMeta {
            namespace: Some(self.namespace.clone()),
            owner_references: Some(vec![self.owner_reference(uid)]),
            ..metadata(self.workers_name(), self.labels())
        }
    }

    pub(super) fn pod(&self, image: &str, image_pull_secrets: &[String]) -> PodSpec {
        let probe = |path, period, failures| Probe {
            timeout_seconds: Some(5),
            ..http_probe(path, HTTP_PORT, period, failures)
        };
        let config = format!("{DIRECTORY}/{CONFIG_FILE}");
        let http = format!(":{HTTP_PORT}");
        let worker = Container {
            command: Some(strings(["ottla-mirror", "--config", &config, "--http", &http])),
            ports: Some(vec![container_port("ottla-metrics", HTTP_PORT)]),
            liveness_probe: Some(probe("/healthz", 10, 6)),
            readiness_probe: Some(probe("/readyz", 5, 2)),
            resources: Some(resources(self.spec.workers.resources.as_ref())),
            volume_mounts: Some(vec![VolumeMount { read_only: Some(true), ..mount("config", DIRECTORY) }]),
            ..container(CONTAINER, image)
        };

        PodSpec {
            automount_service_account_token: Some(false),
            enable_service_links: Some(false),
            termination_grace_period_seconds: Some(30),
            affinity: Some(spread(&self.selector(), &[("kubernetes.io/hostname", 100)])),
            security_context: Some(pod_security()),
            image_pull_secrets: pull_secrets(image_pull_secrets),
            containers: vec![worker],
            volumes: Some(vec![Volume {
                secret: Some(secret_source(self.workers_name())),
                ..volume("config")
            }]),
            ..Default::default()
        }
    }
}

fn digest(key: &str, config: &WorkerConfig, files: &Files) -> String {
    let message = json!([config, secret_data(files)]).to_string();
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes()), message.as_bytes());
    tag.as_ref()[..8].iter().map(|byte| format!("{byte:02x}")).collect()
}
