//! Workers in an [external cluster](crate::rules::external), and their move to another cluster.
//!
//! Their connectors and source offsets are in their storage topics, so a move has three steps:
//!
//! 1. Wait until the new cluster has those topics with their records, and no link writes to them.
//! 2. Stop all workers. During a rolling restart each cluster would have a group that runs every connector.
//! 3. Start the workers with the new connection, and only then change `status.externalCluster`.
//!
//! Until the last step no worker is added, because it would join the former cluster.

use api::ExternalBinding;

use super::{Inputs, Live, ManagedConnect};
use crate::Reason;
use crate::objects::object::StatefulSetExt;
use crate::objects::verdict::Verdict;
use crate::rules::external::{BindingStep, External, KIND, Target};
use crate::rules::grants::Grants;

/// A storage topic in one cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StorageTopic {
    /// It does not exist.
    Missing,
    /// The link with this id still writes to it.
    Copy(String),
    /// It has never had a record.
    Empty,
    /// It has records.
    Filled,
}

impl ManagedConnect {
    /// Checks that workers may write to the cluster.
    ///
    /// # Errors
    /// It is only observed.
    pub fn check_mode(&self, grants: &Grants) -> Result<(), Verdict> {
        if !grants.external.as_ref().is_some_and(External::is_observed) {
            return Ok(());
        }

        let message = format!(
            "{KIND} '{}' is only observed, so no worker or connector is started or changed: set its spec.mode to Manage",
            self.spec.cluster
        );
        Err(Verdict::stalled(Reason::ObserveOnly, message))
    }

    /// The `status.externalCluster` of workers that use `target`.
    ///
    /// # Errors
    /// They cannot use it yet.
    pub fn binding_for(&self, target: Target<'_>) -> Result<Option<Box<ExternalBinding>>, Verdict> {
        match self.binding_step(target) {
            BindingStep::Continue | BindingStep::Release => Ok(self.status.external_cluster.clone()),
            BindingStep::Bind(binding) => Ok(Some(Box::new(binding))),
            BindingStep::Move => Ok(None),
            BindingStep::Wait(verdict) => Err(verdict),
        }
    }

    /// Whether workers exist, and `inputs` are those of another Kafka.
    pub fn is_moving(&self, inputs: &Inputs) -> bool {
        let before = self.status.external_cluster.as_ref().map(|binding| &binding.cluster_id);
        let after = inputs.external_cluster.as_ref().map(|binding| &binding.cluster_id);
        self.status.group_id.is_some() && before != after
    }

    /// Checks the new cluster's `topics`, which are in the order of [`Self::storage_topics`].
    ///
    /// Workers always write to the topic of configs, but only source connectors have offsets. So `former_offsets` is that
    /// topic in the former cluster; `None` while that cluster does not respond.
    ///
    /// # Errors
    /// The workers would lose their connectors or offsets.
    pub fn check_move(
        &self,
        topics: &[StorageTopic; 3],
        former_offsets: Option<&StorageTopic>,
    ) -> Result<(), Verdict> {
        let names = self.storage_topics();
        let lacks = |name: &str| {
            self.move_pending(&format!(
                "it has the topic '{name}' with its records: copy it with a KafkaMirrorLink, or delete this resource \
                 and create it again to start without offsets"
            ))
        };

        for (name, topic) in names.iter().zip(topics) {
            match topic {
                StorageTopic::Missing => return Err(lacks(name)),
                StorageTopic::Copy(link) => {
                    return Err(self.move_pending(&format!(
                        "mirror link '{link}' no longer writes to the topic '{name}': set spec.replicas to 0, and then \
                         promote the link, or in mode MirrorMaker2 delete it"
                    )));
                }
                StorageTopic::Empty | StorageTopic::Filled => {}
            }
        }

        let [configs, offsets, _] = &names;
        match (topics, former_offsets) {
            ([StorageTopic::Empty, ..], _) => Err(lacks(configs)),
            ([_, StorageTopic::Empty, _], Some(StorageTopic::Filled)) => Err(lacks(offsets)),
            ([_, StorageTopic::Empty, _], None) => Err(self.move_pending(&format!(
                "the former cluster confirms that the topic '{offsets}' is empty there too: if it is, delete that {KIND}"
            ))),
            _ => Ok(()),
        }
    }

    /// The verdict while the workers of the former cluster must still stop.
    pub(super) fn stopping_for_move(&self, live: &Live, inputs: &Inputs) -> Option<Verdict> {
        let has_workers = live.stateful_set()?.replicas() != Some(0) || live.workers().next().is_some();
        (self.is_moving(inputs) && has_workers)
            .then(|| self.move_pending("all workers of the former cluster have stopped"))
    }
}
