//! Creates and updates the users of one batch: observe, plan, record the claim, write the Secret, change Kafka.

use std::collections::BTreeMap;
use std::sync::Arc;

use accounts::Catalog;
use api::{KafkaUserStatus, UserAuthenticationType};
use client::ClientError;
use env::Env;
use parking_lot::Mutex;
use plan::Health;
use plan::Reason;
use plan::kinds::users::refused::RefusedList;
use plan::kinds::users::{Account, Facts, ManagedUser, Plan, UserCounts};
use plan::objects::secret::Secret;
use plan::objects::verdict::{ResourceEvent, Verdict};
use plan::rules::recovery::Owning;
use security::claims::Revocation;

use super::departure::{self, Arrival};
use super::seal::Sealer;
use super::{Report, Resource, catalog_failed, kafka_failed, refused, saved, secrets};
use crate::managed::{Batch, Requeue, add_finalizer, concurrently, set_status};
use crate::secret_access::BatchRules;

/// What is read once for a batch.
struct Shared<'a, E: Env> {
    batch: &'a Batch<'a, E>,
    catalog: Catalog,
    refused: RefusedList,
    sealer: Sealer,
    secret_rules: BatchRules,
    user_counts: Mutex<UserCounts>,
    /// Returning users take turns, because each may write the one list of refused certificates.
    arrivals: tokio::sync::Mutex<()>,
}

/// Makes Kafka and the Secrets match the resources.
pub(super) async fn reconcile<E: Env>(
    batch: &Batch<'_, E>,
    mut resources: Vec<Arc<Resource>>,
) -> Vec<Report> {
    if resources.is_empty() {
        return Vec::new();
    }
    let catalog = match read_catalog(batch).await {
        Ok(catalog) => catalog,
        Err(error) => return catalog_failed(resources, &error),
    };
    let mut refused = RefusedList::default();
    let needs_list = |resource: &&Arc<Resource>| {
        resource.object.spec.authentication_type() == Some(UserAuthenticationType::Tls)
    };
    if let Some(resource) = resources.iter().find(needs_list) {
        match refused::read(batch.context, &resource.cluster()).await {
            Ok(list) => refused = list,
            // The next reconciliation can reissue refused certificates, and a revocation checks the tenant's share again.
            Err(error) => {
                tracing::warn!(%resource, %error, "failed to read the refused certificates of a user's cluster; retrying at the next reconciliation")
            }
        }
    }
    let (sealer, mut reports) = Sealer::new(batch.context, &mut resources).await;
    let user_counts = Mutex::new(batch.user_counts.clone());
    let shared = Shared {
        batch,
        user_counts,
        catalog,
        refused,
        sealer,
        secret_rules: BatchRules::default(),
        arrivals: Default::default(),
    };

    resources.sort_by(|one, other| one.object.precedence().cmp(&other.object.precedence()));
    let mut by_principal: BTreeMap<String, Vec<Arc<Resource>>> = BTreeMap::new();
    for resource in resources {
        by_principal.entry(resource.object.principal_name()).or_default().push(resource);
    }

    // New users of a namespace with `maxUsers` take turns, so that the oldest are admitted.
    let (mut limited, others): (Vec<_>, Vec<_>) = by_principal
        .into_values()
        .partition(|rivals| rivals[0].object.needs_admission(&batch.cluster.grants));
    limited.sort_by_key(|rivals| rivals[0].object.created_at);
    for rivals in limited {
        reports.extend(shared.reconcile_rivals(rivals).await);
    }

    let groups = others.into_iter().map(|rivals| shared.reconcile_rivals(rivals));
    reports.extend(concurrently(groups.collect()).await.into_iter().flatten());
    saved::revoke(batch, &mut reports).await;
    shared.sealer.seal_reports(&mut reports);
    reports
}

/// The cluster's credentials and quotas. A hosted service may offer only some of them.
pub(super) async fn read_catalog<E: Env>(batch: &Batch<'_, E>) -> Result<Catalog, ClientError> {
    match batch.cluster.grants.external {
        Some(_) => Ok(Catalog::read_available(batch.client).await),
        None => Catalog::read(batch.client).await,
    }
}

impl<E: Env> Shared<'_, E> {
    /// Resources for one principal are reconciled in turn, and the first that can claims it.
    async fn reconcile_rivals(&self, rivals: Vec<Arc<Resource>>) -> Vec<Report> {
        let mut reports: Vec<Report> = Vec::new();
        for resource in rivals {
            // A write that failed may have made its resource the owner all the same.
            let may_own = |report: &&Report| report.resource.object.is_owner() || report.verdict.is_none();
            let report = match reports.iter().find(may_own) {
                Some(_) => Report::unchanged(resource, Requeue::InProgress),
                None => self.reconcile_one(resource).await.unwrap_or_else(|report| *report),
            };
            reports.push(report);
        }
        reports
    }

    async fn reconcile_one(&self, resource: Arc<Resource>) -> Result<Report, Box<Report>> {
        let Batch { context, client, cluster, .. } = *self.batch;
        let user = &resource.object;

        // The given password could be in a Secret of a cluster that is not known yet.
        if user.spec.password_ref().is_some() && !context.clusters.knows(&user.namespace) {
            let is_unlisted = context.clusters.is_unlisted(&user.namespace);
            let verdict = is_unlisted.then(|| Verdict::unlisted("KafkaCluster", &user.namespace));
            return Ok(Report { verdict, ..Report::unchanged(resource, Requeue::Blocked) });
        }

        let principal = user.principal();
        let account = match self
            .catalog
            .partial_account(client, &principal, &user.required_parts(&cluster.grants))
            .await
        {
            Ok(account) => account,
            Err(error) if user.is_ready() && !error.is_refusal() => {
                return Ok(Report::unchanged(resource, Requeue::Failed));
            }
            Err(error) => return Ok(kafka_failed(self.batch, resource, &error)),
        };
        let read = futures::try_join!(
            secrets::own(context, &resource),
            secrets::password(context, &self.secret_rules, &resource)
        );
        let (live, (secret_rules, password_secret)) = match read {
            Ok(secrets) => secrets,
            Err(error) => {
                let verdict = secrets::failed("read the user's Secrets", &error);
                return Ok(Report::with_verdict(resource, verdict, Requeue::Failed));
            }
        };

        let Arrival { secret: live, refused } = match self.arrive(&resource, live).await {
            Ok(arrival) => arrival,
            Err(error) => {
                let verdict = secrets::failed("take over the Secret that the user has left", &error);
                return Ok(Report::with_verdict(resource, verdict, Requeue::Failed));
            }
        };

        let restored = match saved::restored(self.batch, &resource, live.as_ref()).await {
            Ok(restored) => restored,
            Err(verdict) => return Ok(Report::with_verdict(resource, verdict, Requeue::Failed)),
        };
        let (user, secret) = match &restored {
            Some((user, secret)) => (user, Some(secret)),
            None => (user, live.as_ref()),
        };

        let facts = Facts {
            uid: &resource.uid,
            cluster: &cluster.users,
            grants: &cluster.grants,
            account: &account,
            secret,
            password_secret: password_secret.as_ref(),
            secret_rules: &secret_rules,
            refused: refused.as_ref().unwrap_or(&self.refused),
            now: context.timestamp(),
        };
        let plan = user.plan_with(&facts, self.batch.inheritance);
        match plan.and_then(|plan| self.admit(user, &account).map(|()| plan)) {
            Ok(mut plan) => {
                plan.mark_secret(user, cluster.grants.recovery.is_drill);
                if let Some((_, saved)) = &restored {
                    note_restore(&mut plan, saved);
                }
                if restored.is_some() && live.is_some() {
                    plan.end_drill();
                }
                self.execute(resource, plan, live.as_ref()).await
            }
            Err(verdict) => Ok(report(resource, verdict)),
        }
    }

    /// Settles a Secret that a user has left behind with its cluster. Any other stays as it is.
    async fn arrive(&self, resource: &Resource, live: Option<Secret>) -> kube::Result<Arrival> {
        let has_left = |live: &Secret| live.has_left_with_cluster() && !live.owners.contains(&resource.uid);
        match live {
            Some(left) if has_left(&left) => {
                let _turn = self.arrivals.lock().await;
                departure::arrive(self.batch, resource, left).await
            }
            secret => Ok(Arrival { secret, refused: None }),
        }
    }

    /// Counts a new user towards `maxUsers`. One that a restore has brought back is never refused.
    fn admit(&self, user: &ManagedUser, account: &Account) -> Result<(), Verdict> {
        if user.is_owner() {
            return Ok(());
        }

        let mut counts = self.user_counts.lock();
        if account.is_empty() {
            return counts.admit(user, &self.batch.cluster.grants);
        }
        counts.add(user);
        Ok(())
    }

    async fn execute(
        &self,
        before: Arc<Resource>,
        mut plan: Plan,
        live: Option<&Secret>,
    ) -> Result<Report, Box<Report>> {
        let Batch { context, client, cluster, inheritance, .. } = *self.batch;
        let succession = before.object.succession(inheritance, &plan.claim, context.timestamp());
        if let Some(change) = succession.filter(|_| plan.is_succession)
            && let Err(error) = accounts::record(client, &change).await
        {
            return Ok(kafka_failed(self.batch, before, &error));
        }

        // From before the credentials are saved, so that no deletion misses them.
        let saves = cluster.users.secret_backup.as_ref().is_some_and(|backup| backup.location.is_some());
        plan.claim.saved_in_backup |= saves && before.object.has_generated_credentials();
        self.sealer.seal(&before, &mut plan.claim);
        let resource = add_finalizer(context, Arc::clone(&before)).await?;
        let resource = set_status(context, resource, &plan.claim).await?;

        // A new principal is recorded before it gets any access, so that no recovery point has one without the other.
        let is_new = !before.object.is_owner() && inheritance.owner(&before.object.owner_key()).is_none();
        if is_new && let Err(error) = self.confirm(&resource, &plan.claim, plan.revocation).await {
            return Ok(kafka_failed(self.batch, resource, &error));
        }

        let mut version = None;
        if let Some(desired) = &plan.secret {
            match secrets::write(context, &resource, desired, live).await {
                Ok(written) => version = Some(written),
                Err(error) => {
                    plan.skip_secret(secrets::failed("write the user's Secret", &error));
                    if secrets::is_rejection(&error) {
                        forget_new_certificate(&mut plan.claim, &before.object.status);
                    }
                }
            }
        }

        let principal = resource.object.principal();
        let password = plan.secret.as_ref().and_then(Secret::password);
        let client = &client.on_behalf_of(&resource.attribution());
        if let Err(error) = accounts::apply(client, &principal, &plan.changes, password).await {
            return Ok(Report { observed: Some(plan.claim), ..kafka_failed(self.batch, resource, &error) });
        }
        if plan.event.as_ref().is_some_and(|event| event.reason == Reason::Drift) {
            context.metrics.user_drifted();
        }

        // An earlier claim is confirmed only now, when neither a former password nor a removed ACL is left.
        let record = plan.record(version.as_deref());
        let is_recorded =
            is_new || before.object.is_ready() && plan.claim.managed == before.object.status.managed;
        // Until now, the former password of an existing user could create further tokens.
        let ends_tokens = plan.revocation != Revocation::Nothing && (!is_new || before.object.spec.adopt);
        if (!is_recorded || ends_tokens)
            && let Err(error) = self.confirm(&resource, &record, plan.revocation).await
        {
            return Ok(kafka_failed(self.batch, resource, &error));
        }

        let is_saved = saved::save(self.batch, &resource, plan.secret.as_ref(), &record).await.is_ok();
        let mut report =
            Report { observed: Some(record), event: plan.event, ..report(resource, plan.verdict) };
        if !is_saved {
            report.requeue = Requeue::Failed;
        }
        Ok(report)
    }

    /// Records that the resource owns what `status` lists. That also ends the suspension of its certificates.
    async fn confirm(
        &self,
        resource: &Resource,
        status: &KafkaUserStatus,
        revocation: Revocation,
    ) -> Result<(), ClientError> {
        let Batch { context, client, cluster, .. } = *self.batch;
        let change =
            resource.object.confirmation(&cluster.grants.recovery, status, revocation, context.timestamp());
        let Some(change) = change else { return Ok(()) };
        accounts::record(&client.on_behalf_of(&resource.attribution()), &change).await.map(drop)
    }
}

/// Says so if a plan keeps the password or certificate from the backup.
fn note_restore(plan: &mut Plan, saved: &Secret) {
    let is_kept = |secret: &Secret| saved.data.iter().all(|(key, value)| secret.data.get(key) == Some(value));
    if plan.secret.as_ref().is_some_and(is_kept) {
        let note = format!(
            "the user has its credentials from before the cluster was rebuilt; for new ones, set the annotation {}",
            plan::kinds::users::RENEW_CREDENTIALS
        );
        plan.event = Some(ResourceEvent { is_warning: false, reason: Reason::CredentialsRestored, note });
    }
}

/// A certificate that was never delivered need not be added to the list of refused ones.
fn forget_new_certificate(claim: &mut KafkaUserStatus, before: &KafkaUserStatus) {
    let was_issued = |serial: &str| before.certificates.iter().any(|one| one.serial_number == serial);
    claim.certificates.retain(|certificate| was_issued(&certificate.serial_number));
}

/// No watch reports the changes of Kafka and of Secrets that end a problem, so it is checked again soon.
fn report(resource: Arc<Resource>, verdict: Verdict) -> Report {
    let requeue = match verdict.health {
        Health::Ready | Health::Suspended => Requeue::Settled,
        Health::Reconciling => Requeue::InProgress,
        Health::Stalled => Requeue::Blocked,
    };
    Report::with_verdict(resource, verdict, requeue)
}
