//! Avro, JSON Schema and Protobuf: parsing, canonical forms, comparison, and records.

#![no_main]

use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;

fuzz_target!(init: seeds::schemas(), |input: &[u8]| schemas::fuzzing::exercise(input));
