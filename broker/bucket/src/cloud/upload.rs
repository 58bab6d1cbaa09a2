//! Uploads an object with a checksum that the store verifies, and with the KMS key.
//!
//! CRC-32C costs a small fraction of MD5, but not every store has it. Google gets CRC-32C, and Azure MD5. A store with
//! S3's API gets both at first. If its response repeats the CRC, it gets only that from then on; if it ignores or
//! refuses the CRC, only MD5. Object Lock accepts either.

use base64::prelude::{BASE64_STANDARD, Engine};
use md5::{Digest, Md5};
use object_store::path::Path;
use object_store::{PutMode, PutOptions, PutPayload, PutResult};

use super::error::{self, BoxError};
use super::settings::{Provider, Settings};
use super::store::{Credentials, Store};
use super::upload_headers::{Checksum, CrcConfirmed, S3_CRC32C, Signer, UploadHeaders};
use crate::blocking;

/// A larger upload is hashed on another thread.
const INLINE_BYTES_MAX: usize = 32 << 10;

impl Store {
    pub(super) async fn put(
        &self,
        settings: &Settings,
        path: &Path,
        payload: PutPayload,
        mode: PutMode,
    ) -> Result<PutResult, BoxError> {
        let send = |checksums| self.put_with(settings, path, payload.clone(), mode.clone(), checksums);
        let known = match settings.provider {
            Provider::S3 => self.s3_checksum.get().copied(),
            Provider::Google => Some(Checksum::GoogleCrc32c),
            Provider::Azure => Some(Checksum::Md5),
        };
        if let Some(checksum) = known {
            return send(vec![checksum]).await;
        }

        let written = match send(vec![Checksum::Md5, Checksum::S3Crc32c]).await {
            Err(error) if error::may_be_unsupported(&*error) => {
                let written = send(vec![Checksum::Md5]).await?;
                self.s3_checksum.get_or_init(|| Checksum::Md5);
                return Ok(written);
            }
            written => written?,
        };

        self.s3_checksum.get_or_init(|| match written.extensions.get() {
            Some(CrcConfirmed) => Checksum::S3Crc32c,
            None => Checksum::Md5,
        });
        Ok(written)
    }

    async fn put_with(
        &self,
        settings: &Settings,
        path: &Path,
        payload: PutPayload,
        mode: PutMode,
        checksums: Vec<Checksum>,
    ) -> Result<PutResult, BoxError> {
        let mut headers = checksum_headers(checksums, payload.clone()).await?;
        headers.extend(encryption_headers(settings));

        let signer = self.signer().await?;
        let mut options = PutOptions::from(mode);
        options.extensions.insert(UploadHeaders { headers, signer });
        Ok(self.objects.put_opts(path, payload, options).await?)
    }

    async fn signer(&self) -> object_store::Result<Signer> {
        Ok(match &self.credentials {
            Credentials::S3 { provider, region } => {
                Signer::S3 { credential: provider.get_credential().await?, region: region.clone() }
            }
            Credentials::Azure { provider, account } => {
                Signer::Azure { credential: provider.get_credential().await?, account: account.clone() }
            }
            Credentials::Google => Signer::Google,
        })
    }
}

async fn checksum_headers(
    checksums: Vec<Checksum>,
    payload: PutPayload,
) -> std::io::Result<Vec<(&'static str, String)>> {
    let is_small = payload.content_length() <= INLINE_BYTES_MAX;
    let header = move |checksum| match checksum {
        Checksum::Md5 => ("content-md5", md5_base64(&payload)),
        Checksum::S3Crc32c => (S3_CRC32C, crc32c_base64(&payload)),
        Checksum::GoogleCrc32c => ("x-goog-hash", format!("crc32c={}", crc32c_base64(&payload))),
    };

    let compute = move || checksums.into_iter().map(header).collect();
    if is_small { Ok(compute()) } else { blocking::run(compute).await }
}

fn md5_base64(payload: &PutPayload) -> String {
    let hasher = payload.iter().fold(Md5::new(), Md5::chain_update);
    BASE64_STANDARD.encode(hasher.finalize())
}

fn crc32c_base64(payload: &PutPayload) -> String {
    let crc = payload.iter().fold(0, |crc, part| crc32c::crc32c_append(crc, part));
    BASE64_STANDARD.encode(crc.to_be_bytes())
}

fn encryption_headers(settings: &Settings) -> Vec<(&'static str, String)> {
    let Some(key) = settings.kms_key.clone() else { return Vec::new() };
    match settings.provider {
        Provider::S3 => vec![
            ("x-amz-server-side-encryption", "aws:kms".to_owned()),
            ("x-amz-server-side-encryption-aws-kms-key-id", key),
        ],
        Provider::Google => vec![("x-goog-encryption-kms-key-name", key)],
        Provider::Azure => vec![("x-ms-encryption-scope", key)],
    }
}
