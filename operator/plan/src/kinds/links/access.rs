//! How a link may use a `KafkaCluster`: the namespace's grant, the listener, and the user.

use api::kafka_mirror_link::{OffsetSyncs, Side};
use api::{
    KafkaUserSpec, ListenerAuthenticationType, MirrorAccess, MirrorNamespace, UserAuthentication,
    UserAuthenticationType, UserAuthorization, UserAuthorizationType,
};

use super::{ManagedLink, Stored};
use crate::Reason;
use crate::kinds::users::{ClusterFacts, UserListener};
use crate::objects::verdict::Verdict;
use crate::rules::grants::{Grants, has_prefix, quoted};

/// How the workers use the `KafkaCluster` of one side.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Access {
    /// The side.
    pub side: Side,
    /// The listener that they connect to.
    pub listener: UserListener,
    /// The grant that limits them; `None` in the cluster's own namespace.
    pub grant: Option<MirrorNamespace>,
    /// Their user, without a `userName`; `None` if the listener has no authentication.
    pub user: Option<KafkaUserSpec>,
}

impl ManagedLink {
    /// The entry of a side's cluster that allows this link; `None` if the link needs none.
    ///
    /// # Errors
    /// The cluster does not allow this namespace to use it as that side.
    pub fn grant<'a>(&self, side: Side, grants: &'a Grants) -> Result<Option<&'a MirrorNamespace>, Verdict> {
        let grant = self.namespace_grant(side, grants)?;
        if let Some(cluster) = &grants.external {
            self.check_external(side, cluster)?;
        }
        Ok(grant)
    }

    fn namespace_grant<'a>(
        &self,
        side: Side,
        grants: &'a Grants,
    ) -> Result<Option<&'a MirrorNamespace>, Verdict> {
        if self.cluster_of(side).is_none_or(|(namespace, _)| namespace == self.namespace) {
            return Ok(None);
        }

        let needed = if side == Side::Source { MirrorAccess::Read } else { MirrorAccess::Write };
        let grant = grants.mirror_grant(&self.namespace).filter(|grant| grant.access.contains(&needed));
        grant.map(Some).ok_or_else(|| {
            let message = format!(
                "spec.{side}: {} does not grant {needed:?} to the links of namespace '{}': add that to \
                 spec.mirrorNamespaces there",
                self.cluster_name_as(grants.kind(), side),
                self.namespace
            );
            Verdict::stalled(Reason::NotGranted, message)
        })
    }

    /// How the workers use a side's cluster. `stored` are the link's topics on the target, if they are known.
    ///
    /// # Errors
    /// The cluster does not allow what the spec needs, or has no listener for the workers.
    pub fn access(
        &self,
        side: Side,
        cluster: &ClusterFacts,
        grants: &Grants,
        stored: Option<&Stored>,
    ) -> Result<Access, Verdict> {
        let mut grant = self.grant(side, grants)?.cloned();
        if let Some(grant) = &mut grant
            && grants.external.is_some()
        {
            grant.access.retain(|access| *access != MirrorAccess::Fence);
        }
        let grant = grant.as_ref();

        let (namespace, name) = self.cluster_of(side).unwrap_or_default();
        grants.recovery.check_workers(namespace, name)?;

        // A link that has topics keeps running, and can always fail over.
        let is_new = self.status.topics_by_state.is_empty()
            && self.spec.settings.state == api::kafka_mirror_link::LinkState::Mirroring;
        if side == Side::Target && is_new && grants.policies.is_pending {
            return Err(crate::rules::policies::pending(name));
        }

        if let Some(grant) = grant {
            self.check_extras(side, grant, &self.cluster_name_as(grants.kind(), side))?;
        }

        let listener = self.listener(side, cluster)?;
        let kind = listener.spec.authentication_type().map(|kind| match kind {
            ListenerAuthenticationType::Tls => UserAuthenticationType::Tls,
            ListenerAuthenticationType::ScramSha256 => UserAuthenticationType::ScramSha256,
            _ => UserAuthenticationType::ScramSha512,
        });

        // If an external cluster has no authorizer to enforce the grant, the user stalls.
        let has_acls = cluster.has_authorization || grants.external.is_some();
        let user = kind.map(|kind| KafkaUserSpec {
            cluster: self.spec.side(side).cluster.clone().unwrap_or_default(),
            cluster_namespace: None,
            user_name: None,
            principal_type: None,
            authentication: Some(UserAuthentication {
                kind,
                password: None,
                validity_days: None,
                renewal_days: None,
                service_account_name: None,
            }),
            expects_password: None,
            deletion_policy: None,
            authorization: has_acls.then(|| UserAuthorization {
                kind: UserAuthorizationType::Simple,
                acls: self.rights(side, grant, stored),
            }),
            quotas: None,
            listener: Some(listener.spec.name.clone()),
            template: None,
            // The volumes of a cluster that is created again still have this link's earlier user.
            adopt: true,
        });
        Ok(Access { side, listener: listener.clone(), grant: grant.cloned(), user })
    }

    /// Refuses the settings that reach beyond the copied topics and groups, unless the grant covers them.
    fn check_extras(&self, side: Side, grant: &MirrorNamespace, cluster: &str) -> Result<(), Verdict> {
        let refuse = |message: String| Err(Verdict::stalled(Reason::NotGranted, message));
        if self.spec.settings.acls.sync {
            return refuse(format!(
                "spec.acls.sync: it needs rights on the whole of {cluster}, which only a link in that namespace gets: \
                 remove the field, and declare the same KafkaUsers for both clusters"
            ));
        }

        let topics = self.mirror_maker2_topics(side);
        if side == Side::Source && !topics.is_empty() && !grant.access.contains(&MirrorAccess::Write) {
            return refuse(format!(
                "spec.mirrorMaker2.offsetSyncs: {cluster} does not grant Write to this namespace: use Target, or add \
                 Write in spec.mirrorNamespaces there"
            ));
        }

        let outside: Vec<String> =
            topics.into_iter().filter(|topic| !has_prefix(topic, &grant.prefixes)).collect();
        if !outside.is_empty() {
            return refuse(format!(
                "spec.{side}: mode MirrorMaker2 writes to the topics {}, but {cluster} grants only names that start \
                 with {}: add these topics to the prefixes in spec.mirrorNamespaces there",
                outside.join(", "),
                quoted(&grant.prefixes)
            ));
        }
        Ok(())
    }

    /// The topics of MirrorMaker 2 that the link writes to on one side.
    pub(crate) fn mirror_maker2_topics(&self, side: Side) -> Vec<String> {
        let Some(names) = self.mirror_maker2_names() else { return Vec::new() };
        match (side, names.settings.offset_syncs) {
            (Side::Target, _) => names.target_topics(),
            (Side::Source, OffsetSyncs::Source) => vec![names.offset_syncs_topic(OffsetSyncs::Source)],
            (Side::Source, OffsetSyncs::Target) => Vec::new(),
        }
    }

    fn listener<'a>(&self, side: Side, cluster: &'a ClusterFacts) -> Result<&'a UserListener, Verdict> {
        let ranked = cluster
            .listeners
            .iter()
            .filter_map(|it| Some((link_preference(&it.spec, cluster.enforces_acls)?, it)));
        let best =
            ranked.min_by_key(|(rank, listener)| (listener.is_pending, *rank)).map(|(_, listener)| listener);
        match best {
            Some(listener) if listener.bootstrap.is_none() => {
                Err(self.waiting_for(&listener.awaited(), side))
            }
            Some(listener) => Ok(listener),
            None => {
                let message = format!(
                    "spec.{side}: {} has no listener for which the operator can issue credentials: add one whose \
                     authentication.type is scram-sha-512, scram-sha-256, plain or tls",
                    self.cluster_name(side)
                );
                Err(Verdict::stalled(Reason::NoListener, message))
            }
        }
    }
}

/// The rank of a listener for links, lowest first; `None` if they cannot use it. Listeners inside the Kubernetes cluster come
/// first, then those whose credentials can be revoked, then TLS.
pub(crate) fn link_preference(
    listener: &api::Listener,
    enforces_acls: bool,
) -> Option<(u8, bool, bool, bool)> {
    let kind = listener.authentication_type();
    let is_usable = kind.map_or(!enforces_acls, |kind| {
        !matches!(
            kind,
            ListenerAuthenticationType::OAuth
                | ListenerAuthenticationType::Kerberos
                | ListenerAuthenticationType::ServiceAccount
        )
    });
    is_usable.then_some((
        listener.distance(),
        kind.is_none(),
        !listener.tls,
        kind == Some(ListenerAuthenticationType::Plain),
    ))
}
