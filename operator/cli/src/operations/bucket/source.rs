//! The bucket that a command reads, and the topics in it. Nothing is written to it.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clap::Args;
use env::{Bucket, BucketError, BucketErrorKind, BucketFuture, Listing};
use model::Uuid;
use remote::{Entry, FormatError, Head, keys};

use crate::operations::formatting::config::Config;
use crate::terminal::failure::CommandError;

/// A request fails if no byte moves for this time.
const SILENCE_LIMIT: Duration = Duration::from_secs(120);
const BACKOFFS_MS: [u64; 4] = [100, 300, 1000, 3000];
const HELP: &str = "ottla remote verify --help";

/// The options that name a bucket.
#[derive(Debug, Args)]
pub struct SourceArgs {
    /// A broker's server.properties, whose keys the options below override
    #[arg(short, long, value_name = "FILE", required_unless_present = "url")]
    config: Option<PathBuf>,
    /// s3://BUCKET/PREFIX, gs://BUCKET/PREFIX, azure://CONTAINER/PREFIX or a directory
    #[arg(long)]
    url: Option<String>,
    /// The address of a store other than the provider's own
    #[arg(long, value_name = "URL")]
    endpoint: Option<String>,
    /// The region of an S3 bucket
    #[arg(long)]
    region: Option<String>,
    /// The storage account of an Azure container
    #[arg(long, value_name = "NAME")]
    azure_account: Option<String>,
    /// A PEM file with the CAs of the endpoint
    #[arg(long, value_name = "FILE")]
    truststore: Option<String>,
    /// A file with lines such as AWS_ACCESS_KEY_ID=..., or a directory with a file for each name
    #[arg(long, value_name = "PATH")]
    credentials: Option<String>,
    /// Where credentials come from [default: the configuration's, else file with --credentials, else environment]
    #[arg(long, value_name = "SOURCE", value_parser = ["file", "environment", "workload-identity"])]
    credentials_source: Option<String>,
    /// A proxy for the connections to the store, as http://HOST:PORT; HTTPS_PROXY is ignored
    #[arg(long, value_name = "URL")]
    proxy: Option<String>,
    /// A file with the proxy's username=... and password=..., or a directory with these two files
    #[arg(long, value_name = "PATH")]
    proxy_credentials: Option<String>,
}

/// A config key of a bucket, the option that sets it, and the option's value.
pub type BucketOption<'a> = (&'static str, &'static str, &'a Option<String>);

/// An open bucket.
pub struct Source(pub Arc<dyn Bucket>);

/// A topic's folder.
pub struct StoredTopic {
    pub id: Uuid,
    /// `None` if no head can be read.
    pub name: Option<String>,
    pub is_deleted: bool,
    pub partitions: Vec<i32>,
}

/// An object that is missing or corrupt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Corruption {
    pub key: String,
    /// `None` if it is missing.
    pub corruption: Option<FormatError>,
}

/// The outer error is a failed request, which says nothing about the object.
pub type Checked<T> = Result<Result<T, Corruption>, CommandError>;

impl Corruption {
    pub fn to_json(&self) -> serde_json::Value {
        serde_json::json!({"key": self.key, "missing": self.corruption.is_none(), "message": self.to_string()})
    }
}

impl fmt::Display for Corruption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.corruption {
            None => write!(f, "the object {} is missing", self.key),
            Some(reason) => write!(f, "the object {} is corrupt: {reason}", self.key),
        }
    }
}

/// The outcome of decoding the object `key`, if it exists.
pub fn checked<T>(key: &str, decoded: Option<Result<T, FormatError>>) -> Result<T, Corruption> {
    decoded
        .map_or(Err(None), |it| it.map_err(Some))
        .map_err(|corruption| Corruption { key: key.to_owned(), corruption })
}

impl SourceArgs {
    pub fn open(&self) -> Result<Source, CommandError> {
        let config = Config::read(self.config.as_deref())?;
        let implied =
            self.credentials.as_ref().map(|_| "file").or(self.config.is_none().then_some("environment"));
        let source = self.credentials_source.clone().or(implied.map(str::to_owned));
        let url = self.url.as_deref().map(crate::operations::bucket_url::bucket_url).transpose()?;
        let options = [
            (bucket::URL, "--url", &url),
            (bucket::ENDPOINT, "--endpoint", &self.endpoint),
            (bucket::REGION, "--region", &self.region),
            (bucket::AZURE_ACCOUNT, "--azure-account", &self.azure_account),
            (bucket::TRUSTSTORE, "--truststore", &self.truststore),
            (bucket::CREDENTIALS, "--credentials", &self.credentials),
            (bucket::CREDENTIALS_SOURCE, "--credentials-source", &source),
            (bucket::PROXY, "--proxy", &self.proxy),
            (bucket::PROXY_CREDENTIALS, "--proxy-credentials", &self.proxy_credentials),
        ];

        // Only writes name the KMS key, and it may not fit the bucket of --url.
        let configured = |key: &str| if key == bucket::KMS_KEY { None } else { config.value(key) };
        Source::open(&options, &configured, HELP)?.ok_or_else(|| {
            CommandError::usage(format!("neither --url nor {} names a bucket", bucket::URL), HELP)
        })
    }
}

/// Sends a request, and again while the store is unavailable.
pub async fn retrying<'a, T>(send: impl Fn() -> BucketFuture<'a, T>) -> Result<T, BucketError> {
    let mut backoffs = BACKOFFS_MS.into_iter();
    loop {
        let error = match send().unless_silent(SILENCE_LIMIT, tokio::time::sleep).await {
            Ok(value) => return Ok(value),
            Err(error) => error,
        };

        let may_pass = matches!(
            error.kind,
            BucketErrorKind::Unavailable | BucketErrorKind::Throttled | BucketErrorKind::ChecksumMismatch
        );
        match backoffs.next() {
            Some(ms) if may_pass => tokio::time::sleep(Duration::from_millis(ms)).await,
            _ => return Err(error),
        }
    }
}

impl Source {
    /// `None` if neither the options nor the `configured` values, which they override, have a URL.
    pub fn open(
        options: &[BucketOption<'_>],
        configured: &dyn Fn(&str) -> Option<String>,
        help: &str,
    ) -> Result<Option<Self>, CommandError> {
        let typed = |key: &str| options.iter().find(|(name, _, value)| *name == key && value.is_some());
        let opened = bucket::open(&|key| match typed(key) {
            Some((_, _, value)) => (*value).clone(),
            None => configured(key),
        });

        opened.map(|bucket| bucket.map(Self)).map_err(|error| {
            let name = typed(error.key).map_or(error.key, |(_, option, _)| option);
            CommandError::usage(format!("{name} {}", error.reason), help)
        })
    }

    /// Sends a read, with retries; `None` if the object does not exist.
    pub async fn request<'a, T>(
        &self,
        key: &str,
        send: impl Fn() -> BucketFuture<'a, T>,
    ) -> Result<Option<T>, CommandError> {
        match retrying(send).await {
            Ok(value) => Ok(Some(value)),
            Err(error) if error.kind == BucketErrorKind::NotFound => Ok(None),
            Err(error) => Err(CommandError::new(format!("cannot read {key} in {}: {error}", self.0), HELP)),
        }
    }

    /// The bytes of a data object, which are not verified yet.
    pub async fn data(&self, key: &str, entry: &Entry) -> Result<Option<Bytes>, CommandError> {
        // One more byte shows whether it is too long.
        self.request(key, || self.0.get_range(key, 0..entry.snapshot_range().end + 1)).await
    }

    pub async fn get<T>(
        &self,
        key: &str,
        decode: impl FnOnce(&[u8]) -> Result<T, FormatError>,
    ) -> Checked<T> {
        Ok(checked(key, self.request(key, || self.0.get(key)).await?.map(|(bytes, _)| decode(&bytes))))
    }

    pub async fn head(&self, folder: &str) -> Checked<Head> {
        // The topic's name becomes part of a path.
        let decode = |bytes: &[u8]| {
            let head = Head::decode(bytes)?;
            model::validate_topic_name(&head.topic).map_err(|error| FormatError(error.to_string()))?;
            Ok(head)
        };
        self.get(&format!("{folder}{}", keys::HEAD), decode).await
    }

    pub async fn list(&self, folder: &str) -> Result<Listing, CommandError> {
        let mut all = Listing::default();
        loop {
            let page = self
                .request(folder, || self.0.list(folder, all.next_page.as_deref()))
                .await?
                .unwrap_or_default();
            all.objects.extend(page.objects);
            all.folders.extend(page.folders);
            all.next_page = page.next_page;
            if all.next_page.is_none() {
                return Ok(all);
            }
        }
    }

    /// The ids of the topics that have a folder.
    pub async fn topic_ids(&self) -> Result<Vec<Uuid>, CommandError> {
        Ok(self.list(keys::TOPICS).await?.folders.iter().filter_map(|name| name.parse().ok()).collect())
    }

    /// The topics with these names or ids, or else all, by name.
    pub async fn topics(&self, selected: &[String]) -> Result<Vec<StoredTopic>, CommandError> {
        let mut topics = Vec::new();
        for id in self.topic_ids().await? {
            topics.push(self.topic(id).await?);
        }

        if let Some(name) = selected.iter().find(|name| !topics.iter().any(|topic| topic.is(name))) {
            if let Some((id, index)) = topics
                .iter()
                .filter(|it| it.name.is_none())
                .find_map(|it| Some((it.id, *it.partitions.first()?)))
                && let Err(corruption) = self.head(&keys::partition(id, index)).await?
            {
                let message =
                    format!("no readable head names the topic {name}, but {corruption}; restore it");
                return Err(CommandError::new(message, ""));
            }
            return Err(CommandError::new(
                format!("{} has no topic {name}; 'ottla remote verify' without a topic lists all", self.0),
                "",
            ));
        }

        topics.retain(|topic| selected.is_empty() || selected.iter().any(|name| topic.is(name)));
        topics.sort_by_key(|topic| (topic.name.clone(), topic.id));
        Ok(topics)
    }

    async fn topic(&self, id: Uuid) -> Result<StoredTopic, CommandError> {
        let listing = self.list(&keys::topic(id)).await?;
        let mut partitions: Vec<i32> = listing.folders.iter().filter_map(|name| name.parse().ok()).collect();
        partitions.sort_unstable();

        let mut name = None;
        for index in &partitions {
            if let Ok(head) = self.head(&keys::partition(id, *index)).await? {
                name = Some(head.topic);
                break;
            }
        }

        Ok(StoredTopic {
            id,
            name,
            is_deleted: listing.objects.iter().any(|name| name == keys::DELETED),
            partitions,
        })
    }
}

impl StoredTopic {
    fn is(&self, name_or_id: &str) -> bool {
        self.name.as_deref() == Some(name_or_id) || self.id.to_string() == name_or_id
    }

    /// Its name, or else its id.
    pub fn label(&self) -> String {
        self.name.clone().unwrap_or_else(|| self.id.to_string())
    }
}
