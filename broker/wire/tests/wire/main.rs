//! Frames and internal records.

#[path = "../counting/mod.rs"]
mod counting;
mod frames;
mod records;

#[global_allocator]
static ALLOCATOR: counting::Counting = counting::Counting;
