//! Tells an object that is corrupt in the store from one that was corrupted on its way.
//!
//! The difference costs records: a restore gives up whatever only a corrupt object names. A stored object arrives the same
//! every time, so it counts as corrupt only once two responses in a row have had the same bytes.

use std::fmt::Display;
use std::hash::{DefaultHasher, Hasher};

use crate::{RemoteError, RemoteErrorKind};

/// The responses for one object that could not be decoded.
#[derive(Default)]
pub struct CorruptReads {
    last_digest: Option<u64>,
}

impl CorruptReads {
    /// Whether no such response has arrived yet.
    pub fn is_empty(&self) -> bool {
        self.last_digest.is_none()
    }

    /// Takes in another such response, and returns what is known of the object now.
    pub fn add(&mut self, key: &str, response: &[u8], reason: &dyn Display) -> RemoteError {
        let mut hasher = DefaultHasher::new();
        hasher.write(response);
        let digest = hasher.finish();

        if self.last_digest.replace(digest) == Some(digest) {
            return RemoteError::corrupt(key, reason);
        }

        let message =
            format!("the object {key} was corrupted on its way from the store: {reason}; check the network");
        RemoteError::new(RemoteErrorKind::Unreachable, message)
    }
}
