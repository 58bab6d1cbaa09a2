//! The four AES encryption types (RFCs 3962 and 8009), composed of library primitives.

use std::fmt;

use aes::cipher::{BlockCipherEncrypt, KeyInit, KeyIvInit};
use aes::{Aes128, Aes256};
use aws_lc_rs::hmac;
use cts::{CbcCs3, Decrypt, Encrypt};

use super::Random;
use crate::secret::is_same;

const BLOCK: usize = 16;
/// The last byte of a derivation's label, for the three keys of a usage.
const FOR_CHECKSUM: u8 = 0x99;
const FOR_ENCRYPTION: u8 = 0xAA;
const FOR_INTEGRITY: u8 = 0x55;
const LENGTH_IS_CHECKED: &str = "a key has the length of its type";

/// What a key is used for. Each usage has keys of its own.
#[derive(Clone, Copy)]
pub(super) enum Usage {
    Timestamp = 1,
    Ticket = 2,
    AsReply = 3,
    TgsChecksum = 6,
    TgsAuthenticator = 7,
    TgsReply = 8,
    Authenticator = 11,
    ApReply = 12,
    AcceptorWrap = 22,
    InitiatorWrap = 24,
}

/// The number of an encryption type, supported or not.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EncryptionType(pub i32);

impl EncryptionType {
    /// The supported types, in order of preference.
    pub const AES: [Self; 4] = [Self(18), Self(20), Self(17), Self(19)];

    /// Completes "the ticket uses …" for a type that is not supported.
    pub(super) fn refusal(self) -> String {
        let kind = if matches!(self.0, 1..=3 | 5..=8 | 16 | 23 | 24) { "weak" } else { "unsupported" };
        format!(
            "the {kind} encryption type {self}; enable AES for the account (msDS-SupportedEncryptionTypes in Active \
             Directory) and export its keytab again"
        )
    }

    fn key_length(self) -> usize {
        if matches!(self.0, 18 | 20) { 32 } else { 16 }
    }

    fn has_sha2(self) -> bool {
        self.0 >= 19
    }

    /// The algorithm, and the length to which its result is truncated.
    fn mac(self) -> (hmac::Algorithm, usize) {
        match self.0 {
            19 => (hmac::HMAC_SHA256, 16),
            20 => (hmac::HMAC_SHA384, 24),
            _ => (hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, 12),
        }
    }

    pub(super) fn checksum_type(self) -> i32 {
        if self.has_sha2() { self.0 } else { self.0 - 2 }
    }
}

impl fmt::Display for EncryptionType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.0 {
            1 => "des-cbc-crc (DES)",
            2 => "des-cbc-md4 (DES)",
            3 => "des-cbc-md5 (DES)",
            16 => "des3-cbc-sha1 (3DES)",
            17 => "aes128-cts-hmac-sha1-96",
            18 => "aes256-cts-hmac-sha1-96",
            19 => "aes128-cts-hmac-sha256-128",
            20 => "aes256-cts-hmac-sha384-192",
            23 => "rc4-hmac (RC4)",
            24 => "rc4-hmac-exp (RC4)",
            25 => "camellia128-cts-cmac",
            26 => "camellia256-cts-cmac",
            number => return write!(f, "number {number}"),
        })
    }
}

/// A key of a supported type. `Debug` hides it.
#[derive(Clone)]
pub(super) struct Key {
    kind: EncryptionType,
    bytes: Vec<u8>,
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "[hidden {} key]", self.kind)
    }
}

impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        self.kind == other.kind && is_same(&self.bytes, &other.bytes)
    }
}

fn random_bytes(count: usize, random: Random<'_>) -> Vec<u8> {
    (0..count / 8).flat_map(|_| random().to_be_bytes()).collect()
}

impl Key {
    /// The error completes "the ticket uses …".
    pub(super) fn new(kind: EncryptionType, bytes: &[u8]) -> Result<Self, String> {
        if !EncryptionType::AES.contains(&kind) {
            return Err(kind.refusal());
        }
        if bytes.len() != kind.key_length() {
            return Err(format!("an {kind} key of the wrong length"));
        }
        Ok(Self { kind, bytes: bytes.to_vec() })
    }

    /// `kind` must be supported.
    pub(super) fn random(kind: EncryptionType, random: Random<'_>) -> Self {
        Self { kind, bytes: random_bytes(kind.key_length(), random) }
    }

    pub(super) fn kind(&self) -> EncryptionType {
        self.kind
    }

    pub(super) fn expose(&self) -> &[u8] {
        &self.bytes
    }

    /// `plain` must not be empty.
    pub(super) fn encrypt(&self, usage: Usage, plain: &[u8], random: Random<'_>) -> Vec<u8> {
        let confounded = [&random_bytes(BLOCK, random), plain].concat();
        let mut cipher = confounded.clone();
        let key = self.derive(usage, FOR_ENCRYPTION);
        match key.len() {
            16 => stealing::<CbcCs3<Aes128>>(&key).encrypt(&mut cipher),
            _ => stealing::<CbcCs3<Aes256>>(&key).encrypt(&mut cipher),
        }
        .expect("the confounder fills a block");
        cipher.extend(self.integrity(usage, &confounded, &cipher));
        cipher
    }

    /// `None` if the key is wrong or the message was changed.
    pub(super) fn decrypt(&self, usage: Usage, message: &[u8]) -> Option<Vec<u8>> {
        let length = message.len().checked_sub(self.kind.mac().1).filter(|length| *length > BLOCK)?;
        let (cipher, mac) = message.split_at(length);
        let mut confounded = cipher.to_vec();
        let key = self.derive(usage, FOR_ENCRYPTION);
        match key.len() {
            16 => stealing::<CbcCs3<Aes128>>(&key).decrypt(&mut confounded),
            _ => stealing::<CbcCs3<Aes256>>(&key).decrypt(&mut confounded),
        }
        .ok()?;
        is_same(&self.integrity(usage, &confounded, cipher), mac).then(|| confounded.split_off(BLOCK))
    }

    pub(super) fn checksum(&self, usage: Usage, parts: &[&[u8]]) -> Vec<u8> {
        self.hmac(&self.derive(usage, FOR_CHECKSUM), parts, self.kind.mac().1)
    }

    /// The older types authenticate the plain text, the newer ones the cipher text.
    fn integrity(&self, usage: Usage, confounded: &[u8], cipher: &[u8]) -> Vec<u8> {
        let parts: &[&[u8]] = if self.kind.has_sha2() { &[&[0; BLOCK], cipher] } else { &[confounded] };
        self.hmac(&self.derive(usage, FOR_INTEGRITY), parts, self.kind.mac().1)
    }

    fn hmac(&self, key: &[u8], parts: &[&[u8]], length: usize) -> Vec<u8> {
        let mut context = hmac::Context::with_key(&hmac::Key::new(self.kind.mac().0, key));
        parts.iter().for_each(|part| context.update(part));
        context.sign().as_ref()[..length].to_vec()
    }

    fn derive(&self, usage: Usage, purpose: u8) -> Vec<u8> {
        let label = [0, 0, 0, usage as u8, purpose];
        if !self.kind.has_sha2() {
            return self.derive_with_aes(&label);
        }
        let length = if purpose == FOR_ENCRYPTION { self.bytes.len() } else { self.kind.mac().1 };
        self.hmac(&self.bytes, &[&[0, 0, 0, 1], &label, &[0], &(8 * length as u32).to_be_bytes()], length)
    }

    /// `DK` of RFC 3961.
    fn derive_with_aes(&self, label: &[u8]) -> Vec<u8> {
        let mut block = aes::Block::from(fold(label));
        let mut key = Vec::new();
        while key.len() < self.bytes.len() {
            match self.bytes.len() {
                16 => Aes128::new_from_slice(&self.bytes).expect(LENGTH_IS_CHECKED).encrypt_block(&mut block),
                _ => Aes256::new_from_slice(&self.bytes).expect(LENGTH_IS_CHECKED).encrypt_block(&mut block),
            }
            key.extend_from_slice(&block);
        }
        key
    }
}

/// CBC with ciphertext stealing. The confounder takes the place of an initialization vector.
fn stealing<Mode: KeyIvInit>(key: &[u8]) -> Mode {
    Mode::new_from_slices(key, &[0; BLOCK]).expect(LENGTH_IS_CHECKED)
}

/// The 128-fold of RFC 3961, for up to 8 bytes: copies, each rotated by 13 more bits, are added in ones' complement.
fn fold(label: &[u8]) -> [u8; BLOCK] {
    let bits = 8 * label.len();
    let mut value = label.iter().fold(0, |value, byte| value << 8 | u128::from(*byte));
    let mut copies = Vec::new();
    while copies.is_empty() || !copies.len().is_multiple_of(BLOCK) {
        copies.extend_from_slice(&value.to_be_bytes()[BLOCK - label.len()..]);
        value = (value >> 13 | value << (bits - 13)) & ((1 << bits) - 1);
    }

    let add = |sum: u128, block: &[u8; BLOCK]| {
        let (sum, carry) = sum.overflowing_add(u128::from_be_bytes(*block));
        sum + u128::from(carry)
    };
    copies.as_chunks().0.iter().fold(0, add).to_be_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hex(text: &str) -> Vec<u8> {
        (0..text.len())
            .step_by(2)
            .map(|index| u8::from_str_radix(&text[index..index + 2], 16).unwrap())
            .collect()
    }

    fn key(kind: i32, bytes: &str) -> Key {
        Key::new(EncryptionType(kind), &hex(bytes)).unwrap()
    }

    #[test]
    fn keys_are_derived_as_in_rfc_3962() {
        assert_eq!(fold(b"kerberos")[..], hex("6b65726265726f737b9b5b2b93132b93"));
        assert_eq!(
            key(17, "cdedb5281bb2f801565a1122b2563515").derive_with_aes(b"kerberos"),
            hex("42263c6e89f4fc28b8df68ee09799f15")
        );
        assert_eq!(
            key(18, "cdedb5281bb2f801565a1122b25635150ad1f7a04bb9f3a333ecc0e2e1f70837")
                .derive_with_aes(b"kerberos"),
            hex("fe697b52bc0d3ce14432ba036a92e65bbb52280990a2fa27883998d72af30161")
        );
    }

    #[test]
    fn messages_and_checksums_are_those_of_rfc_8009() {
        let short = key(19, "3705d96080c17728a0e800eab6e0d23c");
        let long = key(20, "6d404d37faf79f9df0d33568d320669800eb4836472ea8a026d16b7182460c52");
        let text: Vec<u8> = (0..21).collect();
        assert_eq!(short.checksum(Usage::Ticket, &[&text]), hex("d78367186643d67b411cba9139fc1dee"));
        assert_eq!(
            long.checksum(Usage::Ticket, &[&text]),
            hex("45ee791567eefca37f4ac1e0222de80d43c3bfa06699672a")
        );
        let message = hex("84d7f30754ed987bab0bf3506beb09cfb55402cef7e6877ce99e247e52d16ed4421dfdf8976c");
        assert_eq!(short.decrypt(Usage::Ticket, &message).unwrap(), text[..6]);
    }

    #[test]
    fn a_changed_or_truncated_message_is_refused() {
        for kind in EncryptionType::AES {
            let key = Key::random(kind, &mut || 7);
            for length in [1, 15, 16, 17, 32] {
                let message = key.encrypt(Usage::Ticket, &vec![3; length], &mut || 9);
                assert_eq!(key.decrypt(Usage::Ticket, &message), Some(vec![3; length]));
                assert_eq!(key.decrypt(Usage::AsReply, &message), None);
                for index in 0..message.len() {
                    let mut changed = message.clone();
                    changed[index] ^= 1;
                    assert_eq!(key.decrypt(Usage::Ticket, &changed), None);
                    assert_eq!(key.decrypt(Usage::Ticket, &message[..index]), None);
                }
            }
        }
    }
}
