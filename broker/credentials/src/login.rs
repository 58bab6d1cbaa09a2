//! A client's SASL login, from `sasl.jaas.config` and the keys beside it.

use std::sync::Arc;
use std::time::Duration;

use client::{Sasl, TokenSource};
use env::machine::TlsPolicy;
use security::Secret;
use security::jaas::JaasEntry;
use security::sasl::Mechanism;
use serde_json::{Map, Value};

use crate::tokens::{ClientCredentials, TokenFile, UnsecuredTokens};
use crate::{Endpoint, KeyError, Lookup, TlsSettings, given, kerberos};

const JAAS: &str = "sasl.jaas.config";
const TOKEN_URL: &str = "sasl.oauthbearer.token.endpoint.url";
const MODULES: [&str; 4] =
    ["PlainLoginModule", "ScramLoginModule", "OAuthBearerLoginModule", kerberos::MODULE];
/// The login callback handlers whose options are understood: Kafka's and Strimzi's.
const HANDLERS: [&str; 3] = [
    "OAuthBearerLoginCallbackHandler",
    "OAuthBearerUnsecuredLoginCallbackHandler",
    "JaasClientOauthLoginCallbackHandler",
];
const UNSECURED_LIFETIME_SECONDS: u64 = 3600;

/// Parses `sasl.jaas.config`; an entry without options if it is not set.
///
/// # Errors
/// If its syntax is wrong, or its login module is not one of Kafka's own.
pub fn jaas_entry(lookup: Lookup<'_>) -> Result<JaasEntry, KeyError> {
    let Some(text) = given(lookup, JAAS) else { return Ok(JaasEntry::default()) };
    let entry = JaasEntry::parse(&text).map_err(|reason| KeyError::new(JAAS, reason))?;
    check_supported(&entry).map_err(|reason| KeyError::new(JAAS, reason))?;
    Ok(entry)
}

pub(crate) fn check_supported(entry: &JaasEntry) -> Result<(), String> {
    match entry.module_name() {
        module if MODULES.contains(&module) => Ok(()),
        module => Err(format!(
            "the login module {module} is not supported; use one of Kafka's: {}",
            MODULES.join(", ")
        )),
    }
}

/// How to log in with `mechanism`; `None` if `entry` and the keys hold no credentials for it.
///
/// # Errors
/// The first key that is wrong.
pub fn client_login(
    mechanism: Mechanism,
    entry: &JaasEntry,
    lookup: Lookup<'_>,
) -> Result<Option<Sasl>, KeyError> {
    let password = || entry.option("username").map(str::to_owned).zip(entry.options.get("password").cloned());
    let is_token = entry.option("tokenauth").is_some_and(|value| value.eq_ignore_ascii_case("true"));
    Ok(match mechanism {
        Mechanism::Scram(mechanism) if is_token => {
            password().map(|(token_id, hmac)| Sasl::DelegationToken { mechanism, token_id, hmac })
        }
        _ if is_token => {
            let reason = format!("tokenauth=true needs SCRAM-SHA-512 or SCRAM-SHA-256, not {mechanism}");
            return Err(KeyError::new(JAAS, reason));
        }
        Mechanism::Plain => password().map(|(user, password)| Sasl::Plain { user, password }),
        Mechanism::Scram(mechanism) => {
            password().map(|(user, password)| Sasl::Scram { mechanism, user, password })
        }
        Mechanism::Gssapi => kerberos::client_login(entry, lookup)?,
        Mechanism::OAuthBearer => token_source(entry, lookup)?.map(|tokens| {
            let extensions =
                entry.with_prefix("extension_").chain(entry.with_prefix("unsecuredLoginExtension_"));
            Sasl::OAuthBearer {
                tokens,
                extensions: extensions
                    .map(|(key, value)| (key.to_owned(), value.expose().to_owned()))
                    .collect(),
            }
        }),
    })
}

fn token_source(entry: &JaasEntry, lookup: Lookup<'_>) -> Result<Option<Arc<dyn TokenSource>>, KeyError> {
    let handler_key = "sasl.login.callback.handler.class";
    if given(lookup, handler_key)
        .is_some_and(|class| !HANDLERS.iter().any(|handler| class.ends_with(handler)))
    {
        return Err(KeyError::new(
            handler_key,
            format!("Java classes cannot be loaded; remove it and set {TOKEN_URL}"),
        ));
    }

    // A key, or the JAAS options of Kafka's and of Strimzi's handler.
    let setting = |key: &str, options: &[&str]| {
        given(lookup, key).or_else(|| options.iter().find_map(|name| entry.option(name)).map(str::to_owned))
    };
    if let Some(token) = entry.options.get("oauth.access.token") {
        return Ok(Some(Arc::new(token.clone())));
    }

    let file = entry.option("oauth.access.token.location").map(|path| format!("file:{path}"));
    let Some(url) = setting(TOKEN_URL, &["oauth.token.endpoint.uri"]).or(file) else {
        return unsecured_tokens(entry);
    };

    let in_entry =
        |key: &str| entry.option(key).or_else(|| entry.option(&format!("oauth.{key}"))).map(str::to_owned);
    let mut tls = TlsSettings::read(&in_entry, Default::default())
        .map_err(|error| KeyError::new(JAAS, format!("{}: {}", error.key, error.reason)))?;
    tls.policy = TlsPolicy { checks_names: true, ..tls.policy };

    let endpoint = Endpoint::parse(&url, tls).map_err(|reason| KeyError::new(TOKEN_URL, reason))?;
    if endpoint.is_file() {
        return Ok(Some(Arc::new(TokenFile(endpoint))));
    }

    let id = setting("sasl.oauthbearer.client.credentials.client.id", &["clientId", "oauth.client.id"]);
    let secret = setting(
        "sasl.oauthbearer.client.credentials.client.secret",
        &["clientSecret", "oauth.client.secret"],
    );
    let (client_id, secret) = id.zip(secret).ok_or_else(|| {
        KeyError::new(TOKEN_URL, "needs sasl.oauthbearer.client.credentials.client.id and .client.secret; other grants are not supported")
    })?;
    let scope = setting("sasl.oauthbearer.scope", &["scope", "oauth.scope"]);
    Ok(Some(Arc::new(ClientCredentials {
        endpoint,
        client_id,
        client_secret: Secret::from(secret),
        scope,
        cached: Default::default(),
    })))
}

fn unsecured_tokens(entry: &JaasEntry) -> Result<Option<Arc<dyn TokenSource>>, KeyError> {
    let not_a_number = |name: &str| KeyError::new(JAAS, format!("the option {name} must be a number"));
    let mut claims = Map::new();
    for (name, value) in entry.with_prefix("unsecuredLoginStringClaim_") {
        claims.insert(name.to_owned(), value.expose().into());
    }
    for (name, value) in entry.with_prefix("unsecuredLoginNumberClaim_") {
        claims.insert(name.to_owned(), value.expose().parse::<f64>().map_err(|_| not_a_number(name))?.into());
    }

    for (name, value) in entry.with_prefix("unsecuredLoginListClaim_") {
        // The first character is the delimiter.
        let items = value
            .expose()
            .chars()
            .next()
            .into_iter()
            .flat_map(|delimiter| value.expose().split(delimiter).skip(1));
        claims.insert(name.to_owned(), items.collect::<Value>());
    }

    let name = "unsecuredLoginLifetimeSeconds";
    let seconds = entry
        .option(name)
        .map_or(Ok(UNSECURED_LIFETIME_SECONDS), str::parse)
        .map_err(|_| not_a_number(name))?;
    Ok((!claims.is_empty())
        .then(|| Arc::new(UnsecuredTokens { claims, lifetime: Duration::from_secs(seconds) }) as _))
}
