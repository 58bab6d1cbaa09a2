//! How a command reaches its cluster: the connection, the login, profiles, kubectl and port forwards.

pub mod announce;
pub mod connect;
pub mod kubectl;
pub mod login;
pub mod password;
pub mod port_forwards;
pub mod profiles;
#[cfg(feature = "schemas")]
pub mod registry;
#[cfg(feature = "sign-in")]
pub mod sign_in;
pub mod variables;
