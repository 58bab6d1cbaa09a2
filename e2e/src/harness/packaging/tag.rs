//! The image tag of a release, which no other build has. Nodes cache images by tag, so a chart that named only the
//! version could keep running an earlier build of it.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::harness::context::Context;
use crate::harness::packaging::oci::sha256;
use crate::harness::process;

/// What the programs and the image are built from, relative to the workspace.
const SOURCES: [&str; 6] =
    ["Cargo.toml", "Cargo.lock", "broker", "operator", "examples", "e2e/src/harness/packaging"];
const HASH_DIGITS: usize = 12;

/// The version and a hash, such as `0.5.0-3f9a1c0b7e52`. The hash covers the sources, the compiler and the profile, so
/// that the images of all architectures share it. For prebuilt programs it covers the programs.
pub fn for_build(context: &Context) -> Result<String> {
    let mut listing = String::new();
    if context.has_prebuilt_programs() {
        for program in context.programs()? {
            listing += &file_hash(&program)?;
        }
    } else {
        let rustc = process::run("rustc -V", Command::new("rustc").arg("-V"), Duration::from_secs(60))?;
        listing += &format!("{} {:?}\n", rustc.success("rustc -V")?.stdout, context.build());
        for source in SOURCES {
            list(context.root(), Path::new(source), &mut listing)?;
        }
    }
    Ok(format!("{}-{}", env!("CARGO_PKG_VERSION"), &sha256(listing.as_bytes())[..HASH_DIGITS]))
}

/// Appends the name and hash of each file at or below `relative`, except hidden files and editors' backups.
fn list(root: &Path, relative: &Path, listing: &mut String) -> Result<()> {
    let path = root.join(relative);
    if !path.is_dir() {
        *listing += &format!("{} {}\n", file_hash(&path)?, relative.display());
        return Ok(());
    }

    let entries = fs::read_dir(&path).with_context(|| format!("cannot list {}", path.display()))?;
    let mut names = entries.map(|entry| Ok(entry?.file_name().into())).collect::<Result<Vec<PathBuf>>>()?;
    names.sort();

    for name in names {
        let text = name.to_string_lossy();
        if !text.starts_with('.') && !text.ends_with('~') && text != "target" {
            list(root, &relative.join(name), listing)?;
        }
    }
    Ok(())
}

fn file_hash(path: &Path) -> Result<String> {
    Ok(sha256(&fs::read(path).with_context(|| format!("cannot read {}", path.display()))?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listing(files: &[(&str, &str)]) -> String {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir_all(root.path().join("broker/src")).unwrap();
        for (name, content) in files {
            fs::write(root.path().join("broker/src").join(name), content).unwrap();
        }
        let mut listing = String::new();
        list(root.path(), Path::new("broker"), &mut listing).unwrap();
        listing
    }

    #[test]
    fn only_the_names_and_contents_of_sources_matter() {
        let base = listing(&[("a.rs", "1"), ("b.rs", "2")]);
        assert_eq!(base, listing(&[("b.rs", "2"), ("a.rs", "1"), (".DS_Store", "x"), ("a.rs~", "0")]));
        assert_ne!(base, listing(&[("a.rs", "1"), ("b.rs", "3")]));
        assert_ne!(base, listing(&[("a.rs", "1"), ("c.rs", "2")]));
    }
}
