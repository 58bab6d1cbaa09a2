//! The program `ottla`, as a user runs it.

mod command_line;
mod completion;
mod console;
mod consume;
mod cost;
mod deletions;
mod export;
mod first_run;
mod home;
mod manifests;
mod perf;
mod profiles;
mod revocation;
mod sign_in;
mod start;
mod storage_format;
mod timeouts;
mod up_and_down;
mod up_verdicts;
