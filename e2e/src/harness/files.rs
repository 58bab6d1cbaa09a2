//! Finds the text files of the repository.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

const EXTENSIONS: [&str; 9] = ["js", "json", "md", "rs", "sh", "toml", "tpl", "txt", "yaml"];

/// The text files in `dir`, and below those of its folders that `is_searched` selects.
pub fn text_files(dir: &Path, is_searched: &dyn Fn(&Path) -> bool) -> Result<BTreeSet<PathBuf>> {
    let mut files = BTreeSet::new();
    for entry in std::fs::read_dir(dir).with_context(|| dir.display().to_string())? {
        let entry = entry?;
        let path = entry.path();
        let kind = entry.file_type()?;
        if kind.is_dir() && is_searched(&path) {
            files.extend(text_files(&path, &|folder| {
                !folder.ends_with("target") && !folder.ends_with("node_modules")
            })?);
        } else if kind.is_file() && EXTENSIONS.iter().any(|one| path.extension() == Some(one.as_ref())) {
            files.insert(path);
        }
    }
    Ok(files)
}
