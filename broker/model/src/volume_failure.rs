//! The code by which a program that exits tells the operator that a volume has failed.
//!
//! The code ends the program's last line, which Kubernetes keeps as the termination message:
//!
//! ```text
//! ottla-broker: any text [VolumeFailed path=/var/lib/ottla/data]
//! ```
//!
//! Brokers and the operator are upgraded separately, so this form must never change.

use std::fmt;
use std::path::Path;

const CODE_START: &str = " [VolumeFailed path=";
const CODE_END: &str = "]";

/// Linux's `EIO`, `ENXIO`, `ENODEV`, `EROFS`, `EBADMSG`, `ENOTCONN`, `ESTALE` and `EUCLEAN`.
const DISK_ERRORS: [i32; 8] = [5, 6, 19, 30, 74, 107, 116, 117];

/// A fatal error that a volume has caused. It is displayed with its code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VolumeFailure<'a> {
    /// The error, for people.
    pub message: &'a str,
    /// A file or directory on the volume.
    pub path: &'a Path,
}

impl<'a> VolumeFailure<'a> {
    /// Reads a program's last line; `None` if it does not end with the code.
    pub fn parse(line: &'a str) -> Option<Self> {
        let (message, path) = line.strip_suffix(CODE_END)?.rsplit_once(CODE_START)?;
        Some(Self { message, path: Path::new(path) })
    }
}

impl fmt::Display for VolumeFailure<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{CODE_START}{}{CODE_END}", self.message, self.path.display())
    }
}

/// Whether the device or its file system is at fault, unlike with a full disk or a missing permission.
pub fn is_disk_error(error: &std::io::Error) -> bool {
    error.raw_os_error().is_some_and(|number| DISK_ERRORS.contains(&number))
}

/// Like [`is_disk_error`], for an error that has been printed.
pub fn quotes_disk_error(message: &str) -> bool {
    DISK_ERRORS.iter().any(|number| message.contains(&format!("(os error {number})")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_code_keeps_its_form() {
        let failure = VolumeFailure { message: "it [broke]", path: Path::new("/my data") };
        let line = "it [broke] [VolumeFailed path=/my data]";

        assert_eq!(failure.to_string(), line);
        assert_eq!(VolumeFailure::parse(line), Some(failure));
        assert_eq!(VolumeFailure::parse("it [broke]"), None);
    }
}
