//! The REST API: routes, and what all requests have in common.

mod access;
mod audit;
mod call;
mod metrics;
mod replies;
mod schemas;
mod server;
mod settings;
mod subjects;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use axum::Router;
use axum::routing::{get, post};
use env::machine::Machine;
use security::audit::AuditLog;
use serde_json::json;
use tokio::sync::Semaphore;

pub use access::{LoginListener, Logins};
pub use server::serve;

use crate::log::Log;
use crate::rules::settings::Settings;
use crate::store::State;
use call::{Call, Reply, reply};

/// What the handlers share.
pub struct App {
    log: Log<Machine>,
    default_level: &'static str,
    logins: Option<Logins>,
    audit: Arc<AuditLog>,
    /// The bytes of request bodies that may be in memory.
    body_bytes: Arc<Semaphore>,
    requests: metrics::Requests,
    is_topic_readable: AtomicBool,
}

impl App {
    /// The API over `log`. Without `logins`, anyone may do anything.
    pub fn new(
        log: Log<Machine>,
        default_level: &'static str,
        logins: Option<Logins>,
        audit: Arc<AuditLog>,
    ) -> Self {
        Self {
            log,
            default_level,
            logins,
            audit,
            body_bytes: Arc::new(Semaphore::new(call::BODIES_BYTES_MAX)),
            requests: Default::default(),
            is_topic_readable: AtomicBool::new(false),
        }
    }

    fn settings(&self, state: &State, scope: Option<&str>) -> Settings {
        Settings::for_scope(state, self.default_level, scope)
    }
}

fn router(app: Arc<App>) -> Router {
    let config = get(settings::config).put(settings::set_config).delete(settings::delete_config);
    let mode = get(settings::mode).put(settings::set_mode).delete(settings::delete_mode);
    Router::new()
        .route("/", get(root).post(root))
        .route("/v1/metadata/id", get(cluster_id))
        .route("/v1/metadata/version", get(version))
        .route("/contexts", get(schemas::contexts))
        .route("/schemas", get(schemas::list))
        .route("/schemas/types", get(schemas::types))
        .route("/schemas/guids/{guid}", get(schemas::by_guid))
        .route("/schemas/guids/{guid}/ids", get(schemas::ids))
        .route("/schemas/ids/{id}", get(schemas::by_id))
        .route("/schemas/ids/{id}/schema", get(schemas::text))
        .route("/schemas/ids/{id}/subjects", get(schemas::subjects))
        .route("/schemas/ids/{id}/versions", get(schemas::versions))
        .route("/subjects", get(subjects::list))
        .route("/subjects/{subject}", post(subjects::look_up).delete(subjects::delete))
        .route("/subjects/{subject}/metadata", get(subjects::by_metadata))
        .route("/subjects/{subject}/versions", get(subjects::versions).post(subjects::register))
        .route(
            "/subjects/{subject}/versions/{version}",
            get(subjects::version).delete(subjects::delete_version),
        )
        .route("/subjects/{subject}/versions/{version}/schema", get(subjects::text))
        .route("/subjects/{subject}/versions/{version}/referencedby", get(subjects::referenced_by))
        .route("/compatibility/subjects/{subject}/versions", post(subjects::compatibility))
        .route("/compatibility/subjects/{subject}/versions/{version}", post(subjects::compatibility))
        .route("/config", config.clone())
        .route("/config/{subject}", config)
        .route("/mode", mode.clone())
        .route("/mode/{subject}", mode)
        .layer(axum::middleware::from_fn_with_state(Arc::clone(&app), metrics::count))
        .with_state(app)
}

async fn root(_: Call) -> Reply {
    reply(&json!({}))
}

async fn cluster_id(call: Call) -> Reply {
    call.app.log.read().await?;
    let clusters = json!({"kafka-cluster": call.app.log.client().metadata().cluster_id, "schema-registry-cluster": "schema-registry"});
    reply(&json!({"scope": {"path": [], "clusters": clusters}, "id": ""}))
}

async fn version(_: Call) -> Reply {
    reply(&json!({"version": env!("CARGO_PKG_VERSION"), "commitId": "ottla"}))
}
