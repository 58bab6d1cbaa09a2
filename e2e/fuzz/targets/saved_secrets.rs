//! The operator's secrets in a bucket. An input is both a stored entry, and the text of one.

#![no_main]

use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;
use plan::kinds::users::SavedCredentials;
use plan::objects::secret_backup::{CAS_ENTRY, Cipher};

const STORED: &[u8] = b"OTSB1original\n0123456789ab and a ciphertext with its tag";
const CREDENTIALS: &[u8] = br#"{"data":{"password":"p"},"renewal":"1","certificates":[]}"#;

fn cipher(cluster_uid: &str) -> Cipher {
    let entries = [("key".to_owned(), "k".repeat(32))].into();
    Cipher::new(cluster_uid, "backup-key", Some(&entries)).expect("the key is long enough")
}

fuzz_target!(init: seeds::numbered(&[STORED, CREDENTIALS]), |input: &[u8]| {
    let Some((_, input)) = input.split_first() else { return };
    let rebuilt = cipher("rebuilt");
    assert!(!matches!(rebuilt.inherited(CAS_ENTRY, input), Ok(Some(_))), "no entry is accepted without the key");

    let text = String::from_utf8_lossy(input);
    let stored = cipher("original").encrypt(CAS_ENTRY, &text).expect("any text can be encrypted");
    assert_eq!(rebuilt.inherited(CAS_ENTRY, &stored), Ok(Some(text.to_string())));
    let _ = SavedCredentials::parse(&text);
});
