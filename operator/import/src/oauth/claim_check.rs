//! The JsonPath filters of Strimzi's `customClaimCheck` that a listener's `requiredClaims` can express.

use serde_json::Value;

use crate::field::object;

/// The entries of `requiredClaims` for comparisons that are joined by `&&`; `None` for any other filter.
pub(super) fn required_claims(filter: &str) -> Option<Vec<Value>> {
    filter.split("&&").map(|term| required_claim(term.trim())).collect()
}

fn required_claim(term: &str) -> Option<Value> {
    let (claim, values) = if let Some((claim, value)) = term.split_once("==") {
        (claim, vec![literal(value)?])
    } else if let Some((claim, list)) = term.split_once(" anyof ") {
        (claim, literals(list)?)
    } else if let Some((left, right)) = term.split_once(" in ") {
        if left.starts_with('@') { (left, literals(right)?) } else { (right, vec![literal(left)?]) }
    } else {
        (term, Vec::new())
    };
    Some(object([("claim", path(claim)?.into()), ("values", values.into())]))
}

/// The names in a path such as `@.realm_access.roles`.
fn path(text: &str) -> Option<Vec<&str>> {
    let names: Vec<&str> = text.trim().strip_prefix("@.")?.split('.').collect();
    let is_plain =
        |name: &&str| !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || "_-".contains(c));
    names.iter().all(is_plain).then_some(names)
}

fn literals(list: &str) -> Option<Vec<&str>> {
    list.trim().strip_prefix('[')?.strip_suffix(']')?.split(',').map(literal).collect()
}

/// A boolean, or a text in quotes that needs no escape.
fn literal(text: &str) -> Option<&str> {
    let text = text.trim();
    if matches!(text, "true" | "false") {
        return Some(text);
    }

    let quoted = ['\'', '"'].into_iter().find_map(|quote| text.strip_prefix(quote)?.strip_suffix(quote))?;
    (!quoted.is_empty() && !quoted.contains(['\'', '"', '\\'])).then_some(quoted)
}
