//! The active controller's background work: activation, fencing, leader elections, token expiry and no-op records.

use std::sync::Arc;
use std::time::Duration;

use controller::config::broker_settings;
use controller::{
    Heartbeats, PeriodicElections, decide_activation, decide_fence_stale_brokers, decide_register_controller,
    decide_remove_expired_tokens, no_op_record,
};
use env::Env;
use storage::LogAccess;
use wire::ControllerRegistrationRequest;

use super::ActiveController;
use crate::raft::{RecordError, Records};

/// The longest pause between checks for expired sessions and due elections.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

impl<E: Env> ActiveController<E> {
    /// Activates the controller whenever this node becomes the quorum's leader. `bootstrap` initializes an empty log.
    pub(super) async fn run(
        self: Arc<Self>,
        bootstrap: Records,
        registration: ControllerRegistrationRequest,
    ) {
        let mut led = self.raft.led();
        loop {
            if led.borrow_and_update().is_some() {
                let mut upkeep = match self.take_over(&bootstrap, &registration).await {
                    Ok(upkeep) => upkeep,
                    Err(error) => {
                        tracing::warn!(%error, "failed to become the active controller; retrying");
                        self.node.env.sleep(CHECK_INTERVAL).await;
                        continue;
                    }
                };

                // Brokers may have exited together with the previous controller.
                for broker in self.metadata.image().cluster.brokers.values() {
                    let this = Arc::clone(&self);
                    let node = broker.id;
                    let epoch = broker.epoch;
                    self.node.spawn_reserved("probe-liveness", async move {
                        this.probe_liveness(node, epoch).await
                    });
                }

                while env::timeout(&self.node.env, self.next_check_delay(), led.changed()).await.is_none() {
                    if let Err(error) = self.fence_stale_brokers().await {
                        tracing::warn!(%error, "failed to fence brokers that missed their heartbeats; retrying");
                    }
                    while upkeep.is_due(self.node.env.now()) {
                        if let Err(error) = self.decide(|context| upkeep.decide(context)).await {
                            tracing::warn!(%error, "failed to run automatic partition leader elections; retrying");
                            break;
                        }
                    }
                }
            } else if led.changed().await.is_err() {
                return;
            }
        }
    }

    /// Writes a no-op record whenever the log has been idle for `idle_max`, which shows followers that it is still
    /// writable. Skipped when there are no followers.
    pub(super) async fn write_when_idle(self: Arc<Self>, idle_max: Duration) {
        let mut last_end = None;
        loop {
            self.node.env.sleep(idle_max).await;
            let end = self.raft.with(|log| log.log_end_offset());
            let is_followed =
                self.raft.describe().is_some_and(|quorum| quorum.voters.len() + quorum.observers.len() > 1);
            if last_end.replace(end) != Some(end) || !is_followed {
                continue;
            }

            let written = self.raft.decide(|_, _| (vec![no_op_record()], ()));
            if let Err(error) = written {
                tracing::debug!(%error, "failed to write a no-op metadata record");
            }

            last_end = Some(self.raft.with(|log| log.log_end_offset()));
        }
    }

    /// Removes expired delegation tokens at an interval. Logins refuse them even before that.
    pub(super) async fn remove_expired_tokens(self: Arc<Self>) {
        let interval_ms = self
            .node
            .configs(&self.metadata.image())
            .broker_value(broker_settings::DELEGATION_TOKEN_EXPIRY_CHECK_INTERVAL_MS);
        loop {
            self.node.env.sleep(Duration::from_millis(interval_ms.unsigned_abs())).await;
            while self.raft.is_active() {
                let now = self.node.env.wall_clock();
                match self.decide(|context| decide_remove_expired_tokens(context, now)).await {
                    Ok(0) => break,
                    Ok(count) => tracing::info!(count, "removed expired delegation tokens"),
                    Err(error) => {
                        tracing::warn!(%error, "failed to remove expired delegation tokens; retrying at the next check");
                        break;
                    }
                }
            }
        }
    }

    /// Writes the records that must precede any other decision of a new leader.
    async fn take_over(
        &self,
        bootstrap: &Records,
        registration: &ControllerRegistrationRequest,
    ) -> Result<PeriodicElections, RecordError> {
        let decide = |context: &controller::Context<'_>| {
            let session_timeout = self.node.config.cluster.broker_session_timeout;
            *self.heartbeats.lock() =
                Heartbeats::at_leadership(context.image, session_timeout, context.next_offset, context.now);

            let mut decision = decide_activation(context, bootstrap);
            if self.raft.has_unlogged_bootstrap {
                decision.records.extend(context.image.levels_and_users());
            }
            decision
        };
        self.activate(decide).await?;

        let register = |context: &controller::Context<'_>| {
            let decision = decide_register_controller(context, registration);
            let response = (decision.response, PeriodicElections::at_leadership(context));
            controller::Decision { records: decision.records, response }
        };
        let (response, upkeep) = self.decide(register).await?;

        if response.error_code != 0 {
            tracing::error!(
                reason = response.error_message,
                "failed to register the active controller; DescribeCluster may omit it or list outdated endpoints"
            );
        }
        Ok(upkeep)
    }

    fn next_check_delay(&self) -> Duration {
        let next = self.heartbeats.lock().next_deadline();
        next.map_or(CHECK_INTERVAL, |next| {
            next.saturating_since(self.node.env.now()).clamp(CHECK_INTERVAL / 10, CHECK_INTERVAL)
        })
    }

    pub(super) async fn fence_stale_brokers(&self) -> Result<(), RecordError> {
        let is_due =
            self.heartbeats.lock().next_deadline().is_some_and(|deadline| deadline <= self.node.env.now());
        if !is_due {
            return Ok(());
        }
        let fenced =
            self.decide(|context| decide_fence_stale_brokers(context, &mut self.heartbeats.lock())).await?;
        for node in fenced {
            tracing::warn!(node = node.0, "fenced a broker that has exited or missed its heartbeats");
        }
        Ok(())
    }
}
