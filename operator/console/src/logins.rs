//! Logins, and the sessions by their cookies. They are in memory only: a restart logs everyone out.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use client::{Client, ClientError};
use env::machine::Machine;
use parking_lot::Mutex;
use security::certificate::CertificateIdentity;
use serde::Deserialize;
use tokio::sync::Semaphore;

use crate::error::{Error, Kind, Result};
use crate::session::{Credential, Session};
use crate::signed_in::SignedIn;
use crate::target::{Listener, Target};

/// A further login ends the session that has been idle for longest.
const SESSIONS_MAX: usize = 64;
/// How long a login lasts without a request.
const IDLE_MAX: Duration = Duration::from_secs(30 * 60);
const AGE_MAX: Duration = Duration::from_secs(12 * 3600);
const LOGINS_IN_PROGRESS_MAX: usize = 8;
/// The most failed logins of one user name within [`FAILURE_WINDOW`].
const FAILURES_MAX: u32 = 10;
const FAILURE_WINDOW: Duration = Duration::from_secs(60);
const FAILING_NAMES_MAX: usize = 10_000;
const USER_BYTES_MAX: usize = 1024;

/// The login form.
#[derive(Deserialize)]
#[serde(tag = "method", rename_all = "camelCase")]
pub enum Form {
    Password { user: String, password: String },
    Token { token: String },
    Certificate { certificate: String, key: String },
}

/// The cluster's key and the digest of the cookie, which is empty for a cluster without logins.
type SessionKey = (String, Vec<u8>);

/// One cookie. It expires by itself, however much other logins use its session.
struct Login {
    session: Arc<Session>,
    started: Instant,
    used: Instant,
}

impl Login {
    fn has_ended(&self) -> bool {
        self.session.has_ended() || self.used.elapsed() > IDLE_MAX || self.started.elapsed() > AGE_MAX
    }
}

pub struct Logins {
    env: Machine,
    sessions: Mutex<HashMap<SessionKey, Login>>,
    /// By the cluster's key and the user name: the time of the first failure, and their number.
    failures: Mutex<HashMap<(String, String), (Instant, u32)>>,
    in_progress: Semaphore,
}

fn key(target: &Target, cookie: &str) -> SessionKey {
    (target.key.clone(), digest(&SHA256, cookie.as_bytes()).as_ref().to_vec())
}

impl Logins {
    pub fn new(env: Machine) -> Self {
        let in_progress = Semaphore::new(LOGINS_IN_PROGRESS_MAX);
        Self { env, sessions: Mutex::default(), failures: Mutex::default(), in_progress }
    }

    /// The session of a cookie.
    pub fn find(&self, target: &Target, cookie: &str) -> Option<Arc<Session>> {
        self.live(&key(target, cookie))
    }

    /// The session that all visitors of a cluster without logins share.
    pub fn shared(&self, target: &Target, listener: &Listener) -> Result<Arc<Session>> {
        let key = (target.key.clone(), Vec::new());
        if let Some(session) = self.live(&key) {
            return Ok(session);
        }
        let client = Credential::FromProperties.client(&self.env, listener)?;
        Ok(self.insert(key, None, Credential::FromProperties, listener, client))
    }

    /// Logs in at each listener that takes such credentials until one accepts them. Returns the session's cookie.
    pub async fn log_in(&self, target: &Target, form: Form) -> Result<String> {
        let (user, credential) = read(form)?;
        let _permit = self.in_progress.try_acquire().map_err(|_| {
            Kind::Busy
                .error(format!("{LOGINS_IN_PROGRESS_MAX} logins are in progress. Try again in a moment."))
        })?;
        let name = (target.key.clone(), user.clone());
        self.count_attempt(&name)?;

        let mut failure = Kind::Invalid.error("No listener of this cluster takes such credentials.");
        for listener in target.listeners.iter().filter(|listener| listener.method() == credential.method()) {
            let client = credential.client(&self.env, listener)?;
            match client.refresh().await {
                Ok(_) => {
                    tracing::info!(cluster = target.key, user, "logged in");
                    self.failures.lock().remove(&name);
                    let cookie = random_text()?;
                    let session = self.insert(key(target, &cookie), Some(user), credential, listener, client);
                    session.read_groups().await;
                    return Ok(cookie);
                }
                Err(error @ ClientError::Authentication { .. }) => {
                    tracing::info!(cluster = target.key, user, %error, "login failed");
                    failure = Kind::Login.error(format!("The login failed: {error}"));
                }
                Err(error) if failure.kind != Kind::Login => failure = Error::from(error),
                Err(_) => {}
            }
        }
        Err(failure)
    }

    /// Logs in with the access token of a sign-in, at the listener that names its provider. Returns the session's cookie.
    pub async fn sign_in(&self, target: &Target, signed_in: Arc<SignedIn>) -> Result<String> {
        let (listener, _) = target.sign_in_listener()?;
        let token_name = token_name(signed_in.access_token().expose());
        let credential = Credential::SignedIn(signed_in);
        let client = credential.client(&self.env, listener)?;
        client.refresh().await.map_err(|error| match error {
            ClientError::Authentication { .. } => {
                tracing::info!(cluster = target.key, %error, "login failed after a sign-in");
                Kind::Refused.error(format!(
                    "You have signed in, but the cluster refuses the token: {error}. Ask an administrator to compare \
                     the listener's audience and claims with the token's."
                ))
            }
            error => Error::from(error),
        })?;

        // Only Ottla's brokers report the principal.
        let user = match client.describe_session().await {
            Ok(session) => session.principal.strip_prefix("User:").unwrap_or(&session.principal).to_owned(),
            Err(_) => token_name,
        };
        tracing::info!(cluster = target.key, user, "signed in");
        let cookie = random_text()?;
        let session = self.insert(key(target, &cookie), Some(user), credential, listener, client);
        session.read_groups().await;
        Ok(cookie)
    }

    pub fn log_out(&self, target: &Target, cookie: &str) {
        let Some(login) = self.sessions.lock().remove(&key(target, cookie)) else { return };
        if let Some(signed_in) = login.session.signed_in() {
            tokio::spawn(Arc::clone(signed_in).revoke());
        }
    }

    /// Closes the connections of the sessions that have ended, and forgets their credentials.
    pub fn expire(&self) {
        self.sessions.lock().retain(|_, login| !login.has_ended());
        self.failures.lock().retain(|_, (since, _)| since.elapsed() < FAILURE_WINDOW);
    }

    fn live(&self, key: &SessionKey) -> Option<Arc<Session>> {
        let mut sessions = self.sessions.lock();
        let login = sessions.get_mut(key).filter(|login| !login.has_ended())?;
        login.used = Instant::now();
        Some(Arc::clone(&login.session))
    }

    /// Adds a login that the cluster has accepted. It joins the session of the same credentials, if there is one.
    fn insert(
        &self,
        key: SessionKey,
        user: Option<String>,
        credential: Credential,
        listener: &Listener,
        client: Client<Machine>,
    ) -> Arc<Session> {
        let mut sessions = self.sessions.lock();
        let same = sessions.iter().find(|((cluster, _), login)| {
            *cluster == key.0 && !login.has_ended() && login.session.was_opened_with(&credential, listener)
        });
        let session = match same {
            Some((_, login)) => Arc::clone(&login.session),
            None => Session::start(&self.env, user, credential, listener.clone(), client),
        };
        if sessions.len() >= SESSIONS_MAX
            && let Some(idlest) = sessions.iter().min_by_key(|(_, it)| it.used).map(|(key, _)| key.clone())
        {
            sessions.remove(&idlest);
        }

        let now = Instant::now();
        sessions.insert(key, Login { session: Arc::clone(&session), started: now, used: now });
        session
    }

    /// Counts an attempt as a failure until it succeeds.
    fn count_attempt(&self, name: &(String, String)) -> Result<()> {
        let mut failures = self.failures.lock();
        let is_full = failures.len() >= FAILING_NAMES_MAX && !failures.contains_key(name);
        if is_full || failures.get(name).is_some_and(|(_, count)| *count >= FAILURES_MAX) {
            return Err(Kind::Busy.error("Too many logins have failed. Wait a minute, and try again."));
        }
        failures.entry(name.clone()).or_insert((Instant::now(), 0)).1 += 1;
        Ok(())
    }
}

/// The user's name for display, and the credential.
fn read(form: Form) -> Result<(String, Credential)> {
    let require =
        |is_valid: bool, message: &str| is_valid.then_some(()).ok_or_else(|| Kind::Invalid.error(message));
    Ok(match form {
        Form::Password { user, password } => {
            let is_valid = |text: &str| !text.is_empty() && !text.contains('\0');
            require(is_valid(&user) && is_valid(&password), "Enter a user name and a password.")?;
            require(user.len() <= USER_BYTES_MAX, "The user name is longer than 1,024 bytes.")?;
            (user.clone(), Credential::Password { user, password: password.into() })
        }
        Form::Token { token } => {
            let token = token.trim();
            require(!token.is_empty(), "Enter an OAuth access token.")?;
            (token_name(token), Credential::Token(token.into()))
        }
        Form::Certificate { certificate, key } => {
            require(key.contains("PRIVATE KEY-----"), "The key is not in PEM format. Choose user.key.")?;
            let name = subject(&certificate).ok_or_else(|| {
                Kind::Invalid.error("The certificate is not valid or not in PEM format. Choose user.crt.")
            })?;
            (name, Credential::Certificate { certificate, key: key.into() })
        }
    })
}

fn token_name(token: &str) -> String {
    format!("token {}", fingerprint(token))
}

/// The subject of the first certificate in a PEM file.
fn subject(pem: &str) -> Option<String> {
    let (body, _) = pem.split_once("-----BEGIN CERTIFICATE-----")?.1.split_once("-----END")?;
    let der = BASE64_STANDARD.decode(body.split_whitespace().collect::<String>()).ok()?;
    Some(CertificateIdentity::parse(&der)?.subject)
}

/// Eight characters that tell texts apart without revealing them.
pub fn fingerprint(text: &str) -> String {
    digest(&SHA256, text.as_bytes()).as_ref()[..4].iter().map(|byte| format!("{byte:02x}")).collect()
}

/// 256 random bits, which fit into a cookie or a URL.
pub fn random_text() -> Result<String> {
    let mut random = [0; 32];
    aws_lc_rs::rand::fill(&mut random)
        .map_err(|_| Kind::Unavailable.error("The console cannot get random numbers. Try again."))?;
    Ok(BASE64_URL_SAFE_NO_PAD.encode(random))
}
