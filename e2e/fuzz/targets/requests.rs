//! A frame as a client sends it, without its size: any API key and version.

#![no_main]

use bytes::Bytes;
use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;
use wire::{Limits, frame};

fuzz_target!(init: seeds::requests(), |frame: &[u8]| {
    let frame = Bytes::copy_from_slice(frame);
    let Ok((head, body)) = frame::decode_request(frame) else { return };
    // The header of ApiVersions is decoded in every version, including those without a schema.
    if !head.api_key.versions().contains(&head.api_version) {
        return;
    }
    let request = ottla_fuzz::request_type(head.api_key.key()).expect("every API has a request");
    ottla_fuzz::check_message(request, head.api_version, body.rest(), Limits::REQUEST);
});
