//! The application's pod, which consumes for the whole stage. Clients on this host share its projected token.

use std::fs;
use std::path::PathBuf;

use anyhow::{Result, ensure};

use super::{AUDIENCE, STORE, new_token};
use crate::harness::lab::Lab;
use crate::harness::ottla::Ottla;
use crate::harness::ottla::login::Login;
use crate::harness::packaging::image;
use crate::harness::wait::eventually;

const MANIFEST: &str = "e2e/data/service-accounts/pod.yaml";

pub(super) struct Pod<'a> {
    store: Lab<'a>,
    /// The container's file system.
    root: PathBuf,
    /// The user's Secret, with the address of the external listener.
    pub(super) secret_dir: PathBuf,
    /// A token of the API server's first key, which does not expire during the stage.
    pub(super) first_key_token: String,
}

impl<'a> Pod<'a> {
    pub(super) fn start(lab: &Lab<'a>) -> Result<Self> {
        let store = lab.in_namespace(STORE);
        let manifest = fs::read_to_string(lab.context.root().join(MANIFEST))?;
        store.apply(&manifest.replace("IMAGE", &image::reference()))?;
        store.wait_ready("pod/web")?;

        let process = store.process(&store.get("pod/web")?, "web")?.pid();
        let root = PathBuf::from(format!("/proc/{process}/root"));

        let secret_dir = lab.context.scratch("secret")?;
        let bootstrap = lab.bootstrap("main")?;
        let properties = fs::read_to_string(root.join("etc/kafka/client.properties"))?;
        fs::write(
            secret_dir.join("client.properties"),
            format!("{properties}bootstrap.servers={bootstrap}\n"),
        )?;
        fs::write(secret_dir.join("bootstrap.servers"), bootstrap)?;
        fs::copy(root.join("etc/kafka/ca.crt"), secret_dir.join("ca.crt"))?;

        let first_key_token = new_token(&store, "web", AUDIENCE)?;
        Ok(Self { store, root, secret_dir, first_key_token })
    }

    /// The file that the kubelet renews.
    pub(super) fn token_file(&self) -> PathBuf {
        self.root.join("var/run/secrets/kafka/token")
    }

    /// The token that every pod gets for the API server.
    pub(super) fn default_token(&self) -> Result<String> {
        Ok(fs::read_to_string(self.root.join("var/run/secrets/kubernetes.io/serviceaccount/token"))?)
    }

    /// The pod's settings with another token, for a client on this host.
    pub(super) fn login_with(&self, token: &str) -> Result<Login<'a>> {
        let file = self.store.context.scratch("token")?.join("token");
        fs::write(&file, token)?;

        let mut properties = fs::read_to_string(self.secret_dir.join("client.properties"))?;
        properties += &format!("sasl.oauthbearer.token.endpoint.url=file:{}\n", file.display());
        Login::new(self.store.context, &properties)
    }

    /// Runs `ottla` inside the pod.
    pub(super) fn ottla(&self, arguments: &[&str], input: &str) -> Result<()> {
        Ottla::in_pod(self.store.kubernetes, STORE, "web").args(arguments).input(input).run().map(drop)
    }

    /// Waits until the pod's consumer, which is never restarted, has printed a record.
    pub(super) fn wait_for_record(&self, record: &str) -> Result<()> {
        eventually("the pod's consumer", || {
            let log = self.store.kubectl(&["logs", "web", "--tail=20"])?;
            ensure!(log.lines().any(|line| line == record), "its log ends with {log}");
            Ok(())
        })
    }
}
