//! Builds the trees of documents from the parser's events, within the limits.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_saphyr::granit_parser::{ErrorKind, Event, Parser, ScalarStyle, ScanError};

use super::node::Entry;
use super::{Content, Limits, Node, YamlError, scalar};

/// The prefix that `!!` stands for.
const STANDARD_TAGS: &str = "tag:yaml.org,2002:";
const TEMPLATE_ADVICE: &str = "if this is a Helm template, render it first with 'helm template'";

/// Composes the streams of one file, and counts them against its limits.
pub(super) struct Composer {
    limits: Limits,
    /// Everything so far.
    total: Size,
    /// The collections that have started and not ended, outermost first.
    open: Vec<Collection>,
    /// The current document's anchored values, by the parser's anchor id.
    anchors: BTreeMap<usize, Composed>,
}

/// The size of values with their aliases expanded.
#[derive(Clone, Copy, Default)]
struct Size {
    values: usize,
    bytes: usize,
}

/// A complete value.
#[derive(Clone)]
struct Composed {
    node: Node,
    size: Size,
    /// The levels of collections in it; 0 for a scalar.
    depth: usize,
    /// Whether it is `<<` without quotes.
    is_merge_key: bool,
}

struct Collection {
    line: u64,
    /// The parser's anchor id; 0 for none.
    anchor: usize,
    total_before: Size,
    /// The depth of its deepest child.
    depth: usize,
    children: Children,
}

enum Children {
    Sequence(Vec<Node>),
    /// The entries so far, and the key that waits for its value.
    Mapping(Vec<Entry>, Option<Composed>),
}

impl Composer {
    pub(super) fn new(limits: Limits) -> Self {
        Self { limits, total: Size::default(), open: Vec::new(), anchors: BTreeMap::new() }
    }

    pub(super) fn is_over_limit(&self) -> bool {
        self.total.values > self.limits.values || self.total.bytes > self.limits.bytes
    }

    /// Appends the documents of a stream, which starts after so many line breaks of its file.
    pub(super) fn compose(
        &mut self,
        stream: &str,
        lines_before: u64,
        documents: &mut Vec<Node>,
    ) -> Result<(), YamlError> {
        // The previous stream may have ended with an error.
        self.open.clear();
        self.anchors.clear();

        // The parser places the end of the stream, and an empty value there, after the last line.
        let last_line = stream.lines().count();
        for event in Parser::new_from_str(stream) {
            let (event, span) = event.map_err(|error| self.syntax_error(&error, stream, lines_before))?;
            let line = lines_before + span.start.line().min(last_line) as u64;
            let at_line = |message| YamlError::new(line, message);
            if let Some(value) = self.value_ended_by(event, line).map_err(at_line)? {
                documents.extend(self.attach(value)?);
            }
        }
        Ok(())
    }

    fn value_ended_by(&mut self, event: Event<'_>, line: u64) -> Result<Option<Composed>, String> {
        let (value, anchor) = match event {
            Event::Scalar { value: text, style, anchor_id: anchor, tag, .. } => {
                let size = Size { values: 1, bytes: text.len() };
                self.count(size, 0)?;
                let is_plain = matches!(style, ScalarStyle::Plain { .. }) && tag.is_none();
                let tag = tag.as_ref().and_then(|tag| tag.suffix_in_namespace(STANDARD_TAGS));
                let is_merge_key = text == "<<" && (is_plain || tag.as_deref() == Some("merge"));
                let content = scalar::resolve(&text, is_plain, tag.as_deref())?;
                (Composed { node: Node { line, content }, size, depth: 0, is_merge_key }, anchor)
            }
            Event::Alias { anchor_id: anchor, .. } => {
                let value = self.anchors.get(&anchor).cloned();
                let mut value =
                    value.ok_or("this alias refers to a value that contains it: remove the alias")?;
                self.count(value.size, value.depth)?;
                value.node.line = line;
                (value, 0)
            }
            Event::SequenceStart { anchor_id: anchor, .. } => {
                return self.start(line, anchor, Children::Sequence(Vec::new())).map(|()| None);
            }
            Event::MappingStart { anchor_id: anchor, .. } => {
                return self.start(line, anchor, Children::Mapping(Vec::new(), None)).map(|()| None);
            }
            Event::SequenceEnd { .. } | Event::MappingEnd { .. } => {
                let Some(collection) = self.open.pop() else { return Ok(None) };
                let anchor = collection.anchor;
                (collection.end(self.total), anchor)
            }
            Event::DocumentEnd { .. } => {
                self.anchors.clear();
                return Ok(None);
            }
            _ => return Ok(None),
        };
        if anchor != 0 {
            self.anchors.insert(anchor, value.clone());
        }
        Ok(Some(value))
    }

    fn start(&mut self, line: u64, anchor: usize, children: Children) -> Result<(), String> {
        let total_before = self.total;
        self.count(Size { values: 1, bytes: 0 }, 1)?;
        self.open.push(Collection { line, anchor, total_before, depth: 0, children });
        Ok(())
    }

    /// Counts a value of this size and depth at the current position.
    fn count(&mut self, size: Size, depth: usize) -> Result<(), String> {
        self.total.values += size.values;
        self.total.bytes += size.bytes;
        let limit = if self.open.len() + depth > self.limits.depth {
            return Err(self.too_deep());
        } else if self.total.values > self.limits.values {
            format!("{} keys and values", self.limits.values)
        } else if self.total.bytes > self.limits.bytes {
            format!("{} MiB", self.limits.bytes >> 20)
        } else {
            return Ok(());
        };
        Err(format!(
            "the file exceeds the limit of {limit} with its aliases expanded: split it, or use fewer aliases"
        ))
    }

    fn too_deep(&self) -> String {
        format!("values are nested deeper than the limit of {} levels: check the brackets", self.limits.depth)
    }

    /// Adds a value to the collection around it. Returns the value if it is a whole document.
    fn attach(&mut self, value: Composed) -> Result<Option<Node>, YamlError> {
        let Some(around) = self.open.last_mut() else { return Ok(Some(value.node)) };
        around.depth = around.depth.max(value.depth);
        match &mut around.children {
            Children::Sequence(items) => items.push(value.node),
            Children::Mapping(entries, pending) => match pending.take() {
                None => *pending = Some(value),
                Some(key) if key.is_merge_key => {
                    let before = entries.len();
                    merge(entries, &value.node, key.node.line)?;
                    // Merged entries are copies, and nested merge keys copy them again at every level.
                    let copies = Size { values: entries.len() - before, bytes: 0 };
                    self.count(copies, 0).map_err(|message| YamlError::new(key.node.line, message))?;
                }
                Some(Composed { node: key, .. }) => {
                    let value = value.node;
                    entries.push(Entry { key: key_text(&key)?, line: key.line, value, is_merged: false });
                }
            },
        }
        Ok(None)
    }

    fn syntax_error(&self, error: &ScanError, stream: &str, lines_before: u64) -> YamlError {
        // An error at the end of the file is reported on the last line.
        let mut line = error.marker().line().min(stream.lines().count()).max(1);
        if *error.kind() == ErrorKind::TabInPlainScalar {
            // The parser points to the start of the scalar before the line with the tab.
            let has_tab = |text: &str| text.trim_start_matches(' ').starts_with('\t');
            line += stream.lines().skip(line - 1).position(has_tab).unwrap_or(0);
        }

        // The parser often notices a mistake on the line after it.
        let is_near =
            |is_cause: fn(&str) -> bool| stream.lines().take(line).skip(line.saturating_sub(2)).any(is_cause);
        let advice = match error.kind() {
            ErrorKind::RecursionLimitExceeded => {
                return YamlError::new(lines_before + line as u64, self.too_deep());
            }
            _ if is_near(|text| text.contains("{{")) => TEMPLATE_ADVICE,
            ErrorKind::TabInPlainScalar
            | ErrorKind::TabInBlockIndentation
            | ErrorKind::TabInIndentation
            | ErrorKind::TabNotAllowed => "indent with spaces",
            _ if is_near(|text| text.contains('\u{a0}')) => {
                "replace the no-break spaces (U+00A0) with spaces"
            }
            _ if is_near(|text| text.starts_with("```")) => "remove the Markdown code fence",
            ErrorKind::UnknownAnchor => {
                "define the anchor earlier in the same document, or quote a value that starts with '*'"
            }
            _ => "check the indentation, quotes and brackets of this line and the one before it",
        };
        YamlError::new(lines_before + line as u64, format!("invalid YAML ({}): {advice}", error.info()))
    }
}

impl Collection {
    fn end(self, total: Size) -> Composed {
        let content = match self.children {
            Children::Sequence(items) => Content::Sequence(items.into()),
            Children::Mapping(entries, _) => Content::Mapping(entries.into()),
        };
        let before = self.total_before;
        let size = Size { values: total.values - before.values, bytes: total.bytes - before.bytes };
        Composed { node: Node { line: self.line, content }, size, depth: self.depth + 1, is_merge_key: false }
    }
}

/// A key as a string, since JSON has no other keys.
fn key_text(key: &Node) -> Result<Arc<str>, YamlError> {
    match &key.content {
        Content::String(text) => Ok(Arc::clone(text)),
        Content::Boolean(value) => Ok(value.to_string().into()),
        Content::Number(number) => Ok(number.to_string().into()),
        Content::Null => {
            Err(YamlError::new(key.line, "a key is empty or null: write its name before the ':'"))
        }
        Content::Sequence(_) | Content::Mapping(_) => {
            Err(YamlError::new(key.line, format!("a key cannot be a list or a map: {TEMPLATE_ADVICE}")))
        }
    }
}

/// Expands a merge key. As in kubectl, it overrides the keys before it, and the first map of a list overrides the others.
fn merge(entries: &mut Vec<Entry>, value: &Node, line: u64) -> Result<(), YamlError> {
    let sources = match &value.content {
        Content::Sequence(items) => &items[..],
        _ => std::slice::from_ref(value),
    };
    for source in sources.iter().rev() {
        let Content::Mapping(merged) = &source.content else {
            return Err(YamlError::new(line, "'<<' needs a map or a list of maps, as in '<<: *defaults'"));
        };
        entries.extend(merged.iter().map(|entry| Entry { is_merged: true, ..entry.clone() }));
    }
    Ok(())
}
