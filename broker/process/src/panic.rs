//! A panic stops the process in every build profile.

/// Aborts the process after a panic has been reported, as `panic = "abort"` does in the release profile.
///
/// In a profile that unwinds, a panic would end only its task and leave a process running with a broken invariant.
pub fn abort_on_panic() {
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        report(info);
        std::process::abort();
    }));
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;
    use std::process::Command;

    use super::*;

    const SIGABRT: i32 = 6;

    /// The test runs itself as a child process, in which a thread panics.
    #[test]
    fn a_panic_in_one_thread_aborts_the_process() {
        if std::env::var_os("OTTLA_PANIC_CHILD").is_some() {
            abort_on_panic();
            let _ = std::thread::spawn(|| panic!("broken invariant")).join();
            return;
        }

        let dir = tempfile::tempdir().unwrap();
        let child = Command::new(std::env::current_exe().unwrap())
            .args(["a_panic_in_one_thread_aborts_the_process", "--nocapture"])
            .env("OTTLA_PANIC_CHILD", "1")
            .current_dir(dir.path()) // in case the machine writes core files
            .output()
            .unwrap();
        assert_eq!(child.status.signal(), Some(SIGABRT));
        assert!(String::from_utf8_lossy(&child.stderr).contains("broken invariant"));
    }
}
