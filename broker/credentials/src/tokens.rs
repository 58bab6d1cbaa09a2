//! Where a client gets its OAUTHBEARER tokens.

use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use client::TokenSource;
use futures::future::BoxFuture;
use model::TimestampMs;
use security::{Secret, oauth};
use serde_json::{Map, Value};
use tokio::sync::Mutex;

use crate::endpoint::Call;
use crate::{Endpoint, file};

pub(crate) fn now() -> TimestampMs {
    TimestampMs(SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as i64))
}

/// Unsigned tokens for Kafka's unsecured validator.
#[derive(Debug)]
pub(crate) struct UnsecuredTokens {
    pub(crate) claims: Map<String, Value>,
    pub(crate) lifetime: Duration,
}

impl TokenSource for UnsecuredTokens {
    fn token(&self) -> BoxFuture<'_, Result<Secret, String>> {
        Box::pin(async { Ok(oauth::unsecured_token(self.claims.clone(), now(), self.lifetime)) })
    }
}

/// A token or a parameter of a token request.
#[derive(Debug)]
pub(crate) enum Text {
    Given(Secret),
    /// A file, such as a service account's token. It is read each time, because it is replaced before it expires.
    File(PathBuf),
}

impl From<&str> for Text {
    fn from(text: &str) -> Self {
        Self::Given(text.into())
    }
}

impl Text {
    pub(crate) fn read(&self) -> Result<Secret, String> {
        match self {
            Self::Given(text) => Ok(text.clone()),
            Self::File(path) => {
                let bytes = file::read(path).map_err(|error| error.to_string())?;
                Ok(file::ascii(&bytes).trim().into())
            }
        }
    }
}

impl TokenSource for Text {
    fn token(&self) -> BoxFuture<'_, Result<Secret, String>> {
        Box::pin(async { self.read() })
    }
}

/// A grant that is posted to a token endpoint.
#[derive(Debug)]
pub(crate) struct TokenRequest {
    endpoint: Endpoint,
    pub(crate) form: Vec<(&'static str, Text)>,
    /// The `Authorization` headers to try in turn; none if the form identifies the client.
    pub(crate) authorizations: Vec<Secret>,
    cache: Cache<Secret>,
}

impl TokenSource for TokenRequest {
    fn token(&self) -> BoxFuture<'_, Result<Secret, String>> {
        Box::pin(self.cache.get(async {
            let token =
                self.request().await.map_err(|error| format!("cannot get an OAuth token: {error}"))?;
            let expiry = oauth::expiry(&token);
            Ok((token, expiry))
        }))
    }
}

impl TokenRequest {
    pub(crate) fn new(endpoint: Endpoint) -> Self {
        Self { endpoint, form: Vec::new(), authorizations: Vec::new(), cache: Cache::default() }
    }

    async fn request(&self) -> Result<Secret, String> {
        let form = self.encoded_form()?;
        let post = |authorization: Option<&Secret>| {
            let headers = Vec::from_iter(authorization.map(|value| ("authorization", value.clone())));
            self.endpoint.send(Call { headers, form: Some(form.clone()), ..Call::default() })
        };

        let mut response = post(self.authorizations.first()).await;
        for authorization in self.authorizations.iter().skip(1) {
            if response.is_err() {
                response = post(Some(authorization)).await;
            }
        }

        let response: Value = serde_json::from_slice(&response?).unwrap_or_default();
        response["access_token"]
            .as_str()
            .map(Secret::from)
            .ok_or_else(|| format!("the response of {} has no access_token", self.endpoint))
    }

    fn encoded_form(&self) -> Result<String, String> {
        let mut form = form_urlencoded::Serializer::new(String::new());
        for (name, text) in &self.form {
            form.append_pair(name, text.read()?.expose());
        }
        Ok(form.finish())
    }
}

/// A credential that expires, with the time at which half of its lifetime has passed.
#[derive(Debug)]
pub(crate) struct Cache<T>(Mutex<Option<(T, TimestampMs)>>);

impl<T> Default for Cache<T> {
    fn default() -> Self {
        Self(Mutex::new(None))
    }
}

impl<T: Clone> Cache<T> {
    /// The cached credential, or else that of `fetch`, which is cached if it comes with an expiry. Concurrent logins
    /// wait for one fetch.
    pub(crate) async fn get(
        &self,
        fetch: impl Future<Output = Result<(T, Option<TimestampMs>), String>>,
    ) -> Result<T, String> {
        let mut cached = self.0.lock().await;
        if let Some((credential, _)) = cached.as_ref().filter(|(_, renew_at)| now() < *renew_at) {
            return Ok(credential.clone());
        }

        let (credential, expiry) = fetch.await?;
        *cached = expiry.map(|expiry| (credential.clone(), TimestampMs(now().0.midpoint(expiry.0))));
        Ok(credential)
    }
}
