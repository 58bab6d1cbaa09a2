//! Startup, startup failures and shutdown of `ottla-broker`. Each test runs the real binary in its own directory, and
//! checks its standard error and exit code.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use client::{Client, ClientConfig, CreateTopic, Producer, ProducerConfig, ProducerRecord};
use env::machine;
use model::{NodeId, PartitionIndex};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use storage::{ControllerEndpoint, Format, InitialControllers};
use tempfile::TempDir;

mod formatted_by_kafka;
mod in_process;
mod loggers;
#[cfg(target_os = "linux")]
mod lowered_limits;
mod tls;

const CLUSTER_ID: &str = "MkU3OEVBNTcwNTJENDM2Qg";
const CLEAN_SHUTDOWN: &str = ".kafka_cleanshutdown";

/// A directory with `server.properties`, and `data` for the log directory.
struct Place {
    dir: TempDir,
}

impl Place {
    fn unformatted() -> Self {
        let place = Place { dir: tempfile::tempdir().unwrap() };
        let data = place.data();
        let properties = format!(
            "process.roles=broker,controller\n\
             node.id=1\n\
             listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\n\
             controller.listener.names=CONTROLLER\n\
             offsets.topic.replication.factor=1\n\
             ottla.http.listener=127.0.0.1:0\n\
             log.dirs={}\n",
            data.display()
        );
        fs::write(place.properties(), properties).unwrap();
        place
    }

    fn formatted() -> Self {
        Self::formatted_with(&[("metadata.version", 30)])
    }

    fn formatted_with(feature_levels: &[(&str, i16)]) -> Self {
        let place = Self::unformatted();
        let format = Format {
            cluster_id: CLUSTER_ID.to_owned(),
            node_id: NodeId(1),
            log_dirs: vec![place.data()],
            metadata_log_dir: place.data(),
            feature_levels: feature_levels.iter().map(|(name, level)| ((*name).to_owned(), *level)).collect(),
            controllers: InitialControllers::Standalone(ControllerEndpoint {
                listener: "CONTROLLER".to_owned(),
                host: "127.0.0.1".to_owned(),
                port: 9093,
            }),
            ignore_formatted: false,
        };
        machine::run(1, |env| async move { format.run(&env).await.map(drop) }).unwrap().unwrap();
        place
    }

    fn properties(&self) -> PathBuf {
        self.dir.path().join("server.properties")
    }

    fn data(&self) -> PathBuf {
        self.dir.path().join("data")
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ottla-broker"));
        command.args(arguments).arg(self.properties());
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
        command
    }

    /// Asserts that the broker prints only `expected` and exits with `code`. `DIR` stands for this directory.
    #[track_caller]
    fn assert_start_fails(&self, arguments: &[&str], code: i32, expected: &str) {
        let output = self.command(arguments).output().unwrap();
        let stderr = String::from_utf8(output.stderr).unwrap();
        let stderr = stderr.replace(self.dir.path().to_str().unwrap(), "DIR");
        assert_eq!(stderr, format!("ottla-broker: {expected}\n"));
        assert_eq!(output.status.code(), Some(code));
    }

    fn start(&self, arguments: &[&str]) -> Broker {
        Broker::wait_ready(self.command(arguments))
    }
}

struct Running(Child);

/// A broker that has logged `ready`.
struct Broker {
    process: Running,
    lines: mpsc::IntoIter<std::io::Result<String>>,
    /// By listener.
    ports: BTreeMap<String, u16>,
    http_port: u16,
    log: Vec<Value>,
}

impl Broker {
    fn wait_ready(mut command: Command) -> Self {
        let mut process = Running(command.spawn().unwrap());
        let stderr = BufReader::new(process.0.stderr.take().unwrap());
        // Read the log continuously: the broker blocks once the pipe is full.
        let (sender, lines) = mpsc::channel();
        std::thread::spawn(move || stderr.lines().try_for_each(|line| sender.send(line)));

        let lines = lines.into_iter();
        let mut broker = Broker { process, lines, ports: BTreeMap::new(), http_port: 0, log: Vec::new() };
        let ready = broker.read_until("message", "ready");
        broker.http_port = u16::try_from(ready["http_port"].as_u64().unwrap()).unwrap();
        for listener in ready["listeners"].as_str().unwrap().split(',') {
            let (name, port) = listener.split_once(':').unwrap();
            broker.ports.insert(name.to_owned(), port.parse().unwrap());
        }

        assert!(ready["start_ms"].is_u64(), "{ready}");
        broker
    }

    fn read_until(&mut self, field: &str, value: &str) -> Value {
        for line in self.lines.by_ref() {
            let line = line.unwrap();
            let event: Value = serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line}"));
            self.log.push(event.clone());
            if event[field] == value {
                return event;
            }
        }
        let status = self.process.0.wait().unwrap();
        panic!("the broker exited ({status}) without logging {field} '{value}': {:#?}", self.log);
    }

    fn pid(&self) -> Pid {
        Pid::from_child(&self.process.0)
    }

    /// Waits for the broker to exit. Returns its exit code, its log events, and the lines that were not JSON.
    fn wait_for_exit(mut self) -> (Option<i32>, Vec<Value>, Vec<String>) {
        let mut other = Vec::new();
        for line in self.lines.by_ref() {
            let line = line.unwrap();
            match serde_json::from_str(&line) {
                Ok(event) => self.log.push(event),
                Err(_) => other.push(line),
            }
        }
        (self.process.0.wait().unwrap().code(), self.log, other)
    }

    /// Asserts a clean shutdown by one of these triggers, with no warnings or errors in the log.
    #[track_caller]
    fn assert_clean_shutdown(self, triggers: &[&str]) {
        let (code, log, other) = self.wait_for_exit();
        let messages: Vec<&str> = log.iter().filter_map(|event| event["message"].as_str()).collect();
        assert_eq!(messages.last(), Some(&"stopped"), "{log:#?}");
        let stopping = log.iter().find(|event| event["message"] == "stopping").unwrap();
        assert!(triggers.iter().any(|trigger| stopping["trigger"] == *trigger), "{stopping}");
        assert_eq!(log.last().unwrap()["is_clean"], true);
        assert!(log.iter().all(|event| event["level"] == "INFO"), "{log:#?}");
        assert_eq!((code, &other[..]), (Some(0), &[][..]));
    }

    fn get(&self, path: &str) -> (u16, String) {
        let mut stream = TcpStream::connect(("127.0.0.1", self.http_port)).unwrap();
        write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        let (head, body) = response.split_once("\r\n\r\n").unwrap();
        (head.split(' ').nth(1).unwrap().parse().unwrap(), body.to_owned())
    }

    /// Runs `act` with a client of this broker.
    fn with_client<T: Send + 'static, F: Future<Output = T> + Send + 'static>(
        &self,
        deadline: Duration,
        act: impl FnOnce(Client<machine::Machine>) -> F,
    ) -> T {
        with_client_at(self.ports["PLAINTEXT"], deadline, act)
    }

    fn create_topic(&self, name: &str) -> Result<(), String> {
        self.create_topic_within(Duration::from_secs(60), name)
    }

    fn create_topic_within(&self, deadline: Duration, name: &str) -> Result<(), String> {
        let topic = CreateTopic {
            name: name.to_owned(),
            partition_count: Some(2),
            replication_factor: Some(1),
            assignments: Vec::new(),
            configs: BTreeMap::new(),
        };
        self.with_client(deadline, |client| async move {
            let (_, created) = client.create_topics(&[topic], false).await.remove(0);
            created.map(drop).map_err(|error| error.to_string())
        })
    }
}

/// Runs `act` with a client of the broker that listens on `port`.
fn with_client_at<T: Send + 'static, F: Future<Output = T> + Send + 'static>(
    port: u16,
    deadline: Duration,
    act: impl FnOnce(Client<machine::Machine>) -> F,
) -> T {
    let bootstrap = vec![format!("127.0.0.1:{port}")];
    machine::run(1, |env| {
        let config = ClientConfig { bootstrap, deadline, ..ClientConfig::default() };
        act(Client::new(env, config).unwrap())
    })
    .unwrap()
}

/// A test that fails leaves no broker behind.
impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn a_node_serves_requests_and_metrics_and_restarts() {
    let place = Place::formatted();
    let broker = place.start(&[]);
    assert_eq!(broker.get("/healthz"), (200, "ok\n".to_owned()));
    assert_eq!(broker.get("/readyz"), (200, "ok\n".to_owned()));
    assert_eq!(broker.get("/").0, 404);
    broker.create_topic("kept").unwrap();
    let (status, metrics) = broker.get("/metrics");
    assert_eq!(status, 200);
    for line in [
        "kafka_server_replicamanager_leadercount 2",
        "kafka_controller_kafkacontroller_globaltopiccount 1",
        "kafka_log_log_logendoffset{topic=\"kept\",partition=\"1\"} 0",
        "kafka_server_kafkaserver_brokerstate 3",
    ] {
        assert!(metrics.lines().any(|found| found == line), "{line} is not in\n{metrics}");
    }
    assert!(
        metrics.contains("kafka_network_requestmetrics_requests_total{request=\"CreateTopics\",version=\"")
    );
    kill_process(broker.pid(), Signal::TERM).unwrap();
    broker.assert_clean_shutdown(&["SIGTERM"]);
    assert!(place.data().join(CLEAN_SHUTDOWN).exists());

    let broker = place.start(&[]);
    assert!(broker.get("/metrics").1.contains("\nkafka_topic_partitions{topic=\"kept\"} 2\n"));
    assert!(broker.create_topic("kept").unwrap_err().contains("TOPIC_ALREADY_EXISTS"));
    kill_process(broker.pid(), Signal::INT).unwrap();
    broker.assert_clean_shutdown(&["SIGINT"]);
}

/// A terminal, a shell and a supervisor may each forward the same signal.
#[test]
fn a_duplicate_signal_still_shuts_down_cleanly() {
    let place = Place::formatted();
    for _ in 0..3 {
        let broker = place.start(&[]);
        // Two different signals, which the kernel cannot coalesce. Either may arrive first.
        kill_process(broker.pid(), Signal::TERM).unwrap();
        kill_process(broker.pid(), Signal::INT).unwrap();
        broker.assert_clean_shutdown(&["SIGTERM", "SIGINT"]);
        assert!(place.data().join(CLEAN_SHUTDOWN).exists());
    }
}

/// The parent process can tie the broker's lifetime to its own.
#[test]
fn stop_on_stdin_eof_shuts_the_broker_down() {
    let place = Place::formatted();
    let mut command = place.command(&["--stop-on-stdin-eof"]);
    command.stdin(Stdio::piped());
    let mut broker = Broker::wait_ready(command);
    drop(broker.process.0.stdin.take());
    broker.assert_clean_shutdown(&["end of standard input"]);
}

#[test]
fn the_command_line_is_invalid() {
    let place = Place::unformatted();
    for arguments in [&["--no-such-flag"][..], &["--override", "x"], &["--worker-threads", "0"]] {
        let output = place.command(arguments).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
    }
    place.assert_start_fails(
        &["--log", "a=b=c"],
        2,
        "invalid log filter 'a=b=c': invalid filter directive: too many '=' in filter directive, expected 0 or 1",
    );
}

#[test]
fn the_configuration_is_invalid() {
    let place = Place::formatted();
    place.assert_start_fails(
        &["--override", "num.partition=3"],
        10,
        "DIR/server.properties: --override: unknown key 'num.partition'; did you mean 'num.partitions'?",
    );

    let properties = fs::read_to_string(place.properties()).unwrap();
    fs::write(place.properties(), format!("{properties}num.partitions=many\n")).unwrap();
    place.assert_start_fails(
        &[],
        10,
        "DIR/server.properties: line 8: invalid value 'many' for num.partitions: not a number of type INT",
    );
    fs::write(place.properties(), "#".repeat(2 << 20)).unwrap();
    place.assert_start_fails(
        &[],
        10,
        "DIR/server.properties: the file is larger than 1 MiB, the limit for a properties file; check that it is the right file",
    );
    fs::remove_file(place.properties()).unwrap();
    place.assert_start_fails(&[], 10, "DIR/server.properties: No such file or directory (os error 2)");
}

#[test]
fn a_port_is_in_use() {
    let place = Place::formatted();
    let held = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = held.local_addr().unwrap().port();
    let in_use = std::io::Error::from(rustix::io::Errno::ADDRINUSE);
    place.assert_start_fails(
        &["--override", &format!("listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:0")],
        11,
        &format!("listener PLAINTEXT cannot listen on 127.0.0.1:{port}: {in_use}"),
    );
    place.assert_start_fails(
        &["--override", &format!("ottla.http.listener=127.0.0.1:{port}")],
        11,
        &format!("ottla.http.listener cannot listen on 127.0.0.1:{port}: {in_use}"),
    );
}

#[test]
fn the_directory_belongs_to_another_node() {
    let place = Place::formatted();
    place.assert_start_fails(
        &["--override", "node.id=7"],
        12,
        "log directory DIR/data belongs to node 1, but node.id is 7",
    );
}

#[test]
fn the_directory_is_not_formatted() {
    let place = Place::unformatted();
    let expected = "log directory DIR/data is not formatted (run `ottla storage format`)";
    place.assert_start_fails(&[], 13, expected);
    fs::create_dir(place.data()).unwrap();
    place.assert_start_fails(&[], 13, expected);
}

#[test]
fn a_feature_level_is_not_supported() {
    let place = Place::formatted_with(&[("metadata.version", 34)]);
    let before = contents(&place.data());
    place.assert_start_fails(
        &[],
        14,
        "the cluster has metadata.version at level 34; this version supports levels 17 to 33",
    );

    let changed: Vec<_> = contents(&place.data())
        .into_iter()
        .filter(|(path, bytes)| before.get(path).is_some_and(|before| before != bytes))
        .collect();
    assert_eq!(changed, [], "a failed start changes no file");
}

/// Every file below a directory.
fn contents(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(contents(&path))
        } else {
            drop(files.insert(path.clone(), fs::read(&path).unwrap()))
        }
    }
    files
}

/// Permissions do not apply to root, so a file takes the place of the directory.
#[test]
fn the_directory_cannot_be_written() {
    let place = Place::unformatted();
    fs::write(place.data(), "").unwrap();
    place.assert_start_fails(
        &[],
        15,
        "failed to read DIR/data/meta.properties: Not a directory (os error 20)",
    );
}

#[test]
fn the_directory_is_in_use() {
    let place = Place::formatted();
    let broker = place.start(&[]);
    place.assert_start_fails(&[], 16, "log directory DIR/data is in use by another process");
    kill_process(broker.pid(), Signal::TERM).unwrap();
    broker.assert_clean_shutdown(&["SIGTERM"]);
}

#[test]
fn the_metadata_cannot_be_read() {
    let place = Place::formatted();
    let quorum_state = place.data().join("__cluster_metadata-0/quorum-state");
    fs::write(&quorum_state, "not json").unwrap();
    let output = place.command(&[]).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(17), "{stderr}");
    assert_eq!(stderr.lines().count(), 1, "{stderr}");
    assert!(stderr.contains("quorum-state is damaged: "), "{stderr}");
}

/// Idle connections do not use up the file descriptors that logs need.
#[test]
fn connections_leave_file_descriptors_for_logs() {
    const PARTITION_COUNT: i32 = 100;
    // For the connections of this test: macOS starts with 256.
    machine::raise_open_file_limit();

    let place = Place::formatted();
    let mut command = Command::new("sh");
    command.args(["-c", "ulimit -n 400; exec \"$0\" \"$@\"", env!("CARGO_BIN_EXE_ottla-broker")]);
    command.arg(place.properties());
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());

    let broker = Broker::wait_ready(command);
    let address = ("127.0.0.1", broker.ports["PLAINTEXT"]);
    let idle_connections = broker.with_client(Duration::from_secs(60), |client| async move {
        let topic = CreateTopic {
            name: "crowded".to_owned(),
            partition_count: Some(PARTITION_COUNT),
            replication_factor: Some(1),
            assignments: Vec::new(),
            configs: BTreeMap::new(),
        };
        client.create_topics(&[topic], false).await.remove(0).1.unwrap();

        let producer = Producer::new(client, ProducerConfig::default());
        let send = async |partition| {
            let record = ProducerRecord {
                topic: "crowded".to_owned(),
                partition: Some(PartitionIndex(partition)),
                value: Some("value".into()),
                ..ProducerRecord::default()
            };
            producer.send(record).await.unwrap().wait().await.unwrap();
        };
        send(0).await;

        let idle_connections: Vec<TcpStream> =
            (0..500).map(|_| TcpStream::connect(address).unwrap()).collect();
        idle_connections.iter().for_each(|stream| stream.set_nonblocking(true).unwrap());

        // Accepted connections wait for a request; the others are closed immediately.
        while !(100..200).contains(&idle_connections.iter().filter(|stream| is_open(stream)).count()) {
            std::thread::yield_now();
        }

        // Three files per partition, which exceeds the limit on open log files.
        for partition in 0..PARTITION_COUNT {
            send(partition).await;
        }
        idle_connections
    });
    drop(idle_connections);
    kill_process(broker.pid(), Signal::TERM).unwrap();
    broker.assert_clean_shutdown(&["SIGTERM"]);
}

fn is_open(mut stream: &TcpStream) -> bool {
    matches!(stream.read(&mut [0]), Err(error) if error.kind() == std::io::ErrorKind::WouldBlock)
}

/// Two such topics would share a directory, and the second would set the log of the first aside.
#[test]
fn topics_that_differ_in_case_are_refused_where_the_file_system_ignores_it() {
    let place = Place::formatted();
    let capitals = place.properties().with_file_name("data").join("META.PROPERTIES");
    if !capitals.exists() {
        std::os::unix::fs::symlink("meta.properties", capitals).unwrap();
    }

    let broker = place.start(&[]);
    broker.create_topic("orders").unwrap();

    assert!(broker.create_topic("Orders").unwrap_err().contains("the file system ignores case"));
}
