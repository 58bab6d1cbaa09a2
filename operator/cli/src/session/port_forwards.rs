//! Reaches the addresses inside Kubernetes through `kubectl port-forward`, one process for each.

use std::collections::HashMap;
use std::pin::Pin;
use std::process::Stdio;
use std::sync::{Arc, Mutex, PoisonError};

use client::Tunnels;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::process::Child;

use crate::session::kubectl::Kubectl;

/// A running `kubectl` and its local port. It exits when its pod is replaced.
type Forward = Arc<tokio::sync::Mutex<Option<(Child, u16)>>>;

#[derive(Debug)]
pub struct PortForwards {
    kubectl: Kubectl,
    /// By the object and its port.
    forwards: Mutex<HashMap<(String, u16), Forward>>,
}

/// The pod or Service that a name of Kubernetes' DNS stands for.
fn object(host: &str) -> Option<String> {
    match host.split('.').collect::<Vec<_>>()[..] {
        [pod, _, _, "svc", ..] => Some(format!("pod/{pod}")),
        [service, _, "svc", ..] => Some(format!("service/{service}")),
        _ => None,
    }
}

/// The namespace of an address or URL whose host is a name of Kubernetes' DNS.
pub fn namespace(address: &str) -> Option<&str> {
    let authority = address.split_once("://").map_or(address, |(_, authority)| authority);
    let host = authority.split([':', ',', '/']).next()?;
    match host.split('.').collect::<Vec<_>>()[..] {
        [_, _, namespace, "svc", ..] | [_, namespace, "svc", ..] => Some(namespace),
        _ => None,
    }
}

impl PortForwards {
    pub fn new(kubectl: Kubectl) -> Self {
        Self { kubectl, forwards: Mutex::default() }
    }

    /// Kills the processes that have started.
    pub fn stop(&self) {
        self.forwards.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }

    /// The port of 127.0.0.1 that leads to a port of `pod/NAME` or `service/NAME`.
    pub async fn local_port(&self, object: String, port: u16) -> Result<u16, String> {
        let key = (object.clone(), port);
        let forward =
            Arc::clone(self.forwards.lock().unwrap_or_else(PoisonError::into_inner).entry(key).or_default());
        let mut forward = forward.lock().await;
        if let Some((process, local)) = &mut *forward
            && matches!(process.try_wait(), Ok(None))
        {
            return Ok(*local);
        }
        let started = self.start(&object, port).await;
        Ok(forward.insert(started.map_err(|error| format!("kubectl port-forward {object}: {error}"))?).1)
    }

    async fn start(&self, object: &str, port: u16) -> std::io::Result<(Child, u16)> {
        let mut command =
            self.kubectl.command(&["port-forward", "--address=127.0.0.1", object, &format!(":{port}")]);
        let mut process =
            command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let (Some(stdout), Some(mut stderr)) = (process.stdout.take(), process.stderr.take()) else {
            unreachable!("both outputs are piped")
        };

        let mut stdout = BufReader::new(stdout);
        let mut line = String::new();
        stdout.read_line(&mut line).await?;

        let local = line
            .strip_prefix("Forwarding from 127.0.0.1:")
            .and_then(|rest| rest.split(' ').next()?.parse().ok());
        let Some(local) = local else {
            process.start_kill()?;
            stderr.read_to_string(&mut line).await?;
            return Err(std::io::Error::other(line.trim()));
        };

        // It prints a line for each connection, and would block on a full pipe.
        tokio::spawn(async move { tokio::io::copy(&mut stdout, &mut tokio::io::sink()).await });
        tokio::spawn(async move { tokio::io::copy(&mut stderr, &mut tokio::io::sink()).await });
        Ok((process, local))
    }
}

impl Tunnels for PortForwards {
    fn open<'a>(
        &'a self,
        host: &'a str,
        port: u16,
    ) -> Pin<Box<dyn Future<Output = Result<(String, u16), String>> + Send + 'a>> {
        Box::pin(async move {
            let object =
                object(host).ok_or("it is not the name of a pod or Service; add an external listener")?;
            Ok(("127.0.0.1".to_owned(), self.local_port(object, port).await?))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_a_pod_a_service_or_outside() {
        assert_eq!(object("a-nodes-0.a-pods.svc.svc.cluster.local").as_deref(), Some("pod/a-nodes-0"));
        assert_eq!(object("a-bootstrap.kafka.svc").as_deref(), Some("service/a-bootstrap"));
        assert_eq!(object("kafka.example.com"), None);

        assert_eq!(namespace("https://a-registry.kafka.svc.cluster.local:8081"), Some("kafka"));
        assert_eq!(namespace("kafka.example.com:9092"), None);
    }
}
