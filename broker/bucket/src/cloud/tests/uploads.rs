//! The headers of uploads and the way through a proxy, against a loopback server with scripted responses.

use super::*;

/// The checksums of `123456789`.
const MD5: &str = "content-md5: JfnnlDI7RTiF9RgfG2JNCw==";
const S3_CRC: &str = "x-amz-checksum-crc32c: 4waSgw==";
const GOOGLE_CRC: &str = "x-goog-hash: crc32c=4waSgw==";
const OK: &str = "200 OK";

struct Server {
    url: String,
    /// The request line and the headers of each request.
    requests: mpsc::Receiver<String>,
}

impl Server {
    /// Each response is a status, and perhaps headers. The server is also the other end of its own tunnels.
    fn start(responses: &[&str]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let responses: Vec<String> = responses.iter().map(|it| it.to_string()).collect();
        let (sender, requests) = mpsc::channel();

        std::thread::spawn(move || {
            let mut open = None;
            for response in responses {
                let mut stream = open.take().unwrap_or_else(|| BufReader::new(listener.accept().unwrap().0));
                let lines = stream.by_ref().lines().map(Result::unwrap).take_while(|it| !it.is_empty());
                let request = lines.collect::<Vec<_>>().join("\n");
                if request.starts_with("PUT") {
                    stream.read_exact(&mut [0; 9]).unwrap();
                }
                sender.send(request).unwrap();

                let headers = "etag: e\r\nx-goog-generation: 8\r\ncontent-length: 0";
                write!(stream.get_mut(), "HTTP/1.1 {response}\r\n{headers}\r\n\r\n").unwrap();
                open = response.starts_with(OK).then_some(stream);
            }
        });
        Self { url, requests }
    }

    fn next_request(&self) -> String {
        self.requests.try_recv().unwrap()
    }
}

/// Uploads `123456789` in two parts, `count` times.
async fn upload(count: usize, credentials: &str, keys: &[(&str, &str)]) -> Result<(), BucketError> {
    let (_file, path) = file(credentials);
    let keys = [keys, &[(URL, "s3://b"), (CREDENTIALS, &path), (AZURE_ACCOUNT, "a")]].concat();
    let bucket = crate::open(&lookup(&keys)).unwrap().unwrap();

    for _ in 0..count {
        bucket.put("key", vec!["1234".into(), "56789".into()], PutCondition::IfAbsent).await?;
    }
    Ok(())
}

#[tokio::test]
async fn an_s3_store_gets_md5_unless_it_confirms_the_crc() {
    let confirmed = format!("{OK}\r\n{S3_CRC}");
    let cases: [(&[&str], &str); 4] = [
        (&[&confirmed, OK], S3_CRC),
        (&[OK, OK], MD5),
        (&["400 Bad Request", OK, OK], MD5),
        (&["501 Not Implemented", OK, OK], MD5),
    ];
    for (responses, expected) in cases {
        let server = Server::start(responses);
        upload(2, KEYS, &[(ENDPOINT, &server.url)]).await.unwrap();

        let next_checksums = || {
            let request = server.next_request();
            assert!(request.contains("if-none-match: *"), "{request}");
            [MD5, S3_CRC].into_iter().filter(|it| request.contains(it)).collect::<Vec<_>>()
        };
        assert_eq!(next_checksums(), [MD5, S3_CRC]);
        for _ in 1..responses.len() {
            assert_eq!(next_checksums(), [expected], "{responses:?}");
        }
    }
}

#[tokio::test]
async fn each_provider_gets_its_checksum_and_kms_key() {
    let google = r#"{"private_key": "", "private_key_id": "", "client_email": "", "disable_oauth": true}"#;
    for (url, credentials, checksum, header, key) in [
        ("s3://b", KEYS, S3_CRC, "x-amz-server-side-encryption-aws-kms-key-id", "alias/k"),
        ("gs://b", google, GOOGLE_CRC, "x-goog-encryption-kms-key-name", "projects/p/cryptoKeys/k"),
        ("azure://b", "AZURE_STORAGE_ACCOUNT_KEY=a2V5", MD5, "x-ms-encryption-scope", "scope"),
    ] {
        let server = Server::start(&[OK]);
        upload(1, credentials, &[(URL, url), (ENDPOINT, &server.url), (KMS_KEY, key)]).await.unwrap();

        let request = server.next_request();
        assert!(request.contains(checksum), "{request}");
        assert!(request.contains(&format!("{header}: {key}")), "{request}");
    }
}

#[test]
fn a_kms_key_that_the_store_cannot_use_is_refused() {
    for url in ["file:///dir", "gs://b", "azure://b"] {
        let error = crate::open(&lookup(&[(URL, url), (KMS_KEY, "alias/k")])).unwrap_err();
        assert_eq!(error.key, KMS_KEY);
    }
}

async fn upload_through(proxy: &Server, store: &Server) -> Result<(), BucketError> {
    let (_file, login) = file("username=ann\npassword=hunter2\n");
    upload(1, KEYS, &[(ENDPOINT, &store.url), (PROXY, &proxy.url), (PROXY_CREDENTIALS, &login)]).await
}

#[tokio::test]
async fn only_the_proxy_gets_its_login() {
    let proxy = Server::start(&[OK, OK]);
    let store = Server::start(&[OK]);
    upload_through(&proxy, &store).await.unwrap();

    let connect = proxy.next_request();
    assert!(connect.starts_with(&store.url.replace("http://", "CONNECT ")), "{connect}");
    assert!(connect.contains("Proxy-Authorization: Basic YW5uOmh1bnRlcjI="), "{connect}");

    let tunneled = proxy.next_request();
    assert!(tunneled.starts_with("PUT /b/key ") && !tunneled.contains("Basic"), "{tunneled}");
}

#[tokio::test]
async fn a_refusing_proxy_is_named_and_not_bypassed() {
    let store = Server::start(&[OK]);
    for (response, kind) in
        [("407 hunter2", InvalidCredentials), ("403 hunter2", Unavailable), ("hunter2", Unavailable)]
    {
        let error = upload_through(&Server::start(&[response]), &store).await.unwrap_err();

        assert_eq!(error.kind, kind);
        assert!(error.message.contains("the proxy") && !error.message.contains("hunter2"), "{error}");
    }
}
