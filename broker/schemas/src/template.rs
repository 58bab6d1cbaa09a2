//! What the templates of all languages share: their limits, and how members are joined.

use crate::json::write_string;

const DEPTH_MAX: usize = 48;
/// A unit is about a byte of text, including text that is discarded.
const WORK_MAX: usize = 1 << 20;
const WORK_PER_VALUE: usize = 32;

/// The state of one attempt at a template.
pub(crate) struct Walk<T> {
    /// The types that enclose the current value.
    path: Vec<T>,
    work: usize,
    /// Below this depth, only required values are written.
    optional_depth: usize,
}

impl<T: PartialEq> Walk<T> {
    /// Attempts with ever fewer optional values.
    pub(crate) fn attempts() -> impl Iterator<Item = Self> {
        [DEPTH_MAX, 4, 1, 0].into_iter().map(|optional_depth| Self {
            path: Vec::new(),
            work: 0,
            optional_depth,
        })
    }

    /// Writes a value of type `id`. `None` inside a value of the same type, and beyond the limits.
    pub(crate) fn value(&mut self, id: T, write: impl FnOnce(&mut Self) -> Option<String>) -> Option<String> {
        self.spend(WORK_PER_VALUE)?;
        if self.path.len() == DEPTH_MAX || self.path.contains(&id) {
            return None;
        }
        self.path.push(id);
        let text = write(self);
        self.path.pop();
        self.spend(text.as_ref()?.len()).and(text)
    }

    pub(crate) fn spend(&mut self, work: usize) -> Option<()> {
        self.work = self.work.saturating_add(work);
        (self.work <= WORK_MAX).then_some(())
    }

    pub(crate) fn shows_optional(&self) -> bool {
        self.path.len() <= self.optional_depth
    }
}

pub(crate) fn quoted(text: &str) -> String {
    let mut out = String::new();
    write_string(text, &mut out);
    out
}

pub(crate) fn object<K: AsRef<str>>(members: impl IntoIterator<Item = (K, String)>) -> String {
    let members = members.into_iter().map(|(key, value)| format!("{}:{value}", quoted(key.as_ref())));
    format!("{{{}}}", members.collect::<Vec<_>>().join(","))
}
