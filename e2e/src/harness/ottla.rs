//! Runs the program `ottla`.

pub mod console;
pub mod demo;
pub mod login;
pub mod report;
pub mod scripts;
pub mod step;
pub mod up;
