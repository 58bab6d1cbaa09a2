//! The program `ottla-e2e` itself.

mod guard;
mod not_run;
