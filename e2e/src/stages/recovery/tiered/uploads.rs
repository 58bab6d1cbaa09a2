//! Real stores verify the checksum of an upload, and apply Object Lock and a KMS key. The broker is behind a proxy.

use anyhow::{Result, bail, ensure};

use super::proxy::{PASSWORD, Proxy, USERNAME};
use super::site::{TOPIC, TieredSite};
use super::store::Store;
use crate::harness::broker::{Broker, Kind};
use crate::harness::servers::minio::{KMS_KEY, Minio};

pub(super) fn corrupted(site: &mut TieredSite<'_>) -> Result<()> {
    let (broker, proxy) = start_behind_proxy(site, &[])?;
    site.offload(&broker)?;

    proxy.corrupt_next_upload();
    site.produce(&broker, 10, 20_000)?;
    site.offload(&broker)?;

    let log = broker.log()?;
    ensure!(log.contains("an upload arrived corrupt"), "the store refused no checksum: {log}");
    ensure!(!log.contains(PASSWORD), "the log shows the proxy's password");
    ensure!(site.clients.read(&broker.bootstrap(), TOPIC)?.len() == 110, "records are missing");
    site.verify(&broker).map(drop)
}

pub(super) fn locked_and_encrypted(site: &mut TieredSite<'_>) -> Result<()> {
    minio(site)?.create_locked_bucket("locked")?;
    let settings = [("ottla.remote.url", "s3://locked"), ("ottla.remote.kms.key", KMS_KEY)];
    let (broker, proxy) = start_behind_proxy(site, &settings)?;
    site.offload(&broker)?;

    // After a restart, the condition of a write is an ETag that was read. Encryption changes how ETags are made.
    let broker = broker.kill()?.start(site.context, Kind::Ottla)?;
    site.produce(&broker, 100, 100)?;
    site.offload(&broker)?;
    ensure!(site.clients.read(&broker.bootstrap(), TOPIC)?.len() == 200, "records are missing");

    let headers = minio(site)?.headers("locked/owner")?;
    ensure!(headers.contains("COMPLIANCE"), "the object is not locked: {headers}");
    ensure!(headers.contains(KMS_KEY), "the object is not encrypted with the key: {headers}");

    let tunnel_count = proxy.tunnel_count();
    site.verify(&broker)?;
    ensure!(proxy.tunnel_count() > tunnel_count, "the command did not use the proxy");
    Ok(())
}

fn minio<'a>(site: &'a TieredSite<'_>) -> Result<&'a Minio> {
    let Store::Minio(minio) = &*site.store else { bail!("this scenario needs MinIO") };
    Ok(minio)
}

fn start_behind_proxy(site: &mut TieredSite<'_>, settings: &[(&str, &str)]) -> Result<(Broker, Proxy)> {
    let proxy = Proxy::start(match &site.store {
        Store::Minio(minio) => minio.address(),
        Store::Azurite(azurite) => azurite.address(),
        Store::Directory(_) => bail!("a directory has no address"),
    })?;
    let login = site.context.scratch("proxy")?.join("login").display().to_string();
    std::fs::write(&login, format!("username={USERNAME}\npassword={PASSWORD}\n"))?;

    let url = proxy.url();
    let own = [("ottla.remote.proxy.url", &*url), ("ottla.remote.proxy.credentials.location", &login)];
    let broker = site.start_with_topic(&[&own, settings].concat())?;
    Ok((broker, proxy))
}
