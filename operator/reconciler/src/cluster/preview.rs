//! Previews of what another spec would change.

use api::PreviewStatus;
use client::Client;
use env::Env;
use plan::cluster::Facts;

use super::{Worker, connections, roll, scale};
use crate::catalog::Key;

/// The preview, if one is requested; stable for the same request. `client` is `None` when no broker is ready.
pub(super) async fn preview<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    client: Option<&Client<E>>,
) -> Option<PreviewStatus> {
    let (of, proposed) = plan::cluster::preview_request(facts)?;
    let mut proposed = match proposed {
        Ok(proposed) => proposed,
        Err(problem) => return Some(PreviewStatus { of, plan: None, problems: vec![problem] }),
    };
    let plan = plan::cluster::plan(&proposed);
    proposed.exposure.connections =
        Box::pin(connections::observe(&worker.context, key, &proposed, &plan, client)).await;
    let mut observed = Default::default();
    let mut unavailable = Default::default();

    if let Some(client) = client {
        unavailable = roll::unavailable_partitions(client, &plan).await;
        if let Ok(layout) = gate::layout(client).await {
            observed = scale::observed(&proposed, &layout, worker.context.env.now());
        }
    }

    let balancer = worker.balancers.lock().get(key).cloned().unwrap_or_default();
    let mut preview = plan::cluster::preview(of, &proposed, plan, unavailable, observed, balancer);
    if let Some(moves) = preview.plan.as_mut().and_then(|plan| plan.moves.as_mut()) {
        // Exact figures change with every record, and would cause constant status writes.
        moves.partitions = scale::rounded(moves.partitions);
        moves.bytes = scale::rounded(moves.bytes);
        let before = facts.status.preview.as_ref().filter(|before| before.of == preview.of);
        *moves = scale::with_stable_names(
            moves.clone(),
            before.and_then(|before| before.plan.as_ref()?.moves.as_ref()),
        );
    }
    Some(preview)
}
