//! A wrong bucket, credential, right or owner is named, and destroys nothing.

use anyhow::{Result, bail, ensure};

use super::site::{TOPIC, TieredSite, first_item, metric};
use super::store::Store;
use crate::harness::servers::minio::{ACCESS_KEY, BUCKET};

pub(super) fn missing_bucket(site: &mut TieredSite<'_>) -> Result<()> {
    let url = site.store.properties(&site.prefix)?[0].1.replace(BUCKET, "missing");
    let broker = site.start_with_topic(&[("ottla.remote.url", &url)])?;
    let status = site.wait_for_state(&broker, "BucketNotFound")?;
    ensure!(status["message"].to_string().contains(&url) && status["remoteBytes"].is_null(), "{status}");
    ensure!(metric(&broker, "ottla_remote_problems{reason=\"BucketNotFound\"}")? > 0);
    site.refuses(&broker, "remote verify -c server.properties", &url)
}

pub(super) fn credentials(site: &mut TieredSite<'_>) -> Result<()> {
    const WRONG: &str = "d3Jvbmctc2VjcmV0";
    let (read_only, right) = match &site.store {
        Store::Minio(minio) => (
            Some(minio.temporary_credentials(&["s3:GetObject", "s3:ListBucket"])?),
            minio.temporary_credentials(&[
                "s3:GetObject",
                "s3:ListBucket",
                "s3:PutObject",
                "s3:DeleteObject",
            ])?,
        ),
        Store::Azurite(azurite) => (None, std::fs::read_to_string(&azurite.credentials)?),
        Store::Directory(_) => bail!("a directory has no credentials"),
    };

    let secret = site.context.scratch("secret")?;
    let mount = |lines: &str| {
        lines
            .lines()
            .filter_map(|line| line.split_once('='))
            .try_for_each(|(name, value)| std::fs::write(secret.join(name), value))
    };
    mount(&format!(
        "AWS_ACCESS_KEY_ID={ACCESS_KEY}\nAWS_SECRET_ACCESS_KEY={WRONG}\nAZURE_STORAGE_ACCOUNT_KEY={WRONG}"
    ))?;

    let broker =
        site.start_with_topic(&[("ottla.remote.credentials.location", &secret.display().to_string())])?;
    let status = site.wait_for_state(&broker, "InvalidBucketCredentials")?;
    ensure!(!format!("{status}{}", broker.log()?).contains(WRONG), "the secret is shown");

    if let Some(lines) = read_only {
        mount(&lines)?;
        site.wait_for_state(&broker, "BucketAccessDenied")?;
    }

    mount(&right)?;
    site.wait_for_state(&broker, "Ready")?;
    site.offload(&broker).map(drop)
}

pub(super) fn takeover(site: &mut TieredSite<'_>) -> Result<()> {
    const OTHER: &str = "BucketOwnedByOtherCluster";
    let first = site.start_with_topic(&[])?;
    site.offload(&first)?;
    let settings = [
        ("ottla.remote.owner", "second"),
        ("ottla.remote.delete.delay.ms", "0"),
        ("ottla.remote.takeover.generation", "2"),
    ];
    let second = site.start_with_topic(&settings[..2])?;
    site.ottla(&second, "configs set topic orders local.retention.ms=1")?;
    site.wait_for_state(&second, OTHER)?;
    let listed = site.ottla(&second, "remote verify -c server.properties -o name")?.stdout;
    let status = first_item(&site.run(second.volume(), "remote status orders -o json")?)?;
    ensure!(
        listed.lines().count() == 1 && status["localStartOffset"] == 0,
        "the second cluster has written: {listed}{status}"
    );

    let second = site.restart(second, &settings)?;
    ensure!(site.wait_for_state(&second, "Ready")?["generation"] == 2);
    site.offload(&second)?;
    let first = site.restart(first, &[])?;
    site.wait_for_state(&first, OTHER)?;
    ensure!(site.clients.read(&first.bootstrap(), TOPIC)?.len() == 100, "the former owner lost records");
    site.refuses(&first, "remote export orders -c server.properties --to out", "name one by its id")
}
