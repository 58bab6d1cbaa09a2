//! The lease by which one of several operators leads.
//!
//! Whoever leads renews it; whoever waits takes it once its holder has gone or has not renewed it for its whole
//! duration, by the clock of the one who waits: clocks need not agree. A leader that cannot renew ends well before
//! anybody may take over, and its process with it, so there are never two that write.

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
/// How long a leader that says nothing is believed to live.
const DURATION: Duration = Duration::from_secs(15);
/// How often a leader renews.
const RENEW_INTERVAL: Duration = Duration::from_secs(5);
/// How long a leader may fail to renew before it ends; leaves time for what it has sent already.
const RENEW_LIMIT: Duration = Duration::from_secs(10);
/// How often whoever waits looks, and a leader tries again.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// How long one request may take.
const REQUEST_LIMIT: Duration = Duration::from_secs(3);
/// The same for the last one: whoever is told to stop does not wait for an API server that is away.
const RELEASE_LIMIT: Duration = Duration::from_secs(1);

/// This process' part in the lease.
pub(crate) struct Lease<E: Env> {
    context: Arc<Context<E>>,
    api: Api<coordination::Lease>,
    holder: String,
    /// The lease as written last; none while others hold it.
    held: Mutex<Option<coordination::Lease>>,
}

/// A lease of somebody else.
struct Seen {
    version: Option<String>,
    since: Instant,
}

impl<E: Env> Lease<E> {
    /// A lease that is not held yet.
    pub(crate) fn new(context: &Arc<Context<E>>) -> Self {
        let api = Api::namespaced(context.kube.clone(), &context.options.lease_namespace);
        let drawn = || format!("{NAME}-{:016x}", context.env.random_u64());
        let holder = context.options.name.clone().unwrap_or_else(drawn);
        Self { context: Arc::clone(context), api, holder, held: Mutex::default() }
    }

    /// This process' name.
    pub(crate) fn holder(&self) -> &str {
        &self.holder
    }

    /// Waits until this process leads.
    pub(crate) async fn acquire(&self) {
        let mut seen = None;
        let mut told = None;
        loop {
            match self.within(REQUEST_LIMIT, self.try_acquire(&mut seen)).await {
                Ok(None) => return,
                Ok(Some(other)) => {
                    self.context.metrics.has_started();
                    if told.as_ref() != Some(&other) {
                        tracing::info!(leader = other, "waits: another operator leads");
                        told = Some(other);
                    }
                }
                Err(error) => tracing::warn!(%error, "ask for the lease"),
            }
            self.context.env.sleep(LOOK_INTERVAL).await;
        }
    }

    /// Takes the lease when it is free; else says who has it.
    async fn try_acquire(&self, seen: &mut Option<Seen>) -> kube::Result<Option<String>> {
        let Some(found) = self.api.get_opt(NAME).await? else {
            let new = coordination::Lease {
                metadata: ObjectMeta { name: Some(NAME.to_owned()), ..ObjectMeta::default() },
                spec: None,
            };
            return self.take(self.api.create(&params(), &self.signed(new)).await);
        };
        let spec = found.spec.clone().unwrap_or_default();
        let other = spec.holder_identity.filter(|holder| !holder.is_empty() && *holder != self.holder);
        if let Some(other) = other {
            let now = self.context.env.now();
            let version = found.metadata.resource_version.clone();
            let since = match seen {
                Some(seen) if seen.version == version => seen.since,
                _ => seen.insert(Seen { version, since: now }).since,
            };
            let duration =
                Duration::from_secs(spec.lease_duration_seconds.unwrap_or(0).max(0).unsigned_abs().into());
            if now.saturating_since(since) < duration {
                return Ok(Some(other));
            }
            tracing::info!(former = other, "the leader has not renewed its lease");
        }
        self.take(self.api.replace(NAME, &params(), &self.signed(found)).await)
    }

    fn take(&self, written: kube::Result<coordination::Lease>) -> kube::Result<Option<String>> {
        match written {
            Ok(lease) => {
                *self.held.lock() = Some(lease);
                Ok(None)
            }
            Err(error) if is_other(&error) => Ok(Some("somebody faster".to_owned())),
            Err(error) => Err(error),
        }
    }

    /// Renews the lease for as long as that works; returns why it does not any more.
    pub(crate) async fn keep(&self) -> anyhow::Error {
        let env = &self.context.env;
        let mut renewed = env.now();
        loop {
            env.sleep(RENEW_INTERVAL).await;
            loop {
                let tried = env.now();
                let held = self.held.lock().clone().unwrap_or_default();
                let limit = RENEW_LIMIT.saturating_sub(tried.saturating_since(renewed));
                let renewal = async {
                    self.within(REQUEST_LIMIT, async {
                        self.api.replace(NAME, &params(), &self.signed(held)).await
                    })
                    .await
                };
                let outcome = tokio::select! {
                    biased;
                    outcome = renewal => outcome,
                    () = env.sleep(limit) => return anyhow::anyhow!("cannot renew the lease in time"),
                };
                match outcome {
                    Ok(lease) => {
                        *self.held.lock() = Some(lease);
                        renewed = tried;
                        break;
                    }
                    Err(error) if is_other(&error) => {
                        // Our own write may have come through although its answer did not.
                        match self.within(REQUEST_LIMIT, self.api.get_opt(NAME)).await {
                            Ok(Some(found)) if holder(&found) == Some(&self.holder) => {
                                *self.held.lock() = Some(found);
                            }
                            Ok(found) => {
                                *self.held.lock() = None;
                                let holder = found.as_ref().and_then(holder).map_or("nobody", String::as_str);
                                return anyhow::anyhow!("the lease is {holder}'s now");
                            }
                            Err(error) => {
                                tracing::warn!(%error, "look at the lease");
                                env.sleep(LOOK_INTERVAL).await;
                            }
                        }
                    }
                    Err(error) => {
                        tracing::warn!(%error, "renew the lease");
                        env.sleep(LOOK_INTERVAL).await;
                    }
                }
            }
        }
    }

    /// Gives the lease up, so that a successor need not wait, and leaves nothing when there is none.
    pub(crate) async fn release(&self) {
        let Some(lease) = self.held.lock().take() else { return };
        // Only as long as it is ours.
        let preconditions =
            Preconditions { uid: lease.metadata.uid, resource_version: lease.metadata.resource_version };
        let params = DeleteParams { preconditions: Some(preconditions), ..DeleteParams::default() };
        if let Err(error) = self.within(RELEASE_LIMIT, self.api.delete(NAME, &params)).await {
            tracing::warn!(%error, "give up the lease");
        }
    }

    async fn within<T>(
        &self,
        limit: Duration,
        request: impl Future<Output = kube::Result<T>>,
    ) -> kube::Result<T> {
        let outcome = env::timeout(&self.context.env, limit, request).await;
        outcome.unwrap_or_else(|| Err(kube::Error::Service(format!("no answer within {limit:?}").into())))
    }

    fn signed(&self, mut lease: coordination::Lease) -> coordination::Lease {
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

    /// The pod as the lease's owner: Kubernetes deletes the lease with it, also when the operator could not, because it
    /// was killed or `helm uninstall` had taken its rights first.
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

/// Whether a lease is not the one that was meant: somebody has written or deleted it.
fn is_other(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if [404, 409].contains(&status.code))
}
