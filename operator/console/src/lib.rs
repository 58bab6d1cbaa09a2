//! The web console: static pages, and the requests under `api/` that they make.
//!
//! It stores nothing. Every request is made with the credentials of the user who has logged in (`session`), or without
//! a login with those of the console's properties, for whoever has the token of its address (`address_token`). So the
//! brokers decide what each user sees and changes. Resources are only read (`resources`), and what they own is never
//! changed. No request outlives its connection: a search or a tail is a series of short requests (`records`).

mod address_token;
mod assets;
mod call;
mod cookies;
mod error;
mod guard;
mod http;
mod logins;
mod pages;
mod providers;
mod records;
mod resources;
mod session;
mod sign_ins;
mod signed_in;
mod snapshot;
mod target;

use std::sync::Arc;
use std::time::Duration;

use client::Tunnels;
use env::machine::{Machine, Tls};
use model::properties::Properties;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

use address_token::AddressToken;
use error::{Kind, Result};
use guard::Hosts;
use logins::Logins;
pub use providers::{ProviderGrant, Providers};
pub use records::selection::RecordSelection;
use resources::Resources;
pub use resources::{ApiServer, Manifest, ObjectKind, POD_SELECTOR, Source, Unlisted};
use target::Target;

const EXPIRY_INTERVAL: Duration = Duration::from_secs(5);
/// Further requests for records wait.
const READS_IN_PROGRESS_MAX: usize = 4;

/// What a console shows, and to whom.
pub struct Settings {
    /// The client properties of the only cluster. Without them, the clusters are those of `resources`.
    pub properties: Option<Properties>,
    /// Whether users log in to the cluster of `properties`, instead of sharing the credentials there.
    pub requires_login: bool,
    /// The resources. With `properties`, their first `KafkaCluster` describes that cluster.
    pub resources: Option<Box<dyn Source>>,
    /// How a console outside Kubernetes reaches the internal addresses of a `KafkaCluster`.
    pub tunnels: Option<Arc<dyn Tunnels>>,
    /// Whether a cluster is shown without a login if its listeners have none.
    pub allows_anonymous: bool,
    /// Whether everyone who reaches the console may use the credentials of `properties` and `tunnels`. Otherwise that
    /// needs the token of [`Console::first_page`].
    pub lends_credentials: bool,
    /// The identity providers that the clusters of `resources` may name.
    pub providers: Providers,
    /// Whether users may produce, and change groups and topics, as far as their permissions go.
    pub allows_writes: bool,
    /// The names under which it is reached, besides `localhost`.
    pub hosts: Vec<String>,
}

/// A console, before it listens and while it does.
pub struct Console {
    given: Option<Target>,
    resources: Option<Resources>,
    tunnels: Option<Arc<dyn Tunnels>>,
    token: Option<AddressToken>,
    providers: Providers,
    allows_anonymous: bool,
    allows_writes: bool,
    hosts: Hosts,
    has_tls: bool,
    logins: Logins,
    sign_ins: Semaphore,
    reads: Semaphore,
}

impl Console {
    /// Checks the settings, without connecting to anything.
    ///
    /// # Errors
    /// What is wrong with the client properties, or with a file that they name.
    pub fn new(env: Machine, settings: Settings) -> std::result::Result<Self, String> {
        let given = settings.properties.map(|properties| Target::given(&properties, settings.requires_login));
        let given = given.transpose()?;
        if let Some(target) = &given {
            let credential = session::Credential::FromProperties;
            credential.client(&env, &target.listeners[0]).map_err(|error| error.message)?;
            target
                .registry
                .as_ref()
                .map(|keys| credential.registry(keys))
                .transpose()
                .map_err(|it| it.message)?;
        }

        // Tunnels are opened with the user's access to Kubernetes.
        let holds_credentials =
            given.as_ref().is_some_and(Target::has_credentials) || settings.tunnels.is_some();
        let token = (holds_credentials && !settings.lends_credentials).then(AddressToken::new);

        Ok(Self {
            given,
            token: token.transpose().map_err(|error| error.message)?,
            providers: settings.providers,
            resources: settings.resources.map(Resources::new),
            tunnels: settings.tunnels,
            allows_anonymous: settings.allows_anonymous,
            allows_writes: settings.allows_writes,
            hosts: Hosts { names: settings.hosts, allows_any_ip_address: false },
            has_tls: false,
            logins: Logins::new(env),
            sign_ins: Semaphore::new(sign_ins::IN_PROGRESS_MAX),
            reads: Semaphore::new(READS_IN_PROGRESS_MAX),
        })
    }

    /// What follows the host and port in the console's address: empty, or a path with a secret token.
    pub fn first_page(&self) -> String {
        self.token.as_ref().map(AddressToken::path).unwrap_or_default()
    }

    /// Serves until `stop`, with HTTPS if there is `tls`.
    pub async fn serve(
        mut self,
        listener: TcpListener,
        tls: Option<Arc<Tls>>,
        stop: impl Future<Output = ()>,
    ) {
        self.hosts.allows_any_ip_address =
            listener.local_addr().is_ok_and(|address| !address.ip().is_loopback());
        self.has_tls = tls.is_some();
        let console = Arc::new(self);
        let handshake = tls.map(|tls| {
            move |stream| {
                let tls = Arc::clone(&tls);
                async move { tls.wrap_accepted(stream).await }
            }
        });

        let shared = Arc::clone(&console);
        let respond = move |request| http::respond(Arc::clone(&shared), request);
        let expire = async {
            loop {
                tokio::time::sleep(EXPIRY_INTERVAL).await;
                console.logins.expire();
            }
        };
        tokio::select! {
            () = process::api::serve(listener, handshake, respond, stop) => {}
            () = expire => {}
        }
    }

    /// The namespaces whose clusters may be missing or out of date.
    async fn unlisted(&self) -> Unlisted {
        match &self.resources {
            Some(resources) => resources.clusters().await.unlisted,
            None => Unlisted::new(),
        }
    }

    /// The clusters, in the order in which they are offered.
    async fn targets(&self) -> Result<Vec<Target>> {
        let Some(resources) = &self.resources else { return Ok(self.given.iter().cloned().collect()) };
        let listed = resources.clusters().await.objects;
        let clusters = listed.as_ref().as_ref().map_err(|error| {
            Kind::Unavailable.error(format!("The console {error}. Check its access to Kubernetes."))
        })?;
        let targets = clusters
            .iter()
            .map(|cluster| Target::for_cluster(cluster, self.tunnels.as_ref(), &self.providers));

        let mut targets: Vec<Target> = targets.collect();
        if let Some(given) = &self.given {
            return Ok(targets
                .into_iter()
                .take(1)
                .map(|it| Target { key: it.key, object: it.object, ..given.clone() })
                .collect());
        }

        if let Some(tunnels) = &self.tunnels {
            for target in &mut targets {
                target.forward_registry(tunnels.as_ref()).await;
            }
        }
        Ok(targets)
    }
}
