//! `ottla export` against a running cluster.

use std::fs;

use crate::home::Home;

const CLUSTER: &str = "\
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}]
  listeners: [{name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}]
  authorization: {type: simple, superUsers: [root]}
";

#[test]
fn an_export_passes_the_check_for_every_kind_of_principal() {
    let home = Home::new();
    fs::write(home.path("cluster.yaml"), CLUSTER).unwrap();
    let up = home.start(home.command("ottla up -f cluster.yaml --free-ports"));
    let admin = format!("--command-config {}", up.text("/adminProperties"));

    let exported = ["app", "CN=till", "CN=till,O=Shop", "alice@example.com", "kafka/host@REALM"];
    let left_out = ["root", "system:serviceaccount:shop:web", "*", "ANONYMOUS"];
    for name in exported.iter().chain(&left_out) {
        home.run(&format!("ottla acls add --allow User:{name} --operation read --topic orders {admin}"), "");
    }

    let output = home.output(&format!("ottla export --cluster main {admin}"), "");
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    let export = String::from_utf8(output.stdout).unwrap();
    assert_eq!(export.matches("kind: KafkaUser").count(), exported.len(), "{export}");
    for name in left_out {
        let is_named = |line: &str| line.starts_with("# left out") && line.contains(&format!("User:{name}"));
        assert!(export.lines().any(is_named), "{name}: {export}");
    }

    fs::write(home.path("export.yaml"), export).unwrap();
    home.run("ottla check -f cluster.yaml -f export.yaml", "");

    let exclusions = left_out.map(|name| format!("--exclude-user {name}")).join(" ");
    let on_purpose = format!("ottla export --cluster main {exclusions} {admin}");
    home.run(&format!("ottla users set app {admin}"), "password\n");
    let export = home.run(&on_purpose, "");
    assert_eq!(export.matches("expectsPassword: true").count(), 1, "{export}");
    fs::write(home.path("export.yaml"), export).unwrap();
    home.run("ottla check -f cluster.yaml -f export.yaml", "");

    home.run(&format!("ottla acls add --deny User:* --operation read --topic o --prefix {admin}"), "");
    let output = home.output(&on_purpose, "");
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    assert!(!String::from_utf8_lossy(&output.stdout).contains("authorization:"), "{output:?}");
}
