//! The keys of TLS, SASL, authorization and quotas. A configuration that would be less strict than it appears is
//! rejected.

mod ineffective;
mod keys;
mod sasl;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use controller::config::broker_settings;
use credentials::{JwksSettings, ListenerKeytab, RefusedSerials, TlsSettings};
use env::machine::{ClientAuth, TlsAlgorithms};
use node::{ListenerSecurity, QuotaWindows, SecurityConfig, SecurityProtocol};
use security::acl::AuthorizerConfig;
use security::delegation::TokenKey;
use security::kerberos::ReplayCache;
use security::mapping::MappingRules;
use security::sasl::Mechanism;
use security::service_account::ServiceAccountNames;
use security::{Principal, trim_like_java};

use super::entries::Entries;
use super::listeners::Listeners;
use super::{ConfigError, Remark, keys as own};
use keys::ListenerKeys;

const AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// What must be loaded before the node starts, and kept current while it runs.
#[derive(Clone, Debug, Default)]
pub struct SecuritySources {
    /// The stores of the listeners with TLS, which connections to those listeners use too.
    pub tls: BTreeMap<String, TlsSettings>,
    /// The files of refused client certificates.
    pub refused_serials: Vec<RefusedSerials>,
    /// The keytabs of the listeners with GSSAPI.
    pub keytabs: BTreeMap<String, ListenerKeytab>,
    /// All listeners share it, since they may share keys.
    replays: ReplayCache,
    /// The JWKS endpoints, each with its listener.
    pub jwks: Vec<(JwksSettings, Arc<ListenerSecurity>)>,
}

pub(super) fn read(
    entries: &Entries<'_>,
    listeners: &Listeners,
    remarks: &mut Vec<Remark>,
) -> Result<(SecurityConfig, SecuritySources), ConfigError> {
    let mut sources = SecuritySources::default();
    let mut by_name = BTreeMap::new();
    let internal = internal_listeners(entries, listeners)?;
    let service_accounts = service_account_names(entries, listeners)?;
    for (name, protocol) in &listeners.protocols {
        let keys = ListenerKeys::new(entries, name);
        let is_bound = listeners.own.iter().any(|listener| listener.name == *name);
        let tls = protocol.has_tls().then(|| tls(&keys, *protocol, is_bound, remarks)).transpose()?;
        let is_internal = internal.contains(name);
        let requires_certificate =
            tls.as_ref().is_some_and(|tls| tls.policy.client_auth == ClientAuth::Required);

        if is_internal && is_bound && !(*protocol == SecurityProtocol::Ssl && requires_certificate) {
            let message = format!(
                "{} names {name}, whose peers would be super users without a certificate; it needs the security protocol SSL and ssl.client.auth=required",
                own::INTERNAL_LISTENERS
            );
            return Err(entries.error(own::INTERNAL_LISTENERS, message));
        }

        sources.tls.extend(tls.map(|tls| (name.clone(), tls)));
        if is_bound && *protocol != SecurityProtocol::Plaintext {
            let security = listener(&keys, *protocol, is_internal, service_accounts, &mut sources, remarks)?;
            by_name.insert(name.clone(), security);
        }
    }

    let mut login = |listener: &String, mechanism_key| match listeners.protocols.get(listener) {
        Some(protocol) if protocol.has_sasl() => sasl::node_login(
            &ListenerKeys::new(entries, listener),
            mechanism_key,
            by_name.get(listener),
            remarks,
        ),
        _ => Ok(None),
    };

    let config = SecurityConfig {
        authorizer: authorizer(entries)?,
        broker_login: login(&listeners.inter_broker, "sasl.mechanism.inter.broker.protocol")?,
        controller_login: login(&listeners.controller, "sasl.mechanism.controller.protocol")?,
        listeners: by_name,
        token_key: entries
            .given_text("delegation.token.secret.key")
            .and_then(|key| TokenKey::new(trim_like_java(&key))),
        started_ms: entries.own_number(own::CLUSTER_STARTED, 0..=i64::MAX.cast_unsigned())?.cast_signed(),
        authentication_timeout: Duration::from_millis(entries.own_positive(own::AUTHENTICATION_TIMEOUT)?),
        unauthenticated_count_max: entries.own_positive(own::UNAUTHENTICATED_MAX)? as usize,
        unauthenticated_bytes_max: usize::try_from(
            entries.get(broker_settings::SASL_SERVER_MAX_RECEIVE_SIZE),
        )
        .unwrap_or(0),
        failed_authentication_delay: entries
            .millis(broker_settings::CONNECTION_FAILED_AUTHENTICATION_DELAY_MS)?,
        connection_rate_max: Some(entries.get(broker_settings::MAX_CONNECTION_CREATION_RATE))
            .filter(|rate| *rate < i32::MAX)
            .map(|rate| f64::from(rate.max(1))),
        quota_windows: quota_windows(entries),
    };
    remarks.extend(
        ineffective::warnings(entries, listeners, &config, &sources).into_iter().map(Remark::Warning),
    );
    Ok((config, sources))
}

fn internal_listeners(entries: &Entries<'_>, listeners: &Listeners) -> Result<Vec<String>, ConfigError> {
    let key = own::INTERNAL_LISTENERS;
    let names: Vec<_> = split(entries.own_text(key), ',').map(str::to_uppercase).collect();
    match names.iter().find(|name| !listeners.mapped_names.contains(*name)) {
        Some(name) => {
            Err(entries
                .error(key, format!("{key} names {name}, which is not in listener.security.protocol.map")))
        }
        None => Ok(names),
    }
}

/// The rule for all credentials but the tokens of ServiceAccounts. A listener that only other nodes bind counts too.
fn service_account_names(
    entries: &Entries<'_>,
    listeners: &Listeners,
) -> Result<ServiceAccountNames, ConfigError> {
    for name in &listeners.mapped_names {
        let keys = ListenerKeys::new(entries, name).for_mechanism(Mechanism::OAuthBearer);
        if keys.is_true(own::SERVICE_ACCOUNTS)? {
            return Ok(ServiceAccountNames::Refused);
        }
    }
    Ok(ServiceAccountNames::Unreserved)
}

fn split(list: &str, separator: char) -> impl Iterator<Item = &str> {
    list.split(separator).map(str::trim).filter(|part| !part.is_empty())
}

fn tls(
    keys: &ListenerKeys<'_>,
    protocol: SecurityProtocol,
    is_bound: bool,
    remarks: &mut Vec<Remark>,
) -> Result<TlsSettings, ConfigError> {
    let algorithms = TlsSettings::read_algorithms(&|key| keys.given(key))
        .map_err(|error| keys.error(error.key, error.reason))?;
    let all = TlsAlgorithms::default();
    let versions = all.version_names().into_iter().map(str::to_owned).collect();
    for (key, supported) in [("ssl.enabled.protocols", versions), ("ssl.cipher.suites", all.suite_names())] {
        let list = keys.given(key).unwrap_or_default();
        let others: Vec<_> =
            split(&list, ',').filter(|name| !supported.iter().any(|it| it == name)).collect();
        if !others.is_empty() {
            remarks.push(Remark::Warning(format!(
                "{key} of listener {}: ignoring {}, which are not supported; peers must use {} with one of {}",
                keys.listener,
                others.join(", "),
                algorithms.version_names().join(" or "),
                algorithms.suite_names().join(", ")
            )));
        }
    }

    // As in Kafka, a SASL listener asks for certificates only if its own key says so.
    let client_auth = keys
        .text("ssl.client.auth")
        .filter(|_| is_bound && (!protocol.has_sasl() || keys.is_own("ssl.client.auth")));
    let client_auth = match client_auth.as_deref() {
        Some("required") => ClientAuth::Required,
        Some("requested") => ClientAuth::Requested,
        _ => ClientAuth::None,
    };

    let settings = TlsSettings::read(&|key| keys.given(key), client_auth)
        .map_err(|error| keys.error(error.key, error.reason))?;
    if is_bound && !settings.has_keystore() {
        return Err(keys
            .error("ssl.keystore.location", format!("is not set, but listener {} uses TLS", keys.listener)));
    }
    Ok(settings)
}

fn listener(
    keys: &ListenerKeys<'_>,
    protocol: SecurityProtocol,
    is_internal: bool,
    service_accounts: ServiceAccountNames,
    sources: &mut SecuritySources,
    remarks: &mut Vec<Remark>,
) -> Result<Arc<ListenerSecurity>, ConfigError> {
    let key = "principal.builder.class";
    if keys.text(key).is_some_and(|class| !class.ends_with(".DefaultKafkaPrincipalBuilder")) {
        return Err(keys.error(key, "Java classes cannot be loaded; use ssl.principal.mapping.rules"));
    }

    let key = "ssl.principal.mapping.rules";
    let mapping_rules =
        MappingRules::parse(&keys.text(key).unwrap_or_default()).map_err(|reason| keys.error(key, reason))?;
    let mut security = ListenerSecurity { is_internal, mapping_rules, ..Default::default() };
    security.sasl.service_accounts = service_accounts;

    let jwks =
        if protocol.has_sasl() { sasl::configure(keys, &mut security, sources, remarks)? } else { None };
    if let Some(paths) = keys.text(own::REFUSED_SERIALS) {
        let paths = split(&paths, ',').map(Into::into).collect();
        sources.refused_serials.push(RefusedSerials { paths, list: security.refused_serials.clone() });
    }

    let security = Arc::new(security);
    sources.jwks.extend(jwks.map(|jwks| (jwks, Arc::clone(&security))));
    Ok(security)
}

fn authorizer(entries: &Entries<'_>) -> Result<Option<AuthorizerConfig>, ConfigError> {
    let key = broker_settings::AUTHORIZER_CLASS_NAME.name();
    match entries.get(broker_settings::AUTHORIZER_CLASS_NAME).as_str() {
        "" => return Ok(None),
        AUTHORIZER => {}
        _ => {
            return Err(entries
                .error(key, format!("{key} must be {AUTHORIZER}, or empty; Java classes cannot be loaded")));
        }
    }

    let key = own::SUPER_USERS;
    // A Unicode space at the end is part of the name, as in Kafka.
    let names = entries.own_text(key).split(';').map(|text| trim_like_java(text.trim_start()));
    let super_users = names.filter(|text| !text.is_empty()).map(|text| {
        Principal::parse(text).filter(|principal| !principal.name().contains(",User:")).ok_or_else(|| {
            entries.error(
                key,
                format!(
                    "{key} must list principals such as User:admin, separated by semicolons, not '{text}'"
                ),
            )
        })
    });

    Ok(Some(AuthorizerConfig {
        super_users: super_users.collect::<Result<_, _>>()?,
        allows_resources_without_acls: entries.own_boolean(own::ALLOW_WITHOUT_ACLS)?,
        only_logs_denials: !entries.own_boolean(own::ENFORCE)?,
    }))
}

fn quota_windows(entries: &Entries<'_>) -> QuotaWindows {
    let span = |size_key, count: i64| Duration::from_secs((entries.long(size_key) * count.max(1)) as u64);
    QuotaWindows {
        window: span(broker_settings::QUOTA_WINDOW_SIZE_SECONDS, 1),
        burst: span(
            broker_settings::QUOTA_WINDOW_SIZE_SECONDS,
            entries.long(broker_settings::QUOTA_WINDOW_NUM) - 1,
        ),
        mutation_burst: span(
            broker_settings::CONTROLLER_QUOTA_WINDOW_SIZE_SECONDS,
            entries.long(broker_settings::CONTROLLER_QUOTA_WINDOW_NUM),
        ),
    }
}
