//! Gives each request to the API server a deadline. `kube` has none, and retries some responses for hours.

use std::time::Duration;

use hyper::{Request, Response};
use kube::client::Body;

/// A client whose requests fail unless the whole response arrives within `limit`, retries included. Of a watch only the
/// start of the response counts; `kube` ends a watch that stays silent.
pub fn with_deadline(client: kube::Client, limit: Duration) -> kube::Client {
    let namespace = client.default_namespace().to_owned();
    let service = tower::service_fn(move |request: Request<Body>| {
        let client = client.clone();
        async move {
            let method = request.method().clone();
            let uri = request.uri().clone();
            let is_watch = uri.query().is_some_and(|query| query.split('&').any(|pair| pair == "watch=true"));
            let exchange = async {
                let response = client.send(request).await?;
                if is_watch {
                    return Ok(response);
                }
                let (head, body) = response.into_parts();
                Ok(Response::from_parts(head, Body::from(body.collect_bytes().await?)))
            };

            tokio::time::timeout(limit, exchange).await.unwrap_or_else(|_| {
                let message =
                    format!("the API server did not respond to {method} {} within {limit:?}", uri.path());
                Err(kube::Error::Service(message.into()))
            })
        }
    });
    kube::Client::new(service, namespace)
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::TcpListener;

    use super::*;

    /// Requests `path` from a server that sends `response` and then stays silent.
    fn request(path: &'static str, response: &'static str, limit: Duration) -> Result<(), String> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let _ = stream.read(&mut [0; 4096]);
            let _ = stream.write_all(response.as_bytes());
            let _ = stream.read_to_end(&mut Vec::new());
        });

        let outcome = env::machine::run(1, |_| async move {
            let client = kube::Client::try_from(kube::Config::new(url.parse().unwrap())).unwrap();
            let request = Request::get(path).body(Body::empty()).unwrap();
            with_deadline(client, limit).send(request).await.map(drop).map_err(|error| error.to_string())
        });
        outcome.unwrap()
    }

    #[test]
    fn a_response_that_never_starts_or_never_ends_fails_unless_it_is_a_watch() {
        let short = Duration::from_millis(200);
        let long = Duration::from_secs(120);
        let unfinished = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{";
        for (path, response) in [("/pods", ""), ("/pods", unfinished), ("/pods?&watch=true", "")] {
            let error = request(path, response, short).unwrap_err();
            assert!(error.contains("did not respond to GET /pods within 200ms"), "{error}");
        }
        assert_eq!(request("/pods?&watch=true", unfinished, long), Ok(()));
        assert_eq!(request("/pods", "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}", long), Ok(()));
    }
}
