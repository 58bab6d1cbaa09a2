//! Real stores verify the checksum of an upload, and apply Object Lock and a KMS key. The broker is behind a proxy.

use anyhow::{Result, bail, ensure};

use super::lab::{Lab, TOPIC};
use super::proxy::{PASSWORD, Proxy, USERNAME};
use super::store::Store;
use crate::harness::broker::{Broker, Kind};
use crate::harness::servers::minio::{KMS_KEY, Minio};

pub(super) fn corrupted(lab: &mut Lab<'_>) -> Result<()> {
    let (broker, proxy) = start_behind_proxy(lab, &[])?;
    lab.offload(&broker)?;

    proxy.corrupt_next_upload();
    lab.produce(&broker, 10, 20_000)?;
    lab.offload(&broker)?;

    let log = broker.log()?;
    ensure!(log.contains("an upload arrived corrupt"), "the store refused no checksum: {log}");
    ensure!(!log.contains(PASSWORD), "the log shows the proxy's password");
    ensure!(lab.clients.read(&broker.bootstrap(), TOPIC)?.len() == 110, "records are missing");
    lab.verify(&broker).map(drop)
}

pub(super) fn locked_and_encrypted(lab: &mut Lab<'_>) -> Result<()> {
    minio(lab)?.create_locked_bucket("locked")?;
    let settings = [("ottla.remote.url", "s3://locked"), ("ottla.remote.kms.key", KMS_KEY)];
    let (broker, proxy) = start_behind_proxy(lab, &settings)?;
    lab.offload(&broker)?;

    // After a restart, the condition of a write is an ETag that was read. Encryption changes how ETags are made.
    let broker = broker.kill()?.start(lab.context, Kind::Ottla)?;
    lab.produce(&broker, 100, 100)?;
    lab.offload(&broker)?;
    ensure!(lab.clients.read(&broker.bootstrap(), TOPIC)?.len() == 200, "records are missing");

    let headers = minio(lab)?.headers("locked/owner")?;
    ensure!(headers.contains("COMPLIANCE"), "the object is not locked: {headers}");
    ensure!(headers.contains(KMS_KEY), "the object is not encrypted with the key: {headers}");

    let tunnel_count = proxy.tunnel_count();
    lab.verify(&broker)?;
    ensure!(proxy.tunnel_count() > tunnel_count, "the command did not use the proxy");
    Ok(())
}

fn minio<'a>(lab: &'a Lab<'_>) -> Result<&'a Minio> {
    let Store::Minio(minio) = &*lab.store else { bail!("this scenario needs MinIO") };
    Ok(minio)
}

fn start_behind_proxy(lab: &mut Lab<'_>, settings: &[(&str, &str)]) -> Result<(Broker, Proxy)> {
    let proxy = Proxy::start(match &lab.store {
        Store::Minio(minio) => minio.address(),
        Store::Azurite(azurite) => azurite.address(),
        Store::Directory(_) => bail!("a directory has no address"),
    })?;
    let login = lab.context.scratch("proxy")?.join("login").display().to_string();
    std::fs::write(&login, format!("username={USERNAME}\npassword={PASSWORD}\n"))?;

    let url = proxy.url();
    let own = [("ottla.remote.proxy.url", &*url), ("ottla.remote.proxy.credentials.location", &login)];
    let broker = lab.start_with_topic(&[&own, settings].concat())?;
    Ok((broker, proxy))
}
