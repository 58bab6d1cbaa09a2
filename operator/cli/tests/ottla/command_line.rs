//! What a user sees without a cluster: help, errors, and a node's files.
//!
//! Help and errors are compared with `tests/golden`; `UPDATE_GOLDEN=1` rewrites those files.

use std::fmt::Write as _;
use std::path::Path;
use std::process::{Command, Output};

const COMMANDS: [&str; 87] = [
    "",
    "topics",
    "topics create",
    "topics list",
    "topics describe",
    "topics alter",
    "topics delete",
    "topics offsets",
    "topics delete-records",
    "produce",
    "consume",
    "perf",
    "cost",
    "schemas",
    "schemas list",
    "schemas versions",
    "schemas get",
    "schemas register",
    "schemas check",
    "schemas compatibility",
    "schemas mode",
    "schemas delete",
    "groups",
    "groups list",
    "groups describe",
    "groups reset-offsets",
    "groups delete",
    "groups delete-offsets",
    "transactions",
    "transactions list",
    "transactions describe",
    "transactions producers",
    "transactions find-hanging",
    "transactions abort",
    "configs",
    "configs describe",
    "configs set",
    "configs delete",
    "nodes",
    "nodes list",
    "nodes describe",
    "nodes unregister",
    "elect",
    "reassign",
    "reassign plan",
    "reassign execute",
    "reassign status",
    "reassign verify",
    "reassign cancel",
    "quorum",
    "quorum describe",
    "quorum add-controller",
    "quorum remove-controller",
    "features",
    "features describe",
    "features upgrade",
    "features downgrade",
    "mirror",
    "mirror status",
    "mirror fail-over",
    "mirror release",
    "connectors",
    "connectors list",
    "connectors describe",
    "connectors restart",
    "connectors offsets",
    "connectors plugins",
    "storage",
    "storage format",
    "storage info",
    "storage random-uuid",
    "dump-log",
    "up",
    "down",
    "profiles",
    "profiles create",
    "profiles list",
    "profiles use",
    "profiles delete",
    "example",
    "status",
    "report",
    "clients",
    "whoami",
    "login",
    "logout",
    "completion",
];

const INVALID_COMMANDS: [&str; 64] = [
    "consume orders --partition -1",
    "topics create --topic orders",
    "topics create orders --nonsense",
    "topic consume orders --brokers localhost:9092",
    "topics delete-records orders",
    "topics delete-records orders --before-offset -1",
    "groups reset-offsets g --topic t --to-datetime 2026-02-31",
    "consume orders --from-time -1",
    "features upgrade group.version",
    "topics delet orders",
    "topics create",
    "topics create orders --partitions many",
    "topics create orders --config retention.ms",
    "topics alter orders",
    "consume",
    "consume orders --offset yesterday",
    "consume orders --group g --offset 3",
    "consume orders --timeout soon",
    "consume orders --from-time soon",
    "produce",
    "produce orders --acks 2",
    "produce orders --value-schema 7",
    "schemas get",
    "schemas register s /nonexistent/a.avsc",
    "schemas register s a.avsc --reference money",
    "schemas list --schema-registry ftp://user:secret@registry",
    "groups reset-offsets g --to-earliest",
    "groups reset-offsets g --topic t --to-earliest --to-latest",
    "configs describe planet earth",
    "configs describe broker mars",
    "storage format",
    "storage format --log-dir d --node-id 1",
    "storage format --log-dir d --node-id 1 --standalone --feature share.version=3",
    "groups list --state Nonsense",
    "groups reset-offsets g --topic t --to-offset -5",
    "dump-log /dev/null",
    "dump-log /nonexistent/file.log",
    "nodes describe",
    "nodes describe one",
    "elect",
    "elect orders --accept-data-loss",
    "reassign plan",
    "reassign plan --all-topics --onto 1 --without 2",
    "reassign plan --all-topics --replication-factor 0",
    "reassign execute plan.json --without 3",
    "reassign execute --all-topics --throttle fast",
    "reassign execute --all-topics --timeout 5m",
    "reassign verify /nonexistent/plan.json",
    "reassign execute /dev/zero",
    "reassign plan --topics-file /dev/null",
    "mirror fail-over --yes",
    "mirror release --yes",
    "topics list -b SSL://127.0.0.1:1",
    "topics list -b PLAINTEXT://:9092",
    "example quickstrat",
    "up -f /nonexistent/cluster.yaml",
    "up -d -f .",
    "down",
    "consume orders --format %z",
    "consume orders --format %v{json}",
    "consume orders --where amount>",
    "topics list --profile ../x",
    "topics list --sasl-username shop",
    "topics list --tls-ca /dev/zero",
];

fn ottla(dir: &Path, arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_ottla"))
        .args(arguments)
        .current_dir(dir)
        .env_remove("OTTLA_BOOTSTRAP")
        .env_remove("OTTLA_SCHEMA_REGISTRY")
        .output()
        .expect("the command runs")
}

fn text(bytes: &[u8]) -> &str {
    std::str::from_utf8(bytes).expect("output is text")
}

fn check_golden(name: &str, actual: &str) {
    let path = Path::new("tests/golden").join(name);
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, actual).expect("the golden file can be written");
    }
    let expected = std::fs::read_to_string(&path).expect("the golden file exists");
    assert_eq!(actual, expected, "{} differs; UPDATE_GOLDEN=1 rewrites it", path.display());
}

#[test]
fn every_command_has_help_with_examples() {
    let dir = tempfile::tempdir().unwrap();
    let mut all = String::new();
    for command in COMMANDS {
        let arguments: Vec<&str> = command.split_whitespace().chain(["--help"]).collect();
        let output = ottla(dir.path(), &arguments);
        assert_eq!(output.status.code(), Some(0), "{command}");
        let help = text(&output.stdout);
        assert!(help.contains("Examples:"), "{command} has no examples");
        let _ = write!(all, "$ ottla {}\n{help}\n", arguments.join(" "));
    }
    check_golden("help.txt", &all);
}

#[test]
fn errors_are_one_line() {
    let dir = tempfile::tempdir().unwrap();
    let mut all = String::new();
    for command in INVALID_COMMANDS {
        let arguments: Vec<&str> = command.split_whitespace().collect();
        // Nothing listens on this port, so an error that is not detected locally shows as a connection error.
        let output = Command::new(env!("CARGO_BIN_EXE_ottla"))
            .args(&arguments)
            .current_dir(dir.path())
            .env("OTTLA_BOOTSTRAP", "127.0.0.1:1")
            .output()
            .expect("the command runs");
        assert!(output.stdout.is_empty(), "{command}: {}", text(&output.stdout));

        let line = text(&output.stderr);
        assert_eq!(line.lines().count(), 1, "{command}: {line}");
        assert!(!line.contains("'-- ") && !line.trim_end().ends_with("try:"), "{command}: {line}");

        let _ = write!(all, "$ ottla {command}\nexit {}\n{line}\n", output.status.code().unwrap_or(-1));
    }
    check_golden("errors.txt", &all);
}

#[test]
fn every_example_file_is_listed_and_printed_without_a_checkout() {
    let dir = tempfile::tempdir().unwrap();
    let list = ottla(dir.path(), &["example"]).stdout;
    let listed: Vec<&str> = text(&list).lines().filter_map(|line| line.split(' ').next()).collect();
    let examples = Path::new("../../examples");
    let files = std::fs::read_dir(examples).unwrap().flatten().filter(|entry| entry.path().is_file());
    assert_eq!(listed.len(), files.count(), "{listed:?}");
    for name in listed {
        let file = std::fs::read_to_string(examples.join(format!("{name}.yaml"))).unwrap();
        assert_eq!(text(&ottla(dir.path(), &["example", name]).stdout), file);
    }
}

#[test]
fn a_manifest_of_strimzi_leads_to_the_import() {
    let dir = tempfile::tempdir().unwrap();
    let manifest = "apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata: {name: shop}\nspec: {}\n";
    std::fs::write(dir.path().join("my kafka.yaml"), manifest).unwrap();
    for command in ["up", "plan"] {
        let output = ottla(dir.path(), &[command, "-f", "my kafka.yaml"]);
        let line = text(&output.stderr);
        assert!(line.ends_with("; try: ottla import strimzi -f 'my kafka.yaml'\n"), "{command}: {line}");
    }
}

#[test]
fn an_unreachable_cluster_is_a_timeout() {
    let dir = tempfile::tempdir().unwrap();
    let output = ottla(dir.path(), &["topics", "list", "-b", "127.0.0.1:1", "--request-timeout", "2s"]);
    assert_eq!(output.status.code(), Some(124));
    let line = text(&output.stderr);
    assert!(
        line.contains("cannot connect to 127.0.0.1:1") && line.ends_with("; try: ottla up -d\n"),
        "{line}"
    );
    assert!(line.lines().next().unwrap().ends_with("to start a cluster: ottla up -d"), "{line}");
}

#[test]
fn directories_are_formatted_once_and_described() {
    let dir = tempfile::tempdir().unwrap();
    let config = "node.id=4\nlog.dirs=a,b\ncontroller.listener.names=C\nlisteners=C://127.0.0.1:19093\n";
    std::fs::write(dir.path().join("server.properties"), config).unwrap();
    let id = text(&ottla(dir.path(), &["storage", "random-uuid"]).stdout).trim().to_owned();
    assert_eq!(id.len(), 22);

    let info = ottla(dir.path(), &["storage", "info", "-c", "server.properties"]);
    assert_eq!(info.status.code(), Some(3), "an unformatted directory exits 3");

    let format = ["storage", "format", "-c", "server.properties", "-t", &id, "--standalone"];
    let first = ottla(dir.path(), &format);
    assert_eq!(first.status.code(), Some(0), "{}", text(&first.stderr));
    let again = ottla(dir.path(), &format);
    assert_eq!(again.status.code(), Some(1));
    assert!(text(&again.stderr).contains("already formatted"), "{}", text(&again.stderr));
    let without_id =
        ottla(dir.path(), &["storage", "format", "-c", "server.properties", "--standalone", "-g"]);
    assert_eq!(without_id.status.code(), Some(0), "{}", text(&without_id.stderr));

    let info = ottla(dir.path(), &["storage", "info", "-c", "server.properties", "-o", "jsonl"]);
    assert_eq!(info.status.code(), Some(0));
    assert_eq!(text(&info.stdout).matches(&format!("\"clusterId\":\"{id}\"")).count(), 2);
    assert_eq!(text(&info.stdout).matches("\"nodeId\":4").count(), 2);

    let metadata = dir.path().join("a/__cluster_metadata-0");
    let dump = ottla(&metadata, &["dump-log", ".", "--records", "-o", "jsonl"]);
    assert_eq!(dump.status.code(), Some(0), "{}", text(&dump.stderr));
    assert!(text(&dump.stdout).contains("\"type\":\"KRaftVoters\""), "{}", text(&dump.stdout));
    assert!(text(&dump.stdout).contains("\"port\":19093"), "{}", text(&dump.stdout));
}

#[test]
fn corruption_is_detected() {
    let dir = tempfile::tempdir().unwrap();
    let format = ["storage", "format", "--log-dir", "a", "--node-id", "1", "--standalone"];
    assert_eq!(ottla(dir.path(), &format).status.code(), Some(0));

    let file = dir.path().join("a/bootstrap.checkpoint");
    let mut bytes = std::fs::read(&file).unwrap();
    let intact = ottla(dir.path(), &["dump-log", "a/bootstrap.checkpoint", "--records"]);
    assert_eq!(intact.status.code(), Some(0));
    assert!(text(&intact.stdout).contains("metadata.version"));

    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&file, &bytes).unwrap();

    let corrupt = ottla(dir.path(), &["dump-log", "a/bootstrap.checkpoint"]);
    assert_eq!(corrupt.status.code(), Some(3));
    assert!(text(&corrupt.stdout).contains("PROBLEM"), "{}", text(&corrupt.stdout));

    std::fs::write(&file, &bytes[..bytes.len() - 1]).unwrap();
    let truncated = ottla(dir.path(), &["dump-log", "a/bootstrap.checkpoint", "-o", "jsonl"]);
    assert_eq!(truncated.status.code(), Some(3));
    assert!(text(&truncated.stdout).contains("\"kind\":\"problem\""));
}

/// Apache Kafka preallocates index files at their full size, and trims them when it stops.
#[test]
fn preallocated_indexes_are_not_corrupt() {
    let dir = tempfile::tempdir().unwrap();
    for (kind, bytes) in [("log", 0), ("index", 80), ("timeindex", 120)] {
        std::fs::write(dir.path().join(format!("00000000000000000000.{kind}")), vec![0; bytes]).unwrap();
    }
    let dump = ottla(dir.path(), &["dump-log", "."]);
    assert_eq!(dump.status.code(), Some(0), "{}", text(&dump.stdout));
}

#[test]
fn completion_is_generated_for_every_shell() {
    let dir = tempfile::tempdir().unwrap();
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let output = ottla(dir.path(), &["completion", shell]);
        assert_eq!(output.status.code(), Some(0), "{shell}");
        assert!(text(&output.stdout).contains("reset-offsets"), "{shell}");
    }
}

#[test]
fn singular_nouns_and_version_work() {
    let dir = tempfile::tempdir().unwrap();
    let printed = |line: &str| ottla(dir.path(), &Vec::from_iter(line.split(' ')));

    assert_eq!(printed("version"), printed("--version"));
    for noun in ["topic", "group", "schema", "user", "acl", "node", "connector", "profile", "backup"] {
        assert_eq!(printed(&format!("{noun} list --help")), printed(&format!("{noun}s list --help")));
    }
}
