//! A link whose source is a `KafkaExternalCluster`.
//!
//! - The cluster's login goes only to workers in its own namespace. Others get a user of their own, or are refused.
//! - Its topics are never fenced, so a promotion needs `writersStopped`.
//! - It is never a target, because workers change and delete topics and groups that no resource has adopted.

use std::collections::BTreeMap;

use api::Deletable;
use api::kafka_mirror_link::LinkAuthenticationType::{ScramSha256, ScramSha512};
use api::kafka_mirror_link::{LinkSide, MirrorMode, Side};

use super::{Connection, ManagedLink};
use crate::Reason;
use crate::objects::secret::Secret;
use crate::objects::verdict::Verdict;
use crate::rules::external::{self, External, KIND};
use crate::rules::grants::Grants;
use crate::rules::secret_access::SecretRules;

impl ManagedLink {
    /// The address and login of a side's external cluster, if the workers use those instead of an [`Access`](super::Access).
    ///
    /// # Errors
    /// The cluster does not allow this link.
    pub fn shared_login(&self, side: Side, grants: &Grants) -> Result<Option<LinkSide>, Verdict> {
        let Some(cluster) = &grants.external else { return Ok(None) };
        self.grant(side, grants)?;
        Ok(self.is_beside_cluster(side).then(|| cluster.spec.connection()))
    }

    /// The connection with the result of [`Self::shared_login`].
    ///
    /// # Errors
    /// One of its Secrets is missing, or may not be used.
    pub fn shared_connection(
        &self,
        side: Side,
        login: &LinkSide,
        secrets: &BTreeMap<String, Secret>,
        rules: &SecretRules,
    ) -> Result<Connection, Verdict> {
        let path = format!("spec.{side}: {}: spec", self.cluster_name_as(KIND, side));
        let mut connection = Connection::to_servers(login, &path, &side.to_string(), secrets, rules)?;
        connection.endpoint.fence = Some(false);
        Ok(connection)
    }

    /// Refuses what the workers, or the operator for them, may not do in an external cluster.
    pub(super) fn check_external(&self, side: Side, cluster: &External) -> Result<(), Verdict> {
        if side == Side::Target {
            return Err(self.external_target());
        }

        let name = self.cluster_name_as(KIND, side);
        if cluster.is_observed() && !self.mirror_maker2_topics(side).is_empty() {
            let message = format!(
                "spec.mirrorMaker2.offsetSyncs: Source writes a topic to {name}, which is only observed: use Target"
            );
            return Err(Verdict::stalled(Reason::ObserveOnly, message));
        }

        let Some(login) = &cluster.spec.authentication else { return Ok(()) };
        if self.is_beside_cluster(side) {
            return Ok(());
        }

        let (reason, needed) = if !matches!(login.kind, ScramSha256 | ScramSha512) {
            (Reason::NoListener, "a login with SCRAM")
        } else if cluster.is_observed() {
            (Reason::ObserveOnly, "spec.mode Manage")
        } else if !cluster.spec.allows_deletion(Deletable::Users) {
            (Reason::DeletionNotAllowed, "Users in spec.allowDeletion")
        } else {
            return Ok(());
        };
        let message = format!(
            "spec.{side}: the login of {name} stays in that namespace, and creating and revoking a user for this link \
             needs {needed} there: change that, move the link there, or give it bootstrapServers and its own login"
        );
        Err(Verdict::stalled(reason, message))
    }

    fn external_target(&self) -> Verdict {
        if self.spec.settings.mode == MirrorMode::OffsetPreserving {
            let (_, name) = self.cluster_of(Side::Target).unwrap_or_default();
            let instead = "create a link with mode MirrorMaker2 and target.bootstrapServers instead";
            return external::needs_ottla("spec.target: mode OffsetPreserving", name, instead);
        }

        let message = format!(
            "spec.target: a link changes the topics and groups of its target without adopting them, so {} can only be \
             a source: create a link with target.bootstrapServers instead",
            self.cluster_name_as(KIND, Side::Target)
        );
        Verdict::stalled(Reason::TargetUnsupported, message)
    }

    fn is_beside_cluster(&self, side: Side) -> bool {
        self.cluster_of(side).is_some_and(|(namespace, _)| namespace == self.namespace)
    }
}
