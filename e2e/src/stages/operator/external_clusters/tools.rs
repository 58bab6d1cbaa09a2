//! Scenarios about the console, `ottla status` and `ottla report`.

use std::process::Command;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::external_cluster::{ExternalCluster, LEGACY, LIMIT, PASSWORD};
use crate::harness::kubernetes::operator_fixture::NAMESPACE;
use crate::harness::ottla::{Ottla, console};
use crate::harness::{process, wait};

pub(super) fn console(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.set_password("viewer", PASSWORD)?;
    external.admin("acls add --allow viewer --topic shown --group * --cluster --operation all")?;
    external.configure("")?;
    external.apply("KafkaTopic", "shown", "partitions: 1")?;
    external.expect("okt/shown", "Ready", "")?;

    let (_console, session) =
        console::start(external.context, external.fixture.kubernetes(), &[LEGACY, "-n", NAMESPACE])?;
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
        // Apache Kafka does not report its brokers' own problems, and what is unchecked is not shown as good.
        ("overview", "/health/level", "info"),
        ("overview", "/health/message", "All partitions are in sync"),
        ("overview", "/problemCount", "1"),
        ("overview", "/problems/0/reason", "BrokersUnknown"),
        ("topics?q=shown", "/rows/0/owner/kind", "KafkaTopic"),
        ("topic-configs?topic=shown", "", "retention.ms"),
        ("groups", "/rows", "Old_Group"),
        ("brokers", "", &external.kafka.scram_address()),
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

    external.configure("mode: Observe")?;
    wait::until_slowly("the console to see the mode", LIMIT, || {
        Ok(expect("clusters", None, "/clusters/0/readOnly", "true").ok())
    })?;
    expect("produce?topic=shown", Some(record), "/message", "only observed")
}

pub(super) fn status_and_report(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.configure("mode: Observe")?;
    external.apply("KafkaTopic", "reported", "partitions: 1")?;
    external.expect("okt/reported", "ObserveOnly", "")?;

    let dir = external.context.scratch("report")?;
    let ottla = |arguments: &[&str]| {
        let ottla = Ottla::with_kubectl(external.context, external.fixture.kubernetes())?;
        ottla.args(arguments).args(["-n", NAMESPACE]).current_dir(&dir).output()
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
    external.kubectl("delete okt/reported").map(drop)
}
