//! A worker's membership in the link's group: joining it, claiming the state topic, and heartbeats.

use std::time::Duration;

use api::mirror_worker::{origins_topic, state_topic};
use client::{ClientError, Rank};
use env::Env;
use futures::FutureExt;
use model::{ErrorCode, Instant};
use parking_lot::Mutex;

use crate::link::{Link, Session};
use crate::store::{Store, ensure_topic};
use crate::{retries, transaction};

pub(super) const SESSION_TIMEOUT: Duration = Duration::from_secs(10);
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);

pub(super) fn is_rebalance(error: &ClientError) -> bool {
    use ErrorCode::{IllegalGeneration, RebalanceInProgress, UnknownMemberId};
    matches!(error.code(), Some(RebalanceInProgress | IllegalGeneration | UnknownMemberId))
}

pub(super) async fn join<E: Env>(link: &Link<E>) -> Result<Session<'_, E>, (&'static str, ClientError)> {
    let during = |action| move |error| (action, error);
    link.target.refresh().await.map_err(during("connect to a broker"))?;
    if link.keeps_offsets() {
        link.target.describe_mirror_topics().await.map_err(during("list the mirror topics"))?;
    } else {
        ensure_topic(&link.target, &origins_topic(link.id()))
            .await
            .map_err(during("create the topic of origins"))?;
    }

    ensure_topic(&link.target, &state_topic(link.id())).await.map_err(during("create the state topic"))?;
    let rank = link.member.join().await.map_err(during("join the workers' group"))?;
    let member_until = Mutex::new(link.env().now() + SESSION_TIMEOUT);
    let store = tokio::select! {
        biased;
        store = claim(link, rank).boxed() => store.map_err(during("read the state topic"))?,
        error = heartbeat(link, rank, &member_until).boxed() => return Err(("stay in the workers' group", error)),
    };

    // The heartbeat proves that the claim was written within this generation. A worker that was
    // paused before it wrote its claim could otherwise write it after that of a later owner, and
    // supersede that owner.
    confirm(link, rank, &member_until).await.map_err(during("stay in the workers' group"))?;
    Ok(Session {
        link,
        rank,
        member_until,
        store,
        routes: Default::default(),
        returning: Default::default(),
        group_sync: Default::default(),
        flushing: Default::default(),
        mm2_state: Default::default(),
        acl_sync: Default::default(),
    })
}

async fn claim<E: Env>(link: &Link<E>, rank: Rank) -> Result<Store<E>, ClientError> {
    let store = Store::claim(&link.target, link.id(), rank).await?;
    if link.is_transactional()
        && !store.is_complete().await
        && let Err(error) = transaction::fence(link, &store, rank).await
    {
        tracing::info!(%error, "failed to fence the previous workers; waiting for their transactions to end");
    }
    store.complete().await?;
    Ok(store)
}

/// Sends one heartbeat, and extends the membership from the time at which it was sent. The
/// coordinator counts the session from its arrival, which is later, so the worker never
/// overestimates its membership.
async fn confirm<E: Env>(
    link: &Link<E>,
    rank: Rank,
    member_until: &Mutex<Instant>,
) -> Result<(), ClientError> {
    let sent_at = link.env().now();
    link.member.heartbeat(rank).await.map(|()| *member_until.lock() = sent_at + SESSION_TIMEOUT)
}

/// Sends heartbeats until the generation is over, and returns why.
pub(super) async fn heartbeat<E: Env>(
    link: &Link<E>,
    rank: Rank,
    member_until: &Mutex<Instant>,
) -> ClientError {
    loop {
        link.env().sleep(HEARTBEAT_INTERVAL).await;
        let error = confirm(link, rank, member_until).await.err();
        let failure = error.as_ref().filter(|error| !is_rebalance(error));
        retries::note(link, "send a heartbeat to the target", failure);
        if let Some(error) = error
            && (is_rebalance(&error) || link.env().now() > *member_until.lock())
        {
            return error;
        }
    }
}
