//! `/config` and `/mode`.

use std::sync::Arc;

use serde_json::json;

use super::access::Permission;
use super::call::{Call, Reply, reply};
use crate::error::Result;
use crate::rules::Decision;
use crate::rules::settings::{self, Settings};
use crate::store::{Config, Mode, Scope, State};

/// The subject or context in the path, if the caller has `permission` on it.
async fn scope(call: &Call, permission: Permission) -> Result<Scope> {
    let scope =
        Some(call.qualified(call.path("subject").unwrap_or_default())).filter(|scope| !scope.is_empty());
    call.require(permission, scope.as_deref()).await?;
    Ok(scope)
}

async fn read<T>(call: &Call, get: fn(&State, &Settings, &Scope, bool) -> Result<T>) -> Result<T> {
    let scope = scope(call, Permission::ReadSettings).await?;
    let view = call.app.log.read().await?;
    get(&view.state, &call.app.settings(&view.state, scope.as_deref()), &scope, call.flag("defaultToGlobal"))
}

async fn write<T: Send + 'static>(
    call: &Call,
    decide: impl Fn(&State, &Settings, &Scope) -> Decision<T> + Send + Sync + 'static,
) -> Result<T> {
    let scope = scope(call, Permission::Configure).await?;
    let app = Arc::clone(&call.app);
    call.write(scope.clone(), move |state| decide(state, &app.settings(state, scope.as_deref()), &scope))
        .await
}

pub async fn config(call: Call) -> Reply {
    reply(&read(&call, settings::config).await?)
}

pub async fn set_config(call: Call) -> Reply {
    let request: Config = call.body()?;
    reply(
        &write(&call, move |state, current, scope| settings::set_config(state, current, scope, &request))
            .await?,
    )
}

pub async fn delete_config(call: Call) -> Reply {
    reply(&write(&call, settings::delete_config).await?)
}

pub async fn mode(call: Call) -> Reply {
    let stored = read(&call, settings::mode).await?;
    reply(&json!({"mode": if call.app.log.is_mirrored().await? { Mode::ReadOnly } else { stored }}))
}

pub async fn set_mode(call: Call) -> Reply {
    let request: Config = call.body()?;
    let is_forced = call.flag("force");
    let mode = write(&call, move |state, current, scope| {
        settings::set_mode(state, current, scope, &request, is_forced)
    })
    .await?;
    reply(&json!({"mode": mode}))
}

pub async fn delete_mode(call: Call) -> Reply {
    let mut below = None;
    if call.flag("recursive") {
        let scope = scope(&call, Permission::Configure).await?;
        let view = call.app.log.read().await?;
        for subject in below.insert(settings::modes_below(&view.state, &scope)) {
            call.require(Permission::Configure, subject.as_deref()).await?;
        }
    }

    let mode = write(&call, move |state, current, scope| {
        settings::delete_mode(state, current, scope, below.as_deref())
    })
    .await?;
    reply(&mode.map_or(json!({}), |mode| json!({"mode": mode})))
}
