//! Reproducible ZIP archives: deflated files with Unix modes, dated 1980-01-01. Without ZIP64, the limit is 4 GiB.

use std::io::Write;

use anyhow::{Context as _, Result};
use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};

const VERSION: u16 = 20;
const MADE_ON_UNIX: u16 = 3 << 8;
const UTF8_NAMES: u16 = 1 << 11;
const DEFLATED: u16 = 8;
const MIDNIGHT: u16 = 0;
const FIRST_OF_JANUARY_1980: u16 = (1 << 5) | 1;
const REGULAR_FILE: u32 = 0o100_000;

pub struct Zip {
    level: Compression,
    files: Vec<u8>,
    central_directory: Vec<u8>,
    count: usize,
}

impl Zip {
    pub fn new(level: Compression) -> Zip {
        Zip { level, files: Vec::new(), central_directory: Vec::new(), count: 0 }
    }

    pub fn add(&mut self, name: &str, mode: u32, content: &[u8]) -> Result<()> {
        let mut encoder = DeflateEncoder::new(Vec::new(), self.level);
        encoder.write_all(content)?;
        let deflated = encoder.finish()?;
        let mut crc = Crc::new();
        crc.update(content);

        // The fields that the local and the central header share.
        let mut fields =
            [VERSION, UTF8_NAMES, DEFLATED, MIDNIGHT, FIRST_OF_JANUARY_1980].map(u16::to_le_bytes).concat();
        fields.extend(crc.sum().to_le_bytes());
        fields.extend(length(&deflated)?);
        fields.extend(length(content)?);
        fields.extend(u16::try_from(name.len())?.to_le_bytes());
        fields.extend([0; 2]); // The length of the extra field.

        let central = &mut self.central_directory;
        central.extend(b"PK\x01\x02");
        central.extend((MADE_ON_UNIX | VERSION).to_le_bytes());
        central.extend(&fields);
        central.extend([0; 6]); // The length of the comment, the disk, and the internal attributes.
        central.extend(((REGULAR_FILE | mode) << 16).to_le_bytes());
        central.extend(length(&self.files)?);
        central.extend(name.as_bytes());

        self.files.extend(b"PK\x03\x04");
        self.files.extend(fields);
        self.files.extend(name.as_bytes());
        self.files.extend(deflated);
        self.count += 1;
        Ok(())
    }

    pub fn finish(mut self) -> Result<Vec<u8>> {
        let mut end = b"PK\x05\x06".to_vec();
        end.extend([0; 4]); // This disk, and that of the central directory.
        end.extend(u16::try_from(self.count)?.to_le_bytes().repeat(2)); // On this disk, and in all.
        end.extend(length(&self.central_directory)?);
        end.extend(length(&self.files)?);
        end.extend([0; 2]); // The length of the comment.

        self.files.extend(self.central_directory);
        self.files.extend(end);
        Ok(self.files)
    }
}

fn length(bytes: &[u8]) -> Result<[u8; 4]> {
    Ok(u32::try_from(bytes.len())
        .context("a ZIP archive and its files must be smaller than 4 GiB")?
        .to_le_bytes())
}
