//! Gives the tests of each package the features that other projects' crates have in the build of the whole workspace.
//!
//! Cargo resolves features for the selected packages alone, so `cargo test -p` would compile most libraries again. This
//! crate has no code: its manifest enables the features that some package would lack. It is only ever a dev-dependency,
//! so the demo, an installation and a release compile nothing for it. It depends on none of our crates, so no edit
//! compiles it again.
