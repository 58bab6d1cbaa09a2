//! The files of one side, in memory. Symlinks are resolved here, so no path reaches the file system unchecked.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::file::File;
use crate::paths;

/// The most symlinks in one path.
const LINKS_MAX: usize = 40;

/// The files of a revision or of the working tree.
#[derive(Debug, Default)]
pub(crate) struct Tree {
    pub(crate) entries: BTreeMap<String, Entry>,
    /// The directories outside the repository that the user allows. Their files are among the entries.
    pub(crate) mounts: Vec<String>,
    /// The absolute path of the working tree, for symlinks with an absolute target.
    pub(crate) top: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Entry {
    File(Rc<File>),
    /// A symlink with its target.
    Link(String),
    /// A submodule with its commit.
    Submodule(String),
    /// A file that is too large, or whose name is not UTF-8, with the id of its contents.
    Unread(String),
}

/// Where a path leads.
#[derive(Debug)]
pub(crate) struct Resolved {
    /// The path without symlinks, or why it cannot be followed. Nothing need exist there.
    pub(crate) target: Result<String, String>,
    /// The symlinks and the submodule on the way.
    pub(crate) passed: Vec<String>,
}

impl Tree {
    /// The regular file at exactly this path.
    pub(crate) fn file(&self, path: &str) -> Option<&Rc<File>> {
        match self.entries.get(path)? {
            Entry::File(file) => Some(file),
            _ => None,
        }
    }

    /// The regular file that a path leads to.
    pub(crate) fn follow(&self, path: &str) -> Option<&Rc<File>> {
        self.file(&self.resolve(path).target.ok()?)
    }

    pub(crate) fn is_directory(&self, path: &str) -> bool {
        self.below(path).next().is_some()
    }

    /// The paths of all entries below a directory, at any depth.
    pub(crate) fn below<'a>(&'a self, directory: &str) -> impl Iterator<Item = &'a String> + use<'a> {
        let prefix = if directory.is_empty() { String::new() } else { format!("{directory}/") };
        let is_top = directory.is_empty();
        let following = self.entries.range(prefix.clone()..).map(|(path, _)| path);
        following
            .take_while(move |path| path.starts_with(&prefix))
            .filter(move |path| !(is_top && paths::is_outside(path)))
    }

    /// The paths of the entries directly in a directory.
    pub(crate) fn children<'a>(&'a self, directory: &'a str) -> impl Iterator<Item = &'a String> {
        self.below(directory).filter(move |path| paths::parent(path) == directory)
    }

    /// The paths at which two trees differ.
    pub(crate) fn changed_paths(&self, other: &Self) -> BTreeSet<String> {
        let all = self.entries.keys().chain(other.entries.keys());
        all.filter(|path| self.entries.get(*path) != other.entries.get(*path)).cloned().collect()
    }

    /// Follows the symlinks in a path, as the kernel would.
    pub(crate) fn resolve(&self, path: &str) -> Resolved {
        let mut passed = Vec::new();
        let mut current = String::new();
        let mut pending = Vec::from_iter(paths::components(path).rev().map(str::to_owned));

        while let Some(part) = pending.pop() {
            let next = paths::join(&current, &part);
            match self.entries.get(&next) {
                Some(Entry::Link(_)) if passed.len() == LINKS_MAX => {
                    return Resolved { target: Err(format!("the symlink {next} is part of a loop")), passed };
                }
                Some(Entry::Link(target)) => {
                    let target = if target.starts_with('/') {
                        current.clear();
                        paths::relative(&self.top, target)
                    } else {
                        target.clone()
                    };
                    pending.extend(paths::components(&target).rev().map(str::to_owned));
                    passed.push(next);
                }
                Some(Entry::Submodule(_)) => {
                    let target = Err(format!("{next} is a submodule: plan it in its own repository"));
                    passed.push(next);
                    return Resolved { target, passed };
                }
                _ => current = next,
            }
        }

        if paths::is_outside(&current) && !self.mounts.iter().any(|mount| paths::is_within(&current, mount)) {
            let target = Err(format!("{path} leaves the repository: --allow-path allows a directory"));
            return Resolved { target, passed };
        }
        Resolved { target: Ok(current), passed }
    }

    /// A tree of texts. One that starts with `-> ` is a symlink.
    #[cfg(test)]
    pub(crate) fn from_texts(files: &[(&str, &str)]) -> Self {
        let entry = |text: &str| match text.strip_prefix("-> ") {
            Some(target) => Entry::Link(target.to_owned()),
            None => Entry::File(File::new(text)),
        };
        let entries = files.iter().map(|(path, text)| ((*path).to_owned(), entry(text))).collect();
        Self { entries, mounts: Vec::new(), top: "/home/repository".to_owned() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn symlinks_are_followed_only_within_the_repository() {
        let mut tree = Tree::from_texts(&[
            ("a/deep/file", ""),
            ("link", "-> a/deep"),
            ("up", "-> link/../.."),
            ("out", "-> up/../shared"),
            ("absolute", "-> /home/shared"),
            ("loop", "-> loop"),
        ]);
        assert_eq!(tree.resolve("link/file").target.unwrap(), "a/deep/file");
        assert_eq!(tree.resolve("up").target.unwrap(), "");
        assert!(tree.resolve("loop").target.unwrap_err().contains("loop"));

        for path in ["out/x", "absolute/x", "../shared/x"] {
            tree.mounts.clear();
            assert!(tree.resolve(path).target.unwrap_err().contains("leaves the repository"));

            tree.mounts.push("../shared".to_owned());
            assert_eq!(tree.resolve(path).target.unwrap(), "../shared/x");
        }
    }
}
