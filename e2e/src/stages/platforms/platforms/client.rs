//! A pod in which `ottla` runs with the Secrets of users.

use anyhow::Result;
use serde_json::json;

use crate::harness::lab::{LIMIT, Lab};
use crate::harness::packaging::image;
use crate::harness::process;

pub struct Client<'a> {
    lab: &'a Lab<'a>,
    name: &'a str,
}

impl<'a> Client<'a> {
    /// The pod has the label `app` with its name.
    pub fn start(lab: &'a Lab<'a>, name: &'a str, users: &[&str]) -> Result<Self> {
        let volumes: Vec<_> =
            users.iter().map(|user| json!({"name": user, "secret": {"secretName": user}})).collect();
        let mounts: Vec<_> =
            users.iter().map(|user| json!({"name": user, "mountPath": format!("/users/{user}")})).collect();
        let container = json!({
            "name": "client",
            "image": image::reference(),
            "command": ["ottla-agent", "connect", "wait"],
            "volumeMounts": mounts,
            "securityContext": {
                "runAsNonRoot": true,
                "allowPrivilegeEscalation": false,
                "capabilities": {"drop": ["ALL"]},
                "seccompProfile": {"type": "RuntimeDefault"},
            },
        });
        let pod = json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": name, "labels": {"app": name}},
            "spec": {"containers": [container], "volumes": volumes},
        });

        lab.apply(&pod.to_string())?;
        lab.wait_ready(&format!("pod/{name}"))?;
        Ok(Self { lab, name })
    }

    /// Runs `ottla` as `user`, and returns its output. It must succeed.
    pub fn run(&self, user: &str, arguments: &str, input: &str) -> Result<String> {
        let command = format!(
            "exec --stdin --namespace {} {} -- ottla {arguments} --command-config /users/{user}/client.properties",
            self.lab.namespace, self.name
        );
        let words: Vec<_> = command.split(' ').collect();
        let output = self.lab.kubernetes.instance.kubectl(&words, process::input(input)?, LIMIT)?;
        Ok(output.success(&command)?.stdout)
    }
}
