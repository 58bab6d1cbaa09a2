//! The bucket of a copy, and all requests that change it.

use std::collections::BTreeSet;
use std::fmt;

use bytes::Bytes;
use clap::Args;
use env::{BucketErrorKind, PutCondition};
use futures::future::try_join_all;
use remote::{FormatError, Garbage, Owner, PointIndex, keys};

use crate::operations::bucket::source::{Corruption, Source, checked, retrying};
use crate::terminal::failure::CommandError;

const HELP: &str = "ottla backups copy --help";
const CONCURRENT_DELETION_COUNT: usize = 16;

/// The options that name the copy's bucket. None is taken from the source.
#[derive(Debug, Args)]
pub(super) struct TargetArgs {
    /// The copy: a URL as for --url, or a directory that exists
    #[arg(long, value_name = "URL")]
    to: String,
    /// As --endpoint, for the copy
    #[arg(long, value_name = "URL")]
    to_endpoint: Option<String>,
    /// As --region, for the copy
    #[arg(long, value_name = "REGION")]
    to_region: Option<String>,
    /// As --azure-account, for the copy
    #[arg(long, value_name = "NAME")]
    to_azure_account: Option<String>,
    /// As --truststore, for the copy
    #[arg(long, value_name = "FILE")]
    to_truststore: Option<String>,
    /// As --credentials, for the copy
    #[arg(long, value_name = "PATH")]
    to_credentials: Option<String>,
    /// Where the copy's credentials come from [default: file with --to-credentials, else environment]
    #[arg(long, value_name = "SOURCE", value_parser = ["file", "environment", "workload-identity"])]
    to_credentials_source: Option<String>,
    /// As --proxy, for the copy
    #[arg(long, value_name = "URL")]
    to_proxy: Option<String>,
    /// As --proxy-credentials, for the copy
    #[arg(long, value_name = "PATH")]
    to_proxy_credentials: Option<String>,
    /// The KMS key or encryption scope of the copy's new objects
    #[arg(long, value_name = "KEY")]
    to_kms_key: Option<String>,
}

/// A copy that this run has [claimed](super::claim).
pub(super) struct Target {
    pub(super) bucket: Source,
    /// What this run has written as `owner`.
    pub(super) owner: Owner,
}

impl TargetArgs {
    pub(super) fn open(&self) -> Result<Source, CommandError> {
        let url = Some(crate::operations::bucket_url::bucket_url(&self.to)?);
        let implied = if self.to_credentials.is_some() { "file" } else { "environment" };
        let credentials_source = self.to_credentials_source.clone().or(Some(implied.to_owned()));

        let options = [
            (bucket::URL, "--to", &url),
            (bucket::ENDPOINT, "--to-endpoint", &self.to_endpoint),
            (bucket::REGION, "--to-region", &self.to_region),
            (bucket::AZURE_ACCOUNT, "--to-azure-account", &self.to_azure_account),
            (bucket::TRUSTSTORE, "--to-truststore", &self.to_truststore),
            (bucket::CREDENTIALS, "--to-credentials", &self.to_credentials),
            (bucket::CREDENTIALS_SOURCE, "--to-credentials-source", &credentials_source),
            (bucket::PROXY, "--to-proxy", &self.to_proxy),
            (bucket::PROXY_CREDENTIALS, "--to-proxy-credentials", &self.to_proxy_credentials),
            (bucket::KMS_KEY, "--to-kms-key", &self.to_kms_key),
        ];
        Source::open(&options, &|_| None, HELP)?
            .ok_or_else(|| CommandError::usage("--to names no bucket", HELP))
    }
}

/// An object, and the condition of a write that replaces exactly what was read.
pub(super) async fn read_for_update<T>(
    bucket: &Source,
    key: &str,
    decode: fn(&[u8]) -> Result<T, FormatError>,
) -> Result<(Result<T, Corruption>, PutCondition), CommandError> {
    let (bytes, version) = bucket.request(key, || bucket.0.get(key)).await?.unzip();
    let condition = version.map_or(PutCondition::IfAbsent, PutCondition::IfMatch);
    Ok((checked(key, bytes.map(|bytes| decode(&bytes))), condition))
}

impl Target {
    /// Fails if a restored cluster or a later run has claimed the copy.
    pub(super) async fn confirm_claim(&self) -> Result<(), CommandError> {
        match self.bucket.get(keys::OWNER, Owner::decode).await? {
            Ok(owner) if owner == self.owner => Ok(()),
            _ => Err(self.superseded()),
        }
    }

    pub(super) async fn put(
        &self,
        key: &str,
        bytes: Bytes,
        condition: PutCondition,
    ) -> Result<(), CommandError> {
        let written = retrying(|| self.bucket.0.put(key, vec![bytes.clone()], condition.clone())).await;
        let Err(error) = written else { return Ok(()) };
        if error.kind != BucketErrorKind::ConditionFailed {
            return Err(CommandError::new(format!("cannot write {key} in {self}: {error}"), HELP));
        }

        // An earlier attempt may have succeeded without a response.
        let is_stored = self.bucket.get(key, |stored| Ok(stored == bytes)).await? == Ok(true);
        if is_stored { Ok(()) } else { Err(self.superseded()) }
    }

    /// Changes the names in the index of the points, which is written anew if it is missing or corrupt.
    pub(super) async fn update_index(
        &self,
        change: impl FnOnce(&mut BTreeSet<String>),
    ) -> Result<(), CommandError> {
        let (stored, condition) =
            read_for_update(&self.bucket, keys::POINT_INDEX, PointIndex::decode).await?;
        let mut index = stored.clone().unwrap_or_default();
        change(&mut index.0);
        if stored.as_ref() == Ok(&index) {
            return Ok(());
        }

        self.confirm_claim().await?;
        self.put(keys::POINT_INDEX, index.encode(), condition).await
    }

    pub(super) async fn delete_all(&self, garbage: &[Garbage]) -> Result<(), CommandError> {
        for objects in garbage.chunks(CONCURRENT_DELETION_COUNT) {
            self.confirm_claim().await?;
            try_join_all(objects.iter().map(|object| self.delete(object.key()))).await?;
        }
        Ok(())
    }

    async fn delete(&self, key: &str) -> Result<(), CommandError> {
        retrying(|| self.bucket.0.delete(key)).await.map_err(|error| {
            let message = format!(
                "the points are copied, but --prune-older-than cannot delete {key} in {self}: {error}"
            );
            CommandError::new(message, HELP)
        })
    }

    fn superseded(&self) -> CommandError {
        let message = format!(
            "stopped, because a restored cluster or another 'ottla backups copy' has begun to write to {self}; run \
             one copy at a time"
        );
        CommandError::new(message, "")
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.bucket.0)
    }
}
