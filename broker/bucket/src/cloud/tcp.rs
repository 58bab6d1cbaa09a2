//! Opens the TCP connection to a store or to a proxy.

use std::net::ToSocketAddrs;
use std::time::Duration;

use env::machine::connect_tcp;
use tokio::net::TcpStream;

use super::error::BoxError;
use crate::blocking;

const CONNECT_LIMIT: Duration = Duration::from_secs(5);

pub(super) async fn connect(host: &str, port: u16) -> Result<TcpStream, BoxError> {
    let host = without_brackets(host).to_owned();
    let addresses = blocking::run(move || (host, port).to_socket_addrs()).await??;
    match tokio::time::timeout(CONNECT_LIMIT, connect_tcp(addresses.collect())).await {
        Ok(connected) => Ok(connected?),
        Err(_) => Err(format!("no connection within {CONNECT_LIMIT:?}").into()),
    }
}

/// A URL has an IPv6 address in brackets.
pub(super) fn without_brackets(host: &str) -> &str {
    host.trim_matches(['[', ']'])
}
