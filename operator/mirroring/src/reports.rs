//! Fetches the reports of a link's workers over HTTP.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use api::mirror_worker::Report;
use bytes::BytesMut;
use env::{Conn, ConnReader, ConnWriter, Env, Net, Part};
use futures::future::join_all;

/// How long all workers together may take. A failover waits for this.
const TIME_MAX: Duration = Duration::from_secs(2);
/// Enough for a report of more than 20,000 topics.
const RESPONSE_BYTES_MAX: usize = 8 << 20;
const READ_BYTES: usize = 16 << 10;

/// The responses of a link's workers.
#[derive(Debug, Default)]
pub struct Fetched {
    /// Their merged report; `None` if no worker with the revision has responded.
    pub report: Option<Report>,
    /// The first worker whose report could not be fetched, and why.
    pub failure: Option<(SocketAddr, String)>,
}

/// Fetches the reports of the workers at these addresses that run `revision`.
pub async fn fetch_report<E: Env>(env: &E, addresses: Vec<SocketAddr>, revision: &str) -> Fetched {
    let one = |address| async move {
        let response = env::timeout(env, TIME_MAX, get(env, address)).await;
        let response = response.with_context(|| format!("no response within {TIME_MAX:?}"));
        response.and_then(|response| parse(&response?)).map_err(|error| (address, format!("{error:#}")))
    };
    let results = join_all(addresses.into_iter().map(one)).await;

    let failure = results.iter().filter_map(|result| result.as_ref().err()).min().cloned();
    let reports = Vec::from_iter(results.into_iter().flatten().filter(|report| report.revision == revision));
    Fetched { report: (!reports.is_empty()).then(|| Report::merge(reports)), failure }
}

/// With HTTP/1.0 the body is never chunked, and ends with the connection.
async fn get<E: Env>(env: &E, address: SocketAddr) -> anyhow::Result<BytesMut> {
    let (mut reader, mut writer) =
        env.net().connect(&address.ip().to_string(), address.port()).await?.split();
    writer
        .write(vec![Part::Bytes(format!("GET /status HTTP/1.0\r\nHost: {address}\r\n\r\n").into())])
        .await?;

    let mut response = BytesMut::new();
    loop {
        response.reserve(READ_BYTES);
        if reader.read(&mut response).await? == 0 {
            return Ok(response);
        }
        ensure!(
            response.len() <= RESPONSE_BYTES_MAX,
            "the response has more than {RESPONSE_BYTES_MAX} bytes"
        );
    }
}

fn parse(response: &[u8]) -> anyhow::Result<Report> {
    ensure!(response.split(|byte| *byte == b' ').nth(1) == Some(b"200"), "the response is not 200 OK");
    let end =
        response.windows(4).position(|window| window == b"\r\n\r\n").context("the response has no body")?;
    Ok(serde_json::from_slice(&response[end + 4..])?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_successful_response_is_a_report() {
        let report = parse(b"HTTP/1.0 200 OK\r\nA: b\r\n\r\n{\"revision\": \"r\", \"later\": 1}").unwrap();
        assert_eq!(report.revision, "r");
        let nested = format!("HTTP/1.0 200 OK\r\n\r\n{{\"topics\": {}", "[".repeat(100_000));
        for response in
            ["", "HTTP/1.0 200 OK\r\n", "HTTP/1.0 503 X\r\n\r\n{}", "HTTP/1.0 200 OK\r\n\r\n{\"rev", &nested]
        {
            assert!(parse(response.as_bytes()).is_err(), "{response:.40}");
        }
    }
}
