//! `ottla-mirror` as a process, without a cluster: exit codes, the HTTP endpoint, reloads and signals.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, ChildStderr, Command, Stdio};

use api::mirror_worker::{Reason, Report};
use serde_json::Value;

/// A link between two sockets that accept connections and never respond.
struct Fixture {
    dir: tempfile::TempDir,
    clusters: [TcpListener; 2],
}

impl Fixture {
    fn new() -> Self {
        let clusters = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").expect("a port is free"));
        Self { dir: tempfile::tempdir().expect("a directory can be created"), clusters }
    }

    fn address(&self, side: usize) -> String {
        self.clusters[side].local_addr().expect("it is bound").to_string()
    }

    fn write(&self, more: &str) {
        let source = self.address(0);
        let target = self.address(1);
        let text = format!(
            "name: dr\nmode: OffsetPreserving\nsource: {{bootstrapServers: '{source}'}}\n\
             target: {{bootstrapServers: '{target}'}}\n{more}\n"
        );
        std::fs::write(self.dir.path().join("link.yaml"), text).expect("the file can be written");
    }
}

fn command(dir: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_ottla-mirror"));
    command.current_dir(dir).env_clear().args(["--config", "link.yaml"]).args(arguments);
    command
}

/// A process that stops when the test drops its standard input.
struct Worker {
    child: Child,
    log: BufReader<ChildStderr>,
    http: String,
}

impl Worker {
    fn start(dir: &Path) -> Self {
        let mut command = command(dir, &["--http", "127.0.0.1:0", "--stop-on-stdin-eof"]);
        let mut child = command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");
        let log = BufReader::new(child.stderr.take().expect("it is piped"));
        let mut worker = Self { child, log, http: String::new() };
        worker.http =
            worker.wait_for("serving HTTP")["address"].as_str().expect("it has an address").to_owned();
        worker
    }

    /// Reads the log up to the line whose message starts with `message`.
    fn wait_for(&mut self, message: &str) -> Value {
        let lines = (&mut self.log).lines().map_while(Result::ok);
        lines
            .filter_map(|line| serde_json::from_str::<Value>(&line).ok())
            .find(|line| line["message"].as_str().is_some_and(|text| text.starts_with(message)))
            .expect("the worker logs it before it exits")
    }

    fn get(&self, path: &str) -> String {
        let mut stream = TcpStream::connect(&self.http).expect("it listens");
        let mut response = String::new();
        write!(stream, "GET {path} HTTP/1.1\r\nHost: worker\r\n\r\n").expect("the request is sent");
        stream.read_to_string(&mut response).expect("the response is text");
        assert!(response.starts_with("HTTP/1.1 200"), "{response}");
        response.split_once("\r\n\r\n").expect("it has a body").1.to_owned()
    }

    /// The revision that runs, and whether a newer file is invalid.
    fn revision(&self) -> (String, bool) {
        let report: Report = serde_json::from_str(&self.get("/status")).expect("it is a report");
        (report.revision, report.problems.iter().any(|problem| problem.reason == Reason::InvalidConfig))
    }
}

#[test]
fn it_is_ready_without_a_cluster_reloads_and_stops_on_sigterm() {
    let fixture = Fixture::new();
    fixture.write("revision: one");
    let mut worker = Worker::start(fixture.dir.path());
    assert_eq!(worker.get("/readyz"), "ok\n");
    assert!(worker.get("/metrics").contains("ottla_mirror_workers{link=\"dr\"} 0\n"));

    fixture.write("revision: two\nstate: Sleeping");
    worker.wait_for("failed to reload");
    assert_eq!(worker.revision(), ("one".to_owned(), true));

    fixture.write("revision: three");
    while worker.wait_for("starting the worker")["revision"] != "three" {}
    assert_eq!(worker.revision(), ("three".to_owned(), false));

    let _stdin = worker.child.stdin.take();
    let kill = Command::new("sh").args(["-c", &format!("kill -TERM {}", worker.child.id())]).status();
    assert!(kill.unwrap().success());
    assert_eq!(worker.wait_for("stopping")["signal"], "SIGTERM");
    assert_eq!(worker.child.wait().unwrap().code(), Some(0));
}

#[test]
fn it_stops_at_the_end_of_standard_input() {
    let fixture = Fixture::new();
    fixture.write("");
    let mut worker = Worker::start(fixture.dir.path());
    drop(worker.child.stdin.take());
    assert_eq!(worker.child.wait().unwrap().code(), Some(0));
}

#[test]
fn the_exit_code_says_what_is_wrong() {
    let fixture = Fixture::new();
    let run = |arguments: &[&str]| {
        let output = command(fixture.dir.path(), arguments).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    let (code, text) = run(&[]);
    assert!(code == 2 && text.starts_with("ottla-mirror: cannot read link.yaml: "), "{code} {text}");

    fixture.write("groups: {intervalSeconds: 0}");
    for arguments in [&[][..], &["--check"]] {
        let (code, text) = run(arguments);
        assert!(code == 2 && text.contains("link.yaml:5: groups.intervalSeconds: "), "{code} {text}");
    }

    fixture.write("");
    let (code, text) = run(&["--check"]);
    assert_eq!((code, &serde_json::from_str::<Value>(&text).unwrap()["onGap"]), (0, &"Stop".into()));
    let (code, text) = run(&["--http", &fixture.address(0)]);
    assert!(code == 11 && text.contains("cannot listen on 127.0.0.1:"), "{code} {text}");
}
