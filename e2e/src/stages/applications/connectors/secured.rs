//! A worker with a login, a plugin from a URL, and connectors that fail in different ways.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::{Value, json};

use super::{ConnectHome, LIMIT, expect, wait_for_reason};
use crate::harness::context::Context;
use crate::harness::ottla::up::Up;
use crate::harness::{process, wait};

/// The value of the Secret. It is the name of a directory, so that errors quote it.
const SECRET: &str = "correct-horse";

fn resource(kind: &str, name: &str, spec: &Value) -> String {
    format!(
        "---\n{}\n",
        json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec})
    )
}

fn connector(name: &str, class: &str, config: &Value, more: Value) -> String {
    let mut spec = more;
    spec["connect"] = json!("workers");
    spec["class"] = json!(class);
    spec["config"] = config.clone();
    resource("KafkaConnector", name, &spec)
}

/// Takes the file connectors out of the distribution, and serves their jar once: a second start must not need it.
fn serve_plugin(home: &ConnectHome<'_>) -> Result<Value> {
    let mut jars = fs::read_dir(home.dir.join("libs"))?.flatten();
    let jar = jars
        .find(|it| it.file_name().to_string_lossy().starts_with("connect-file"))
        .context("no connect-file")?
        .path();
    let bytes = fs::read(&jar)?;
    let digest = process::run("sha256sum", Command::new("sha256sum").arg(&jar), LIMIT)?.stdout;
    fs::remove_file(jar)?;

    let listener = TcpListener::bind("127.0.0.1:0")?;
    let url = format!("http://{}/files.jar", listener.local_addr()?);
    std::thread::spawn(move || {
        let (mut stream, _) = listener.accept()?;
        BufReader::new(&stream).lines().map_while(Result::ok).find(String::is_empty);
        write!(stream, "HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n", bytes.len())?;
        stream.write_all(&bytes)
    });
    Ok(json!({"name": "files", "url": url, "sha256": digest.split(' ').next()}))
}

/// Everything but the connectors.
fn base(home: &ConnectHome<'_>) -> Result<String> {
    let login = json!({"type": "scram-sha-512"});
    let cluster = json!({
        "pools": [{"name": "nodes", "roles": ["broker", "controller"], "replicas": 1, "storage": {"size": "1Gi"}}],
        "listeners": [{"name": "scram", "port": 9093, "type": "internal", "tls": true, "authentication": login}],
        "authorization": {"type": "simple"},
    });

    let acls = [("group", "connect"), ("topic", "connect."), ("topic", "lines")]
        .map(|(kind, name)| json!({"resource": {"type": kind, "name": name, "patternType": "prefix"}, "operations": ["All"]}));
    let user = json!({"cluster": "shop", "authentication": login, "authorization": {"type": "simple", "acls": acls}});
    let converter = json!({"value.converter": "org.apache.kafka.connect.storage.StringConverter"});
    let connect = json!({"cluster": "shop", "user": "app", "secrets": ["paths"], "plugins": [serve_plugin(home)?], "config": converter});
    Ok([
        resource("KafkaCluster", "shop", &cluster),
        resource("KafkaTopic", "lines", &json!({"cluster": "shop", "partitions": 1})),
        resource("KafkaUser", "app", &user),
        resource("KafkaConnect", "workers", &connect),
        format!(
            "---\napiVersion: v1\nkind: Secret\nmetadata: {{name: paths}}\nstringData: {{out: {SECRET}}}\n"
        ),
    ]
    .concat())
}

pub fn run(context: &Context) -> Result<()> {
    let home = ConnectHome::new(context)?;
    let base = base(&home)?;
    let refused = process::run("up", &mut home.command(&base.replace("\"connect\"", "\"other\""))?, LIMIT)?;
    expect(&refused, 1, "lacks Read on group 'connect.default.workers'")?;

    fs::write(home.dir.join("in"), "one\n")?;
    let source = |topic| json!({"file": home.dir.join("in"), "topic": topic, "api.token": "literal-staple"});
    let sink = |directory: &str| json!({"topics": "lines", "file": home.dir.join(directory).join("out")});
    let up = home.start(
        &[
            base.clone(),
            connector("source", "FileStreamSource", &source("lines"), json!({})),
            connector("denied", "FileStreamSource", &source("forbidden"), json!({})),
            connector("sink", "FileStreamSink", &sink("${secret:/secrets/paths:out}"), json!({})),
            connector("manual", "FileStreamSink", &sink(SECRET), json!({"autoRestart": false})),
            connector(
                "invalid",
                "FileStreamSource",
                &json!({"batch.size": "${secret:/secrets/paths:out}", "topic": "lines"}),
                json!({}),
            ),
            connector("unknown", "com.example.Absent", &json!({}), json!({})),
            connector("stopped", "FileStreamSource", &source("lines"), json!({"state": "Stopped"})),
        ]
        .concat(),
    )?;
    failures_are_explained_and_end(&home, &up)?;
    let mut foreign = sink(".");
    foreign["connector.class"] = "FileStreamSink".into();
    for name in ["foreign", "taken", "adopted"] {
        let mut curl = Command::new("curl");
        curl.args([
            "-fsS",
            "--noproxy",
            "*",
            "--retry",
            "9",
            "--retry-all-errors",
            "-XPUT",
            "-HContent-Type: application/json",
            "-d",
        ]);
        curl.arg(foreign.to_string())
            .arg(format!("{}/connectors/{name}/config", up.text("/connects/0/url")?));
        process::run("curl", &mut curl, LIMIT)?.success("curl")?;
    }
    up.stop(Signal::INT)?;

    let up = home.start(
        &[
            base,
            connector("source", "FileStreamSource", &source("lines"), json!({"state": "Paused"})),
            connector("denied", "FileStreamSource", &source("forbidden"), json!({"state": "Stopped"})),
            connector("taken", "FileStreamSink", &sink("."), json!({})),
            connector("adopted", "FileStreamSink", &sink("."), json!({"adopt": true, "tasksMax": 2})),
        ]
        .concat(),
    )?;
    for (name, reason) in [("source", "Paused"), ("denied", "Stopped"), ("taken", "ConnectorExists")] {
        wait_for_reason(&up, name, reason)?;
    }
    ensure!(
        wait_for_reason(&up, "adopted", "Ready")?["runningTasks"] == 2,
        "the adopted connector kept its config"
    );
    let names = home.connectors(&up, "list -o name", "")?.stdout.replace("connector/", "");
    ensure!(names == "adopted\ndenied\nforeign\nsource\ntaken\n", "the worker has {names}");
    up.stop(Signal::INT)
}

fn failures_are_explained_and_end(home: &ConnectHome<'_>, up: &Up) -> Result<()> {
    let mut shown = String::new();
    for (name, reason, text) in [
        ("source", "Ready", "spec.config.api.token contains a password"),
        ("denied", "MissingRights", "on topic 'forbidden'"),
        ("sink", "ConnectorFailed", "[hidden]/out"),
        ("manual", "ConnectorFailed", "ottla connectors restart manual"),
        ("invalid", "InvalidConnectorConfig", "spec.config.batch.size"),
        ("unknown", "UnknownClass", "FileStreamSinkConnector"),
        ("stopped", "Stopped", "STOPPED"),
    ] {
        let status = wait_for_reason(up, name, reason)?.to_string();
        ensure!(status.contains(text), "{name} lacks {text:?}: {status}");
        shown += &status;
    }
    expect(&home.connectors(up, "describe manual", "")?, 3, "NoSuchFileException")?;
    for arguments in ["describe sink --trace", "describe source -o json"] {
        shown += &home.connectors(up, arguments, "")?.text();
    }
    shown += &fs::read_to_string(up.log())?;
    ensure!(!shown.contains(SECRET) && !shown.contains("literal-staple"), "a password is shown: {shown}");

    fs::create_dir(home.dir.join(SECRET))?;
    wait_for_reason(up, "sink", "Ready")?;
    expect(&home.connectors(up, "restart manual --only-failed", "")?, 0, "requested")?;
    wait::until("both sinks to write the line", LIMIT, || {
        Ok((fs::read_to_string(home.dir.join(SECRET).join("out"))? == "one\none\n").then_some(()))
    })
}
