//! The environments of a Git repository, rendered at a revision and in the working tree, for `ottla plan --from REVISION`.
//!
//! ```text
//! survey      both sides in, their environments in pairs out
//! uncovered   the changed files that no environment reads
//! discovery   one side in, its rendered environments out
//! roots       the directories that nothing else uses
//! flux, argo  the objects that deploy a directory, as recipes
//! kustomize   a kustomization as a recipe
//! helm        a chart as a recipe
//! recipe      what an environment reads, and how it is rendered
//! renderer    runs Kustomize and Helm on copies
//! git         reads a revision and the working tree
//! tree, file  the files of one side, in memory
//! variables, glob, paths
//! ```
//!
//! Each module uses only those below it.
//!
//! Invariants: a change is untrusted, so a renderer gets only copies of the files that its recipe lists. What is not
//! followed is reported, and is never taken for unchanged. This crate does not know what a change means for Kafka.

mod argo;
mod discovery;
mod file;
mod flux;
mod git;
mod glob;
mod helm;
mod kustomize;
mod paths;
mod recipe;
mod renderer;
mod roots;
mod survey;
mod tree;
mod uncovered;
pub mod variables;

use std::path::PathBuf;

pub use recipe::Tool;
pub use survey::{Environment, Gap, Side, Survey};

/// What to compare.
#[derive(Clone, Debug, Default)]
pub struct Request {
    /// The old side, as Git names it.
    pub revision: String,
    /// Leaves out the environments and files outside this directory.
    pub directory: Option<PathBuf>,
    /// Whether Kustomize may fetch remote bases and files.
    pub allows_remote: bool,
    /// Directories outside the repository that paths and symlinks may lead to.
    pub allowed_paths: Vec<PathBuf>,
}

/// Why a repository cannot be read at all.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// What failed, and what to do. It can contain the name of a file, unescaped.
    pub message: String,
}

impl Error {
    fn new(message: impl Into<String>) -> Self {
        Self { message: message.into() }
    }
}

/// Renders both sides of the repository that contains the current directory.
///
/// # Errors
/// Git fails, or a side exceeds a limit. A failed render is no error, but a [`Gap`].
pub fn survey(request: &Request) -> Result<Survey, Error> {
    let git = git::Repository::open()?;
    let commit = git.commit(&request.revision)?;
    let mut old = git.tree_at(&commit)?;
    let mut new = git.working_tree(&old)?;
    for path in &request.allowed_paths {
        git.mount(path, [&mut old, &mut new])?;
    }

    let scope = match &request.directory {
        Some(directory) => git.directory(directory, [&old, &new])?,
        None => String::new(),
    };
    let settings =
        discovery::Settings { allows_remote: request.allows_remote, remotes: git.remotes(), scope };

    let mut renderer = renderer::Renderer::new(request.allows_remote);
    let mut survey = survey::compare(&old, &new, &settings, &mut renderer)?;
    survey.is_behind = git.is_missing_from_head(&commit);
    Ok(survey)
}
