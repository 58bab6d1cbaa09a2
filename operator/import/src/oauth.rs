//! Strimzi's OAuth listeners: the type `oauth`, and the type `custom` with the same settings as JAAS options.
//!
//! A listener is converted only if Ottla then refuses every token that Strimzi refuses.

mod claim_check;

use security::jaas::JaasEntry;
use serde_json::Value;

use crate::field::{Field, object};

const MECHANISMS: &str = "sasl.enabled.mechanisms";
const JAAS: &str = "oauthbearer.sasl.jaas.config";
const HANDLER: &str = "oauthbearer.sasl.server.callback.handler.class";
const STRIMZI_HANDLER: &str = "io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler";
/// It keeps the names of principals as they are.
pub(crate) const STRIMZI_PRINCIPAL_BUILDER: &str = "io.strimzi.kafka.oauth.server.OAuthKafkaPrincipalBuilder";

/// The settings that decide who logs in, by their names in the type `oauth` and as JAAS options.
type Setting = (&'static str, &'static str);
pub(crate) const KEYS_URL: Setting = ("jwksEndpointUri", "oauth.jwks.endpoint.uri");
pub(crate) const ISSUER: Setting = ("validIssuerUri", "oauth.valid.issuer.uri");
pub(crate) const NAME_CLAIM: Setting = ("userNameClaim", "oauth.username.claim");
pub(crate) const NAME_PREFIX: Setting = ("userNamePrefix", "oauth.username.prefix");
pub(crate) const CLAIM_CHECK: Setting = ("customClaimCheck", "oauth.custom.claim.check");
pub(crate) const CHECKS_AUDIENCE: Setting = ("checkAudience", "oauth.check.audience");
pub(crate) const CLIENT_ID: Setting = ("clientId", "oauth.client.id");
const FALLBACK_CLAIM: Setting = ("fallbackUserNameClaim", "oauth.fallback.username.claim");
const FALLBACK_PREFIX: Setting = ("fallbackUserNamePrefix", "oauth.fallback.username.prefix");
const CHECKS_TYPE: Setting = ("checkAccessTokenType", "oauth.check.access.token.type");
const CONVERTED: [Setting; 9] = [
    KEYS_URL,
    ISSUER,
    NAME_CLAIM,
    FALLBACK_CLAIM,
    FALLBACK_PREFIX,
    CLAIM_CHECK,
    CHECKS_AUDIENCE,
    CLIENT_ID,
    CHECKS_TYPE,
];

/// The JAAS options that do not decide which tokens are accepted, or under which name. Strimzi's groups are only for
/// custom authorizers, and Ottla always checks the issuer.
const NEEDLESS_OPTIONS: [&str; 15] = [
    "oauth.check.issuer",
    "oauth.config.id",
    "oauth.connect.timeout.seconds",
    "oauth.enable.metrics",
    "oauth.fail.fast",
    "oauth.groups.claim",
    "oauth.groups.claim.delimiter",
    "oauth.http.retries",
    "oauth.http.retry.pause.millis",
    "oauth.include.accept.header",
    "oauth.jwks.expiry.seconds",
    "oauth.jwks.refresh.min.pause.seconds",
    "oauth.jwks.refresh.seconds",
    "oauth.read.timeout.seconds",
    "unsecuredLoginStringClaim_sub",
];
const TRUSTSTORE_PREFIX: &str = "oauth.ssl.truststore.";

/// Whether an authentication verifies tokens with an identity provider's keys.
pub(crate) fn is_used(field: &Field<'_>) -> bool {
    setting(field, KEYS_URL).is_some()
}

/// The authentication of such a listener; `None` if it may refuse clients that Ottla would admit.
pub(crate) fn listener(field: &Field<'_>) -> Option<Value> {
    let required_claims = match setting(field, CLAIM_CHECK) {
        Some(check) => claim_check::required_claims(&check)?,
        None => Vec::new(),
    };
    let ca = match jaas_entry(field) {
        Some(entry) => {
            check_options(field, &entry)?;
            Value::Null
        }
        None => check_fields(field),
    };

    // A value that is not a boolean must not turn a check off.
    let is_on = |name| setting(field, name).map(|value| !value.eq_ignore_ascii_case("false"));
    let checks_type = is_on(CHECKS_TYPE).unwrap_or(true);
    let checks_audience = is_on(CHECKS_AUDIENCE).unwrap_or(false);
    if !checks_audience && !required_claims.iter().any(|required| required["claim"][0] == "aud") {
        field.get("type").changed(
            "as under Strimzi, the listener accepts the issuer's tokens for other services: if the tokens \
             have an aud claim, set audience instead of allowUnverifiedAudience",
        );
    }

    for name in [NAME_CLAIM, FALLBACK_CLAIM] {
        if setting(field, name).is_some_and(|claim| claim.starts_with('[')) {
            place_of(field, name)
                .needs_edit("Ottla reads no nested claim for the name: name a claim at the top level");
        }
    }

    let take = |name: Setting| {
        field.get(name.0).mark();
        Value::from(setting(field, name))
    };
    for (name, _) in [CLAIM_CHECK, CHECKS_AUDIENCE, CHECKS_TYPE] {
        field.get(name).mark();
    }
    Some(object([
        ("type", "oauth".into()),
        ("jwksUrl", take(KEYS_URL)),
        ("issuer", take(ISSUER)),
        ("audience", checks_audience.then(|| take(CLIENT_ID)).into()),
        ("allowUnverifiedAudience", (!checks_audience).then_some(true).into()),
        ("userNameClaim", take(NAME_CLAIM)),
        ("fallbackUserNameClaim", take(FALLBACK_CLAIM)),
        ("fallbackUserNamePrefix", take(FALLBACK_PREFIX)),
        ("tokenType", checks_type.then_some("Bearer").into()),
        ("requiredClaims", required_claims.into()),
        ("ca", ca),
    ]))
}

/// Notes what of the type `oauth` needs an edit, and returns the listener's `ca`.
fn check_fields(field: &Field<'_>) -> Value {
    if field.get("enableOauthBearer").flag() == Some(false) {
        field
            .get("enableOauthBearer")
            .needs_edit("an oauth listener accepts only OAUTHBEARER: use the type plain");
    }

    let trusted = field.get("tlsTrustedCertificates").items();
    for other in trusted.iter().skip(1) {
        other.needs_edit(
            "a listener reads its CA certificates from one key of one Secret: add this one to it",
        );
    }

    let Some(first) = trusted.first() else { return Value::Null };
    first.get("pattern").dropped("a listener reads one key of the Secret, by default ca.crt: check ca.key");
    object([("secretName", first.get("secretName").take()), ("key", first.get("certificate").take())])
}

/// Notes what of the type `custom` is left out; `None` if that may be a check.
fn check_options(field: &Field<'_>, entry: &JaasEntry) -> Option<()> {
    if has_own_checks(field) {
        return None;
    }

    let place = field.get("listenerConfig").get(JAAS);
    let mut others: Vec<&str> = entry.options.keys().map(String::as_str).collect();
    others.retain(|name| CONVERTED.iter().all(|(_, option)| option != name));
    let (truststore, others): (Vec<_>, Vec<_>) =
        others.into_iter().partition(|it| it.starts_with(TRUSTSTORE_PREFIX));
    let (needless, unknown): (Vec<_>, Vec<_>) =
        others.into_iter().partition(|it| NEEDLESS_OPTIONS.contains(it));

    if !unknown.is_empty() {
        place.needs_edit(format!(
            "Ottla has nothing like {}, which may decide who logs in",
            unknown.join(", ")
        ));
        return None;
    }
    if !truststore.is_empty() {
        place.needs_edit(
            "the provider's CA certificates are not converted: put them into a Secret, and set ca",
        );
    }
    if !needless.is_empty() {
        place.changed(format!("these options are left out: {}", needless.join(", ")));
    }

    mark_listener_config(field);
    Some(())
}

/// The value of a setting, in either type.
pub(crate) fn setting(field: &Field<'_>, (name, option): Setting) -> Option<String> {
    if field.peek()["type"] == "oauth" {
        return field.peek().get(name).and_then(crate::config::text);
    }
    jaas_entry(field)?.option(option).map(str::to_owned)
}

/// The field that holds a setting.
fn place_of<'a>(field: &Field<'a>, (name, _): Setting) -> Field<'a> {
    field.get(name).or(field.get("listenerConfig").get(JAAS))
}

fn jaas_entry(field: &Field<'_>) -> Option<JaasEntry> {
    let authentication = field.peek();
    let text =
        authentication["listenerConfig"][JAAS].as_str().filter(|_| authentication["type"] == "custom")?;
    JaasEntry::parse(text).ok()
}

/// Whether the type `custom` has another mechanism, client certificates, or Java classes that are not Strimzi's.
pub(crate) fn has_own_checks(field: &Field<'_>) -> bool {
    let mut keys = field.peek()["listenerConfig"].as_object().into_iter().flatten();
    keys.any(|(key, value)| match key.as_str() {
        HANDLER => value != STRIMZI_HANDLER,
        MECHANISMS => value != "OAUTHBEARER",
        "ssl.client.auth" => value != "none",
        "principal.builder.class" => value != STRIMZI_PRINCIPAL_BUILDER,
        _ => key.ends_with(".class"),
    })
}

/// Counts the keys that choose OAuth in the type `custom` as converted.
pub(crate) fn mark_listener_config(field: &Field<'_>) {
    field.get("sasl").mark();
    for key in [MECHANISMS, JAAS, HANDLER, "principal.builder.class"] {
        field.get("listenerConfig").get(key).mark();
    }
}
