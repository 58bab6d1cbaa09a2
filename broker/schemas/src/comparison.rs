//! Compares two graphs of types, which may have cycles, in bounded time and stack.
//!
//! A language supplies the [`Rules`] for one pair of types. A pair that is being compared counts as
//! compatible when it is reached again. A pair that fails stays failed, and the comparison repeats
//! until no more pairs fail, so no result rests on a wrong assumption. A last pass explains each
//! failed pair once.

use std::collections::HashSet;
use std::fmt::Display;
use std::hash::Hash;

use crate::{NESTING_MAX, shorten};

const MESSAGES_MAX: usize = 100;

/// The work of one comparison. A step is about one pair of types, field or value.
const STEPS_MAX: usize = 2_000_000;

/// Unions add levels, and two recursive schemas can be deeper together than each is alone.
const DEPTH_MAX: usize = 2 * NESTING_MAX;

/// What messages call the two schemas: "new" and "old".
#[derive(Clone, Copy)]
pub(crate) struct Ages {
    pub(crate) reader: &'static str,
    pub(crate) writer: &'static str,
}

impl Ages {
    pub(crate) fn new(is_reader_new: bool) -> Self {
        if is_reader_new {
            Self { reader: "new", writer: "old" }
        } else {
            Self { reader: "old", writer: "new" }
        }
    }

    /// One message. `{reader}` and `{writer}` in the description become "the new schema" and "the
    /// old schema".
    pub(crate) fn message(self, error_type: &str, description: &str, detail: Option<&str>) -> String {
        let description = description
            .replace("{reader}", &format!("the {} schema", self.reader))
            .replace("{writer}", &format!("the {} schema", self.writer));
        let detail = detail.map(|text| format!(", additionalInfo:'{}'", shorten(text, 500)));
        format!("{{errorType:'{error_type}', description:'{description}'{}}}", detail.unwrap_or_default())
    }
}

/// The compatibility rules of a language.
pub(crate) trait Rules: Sized {
    /// Identifies a type in either schema.
    type Node: Copy + Eq + Hash;

    /// What every path starts with.
    const ROOT: &'static str;

    /// Calls [`Comparison::fail`] for each reason why `reader` cannot read `writer`.
    fn check(&self, comparison: &mut Comparison<'_, Self>, reader: Self::Node, writer: Self::Node);
}

/// The state of one comparison.
pub(crate) struct Comparison<'a, R: Rules> {
    rules: &'a R,
    ages: Ages,
    /// Pairs that are being compared, or that passed in this round.
    assumed: HashSet<(R::Node, R::Node)>,
    failed: HashSet<(R::Node, R::Node)>,
    explained: HashSet<(R::Node, R::Node)>,
    /// Whether the current pair has passed so far.
    is_compatible: bool,
    is_explaining: bool,
    is_exhausted: bool,
    steps: usize,
    depth: usize,
    path: Vec<String>,
    messages: Vec<String>,
}

/// Why `reader` cannot read `writer`. A comparison that exceeds the limits is an incompatibility.
pub(crate) fn run<R: Rules>(rules: &R, reader: R::Node, writer: R::Node, ages: Ages) -> Vec<String> {
    let mut comparison = Comparison {
        rules,
        ages,
        assumed: HashSet::new(),
        failed: HashSet::new(),
        explained: HashSet::new(),
        is_compatible: true,
        is_explaining: false,
        is_exhausted: false,
        steps: 0,
        depth: 0,
        path: Vec::new(),
        messages: Vec::new(),
    };

    loop {
        let failures = comparison.failed.len();
        comparison.assumed.clear();
        if !comparison.can_read(reader, writer) {
            break;
        }
        if comparison.failed.len() == failures {
            return Vec::new();
        }
    }

    comparison.is_explaining = true;
    comparison.require(reader, writer);
    if comparison.messages.is_empty() {
        let description = "Comparing {reader} with {writer} exceeds the limits on work or depth; \
                           simplify the schema, or set the compatibility level of the subject to NONE";
        return vec![ages.message("SCHEMA_TOO_COMPLEX", description, None)];
    }
    comparison.messages
}

impl<R: Rules> Comparison<'_, R> {
    /// Counts work. Returns false once the limit is exceeded; the current pair then fails.
    pub(crate) fn spend(&mut self, steps: usize) -> bool {
        self.steps = self.steps.saturating_add(steps);
        self.is_exhausted |= self.steps > STEPS_MAX || self.depth > DEPTH_MAX;
        self.is_compatible &= !self.is_exhausted;
        !self.is_exhausted
    }

    /// Whether `reader` can read `writer`, without any effect on the current pair.
    pub(crate) fn can_read(&mut self, reader: R::Node, writer: R::Node) -> bool {
        let pair = (reader, writer);
        if !self.spend(1) || self.failed.contains(&pair) {
            return false;
        }
        if !self.assumed.insert(pair) {
            return true;
        }

        let outer = (self.is_compatible, self.is_explaining);
        self.is_compatible = true;
        self.is_explaining = false;
        self.descend(reader, writer);

        let is_compatible = self.is_compatible && !self.is_exhausted;
        (self.is_compatible, self.is_explaining) = outer;
        if !is_compatible {
            self.failed.insert(pair);
        }
        is_compatible
    }

    /// Fails the current pair, with the reasons of this pair, unless `reader` can read `writer`.
    pub(crate) fn require(&mut self, reader: R::Node, writer: R::Node) -> bool {
        if self.can_read(reader, writer) {
            return true;
        }
        if self.wants_messages() && self.explained.insert((reader, writer)) {
            self.descend(reader, writer);
        }
        self.is_compatible = false;
        false
    }

    fn descend(&mut self, reader: R::Node, writer: R::Node) {
        let rules = self.rules;
        self.depth += 1;
        rules.check(self, reader, writer);
        self.depth -= 1;
    }

    fn wants_messages(&self) -> bool {
        self.is_explaining && !self.is_exhausted && self.messages.len() < MESSAGES_MAX
    }

    /// Appends a segment to the path of messages, until [`Self::leave`].
    pub(crate) fn enter(&mut self, segment: impl Display) {
        if self.is_explaining {
            self.path.push(shorten(&segment.to_string(), 200));
        }
    }

    pub(crate) fn leave(&mut self) {
        if self.is_explaining {
            self.path.pop();
        }
    }

    /// [`Self::require`], one segment further down the path.
    pub(crate) fn require_at(&mut self, segment: impl Display, reader: R::Node, writer: R::Node) -> bool {
        self.enter(segment);
        let is_compatible = self.require(reader, writer);
        self.leave();
        is_compatible
    }

    /// Fails the current pair. The description may use `{path}`, `{reader}` and `{writer}`.
    pub(crate) fn fail(&mut self, error_type: &str, description: &str) {
        self.fail_with(error_type, description, || None);
    }

    /// [`Self::fail`], one segment further down the path.
    pub(crate) fn fail_at(&mut self, segment: impl Display, error_type: &str, description: &str) {
        self.enter(segment);
        self.fail(error_type, description);
        self.leave();
    }

    /// [`Self::fail`] with an `additionalInfo`, which is only computed if it is reported.
    pub(crate) fn fail_with(
        &mut self,
        error_type: &str,
        description: &str,
        detail: impl FnOnce() -> Option<String>,
    ) {
        self.is_compatible = false;
        if self.wants_messages() {
            let path = format!("path '{}{}'", R::ROOT, shorten(&self.path.join("/"), 1000));
            let message = self.ages.message(error_type, description, detail().as_deref());
            self.messages.push(message.replacen("{path}", &path, 1));
        }
    }
}
