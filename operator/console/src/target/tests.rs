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
    Target::for_cluster(&cluster, None, &Providers::Any)
        .listeners
        .into_iter()
        .map(|it| it.keys[BOOTSTRAP].clone())
        .collect()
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

#[test]
fn every_kind_of_login_counts_as_credentials() {
    let given = |text: &str, requires_login| {
        Target::given(&model::properties::parse(text.as_bytes()).unwrap(), requires_login).unwrap()
    };

    for file in [
        "security.protocol=sasl_ssl",
        "security.protocol=SSL\nssl.keystore.location=a",
        "security.protocol=SSL\nssl.keystore.key=a",
        "schema.registry.url=https://a:b@registry",
        "basic.auth.user.info=a:b",
        "schema.registry.bearer.auth.token=a",
        "schema.registry.ssl.keystore.location=a",
    ] {
        assert!(given(file, false).has_credentials(), "{file}");
    }

    assert!(!given("security.protocol=SSL\nssl.truststore.location=a", false).has_credentials());
    let for_logins = "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=a";
    assert!(!given(for_logins, true).has_credentials());
}

#[test]
fn a_cluster_signs_people_in_only_at_a_provider_of_its_namespace() {
    let target = |namespace: &str, issuer: &str, providers: &Providers| {
        let authentication = json!({"type": "oauth", "issuer": issuer, "signIn": {"clientId": "ottla"}});
        let cluster = json!({
            "metadata": {"namespace": namespace, "name": "main"},
            "spec": {"listeners": [{"name": "oauth", "type": "internal", "authentication": authentication}]},
            "status": {"listeners": [{"name": "oauth", "bootstrap": "main:9092", "saslMechanism": "OAUTHBEARER"}]},
        });
        Target::for_cluster(&cluster, None, providers)
    };
    let grants = ["kafka=https://company", "lab=https://lab"].map(|grant| grant.parse().unwrap());
    let granted = Providers::Granted(grants.into());

    for allowed in [target("kafka", "https://company", &granted), target("lab", "https://a", &Providers::Any)]
    {
        assert_eq!(allowed.methods(), [Method::SignIn, Method::Token]);
        assert_eq!(allowed.sign_in_refusal, None);
    }

    for refused in [
        target("lab", "https://company", &granted),
        target("kafka", "https://company.example.com", &granted),
        target("kafka", "https://company", &Providers::Granted(Vec::new())),
    ] {
        assert_eq!(refused.methods(), [Method::Token]);
        assert!(refused.sign_in_listener().is_err_and(|error| error.message.contains("console.signIn")));
    }
}
