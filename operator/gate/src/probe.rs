//! Finds out whether a cluster knows a config key that it describes only once it is set.

use client::{AlterConfig, AlterConfigOp, Client, ClientError, ConfigResource};
use env::Env;
use model::ErrorCode;

/// Whether the cluster knows a cluster-wide default for which `{` is malformed. Any value is valid for an unknown key, so this
/// validates that one, and changes nothing.
///
/// # Errors
/// The request fails for another reason.
pub async fn knows_default<E: Env>(client: &Client<E>, key: &str) -> Result<bool, ClientError> {
    let malformed = AlterConfig { name: key.to_owned(), op: AlterConfigOp::Set, value: Some("{".to_owned()) };
    let changes = [(ConfigResource::broker(None), vec![malformed])].into();

    let outcomes = client.incremental_alter_configs(&changes, /* validate_only */ true).await;
    match outcomes.into_iter().try_for_each(|(_, outcome)| outcome) {
        Ok(()) => Ok(false),
        Err(error)
            if matches!(error.code(), Some(ErrorCode::InvalidConfig | ErrorCode::UnsupportedVersion)) =>
        {
            Ok(true)
        }
        Err(error) => Err(error),
    }
}
