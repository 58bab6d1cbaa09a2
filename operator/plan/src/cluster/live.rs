//! What the observed objects and the brokers say about a cluster. Every step of a plan reads it, and it uses none of them.

pub(super) mod adoption;
pub(super) mod approval;
pub(super) mod budgets;
pub(super) mod certificates;
pub(super) mod configuration;
pub(super) mod corrections;
pub(super) mod diagnosis;
pub(super) mod failed_volumes;
pub(super) mod fence;
pub(super) mod health;
pub(super) mod identity;
pub(super) mod image;
pub(super) mod listeners;
pub(super) mod ownership;
pub(super) mod pods;
pub(super) mod pools;
pub(super) mod pvcs;
pub(super) mod registry;
pub(super) mod remote;
pub(super) mod restart_request;
pub(super) mod restore;
pub(super) mod rollout;
pub(super) mod stale;
pub(super) mod volume_attributes;
pub(super) mod windows;
