//! The Kubernetes objects of the workers.

use api::{ConnectLogging, ConnectMetrics};
use aws_lc_rs::hmac;
use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetSpec};
use k8s_openapi::api::core::v1::{PodTemplateSpec, Secret, Service, ServicePort, ServiceSpec};
use k8s_openapi::api::networking::v1::NetworkPolicyIngressRule;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use serde_json::json;

use super::pod::PLUGINS;
use super::rest::RestFiles;
use super::{CONNECT, Inputs, Live, ManagedConnect, REST_PORT, SECRETS_DIRECTORY, properties};
use crate::kinds::links::{Files, Runtime};
use crate::objects::labels::{MANAGED_BY, RESTART};
use crate::objects::object::{
    Object, ObjectExt, StatefulSetExt, StringMap, TypedObject, controller_reference, match_labels, metadata,
    secret_data, string_map,
};
use crate::objects::pod_spec::policy_port;
use crate::objects::verdict::Verdict;
use crate::rules::peers::CONNECT_WORKERS;
use crate::rules::workload::{self, UnreadyEviction, Workload};
use crate::{Kind, ObjectId, Reason};

/// The image of new workers without `spec.image`.
const DEFAULT_IMAGE: &str = "apache/kafka:4.3.1";
/// On the pods: the default image at the time when their StatefulSet was created.
const FIRST_DEFAULT_IMAGE: &str = "ottla.dev/default-image";
/// On the pods: a digest of the spec and the Secrets that they were made from. It leaves out what the operator derives
/// from these, so an operator that derives something else restarts no worker.
pub(super) const REVISION: &str = "ottla.dev/revision";
/// On the pods whose agent takes the log levels from the workers' Secret, which agents before 0.4.0 do not.
const READS_LOG_LEVELS: &str = "ottla.dev/reads-log-levels";

impl ManagedConnect {
    /// All objects that the workers can have.
    pub fn object_ids(&self) -> Vec<ObjectId> {
        let for_workers = [Kind::Service, Kind::PodDisruptionBudget, Kind::NetworkPolicy, Kind::StatefulSet];
        let mut ids = vec![ObjectId::new(Kind::Service, self.rest_name()), self.check_id()];
        ids.extend(for_workers.map(|kind| ObjectId::new(kind, self.workers_name())));
        ids.extend(self.possible_secret_names().into_iter().map(|name| ObjectId::new(Kind::Secret, name)));
        ids
    }

    /// The settings of the workers' objects, given those of the cluster.
    pub fn workload_settings(&self, for_cluster: &workload::Settings) -> workload::Settings {
        for_cluster
            .inherited_in(&self.namespace, self.cluster_namespace())
            .with_metadata(self.spec.inherited_metadata.as_ref())
            .with_budget_switch(self.spec.pod_disruption_budget)
            .with_policy_switch(self.spec.network_policy)
    }

    /// The objects to write, in order, and what keeps the spec from being applied. Only the number of existing workers
    /// changes then.
    pub fn desired(
        &self,
        live: &Live,
        inputs: Result<&Inputs, &Verdict>,
        runtime: &Runtime<'_>,
    ) -> (Vec<Object>, Option<Verdict>) {
        if let Some(conflict) = self.conflict(live) {
            return (Vec::new(), Some(conflict));
        }

        let planned = inputs
            .map_err(Clone::clone)
            .and_then(|inputs| Ok((inputs, self.objects(live, inputs, runtime)?)));
        let (inputs, objects) = match planned {
            Ok(planned) => planned,
            // The external cluster may be only observed by now, or have been left.
            Err(verdict) if self.status.external_cluster.is_some() => {
                let running = u16::try_from(live.desired_count()).unwrap_or(u16::MAX);
                return (self.only_scaled(live, self.spec.replicas.min(running)), Some(verdict));
            }
            Err(verdict) => return (self.only_scaled(live, self.spec.replicas), Some(verdict)),
        };
        if let Some(verdict) = self.stopping_for_move(live, inputs) {
            return (self.only_scaled(live, 0), Some(verdict));
        }

        let template = objects.iter().find_map(|object| StatefulSet::from_object(object)?.template());
        let Some((verdict, check)) = template.and_then(|template| self.pending_check(live, template)) else {
            return (objects, None);
        };
        let mut objects = self.only_scaled(live, self.spec.replicas);
        objects.extend(check);
        (objects, Some(verdict))
    }

    /// The live StatefulSet, if there is one, with another number of workers.
    fn only_scaled(&self, live: &Live, replicas: u16) -> Vec<Object> {
        let kept = live.stateful_set().and_then(StatefulSet::template);
        Vec::from_iter(kept.map(|pod| self.stateful_set(live, pod.clone(), replicas)))
    }

    fn conflict(&self, live: &Live) -> Option<Verdict> {
        let secrets = [self.rest_secret(live), self.workers_secret(live)];
        let mut needed = live.objects.iter().filter(|(id, _)| match id.kind {
            Kind::Secret => secrets.contains(&id.name),
            kind if live.settings.is_switched_off(kind) => false,
            _ => **id != self.check_id(),
        });

        let (id, object) = needed.find(|(_, object)| !live.owns(object) || object.is_terminating())?;
        let is_former =
            object.owners().iter().any(|it| it.kind == "KafkaConnect" && it.api_version == api::API_VERSION);
        Some(if is_former {
            Verdict::reconciling(
                Reason::WaitingForDeletion,
                format!("waiting for Kubernetes to delete the former {id}"),
            )
        } else {
            Verdict::stalled(
                Reason::NameConflict,
                format!(
                    "{id} has another owner, such as Strimzi's KafkaConnect of this name: delete that, or use another name"
                ),
            )
        })
    }

    fn objects(&self, live: &Live, inputs: &Inputs, runtime: &Runtime<'_>) -> Result<Vec<Object>, Verdict> {
        // A worker that started now would fail.
        inputs.missing_rights.clone().map_or(Ok(()), Err)?;
        let stored = live
            .objects
            .get(&ObjectId::new(Kind::Secret, self.rest_secret(live)))
            .and_then(Secret::from_object);
        let stored =
            stored.and_then(|it| it.data.clone()).into_iter().flatten().map(|(key, value)| (key, value.0));
        let rest = RestFiles::new(self, stored.collect(), live.now).map_err(|error| {
            Verdict::reconciling(
                Reason::CredentialsFailed,
                format!("failed to issue the certificates of the REST API; retrying: {error}"),
            )
        })?;
        let mut settings = self.settings(&inputs.connection, inputs.broker_count, SECRETS_DIRECTORY);
        settings.extend(rest.settings());
        let mut files = rest.for_workers();
        files.insert("worker.properties".to_owned(), properties(&settings).into_bytes());
        let logging = self.spec.logging.clone().unwrap_or_default();
        files.insert(ConnectLogging::LOG4J_1_FILE.to_owned(), logging.log4j_1().into_bytes());
        files.insert(ConnectLogging::LOG4J_2_FILE.to_owned(), logging.log4j_2().into_bytes());

        let metadata_for = |name| self.metadata(name, live);
        let secret = |name, files: &Files| Secret {
            metadata: metadata_for(name),
            data: Some(secret_data(files)),
            ..Default::default()
        };
        let service = |name, spec| Service { metadata: metadata_for(name), spec: Some(spec), status: None };
        // Workers forward requests to their leader before it is ready.
        let headless = ServiceSpec {
            cluster_ip: Some("None".into()),
            publish_not_ready_addresses: Some(true),
            ..self.service()
        };
        let mut objects = vec![
            secret(self.rest_secret(live), &rest.0).into(),
            secret(self.workers_secret(live), &files).into(),
            service(self.workers_name(), headless).into(),
            service(self.rest_name(), self.service()).into(),
        ];

        let workload = self.workload(live);
        objects.extend(workload.budget(UnreadyEviction::Always).map(Object::from));
        objects.extend(workload.network_policy(vec![self.open_ports()]).map(Object::from));

        let labelled = self.with_inherited_metadata(&live.settings);
        let template = labelled.current_template(live, labelled.revision(inputs, &rest), runtime);
        objects.push(self.stateful_set(live, template, self.spec.replicas));
        Ok(objects)
    }

    /// The resource with the labels and annotations of `settings` in its pod template.
    pub fn with_inherited_metadata(&self, settings: &workload::Settings) -> Self {
        let mut labelled = self.clone();
        labelled.spec.template = settings.pod_template(self.spec.template.as_ref());
        labelled
    }

    /// The part of the spec that is in the workers' revision, so that its change restarts them.
    pub fn revised_spec(&self) -> api::KafkaConnectSpec {
        api::KafkaConnectSpec {
            replicas: 0,
            check_plugins: None,
            logging: None,
            inherited_metadata: None,
            pod_disruption_budget: None,
            network_policy: None,
            ..self.spec.clone()
        }
    }

    /// The key keeps a revision from revealing a password, and changes with the certificates.
    pub(super) fn revision(&self, inputs: &Inputs, rest: &RestFiles) -> String {
        let secrets: Vec<_> = inputs.secrets.values().map(|secret| secret_data(&secret.data)).collect();
        let message =
            json!([self.revised_spec(), self.derived_settings(&inputs.connection), secrets]).to_string();
        let tag =
            hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, rest.password().as_bytes()), message.as_bytes());
        tag.as_ref()[..8].iter().map(|byte| format!("{byte:02x}")).collect()
    }

    /// The live pod template, unless there is a reason to restart the workers.
    fn current_template(&self, live: &Live, revision: String, runtime: &Runtime<'_>) -> PodTemplateSpec {
        let before = live.stateful_set().and_then(StatefulSet::template);
        let earlier = |key| before.and_then(|pod| pod.annotation(key));
        // GitOps tools remove the annotation again.
        let request = self.request.as_deref().or(earlier(RESTART));
        let mut installers = before
            .into_iter()
            .flat_map(|pod| &pod.spec)
            .flat_map(|spec| spec.init_containers.iter().flatten());
        let has_old_agent =
            installers.any(|it| it.name == PLUGINS && it.image.as_deref() != Some(runtime.image));
        let ignores_levels = self.spec.logging.is_some() && earlier(READS_LOG_LEVELS).is_none();
        let secret = self.workers_secret(live);
        let has_other_secret = before.is_some_and(|pod| !mounts_secret(pod, &secret));

        // The namespace's policy may have changed since the pod was made.
        let is_due = runtime.upgrades && has_old_agent
            || live.refusal().is_some()
            || ignores_levels
            || has_other_secret;
        if let Some(kept) =
            before.filter(|_| earlier(REVISION) == Some(&revision) && earlier(RESTART) == request && !is_due)
        {
            return kept.clone();
        }

        let default_image = earlier(FIRST_DEFAULT_IMAGE).unwrap_or(DEFAULT_IMAGE);
        let mut pod = self.pod_template(
            self.spec.image.as_deref().unwrap_or(default_image),
            &secret,
            runtime,
            &live.policy,
        );

        let own =
            [(REVISION, revision.as_str()), (FIRST_DEFAULT_IMAGE, default_image), (READS_LOG_LEVELS, "true")];
        let own = string_map(own.into_iter().chain(request.map(|value| (RESTART, value))));
        pod.metadata.get_or_insert_default().annotations.get_or_insert_default().extend(own);
        pod
    }

    fn workload(&self, live: &Live) -> Workload {
        Workload::new(&live.settings, self.metadata(self.workers_name(), live), self.label_selector())
    }

    fn stateful_set(&self, live: &Live, template: PodTemplateSpec, replicas: u16) -> Object {
        let spec = StatefulSetSpec {
            replicas: Some(replicas.into()),
            service_name: Some(self.workers_name()),
            revision_history_limit: Some(1),
            template,
            ..Default::default()
        };
        self.workload(live).stateful_set(spec).into()
    }

    fn service(&self) -> ServiceSpec {
        let port = ServicePort {
            name: Some("https".into()),
            port: REST_PORT.into(),
            protocol: Some("TCP".into()),
            ..Default::default()
        };
        ServiceSpec {
            selector: self.label_selector().match_labels,
            ports: Some(vec![port]),
            ..Default::default()
        }
    }

    /// Opens the workers' ports where a namespace denies all traffic. The client certificate guards the REST API.
    fn open_ports(&self) -> NetworkPolicyIngressRule {
        let mut ports = vec![policy_port(REST_PORT)];
        if self.spec.exporter().is_some() {
            ports.push(policy_port(ConnectMetrics::PORT));
        }
        NetworkPolicyIngressRule { from: None, ports: Some(ports) }
    }

    /// What follows a pod's name in its host name.
    pub(super) fn domain(&self) -> String {
        format!("{}.{}.svc", self.workers_name(), self.namespace)
    }

    pub(super) fn labels(&self) -> StringMap {
        string_map([
            ("app.kubernetes.io/name", CONNECT_WORKERS),
            ("app.kubernetes.io/instance", &self.name),
            MANAGED_BY,
            (CONNECT, &self.name),
        ])
    }

    pub(super) fn label_selector(&self) -> LabelSelector {
        match_labels(string_map([(CONNECT, self.name.as_str())]))
    }

    pub(super) fn metadata(&self, name: String, live: &Live) -> ObjectMeta {
        let mut metadata = ObjectMeta {
            namespace: Some(self.namespace.clone()),
            owner_references: Some(vec![controller_reference("KafkaConnect", &self.name, &live.uid)]),
            ..metadata(name, self.labels())
        };
        live.settings.add_metadata(&mut metadata);
        metadata
    }
}

fn mounts_secret(pod: &PodTemplateSpec, name: &str) -> bool {
    let volumes = pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    volumes.filter_map(|volume| volume.secret.as_ref()?.secret_name.as_deref()).any(|mounted| mounted == name)
}
