//! Checks the machine's prerequisites. As root, missing Debian packages are installed with apt. Anything else that is
//! missing is an error that says what to do.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};

use crate::harness::host::isolation;
use crate::harness::{cache, process};

/// A JDK 25 or later, including the compiler.
pub fn java() -> Result<()> {
    let hint = "a JDK 25 or later (adoptium.net; Debian 12's is too old)";
    at_least("java", "-version", &[25], hint)?;
    at_least("javac", "-version", &[25], hint)
}

/// Maven 3.10 or later.
pub fn maven() -> Result<()> {
    let hint = "Maven 3.10 or later (maven.apache.org; Debian 12's is too old)";
    at_least("mvn", "-version", &[3, 10], hint)
}

/// The Go version that the modules here require.
pub fn go() -> Result<()> {
    at_least("go", "version", &[1, 27], "Go 1.27 or later (go.dev/dl; Debian 12's is too old)")
}

/// Python 3.15 or later, with `venv`.
pub fn python() -> Result<()> {
    let hint = "Python 3.15 or later with venv (python.org; Debian 12's is too old)";
    at_least("python3", "--version", &[3, 15], hint)?;
    version("python3", &["-c", "import venv, ensurepip"], hint).map(drop)
}

/// Node.js 26 or later, with npm.
pub fn node() -> Result<()> {
    let hint = "Node.js 26 or later with npm (nodejs.org; Debian 12's is too old)";
    at_least("node", "--version", &[26], hint)?;
    version("npm", &["--version"], hint).map(drop)
}

/// Fails unless `program`, called with `argument`, prints the version `oldest` or a later one.
fn at_least(program: &str, argument: &str, oldest: &[u32], hint: &str) -> Result<()> {
    let output = version(program, &[argument], hint)?;
    if printed_version(&output).as_slice() < oldest {
        bail!("{program} is too old, install {hint}: {output}");
    }
    Ok(())
}

/// A JVM echoes variables such as `JAVA_TOOL_OPTIONS` before the version of the program that it runs.
fn printed_version(output: &str) -> Vec<u32> {
    let lines = output.lines().filter(|line| !line.contains("Picked up "));
    lines.map(numbers).find(|version| !version.is_empty()).unwrap_or_default()
}

/// cmake and C and C++ compilers.
pub fn cmake() -> Result<()> {
    for (package, program) in [("cmake", "cmake"), ("gcc", "cc"), ("g++", "c++")] {
        on_path(program, package)?;
        version(program, &["--version"], &format!("{program} (Debian: {package})"))?;
    }
    Ok(())
}

/// The libraries that librdkafka is built with.
pub fn librdkafka_headers() -> Result<()> {
    debian_packages(&[
        ("zlib1g-dev", "/usr/include/zlib.h"),
        ("libzstd-dev", "/usr/include/zstd.h"),
        ("libssl-dev", "/usr/include/openssl/ssl.h"),
    ])
}

/// Root with the capability to create namespaces, which root in an ordinary container lacks.
pub fn root() -> Result<()> {
    if !rustix::process::getuid().is_root() {
        bail!("run it as root");
    }
    let mut unshare = Command::new("unshare");
    unshare.args(["--net", "--mount", "true"]);
    process::run("unshare", &mut unshare, Duration::from_secs(60))
        .and_then(|output| output.success("unshare"))
        .context("run it where root can create namespaces, such as a VM or a privileged container")
        .map(drop)
}

/// The tools that connect network namespaces, filter their packets and create their disks.
pub fn namespace_tools() -> Result<()> {
    debian_packages(&[
        ("iproute2", "/usr/sbin/ip"),
        ("nftables", "/usr/sbin/nft"),
        ("xfsprogs", "/usr/sbin/mkfs.xfs"),
        ("e2fsprogs", "/usr/sbin/mkfs.ext4"),
        ("mount", "/usr/sbin/losetup"),
        ("util-linux", "/usr/bin/nsenter"),
    ])
}

/// The container runtime and network plugins for kubelet.
pub fn container_runtime() -> Result<()> {
    debian_packages(&[
        ("containerd", "/usr/bin/containerd"),
        ("runc", "/usr/sbin/runc"),
        ("containernetworking-plugins", "/usr/lib/cni/ptp"),
    ])?;
    namespace_tools()
}

/// Podman with bridge networks and their DNS, and the tool that makes a base image from Debian's packages.
pub fn podman() -> Result<()> {
    debian_packages(&[
        ("podman", "/usr/bin/podman"),
        ("runc", "/usr/sbin/runc"),
        ("netavark", "/usr/lib/podman/netavark"),
        ("aardvark-dns", "/usr/lib/podman/aardvark-dns"),
        ("iptables", "/usr/sbin/iptables"),
        ("iproute2", "/usr/sbin/ip"),
        ("mmdebstrap", "/usr/bin/mmdebstrap"),
    ])
}

/// Prometheus and promtool. If they are installed here, the package's service is disabled.
pub fn prometheus() -> Result<()> {
    if find("prometheus").is_some() && find("promtool").is_some() {
        return Ok(());
    }
    debian_packages(&[("prometheus", "/usr/bin/promtool")])?;
    version("update-rc.d", &["prometheus", "disable"], "init-system-helpers").map(drop)
}

/// The static C library, which some distributions package separately.
pub fn static_libc() -> Result<()> {
    // The compiler prints the bare name when it does not find the file.
    let found = version("cc", &["-print-file-name=libc.a"], "a C compiler")?;
    if !found.starts_with('/') {
        bail!("install the static C library (Debian: libc6-dev, Fedora: glibc-static)");
    }
    Ok(())
}

/// A component of the Rust toolchain, installed by rustup when it is missing.
pub fn rust_component(component: &str, subcommand: &str) -> Result<()> {
    let mut probe = Command::new("cargo");
    probe.args([subcommand, "--version"]);
    if process::run(subcommand, &mut probe, Duration::from_secs(60))
        .is_ok_and(|output| output.status.success())
    {
        return Ok(());
    }

    let mut rustup = Command::new("rustup");
    rustup.args(["component", "add", component]);
    process::run("rustup", &mut rustup, Duration::from_secs(600))
        .and_then(|output| output.success("rustup"))
        .with_context(|| {
            format!("install the Rust component {component}: rustup component add {component}")
        })?;
    Ok(())
}

/// Debian packages, each with a file that it installs.
pub fn debian_packages(packages: &[(&str, &str)]) -> Result<()> {
    let missing: Vec<&str> = packages
        .iter()
        .filter(|(_, file)| !std::path::Path::new(file).exists())
        .map(|(package, _)| *package)
        .collect();
    if missing.is_empty() {
        return Ok(());
    }
    install(&missing)
}

/// The path of a program on `PATH`.
pub fn find(program: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).map(|dir| dir.join(program)).find(|program| program.exists())
}

/// A program, from its Debian package when it is missing.
pub fn on_path(program: &str, package: &str) -> Result<()> {
    match find(program) {
        Some(_) => Ok(()),
        None => install(&[package]),
    }
}

fn install(missing: &[&str]) -> Result<()> {
    let hint = format!("install {} (apt-get install {})", missing.join(", "), missing.join(" "));
    if !rustix::process::getuid().is_root() {
        bail!("{hint}");
    }

    // `apt-get update` fails instead of waiting while another stage runs it.
    let _lock = cache::lock("apt")?;
    println!("  installing {}", missing.join(", "));
    apt(&["update"]).with_context(|| hint.clone())?;
    let mut arguments = vec!["install", "-y", "--no-install-recommends"];
    arguments.extend(missing);
    apt(&arguments).with_context(|| hint)
}

fn apt(arguments: &[&str]) -> Result<()> {
    let mut command = Command::new("apt-get");
    // Neither systemd nor SysV init starts the service of a package with these.
    command.env("SYSTEMD_OFFLINE", "1").env("RUNLEVEL", "1");
    // Another run may be installing: wait for its lock.
    command
        .env("DEBIAN_FRONTEND", "noninteractive")
        .args(["-q", "-o", "DPkg::Lock::Timeout=300"])
        .args(arguments);
    let output =
        isolation::with_downloads(|| process::run("apt-get", &mut command, Duration::from_secs(600)))?;
    output.success("apt-get").map(drop)
}

fn version(program: &str, arguments: &[&str], hint: &str) -> Result<String> {
    let mut command = Command::new(program);
    command.args(arguments);
    let output = process::run(program, &mut command, Duration::from_secs(60))
        .and_then(|output| output.success(program))
        .with_context(|| format!("{program} is missing or does not work: install {hint}"))?;
    Ok(output.text())
}

/// The first version number in a text, by its parts.
fn numbers(text: &str) -> Vec<u32> {
    let start = text.find(|c: char| c.is_ascii_digit()).unwrap_or(text.len());
    let number = text[start..].split(|c: char| !c.is_ascii_digit() && c != '.').next().unwrap_or_default();
    number.split('.').map_while(|part| part.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn echoed_options_are_not_the_java_version() {
        let java = "Picked up JAVA_TOOL_OPTIONS: -Xmx2g\nopenjdk version \"17.0.15\"";
        assert_eq!(printed_version(java), [17, 0, 15]);
        assert_eq!(printed_version("NOTE: Picked up JDK_JAVA_OPTIONS: -Xmx512m\njavac 11.0.2"), [11, 0, 2]);
    }

    #[test]
    fn versions_are_compared_by_their_numbers() {
        assert_eq!(numbers("openjdk version \"17.0.15\" 2025-04-15"), [17, 0, 15]);
        assert_eq!(numbers("javac 21"), [21]);
        assert_eq!(numbers("no version"), [0u32; 0]);
        assert!(numbers("go version go1.19.8 linux/amd64") < vec![1, 25], "Debian 12's");
        assert!(numbers("go version go1.25rc1 linux/amd64") >= vec![1, 25]);
        assert!(numbers("Python 3.9.2") < vec![3, 11]);
    }
}
