//! `ottla up` and `ottla plan` read manifests in the same way, from a file or from standard input. `ottla import` also
//! reads directories, and runs its result through the checks of the operator and the broker.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;

const LIST: &str = "\
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
- apiVersion: ottla.dev/v1alpha1
  kind: KafkaCluster
  metadata: {name: shop, uid: '1'}
  spec:
    pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}]
    listeners: [{name: internal, port: 9092, type: internal}]
  status: {}
";

/// Runs `ottla COMMAND -f FILE` in `dir`, with `f.yaml` as standard input and only `dir` to find kubectl in.
fn ottla(dir: &Path, command: &str, file: &str) -> (Option<i32>, String, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_ottla"))
        .args([command, "-f", file])
        .current_dir(dir)
        .env("PATH", dir)
        .stdin(File::open(dir.join("f.yaml")).unwrap())
        .output()
        .unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code(), text(output.stdout), text(output.stderr))
}

/// As Windows PowerShell redirects output.
fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{}", text.replace('\n', "\r\n")).encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn both_commands_report_the_same_errors() {
    let dir = tempfile::tempdir().unwrap();
    let faulty = LIST.replace("replicas: 1", "replicas: 0").replace("9092", "0");
    fs::write(dir.path().join("f.yaml"), utf16(&faulty)).unwrap();

    for command in ["up", "plan"] {
        for (file, name) in [("f.yaml", "f.yaml"), ("-", "<stdin>")] {
            let expected = format!(
                "ottla: {name}:10: spec.listeners[0].port: must be 1 to 65535, but is 0\n\
                 ottla: {name}:9: spec.pools[0].replicas: must be 1 to 1000, but is 0\n"
            );
            assert_eq!(ottla(dir.path(), command, file), (Some(1), String::new(), expected));
        }
    }
}

#[test]
fn plan_passes_standard_input_on_to_kubectl() {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("f.yaml"), utf16(LIST)).unwrap();
    // A kubectl that keeps what it is asked to apply, and finds no cluster.
    let kubectl = dir.path().join("kubectl");
    fs::write(&kubectl, "#!/bin/sh\nif [ \"$1\" = apply ]; then /bin/cat > applied; fi\n").unwrap();
    fs::set_permissions(&kubectl, Permissions::from_mode(0o755)).unwrap();
    let (exit, stdout, stderr) = ottla(dir.path(), "plan", "-");
    assert_eq!(exit, Some(0), "{stderr}");
    assert!(stdout.starts_with("kafkacluster/shop\n  new "), "{stdout}");
    assert!(stderr.contains("<stdin>:4: skipped 1 Namespace object (v1)"), "{stderr}");
    assert_eq!(fs::read(dir.path().join("applied")).unwrap(), utf16(LIST));
}

#[test]
fn an_empty_file_of_a_failed_render_is_refused_also_in_a_directory() {
    let dir = tempfile::tempdir().unwrap();
    let write = |path: &str, text: &str| {
        let path = dir.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    };
    let plan = || {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ottla"));
        command.args(["plan", "--from", "old", "-f", "new", "-n", "shop"]).current_dir(&dir).output().unwrap()
    };
    write("old/dev.yaml", LIST);
    write("new/dev.yaml", LIST);

    write("old/prod.yaml", "");
    assert_eq!(plan().status.code(), Some(0), "an empty file that nothing replaces hides no change");

    write("new/prod.yaml", "{apiVersion: v1, kind: Namespace, metadata: {name: prod}}");
    let refused = plan();
    assert_eq!(refused.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("old/prod.yaml has no document"));
}

/// A resource of Strimzi that belongs to the cluster `shop`.
fn strimzi(kind: &str, name: &str, spec: &str) -> String {
    format!(
        "---\n{{apiVersion: kafka.strimzi.io/v1, kind: {kind}, metadata: {{name: {name}, labels: {{strimzi.io/cluster: \
         shop}}}}, spec: {{{spec}}}}}\n"
    )
}

/// The cluster `shop` with one node, and these fields in `spec.kafka`.
fn strimzi_cluster(fields: &str) -> String {
    let listener = "{name: a, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}";
    let pool = "replicas: 1, roles: [broker, controller], storage: {type: persistent-claim, size: 1Gi}";
    strimzi("Kafka", "shop", &format!("kafka: {{listeners: [{listener}], {fields}}}"))
        + &strimzi("KafkaNodePool", "nodes", pool)
}

fn import(dir: &Path, arguments: &[&str]) -> (Option<i32>, String, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_ottla"));
    let output = command.args(["import", "strimzi"]).args(arguments).current_dir(dir).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code(), text(output.stdout), text(output.stderr))
}

fn import_text(text: &str) -> (Option<i32>, String, String) {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("f.yaml"), text).unwrap();
    import(dir.path(), &["-f", "f.yaml"])
}

#[test]
fn an_import_that_ottla_would_refuse_exits_with_3() {
    let config = |config: &str| strimzi_cluster(&format!("config: {{{config}}}"));
    let beside = |kind, spec| strimzi_cluster("") + &strimzi(kind, "x", spec);
    let link = |source: &str, mirror: &str, spec: &str| {
        let source = format!("source: {{alias: a, bootstrapServers: 'a:1', {source}}}");
        let target = "target: {alias: b, bootstrapServers: 'b:1'}";
        strimzi("KafkaMirrorMaker2", "m", &format!("{target}, mirrors: [{{{source}, {mirror}}}], {spec}"))
    };

    let acls = "authentication: {type: scram-sha-512}, authorization: {type: simple, acls: [{resource: {type: cluster}, \
                operations: [All]}]}";
    let cluster_ca = "tls: {trustedCertificates: [{secretName: shop-cluster-ca-cert, certificate: ca.crt}]}";
    for (input, expected) in [
        (config("log.segment.bytes: 1000"), "config.log.segment.bytes: needs an edit"),
        (
            config("create.topic.policy.class.name: a.B"),
            "config.create.topic.policy.class.name: needs an edit",
        ),
        (config("replica.selector.class: a.B"), "config.replica.selector.class: needs an edit"),
        (config("ssl.enabled.protocols: TLSv1.1"), "config.ssl.enabled.protocols: needs an edit"),
        (config("queued.max.request.bytes: 1000"), "at least socket.request.max.bytes"),
        (strimzi_cluster("template: {pod: {volumes: [{name: certificates, emptyDir: {}}]}}"), "volumes[0]"),
        (beside("KafkaTopic", "replicas: 3"), "3 replicas need as many brokers"),
        (beside("KafkaTopic", "config: {retention.ms: soon}"), "config.retention.ms: needs an edit"),
        (
            beside("KafkaTopic", "config: {min.compaction.lag.ms: 9, max.compaction.lag.ms: 5}"),
            "is larger than",
        ),
        (beside("KafkaTopic", "topicName: a_b") + &strimzi("KafkaTopic", "a.b", ""), "the same topic name"),
        (
            beside("KafkaTopic", "config: {remote.storage.enable: true}"),
            "config.remote.storage.enable: needs an edit",
        ),
        (beside("KafkaUser", acls), "ACLs are not stored"),
        (beside("KafkaUser", "authentication: {type: tls}"), "accepts no client certificates"),
        (link("", "topicsPattern: '(?!a).*'", ""), "spec.topics.include[0]"),
        (link("", "", "template: {connectContainer: {env: [{name: PATH, value: a}]}}"), "env[0]"),
        (strimzi_cluster("") + &link(cluster_ca, "", ""), "so this resource may not read it"),
    ] {
        let (exit, _, stderr) = import_text(&input);
        assert!(exit == Some(3) && stderr.contains(expected), "{expected}: {stderr}");
        assert!(stderr.ends_with(", 1 to edit\n"), "{stderr}");
    }
}

#[test]
fn an_import_does_not_refuse_variables() {
    let cluster = strimzi_cluster("config: {log.retention.hours: '${HOURS}'}")
        .replace("replicas: 1", "replicas: '${NODES}'")
        .replace("1Gi", "'${DISK_SIZE}'");
    let topic =
        strimzi("KafkaTopic", "'${STAGE}-orders'", "replicas: 5, config: {retention.ms: '${RETENTION}'}");

    let (exit, stdout, stderr) = import_text(&(cluster + &topic));
    assert_eq!(exit, Some(0), "{stderr}");
    assert_eq!(stdout.matches("${").count(), 5, "{stdout}");
}

#[test]
fn a_check_skips_strimzis_resources_beside_ottlas_unless_asked() {
    let faulty = strimzi_cluster("") + &strimzi("KafkaTopic", "orders", "replicas: 3");
    let ottlas =
        "---\n{apiVersion: ottla.dev/v1alpha1, kind: KafkaTopic, metadata: {name: a}, spec: {cluster: c}}\n";
    let both = faulty.clone() + ottlas;

    let dir = tempfile::tempdir().unwrap();
    for (input, options, exit, summary) in [
        (&faulty, [].as_slice(), 3, "checked 3 resources: 1 error"),
        (&both, &[], 0, "3 resource(s) of Strimzi were skipped; --strimzi reviews them"),
        (&both, &["--strimzi"], 3, "checked 4 resources: 1 error"),
    ] {
        fs::write(dir.path().join("f.yaml"), input).unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_ottla"));
        let output =
            command.args(["check", "-f", "f.yaml"]).args(options).current_dir(&dir).output().unwrap();

        let stderr = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.code() == Some(exit) && stderr.contains(summary), "{stderr}");
    }
}

#[test]
fn an_import_keeps_only_the_configs_that_a_broker_reads() {
    let fields = "authorization: {type: simple, superUsers: [boss]}, config: {num.partitions: 4, num.io.threads: 16, \
                  num.network.threads: 3, no.such.key: 1}";
    let user = strimzi("KafkaUser", "boss", "authentication: {type: scram-sha-512}");
    let (exit, stdout, stderr) = import_text(&(strimzi_cluster(fields) + &user));
    assert_eq!(exit, Some(0), "{stderr}");
    assert!(stdout.contains(
        "  config:\n    default.replication.factor: 1\n    min.insync.replicas: 1\n    num.partitions: 4\n"
    ));
    assert!(stderr.contains("num.io.threads: dropped: the key has no effect"), "{stderr}");
    assert!(stderr.contains("no.such.key: dropped: Ottla has no such key"), "{stderr}");
    assert!(!stderr.contains("num.network.threads"), "it has Kafka's default: {stderr}");
}

#[test]
fn an_import_reads_the_manifests_of_a_directory() {
    let dir = tempfile::tempdir().unwrap();
    let topic = |name| strimzi("KafkaTopic", name, "").into_bytes();
    for (path, bytes) in [
        ("in/b.yaml", topic("b")),
        ("in/a.YML", utf16(&strimzi("KafkaTopic", "a", ""))),
        ("in/sub/c.yaml", topic("c")),
        ("in/d.yaml.bak", topic("d")),
        ("in/.git/e.yaml", topic("e")),
        ("in/.f.yaml", topic("f")),
        ("in/values.yaml", b"replicas: 3".into()),
        ("in/kustomization.yaml", b"patches: [{target: {group: kafka.strimzi.io}}]".into()),
        ("broken/a.yaml", b"apiVersion: kafka.strimzi.io/v1\nkind: [".into()),
        ("empty/README.md", Vec::new()),
    ] {
        let path = dir.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }

    symlink("..", dir.path().join("in/sub/loop")).unwrap();
    symlink("b.yaml", dir.path().join("in/same.yaml")).unwrap();
    for (arguments, names, note) in [
        (["-f", "in"].as_slice(), "a b", "in/sub: not read: it is a subdirectory; add --recursive"),
        (&["-f", "in/b.yaml", "-f", "in"], "b a", "in/kustomization.yaml: not applied"),
        (&["-R", "-f", "in"], "a b c", "in/sub/loop: not read: it is a symbolic link"),
    ] {
        let (exit, stdout, stderr) = import(dir.path(), arguments);
        let found: Vec<&str> = stdout.lines().filter_map(|line| line.strip_prefix("  name: ")).collect();
        assert_eq!((exit, found.join(" ").as_str()), (Some(0), names), "{stderr}");
        assert!(stderr.contains(note), "{stderr}");
    }

    for (directory, error) in
        [("broken", "broken/a.yaml:"), ("empty", "empty has no .yaml, .yml or .json file")]
    {
        let (exit, stdout, stderr) = import(dir.path(), &["-f", directory]);
        assert!(exit == Some(1) && stdout.is_empty() && stderr.contains(error), "{stderr}");
    }
}
