//! A newcomer's first run, with real processes: `ottla` installed alone, which then is every program that it starts.

use std::fs::{self, File};
use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Output, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

/// A directory with only `ottla`, which is also the working directory and the whole `PATH`.
struct Home(tempfile::TempDir);

/// A running `ottla up`. Its children stop when it is killed.
struct Up {
    child: Child,
    ready: Value,
}

impl Home {
    fn new() -> Self {
        let home = Self(tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap());
        // A file that this process had open for writing could still be open in a child of another test, and not start.
        assert!(
            Command::new("cp")
                .arg(env!("CARGO_BIN_EXE_ottla"))
                .arg(home.path("ottla"))
                .status()
                .unwrap()
                .success()
        );
        home
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn command(&self, line: &str) -> Command {
        let mut words = line.split(' ');
        let mut command = Command::new(self.path(words.next().unwrap()));
        command.args(words).current_dir(&self.0).env_clear().env("PATH", self.0.path());
        command.env("TMPDIR", self.0.path()).stdout(Stdio::piped());
        command
    }

    fn output(&self, line: &str, input: &str) -> Output {
        let mut child = self.command(line).stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
        child.wait_with_output().unwrap()
    }

    fn run(&self, line: &str, input: &str) -> String {
        let output = self.output(line, input);
        assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }

    fn up(&self, example: &str) -> Up {
        fs::write(self.path("cluster.yaml"), self.run(&format!("ottla example {example}"), "")).unwrap();
        let mut command = self.command("ottla up -f cluster.yaml --free-ports --ready-timeout 120s -o json");
        let child = command.stderr(File::create(self.path("notes")).unwrap()).spawn().unwrap();
        let mut up = Up { child, ready: Value::Null };
        let mut line = String::new();
        BufReader::new(up.child.stdout.take().unwrap()).read_line(&mut line).unwrap();
        up.ready = serde_json::from_str(&line).unwrap_or_else(|_| panic!("{}", self.notes()));
        up
    }

    fn notes(&self) -> String {
        fs::read_to_string(self.path("notes")).unwrap()
    }
}

impl Up {
    fn text(&self, pointer: &str) -> &str {
        self.ready.pointer(pointer).and_then(Value::as_str).unwrap()
    }

    fn stop(mut self) {
        kill_process(Pid::from_child(&self.child), Signal::TERM).unwrap();
        assert!(self.child.wait().unwrap().success());
    }
}

impl Drop for Up {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

#[test]
fn records_survive_a_restart() {
    let home = Home::new();
    for (line, all) in [("hello\n", "hello\n"), ("again\n", "hello\nagain\n")] {
        let up = home.up("quickstart");
        let bootstrap = up.text("/bootstrap");
        home.run(&format!("ottla produce greetings --partition 0 -b {bootstrap}"), line);
        assert_eq!(
            home.run(&format!("ottla consume greetings --from-beginning --exit-at-end -b {bootstrap}"), ""),
            all
        );
        up.stop();
    }
}

#[test]
fn a_share_group_accepts_only_what_was_printed() {
    let home = Home::new();
    let up = home.up("quickstart");
    let line = |words: &str| format!("ottla {words} -b {}", up.text("/bootstrap"));
    let run = |words: &str| home.run(&line(words), "");
    let described =
        || serde_json::from_str::<Value>(&run("groups describe -o json")).unwrap()["items"].take();
    run("topics create jobs --partitions 1");
    home.run(&line("produce jobs"), "0\n1\n2\n3\n4\n5\n6\n7\n8\n");
    run("groups reset-offsets workers --share --topic jobs --to-earliest --execute");

    let consume = "consume jobs --share-group workers --timeout 60s";
    let full = File::options().write(true).open("/dev/full").unwrap();
    assert_eq!(home.command(&line(consume)).stdout(full).output().unwrap().status.code(), Some(1));

    // More runs than the delivery limit, which would archive records that were acquired and not printed.
    for number in 0..6 {
        assert_eq!(run(&format!("{consume} -n 1")), format!("{number}\n"));
    }

    let row = described()[0].take();
    assert!(row["type"] == "Share" && row["committedOffset"] == 6 && row["lag"] == 3, "{row}");
    run("groups reset-offsets workers --all-topics --shift-by -1 --execute");
    assert_eq!(run(&format!("{consume} --exit-at-end")), "5\n6\n7\n8\n");
    assert_eq!(described()[0]["lag"], 0);

    for refused in [&format!("{consume} -B"), "groups delete-offsets workers --topic jobs:0"] {
        assert_eq!(home.output(&line(refused), "").status.code(), Some(2), "{refused}");
    }

    run("groups reset-offsets billing --topic jobs --to-earliest --execute");
    for group in ["workers", "billing"] {
        run(&format!("groups delete-offsets {group} --topic jobs"));
    }

    assert_eq!(described(), serde_json::json!([]));
    run("groups delete workers");
    assert!(!run("groups list").contains("workers"));
    up.stop();
}

#[test]
fn the_schema_registry_is_built_in() {
    let home = Home::new();
    let up = home.up("schema-registry");
    let registry = format!("--schema-registry {}", up.text("/schemaRegistry/url"));
    let both = format!("{registry} -b {}", up.text("/bootstrap"));
    fs::write(home.path("order.avsc"), r#""long""#).unwrap();
    home.run(&format!("ottla schemas register orders-value order.avsc {registry}"), "");
    home.run(&format!("ottla produce orders --value-schema latest {both}"), "42\n");
    let consume = format!("ottla consume orders --decode --from-beginning --exit-at-end {both}");
    assert_eq!(home.run(&consume, ""), "42\n");
    assert!(home.run(&format!("{consume} -o jsonl"), "").contains(r#""value":42,"valueSchemaId":1"#));
    up.stop();
}

#[test]
fn the_mirror_worker_is_built_in() {
    let home = Home::new();
    let up = home.up("mirror");
    let source = up.text("/clusters/0/bootstrap");
    let target = up.text("/clusters/1/bootstrap");
    home.run(&format!("ottla produce orders -b {source}"), "copied\n");
    let consume =
        format!("ottla consume orders --from-beginning --max-messages 1 --timeout 120s -b {target}");
    assert_eq!(home.run(&consume, ""), "copied\n");
    up.stop();
}

#[test]
fn a_separate_broker_is_used_unless_an_older_release_left_it() {
    let home = Home::new();
    let install = |version: &str| {
        let script = r#"printf '#!/bin/sh\necho separate %s\n' "$1" > "$0" && chmod +x "$0""#;
        assert!(
            Command::new("sh")
                .args(["-c", script])
                .arg(home.path("ottla-broker"))
                .arg(version)
                .status()
                .unwrap()
                .success()
        );
    };
    install(env!("CARGO_PKG_VERSION"));

    let output = home.output("ottla up --free-ports", "");
    assert!(String::from_utf8_lossy(&output.stderr).contains("separate "), "{output:?}");
    install("0.2.0");
    home.up("quickstart").stop();
    assert!(home.notes().contains("ottla-broker is of an older release"), "{}", home.notes());
}

#[test]
fn a_link_is_the_program_of_its_name_with_its_exit_codes() {
    let home = Home::new();
    for (name, arguments, code) in [
        ("kafka-server-start.sh", "missing", 1),
        ("ottla-broker", "missing", 10),
        // This one finds the link `ottla-broker`.
        ("kafka-server-start", "missing", 1),
        ("ottla-mirror", "--config missing", 2),
        ("ottla-registry", "--config missing", 2),
    ] {
        std::os::unix::fs::symlink("ottla", home.path(name)).unwrap();
        let output = home.output(&format!("{name} {arguments}"), "");
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.code() == Some(code) && error.starts_with("ottla-") && error.contains("missing"),
            "{output:?}"
        );
    }
}

#[test]
fn the_demo_keeps_serving_if_asked_and_then_removes_its_data() {
    let home = Home::new();
    let mut demo =
        Up { child: home.command("ottla demo --keep --records 100").spawn().unwrap(), ready: Value::Null };
    let lines = BufReader::new(demo.child.stdout.take().unwrap()).lines().map(Result::unwrap);
    let report: Vec<String> = lines.take_while(|line| line != "serving until Ctrl-C").collect();
    let bootstrap = report.iter().find_map(|line| line.strip_prefix("bootstrap address  ")).unwrap();
    let read =
        home.run(&format!("ottla consume greetings --from-beginning --exit-at-end -b {bootstrap}"), "");
    assert_eq!(read.lines().count(), 100);
    demo.stop();
    assert_eq!(fs::read_dir(&home.0).unwrap().count(), 1);
}
