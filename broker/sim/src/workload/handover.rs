//! A quiet group, in which no later rebalance makes up for one that is missing: a member comes, a second one gets its share and
//! leaves, the first has everything again and falls silent.

use std::sync::Arc;
use std::time::Duration;

use client::{GroupMember, GroupStatus};
use env::Env;
use parking_lot::Mutex;

use super::group::member;
use super::{Desk, SharedTopic};
use crate::cluster::LOOK;
use crate::sim_env::SimEnv;

/// How long each step may take in a healthy cluster, whose coordinators move all the same.
const STEP_LIMIT: Duration = Duration::from_secs(30);

/// The generation of a member, and how many partitions it has. It stays as long as somebody holds this.
type Share = Arc<Mutex<Option<(i32, usize)>>>;

/// See the module.
pub(crate) async fn hand_over(desk: &Desk, group: &str, topic: &SharedTopic) {
    let come = |says_goodbye| {
        let share = Share::default();
        let member = member(&desk.client(), group, topic);
        desk.env.spawn("member", stay(desk.env.clone(), member, Arc::clone(&share), says_goodbye));
        share
    };
    let first = come(false);
    have_all(desk, topic, &[&first]).await;
    have_all(desk, topic, &[&first, &come(true)]).await;
    have_all(desk, topic, &[&first]).await;
}

async fn stay(env: SimEnv, mut member: GroupMember<SimEnv>, share: Share, says_goodbye: bool) {
    while Arc::strong_count(&share) > 1 {
        if member.status() != GroupStatus::Stable {
            let assignment = member.join().await.ok();
            *share.lock() = assignment.map(|assignment| (assignment.generation, assignment.partitions.len()));
        }
        env.sleep(LOOK).await;
    }
    if says_goodbye {
        // Else its session ends.
        let _ = member.leave().await;
    }
}

/// Waits until these members have all partitions, in one generation.
async fn have_all(desk: &Desk, topic: &SharedTopic, members: &[&Share]) {
    let deadline = desk.env.now() + STEP_LIMIT;
    loop {
        let shares: Vec<(i32, usize)> = members.iter().filter_map(|share| *share.lock()).collect();
        let agree =
            shares.len() == members.len() && shares.iter().all(|(generation, _)| *generation == shares[0].0);
        if agree && shares.iter().map(|(_, count)| count).sum::<usize>() == topic.partitions().count() {
            return;
        }
        assert!(desk.env.now() < deadline, "no rebalance: {} member(s) have {shares:?}", members.len());
        desk.env.sleep(LOOK).await;
    }
}
