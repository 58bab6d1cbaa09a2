//! To whom `ottla console` lends its login.

use std::fs;
use std::io::Write;
use std::net::TcpStream;

use crate::home::Home;

const CLUSTER: &str = "\
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}]
  listeners: [{name: scram, port: 9093, type: internal, authentication: {type: scram-sha-512}}]
  authorization: {type: simple}
";

/// The status of the response to a GET.
fn status(address: &str, path: &str) -> u16 {
    let mut stream = TcpStream::connect(address).unwrap();
    write!(stream, "GET {path} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\r\n").unwrap();
    std::io::read_to_string(stream).unwrap().split(' ').nth(1).unwrap().parse().unwrap()
}

#[test]
fn a_console_with_a_login_serves_only_its_printed_address() {
    let home = Home::new();
    fs::write(home.path("cluster.yaml"), CLUSTER).unwrap();
    let up = home.start(home.command("ottla up -f cluster.yaml --free-ports"));

    let mut command = home.command("ottla console --listen 127.0.0.1:0");
    command.env("OTTLA_COMMAND_CONFIG", up.text("/adminProperties"));
    let console = home.serve(command);
    let (address, query) = console.text("/url").trim_start_matches("http://").split_once('/').unwrap();

    assert_eq!(status(address, &format!("/api/topics{query}")), 200);
    for path in ["/api/topics", "/api/clusters", "/api/topics?token=", "/api/topics?token=wrong"] {
        assert_eq!(status(address, path), 403, "{path}");
    }

    // The console of `up` holds no login, and asks for one.
    assert_eq!(status(up.text("/console/url").trim_start_matches("http://"), "/api/topics"), 401);
}
