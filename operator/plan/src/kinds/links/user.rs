//! The `KafkaUser` that holds a link's credentials for one `KafkaCluster`.
//!
//! Its principal is `ottla-mirror-<the link's UID>-<side>`, which no user can have had before the link existed and no
//! other user may have. The resource has that name too, followed by `.<the link's namespace>`.

use api::kafka_mirror_link::Side;
use api::{KafkaUserSpec, KafkaUserStatus};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde::Deserialize;
use serde_json::{Value, json};

use super::ManagedLink;
use crate::Reason;
use crate::objects::labels::{LINK, MANAGED_BY};
use crate::objects::object::{ObjectExt, metadata, string_map};
use crate::objects::verdict::Verdict;
use crate::rules::link_users::PREFIX;

/// The label of a link's users, with the link's UID.
pub const LINK_UID: &str = "ottla.dev/mirror-link-uid";

/// The `KafkaUser` object of one side of a link.
#[derive(Clone, Debug, PartialEq)]
pub struct LinkUser {
    metadata: ObjectMeta,
    /// `None` if this version cannot parse it. Such a user is replaced.
    spec: Option<KafkaUserSpec>,
    status: KafkaUserStatus,
}

impl LinkUser {
    /// Reads an object from the API server. Its parts are parsed separately, so that it can always be deleted.
    pub fn from_json(object: &Value) -> Self {
        Self {
            metadata: ObjectMeta::deserialize(&object["metadata"]).unwrap_or_default(),
            spec: KafkaUserSpec::deserialize(&object["spec"]).ok(),
            status: KafkaUserStatus::deserialize(&object["status"]).unwrap_or_default(),
        }
    }

    /// Adds the labels and annotations of its cluster's objects.
    pub fn inherit(&mut self, settings: &crate::rules::workload::Settings) {
        settings.add_metadata(&mut self.metadata);
    }

    /// The object as it is applied, without a status.
    pub fn to_json(&self) -> Value {
        json!({"apiVersion": api::API_VERSION, "kind": "KafkaUser", "metadata": self.metadata, "spec": self.spec})
    }
}

impl ObjectExt for LinkUser {
    fn meta(&self) -> &ObjectMeta {
        &self.metadata
    }
}

/// What to do about the `KafkaUser` of one side.
#[derive(Clone, Debug, PartialEq)]
pub enum UserStep {
    /// Apply this object.
    Apply(Box<LinkUser>),
    /// Delete it: none is desired, or the desired one has another cluster or principal.
    Delete,
    /// Nothing: there is none and none is desired, or it is being deleted.
    Skip,
    /// It does not belong to this link.
    Conflict(Verdict),
}

impl ManagedLink {
    /// The name of a side's `KafkaUser`, and of that user's Secret, for the link with this UID.
    pub fn user_name(&self, uid: &str, side: Side) -> String {
        format!("{PREFIX}{uid}-{side}.{}", self.namespace)
    }

    /// The step that turns a side's `live` user into the `desired` one.
    pub fn user_step(
        &self,
        uid: &str,
        side: Side,
        desired: Option<&KafkaUserSpec>,
        live: Option<&LinkUser>,
    ) -> UserStep {
        let name = self.user_name(uid, side);
        let namespace = self.cluster_of(side).unwrap_or_default().0;
        let principal = format!("{PREFIX}{uid}-{side}");
        if let Some(live) = live {
            if live.label(LINK_UID) != Some(uid) {
                let conflict = || self.conflict(&format!("KafkaUser {namespace}/{name}"));
                return desired.map_or(UserStep::Skip, |_| UserStep::Conflict(conflict()));
            }
            if live.is_terminating() {
                return UserStep::Skip;
            }
            let identity = |spec: &KafkaUserSpec| (spec.cluster.clone(), spec.principal_name(&principal));
            if desired.is_none_or(|desired| live.spec.as_ref().map(identity) != Some(identity(desired))) {
                return UserStep::Delete;
            }
        }

        let Some(spec) = desired else { return UserStep::Skip };
        let metadata = ObjectMeta {
            namespace: Some(namespace.to_owned()),
            owner_references: (namespace == self.namespace).then(|| vec![self.owner_reference(uid)]),
            ..metadata(name, string_map([MANAGED_BY, (LINK, &self.name), (LINK_UID, uid)]))
        };
        let spec = KafkaUserSpec { user_name: Some(principal), ..spec.clone() };
        UserStep::Apply(Box::new(LinkUser { metadata, spec: Some(spec), status: KafkaUserStatus::default() }))
    }

    /// Why Kafka does not have the credentials and ACLs of a side's `user` yet, if it does not.
    pub fn user_problem(&self, side: Side, user: Option<&LinkUser>) -> Option<Verdict> {
        let waiting = || Some(self.waiting_for("the workers' credentials and ACLs on the brokers", side));
        let Some(LinkUser { metadata, status, .. }) = user.filter(|user| !user.is_terminating()) else {
            return waiting();
        };

        let is_current = metadata.generation == Some(status.observed_generation);
        let condition = |kind| {
            status.conditions.iter().find(|one| is_current && one.kind == kind && one.status == "True")
        };
        if let Some(stalled) = condition("Stalled") {
            let namespace = metadata.namespace.as_deref().unwrap_or_default();
            let name = metadata.name();
            let message = format!(
                "spec.{side}: the workers' KafkaUser {namespace}/{name} is stalled: {}",
                stalled.message
            );
            return Some(Verdict::stalled(Reason::CredentialsFailed, message));
        }

        if condition("Ready").is_some() { None } else { waiting() }
    }
}
