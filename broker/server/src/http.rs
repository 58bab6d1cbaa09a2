//! The HTTP endpoint: `/metrics` for Prometheus, `/healthz` and `/readyz` for probes.

use std::sync::Arc;

use process::http::{Method, Response, StatusCode, metrics, probe, text};
use tokio::net::TcpListener;

/// What the endpoint asks of a node.
pub trait Observed: Send + Sync + 'static {
    /// The metrics in Prometheus' text form.
    fn metrics(&self) -> String;
    /// Why the node is unhealthy and should be restarted, if it is.
    fn unhealthy_because(&self) -> Option<String>;
    /// Why the node cannot serve clients now, if it cannot.
    fn unready_because(&self) -> Option<String>;
}

/// Binds the endpoint; an empty host is all addresses.
pub async fn bind(host: &str, port: u16) -> std::io::Result<TcpListener> {
    if host.is_empty() { process::http::bind_all(port).await } else { TcpListener::bind((host, port)).await }
}

/// Serves until the process ends.
pub async fn serve(listener: TcpListener, node: Arc<impl Observed>) {
    let respond = move |request: process::http::Request, _| {
        std::future::ready(respond(request.method(), request.uri().path(), &*node))
    };
    process::http::serve(listener, respond).await;
}

fn respond(method: &Method, path: &str, node: &impl Observed) -> Response {
    if method != Method::GET {
        return text(StatusCode::METHOD_NOT_ALLOWED, "only GET\n");
    }
    match path {
        "/metrics" => metrics(process::metrics::CONTENT_TYPE, node.metrics()),
        "/healthz" => probe(node.unhealthy_because()),
        "/readyz" => probe(node.unready_because()),
        _ => text(StatusCode::NOT_FOUND, "there are /metrics, /healthz and /readyz\n"),
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;

    use super::*;

    /// Healthy, and not ready.
    struct Unready;

    impl Observed for Unready {
        fn metrics(&self) -> String {
            "up 1\n".to_owned()
        }

        fn unhealthy_because(&self) -> Option<String> {
            None
        }

        fn unready_because(&self) -> Option<String> {
            Some("it starts".to_owned())
        }
    }

    async fn ask(at: SocketAddr, request: &str) -> (String, String) {
        let mut stream = TcpStream::connect(at).await.unwrap();
        stream.write_all(format!("{request} HTTP/1.1\r\nHost: a\r\n\r\n").as_bytes()).await.unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await.unwrap();
        let (head, body) = answer.split_once("\r\n\r\n").unwrap();
        (head.lines().next().unwrap().to_owned(), body.to_owned())
    }

    #[test]
    fn what_is_answered() {
        let test = async {
            let listener = bind("127.0.0.1", 0).await.unwrap();
            let at = listener.local_addr().unwrap();
            tokio::spawn(serve(listener, Arc::new(Unready)));
            for (request, status, body) in [
                ("GET /healthz", "HTTP/1.1 200 OK", "ok\n"),
                ("GET /readyz", "HTTP/1.1 503 Service Unavailable", "it starts\n"),
                ("GET /metrics", "HTTP/1.1 200 OK", "up 1\n"),
                ("GET /metric", "HTTP/1.1 404 Not Found", "there are /metrics, /healthz and /readyz\n"),
                ("POST /healthz", "HTTP/1.1 405 Method Not Allowed", "only GET\n"),
            ] {
                assert_eq!(ask(at, request).await, (status.to_owned(), body.to_owned()), "{request}");
            }
        };
        env::machine::run(1, |_| test).unwrap();
    }
}
