//! Kafka's UUID: 16 bytes, written as 22 characters of URL-safe base64 without padding.

use std::fmt;
use std::str::FromStr;

use base64::Engine;
use base64::alphabet::URL_SAFE;
use base64::engine::general_purpose::{GeneralPurpose, NO_PAD};

/// Like Java's decoder, this ignores the four unused bits of the last character, which hand-picked ids often set.
const BASE64: GeneralPurpose = GeneralPurpose::new(&URL_SAFE, NO_PAD.with_decode_allow_trailing_bits(true));
const TEXT_LEN: usize = 22;

/// A topic id, directory id, cluster id or incarnation id.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Uuid(pub [u8; 16]);

/// The text is not 22 characters of URL-safe base64 for 16 bytes.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is not a Kafka UUID (22 characters of URL-safe base64)")]
pub struct InvalidUuid(pub String);

impl Uuid {
    /// "None", and as a directory id MIGRATING.
    pub const ZERO: Uuid = Uuid([0; 16]);
    /// The topic id of `__cluster_metadata`; as a directory id UNASSIGNED.
    pub const ONE: Uuid = Uuid([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]);

    /// A random (version 4) id from 128 random bits, never one of the first hundred, which Kafka reserves, and never
    /// one whose text starts with a dash, which command lines take for an option.
    pub fn from_random(mut random_u64: impl FnMut() -> u64) -> Uuid {
        loop {
            let bits = u128::from(random_u64()) << 64 | u128::from(random_u64());
            let mut bytes = bits.to_be_bytes();
            bytes[6] = bytes[6] & 0x0f | 0x40;
            bytes[8] = bytes[8] & 0x3f | 0x80;
            let id = Uuid(bytes);
            if !id.to_string().starts_with('-') {
                return id;
            }
        }
    }

    /// Whether this is one of the first hundred ids, which are reserved for special meanings.
    pub fn is_reserved(self) -> bool {
        u128::from_be_bytes(self.0) < 100
    }
}

impl fmt::Display for Uuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = [0u8; TEXT_LEN];
        BASE64.encode_slice(self.0, &mut text).map_err(|_| fmt::Error)?;
        f.pad(std::str::from_utf8(&text).unwrap_or_default())
    }
}

impl fmt::Debug for Uuid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for Uuid {
    type Err = InvalidUuid;

    fn from_str(text: &str) -> Result<Self, InvalidUuid> {
        let invalid = || InvalidUuid(text.to_owned());
        // Java's decoder accepts the two padding characters.
        let digits = text.strip_suffix("==").unwrap_or(text).as_bytes();
        if digits.len() != TEXT_LEN {
            return Err(invalid());
        }
        let bytes = BASE64.decode(digits).map_err(|_| invalid())?;
        bytes.try_into().map(Uuid).map_err(|_| invalid())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_kafkas() {
        assert_eq!(Uuid::ONE.to_string(), "AAAAAAAAAAAAAAAAAAAAAQ");
        assert_eq!("AAAAAAAAAAAAAAAAAAAAAQ".parse(), Ok(Uuid::ONE));
        let id: Uuid = "MkU3OEVBNTcwNTJENDM2Qg".parse().unwrap();
        assert_eq!(id.to_string(), "MkU3OEVBNTcwNTJENDM2Qg");
        assert_eq!(&id.0, b"2E78EA57052D436B");
        assert!("short".parse::<Uuid>().is_err());
        assert!("MkU3OEVBNTcwNTJENDM2Q!".parse::<Uuid>().is_err());
    }

    #[test]
    fn trailing_bits_and_full_padding_are_accepted() {
        let id = Uuid(0x4a1a290a_5bacb5ea_cdba66de_ace9ded2_u128.to_be_bytes());
        for text in ["ShopClusterNumberOne0g", "ShopClusterNumberOne0k", "ShopClusterNumberOne0k=="] {
            assert_eq!(text.parse(), Ok(id), "{text}");
        }
        assert_eq!(id.to_string(), "ShopClusterNumberOne0g");
        assert_eq!("______________________".parse(), Ok(Uuid([0xff; 16])));
        assert_eq!(Uuid([0xfb; 16]).to_string(), "-_v7-_v7-_v7-_v7-_v7-w");
    }

    #[test]
    fn other_lengths_alphabets_and_padding_are_rejected() {
        for text in [
            "",
            "ShopClusterNumberOne0",
            "ShopClusterNumberOne0kA",
            "ShopClusterNumberOne0kAA",
            "ShopClusterNumberOne0k=",
            "ShopClusterNumberOne0k===",
            "ShopClusterNumberOne0=",
            "ShopClusterNumberOne==",
            "ShopClusterNumberOne====",
            "ShopCluster=umberOne0k",
            "ShopCluster+umberOne0k",
            "ShopCluster/umberOne0k",
            "ShopCluster umberOne0k",
            "ShopClusterNumberOne0k\n",
            "ShopClusterNumberOne\u{e9}",
        ] {
            assert_eq!(text.parse::<Uuid>(), Err(InvalidUuid(text.to_owned())));
        }
    }

    #[test]
    fn random_ids_are_version_4_and_round_trip() {
        let mut state = 7u64;
        for _ in 0..1000 {
            let id = Uuid::from_random(|| {
                state = state.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
                state
            });
            assert_eq!(id.to_string().parse(), Ok(id));
            assert_eq!(id.0[6] >> 4, 4);
            assert!(!id.is_reserved());
        }
    }
}
