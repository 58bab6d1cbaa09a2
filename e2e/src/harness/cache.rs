//! Caches slow build products between runs in `$HOME/.cache/ottla/<name>-<key>`.
//!
//! The key is a hash of the product's inputs (versions, pinned manifests), so a change builds a new product beside the
//! old one. Concurrent runs build it once: the second waits for the first.

use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Context as _, Result};

use crate::harness::host::isolation;

const COMPLETE: &str = ".complete";

/// The directory of all products.
pub fn root() -> Result<PathBuf> {
    let home = std::env::var_os("HOME").context("HOME is not set")?;
    Ok(PathBuf::from(home).join(".cache").join("ottla"))
}

/// The directory of product `name` for these `inputs`. `build` fills it on a cache miss, and may download.
pub fn product(name: &str, inputs: &[&str], build: impl FnOnce(&Path) -> Result<()>) -> Result<PathBuf> {
    let mut hasher = DefaultHasher::new();
    inputs.hash(&mut hasher);

    let dir = root()?.join(format!("{name}-{:016x}", hasher.finish()));
    let _lock = lock(name)?;

    if !dir.join(COMPLETE).exists() {
        println!("  building {name} (kept in {})", dir.display());
        let started = Instant::now();
        if dir.exists() {
            fs::remove_dir_all(&dir)?;
        }
        fs::create_dir_all(&dir)?;
        isolation::with_downloads(|| build(&dir)).with_context(|| format!("building {name}"))?;
        fs::write(dir.join(COMPLETE), "")?;
        println!("  built {name} in {:.0} s", started.elapsed().as_secs_f64());
    }
    Ok(dir)
}

/// Waits for the lock `name`, which all runs share. It is held until the file is dropped.
pub fn lock(name: &str) -> Result<File> {
    let root = root()?;
    fs::create_dir_all(&root).with_context(|| root.display().to_string())?;
    let lock = File::create(root.join(format!("{name}.lock")))?;
    lock.lock().context("cannot lock the cache")?;
    Ok(lock)
}
