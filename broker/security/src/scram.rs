//! The keys of SCRAM (RFC 5802), as Kafka derives and stores them. Like Kafka, it does not normalise passwords.

use std::fmt;
use std::num::NonZeroU32;
use std::ops::RangeInclusive;

use aws_lc_rs::{digest, hmac, pbkdf2};

use crate::secret::is_same;

/// The iteration counts that Kafka accepts. The lowest is its default.
pub const ITERATIONS: RangeInclusive<i32> = 4096..=16384;
/// The length of the salts that Ottla generates.
pub const SALT_BYTES: usize = 32;

/// A SCRAM mechanism.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ScramMechanism {
    /// `SCRAM-SHA-256`.
    Sha256,
    /// `SCRAM-SHA-512`.
    Sha512,
}

impl ScramMechanism {
    /// Both mechanisms.
    pub const ALL: [Self; 2] = [Self::Sha256, Self::Sha512];

    /// The number in requests and metadata records.
    pub fn code(self) -> i8 {
        match self {
            Self::Sha256 => 1,
            Self::Sha512 => 2,
        }
    }

    /// The mechanism with this number.
    pub fn from_code(code: i8) -> Option<Self> {
        Self::ALL.into_iter().find(|mechanism| mechanism.code() == code)
    }

    /// The SASL name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Sha256 => "SCRAM-SHA-256",
            Self::Sha512 => "SCRAM-SHA-512",
        }
    }

    /// The mechanism with this name, in any case.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|mechanism| mechanism.name().eq_ignore_ascii_case(name))
    }

    /// RFC 5802's `SaltedPassword`, which is what AlterUserScramCredentials carries.
    pub fn salt_password(self, password: &str, salt: &[u8], iterations: i32) -> Vec<u8> {
        let algorithm = match self {
            Self::Sha256 => pbkdf2::PBKDF2_HMAC_SHA256,
            Self::Sha512 => pbkdf2::PBKDF2_HMAC_SHA512,
        };
        let iterations = u32::try_from(iterations).ok().and_then(NonZeroU32::new).unwrap_or(NonZeroU32::MIN);
        let mut salted = vec![0; self.algorithm().digest_algorithm().output_len()];
        pbkdf2::derive(algorithm, iterations, salt, password.as_bytes(), &mut salted);
        salted
    }

    fn algorithm(self) -> hmac::Algorithm {
        match self {
            Self::Sha256 => hmac::HMAC_SHA256,
            Self::Sha512 => hmac::HMAC_SHA512,
        }
    }

    pub(crate) fn hmac(self, key: &[u8], message: &[u8]) -> Vec<u8> {
        hmac::sign(&hmac::Key::new(self.algorithm(), key), message).as_ref().to_vec()
    }

    pub(crate) fn hash(self, bytes: &[u8]) -> Vec<u8> {
        digest::digest(self.algorithm().digest_algorithm(), bytes).as_ref().to_vec()
    }

    pub(crate) fn client_key(self, salted_password: &[u8]) -> Vec<u8> {
        self.hmac(salted_password, b"Client Key")
    }
}

impl fmt::Display for ScramMechanism {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A new salt from a source of random bits.
pub fn random_salt(random: impl FnMut() -> u64) -> Vec<u8> {
    std::iter::repeat_with(random).flat_map(u64::to_be_bytes).take(SALT_BYTES).collect()
}

/// What a broker stores to verify a password.
#[derive(Clone)]
pub struct Credential {
    /// The salt.
    pub salt: Vec<u8>,
    /// How often the password was hashed.
    pub iterations: i32,
    /// RFC 5802's `StoredKey`.
    pub stored_key: Vec<u8>,
    /// RFC 5802's `ServerKey`.
    pub server_key: Vec<u8>,
}

impl Credential {
    /// Derives the stored keys.
    pub fn new(mechanism: ScramMechanism, salted_password: &[u8], salt: &[u8], iterations: i32) -> Self {
        Self {
            salt: salt.to_vec(),
            iterations,
            stored_key: mechanism.hash(&mechanism.client_key(salted_password)),
            server_key: mechanism.hmac(salted_password, b"Server Key"),
        }
    }

    /// Stands in for the credential of an unknown user, so that a login fails in the same step and time as with a wrong
    /// password. It looks like `model`, whose secret key gives it the same salt on every attempt. No password matches it.
    pub(crate) fn decoy(mechanism: ScramMechanism, model: Option<Self>, user: &str) -> Self {
        let model = model.unwrap_or_else(|| Self::new(mechanism, b"", &[0; SALT_BYTES], *ITERATIONS.start()));
        let mut salt =
            ScramMechanism::Sha512.hmac(&mechanism.hmac(&model.server_key, b"Decoy Key"), user.as_bytes());
        salt.truncate(model.salt.len());
        Self { salt, iterations: model.iterations, stored_key: Vec::new(), server_key: Vec::new() }
    }

    /// Whether the credential was derived from `password`.
    pub fn verifies(&self, mechanism: ScramMechanism, password: &str) -> bool {
        let salted = mechanism.salt_password(password, &self.salt, self.iterations);
        is_same(&mechanism.hash(&mechanism.client_key(&salted)), &self.stored_key)
    }
}

impl fmt::Debug for Credential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credential").field("iterations", &self.iterations).finish_non_exhaustive()
    }
}
