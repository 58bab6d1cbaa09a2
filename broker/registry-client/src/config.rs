//! The registry's addresses and credentials, from the keys of Confluent's clients.

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use credentials::{KeyError, Lookup, TlsSettings, jaas_entry};
use env::machine::ClientAuth;
use http_client::Uri;
use http_client::header::HeaderValue;
use percent_encoding::percent_decode_str;

use crate::Error;

/// The address of the registry of `ottla up`.
pub const DEFAULT_URL: &str = "http://127.0.0.1:8081";

const PREFIX: &str = "schema.registry.";
const SOURCE: &str = "basic.auth.credentials.source";
const USER_INFO: &str = "basic.auth.user.info";
const TOKEN: &str = "bearer.auth.token";
const TOKEN_SOURCE: &str = "bearer.auth.credentials.source";
const IDENTITY_POOL: &str = "bearer.auth.identity.pool.id";
const TOKEN_FILE: &str = "ottla.bearer.auth.token.file";

/// How to reach a registry.
#[derive(Clone, Debug)]
pub struct Config {
    pub(crate) addresses: Vec<Address>,
    pub(crate) tls: TlsSettings,
    pub(crate) timeout: Duration,
    /// A file with a token that is renewed, for the addresses with TLS and without another login.
    token_file: Option<PathBuf>,
}

/// A base URL, and the login that is sent to it.
#[derive(Clone, Debug)]
pub(crate) struct Address {
    pub(crate) is_tls: bool,
    pub(crate) authority: String,
    pub(crate) host: String,
    pub(crate) port: u16,
    /// Empty, or a prefix such as `/apis/ccompat/v7`.
    pub(crate) path: String,
    /// Marked as sensitive, which hides it from debug output.
    pub(crate) authorization: Option<HeaderValue>,
}

impl Config {
    /// Reads the keys of a client's properties. `urls`, separated by commas, replace
    /// `schema.registry.url`. `timeout` limits each call.
    pub fn read(urls: Option<&str>, lookup: Lookup<'_>, timeout: Duration) -> Result<Self, Error> {
        let prefixed = |key: &str| lookup(&format!("{PREFIX}{key}"));
        let configured = prefixed("url").filter(|urls| !urls.trim().is_empty());
        let urls = urls.or(configured.as_deref()).unwrap_or(DEFAULT_URL);
        let parsed: Vec<_> = urls.split(',').map(|url| parse_url(url.trim())).collect::<Option<_>>().ok_or_else(|| {
            // The text is not shown, because it may have a password.
            Error::Config(format!(
                "the URL of the schema registry is invalid; write it as {DEFAULT_URL} or https://HOST:PORT, and \
                 percent-encode a user name and password in it"
            ))
        })?;

        refuse_other_identities(lookup)?;

        let mut addresses = Vec::new();
        for (address, own) in &parsed {
            // Replicas usually share a login, but one that is given for TLS is never sent without it.
            let shared = || {
                parsed
                    .iter()
                    .find_map(|(other, login)| login.clone().filter(|_| address.is_tls || !other.is_tls))
            };
            let authorization = authorization(own.clone().or_else(shared), lookup)?;
            addresses.push(Address { authorization, ..address.clone() });
        }

        let has_tls = addresses.iter().any(|address| address.is_tls);
        let tls = if has_tls {
            TlsSettings::read_for_client(&prefixed)
        } else {
            TlsSettings::read(&prefixed, ClientAuth::None)
        };
        let tls =
            tls.map_err(|KeyError { key, reason }| Error::Config(format!("{PREFIX}{key}: {reason}")))?;
        let token_file = lookup(TOKEN_FILE).filter(|path| !path.is_empty()).map(PathBuf::from);
        Ok(Self { addresses, tls, timeout, token_file })
    }

    /// The header for the token that is now in the token file, if there is such a file.
    pub(crate) fn read_token(&self) -> Result<Option<HeaderValue>, Error> {
        let Some(path) = &self.token_file else { return Ok(None) };
        let token = credentials::read_small_file(path)
            .map_err(|error| Error::Config(format!("{TOKEN_FILE}: {error}")))?;

        let mut value = HeaderValue::from_bytes(&[b"Bearer ", token.trim_ascii()].concat())
            .map_err(|_| Error::Config(format!("{TOKEN_FILE}: {} must have one line", path.display())))?;
        value.set_sensitive(true);
        Ok(Some(value))
    }

    /// The addresses, for messages.
    pub(crate) fn urls(&self) -> String {
        self.addresses.iter().map(Address::to_string).collect::<Vec<_>>().join(",")
    }
}

/// The address, and `user:password` if the URL has them. Without a scheme, it is `http`.
fn parse_url(url: &str) -> Option<(Address, Option<Vec<u8>>)> {
    let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
    let is_tls = ["http", "https"].iter().position(|known| scheme.eq_ignore_ascii_case(known))? == 1;
    let (login, rest) = rest.rsplit_once('@').map_or((None, rest), |(login, rest)| (Some(login), rest));
    let uri = format!("http://{rest}").parse::<Uri>().ok().filter(|uri| uri.query().is_none())?;
    let authority = uri.authority()?.as_str();
    let host = uri.host().filter(|host| !host.is_empty())?;
    let address = Address {
        is_tls,
        authority: authority.to_owned(),
        host: host.trim_matches(['[', ']']).to_owned(),
        port: if authority == host { if is_tls { 443 } else { 80 } } else { uri.port_u16()? },
        path: uri.path().trim_end_matches('/').to_owned(),
        authorization: None,
    };
    Some((address, login.map(|login| percent_decode_str(login).collect())))
}

/// Refuses the keys with which Confluent's clients get a token or select an identity. Without them, the requests would
/// be another user's.
fn refuse_other_identities(lookup: Lookup<'_>) -> Result<(), Error> {
    let given = |key: &str| {
        lookup(&format!("{PREFIX}{key}")).or_else(|| lookup(key)).filter(|value| !value.is_empty())
    };

    let source = given(TOKEN_SOURCE).unwrap_or_else(|| "STATIC_TOKEN".to_owned());
    if !source.eq_ignore_ascii_case("STATIC_TOKEN") && given(TOKEN_FILE).is_none() {
        return Err(Error::Config(format!(
            "{TOKEN_SOURCE}: only STATIC_TOKEN is supported; put a token into {TOKEN}, or its path into {TOKEN_FILE}"
        )));
    }

    if given(IDENTITY_POOL).is_some() {
        return Err(Error::Config(format!(
            "{IDENTITY_POOL}: identity pools are not supported; remove it, and log in with {USER_INFO}"
        )));
    }
    Ok(())
}

/// The header for a URL's `user:password`, or else for the password or the token of the properties.
fn authorization(login: Option<Vec<u8>>, lookup: Lookup<'_>) -> Result<Option<HeaderValue>, Error> {
    let login = match login {
        Some(login) => Some(login),
        None => configured_login(lookup)
            .map_err(|KeyError { key, reason }| Error::Config(format!("{key}: {reason}")))?,
    };
    let token = lookup(&format!("{PREFIX}{TOKEN}"))
        .or_else(|| lookup(TOKEN))
        .filter(|token| !token.trim().is_empty());
    let basic = login.map(|login| format!("Basic {}", STANDARD.encode(login)));
    let Some(text) = basic.or(token.map(|token| format!("Bearer {}", token.trim()))) else { return Ok(None) };
    let mut value =
        HeaderValue::try_from(text).map_err(|_| Error::Config(format!("{TOKEN}: must be one line")))?;
    value.set_sensitive(true);
    Ok(Some(value))
}

/// `user:password` from the properties, if they have a login for the registry.
fn configured_login(lookup: Lookup<'_>) -> Result<Option<Vec<u8>>, KeyError> {
    let given = |key: &str| {
        lookup(&format!("{PREFIX}{key}")).or_else(|| lookup(key)).filter(|value| !value.is_empty())
    };
    let login = match (given(SOURCE).map(|source| source.to_uppercase()).as_deref(), given(USER_INFO)) {
        (None, None) | (Some("URL"), _) => return Ok(None),
        (None | Some("USER_INFO"), info) => info
            .filter(|info| info.contains(':'))
            .ok_or_else(|| KeyError::new(USER_INFO, "must be USER:PASSWORD"))?,
        (Some("SASL_INHERIT"), _) => {
            let entry = jaas_entry(lookup)?;
            let (user, password) =
                entry.option("username").zip(entry.option("password")).ok_or_else(|| {
                    KeyError::new(SOURCE, "SASL_INHERIT needs a username and a password in sasl.jaas.config")
                })?;
            format!("{user}:{password}")
        }
        _ => return Err(KeyError::new(SOURCE, "must be USER_INFO, SASL_INHERIT or URL")),
    };
    Ok(Some(login.into_bytes()))
}

impl fmt::Display for Address {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}://{}{}", if self.is_tls { "https" } else { "http" }, self.authority, self.path)
    }
}
