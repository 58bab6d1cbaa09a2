//! The latest metadata image that this node has published.

use std::sync::Arc;

use arc_swap::ArcSwap;
use image::MetadataImage;

/// The committed metadata that all parts of a node act on. Readers never wait.
#[derive(Default)]
pub(crate) struct MetadataCache(ArcSwap<MetadataImage>);

impl MetadataCache {
    pub(crate) fn image(&self) -> Arc<MetadataImage> {
        self.0.load_full()
    }

    pub(crate) fn set_image(&self, image: Arc<MetadataImage>) {
        self.0.store(image);
    }
}
