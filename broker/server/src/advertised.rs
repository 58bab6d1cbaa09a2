//! Follows `advertised.listeners` in the configuration file, for `ottla.advertised.listeners.reload`.

use std::time::Duration;

use credentials::SharedTls;
use env::machine::Machine;
use node::Node;

use crate::run::{Options, read_settings};

/// How often the file is compared with its last content, and the registration with the file.
const INTERVAL: Duration = Duration::from_secs(1);

/// Keeps the broker's registration up to date with the file, forever.
pub(crate) async fn follow(node: &Node<Machine>, options: &Options, certificates: &[SharedTls]) {
    let mut content = None;
    let mut listeners = Vec::new();
    let mut has_failed = false;
    loop {
        tokio::time::sleep(INTERVAL).await;
        let read = Some(std::fs::read(&options.properties).ok());
        if read != content {
            content = read;
            match read_settings(options) {
                Ok(settings) => listeners = settings.node.listeners,
                Err(error) => {
                    tracing::warn!(%error, "failed to reload advertised.listeners; the previous ones stay in use")
                }
            }
            // A client that learns a new address must find it in the certificate.
            certificates.iter().for_each(SharedTls::reload);
        }

        let outcome = node.advertise(&listeners).await;
        if let Some(error) = outcome.as_ref().err().filter(|_| !has_failed) {
            tracing::warn!(%error, "failed to register the changed advertised.listeners with the controller; retrying");
        }
        has_failed = outcome.is_err();
    }
}
