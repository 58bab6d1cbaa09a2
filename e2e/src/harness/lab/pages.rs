//! The shell blocks of the pages in `docs/operations` and `docs/runbooks`, and a shell that runs them against the lab.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use super::Lab;
use crate::harness::process::{self, Output};
use crate::harness::scenarios::replicated::ROLL_LIMIT;

/// A page that has shell blocks.
pub struct Page {
    /// Its file name.
    pub name: String,
    /// Its shell blocks, one after the other.
    pub script: String,
    /// The manifest that its commands assume.
    pub example: Example,
}

/// A file in `examples/`. A page that names none of the others assumes the first.
#[derive(Clone, Copy, PartialEq)]
pub enum Example {
    SeparateControllers,
    Secure,
    Standby,
    Debezium,
}

impl Example {
    fn from_page(page: &str) -> Self {
        let files = [("secure", Self::Secure), ("standby", Self::Standby), ("debezium", Self::Debezium)];
        let named = files.into_iter().find(|(file, _)| page.contains(&format!("examples/{file}.yaml")));
        named.map_or(Self::SeparateControllers, |(_, example)| example)
    }
}

/// The pages that have shell blocks, by name.
pub fn all(lab: &Lab) -> Result<Vec<Page>> {
    let mut pages = Vec::new();
    for entry in std::fs::read_dir(lab.context.root().join("docs/operations"))? {
        let entry = entry?;
        let text = std::fs::read_to_string(entry.path())?;
        let script = shell_blocks(&text);
        if !script.is_empty() {
            let name = entry.file_name().display().to_string();
            pages.push(Page { name, script, example: Example::from_page(&text) });
        }
    }

    pages.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(pages)
}

/// The shell blocks of one section of a runbook, one after the other.
pub fn runbook_section(lab: &Lab, page: &str, section: &str) -> Result<String> {
    let text = std::fs::read_to_string(lab.context.root().join("docs/runbooks").join(page))?;
    let body = text.split("\n## ").find_map(|body| body.strip_prefix(section));
    let script = shell_blocks(body.with_context(|| format!("{page} has no section '{section}'"))?);
    ensure!(!script.is_empty(), "the section '{section}' of {page} has no commands");
    Ok(script)
}

/// The shell blocks of a text, one after the other.
pub fn shell_blocks(text: &str) -> String {
    text.split("\n```sh\n").skip(1).filter_map(|rest| rest.split("```").next()).collect()
}

/// Bash with `kubectl` and `ottla`, in the lab's namespace.
pub struct Shell {
    dir: PathBuf,
    path: String,
    kubeconfig: PathBuf,
}

impl Shell {
    /// A shell whose working directory is `dir`.
    pub fn new(lab: &Lab, dir: &Path) -> Result<Self> {
        let kubeconfig = lab.context.scratch("operations")?.join("kubeconfig");
        std::fs::copy(lab.kubernetes.kubeconfig(), &kubeconfig)?;
        let programs = [lab.kubernetes.kubectl_path(), lab.context.cli()?];
        let programs: Vec<String> =
            programs.iter().filter_map(|path| Some(path.parent()?.display().to_string())).collect();
        let shell =
            Self { dir: dir.to_owned(), path: format!("{}:/usr/bin:/bin", programs.join(":")), kubeconfig };
        shell.run(&format!("kubectl config set-context --current --namespace={}", super::NAMESPACE))?;
        Ok(shell)
    }

    /// Fails at the first command that fails.
    pub fn run(&self, script: &str) -> Result<()> {
        self.output(&format!("set -x\n{script}"))?.success(script).map(drop)
    }

    /// Stops at the first command that fails, and returns its exit status.
    pub fn output(&self, script: &str) -> Result<Output> {
        let mut bash = Command::new("bash");
        bash.args(["-eu", "-o", "pipefail", "-c", script]).current_dir(&self.dir);
        bash.env("PATH", &self.path).env("KUBECONFIG", &self.kubeconfig);
        process::run("bash", &mut bash, ROLL_LIMIT * 2)
    }
}
