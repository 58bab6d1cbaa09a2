//! A newcomer's first run, with real processes: `ottla` installed alone, which then is every program that it starts.

use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::process::Command;

use serde_json::Value;

use crate::home::{Home, Up};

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
    if cfg!(target_os = "linux") {
        let full = File::options().write(true).open("/dev/full").unwrap();
        assert_eq!(home.command(&line(consume)).stdout(full).output().unwrap().status.code(), Some(1));
    }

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

/// These are the system calls of macOS. Each set must respect the other's lock, and read its files.
#[test]
fn the_portable_calls_serve_the_same_directory() {
    let home = Home::new();
    let command = |is_portable: bool| {
        let mut command = home.command("ottla up --free-ports");
        command.envs(is_portable.then_some(("OTTLA_PORTABLE_CALLS", "1")));
        command
    };

    let lines: String = (0..20_000).map(|number| format!("{number:0100}\n")).collect();
    for (earlier_runs, is_portable) in [true, false, true].into_iter().enumerate() {
        let up = home.start(command(is_portable));
        let refused = command(!is_portable).output().unwrap();
        assert!(
            String::from_utf8_lossy(&refused.stderr).contains("another 'ottla up' is using"),
            "{refused:?}"
        );

        let bootstrap = up.text("/bootstrap");
        home.run(&format!("ottla produce greetings --partition 0 -b {bootstrap}"), &lines);
        let read = home.run(&format!("ottla consume greetings -B -e -b {bootstrap}"), "");
        assert!(read == lines.repeat(earlier_runs + 1), "the records differ");
        assert!(home.errors("ottla down", 0).contains("stopped quickstart"));
    }
}
