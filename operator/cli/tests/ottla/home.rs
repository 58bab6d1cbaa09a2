//! A user's machine, on which `ottla` is installed alone.

use std::fs::{self, File};
use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Output, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

/// A directory with only `ottla`, which is also the working directory, the home directory and the whole `PATH`.
pub struct Home(pub tempfile::TempDir);

/// A running `ottla up`. Its children stop when it is killed.
pub struct Up {
    pub child: Child,
    pub ready: Value,
}

impl Home {
    pub fn new() -> Self {
        let home = Self(tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap());
        // A file that this process had open for writing could still be open in a child of another test, and not start.
        assert!(
            Command::new("cp")
                .arg(env!("CARGO_BIN_EXE_ottla"))
                .arg(home.path("ottla"))
                .status()
                .unwrap()
                .success()
        );
        home
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub fn command(&self, line: &str) -> Command {
        let mut words = line.split(' ');
        let mut command = Command::new(self.path(words.next().unwrap()));
        command.args(words).current_dir(&self.0).env_clear().env("PATH", self.0.path());
        command.env("HOME", self.0.path()).env("TMPDIR", self.0.path()).stdout(Stdio::piped());
        command
    }

    pub fn output(&self, line: &str, input: &str) -> Output {
        let mut child = self.command(line).stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
        child.wait_with_output().unwrap()
    }

    pub fn run(&self, line: &str, input: &str) -> String {
        let output = self.output(line, input);
        assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }

    pub fn up(&self, example: &str) -> Up {
        fs::write(self.path("cluster.yaml"), self.run(&format!("ottla example {example}"), "")).unwrap();
        self.start(self.command("ottla up -f cluster.yaml --free-ports"))
    }

    /// Runs an `ottla up` until it is ready.
    pub fn start(&self, mut command: Command) -> Up {
        command.arg("--ready-timeout=120s");
        self.serve(command)
    }

    /// Runs a command that keeps running, until it has printed its summary.
    pub fn serve(&self, mut command: Command) -> Up {
        command.arg("--output=json");
        let child = command.stderr(File::create(self.path("notes")).unwrap()).spawn().unwrap();
        let mut up = Up { child, ready: Value::Null };
        let mut line = String::new();
        BufReader::new(up.child.stdout.take().unwrap()).read_line(&mut line).unwrap();
        up.ready = serde_json::from_str(&line).unwrap_or_else(|_| panic!("{}", self.notes()));
        up
    }

    /// The standard error of a command that must exit with `code`.
    pub fn errors(&self, line: &str, code: i32) -> String {
        let output = self.output(line, "");
        assert_eq!(output.status.code(), Some(code), "{line}: {output:?}");
        String::from_utf8(output.stderr).unwrap()
    }

    /// Starts the quickstart, and makes it the default profile.
    pub fn quickstart(&self) -> Up {
        let up = self.up("quickstart");
        self.run(&format!("ottla profiles create local --use -b {}", up.text("/bootstrap")), "");
        up
    }

    pub fn notes(&self) -> String {
        fs::read_to_string(self.path("notes")).unwrap()
    }
}

impl Up {
    pub fn text(&self, pointer: &str) -> &str {
        self.ready.pointer(pointer).and_then(Value::as_str).unwrap()
    }

    pub fn stop(mut self) {
        kill_process(Pid::from_child(&self.child), Signal::TERM).unwrap();
        assert!(self.child.wait().unwrap().success());
    }
}

impl Drop for Up {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}
