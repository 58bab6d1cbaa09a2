//! The files that a link was loaded from, with their contents, so that a change can be detected.

use std::io::Read;
use std::path::{Path, PathBuf};

/// The largest password, keytab or properties file.
const BYTES_MAX: u64 = 1 << 20;

type Contents = Result<Vec<u8>, String>;
type Reader = fn(&Path) -> Contents;

/// The paths and contents of the files that were read. The contents include passwords, so this type
/// has no `Debug`.
#[derive(Clone, Default)]
pub struct Files(Vec<(PathBuf, Reader, Contents)>);

impl Files {
    /// Reads a file with `reader`, and remembers the result.
    pub fn read(&mut self, path: &Path, reader: Reader) -> Contents {
        let contents = reader(path);
        self.0.push((path.to_owned(), reader, contents.clone()));
        contents
    }

    /// Reads the same paths again, and returns their current contents.
    pub fn read_again(&self) -> Self {
        Self(self.0.iter().map(|(path, reader, _)| (path.clone(), *reader, reader(path))).collect())
    }
}

impl PartialEq for Files {
    fn eq(&self, other: &Self) -> bool {
        let same = |((path, _, contents), (other_path, _, other_contents)): (&(_, _, _), &(_, _, _))| {
            (path, contents) == (other_path, other_contents)
        };
        self.0.len() == other.0.len() && self.0.iter().zip(&other.0).all(same)
    }
}

/// Rejects pipes and devices, which may block and cannot be read twice.
pub fn require_regular(path: &Path) -> Result<(), String> {
    let reason = match std::fs::metadata(path) {
        Ok(metadata) if metadata.is_file() => return Ok(()),
        Err(error) if path.as_os_str() != "-" => error.to_string(),
        _ => "it must be a regular file, because the worker rereads it".to_owned(),
    };
    Err(format!("cannot read {}: {reason}", path.display()))
}

/// Reads a password, keytab or properties file.
pub fn small_file(path: &Path) -> Contents {
    require_regular(path)?;
    let mut bytes = Vec::new();
    match std::fs::File::open(path).and_then(|file| file.take(BYTES_MAX + 1).read_to_end(&mut bytes)) {
        Ok(size) if size as u64 <= BYTES_MAX => Ok(bytes),
        Ok(_) => Err(format!("{} is larger than {BYTES_MAX} bytes; check the path", path.display())),
        Err(error) => Err(format!("cannot read {}: {error}", path.display())),
    }
}

/// Reads the link's file.
pub fn link_file(path: &Path) -> Contents {
    require_regular(path)?;
    api::ManifestFile::read(path).map(|file| file.bytes).map_err(|error| error.to_string())
}
