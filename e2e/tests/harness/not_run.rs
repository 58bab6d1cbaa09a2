//! A stage whose toolchain is missing is listed as not run, and fails with `CI=true`.

use std::process::Command;

/// Runs `verify` with only cargo and rustc on the PATH. Returns whether it passed, and its output.
fn verify_without_go(stages: &[&str], ci: &str) -> (bool, String) {
    let toolchain = std::path::Path::new(env!("CARGO")).parent().unwrap();
    let bin = tempfile::tempdir().unwrap();
    let target = tempfile::tempdir().unwrap();
    for program in ["cargo", "rustc"] {
        std::os::unix::fs::symlink(toolchain.join(program), bin.path().join(program)).unwrap();
    }

    let output = Command::new(env!("CARGO_BIN_EXE_ottla-e2e"))
        .arg("verify")
        .args(stages)
        .env("PATH", bin.path())
        .env("CI", ci)
        // The run that started this test holds the lock of the real one.
        .env("CARGO_TARGET_DIR", target.path())
        .output()
        .unwrap();
    (output.status.success(), String::from_utf8(output.stdout).unwrap())
}

#[test]
fn a_stage_that_cannot_run_is_listed_with_what_it_needs() {
    let (passed, output) = verify_without_go(&["layering", "compat-franz-go"], "");
    assert!(passed, "{output}");
    let listed = output.split_once("stages not run:\n  compat-franz-go: ").expect(&output).1;
    assert!(listed.contains("install Go 1.27"), "{output}");
    assert!(output.ends_with(" passed, 0 failed\n"), "{output}");
}

#[test]
fn a_stage_that_cannot_run_fails_in_ci() {
    let (passed, output) = verify_without_go(&["layering", "compat-franz-go"], "true");
    assert!(!passed && output.ends_with(" passed, 1 failed\n"), "{output}");
    assert!(output.contains("failed stages: compat-franz-go"), "{output}");
}

#[test]
fn a_run_without_any_check_fails() {
    let (passed, output) = verify_without_go(&["compat-franz-go"], "");
    assert!(!passed && output.ends_with("0 passed, 0 failed\n"), "{output}");
}
