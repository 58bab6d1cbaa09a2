//! The dead letter of a record that the Java consumer rejects.

use anyhow::{Context as _, Result, ensure};
use records::{DECOMPRESSED_BYTES_MAX, RecordIter};
use serde_json::json;

use crate::harness::clients::probe::Probe;
use crate::harness::clients::share::Queue;
use crate::harness::context::Context;
use crate::harness::wait::{LIMIT, eventually};

const TOPIC: &str = "dlq.jobs";

pub(super) fn rejected(_: &Context, queue: &mut Queue) -> Result<()> {
    let mut probe = Probe::connect(queue.bootstrap.parse()?, LIMIT)?;
    let error_code = probe.create_topic(TOPIC, 1, &[("errors.deadletterqueue.group.enable", "true")])?;
    ensure!(error_code == 0, "creating {TOPIC} failed with error {error_code}");
    queue.create(&json!({}))?;
    queue.configure("errors.deadletterqueue.topic.name", TOPIC)?;
    queue.configure("errors.deadletterqueue.copy.record.enable", "true")?;

    queue.produce("abc")?;
    queue.join("one")?;
    queue.receives("one", "a1 b1 c1")?;
    queue.acknowledge("one", &json!({"b": "REJECT"}))?;
    queue.is_at(3, 0)?;

    eventually("exactly one dead letter", || {
        let end = probe.list_offset(TOPIC, 0, -1)?;
        ensure!(end == 1, "{TOPIC} ends at {end}");
        Ok(())
    })?;
    let batch = probe.fetch_all(TOPIC, 0, 0)?.into();
    let letter = RecordIter::new(&batch, DECOMPRESSED_BYTES_MAX)?.next().context("an empty batch")??;

    let expected = [
        ("topic", queue.name.as_str()),
        ("partition", "0"),
        ("offset", "1"),
        ("group", &queue.name),
        ("delivery.count", "1"),
        ("message", "Offset rejected by client."),
    ]
    .map(|(key, value)| records::Header {
        key: format!("__dlq.errors.{key}").into(),
        value: Some(value.to_owned().into()),
    });
    ensure!(letter.headers == expected, "the headers are {:?}", letter.headers);
    ensure!(letter.key == Some("b".into()) && letter.value == letter.key, "the dead letter is {letter:?}");
    Ok(())
}
