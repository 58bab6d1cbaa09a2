//! What `ottla remote` and `ottla backups` share: they read a bucket themselves, or hear of it from the brokers.

pub mod problem;
pub mod source;
pub mod walk;
