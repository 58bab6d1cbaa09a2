//! The memory limit of this process's cgroup, with cgroup v1 or v2.

use std::path::Path;

/// cgroup v1 reports no limit as a number close to 2^63.
const UNLIMITED_BYTES_MIN: u64 = 1 << 62;

/// The lowest memory limit of the process's cgroup and its visible ancestors; `None` if there is none.
pub fn memory_limit_bytes() -> Option<u64> {
    limit(|path| std::fs::read(path).ok().map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
}

fn limit(read: impl Fn(&Path) -> Option<String>) -> Option<u64> {
    let cgroups = read("/proc/self/cgroup".as_ref())?;
    let mounts = read("/proc/self/mountinfo".as_ref())?;
    let mut limits: Vec<u64> = Vec::new();
    for mount in mounts.lines().filter_map(Mount::parse) {
        let Some(path) = cgroups.lines().find_map(|line| mount.path_of(line)) else { continue };
        // A container without a cgroup namespace sees its path on the host, and has only its own cgroup mounted.
        let Ok(below) = Path::new(path).strip_prefix(&mount.root) else { continue };
        for dir in below.ancestors().map(|part| Path::new(&mount.point).join(part)) {
            let file = if mount.is_v2 { "memory.max" } else { "memory.limit_in_bytes" };
            limits.extend(read(&dir.join(file)).and_then(|text| text.trim().parse::<u64>().ok()));
            if !mount.is_v2 {
                // This also covers the ancestors that are not mounted.
                let stat = read(&dir.join("memory.stat")).unwrap_or_default();
                let inherited = stat.lines().find_map(|line| line.strip_prefix("hierarchical_memory_limit "));
                limits.extend(inherited.and_then(|text| text.parse::<u64>().ok()));
            }
        }
    }

    limits.into_iter().min().filter(|bytes| (1..UNLIMITED_BYTES_MIN).contains(bytes))
}

/// A mounted hierarchy that may have the memory controller.
struct Mount {
    /// The cgroup that is mounted.
    root: String,
    point: String,
    is_v2: bool,
}

impl Mount {
    /// Parses a line of `/proc/self/mountinfo`.
    fn parse(line: &str) -> Option<Self> {
        let (mount, file_system) = line.split_once(" - ")?;
        let mut file_system = file_system.split(' ');
        let is_v2 = match file_system.next()? {
            "cgroup2" => true,
            "cgroup" if has_memory(file_system.nth(1)?) => false,
            _ => return None,
        };
        let mut paths =
            mount.split(' ').skip(3).map(|path| path.replace("\\040", " ").replace("\\134", "\\"));
        Some(Self { root: paths.next()?, point: paths.next()?, is_v2 })
    }

    /// The cgroup in a line of `/proc/self/cgroup`, if the line is about this hierarchy.
    fn path_of<'a>(&self, line: &'a str) -> Option<&'a str> {
        let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
        let is_same = if self.is_v2 { controllers.is_empty() } else { has_memory(controllers) };
        is_same.then_some(path)
    }
}

fn has_memory(list: &str) -> bool {
    list.split(',').any(|name| name == "memory")
}

#[cfg(test)]
mod tests {
    use super::*;

    const V2: &str =
        "22 1 8:1 / / rw - ext4 /dev/sda rw\n30 22 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw\n";
    const NONE_V1: &str = "9223372036854771712\n";

    fn limit_of(cgroups: &str, mounts: &str, files: &[(&str, &str)]) -> Option<u64> {
        let files = [files, &[("/proc/self/cgroup", cgroups), ("/proc/self/mountinfo", mounts)]].concat();
        limit(|path| {
            files.iter().find(|(name, _)| Path::new(name) == path).map(|(_, text)| (*text).to_owned())
        })
    }

    #[test]
    fn v2_takes_the_lowest_limit_of_all_ancestors() {
        assert_eq!(limit_of("0::/\n", V2, &[("/cg/memory.max", "4096\n")]), Some(4096));
        assert_eq!(limit_of("0::/\n", V2, &[("/cg/memory.max", "max\n")]), None);
        let nested = [
            ("/cg/a/b:c/d/memory.max", "max\n"),
            ("/cg/a/b:c/memory.max", "300\n"),
            ("/cg/a/memory.max", "200\n"),
            ("/cg/other/memory.max", "100\n"),
        ];
        assert_eq!(limit_of("0::/a/b:c/d\n", V2, &nested), Some(200));
    }

    #[test]
    fn v1_is_read_beside_an_empty_v2_hierarchy() {
        let cgroups = "5:cpu,cpuacct:/x\n4:memory:/pod/c\n0::/\n";
        let mounts = |root| {
            format!(
                "{V2}31 22 0:27 / /cpu rw - cgroup cgroup rw,cpu,cpuacct\n\
                 32 22 0:28 {root} /my\\040memory rw - cgroup cgroup rw,memory\n"
            )
        };

        let own = "/my memory/pod/c/memory.limit_in_bytes";
        assert_eq!(limit_of(cgroups, &mounts("/"), &[(own, "500\n")]), Some(500));
        assert_eq!(limit_of(cgroups, &mounts("/"), &[(own, NONE_V1)]), None);

        let container = [
            ("/my memory/memory.limit_in_bytes", NONE_V1),
            ("/my memory/memory.stat", "rss 1\nhierarchical_memory_limit 700\n"),
        ];
        assert_eq!(limit_of(cgroups, &mounts("/pod/c"), &container), Some(700));
        assert_eq!(limit_of(cgroups, &mounts("/another/pod"), &container), None);
    }

    #[test]
    fn a_system_without_cgroups_has_no_limit() {
        assert_eq!(limit(|_| None), None);
        assert_eq!(limit_of("garbage", "a - cgroup\n - \n", &[]), None);
    }
}
