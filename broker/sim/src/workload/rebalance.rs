//! Checks rebalances in a quiet group, where no later rebalance can mask a missing one. One member joins; a second joins,
//! gets its share and leaves; the first gets all partitions back and then stops sending heartbeats.

use std::sync::Arc;
use std::time::Duration;

use client::{GroupMember, GroupStatus};
use env::Env;
use parking_lot::Mutex;
use sim_world::SimEnv;

use super::group::member;
use super::{SharedTopic, WorkloadContext};
use crate::cluster::POLL_INTERVAL;

/// How long each step may take in a healthy cluster, in which coordinators still move.
const STEP_LIMIT: Duration = Duration::from_secs(30);

/// A member's generation and partition count. The member stays in the group while the caller holds this.
type Share = Arc<Mutex<Option<(i32, usize)>>>;

/// Runs the scenario in `group`, and panics if a rebalance does not happen in time.
pub(crate) async fn check_rebalances(context: &WorkloadContext, group: &str, topic: &SharedTopic) {
    let join = |sends_leave| {
        let share = Share::default();
        let member = member(&context.client(), group, topic);
        context.env.spawn("member", run_member(context.env.clone(), member, Arc::clone(&share), sends_leave));
        share
    };
    let first = join(false);
    await_full_assignment(context, topic, &[&first]).await;
    await_full_assignment(context, topic, &[&first, &join(true)]).await;
    await_full_assignment(context, topic, &[&first]).await;
}

async fn run_member(env: SimEnv, mut member: GroupMember<SimEnv>, share: Share, sends_leave: bool) {
    while Arc::strong_count(&share) > 1 {
        if member.status() != GroupStatus::Stable {
            let assignment = member.join().await.ok();
            *share.lock() = assignment.map(|assignment| (assignment.generation, assignment.partitions.len()));
        }
        env.sleep(POLL_INTERVAL).await;
    }
    if sends_leave {
        // If this fails, the session expires instead.
        let _ = member.leave().await;
    }
}

/// Waits until these members own all partitions in one generation.
async fn await_full_assignment(context: &WorkloadContext, topic: &SharedTopic, members: &[&Share]) {
    let deadline = context.env.now() + STEP_LIMIT;
    loop {
        let shares: Vec<(i32, usize)> = members.iter().filter_map(|share| *share.lock()).collect();
        let agree =
            shares.len() == members.len() && shares.iter().all(|(generation, _)| *generation == shares[0].0);
        if agree && shares.iter().map(|(_, count)| count).sum::<usize>() == topic.partitions().count() {
            return;
        }
        assert!(context.env.now() < deadline, "no rebalance: {} member(s) have {shares:?}", members.len());
        context.env.sleep(POLL_INTERVAL).await;
    }
}
