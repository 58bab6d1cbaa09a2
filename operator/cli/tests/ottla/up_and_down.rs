//! `ottla up` in the background, with several files, and on the ports of its manifest.

use std::fs;
use std::io::{ErrorKind, Read};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use serde_json::Value;

use crate::home::Home;

/// Stops a detached cluster if its test fails.
struct Detached<'a>(&'a Home);

impl Drop for Detached<'_> {
    fn drop(&mut self) {
        self.0.output("ottla down", "");
    }
}

fn topic(name: &str) -> String {
    format!(
        "apiVersion: ottla.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: {name}}}\nspec: {{cluster: quickstart}}\n"
    )
}

#[test]
fn a_detached_cluster_with_a_registry_runs_until_down() {
    let home = Home::new();
    let _detached = Detached(&home);

    // This returns only if the background process has closed both pipes.
    let line = "ottla up -d --schema-registry --free-ports --ready-timeout 120s -o json";
    let output = home.output(line, "");
    assert!(output.status.success(), "{output:?}");
    assert!(!String::from_utf8_lossy(&output.stderr).contains("ignored"), "{output:?}");

    let ready: Value = serde_json::from_slice(&output.stdout).unwrap();
    home.run(
        &format!("ottla schemas list --schema-registry {}", ready["schemaRegistry"]["url"].as_str().unwrap()),
        "",
    );
    assert!(home.errors(line, 1).contains("try: ottla down"));
    assert!(home.errors("ottla down other", 1).contains("cluster 'other'"));
    TcpStream::connect(ready["bootstrap"].as_str().unwrap()).unwrap();

    assert!(home.errors("ottla down", 0).starts_with("stopped quickstart"));
    assert!(home.path(".ottla/quickstart/node-0/data/.kafka_cleanshutdown").exists());
    assert!(home.errors("ottla down", 0).starts_with("nothing to stop"));
}

#[test]
fn files_and_directories_are_one_manifest() {
    let home = Home::new();
    fs::create_dir_all(home.path("kafka/team")).unwrap();
    fs::write(home.path("cluster.yaml"), home.run("ottla example quickstart", "")).unwrap();
    fs::write(home.path("kafka/team/orders.yml"), topic("orders")).unwrap();

    // At the second start, the directory also has the cluster's data.
    let line = "ottla up -f kafka -f cluster.yaml kafka/team/orders.yml --data-dir kafka/data --free-ports";
    for _ in 0..2 {
        let up = home.start(home.command(line));
        assert_eq!([up.text("/topics/0/name"), up.text("/topics/1/name")], ["greetings", "orders"]);
        up.stop();
    }

    fs::write(home.path("kafka/twice.yaml"), topic("orders")).unwrap();
    let error = home.errors(line, 1);
    assert!(
        error.starts_with("ottla: kafka/twice.yaml:3: metadata.name: there is a second topic"),
        "{error}"
    );
}

#[test]
fn the_declared_port_is_served_when_controllers_come_first() {
    // Six nodes take ten ports each. These are below the range from which other tests get theirs.
    let is_free =
        |first: &u16| (*first..first + 60).all(|port| TcpListener::bind(("127.0.0.1", port)).is_ok());
    let port = (15_000..19_000).step_by(100).find(is_free).unwrap();

    let home = Home::new();
    let manifest = home.run("ottla example separate-controllers", "").replace("9092", &port.to_string());
    fs::write(home.path("cluster.yaml"), manifest).unwrap();
    let up = home.start(home.command("ottla up -f cluster.yaml"));

    let released_address = format!("127.0.0.1:{}", port + 30);
    assert!(up.text("/bootstrap").starts_with(&released_address));
    assert!(home.run(&format!("ottla nodes list -b 127.0.0.1:{port}"), "").contains(&released_address));
    up.stop();
}

#[test]
fn a_detached_cluster_keeps_no_pipe_of_its_caller_and_stops_when_its_data_is_deleted() {
    let home = Home::new();
    let _detached = Detached(&home);

    let mut shell = home.command("/bin/sh -c");
    let output = shell.arg("ottla up -d --free-ports --ready-timeout 120s -o json 3>&1").output().unwrap();
    let ready: Value = serde_json::from_slice(&output.stdout).unwrap();

    let mut connection = TcpStream::connect(ready["bootstrap"].as_str().unwrap()).unwrap();
    connection.set_read_timeout(Some(Duration::from_secs(120))).unwrap();
    fs::rename(home.path(".ottla"), home.path("trash")).unwrap();

    let end = connection.read(&mut [0]).map_err(|error| error.kind());
    assert!(matches!(end, Ok(0) | Err(ErrorKind::ConnectionReset)), "{end:?}");
}

#[test]
fn down_reports_a_failed_last_recovery_point() {
    let home = Home::new();
    let _detached = Detached(&home);
    home.run("ottla up -d -f - --free-ports --ready-timeout 120s", &home.run("ottla example backup", ""));

    let cluster = fs::read_dir(home.path(".ottla")).unwrap().next().unwrap().unwrap().path();
    fs::rename(cluster.join("buckets"), home.path("lost")).unwrap();

    assert!(home.errors("ottla down", 3).contains("failed to write a last recovery point"));
}
