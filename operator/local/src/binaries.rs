//! Finds the programs that run as child processes: in the directory of this program, on the `PATH`, or built into this
//! program, which acts as the one by whose name it is called.

use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::UpError;

/// The name of the broker's program.
pub const BROKER: &str = "ottla-broker";
/// The name of the mirror worker's program.
pub const MIRROR: &str = "ottla-mirror";
/// The name of the schema registry's program.
pub const REGISTRY: &str = "ottla-registry";

/// How long a program may take to print its version.
const VERSION_TIMEOUT: Duration = Duration::from_secs(5);

/// One of Ottla's long-running programs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Program {
    /// A file of its own.
    Separate(PathBuf),
    /// The running `ottla`, called by this name.
    BuiltIn(PathBuf, &'static str),
}

impl Program {
    /// Finds the program `name`. `built_in` lists those that the running program can act as.
    ///
    /// # Errors
    /// It is neither installed nor built in.
    pub fn find(name: &'static str, built_in: &[&str], note: &dyn Fn(String)) -> Result<Self, UpError> {
        let own = own_path()?;
        let path = std::env::var_os("PATH").unwrap_or_default();
        let dirs: Vec<PathBuf> =
            own.parent().map(Path::to_owned).into_iter().chain(std::env::split_paths(&path)).collect();
        find(name, &dirs, built_in.contains(&name).then_some(own), note)
    }

    /// The command that starts it.
    pub fn command(&self) -> Command {
        match self {
            Self::Separate(path) => Command::new(path),
            Self::BuiltIn(path, name) => {
                let mut command = Command::new(path);
                command.arg0(name);
                command
            }
        }
    }
}

/// The programs that a manifest needs.
#[derive(Clone, Debug)]
pub(crate) struct Binaries {
    /// The `ottla` CLI, which formats the log directories and serves the console.
    pub(crate) cli: PathBuf,
    pub(crate) broker: Program,
    /// Only if a link has workers.
    pub(crate) mirror: Option<Program>,
    /// Only if a cluster enables it.
    pub(crate) registry: Option<Program>,
}

/// The file of the running program.
pub(crate) fn own_path() -> Result<PathBuf, UpError> {
    // On macOS it can be the link by which the program was called, whose name would select another program.
    std::env::current_exe().and_then(std::fs::canonicalize).map_err(|error| {
        UpError::other(format!("cannot find the file of this program: {error}"), "command -v ottla")
    })
}

fn find(
    name: &'static str,
    dirs: &[PathBuf],
    own: Option<PathBuf>,
    note: &dyn Fn(String),
) -> Result<Program, UpError> {
    let is_program = |file: &PathBuf| file.metadata().is_ok_and(|it| it.is_file() && it.mode() & 0o111 != 0);
    let separate = dirs.iter().map(|dir| dir.join(name)).find(is_program);
    match (separate, own) {
        // Installing a newer `ottla` alone leaves the other programs of the old release in place.
        (Some(file), Some(own)) if is_from_older_release(&file) => {
            note(format!(
                "{} is of an older release and can be removed; using the one built into ottla",
                file.display()
            ));
            Ok(Program::BuiltIn(own, name))
        }
        (Some(file), _) => Ok(Program::Separate(file)),
        (None, Some(own)) => Ok(Program::BuiltIn(own, name)),
        (None, None) => {
            let beside = dirs.first().map(|dir| dir.display().to_string()).unwrap_or_default();
            Err(UpError::other(
                format!(
                    "the program '{name}' is not part of this build of ottla, and is neither in {beside} nor on the \
                     PATH: install it beside 'ottla', or install the whole 'ottla' as the README says"
                ),
                format!("command -v {name}"),
            ))
        }
    }
}

/// False for a program that prints no version, such as a wrapper script.
fn is_from_older_release(file: &Path) -> bool {
    let version = printed_version(file).and_then(|text| version_numbers(&text));
    version.is_some() && version < version_numbers(env!("CARGO_PKG_VERSION"))
}

fn printed_version(file: &Path) -> Option<String> {
    let mut command = Command::new(file);
    command.arg("--version").stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn().ok()?;
    let started = Instant::now();
    while child.try_wait().ok()?.is_none() {
        if started.elapsed() > VERSION_TIMEOUT {
            // This fails only if the process has just exited.
            let _ = child.kill().and_then(|()| child.wait());
            return None;
        }
        std::thread::sleep(Duration::from_millis(1));
    }

    String::from_utf8(child.wait_with_output().ok()?.stdout).ok()
}

/// The numbers of the last word, as in `ottla-server 0.2.0`.
fn version_numbers(text: &str) -> Option<Vec<u32>> {
    text.split_whitespace().last()?.split('.').map(|number| number.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    fn create(dir: &Path, mode: u32) {
        let file = std::fs::File::create(dir.join("a")).unwrap();
        file.set_permissions(std::fs::Permissions::from_mode(mode)).unwrap();
    }

    #[test]
    fn the_first_directory_wins_then_the_built_in_program_and_a_missing_one_is_named() {
        let near = tempfile::tempdir().unwrap();
        let far = tempfile::tempdir().unwrap();
        let dirs = [near.path().to_owned(), far.path().to_owned()];
        let find =
            |name, own: Option<&str>| find(name, &dirs, own.map(PathBuf::from), &|note| panic!("{note}"));
        assert_eq!(find("a", Some("/ottla")).unwrap(), Program::BuiltIn("/ottla".into(), "a"));

        create(far.path(), 0o755);
        create(near.path(), 0o644);
        assert_eq!(find("a", Some("/ottla")).unwrap(), Program::Separate(far.path().join("a")));

        create(near.path(), 0o755);
        assert_eq!(find("a", None).unwrap(), Program::Separate(near.path().join("a")));
        assert!(find("b", None).unwrap_err().to_string().contains("'b'"));
    }

    #[test]
    fn versions_are_compared_as_numbers() {
        assert!(version_numbers("ottla-server 0.10.0\n") > version_numbers("0.9.1"));
        assert_eq!(version_numbers("usage: wrapper FILE"), None);
    }
}
