//! Every command gives up on a server that accepts connections and never responds, and says what it waited for.

use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::process::{Child, Command, Stdio};

const COMMANDS: [&str; 27] = [
    "topics create a b",
    "topics list",
    "topics describe a",
    "topics alter a --partitions 2 --config retention.ms=1",
    "topics delete a b",
    "topics export --cluster c",
    "export --cluster c",
    "produce a",
    "consume a",
    "consume a --group g",
    "groups list",
    "groups describe g",
    "groups reset-offsets g --all-topics --to-earliest",
    "groups delete g h",
    "configs describe topic a",
    "configs set broker 1 num.io.threads=2",
    "nodes list",
    "nodes describe 1",
    "nodes unregister 1",
    "elect --all-topics",
    "reassign plan --all-topics",
    "reassign execute --all-topics",
    "reassign status",
    "reassign cancel --topic a",
    "quorum describe",
    "quorum add-controller 1",
    "status",
];

fn ottla(arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_ottla"));
    command.args(arguments.split(' ')).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    command
}

/// The last line of a command that must time out.
fn timeout_message(child: Child) -> String {
    let output = child.wait_with_output().expect("the command ends");
    let errors = String::from_utf8(output.stderr).expect("errors are text");
    assert_eq!(output.status.code(), Some(124), "{errors}");
    errors.lines().last().unwrap_or_default().to_owned()
}

#[test]
fn every_command_gives_up_on_a_server_that_never_responds() {
    // The kernel completes the connections; nothing reads from them.
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = server.local_addr().unwrap();
    let spawn = |arguments: &str| {
        ottla(arguments).env("OTTLA_BOOTSTRAP", format!(" PLAINTEXT://{address}, ")).spawn().unwrap()
    };
    let idle = spawn("consume a --timeout 1ms --request-timeout 1h");
    let children = COMMANDS.map(|command| (command, spawn(&format!("{command} --request-timeout 300ms"))));

    for (command, child) in children {
        let message = timeout_message(child);
        // On a busy machine the deadline may pass before the connection's own timeout is seen.
        let names_it = message.contains(&address.to_string()) || message.contains("no response from");
        assert!(names_it && message.contains("within 300ms"), "{command}: {message}");
        assert!(!message.ends_with("--help"), "{command}: {message}");
    }

    let message = timeout_message(idle);
    assert!(message.contains("--timeout 1ms: still waiting for the metadata"), "{message}");
}

#[test]
fn a_hanging_kubectl_times_out() {
    let dir = tempfile::tempdir().unwrap();
    let kubectl = dir.path().join("kubectl");
    // Written by a child: a file that this process had open for writing while it forked cannot be executed.
    let script = "printf '#!/bin/sh\\nexec /bin/sleep 600\\n' > \"$0\"";
    assert!(Command::new("sh").args(["-c", script]).arg(&kubectl).status().unwrap().success());
    std::fs::set_permissions(&kubectl, std::fs::Permissions::from_mode(0o755)).unwrap();
    let child = ottla("restart orders --request-timeout 100ms").env("PATH", dir.path()).spawn().unwrap();
    let message = timeout_message(child);
    assert!(message.contains("kubectl annotate did not finish within --request-timeout 100ms"), "{message}");
}
