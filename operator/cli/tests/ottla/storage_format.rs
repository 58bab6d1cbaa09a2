//! `ottla storage format` against the behaviour of Apache Kafka 4.3.1's `kafka-storage format`, whose results for the
//! same options and configurations are the expected values here, except where a test says otherwise.

use std::fs;
use std::process::Command;

use tempfile::TempDir;

const COMBINED: &str = "process.roles=broker,controller\nnode.id=1\nlog.dirs=data\n\
    listeners=PLAINTEXT://h:9092,CONTROLLER://h:9093\ncontroller.listener.names=CONTROLLER\n";
const BROKER: &str = "process.roles=broker\nnode.id=2\nlisteners=PLAINTEXT://h:9092\n";
const STATIC: &str = "controller.quorum.voters=1@h:9093\n";
const DIRECTORY_ID: &str = "p5PvzBpESzKAnuKUDHfveQ";
const SNAPSHOT: &str = "data/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";

struct Node(TempDir);

impl Node {
    /// A combined node, with these lines added to its configuration.
    fn new(lines: &str) -> Self {
        Self::with_file(format!("{COMBINED}{lines}").as_bytes())
    }

    fn with_file(bytes: &[u8]) -> Self {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("s.properties"), bytes).unwrap();
        Self(dir)
    }

    /// Standard output on success, and standard error otherwise.
    fn ottla<'a>(&self, arguments: impl IntoIterator<Item = &'a str>) -> Result<String, String> {
        let output =
            Command::new(env!("CARGO_BIN_EXE_ottla")).args(arguments).current_dir(&self.0).output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
    }

    fn format_with<'a>(&self, options: impl IntoIterator<Item = &'a str>) -> Result<String, String> {
        self.ottla(["storage", "format", "-c", "s.properties"].into_iter().chain(options))
    }

    fn format(&self, options: &str) -> Result<String, String> {
        self.format_with(options.replace("DIR", DIRECTORY_ID).split_whitespace())
    }

    /// What `storage info` says about the metadata directory.
    fn info(&self) -> serde_json::Value {
        let lines = self.ottla(["storage", "info", "-c", "s.properties", "-o", "jsonl"]).unwrap();
        serde_json::from_str(lines.lines().next().unwrap()).unwrap()
    }

    fn has(&self, path: &str) -> bool {
        self.0.path().join(path).exists()
    }
}

#[test]
fn accepted_options() {
    let static_broker = format!("{BROKER}{STATIC}");
    for (lines, options, has_voters) in [
        ("", "-sg -f kraft.version=1", true),
        ("", "--stand --ignore -s -t a --clu b", true),
        ("", "-N", false),
        ("", "-I 1@[::1]:9093:DIR,", true),
        ("", "-I 1@h:9093:DIR,2@g:9093:DIR", true),
        ("", "-I 3@h:9093:DIR", true),
        ("controller.quorum.voters=\n", "-s", true),
        (STATIC, "", false),
        (STATIC, "-N -f kraft.version=0", false),
        (BROKER, "", false),
        (BROKER, "-N", false),
        (BROKER, "-I 1@h:9093:DIR", true),
        (&static_broker, "", false),
    ] {
        let node = Node::new(lines);
        node.format(options).unwrap_or_else(|error| panic!("{lines}{options}: {error}"));
        assert_eq!(
            (node.has("data/meta.properties"), node.has(SNAPSHOT)),
            (true, has_voters),
            "{lines}{options}"
        );
    }
}

/// Kafka accepts the last four.
#[test]
fn rejected_options_write_nothing() {
    for (lines, options, expected) in [
        ("", "", "--standalone for this node alone"),
        (STATIC, "-s", "controller.quorum.voters already lists the voters"),
        (STATIC, "-I 1@h:9093:DIR", "controller.quorum.voters already lists the voters"),
        (STATIC, "-f kraft.version=1", "kraft.version=1 is a dynamic quorum"),
        ("", "-s -f kraft.version=0", "kraft.version=0 is a static quorum"),
        (BROKER, "-s", "node 2 cannot be a voter, because process.roles=broker"),
        ("", "-I 1@h:9093:DIR,1@g:9093:DIR", "names node 1 twice"),
        ("", "-s -r 4.5", "the supported versions are 3.7-IV2, "),
        ("", "-s -r 4.0 -f metadata.version=30", "both set metadata.version"),
        ("", "-s -r 3.9 -f eligible.leader.replicas.version=1", "requires release version 4.0-IV1"),
        ("broker.id=2\n", "-s", "s.properties: line 6: broker.id=2 differs from node.id=1"),
        ("listeners=PLAINTEXT://h:9092\n", "-s", "line 6: listeners has no controller listener CONTROLLER"),
        ("", "-s -S SCRAM-SHA-256=[password=hush]", "--add-scram: the name is missing"),
        ("", "-s --cluster-id=", "--cluster-id must not be blank"),
        ("", "-I 1@h:9093:AAAAAAAAAAAAAAAAAAAAAA", "is reserved"),
        (&"#".repeat(1 << 20), "-s", "s.properties: the file is larger than 1 MiB"),
    ] {
        let node = Node::new(lines);
        let error = node.format(options).unwrap_err();
        assert!(error.contains(expected) && !error.contains("hush"), "{options}: {error}");
        assert!(!node.has("data"), "{options}");
    }
}

#[test]
fn the_release_version_sets_the_feature_levels() {
    const ELR: &str = "eligible.leader.replicas.version";
    for (options, metadata_version, elr) in [
        ("", 30, Some(1)),
        ("-r 4.1", 27, Some(1)),
        ("--release-version 4.0.1", 25, None),
        ("-r 4.0 -f eligible.leader.replicas.version=1", 25, Some(1)),
        ("-f metadata.version=21", 21, None),
    ] {
        let node = Node::new(STATIC);
        node.format(options).unwrap();
        let features = &node.info()["features"];
        assert_eq!(features["metadata.version"], metadata_version, "{options}");
        assert_eq!(features[ELR].as_i64(), elr, "{options}");
        let levels = features["transaction.version"].as_i64().zip(features["group.version"].as_i64());
        assert_eq!(levels, (metadata_version > 21).then_some((2, 1)), "{options}");
    }
}

#[test]
fn share_and_streams_groups_are_enabled_from_the_same_releases_as_in_kafka() {
    for (options, expected) in [
        ("", [1, 1]),
        ("-r 4.2", [1, 1]),
        ("-r 4.2-IV0", [1, 0]),
        ("-r 4.1", [0, 0]),
        ("-r 4.1 -f streams.version=1", [0, 1]),
        ("-f share.version=0", [0, 1]),
    ] {
        let node = Node::new(STATIC);
        node.format(options).unwrap();
        let features = &node.info()["features"];
        let levels = ["share.version", "streams.version"].map(|name| features[name].as_i64().unwrap_or(0));
        assert_eq!(levels, expected, "{options}");
    }
}

#[test]
fn the_cluster_id_is_stored_as_typed() {
    for (id, stored) in [
        ("ShopClusterNumberOne0k", "ShopClusterNumberOne0k"),
        ("MkU3OEVBNTcwNTJENDM2Qg==", r"MkU3OEVBNTcwNTJENDM2Qg\=\="),
        ("-550e8400-e29b", "-550e8400-e29b"),
        ("a b:c=ü€ ", r"a b\:c\=ü€ "),
    ] {
        let node = Node::new("");
        for _ in 0..2 {
            node.format_with(["-sg", &format!("--cluster-id={id}")]).unwrap();
        }
        let text = fs::read_to_string(node.0.path().join("data/meta.properties")).unwrap();
        assert!(text.contains(&format!("\ncluster.id={stored}\n")), "{text}");
        assert_eq!(node.info()["clusterId"], id);
    }
}

/// Kafka has no such case: earlier releases of Ottla stored the first of these IDs when the second was typed.
#[test]
fn a_directory_with_the_canonical_spelling_of_the_id_is_accepted() {
    let node = Node::new("");
    node.format("-s -t ShopClusterNumberOne0g").unwrap();
    node.format("-sg -t ShopClusterNumberOne0k").unwrap();
    assert_eq!(node.info()["clusterId"], "ShopClusterNumberOne0g");
    assert!(node.format("-sg -t ShopClusterNumberTwo0k").unwrap_err().contains("belongs to cluster"));
}

#[test]
fn the_voter_has_the_advertised_controller_listener() {
    for (lines, expected) in [
        ("listeners=PLAINTEXT://:9092,CONTROLLER://0.0.0.0:7", ["CONTROLLER", "localhost", "7"]),
        (
            "listeners=A://h:1,b://h:2\ncontroller.listener.names=b,A\nadvertised.listeners=b://[::1]:3",
            ["B", "::1", "3"],
        ),
    ] {
        let node = Node::new(lines);
        node.format("-s").unwrap();
        let dump = node.ottla(["dump-log", SNAPSHOT, "--records", "-o", "jsonl"]).unwrap();
        let [name, host, port] = expected;
        for field in
            [format!("\"name\":\"{name}\""), format!("\"host\":\"{host}\""), format!("\"port\":{port}")]
        {
            assert!(dump.contains(&field), "{field} is not in {dump}");
        }
    }
}

/// Kafka reads only the last two correctly.
#[test]
fn the_file_may_be_in_any_encoding_and_have_keys_of_other_vendors() {
    let text = "broker.id : 7 \nconfluent.balancer.enable=false\nlog.dirs=a,\\\n  zürich \nmetadata.log.dir=zürich\n";
    let latin1 = |text: &str| text.chars().map(|character| character as u8).collect::<Vec<u8>>();
    for bytes in [
        format!("\u{feff}{text}").into_bytes(),
        format!("\u{feff}{}", text.replace('\n', "\r\n")).encode_utf16().flat_map(u16::to_le_bytes).collect(),
        latin1(text),
        latin1(&text.replace('\n', "\r")),
    ] {
        let node = Node::with_file(&bytes);
        node.format("-s").unwrap();
        assert_eq!(node.info()["nodeId"], 7);
        assert!(node.has("zürich/__cluster_metadata-0") && node.has("a/meta.properties"));
    }
}
