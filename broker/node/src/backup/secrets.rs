//! AccessBackupSecret: an operator keeps its CAs and generated credentials in the bucket. It has no credentials for the
//! store, and the brokers have no key for what it keeps there.

use bytes::Bytes;
use controller::ApiError;
use env::Env;
use model::ErrorCode;
use wire::AccessBackupSecretRequest;

use super::Backup;
use super::manage::api_error;

const NAME_BYTES_MAX: usize = 128;
/// Twice the largest ConfigMap.
pub(crate) const CIPHERTEXT_BYTES_MAX: usize = 2 << 20;

impl<E: Env> Backup<E> {
    /// Returns the stored ciphertext for a read, and nothing for a write.
    pub(crate) async fn access_secret(&self, request: AccessBackupSecretRequest) -> Result<Bytes, ApiError> {
        let AccessBackupSecretRequest { name, is_write, ciphertext } = request;
        let is_name = (1..=NAME_BYTES_MAX).contains(&name.len())
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        if !is_name || ciphertext.len() > CIPHERTEXT_BYTES_MAX {
            let message = format!(
                "a secret has a name of up to {NAME_BYTES_MAX} letters, digits and '-', and at most \
                 {CIPHERTEXT_BYTES_MAX} bytes"
            );
            return Err(ApiError::new(ErrorCode::InvalidRequest, message));
        }

        let ownership = &self.remote.ownership;
        if !is_write {
            return ownership.read_secret(&name).await.map_err(|error| api_error(error.into()));
        }

        self.require_ownership().map_err(api_error)?;
        ownership.write_secret(&name, ciphertext).await.map_err(|error| api_error(error.into()))?;
        Ok(Bytes::new())
    }
}
