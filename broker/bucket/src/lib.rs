//! [`env::Bucket`] on this machine: S3 and compatible stores, Google Cloud Storage, Azure Blob Storage, or a directory.
//!
//! Credentials come only from the source that the user names, and no error shows one.

mod blocking;
#[cfg(feature = "cloud")]
mod cloud;
mod directory;

use std::sync::Arc;

use credentials::{KeyError, Lookup};
use env::Bucket;

/// The key of the bucket and its prefix.
pub const URL: &str = "ottla.remote.url";
/// The key of the store's address.
pub const ENDPOINT: &str = "ottla.remote.endpoint";
/// The key of an S3 bucket's region.
pub const REGION: &str = "ottla.remote.region";
/// The key of an Azure container's storage account.
pub const AZURE_ACCOUNT: &str = "ottla.remote.azure.account";
/// The key of the file with the endpoint's CAs.
pub const TRUSTSTORE: &str = "ottla.remote.truststore.location";
/// The key of the file or directory with credentials.
pub const CREDENTIALS: &str = "ottla.remote.credentials.location";
/// The key that says where credentials come from.
pub const CREDENTIALS_SOURCE: &str = "ottla.remote.credentials.source";
/// The key of the proxy's address.
pub const PROXY: &str = "ottla.remote.proxy.url";
/// The key of the file or directory with the proxy's login.
pub const PROXY_CREDENTIALS: &str = "ottla.remote.proxy.credentials.location";
/// The key that names the KMS key or encryption scope of new objects.
pub const KMS_KEY: &str = "ottla.remote.kms.key";

const URL_FORMS: &str =
    "must be s3://BUCKET/PREFIX, gs://BUCKET/PREFIX, azure://CONTAINER/PREFIX or file:///DIR";

/// The bucket that these keys name, if any. It reads no file and sends no request, so a store cannot fail a start.
///
/// # Errors
/// A value is malformed. The reason follows the key's name in a sentence.
pub fn open(lookup: Lookup<'_>) -> Result<Option<Arc<dyn Bucket>>, KeyError> {
    let given = |key: &str| lookup(key).filter(|value| !value.is_empty());
    let Some(url) = given(URL) else { return Ok(None) };
    match url.split_once("://") {
        Some(("file", _)) if given(KMS_KEY).is_some() => {
            Err(KeyError::new(KMS_KEY, "cannot encrypt a directory; remove it, and encrypt the volume"))
        }
        Some(("file", path)) if path.starts_with('/') => {
            Ok(Some(Arc::new(directory::Directory::new(path.into()))))
        }
        #[cfg(feature = "cloud")]
        Some((scheme, path)) => {
            Ok(Some(Arc::new(cloud::Cloud::new(cloud::Settings::read(scheme, path, &given)?))))
        }
        #[cfg(not(feature = "cloud"))]
        Some(("s3" | "gs" | "azure", _)) => Err(KeyError::new(
            URL,
            "must be file:///DIR in this build, which omits object stores to compile sooner; for those, install Ottla",
        )),
        _ => Err(KeyError::new(URL, URL_FORMS)),
    }
}
