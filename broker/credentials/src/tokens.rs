//! Where a client gets its OAUTHBEARER tokens.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use client::TokenSource;
use futures::future::BoxFuture;
use model::TimestampMs;
use security::{Secret, oauth};
use serde_json::{Map, Value};
use tokio::sync::Mutex;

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

/// A file that holds a token, such as a service account's. It is read for every login.
#[derive(Debug)]
pub(crate) struct TokenFile(pub(crate) Endpoint);

impl TokenSource for TokenFile {
    fn token(&self) -> BoxFuture<'_, Result<Secret, String>> {
        Box::pin(async { Ok(file::ascii(&self.0.fetch(None).await?).trim().into()) })
    }
}

/// OAuth's client credentials grant.
#[derive(Debug)]
pub(crate) struct ClientCredentials {
    pub(crate) endpoint: Endpoint,
    pub(crate) client_id: String,
    pub(crate) client_secret: Secret,
    pub(crate) scope: Option<String>,
    /// A token, and when half of its lifetime has passed.
    pub(crate) cached: Mutex<Option<(Secret, TimestampMs)>>,
}

impl TokenSource for ClientCredentials {
    fn token(&self) -> BoxFuture<'_, Result<Secret, String>> {
        Box::pin(async {
            let mut cached = self.cached.lock().await;
            if let Some((token, _)) = cached.as_ref().filter(|(_, renew_at)| now() < *renew_at) {
                return Ok(token.clone());
            }
            let token =
                self.request().await.map_err(|error| format!("cannot get an OAuth token: {error}"))?;
            *cached =
                oauth::expiry(&token).map(|expiry| (token.clone(), TimestampMs(now().0.midpoint(expiry.0))));
            Ok(token)
        })
    }
}

impl ClientCredentials {
    async fn request(&self) -> Result<Secret, String> {
        let authorization = format!(
            "Basic {}",
            STANDARD.encode(format!("{}:{}", self.client_id, self.client_secret.expose()))
        );
        let scope = self.scope.iter().map(|scope| ("scope", scope));
        let form = form_urlencoded::Serializer::new(String::new())
            .append_pair("grant_type", "client_credentials")
            .extend_pairs(scope)
            .finish();
        let response: Value =
            serde_json::from_slice(&self.endpoint.fetch(Some((authorization, form))).await?)
                .unwrap_or_default();
        response["access_token"]
            .as_str()
            .map(Secret::from)
            .ok_or_else(|| format!("the response of {} has no access_token", self.endpoint))
    }
}
