//! A JSON tree that keeps the order of keys and the digits of numbers, as canonical forms need.

mod parse;
mod write;

pub(crate) use parse::{parse, parse_with_comments};
pub(crate) use write::{Numbers, Style, java_double, write_string};

/// A JSON value, nested at most [`crate::NESTING_MAX`] levels deep.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Json {
    Null,
    Bool(bool),
    /// The number as it was written.
    Number(String),
    String(String),
    Array(Vec<Json>),
    Object(Object),
}

/// The members of an object in their written order, without duplicate keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Object {
    members: Vec<(String, Json)>,
    /// Indexes into `members`, sorted by key.
    sorted: Vec<usize>,
}

impl Object {
    /// A repeated key keeps its first position and its last value, as in Java.
    fn new(mut members: Vec<(String, Json)>) -> Self {
        let mut sorted: Vec<usize> = (0..members.len()).collect();
        sorted.sort_by(|&a, &b| members[a].0.cmp(&members[b].0));
        let mut is_repeat = vec![false; members.len()];
        for pair in sorted.windows(2).rev() {
            if members[pair[0]].0 == members[pair[1]].0 {
                members.swap(pair[0], pair[1]);
                is_repeat[pair[1]] = true;
            }
        }

        if !is_repeat.contains(&true) {
            return Self { members, sorted };
        }

        let mut is_repeat = is_repeat.into_iter();
        members.retain(|_| is_repeat.next() == Some(false));
        Self::new(members)
    }

    pub(crate) fn get(&self, key: &str) -> Option<&Json> {
        let found = self.sorted.binary_search_by(|&index| self.members[index].0.as_str().cmp(key));
        Some(&self.members[self.sorted[found.ok()?]].1)
    }

    pub(crate) fn text(&self, key: &str) -> Option<&str> {
        self.get(key)?.as_str()
    }

    pub(crate) fn iter(&self) -> impl ExactSizeIterator<Item = (&str, &Json)> {
        self.members.iter().map(|(key, value)| (key.as_str(), value))
    }

    pub(crate) fn iter_sorted(&self) -> impl Iterator<Item = (&str, &Json)> {
        self.sorted.iter().map(|&index| (self.members[index].0.as_str(), &self.members[index].1))
    }

    /// A copy without the given keys.
    pub(crate) fn without(&self, is_excluded: impl Fn(&str) -> bool) -> Self {
        Self::new(self.members.iter().filter(|(key, _)| !is_excluded(key)).cloned().collect())
    }
}

impl Json {
    pub(crate) fn as_str(&self) -> Option<&str> {
        match self {
            Self::String(text) => Some(text),
            _ => None,
        }
    }

    pub(crate) fn as_array(&self) -> Option<&[Json]> {
        match self {
            Self::Array(items) => Some(items),
            _ => None,
        }
    }

    pub(crate) fn as_object(&self) -> Option<&Object> {
        match self {
            Self::Object(object) => Some(object),
            _ => None,
        }
    }

    /// The number, if its digits parse as a `T`.
    pub(crate) fn number<T: std::str::FromStr>(&self) -> Option<T> {
        match self {
            Self::Number(digits) => digits.parse().ok(),
            _ => None,
        }
    }

    /// The value for an error message. The cost does not depend on its size.
    pub(crate) fn brief(&self) -> String {
        match self {
            Self::Null => "null".to_owned(),
            Self::Bool(value) => value.to_string(),
            Self::Number(digits) => crate::shorten(digits, 60),
            Self::String(text) => format!("{:?}", crate::shorten(text, 60)),
            Self::Array(_) => "an array".to_owned(),
            Self::Object(_) => "an object".to_owned(),
        }
    }
}
