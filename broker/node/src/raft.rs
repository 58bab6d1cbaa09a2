pub(crate) mod active_controller;
pub(crate) mod commit_queue;
pub(crate) mod log;
