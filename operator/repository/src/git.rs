//! Reads a revision and the working tree.
//!
//! Only plumbing is used, and nothing is checked out, so no hook, filter or attribute has any effect.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::io::{self, BufRead, BufReader, Read, Seek, Write};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::file::{BYTES_MAX, File};
use crate::tree::{Entry, Tree};
use crate::{Error, paths, renderer};

/// The limits of one side. Files that are too large to be read do not count towards the bytes.
const FILES_MAX: usize = 200_000;
const TOTAL_BYTES_MAX: usize = 1 << 30;

const LINK_MODE: &str = "120000";
const SUBMODULE_MODE: &str = "160000";

/// The repository that contains the current directory.
pub(crate) struct Repository {
    program: PathBuf,
    top: PathBuf,
}

/// One record of `ls-tree` or `ls-files`.
struct Record<'a> {
    words: Vec<&'a str>,
    path: &'a [u8],
}

/// What a side has used of its limits.
#[derive(Default)]
struct Budget {
    file_count: usize,
    bytes: usize,
}

impl Repository {
    pub(crate) fn open() -> Result<Self, Error> {
        const ADVICE: &str = "without -f, --from names a Git revision; add -f to compare files";

        let program = renderer::find_program("git")
            .ok_or_else(|| Error::new(format!("git is not installed: {ADVICE}")))?;
        let mut repository = Self { program, top: PathBuf::from(".") };

        let top = repository
            .output(&["rev-parse", "--show-toplevel"])
            .map_err(|error| Error::new(format!("{}: {ADVICE}", error.message)))?;
        let top = Path::new(OsStr::from_bytes(top.strip_suffix(b"\n").unwrap_or(&top)));
        repository.top = fs::canonicalize(top).map_err(|error| unreadable(top, &error))?;
        Ok(repository)
    }

    /// The id of the commit that a revision names.
    pub(crate) fn commit(&self, revision: &str) -> Result<String, Error> {
        let name = format!("{revision}^{{commit}}");
        let id = self.output(&["rev-parse", "--verify", "--quiet", "--end-of-options", &name]).map_err(|_| {
            Error::new(format!(
                "'{revision}' is not a commit of this repository: fetch it, or add -f if --from names a file"
            ))
        })?;
        Ok(String::from_utf8_lossy(&id).trim().to_owned())
    }

    /// Whether the commit has changes that were never merged into `HEAD`.
    pub(crate) fn is_missing_from_head(&self, commit: &str) -> bool {
        self.output(&["merge-base", "--is-ancestor", commit, "HEAD"]).is_err()
    }

    /// The URLs of the remotes.
    pub(crate) fn remotes(&self) -> Vec<String> {
        let settings = self.output(&["config", "--get-regexp", r"^remote\..*\.url$"]).unwrap_or_default();
        let settings = String::from_utf8_lossy(&settings);
        settings.lines().filter_map(|line| line.split_once(' ')).map(|(_, url)| url.to_owned()).collect()
    }

    pub(crate) fn tree_at(&self, commit: &str) -> Result<Tree, Error> {
        let listing = self.output(&["ls-tree", "-r", "-z", "--long", "--full-tree", commit])?;
        let mut tree = self.empty_tree();
        let mut budget = Budget::default();
        let mut blobs = Vec::new();

        for Record { words, path } in records(&listing) {
            let [mode, _, id, size] = words[..] else { continue };
            let size = size.parse().unwrap_or(0);
            budget.spend(size)?;

            let name = path_name(path)?;
            if mode == SUBMODULE_MODE {
                tree.entries.insert(name, Entry::Submodule(id.to_owned()));
            } else if size > BYTES_MAX || str::from_utf8(path).is_err() {
                tree.entries.insert(name, Entry::Unread(id.to_owned()));
            } else {
                blobs.push((name, mode, id));
            }
        }

        self.read_blobs(&blobs, &mut tree)?;
        Ok(tree)
    }

    /// The tracked files, and the others that are not ignored. Those that equal a file of `old` share its memory.
    pub(crate) fn working_tree(&self, old: &Tree) -> Result<Tree, Error> {
        let tracked = self.output(&["ls-files", "-z", "-t", "--stage"])?;
        let untracked = self.output(&["ls-files", "-z", "--others", "--exclude-standard"])?;
        let untracked =
            untracked.split(|byte| *byte == 0).filter(|path| !path.is_empty() && !path.ends_with(b"/"));

        let mut tree = self.empty_tree();
        let mut budget = Budget::default();
        let mut real_directories = BTreeMap::new();
        let mut sparse = Vec::new();

        for Record { words, path } in
            records(&tracked).chain(untracked.map(|path| Record { words: Vec::new(), path }))
        {
            let name = path_name(path)?;
            let location = self.top.join(OsStr::from_bytes(path));

            // A symlink that has replaced a tracked directory must not lead to the files behind it.
            let directory = location.parent().unwrap_or(&self.top);
            let is_reachable = *real_directories
                .entry(directory.to_owned())
                .or_insert_with(|| fs::canonicalize(directory).is_ok_and(|real| real == directory));
            let entry = if is_reachable { self.read_entry(&location, &mut budget)? } else { None };

            match (entry, &words[..]) {
                (Some(entry), _) => {
                    let shared = old.entries.get(&name).filter(|old| **old == entry).cloned();
                    tree.entries.insert(name, shared.unwrap_or(entry));
                }
                (None, [_, SUBMODULE_MODE, id, _]) => {
                    tree.entries.insert(name, Entry::Submodule((*id).to_owned()));
                }
                // A sparse checkout leaves a file out, but does not remove it.
                (None, ["S", mode, id, _]) => match old.entries.get(&name) {
                    Some(unread @ Entry::Unread(old_id)) if old_id == id => {
                        tree.entries.insert(name, unread.clone());
                    }
                    _ => sparse.push((name, *mode, *id)),
                },
                (None, _) => {}
            }
        }

        self.read_blobs(&sparse, &mut tree)?;
        Ok(tree)
    }

    /// Adds the files of a directory outside the repository to both sides.
    pub(crate) fn mount(&self, directory: &Path, mut trees: [&mut Tree; 2]) -> Result<(), Error> {
        let directory = fs::canonicalize(directory).map_err(|error| unreadable(directory, &error))?;
        let mut budget = Budget::default();
        let mut pending = vec![directory.clone()];

        while let Some(location) = pending.pop() {
            if location.starts_with(&self.top) || location.ends_with(".git") {
                continue;
            }
            if let Some(entry) = self.read_entry(&location, &mut budget)? {
                for tree in &mut trees {
                    tree.entries.insert(self.relative(&location), entry.clone());
                }
            } else if location.is_dir() {
                for child in fs::read_dir(&location).map_err(|error| unreadable(&location, &error))? {
                    pending.push(child.map_err(|error| unreadable(&location, &error))?.path());
                }
            }
        }

        for tree in trees {
            tree.mounts.push(self.relative(&directory));
        }
        Ok(())
    }

    /// The path in the repository of a directory that the user names. The change may have removed it.
    pub(crate) fn directory(&self, directory: &Path, trees: [&Tree; 2]) -> Result<String, Error> {
        let absolute = fs::canonicalize(directory).or_else(|_| std::path::absolute(directory));
        let path = self.relative(&absolute.map_err(|error| unreadable(directory, &error))?);

        if paths::is_outside(&path) || !trees.iter().any(|tree| tree.is_directory(&path)) {
            return Err(Error::new(format!(
                "{} is not a directory of the repository on either side: correct --directory",
                directory.display()
            )));
        }
        Ok(path)
    }

    fn relative(&self, absolute: &Path) -> String {
        let absolute = paths::join("", &absolute.to_string_lossy());
        paths::join("", &paths::relative(&self.top.to_string_lossy(), &absolute))
    }

    fn empty_tree(&self) -> Tree {
        Tree { top: self.top.to_string_lossy().into_owned(), ..Tree::default() }
    }

    /// Returns `None` if there is neither a regular file nor a symlink.
    fn read_entry(&self, location: &Path, budget: &mut Budget) -> Result<Option<Entry>, Error> {
        let failed = |error| unreadable(location, &error);
        let metadata = match fs::symlink_metadata(location) {
            Ok(metadata) if metadata.is_file() || metadata.is_symlink() => metadata,
            Ok(_) => return Ok(None),
            Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
                return Ok(None);
            }
            Err(error) => return Err(failed(error)),
        };
        let size = usize::try_from(metadata.len()).unwrap_or(usize::MAX);
        budget.spend(size)?;

        if metadata.is_symlink() {
            let target = fs::read_link(location).map_err(failed)?;
            return Ok(Some(Entry::Link(target.to_string_lossy().into_owned())));
        }
        if size > BYTES_MAX || location.strip_prefix(&self.top).is_ok_and(|path| path.to_str().is_none()) {
            let contents = fs::File::open(location).map_err(failed)?;
            let id = self.output_with(&["hash-object", "--no-filters", "--stdin"], contents.into())?;
            return Ok(Some(Entry::Unread(String::from_utf8_lossy(&id).trim().to_owned())));
        }
        Ok(Some(Entry::File(File::new(fs::read(location).map_err(failed)?))))
    }

    /// Adds blobs, each with its path, mode and id, to a tree.
    fn read_blobs(&self, blobs: &[(String, &str, &str)], tree: &mut Tree) -> Result<(), Error> {
        let mut read = || -> io::Result<()> {
            let mut ids = tempfile::tempfile()?;
            ids.write_all(String::from_iter(blobs.iter().map(|(_, _, id)| format!("{id}\n"))).as_bytes())?;
            ids.rewind()?;

            let mut command = self.command(&["cat-file", "--batch", "--buffer"]);
            let mut git = command.stdin(ids).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
            let mut output = BufReader::new(git.stdout.take().expect("the output is a pipe"));

            let result = blobs.iter().try_for_each(|(path, mode, id)| {
                let entry = match read_blob(&mut output)? {
                    None => Entry::Unread((*id).to_owned()),
                    Some(bytes) if *mode == LINK_MODE => {
                        Entry::Link(String::from_utf8_lossy(&bytes).into_owned())
                    }
                    Some(bytes) => Entry::File(File::new(bytes)),
                };
                tree.entries.insert(path.clone(), entry);
                Ok(())
            });
            drop(output);
            git.wait()?;
            result
        };
        read().map_err(|error| {
            Error::new(format!("cannot read the files from Git: {error}: fetch the revision in full"))
        })
    }

    fn output(&self, arguments: &[&str]) -> Result<Vec<u8>, Error> {
        self.output_with(arguments, Stdio::null())
    }

    fn output_with(&self, arguments: &[&str], input: Stdio) -> Result<Vec<u8>, Error> {
        let failed = |cause: &str| Error::new(format!("git {} failed: {}", arguments[0], cause.trim()));
        let output =
            self.command(arguments).stdin(input).output().map_err(|error| failed(&error.to_string()))?;
        if !output.status.success() {
            return Err(failed(&String::from_utf8_lossy(&output.stderr)));
        }
        Ok(output.stdout)
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(&self.program);
        command.current_dir(&self.top).env("GIT_OPTIONAL_LOCKS", "0");
        command.args(["--no-replace-objects", "-c", "core.fsmonitor=", "-c", "core.hooksPath=/dev/null"]);
        command.args(arguments);
        command
    }
}

impl Budget {
    fn spend(&mut self, size: usize) -> Result<(), Error> {
        self.file_count += 1;
        if size <= BYTES_MAX {
            self.bytes += size;
        }

        if self.file_count > FILES_MAX || self.bytes > TOTAL_BYTES_MAX {
            return Err(Error::new(format!(
                "the repository has more than {FILES_MAX} files, or more than {} MiB: render both sides, and compare them \
                 with --from and -f",
                TOTAL_BYTES_MAX >> 20
            )));
        }
        Ok(())
    }
}

fn records(listing: &[u8]) -> impl Iterator<Item = Record<'_>> {
    listing.split(|byte| *byte == 0).filter_map(|record| {
        let tab = record.iter().position(|byte| *byte == b'\t')?;
        let words = str::from_utf8(&record[..tab]).ok()?.split_whitespace().collect();
        Some(Record { words, path: &record[tab + 1..] })
    })
}

/// Git can store a path such as `a/../../b`, though it never checks one out.
fn path_name(path: &[u8]) -> Result<String, Error> {
    let name = str::from_utf8(path).map_or_else(|_| path.escape_ascii().to_string(), str::to_owned);
    if name.split('/').any(|part| matches!(part, "" | "." | "..")) {
        return Err(Error::new(format!("the repository has the invalid path '{name}': remove it")));
    }
    Ok(name)
}

/// Reads the next blob of `cat-file --batch`. Returns `None` for one that is too large.
fn read_blob(output: &mut impl BufRead) -> io::Result<Option<Vec<u8>>> {
    let mut header = String::new();
    output.read_line(&mut header)?;
    let size = header.split_whitespace().nth(2).and_then(|size| size.parse::<usize>().ok());
    let size = size.ok_or_else(|| io::Error::other(format!("git cat-file printed '{}'", header.trim())))?;

    // A newline follows the contents.
    if size > BYTES_MAX {
        io::copy(&mut output.by_ref().take(size as u64 + 1), &mut io::sink())?;
        return Ok(None);
    }
    let mut bytes = vec![0; size + 1];
    output.read_exact(&mut bytes)?;
    bytes.pop();
    Ok(Some(bytes))
}

fn unreadable(path: &Path, error: &io::Error) -> Error {
    Error::new(format!("cannot read {}: {error}: check the path and its permissions", path.display()))
}
