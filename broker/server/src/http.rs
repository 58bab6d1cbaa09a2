//! The HTTP endpoint: `/metrics` for Prometheus, `/healthz` and `/readyz` for probes.

use std::sync::Arc;

use process::http::{Method, Response, StatusCode, metrics, probe, text};
use tokio::net::TcpListener;

/// The node state that the endpoint reports.
pub trait Observed: Send + Sync + 'static {
    /// The metrics in the Prometheus text format.
    fn metrics(&self) -> String;
    /// Why the node is unhealthy and should be restarted, if it is.
    fn unhealthy_because(&self) -> Option<String>;
    /// Why the node cannot serve clients now, if it cannot.
    fn unready_reason(&self) -> Option<String>;
}

/// Binds the endpoint. An empty host means all interfaces.
pub async fn bind(host: &str, port: u16) -> std::io::Result<TcpListener> {
    process::http::bind(host, port).await
}

/// Serves until the process exits.
pub async fn serve(listener: TcpListener, node: Arc<impl Observed>) {
    let scrapes = Arc::new(tokio::sync::Mutex::new(()));
    let respond = move |request: process::http::Request, _| {
        let node = Arc::clone(&node);
        let scrapes = Arc::clone(&scrapes);
        let method = request.method().clone();
        let path = request.uri().path().to_owned();
        async move {
            if path != "/metrics" {
                return respond(&method, &path, &*node);
            }

            // A scrape visits every partition, which must not hold a worker. One at a time bounds their memory.
            let turn = scrapes.lock_owned().await;
            let scrape = tokio::task::spawn_blocking(move || {
                let _turn = turn;
                respond(&method, &path, &*node)
            });
            scrape
                .await
                .unwrap_or_else(|_| text(StatusCode::SERVICE_UNAVAILABLE, "the node is shutting down\n"))
        }
    };
    process::http::serve(listener, respond).await;
}

fn respond(method: &Method, path: &str, node: &impl Observed) -> Response {
    if method != Method::GET {
        return text(StatusCode::METHOD_NOT_ALLOWED, "only GET is allowed\n");
    }
    match path {
        "/metrics" => metrics(process::metrics::CONTENT_TYPE, node.metrics()),
        "/healthz" => probe(node.unhealthy_because()),
        "/readyz" => probe(node.unready_reason()),
        _ => text(StatusCode::NOT_FOUND, "not found; the paths are /metrics, /healthz and /readyz\n"),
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

        fn unready_reason(&self) -> Option<String> {
            Some("starting".to_owned())
        }
    }

    async fn send(address: SocketAddr, request: &str) -> (String, String) {
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(format!("{request} HTTP/1.1\r\nHost: a\r\n\r\n").as_bytes()).await.unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        let (head, body) = response.split_once("\r\n\r\n").unwrap();
        (head.lines().next().unwrap().to_owned(), body.to_owned())
    }

    #[test]
    fn routes_and_responses() {
        let test = async {
            let listener = bind("127.0.0.1", 0).await.unwrap();
            let address = listener.local_addr().unwrap();
            tokio::spawn(serve(listener, Arc::new(Unready)));

            for (request, status, body) in [
                ("GET /healthz", "HTTP/1.1 200 OK", "ok\n"),
                ("GET /readyz", "HTTP/1.1 503 Service Unavailable", "starting\n"),
                ("GET /metrics", "HTTP/1.1 200 OK", "up 1\n"),
                (
                    "GET /metric",
                    "HTTP/1.1 404 Not Found",
                    "not found; the paths are /metrics, /healthz and /readyz\n",
                ),
                ("POST /healthz", "HTTP/1.1 405 Method Not Allowed", "only GET is allowed\n"),
            ] {
                assert_eq!(send(address, request).await, (status.to_owned(), body.to_owned()), "{request}");
            }
        };
        env::machine::run(1, |_| test).unwrap();
    }
}
