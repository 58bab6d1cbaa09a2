//! Tests that a [`Process`] keeps its pid from being reused for as long as it may still send a signal.

use std::os::unix::process::ExitStatusExt;

use super::*;

const LIMIT: Duration = Duration::from_secs(60);

fn shell(script: &str, dir: &tempfile::TempDir) -> Process {
    Process::spawn("sh", Command::new("sh").args(["-c", script]), &dir.path().join("log")).unwrap()
}

#[test]
fn the_pid_of_an_exited_process_is_not_free_until_it_is_dropped() {
    let dir = tempfile::tempdir().unwrap();
    let mut process = shell("exit 3", &dir);
    assert_eq!(process.wait(LIMIT).unwrap().code(), Some(3));

    let id = ProcessId::from_pid(process.id()).expect("the drop would signal a group id that is free");
    drop(process);
    assert!(!id.exists(), "a zombie is left");
}

#[test]
fn the_rest_of_the_group_outlives_its_leader_until_the_drop() {
    let dir = tempfile::tempdir().unwrap();
    let mut process = shell("sleep 1000 & echo $!; kill -TERM $$", &dir);
    assert_eq!(process.wait(LIMIT).unwrap().signal(), Some(Signal::TERM.as_raw()));

    let printed = std::fs::read_to_string(process.log()).unwrap();
    let member = ProcessId::from_pid(printed.trim().parse().unwrap()).unwrap();
    assert!(member.is_alive());

    drop(process);
    wait::until("the member to be killed", LIMIT, || Ok((!member.is_alive()).then_some(()))).unwrap();
}

#[test]
fn a_killed_process_is_not_signalled_again() {
    let dir = tempfile::tempdir().unwrap();
    let mut process = shell("exec sleep 1000", &dir);
    let status = process.kill().unwrap();
    assert_eq!(status.signal(), Some(Signal::KILL.as_raw()));

    // The kernel's "no such process" would mean that the signal was sent to a free pid.
    let error = process.signal(Signal::CONT).unwrap_err();
    assert!(error.downcast_ref::<rustix::io::Errno>().is_none(), "{error:#}");
    assert_eq!(process.kill().unwrap(), status);
}

#[test]
fn a_command_ends_although_its_child_holds_the_pipes() {
    let mut command = Command::new("sh");
    command.args(["-c", "sleep 1000 & echo done; exit 4"]);

    let output = run("sh", &mut command, LIMIT).unwrap();
    assert_eq!((output.status.code(), output.stdout.as_str()), (Some(4), "done\n"));
}
