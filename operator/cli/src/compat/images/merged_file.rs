//! The file that the broker reads. Only its owner can read it, and it replaces none that a user has written.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use model::properties::{self, Properties, escape_value};
use tempfile::NamedTempFile;

use super::container::may_exist;

/// Where scripts for Kafka's image expect the configuration.
pub const PATH: &str = "/opt/kafka/config/server.properties";
const HEADER: &str = "# ottla start replaces this file at every start.";
/// Starts the second line, and covers the lines after it. Release 0.3 wrote none.
const CHECKSUM: &str = "# CRC-32C: ";

/// Who wrote a file.
#[derive(Debug, PartialEq, Eq)]
pub enum Author {
    Ottla,
    OttlaThenUser,
    User,
}

/// A file that cannot be read counts as the user's.
pub fn author(path: &Path) -> Author {
    let mut text = String::new();
    let read =
        File::open(path).and_then(|file| file.take(properties::BYTES_MAX as u64).read_to_string(&mut text));
    let Some(rest) = read.ok().and(text.strip_prefix(HEADER)) else { return Author::User };

    match rest.trim_start().strip_prefix(CHECKSUM).and_then(|rest| rest.split_once('\n')) {
        Some((stored, body)) if stored != checksum(body) => Author::OttlaThenUser,
        _ => Author::Ottla,
    }
}

/// Writes the file at [`PATH`] if possible, and else in a temporary directory.
pub fn write(properties: &Properties) -> Result<PathBuf, String> {
    let usual = Path::new(PATH);
    if author(usual) != Author::OttlaThenUser && write_to(usual, properties).is_ok() {
        return Ok(usual.to_owned());
    }

    // The second is writable in a container with a read-only root file system.
    let dirs = [std::env::temp_dir(), "/dev/shm".into()];
    let written = dirs.iter().find_map(|dir| write_in(dir, properties).ok()?.into_temp_path().keep().ok());
    written.ok_or_else(|| {
        format!("cannot write server.properties to {}; set TMPDIR to a writable directory", dirs[0].display())
    })
}

pub fn write_to(path: &Path, properties: &Properties) -> Result<(), String> {
    if may_exist(path) && author(path) == Author::User {
        return Err(format!("cannot replace {}, which ottla start did not write; move it", path.display()));
    }

    let failed = |error: io::Error| {
        format!("cannot write {}: {}; make its directory writable", path.display(), error.kind())
    };
    let file = write_in(path.parent().unwrap_or(path), properties).map_err(failed)?;
    file.persist(path).map(drop).map_err(|failure| failed(failure.error))
}

fn write_in(dir: &Path, properties: &Properties) -> io::Result<NamedTempFile> {
    let mut body = String::new();
    for (key, entry) in properties {
        // Scripts edit the file with sed, and look for PLAINTEXT:// as it is usually written.
        let value = escape_value(&entry.untrimmed).replace("\\:", ":");
        body += &format!("{}={value}\n", escape_value(key).replace(' ', "\\ "));
    }

    let mut file = tempfile::Builder::new().prefix("server-").suffix(".properties").tempfile_in(dir)?;
    write!(file, "{HEADER}\n{CHECKSUM}{}\n{body}", checksum(&body))?;
    Ok(file)
}

fn checksum(body: &str) -> String {
    format!("{:08x}", crc32c::crc32c(body.as_bytes()))
}
