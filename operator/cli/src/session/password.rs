//! Reads a password from a file or from a pipe, so that it is never an argument.

use std::io::{IsTerminal, Read};
use std::path::Path;

use credentials::{PASSWORD_BYTES_MAX, password_in};
use security::Secret;

/// The password in a file; `-` stands for standard input.
pub fn read_password(path: &Path) -> Result<Secret, String> {
    let (source, reader): (String, Box<dyn Read>) = match path.to_str() {
        Some("-") if std::io::stdin().is_terminal() => {
            return Err("pipe the password in, or give --password-file".to_owned());
        }
        Some("-") => ("standard input".to_owned(), Box::new(std::io::stdin())),
        _ => (
            path.display().to_string(),
            Box::new(
                std::fs::File::open(path)
                    .map_err(|error| format!("cannot read {}: {error}", path.display()))?,
            ),
        ),
    };

    let mut bytes = Vec::new();
    // UTF-16 takes twice the space.
    reader
        .take(4 * PASSWORD_BYTES_MAX as u64)
        .read_to_end(&mut bytes)
        .map_err(|error| format!("cannot read {source}: {error}"))?;
    password_in(&bytes).map_err(|reason| format!("{source}: {reason}"))
}
