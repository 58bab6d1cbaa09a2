//! The compilers, package managers and linters that stages run.

pub mod cargo;
pub mod checkstyle;
pub mod conda;
pub mod cross;
pub mod go;
pub mod npm;
pub mod python;
pub mod require;
