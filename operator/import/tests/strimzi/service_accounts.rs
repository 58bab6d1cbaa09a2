//! Listeners that verify tokens with the API server's keys.

use super::*;

const KEYS: &str = "https://kubernetes.default.svc.cluster.local/openid/v1/jwks";

fn custom(options: &str) -> Value {
    let jaas = format!("OAuthBearerLoginModule required oauth.jwks.endpoint.uri=\"{KEYS}\" {options};");
    let config = json!({"sasl.enabled.mechanisms": "OAUTHBEARER", "oauthbearer.sasl.jaas.config": jaas});
    json!({"type": "custom", "sasl": true, "listenerConfig": config})
}

fn converted(authentication: &Value) -> Import {
    edited("authentication: {type: tls}", &format!("authentication: {authentication}"))
}

#[test]
fn the_audience_is_kept() {
    for authentication in [
        custom(r#"oauth.custom.claim.check="@.aud anyof ['kafka']""#),
        json!({"type": "oauth", "jwksEndpointUri": KEYS, "checkAudience": true, "clientId": "kafka"}),
    ] {
        let cluster = resources(&converted(&authentication)).remove(0);
        let expected = json!({"type": "service-account", "audience": "kafka"});
        assert_eq!(cluster["spec"]["listeners"][0]["authentication"], expected);
    }
}

#[test]
fn a_listener_with_further_checks_or_other_names_is_left_out() {
    for options in [
        r#"oauth.custom.claim.check="@.aud anyof ['kafka'] && @.sub in ['web']""#,
        r#"oauth.username.claim="name""#,
    ] {
        let result = converted(&custom(options));
        assert!(fields(&result, FieldOutcome::NeedsEdit).contains(&"spec.kafka.listeners[0]"), "{options}");
    }
}
