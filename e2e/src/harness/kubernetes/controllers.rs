//! Other projects' controllers, built from the Go module `e2e/programs/kubernetes/controllers`.
//!
//! They run on the host as the cluster's administrator, and get nothing of this process's environment but `PATH`, so
//! they know no other cluster, proxy or cloud.

use std::path::Path;
use std::process::Command;

use anyhow::Result;

use super::{Kubernetes, tools};
use crate::harness::context::Context;
use crate::harness::toolchains::go;

const MODULE: &str = "controllers";

/// The command that runs a program of the module, given by its Go package. The first call builds it.
pub fn command(context: &Context, kubernetes: &Kubernetes, package: &str) -> Result<Command> {
    let name = package.rsplit('/').next().unwrap_or(package);
    let mut command = Command::new(tools::built(context, MODULE, package)?.join(name));

    let home = context.scratch(name)?;
    command.env_clear().env("PATH", std::env::var_os("PATH").unwrap_or_default());
    command.env("HOME", &home).env("TMPDIR", &home).env("KUBECONFIG", kubernetes.kubeconfig());
    Ok(command)
}

/// Installs the CRDs in the `folder` of a Go module, in the version that is built.
pub fn install_crds(context: &Context, kubernetes: &Kubernetes, module: &str, folder: &str) -> Result<()> {
    let ours = context.root().join(tools::MODULES).join(MODULE);
    let version = required_version(&ours, module)?;
    let crds = go::module(&format!("{module}@{version}"))?.join(folder).display().to_string();

    kubernetes.kubectl(&["apply", "--server-side", "-f", &crds])?.success("kubectl apply")?;
    let established = ["wait", "--for=condition=Established", "-f", &crds, "--timeout=120s"];
    kubernetes.kubectl(&established)?.success("kubectl wait").map(drop)
}

fn required_version(ours: &Path, module: &str) -> Result<String> {
    let mut list = Command::new("go");
    list.current_dir(ours).args(["list", "-m", "-f", "{{.Version}}", module]);
    Ok(go::run("go list", &mut list)?.stdout.trim().to_owned())
}
