//! How the listings of the clusters' buckets fall short, as those of real stores do.

use std::hash::{DefaultHasher, Hash, Hasher};

/// Which names listings leave out. They are always the same ones.
#[derive(Clone, Copy, Debug)]
pub struct Omission {
    /// Only the folders that start with this are affected.
    pub prefix: &'static str,
    pub percent: u64,
    /// Selects the names.
    pub salt: u64,
}

impl Omission {
    /// Whether a listing of `folder` leaves out `name`.
    pub fn omits(&self, folder: &str, name: &str) -> bool {
        let mut hasher = DefaultHasher::new();
        (self.salt, folder, name).hash(&mut hasher);
        folder.starts_with(self.prefix) && hasher.finish() % 100 < self.percent
    }
}
