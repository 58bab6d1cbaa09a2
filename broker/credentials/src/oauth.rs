//! A client's OAUTHBEARER login, from the options of Kafka's and of Strimzi's login callback handler.
//!
//! Where a file has the options of both, those of the handler that it names come first.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use client::{Sasl, TokenSource};
use security::Secret;
use serde_json::{Map, Value};

use crate::aws::{self, LoginForm};
use crate::options::{self, AWS_HANDLER, JAAS, KAFKA_HANDLER, Options, STRIMZI_HANDLER, UNSECURED_HANDLER};
use crate::tokens::{Text, TokenRequest, UnsecuredTokens};
use crate::{Endpoint, KeyError, TlsSettings};

pub(crate) const TOKEN_URL: &str = "sasl.oauthbearer.token.endpoint.url";
pub(crate) const CLIENT_ID: &str = "sasl.oauthbearer.client.credentials.client.id";
const CLIENT_SECRET: &str = "sasl.oauthbearer.client.credentials.client.secret";
const URLENCODE: &str = "sasl.oauthbearer.header.urlencode";
const ASSERTION_FILE: &str = "sasl.oauthbearer.assertion.file";
/// The keys with which a client would sign its own assertions.
const SIGNING_KEYS: [&str; 3] = [
    "sasl.oauthbearer.assertion.claim.iss",
    "sasl.oauthbearer.assertion.private.key.file",
    "sasl.oauthbearer.assertion.private.key.pem",
];

const JWT_BEARER_RETRIEVER: &str = "JwtBearerJwtRetriever";
const RETRIEVERS: [&str; 4] =
    ["DefaultJwtRetriever", "ClientCredentialsJwtRetriever", "FileJwtRetriever", JWT_BEARER_RETRIEVER];
/// The validators that check only the form of a token, which the broker checks too.
const VALIDATORS: [&str; 2] = ["DefaultJwtValidator", "ClientJwtValidator"];

const CLIENT_CREDENTIALS_GRANT: &str = "client_credentials";
const JWT_BEARER_GRANT: &str = "urn:ietf:params:oauth:grant-type:jwt-bearer";
const JWT_ASSERTION_TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
const UNSECURED_LIFETIME_SECONDS: u64 = 3600;
/// The options of Strimzi that decide whose token is used, and for what.
const STRIMZI_IDENTITY_OPTIONS: [&str; 8] = [
    "oauth.access.token",
    "oauth.access.token.location",
    "oauth.refresh.token",
    "oauth.refresh.token.location",
    "oauth.password.grant.username",
    "oauth.client.id",
    "oauth.audience",
    "oauth.scope",
];

/// The parameters of a token request.
type Form = Vec<(&'static str, Text)>;

/// `None` if the options name no source of tokens.
pub(crate) fn login(options: &Options<'_>) -> Result<Option<Sasl>, KeyError> {
    let handler = options::login_handler(options.lookup)?;
    let settings = Settings { options, handler };
    let tokens = match handler {
        Some(AWS_HANDLER) => return aws::login(options, LoginForm::Bearer).map(Some),
        Some(UNSECURED_HANDLER) => unsecured_tokens(options)?,
        _ => settings.token_source()?,
    };

    let mut extensions = BTreeMap::new();
    for prefix in ["extension_", "unsecuredLoginExtension_", "oauth.sasl.extension."] {
        let pairs = options.with_prefix(prefix).into_iter();
        extensions.extend(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())));
    }
    Ok(tokens.map(|tokens| Sasl::OAuthBearer { tokens, extensions }))
}

struct Settings<'a> {
    options: &'a Options<'a>,
    handler: Option<&'static str>,
}

impl Settings<'_> {
    fn token_source(&self) -> Result<Option<Arc<dyn TokenSource>>, KeyError> {
        self.refuse_strimzi_variables()?;
        let lookup = self.options.lookup;
        options::class(lookup, "sasl.oauthbearer.jwt.validator.class", &VALIDATORS)?;
        let retriever = options::class(lookup, "sasl.oauthbearer.jwt.retriever.class", &RETRIEVERS)?;

        if let Some(token) = self.strimzi_text("oauth.access.token") {
            return Ok(Some(Arc::new(token)));
        }
        let Some(url) = self.setting(TOKEN_URL, None, "oauth.token.endpoint.uri") else {
            return unsecured_tokens(self.options);
        };

        let endpoint = Endpoint::parse(&url, self.endpoint_tls()?);
        let endpoint = endpoint.map_err(|reason| KeyError::new(TOKEN_URL, reason))?;
        if let Some(path) = endpoint.file() {
            return Ok(Some(Arc::new(Text::File(path.to_owned()))));
        }

        let mut request = TokenRequest::new(endpoint);
        if self.is_jwt_bearer_grant(retriever)? {
            let assertion = self.kafka_assertion()?.ok_or_else(|| {
                KeyError::new(ASSERTION_FILE, "is missing; the jwt-bearer grant needs a signed assertion")
            })?;
            request.form = vec![("grant_type", Text::from(JWT_BEARER_GRANT)), ("assertion", assertion)];
        } else {
            self.add_grant_and_client(&mut request)?;
        }

        let scope = self.setting("sasl.oauthbearer.scope", Some("scope"), "oauth.scope");
        request.form.extend(scope.map(|scope| ("scope", Text::from(scope.as_str()))));
        request
            .form
            .extend(self.strimzi("oauth.audience").map(|audience| ("audience", Text::from(audience))));
        Ok(Some(Arc::new(request)))
    }

    /// Strimzi's handler prefers these variables to its options, so ignoring one could log in as another principal.
    fn refuse_strimzi_variables(&self) -> Result<(), KeyError> {
        for option in STRIMZI_IDENTITY_OPTIONS.into_iter().filter(|_| self.is_strimzi()) {
            let variable = option.replace('.', "_").to_uppercase();
            let Some(value) = (self.options.variable)(&variable).filter(|value| !value.is_empty()) else {
                continue;
            };
            if self.options.entry.option(option) != Some(&value) {
                let reason =
                    format!("the variable {variable} is not read; unset it, and set the option {option}");
                return Err(KeyError::new(JAAS, reason));
            }
        }
        Ok(())
    }

    /// Says for whom the token is requested, and how the client proves its own identity.
    fn add_grant_and_client(&self, request: &mut TokenRequest) -> Result<(), KeyError> {
        let user_grant = self.user_grant()?;
        let is_for_user = user_grant.is_some();
        request.form = user_grant.unwrap_or_else(|| {
            let grant = self.strimzi("oauth.client.credentials.grant.type");
            vec![("grant_type", Text::from(grant.unwrap_or(CLIENT_CREDENTIALS_GRANT)))]
        });

        // Kafka prefers an assertion to a secret, and Strimzi a secret to an assertion.
        let id = self.setting(CLIENT_ID, Some("clientId"), "oauth.client.id");
        let mut assertion = if self.is_strimzi() { None } else { self.kafka_assertion()? };
        if assertion.is_none() {
            let secret = self.setting(CLIENT_SECRET, Some("clientSecret"), "oauth.client.secret");
            if let Some((id, secret)) = id.as_deref().zip(secret) {
                request.authorizations = self.basic_headers(id, &secret)?;
                return Ok(());
            }
            assertion = self.strimzi_text("oauth.client.assertion");
        }

        let is_public_client = is_for_user && id.is_some();
        if assertion.is_none() && !is_public_client {
            return Err(KeyError::new(TOKEN_URL, format!("needs {CLIENT_ID} and .client.secret")));
        }

        request.form.extend(id.map(|id| ("client_id", Text::from(id.as_str()))));
        if let Some(assertion) = assertion {
            let kind = self.strimzi("oauth.client.assertion.type").unwrap_or(JWT_ASSERTION_TYPE);
            request
                .form
                .extend([("client_assertion_type", Text::from(kind)), ("client_assertion", assertion)]);
        }
        Ok(())
    }

    /// The grant with which the client acts for a person, in Strimzi's order.
    fn user_grant(&self) -> Result<Option<Form>, KeyError> {
        if let Some(token) = self.strimzi_text("oauth.refresh.token") {
            return Ok(Some(vec![("grant_type", Text::from("refresh_token")), ("refresh_token", token)]));
        }

        match (self.strimzi("oauth.password.grant.username"), self.strimzi("oauth.password.grant.password")) {
            (None, None) => Ok(None),
            (Some(user), Some(password)) => Ok(Some(vec![
                ("grant_type", Text::from("password")),
                ("username", Text::from(user)),
                ("password", Text::from(password)),
            ])),
            _ => Err(KeyError::new(JAAS, "set both oauth.password.grant.username and .password, or neither")),
        }
    }

    fn is_jwt_bearer_grant(&self, retriever: Option<&str>) -> Result<bool, KeyError> {
        // librdkafka selects the grant with this key, and Java with the class.
        let key = "sasl.oauthbearer.grant.type";
        match self.options.key(key).as_deref() {
            Some(JWT_BEARER_GRANT) => Ok(true),
            None | Some(CLIENT_CREDENTIALS_GRANT) => Ok(retriever == Some(JWT_BEARER_RETRIEVER)),
            Some(_) => {
                Err(KeyError::new(key, format!("must be {CLIENT_CREDENTIALS_GRANT} or {JWT_BEARER_GRANT}")))
            }
        }
    }

    fn kafka_assertion(&self) -> Result<Option<Text>, KeyError> {
        if let Some(path) = self.options.key(ASSERTION_FILE) {
            return Ok(Some(Text::File(path.into())));
        }
        match SIGNING_KEYS.into_iter().find(|key| self.options.key(key).is_some()) {
            Some(key) => Err(KeyError::new(
                key,
                format!("signing assertions is not supported; put a signed one into {ASSERTION_FILE}"),
            )),
            None => Ok(None),
        }
    }

    /// The `Authorization` headers to try. RFC 6749 has the id and the secret form-encoded, which some providers need and
    /// others do not understand.
    fn basic_headers(&self, id: &str, secret: &str) -> Result<Vec<Secret>, KeyError> {
        let encode = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
        let plain = format!("{id}:{secret}");
        let encoded = format!("{}:{}", encode(id), encode(secret));

        let mut logins = match self.options.key(URLENCODE).map(|value| value.to_lowercase()).as_deref() {
            Some("true") => vec![encoded],
            // Strimzi has no option for it: its newer releases encode, and its older ones do not.
            None if self.is_strimzi() => vec![plain, encoded],
            None | Some("false") => vec![plain],
            Some(_) => return Err(KeyError::new(URLENCODE, "must be true or false")),
        };
        logins.dedup();
        Ok(logins.iter().map(|login| format!("Basic {}", STANDARD.encode(login)).into()).collect())
    }

    /// The token endpoint's stores, which are JAAS options. Its host name is always verified.
    fn endpoint_tls(&self) -> Result<TlsSettings, KeyError> {
        let in_entry = |key: &str| {
            let mut names = [key.to_owned(), format!("oauth.{key}")];
            if self.is_strimzi() {
                names.reverse();
            }

            let name = names.iter().find(|name| self.options.entry.option(name).is_some())?;

            // The option that would skip the verification stays unused, and so gets a warning.
            let is_empty = self.options.entry.option(name) == Some("");
            if is_empty && key == "ssl.endpoint.identification.algorithm" {
                return None;
            }
            self.options.option(name).map(str::to_owned)
        };
        let tls = TlsSettings::read_for_client(&in_entry);
        tls.map_err(|error| KeyError::new(JAAS, format!("{}: {}", error.key, error.reason)))
    }

    /// A setting that Kafka has as a key and perhaps as a JAAS option, and Strimzi as another option.
    fn setting(&self, key: &str, kafka_option: Option<&str>, strimzi_option: &str) -> Option<String> {
        let option = |name: &str| self.options.option(name).map(str::to_owned);
        let kafka = || self.options.key(key).or_else(|| option(kafka_option?));
        if self.is_strimzi() {
            option(strimzi_option).or_else(kafka)
        } else {
            kafka().or_else(|| option(strimzi_option))
        }
    }

    /// An option that only Strimzi has. A complete login for Kafka's handler ignores it, as in Java.
    fn strimzi(&self, name: &str) -> Option<&str> {
        let has_kafka_client =
            self.options.entry.option("clientId").is_some() || self.options.key(CLIENT_ID).is_some();
        if self.handler == Some(KAFKA_HANDLER) && has_kafka_client {
            return None;
        }
        self.options.option(name)
    }

    /// A token of Strimzi's: the file in `name.location`, or else the value of `name`.
    fn strimzi_text(&self, name: &str) -> Option<Text> {
        let file = self.strimzi(&format!("{name}.location")).map(|path| Text::File(path.into()));
        file.or_else(|| self.strimzi(name).map(Text::from))
    }

    fn is_strimzi(&self) -> bool {
        self.handler == Some(STRIMZI_HANDLER)
    }
}

fn unsecured_tokens(options: &Options<'_>) -> Result<Option<Arc<dyn TokenSource>>, KeyError> {
    let not_a_number = |name: &str| KeyError::new(JAAS, format!("the option {name} must be a number"));
    let mut claims = Map::new();
    for (name, value) in options.with_prefix("unsecuredLoginStringClaim_") {
        claims.insert(name.to_owned(), value.into());
    }
    for (name, value) in options.with_prefix("unsecuredLoginNumberClaim_") {
        claims.insert(name.to_owned(), value.parse::<f64>().map_err(|_| not_a_number(name))?.into());
    }

    for (name, value) in options.with_prefix("unsecuredLoginListClaim_") {
        // The first character is the delimiter.
        let items = value.chars().next().into_iter().flat_map(|delimiter| value.split(delimiter).skip(1));
        claims.insert(name.to_owned(), items.collect::<Value>());
    }

    let name = "unsecuredLoginLifetimeSeconds";
    let seconds = options
        .option(name)
        .map_or(Ok(UNSECURED_LIFETIME_SECONDS), str::parse)
        .map_err(|_| not_a_number(name))?;
    Ok((!claims.is_empty())
        .then(|| Arc::new(UnsecuredTokens { claims, lifetime: Duration::from_secs(seconds) }) as _))
}
