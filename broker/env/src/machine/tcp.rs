//! Opens TCP sockets. All of them have keepalive, with the system's intervals, as in Apache Kafka.

#[cfg(test)]
mod tests;

use std::io;
use std::net::{Ipv6Addr, SocketAddr};
use std::os::fd::RawFd;

use tokio::net::{TcpListener, TcpSocket, TcpStream};

use super::address_order::{self, AddressTrial};
use super::{platform, socket_buffers};
use crate::{ADDRESS_STAGGER, IpFamilies, SendProgress, first_success};

/// The kernel's counters of a connection.
#[derive(Clone, Copy, Debug)]
pub struct TcpTraffic {
    /// The outgoing direction.
    pub sent: SendProgress,
    /// The bytes that have arrived, whether or not they were read.
    pub received_bytes: u64,
}

/// Connects to the first of a name's addresses that accepts, for protocols other than Kafka's. The system sizes the
/// buffers, and the caller sets the time limit.
///
/// # Errors
/// When all addresses have failed.
pub async fn connect_tcp(addresses: Vec<SocketAddr>) -> io::Result<TcpStream> {
    connect(addresses, |_| Ok(())).await
}

/// Like [`connect_tcp`]. `prepare` gets each socket before it connects.
pub(super) async fn connect(
    mut addresses: Vec<SocketAddr>,
    prepare: fn(&TcpSocket) -> io::Result<()>,
) -> io::Result<TcpStream> {
    address_order::sort(&mut addresses);
    let has_alternatives = addresses.len() > 1;

    let attempt = |address| async move {
        let trial = AddressTrial::begin(has_alternatives.then_some(address));
        let socket = new_socket(address)?;
        prepare(&socket)?;
        let stream = socket.connect(address).await?;
        stream.set_nodelay(true)?;
        trial.pass();
        Ok(stream)
    };
    let attempts: Vec<_> = addresses.into_iter().map(attempt).collect();
    first_success(attempts, || tokio::time::sleep(ADDRESS_STAGGER)).await.map_err(most_telling)
}

/// A refusal proves that the host was reached. Other errors may only mean that this machine lacks IPv6.
fn most_telling(errors: Vec<io::Error>) -> io::Error {
    let error = errors.into_iter().max_by_key(|error| error.kind() == io::ErrorKind::ConnectionRefused);
    error.unwrap_or_else(no_address)
}

fn no_address() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, "the host has no address")
}

/// Listens on the first of `addresses` that can be bound.
pub(super) fn listen(addresses: &[SocketAddr], families: IpFamilies) -> io::Result<TcpListener> {
    let mut failure = no_address();
    for address in addresses {
        if address.ip().is_unspecified() && families == IpFamilies::Both {
            // This fails without IPv6, or if another program has the port there. IPv4 alone is still of use then.
            if let Ok(listener) = bind((Ipv6Addr::UNSPECIFIED, address.port()).into(), families) {
                return Ok(listener);
            }
        }

        match bind(*address, families) {
            Ok(listener) => return Ok(listener),
            Err(error) => failure = error,
        }
    }
    Err(failure)
}

/// Accepted connections inherit the options of this socket.
fn bind(address: SocketAddr, families: IpFamilies) -> io::Result<TcpListener> {
    let socket = new_socket(address)?;
    socket.set_reuseaddr(true)?;
    if address.is_ipv6() {
        rustix::net::sockopt::set_ipv6_v6only(&socket, families == IpFamilies::Own)?;
    }
    socket_buffers::size_listening(&socket)?;

    socket.bind(address)?;
    socket.listen(socket_buffers::backlog())
}

fn new_socket(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    socket.set_keepalive(true)?;
    Ok(socket)
}

impl TcpTraffic {
    /// The counters of a socket that the caller keeps open; `None` if the kernel does not report them.
    pub fn read(socket: RawFd) -> Option<Self> {
        platform::current().tcp_traffic(socket)
    }
}
