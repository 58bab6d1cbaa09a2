//! Reads what the listeners for ServiceAccounts depend on: the API server's signing keys, and the ACLs for every user.
//!
//! A cluster without such a listener costs no request. The others are polled, and share one response of the API server.
//! The last good keys are not kept here but in each cluster's Secret, where they outlive this process.

use std::time::Duration;

use api::{KafkaCluster, Listener};
use client::Client;
use env::Env;
use hyper::Request;
use hyper::header::ACCEPT;
use model::Instant;
use plan::cluster::ServiceAccountFacts;
use plan::objects::service_accounts::{DISCOVERY_PATH, KEYS_PATH, key_file, wildcard_filter};
use tokio::sync::Mutex;

use super::Worker;
use crate::context::Context;

/// How long a response or a failure is reused. With the interval of a polled cluster, a new key is stored within a minute.
const REUSE_TIME: Duration = Duration::from_secs(30);
/// The limit of both requests together. Other clusters wait for them.
const FETCH_TIMEOUT: Duration = Duration::from_secs(10);
/// The API server serves its keys only as the second type.
const ACCEPTED_TYPES: &str = "application/json, application/jwk-set+json";

/// The outcome of the newest request for the API server's keys.
#[derive(Default)]
pub(super) struct SigningKeys(Mutex<Option<Fetched>>);

struct Fetched {
    expires_at: Instant,
    key_file: Result<String, String>,
}

pub(super) async fn observe<E: Env>(
    worker: &Worker<E>,
    cluster: &KafkaCluster,
    client: Option<&Client<E>>,
) -> ServiceAccountFacts {
    let mut facts = ServiceAccountFacts::default();
    if cluster.spec.listeners.iter().any(Listener::uses_api_server_keys) {
        facts.key_file = Some(worker.signing_keys.key_file(&worker.context).await);
    }

    if cluster.spec.accepts_service_accounts()
        && let Some(client) = client
    {
        match client.describe_acls(&wildcard_filter()).await {
            Ok(acls) => facts.wildcard_acls = Some(acls),
            Err(error) => {
                tracing::info!(cluster = cluster.metadata.name, %error, "failed to list the ACLs of User:*; retrying");
            }
        }
    }
    facts
}

impl SigningKeys {
    async fn key_file<E: Env>(&self, context: &Context<E>) -> Result<String, String> {
        let env = &context.env;
        let mut newest = self.0.lock().await;
        if let Some(fetched) = newest.as_ref().filter(|fetched| env.now() < fetched.expires_at) {
            return fetched.key_file.clone();
        }

        let key_file = env::timeout(env, FETCH_TIMEOUT, fetch(&context.kube_once)).await;
        let key_file = key_file
            .unwrap_or_else(|| Err(format!("the API server did not respond within {FETCH_TIMEOUT:?}")));
        if let Err(error) = &key_file {
            tracing::warn!(
                error,
                "failed to read the signing keys of ServiceAccounts; retrying, and the brokers keep theirs"
            );
        }

        *newest = Some(Fetched { expires_at: env.now() + REUSE_TIME, key_file: key_file.clone() });
        key_file
    }
}

async fn fetch(kube: &kube::Client) -> Result<String, String> {
    let discovery = get(kube, DISCOVERY_PATH).await?;
    let key_set = get(kube, KEYS_PATH).await?;
    key_file(&discovery, &key_set)
}

async fn get(kube: &kube::Client, path: &'static str) -> Result<String, String> {
    let request = Request::get(path).header(ACCEPT, ACCEPTED_TYPES).body(Vec::new());
    let request = request.expect("the path and the header are constants");

    kube.request_text(request).await.map_err(|error| match error {
        kube::Error::Api(status) => {
            format!("the API server responded to {path} with the status {}", status.code)
        }
        error => format!("{path}: {error}"),
    })
}
