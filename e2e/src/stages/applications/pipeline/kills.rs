//! Kills each part of the pipeline once, with the cluster and the users of its Kubernetes manifests, and compares the
//! counts, documents and dead letters with the generator's events.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::clients::pipeline::{LIMIT, Part, count_edits, curl, records};
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::ottla::Ottla;
use crate::harness::ottla::up::Up;
use crate::harness::process;
use crate::harness::tally::Checks;
use crate::harness::wait::eventually;

/// The events begin this long before the test, so that they span several windows.
const BACKLOG_MS: u128 = 130_000;
const GENERATOR: usize = 0;
const INDEX: usize = 3;

struct Pipeline<'a> {
    context: &'a Context,
    up: Up,
    parts: Vec<Part>,
    /// The generator's URL, with the time of its first event.
    source: String,
    search: String,
}

/// `dir` is a copy of the example that `run.sh` has built.
pub fn run(context: &Context, dir: &Path, checks: &mut Checks) -> Result<()> {
    let ports = [Port::reserve()?, Port::reserve()?];
    let mut pipeline = Pipeline::start(context, dir, ports.each_ref().map(Port::number))?;
    let mut has_passed = checks.check("the pipeline runs with its users' rights", pipeline.progresses());
    for index in 0..pipeline.parts.len() {
        let name = format!("it continues after {} is killed", pipeline.parts[index].name);
        has_passed = has_passed && checks.check(name, pipeline.kill(index));
    }

    has_passed = has_passed
        && checks.check(
            "it continues after a broker is killed",
            pipeline.up.kill(0).and_then(|()| pipeline.progresses()),
        );

    if has_passed {
        let events = pipeline.stop_events(dir)?;
        println!("  the generator wrote {} events", events.len());
        has_passed = checks.check("each edit is counted once", pipeline.check_counts(&events))
            && checks
                .check("each event is one document or a dead letter", pipeline.check_documents(&events, 1))
            && checks.check(
                "a replay adds no document",
                pipeline.replay().and_then(|()| pipeline.check_documents(&events, 2)),
            );
    }

    has_passed = has_passed
        && checks.check("odd events stop nothing, and a broken index loses none", pipeline.odd_events());
    for part in pipeline.parts.iter().filter(|_| !has_passed) {
        println!("  {}:\n{}", part.name, process::tail(&part.log(), 15));
    }
    Ok(())
}

fn java(dir: &Path, class_path: &str, arguments: &[&str]) -> Command {
    let mut java = Command::new("java");
    java.current_dir(dir).args([
        "-Xmx512m",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-Djava.io.tmpdir=data",
    ]);
    java.args(["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", class_path]).args(arguments);
    java
}

fn program(dir: &Path, class: &str) -> Command {
    java(dir, "target/classes:target/lib/*", &[&format!("pipeline.{class}")])
}

impl<'a> Pipeline<'a> {
    fn start(context: &'a Context, dir: &Path, [source_port, search_port]: [u16; 2]) -> Result<Self> {
        let read = |name| std::fs::read_to_string(dir.join(format!("kubernetes/{name}.yaml")));
        let manifest = dir.join("secured.yaml");
        let data = context.scratch("data")?;
        std::fs::write(&manifest, [read("cluster")?, read("topics")?, read("users")?].join("---\n"))?;

        let up = Up::start(context, &manifest, &data)?;
        let since = SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis() - BACKLOG_MS;
        let source = format!("http://127.0.0.1:{source_port}/?since={since}");
        let search = format!("http://127.0.0.1:{search_port}");
        let mut parts = Vec::new();
        for (name, class) in
            [("generator", "Generator"), ("ingest", "Ingest"), ("count", "Count"), ("index", "Index")]
        {
            let mut command = program(dir, class);
            command.env("KAFKA_PROPERTIES", data.join(format!("users/wiki-{name}/client.properties")));
            command
                .env("PORT", source_port.to_string())
                .env("SOURCE_URL", &source)
                .env("OPENSEARCH_URL", &search);
            command.env("STATE_DIR", context.scratch("streams")?);
            parts.push(Part::start(context, name, command)?);
        }

        let node = ["opensearch/LocalNode.java", "data/killed", &search_port.to_string()];
        parts.push(Part::start(context, "OpenSearch", java(dir, "opensearch/target/dependency/*", &node))?);
        Ok(Self { context, up, parts, source, search })
    }

    fn ottla(&self, arguments: &[&str]) -> Result<String> {
        let ottla = Ottla::new(self.context)?.args(arguments);
        Ok(ottla.command_config(self.up.text("/adminProperties")?).limit(LIMIT).run()?.stdout)
    }

    /// The last committed value of each key.
    fn table(&self, topic: &str) -> Result<BTreeMap<String, String>> {
        let all = ["consume", topic, "--from-beginning", "--exit-at-end", "--read-committed", "-o", "jsonl"];
        Ok(records(&self.ottla(&all)?)?.into_iter().collect())
    }

    fn search(&self, path: &str, arguments: &[&str]) -> Result<Value> {
        Ok(serde_json::from_str(&curl(&format!("{}/wiki/{path}", self.search), arguments)?)?)
    }

    /// Waits until an event from after this call has become a document, and the counts have grown.
    fn progresses(&self) -> Result<()> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs();
        eventually("a new document", || {
            ensure!(
                self.search(&format!("_count?q=timestamp:%3E{now}"), &[])?["count"] != 0,
                "there is none"
            );
            Ok(())
        })?;

        let before = self.table("wiki.edits-by-bot")?;
        eventually("higher counts", || {
            ensure!(self.table("wiki.edits-by-bot")? != before, "they are still {before:?}");
            Ok(())
        })
    }

    fn kill(&mut self, index: usize) -> Result<()> {
        let part = &mut self.parts[index];
        ensure!(part.process.status()?.is_none(), "it has exited by itself");
        part.process.kill()?;
        part.start_again()?;
        self.progresses()
    }

    /// Stops the generator, and returns its events up to the last one that was ingested, from another generator.
    fn stop_events(&mut self, dir: &Path) -> Result<Vec<String>> {
        self.parts[GENERATOR].process.kill()?;
        let mut earlier = Vec::new();
        let until = eventually("the last event to be ingested", || {
            earlier.push(self.table("wiki.position")?.remove(&self.source).context("there is no position")?);
            let last = earlier.last_chunk().filter(|[first, _, _, last]| first == last);
            Ok(last.context("it still moves")?[0].clone())
        })?;

        let other = Part::start(self.context, "generator", program(dir, "Generator"))?;
        let query = self.source.rsplit('/').next().unwrap_or_default();
        let stream =
            eventually("the events", || curl(&format!("{}/{query}&until={until}", other.log().trim()), &[]))?;
        Ok(stream.lines().filter_map(|line| line.strip_prefix("data: ")).map(str::to_owned).collect())
    }

    fn check_counts(&self, events: &[String]) -> Result<()> {
        let text = |edit: &Value, pointer| {
            edit.pointer(pointer).and_then(Value::as_str).unwrap_or_default().to_owned()
        };
        for (topic, expected) in [
            (
                "wiki.edits-by-bot",
                count_edits(events, |edit| if edit["bot"] == true { "bot" } else { "human" }.to_owned()),
            ),
            ("wiki.edits-by-site", count_edits(events, |edit| text(edit, "/server_name"))),
            (
                "wiki.edits-by-minute",
                count_edits(events, |edit| format!("{:.16}:00Z", text(edit, "/meta/dt"))),
            ),
        ] {
            eventually(topic, || {
                let found = self.table(topic)?;
                ensure!(expected.len() > 1 && found == expected, "found {found:?}, expected {expected:?}");
                Ok(())
            })?;
        }
        Ok(())
    }

    /// Every document must have been written at least `writes` times.
    fn check_documents(&self, events: &[String], writes: u64) -> Result<()> {
        let mut documents = BTreeMap::new();
        let mut dead = Vec::new();
        for text in events {
            match serde_json::from_str::<Value>(text) {
                Ok(event) if event["length"]["new"].is_number() => {
                    drop(documents.insert(event["meta"]["id"].to_string(), event))
                }
                _ => dead.push(text.clone()),
            }
        }

        dead.sort();
        self.search("_settings", &["-X", "PUT", "--json", r#"{"max_result_window": 1000000}"#])?;
        eventually("the documents", || {
            let found = self.search("_search?size=1000000&version=true", &[])?;
            let hits = found["hits"]["hits"].as_array().context("the response has no hits")?;
            let found: BTreeMap<_, _> =
                hits.iter().map(|hit| (hit["_id"].to_string(), hit["_source"].clone())).collect();
            ensure!(found == documents, "found {} documents, expected {}", found.len(), documents.len());
            ensure!(
                hits.iter().all(|hit| hit["_version"].as_u64() >= Some(writes)),
                "not all were written again"
            );

            let mut letters: Vec<String> = self.table("wiki.dead-letters")?.into_values().collect();
            letters.sort();
            ensure!(
                !dead.is_empty() && letters == dead,
                "found {} dead letters, expected {}",
                letters.len(),
                dead.len()
            );
            Ok(())
        })
    }

    fn odd_events(&self) -> Result<()> {
        let dead = self.table("wiki.dead-letters")?.len();
        let minutes = self.table("wiki.edits-by-minute")?;
        let event = |id: &str, kind: &str, timestamp: u64, length: Value| json!({"meta": {"id": id}, "type": kind, "timestamp": timestamp, "server_name": "odd", "length": {"new": length}});
        let events =
            [event("tiny", "log", 1, json!("1e-99999999")), event("future", "edit", 4_000_000_000, json!(1))];
        let set_pipeline = |name: &str| {
            self.search("_settings", &["-X", "PUT", "--json", &json!({"default_pipeline": name}).to_string()])
        };
        set_pipeline("missing")?;

        let lines = format!("{}\n{}\n", events[0], events[1]);
        let produce = Ottla::new(self.context)?.words("produce wiki.changes").input(&lines);
        produce.command_config(self.up.text("/adminProperties")?).limit(LIMIT).run()?;
        eventually("the indexer to wait", || {
            ensure!(self.parts[INDEX].log().contains("[missing]"), "it does not");
            Ok(())
        })?;
        set_pipeline("_none")?;
        eventually("a document, a dead letter and a count", || {
            self.search("_doc/future", &[])?;
            ensure!(self.table("wiki.dead-letters")?.len() == dead + 1, "the dead letters differ");
            ensure!(self.table("wiki.edits-by-site")?.contains_key("odd"), "the edit is not counted");
            Ok(())
        })?;
        ensure!(self.table("wiki.edits-by-minute")? == minutes, "the edit from the future is in a minute");
        Ok(())
    }

    fn replay(&mut self) -> Result<()> {
        self.parts[INDEX].process.kill()?;
        let reset = ["groups", "reset-offsets", "wiki-index", "--all-topics", "--to-earliest", "--execute"];
        eventually("the group to be reset", || self.ottla(&reset))?;
        self.parts[INDEX].start_again()
    }
}
