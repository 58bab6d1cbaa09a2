//! Scenarios about the console, `ottla status` and `ottla report`.

use std::process::Command;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::lab::{LEGACY, LIMIT, Lab, PASSWORD};
use crate::harness::kubernetes::operator_fixture::NAMESPACE;
use crate::harness::ottla::console::{self, ottla_with_kubectl};
use crate::harness::process;

pub(super) fn console(lab: &mut Lab<'_>) -> Result<()> {
    lab.set_password("viewer", PASSWORD)?;
    lab.admin("acls add --allow viewer --topic shown --group * --cluster --operation all")?;
    lab.configure("")?;
    lab.apply("KafkaTopic", "shown", "partitions: 1")?;
    lab.expect("okt/shown", "Ready", "")?;

    let (_console, session) =
        console::start(lab.context, lab.fixture.kubernetes(), &[LEGACY, "-n", NAMESPACE])?;
    let expect = |request: &str, body: Option<Value>, pointer: &str, part: &str| {
        let response = session.call("", request, body)?;
        let found = response.pointer(pointer).is_some_and(|value| value.to_string().contains(part));
        ensure!(found, "{request}: {pointer} lacks '{part}': {response}");
        Ok(())
    };
    expect("topics", None, "/kind", "login")?;
    expect("login", Some(json!({"method": "password", "user": "viewer", "password": PASSWORD})), "", "{}")?;

    let record = json!({"key": {"format": "null"}, "value": {"format": "text", "text": "hello"}});
    expect("produce?topic=shown", Some(record.clone()), "/offset", "0")?;
    expect("records?topic=shown", Some(json!({})), "/records/0/value/text", "hello")?;
    expect(
        "delete-topic?topic=shown",
        Some(json!({"confirmation": "shown"})),
        "/message",
        "KafkaTopic shown owns",
    )?;

    for (page, pointer, part) in [
        ("overview", "/health/level", "good"),
        ("topics?q=shown", "/rows/0/owner/kind", "KafkaTopic"),
        ("topic-configs?topic=shown", "", "retention.ms"),
        ("groups", "/rows", "Old_Group"),
        ("brokers", "", &lab.kafka.scram_address()),
        ("changes", "/operator/external/mode", "Manage"),
        ("changes", "/nodes/0/state", "ready"),
        ("users", "/rows", "viewer"),
        ("acls", "/rows", "viewer"),
        ("clients", "/unknown", "Ottla"),
        ("backup", "/absent", "unsupported"),
    ] {
        expect(page, None, pointer, part)?;
    }
    for page in ["links", "connect", "topic-policies", "recovery-points", "topic?topic=shown"] {
        let response = session.call("", page, None)?;
        ensure!(response["kind"].is_null(), "{page} fails: {response}");
    }

    lab.configure("mode: Observe")?;
    process::wait_for_slowly("the console to see the mode", LIMIT, || {
        Ok(expect("clusters", None, "/clusters/0/readOnly", "true").ok())
    })?;
    expect("produce?topic=shown", Some(record), "/message", "only observed")
}

pub(super) fn status_and_report(lab: &mut Lab<'_>) -> Result<()> {
    lab.configure("mode: Observe")?;
    lab.apply("KafkaTopic", "reported", "partitions: 1")?;
    lab.expect("okt/reported", "ObserveOnly", "")?;

    let dir = lab.context.scratch("report")?;
    let ottla = |arguments: &[&str]| {
        let mut command = ottla_with_kubectl(lab.context, lab.fixture.kubernetes())?;
        process::run("ottla", command.args(arguments).args(["-n", NAMESPACE]).current_dir(&dir), LIMIT)
    };
    let status = ottla(&["status", LEGACY])?;
    ensure!(status.status.code() == Some(3), "{}", status.text());

    ottla(&["report"])?.success("ottla report")?;
    let mut tar = Command::new("sh");
    tar.args(["-c", "tar -xzOf *.tar.gz"]).current_dir(&dir);
    let report = process::run("tar", &mut tar, LIMIT)?.success("tar")?.stdout;
    ensure!(report.contains(r#""kind": "KafkaExternalCluster""#), "the report lacks the resource");
    ensure!(!report.contains(PASSWORD), "the report has the password");

    for part in ["1 broker", "Observe: the operator writes nothing", "reported (ObserveOnly)"] {
        ensure!(status.stdout.contains(part), "the status lacks '{part}':\n{}", status.stdout);
        ensure!(report.contains(part), "the report lacks '{part}'");
    }
    lab.kubectl("delete okt/reported").map(drop)
}
