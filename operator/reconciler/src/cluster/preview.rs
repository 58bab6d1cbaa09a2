//! Answers to whoever asks what another spec would change.

use std::collections::BTreeMap;

use api::PreviewStatus;
use client::Client;
use env::Env;
use plan::cluster::Facts;

use super::{roll, scale};

/// The answer, if somebody asks; the same as before for the same question. `client` is `None` when no broker can say where
/// partitions are.
pub(super) async fn preview<E: Env>(facts: &Facts, client: Option<&Client<E>>) -> Option<PreviewStatus> {
    let (of, imagined) = plan::cluster::asked_about(facts)?;
    let imagined = match imagined {
        Ok(imagined) => imagined,
        Err(problem) => return Some(PreviewStatus { of, plan: None, problems: vec![problem] }),
    };
    let plan = plan::cluster::plan(&imagined);
    let (mut brokers, mut placed, mut log_dirs) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    let mut unavailable = Vec::new();
    if let Some(client) = client {
        unavailable = roll::unkept(client, &plan).await;
        if let Ok(layout) = gate::layout(client).await {
            placed = scale::placed(&imagined, &layout);
            (brokers, log_dirs) = (layout.brokers, layout.log_dirs);
        }
    }
    let mut preview =
        plan::cluster::preview(of, &imagined, plan, unavailable, &brokers, (&placed, &log_dirs));
    if let Some(moves) = preview.plan.as_mut().and_then(|plan| plan.moves.as_mut()) {
        // What changes with each record would be written again and again.
        (moves.partitions, moves.bytes) = (scale::rounded(moves.partitions), scale::rounded(moves.bytes));
        let before = facts.status.preview.as_ref().filter(|before| before.of == preview.of);
        *moves = scale::steady(moves.clone(), before.and_then(|before| before.plan.as_ref()?.moves.as_ref()));
    }
    Some(preview)
}
