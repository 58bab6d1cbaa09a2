//! An XML document as a tree, without attributes. Declared entities are not expanded.

use quick_xml::Reader;
use quick_xml::events::Event;

const DEPTH_MAX: usize = 64;

#[derive(Debug, Default)]
pub(super) struct Element {
    pub name: String,
    pub text: String,
    pub children: Vec<Element>,
}

impl Element {
    /// The root element. Old POMs have Latin-1 and HTML's entities in the names of people, which do not matter here.
    pub(super) fn parse(bytes: &[u8]) -> Result<Self, String> {
        let text = String::from_utf8_lossy(bytes);
        let mut reader = Reader::from_str(&text);
        reader.config_mut().expand_empty_elements = true;

        let mut current = Self::default();
        let mut ancestors = Vec::new();
        loop {
            match reader.read_event().map_err(|error| format!("{:.200}", error.to_string()))? {
                Event::Start(_) if ancestors.len() == DEPTH_MAX => {
                    return Err(format!("it has more than {DEPTH_MAX} levels"));
                }
                Event::Start(tag) => {
                    ancestors.push(current);
                    current = Self { name: tag.local_name().into_inner().to_owned(), ..Self::default() };
                }
                Event::End(_) => {
                    let mut parent = ancestors.pop().unwrap_or_default();
                    current.text = current.text.trim().to_owned();
                    if ancestors.is_empty() {
                        return Ok(current);
                    }
                    parent.children.push(current);
                    current = parent;
                }
                Event::Text(text) => current.text.push_str(&text),
                Event::CData(text) => current.text.push_str(&text),
                Event::GeneralRef(reference) => {
                    let character = reference.resolve_char_ref().ok().flatten();
                    current.text.push(character.unwrap_or(char::REPLACEMENT_CHARACTER));
                }
                Event::Eof => return Err("it is not a complete XML document".to_owned()),
                _ => {}
            }
        }
    }

    /// The first element at a path such as `parent/version`.
    pub(super) fn find(&self, path: &str) -> Option<&Self> {
        path.split('/')
            .try_fold(self, |element, name| element.children.iter().find(|child| child.name == name))
    }

    /// The text at `path`, unless it is empty.
    pub(super) fn text_at(&self, path: &str) -> Option<&str> {
        self.find(path).map(|element| element.text.as_str()).filter(|text| !text.is_empty())
    }

    pub(super) fn children_at(&self, path: &str) -> &[Self] {
        self.find(path).map_or(&[], |element| &element.children)
    }
}
