//! Removes secrets from what `ottla report` collects, in two passes.
//!
//! 1. [`FieldFilter`] visits every object. Where users may write anything (configs, environment variables, arguments,
//!    annotations), it keeps only what an allow-list names, and remembers the values that it hides.
//! 2. [`TextFilter`] hides those values in all remaining text, such as logs and status messages, together with whatever
//!    has the form of a credential.
//!
//! The second filter is made from the first, so no text is filtered before all objects are known.

mod allowed;
mod fields;
#[cfg(test)]
mod tests;
mod text;

pub use allowed::runs_ottla;
pub use fields::FieldFilter;
pub use text::{TextFilter, outline_java_log};

const HIDDEN: &str = "[hidden]";
