use std::os::fd::AsRawFd;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use rustix::net::sockopt::socket_keepalive;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

use super::*;
use crate::machine::MachineNet;
use crate::machine::resolver::Resolver;
use crate::{Conn, ConnReader, Listener, Net};

const LONG: Duration = Duration::from_secs(60);
const SHORT: Duration = Duration::from_millis(100);

fn check(test: impl Future<Output = ()> + Send + 'static) {
    crate::machine::run(1, |_| async { timeout(LONG, test).await.unwrap() }).unwrap();
}

fn at(ip: &str, port: u16) -> SocketAddr {
    SocketAddr::new(ip.parse().unwrap(), port)
}

/// Two listeners with one port, and a network in which every name has their addresses.
fn name_with_two_addresses(ips: [&str; 2]) -> (MachineNet, [TcpListener; 2], u16) {
    let first = listen(&[at(ips[0], 0)], IpFamilies::Both).unwrap();
    let port = first.local_addr().unwrap().port();
    let second = listen(&[at(ips[1], port)], IpFamilies::Both).unwrap();

    let addresses = ips.map(|ip| at(ip, 0));
    let resolver = Arc::new(Resolver::new(1, Box::new(move |_| Ok(addresses.to_vec()))));
    (MachineNet { resolver, ..MachineNet::default() }, [first, second], port)
}

#[test]
#[cfg_attr(
    not(target_os = "linux"),
    ignore = "needs all of 127.0.0.0/8, and a full backlog that drops packets"
)]
fn an_address_that_drops_packets_does_not_hide_the_next() {
    check(async {
        let (net, [dead, alive], port) = name_with_two_addresses(["127.0.93.1", "127.0.93.2"]);
        // The kernel drops the packets of new connections while the backlog is full.
        rustix::net::listen(&dead, 0).unwrap();
        let mut backlog = Vec::new();
        while let Ok(stream) = timeout(SHORT, TcpStream::connect(dead.local_addr().unwrap())).await {
            backlog.push(stream.unwrap());
        }

        let connection = net.connect("kafka", port).await.unwrap();
        assert_eq!(connection.peer_addr(), alive.local_addr().unwrap());
    });
}

#[test]
fn an_address_that_accepts_and_stays_silent_is_tried_last_next_time() {
    check(async {
        let (net, _listeners, port) = name_with_two_addresses(["127.0.0.1", "::1"]);
        let first = net.connect("kafka", port).await.unwrap();
        let silent = first.peer_addr();
        let (mut reader, _writer) = first.split();
        timeout(SHORT, reader.read(&mut BytesMut::with_capacity(1))).await.unwrap_err();

        assert_ne!(net.connect("kafka", port).await.unwrap().peer_addr(), silent);
    });
}

#[test]
fn a_wildcard_serves_both_families_and_shows_ipv4_peers_as_ipv4() {
    check(async {
        let net = MachineNet::default();
        for wildcard in ["", "0.0.0.0", "::"] {
            let mut listener = net.listen(wildcard, 0).await.unwrap();
            let port = listener.local_addr().unwrap().port();
            for loopback in ["127.0.0.1", "::1"] {
                let _client = net.connect(loopback, port).await.unwrap();
                assert_eq!(listener.accept().await.unwrap().peer_addr().ip().to_string(), loopback);
            }
        }
    });
}

#[test]
fn two_wildcards_share_a_port_if_each_keeps_to_its_family() {
    check(async {
        let six = listen(&[at("::", 0)], IpFamilies::Own).unwrap();
        let port = six.local_addr().unwrap().port();
        // Without the choice, the IPv4 socket must also make do with its own family.
        for families in [IpFamilies::Own, IpFamilies::Both] {
            let four = listen(&[at("0.0.0.0", port)], families).unwrap();
            for (listener, loopback) in [(&four, "127.0.0.1"), (&six, "::1")] {
                let client = connect_tcp(vec![at(loopback, port)]).await.unwrap();
                assert_eq!(listener.accept().await.unwrap().1, client.local_addr().unwrap());
            }
        }
    });
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs TCP_INFO")]
fn both_ends_have_keepalive_and_the_sender_sees_its_backlog_drain() {
    check(async {
        let listener = listen(&[at("127.0.0.1", 0)], IpFamilies::Both).unwrap();
        let mut client = connect_tcp(vec![listener.local_addr().unwrap()]).await.unwrap();
        let mut server = listener.accept().await.unwrap().0;
        assert!(socket_keepalive(&client).unwrap() && socket_keepalive(&server).unwrap());

        client.writable().await.unwrap();
        while client.try_write(&[0; 64 << 10]).is_ok() {}
        client.shutdown().await.unwrap();
        let before = TcpTraffic::read(client.as_raw_fd()).unwrap().sent;
        assert!(before.has_backlog);

        server.read_to_end(&mut Vec::new()).await.unwrap();
        let after = TcpTraffic::read(client.as_raw_fd()).unwrap().sent;
        assert!(after.acknowledged_bytes > before.acknowledged_bytes);
    });
}
