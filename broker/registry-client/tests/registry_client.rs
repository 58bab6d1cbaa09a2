//! The client against a scripted HTTP server.

use std::sync::Arc;
use std::time::Duration;

use ottla_registry_client::{Config, Error, Registry, Setting};
use parking_lot::Mutex;
use schemas::{Framed, SchemaId};
use serde_json::json;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpSocket};

type Requests = Arc<Mutex<Vec<String>>>;

/// Responds to each request without a body with the status and body that `respond` gives for its
/// path. Returns the server's address and the heads of the requests. A redirect's body is its target, and
/// status 206 stands for a response that breaks off.
async fn serve(respond: fn(&str) -> (u16, String)) -> (String, Requests) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let requests = Requests::default();
    let log = Arc::clone(&requests);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let mut stream = BufReader::new(stream);
            let mut head = String::new();
            while stream.read_line(&mut head).await.unwrap() > 2 {}

            let (status, body) = respond(head.split([' ', '?']).nth(1).unwrap());
            log.lock().push(head);
            let response = match status {
                206 => format!("HTTP/1.1 200 X\r\ncontent-length: {}\r\n\r\n{body}", 2 * body.len()),
                300..400 => format!("HTTP/1.1 {status} X\r\nlocation: {body}\r\ncontent-length: 0\r\n\r\n"),
                _ => format!("HTTP/1.1 {status} X\r\ncontent-length: {}\r\n\r\n{body}", body.len()),
            };

            // The client hangs up on a response that is too large.
            _ = stream.write_all(response.as_bytes()).await;
        }
    });
    (address, requests)
}

fn config(url: &str, properties: &[(&str, &str)]) -> Result<Config, Error> {
    let lookup =
        |key: &str| properties.iter().find(|(name, _)| *name == key).map(|(_, value)| (*value).to_owned());
    Config::read(Some(url), &lookup, Duration::from_secs(60))
}

fn registry(url: &str) -> Registry {
    Registry::new(config(url, &[]).unwrap()).unwrap()
}

#[tokio::test]
async fn each_source_of_a_login_is_sent_and_never_shown() {
    let (address, requests) = serve(|_| (200, "[1]".into())).await;
    let jaas =
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"u\" password=\"p@ss\";";
    for (url, properties) in [
        (format!("http://u:p%40ss@{address}/base/"), &[][..]),
        (format!("{address}/base"), &[("basic.auth.user.info", "u:p@ss")]),
        (
            format!("{address}/base"),
            &[("basic.auth.credentials.source", "SASL_INHERIT"), ("sasl.jaas.config", jaas)],
        ),
    ] {
        let config = config(&url, properties).unwrap();
        assert!(!["@ss", "%40ss", "dTpwQHNz"].iter().any(|secret| format!("{config:?}").contains(secret)));
        assert_eq!(Registry::new(config).unwrap().versions("a/b c", false).await.unwrap(), [1]);
        let head = requests.lock().pop().unwrap();
        assert!(
            head.starts_with("GET /base/subjects/a%2Fb%20c/versions?") && head.contains("Basic dTpwQHNz"),
            "{head}"
        );
    }
}

#[tokio::test]
async fn each_url_keeps_its_login_and_none_leaves_tls() {
    let (address, requests) = serve(|_| (200, "[]".into())).await;
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();

    let closed = socket.local_addr().unwrap();
    for (urls, expected) in [
        (format!("http://a:1@{closed},http://b:2@{address}"), Some("Basic Yjoy")),
        (format!("http://a:1@{closed},http://{address}"), Some("Basic YTox")),
        (format!("https://a:1@{closed},http://{address}"), None),
    ] {
        registry(&urls).subjects(None, false).await.unwrap();
        let head = requests.lock().pop().unwrap();
        assert_eq!(head.lines().find_map(|line| line.strip_prefix("authorization: ")), expected, "{urls}");
    }
}

#[test]
fn invalid_settings_are_refused_without_their_values() {
    for (url, property, expected) in [
        ("ftp://u:secret@host", ("", ""), "the URL of the schema registry is invalid"),
        ("http://u:secret", ("", ""), "the URL of the schema registry is invalid"),
        ("host", ("bearer.auth.credentials.source", "OAUTHBEARER"), "only STATIC_TOKEN is supported"),
        ("host", ("bearer.auth.identity.pool.id", "secret"), "identity pools are not supported"),
        ("https://host", ("schema.registry.ssl.ca.location", "secret"), "is a key of librdkafka"),
        ("host", ("basic.auth.user.info", "secret"), "basic.auth.user.info: must be USER:PASSWORD"),
        ("host", ("basic.auth.credentials.source", "SASL_INHERIT"), "needs a username and a password"),
        (
            "host",
            ("schema.registry.ssl.truststore.type", "secret"),
            "schema.registry.ssl.truststore.type: must be PEM",
        ),
    ] {
        let error = config(url, &[property]).unwrap_err().to_string();
        assert!(error.contains(expected) && !error.contains("secret"), "{error}");
    }
}

#[tokio::test]
async fn a_schema_is_fetched_once_with_its_references() {
    let (address, requests) = serve(|path| {
        let uses = |names: &[&str]| {
            names.iter().map(|name| json!({"name": name, "subject": name, "version": 1})).collect::<Vec<_>>()
        };
        let (schema, references) = match path {
            "/schemas/ids/7" => (json!(["B", "A"]), uses(&["B", "A"])),
            "/subjects/B/versions/1" => {
                (json!({"type": "record", "name": "B", "fields": [{"name": "a", "type": "A"}]}), uses(&["A"]))
            }
            _ => (json!({"type": "enum", "name": "A", "symbols": ["X"]}), uses(&[])),
        };
        (200, json!({"schema": schema.to_string(), "references": references}).to_string())
    })
    .await;

    let registry = registry(&address);
    let framed = Framed::new(&[0, 0, 0, 0, 7, 0, 0], None).unwrap();
    for _ in 0..2 {
        assert_eq!(
            registry.decoder(framed.id, "t-value").await.unwrap().decode(&framed).unwrap(),
            r#"{"B":{"a":"X"}}"#
        );
    }

    assert_eq!(requests.lock().len(), 3);
    assert!(requests.lock()[0].contains("/schemas/ids/7?subject=t-value "));
}

#[tokio::test]
async fn refusals_and_foreign_responses_are_told_apart() {
    let (address, _) = serve(|path| match path {
        "/schemas/ids/1" => (404, r#"{"error_code":40403,"message":"no\u001b[2J"}"#.into()),
        "/schemas/ids/2" => (404, "<html>".into()),
        "/schemas/ids/3" => (200, "<html>".into()),
        "/schemas/ids/4" => (200, " ".repeat(33 << 20)),
        "/schemas/ids/5" => (401, String::new()),
        "/schemas/ids/6" => (503, "<html>".into()),
        "/schemas/ids/7" => (308, "https://localhost/login?state=secret".into()),
        "/schemas/ids/8" => (308, "https://me:sec;ret@localhost/".into()),
        "/schemas/ids/9" => (206, "{}".into()),
        _ => (404, r#"{"error_code":40408,"message":""}"#.into()),
    })
    .await;

    let registry = registry(&address);
    for (id, expected) in (1..).zip([
        "no [2J (error 40403",
        "the status is 404",
        "JSON is not as expected",
        "larger than 32 MiB",
        "(error 401",
        "cannot reach the schema registry",
        "a redirect to \"https://localhost/login\";",
        "308 Permanent Redirect;",
        "end of file before message length reached",
    ]) {
        let error = registry.schema(SchemaId::Id(id), None).await.unwrap_err().to_string();
        assert!(error.contains(expected) && !error.contains("if it uses TLS"), "{error}");
    }

    assert_eq!(registry.setting(Setting::Compatibility, Some("s"), false).await.unwrap(), None);
}

#[tokio::test]
async fn the_next_address_is_tried_and_a_silent_one_times_out() {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let closed = socket.local_addr().unwrap().to_string();
    let (open, _) = serve(|_| (200, "[]".into())).await;
    assert!(registry(&format!("{closed}, {open}")).subjects(None, false).await.unwrap().is_empty());
    assert!(matches!(registry(&closed).subjects(None, false).await, Err(Error::Unreachable { .. })));
    let _silent = socket.listen(1).unwrap();
    let registry =
        Registry::new(Config::read(Some(&closed), &|_| None, Duration::from_millis(50)).unwrap()).unwrap();
    assert!(matches!(registry.subjects(None, false).await, Err(Error::Timeout { .. })));
}

#[tokio::test]
async fn subjects_that_cannot_be_listed_are_a_doubt_and_are_requested_once() {
    let (address, requests) =
        serve(|_| (403, json!({"error_code": 40301, "message": "denied"}).to_string())).await;
    let registry = registry(&address);
    let data = [0, 0, 0, 0, 1, 0x81, 0x81, 3];
    let framed = Framed::new(&data, None).unwrap();
    assert!(registry.doubt(&framed, "t", false).await.unwrap().contains("cannot be listed: denied"));
    assert!(!registry.is_likely_number(&framed, "t", false).await);
    assert_eq!(registry.doubt(&Framed::new(b"", Some(&data[..5])).unwrap(), "t", false).await, None);
    assert_eq!(requests.lock().len(), 1);
}
