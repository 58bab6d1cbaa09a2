//! `ottla start` on an empty and on a used volume.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};

#[test]
fn a_volume_is_formatted_once_and_never_again() {
    let dir = tempfile::tempdir().unwrap();
    // Whether the node became ready and stopped cleanly, and what it logged.
    let start = |variables: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ottla"));
        command.env_clear().env("TMPDIR", dir.path()).env("KAFKA_LOG_DIRS", dir.path().join("data"));
        command
            .env("KAFKA_LISTENERS", "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
            .env("OTTLA_CONFIG_FILE", "none")
            .arg("start")
            .args(variables);

        let mut node = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let is_ready = BufReader::new(node.stdout.take().unwrap())
            .lines()
            .any(|line| line.unwrap().contains("Kafka Server started"));
        kill_process(Pid::from_child(&node), Signal::TERM).unwrap();
        let output = node.wait_with_output().unwrap();
        (is_ready && output.status.success(), String::from_utf8(output.stderr).unwrap())
    };

    let expect = |variables: &[&str], runs: bool, text: &str| {
        let (has_run, log) = start(variables);
        assert!(has_run == runs && log.contains(text), "{variables:?}: {log}");
    };
    expect(&["KAFKA_NODE_ID=2", "KAFKA_NUM_PARTITIONS=x"], false, "for num.partitions");
    expect(&["CLUSTER_ID=first"], true, "for node 1 of cluster first");

    let meta = dir.path().join("data/meta.properties");
    let before = std::fs::read(&meta).unwrap();
    expect(&["KAFKA_KRAFT_CLUSTER_ID=ignored"], true, "stopped");
    expect(&["CLUSTER_ID=second"], false, "must be those of the volume");
    expect(&[&format!("KAFKA_LOG_DIRS={}", dir.path().display())], false, "inside it is a log directory");
    assert_eq!(std::fs::read(&meta).unwrap(), before);

    std::fs::remove_file(&meta).unwrap();
    expect(&[], false, "but no meta.properties");
}
