//! Runs the user's Kustomize and Helm on copies of files, with a minimal environment and within limits.

use std::collections::{BTreeMap, HashMap};
use std::io::{self, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use crate::file::{BYTES_MAX, File};
use crate::paths;

const RENDER_TIME_MAX: Duration = Duration::from_secs(60);
const TOTAL_TIME_MAX: Duration = Duration::from_secs(15 * 60);
const TOTAL_OUTPUT_BYTES_MAX: usize = 512 << 20;
const MESSAGE_LENGTH_MAX: usize = 500;

/// What Git and Kustomize need to reach a remote base.
const NETWORK_VARIABLES: [&str; 8] = [
    "HTTP_PROXY",
    "HTTPS_PROXY",
    "NO_PROXY",
    "http_proxy",
    "https_proxy",
    "no_proxy",
    "SSL_CERT_DIR",
    "SSL_CERT_FILE",
];

/// One run of a renderer. Equal jobs have equal output, so an environment that has not changed is rendered once.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Job {
    pub(crate) program: Program,
    /// The arguments after the subcommand. No text of the repository starts one.
    pub(crate) arguments: Vec<String>,
    /// All that the program finds in and around its working directory.
    pub(crate) files: BTreeMap<String, Rc<File>>,
    /// The symlinks among them, each with the path that it leads to.
    pub(crate) links: BTreeMap<String, String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Program {
    Kustomize,
    Helm,
}

/// Turns a job into manifests, or says why it cannot.
pub(crate) trait Render {
    fn render(&mut self, job: &Job) -> Result<Rc<File>, String>;
}

/// Renders with the programs in `PATH`.
pub(crate) struct Renderer {
    allows_remote: bool,
    deadline: Instant,
    output_bytes: usize,
    results: HashMap<Job, Result<Rc<File>, String>>,
}

impl Renderer {
    pub(crate) fn new(allows_remote: bool) -> Self {
        Self {
            allows_remote,
            deadline: Instant::now() + TOTAL_TIME_MAX,
            output_bytes: 0,
            results: HashMap::new(),
        }
    }

    fn run(&mut self, job: &Job) -> Result<Rc<File>, String> {
        if Instant::now() > self.deadline || self.output_bytes > TOTAL_OUTPUT_BYTES_MAX {
            return Err(format!(
                "all renders together exceed {} minutes or {} MiB: plan a part with --directory",
                TOTAL_TIME_MAX.as_secs() / 60,
                TOTAL_OUTPUT_BYTES_MAX >> 20
            ));
        }

        let (name, mut command) = job.program.command()?;
        let not_copied = |error| format!("cannot copy the files for {name}: {error}: check TMPDIR");
        let scratch = tempfile::Builder::new().prefix("ottla-plan-").tempdir().map_err(not_copied)?;
        let home = fs::canonicalize(scratch.path()).map_err(not_copied)?;
        let top = export(job, &home).map_err(not_copied)?;

        command.args(&job.arguments).current_dir(&top).env_clear().env("HOME", &home).env("TMPDIR", &home);
        command
            .env("PATH", env::join_paths(search_path()).unwrap_or_default())
            .env("GIT_TERMINAL_PROMPT", "0");
        if self.allows_remote {
            command.env("GIT_ALLOW_PROTOCOL", "https:ssh");
            command.envs(NETWORK_VARIABLES.iter().filter_map(|name| Some((name, env::var_os(name)?))));
        } else {
            command.env("GIT_ALLOW_PROTOCOL", "none");
        }

        let output = run_limited(&mut command, RENDER_TIME_MAX, BYTES_MAX).map_err(|cause| {
            let cause = cause.replace(&format!("{}/", top.display()), "");
            format!("{name} failed: {}", without_contents(&cause))
        })?;
        self.output_bytes += output.len();
        Ok(File::new(output))
    }
}

impl Render for Renderer {
    fn render(&mut self, job: &Job) -> Result<Rc<File>, String> {
        if let Some(result) = self.results.get(job) {
            return result.clone();
        }
        let result = self.run(job);
        self.results.insert(job.clone(), result.clone());
        result
    }
}

impl Program {
    fn command(self) -> Result<(&'static str, Command), String> {
        let (candidates, advice): (&[(&str, &str)], _) = match self {
            Self::Kustomize => {
                (&[("kustomize", "build"), ("kubectl", "kustomize")], "install kustomize or kubectl")
            }
            Self::Helm => (&[("helm", "template")], "install helm"),
        };

        for (name, subcommand) in candidates {
            if let Some(program) = find_program(name) {
                let mut command = Command::new(program);
                command.arg(subcommand);
                return Ok((name, command));
            }
        }
        Err(format!("its renderer is not in PATH: {advice}"))
    }
}

/// The executable file with this name in `PATH`.
pub(crate) fn find_program(name: &str) -> Option<PathBuf> {
    let is_executable = |path: &PathBuf| {
        fs::metadata(path).is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
    };
    search_path().into_iter().map(|directory| directory.join(name)).find(is_executable)
}

/// `PATH` without its relative directories, in which a change could put a program.
fn search_path() -> Vec<PathBuf> {
    env::split_paths(&env::var_os("PATH").unwrap_or_default())
        .filter(|directory| directory.is_absolute())
        .collect()
}

/// Writes the files of a job below `scratch`, and returns the directory that stands for the top of the repository.
fn export(job: &Job, scratch: &Path) -> io::Result<PathBuf> {
    // The directories that --allow-path adds lie above the top, and must stay within the scratch directory.
    let all = || job.files.keys().chain(job.links.keys()).chain(job.links.values());
    let height = all().map(|path| paths::components(path).take_while(|part| *part == "..").count()).max();
    let top = scratch.join("copy/".repeat(height.unwrap_or(0) + 1)).join("repository");

    fs::create_dir_all(&top)?;
    for path in all() {
        fs::create_dir_all(top.join(paths::parent(path)))?;
    }
    for (path, file) in &job.files {
        fs::write(top.join(path), &file.bytes)?;
    }

    // The symlinks come last, so that nothing is written through one.
    for (path, target) in &job.links {
        std::os::unix::fs::symlink(top.join(target), top.join(path))?;
    }
    Ok(top)
}

/// The standard output of a command that succeeds within the limits.
fn run_limited(command: &mut Command, time_max: Duration, bytes_max: usize) -> Result<Vec<u8>, String> {
    let deadline = Instant::now() + time_max;
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(|error| error.to_string())?;
    limit_memory(&child);

    let output = read_in_background(child.stdout.take().expect("the output is a pipe"), bytes_max + 1);
    let errors = read_in_background(child.stderr.take().expect("the errors are a pipe"), bytes_max);
    let too_slow = || format!("it took more than {} s: split the environment", time_max.as_secs());

    let mut wait = || {
        let output =
            output.recv_timeout(time_max).map_err(|_| too_slow())?.map_err(|error| error.to_string())?;
        if output.len() > bytes_max {
            return Err(format!("it printed more than {} MiB: split the environment", bytes_max >> 20));
        }

        while Instant::now() < deadline {
            match child.try_wait().map_err(|error| error.to_string())? {
                Some(status) if status.success() => return Ok(output),
                Some(status) => {
                    let errors = errors.recv_timeout(Duration::from_secs(1)).ok().and_then(Result::ok);
                    return Err(
                        error_message(&errors.unwrap_or_default()).unwrap_or_else(|| status.to_string())
                    );
                }
                None => thread::sleep(Duration::from_millis(1)),
            }
        }
        Err(too_slow())
    };
    let result = wait();

    // Both fail only if the process has exited already.
    let _ = child.kill();
    let _ = child.wait();
    result
}

fn read_in_background(pipe: impl Read + Send + 'static, bytes_max: usize) -> Receiver<io::Result<Vec<u8>>> {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        let mut bytes = Vec::new();
        let result = pipe.take(bytes_max as u64).read_to_end(&mut bytes);
        sender.send(result.map(|_| bytes)).is_ok()
    });
    receiver
}

#[cfg(target_os = "linux")]
fn limit_memory(child: &Child) {
    use rustix::process::{Pid, Resource, Rlimit, prlimit};
    const MEMORY_BYTES_MAX: Option<u64> = Some(4 << 30);

    // This fails if the process has exited, or has a lower limit already.
    let limit = Rlimit { current: MEMORY_BYTES_MAX, maximum: MEMORY_BYTES_MAX };
    let _ = prlimit(Some(Pid::from_child(child)), Resource::Data, limit);
}

#[cfg(not(target_os = "linux"))]
fn limit_memory(_: &Child) {}

/// The line of a renderer's standard error that says why it failed. Warnings can precede it.
fn error_message(errors: &[u8]) -> Option<String> {
    let errors = String::from_utf8_lossy(errors);
    let error = errors.lines().find_map(|line| line.strip_prefix("Error: ").or(line.strip_prefix("error: ")));
    let error = error.or(errors.lines().next())?;

    // Kustomize puts a transformer's settings in backticks between the start of the message and its cause.
    let cause = errors.lines().find_map(|line| line.strip_prefix("`: ")).filter(|_| error.ends_with('`'));
    Some(format!("{}{}", error.trim_end_matches('`'), cause.unwrap_or_default()))
}

/// Shortens an error. Kustomize quotes whole objects and patches, which can be Secrets.
fn without_contents(message: &str) -> String {
    let quotation =
        ["{", "map[", "\\n", "literal source"].iter().filter_map(|start| message.find(start)).min();
    let short =
        String::from_iter(message[..quotation.unwrap_or(message.len())].chars().take(MESSAGE_LENGTH_MAX));
    if short.len() < message.len() { short + "..." } else { short }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: &str, time_max: Duration) -> Result<Vec<u8>, String> {
        run_limited(Command::new("sh").args(["-c", script]), time_max, 1 << 20)
    }

    #[test]
    fn a_renderer_is_stopped_at_its_limits() {
        let long = Duration::from_secs(120);
        assert_eq!(shell("echo a", long).unwrap(), b"a\n");
        assert!(shell("exec yes", long).unwrap_err().contains("more than 1 MiB"));
        assert!(shell("exec sleep 600", Duration::from_millis(50)).unwrap_err().contains("took more"));
        assert!(shell("exec sleep 600 >&-", Duration::from_millis(50)).unwrap_err().contains("took more"));
        assert_eq!(shell("echo partial; printf '# old\\nError: no\\n' >&2; exit 1", long).unwrap_err(), "no");
    }

    #[test]
    fn an_error_quotes_no_object() {
        assert_eq!(without_contents(r#"missing name in {"data": "secret"}"#), "missing name in ...");
    }
}
