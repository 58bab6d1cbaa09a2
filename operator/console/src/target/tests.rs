use serde_json::json;

use super::*;

/// The names of the listeners that a console inside Kubernetes uses, of those with a name, a type, a protocol and a login.
fn chosen(listeners: &[[&str; 4]]) -> Vec<String> {
    let spec = |[name, kind, _, login]: &[&str; 4]| match *login {
        "" => json!({"name": name, "type": kind}),
        _ => json!({"name": name, "type": kind, "authentication": {"type": login}}),
    };
    let status = |[name, _, protocol, login]: &[&str; 4]| json!({"name": name, "bootstrap": name, "securityProtocol": protocol, "saslMechanism": login.to_uppercase()});
    let cluster = json!({
        "spec": {"listeners": listeners.iter().map(spec).collect::<Vec<_>>()},
        "status": {"listeners": listeners.iter().map(status).collect::<Vec<_>>()},
    });
    Target::for_cluster(&cluster, None).listeners.into_iter().map(|it| it.keys[BOOTSTRAP].clone()).collect()
}

#[test]
fn a_listener_without_a_login_is_used_only_if_none_has_one() {
    let open = ["open", "internal", "PLAINTEXT", ""];
    assert_eq!(chosen(&[["outside", "nodeport", "PLAINTEXT", ""], open]), ["open"]);
    assert_eq!(chosen(&[open, ["outside", "nodeport", "SSL", "tls"]]), ["outside"]);
    assert!(chosen(&[open, ["newer", "internal", "SASL_SSL", "unknown"]]).is_empty());
}

#[test]
fn a_refused_password_is_not_sent_unencrypted() {
    let plain = ["plain", "internal", "SASL_PLAINTEXT", "plain"];
    let scram = [
        ["bare", "internal", "SASL_PLAINTEXT", "scram-sha-256"],
        ["tls", "internal", "SASL_SSL", "scram-sha-512"],
    ];
    assert_eq!(chosen(&[plain, scram[0], scram[1]]), ["tls", "bare"]);
    assert_eq!(chosen(&[plain]), ["plain"]);
}

#[test]
fn with_a_login_no_credential_of_the_file_is_left() {
    let file = "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=secret\nssl.keystore.location=secret\n\
        ottla.ssl.key.location=secret\nbasic.auth.user.info=secret\nschema.registry.basic.auth.user.info=secret\n\
        bearer.auth.token=secret\nschema.registry.ssl.keystore.key=secret\nschema.registry.url=https://registry\nssl.truststore.location=ca";
    let given = |text: &str| Target::given(&model::properties::parse(text.as_bytes()).unwrap(), true);
    let target = given(file).unwrap();
    assert!(
        target.listeners[0].keys.iter().chain(&target.registry.unwrap()).all(|(_, value)| value != "secret")
    );
    assert_eq!(target.listeners[0].keys["ssl.truststore.location"], "ca");
    assert!(given(&file.replace("https://", "https://a:b@")).is_err() && given("").is_err());
}
