//! The Kubernetes binaries. With `micromamba` they come from conda-forge. Without it they are built once from the Go
//! modules in `e2e/programs/kubernetes/<group>`, which pin the oldest Kubernetes. The newest Kubernetes and other projects'
//! controllers are always built from their modules. The container runtime comes from Debian.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde::{Deserialize, Serialize};

use super::Version;
use crate::harness::context::Context;
use crate::harness::toolchains::{conda, require};
use crate::harness::{cache, process};

const BUILD_LIMIT: Duration = Duration::from_secs(3600);
pub(super) const MODULES: &str = "e2e/programs/kubernetes";
/// Go's pattern for all programs that a module lists as tools.
const ALL_TOOLS: &str = "tool";
/// Without inlining and debug information, the compiler takes less time.
const COMPILER_FLAGS: &str = "-gcflags=all=-l -dwarf=false";

/// The packages of conda-forge, besides Kubernetes' own.
const ETCD: &str = "etcd=3.4.16";
const COREDNS: &str = "coredns=1.8.4";
const HELM: &str = "kubernetes-helm=4.2.0";

/// Where the programs are.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Tools {
    #[serde(default)]
    pub version: Version,
    kube: PathBuf,
    etcd: PathBuf,
    coredns: PathBuf,
}

impl Tools {
    /// `kube-apiserver`, `kube-controller-manager`, `kube-scheduler`, `kubelet`, `kube-proxy`.
    pub fn kube(&self, program: &str) -> PathBuf {
        self.kube.join(program)
    }

    pub fn kubectl_path(&self) -> PathBuf {
        self.kube("kubectl")
    }

    pub fn etcd(&self) -> PathBuf {
        let packaged = self.etcd.join("etcd");
        // Go names the program after its module.
        if packaged.exists() { packaged } else { self.etcd.join("server") }
    }

    pub fn coredns(&self) -> PathBuf {
        self.coredns.join("coredns")
    }
}

/// Prepares all binaries that a boot needs. Building all of them takes about 10 minutes on two cores.
pub fn prepare(context: &Context, version: Version) -> Result<Tools> {
    require::container_runtime()?;
    Ok(Tools {
        version,
        kube: kube(context, version)?,
        etcd: group(context, "etcd", &[ETCD])?,
        coredns: group(context, "coredns", &[COREDNS])?,
    })
}

/// The path of `kubectl`, without the other programs.
pub fn kubectl_program(context: &Context) -> Result<PathBuf> {
    Ok(kube(context, Version::selected()?)?.join("kubectl"))
}

/// `helm`; about 5 minutes when it has to be built.
pub fn helm(context: &Context) -> Result<PathBuf> {
    Ok(group(context, "helm", &[HELM])?.join("helm"))
}

/// The directory of Kubernetes' own programs.
fn kube(context: &Context, version: Version) -> Result<PathBuf> {
    if version == Version::NEWEST {
        return built(context, "kube-newest", ALL_TOOLS);
    }

    ensure!(
        version == Version::OLDEST || require::find("micromamba").is_some(),
        "install micromamba, which fetches Kubernetes {version} from conda-forge: only {} and {} are built from source",
        Version::OLDEST,
        Version::NEWEST
    );
    let [server, client] =
        ["server", "client"].map(|part| format!("kubernetes-{part}={}", version.release()));
    group(context, "kube", &[&server, &client])
}

/// The directory of a group's programs.
fn group(context: &Context, name: &str, packages: &[&str]) -> Result<PathBuf> {
    match require::find("micromamba") {
        Some(_) => conda::install(&format!("kubernetes-{name}"), packages),
        None => built(context, name, ALL_TOOLS),
    }
}

/// Builds `packages` of the module `name`, and returns the directory of their programs.
pub(super) fn built(context: &Context, name: &str, packages: &str) -> Result<PathBuf> {
    let files = files(&context.root().join(MODULES).join(name))?;
    let flags = linker_flags(files.get("go.mod").context("no go.mod")?);
    let mut inputs: Vec<&str> = files.iter().flat_map(|(file, text)| [file.as_str(), text]).collect();
    inputs.extend([&flags, COMPILER_FLAGS, packages]);

    let dir = cache::product(&format!("kubernetes-{name}"), &inputs, |dir| {
        require::go()?;
        for (file, text) in &files {
            let path = dir.join(file);
            std::fs::create_dir_all(path.parent().unwrap_or(dir))?;
            std::fs::write(path, text)?;
        }
        build(dir, &flags, packages)
    })?;
    Ok(dir.join("bin"))
}

/// The files below a directory, by their relative paths.
fn files(dir: &Path) -> Result<BTreeMap<String, String>> {
    let mut files = BTreeMap::new();
    for entry in std::fs::read_dir(dir).with_context(|| dir.display().to_string())? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.file_type()?.is_dir() {
            let inner = self::files(&entry.path())?;
            files.extend(inner.into_iter().map(|(file, text)| (format!("{name}/{file}"), text)));
        } else {
            files.insert(name, std::fs::read_to_string(entry.path())?);
        }
    }
    Ok(files)
}

/// Builds `packages` of the module in `dir` as static programs in `bin`.
fn build(dir: &Path, flags: &str, packages: &str) -> Result<()> {
    std::fs::create_dir(dir.join("bin"))?;
    let mut go = Command::new("go");
    go.current_dir(dir).args([
        "build",
        "-trimpath",
        COMPILER_FLAGS,
        "-o",
        "bin/",
        "-ldflags",
        flags,
        packages,
    ]);
    go.env("CGO_ENABLED", "0").env("GOWORK", "off");
    process::run("go build", &mut go, BUILD_LIMIT)?.success("go build").map(drop)
}

/// Strips symbols and sets the version, as Kubernetes' own build does, because clients query it.
fn linker_flags(module: &str) -> String {
    let mut flags = "-s -w".to_owned();
    let mut required = module.lines().map(|line| line.trim().trim_start_matches("require "));
    let version = required.find_map(|line| line.strip_prefix("k8s.io/kubernetes v")?.split(' ').next());
    if let Some(version) = version {
        let mut parts = version.split('.');
        let major = parts.next().unwrap_or_default();
        let minor = parts.next().unwrap_or_default();
        for package in ["k8s.io/component-base/version", "k8s.io/client-go/pkg/version"] {
            for (name, value) in [
                ("gitVersion", format!("v{version}").as_str()),
                ("gitMajor", major),
                ("gitMinor", minor),
                ("gitTreeState", "clean"),
            ] {
                flags += &format!(" -X {package}.{name}={value}");
            }
        }
    }
    flags
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_linker_flags_set_the_kubernetes_version() {
        let module =
            "module x\n\nrequire (\n\tk8s.io/kubelet v0.34.10\n\tk8s.io/kubernetes v1.34.10 // indirect\n)\n";
        let flags = linker_flags(module);
        assert!(flags.contains("-X k8s.io/component-base/version.gitVersion=v1.34.10 "), "{flags}");
        assert!(flags.contains("-X k8s.io/client-go/pkg/version.gitMinor=34 "), "{flags}");
        assert_eq!(linker_flags("module x\n\nrequire go.etcd.io/etcd/server/v3 v3.6.14\n"), "-s -w");
    }
}
