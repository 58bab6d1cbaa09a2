//! The encrypted secrets that an operator keeps in a cluster's bucket.

use bytes::Bytes;
use env::Env;
use wire::{AccessBackupSecretRequest, AccessBackupSecretResponse};

use crate::client::Route;
use crate::{Client, ClientError};

impl<E: Env> Client<E> {
    /// The ciphertext that is stored under a name; `None` if there is none, or it was withdrawn.
    pub async fn read_backup_secret(&self, name: &str) -> Result<Option<Bytes>, ClientError> {
        let request = AccessBackupSecretRequest { name: name.to_owned(), ..Default::default() };
        Ok(Some(self.access_backup_secret(request).await?).filter(|ciphertext| !ciphertext.is_empty()))
    }

    /// Replaces the ciphertext of a name; `None` withdraws it. Only the bucket's owner can.
    pub async fn write_backup_secret(
        &self,
        name: &str,
        ciphertext: Option<Bytes>,
    ) -> Result<(), ClientError> {
        let ciphertext = ciphertext.unwrap_or_default();
        let request = AccessBackupSecretRequest { name: name.to_owned(), is_write: true, ciphertext };
        self.access_backup_secret(request).await.map(drop)
    }

    async fn access_backup_secret(&self, request: AccessBackupSecretRequest) -> Result<Bytes, ClientError> {
        let check = |it: &AccessBackupSecretResponse| {
            ClientError::check(|| "the bucket".to_owned(), it.error_code, it.error_message.as_deref())
        };
        Ok(self.call(Route::Any, i16::MAX, |_| request.clone(), check).await?.ciphertext)
    }
}
