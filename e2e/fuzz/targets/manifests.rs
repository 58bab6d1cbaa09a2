//! Manifest files, as `ottla up`, `ottla plan` and `ottla import` read them: any bytes give valid resources, or errors on
//! lines of the file.

#![no_main]

use api::ManifestFile;
use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;

fuzz_target!(init: seeds::manifests(), |input: &[u8]| {
    let lines = 1 + input.iter().filter(|byte| matches!(byte, b'\n' | b'\r')).count() as u64;
    let file = ManifestFile { name: "f.yaml".to_owned(), bytes: input.to_vec() };
    if let Ok(import) = import::strimzi(std::slice::from_ref(&file), &|_, _, _| None) {
        let is_complete = import.notes.iter().all(|note| note.outcome != import::Outcome::NeedsEdit);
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
