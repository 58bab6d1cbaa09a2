//! The worker's probes. Its only listener needs a client certificate, which the kubelet does not have.

use std::net::Ipv4Addr;
use std::path::Path;
use std::time::Duration;

use credentials::{KEY_LOCATION, ReloadingTls, TlsSettings};
use env::machine::{ClientAuth, Tls};
use http_client::{Connection, Request, header};

const PORT: u16 = 8083;
/// `/health` takes up to 10 seconds, and the kubelet waits for 15.
const LIMIT: Duration = Duration::from_secs(13);
/// `/connectors` has the names of all connectors.
const RESPONSE_BYTES_MAX: usize = 8 << 20;

/// `dir` has the worker's certificates.
pub(super) async fn run(dir: &Path, alive: bool) -> Result<(), String> {
    let files = [
        ("ssl.keystore.location", "tls.crt"),
        (KEY_LOCATION, "tls.key"),
        ("ssl.truststore.location", "ca.crt"),
    ];
    let lookup =
        |key: &str| files.iter().find(|it| it.0 == key).map(|it| dir.join(it.1).display().to_string());
    let tls = TlsSettings::read(&lookup, ClientAuth::None)
        .map_err(|error| error.reason)
        .and_then(ReloadingTls::open);
    let tls = tls.map_err(|reason| format!("cannot read the worker's certificates: {reason}"))?.tls();
    let checked = tokio::time::timeout(LIMIT, check(alive, async |path| get(&tls, path).await)).await;
    checked.unwrap_or_else(|_| Err(format!("the worker did not respond within {LIMIT:?}; see its log")))
}

async fn check(
    alive: bool,
    get: impl AsyncFn(&str) -> Result<u16, http_client::Error>,
) -> Result<(), String> {
    let get = async |path| {
        get(path).await.map_err(|error| format!("the worker does not respond on port {PORT}: {error}"))
    };
    if alive {
        // Unlike `/health`, this never waits for the brokers.
        return get("/").await.map(drop);
    }

    let status = match get("/health").await? {
        // Kafka 3.9 added `/health`. A starting worker has neither path.
        404 => get("/connectors").await?,
        status => status,
    };
    match status {
        200 => Ok(()),
        404 | 503 => Err(format!("the worker is still starting (HTTP {status})")),
        _ => Err(format!("the worker is not healthy (HTTP {status}); check its log and its brokers")),
    }
}

/// The response's status.
async fn get(tls: &Tls, path: &str) -> Result<u16, http_client::Error> {
    let connection = Connection::open((Ipv4Addr::LOCALHOST, PORT), Some((tls, "localhost"))).await?;
    let request = Request::get(path).header(header::HOST, format!("localhost:{PORT}"));
    Ok(connection.send(request, String::new(), RESPONSE_BYTES_MAX).await?.status().as_u16())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn any_response_is_alive_but_only_a_healthy_one_is_ready() {
        for (health, others, is_ready) in
            [(200, 200, true), (503, 200, false), (500, 200, false), (404, 200, true), (404, 404, false)]
        {
            let get = async |path: &str| Ok(if path == "/health" { health } else { others });
            assert_eq!(check(false, get).await.is_ok(), is_ready, "{health} {others}");
            assert_eq!(check(true, get).await, Ok(()));
        }
        assert!(
            check(true, async |_| Err(http_client::Error::Connect(
                std::io::ErrorKind::ConnectionRefused.into()
            )))
            .await
            .is_err()
        );
    }
}
