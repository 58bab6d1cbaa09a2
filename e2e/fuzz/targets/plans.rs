//! `ottla check` and `ottla plan --from`: any bytes are checked, and planned in both directions against the quickstart
//! and a cluster of Strimzi.

#![no_main]

use api::ManifestFile;
use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;
use review::{Manifests, Options, Pruning, Role, Strimzi, report};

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
    let strimzi = read(include_bytes!("../../../operator/import/tests/strimzi.yaml"));
    let no_context = Manifests::default();
    review::check::check(&given, &no_context);
    review::check_strimzi(&given, &no_context);

    let options = Options { strimzi: Strimzi::Reviewed, ..Pruning::All.into() };
    for (old, new) in [(&quickstart, &given), (&given, &quickstart), (&strimzi, &given), (&given, &strimzi)] {
        let plan = review::compare(old, new, &no_context, options);
        assert!(report::markdown(&plan).len() <= report::MARKDOWN_BYTES_MAX);

        let text = report::text(&plan);
        let mut lines = plan.changes.iter().zip(text.lines());
        assert!(lines.all(|(change, line)| line.starts_with(change.class.name())), "{text}");
    }
});
