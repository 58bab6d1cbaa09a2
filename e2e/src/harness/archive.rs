//! A tar (ustar) of plain files that belong to root and have no time.

use anyhow::{Result, ensure};

const BLOCK: usize = 512;

#[derive(Debug, Default)]
pub struct Archive {
    bytes: Vec<u8>,
}

impl Archive {
    /// Names up to 100 bytes; directories on the way are the reader's to make.
    pub fn add(&mut self, name: &str, mode: u32, content: &[u8]) -> Result<()> {
        ensure!(name.len() < 100, "«{name}» is too long for a tar");
        let mut header = [0; BLOCK];
        let mut put = |at: usize, text: &str| header[at..at + text.len()].copy_from_slice(text.as_bytes());
        put(0, name);
        put(100, &format!("{mode:07o}"));
        put(108, &format!("{:07o}", 0));
        put(116, &format!("{:07o}", 0));
        put(124, &format!("{:011o}", content.len()));
        put(136, &format!("{:011o}", 0));
        put(148, "        "); // the checksum counts itself as blanks
        put(156, "0");
        put(257, "ustar\u{0}00");
        let sum: u32 = header.iter().map(|byte| u32::from(*byte)).sum();
        header[148..156].copy_from_slice(format!("{sum:06o}\u{0} ").as_bytes());
        self.bytes.extend_from_slice(&header);
        self.bytes.extend_from_slice(content);
        self.bytes.resize(self.bytes.len().next_multiple_of(BLOCK), 0);
        Ok(())
    }

    pub fn finish(mut self) -> Vec<u8> {
        self.bytes.extend_from_slice(&[0; 2 * BLOCK]);
        self.bytes
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::process::Command;

    use super::*;

    /// Goal: a tar that others read. Method: `tar` unpacks it.
    #[test]
    fn tar_reads_what_is_written() {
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
