//! Watches of one kind in every watched namespace. Each fails and is retried on its own.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::time::Duration;

use env::Env;
use futures::stream::{self, BoxStream, SelectAll, StreamExt};
use hyper::StatusCode;
use kube::api::ApiResource;
use kube::core::{DynamicResourceScope, Resource};
use kube::runtime::watcher::{self, Event, watcher};
use prometheus_client::metrics::gauge::Gauge;
use serde::de::DeserializeOwned;

use crate::context::Context;

/// The page size of list requests, which bounds their memory.
const PAGE_SIZE: u32 = 200;
/// The backoff of a watch after its first failure, and after many in a row.
const BACKOFF_MIN: Duration = Duration::from_millis(800);
const BACKOFF_MAX: Duration = Duration::from_secs(30);

/// What a watch reports.
pub(crate) enum Update<K> {
    Event(Event<K>),
    /// A request failed, and is retried.
    Failed,
}

/// Lists and then watches resources forever for the controller of `kind`, and lists again after missed events. Each
/// update has the index of its namespace in the options, or 0 if all namespaces are watched.
pub(crate) fn all<E: Env, K>(
    context: &Context<E>,
    kind: &'static str,
    resource: &ApiResource,
    config: watcher::Config,
) -> SelectAll<BoxStream<'static, (usize, Update<K>)>>
where
    K: Resource<DynamicType = ApiResource, Scope = DynamicResourceScope>,
    K: Clone + DeserializeOwned + Debug + Send + 'static,
{
    stream::select_all(context.watched::<K>(resource).into_iter().enumerate().map(|(source, api)| {
        let namespace = context.options.namespaces.get(source).map_or("*", String::as_str);
        let watch = Watch {
            env: context.env.clone(),
            path: api.resource_url().to_owned(),
            events: watcher(api, config.clone().page_size(PAGE_SIZE)).boxed(),
            running: context.metrics.controller_running(kind, &resource.plural, namespace),
            recovery: Duration::from_secs(context.options.request_timeout_seconds) + BACKOFF_MAX,
            backoff: BACKOFF_MIN,
            is_listed: false,
            has_failed: false,
        };
        let next = move |mut watch: Watch<E, K>| async move { Some(((source, watch.next().await?), watch)) };
        stream::unfold(watch, next).boxed()
    }))
}

struct Watch<E, K> {
    env: E,
    path: String,
    events: BoxStream<'static, watcher::Result<Event<K>>>,
    /// 1 while the resources are listed and the watch does not fail.
    running: Gauge,
    /// A retry that has not failed after this time has succeeded: resuming a watch produces no event.
    recovery: Duration,
    backoff: Duration,
    is_listed: bool,
    has_failed: bool,
}

impl<E: Env, K> Watch<E, K> {
    async fn next(&mut self) -> Option<Update<K>> {
        let mut retried = None;
        if std::mem::take(&mut self.has_failed) {
            // Jitter keeps watches that fail together from retrying together.
            self.env.sleep(self.backoff * (100 + (self.env.random_u64() % 50) as u32) / 100).await;
            self.backoff = BACKOFF_MAX.min(self.backoff * 2);
            retried = env::timeout(&self.env, self.recovery, self.events.next()).await;
            if retried.is_none() {
                self.set_healthy();
            }
        }

        let result = match retried {
            Some(result) => result?,
            None => self.events.next().await?,
        };
        match &result {
            // This precedes every attempt to list, so it does not reset the backoff.
            Ok(Event::Init) => self.is_listed = false,
            Ok(event) => {
                self.is_listed |= matches!(event, Event::InitDone);
                self.set_healthy();
            }
            Err(error) => {
                log_failure(&self.path, error);
                self.running.set(0);
                self.has_failed = true;
            }
        }

        Some(result.map_or(Update::Failed, Update::Event))
    }

    fn set_healthy(&mut self) {
        self.backoff = BACKOFF_MIN;
        self.running.set(self.is_listed.into());
    }
}

fn log_failure(path: &str, error: &watcher::Error) {
    if has_expired(error) {
        tracing::info!(path, %error, "a watch has expired; listing its resources again");
    } else {
        tracing::warn!(
            path,
            %error,
            "failed to watch resources; retrying. If their CRD is missing, install it; if their namespace was deleted, \
             remove it from watchNamespaces"
        );
    }
}

/// Whether the API server no longer has the events since the watch's resource version. That is routine, for example after
/// the server has restarted or a CRD has changed.
fn has_expired(error: &watcher::Error) -> bool {
    matches!(error, watcher::Error::WatchError(status) if status.code == StatusCode::GONE.as_u16())
}

/// The progress of the first list of each watch of a kind.
pub(crate) struct FirstLists {
    namespaces: Vec<String>,
    /// The watches that have not completed a list.
    unlisted: BTreeSet<usize>,
    /// Those of them that have not failed either.
    pending: BTreeSet<usize>,
}

impl FirstLists {
    /// The state at the start, for these watched namespaces, or for all if there are none.
    pub(crate) fn new(namespaces: &[String]) -> Self {
        let all: BTreeSet<usize> = (0..namespaces.len().max(1)).collect();
        Self { namespaces: namespaces.to_vec(), unlisted: all.clone(), pending: all }
    }

    /// Records that a watch has completed a list.
    pub(crate) fn complete(&mut self, source: usize) {
        self.unlisted.remove(&source);
        self.pending.remove(&source);
    }

    /// Records that a watch has failed. The only watch is still awaited, because nothing is known without it.
    pub(crate) fn fail(&mut self, source: usize) {
        if self.namespaces.len() > 1 {
            self.pending.remove(&source);
        }
    }

    /// Whether each watch has completed a list or failed, so that the controller can start.
    pub(crate) fn are_settled(&self) -> bool {
        self.pending.is_empty()
    }

    /// Whether a watch has completed a list.
    pub(crate) fn is_listed(&self, source: usize) -> bool {
        !self.unlisted.contains(&source)
    }

    /// The namespaces whose resources are unknown.
    pub(crate) fn unlisted(&self) -> BTreeSet<String> {
        self.unlisted.iter().filter_map(|source| self.namespaces.get(*source).cloned()).collect()
    }
}

#[cfg(test)]
mod tests;
