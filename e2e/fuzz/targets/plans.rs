//! `ottla check` and `ottla plan --from`: any bytes are checked, and planned against the quickstart in both directions.

#![no_main]

use api::ManifestFile;
use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;
use review::{Manifests, Pruning, Role, report};

fn read(bytes: &[u8]) -> Manifests {
    Manifests::read(
        &[ManifestFile { name: "f.yaml".to_owned(), bytes: bytes.to_vec() }],
        "default",
        Role::Reviewed,
    )
}

fuzz_target!(init: seeds::manifests(), |input: &[u8]| {
    let given = read(input);
    let quickstart = read(include_bytes!("../../../examples/quickstart.yaml"));
    let no_context = Manifests::default();
    review::check::check(&given, &no_context);

    for (old, new) in [(&quickstart, &given), (&given, &quickstart)] {
        let plan = review::compare(old, new, &no_context, Pruning::All.into());
        assert!(report::markdown(&plan).len() <= report::MARKDOWN_BYTES_MAX);

        let text = report::text(&plan);
        let mut lines = plan.changes.iter().zip(text.lines());
        assert!(lines.all(|(change, line)| line.starts_with(change.class.name())), "{text}");
    }
});
