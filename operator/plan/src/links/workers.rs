//! The Kubernetes objects of a link's workers, and what their pods say.

use std::net::{IpAddr, SocketAddr};

use api::mirror_worker::WorkerConfig;
use aws_lc_rs::hmac;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Map, Value, json};

use super::{Connection, Files, KafkaMirrorLink};
use crate::cluster::{PodState, USER, container_resources, pod_state, with_pull_secrets};
use crate::managed::Verdict;
use crate::object::{annotation, list, text};
use crate::users::Secret;
use crate::users::secret::MANAGED_BY;
use crate::{Kind, Reason, pki};

/// The label with the link's name.
pub const LINK: &str = "ottla.dev/mirror-link";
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
    /// Whether running workers are restarted to get it.
    pub upgrades: bool,
    /// The Secrets with which it is pulled.
    pub image_pull_secrets: &'a [String],
}

/// The objects of a link's workers as they are. All but the pods have the name [`KafkaMirrorLink::workers_name`].
#[derive(Clone, Default)]
pub struct WorkerObjects {
    /// The Secret with their file and credentials.
    pub secret: Option<Value>,
    /// The NetworkPolicy that opens their port.
    pub network_policy: Option<Value>,
    /// The Deployment.
    pub deployment: Option<Value>,
    /// The pods that have the link's label.
    pub pods: Vec<Value>,
}

impl WorkerObjects {
    /// One of the three objects.
    pub fn get(&self, kind: Kind) -> Option<&Value> {
        match kind {
            Kind::Secret => self.secret.as_ref(),
            Kind::NetworkPolicy => self.network_policy.as_ref(),
            Kind::Deployment => self.deployment.as_ref(),
            _ => None,
        }
    }

    /// The same, if the link with this UID owns it.
    pub fn own(&self, kind: Kind, uid: &str) -> Option<&Value> {
        self.get(kind).filter(|object| owners(object).iter().any(|owner| owner["uid"] == uid))
    }

    /// The pods of the link's Deployment that run its present template and are not terminating.
    fn current_pods(&self, uid: &str) -> impl Iterator<Item = &Value> {
        let deployment = self.own(Kind::Deployment, uid);
        self.pods.iter().filter(move |pod| {
            let Some(deployment) = deployment else { return false };
            let hash = text(pod, "/metadata/labels/pod-template-hash");
            let replica_set = format!("{}-{hash}", text(deployment, "/metadata/name"));
            owners(pod).iter().any(|owner| owner["kind"] == "ReplicaSet" && owner["name"] == *replica_set)
                && annotation(pod, REVISION) == Some(revision(deployment))
                && pod["metadata"]["deletionTimestamp"].is_null()
                && !["Failed", "Succeeded"].contains(&text(pod, "/status/phase"))
        })
    }

    /// Where the running workers serve their reports.
    pub fn addresses(&self, uid: &str) -> Vec<SocketAddr> {
        let running = self
            .current_pods(uid)
            .filter(|pod| pod["status"]["phase"] == "Running" && pod["spec"]["hostNetwork"] != true);
        let ips = running.filter_map(|pod| text(pod, "/status/podIP").parse::<IpAddr>().ok());
        ips.map(|ip| SocketAddr::new(ip, HTTP_PORT)).collect()
    }

    /// Why a worker does not start, if one does not.
    pub fn trouble(&self, uid: &str) -> Option<Verdict> {
        let failing = self.current_pods(uid).find_map(|pod| match pod_state(pod) {
            PodState::Failing { reason, words } => {
                let killed =
                    text(pod, "/status/containerStatuses/0/lastState/terminated/reason") == "OOMKilled";
                let words =
                    if killed { "OOMKilled: raise the memory in spec.workers.resources" } else { &words };
                Some(format!(
                    "pod {} does not run ({}): {words}",
                    text(pod, "/metadata/name"),
                    reason.as_str()
                ))
            }
            _ => None,
        });
        let refused = || {
            let conditions = list(self.own(Kind::Deployment, uid)?, "/status/conditions");
            let failure =
                conditions.iter().find(|one| one["type"] == "ReplicaFailure" && one["status"] == "True")?;
            Some(format!("a worker's pod cannot be created: {}", text(failure, "/message")))
        };
        failing.or_else(refused).map(|message| Verdict::stalled(Reason::WorkersFailing, message))
    }

    /// An operator upgrade restarts no worker: they get its image when they restart anyway, or do not run.
    fn image<'a>(&'a self, uid: &str, wanted_revision: &str, runtime: &Runtime<'a>) -> &'a str {
        let kept = self.own(Kind::Deployment, uid).filter(|deployment| {
            !runtime.upgrades && revision(deployment) == wanted_revision && self.trouble(uid).is_none()
        });
        kept.map_or(runtime.image, |deployment| text(deployment, "/spec/template/spec/containers/0/image"))
    }
}

fn owners(object: &Value) -> &[Value] {
    list(object, "/metadata/ownerReferences")
}

/// The revision that the workers of a Deployment report.
pub fn revision(deployment: &Value) -> &str {
    annotation(&deployment["spec"]["template"], REVISION).unwrap_or_default()
}

impl KafkaMirrorLink {
    /// The name of the workers' Deployment, Secret and NetworkPolicy.
    pub fn workers_name(&self) -> String {
        format!("{}-mirror", self.name)
    }

    pub(super) fn owner_reference(&self, uid: &str) -> Value {
        json!({"apiVersion": api::API_VERSION, "kind": "KafkaMirrorLink", "name": self.name, "uid": uid, "controller": true})
    }

    pub(super) fn conflict(&self, object: &str) -> Verdict {
        let message = format!(
            "{object} does not belong to this link and is not overwritten: delete it, or give the link another name"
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
    ) -> Result<[(Kind, Value); 3], Verdict> {
        for kind in [Kind::Secret, Kind::NetworkPolicy, Kind::Deployment] {
            let Some(other) = live.get(kind).filter(|_| live.own(kind, uid).is_none()) else { continue };
            let object = format!("{} {}", kind.name(), self.workers_name());
            return Err(match owners(other).iter().any(|owner| owner["kind"] == "KafkaMirrorLink") {
                true => Verdict::waits(
                    Reason::WaitingForDeletion,
                    format!(
                        "waiting for Kubernetes to delete {object}, which belongs to an earlier link of this name"
                    ),
                ),
                false => self.conflict(&object),
            });
        }
        let mut config = self.worker_config(source.endpoint, target.endpoint)?;
        let mut files: Files = source.files.into_iter().chain(target.files).collect();
        let kept = live
            .secret
            .as_ref()
            .and_then(|live| Secret::from_json(live).text(REVISION_KEY).map(str::to_owned));
        let key = kept.map_or_else(pki::random_password, Ok).map_err(|error| {
            Verdict::waits(
                Reason::CredentialsFailed,
                format!("failed to make a key for the workers' Secret; retrying: {error}"),
            )
        })?;
        config.revision = digest(&key, &config, &files);
        // JSON is YAML.
        files.insert(CONFIG_FILE.to_owned(), format!("{:#}\n", json!(config)).into_bytes());
        files.insert(REVISION_KEY.to_owned(), key.into_bytes());
        let pod = with_pull_secrets(
            self.pod(live.image(uid, &config.revision, runtime)),
            runtime.image_pull_secrets,
        );
        let selector = json!({"matchLabels": {LINK: self.name}});
        let policy = json!({
            "podSelector": selector,
            "policyTypes": ["Ingress"],
            "ingress": [{"ports": [{"protocol": "TCP", "port": HTTP_PORT}]}],
        });
        let deployment = json!({
            "replicas": self.spec.workers.replicas,
            "selector": selector,
            "revisionHistoryLimit": 1,
            // Workers with an old file or old credentials stop whether or not the new ones become ready.
            "strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": "100%", "maxSurge": 0}},
            "template": {
                "metadata": {"labels": self.labels(), "annotations": {REVISION: config.revision}},
                "spec": pod,
            },
        });
        Ok([
            (Kind::Secret, self.workers_secret(uid, &files)),
            (Kind::NetworkPolicy, self.object(uid, Kind::NetworkPolicy, "spec", policy)),
            (Kind::Deployment, self.object(uid, Kind::Deployment, "spec", deployment)),
        ])
    }

    /// The workers' Secret with these files. The operator may not delete Secrets, so it empties this one instead.
    pub fn workers_secret(&self, uid: &str, files: &Files) -> Value {
        self.object(uid, Kind::Secret, "data", encoded(files))
    }

    fn labels(&self) -> Value {
        json!({
            "app.kubernetes.io/name": "ottla-mirror",
            "app.kubernetes.io/instance": self.name,
            MANAGED_BY.0: MANAGED_BY.1,
            LINK: self.name,
        })
    }

    fn object(&self, uid: &str, kind: Kind, field: &str, value: Value) -> Value {
        let metadata = json!({
            "name": self.workers_name(),
            "namespace": self.namespace,
            "labels": self.labels(),
            "ownerReferences": [self.owner_reference(uid)],
        });
        json!({"apiVersion": kind.api_version(), "kind": kind.name(), "metadata": metadata, field: value})
    }

    fn pod(&self, image: &str) -> Value {
        let probe = |path: &str, period: u8, failures: u8| {
            let request = json!({"path": path, "port": HTTP_PORT});
            json!({"httpGet": request, "periodSeconds": period, "timeoutSeconds": 5, "failureThreshold": failures})
        };
        let apart = json!({"labelSelector": {"matchLabels": {LINK: self.name}}, "topologyKey": "kubernetes.io/hostname"});
        json!({
            "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "terminationGracePeriodSeconds": 30,
            "affinity": {"podAntiAffinity": {
                "preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "podAffinityTerm": apart}],
            }},
            "securityContext": {
                "runAsNonRoot": true,
                "runAsUser": USER,
                "runAsGroup": USER,
                "fsGroup": USER,
                "seccompProfile": {"type": "RuntimeDefault"},
            },
            "containers": [{
                "name": "mirror",
                "image": image,
                "imagePullPolicy": "IfNotPresent",
                "command": ["ottla-mirror", "--config", format!("{DIRECTORY}/{CONFIG_FILE}"), "--http", format!(":{HTTP_PORT}")],
                "ports": [{"name": "ottla-metrics", "containerPort": HTTP_PORT, "protocol": "TCP"}],
                "livenessProbe": probe("/healthz", 10, 6),
                "readinessProbe": probe("/readyz", 5, 2),
                "resources": container_resources(self.spec.workers.resources.as_ref()),
                "securityContext": {
                    "allowPrivilegeEscalation": false,
                    "capabilities": {"drop": ["ALL"]},
                    "readOnlyRootFilesystem": true,
                },
                "terminationMessagePolicy": "FallbackToLogsOnError",
                "volumeMounts": [{"name": "config", "mountPath": DIRECTORY, "readOnly": true}],
            }],
            "volumes": [{"name": "config", "secret": {"secretName": self.workers_name(), "defaultMode": 0o440}}],
        })
    }
}

fn encoded(files: &Files) -> Value {
    let entries = files.iter().map(|(name, value)| (name.clone(), BASE64_STANDARD.encode(value).into()));
    entries.collect::<Map<_, _>>().into()
}

fn digest(key: &str, config: &WorkerConfig, files: &Files) -> String {
    let message = json!([config, encoded(files)]).to_string();
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes()), message.as_bytes());
    tag.as_ref()[..8].iter().map(|byte| format!("{byte:02x}")).collect()
}
