use crate::tests::read;

const SCRAM: &str = "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n\
                     sasl.jaas.config=ScramLoginModule required username=u password=p;";
const OAUTH: &str = "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\n\
                     sasl.oauthbearer.token.endpoint.url=file:token";

#[test]
fn an_option_that_changes_the_identity_or_tightens_a_check_is_refused() {
    for (login, key, value) in [
        (SCRAM, "sasl.login.class", "com.example.VaultLogin"),
        (SCRAM, "sasl.login.callback.handler.class", "com.example.VaultHandler"),
        (SCRAM, "sasl.client.callback.handler.class", "com.example.SaslClientCallbackHandler"),
        (OAUTH, "sasl.login.callback.handler.class", "com.example.OwnOAuthBearerLoginCallbackHandler"),
        (SCRAM, "ssl.keymanager.algorithm", "Spiffe"),
        (SCRAM, "ssl.trustmanager.algorithm", "Spiffe"),
        (SCRAM, "ssl.ca.pem", "x"),
        (SCRAM, "ssl.certificate.pem", "x"),
        (SCRAM, "ssl.key.location", "x"),
        (SCRAM, "ssl.crl.location", "x"),
        (SCRAM, "ssl.sigalgs.list", "x"),
        (OAUTH, "sasl.oauthbearer.extensions", "identityPoolId=x"),
        (OAUTH, "sasl.oauthbearer.client.id", "x"),
        (OAUTH, "sasl.oauthbearer.metadata.authentication.type", "azure_imds"),
        (OAUTH, "https.ca.location", "x"),
    ] {
        let error = read(&format!("{login}\n{key}={value}")).unwrap_err();
        assert!(error.starts_with(&format!("line 4: {key}: ")), "{error}");
    }
}

#[test]
fn every_other_ignored_option_gets_a_warning_without_its_value() {
    let text = "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.username=hunter2\nssl.provider=hunter2\n\
                sasl.jaas.config=PlainLoginModule required username=u password=\"a\"hunter2=\"b\" oauth.scope=s;\n\
                ssl.enabled.protocols=TLSv1.3\nssl.cipher.suites=TLS_RSA_WITH_AES_128_CBC_SHA";
    let client = read(text).unwrap();
    let expected = [
        "ssl.cipher.suites has no effect",
        "sasl.jaas.config: an unknown option has no effect",
        "sasl.jaas.config: the option oauth.scope has no effect",
        "sasl.username has no effect",
        "ssl.provider has no effect",
    ];

    assert_eq!(client.warnings.len(), expected.len(), "{:?}", client.warnings);
    for (warning, expected) in client.warnings.iter().zip(expected) {
        assert!(warning.starts_with(expected) && !warning.contains("hunter2"), "{warning}");
    }
    assert_eq!(client.tls.unwrap().algorithms.version_names(), ["TLSv1.3"]);

    let warnings = read("ssl.truststore.location=ca.pem").unwrap().warnings;
    assert_eq!(warnings, ["ssl.truststore.location has no effect on this connection"]);
}

#[test]
fn a_file_that_is_followed_gets_no_warning() {
    let text = format!(
        "{OAUTH}\nsasl.jaas.config=OAuthBearerLoginModule required;\nacks=all\nssl.protocol=TLSv1.3\nssl.provider=\n\
         sasl.login.callback.handler.class=shaded.org.apache.kafka.secured.OAuthBearerLoginCallbackHandler\n\
         ssl.truststore.type=PEM\nssl.truststore.location=ca.pem\nssl.trustmanager.algorithm=PKIX"
    );
    assert_eq!(read(&text).unwrap().warnings, [""; 0]);
}
