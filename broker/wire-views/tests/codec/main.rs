//! The codec of `wire`, for every message and version.

#[path = "../../../wire/tests/counting/mod.rs"]
mod counting;
mod round_trip;
#[path = "../../../wire/examples/generate/schema.rs"]
#[allow(dead_code)] // what only the generator uses
mod schema;
mod worst_frames;

#[global_allocator]
static ALLOCATOR: counting::Counting = counting::Counting;
