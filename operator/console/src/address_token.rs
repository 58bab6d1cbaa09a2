//! The random token in the address of a console that holds credentials.
//!
//! Every program of the machine can connect to a loopback port, so the port alone must not lend those credentials. The
//! page keeps the token in its origin's storage, and adds it to each request. A cookie would not do, because a browser
//! sends that to all ports of the host.

use aws_lc_rs::constant_time::verify_slices_are_equal;

use crate::error::{Kind, Result};
use crate::logins::random_text;

/// The parameter of a query that has the token.
pub const PARAMETER: &str = "token";

pub struct AddressToken(String);

impl AddressToken {
    pub fn new() -> Result<Self> {
        random_text().map(Self)
    }

    /// The path and query of the console's first page.
    pub fn path(&self) -> String {
        format!("/?{PARAMETER}={}", self.0)
    }

    pub fn check(&self, given: Option<&str>) -> Result<()> {
        verify_slices_are_equal(given.unwrap_or_default().as_bytes(), self.0.as_bytes()).map_err(|_| {
            Kind::Refused.error(
                "This console acts with the credentials of the person who started it. Open the whole address that \
                 `ottla console` printed, which has a new token at each start.",
            )
        })
    }
}
