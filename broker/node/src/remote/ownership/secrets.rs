//! The objects in `secrets/`, which an operator has encrypted. Any cluster reads them, and only the owner writes them.

use bytes::Bytes;
use env::{Env, PutCondition};
use remote::keys;

use super::Ownership;
use crate::remote::{RemoteError, RemoteErrorKind};

impl<E: Env> Ownership<E> {
    /// Empty if there is none.
    pub(crate) async fn read_secret(&self, name: &str) -> Result<Bytes, RemoteError> {
        match self.store.get_bytes(&format!("{}{name}", keys::SECRETS), None).await {
            Err(error) if error.kind == RemoteErrorKind::Missing => Ok(Bytes::new()),
            read => read,
        }
    }

    /// An empty `ciphertext` withdraws the secret. That is a write and no deletion, so that a copy of the backup which
    /// has the secret loses it too.
    pub(crate) async fn write_secret(&self, name: &str, ciphertext: Bytes) -> Result<(), RemoteError> {
        self.confirm_ownership().await?;
        let key = format!("{}{name}", keys::SECRETS);
        self.store.put(&key, vec![ciphertext], PutCondition::Always).await.map(drop)
    }
}
