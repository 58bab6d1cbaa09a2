//! The keys that name a bucket in an object store. An error repeats no value, because a URL may hold a password.

use std::path::PathBuf;

use credentials::{KeyError, Lookup};
use url::Url;

use super::proxy::ProxyAddress;
use crate::{
    AZURE_ACCOUNT, CREDENTIALS, CREDENTIALS_SOURCE, ENDPOINT, KMS_KEY, PROXY, PROXY_CREDENTIALS, REGION,
    TRUSTSTORE, URL, URL_FORMS,
};

/// Stores allow keys of 1,024 bytes, and ours need about 120.
const PREFIX_BYTES_MAX: usize = 800;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Provider {
    S3,
    Google,
    Azure,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Source {
    /// A node that is only a controller needs no file.
    File(Option<PathBuf>),
    Environment,
    WorkloadIdentity,
}

#[derive(Debug)]
pub(crate) struct Settings {
    pub(super) url: String,
    pub(super) provider: Provider,
    pub(super) bucket: String,
    /// Empty, or ending with a slash.
    pub(super) prefix: String,
    /// Without a trailing slash.
    pub(super) endpoint: Option<String>,
    pub(super) region: Option<String>,
    pub(super) account: Option<String>,
    pub(super) truststore: Option<PathBuf>,
    pub(super) source: Source,
    pub(super) proxy: Option<ProxyAddress>,
    pub(super) proxy_credentials: Option<PathBuf>,
    pub(super) kms_key: Option<String>,
}

/// Whether it can be part of a host name and of a path.
pub(super) fn is_name(text: &str) -> bool {
    text.len() <= 255
        && text.starts_with(|it: char| it.is_ascii_alphanumeric())
        && text.chars().all(|it| it.is_ascii_alphanumeric() || "-._".contains(it))
}

impl Settings {
    pub(crate) fn read(scheme: &str, path: &str, given: Lookup<'_>) -> Result<Self, KeyError> {
        let provider = match scheme {
            "s3" => Provider::S3,
            "gs" => Provider::Google,
            "azure" => Provider::Azure,
            _ => return Err(KeyError::new(URL, URL_FORMS)),
        };
        let path = path.trim_end_matches('/');
        let (bucket, prefix) = path
            .split_once('/')
            .map_or((path, String::new()), |(bucket, prefix)| (bucket, format!("{prefix}/")));
        if !is_name(bucket) {
            return Err(KeyError::new(
                URL,
                format!(
                    "must name a bucket after {scheme}://; the store's address and the credentials are separate settings"
                ),
            ));
        }
        let is_folder = |name: &str| {
            !matches!(name, "" | "." | "..")
                && !name.contains(|it: char| it.is_control() || "?#%\\".contains(it))
        };
        if prefix.len() > PREFIX_BYTES_MAX || !prefix.split_terminator('/').all(is_folder) {
            return Err(KeyError::new(
                URL,
                format!(
                    "must have a prefix of at most {PREFIX_BYTES_MAX} bytes, without ?, #, %, \\, //, /./ or /../"
                ),
            ));
        }
        let name = |key| match given(key) {
            Some(value) if !is_name(&value) => {
                Err(KeyError::new(key, "must be a name of letters, digits and hyphens"))
            }
            value => Ok(value),
        };
        let source = match given(CREDENTIALS_SOURCE).as_deref() {
            None | Some("file") => Source::File(given(CREDENTIALS).map(Into::into)),
            Some("environment") => Source::Environment,
            Some("workload-identity") => Source::WorkloadIdentity,
            Some(_) => {
                return Err(KeyError::new(
                    CREDENTIALS_SOURCE,
                    "must be file, environment or workload-identity",
                ));
            }
        };
        if given(PROXY_CREDENTIALS).is_some() && given(PROXY).is_none() {
            return Err(KeyError::new(PROXY_CREDENTIALS, "needs the URL of a proxy; set that too"));
        }

        Ok(Self {
            url: format!("{scheme}://{path}"),
            provider,
            bucket: bucket.to_owned(),
            prefix,
            endpoint: given(ENDPOINT).as_deref().map(endpoint).transpose()?,
            region: name(REGION)?,
            account: name(AZURE_ACCOUNT)?,
            truststore: given(TRUSTSTORE).map(Into::into),
            source,
            proxy: given(PROXY).as_deref().map(ProxyAddress::parse).transpose()?,
            proxy_credentials: given(PROXY_CREDENTIALS).map(Into::into),
            kms_key: given(KMS_KEY).map(|name| kms_key(provider, name)).transpose()?,
        })
    }
}

fn endpoint(text: &str) -> Result<String, KeyError> {
    let is_valid = |url: &Url| {
        matches!(url.scheme(), "http" | "https")
            && !text.contains(['@', '?', '#'])
            && url.as_str().parse::<hyper::Uri>().is_ok()
    };
    let url = Url::parse(text).ok().filter(is_valid).map(|url| url.as_str().trim_end_matches('/').to_owned());
    url.ok_or_else(|| {
        KeyError::new(ENDPOINT, "must be an https:// or http:// URL without a user name or a query")
    })
}

fn kms_key(provider: Provider, name: String) -> Result<String, KeyError> {
    let has_only = |others: &str| name.chars().all(|it| it.is_ascii_alphanumeric() || others.contains(it));
    let expected = match provider {
        Provider::S3 if !has_only("._:/-") => "the id, ARN or alias of a KMS key",
        Provider::Google if !has_only("._:/-") || !name.starts_with("projects/") => {
            "projects/PROJECT/locations/LOCATION/keyRings/RING/cryptoKeys/KEY"
        }
        Provider::Azure if !has_only("-") => "the name of an encryption scope of the storage account",
        _ => return Ok(name),
    };
    Err(KeyError::new(KMS_KEY, format!("must be {expected}")))
}
