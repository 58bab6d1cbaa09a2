//! The controllers against a mock API server that forbids one of two watched namespaces.

use std::convert::Infallible;
use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use clap::Parser;
use env::Env;
use hyper::{Method, Request, Response};
use kube::client::Body;
use kube::runtime::watcher;
use parking_lot::Mutex;
use serde_json::{Value, json};

use crate::{Context, Options, cluster, external, links, managed, topics, users};

#[derive(Default)]
struct ApiServer {
    allows_retired: AtomicBool,
    /// The path and body of each patch.
    patches: Mutex<Vec<String>>,
}

/// The resources of the namespace `kept`. Those named `foreign` are being deleted, and belong to a cluster in `retired`.
fn resources(plural: &str) -> Vec<Value> {
    let object = |name: &str, spec: Value| {
        let metadata =
            json!({"namespace": "kept", "name": name, "uid": name, "resourceVersion": "1", "generation": 1});
        json!({"metadata": metadata, "spec": spec})
    };
    let foreign = json!({"cluster": "c", "clusterNamespace": "retired"});
    let finalizer = match plural {
        "kafkatopics" => plan::kinds::topics::FINALIZER,
        "kafkausers" => plan::kinds::users::FINALIZER,
        "kafkamirrorlinks" => {
            let link = |name, source| {
                let spec = json!({"source": source, "target": {"cluster": "d"}, "mode": "OffsetPreserving"});
                let mut link = object(name, spec);
                link["metadata"]["finalizers"] = json!([plan::kinds::links::FINALIZER]);
                link
            };
            return vec![link("local", json!({"cluster": "c"})), link("foreign", foreign)];
        }
        _ => return Vec::new(),
    };
    let mut foreign = object("foreign", foreign);
    foreign["metadata"]["finalizers"] = json!([finalizer]);
    foreign["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
    vec![object("local", json!({"cluster": "c"})), foreign]
}

impl ApiServer {
    async fn respond(self: Arc<Self>, request: Request<Body>) -> Result<Response<Body>, Infallible> {
        let (head, body) = request.into_parts();
        let path = head.uri.path();
        let query = head.uri.query().unwrap_or_default();
        let parts: Vec<&str> = path.split('/').skip_while(|part| *part != "namespaces").skip(1).collect();
        let error = |code, reason| (code, json!({"status": "Failure", "code": code, "reason": reason}));
        let (code, body) = match parts[..] {
            ["retired", ..] if !self.allows_retired.load(Relaxed) => error(403, "Forbidden"),
            _ if query.contains("watch=true") => pending().await,
            [namespace, plural] if head.method == Method::GET => {
                let is_empty = namespace != "kept" || query.contains("labelSelector");
                let items = if is_empty { Vec::new() } else { resources(plural) };
                (200, json!({"metadata": {"resourceVersion": "1"}, "items": items}))
            }
            [_, plural, name, ..] if head.method == Method::PATCH => {
                let body = body.collect_bytes().await.unwrap();
                self.patches.lock().push(format!("{path} {}", String::from_utf8_lossy(&body)));
                let found = resources(plural).into_iter().find(|one| one["metadata"]["name"] == name);
                found.map_or(error(404, "NotFound"), |found| (200, found))
            }
            _ => error(404, "NotFound"),
        };
        Ok(Response::builder().status(code).body(body.to_string().into_bytes().into()).unwrap())
    }

    fn has_patch(&self, path: &str, text: &str) -> bool {
        self.patches.lock().iter().any(|patch| patch.contains(path) && patch.contains(text))
    }

    async fn until<E: Env>(&self, env: &E, what: &str, is_done: impl Fn() -> bool) {
        for _ in 0..3000 {
            if is_done() {
                return;
            }
            env.sleep(Duration::from_millis(10)).await;
        }
        panic!("timed out waiting for {what}; patches: {:#?}", self.patches.lock());
    }
}

#[test]
fn a_namespace_that_cannot_be_listed_stops_only_what_depends_on_it() {
    env::machine::run(1, |env| async move {
        let server = Arc::new(ApiServer::default());
        let mock = Arc::clone(&server);
        let service = tower::service_fn(move |request| Arc::clone(&mock).respond(request));
        let kube = kube::Client::new(service, "kept");
        let arguments =
            "operator --image=ottla:0 --namespaces=kept,retired --lease-namespace=kept --name=operator";
        let options = Options::parse_from(arguments.split(' '));
        let context = Context::new(env.clone(), |env, _| env.clone(), kube.clone(), kube, options);
        let controllers = futures::future::join5(
            cluster::run(Arc::clone(&context)),
            external::run(Arc::clone(&context)),
            managed::run::<_, topics::Topics>(Arc::clone(&context)),
            managed::run::<_, users::Users>(Arc::clone(&context)),
            managed::run::<_, links::Links>(Arc::clone(&context)),
        );

        let stopped = || -> Vec<String> {
            let is_stopped = |line: &&str| line.contains("controller_running{") && line.ends_with(" 0");
            context.metrics.text().lines().filter(is_stopped).map(str::to_owned).collect()
        };
        let checks = async {
            for plural in ["kafkatopics", "kafkausers", "kafkamirrorlinks"] {
                for (name, reason) in [("local", "ClusterNotFound"), ("foreign", "NamespaceNotListed")] {
                    let path = format!("{plural}/{name}/status");
                    server.until(&env, &path, || server.has_patch(&path, reason)).await;
                }
                assert!(stopped().iter().any(|line| line.contains(plural)), "{:?}", stopped());
            }
            assert!(stopped().iter().all(|line| line.contains("retired")), "{:?}", stopped());
            assert!(!server.has_patch("/foreign ", "finalizers"));

            server.allows_retired.store(true, Relaxed);
            server.until(&env, "all watches", || stopped().is_empty()).await;
            let is_released = || server.has_patch("kafkatopics/foreign ", "finalizers");
            server.until(&env, "the release of the topic", is_released).await;
        };
        futures::future::select(Box::pin(controllers), Box::pin(checks)).await;
    })
    .unwrap();
}

#[test]
fn only_a_resource_version_that_is_too_old_is_routine() {
    let has_expired = |code: u16, reason: &str| {
        let status = json!({"status": "Failure", "code": code, "reason": reason});
        super::has_expired(&watcher::Error::WatchError(serde_json::from_value(status).unwrap()))
    };

    assert!(has_expired(410, "Expired"));
    assert!(!has_expired(403, "Forbidden"));
    assert!(!has_expired(500, "InternalError"));
}
