//! The stage `incidents`: the status and the runbooks when nodes, volumes or pods fail.
//!
//! Each scenario causes an incident, checks what the status says, and recovers with the commands of a page in
//! `docs/runbooks`.

mod copies;
mod disks;
mod limits;
mod outages;
mod pods;
mod volumes;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::scenarios::runner::{self, INSTALL, extra, scenario};
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    runner::run(
        context,
        &[
            INSTALL,
            scenario("an unknown key, admission and quotas stall a cluster with their errors", pods::refused)
                .isolated("refused"),
            scenario(
                "a name that is taken is reported without advice to delete its object",
                pods::name_taken,
            )
            .isolated("name-taken"),
            scenario("an OOMKilled broker is reported, and recovers with a higher limit", pods::oom_killed)
                .isolated("oom-killed"),
            extra("a broker with 128Mi compacts millions of keys", pods::compacted).isolated("compacted"),
            scenario("a storage class and a size that never took effect are corrected", volumes::typos)
                .isolated("typos"),
            scenario("volumes that fail to attach, mount and expand are reported", volumes::failing)
                .isolated("failing-volumes"),
            scenario(
                "a volume is reported before and when it is full; deleting a topic frees it",
                disks::one_full,
            )
            .isolated("one-full"),
            scenario("a lower retention frees three full volumes", disks::all_full).isolated("all-full"),
            scenario("a volume grows on request, and automatically up to its maximum", disks::growing)
                .isolated("growing"),
            scenario(
                "a scale-down copies nothing until a quota lets the volume grow",
                copies::expanded_first,
            )
            .isolated("expanded-first"),
            scenario("a restarted operator keeps the balancer's cooldowns and budget", copies::remembered)
                .isolated("remembered"),
            scenario("a connection limit changes without a restart", limits::changed_live)
                .isolated("live-limits"),
            scenario("replicas and voters on one Kubernetes node are reported", outages::shared_node)
                .isolated("shared-node"),
            scenario(
                "a hanging broker is reported, and blocks evictions while it lags",
                outages::hanging_broker,
            )
            .isolated("hanging"),
            scenario("the loss of two of three machines is reported, with their names", outages::lost_quorum)
                .isolated("lost-quorum"),
            scenario(
                "the volume of a deleted machine is replaced once nothing would be lost",
                copies::replaced,
            )
            .isolated("replaced"),
            scenario("the empty disk of a machine that has returned is replaced", copies::wiped)
                .isolated("wiped"),
        ],
    )
}
