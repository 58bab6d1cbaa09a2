//! What a release contains: the image, the tarball and the chart.

pub mod dist;
pub mod image;
pub mod index;
pub mod previous;
pub mod tag;
