//! A cgroup with a memory limit, with cgroup v1 or v2. Creating one requires root.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

const ROOT: &str = "/sys/fs/cgroup";

/// A limited cgroup with one child for the processes, as a pod has one for a container. Both are removed when this is
/// dropped, if their processes have exited.
#[derive(Debug)]
pub struct MemoryCgroup {
    dir: PathBuf,
    is_v2: bool,
}

impl MemoryCgroup {
    /// Creates a cgroup that may use `limit_bytes`, and no swap.
    pub fn new(limit_bytes: u64) -> Result<Self> {
        let is_v2 = Path::new(ROOT).join("cgroup.controllers").exists();
        let root = Path::new(ROOT).join(if is_v2 { "" } else { "memory" });
        let cgroup =
            Self { dir: root.join(format!("ottla-memory-{}-{limit_bytes}", std::process::id())), is_v2 };
        fs::create_dir_all(cgroup.child()).with_context(|| cgroup.dir.display().to_string())?;

        let (limit, swap) = if is_v2 {
            ("memory.max", "memory.swap.max")
        } else {
            ("memory.limit_in_bytes", "memory.memsw.limit_in_bytes")
        };
        fs::write(cgroup.dir.join(limit), limit_bytes.to_string())
            .with_context(|| format!("set {limit} of {}", cgroup.dir.display()))?;
        if cgroup.dir.join(swap).exists() {
            fs::write(cgroup.dir.join(swap), if is_v2 { 0 } else { limit_bytes }.to_string())?;
        }
        Ok(cgroup)
    }

    fn child(&self) -> PathBuf {
        self.dir.join("process")
    }

    /// `command`, run inside the cgroup from its start.
    pub fn wrap(&self, command: &Command) -> Command {
        let mut wrapped = Command::new("sh");
        wrapped.arg("-c").arg(r#"echo 0 > "$0" && exec "$@""#).arg(self.child().join("cgroup.procs"));
        wrapped.arg(command.get_program()).args(command.get_args());
        wrapped
    }

    /// How many of its processes the kernel has killed for lack of memory.
    pub fn oom_kills(&self) -> Result<u64> {
        let file =
            if self.is_v2 { self.dir.join("memory.events") } else { self.child().join("memory.oom_control") };
        let text = fs::read_to_string(&file)?;
        let count = text.lines().find_map(|line| line.strip_prefix("oom_kill "));
        Ok(count.with_context(|| format!("{} has no oom_kill", file.display()))?.parse()?)
    }
}

impl Drop for MemoryCgroup {
    fn drop(&mut self) {
        let _ = fs::remove_dir(self.child());
        let _ = fs::remove_dir(&self.dir);
    }
}
