//! Installs the plugins of Kafka Connect, each into its own directory of a worker's `plugin.path`.
//!
//! A download is unpacked only if its checksum matches. [`Destination`] alone writes a plugin's files: it creates no
//! symbolic link and enforces the [`Limits`].

mod archive;
mod destination;
mod download;
mod exporter;
mod image;
pub mod maven;
mod source;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::Path;

use api::ConnectPlugin;

pub use archive::unpack;
pub use destination::Destination;
pub use exporter::exporter_option;
use source::Source;

const MESSAGE_CHARACTERS_MAX: usize = 900;

/// The bounds of one entry of `spec.plugins`.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The size of the download.
    pub download_bytes: u64,
    /// The total size of the files.
    pub unpacked_bytes: u64,
    /// The number of files, links and directories.
    pub entries: u64,
}

const LIMITS: Limits = Limits { download_bytes: 1 << 30, unpacked_bytes: 2 << 30, entries: 50_000 };

/// Why a plugin is not installed, and what to do: one line, without a URL's credentials or query.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Error(String);

impl Error {
    fn new(plugin: &str, reason: &str) -> Self {
        let line = format!("plugin {plugin}: {reason}").replace(char::is_control, " ");
        Self(line.chars().take(MESSAGE_CHARACTERS_MAX).collect())
    }
}

/// Downloads a plugin into `plugins_dir/NAME`, beside the files that are there.
///
/// # Errors
/// The plugin is in an image, or cannot be downloaded, verified or unpacked within the limits.
pub async fn install(plugin: &ConnectPlugin, plugins_dir: &Path) -> Result<(), Error> {
    let owned = plugin.clone();
    exclusively(&plugin.name, plugins_dir, move |dir| install_one(&owned, dir, LIMITS)).await
}

/// Makes `plugins_dir` hold exactly these plugins. One that is completely installed with the same checksums and
/// coordinates needs no network.
///
/// # Errors
/// As [`install`], for the first plugin that fails.
pub async fn install_all(plugins: &[ConnectPlugin], plugins_dir: &Path) -> Result<(), Error> {
    let mut by_name = BTreeMap::<String, Vec<ConnectPlugin>>::new();
    for plugin in plugins {
        check_name(&plugin.name)?;
        by_name.entry(plugin.name.clone()).or_default().push(plugin.clone());
    }
    exclusively(WHOLE_DIRECTORY, plugins_dir, move |dir| {
        let listed: Vec<_> = by_name.keys().flat_map(|name| [name.clone(), receipt_name(name)]).collect();
        remove_others(dir, &listed).map_err(|error| Error::new(WHOLE_DIRECTORY, &unwritable(dir, &error)))?;
        by_name.iter().try_for_each(|(name, entries)| update(name, entries, dir))
    })
    .await
}

/// Copies a file or directory of this container's image into `plugins_dir/NAME`, without what is mounted into it.
///
/// # Errors
/// It is absent, unreadable, empty or beyond the limits.
pub fn copy(name: &str, from: &Path, plugins_dir: &Path) -> Result<(), Error> {
    check_name(name)?;
    image::copy(from, &plugins_dir.join(name), LIMITS).map_err(|reason| Error::new(name, &reason))
}

/// Stands for the name in an error that concerns no single plugin.
const WHOLE_DIRECTORY: &str = "directory";

/// Runs `work` on a thread that does not delay the program's exit. The work of a cancelled call goes on, so the next
/// call waits for the directory's lock.
async fn exclusively(
    name: &str,
    dir: &Path,
    work: impl FnOnce(&Path) -> Result<(), Error> + Send + 'static,
) -> Result<(), Error> {
    let (sender, receiver) = tokio::sync::oneshot::channel();
    let lock = fs::create_dir_all(dir).and_then(|()| File::open(dir));
    let lock = lock.map_err(|error| Error::new(name, &unwritable(dir, &error)))?;
    let dir = dir.to_owned();
    let thread = std::thread::Builder::new().name("plugins".to_owned()).spawn(move || {
        // Some network filesystems cannot lock a directory.
        let _ = lock.lock();
        if !sender.is_closed() {
            let _ = sender.send(work(&dir));
        }
    });
    thread.map_err(|error| {
        Error::new(name, &format!("cannot start a thread: {error}; raise the limit of processes"))
    })?;
    receiver
        .await
        .unwrap_or_else(|_| Err(Error::new(name, "the installation crashed; report this as a bug of Ottla")))
}

/// The file that lists a plugin's checksums and coordinates once all its files are on disk.
fn receipt_name(name: &str) -> String {
    format!(".{name}.installed")
}

fn update(name: &str, entries: &[ConnectPlugin], plugins_dir: &Path) -> Result<(), Error> {
    let dir = plugins_dir.join(name);
    let receipt = plugins_dir.join(receipt_name(name));
    let digests = entries.iter().flat_map(|entry| [&entry.sha256, &entry.sha512]);
    let mut digests =
        digests.map(|digest| digest.as_deref().unwrap_or("-").to_lowercase() + "\n").collect::<String>();
    digests
        .extend(entries.iter().flat_map(|entry| &entry.maven).map(|coordinates| format!("{coordinates}\n")));
    if dir.is_dir() && fs::read_to_string(&receipt).is_ok_and(|installed| installed == digests) {
        return Ok(());
    }

    let failed = |error| Error::new(name, &unwritable(&dir, &error));
    remove(&receipt).and_then(|()| remove(&dir)).map_err(failed)?;
    match entries.iter().try_for_each(|entry| install_one(entry, plugins_dir, LIMITS)) {
        Ok(()) => fs::write(&receipt, digests).map_err(failed),
        Err(error) => remove(&dir).map_err(failed).and(Err(error)),
    }
}

fn install_one(plugin: &ConnectPlugin, plugins_dir: &Path, limits: Limits) -> Result<(), Error> {
    check_name(&plugin.name)?;
    let steps = || {
        let path = plugins_dir.join(".download");
        // Without a name, the file disappears however the process ends.
        let file = File::options().read(true).write(true).create(true).truncate(true).open(&path);
        let mut file =
            file.and_then(|file| remove(&path).map(|()| file)).map_err(|it| unwritable(plugins_dir, &it))?;
        if let Some(coordinates) = &plugin.maven {
            return maven::install(coordinates, plugin, file, &plugins_dir.join(&plugin.name), limits);
        }

        let source = Source::for_plugin(plugin)?;
        download::fetch(&source, &mut file, limits.download_bytes)?;
        unpack(file, &source.file_name, Destination::new(&plugins_dir.join(&plugin.name), limits)?)
    };
    steps().map_err(|reason| Error::new(&plugin.name, &reason))
}

fn check_name(name: &str) -> Result<(), Error> {
    if name.is_empty() || name.starts_with('.') || name.contains('/') {
        return Err(Error::new(name, "this cannot be a directory's name; use letters, digits and '-'"));
    }
    Ok(())
}

fn remove_others(dir: &Path, listed: &[String]) -> io::Result<()> {
    let mut names = fs::read_dir(dir)?.map(|entry| Ok(entry?.file_name())).collect::<io::Result<Vec<_>>>()?;
    names.retain(|name| !listed.iter().any(|kept| name == kept.as_str()));
    // Receipts sort first, so none outlives a part of its plugin.
    names.sort();
    names.iter().try_for_each(|name| remove(&dir.join(name)))
}

fn remove(path: &Path) -> io::Result<()> {
    match fs::symlink_metadata(path) {
        Ok(found) if found.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

fn unwritable(dir: &Path, error: &io::Error) -> String {
    format!("cannot write to {}: {error}; check its free space and permissions", dir.display())
}
