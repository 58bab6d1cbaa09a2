//! The operator's secrets in a cluster's bucket: their names and their encryption (`docs/backup/back-up.md`).
//!
//! Each entry is one object, which every change replaces, so a rebuild gets the newest whatever its recovery point is. An
//! entry names the `KafkaCluster` that saved it, and only another one restores it. Otherwise deleting a Secret would bring
//! the same password back, where the manual promises a new one.
//!
//! The cipher is AES-256-GCM with a random nonce, and its key comes from the user's through HKDF-SHA256. The stored form is
//! `OTSB1`, the cluster's UID, a line feed, the nonce and the ciphertext. The entry's name and that header are authenticated,
//! so that one user's entry cannot be passed off as another's.

use std::collections::BTreeMap;
use std::fmt;

use aws_lc_rs::aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey};
use aws_lc_rs::digest::{SHA256, digest};
use aws_lc_rs::error::Unspecified;
use aws_lc_rs::hkdf::{HKDF_SHA256, Salt};

use crate::Reason;

/// The entry with the listener CA and the clients CA.
pub const CAS_ENTRY: &str = "cas";
/// The entry with the list of refused certificates. It is saved before [`CAS_ENTRY`], and restored before it.
pub const REFUSED_ENTRY: &str = "refused-certificates";

const MAGIC: &str = "OTSB1";
const KEY: &str = "key";
const PREVIOUS_KEY: &str = "previous-key";
const KEY_CHARS_MIN: usize = 32;

/// Why secrets cannot be saved or restored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecretBackupError {
    /// The reason in a condition.
    pub reason: Reason,
    /// What failed, and what to do.
    pub message: String,
}

impl SecretBackupError {
    /// Whether it lasts until a person acts.
    pub fn is_stalled(&self) -> bool {
        !matches!(self.reason, Reason::SecretBackupFails)
    }

    /// A request failed, and is retried.
    pub fn transient(what: &str, error: &dyn fmt::Display) -> Self {
        Self { reason: Reason::SecretBackupFails, message: format!("failed to {what}; retrying: {error}") }
    }
}

/// Encrypts and decrypts the entries of one `KafkaCluster`. Its `Debug` shows no key.
#[derive(Clone, PartialEq, Eq)]
pub struct Cipher {
    secret_name: String,
    cluster_uid: String,
    key: [u8; 32],
    previous_key: Option<[u8; 32]>,
}

impl fmt::Debug for Cipher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cipher").field("secret_name", &self.secret_name).finish_non_exhaustive()
    }
}

impl Cipher {
    /// From the entries of the key's Secret, which are `None` if it does not exist.
    ///
    /// # Errors
    /// The Secret has no usable key.
    pub fn new(
        cluster_uid: &str,
        secret_name: &str,
        entries: Option<&BTreeMap<String, String>>,
    ) -> Result<Self, SecretBackupError> {
        let Some(entries) = entries else {
            let message = format!(
                "spec.remoteStorage.secretBackupKey needs Secret {secret_name}, which does not exist: create it in the \
                 cluster's namespace, for a rebuild with the key that the backup was made with"
            );
            return Err(SecretBackupError { reason: Reason::SecretNotFound, message });
        };

        // An editor or `echo` adds a byte order mark or a line ending, which must not make it another key.
        let text = |name: &str| Some(entries.get(name)?.trim_start_matches('\u{feff}').trim());
        let Some(key) = text(KEY).filter(|key| key.chars().count() >= KEY_CHARS_MIN) else {
            let message = format!(
                "Secret {secret_name} needs an entry '{KEY}' with a text of at least {KEY_CHARS_MIN} random characters, \
                 as from: openssl rand -base64 32"
            );
            return Err(SecretBackupError { reason: Reason::WrongBackupKey, message });
        };

        Ok(Self {
            secret_name: secret_name.to_owned(),
            cluster_uid: cluster_uid.to_owned(),
            key: derive(key),
            previous_key: text(PREVIOUS_KEY).map(derive),
        })
    }

    /// The stored form of an entry.
    ///
    /// # Errors
    /// The system gives no random numbers.
    pub fn encrypt(&self, name: &str, plaintext: &str) -> Result<Vec<u8>, SecretBackupError> {
        let failed = |error: Unspecified| SecretBackupError::transient("encrypt a secret", &error);
        let header = self.header();
        let key = RandomizedNonceKey::new(&AES_256_GCM, &self.key).map_err(failed)?;

        let mut text = plaintext.as_bytes().to_vec();
        let context = Aad::from([header.as_bytes(), name.as_bytes()].concat());
        let nonce = key.seal_in_place_append_tag(context, &mut text).map_err(failed)?;
        Ok([header.as_bytes(), nonce.as_ref(), &text].concat())
    }

    /// Whether a stored entry is what this cluster would save with its current key.
    pub fn is_current(&self, name: &str, stored: &[u8], plaintext: &str) -> bool {
        self.is_own(stored) && decrypt(&self.key, name, stored).is_some_and(|text| text == plaintext)
    }

    /// The text of an entry that an earlier `KafkaCluster` has saved; `None` if this one has.
    ///
    /// # Errors
    /// The key does not open it.
    pub fn inherited(&self, name: &str, stored: &[u8]) -> Result<Option<String>, SecretBackupError> {
        if self.is_own(stored) {
            return Ok(None);
        }
        self.open(name, stored).map(Some)
    }

    /// The text of an entry, whichever `KafkaCluster` has saved it.
    ///
    /// # Errors
    /// The key does not open it.
    pub fn open(&self, name: &str, stored: &[u8]) -> Result<String, SecretBackupError> {
        let mut keys = [&self.key].into_iter().chain(&self.previous_key);
        keys.find_map(|key| decrypt(key, name, stored)).ok_or_else(|| SecretBackupError {
            reason: Reason::WrongBackupKey,
            message: format!(
                "the key in Secret {} does not decrypt secrets/{name} in the bucket, or that object is corrupt: put the key \
                 that the backup was made with into the entry '{KEY}' or '{PREVIOUS_KEY}'",
                self.secret_name
            ),
        })
    }

    /// Checks that a cluster which has restored no secrets may save `plaintext` in place of a stored entry.
    ///
    /// # Errors
    /// That may be the only copy of an earlier cluster's secret, as after a rebuild that lacked the key.
    pub fn check_replacement(
        &self,
        name: &str,
        stored: &[u8],
        plaintext: &str,
    ) -> Result<(), SecretBackupError> {
        if self.inherited(name, stored).is_ok_and(|text| text.is_none_or(|text| text == plaintext)) {
            return Ok(());
        }

        let message = format!(
            "nothing replaces secrets/{name} in the bucket, which is from an earlier KafkaCluster: restore those secrets as \
             docs/backup/back-up.md#keep-the-cas-and-passwords describes, or delete secrets/ in the bucket to give them up"
        );
        Err(SecretBackupError { reason: Reason::OtherSecretsInBucket, message })
    }

    /// Changes with the key, the cluster and the text, and reveals none of them.
    pub fn fingerprint(&self, plaintext: Option<&str>) -> String {
        hex_digest(&[&self.key, self.header().as_bytes(), plaintext.unwrap_or_default().as_bytes()].concat())
    }

    fn header(&self) -> String {
        format!("{MAGIC}{}\n", self.cluster_uid)
    }

    fn is_own(&self, stored: &[u8]) -> bool {
        stored.starts_with(self.header().as_bytes())
    }
}

/// The name of a user's entry. `namespace` is `None` for the cluster's own, whichever that is after a rebuild.
pub(crate) fn user_entry(namespace: Option<&str>, resource: &str, principal: &str) -> String {
    let identity = format!("{}/{resource}/{principal}", namespace.unwrap_or_default());
    format!("user-{}", hex_digest(identity.as_bytes()))
}

fn hex_digest(bytes: &[u8]) -> String {
    digest(&SHA256, bytes).as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}

fn derive(text: &str) -> [u8; 32] {
    let mut key = [0; 32];
    let extracted = Salt::new(HKDF_SHA256, b"ottla.dev/secret-backup").extract(text.as_bytes());
    let expanded = extracted.expand(&[b"AES-256-GCM"], HKDF_SHA256).and_then(|output| output.fill(&mut key));
    expanded.expect("SHA-256 gives 32 bytes");
    key
}

fn decrypt(key: &[u8; 32], name: &str, stored: &[u8]) -> Option<String> {
    let header_end = stored.iter().position(|byte| *byte == b'\n')? + 1;
    let (header, rest) = stored.split_at(header_end);
    let (nonce, ciphertext) = rest.split_first_chunk::<NONCE_LEN>()?;

    let key = RandomizedNonceKey::new(&AES_256_GCM, key).ok()?;
    let context = Aad::from([header, name.as_bytes()].concat());
    let mut text = ciphertext.to_vec();
    let plaintext = key.open_in_place(Nonce::from(nonce), context, &mut text).ok()?;
    String::from_utf8(plaintext.to_vec()).ok()
}

/// What the controller of users needs to know of a cluster with `secretBackupKey`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecretBackup {
    /// The cipher, or why there is none.
    pub cipher: Result<Cipher, SecretBackupError>,
    /// Whether the bucket had the secrets of an earlier `KafkaCluster`.
    pub restores: bool,
    /// Where changes are saved; `None` in a drill, and until the cluster has its bucket and its secrets.
    pub location: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: &str = "0123456789abcdefghijklmnopqrstuv";
    const OTHER: &str = "vutsrqponmlkjihgfedcba9876543210";

    fn cipher(cluster: &str, entries: &[(&str, &str)]) -> Result<Cipher, SecretBackupError> {
        let entries = entries.iter().map(|(name, text)| (name.to_string(), text.to_string())).collect();
        Cipher::new(cluster, "backup-key", Some(&entries))
    }

    #[test]
    fn only_another_cluster_with_the_key_gets_an_entry() {
        let original = cipher("a", &[(KEY, ONE)]).unwrap();
        let stored = original.encrypt("cas", "hunter2").unwrap();
        assert!(!String::from_utf8_lossy(&stored).contains("hunter2"));
        assert!(original.is_current("cas", &stored, "hunter2"));
        assert_eq!(original.inherited("cas", &stored), Ok(None));

        let as_saved = format!("\u{feff}{ONE}\r\n");
        for entries in [&[(KEY, ONE)][..], &[(KEY, &as_saved)], &[(KEY, OTHER), (PREVIOUS_KEY, ONE)]] {
            let rebuilt = cipher("b", entries).unwrap();
            assert_eq!(rebuilt.inherited("cas", &stored).unwrap().as_deref(), Some("hunter2"));
            assert!(!rebuilt.is_current("cas", &stored, "hunter2"));
        }

        let error = cipher("b", &[(KEY, OTHER)]).unwrap().inherited("cas", &stored).unwrap_err();
        assert_eq!(error.reason, Reason::WrongBackupKey);
        assert!(
            !cipher("a", &[(KEY, OTHER), (PREVIOUS_KEY, ONE)]).unwrap().is_current("cas", &stored, "hunter2")
        );
    }

    #[test]
    fn a_changed_or_renamed_entry_is_refused() {
        let stored = cipher("a", &[(KEY, ONE)]).unwrap().encrypt("cas", "text").unwrap();
        let rebuilt = cipher("uid", &[(KEY, ONE)]).unwrap();
        assert!(rebuilt.inherited("user-1", &stored).is_err());

        for position in 0..stored.len() {
            let mut changed = stored.clone();
            changed[position] ^= 1;
            assert!(rebuilt.inherited("cas", &changed).is_err(), "{position}");
            assert!(rebuilt.inherited("cas", &stored[..position]).is_err(), "{position}");
        }
    }

    #[test]
    fn another_clusters_entry_is_replaced_only_by_the_same_text() {
        let stored = cipher("a", &[(KEY, ONE)]).unwrap().encrypt("cas", "old").unwrap();
        for (cluster, key, text, is_allowed) in [
            ("a", OTHER, "new", true),
            ("b", ONE, "old", true),
            ("b", ONE, "new", false),
            ("b", OTHER, "old", false),
        ] {
            let outcome = cipher(cluster, &[(KEY, key)]).unwrap().check_replacement("cas", &stored, text);
            assert_eq!(outcome.is_ok(), is_allowed, "{cluster} {key} {text}");
        }
    }

    #[test]
    fn a_missing_or_short_key_is_named() {
        assert_eq!(Cipher::new("a", "backup-key", None).unwrap_err().reason, Reason::SecretNotFound);
        for entries in [&[(KEY, "password")][..], &[("Key", ONE)]] {
            let error = cipher("a", entries).unwrap_err();
            assert!(error.is_stalled() && error.message.contains("at least 32"), "{error:?}");
        }
    }
}
