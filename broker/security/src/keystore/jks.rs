//! Java's JKS format: a list of entries, then a SHA-1 checksum that covers the store's password.

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA1_OUTPUT_LEN, digest};
use pkcs8::der::Decode;

use super::{CERTIFICATE, PRIVATE_KEY, pem};
use crate::Secret;
use crate::secret::is_same;

pub(super) const MAGIC: [u8; 4] = [0xfe, 0xed, 0xfe, 0xed];
/// The format hashes this text between the password and the entries.
const CHECKSUM_SALT: &[u8] = b"Mighty Aphrodite";
const KEY_TAG: u32 = 1;
const CERTIFICATE_TAG: u32 = 2;
const TIMESTAMP_BYTES: usize = 8;

struct Entry<'a> {
    encrypted_key: Option<&'a [u8]>,
    /// The key's chain, or one trusted certificate.
    certificates: Vec<&'a [u8]>,
}

/// The first private key that one of `passwords` decrypts, and its chain. The first password is the store's.
pub(super) fn key_and_chain(store: &[u8], passwords: &[Secret]) -> Result<String, String> {
    let entries = open(store, passwords.first().map_or("", Secret::expose), "ssl.keystore.password")?;
    let mut reason = "it has no private key with a certificate; check that it is not the trust store";
    for entry in entries.iter().filter(|entry| !entry.certificates.is_empty()) {
        let Some(encrypted) = entry.encrypted_key else { continue };
        if let Some(key) = passwords.iter().find_map(|password| decrypt(encrypted, password.expose())) {
            let chain: String = entry.certificates.iter().map(|der| pem(CERTIFICATE, der)).collect();
            return Ok(pem(PRIVATE_KEY, &key) + &chain);
        }
        reason = match passwords {
            [] => "its private key is encrypted; set ssl.keystore.password",
            _ => "its private key has a password of its own, and ssl.key.password is missing or wrong",
        };
    }
    Err(reason.to_owned())
}

/// Like Java, it trusts the certificate of a private key, but not the rest of its chain.
pub(super) fn trusted_certificates(store: &[u8], password: &str) -> Result<String, String> {
    let entries = open(store, password, "ssl.truststore.password")?;
    Ok(entries.iter().filter_map(|entry| Some(pem(CERTIFICATE, entry.certificates.first()?))).collect())
}

/// As in Java, the checksum is verified only with a password.
fn open<'a>(store: &'a [u8], password: &str, password_key: &str) -> Result<Vec<Entry<'a>>, String> {
    let corrupt = "it is a truncated or corrupt JKS file; copy it again, as a binary file";
    let mut reader = Reader(store);
    let entries = reader.entries().ok_or(corrupt)?;
    let content = &store[..store.len() - reader.0.len()];
    let checksum = reader.take(SHA1_OUTPUT_LEN).ok_or(corrupt)?;
    if !password.is_empty() && !is_same(&hash(password, &[CHECKSUM_SALT, content].concat()), checksum) {
        return Err(format!("its JKS checksum does not match; check {password_key}"));
    }
    Ok(entries)
}

/// The encrypted data is a salt, the key XORed with a chain of hashes that starts from the salt, and a hash of the key.
fn decrypt(der: &[u8], password: &str) -> Option<Vec<u8>> {
    let info = pkcs12::pbe_params::EncryptedPrivateKeyInfo::from_der(der).ok()?;
    let (salt, rest) = info.encrypted_data.as_bytes().split_first_chunk::<SHA1_OUTPUT_LEN>()?;
    let (encrypted, checksum) = rest.split_last_chunk::<SHA1_OUTPUT_LEN>()?;
    let stream = std::iter::successors(Some(hash(password, salt)), |block| Some(hash(password, block)));
    let key: Vec<u8> = encrypted.iter().zip(stream.flatten()).map(|(byte, mask)| byte ^ mask).collect();
    is_same(&hash(password, &key), checksum).then_some(key)
}

fn hash(password: &str, data: &[u8]) -> Vec<u8> {
    let mut input: Vec<u8> = password.encode_utf16().flat_map(u16::to_be_bytes).collect();
    input.extend(data);
    digest(&SHA1_FOR_LEGACY_USE_ONLY, &input).as_ref().to_vec()
}

/// The bytes that are not read yet.
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn entries(&mut self) -> Option<Vec<Entry<'a>>> {
        self.take(MAGIC.len())?;
        let version = self.number().filter(|version| matches!(version, 1 | 2))?;
        (0..self.number()?).map(|_| self.entry(version)).collect()
    }

    fn entry(&mut self, version: u32) -> Option<Entry<'a>> {
        let tag = self.number()?;
        let _alias = self.text()?;
        self.take(TIMESTAMP_BYTES)?;

        let (encrypted_key, count) = match tag {
            KEY_TAG => (Some(self.bytes()?), self.number()?),
            CERTIFICATE_TAG => (None, 1),
            _ => return None,
        };
        let certificates = (0..count).map(|_| {
            if version == 2 {
                let _certificate_type = self.text()?;
            }
            self.bytes()
        });
        Some(Entry { encrypted_key, certificates: certificates.collect::<Option<_>>()? })
    }

    fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(count)?;
        self.0 = rest;
        Some(taken)
    }

    fn number(&mut self) -> Option<u32> {
        Some(u32::from_be_bytes(self.take(4)?.try_into().ok()?))
    }

    fn text(&mut self) -> Option<&'a [u8]> {
        let length = u16::from_be_bytes(self.take(2)?.try_into().ok()?);
        self.take(length.into())
    }

    fn bytes(&mut self) -> Option<&'a [u8]> {
        let length = self.number()?;
        self.take(length as usize)
    }
}
