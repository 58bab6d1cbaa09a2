//! `ottla up` and `ottla plan` read manifests in the same way, from a file or from standard input.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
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
                "ottla: {name}:10: spec.listeners[0].port: must be 1 to 65535, but is 0; try: ottla {command} --help\n\
                 ottla: {name}:9: spec.pools[0].replicas: must be 1 to 1000, but is 0; try: ottla {command} --help\n"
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
