use security::sasl::Mechanism;

use super::*;
use crate::config::Settings;
use crate::properties;

fn read(protocol: &str, lines: &str) -> Result<Settings, String> {
    read_with_jaas(protocol, lines, None)
}

fn read_with_jaas(
    protocol: &str,
    lines: &str,
    file: Option<credentials::JaasFile>,
) -> Result<Settings, String> {
    let text = format!(
        "process.roles=broker,controller\nnode.id=1\nlog.dirs=/data\ncontroller.listener.names=CONTROLLER\n\
         listeners=PLAINTEXT://a:1,CONTROLLER://a:2,APPS://a:3\n\
         listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,APPS:{protocol}\n{lines}"
    );
    Settings::from_process(&properties::parse(text.as_bytes()).unwrap(), None, file)
        .map_err(|error| error.message)
}

const STORES: &str =
    "ssl.keystore.location=/k.p12\nssl.keystore.password=secret\nssl.truststore.location=/t\n";
const OAUTH: &str =
    "sasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.jwks.endpoint.url=https://idp/keys\n";

#[test]
fn the_most_specific_key_wins() {
    let client_auth = |protocol, lines: &str| {
        let settings =
            read(protocol, &format!("{STORES}sasl.enabled.mechanisms=SCRAM-SHA-512\n{lines}")).unwrap();
        settings.security.tls["APPS"].policy.client_auth
    };
    assert_eq!(client_auth("SSL", "ssl.client.auth=required"), ClientAuth::Required);
    assert_eq!(
        client_auth("SSL", "ssl.client.auth=required\nlistener.name.apps.ssl.client.auth=none"),
        ClientAuth::None
    );
    assert_eq!(client_auth("SSL", "listener.name.APPS.ssl.client.auth=required"), ClientAuth::Required);
    assert_eq!(client_auth("SASL_SSL", "ssl.client.auth=required"), ClientAuth::None);
    assert_eq!(client_auth("SASL_SSL", "listener.name.apps.ssl.client.auth=required"), ClientAuth::Required);

    let lines = "sasl.enabled.mechanisms=GSSAPI\nlistener.name.apps.sasl.enabled.mechanisms=PLAIN, scram-sha-256\n\
                 connections.max.reauth.ms=5000\nlistener.name.apps.plain.connections.max.reauth.ms=0\n\
                 inter.broker.listener.name=APPS\nsasl.mechanism.inter.broker.protocol=PLAIN\n\
                 listener.name.apps.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\\n  \
                 username=\"admin\" password=\"a\" \\\n  user_admin=\"a\" user_shop=\"b\";\n";
    let settings = read("SASL_PLAINTEXT", lines).unwrap();
    let apps = &settings.node.security.listeners["APPS"];
    assert_eq!(apps.sasl.plain_users.keys().collect::<Vec<_>>(), ["admin", "shop"]);
    assert_eq!(apps.session_lifetimes, [("SCRAM-SHA-256".parse().unwrap(), Duration::from_secs(5))].into());
    assert_eq!(settings.node.security.broker_login.unwrap().mechanism(), Some(Mechanism::Plain));
    assert_eq!(settings.remarks, []);
}

#[test]
fn only_a_key_with_text_enables_delegation_tokens() {
    let security =
        |key: &str| read("PLAINTEXT", &format!("delegation.token.secret.key={key}")).unwrap().node.security;
    assert!(security("").token_key.is_none());
    assert_eq!(
        security("s3cret ").token_key.unwrap().hmac("id"),
        TokenKey::new("s3cret").unwrap().hmac("id")
    );
    assert!(!format!("{:?}", security("s3cret")).contains("s3cret"));
}

#[test]
fn the_authorizer_has_kafkas_keys() {
    let lines = format!(
        "authorizer.class.name={AUTHORIZER}\nsuper.users=User:CN=a,O=b; User:c;\nottla.authorizer.enforce=false"
    );
    let settings = read("PLAINTEXT", &lines).unwrap();
    let authorizer = settings.node.security.authorizer.unwrap();
    assert_eq!(authorizer.super_users, [Principal::user("CN=a,O=b"), Principal::user("c")].into());
    assert!(authorizer.only_logs_denials && !authorizer.allows_resources_without_acls);
    assert_eq!(settings.remarks, []);
}

#[test]
fn unsigned_tokens_need_an_explicit_request() {
    let jaas = |option| {
        format!(
            "sasl.enabled.mechanisms=OAUTHBEARER\nsasl.jaas.config=OAuthBearerLoginModule required {option};"
        )
    };
    let error = read("SASL_PLAINTEXT", &jaas("unsecuredLoginStringClaim_sub=\"a\"")).unwrap_err();
    assert!(error.contains("OAUTHBEARER needs sasl.oauthbearer.jwks.endpoint.url"), "{error}");

    let is_unsecured = |lines: &str| {
        read("SASL_PLAINTEXT", lines).unwrap().node.security.listeners["APPS"]
            .sasl
            .oauth
            .as_ref()
            .unwrap()
            .is_unsecured
    };

    let explicit = jaas("unsecuredValidatorPrincipalClaimName=\"sub\"");
    assert!(is_unsecured(&explicit));
    assert!(!is_unsecured(&format!(
        "{explicit}\n{OAUTH}sasl.oauthbearer.expected.issuer=a\nlistener.name.apps.sasl.oauthbearer.allow.unverified.audience=true"
    )));
}

#[test]
fn a_configuration_less_strict_than_it_appears_is_rejected() {
    let scram = "sasl.enabled.mechanisms=SCRAM-SHA-512\n";
    for (protocol, lines, expected) in [
        ("SSL", String::new(), "ssl.keystore.location: is not set, but listener APPS uses TLS"),
        (
            "SSL",
            "ssl.keystore.location=/k\nssl.client.auth=required".to_owned(),
            "ssl.client.auth: needs ssl.truststore.location",
        ),
        ("SSL", format!("{STORES}ssl.enabled.protocols=TLSv1.1"), "must have TLSv1.3 or TLSv1.2"),
        (
            "SSL",
            format!("{STORES}ssl.enabled.protocols=TLSv1.2\nssl.cipher.suites=TLS_AES_128_GCM_SHA256"),
            "has no supported cipher suite of TLSv1.2",
        ),
        ("SSL", format!("{STORES}ssl.endpoint.identification.algorithm=ldap"), "must be https, or empty"),
        ("SSL", format!("{STORES}ssl.principal.mapping.rules=RULE:a"), "rule 1 is neither"),
        ("SSL", format!("{STORES}principal.builder.class=a.B"), "Java classes cannot be loaded"),
        ("SSL", format!("{STORES}ottla.internal.listeners=APPS"), "super users without a certificate"),
        ("PLAINTEXT", "ottla.internal.listeners=CONTROLLER".to_owned(), "super users without a certificate"),
        ("PLAINTEXT", "ottla.internal.listeners=OTHER".to_owned(), "not in listener.security.protocol.map"),
        (
            "PLAINTEXT",
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer".to_owned(),
            "must be org.apache.kafka.metadata",
        ),
        (
            "PLAINTEXT",
            format!("authorizer.class.name={AUTHORIZER}\nsuper.users=User:a,User:b"),
            "separated by semicolons",
        ),
        (
            "SASL_PLAINTEXT",
            "sasl.enabled.mechanisms=SCRAM-SHA-256\ninter.broker.listener.name=APPS\n\
             sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256\n\
             listener.name.apps.scram-sha-256.sasl.jaas.config=ScramLoginModule required username=a password=b tokenauth=true;"
                .to_owned(),
            "cannot log in with a delegation token",
        ),
        ("SASL_PLAINTEXT", String::new(), "sasl.enabled.mechanisms: is not set"),
        ("SASL_PLAINTEXT", "sasl.enabled.mechanisms=GSSAPI".to_owned(), "GSSAPI needs com.sun"),
        (
            "SASL_PLAINTEXT",
            "sasl.enabled.mechanisms=PLAIN".to_owned(),
            "options to listener.name.apps.plain.sasl.jaas.config",
        ),
        (
            "SASL_PLAINTEXT",
            format!("{scram}listener.name.apps.scram-sha-512.sasl.server.callback.handler.class=a.B"),
            "Java classes cannot be loaded",
        ),
        (
            "SASL_PLAINTEXT",
            format!("{scram}inter.broker.listener.name=APPS"),
            "sasl.mechanism.inter.broker.protocol: is not set",
        ),
        ("SASL_PLAINTEXT", OAUTH.to_owned(), "needs sasl.oauthbearer.expected.issuer"),
        (
            "SASL_PLAINTEXT",
            format!("{OAUTH}sasl.oauthbearer.expected.issuer=a"),
            "needs sasl.oauthbearer.expected.audience",
        ),
    ] {
        let error = read(protocol, &lines).unwrap_err();
        assert!(error.contains(expected), "{lines}: {error}");
    }
}

#[test]
fn the_further_lines_of_a_secret_are_not_printed_as_unknown_keys() {
    for lines in [
        "ssl.keystore.key=-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----",
        "listener.name.apps.ssl.keystore.key=\n-----BEGIN PRIVATE KEY-----\nhunter2",
        "sasl.jaas.config=PlainLoginModule required password=\n\"hunter2\";",
    ] {
        let error = read("PLAINTEXT", lines).unwrap_err();
        assert!(error.contains("seems to continue at line 8") && !error.contains("hunter2"), "{error}");
    }
}

#[test]
fn keys_that_protect_nothing_are_warned_about() {
    let remarks =
        read("PLAINTEXT", "super.users=User:a\nlistener.name.app.ssl.client.auth=required").unwrap().remarks;
    let warnings = [
        "listener.name.app.ssl.client.auth has no effect, because there is no listener app",
        "super.users has no effect, and everything is allowed, because authorizer.class.name is not set",
    ];
    assert_eq!(remarks, warnings.map(|text| Remark::Warning(text.to_owned())));
}

fn warnings(protocol: &str, lines: &str) -> Vec<String> {
    let text = |remark| match remark {
        Remark::Warning(text) | Remark::Notice(text) => text,
    };
    read(protocol, lines).unwrap().remarks.into_iter().map(text).collect()
}

#[test]
fn a_key_in_a_place_where_it_is_not_read_is_warned_about() {
    const SCRAM: &str = "sasl.enabled.mechanisms=SCRAM-SHA-512\n";
    for (protocol, line, expected) in [
        (
            "SSL",
            "listener.name.apps.plain.ssl.client.auth=required",
            "write listener.name.apps.ssl.client.auth",
        ),
        ("SASL_SSL", "listener.name.apps.scram-sha-512.ssl.client.auth=required", "has no such key"),
        ("SASL_SSL", "ssl.client.auth=required", "reads only listener.name.apps.ssl.client.auth"),
        ("SASL_SSL", "listener.name.apps.plain.connections.max.reauth.ms=5", "plain is not in sasl.enabled"),
        ("SASL_SSL", "sasl.oauthbearer.expected.audience=a", "does not enable OAUTHBEARER"),
        ("SSL", "listener.name.plaintext.ssl.client.auth=required", "listener PLAINTEXT does not use TLS"),
        ("SSL", "listener.name.apps.sasl.enabled.mechanisms=PLAIN", "listener APPS does not use SASL"),
        ("SSL", "ottla.ssl.refused.serials.location=/r", "does not ask for client certificates"),
        ("SSL", "ssl.principal.mapping.rules=RULE:a/b/", "does not ask for client certificates"),
        ("SSL", "ssl.protocol=TLSv1.3", "accepts TLS 1.2 too"),
        ("SSL", "ssl.enabled.protocols=TLSv1.1,TLSv1.2", "ignoring TLSv1.1"),
        ("SSL", "ssl.cipher.suites=TLS_AES_128_GCM_SHA256, TLS_RSA_X", "ignoring TLS_RSA_X"),
    ] {
        let base = format!("{STORES}{}", if protocol == "SSL" { "" } else { SCRAM });
        assert_eq!(warnings(protocol, &base), [""; 0]);
        let warnings = warnings(protocol, &format!("{base}{line}"));
        assert!(matches!(&warnings[..], [warning] if warning.contains(expected)), "{line}: {warnings:?}");
    }
}

#[test]
fn a_unicode_space_is_part_of_a_super_users_name() {
    let lines = format!("authorizer.class.name={AUTHORIZER}\nsuper.users=User:a\u{a0};User:b");
    let authorizer = read("PLAINTEXT", &lines).unwrap().node.security.authorizer.unwrap();
    assert_eq!(authorizer.super_users, [Principal::user("a\u{a0}"), Principal::user("b")].into());
    assert!(warnings("PLAINTEXT", &lines)[0].contains("space is part of the name"));
}

#[test]
fn a_group_among_the_super_users_gets_a_warning() {
    for entry in ["Group:admins", "User:Group:admins"] {
        let lines = format!("authorizer.class.name={AUTHORIZER}\nsuper.users=User:a;{entry}");
        assert!(warnings("PLAINTEXT", &lines)[0].contains("a group cannot be a super user"), "{entry}");
    }
}

#[test]
fn a_jaas_file_counts_only_where_sasl_has_no_entry() {
    let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    let users = |jaas: &str, lines: &str| {
        std::fs::write(&path, jaas).unwrap();
        let option = format!("-Djava.security.auth.login.config={}", path.display());
        let file = credentials::JaasFile::from_jvm_options(&option);
        let settings = read_with_jaas("SASL_PLAINTEXT", &format!("sasl.enabled.mechanisms={lines}"), file)?;
        let users = settings.node.security.listeners["APPS"].sasl.plain_users.keys().cloned();
        Ok::<String, String>(users.collect())
    };

    let general = "KafkaServer { PlainLoginModule required user_a=x; };";
    let both = format!("{general} apps.KafkaServer {{ PlainLoginModule required user_b=x; }};");
    let inline = "PLAIN\nlistener.name.apps.plain.sasl.jaas.config=PlainLoginModule required user_c=x;";
    assert_eq!(users(general, "PLAIN").unwrap(), "a");
    assert_eq!(users(&both, "PLAIN").unwrap(), "b");
    assert_eq!(users("invalid", inline).unwrap(), "c");
    assert_eq!(users("invalid", "SCRAM-SHA-512").unwrap(), "");
    assert!(users("invalid", "PLAIN").unwrap_err().contains("line 1"));
}

#[test]
fn a_listener_for_service_accounts_reserves_their_names_and_warns_unless_acls_restrict_it() {
    let lines = format!(
        "{STORES}{OAUTH}listeners=PLAINTEXT://a:1,CONTROLLER://a:2,APPS://a:3,PODS://a:4\n\
         listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT,APPS:SASL_SSL,PODS:SASL_SSL\n\
         inter.broker.listener.name=PLAINTEXT\nsasl.oauthbearer.expected.audience=kafka\n\
         listener.name.apps.sasl.oauthbearer.expected.issuer=idp\n\
         listener.name.pods.ottla.sasl.oauthbearer.service.accounts=true\n"
    );

    let listeners = read("SASL_SSL", &lines).unwrap().node.security.listeners;
    let for_tokens = |name: &str| listeners[name].sasl.oauth.as_ref().unwrap().service_accounts;
    assert_eq!(for_tokens("PODS"), ServiceAccountNames::Required);
    assert_eq!(for_tokens("APPS"), ServiceAccountNames::Refused);
    assert_eq!(listeners["PLAINTEXT"].sasl.service_accounts, ServiceAccountNames::Refused);

    let warns = |more: &str| {
        let settings =
            read("SASL_SSL", &format!("{lines}authorizer.class.name={AUTHORIZER}\n{more}")).unwrap();
        format!("{:?}", settings.remarks).contains("every pod can log in at listener PODS")
    };
    assert!(!warns(""));
    for open in
        ["authorizer.class.name=", "allow.everyone.if.no.acl.found=true", "ottla.authorizer.enforce=false"]
    {
        assert!(warns(open), "{open}");
    }
}
