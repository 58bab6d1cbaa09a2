//! The options of `ottla up --restore`.

use clap::Args;
use local::{RestoreBucket, RestoreOptions};
use model::TimestampMs;

use crate::operations::bucket_url::bucket_url;
use crate::terminal::failure::CommandError;
use crate::terminal::time::{format_time, parse_time};

#[derive(Debug, Args)]
#[command(next_help_heading = "Restore")]
pub(super) struct RestoreArgs {
    /// Create the cluster from a backup: in the manifest's bucket, or at this URL or directory. Without a manifest it is
    /// one broker named restored, with the bucket's credentials from the environment
    #[arg(long, value_name = "BUCKET")]
    restore: Option<Option<String>>,
    /// A name or a pin from 'ottla backups list', or a time such as 2027-01-31T12:00:00Z for the newest point before it [default: latest]
    #[arg(long, requires = "restore")]
    point: Option<String>,
    /// End at this time, which may lie between two points: 2027-01-31T12:00:00Z, or -1h for an hour before the first start
    #[arg(
        long,
        requires = "restore",
        conflicts_with = "exact",
        allow_hyphen_values = true,
        value_name = "TIME"
    )]
    until: Option<String>,
    /// End exactly at the point; otherwise the intact records that were uploaded later are included
    #[arg(long, requires = "restore")]
    exact: bool,
    /// Become the bucket's owner, unless the original cluster still runs; otherwise the bucket is only read
    #[arg(long, requires = "restore")]
    take_over: bool,
    /// Confirm a takeover that has stopped with RecoveryPointSuperseded or BucketInUse; its message has the number
    #[arg(long, requires = "take_over", value_name = "NUMBER")]
    takeover_generation: Option<u32>,
    /// Restore only this topic; may be repeated
    #[arg(long, requires = "restore", value_delimiter = ',')]
    topic: Vec<String>,
    /// Leave out this topic; may be repeated
    #[arg(long, requires = "restore", value_delimiter = ',', value_name = "TOPIC")]
    exclude_topic: Vec<String>,
    /// The address of a store other than the provider's own
    #[arg(long, requires = "restore", value_name = "URL")]
    endpoint: Option<String>,
    /// The region of an S3 bucket
    #[arg(long, requires = "restore")]
    region: Option<String>,
    /// The storage account of an Azure container
    #[arg(long, requires = "restore", value_name = "NAME")]
    azure_account: Option<String>,
    /// A proxy for the connections to the store, as http://HOST:PORT. With credentials from the environment, its login is
    /// in BUCKET_PROXY_USERNAME and BUCKET_PROXY_PASSWORD
    #[arg(long, requires = "restore", value_name = "URL")]
    proxy: Option<String>,
    /// The KMS key, or Azure's encryption scope, of the objects that are written after a takeover
    #[arg(long, requires = "restore", value_name = "KEY")]
    kms_key: Option<String>,
}

impl RestoreArgs {
    pub(super) fn options(self, now: TimestampMs) -> Result<Option<RestoreOptions>, CommandError> {
        let Self {
            point,
            exact,
            take_over,
            topic: topics,
            exclude_topic: exclude_topics,
            endpoint,
            region,
            azure_account: account,
            proxy,
            kms_key,
            ..
        } = self;

        let bucket = match self.restore {
            None => return Ok(None),
            Some(Some(text)) => {
                Some(RestoreBucket { url: bucket_url(&text)?, endpoint, region, account, proxy, kms_key })
            }
            Some(None) if [endpoint, region, account, proxy, kms_key].iter().all(Option::is_none) => None,
            Some(None) => {
                return Err(CommandError::usage(
                    "--endpoint, --region, --azure-account, --proxy and --kms-key need a URL after --restore",
                    "ottla up --help",
                ));
            }
        };

        let until = self.until.as_deref().map(|text| utc_time(text, now)).transpose()?;
        Ok(Some(RestoreOptions {
            bucket,
            spec: api::Restore {
                point,
                until,
                exact,
                take_over,
                if_backup_exists: false,
                topics,
                exclude_topics,
            },
            until_text: self.until,
            takeover_generation: self.takeover_generation,
        }))
    }
}

/// The value of `--until`, as `spec.restore.until` has it.
fn utc_time(text: &str, now: TimestampMs) -> Result<String, CommandError> {
    let time = parse_time(text, now);
    time.map(format_time)
        .map_err(|reason| CommandError::usage(format!("--until '{text}': {reason}"), "ottla up --help"))
}
