//! What a release contains: the image, the tarball, the wheel, the chart and the JSON Schemas.

pub mod archive;
pub mod dist;
pub mod image;
pub mod index;
pub mod installation;
pub mod notices;
pub mod oci;
pub mod previous;
pub mod schemas;
pub mod tag;
pub mod wheel;
mod zip;
