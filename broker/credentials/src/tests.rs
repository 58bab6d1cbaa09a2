use std::time::Duration;

use client::Sasl;
use env::machine::{ClientAuth, TlsPolicy};
use security::oauth::KeySet;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};

use super::*;

const POLICY: TlsPolicy = TlsPolicy { client_auth: ClientAuth::None, checks_names: true };

pub(crate) fn read(text: &str) -> Result<ClientProperties, String> {
    ClientProperties::read(&model::properties::parse(text.as_bytes()).unwrap())
        .map_err(|error| error.to_string())
}

/// An HTTP server that sends these responses in turn, and reports each request. A redirect's text is its target.
pub(crate) async fn serve(responses: Vec<(u16, String)>) -> (String, mpsc::UnboundedReceiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/path", listener.local_addr().unwrap());
    let (sender, requests) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        for (status, body) in responses {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut request = Vec::new();
            let is_whole = |request: &[u8]| {
                str::from_utf8(request).unwrap().split_once("\r\n\r\n").is_some_and(|(head, body)| {
                    let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
                    body.len() == length.map_or(0, |length| length.parse().unwrap())
                })
            };
            while !is_whole(&request) {
                assert_ne!(stream.read_buf(&mut request).await.unwrap(), 0);
            }

            sender.send(String::from_utf8(request).unwrap()).unwrap();
            let response = match status {
                300..400 => format!("HTTP/1.1 {status} X\r\nlocation: {body}\r\ncontent-length: 0\r\n\r\n"),
                _ => format!("HTTP/1.1 {status} X\r\ncontent-length: {}\r\n\r\n{body}", body.len()),
            };
            stream.write_all(response.as_bytes()).await.unwrap();
        }
    });
    (url, requests)
}

#[test]
fn a_client_properties_file_gives_the_login() {
    let text = "\u{feff}security.protocol = sasl_ssl \r\nsasl.mechanism=SCRAM-SHA-512\r\nacks=all\r\n\
                sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \\\r\n  username=\"shop\" \\\r\n  password=\"a\\\\\"b\";\r\n";
    let properties = read(text).unwrap();
    let Some(Sasl::Scram { user, password, .. }) = &properties.sasl else { panic!("{properties:?}") };
    assert_eq!((user.as_str(), password.expose(), properties.tls.is_some()), ("shop", "a\"b", true));
    assert!(!format!("{properties:?}").contains("a\\\"b"));
}

#[test]
fn tokenauth_makes_the_login_one_with_a_delegation_token() {
    let login = |value: &str| {
        let entry = format!("ScramLoginModule required username=id password=hmac tokenauth={value};");
        read(&format!("security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config={entry}"))
            .unwrap()
            .sasl
    };
    assert!(matches!(login("\"True\""), Some(Sasl::DelegationToken { token_id, .. }) if token_id == "id"));
    assert!(matches!(login("false"), Some(Sasl::Scram { .. })));
}

#[test]
fn a_wrong_client_properties_file_is_explained() {
    const SASL: &str = "security.protocol=SASL_SSL\nsasl.mechanism=";
    for (text, expected) in [
        ("security.protocol=\"SSL\"".to_owned(), "line 1: security.protocol: must be PLAINTEXT"),
        ("sasl.jaas.config=x".to_owned(), "security.protocol: is missing"),
        ("sasl.username=a".to_owned(), "is a key of librdkafka"),
        (SASL.to_owned(), "sasl.mechanism: is missing"),
        (format!("{SASL}GSSAPI"), "Krb5LoginModule required, with useKeyTab=true"),
        (format!("{SASL}PLAIN"), "must have the options username"),
        (
            format!("{SASL}PLAIN\nsasl.jaas.config=PlainLoginModule required\nusername=\"a\";"),
            "line 3: sasl.jaas.config: it does not end with ';'",
        ),
        (
            format!("{SASL}PLAIN\nsasl.jaas.config=PlainLoginModule required tokenauth=true;"),
            "tokenauth=true needs SCRAM",
        ),
        (format!("{SASL}OAUTHBEARER"), "needs a source of tokens"),
    ] {
        let error = read(&text).unwrap_err();
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn a_key_that_does_not_fit_its_certificate_is_reported_until_both_are_replaced() {
    let dir = tempfile::tempdir().unwrap();
    let key = dir.path().join("tls.key");
    let certificate = dir.path().join("tls.crt");
    let [old, new] = [(); 2].map(|()| rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap());
    std::fs::write(&key, old.signing_key.serialize_pem()).unwrap();
    std::fs::write(&certificate, old.cert.pem()).unwrap();

    let text = format!(
        "security.protocol=SSL\nssl.keystore.location={}\n{KEY_LOCATION}={}",
        certificate.display(),
        key.display()
    );
    let mut tls = ReloadingTls::open(read(&text).unwrap().tls.unwrap()).unwrap();
    std::fs::write(&certificate, new.cert.pem()).unwrap();
    assert!(tls.reload().unwrap_err().contains("the private key does not belong to the first certificate"));

    std::fs::write(&key, new.signing_key.serialize_pem()).unwrap();
    assert_eq!(tls.reload(), Ok(()));
}

#[test]
fn refused_serials_follow_their_files_and_survive_a_broken_one() {
    let dir = tempfile::tempdir().unwrap();
    let serials = RefusedSerials { paths: vec![dir.path().join("serials")], list: watch::Sender::default() };
    assert_eq!(serials.load(), Ok(()));
    std::fs::write(&serials.paths[0], "\u{feff}0a\r0b\r").unwrap();
    serials.load().unwrap();
    std::fs::write(&serials.paths[0], "0a\nshop\n0c\n").unwrap();
    assert!(serials.load().unwrap_err().ends_with("line 2 is not a hexadecimal serial number"));
    assert_eq!(serials.list.borrow().len(), 3);
}

#[tokio::test]
async fn an_unknown_key_refreshes_the_key_set_and_a_failing_endpoint_keeps_it() {
    let document = |count| {
        format!(r#"{{"keys":[{}]}}"#, vec![r#"{"kty":"OKP","crv":"Ed25519","x":"AA"}"#; count].join(","))
    };
    let (url, _requests) =
        serve(vec![(200, document(1)), (503, String::new()), (200, document(0)), (200, document(2))]).await;
    let endpoint = Endpoint::parse(&url, TlsSettings::from_files(None, None, POLICY)).unwrap();
    let hour = Duration::from_secs(3600);
    let jwks = JwksSettings { endpoint, refresh_interval: hour, backoff_min: hour, backoff_max: hour };
    let keys = watch::Sender::<KeySet>::default();
    assert_eq!(
        [jwks.load(&keys).await, jwks.load(&keys).await, jwks.load(&keys).await],
        [true, false, false]
    );
    assert_eq!(keys.borrow().key_count(), 1);

    let fetches = watch::Sender::new(security::oauth::KeyFetches { requested: 1, served: 0 });
    let mut changes = fetches.subscribe();
    tokio::select! {
        () = jwks.follow(&keys, &fetches) => unreachable!(),
        changed = tokio::time::timeout(Duration::from_secs(60), changes.changed()) => changed.unwrap().unwrap(),
    }
    assert_eq!((keys.borrow().key_count(), fetches.borrow().served), (2, 1));
}

#[tokio::test]
async fn a_token_is_requested_with_client_credentials_and_cached() {
    // The claims are {"exp":9999999999}.
    const TOKEN: &str = "e30.eyJleHAiOjk5OTk5OTk5OTl9.c2ln";
    let (url, mut requests) = serve(vec![(200, format!(r#"{{"access_token":"{TOKEN}"}}"#))]).await;
    let text = format!(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url={url}\n\
         sasl.jaas.config=OAuthBearerLoginModule required clientId=\"a\" clientSecret=\"b\" scope=\"x&y\";"
    );
    let Some(Sasl::OAuthBearer { tokens, .. }) = read(&text).unwrap().sasl else { panic!() };
    for _ in 0..2 {
        assert_eq!(tokens.token().await.unwrap().expose(), TOKEN);
    }

    let request = requests.recv().await.unwrap();
    assert!(
        request.contains("Basic YTpi\r\n") && request.ends_with("grant_type=client_credentials&scope=x%26y"),
        "{request}"
    );
}

#[tokio::test]
async fn a_few_redirects_that_keep_the_scheme_are_followed() {
    let endpoint = |url: &str| Endpoint::parse(url, TlsSettings::from_files(None, None, POLICY)).unwrap();
    let (other, _requests) = serve(vec![(200, "keys".to_owned())]).await;
    let other = other.replace("/path", "?v=2");
    let moves = [(301, "/a/b/c"), (302, "../d?x=../1#y"), (307, "?z"), (308, &other)];
    let (url, mut requests) = serve(moves.map(|(status, to)| (status, to.to_owned())).into()).await;
    assert_eq!(endpoint(&url).fetch(None).await.unwrap(), b"keys");

    for path in ["/path", "/a/b/c", "/a/d?x=../1", "/a/d?z"] {
        let request = requests.recv().await.unwrap();
        assert!(request.starts_with(&format!("GET {path} ")), "{request}");
        assert!(request.contains("user-agent: ottla/") && request.contains("application/jwk-set+json"));
    }

    for (target, post, expected) in [
        ("/path", None, "more than 5 times"),
        ("https://127.0.0.1:1/", None, "no http: URL"),
        ("file:///keys", None, "no http: URL"),
        ("/path", Some(("secret".to_owned(), "form".to_owned())), "if you trust it"),
    ] {
        let (url, _requests) = serve(vec![(307, target.to_owned()); 6]).await;
        let error = endpoint(&url).fetch(post).await.unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}
