//! What the operator's plan makes of a `KafkaUser` whose principal does not exist yet.

use std::collections::BTreeSet;

use plan::Reason;
use plan::kinds::users::{Account, ClusterFacts, Facts, ManagedUser, Plan};
use plan::objects::verdict::Verdict;
use plan::rules::grants::Grants;
use plan::rules::secret_access::SecretRules;
use security::acl::Acl;

use super::Findings;
use crate::fleet::{Cluster, Fleet};

pub(super) fn check(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    let Some(user) = findings.entry.user() else { return };
    if let Some(source) = user.spec.password_ref() {
        findings.check_secret_key(fleet, "spec.authentication.password.valueFrom.secretKeyRef", source);
    }

    let Some(cluster) = fleet.cluster_for(findings.entry) else { return };

    let mut verdicts = user_stalls(&user, &cluster.grants, &cluster.for_users);
    if cluster.is_external() {
        // Whether the user differs from Kafka is not known, and neither are the cluster's other listeners.
        verdicts.retain(|verdict| verdict.reason != Reason::ObserveOnly);
        return findings.stalls(user.needs_ottla().map_or(verdicts, |refusal| vec![refusal]));
    }
    findings.stalls(verdicts);

    let is_reported = findings.list.iter().any(|finding| finding.reason == Reason::NoListener.as_str());
    if user.spec.authentication.is_some() && cluster.listeners_for(&user).is_empty() && !is_reported {
        let message = format!(
            "no listener of KafkaCluster '{}' accepts this type of authentication: use that of a listener, or add one",
            user.spec.cluster
        );

        // Such a user gets no credentials. It only keeps what Kafka has already, as the output of `ottla export` does.
        let has_own_certificate =
            user.spec.authentication_type() == Some(api::UserAuthenticationType::TlsExternal);
        if has_own_certificate && user.spec.adopt {
            findings.warning(Reason::NoListener, "spec.authentication.type", message);
        } else {
            findings.error(Reason::NoListener, "spec.authentication.type", message);
        }
    }
}

/// The operator's verdicts on a new user. Those that are stalled are mistakes.
pub fn user_stalls(user: &ManagedUser, grants: &Grants, cluster: &ClusterFacts) -> Vec<Verdict> {
    if let Some(denial) = user.denial(grants) {
        return vec![denial];
    }

    // The user is planned a second time without credentials, because a plan that waits for a
    // password or a CA does not reach the ACLs.
    let mut without_credentials = user.clone();
    without_credentials.spec.authentication = None;

    let verdict = |user: &ManagedUser| {
        first_plan(user, grants, cluster).map_or_else(|verdict| verdict, |plan| plan.verdict)
    };
    let mut verdicts = Vec::from([user, &without_credentials].map(verdict));
    verdicts.extend(user.quota_refusal(grants));
    verdicts.dedup();
    verdicts
}

/// The ACLs that the operator keeps for an existing user. Without its cluster, all rules count as granted.
pub(crate) fn granted_acls(user: &ManagedUser, cluster: Option<&Cluster<'_>>) -> BTreeSet<Acl> {
    let mut owner = user.clone();
    owner.spec.user_name = Some(user.principal().name().to_owned());
    owner.status = user.claim();
    owner.spec.authentication = None;

    let no_grants = Grants::default();
    let grants = match cluster {
        Some(cluster) if user.denial(&cluster.grants).is_some() => return BTreeSet::new(),
        Some(cluster) => &cluster.grants,
        None => {
            owner.spec.cluster_namespace = None;
            &no_grants
        }
    };

    // The ACLs count even while the cluster is only observed.
    let managed = grants.external.is_some().then(|| Grants { external: None, ..grants.clone() });
    let grants = managed.as_ref().unwrap_or(grants);

    let with_authorizer = ClusterFacts { has_authorization: true, ..ClusterFacts::default() };
    let plan =
        first_plan(&owner, grants, &with_authorizer).expect("the owner of a principal always gets a plan");
    plan.changes.create_acls.into_iter().collect()
}

fn first_plan(user: &ManagedUser, grants: &Grants, cluster: &ClusterFacts) -> Result<Plan, Verdict> {
    let own_secrets = if user.is_foreign() { Vec::new() } else { cluster.secret_names.clone() };
    let stores_acls = cluster.has_authorization || grants.external.is_some();
    user.plan(&Facts {
        uid: "",
        cluster,
        grants,
        account: &Account { acls: stores_acls.then(Default::default), ..Account::default() },
        secret: None,
        password_secret: None,
        secret_rules: &SecretRules::new(own_secrets),
        refused: &Default::default(),
        now: jiff::Timestamp::UNIX_EPOCH,
    })
}

impl Cluster<'_> {
    /// The names of the listeners at which a user can log in with the credentials of its spec.
    pub(crate) fn listeners_for(&self, user: &ManagedUser) -> Vec<&str> {
        let has_own_certificate =
            user.spec.authentication_type() == Some(api::UserAuthenticationType::TlsExternal);
        let accepting = self.for_users.listeners.iter().filter(|listener| {
            let takes_certificates =
                listener.spec.authentication_type() == Some(api::ListenerAuthenticationType::Tls);
            listener.accepts(user) || (has_own_certificate && takes_certificates)
        });
        accepting.map(|listener| listener.spec.name.as_str()).collect()
    }
}
