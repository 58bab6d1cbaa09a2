//! The cluster's own images, built from one static program: the pause container, and the test workload for pods.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::harness::context::Context;
use crate::harness::packaging::oci::Image;
use crate::harness::{cache, process};

/// The image that holds a pod's namespaces.
pub const PAUSE: &str = "docker.io/ottla.local/pause:1";
const SOURCE: &str = "e2e/programs/kubernetes/pod.rs";
const COMPILE_LIMIT: Duration = Duration::from_secs(300);

/// The tar of [`PAUSE`].
pub fn pause(context: &Context) -> Result<PathBuf> {
    let dir = cache::product("kubernetes-pause", &[&source(context)?, PAUSE], |dir| {
        let image = Image {
            reference: PAUSE,
            entrypoint: &["pod", "pause"],
            command: &[],
            labels: &[],
            programs: &[pod_program(context)?],
            libraries: &[],
        };
        image.write(&dir.join("pause.tar")).map(drop)
    })?;
    Ok(dir.join("pause.tar"))
}

/// Builds the static program that test pods run, `e2e/programs/kubernetes/pod.rs`.
pub fn pod_program(context: &Context) -> Result<PathBuf> {
    let source = source(context)?;
    let dir = cache::product("kubernetes-pod", &[&source], |dir| {
        fs::write(dir.join("pod.rs"), &source)?;
        let mut rustc = Command::new(std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
        rustc.current_dir(dir).args(["--edition", "2024", "-D", "warnings", "-O"]);
        rustc.args([
            "-C",
            "target-feature=+crt-static",
            "-C",
            "panic=abort",
            "-C",
            "strip=symbols",
            "pod.rs",
        ]);
        process::run("rustc", &mut rustc, COMPILE_LIMIT)?.success("rustc").map(drop)
    })?;
    Ok(dir.join("pod"))
}

fn source(context: &Context) -> Result<String> {
    fs::read_to_string(context.root().join(SOURCE)).context(SOURCE)
}
