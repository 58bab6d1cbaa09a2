//! A volume of the pod: whose it is, whether it may be used, and its one formatting.
//!
//! Only `ottla` knows what lies in a log directory; it is asked, and it formats. A volume that is refused is not
//! written to. An empty one is formatted beside its place and moved there as a whole, so that a pod that ends meanwhile
//! leaves an empty volume or a formatted one.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};

use serde::Deserialize;
use tokio::process::Command;

use crate::exit::{ExitCode, Failure};

/// What `ottla storage info` exits with when a directory is not formatted.
const NOT_FORMATTED: i32 = 3;

/// Whom a volume belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owner {
    /// The cluster's id.
    pub cluster_id: String,
    /// The node's id.
    pub node_id: i32,
}

/// What lies in a log directory.
#[derive(Debug)]
pub enum Contents {
    /// Nothing, or there is no directory.
    Nothing,
    /// A node's logs.
    Logs(Owner),
    /// Something else; one of its files.
    Foreign(String),
}

/// What is to be done with a volume that is not refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// It is this node's.
    Use,
    /// It is empty, and so is the cluster.
    Format,
}

/// The pod that has the volume.
#[derive(Debug)]
pub struct Tenant<'a> {
    /// Its name.
    pub pod_name: &'a str,
    /// Whom the volume must belong to.
    pub owner: Owner,
    /// Whether the cluster has been in use: then an empty volume has lost its data.
    pub is_formed: bool,
}

impl Tenant<'_> {
    /// Decides what becomes of the volume of this number.
    ///
    /// # Errors
    /// When it is refused, with what a person can do.
    pub fn decide(&self, number: u8, contents: &Contents) -> Result<Decision, Failure> {
        let claim = format!("{}-{}", render::volume_name(number), self.pod_name);
        let Owner { cluster_id, node_id } = &self.owner;
        match contents {
            Contents::Logs(owner) if *owner == self.owner => Ok(Decision::Use),
            Contents::Nothing if !self.is_formed => Ok(Decision::Format),
            Contents::Nothing => Err(Failure::new(
                ExitCode::DataMissing,
                format_args!(
                    "the volume of claim {claim} is empty, but cluster {cluster_id} has been in use, so the data of \
                     node {node_id} is elsewhere or lost: give the claim the volume that has it. If it is lost, delete \
                     claim and pod: the node begins anew as soon as other nodes have all that it had. Without other \
                     nodes, and to begin anew without the data, delete the KafkaCluster and its claims, and apply it again"
                ),
            )),
            Contents::Logs(found) => {
                let or_begin = match self.is_formed {
                    true => "",
                    false => ", or delete claim and pod to begin with an empty one",
                };
                Err(Failure::new(
                    ExitCode::Identity,
                    format_args!(
                        "the volume of claim {claim} belongs to node {} of cluster {}, but this is node {node_id} of \
                         cluster {cluster_id}; nothing was written to it: give the claim the volume of this \
                         node{or_begin}",
                        found.node_id, found.cluster_id
                    ),
                ))
            }
            Contents::Foreign(file) => Err(Failure::new(
                ExitCode::ForeignFiles,
                format_args!(
                    "the volume of claim {claim} has files that are not of a broker, such as '{file}'; nothing was \
                     written to it: give the claim the volume of node {node_id} of cluster {cluster_id}, or an empty one"
                ),
            )),
        }
    }
}

/// A log directory on a volume.
#[derive(Clone, Debug)]
pub struct Volume {
    /// Which of the pod's, from 0 on.
    pub number: u8,
    dir: PathBuf,
    /// The program that knows log directories.
    ottla: PathBuf,
}

/// Bytes of a volume's file system.
#[derive(Clone, Copy, Debug)]
pub struct Space {
    /// All of them.
    pub size_bytes: u64,
    /// Those that can still be written.
    pub available_bytes: u64,
}

impl Volume {
    /// The log directory `dir`; `ottla` is taken from beside this program.
    pub fn new(number: u8, dir: &Path) -> Result<Self, Failure> {
        let here = std::env::current_exe()
            .map_err(|error| Failure::new(ExitCode::Other, format_args!("where this program is: {error}")))?;
        Ok(Self { number, dir: dir.to_owned(), ottla: here.with_file_name("ottla") })
    }

    /// Looks at what is there and changes nothing.
    pub async fn contents(&self) -> Result<Contents, Failure> {
        /// A line of `ottla storage info -o jsonl`.
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct LogDir {
            cluster_id: Option<String>,
            node_id: Option<i32>,
        }
        let mut info = Command::new(&self.ottla);
        info.args(["storage", "info", "-o", "jsonl", "--log-dir"]).arg(&self.dir);
        let output = self.run(info, &[0, NOT_FORMATTED]).await?;
        let found: LogDir = serde_json::from_slice(&output.stdout).map_err(|error| {
            self.failure(format_args!("'ottla storage info' was not understood: {error}"))
        })?;
        if let (Some(cluster_id), Some(node_id)) = (found.cluster_id, found.node_id) {
            return Ok(Contents::Logs(Owner { cluster_id, node_id }));
        }
        Ok(match self.foreign_file().map_err(|error| self.failure(error))? {
            Some(file) => Contents::Foreign(file),
            None => Contents::Nothing,
        })
    }

    /// A file that is not of a broker, in the log directory or, as other programs use volumes, beside it.
    fn foreign_file(&self) -> io::Result<Option<String>> {
        let own = [self.dir.clone(), self.unfinished(), self.rack()];
        for dir in [Some(&*self.dir), self.dir.parent()].into_iter().flatten() {
            let entries = match fs::read_dir(dir) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                entries => entries?,
            };
            for entry in entries {
                let entry = entry?;
                // What mkfs makes of every ext4.
                if entry.file_name() != "lost+found" && !own.contains(&entry.path()) {
                    return Ok(Some(entry.file_name().to_string_lossy().into_owned()));
                }
            }
        }
        Ok(None)
    }

    /// Where the broker's last rack is remembered.
    pub fn rack(&self) -> PathBuf {
        self.dir.with_file_name("rack")
    }

    /// Where the directory is formatted before it takes its place.
    fn unfinished(&self) -> PathBuf {
        let name = self.dir.file_name().unwrap_or_default();
        self.dir.with_file_name(format!("{}.formatting", name.display()))
    }

    /// Formats the empty directory for `owner`: one of these first voters of a new cluster, or, without any, a node that joins.
    pub async fn format(&self, owner: &Owner, initial_controllers: &[String]) -> Result<(), Failure> {
        let parent = self.dir.parent().filter(|parent| parent.is_dir());
        let Some(parent) = parent else { return Err(self.failure("no volume is mounted there")) };
        let unfinished = self.unfinished();
        let mut format = Command::new(&self.ottla);
        // One that was formatted, but not moved, is as good as new.
        format.args(["storage", "format", "--ignore-formatted", "--log-dir"]).arg(&unfinished);
        format.arg(format!("--cluster-id={}", owner.cluster_id));
        format.arg(format!("--node-id={}", owner.node_id));
        match initial_controllers {
            [] => format.arg("--no-initial-controllers"),
            _ => format.arg(format!("--initial-controllers={}", initial_controllers.join(","))),
        };
        self.run(format, &[0]).await?;
        // Takes the place of an empty directory, and of nothing else.
        fs::rename(&unfinished, &self.dir)
            .and_then(|()| File::open(parent)?.sync_all())
            .map_err(|error| self.failure(error))
    }

    /// How large the volume is, and how much of it is left.
    pub fn space(&self) -> io::Result<Space> {
        let found = rustix::fs::statvfs(&self.dir)?;
        Ok(Space {
            size_bytes: found.f_blocks * found.f_frsize,
            available_bytes: found.f_bavail * found.f_frsize,
        })
    }

    async fn run(&self, mut command: Command, good: &[i32]) -> Result<Output, Failure> {
        let output = command.stdin(Stdio::null()).kill_on_drop(true).output().await.map_err(|error| {
            let program = self.ottla.display();
            Failure::new(ExitCode::Other, format_args!("cannot run {program}: {error}"))
        })?;
        if output.status.code().is_some_and(|code| good.contains(&code)) {
            return Ok(output);
        }
        let said = String::from_utf8_lossy(&output.stderr);
        let line = said.lines().last().unwrap_or("it said nothing").trim_start_matches("ottla: ");
        Err(self.failure(line.split("; try: ").next().unwrap_or(line)))
    }

    fn failure(&self, reason: impl std::fmt::Display) -> Failure {
        Failure::new(ExitCode::Volume, format_args!("cannot use {}: {reason}", self.dir.display()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn owner(cluster_id: &str, node_id: i32) -> Owner {
        Owner { cluster_id: cluster_id.to_owned(), node_id }
    }

    /// What node 0 of cluster `ours` does with a volume; a refusal as its exit code and text.
    fn decide(contents: &Contents, is_formed: bool) -> Result<Decision, (ExitCode, String)> {
        let tenant = Tenant { pod_name: "demo-nodes-0", owner: owner("ours", 0), is_formed };
        tenant.decide(0, contents).map_err(|failure| (failure.code, failure.to_string()))
    }

    #[test]
    fn its_own_volume_is_used_and_an_empty_one_formatted_once() {
        for is_formed in [false, true] {
            assert_eq!(decide(&Contents::Logs(owner("ours", 0)), is_formed), Ok(Decision::Use));
        }
        assert_eq!(decide(&Contents::Nothing, false), Ok(Decision::Format));
    }

    #[test]
    fn others_are_refused_with_what_they_are_and_what_to_do() {
        let logs = |cluster_id, node_id| Contents::Logs(owner(cluster_id, node_id));
        let foreign = Contents::Foreign("PG_VERSION".to_owned());
        for (contents, is_formed, code, says) in [
            (
                Contents::Nothing,
                true,
                ExitCode::DataMissing,
                vec!["is empty", "cluster ours", "delete the KafkaCluster"],
            ),
            (
                logs("theirs", 0),
                true,
                ExitCode::Identity,
                vec!["cluster theirs", "cluster ours", "the volume of this node"],
            ),
            (logs("theirs", 0), false, ExitCode::Identity, vec!["or delete claim and pod"]),
            (logs("ours", 7), false, ExitCode::Identity, vec!["belongs to node 7", "this is node 0"]),
            (foreign, false, ExitCode::ForeignFiles, vec!["'PG_VERSION'", "an empty one"]),
        ] {
            let (found, text) = decide(&contents, is_formed).unwrap_err();
            assert_eq!(found, code, "{text}");
            for part in says {
                assert!(text.contains(part) && text.contains("claim data-demo-nodes-0"), "{text}");
            }
            assert!(!text.contains('\n') && !text.contains("  "), "{text}");
        }
    }
}
