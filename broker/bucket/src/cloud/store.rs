//! A provider's client, for one set of credentials.

use std::error::Error;
use std::sync::{Arc, OnceLock};

use env::{BucketError, BucketErrorKind};
use object_store::aws::{AmazonS3Builder, AwsCredentialProvider};
use object_store::azure::{AzureAuthorizer, AzureCredentialProvider, MicrosoftAzureBuilder};
use object_store::client::{HttpRequestBody, HttpService};
use object_store::gcp::GoogleCloudStorageBuilder;
use object_store::list::PaginatedListStore;
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt, RetryConfig};
use url::Url;

use super::error::{self, unavailable};
use super::http::Http;
use super::proxy::Proxy;
use super::secrets::{GOOGLE_KEY, Secrets};
use super::settings::{Provider, Settings, Source};
use super::upload_headers::Checksum;
use crate::AZURE_ACCOUNT;

pub(super) trait Objects: ObjectStore + PaginatedListStore {}

impl<T: ObjectStore + PaginatedListStore> Objects for T {}

pub(super) struct Store {
    pub(super) objects: Arc<dyn Objects>,
    pub(super) secrets: Secrets,
    pub(super) credentials: Credentials,
    /// The checksum that an S3 store verifies, once an upload has shown it.
    pub(super) s3_checksum: OnceLock<Checksum>,
    endpoint: Url,
    http: Http,
}

/// The client's credentials, for the requests that are signed outside it.
pub(super) enum Credentials {
    S3 { provider: AwsCredentialProvider, region: String },
    Azure { provider: AzureCredentialProvider, account: String },
    Google,
}

impl Store {
    pub(super) fn new(settings: &Settings, secrets: Secrets) -> Result<Self, BucketError> {
        let Settings { provider, bucket, .. } = settings;
        let region = settings.region.as_deref().or(secrets.region.as_deref()).unwrap_or("us-east-1");
        let account = settings.account.as_deref().unwrap_or_default();

        // Amazon's certificates cover only one label before its domain.
        let is_bucket_in_host = settings.endpoint.is_none()
            && !bucket.contains(|it: char| it == '.' || it == '_' || it.is_ascii_uppercase());
        let endpoint = match (&settings.endpoint, provider) {
            (_, Provider::Azure) if account.is_empty() => {
                return Err(BucketError::new(
                    BucketErrorKind::NoBucket,
                    format!("its storage account is unknown; set {AZURE_ACCOUNT}"),
                ));
            }
            (Some(endpoint), _) => endpoint.clone(),
            (None, Provider::S3) if is_bucket_in_host => {
                format!("https://{bucket}.s3.{region}.amazonaws.com")
            }
            (None, Provider::S3) => format!("https://s3.{region}.amazonaws.com"),
            (None, Provider::Google) => "https://storage.googleapis.com".to_owned(),
            (None, Provider::Azure) => format!("https://{account}.blob.core.windows.net"),
        };

        let url = Url::parse(&endpoint).map_err(unavailable)?;
        let proxy =
            settings.proxy.clone().map(|address| Proxy { address, login: secrets.proxy_login.clone() });
        let http = Http::new(&url, settings.truststore.clone(), proxy)?;
        let retry = RetryConfig { max_retries: 0, ..RetryConfig::default() };

        // The library's own messages may quote a key.
        let invalid = |message: &str| BucketError::new(BucketErrorKind::InvalidCredentials, message);
        let credentials;
        let objects: Arc<dyn Objects> = match provider {
            Provider::S3 => {
                let mut builder = AmazonS3Builder::new()
                    .with_bucket_name(bucket)
                    .with_region(region)
                    .with_endpoint(endpoint)
                    .with_virtual_hosted_style_request(is_bucket_in_host)
                    .with_unsigned_payload(true)
                    .with_disable_bulk_delete(true);
                for (name, value) in &secrets.values {
                    builder = builder.with_config(name.to_lowercase().parse().map_err(unavailable)?, value);
                }

                let s3 = builder
                    .with_retry(retry)
                    .with_http_connector(http.clone())
                    .build()
                    .map_err(|_| invalid("the credentials are incomplete"))?;
                credentials =
                    Credentials::S3 { provider: Arc::clone(s3.credentials()), region: region.to_owned() };
                Arc::new(s3)
            }
            Provider::Google => {
                let mut builder = GoogleCloudStorageBuilder::new()
                    .with_bucket_name(bucket)
                    .with_base_url(&endpoint)
                    .with_disable_bulk_delete(true);
                if settings.source != Source::WorkloadIdentity {
                    builder = builder.with_service_account_key(&secrets.values[GOOGLE_KEY]);
                }

                credentials = Credentials::Google;
                Arc::new(
                    builder
                        .with_retry(retry)
                        .with_http_connector(http.clone())
                        .build()
                        .map_err(|_| invalid("the credentials are not the JSON key of a service account"))?,
                )
            }
            Provider::Azure => {
                let kind = if settings.source == Source::WorkloadIdentity {
                    "workload_identity"
                } else {
                    "access_key"
                };
                let mut builder = MicrosoftAzureBuilder::new()
                    .with_container_name(bucket)
                    .with_account(account)
                    .with_endpoint(endpoint)
                    .with_credential_type(kind);
                for (name, value) in &secrets.values {
                    builder = builder.with_config(name.to_lowercase().parse().map_err(unavailable)?, value);
                }

                let azure = builder
                    .with_retry(retry)
                    .with_http_connector(http.clone())
                    .build()
                    .map_err(|_| invalid("AZURE_STORAGE_ACCOUNT_KEY is not in base64"))?;
                credentials = Credentials::Azure {
                    provider: Arc::clone(azure.credentials()),
                    account: account.to_owned(),
                };
                Arc::new(azure)
            }
        };
        Ok(Self { objects, secrets, credentials, s3_checksum: OnceLock::new(), endpoint: url, http })
    }

    pub(super) fn explain(&self, error: &(dyn Error + 'static)) -> BucketError {
        let BucketError { kind, message } = error::classify(error);
        BucketError::new(kind, error::one_line(&self.secrets.hide_in(message)))
    }

    pub(super) async fn delete(&self, settings: &Settings, path: &Path) -> Result<(), BucketError> {
        let Credentials::Azure { provider, account } = &self.credentials else {
            return self.objects.delete(path).await.map_err(|error| self.explain(&error));
        };

        // The library deletes Azure's blobs only in batches, which hide the cause of a failure in their body.
        let mut url = self.endpoint.clone();
        url.set_path(&format!("{}/{}/{path}", self.endpoint.path().trim_end_matches('/'), settings.bucket));

        let mut request =
            hyper::Request::delete(url.as_str()).body(HttpRequestBody::empty()).map_err(unavailable)?;
        let credential = provider.get_credential().await.map_err(|error| self.explain(&error))?;
        AzureAuthorizer::new(&credential, account)
            .try_authorize(&mut request)
            .map_err(|error| self.explain(&error))?;
        self.http.call(request).await.map(drop).map_err(|error| self.explain(&error))
    }
}
