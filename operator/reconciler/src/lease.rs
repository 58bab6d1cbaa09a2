//! Leader election among operator replicas, with a Kubernetes Lease.
//!
//! The leader renews the Lease. A standby acquires it once it has been released, or has not been renewed for its whole
//! duration by the standby's own clock, so clocks need not agree. A leader that cannot renew exits well before a standby
//! may take over, so two replicas never write at once.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use k8s_openapi::api::coordination::v1 as coordination;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{MicroTime, ObjectMeta, OwnerReference};
use kube::Api;
use kube::api::{DeleteParams, PostParams, Preconditions};
use model::Instant;
use parking_lot::Mutex;

use crate::apply::FIELD_MANAGER;
use crate::context::Context;

/// The lease's name.
const NAME: &str = "ottla-operator";
/// How long the lease stays valid without a renewal.
const DURATION: Duration = Duration::from_secs(15);
/// How often a leader renews.
const RENEW_INTERVAL: Duration = Duration::from_secs(5);
/// How long a leader may fail to renew before it exits. The rest of [`DURATION`] lets its in-flight requests finish.
const RENEW_LIMIT: Duration = Duration::from_secs(10);
/// How often a standby polls the lease, and a leader retries a failed renewal.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// How long one request may take.
const REQUEST_LIMIT: Duration = Duration::from_secs(3);
/// The timeout for releasing the lease. A shutdown must not wait long for an unavailable API server.
const RELEASE_LIMIT: Duration = Duration::from_secs(1);

/// This replica's handle on the lease.
pub(crate) struct Lease<E: Env> {
    context: Arc<Context<E>>,
    api: Api<coordination::Lease>,
    holder: String,
    /// The lease as this replica last wrote it; `None` unless it is the leader.
    held: Mutex<Option<coordination::Lease>>,
}

/// The version of a lease that another replica holds, and when that version was first seen.
struct ObservedLease {
    version: Option<String>,
    since: Instant,
}

impl<E: Env> Lease<E> {
    /// A lease that is not held yet.
    pub(crate) fn new(context: &Arc<Context<E>>) -> Self {
        let api = Api::namespaced(context.kube.clone(), &context.options.lease_namespace);
        let random_name = || format!("{NAME}-{:016x}", context.env.random_u64());
        let holder = context.options.name.clone().unwrap_or_else(random_name);
        Self { context: Arc::clone(context), api, holder, held: Mutex::default() }
    }

    /// This replica's holder identity.
    pub(crate) fn holder(&self) -> &str {
        &self.holder
    }

    /// Waits until this replica is the leader.
    pub(crate) async fn acquire(&self) {
        let mut seen = None;
        let mut logged_leader = None;
        loop {
            match self.with_timeout(REQUEST_LIMIT, self.try_acquire(&mut seen)).await {
                Ok(None) => return,
                Ok(Some(other)) => {
                    self.context.metrics.set_started();
                    if logged_leader.as_ref() != Some(&other) {
                        tracing::info!(
                            leader = other,
                            "another replica holds the leader election lease; standing by"
                        );
                        logged_leader = Some(other);
                    }
                }
                Err(error) => tracing::warn!(%error, "failed to acquire the leader election lease; retrying"),
            }
            self.context.env.sleep(RETRY_INTERVAL).await;
        }
    }

    /// Acquires the lease if it is free; otherwise returns its holder.
    async fn try_acquire(&self, seen: &mut Option<ObservedLease>) -> kube::Result<Option<String>> {
        let Some(found) = self.api.get_opt(NAME).await? else {
            let new = coordination::Lease {
                metadata: ObjectMeta { name: Some(NAME.to_owned()), ..ObjectMeta::default() },
                spec: None,
            };
            return self.take(self.api.create(&params(), &self.claimed(new)).await);
        };
        let spec = found.spec.clone().unwrap_or_default();
        let other = spec.holder_identity.filter(|holder| !holder.is_empty() && *holder != self.holder);
        if let Some(other) = other {
            let now = self.context.env.now();
            let version = found.metadata.resource_version.clone();
            let since = match seen {
                Some(seen) if seen.version == version => seen.since,
                _ => seen.insert(ObservedLease { version, since: now }).since,
            };
            let duration =
                Duration::from_secs(spec.lease_duration_seconds.unwrap_or(0).max(0).unsigned_abs().into());
            if now.saturating_since(since) < duration {
                return Ok(Some(other));
            }
            tracing::info!(former = other, "the leader election lease has expired; trying to acquire it");
        }
        self.take(self.api.replace(NAME, &params(), &self.claimed(found)).await)
    }

    fn take(&self, written: kube::Result<coordination::Lease>) -> kube::Result<Option<String>> {
        match written {
            Ok(lease) => {
                *self.held.lock() = Some(lease);
                Ok(None)
            }
            Err(error) if is_conflict(&error) => Ok(Some("unknown".to_owned())),
            Err(error) => Err(error),
        }
    }

    /// Renews the lease until that fails, and returns the reason.
    pub(crate) async fn renew_until_lost(&self) -> anyhow::Error {
        let env = &self.context.env;
        let mut renewed = env.now();
        loop {
            env.sleep(RENEW_INTERVAL).await;
            loop {
                let tried = env.now();
                let held = self.held.lock().clone().unwrap_or_default();
                let limit = RENEW_LIMIT.saturating_sub(tried.saturating_since(renewed));
                let renewal = async {
                    self.with_timeout(REQUEST_LIMIT, async {
                        self.api.replace(NAME, &params(), &self.claimed(held)).await
                    })
                    .await
                };
                let outcome = tokio::select! {
                    biased;
                    outcome = renewal => outcome,
                    () = env.sleep(limit) => return anyhow::anyhow!("failed to renew the leader election lease within {RENEW_LIMIT:?}"),
                };
                match outcome {
                    Ok(lease) => {
                        *self.held.lock() = Some(lease);
                        renewed = tried;
                        break;
                    }
                    Err(error) if is_conflict(&error) => {
                        // Our own write may have succeeded although its response was lost.
                        match self.with_timeout(REQUEST_LIMIT, self.api.get_opt(NAME)).await {
                            Ok(Some(found)) if holder(&found) == Some(&self.holder) => {
                                *self.held.lock() = Some(found);
                            }
                            Ok(found) => {
                                *self.held.lock() = None;
                                let holder = found.as_ref().and_then(holder).map_or("none", String::as_str);
                                return anyhow::anyhow!(
                                    "lost the leader election lease (current holder: {holder})"
                                );
                            }
                            Err(error) => {
                                tracing::warn!(%error, "failed to read the leader election lease; retrying");
                                env.sleep(RETRY_INTERVAL).await;
                            }
                        }
                    }
                    Err(error) => {
                        tracing::warn!(%error, "failed to renew the leader election lease; retrying");
                        env.sleep(RETRY_INTERVAL).await;
                    }
                }
            }
        }
    }

    /// Deletes the lease, so that a successor need not wait and nothing is left behind without one.
    pub(crate) async fn release(&self) {
        let Some(lease) = self.held.lock().take() else { return };
        // Only if this replica still holds it.
        let preconditions =
            Preconditions { uid: lease.metadata.uid, resource_version: lease.metadata.resource_version };
        let params = DeleteParams { preconditions: Some(preconditions), ..DeleteParams::default() };
        if let Err(error) = self.with_timeout(RELEASE_LIMIT, self.api.delete(NAME, &params)).await {
            tracing::warn!(%error, "failed to release the leader election lease; a successor may have to wait until it expires");
        }
    }

    async fn with_timeout<T>(
        &self,
        limit: Duration,
        request: impl Future<Output = kube::Result<T>>,
    ) -> kube::Result<T> {
        let outcome = env::timeout(&self.context.env, limit, request).await;
        outcome.unwrap_or_else(|| Err(kube::Error::Service(format!("no response within {limit:?}").into())))
    }

    fn claimed(&self, mut lease: coordination::Lease) -> coordination::Lease {
        let micros = self.context.env.wall_clock().0.saturating_mul(1000);
        let now = MicroTime(jiff::Timestamp::from_microsecond(micros).unwrap_or_default());
        let spec = lease.spec.get_or_insert_default();
        if spec.holder_identity.as_ref() != Some(&self.holder) {
            spec.holder_identity = Some(self.holder.clone());
            spec.acquire_time = Some(now.clone());
            spec.lease_transitions = Some(spec.lease_transitions.unwrap_or(0).saturating_add(1));
        }
        spec.lease_duration_seconds = i32::try_from(DURATION.as_secs()).ok();
        spec.renew_time = Some(now);
        lease.metadata.owner_references = self.pod().map(|pod| vec![pod]);
        lease
    }

    /// The pod as the lease's owner. Kubernetes then deletes the lease with the pod, even if the operator could not
    /// because it was killed or `helm uninstall` had removed its permissions first.
    fn pod(&self) -> Option<OwnerReference> {
        Some(OwnerReference {
            api_version: "v1".to_owned(),
            kind: "Pod".to_owned(),
            name: self.holder.clone(),
            uid: self.context.options.pod_uid.clone()?,
            ..OwnerReference::default()
        })
    }
}

fn holder(lease: &coordination::Lease) -> Option<&String> {
    lease.spec.as_ref()?.holder_identity.as_ref()
}

fn params() -> PostParams {
    PostParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PostParams::default() }
}

/// Whether a write failed because another replica has changed or deleted the lease.
fn is_conflict(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if [404, 409].contains(&status.code))
}
