//! The program `ottla`, as a user runs it.

mod command_line;
mod first_run;
mod manifests;
mod start;
mod storage_format;
mod timeouts;
