//! The selectors of pods in affinities, topology spread constraints and network policy peers.

mod requirement;
mod translation;

use serde_json::Value;

use crate::field::Field;
use crate::inventory::{Inventory, LINK, Pods, may_share};
use requirement::Requirement;
use translation::{Candidates, Translation, is_managed};

/// What a list of terms with selectors does.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    /// Each term needs a matching pod, or counts them, so it cannot be split.
    Attract,
    /// Two terms act like one that matches the pods of both.
    Repel,
    /// Like [`Self::Repel`], for the peers of a network policy.
    Admit,
}

/// The resource that has the selectors.
#[derive(Clone, Copy)]
pub(crate) struct Context<'a> {
    pub(crate) inventory: &'a Inventory<'a>,
    pub(crate) namespace: &'a str,
    /// The pods that a template is for.
    pub(crate) own: Option<&'a Pods>,
}

impl Context<'_> {
    pub(crate) fn affinity(&self, field: &Field<'_>) -> Value {
        let mut affinity = field.take();
        for (name, purpose) in [("podAffinity", Purpose::Attract), ("podAntiAffinity", Purpose::Repel)] {
            let lists = affinity.get_mut(name).and_then(Value::as_object_mut).into_iter().flatten();
            for (list, terms) in lists {
                *terms = self.terms(&field.get(name).get(list), purpose);
            }
        }
        affinity
    }

    pub(crate) fn spread_constraints(&self, field: &Field<'_>) -> Value {
        self.terms(field, Purpose::Attract)
    }

    pub(crate) fn peers(&self, field: &Field<'_>) -> Value {
        self.terms(field, Purpose::Admit)
    }

    fn terms(&self, list: &Field<'_>, purpose: Purpose) -> Value {
        let value = list.take();
        if !value.is_array() {
            return value;
        }

        let translated = list.items().into_iter().flat_map(|item| {
            let whole = item.take();
            let Some(term) = whole.get("podAffinityTerm") else { return self.term(&item, &whole, purpose) };
            let weighted = |term| {
                let mut whole = whole.clone();
                whole["podAffinityTerm"] = term;
                whole
            };
            self.term(&item, term, purpose).into_iter().map(weighted).collect()
        });
        translated.collect()
    }

    /// The terms that replace one.
    fn term(&self, field: &Field<'_>, original: &Value, purpose: Purpose) -> Vec<Value> {
        let name = if purpose == Purpose::Admit { "podSelector" } else { "labelSelector" };
        if original[name].is_null() {
            return vec![original.clone()];
        }
        let Some(mut selector) = requirement::parse(&original[name]) else {
            field.needs_edit(format!("{name} is not a valid label selector: correct it, and import again"));
            return vec![original.clone()];
        };

        let mut term = original.clone();
        let written = selector.len();
        selector.extend(self.take_label_keys(&mut term));

        let with = |selector: &[Requirement]| {
            let mut term = term.clone();
            term[name] = requirement::to_json(selector);
            term
        };
        match self.candidates(original).translate(&selector) {
            Translation::Same if selector.len() > written => return vec![with(&selector)],
            Translation::Same => return vec![term],
            Translation::Union(selectors) if selectors.len() == 1 || purpose != Purpose::Attract => {
                return selectors.iter().map(|selector| with(selector)).collect();
            }
            Translation::Union(_) => field.needs_edit(
                "the selector matches pods that have no label in common under Ottla: give them one, and select by it",
            ),
            Translation::Removed if purpose == Purpose::Attract => {
                field.needs_edit("the selector matches only pods of Strimzi that Ottla does not have: remove the term");
            }
            Translation::Removed => {}
            Translation::UnknownResource(name) => field.changed(format!(
                "the input has no resource {name}, so the selector is unchanged: it matches those pods only while \
                 Strimzi runs them"
            )),
            Translation::Impossible(reason) => field.needs_edit(reason),
        }
        vec![original.clone()]
    }

    /// Removes the keys whose values differ under Ottla from `matchLabelKeys` and `mismatchLabelKeys`, and returns the
    /// requirements that Kubernetes made of them. It ignores a key that the pod does not have.
    fn take_label_keys(&self, term: &mut Value) -> Vec<Requirement> {
        let mut requirements = Vec::new();
        for (name, is_positive) in [("matchLabelKeys", true), ("mismatchLabelKeys", false)] {
            let Some(keys) = term.get_mut(name).and_then(Value::as_array_mut) else { continue };
            for key in keys.extract_if(.., |key| key.as_str().is_some_and(is_managed)) {
                let key = key.as_str().unwrap_or_default();
                let value = self.own.and_then(|own| own.before.get(key)).map(String::as_str);
                // Each pod has its own value of this label.
                let value = value.or((key == "strimzi.io/pod-name").then_some(""));
                let requirement = value.map(|value| Requirement::one_of(key, [value]));
                requirements.extend(requirement.map(|it| Requirement { is_positive, ..it }));
            }
            if keys.is_empty()
                && let Some(fields) = term.as_object_mut()
            {
                fields.remove(name);
            }
        }
        requirements
    }

    /// The pods in the namespaces of a term.
    fn candidates(&self, term: &Value) -> Candidates<'_> {
        let listed: Vec<&str> =
            term["namespaces"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
        let namespaces = if listed.is_empty() { vec![self.namespace] } else { listed };
        let is_in_scope = |pods: &&Pods| {
            !term["namespaceSelector"].is_null() || namespaces.iter().any(|it| may_share(it, &pods.namespace))
        };

        // Each link of a MirrorMaker 2 has as many workers as that had in all, so its rules apply to each link's own.
        let is_sibling = |pods: &&Pods| {
            self.own
                .is_some_and(|own| own.before == pods.before && own.after.get(LINK) != pods.after.get(LINK))
        };
        let pods = self.inventory.pods.iter().filter(is_in_scope).filter(|pods| !is_sibling(pods));
        Candidates { inventory: self.inventory, pods: pods.collect() }
    }
}
