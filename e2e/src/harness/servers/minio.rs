//! MinIO from conda-forge, as a local S3 store with static credentials. `curl` administers it.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde_json::json;

pub use super::s3::{ACCESS_KEY, BUCKET, SECRET_KEY};
use super::s3::{Client, UNSIGNED};
use crate::harness::broker::pki::Authority;
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::process::{self, Process};
use crate::harness::toolchains::conda;
use crate::harness::wait;

/// The one key of the built-in KMS.
pub const KMS_KEY: &str = "ottla-test-key";

/// Within the header of a data object's first batch.
const FIRST_BATCH_POSITION: usize = 40;
const PACKAGE: &str = "minio-server=2025.01.20.14.49.07";
const LIMIT: Duration = Duration::from_secs(60);

/// A server, running or stopped.
pub struct Minio {
    dir: PathBuf,
    ip: Ipv4Addr,
    /// Of its API and of its disabled console.
    ports: [Port; 2],
    truststore: Option<PathBuf>,
    process: Option<Process>,
}

impl Minio {
    pub fn start(context: &Context) -> Result<Minio> {
        Self::start_at(context, Ipv4Addr::LOCALHOST)
    }

    /// Listens at an address of the calling thread's network namespace.
    pub fn start_at(context: &Context, ip: Ipv4Addr) -> Result<Minio> {
        let mut minio = Minio {
            dir: context.scratch("minio")?,
            ip,
            ports: [Port::reserve()?, Port::reserve()?],
            truststore: None,
            process: None,
        };
        std::fs::write(
            minio.credentials(),
            format!("AWS_ACCESS_KEY_ID={ACCESS_KEY}\nAWS_SECRET_ACCESS_KEY={SECRET_KEY}\n"),
        )?;
        minio.restart()?;
        minio.request("s3", BUCKET, &["-X", "PUT", "-H", UNSIGNED])?;
        Ok(minio)
    }

    /// Restarts it with a certificate of a new CA.
    pub fn with_tls(mut self) -> Result<Minio> {
        let authority = Authority::new("store")?;
        let issued = authority.issue_for("minio", self.ip)?;
        let (key, certificate) =
            issued.split_at(issued.find("-----BEGIN CERTIFICATE").context("no certificate")?);
        std::fs::write(self.dir.join("certs/private.key"), key)?;
        std::fs::write(self.dir.join("certs/public.crt"), certificate)?;
        std::fs::write(self.truststore.insert(self.dir.join("ca.pem")), authority.certificate)?;
        self.restart().map(|()| self)
    }

    /// Kills it; its objects and its port stay.
    pub fn stop(&mut self) -> Result<()> {
        self.process.take().map_or(Ok(()), |mut process| process.kill().map(drop))
    }

    pub fn restart(&mut self) -> Result<()> {
        self.stop()?;
        let mut command = Command::new(conda::install("minio", &[PACKAGE])?.join("minio"));
        command.envs([("MINIO_ROOT_USER", ACCESS_KEY), ("MINIO_ROOT_PASSWORD", SECRET_KEY)]);
        command.envs(["MINIO_UPDATE", "MINIO_BROWSER", "MINIO_CALLHOME_ENABLE"].map(|name| (name, "off")));
        command.env("MINIO_KMS_SECRET_KEY", format!("{KMS_KEY}:{}=", "A".repeat(43)));
        command.args(["server", "--quiet", "--certs-dir", "certs", "--address", &self.address().to_string()]);
        command.args(["--console-address", &format!("{}:{}", self.ip, self.ports[1].number())]);

        let log = self.dir.join("log");
        self.process = Some(Process::spawn("minio", command.arg(self.dir()).current_dir(&self.dir), &log)?);
        wait::until_slowly("MinIO", LIMIT, || Ok(self.request("s3", "", &["-H", UNSIGNED]).ok().map(drop)))
            .with_context(|| process::tail(&std::fs::read_to_string(&log).unwrap_or_default(), 20))
    }

    pub fn address(&self) -> SocketAddr {
        (self.ip, self.ports[0].number()).into()
    }

    pub fn endpoint(&self) -> String {
        format!("{}://{}", if self.truststore.is_some() { "https" } else { "http" }, self.address())
    }

    /// The id of its process, which must be running.
    pub fn id(&self) -> u32 {
        self.process.as_ref().expect("MinIO is running").id()
    }

    /// Its data, with a directory for each bucket and each object.
    pub fn dir(&self) -> PathBuf {
        self.dir.join("data")
    }

    /// The file that [`Minio::properties`] names.
    pub fn credentials(&self) -> PathBuf {
        self.dir.join("credentials")
    }

    /// The entries of `server.properties` for a prefix of [`BUCKET`].
    pub fn properties(&self, prefix: &str) -> Vec<(&'static str, String)> {
        let mut properties = vec![
            ("ottla.remote.url", format!("s3://{BUCKET}/{prefix}")),
            ("ottla.remote.endpoint", self.endpoint()),
            ("ottla.remote.credentials.location", self.credentials().display().to_string()),
        ];
        properties.extend(
            self.truststore
                .iter()
                .map(|path| ("ottla.remote.truststore.location", path.display().to_string())),
        );
        properties
    }

    /// Creates a bucket in which Object Lock retains every version for a day.
    pub fn create_locked_bucket(&self, name: &str) -> Result<()> {
        const RULE: &str = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>\
                            <DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention>\
                            </Rule></ObjectLockConfiguration>";
        self.request(
            "s3",
            name,
            &["-X", "PUT", "-H", UNSIGNED, "-H", "x-amz-bucket-object-lock-enabled: true"],
        )?;
        self.request("s3", &format!("{name}?object-lock="), &["-X", "PUT", "-H", UNSIGNED, "-d", RULE])
            .map(drop)
    }

    /// The response headers for `BUCKET/KEY`.
    pub fn headers(&self, path: &str) -> Result<String> {
        self.request("s3", path, &["--head", "-H", UNSIGNED])
    }

    pub fn allow_anonymous_reads(&self) -> Result<()> {
        let objects = format!("arn:aws:s3:::{BUCKET}/*");
        let allowed =
            json!({"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": objects});
        let policy = json!({"Version": "2012-10-17", "Statement": [allowed]}).to_string();
        self.request("s3", &format!("{BUCKET}?policy="), &["-X", "PUT", "-H", UNSIGNED, "-d", &policy])
            .map(drop)
    }

    /// Inverts a byte in the first batch of a data object, so that its footer stays intact. A second call repairs it.
    pub fn invert(&self, key: &str) -> Result<()> {
        let file = tempfile::NamedTempFile::new()?;
        let path = format!("{BUCKET}/{key}");
        let name = file.path().display().to_string();
        self.request("s3", &path, &["-H", UNSIGNED, "-o", &name])?;
        let mut bytes = std::fs::read(&name)?;
        *bytes.get_mut(FIRST_BATCH_POSITION).context("the object is too short for a batch")? ^= 0xff;
        std::fs::write(&name, bytes)?;
        self.request("s3", &path, &["-H", UNSIGNED, "-T", &name]).map(drop)
    }

    /// The lines of temporary credentials that allow only these actions.
    pub fn temporary_credentials(&self, actions: &[&str]) -> Result<String> {
        let allowed = json!({"Effect": "Allow", "Action": actions, "Resource": "arn:aws:s3:::*"});
        let policy = format!("Policy={}", json!({"Version": "2012-10-17", "Statement": [allowed]}));
        let response = self.request(
            "sts",
            "",
            &["-d", "Action=AssumeRole&Version=2011-06-15", "--data-urlencode", &policy],
        )?;

        let names = [
            ("AWS_ACCESS_KEY_ID", "<AccessKeyId>"),
            ("AWS_SECRET_ACCESS_KEY", "<SecretAccessKey>"),
            ("AWS_SESSION_TOKEN", "<SessionToken>"),
        ];
        let line = |(name, tag)| Some(format!("{name}={}\n", response.split_once(tag)?.1.split_once('<')?.0));
        names.into_iter().map(line).collect::<Option<_>>().context("AssumeRole returned no credentials")
    }

    pub fn client(&self) -> Client {
        Client { endpoint: self.endpoint(), truststore: self.truststore.clone() }
    }

    fn request(&self, service: &str, path: &str, arguments: &[&str]) -> Result<String> {
        self.client().request(service, path, arguments)
    }
}
