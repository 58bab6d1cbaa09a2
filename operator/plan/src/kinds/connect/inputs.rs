//! What must exist and be allowed before workers are created or changed. Running workers are left alone meanwhile.

use std::collections::BTreeMap;

use super::{ManagedConnect, Settings};
use crate::kinds::users::{ClusterFacts, ManagedUser};
use crate::objects::secret::Secret;
use crate::objects::verdict::{Approach, Verdict};
use crate::rules::grants::Grants;
use crate::rules::managed::ClusterAvailability;
use crate::rules::peers::{Guard, anonymous_listener};
use crate::rules::secret_access::{Reader, template_secrets};
use crate::{Kind, Reason};

/// What the workers get from other objects.
#[derive(Clone, Default)]
pub struct Inputs {
    /// The settings of a client of the cluster.
    pub connection: Settings,
    /// The listed Secrets, by name.
    pub secrets: BTreeMap<String, Secret>,
    /// The user's password, which no message may show.
    pub password: Option<String>,
    /// The number of brokers in the cluster's spec.
    pub broker_count: usize,
    /// The result of [`ManagedConnect::missing_rights`].
    pub missing_rights: Option<Verdict>,
    /// The result of [`ManagedConnect::closed_listener`].
    pub closed_listener: Option<String>,
    /// The result of [`ManagedConnect::binding_for`].
    pub external_cluster: Option<Box<api::ExternalBinding>>,
}

impl ManagedConnect {
    /// Checks the spec, and that no other resource of the cluster has its group or topics.
    ///
    /// # Errors
    /// The first of these problems.
    pub fn check<'a>(&self, others: impl IntoIterator<Item = &'a Self>) -> Result<(), Verdict> {
        let violations: Vec<_> = self
            .spec
            .violations()
            .iter()
            .chain(&self.template_violations())
            .map(ToString::to_string)
            .collect();
        if !violations.is_empty() {
            return Err(Verdict::stalled(Reason::InvalidSpec, violations.join("; ")));
        }
        self.check_storage_topics()?;

        // One without workers in another namespace may never get any, and must not block this one.
        let counts = |other: &&Self| other.status.group_id.is_some() || other.namespace == self.namespace;
        let mut earlier =
            others.into_iter().filter(counts).filter(|other| other.precedence() < self.precedence());
        let Some((shared, other)) = earlier.find_map(|other| Some((self.shared_with(other)?, other))) else {
            return Ok(());
        };
        let message = format!(
            "KafkaConnect '{}' also has {shared}, so their workers would merge: use another spec.groupId and other topics",
            self.name_of(other)
        );
        Err(Verdict::stalled(Reason::GroupTaken, message))
    }

    /// Of several resources with the same group or topic, the smallest gets workers.
    pub(crate) fn precedence(&self) -> (bool, i64, &str, &str) {
        (self.status.group_id.is_none(), self.created_at, &self.namespace, &self.name)
    }

    /// Checks that the workers would not write into the state of the brokers, a schema registry or a link.
    ///
    /// # Errors
    /// They would.
    pub fn check_storage_topics(&self) -> Result<(), Verdict> {
        let fields = ["configStorageTopic", "offsetStorageTopic", "statusStorageTopic"];
        for (field, topic) in fields.into_iter().zip(self.storage_topics()) {
            if let Some(contents) = crate::rules::state_topics::reserved_contents(&topic) {
                let message = format!("spec.{field}: the topic '{topic}' holds {contents}: use another one");
                return Err(Verdict::stalled(Reason::TopicProtected, message));
            }
        }
        Ok(())
    }

    /// Each Secret that the spec names: what it is read for, the field, and its name.
    pub fn named_secrets(&self) -> Vec<(Reader<'_>, &'static str, String)> {
        let user = self.spec.user.as_deref();

        let mut named = Vec::new();
        for name in &self.spec.secrets {
            named.push((Reader::Connectors { user }, "spec.secrets", name.clone()));
        }
        for name in template_secrets(self.spec.template.as_ref()) {
            named.push((Reader::ConnectPod { user }, "spec.template", name));
        }
        named
    }

    /// The name of the workers' listener, if its NetworkPolicy admits only some clients, and the operator does not add them.
    pub fn closed_listener(&self, cluster: &ClusterFacts, grants: &Grants) -> Option<String> {
        if self.spec.user.is_some() || grants.workloads.is_switched_off(Kind::NetworkPolicy) {
            return None;
        }

        let listeners: Vec<_> = cluster.listeners.iter().map(|listener| listener.spec.clone()).collect();
        let listener = anonymous_listener(&listeners)?;
        let admitted =
            Guard::for_connect(listener, &listeners)?.connect_namespaces(self.cluster_namespace(), grants)?;

        let is_limited = if listener.admits_only_granted_namespaces() {
            !grants.named_namespaces().contains(self.namespace.as_str())
        } else {
            listener.network_policy_peers.is_some()
        };
        let is_closed = is_limited && !admitted.contains(&self.namespace);
        is_closed.then(|| listener.name.clone())
    }

    /// The verdict while the cluster is not `Reachable`.
    pub fn without_brokers(&self, cluster: ClusterAvailability) -> Verdict {
        match self.approach_cluster(cluster) {
            Approach::Report(verdict) => verdict,
            _ => {
                let message =
                    format!("waiting for the brokers of KafkaCluster '{}' to respond", self.spec.cluster);
                Verdict::reconciling(Reason::ClusterNotReady, message)
            }
        }
    }

    /// Checks that the cluster accepts resources of this namespace.
    ///
    /// # Errors
    /// It does not.
    pub fn check_grant(&self, grants: &Grants) -> Result<(), Verdict> {
        let has_topics = grants.topic_namespaces.iter().any(|it| it == "*" || *it == self.namespace);
        if !self.is_foreign() || has_topics || grants.prefixes(&self.namespace).is_some() {
            return Ok(());
        }
        let message = format!(
            "{} '{}' in {} accepts no resources from this namespace: add it to the cluster's spec.userNamespaces",
            grants.kind(),
            self.spec.cluster,
            self.cluster_location()
        );
        Err(Verdict::stalled(Reason::NotGranted, message))
    }

    /// Checks that workers can log in as `user`.
    ///
    /// # Errors
    /// They would need the token of a ServiceAccount.
    pub fn check_login(user: &ManagedUser) -> Result<(), Verdict> {
        if user.spec.service_account_name().is_none() {
            return Ok(());
        }

        let message = format!(
            "spec.user: KafkaUser '{}' logs in with a ServiceAccount, whose token the workers do not mount: name a user \
             whose authentication.type is scram-sha-512, scram-sha-256 or tls",
            user.name
        );
        Err(Verdict::stalled(Reason::InvalidSpec, message))
    }

    /// The principal's name, without `User:`, of the resource that `spec.user` names.
    ///
    /// # Errors
    /// It does not exist, is of another cluster, or is not ready.
    pub fn principal(&self, user: Option<&ManagedUser>) -> Result<String, Verdict> {
        let name = self.spec.user.as_deref().unwrap_or_default();
        let waiting = |message| Verdict::reconciling(Reason::UserNotReady, message);
        let user = (user.filter(|user| !user.is_deleting)).ok_or_else(|| {
            waiting(format!("spec.user: there is no KafkaUser '{name}' in this namespace: create it"))
        })?;

        if (user.cluster_namespace(), &user.spec.cluster) != (self.cluster_namespace(), &self.spec.cluster) {
            let message = format!(
                "spec.user: KafkaUser '{name}' belongs to another cluster: name a user of '{}'",
                self.spec.cluster
            );
            return Err(Verdict::stalled(Reason::InvalidSpec, message));
        }

        Self::check_login(user)?;
        user.status.username.clone().filter(|_| user.is_ready()).ok_or_else(|| {
            let ready = user.status.conditions.iter().find(|it| it.kind == "Ready" && it.status != "True");
            let cause = ready.map(|it| format!(": {}", it.message)).unwrap_or_default();
            waiting(format!("waiting for KafkaUser '{name}' to become ready{cause}"))
        })
    }
}

/// A Secret of `spec.secrets`.
///
/// # Errors
/// It does not exist.
pub fn listed_secret(name: &str, secret: Option<Secret>) -> Result<Secret, Verdict> {
    secret.ok_or_else(|| {
        Verdict::reconciling(
            Reason::SecretNotFound,
            format!("spec.secrets: there is no Secret '{name}' in this namespace: create it"),
        )
    })
}
