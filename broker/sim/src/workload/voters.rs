//! An admin client that removes controllers from the quorum and adds them back (KIP-853).

use std::time::Duration;

use client::{Client, ClientError, ControllerListener};
use model::{NodeId, Uuid};
use sim_world::{Rng, SimEnv};

use super::WorkloadContext;
use crate::cluster::{CONTROLLER_PORT, host_name};

/// The maximum pause between two changes.
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// At most one of `controllers` is removed at a time, so the others are a majority of the original voter set.
pub(crate) async fn change_voters(context: WorkloadContext, controllers: Vec<NodeId>) {
    let mut rng = context.rng();
    let client = context.client();
    while context.is_running() {
        if change(&client, &controllers, &mut rng).await.is_ok() {
            context.succeeded("change-voters");
        }
        context.pause(&mut rng, PAUSE_MAX).await;
    }
}

async fn change(client: &Client<SimEnv>, controllers: &[NodeId], rng: &mut Rng) -> Result<(), ClientError> {
    let voters = client.describe_quorum().await?.voters;
    let removed = controllers.iter().find(|id| !voters.iter().any(|voter| voter.id == **id));
    match removed {
        Some(id) => {
            let listener = ControllerListener {
                name: "CONTROLLER".to_owned(),
                host: host_name(*id),
                port: CONTROLLER_PORT,
            };
            client.add_voter(*id, Uuid([id.0 as u8; 16]), &[listener]).await
        }
        None => {
            let voter = rng.choose(&voters);
            client.remove_voter(voter.id, voter.directory_id).await
        }
    }
}
