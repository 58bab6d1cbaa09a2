//! A user's connection to a cluster. The console has no permissions of its own: every request uses its session's client.
//!
//! Logins with the same credentials at the same listener share a session, and so its connections and its snapshot.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use client::{Client, ClientConfig, ClientError, Sasl};
use credentials::{ClientProperties, ReloadingTls};
use env::machine::Machine;
use model::properties::{self, Place, Properties};
use parking_lot::Mutex;
use registry_client::Registry;
use security::Secret;
use security::sasl::Mechanism;

use crate::error::{Kind, Result};
use crate::pages::copies::Copies;
use crate::signed_in::SignedIn;
use crate::snapshot::{Backlogs, Snapshots};
use crate::target::{Authentication, Listener, Method, PropertyMap, Target};

/// How long after its last request a session still measures throughput and lag.
const SAMPLING_MAX: Duration = Duration::from_secs(15 * 60);
const SAMPLE_INTERVAL: Duration = Duration::from_secs(5);
/// Brokers keep connections whose credentials were replaced, so a session logs in again this often.
const LOGIN_INTERVAL: Duration = Duration::from_secs(30);
/// How long a call to the brokers or to the schema registry may take.
const CALL_TIME_MAX: Duration = Duration::from_secs(10);

/// What a user has logged in with.
pub enum Credential {
    /// No user has logged in, so the client has the credentials of the console's own properties, if any.
    FromProperties,
    Password {
        user: String,
        password: Secret,
    },
    Token(Secret),
    /// Tokens from an identity provider, which are refreshed.
    SignedIn(Arc<SignedIn>),
    Certificate {
        certificate: String,
        key: Secret,
    },
}

pub struct Session {
    /// The name in the page's header and in the log.
    pub user: Option<String>,
    /// The groups in the user's token, as the brokers last reported them.
    pub groups: Mutex<Vec<String>>,
    pub snapshots: Snapshots,
    pub backlogs: Backlogs,
    pub connect: admin::connect::Reader,
    pub checks: crate::pages::problems::LastChecks,
    /// The copies of mirror links, and when they were looked for.
    pub copies: Mutex<Option<(Instant, Copies)>>,
    /// What the brokers last said about the user's right to describe the cluster.
    pub may_describe_cluster: Mutex<Option<bool>>,
    env: Machine,
    credential: Credential,
    clients: Mutex<Clients>,
    used: Mutex<Instant>,
    has_ended: AtomicBool,
}

struct Clients {
    listener: Listener,
    kafka: Client<Machine>,
    /// For records. A quota delays a whole connection, which must not be that of the other pages.
    reading: Option<Client<Machine>>,
    /// With the keys that it was made from.
    registry: Option<(PropertyMap, Arc<Registry>)>,
}

impl Credential {
    pub fn method(&self) -> Option<Method> {
        match self {
            Self::FromProperties => None,
            Self::Password { .. } => Some(Method::Password),
            Self::Token(_) => Some(Method::Token),
            Self::SignedIn(_) => Some(Method::SignIn),
            Self::Certificate { .. } => Some(Method::Certificate),
        }
    }

    /// Its public and its secret part; `None` for a sign-in, which never shares a session.
    fn parts(&self) -> Option<(&str, &str)> {
        match self {
            Self::FromProperties => Some(("", "")),
            Self::Password { user, password } => Some((user, password.expose())),
            Self::Token(token) => Some(("", token.expose())),
            Self::SignedIn(_) => None,
            Self::Certificate { certificate, key } => Some((certificate, key.expose())),
        }
    }

    /// A client for a listener of this credential's method. It connects when it is first used.
    pub fn client(&self, env: &Machine, listener: &Listener) -> Result<Client<Machine>> {
        let invalid = |error: &dyn std::fmt::Display| Kind::Invalid.error(error.to_string());
        let mut keys = Properties::new();
        let mut set = |key: &str, value: &str| properties::insert(&mut keys, key, value, Place::CommandLine);
        listener.keys.iter().for_each(|(key, value)| set(key, value));
        if let Self::Certificate { certificate, key } = self {
            set("ssl.keystore.certificate.chain", certificate);
            set("ssl.keystore.key", key.expose());
        }

        let properties = ClientProperties::read(&keys).map_err(|error| invalid(&error.message))?;
        let mut config = ClientConfig {
            bootstrap: properties.bootstrap_servers.into_iter().collect(),
            request_timeout: CALL_TIME_MAX,
            deadline: CALL_TIME_MAX,
            deadline_grace: Some(Duration::from_millis(500)),
            connect_stagger: Some(Duration::from_millis(250)),
            unknown_topic_patience: Duration::from_millis(500),
            metadata_topics_max: usize::MAX,
            ..Default::default()
        };
        config.connection.client_id = properties.client_id.unwrap_or_else(|| "ottla-console".to_owned());
        config.connection.sasl = self.sasl(listener).or(properties.sasl);
        config.connection.tunnels = listener.tunnels.clone();

        let tls = properties.tls.map(ReloadingTls::open).transpose().map_err(|error| match self {
            Self::Certificate { .. } => invalid(
                &error
                    .replace("ssl.keystore.key", "the key")
                    .replace("ssl.keystore.certificate.chain", "the certificate"),
            ),
            _ => invalid(&error),
        })?;
        Ok(Client::new(tls.map_or_else(|| env.clone(), |tls| env.with_tls(tls.tls())), config)?)
    }

    /// A client of the schema registry that `properties` name.
    pub fn registry(&self, properties: &PropertyMap) -> Result<Registry> {
        let lookup = |key: &str| match (key, self) {
            ("basic.auth.user.info", Self::Password { user, password }) => {
                Some(format!("{user}:{}", password.expose()))
            }
            ("bearer.auth.token", Self::Token(token)) => Some(token.expose().to_owned()),
            ("schema.registry.ssl.keystore.certificate.chain", Self::Certificate { certificate, .. }) => {
                Some(certificate.clone())
            }
            ("schema.registry.ssl.keystore.key", Self::Certificate { key, .. }) => {
                Some(key.expose().to_owned())
            }
            _ => properties.get(key).cloned(),
        };
        Ok(Registry::new(registry_client::Config::read(None, &lookup, CALL_TIME_MAX / 2)?)?)
    }

    fn sasl(&self, listener: &Listener) -> Option<Sasl> {
        let Some(Authentication::Sasl(mechanism)) = listener.authentication else { return None };
        Some(match (self, mechanism) {
            (Self::Password { user, password }, Mechanism::Scram(mechanism)) => {
                Sasl::Scram { mechanism, user: user.clone(), password: password.clone() }
            }
            (Self::Password { user, password }, _) => {
                Sasl::Plain { user: user.clone(), password: password.clone() }
            }
            (Self::Token(token), _) => {
                Sasl::OAuthBearer { tokens: Arc::new(token.clone()), extensions: BTreeMap::new() }
            }
            (Self::SignedIn(signed_in), _) => {
                Sasl::OAuthBearer { tokens: Arc::clone(signed_in) as _, extensions: BTreeMap::new() }
            }
            _ => return None,
        })
    }
}

impl Session {
    /// Starts a session whose `kafka` client was made from `credential` and `listener`.
    pub fn start(
        env: &Machine,
        user: Option<String>,
        credential: Credential,
        listener: Listener,
        kafka: Client<Machine>,
    ) -> Arc<Self> {
        let session = Arc::new(Self {
            user,
            groups: Mutex::default(),
            snapshots: Snapshots::default(),
            connect: Default::default(),
            checks: Default::default(),
            backlogs: Backlogs::default(),
            copies: Mutex::default(),
            may_describe_cluster: Mutex::default(),
            env: env.clone(),
            credential,
            clients: Mutex::new(Clients { listener, kafka, reading: None, registry: None }),

            used: Mutex::new(Instant::now()),
            has_ended: AtomicBool::new(false),
        });
        tokio::spawn(maintain(Arc::downgrade(&session)));
        session
    }

    pub fn client(&self) -> Client<Machine> {
        self.clients.lock().kafka.clone()
    }

    /// The client for reading records.
    pub fn reading_client(&self) -> Result<Client<Machine>> {
        let mut clients = self.clients.lock();
        let client = clients
            .reading
            .clone()
            .map_or_else(|| self.credential.client(&self.env, &clients.listener), Ok)?;
        Ok(clients.reading.insert(client).clone())
    }

    /// The client of the cluster's schema registry, if it has one.
    pub fn registry(&self, target: &Target) -> Result<Option<Arc<Registry>>> {
        let Some(mut properties) = target.registry.clone() else { return Ok(None) };
        // A refresh changes the keys, and so replaces the client.
        if let Some(signed_in) = self.signed_in() {
            properties.insert("bearer.auth.token".to_owned(), signed_in.access_token().expose().to_owned());
        }

        let mut clients = self.clients.lock();
        if let Some((_, registry)) =
            clients.registry.as_ref().filter(|(made_from, _)| *made_from == properties)
        {
            return Ok(Some(Arc::clone(registry)));
        }
        let registry = Arc::new(self.credential.registry(&properties)?);
        clients.registry = Some((properties, Arc::clone(&registry)));
        Ok(Some(registry))
    }

    /// Notes a request, and that the cluster's listeners may have new addresses or CAs.
    pub fn touch(&self, target: &Target) {
        *self.used.lock() = Instant::now();
        let listener = &mut self.clients.lock().listener;
        if !target.listeners.iter().any(|other| other.keys == listener.keys)
            && let Some(new) = target.listeners.iter().find(|new| new.takes_same_logins(listener))
        {
            *listener = new.clone();
        }
    }

    /// Whether the brokers cannot tell this session from one with `credential` at `listener`. A name is not enough: two
    /// listeners, certificates or tokens can give the same name different permissions.
    pub fn was_opened_with(&self, credential: &Credential, listener: &Listener) -> bool {
        let own = &self.clients.lock().listener;
        own.keys == listener.keys
            && own.authentication == listener.authentication
            && credential.parts().is_some_and(|parts| self.credential.parts() == Some(parts))
    }

    /// The tokens, if the user has signed in at an identity provider.
    pub fn signed_in(&self) -> Option<&Arc<SignedIn>> {
        match &self.credential {
            Credential::SignedIn(signed_in) => Some(signed_in),
            _ => None,
        }
    }

    /// Fails while a sign-in's access token has expired, so that nothing cached is shown either.
    pub fn require_valid_token(&self) -> Result<()> {
        self.signed_in().map_or(Ok(()), |signed_in| signed_in.require_valid_token())
    }

    /// Updates [`Session::groups`]. They are only shown, so a failure leaves them as they are.
    pub async fn read_groups(&self) {
        let has_token = matches!(self.credential, Credential::Token(_) | Credential::SignedIn(_));
        if has_token && let Ok(described) = self.client().describe_session().await {
            *self.groups.lock() = described.groups;
        }
    }

    fn idle_time(&self) -> Duration {
        self.used.lock().elapsed()
    }

    pub fn has_ended(&self) -> bool {
        self.has_ended.load(Ordering::Relaxed)
            || self.signed_in().is_some_and(|signed_in| signed_in.has_ended())
    }

    /// Replaces the client with one that has just logged in. Refused credentials end the session.
    async fn log_in_again(&self) {
        let listener = self.clients.lock().listener.clone();
        let Ok(client) = self.credential.client(&self.env, &listener) else { return };
        match client.refresh().await {
            Ok(_) => {
                let mut clients = self.clients.lock();
                clients.kafka = client;
                clients.reading = None;
            }
            // A token that has expired during an outage of the provider may still be refreshed.
            Err(error @ ClientError::Authentication { .. }) if self.require_valid_token().is_ok() => {
                tracing::info!(user = self.user, %error, "ended a session whose credentials the cluster refuses");
                self.has_ended.store(true, Ordering::Relaxed);
            }
            Err(error) => {
                tracing::debug!(%error, "failed to log in again; keeping the session's connections")
            }
        }
    }
}

/// Samples the cluster and checks the credentials, until the session ends.
async fn maintain(session: Weak<Session>) {
    let mut logged_in = Instant::now();
    let mut token: Option<Secret> = None;
    while let Some(session) = session.upgrade().filter(|session| !session.has_ended()) {
        // The connections of a sign-in follow its token, also where the brokers let them outlive one.
        let current_token = session.signed_in().map(|signed_in| signed_in.access_token());
        let has_new_token =
            token.zip(current_token.as_ref()).is_some_and(|(old, new)| !old.matches(new.expose()));
        token = current_token;

        if has_new_token || logged_in.elapsed() >= LOGIN_INTERVAL {
            session.log_in_again().await;
            session.read_groups().await;
            logged_in = Instant::now();
        }
        if session.idle_time() < SAMPLING_MAX && session.require_valid_token().is_ok() {
            session.snapshots.sample(&session).await
        } else {
            session.snapshots.forget()
        }
        drop(session);
        tokio::time::sleep(SAMPLE_INTERVAL).await;
    }
}
