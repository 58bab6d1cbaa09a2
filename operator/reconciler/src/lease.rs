//! Leader election among operator replicas, with a Kubernetes Lease.
//!
//! The leader renews the Lease. A standby acquires it once it has been released, or has not been renewed for its whole
//! duration by the standby's own clock, so clocks need not agree. A leader that cannot renew exits well before a standby
//! may take over, so two replicas never write at once.
//!
//! The Lease belongs to the operator's Deployment and never to a pod: a force-deleted pod may still be running.

mod name;

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use env::Env;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::coordination::v1 as coordination;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{MicroTime, OwnerReference};
use kube::Api;
use kube::api::PostParams;
use model::Instant;
use parking_lot::Mutex;

use crate::apply::FIELD_MANAGER;
use crate::context::Context;
use crate::managed::visible;

/// How often a standby polls the lease, and a leader retries a failed renewal.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The timeout for releasing the lease. A shutdown must not wait long for an unavailable API server.
const RELEASE_LIMIT: Duration = Duration::from_secs(1);
const SLOW_SERVER_ADVICE: &str = "if the API server is slow, raise the times in the chart value `lease`";

/// This replica's handle on the lease.
pub(crate) struct Lease<E: Env> {
    context: Arc<Context<E>>,
    api: Api<coordination::Lease>,
    holder: String,
    /// How long a leader may fail to renew before it exits. The rest of the lease's duration lets its requests finish.
    renew_limit: Duration,
    renew_interval: Duration,
    /// The lease as this replica last wrote it; `None` unless it is the leader.
    held: Mutex<Option<coordination::Lease>>,
}

/// The version of a lease that another replica holds, and when that version was first seen.
struct ObservedLease {
    version: Option<String>,
    since: Instant,
    holder: String,
    duration: Duration,
}

/// The outcome of an attempt to acquire the lease.
enum Attempt {
    /// With a time from before the write.
    Acquired(Instant),
    HeldBy(String),
}

impl<E: Env> Lease<E> {
    /// A lease that is not held yet.
    pub(crate) fn new(context: &Arc<Context<E>>) -> anyhow::Result<Self> {
        let options = &context.options;
        let [renew_interval, renew_limit, duration] = [
            options.lease_renew_interval_seconds,
            options.lease_renew_deadline_seconds,
            options.lease_duration_seconds,
        ]
        .map(Duration::from_secs);

        anyhow::ensure!(
            renew_interval < renew_limit && renew_limit < duration,
            "the lease's renew interval ({renew_interval:?}) must be shorter than its renew deadline ({renew_limit:?}), \
             and that shorter than its duration ({duration:?}): correct the --lease-*-seconds options"
        );

        let api = Api::namespaced(context.kube.clone(), &context.options.lease_namespace);
        let random_name = || format!("ottla-operator-{:016x}", context.env.random_u64());
        let holder = context.options.name.clone().unwrap_or_else(random_name);
        Ok(Self {
            context: Arc::clone(context),
            api,
            holder,
            renew_limit,
            renew_interval,
            held: Mutex::default(),
        })
    }

    /// This replica's holder identity.
    pub(crate) fn holder(&self) -> &str {
        &self.holder
    }

    /// The name of the lease that this replica holds.
    pub(crate) fn name(&self) -> String {
        self.held.lock().as_ref().and_then(|lease| lease.metadata.name.clone()).unwrap_or_default()
    }

    /// Waits until this replica is the leader. Returns a time from before its write.
    pub(crate) async fn acquire(&self) -> Instant {
        let mut seen = None;
        let mut logged_leader = None;
        loop {
            match self.try_acquire(&mut seen).await {
                Ok(Attempt::Acquired(tried)) => return tried,
                Ok(Attempt::HeldBy(other)) => {
                    self.context.metrics.set_started();
                    if logged_leader.as_ref() != Some(&other) {
                        tracing::info!(
                            leader = other,
                            "another replica holds the leader election lease; standing by"
                        );
                        logged_leader = Some(other);
                    }
                }
                Err(error) => {
                    tracing::warn!(%error, "failed to acquire the leader election lease; retrying; {SLOW_SERVER_ADVICE}")
                }
            }
            self.context.env.sleep(RETRY_INTERVAL).await;
        }
    }

    /// The name of the lease to compete for, and that lease if it exists.
    async fn find(&self) -> kube::Result<(String, Option<coordination::Lease>)> {
        let options = &self.context.options;
        let (None, Some(deployment)) = (&options.lease_name, &options.deployment) else {
            let name = options.lease_name.as_deref().unwrap_or(name::SHARED);
            return Ok((name.to_owned(), self.api.get_opt(name).await?));
        };

        let own = name::own(deployment);
        if let Some(found) = self.api.get_opt(&own).await? {
            return Ok((own, Some(found)));
        }

        Ok(match self.api.get_opt(name::SHARED).await? {
            Some(shared) if name::is_foreign(&shared, deployment) => (own, None),
            shared => (name::SHARED.to_owned(), shared),
        })
    }

    /// Acquires the lease if it is free.
    async fn try_acquire(&self, seen: &mut Option<ObservedLease>) -> kube::Result<Attempt> {
        let (name, found) = self.with_timeout(self.renew_limit, self.find()).await?;
        let now = self.context.env.now();
        match (&found, found.as_ref().and_then(holder).filter(|holder| **holder != self.holder)) {
            (Some(found), Some(other)) => {
                let version = found.metadata.resource_version.clone();
                if seen.as_ref().is_none_or(|seen| seen.version != version) {
                    let seconds = found.spec.as_ref().and_then(|spec| spec.lease_duration_seconds);
                    let duration = Duration::from_secs(seconds.unwrap_or(0).max(0).unsigned_abs().into());
                    *seen = Some(ObservedLease { version, since: now, holder: other.clone(), duration });
                }
            }
            (Some(_), None) => *seen = None,
            // The holder of a deleted lease may still be acting, and may have renewed it since it was last read.
            (None, _) => {
                if let Some(seen) = seen.as_mut().filter(|seen| seen.version.is_some()) {
                    seen.version = None;
                    seen.since = now;
                }
            }
        }

        if let Some(seen) = seen {
            if now.saturating_since(seen.since) < seen.duration {
                return Ok(Attempt::HeldBy(seen.holder.clone()));
            }
            tracing::info!(
                former = seen.holder,
                "the leader election lease has expired; trying to acquire it"
            );
        }

        let exists = found.is_some();
        let mut lease = self.claimed(found.unwrap_or_default());
        let metadata = &mut lease.metadata;
        metadata.name = Some(name.clone());
        metadata.owner_references = self.deployment().await?.map(|owner| vec![owner]);

        let annotations = metadata.annotations.get_or_insert_default();
        annotations
            .extend(self.context.options.deployment.clone().map(|own| (name::DEPLOYMENT.to_owned(), own)));

        let write = async {
            if exists {
                self.api.replace(&name, &params(), &lease).await
            } else {
                self.api.create(&params(), &lease).await
            }
        };

        let tried = self.context.env.now();
        match self.with_timeout(self.renew_limit, write).await {
            Ok(lease) => {
                *self.held.lock() = Some(lease);
                Ok(Attempt::Acquired(tried))
            }
            Err(error) if is_conflict(&error) => Ok(Attempt::HeldBy("unknown".to_owned())),
            Err(error) => Err(error),
        }
    }

    /// Renews the lease, which was last written after `renewed`, until that fails. Returns the reason.
    pub(crate) async fn renew_until_lost(&self, mut renewed: Instant) -> anyhow::Error {
        let env = &self.context.env;
        loop {
            let due = renewed + self.renew_interval;
            let deadline = renewed + self.renew_limit;
            let mut timer = pin!(env.sleep_until(deadline));

            // After the process was suspended, the clock is ahead of the timers.
            let expired =
                poll_fn(
                    |context| {
                        if env.now() >= deadline { Poll::Ready(()) } else { timer.as_mut().poll(context) }
                    },
                );

            let outcome = tokio::select! {
                biased;
                () = expired => Err(anyhow::anyhow!(
                    "failed to renew the leader election lease within {:?}; {SLOW_SERVER_ADVICE}",
                    self.renew_limit
                )),
                outcome = self.renew(due) => outcome,
                // A slow request may use all the time that is left, but its connection may be dead.
                outcome = self.renew(due + (self.renew_limit - self.renew_interval) / 2) => outcome,
            };
            match outcome {
                Ok(time) => renewed = time,
                Err(error) => return error,
            }
        }
    }

    /// Renews the lease once it is `due`, with retries. Returns a time from before the write.
    async fn renew(&self, due: Instant) -> anyhow::Result<Instant> {
        let env = &self.context.env;
        let name = self.name();
        env.sleep_until(due).await;

        loop {
            let tried = env.now();
            let renewal = self.claimed(self.held.lock().clone().unwrap_or_default());
            let error = match self.api.replace(&name, &params(), &renewal).await {
                Ok(lease) => {
                    *self.held.lock() = Some(lease);
                    return Ok(tried);
                }
                // Our own write may have succeeded although its response was lost.
                Err(error) if is_conflict(&error) => match self.api.get_opt(&name).await {
                    Ok(Some(found)) if holder(&found) == Some(&self.holder) => {
                        *self.held.lock() = Some(found);
                        continue;
                    }
                    Ok(found) => {
                        let holder = found.as_ref().and_then(holder).map_or("none", String::as_str);
                        anyhow::bail!("lost the leader election lease (current holder: {holder})");
                    }
                    Err(error) => error,
                },
                Err(error) => error,
            };
            tracing::warn!(%error, "failed to renew the leader election lease; retrying");
            env.sleep(RETRY_INTERVAL).await;
        }
    }

    /// Clears the lease's holder, so that a successor need not wait.
    pub(crate) async fn release(&self) {
        let name = self.name();
        if name.is_empty() {
            return;
        }

        let released = async {
            let found = self.api.get_opt(&name).await?;
            let Some(mut lease) = found.filter(|lease| holder(lease) == Some(&self.holder)) else {
                return Ok(());
            };
            lease.spec.get_or_insert_default().holder_identity = None;
            self.api.replace(&name, &params(), &lease).await.map(drop)
        };
        if let Err(error) = self.with_timeout(RELEASE_LIMIT, released).await {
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
        spec.lease_duration_seconds = i32::try_from(self.context.options.lease_duration_seconds).ok();
        spec.renew_time = Some(now);
        lease
    }

    /// The Deployment as the lease's owner, so that uninstalling the operator leaves no lease behind.
    async fn deployment(&self) -> kube::Result<Option<OwnerReference>> {
        let options = &self.context.options;
        let Some(name) = &options.deployment else { return Ok(None) };
        let api: Api<Deployment> = Api::namespaced(self.context.kube.clone(), &options.lease_namespace);
        let uid = visible(api.get_metadata_opt(name).await)?.and_then(|found| found.metadata.uid);
        Ok(uid.map(|uid| OwnerReference {
            api_version: "apps/v1".to_owned(),
            kind: "Deployment".to_owned(),
            name: name.clone(),
            uid,
            ..OwnerReference::default()
        }))
    }
}

fn holder(lease: &coordination::Lease) -> Option<&String> {
    lease.spec.as_ref()?.holder_identity.as_ref().filter(|holder| !holder.is_empty())
}

fn params() -> PostParams {
    PostParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PostParams::default() }
}

/// Whether a write failed because another replica has changed or deleted the lease.
fn is_conflict(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if [404, 409].contains(&status.code))
}
