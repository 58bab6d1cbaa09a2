//! Previews of what another spec would change.

use std::collections::BTreeMap;

use api::PreviewStatus;
use client::Client;
use env::Env;
use plan::cluster::Facts;

use super::{roll, scale};

/// The preview, if one is requested; stable for the same request. `client` is `None` when no broker is ready.
pub(super) async fn preview<E: Env>(facts: &Facts, client: Option<&Client<E>>) -> Option<PreviewStatus> {
    let (of, proposed) = plan::cluster::preview_request(facts)?;
    let proposed = match proposed {
        Ok(proposed) => proposed,
        Err(problem) => return Some(PreviewStatus { of, plan: None, problems: vec![problem] }),
    };
    let plan = plan::cluster::plan(&proposed);
    let (mut brokers, mut placed, mut log_dirs) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    let mut unavailable = Vec::new();
    if let Some(client) = client {
        unavailable = roll::unavailable_partitions(client, &plan).await;
        if let Ok(layout) = gate::layout(client).await {
            placed = scale::placed(&proposed, &layout);
            (brokers, log_dirs) = (layout.brokers, layout.log_dirs);
        }
    }
    let mut preview =
        plan::cluster::preview(of, &proposed, plan, unavailable, &brokers, (&placed, &log_dirs));
    if let Some(moves) = preview.plan.as_mut().and_then(|plan| plan.moves.as_mut()) {
        // Exact figures change with every record, and would cause constant status writes.
        (moves.partitions, moves.bytes) = (scale::rounded(moves.partitions), scale::rounded(moves.bytes));
        let before = facts.status.preview.as_ref().filter(|before| before.of == preview.of);
        *moves = scale::with_stable_names(
            moves.clone(),
            before.and_then(|before| before.plan.as_ref()?.moves.as_ref()),
        );
    }
    Some(preview)
}
