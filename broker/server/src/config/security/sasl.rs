//! The SASL mechanisms of a listener, and the login with which this node connects to such a listener.

use std::sync::Arc;
use std::time::Duration;

use client::Sasl;
use credentials::{Endpoint, JaasFile, JwksSettings, ListenerKeytab, TlsSettings};
use env::machine::{ClientAuth, TlsPolicy};
use node::ListenerSecurity;
use security::jaas::JaasEntry;
use security::oauth::{ClaimPath, ClaimRules, RequiredClaim, Validator};
use security::sasl::Mechanism;
use security::service_account::ServiceAccountNames;

use super::keys::ListenerKeys;
use super::{SecuritySources, split};
use crate::config::{ConfigError, Remark, keys as own};

pub(super) const MECHANISMS: &str = "sasl.enabled.mechanisms";
const JAAS: &str = "sasl.jaas.config";
const HANDLER: &str = "sasl.server.callback.handler.class";
pub(super) const JWKS_URL: &str = "sasl.oauthbearer.jwks.endpoint.url";
const UNSECURED_HANDLER: &str = "OAuthBearerUnsecuredValidatorCallbackHandler";
/// Kafka's own server callback handlers.
const HANDLERS: [&str; 5] = [
    "SaslServerCallbackHandler",
    "PlainServerCallbackHandler",
    "ScramServerCallbackHandler",
    "OAuthBearerValidatorCallbackHandler",
    UNSECURED_HANDLER,
];

/// Returns the JWKS endpoint, if the listener has one.
pub(super) fn configure(
    keys: &ListenerKeys<'_>,
    security: &mut ListenerSecurity,
    sources: &mut SecuritySources,
    remarks: &mut Vec<Remark>,
) -> Result<Option<JwksSettings>, ConfigError> {
    let names = given_or_kerberos(keys, MECHANISMS).filter(|names| split(names, ',').next().is_some()).ok_or_else(|| {
        let reason = format!("is not set, but listener {} uses SASL; list some of SCRAM-SHA-512, SCRAM-SHA-256, PLAIN, OAUTHBEARER and GSSAPI", keys.listener);
        keys.error(MECHANISMS, reason)
    })?;
    let mut jwks = None;
    for name in split(&names, ',') {
        let mechanism: Mechanism = name.parse().map_err(|reason: String| keys.error(MECHANISMS, reason))?;
        let keys = keys.for_mechanism(mechanism);
        let (entry, file_error) = jaas_entry(&keys, |file, sections| match mechanism {
            // Its users are in the metadata log.
            Mechanism::Scram(_) => Ok(JaasEntry::default()),
            _ => file.listener_entry(sections, mechanism),
        })?;

        if let Some(reason) = file_error {
            let needs_entry = match mechanism {
                Mechanism::Plain => !keys.is_true(own::PLAIN_USES_SCRAM)?,
                Mechanism::Gssapi => true,
                _ => keys.text(JWKS_URL).or(keys.text(HANDLER)).is_none(),
            };
            let message = format!("{mechanism} on listener {} has no JAAS entry: {reason}", keys.listener);
            if needs_entry {
                return Err(keys.error(MECHANISMS, message));
            }
            remarks.push(Remark::Warning(message));
        }

        let is_kafkas = |class: &String| {
            class.starts_with("org.apache.kafka.") && HANDLERS.iter().any(|handler| class.ends_with(handler))
        };
        if keys.text(HANDLER).is_some_and(|class| !is_kafkas(&class)) {
            return Err(keys.error(HANDLER, "Java classes cannot be loaded, and logins would not be verified as it verifies them; remove it"));
        }

        match mechanism {
            Mechanism::Scram(_) => {
                security.sasl.scram_takes_only_tokens |= keys.is_true(own::SCRAM_TOKENS_ONLY)?
            }
            Mechanism::Gssapi => {
                let keytab = ListenerKeytab::read(&entry, &|key| keys.given(key), sources.replays.clone())
                    .map_err(|error| keys.error(error.key, error.reason))?;
                security.sasl.kerberos = Some(Arc::clone(&keytab.acceptor));
                sources.keytabs.insert(keys.listener.to_owned(), keytab);
            }
            Mechanism::Plain => {
                let sasl = &mut security.sasl;
                sasl.plain_users = entry
                    .with_prefix("user_")
                    .map(|(user, password)| (user.to_owned(), password.clone()))
                    .collect();
                sasl.plain_uses_scram = keys.is_true(own::PLAIN_USES_SCRAM)?;

                if sasl.plain_users.is_empty() && !sasl.plain_uses_scram {
                    let reason = format!(
                        "PLAIN has no users; add user_<name>=\"<password>\" options to {} or to the JAAS file, or set {}=true",
                        keys.full_name(JAAS),
                        own::PLAIN_USES_SCRAM
                    );
                    return Err(keys.error(MECHANISMS, reason));
                }
            }
            Mechanism::OAuthBearer => {
                let service_accounts = if keys.is_true(own::SERVICE_ACCOUNTS)? {
                    ServiceAccountNames::Required
                } else {
                    security.sasl.service_accounts
                };

                jwks = jwks_settings(&keys, &entry)?;
                security.sasl.oauth = Some(if jwks.is_some() {
                    validator(&keys, service_accounts)?
                } else {
                    unsecured_validator(&keys, &entry, service_accounts, remarks)?
                });
            }
        }

        security.sasl.mechanisms.push(mechanism);
        let lifetime = keys.duration("connections.max.reauth.ms", Duration::from_millis);
        security.session_lifetimes.extend((!lifetime.is_zero()).then_some((mechanism, lifetime)));
    }
    Ok(jwks)
}

/// The mechanisms that `key` names. Kafka's default, GSSAPI, counts only if the listener has a Kerberos entry.
fn given_or_kerberos(keys: &ListenerKeys<'_>, key: &str) -> Option<String> {
    keys.given(key).or_else(|| {
        let keys = keys.for_mechanism(Mechanism::Gssapi);
        let (entry, _) =
            jaas_entry(&keys, |file, sections| file.listener_entry(sections, Mechanism::Gssapi)).ok()?;
        (entry.module_name() == "Krb5LoginModule").then(|| Mechanism::Gssapi.to_string())
    })
}

/// `sasl.jaas.config`, or else what `select` finds in the listener's section of the JAAS file. If that fails, the entry
/// is empty and comes with the reason, because some configurations work without one.
fn jaas_entry(
    keys: &ListenerKeys<'_>,
    select: impl FnOnce(&JaasFile, &[&str]) -> Result<JaasEntry, String>,
) -> Result<(JaasEntry, Option<String>), ConfigError> {
    let Some(file) = keys.jaas_file().filter(|_| keys.text(JAAS).is_none()) else {
        let entry = credentials::jaas_entry(&|key| keys.given(key));
        return Ok((entry.map_err(|error| keys.error(error.key, error.reason))?, None));
    };
    let own_section = format!("{}.KafkaServer", keys.listener.to_lowercase());
    Ok(match select(file, &[own_section.as_str(), "KafkaServer"]) {
        Ok(entry) => (entry, None),
        Err(reason) => (JaasEntry::default(), Some(reason)),
    })
}

fn jwks_settings(keys: &ListenerKeys<'_>, entry: &JaasEntry) -> Result<Option<JwksSettings>, ConfigError> {
    let Some(url) = keys.text(JWKS_URL) else { return Ok(None) };
    let tls = match keys.text(own::JWKS_TRUSTSTORE) {
        Some(path) => TlsSettings::from_files(
            None,
            Some(path.into()),
            TlsPolicy { client_auth: ClientAuth::None, checks_names: true },
        ),
        // Kafka takes the endpoint's ssl.* keys from the JAAS entry.
        None => TlsSettings::read(&|key| entry.option(key).map(str::to_owned), ClientAuth::None)
            .map_err(|error| keys.error(JAAS, format_args!("{}: {}", error.key, error.reason)))?,
    };

    let millis = |key| keys.duration(key, Duration::from_millis);
    Ok(Some(JwksSettings {
        endpoint: Endpoint::parse(&url, tls).map_err(|reason| keys.error(JWKS_URL, reason))?,
        refresh_interval: millis("sasl.oauthbearer.jwks.endpoint.refresh.ms"),
        backoff_min: millis("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"),
        backoff_max: millis("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"),
    }))
}

fn validator(
    keys: &ListenerKeys<'_>,
    service_accounts: ServiceAccountNames,
) -> Result<Validator, ConfigError> {
    let key = "sasl.oauthbearer.jwt.validator.class";
    if keys.text(key).is_some_and(|class| !class.starts_with("org.apache.kafka.")) {
        return Err(keys.error(key, "Java classes cannot be loaded; remove it"));
    }

    let expected = |key: &str, waiver: &str| {
        match keys.text(key).filter(|value| split(value, ',').next().is_some()) {
        None if !keys.is_true(waiver)? => {
            Err(keys.error(JWKS_URL, format!("needs {key}, or tokens that were issued for other services would be accepted; to accept that risk, set {waiver}=true")))
        }
        value => Ok(value),
    }
    };

    let issuer_key = "sasl.oauthbearer.expected.issuer";
    let issuer = if service_accounts == ServiceAccountNames::Required {
        keys.text(issuer_key)
    } else {
        expected(issuer_key, "sasl.oauthbearer.allow.unverified.issuer")?
    };
    let audiences =
        expected("sasl.oauthbearer.expected.audience", "sasl.oauthbearer.allow.unverified.audience")?
            .unwrap_or_default();
    Ok(Validator {
        is_unsecured: false,
        issuer,
        audiences: split(&audiences, ',').map(str::to_owned).collect(),
        required_scopes: Vec::new(),
        scope_claim: String::new(),
        subject_claim: keys.text("sasl.oauthbearer.sub.claim.name").unwrap_or_default(),
        clock_skew: keys.duration("sasl.oauthbearer.clock.skew.seconds", Duration::from_secs),
        service_accounts,
        claims: claim_rules(keys)?,
    })
}

fn claim_rules(keys: &ListenerKeys<'_>) -> Result<ClaimRules, ConfigError> {
    let groups_claim = keys.text(own::GROUPS_CLAIM).map(|text| ClaimPath::parse(&text));
    let groups_claim = groups_claim.transpose().map_err(|reason| {
        keys.error(
            own::GROUPS_CLAIM,
            format!(r#"{reason}; write a name, or a path such as ["realm_access", "roles"]"#),
        )
    })?;

    let required = keys.text(own::REQUIRED_CLAIMS).map(|json| RequiredClaim::parse_list(&json));
    let required = required.transpose().map_err(|reason| {
        let example = r#"[{"claim": ["azp"], "values": ["shop"]}]"#;
        keys.error(own::REQUIRED_CLAIMS, format!("{reason}; write a JSON list such as {example}"))
    })?;

    Ok(ClaimRules {
        token_type: keys.text(own::TOKEN_TYPE),
        required: required.unwrap_or_default(),
        fallback_claim: keys.text(own::FALLBACK_CLAIM),
        fallback_prefix: keys.text(own::FALLBACK_PREFIX).unwrap_or_default(),
        groups_claim,
    })
}

fn unsecured_validator(
    keys: &ListenerKeys<'_>,
    entry: &JaasEntry,
    service_accounts: ServiceAccountNames,
    remarks: &mut Vec<Remark>,
) -> Result<Validator, ConfigError> {
    if service_accounts == ServiceAccountNames::Required {
        return Err(keys.error(own::SERVICE_ACCOUNTS, format!("needs the API server's keys; set {JWKS_URL}")));
    }

    let is_requested = match keys.text(HANDLER) {
        Some(class) => class.ends_with(UNSECURED_HANDLER),
        None => entry.with_prefix("unsecuredValidator").next().is_some(),
    };
    if !is_requested {
        let reason = format!(
            "OAUTHBEARER needs {JWKS_URL}; to accept unsigned tokens in a test, set {}=org.apache.kafka.common.security.oauthbearer.internals.unsecured.{UNSECURED_HANDLER}",
            keys.full_name(HANDLER)
        );
        return Err(keys.error(MECHANISMS, reason));
    }

    remarks.push(Remark::Warning(format!(
        "listener {} accepts unsigned OAUTHBEARER tokens: anyone can log in as any user",
        keys.listener
    )));

    let option = |name: &str, default: &'static str| {
        entry.option(&format!("unsecuredValidator{name}")).unwrap_or(default).to_owned()
    };
    let skew = option("AllowableClockSkewMs", "0")
        .parse()
        .map_err(|_| keys.error(JAAS, "unsecuredValidatorAllowableClockSkewMs must be a number"))?;
    Ok(Validator {
        is_unsecured: true,
        issuer: None,
        audiences: Vec::new(),
        required_scopes: option("RequiredScope", "").split_whitespace().map(str::to_owned).collect(),
        scope_claim: option("ScopeClaimName", "scope"),
        subject_claim: option("PrincipalClaimName", "sub"),
        clock_skew: Duration::from_millis(skew),
        service_accounts,
        claims: claim_rules(keys)?,
    })
}

/// `own` is this node's listener of that name, if it has one.
pub(super) fn node_login(
    keys: &ListenerKeys<'_>,
    mechanism_key: &str,
    own: Option<&Arc<ListenerSecurity>>,
    remarks: &mut Vec<Remark>,
) -> Result<Option<Sasl>, ConfigError> {
    let listener = keys.listener;
    let name = given_or_kerberos(keys, mechanism_key).ok_or_else(|| {
        keys.error(
            mechanism_key,
            format!("is not set, but nodes connect to each other on the SASL listener {listener}"),
        )
    })?;

    let mechanism: Mechanism = name.parse().map_err(|reason: String| keys.error(mechanism_key, reason))?;
    if own.is_some_and(|own| !own.sasl.mechanisms.contains(&mechanism)) {
        return Err(
            keys.error(mechanism_key, format!("{mechanism} is not in {MECHANISMS} of listener {listener}"))
        );
    }

    let keys = keys.for_mechanism(mechanism);
    let (entry, file_error) = jaas_entry(&keys, |file, sections| file.login_entry(sections, mechanism))?;
    let login = credentials::client_login(mechanism, &entry, &|key| keys.given(key))
        .map_err(|error| keys.error(error.key, error.reason))?;
    if matches!(login, Some(Sasl::DelegationToken { .. })) {
        return Err(keys.error(
            JAAS,
            "a node cannot log in with a delegation token, which expires; use a SCRAM password",
        ));
    }

    if login.is_none() {
        remarks.push(Remark::Warning(format!(
            "{} has no credentials, so this node cannot connect to others on listener {listener}{}",
            keys.full_name(JAAS),
            file_error.map(|reason| format!("; {reason}")).unwrap_or_default()
        )));
    }
    Ok(login)
}
