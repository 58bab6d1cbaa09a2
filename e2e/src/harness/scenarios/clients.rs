//! Kafka clients that each produce records and consume them again.
//!
//! Record *n* of a client has the key `key-n`, the value `value-n` and the header `number: n`; each quarter of them is
//! compressed with another codec.

use std::fmt::Write;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};

use crate::harness::compat::kafka_tools::Jvm;
use crate::harness::compat::{franz_go, kafka_python};
use crate::harness::context::Context;
use crate::harness::process;

/// How many records each client sends.
const RECORDS: usize = 100_000;
const CODECS: [&str; 4] = ["gzip", "snappy", "lz4", "zstd"];
const LIMIT: Duration = Duration::from_secs(120);

/// Sends records and reads them back: bootstrap address, topic.
type RoundTrip = fn(&Context, &str, &str) -> Result<()>;

/// Each client by its name.
pub const CLIENTS: [(&str, RoundTrip); 4] = [
    ("kafka-tools", kafka_tools),
    ("librdkafka", |context, bootstrap, topic| python(context, "librdkafka", bootstrap, topic)),
    ("franz-go", franz_go),
    ("kafka-python", |context, bootstrap, topic| python(context, "kafka-python", bootstrap, topic)),
];

fn python(context: &Context, client: &str, bootstrap: &str, topic: &str) -> Result<()> {
    let mut python = kafka_python::interpreter(context)?;
    python.arg(context.root().join("e2e/programs/clients/round_trip.py"));
    python.args([client, bootstrap, topic, &RECORDS.to_string()]);
    process::run(client, &mut python, LIMIT)?.success(client).map(drop)
}

fn franz_go(context: &Context, bootstrap: &str, topic: &str) -> Result<()> {
    let program = franz_go::program(context, &context.root().join("e2e/programs/clients/round_trip.go"))?;
    let mut command = Command::new(program);
    command.args([bootstrap, topic, &RECORDS.to_string()]);
    process::run("franz-go", &mut command, LIMIT)?.success("franz-go").map(drop)
}

/// Apache Kafka's console tools; then `ProducerPerformance`, whose records have neither keys nor headers.
fn kafka_tools(context: &Context, bootstrap: &str, topic: &str) -> Result<()> {
    let mut jvm = Jvm::start(context, None)?;
    let mut run = |tool: &str, arguments: &str, input: &str| {
        let arguments: Vec<&str> = arguments.split_whitespace().collect();
        let (code, printed) = jvm.run(tool, bootstrap, &arguments, input)?;
        ensure!(code == 0, "{tool} exited with {code}:\n{}", process::tail(&printed, 20));
        Ok(printed)
    };
    for (part, codec) in CODECS.into_iter().enumerate() {
        let mut input = String::new();
        for n in RECORDS * part / CODECS.len()..RECORDS * (part + 1) / CODECS.len() {
            writeln!(input, "number:{n}|key-{n}=value-{n}")?;
        }
        let arguments = format!(
            "--topic {topic} --compression-codec {codec} --reader-property parse.key=true \
             --reader-property key.separator== --reader-property parse.headers=true \
             --reader-property headers.delimiter=|"
        );
        run("console-producer", &arguments, &input)?;
    }
    let read = format!("--topic {topic} --from-beginning --timeout-ms 30000 --max-messages");
    let printed = run(
        "console-consumer",
        &format!(
            "{read} {RECORDS} --group kafka-tools --formatter-property print.key=true \
             --formatter-property print.headers=true"
        ),
        "",
    )?;
    let mut seen = vec![false; RECORDS];
    for line in printed.lines().filter(|line| line.starts_with("number:")) {
        let n: usize =
            line["number:".len()..].split('\t').next().unwrap_or_default().parse().context("number")?;
        let is_new = seen.get_mut(n).is_some_and(|seen| !std::mem::replace(seen, true));
        if line != format!("number:{n}\tkey-{n}\tvalue-{n}") || !is_new {
            bail!("a record came back as '{line}'");
        }
    }
    let count = seen.iter().filter(|seen| **seen).count();
    ensure!(count == RECORDS, "{count} of {RECORDS} records came back");

    let load = format!("--topic {topic} --num-records {RECORDS} --record-size 100 --throughput -1");
    let printed = run("producer-perf", &load, "")?;
    ensure!(
        printed.contains(&format!("{RECORDS} records sent")),
        "unexpected output of producer-perf: {printed}"
    );
    let all = 2 * RECORDS;
    let printed =
        run("console-consumer", &format!("{read} {all} --formatter-property print.value=false"), "")?;
    ensure!(
        printed.contains(&format!("Processed a total of {all} messages")),
        "the consumer's output ends with {}",
        process::tail(&printed, 3)
    );
    Ok(())
}
