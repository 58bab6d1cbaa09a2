//! Files that hold one password.

use security::Secret;

/// The longest password.
pub const PASSWORD_BYTES_MAX: usize = 4096;

/// The password in a file's contents, without a byte order mark and final line breaks.
///
/// # Errors
/// The contents are not one line of text.
pub fn password_in(bytes: &[u8]) -> Result<Secret, String> {
    let text = crate::text::decode(bytes)?;
    let password = text.trim_end_matches(['\r', '\n']);
    if (1..=PASSWORD_BYTES_MAX).contains(&password.len()) && !password.contains(['\r', '\n']) {
        Ok(password.into())
    } else {
        Err(format!("the password must be one line of 1 to {PASSWORD_BYTES_MAX} bytes"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_the_files_one_line() {
        for bytes in [&b"a b"[..], b"a b\r\n", b"\xef\xbb\xbfa b\n\n", b"\xff\xfea\0 \0b\0\r\0\n\0"] {
            assert_eq!(password_in(bytes).unwrap().expose(), "a b");
        }
        for bytes in [&b"\n"[..], b"a\nb", &[b'a'; 5000]] {
            assert!(password_in(bytes).unwrap_err().contains("must be one line"));
        }
    }
}
