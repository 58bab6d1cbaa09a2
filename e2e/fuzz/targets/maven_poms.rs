//! The documents of a Maven repository: resolving a plugin ends, and selects no jar twice.

#![no_main]

use std::collections::BTreeSet;

use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;
use plugins::maven::{Artifact, Documents, resolve};

/// Responds to each request with the next document.
struct Responses<I>(I);

impl<'a, I: Iterator<Item = &'a [u8]>> Documents for Responses<I> {
    fn pom(&mut self, artifact: &Artifact) -> Result<Vec<u8>, String> {
        self.0.next().map(<[u8]>::to_vec).ok_or_else(|| artifact.to_string())
    }

    fn version_lists(&mut self, artifact: &Artifact) -> Result<Vec<Vec<u8>>, String> {
        Ok(vec![self.pom(artifact)?])
    }
}

fuzz_target!(init: seeds::maven_poms(), |input: &[u8]| {
    let root = Artifact::parse("g:app:1").unwrap();
    if let Ok(jars) = resolve(&root, &mut Responses(input.split(|byte| *byte == 0))) {
        assert!(!jars.is_empty());
        assert_eq!(BTreeSet::from_iter(&jars).len(), jars.len());
    }
});
