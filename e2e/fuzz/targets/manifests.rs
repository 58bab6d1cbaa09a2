//! Manifest files, as `ottla up`, `ottla plan` and `ottla import` read them: any bytes give valid resources, or errors on
//! lines of the file.

#![no_main]

use api::{AnyResource, ManifestFile, Violation};
use import::{Checks, Scope, Support};
use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;

/// Accepts everything, so that the most reaches the converted manifest.
struct Lenient;

impl Checks for Lenient {
    fn support(&self, _: Scope, _: &str, _: &str) -> Support {
        Support::Read
    }

    fn refusals(&self, _: &[AnyResource]) -> Vec<(usize, Violation)> {
        Vec::new()
    }
}

fuzz_target!(init: seeds::manifests(), |input: &[u8]| {
    let lines = 1 + input.iter().filter(|byte| matches!(byte, b'\n' | b'\r')).count() as u64;
    let file = ManifestFile { name: "f.yaml".to_owned(), bytes: input.to_vec() };
    if let Ok(import) = import::strimzi(std::slice::from_ref(&file), &Lenient) {
        let is_complete = import.notes.iter().all(|note| note.outcome != import::FieldOutcome::NeedsEdit);
        if is_complete && import.resources > 0 {
            assert_eq!(api::read_documents("", &import.manifest).map(|all| all.len()), Ok(import.resources));
        }
    }
    match file.parse() {
        Ok(manifest) => {
            assert!(!manifest.documents.is_empty());
            assert!(manifest.documents.iter().all(|document| document.resource.violations().is_empty()));
        }
        Err(errors) => {
            assert!(!errors.is_empty());
            assert!(errors.iter().all(|error| (1..=lines).contains(&error.line)), "{errors:?}");
        }
    }
});
