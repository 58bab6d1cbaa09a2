//! Lists objects from inside a pod, with its service account.

use std::path::Path;
use std::time::{Duration, Instant};

use admin::objects::{items, text};
use credentials::{Endpoint, TlsSettings};
use env::machine::{ClientAuth, TlsPolicy};
use futures::future::BoxFuture;
use serde_json::Value;

use super::{ObjectKind, POD_SELECTOR, Source, Unlisted};

const ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
/// A later failure is a timeout, which would take as long for each other namespace.
const REFUSAL_TIME_MAX: Duration = Duration::from_millis(4900);
const PAGE_OBJECTS_MAX: usize = 250;
const PAGE_BYTES_MAX: usize = 32 << 20;

/// The API server of the Kubernetes cluster that the console runs in.
pub struct ApiServer {
    url: String,
    /// Empty for all.
    namespaces: Vec<String>,
}

impl ApiServer {
    /// For these namespaces, or for all if there are none.
    ///
    /// # Errors
    /// This process is not in a pod with a service account.
    pub fn new(namespaces: &[String]) -> Result<Self, String> {
        let variable = |name| std::env::var(name).ok().filter(|_| Path::new(ACCOUNT).is_dir());
        let (host, port) = variable("KUBERNETES_SERVICE_HOST")
            .zip(variable("KUBERNETES_SERVICE_PORT"))
            .ok_or("this process is not in a pod with a service account token")?;
        let host = if host.contains(':') { format!("[{host}]") } else { host };
        Ok(Self { url: format!("https://{host}:{port}"), namespaces: namespaces.to_vec() })
    }

    /// `scope` is `namespaces/NAME/`, or empty for all.
    async fn pages(
        &self,
        scope: &str,
        kind: ObjectKind,
        visit: &mut (dyn FnMut(&Value) + Send),
    ) -> Result<(), String> {
        let mut page = Value::Null;
        loop {
            page = self.page(scope, kind, text(&page["metadata"]["continue"])).await?;
            items(&page["items"]).iter().for_each(&mut *visit);
            if text(&page["metadata"]["continue"]).is_empty() {
                return Ok(());
            }
        }
    }

    async fn page(&self, scope: &str, kind: ObjectKind, next: &str) -> Result<Value, String> {
        let (group, selector) =
            if kind == ObjectKind::Pod { ("api/v1", POD_SELECTOR) } else { ("apis/ottla.dev/v1alpha1", "") };
        let query = form_urlencoded::Serializer::new(format!("limit={PAGE_OBJECTS_MAX}"))
            .extend_pairs([("labelSelector", selector), ("continue", next)])
            .finish();
        let policy = TlsPolicy { client_auth: ClientAuth::None, checks_names: true };
        let tls = TlsSettings::from_files(None, Some(Path::new(ACCOUNT).join("ca.crt")), policy);
        let endpoint =
            Endpoint::parse(&format!("{}/{group}/{scope}{}?{query}", self.url, kind.plural()), tls)?;

        // The kubelet replaces the token before it expires.
        let token = std::fs::read_to_string(Path::new(ACCOUNT).join("token"));
        let token = token.map_err(|error| format!("cannot read {ACCOUNT}/token: {error}"))?;
        let page = endpoint.get_with_token(token.trim(), PAGE_BYTES_MAX).await?;
        serde_json::from_slice(&page).map_err(|error| format!("{endpoint} did not return JSON: {error}"))
    }
}

impl Source for ApiServer {
    fn list<'a>(
        &'a self,
        kind: ObjectKind,
        visit: &'a mut (dyn FnMut(&Value) + Send),
    ) -> BoxFuture<'a, Result<Unlisted, String>> {
        Box::pin(async move {
            let mut unlisted = Unlisted::new();
            if self.namespaces.is_empty() {
                self.pages("", kind, visit).await?;
            }

            for namespace in &self.namespaces {
                let began = Instant::now();
                let Err(error) = self.pages(&format!("namespaces/{namespace}/"), kind, visit).await else {
                    continue;
                };
                if began.elapsed() > REFUSAL_TIME_MAX || unlisted.len() + 1 == self.namespaces.len() {
                    return Err(error);
                }
                unlisted.insert(namespace.clone(), error);
            }
            Ok(unlisted)
        })
    }
}
