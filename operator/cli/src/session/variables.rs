//! The environment variables that choose a cluster and a login.

pub const BOOTSTRAP_VARIABLE: &str = "OTTLA_BOOTSTRAP";
pub const COMMAND_CONFIG_VARIABLE: &str = "OTTLA_COMMAND_CONFIG";
pub const PROFILE_VARIABLE: &str = "OTTLA_PROFILE";

/// The value of an environment variable, unless it is missing or empty.
pub fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
