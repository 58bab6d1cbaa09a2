//! What a client's file makes the token endpoint receive.

use super::*;
use crate::tests::{read, serve};

const STRIMZI: &str = "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler";
const KAFKA: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler";
const CLIENT: &str = "oauth.client.id=app oauth.client.secret=s";

fn file(handler: &str, options: &str, keys: &str) -> String {
    format!(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.login.callback.handler.class={handler}\n\
         sasl.jaas.config=OAuthBearerLoginModule required {options};\n{keys}"
    )
}

/// The login in the `Authorization` header and the form of each request, which gets the next of `statuses`.
async fn requests(handler: &str, options: &str, keys: &str, statuses: &[u16]) -> Vec<String> {
    let responses = statuses.iter().map(|status| (*status, r#"{"access_token": "token"}"#.to_owned()));
    let (url, mut received) = serve(responses.collect()).await;
    let text = file(handler, options, &format!("{TOKEN_URL}={url}\n{keys}"));
    let Some(Sasl::OAuthBearer { tokens, .. }) = read(&text).unwrap().sasl else { panic!() };
    assert_eq!(tokens.token().await.unwrap().expose(), "token");

    let summary = |request: String| {
        let header = request.lines().find_map(|line| line.strip_prefix("authorization: Basic "));
        let login = String::from_utf8(STANDARD.decode(header.unwrap_or_default()).unwrap()).unwrap();
        format!("[{login}] {}", request.lines().last().unwrap())
    };
    std::iter::from_fn(|| received.try_recv().ok()).map(summary).collect()
}

#[tokio::test]
async fn each_grant_of_strimzi_is_followed() {
    const ALICE: &str = "oauth.password.grant.username=alice oauth.password.grant.password=\"p&w\"";
    for (options, expected) in [
        (format!("{CLIENT} {ALICE}"), "[app:s] grant_type=password&username=alice&password=p%26w"),
        (
            format!("oauth.client.id=app {ALICE}"),
            "[] grant_type=password&username=alice&password=p%26w&client_id=app",
        ),
        (
            format!("{CLIENT} {ALICE} oauth.refresh.token=r"),
            "[app:s] grant_type=refresh_token&refresh_token=r",
        ),
        (format!("{CLIENT} oauth.audience=kafka"), "[app:s] grant_type=client_credentials&audience=kafka"),
        (format!("{CLIENT} oauth.client.credentials.grant.type=own"), "[app:s] grant_type=own"),
        (format!("{CLIENT} clientId=other clientSecret=x"), "[app:s] grant_type=client_credentials"),
        (
            "oauth.client.id=app oauth.client.assertion=a oauth.client.assertion.type=t".to_owned(),
            "[] grant_type=client_credentials&client_id=app&client_assertion_type=t&client_assertion=a",
        ),
    ] {
        assert_eq!(requests(STRIMZI, &options, "", &[200]).await, [expected], "{options}");
    }

    let options = format!("clientId=app clientSecret=s {ALICE}");
    assert_eq!(requests(KAFKA, &options, "", &[200]).await, ["[app:s] grant_type=client_credentials"]);
}

#[tokio::test]
async fn an_assertion_in_a_file_replaces_the_secret() {
    let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    std::fs::write(&path, "signed\r\n").unwrap();
    let keys = format!("{ASSERTION_FILE}={}", path.display());
    let options = "clientId=app clientSecret=s";

    let request = requests(KAFKA, options, &keys, &[200]).await.concat();
    assert!(request.starts_with("[] grant_type=client_credentials&client_id=app&"), "{request}");
    assert!(request.ends_with("jwt-bearer&client_assertion=signed"), "{request}");

    let keys = format!("{keys}\nsasl.oauthbearer.jwt.retriever.class={JWT_BEARER_RETRIEVER}");
    let request = requests(KAFKA, options, &keys, &[200]).await.concat();
    assert!(request.ends_with("grant-type%3Ajwt-bearer&assertion=signed"), "{request}");
}

#[tokio::test]
async fn a_secret_is_form_encoded_as_the_handler_would() {
    const PLAIN: &str = "[app:a+b/c%41=] grant_type=client_credentials";
    const ENCODED: &str = "[app:a%2Bb%2Fc%2541%3D] grant_type=client_credentials";

    let options = "clientId=app clientSecret=\"a+b/c%41=\"";
    assert_eq!(requests(KAFKA, options, "", &[200]).await, [PLAIN]);
    assert_eq!(requests(KAFKA, options, &format!("{URLENCODE}=true"), &[200]).await, [ENCODED]);

    let options = "oauth.client.id=app oauth.client.secret=\"a+b/c%41=\"";
    assert_eq!(requests(STRIMZI, options, "", &[401, 200]).await, [PLAIN, ENCODED]);
}

#[test]
fn the_extensions_of_both_handlers_are_sent() {
    let text = file(STRIMZI, "oauth.access.token=t oauth.sasl.extension.pool=a extension_cluster=b", "");
    let Some(Sasl::OAuthBearer { extensions, .. }) = read(&text).unwrap().sasl else { panic!() };
    assert_eq!(format!("{extensions:?}"), r#"{"cluster": "b", "pool": "a"}"#);
}

#[test]
fn what_would_give_another_token_or_check_it_is_refused() {
    for (options, key, expected) in [
        ("oauth.password.grant.username=alice", "", "set both oauth.password.grant.username"),
        ("", "sasl.oauthbearer.assertion.private.key.file=k", "signing assertions is not supported"),
        ("", "sasl.oauthbearer.jwt.retriever.class=JwtBearerJwtRetriever", "assertion.file: is missing"),
        ("", "sasl.oauthbearer.jwt.retriever.class=com.example.Vault", "retriever.class: Java classes"),
        ("", "sasl.oauthbearer.jwt.validator.class=BrokerJwtValidator", "validator.class: Java classes"),
        ("", "sasl.oauthbearer.grant.type=password", "grant.type: must be"),
        ("", "sasl.oauthbearer.header.urlencode=yes", "must be true or false"),
        ("ssl.trustmanager.algorithm=Spiffe", "", "ssl.trustmanager.algorithm"),
    ] {
        let text =
            file("", &format!("{CLIENT} {options}"), &format!("{TOKEN_URL}=https://127.0.0.1:1\n{key}"));
        let error = read(&text).unwrap_err();
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn a_variable_that_strimzi_would_prefer_is_refused() {
    let text = file(STRIMZI_HANDLER, CLIENT, &format!("{TOKEN_URL}=https://127.0.0.1:1"));
    let properties = model::properties::parse(text.as_bytes()).unwrap();
    let variable = |name: &str| (name == "OAUTH_PASSWORD_GRANT_USERNAME").then(|| "alice".to_owned());

    let error = crate::ClientProperties::read_in(&properties, &variable).unwrap_err().to_string();
    assert!(error.contains("set the option oauth.password.grant.username"), "{error}");
}
