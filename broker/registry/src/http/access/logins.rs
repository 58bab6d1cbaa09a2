//! The logins of callers, and how long they are used again.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::http::request::Parts;
use client::Client;
use env::machine::Machine;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use super::brokers::{self, Identity, LoginListener, Refusal, unauthorized};
use super::credentials::Credentials;
use crate::error::Result;

/// How long a login is used again. A replaced password or a refused certificate works for this long.
const SESSION_LIFETIME: Duration = Duration::from_secs(10);
/// The most sessions that have a connection each, and the most of any kind.
const CONNECTED_SESSIONS_MAX: usize = 256;
const SESSIONS_MAX: usize = 10_000;
/// The most logins in progress.
const LOGINS_MAX: usize = 8;
/// A refused login stays in progress for this long, which limits guessing and its cost for the brokers.
const REFUSAL_DELAY: Duration = Duration::from_millis(100);
/// How long a token with an unknown signing key waits for a broker to fetch its keys, which it does once a second at most.
const SIGNING_KEY_WAIT: Duration = Duration::from_secs(2);

/// Where callers are checked, and their recent sessions.
pub struct Logins {
    brokers: Option<Client<Machine>>,
    listener: Option<LoginListener>,
    /// With their ends, by the digest of their credentials.
    sessions: Mutex<BTreeMap<Vec<u8>, (Instant, Identity)>>,
    in_progress: Arc<Semaphore>,
}

impl Logins {
    /// Checks callers with DescribeAccess on the client `brokers`, and else at `listener`. `None` if there is neither.
    pub fn new(brokers: Option<Client<Machine>>, listener: Option<LoginListener>) -> Option<Self> {
        let in_progress = Semaphore::new(LOGINS_MAX).into();
        (brokers.is_some() || listener.is_some()).then(|| Self {
            brokers,
            listener,
            sessions: Mutex::default(),
            in_progress,
        })
    }

    /// Closes the connections of expired sessions.
    pub fn expire(&self) {
        self.sessions.lock().retain(|_, (end, _)| Instant::now() < *end);
    }

    fn session(&self, key: &[u8]) -> Option<Identity> {
        self.sessions
            .lock()
            .get(key)
            .filter(|(end, _)| Instant::now() < *end)
            .map(|(_, identity)| identity.clone())
    }

    pub(super) async fn log_in(&self, request: &Parts) -> Result<Identity> {
        let credentials = Credentials::from_request(request).ok_or_else(|| unauthorized(self.advice()))?;
        let mut result = self.session_or_check(&credentials).await;

        // The provider may have rotated its keys. The caller waits without a permit, so that it delays no other login.
        if result.as_ref().is_err_and(|refusal| refusal.has_unknown_key) {
            tokio::time::sleep(SIGNING_KEY_WAIT).await;
            result = self.session_or_check(&credentials).await;
        }
        result.map_err(|refusal| refusal.error)
    }

    async fn session_or_check(&self, credentials: &Credentials) -> std::result::Result<Identity, Refusal> {
        let key = credentials.digest();
        if let Some(identity) = self.session(&key) {
            return Ok(identity);
        }

        let permit = self.in_progress.clone().acquire_owned().await;
        if let Some(identity) = self.session(&key) {
            return Ok(identity);
        }

        // The delay also holds for a caller who disconnects.
        let delay = tokio::spawn(async move {
            tokio::time::sleep(REFUSAL_DELAY).await;
            permit
        });
        let (identity, lifetime) = self.check(credentials).await?;
        delay.abort();

        let count_max =
            if matches!(identity, Identity::LoggedIn(_)) { CONNECTED_SESSIONS_MAX } else { SESSIONS_MAX };
        let mut sessions = self.sessions.lock();
        if sessions.len() < count_max || sessions.contains_key(&key) {
            sessions.insert(key, (Instant::now() + lifetime.min(SESSION_LIFETIME), identity.clone()));
        }
        Ok(identity)
    }

    async fn check(&self, credentials: &Credentials) -> std::result::Result<(Identity, Duration), Refusal> {
        if let Some(client) = &self.brokers
            && let Some(identified) = brokers::identify(client, credentials).await?
        {
            return Ok(identified);
        }
        if let Some(listener) = &self.listener
            && let Some(identity) = listener.log_in(credentials).await?
        {
            return Ok((identity, SESSION_LIFETIME));
        }
        let reason = match self.brokers {
            Some(_) => {
                "the brokers cannot check credentials of this kind; upgrade them to Ottla 0.3.0 or later"
            }
            None => self.advice(),
        };
        Err(unauthorized(reason).into())
    }

    fn advice(&self) -> &'static str {
        match self.brokers {
            Some(_) => {
                "send what a listener of the cluster accepts: the name and password of a Kafka user with HTTP Basic, \
                 an OAuth token as Bearer, or a client certificate"
            }
            None => {
                "send the name and password of a Kafka user with HTTP Basic, or an OAuth token if the listener takes those"
            }
        }
    }
}
