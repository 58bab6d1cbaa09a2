//! Hands each committed metadata image to the parts of the node, in the order that keeps them consistent.

use std::collections::BTreeMap;
use std::sync::Arc;

use controller::config::{broker_settings, topics_tiered_by_kafka};
use env::Env;
use image::{MetadataDelta, MetadataImage, TopicChange};

use super::config_remarks;
use crate::context::NodeContext;
use crate::coordinators::{Coordinators, OFFSETS_TOPIC};
use crate::handlers::AccessControl;
use crate::logs::ShutdownState;
use crate::network::{ClientQuotas, ScramCredentials};
use crate::raft::{Applying, MetadataCache, MetadataLog, Records};
use crate::replicas::{Assigner, AssignmentChanges, Logs};

/// The parts that follow the metadata.
pub(super) struct Publisher<E: Env> {
    pub(super) node: Arc<NodeContext<E>>,
    pub(super) metadata: Arc<MetadataCache>,
    /// Also keeps the directories locked for as long as the metadata log may write to one of them.
    pub(super) logs: Arc<Logs<E>>,
    pub(super) access_control: Option<Arc<AccessControl>>,
    pub(super) client_quotas: Arc<ClientQuotas<E>>,
    pub(super) credentials: Arc<ScramCredentials>,
    pub(super) broker: Option<BrokerParts<E>>,
}

/// What only a node with the broker role has.
type BrokerParts<E> = (Arc<Assigner<E>>, Arc<Coordinators<E>>);

impl<E: Env> Publisher<E> {
    /// Makes logins follow this node's own metadata log until the first image is published. ACLs do not: one that was revoked
    /// while the node was down would let its principal vote and read the metadata, and nodes are super users anyway.
    pub(super) fn start_provisional_credentials(&self, raft: &Arc<MetadataLog<E>>, bootstrap: &Records) {
        let credentials = Arc::clone(&self.credentials);
        let raft = Arc::clone(raft);
        let bootstrap = bootstrap.clone();
        let mut log_end = raft.log_end();
        credentials.set_provisional(&raft.local_image(), &bootstrap);
        self.node.spawn("provisional-credentials", async move {
            while log_end.changed().await.is_ok()
                && credentials.set_provisional(&raft.local_image(), &bootstrap)
            {}
        });
    }

    /// Runs the metadata log, and publishes each committed image. The first one opens the logs that `shutdown_state` describes.
    pub(super) async fn run(self, raft: Arc<MetadataLog<E>>, shutdown_state: ShutdownState) {
        let publisher = Arc::new(self);
        let mut shutdown_state = Some(Arc::new(shutdown_state));
        let mut is_refused = false;
        raft.run(move |image, applying| {
            let publisher = Arc::clone(&publisher);
            let shutdown_state = shutdown_state.take();
            // The start fails on this image, and no log is opened.
            if shutdown_state.is_some() && publisher.lacks_remote_records(&image) {
                publisher.set_image(&image);
                is_refused = true;
            }

            async move {
                if !is_refused {
                    publisher.publish(image, shutdown_state.unwrap_or_default(), applying).await;
                }
            }
        })
        .await;
    }

    /// Whether the cluster may have records in a store that this node cannot read.
    fn lacks_remote_records(&self, image: &MetadataImage) -> bool {
        let configs = self.node.configs(image);
        configs.is_tiering_enabled() && self.node.config.remote.is_none()
            || !topics_tiered_by_kafka(&configs).is_empty()
    }

    /// When this returns, requests see `image`. It never waits for a partition.
    async fn publish(
        &self,
        image: Arc<MetadataImage>,
        shutdown_state: Arc<ShutdownState>,
        applying: Applying,
    ) {
        let Some((assigner, coordinators)) = &self.broker else {
            return self.set_image(&image);
        };

        let _exclusive = self.logs.unopened.hold().await;
        if self.node.is_stopping() {
            // The logs are being closed, so none may be opened.
            return;
        }

        let before = self.metadata.image();
        let delta = MetadataDelta::between(&before, &image);
        let mut changes = AssignmentChanges::new(Arc::clone(&image), shutdown_state, Some(applying.clone()));
        assigner.apply_deletions(&mut changes, &delta).await;

        // Readers see the new image before its partitions lead, so that an acknowledged append belongs to a known topic.
        self.set_image(&image);
        assigner.apply_changes(changes, &before, &delta).await;
        config_remarks::log(&self.node.configs(&before), &self.node.configs(&image), &delta);
        if has_added_partitions(&delta, OFFSETS_TOPIC) {
            coordinators.groups.on_partitions_added();
        }

        let deleted = delta.topics.iter().filter(|topic| matches!(topic.change, TopicChange::Deleted));
        let deleted: BTreeMap<_, _> =
            deleted.map(|topic| (topic.topic.name.to_string(), topic.topic.id)).collect();
        mistakes::inject!(OffsetsOutliveTheirTopic => return);
        if !deleted.is_empty() {
            coordinators.groups.on_topics_deleted(deleted, &before, &applying);
        }
    }

    fn set_image(&self, image: &Arc<MetadataImage>) {
        let before = self.metadata.image();
        // An image without a metadata version precedes the first record.
        if image.features.metadata_version().is_some() {
            // First, so that no new topic is served under old ACLs.
            self.access_control.iter().for_each(|control| control.update(&before, image));
            self.client_quotas.update(&before, image);
            self.credentials.update(image);
        }

        let levels = self.node.configs(image).broker_value(broker_settings::OTTLA_LOG_LEVEL);
        self.node.config.loggers.configure(&levels);

        if !before.configs.ptr_eq(&image.configs) {
            self.node.reconfigure(image);
        }

        self.metadata.set_image(Arc::clone(image));
    }
}

fn has_added_partitions(delta: &MetadataDelta, name: &str) -> bool {
    delta.topics.iter().filter(|topic| &*topic.topic.name == name).any(|topic| match &topic.change {
        TopicChange::Partitions(partitions) => partitions.iter().any(|(_, before, _)| before.is_none()),
        TopicChange::Created | TopicChange::Deleted => false,
    })
}
