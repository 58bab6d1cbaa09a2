//! The stages of the group "Packages and other systems".

pub(super) mod arm;
pub(super) mod containers;
pub(super) mod containers_lint;
pub(super) mod demo;
pub(super) mod dist;
pub(super) mod install;
pub(super) mod macos;
pub(super) mod wheel;
