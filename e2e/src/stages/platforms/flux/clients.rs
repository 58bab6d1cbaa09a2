//! Clients in a pod outside the fleet. Each has a copy of its user's Secret, which is never updated.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use crate::harness::lab::Lab;
use crate::harness::ottla::Ottla;
use crate::harness::packaging::image;
use crate::harness::process::Output;
use crate::harness::scenarios::secure::entry;
use crate::harness::wait::eventually;

const NAMESPACE: &str = "clients";
const POD: &str = "clients";
/// The Secret with each client's `client.properties`, and where the pod has it.
const COPIES: &str = "copies";
const MOUNT: &str = "/etc/clients";
const RECORDS_PER_WRITE: usize = 10;
const CONSUME: [&str; 4] = ["consume", "orders", "--from-beginning", "--exit-at-end"];

/// Starts the pod in which the clients run.
pub fn start_pod(lab: &Lab) -> Result<()> {
    let home = lab.in_namespace(NAMESPACE);
    home.kubectl(&["create", "namespace", NAMESPACE])?;
    home.kubectl(&["create", "secret", "generic", COPIES])?;

    let container = json!({
        "name": "ottla",
        "image": image::reference(),
        // The image has no `sleep`. This command waits for its input instead.
        "command": ["ottla", "check", "-f", "-"],
        "stdin": true,
        "volumeMounts": [{"name": COPIES, "mountPath": MOUNT}],
    });
    let spec =
        json!({"containers": [container], "volumes": [{"name": COPIES, "secret": {"secretName": COPIES}}]});
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": POD}, "spec": spec});
    // The pod needs the ServiceAccount that Kubernetes creates in a new namespace.
    eventually("the clients' pod to be accepted", || home.apply(&pod.to_string()))?;
    home.wait_ready(&format!("pod/{POD}"))
}

/// A client of the topic `orders`.
pub struct Client<'a> {
    home: Lab<'a>,
    /// Its key in [`COPIES`].
    name: String,
    written: Vec<String>,
}

impl<'a> Client<'a> {
    /// Copies the Secret of a user in the lab's namespace, and waits until the client can log in with it.
    pub fn copy_secret(lab: &Lab<'a>, user: &str) -> Result<Self> {
        let home = lab.in_namespace(NAMESPACE);
        let name = format!("{user}.{}", lab.namespace);
        let patch = json!({"stringData": {&name: entry(lab, user, "client.properties")?}});
        home.kubectl(&["patch", "secret", COPIES, "--type=merge", "--patch", &patch.to_string()])?;

        let client = Client { home, name, written: Vec::new() };
        eventually("the copy to reach the pod", || client.read())?;
        Ok(client)
    }

    /// Writes the next records. They must be acknowledged.
    pub fn write(&mut self) -> Result<()> {
        let first = self.written.len();
        let records: Vec<String> = (first..first + RECORDS_PER_WRITE).map(|it| format!("{it:06}")).collect();
        self.ottla(&["produce", "orders"], &(records.join("\n") + "\n"))?.success("ottla produce")?;
        self.written.extend(records);
        Ok(())
    }

    /// All records, sorted.
    pub fn read(&self) -> Result<Vec<String>> {
        let output = self.ottla(&CONSUME, "")?.success("ottla consume")?;
        let mut records: Vec<String> = output.stdout.lines().map(str::to_owned).collect();
        records.sort();
        Ok(records)
    }

    /// Checks that the topic has exactly the records that this client has written.
    pub fn check_reads_all(&self) -> Result<()> {
        let read = self.read()?;
        ensure!(
            read == self.written,
            "{} wrote {} records, but read {}",
            self.name,
            self.written.len(),
            read.len()
        );
        Ok(())
    }

    /// Tries to read once, from a cluster that may be down.
    pub fn check_reads_nothing(&self) -> Result<()> {
        let output = self.ottla(&[&CONSUME[..], &["--request-timeout=1s"]].concat(), "")?;
        ensure!(output.stdout.is_empty(), "{} has read {} records", self.name, output.stdout.lines().count());
        Ok(())
    }

    /// Checks that the client reaches and trusts the brokers, and that they refuse its password.
    pub fn check_login_fails(&self) -> Result<()> {
        let error = self.read().err().with_context(|| format!("{} can read", self.name))?;
        let message = format!("{error:#}").to_lowercase();
        ensure!(
            message.contains("authentication failed"),
            "{} fails for another reason: {message}",
            self.name
        );
        Ok(())
    }

    fn ottla(&self, arguments: &[&str], input: &str) -> Result<Output> {
        let properties = format!("--command-config={MOUNT}/{}", self.name);
        let ottla = Ottla::in_pod(self.home.kubernetes, NAMESPACE, POD);
        ottla.args(arguments).arg(properties).input(input).output()
    }
}
