//! A killed run leaves nothing behind. The test sends the guard process a child and a directory as a run would, and then
//! closes its input.

use std::io::Write;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Child, Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};

#[test]
fn the_guard_cleans_up_after_a_killed_run() {
    let scratch = tempfile::tempdir().unwrap();
    let kept = scratch.path().join("kept");
    let dir = scratch.path().join("dir");
    std::fs::create_dir(&dir).unwrap();
    std::fs::create_dir(&kept).unwrap();
    let start = || Command::new("sleep").arg("1000").process_group(0).spawn().unwrap();
    let mut left = start();
    let mut ended = start();
    let mut stranger = start();

    let mut guard = Command::new(env!("CARGO_BIN_EXE_ottla-e2e"));
    let mut guard = guard.arg("guard").stdin(Stdio::piped()).spawn().unwrap();
    let mut to_guard = guard.stdin.take().unwrap();
    writeln!(to_guard, "started {}@{}", left.id(), start_time(&left)).unwrap();
    for event in ["started", "ended"] {
        writeln!(to_guard, "{event} {}@{}", ended.id(), start_time(&ended)).unwrap();
    }
    // A child of the run has exited, and its pid now belongs to a process that started later.
    writeln!(to_guard, "started {}@{}", stranger.id(), start_time(&stranger) - 1).unwrap();
    writeln!(to_guard, "scratch {}", dir.display()).unwrap();
    drop(to_guard);

    assert!(guard.wait().unwrap().success());
    assert_eq!(left.wait().unwrap().signal(), Some(9));
    let signals = [&mut ended, &mut stranger].map(terminate);
    assert_eq!(signals[0], Some(15), "the guard killed a process that was reported as exited");
    assert_eq!(signals[1], Some(15), "the guard killed the later owner of a pid");
    assert!(!dir.exists());
    assert!(kept.exists());
}

/// The start time in clock ticks since boot.
fn start_time(child: &Child) -> u64 {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", child.id())).unwrap();
    stat.split(' ').nth(21).unwrap().parse().unwrap()
}

/// Sends SIGTERM, and returns the signal that ended the child. That is SIGKILL if the guard sent one first.
fn terminate(child: &mut Child) -> Option<i32> {
    kill_process(Pid::from_child(child), Signal::TERM).unwrap();
    child.wait().unwrap().signal()
}
