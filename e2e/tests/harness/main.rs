//! The program `ottla-e2e` itself, which needs Linux.

#![cfg(target_os = "linux")]

mod guard;
mod not_run;
