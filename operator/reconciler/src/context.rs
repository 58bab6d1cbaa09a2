//! What all workers share.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use env::machine::Tls;
use futures::stream::{self, BoxStream, StreamExt};
use kube::Api;
use kube::api::ApiResource;
use kube::core::Resource;
use kube::runtime::watcher::{self, Event, watcher};
use model::Instant;
use serde::de::DeserializeOwned;

use crate::catalog::ClusterCatalog;
use crate::events::Events;
use crate::metrics::Metrics;
use crate::options::Options;

/// Objects read at once when all are listed; bounds the memory that it takes.
const PAGE_SIZE: u32 = 500;
/// How long a watch rests after its first failure, and after many in a row.
const WATCH_PAUSE_MIN: Duration = Duration::from_millis(800);
const WATCH_PAUSE_MAX: Duration = Duration::from_secs(30);

/// What all workers share.
pub struct Context<E: Env> {
    /// The world, for the clock and for clients of brokers.
    pub(crate) env: E,
    with_tls: fn(&E, Arc<Tls>) -> E,
    /// The API server.
    pub(crate) kube: kube::Client,
    /// The API server, asked once: `kube` asks again, for hours, where a disruption budget does not allow an eviction.
    pub(crate) kube_once: kube::Client,
    /// The command line.
    pub(crate) options: Options,
    /// What is counted.
    pub(crate) metrics: Metrics,
    /// What people are told beside the status.
    pub(crate) events: Events,
    /// What the workers tell each other.
    pub(crate) clusters: ClusterCatalog<E>,
}

impl<E: Env> Context<E> {
    /// An operator's surroundings. `with_tls` gives the world in which connections are protected so; `kube_once` is a client
    /// of the same API server as `kube` that repeats no request by itself.
    pub fn new(
        env: E,
        with_tls: fn(&E, Arc<Tls>) -> E,
        kube: kube::Client,
        kube_once: kube::Client,
        options: Options,
    ) -> Arc<Self> {
        let name = options.name.clone();
        let events = Events::new(kube.clone(), name);
        let (metrics, clusters) = (Metrics::default(), ClusterCatalog::new());
        Arc::new(Self { env, with_tls, kube, kube_once, options, metrics, events, clusters })
    }

    /// The world in which everything that connects does it by `tls`.
    pub(crate) fn with_tls(&self, tls: Arc<Tls>) -> E {
        (self.with_tls)(&self.env, tls)
    }

    /// The resources of a kind in one namespace.
    pub(crate) fn namespaced<K>(&self, namespace: &str, resource: &ApiResource) -> Api<K>
    where
        K: Resource<DynamicType = ApiResource, Scope = kube::core::DynamicResourceScope>,
    {
        Api::namespaced_with(self.kube.clone(), namespace, resource)
    }

    /// The resources of a kind that count: one entry for each namespace that was named, or one for all. Watch each of
    /// them apart, so that the rights of a Role are enough.
    pub(crate) fn watched<K>(&self, resource: &ApiResource) -> Vec<Api<K>>
    where
        K: Resource<DynamicType = ApiResource, Scope = kube::core::DynamicResourceScope> + DeserializeOwned,
    {
        match &self.options.namespaces[..] {
            [] => vec![Api::all_with(self.kube.clone(), resource)],
            names => names.iter().map(|name| self.namespaced(name, resource)).collect(),
        }
    }

    /// What there is and all changes of it, for ever; all is listed again when changes were missed. Failures are logged, and
    /// tried again later and later by this world's clock.
    pub(crate) fn watch<K>(&self, api: Api<K>, config: watcher::Config) -> BoxStream<'static, Event<K>>
    where
        K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
    {
        let path = api.resource_url().to_owned();
        let events = watcher(api, config.page_size(PAGE_SIZE)).boxed();
        let state = (events, self.env.clone(), path, WATCH_PAUSE_MIN);
        let patient = stream::unfold(state, |(mut events, env, path, mut pause)| async move {
            loop {
                let asked = env.now();
                match events.next().await? {
                    // It comes before each attempt to list.
                    Ok(Event::Init) => return Some((Event::Init, (events, env, path, pause))),
                    Ok(event) => return Some((event, (events, env, path, WATCH_PAUSE_MIN))),
                    Err(error) => tracing::warn!(path, %error, "watch"),
                }
                if env.now().saturating_since(asked) > WATCH_PAUSE_MAX {
                    // It has worked, and had nothing to tell.
                    pause = WATCH_PAUSE_MIN;
                }
                // Watches that fail together do not come back together.
                env.sleep(pause * (100 + (env.random_u64() % 50) as u32) / 100).await;
                pause = WATCH_PAUSE_MAX.min(pause * 2);
            }
        });
        patient.boxed()
    }

    /// Ends when something is due; never when nothing is.
    pub(crate) async fn sleep_until(&self, due: Option<Instant>) {
        match due {
            Some(due) => self.env.sleep_until(due).await,
            None => std::future::pending().await,
        }
    }

    /// The time for conditions, in RFC 3339 and whole seconds.
    pub(crate) fn now(&self) -> String {
        self.timestamp().to_string()
    }

    /// The time in whole seconds.
    pub(crate) fn timestamp(&self) -> jiff::Timestamp {
        let seconds = self.env.wall_clock().0.div_euclid(1000);
        jiff::Timestamp::from_second(seconds).unwrap_or_default()
    }
}
