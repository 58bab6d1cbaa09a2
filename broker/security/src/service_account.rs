//! The user names of Kubernetes ServiceAccounts.
//!
//! All listeners share one set of user names. Once a listener accepts the tokens of ServiceAccounts, no other credential
//! may have such a name, because it would get the ServiceAccount's permissions.

/// The start of the subject of every ServiceAccount's token.
pub const PREFIX: &str = "system:serviceaccount:";

/// Whether a kind of credential may have the name of a ServiceAccount.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ServiceAccountNames {
    /// No listener is for ServiceAccounts, so these are names like any other.
    #[default]
    Unreserved,
    /// They belong to the tokens of a listener for ServiceAccounts.
    Refused,
    /// The credentials are those tokens, and have no other names.
    Required,
}

impl ServiceAccountNames {
    /// Checks the user name of a verified credential.
    ///
    /// # Errors
    /// Why it cannot log in.
    pub fn check(self, user: &str) -> Result<(), String> {
        let is_service_account = user.starts_with(PREFIX);
        let problem = match self {
            Self::Refused if is_service_account => {
                "is reserved for a ServiceAccount; log in with its token, at the listener for ServiceAccounts"
            }
            Self::Required if !is_service_account => "is not that of a ServiceAccount; use another listener",
            _ => return Ok(()),
        };

        let shown: String = user.chars().take(400).collect();
        Err(format!("the user name {shown:?} {problem}"))
    }
}
