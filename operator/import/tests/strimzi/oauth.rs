//! Listeners that verify tokens with an identity provider's keys.

use super::*;

const LISTENER: &str = "spec.kafka.listeners[0]";

fn with_fields(more: Value) -> Value {
    let mut fields = json!({"type": "oauth", "jwksEndpointUri": "https://id/keys", "validIssuerUri": "id"});
    fields.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    fields
}

fn with_options(more: &str) -> Value {
    let options = format!(r#"oauth.jwks.endpoint.uri="https://id/keys" oauth.valid.issuer.uri="id" {more}"#);
    let config = json!({
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "oauthbearer.sasl.jaas.config": format!("OAuthBearerLoginModule required {options};"),
        "oauthbearer.sasl.server.callback.handler.class":
            "io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler",
    });
    json!({"type": "custom", "sasl": true, "listenerConfig": config})
}

/// The converted authentication; `None` if the listener is left out.
fn converted(authentication: &Value) -> Option<Value> {
    let result = edited("authentication: {type: tls}", &format!("authentication: {authentication}"));
    let edits = fields(&result, FieldOutcome::NeedsEdit);
    if edits.contains(&LISTENER) {
        return None;
    }

    assert_eq!(edits, [""; 0], "{authentication}");
    Some(resources(&result)[0]["spec"]["listeners"][0]["authentication"].take())
}

#[test]
fn an_id_token_stays_refused_unless_strimzi_accepts_it() {
    for (authentication, token_type) in [
        (with_fields(json!({})), json!("Bearer")),
        (with_fields(json!({"checkAccessTokenType": "${CHECK}"})), json!("Bearer")),
        (with_fields(json!({"checkAccessTokenType": false})), Value::Null),
        (with_options(""), json!("Bearer")),
        (with_options(r#"oauth.check.access.token.type="false""#), Value::Null),
    ] {
        assert_eq!(converted(&authentication).unwrap()["tokenType"], token_type, "{authentication}");
    }
}

#[test]
fn both_types_give_the_same_listener() {
    let expected = json!({
        "type": "oauth", "jwksUrl": "https://id/keys", "issuer": "id", "audience": "kafka", "tokenType": "Bearer",
        "userNameClaim": "name", "fallbackUserNameClaim": "azp", "fallbackUserNamePrefix": "client-",
        "requiredClaims": [{"claim": ["org"], "values": ["a b"]}],
    });
    let fields = json!({
        "checkAudience": true, "clientId": "kafka", "userNameClaim": "name", "fallbackUserNameClaim": "azp",
        "fallbackUserNamePrefix": "client-", "customClaimCheck": "@.org == 'a b'",
    });
    let options = r#"oauth.check.audience="true" oauth.client.id="kafka" oauth.username.claim="name"
        oauth.fallback.username.claim="azp" oauth.fallback.username.prefix="client-"
        oauth.custom.claim.check="@.org == 'a b'" oauth.jwks.refresh.seconds="300" unsecuredLoginStringClaim_sub="x""#;

    assert_eq!(converted(&with_fields(fields)), Some(expected.clone()));
    assert_eq!(converted(&with_options(options)), Some(expected));
}

#[test]
fn a_claim_check_is_converted_whole_or_not_at_all() {
    let required = |check: &str| {
        converted(&with_fields(json!({"customClaimCheck": check}))).map(|mut it| it["requiredClaims"].take())
    };
    assert_eq!(
        required("@.org && 'kafka' in @.realm.roles && @.aud anyof ['a', 'b'] && @.verified == true")
            .unwrap(),
        json!([
            {"claim": ["org"]},
            {"claim": ["realm", "roles"], "values": ["kafka"]},
            {"claim": ["aud"], "values": ["a", "b"]},
            {"claim": ["verified"], "values": ["true"]},
        ])
    );

    for check in
        ["@.a == 'x' || @.b == 'y'", "@.a != 'x'", "!@.a", "@.a nin ['x']", "@.a == 'x&&y'", "@.a in []", ""]
    {
        assert_eq!(required(check), None, "{check}");
    }
}

#[test]
fn an_unknown_option_leaves_the_listener_out() {
    for option in
        ["oauth.username.prefix", "oauth.introspection.endpoint.uri", "oauth.valid.token.type", "oauth.new"]
    {
        assert_eq!(converted(&with_options(&format!(r#"{option}="x""#))), None, "{option}");
    }
}
