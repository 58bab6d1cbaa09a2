//! Recognizes the schema of a request among stored versions, whichever registry has stored them.
//!
//! The closest spelling wins, so a producer gets the id that it got before. Every comparison includes the
//! indexes of Protobuf's messages.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use aws_lc_rs::digest::{SHA256, digest};
use schemas::{Rewrite, SchemaType};

use super::contract::Contract;
use super::lookup::Candidate;
use super::resolve::{parse, target};
use crate::store::{Content, Forms, Origin, Reference, State, Version};
use crate::subject;

/// A comparison, for the schemas that it applies to.
struct Step {
    rewrite: Option<Rewrite>,
    is_normalized: bool,
    applies_to: fn(Origin) -> bool,
}

fn hash(text: &str) -> [u8; 32] {
    digest(&SHA256, text.as_bytes()).as_ref().try_into().expect("SHA-256 has 32 bytes")
}

fn forms<'a>(state: &State, subject: &str, content: &'a Content) -> Option<&'a Forms> {
    let compute = || {
        let schema = parse(state, subject, content.kind, &content.text, &content.references).ok()?;
        let comparable = [false, true].map(|is_normalized| hash(&schema.comparable(is_normalized)));
        Some(Box::new(Forms { canonical: hash(&schema.canonical()), comparable }))
    };
    content.forms.get_or_init(compute).as_deref()
}

impl Candidate {
    /// The newest of `versions` that has this schema and one of `contracts`.
    pub fn find<'a>(
        &self,
        state: &State,
        subject: &str,
        versions: &[&'a Version],
        contracts: &[&Contract],
    ) -> Option<&'a Version> {
        let targets = |references: &[Reference]| -> BTreeSet<_> {
            let context = subject::split(subject).0;
            references
                .iter()
                .map(|reference| (reference.name.clone(), target(state, context, reference)))
                .collect()
        };

        let own = targets(&self.references);
        let alike = versions.iter().rev().copied().filter(|version| {
            version.content.kind == self.schema.kind()
                && contracts.iter().any(|contract| contract.is_that_of(&version.content))
        });
        let (same, others): (Vec<_>, Vec<_>) =
            alike.partition(|version| targets(&version.content.references) == own);
        self.closest(state, subject, &same).or_else(|| {
            // A schema that is complete by itself, as that of a Java class, need not name the references.
            let found = own.is_empty().then(|| self.closest(state, subject, &others))?;
            found.filter(|_| self.schema.kind() == SchemaType::Avro || self.schema.validate().is_ok())
        })
    }

    /// The text that a release which shortened Protobuf schemas stored for this request.
    pub fn shortened(&self) -> Option<String> {
        self.schema.rewritten(Rewrite::AllOptions, self.is_normalized)
    }

    fn closest<'a>(&self, state: &State, subject: &str, versions: &[&'a Version]) -> Option<&'a Version> {
        let find = |is_it: &dyn Fn(&Content) -> bool| {
            versions
                .iter()
                .copied()
                .find(|version| is_it(&version.content) && !self.schema.is_misread_by(&version.content.text))
        };

        let shortened = LazyCell::new(|| self.shortened());
        let own_hash = LazyCell::new(|| hash(&self.text));
        let take = |Step { rewrite, is_normalized, applies_to }| {
            let own = LazyCell::new(|| match rewrite {
                Some(rewrite) => self.schema.rewritten(rewrite, is_normalized).as_deref().map(hash),
                None => Some(hash(&self.schema.comparable(is_normalized))),
            });
            find(&|content| {
                applies_to(content.origin)
                    && forms(state, subject, content)
                        .is_some_and(|forms| Some(forms.comparable[usize::from(is_normalized)]) == *own)
            })
        };

        find(&|content| content.origin == Origin::Shortened && shortened.as_deref() == Some(&content.text))
            .or_else(|| find(&|content| *content.text == self.text))
            .or_else(|| {
                find(&|content| {
                    forms(state, subject, content).is_some_and(|forms| forms.canonical == *own_hash)
                })
            })
            .or_else(|| self.steps().into_iter().find_map(take))
    }

    /// The comparisons that follow that of the texts, from the strictest.
    fn steps(&self) -> Vec<Step> {
        let step = |rewrite, is_normalized, applies_to| Step { rewrite, is_normalized, applies_to };
        let any: fn(Origin) -> bool = |_| true;
        let foreign: fn(Origin) -> bool = |origin| matches!(origin, Origin::Karapace | Origin::Other);
        let mut steps = Vec::new();
        match self.schema.kind() {
            SchemaType::Avro => steps.push(step(None, true, any)),
            SchemaType::Json => {
                steps.push(step(Some(Rewrite::Karapace), false, foreign));
                // The order of keys is an accident of the client's library.
                steps.extend((self.is_normalized || self.is_lookup).then(|| step(None, true, any)));
            }
            SchemaType::Protobuf => {
                // The order in a descriptor is the compiler's, and in a text the author's.
                let ignores_order = self.is_lookup && self.is_descriptor && !self.is_normalized;
                let has_options = if self.is_descriptor { any } else { |origin| origin == Origin::Shortened };
                for is_normalized in [self.is_normalized].into_iter().chain(ignores_order.then_some(true)) {
                    steps.push(step(Some(Rewrite::AllOptions), is_normalized, has_options));
                    steps.push(step(None, is_normalized, any));
                    steps.push(step(Some(Rewrite::Confluent), is_normalized, foreign));
                }

                // A new version would lack the custom options of the file, which a compiler also reorders.
                let has_custom_options =
                    || self.shortened() != Some(self.schema.comparable(/* is_normalized */ false));
                if self.is_descriptor && !self.is_lookup && !self.is_normalized && has_custom_options() {
                    steps.push(step(Some(Rewrite::AllOptions), true, any));
                }

                // Karapace drops so much that, in a schema of another origin, a change would go unregistered.
                let is_normalized = self.is_normalized || self.is_descriptor;
                steps.push(step(Some(Rewrite::Karapace), is_normalized, |origin| origin == Origin::Karapace));
            }
        }
        steps
    }
}
