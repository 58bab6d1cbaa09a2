//! The stages of the group "Lints and unit tests".

pub(super) mod build;
pub(super) mod clippy;
pub(super) mod docs;
pub(super) mod fmt;
pub(super) mod layering;
pub(super) mod licences;
pub(super) mod site;
pub(super) mod test;
