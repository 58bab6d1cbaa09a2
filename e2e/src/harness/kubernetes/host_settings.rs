//! Keeps the nodes from changing the kernel settings of the host.
//!
//! Outside `/proc/sys/net`, the settings in `/proc/sys` and `/sys` belong to the whole machine. A kubelet overwrites
//! six of them, and one makes every kernel oops reboot the machine. So in a node both trees are read-only, and those six
//! are ordinary files. `/proc/sys/net` stays writable, because it belongs to the node's network namespace.
//!
//! The harness itself sets nothing either. Where a limit of the host is too low, it says how to raise it.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use rustix::fs::Access;

/// What the kubelet sets, below `/proc/sys`. It exits if it cannot, so read-only files would not do.
const KUBELET_SETTINGS: [&str; 6] = [
    "kernel/keys/root_maxbytes",
    "kernel/keys/root_maxkeys",
    "kernel/panic",
    "kernel/panic_on_oops",
    "vm/overcommit_memory",
    "vm/panic_on_oom",
];

/// The sysctls and the parameters of kernel modules, relative to a root directory.
const TREES: [&str; 2] = ["proc/sys", "sys/module"];
/// The settings that each network namespace has for itself.
const NETWORK_SETTINGS: &str = "proc/sys/net";

/// What a [`Snapshot`] leaves out.
const UNSTABLE: [&str; 6] = [
    // The kernel changes these by itself.
    "proc/sys/kernel/ns_last_pid",
    "proc/sys/kernel/perf_event_max_sample_rate",
    "proc/sys/kernel/tainted",
    "proc/sys/net/ipv4/tcp_fastopen_key",
    // This lists the loggers of the modules that the kernel has loaded on demand.
    "proc/sys/net/netfilter/nf_log",
    // Reading this is a command.
    "proc/sys/vm/stat_refresh",
];

/// The kernel counts inotify instances for each user of the machine, so a node cannot have a limit of its own.
const INOTIFY_INSTANCES: &str = "/proc/sys/fs/inotify/max_user_instances";
/// A node with few pods uses about 10, and a control plane about 8. Three nodes fit into the common limit of 128.
const INOTIFY_INSTANCES_PER_NODE: u64 = 40;
/// Enough for two stages at once, also with cgroup v2, where each container takes an instance.
const INOTIFY_INSTANCES_ADVISED: u64 = 1024;

/// Shell commands for a node's new mount namespace. `$0/settings` must be the directory of [`write_copies`].
///
/// `remount,bind` changes one mount. Without `bind`, the file system would become read-only for the host too. The
/// cgroups are mounts of their own, and stay writable.
pub const SHIELD: &str = r#"
mount --bind /proc/sys /proc/sys
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys
mount -o remount,bind,ro /sys
for setting in $(find "$0/settings" -type f -printf '%P\n'); do
    mount --bind "$0/settings/$setting" "/proc/sys/$setting"
done
"#;

/// The values of the host's settings at one time.
#[derive(Debug)]
pub struct Snapshot {
    root: PathBuf,
    values: BTreeMap<PathBuf, String>,
}

impl Snapshot {
    /// Reads the settings below `root`, which is `/` for the host.
    pub fn take(root: &Path) -> Result<Snapshot> {
        let mut values = BTreeMap::new();
        for setting in settings(root)? {
            let is_unstable = UNSTABLE.iter().any(|unstable| setting.starts_with(unstable));
            // Some files can only be written.
            if !is_unstable && let Ok(value) = fs::read_to_string(root.join(&setting)) {
                values.insert(setting, value.trim().to_owned());
            }
        }
        Ok(Snapshot { root: root.to_owned(), values })
    }

    /// Fails if a setting has another value now. Settings may come and go, with links and kernel modules.
    pub fn check_unchanged(&self) -> Result<()> {
        let mut changes = Vec::new();
        for (setting, now) in Snapshot::take(&self.root)?.values {
            if let Some(before) = self.values.get(&setting)
                && *before != now
            {
                changes.push(format!("/{} from '{before}' to '{now}'", setting.display()));
            }
        }

        ensure!(
            changes.is_empty(),
            "settings of the host have changed; restore them: {}",
            changes.join(", ")
        );
        Ok(())
    }
}

/// Copies the settings that the kubelet overwrites into `dir`.
pub fn write_copies(dir: &Path) -> Result<()> {
    for setting in KUBELET_SETTINGS {
        let original = Path::new("/proc/sys").join(setting);
        let value = fs::read(&original).with_context(|| format!("cannot read {}", original.display()))?;

        let copy = dir.join(setting);
        fs::create_dir_all(copy.parent().expect("a setting is in a directory"))?;
        fs::write(&copy, value).with_context(|| format!("cannot write {}", copy.display()))?;
    }
    Ok(())
}

/// Fails if a process with the root directory `root` could change a setting of the host.
///
/// This looks at no value, so it also fails on a host that already has the values which a kubelet would set.
pub fn check_shielded(root: &Path) -> Result<()> {
    let mut exposed = settings(root)?;
    exposed.retain(|setting| !setting.starts_with(NETWORK_SETTINGS));
    exposed.retain(|setting| rustix::fs::access(root.join(setting), Access::WRITE_OK).is_ok());

    if let Some(first) = exposed.first() {
        bail!("{} settings of the host are writable, such as /{}", exposed.len(), first.display());
    }
    Ok(())
}

/// Fails if the host's limits are too low for `node_count` nodes, and warns if many pods could exhaust them.
pub fn check_limits(node_count: u8) -> Result<()> {
    let text =
        fs::read_to_string(INOTIFY_INSTANCES).with_context(|| format!("cannot read {INOTIFY_INSTANCES}"))?;
    let limit = text.trim().parse()?;
    check_inotify_limit(limit, node_count)?;

    if node_count > 1 && limit < INOTIFY_INSTANCES_ADVISED {
        println!(
            "  warning: this machine allows only {limit} inotify instances; if a node fails with \"too many open \
             files\", run `sysctl fs.inotify.max_user_instances={INOTIFY_INSTANCES_ADVISED}`"
        );
    }
    Ok(())
}

fn check_inotify_limit(limit: u64, node_count: u8) -> Result<()> {
    let needed = INOTIFY_INSTANCES_PER_NODE * u64::from(node_count);
    let advised = needed.max(INOTIFY_INSTANCES_ADVISED);
    ensure!(
        limit >= needed,
        "{node_count} Kubernetes nodes need {needed} inotify instances, and this machine allows {limit}: \
         run `sysctl fs.inotify.max_user_instances={advised}`"
    );
    Ok(())
}

/// The files that the kernel lets root write, relative to `root`. What is mounted over them is not the kernel's.
fn settings(root: &Path) -> Result<Vec<PathBuf>> {
    const OWNER_MAY_WRITE: u32 = 0o200;

    let mut found = Vec::new();
    for tree in TREES {
        let top = root.join(tree);
        let device = fs::metadata(&top).with_context(|| format!("cannot read {}", top.display()))?.dev();

        let mut dirs = vec![PathBuf::from(tree)];
        while let Some(dir) = dirs.pop() {
            // An entry may vanish at any time, with its link or its module.
            for entry in fs::read_dir(root.join(&dir)).into_iter().flatten().flatten() {
                let Ok(metadata) = entry.metadata() else { continue };
                if metadata.dev() != device {
                    continue;
                }

                let path = dir.join(entry.file_name());
                if metadata.is_dir() {
                    dirs.push(path);
                } else if metadata.is_file() && metadata.mode() & OWNER_MAY_WRITE != 0 {
                    found.push(path);
                }
            }
        }
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A root directory without any setting.
    fn empty_root() -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        for tree in TREES {
            fs::create_dir_all(root.path().join(tree)).unwrap();
        }
        root
    }

    fn set(root: &Path, setting: &str, value: &str) {
        let path = root.join(setting);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, value).unwrap();
    }

    #[test]
    fn a_changed_setting_is_reported_with_both_values() {
        for setting in [
            "proc/sys/kernel/panic_on_oops",
            "proc/sys/net/ipv4/ip_forward",
            "sys/module/nf_conntrack/parameters/hashsize",
        ] {
            let root = empty_root();
            set(root.path(), setting, "0\n");
            set(root.path(), "proc/sys/kernel/ns_last_pid", "7\n");
            let before = Snapshot::take(root.path()).unwrap();

            set(root.path(), "proc/sys/kernel/ns_last_pid", "8\n");
            set(root.path(), "proc/sys/net/ipv4/conf/new-link/forwarding", "1\n");
            before.check_unchanged().unwrap();

            set(root.path(), setting, "1\n");
            let error = before.check_unchanged().unwrap_err().to_string();
            assert!(error.ends_with(&format!(": /{setting} from '0' to '1'")), "{error}");
        }
    }

    #[test]
    fn only_network_settings_may_be_writable() {
        for setting in ["proc/sys/kernel/panic_on_oops", "sys/module/nf_conntrack/parameters/hashsize"] {
            let root = empty_root();
            set(root.path(), "proc/sys/net/ipv4/ip_forward", "1\n");
            check_shielded(root.path()).unwrap();

            set(root.path(), setting, "1\n");
            let error = check_shielded(root.path()).unwrap_err().to_string();
            assert!(error.ends_with(setting), "{error}");
        }
    }

    #[test]
    fn three_nodes_fit_into_the_common_limit_and_more_nodes_get_the_command() {
        check_inotify_limit(128, 3).unwrap();

        let error = check_inotify_limit(128, 4).unwrap_err().to_string();
        assert!(error.contains("sysctl fs.inotify.max_user_instances=1024"), "{error}");
    }
}
