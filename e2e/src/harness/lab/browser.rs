//! A user of the web console of the lab.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::lab::{Lab, NAMESPACE, text};
use crate::harness::ottla::console::Session;
use crate::harness::scenarios::secure::entry;

/// Makes the requests of the pages, and keeps their cookies.
pub struct Browser<'a> {
    lab: &'a Lab<'a>,
    session: Session,
}

impl<'a> Browser<'a> {
    pub fn new(lab: &'a Lab, session: Session) -> Self {
        Self { lab, session }
    }

    pub fn at_pod(lab: &'a Lab) -> Result<Self> {
        let pods = lab.get_list("pods", "app.kubernetes.io/name=ottla-console")?;
        let pod = pods
            .iter()
            .find(|pod| pod["metadata"]["deletionTimestamp"].is_null())
            .context("the console has no pod")?;
        let url = format!("http://{}:8092", text(pod, "/status/podIP"));
        Ok(Self::new(lab, Session::new(lab.context, &url)?))
    }

    pub fn log_in(&self, user: &str) -> Result<()> {
        let form =
            json!({"method": "password", "user": user, "password": entry(self.lab, user, "password")?});
        let response = self.call("main", "login", Some(form))?;
        ensure!(response == json!({}), "{user} cannot log in: {response}");
        Ok(())
    }

    /// Checks one field of the response of cluster `main`.
    pub fn expect(&self, request: &str, body: Option<Value>, pointer: &str, expected: &str) -> Result<()> {
        let response = self.call("main", request, body)?;
        ensure!(text(&response, pointer) == expected, "{request}: {pointer} is not {expected}: {response}");
        Ok(())
    }

    pub fn call(&self, cluster: &str, request: &str, body: Option<Value>) -> Result<Value> {
        let key = if cluster.is_empty() { String::new() } else { format!("{NAMESPACE}/{cluster}") };
        self.session.call(&key, request, body)
    }
}
