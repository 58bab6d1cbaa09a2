//! Finds Kafka Connect on this machine, for a command that names neither a URL nor Kubernetes.

use std::net::Ipv4Addr;

use admin::objects::{items, text};
use plan::kinds::connect::REST_PORT;
use tokio::net::TcpStream;

use crate::session::kubectl::Kubectl;
use crate::terminal::failure::note;

/// The workers of an `ottla up` in the current directory. Without those and without Kubernetes, Connect's usual port.
pub(super) async fn urls(name: Option<&str>, kubectl: &Kubectl) -> Vec<String> {
    let summaries = local::running::summaries();
    let connects = summaries.iter().flat_map(|summary| items(&summary["connects"]));
    let selected = connects.filter(|connect| name.is_none_or(|name| connect["name"] == name));
    let mut urls: Vec<String> = selected.map(|connect| text(&connect["url"]).to_owned()).collect();

    if urls.is_empty()
        && name.is_none()
        && !kubectl.is_configured().await
        && TcpStream::connect((Ipv4Addr::LOCALHOST, REST_PORT)).await.is_ok()
    {
        urls.push(format!("http://127.0.0.1:{REST_PORT}"));
    }

    if !urls.is_empty() {
        note(&format!("using Kafka Connect on this machine, at {}", urls.join(" and ")));
    }
    urls
}
