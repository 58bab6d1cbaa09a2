//! The keys of delegation tokens and of the tokens of ServiceAccounts. Each is generated once and kept in the data directory.

use std::path::Path;
use std::{fs, io};

use render::TokenKey;

use super::{failed, write_private};
use crate::UpError;

pub(super) fn read_or_create(data_dir: &Path, file: &str) -> Result<TokenKey, UpError> {
    let path = data_dir.join(file);
    let bytes = match fs::read(&path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let key =
                plan::objects::pki::random_password().map_err(|error| failed("create", &path, &error))?;
            write_private(&path, &key)?;
            for written in [&path, data_dir] {
                fs::File::open(written)
                    .and_then(|file| file.sync_all())
                    .map_err(|error| failed("write", &path, &error))?;
            }
            key.into_bytes()
        }
        Err(error) => return Err(failed("read", &path, &error)),
    };
    let advice =
        "it holds no key: restore the file, or remove it for a new key, which invalidates all tokens";
    TokenKey::parse(&bytes).ok_or_else(|| failed("use", &path, &advice))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_is_kept_and_a_corrupt_one_is_not_replaced() {
        let [dir, other] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let key = read_or_create(dir.path(), TokenKey::FILE).unwrap();
        assert_eq!(read_or_create(dir.path(), TokenKey::FILE).unwrap(), key);
        assert_ne!(read_or_create(other.path(), TokenKey::FILE).unwrap(), key);
        for corrupt in [&b""[..], &[0; 32], &[0xff; 32]] {
            fs::write(dir.path().join(TokenKey::FILE), corrupt).unwrap();
            assert!(
                read_or_create(dir.path(), TokenKey::FILE).unwrap_err().to_string().contains("holds no key")
            );
        }
    }
}
