//! The headers of an upload that `object_store` cannot send. They travel as an extension of its request, which
//! [`http`](super::http) then signs again.

use std::sync::Arc;

use hyper::HeaderMap;
use hyper::header::AUTHORIZATION;
use object_store::aws::{AwsAuthorizer, AwsCredential};
use object_store::azure::{AzureAuthorizer, AzureCredential};
use object_store::client::HttpRequest;

use super::error::BoxError;

pub(super) const S3_CRC32C: &str = "x-amz-checksum-crc32c";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Checksum {
    Md5,
    S3Crc32c,
    GoogleCrc32c,
}

/// The extension of an upload's request.
#[derive(Clone)]
pub(super) struct UploadHeaders {
    pub(super) headers: Vec<(&'static str, String)>,
    pub(super) signer: Signer,
}

impl UploadHeaders {
    /// Adds the headers, and replaces the signature.
    pub(super) fn apply(self, request: &mut HttpRequest) -> Result<(), BoxError> {
        for (name, value) in self.headers {
            request.headers_mut().insert(name, value.parse()?);
        }

        match self.signer {
            Signer::S3 { credential, region } => {
                let authorizer = AwsAuthorizer::new(&credential, "s3", &region).with_sign_payload(false);
                authorizer.try_authorize(request, None)?;
            }
            Signer::Azure { credential, account } => {
                request.headers_mut().remove(AUTHORIZATION);
                AzureAuthorizer::new(&credential, &account).try_authorize(request)?;
            }
            Signer::Google => {}
        }
        Ok(())
    }
}

#[derive(Clone)]
pub(super) enum Signer {
    S3 {
        credential: Arc<AwsCredential>,
        region: String,
    },
    Azure {
        credential: Arc<AzureCredential>,
        account: String,
    },
    /// Google's bearer token does not depend on the headers.
    Google,
}

/// The extension of a response that repeats the upload's CRC-32C.
#[derive(Clone, Copy)]
pub(super) struct CrcConfirmed;

impl CrcConfirmed {
    pub(super) fn from_response(headers: &HeaderMap) -> Option<Self> {
        headers.contains_key(S3_CRC32C).then_some(Self)
    }
}
