//! Scenarios with one container of `podman run`.

use anyhow::{Context as _, Result, ensure};

use super::client::Client;
use super::engine::{Engine, stdout};
use super::images::{KAFKA, MINIMAL};
use crate::harness::context::Context;
use crate::harness::yaml;

pub const NAME: &str = "kafka";
const RUN: [&str; 6] = ["run", "--detach", "--pull=never", "--publish=127.0.0.1:9092:9092", "--name", NAME];
const VOLUME: &str = "--volume=data:/var/lib/kafka/data";

pub fn start(engine: &Engine, arguments: &[&str]) -> Result<()> {
    engine.podman(&[&RUN, arguments].concat())?;
    engine.wait_for_nodes()
}

/// Sends a signal to process 1, checks the exit code, and removes the container.
pub fn stop(engine: &Engine, signal: &str, expected: &str) -> Result<()> {
    engine.podman(&["kill", "--signal", signal, NAME])?;
    let code = engine.podman(&["wait", NAME])?;
    ensure!(code == expected, "the exit code after SIG{signal} is {code}, not {expected}");
    engine.podman(&["rm", NAME]).map(drop)
}

/// Without variables or a command, new containers find the records on the volume after SIGTERM and SIGKILL.
pub fn restarts(engine: &Engine, image: &str) -> Result<()> {
    let client = Client::plaintext(engine);
    start(engine, &[VOLUME, image])?;
    let pid = engine.podman(&["container", "inspect", "--format={{.State.Pid}}", NAME])?;
    let command = stdout("cat", engine.command("cat").arg(format!("/proc/{pid}/cmdline")))?;
    ensure!(command.contains("ottla-broker\0"), "process 1 is {command:?}");

    client.round_trip(1)?;
    stop(engine, "TERM", "0")?;
    start(engine, &[VOLUME, image])?;
    client.produce("second")?;
    stop(engine, "KILL", "137")?;
    start(engine, &[VOLUME, image])?;
    client.expect(&["first", "second"])
}

/// As a restricted pod runs, with the variables that a Service named `kafka` gives it.
pub fn restricted(engine: &Engine) -> Result<()> {
    let pod = [
        "--user=54321:0",
        "--cap-drop=all",
        "--read-only",
        "--read-only-tmpfs=false",
        "--env=KAFKA_PORT=tcp://127.0.0.1:9092",
        "--env=KAFKA_SERVICE_HOST=127.0.0.1",
        VOLUME,
    ];
    for image in [MINIMAL, KAFKA] {
        start(engine, &[&pod[..], &[image]].concat())?;
        Client::plaintext(engine).round_trip(1)?;
        engine.clear()?;
    }
    Ok(())
}

/// The pods of the chart and the operator set `command`, which is the entrypoint. They must get no argument or volume
/// from the image.
pub fn own_command(engine: &Engine) -> Result<()> {
    engine.podman(&[
        "create",
        "--pull=never",
        "--name",
        NAME,
        r#"--entrypoint=["ottla-broker","file"]"#,
        MINIMAL,
    ])?;

    let format = "--format={{.Path}} {{.Args}} {{.Config.User}} {{.Config.WorkingDir}} {{.Mounts}}";
    let found = engine.podman(&["container", "inspect", format, NAME])?;
    ensure!(found == "ottla-broker [file] 10001:10001 / []", "the container has {found}");
    Ok(())
}

/// What health checks and init containers run in Kafka's image.
pub fn scripts(engine: &Engine) -> Result<()> {
    start(engine, &[KAFKA, "/etc/kafka/docker/run", "CLUSTER_ID=b3R0bGEtY29udGFpbmVycw"])?;
    for (shell, line, expected) in [
        ("sh", "id", "uid=1000(appuser) gid=1000(appuser)"),
        ("sh", "nc -z localhost 9092 && ! nc -z localhost 9 && echo open", "open"),
        ("bash", "</dev/tcp/localhost/9092 && echo open", "open"),
        ("sh", "false &>/dev/null || echo failed", "failed"),
        ("sh", "test -w /bitnami && ls /opt/bitnami/kafka/bin", "kafka-topics.sh"),
        ("sh", "cub kafka-ready -b localhost:9092 1 60 && echo ready", "ready"),
        ("sh", "! ub kafka-ready 2 1 -b localhost:9092 2>&1", "did not report 2 brokers"),
        ("sh", "netstat -ltn", ":9092"),
        ("sh", "ps", "ottla-broker"),
        ("sh", "cat /opt/kafka/config/server.properties", "process.roles"),
        (
            "sh",
            "./opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9092",
            "Produce(0)",
        ),
        (
            "sh",
            "/opt/kafka/bin/kafka-cluster.sh cluster-id --bootstrap-server localhost:9092",
            "b3R0bGEtY29udGFpbmVycw",
        ),
        ("bash", "kafka-metadata-quorum --bootstrap-server localhost:9092 describe --status", "LeaderId"),
    ] {
        let output = engine.podman(&["exec", NAME, shell, "-c", line])?;
        ensure!(output.contains(expected), "`{line}` did not print '{expected}': {output}");
    }

    engine.podman(&["exec", "--detach", NAME, "/opt/kafka/bin/kafka-server-stop.sh"])?;
    let code = stdout(
        "waiting for kafka-server-stop",
        engine.command("timeout").args(["60", "podman", "wait", NAME]),
    )?;
    ensure!(code == "0", "the exit code after kafka-server-stop is {code}");
    Ok(())
}

/// One container gives a broker, a registry and a console, and keeps its data on the volume.
pub fn up(context: &Context, engine: &Engine) -> Result<()> {
    let manifest =
        format!("--volume={}/examples/schema-registry.yaml:/cluster.yaml:ro", context.root().display());
    let options =
        [VOLUME, &manifest, "--publish=127.0.0.1:8081:8081", "--publish=127.0.0.1:8092:8092", MINIMAL];
    let command = [
        "up",
        "--file=/cluster.yaml",
        "--bind=0.0.0.0",
        "--advertise=localhost",
        "--allow-anonymous",
        "--output=json",
    ];

    let start = || {
        engine.podman(&[&RUN[..], &options, &command].concat())?;
        engine.wait_for_output(NAME, "localhost:9092")
    };
    start()?;
    Client::plaintext(engine).round_trip(1)?;

    let get =
        |url| stdout(url, engine.command("curl").args(["--fail-with-body", "-sS", "--noproxy", "*", url]));
    let topics = get("http://localhost:8092/api/topics")?;
    ensure!(topics.contains("orders"), "the console does not list the manifest's topic: {topics}");

    let subjects = get("http://localhost:8081/subjects")?;
    ensure!(subjects == "[]", "the registry lists {subjects}");
    stop(engine, "TERM", "0")?;
    start()?;
    Client::plaintext(engine).expect(&["first"])
}

/// Starts the example's service with its ports and options, as a GitHub runner does.
pub fn ci_service(context: &Context, engine: &Engine) -> Result<()> {
    let file = std::fs::read(context.root().join("examples/containers/github-actions.yaml"))?;
    let workflow: serde_json::Value = yaml::from_slice(&file)?;
    let service = &workflow["jobs"]["test"]["services"]["kafka"];
    let port = service["ports"][0].as_str().context("the service has no port")?;
    let options = service["options"].as_str().context("the service has no options")?;
    let line = format!("podman run --detach --pull=never --publish {port} {options} {KAFKA}");
    stdout(&line, engine.command("sh").args(["-c", &line]))?;
    engine.wait_for_nodes()?;
    engine.check_health()?;

    // The producer creates the topic.
    Client::plaintext(engine).produce("first")?;
    Client::plaintext(engine).expect(&["first"])
}
