//! Apache Kafka's tools for share groups.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::clients::share::Queue;
use crate::harness::context::Context;

pub(super) fn run(context: &Context, queue: &mut Queue) -> Result<()> {
    let name = queue.name.clone();
    let bootstrap = queue.bootstrap.clone();
    let tool = |class: &str, words: &str| -> Result<String> {
        let words = format!("--bootstrap-server {bootstrap} {}", words.replace("NAME", &name));
        let arguments: Vec<&str> = words.split(' ').collect();
        Ok(context
            .kafka()?
            .tool(&format!("org.apache.kafka.tools.{class}"), &arguments)?
            .success(&words)?
            .stdout)
    };

    let shows = |words: &str, expected: &str| -> Result<()> {
        let text = tool("consumer.group.ShareGroupCommand", words)?.replace(&name, "NAME");
        let is_shown = text.split_whitespace().collect::<Vec<_>>().join(" ").contains(expected);
        ensure!(is_shown, "kafka-share-groups {words} does not print '{expected}':\n{text}");
        Ok(())
    };
    queue.create(&json!({}))?;
    queue.produce("abc")?;

    let events = tool(
        "VerifiableShareConsumer",
        "--topic NAME --group-id NAME --max-messages 3 --acknowledgement-mode sync",
    )?;
    let acknowledged = events
        .lines()
        .filter_map(|line| serde_json::from_str::<Value>(line).ok())
        .filter(|event| event["name"] == "offsets_acknowledged" && event["success"] == true)
        .filter_map(|event| event["count"].as_u64());
    ensure!(
        acknowledged.sum::<u64>() == 3,
        "VerifiableShareConsumer did not acknowledge three records:\n{events}"
    );

    queue.produce("d")?;
    shows("--list --state", "NAME Empty")?;
    shows("--reset-offsets --group NAME --topic NAME --to-earliest --execute", "NAME NAME 0 0")?;
    shows("--describe --group NAME", "NAME NAME 0 0 4")?;
    queue.join("one")?;
    queue.drains("one", "a1 b1 c1 d1", &[4])?;
    shows("--describe --group NAME --members", "NAME:0")?;
    queue.leave()?;
    shows("--delete-offsets --group NAME --topic NAME", "NAME Successful")?;
    shows("--delete --group NAME", "was successful")
}
