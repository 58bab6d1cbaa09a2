//! Logins with ServiceAccounts, which Strimzi has as OAuth with the API server's keys: in the type `oauth`, or in the
//! JAAS options of the type `custom`. A listener whose checks Ottla cannot repeat is not converted.

use serde_json::Value;

use crate::field::{Field, object};
use crate::oauth::{
    CHECKS_AUDIENCE, CLAIM_CHECK, CLIENT_ID, ISSUER, KEYS_URL, NAME_CLAIM, NAME_PREFIX, has_own_checks,
    mark_listener_config, setting,
};

/// The fields with which Strimzi reaches the API server and accepts its tokens.
const NEEDLESS_FIELDS: [&str; 4] =
    ["serverBearerTokenLocation", "tlsTrustedCertificates", "includeAcceptHeader", "checkAccessTokenType"];

/// Whether an authentication takes its keys from the API server.
pub(crate) fn is_used(field: &Field<'_>) -> bool {
    let url = setting(field, KEYS_URL).unwrap_or_default();
    url.starts_with("https://kubernetes.default") && url.ends_with("/openid/v1/jwks")
}

/// The authentication of such a listener; `None` if it may refuse clients that Ottla would admit, or renames them.
pub(crate) fn listener(field: &Field<'_>) -> Option<Value> {
    let renames = setting(field, NAME_CLAIM).is_some_and(|claim| claim != "sub")
        || setting(field, NAME_PREFIX).is_some();
    if renames || has_own_checks(field) {
        return None;
    }

    let checks_client_id = setting(field, CHECKS_AUDIENCE).is_some_and(|value| value != "false");
    let audience = match setting(field, CLAIM_CHECK) {
        Some(_) if checks_client_id => return None,
        Some(check) => Some(only_audience(&check)?.to_owned()),
        None if checks_client_id => Some(setting(field, CLIENT_ID)?),
        None => None,
    };

    mark_converted(field);
    field.get("type").changed(
        "pods must mount a token for the audience in status.listeners[].audience, and each ServiceAccount needs a \
         KafkaUser with its ACLs: see docs/operations/use-service-accounts.md",
    );
    Some(object([
        ("type", "service-account".into()),
        ("issuer", setting(field, ISSUER).into()),
        ("audience", audience.into()),
    ]))
}

/// The audience of a JsonPath filter that checks nothing else.
fn only_audience(check: &str) -> Option<&str> {
    let audience = check.trim().strip_prefix("@.aud anyof ['")?.strip_suffix("']")?;
    (!audience.contains('\'')).then_some(audience)
}

fn mark_converted(field: &Field<'_>) {
    for (name, _) in [KEYS_URL, ISSUER, NAME_CLAIM, CLAIM_CHECK, CHECKS_AUDIENCE, CLIENT_ID] {
        field.get(name).mark();
    }
    for name in NEEDLESS_FIELDS {
        field.get(name).omit();
    }
    mark_listener_config(field);
}
