//! Whether the registry would accept a schema after the one before it, also if only a reference has changed.

use api::Compatibility;
use plan::objects::verdict::Verdict;

use super::{Fleets, Lines, Pair};
use crate::Reason;
use crate::check::schemas::{dependencies, parse};
use crate::input::Entry;

pub(super) fn update(fleets: Fleets<'_>, entries: Pair<&Entry>, lines: &mut Lines<'_>) {
    let Some(resource) = entries.new.schema() else { return };
    let sides = fleets.zip(entries);

    let referenced = sides.and_then(|(fleet, entry)| {
        Some(Vec::from_iter(dependencies(fleet, entry).ok()?.into_iter().map(|dependency| dependency.text)))
    });
    let has_other_references = referenced.is_some_and(|texts| texts.differs());
    let is_edited =
        ["spec.schema", "spec.type", "spec.references"].iter().any(|field| lines.is_unexplained(field));
    if !is_edited && !has_other_references {
        return;
    }

    let Some(schemas) = sides.and_then(|(fleet, entry)| parse(fleet, entry).ok()) else {
        if !lines.is_refused() {
            let message = "the schema changes, and only the registry can compare the versions: run 'ottla schemas check'";
            lines.add(Reason::DependsOnLiveState, "spec.schema", message);
        }
        return;
    };

    // This is the registry's default.
    let level = resource.spec.compatibility.unwrap_or(Compatibility::Backward);
    let backward = || schemas.new.incompatibilities(&schemas.old, /* is_reader_new */ true);
    let forward = || schemas.old.incompatibilities(&schemas.new, /* is_reader_new */ false);
    let incompatibilities = match level {
        Compatibility::None => Vec::new(),
        Compatibility::Backward | Compatibility::BackwardTransitive => backward(),
        Compatibility::Forward | Compatibility::ForwardTransitive => forward(),
        Compatibility::Full | Compatibility::FullTransitive => [backward(), forward()].concat(),
    };

    for incompatibility in incompatibilities {
        let incompatibility = description(&incompatibility);
        let message = format!(
            "spec.schema: not compatible with the previous version under {}: {incompatibility}",
            level.name()
        );
        lines.refuse(&Verdict::stalled(plan::Reason::IncompatibleSchema, message));
    }

    if lines.is_refused() {
        return;
    }
    if !is_edited {
        lines.add(
            Reason::Changed,
            "spec.references",
            "gets a new version, because a schema that it refers to changes",
        );
    } else if !schemas.as_ref().map(|schema| schema.canonical()).differs() {
        lines.explain("spec.schema");
    }
}

/// The readable part of a message in the registry's format, `{errorType:'…', description:'…', additionalInfo:'…'}`.
fn description(message: &str) -> String {
    let Some((_, rest)) = message.split_once("description:") else { return message.to_owned() };
    let rest = rest.trim_end_matches('}').trim_matches(['\'', '"']);

    match rest.split_once("', additionalInfo:'") {
        Some((description, detail)) => format!("{description} ({detail})"),
        None => rest.to_owned(),
    }
}
