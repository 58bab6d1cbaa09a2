//! Does what the kubelet does for a projected token: keeps a valid one in a file of each ServiceAccount's user.
//!
//! A file is replaced atomically. The signing key is kept in the data directory, so tokens stay valid across a restart.

use std::convert::Infallible;
use std::time::Duration;

use client::Client;
use env::Env;
use env::machine::Machine;
use jiff::Timestamp;
use plan::objects::service_accounts::{wildcard_filter, wildcard_warning};

use crate::cluster::LocalCluster;
use crate::security::write_private;
use crate::{UpError, users};

/// Far below a token's lifetime, because timers stand still while a laptop sleeps.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(10);

/// Writes the first tokens of a cluster whose users exist, and warns of the ACLs that every pod would have.
pub(crate) async fn start(
    cluster: &LocalCluster,
    client: &Client<Machine>,
    note: impl Fn(String),
) -> Result<(), UpError> {
    if cluster.token_issuer().is_none() {
        return Ok(());
    }

    let acls = client.describe_acls(&wildcard_filter()).await?;
    if let Some(warning) = wildcard_warning(&acls) {
        note(format!("on Kubernetes, {warning}"));
    }
    write_tokens(cluster)
}

/// Renews the tokens of all clusters, forever.
pub(crate) async fn renew(env: &Machine, clusters: &[LocalCluster], note: impl Fn(String)) -> Infallible {
    loop {
        env.sleep(RENEWAL_INTERVAL).await;
        for error in clusters.iter().filter_map(|cluster| write_tokens(cluster).err()) {
            note(format!("failed to renew the token of a ServiceAccount: {error}; retrying"));
        }
    }
}

fn write_tokens(cluster: &LocalCluster) -> Result<(), UpError> {
    let Some(issuer) = cluster.token_issuer() else { return Ok(()) };
    let facts = cluster.facts_for_users();

    for (id, user) in &cluster.resources.users {
        let Ok(Some(listener)) = facts.listener_of(&user.resource) else { continue };
        let Some(audience) = cluster.resources.cluster.token_audience(&listener.spec) else { continue };

        let token = issuer.token(&user.resource.principal_name(), &audience, Timestamp::now());
        write_private(&users::token_file(&cluster.path, id), token)?;
    }
    Ok(())
}
