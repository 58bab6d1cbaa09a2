//! `ottla perf` against a real broker: which topics it leaves when it is stopped. The stage `cli` checks its results.

use std::io::{BufRead, BufReader};
use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};

use crate::home::Home;

/// Calls `meanwhile` during a measurement on the topic `load`, and then sends `signal`. Returns the rest of standard error.
fn interrupt(home: &Home, signal: Signal, meanwhile: impl FnOnce(Pid)) -> String {
    let mut command = home.command("ottla perf --topic load --rate 10 --duration 1h");
    let mut perf = command.stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(perf.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.contains("records/s")));

    meanwhile(Pid::from_child(&perf));
    kill_process(Pid::from_child(&perf), signal).unwrap();

    let rest: String = lines.collect();
    assert_eq!(perf.wait().unwrap().code(), Some(1), "{rest}");
    rest
}

#[test]
fn a_signal_deletes_the_topic() {
    let home = Home::new();
    let _up = home.quickstart();

    for signal in [Signal::INT, Signal::TERM] {
        let notes = interrupt(&home, signal, |_| {});

        assert!(notes.contains("deleted topic load"), "{notes}");
        assert!(!home.run("ottla topics list", "").contains("load"));
    }
}

#[test]
fn a_second_signal_ends_the_wait_for_a_broker_that_hangs() {
    let home = Home::new();
    let up = home.quickstart();
    let broker = Pid::from_raw(up.ready["nodes"][0]["pid"].as_i64().unwrap() as i32).unwrap();

    let mut command = home.command("ottla perf --topic load --rate 100 --duration 1h");
    let mut perf = command.stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(perf.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.contains("records/s")));

    // Records are in flight once there has been another line of progress.
    kill_process(broker, Signal::STOP).unwrap();
    lines.next().unwrap();
    kill_process(Pid::from_child(&perf), Signal::INT).unwrap();
    let is_stopping = lines.any(|line| line.contains("press Ctrl-C again"));

    // The result is printed when the drain has timed out, which is too late for a signal to be taken for a duplicate.
    let mut result = BufReader::new(perf.stdout.take().unwrap()).lines();
    result.next().unwrap().unwrap();
    kill_process(Pid::from_child(&perf), Signal::INT).unwrap();
    let rest: String = lines.collect();
    kill_process(broker, Signal::CONT).unwrap();

    assert_eq!(perf.wait().unwrap().code(), Some(1), "{rest}");
    assert!(is_stopping && rest.contains("failed to delete topic load: interrupted"), "{rest}");
}

#[test]
fn another_topic_that_has_taken_the_name_is_not_deleted() {
    let home = Home::new();
    let _up = home.quickstart();

    let notes = interrupt(&home, Signal::CONT, |perf| {
        kill_process(perf, Signal::STOP).unwrap();
        home.run("ottla topics delete load", "");
        home.run("ottla topics create load", "");
        kill_process(perf, Signal::TERM).unwrap();
    });

    assert!(notes.contains("was already deleted"), "{notes}");
    assert!(home.run("ottla topics list", "").contains("load"));
}

#[test]
fn a_low_rate_reaches_every_partition() {
    let home = Home::new();
    let _up = home.quickstart();

    // The size limit ends the run after six records. A busy machine may miss the rate, so the exit code is not checked.
    let perf = "ottla perf --topic load --keep-topic --rate 20 --partitions 6 --max-bytes 6444 --duration 1h";
    home.command(perf).output().unwrap();

    for partition in 0..6 {
        let consume = format!("ottla consume load --partition {partition} --from-beginning --exit-at-end");
        let consumed = home.output(&consume, "");
        assert!(!consumed.stdout.is_empty(), "partition {partition}: {consumed:?}");
    }
}
