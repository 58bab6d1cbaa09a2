//! The substitution of `${VARIABLES}`, as Flux does it after a build.
//!
//! Nothing is guessed: an expression whose value the repository does not determine stays in the text, where the review
//! finds it.

use std::collections::BTreeMap;

/// Defaults within defaults.
const DEPTH_MAX: usize = 10;

/// The variables of one Flux `Kustomization`.
#[derive(Clone, Debug, Default)]
pub struct Variables {
    /// The values by name.
    pub values: BTreeMap<String, Variable>,
    /// Whether a ConfigMap or Secret that the repository lacks may define further variables.
    pub is_incomplete: bool,
}

/// The value of a variable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Variable {
    /// The value itself.
    Plain(String),
    /// What SOPS has made of it.
    Encrypted(String),
}

/// A text after the substitution.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Substituted {
    /// The text.
    pub text: String,
    /// The variables that have a value, but stay in the text. A change of that value does not show there.
    pub skipped: BTreeMap<String, String>,
}

impl Variables {
    /// Replaces `${NAME}` and `${NAME:=DEFAULT}`, and `$$` with `$`. Returns `None` once the result exceeds `bytes_max`.
    pub fn substitute(&self, text: &str, bytes_max: usize) -> Option<Substituted> {
        let mut result = Substituted::default();
        self.append(text, 0, bytes_max, &mut result)?;
        Some(result)
    }

    fn append(&self, text: &str, depth: usize, bytes_max: usize, result: &mut Substituted) -> Option<()> {
        let mut rest = text;
        while let Some((before, after)) = rest.split_once('$') {
            result.text += before;

            if let Some(inner) = after.strip_prefix('{') {
                let Some(length) = expression_length(inner) else {
                    rest = &rest[before.len()..];
                    break;
                };
                self.evaluate(&inner[..length], depth, bytes_max, result)?;
                rest = &inner[length + 1..];
            } else {
                result.text.push('$');
                rest = after.strip_prefix('$').unwrap_or(after);
            }

            if result.text.len() > bytes_max {
                return None;
            }
        }

        result.text += rest;
        (result.text.len() <= bytes_max).then_some(())
    }

    /// Appends the value of what stands between `${` and `}`.
    fn evaluate(
        &self,
        expression: &str,
        depth: usize,
        bytes_max: usize,
        result: &mut Substituted,
    ) -> Option<()> {
        let name_length = expression.find(|character| !is_in_name(character)).unwrap_or(expression.len());
        let (name, operation) = expression.split_at(name_length);
        let default = [":=", ":-", "="].iter().find_map(|operator| operation.strip_prefix(operator));
        let is_supported =
            !name.is_empty() && (operation.is_empty() || default.is_some()) && depth < DEPTH_MAX;

        let value = match self.values.get(name) {
            Some(Variable::Plain(value)) => Some(value.as_str()),
            Some(Variable::Encrypted(_)) => None,
            None => (!self.is_incomplete).then_some(""),
        };
        match (value.filter(|_| is_supported), default) {
            (Some(""), Some(default)) => self.append(default, depth + 1, bytes_max, result)?,
            (Some(value), _) => result.text += value,
            (None, _) => self.skip(expression, result),
        }
        Some(())
    }

    fn skip(&self, expression: &str, result: &mut Substituted) {
        result.text += &format!("${{{expression}}}");
        for word in expression.split(|character| !is_in_name(character)) {
            if let Some(Variable::Plain(value) | Variable::Encrypted(value)) = self.values.get(word) {
                result.skipped.entry(word.to_owned()).or_insert_with(|| value.clone());
            }
        }
    }
}

fn is_in_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

/// The position of the `}` that closes an expression, in the text after its `${`.
fn expression_length(text: &str) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut open_count = 0_usize;
    for (index, byte) in bytes.iter().enumerate() {
        match byte {
            b'{' if bytes[..index].ends_with(b"$") => open_count += 1,
            b'}' if open_count == 0 => return Some(index),
            b'}' => open_count -= 1,
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variables(is_incomplete: bool) -> Variables {
        let values = [
            ("SIZE", Variable::Plain("5Gi".to_owned())),
            ("EMPTY", Variable::Plain(String::new())),
            ("SECRET", Variable::Encrypted("ENC[1]".to_owned())),
        ];
        Variables { values: values.map(|(name, value)| (name.to_owned(), value)).into(), is_incomplete }
    }

    #[test]
    fn values_defaults_and_escapes_are_substituted() {
        for (text, expected) in [
            ("a ${SIZE} b", "a 5Gi b"),
            ("${SIZE:=1Gi} ${EMPTY:-x} ${OTHER=${SIZE}}", "5Gi x 5Gi"),
            ("[${OTHER}]", "[]"),
            ("$SIZE $${SIZE} $", "$SIZE ${SIZE} $"),
            ("${SIZE} ${SIZE", "5Gi ${SIZE"),
        ] {
            assert_eq!(variables(false).substitute(text, 100).unwrap().text, expected);
        }
    }

    #[test]
    fn what_the_repository_does_not_determine_stays() {
        let text = "${OTHER:=1} ${SECRET} ${SIZE/Gi/Mi}";
        let result = variables(true).substitute(text, 100).unwrap();

        assert_eq!(result.text, text);
        assert_eq!(Vec::from_iter(result.skipped.keys()), ["SECRET", "SIZE"]);
    }

    #[test]
    fn the_result_is_bounded() {
        assert_eq!(variables(false).substitute(&"${SIZE}".repeat(40), 100), None);
    }
}
