//! Reproducible tar archives: the ustar format, with a modification time of zero. Root owns all files and links.

use anyhow::{Context as _, Result};
use tar::{Builder, EntryType, Header};

pub struct Archive(Builder<Vec<u8>>);

impl Default for Archive {
    fn default() -> Archive {
        Archive(Builder::new(Vec::new()))
    }
}

impl Archive {
    /// Adds a file. Its parent directories get no entries; readers create them.
    pub fn add(&mut self, name: &str, mode: u32, content: &[u8]) -> Result<()> {
        self.append(EntryType::Regular, Header::new_ustar(), name, mode, 0, content)
    }

    /// Adds a symbolic link to `target`.
    pub fn link(&mut self, name: &str, target: &str) -> Result<()> {
        let mut header = Header::new_ustar();
        header.set_link_name(target)?;
        self.append(EntryType::Symlink, header, name, 0o777, 0, &[])
    }

    /// Adds a directory of the user `owner` and group 0.
    pub fn directory(&mut self, name: &str, mode: u32, owner: u64) -> Result<()> {
        self.append(EntryType::Directory, Header::new_ustar(), name, mode, owner, &[])
    }

    fn append(
        &mut self,
        kind: EntryType,
        mut header: Header,
        name: &str,
        mode: u32,
        owner: u64,
        content: &[u8],
    ) -> Result<()> {
        header.set_entry_type(kind);
        header.set_mode(mode);
        header.set_uid(owner);
        header.set_gid(0);
        header.set_mtime(0);
        header.set_size(content.len() as u64);
        let added = self.0.append_data(&mut header, name, content);
        added.with_context(|| format!("cannot add {name} to a tar archive"))
    }

    pub fn finish(self) -> Vec<u8> {
        self.0.into_inner().expect("writing to a Vec cannot fail")
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::process::Command;

    use super::*;

    #[test]
    fn the_tar_command_unpacks_an_archive() {
        let dir = tempfile::tempdir().unwrap();
        let mut archive = Archive::default();
        archive.add("bin/one", 0o755, b"first").unwrap();
        archive.add("two", 0o644, &[7; 1000]).unwrap();
        fs::write(dir.path().join("a.tar"), archive.finish()).unwrap();
        let status = Command::new("tar").current_dir(dir.path()).args(["xf", "a.tar"]).status().unwrap();
        assert!(status.success());
        assert_eq!(fs::read(dir.path().join("bin/one")).unwrap(), b"first");
        assert_eq!(fs::read(dir.path().join("two")).unwrap(), [7; 1000]);
    }
}
