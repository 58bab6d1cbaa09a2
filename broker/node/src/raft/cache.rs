//! The latest metadata image that this node has published.

use std::sync::Arc;

use arc_swap::ArcSwap;
use image::MetadataImage;
use model::Uuid;

/// The committed metadata that all parts of a node act on. Readers never wait.
#[derive(Default)]
pub(crate) struct MetadataCache(ArcSwap<Published>);

#[derive(Default)]
struct Published {
    whole: Arc<MetadataImage>,
    visible: Arc<MetadataImage>,
    hidden_topics: Vec<Uuid>,
}

impl MetadataCache {
    pub(crate) fn image(&self) -> Arc<MetadataImage> {
        Arc::clone(&self.0.load().whole)
    }

    /// The metadata as clients see it: without the topics that are being restored.
    pub(crate) fn visible_image(&self) -> Arc<MetadataImage> {
        Arc::clone(&self.0.load().visible)
    }

    /// Whether a topic is being restored. It is cheap enough for every produce and fetch request.
    pub(crate) fn is_hidden(&self, topic: Uuid) -> bool {
        self.0.load().hidden_topics.contains(&topic)
    }

    pub(crate) fn set_image(&self, whole: Arc<MetadataImage>) {
        let hidden_topics = Vec::from_iter(whole.hidden_topics());
        let visible = if hidden_topics.is_empty() {
            Arc::clone(&whole)
        } else {
            Arc::new(whole.without_hidden_topics())
        };
        self.0.store(Arc::new(Published { whole, visible, hidden_topics }));
    }
}
