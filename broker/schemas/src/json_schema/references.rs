//! Resolves `$ref` within a schema and its references. Nothing is fetched.

use std::collections::HashMap;
use std::rc::Rc;

use super::Document;
use crate::Invalid;
use crate::json::{Json, Object};

/// The maximum length of a base URI, which every `$id` and `$ref` below it repeats.
const URI_BYTES_MAX: usize = 1000;

/// Keywords whose values are data, and keywords whose values map names to schemas.
const DATA: [&str; 4] = ["const", "default", "enum", "examples"];
const MAPS: [&str; 6] =
    ["properties", "patternProperties", "definitions", "$defs", "dependencies", "dependentSchemas"];

/// A value, and the index of the document that contains it.
pub(super) type Located<'a> = (&'a Json, usize);

/// What `$ref`s can point to.
#[derive(Default)]
pub(super) struct Index<'a> {
    /// Documents and subschemas by URI, and anchors by URI and fragment.
    targets: HashMap<String, Located<'a>>,
    /// The documents by the names of their references.
    names: HashMap<&'a str, Located<'a>>,
    /// The base URI of each object that has a `$ref`.
    bases: HashMap<*const Object, Rc<str>>,
}

impl<'a> Index<'a> {
    pub(super) fn new(documents: &'a [Document]) -> Result<Self, Invalid> {
        let mut index = Self::default();
        let root_id = documents[0].json.as_object().and_then(id).unwrap_or_default();
        for (position, document) in documents.iter().enumerate() {
            let located = (&document.json, position);
            let base =
                if position == 0 { String::new() } else { join(without_fragment(root_id), &document.name) };
            check_length(&base)?;
            index.targets.entry(base.clone()).or_insert(located);
            index.names.insert(document.name.trim_start_matches("./"), located);
            index.scan(located, &base.into())?;
        }
        Ok(index)
    }

    fn scan(&mut self, (json, document): Located<'a>, base: &Rc<str>) -> Result<(), Invalid> {
        let object = match json {
            Json::Object(object) => object,
            Json::Array(items) => return items.iter().try_for_each(|item| self.scan((item, document), base)),
            _ => return Ok(()),
        };
        let base = self.identify(object, (json, document), base)?;

        for (key, value) in object.iter().filter(|(key, _)| !DATA.contains(key)) {
            match value.as_object().filter(|_| MAPS.contains(&key)) {
                Some(map) => map.iter().try_for_each(|(_, child)| self.scan((child, document), &base))?,
                None => self.scan((value, document), &base)?,
            }
        }
        Ok(())
    }

    /// Records the identifiers of one schema, and returns the base URI inside it.
    fn identify(
        &mut self,
        object: &Object,
        located: Located<'a>,
        outer: &Rc<str>,
    ) -> Result<Rc<str>, Invalid> {
        let mut base = Rc::clone(outer);
        let (uri, fragment) = id(object).map(|id| id.split_once('#').unwrap_or((id, ""))).unwrap_or_default();
        if !uri.is_empty() {
            base = join(outer, uri).into();
            check_length(&base)?;
            self.targets.entry(base.to_string()).or_insert(located);
        }

        let anchors = [Some(fragment), object.text("$anchor"), object.text("$dynamicAnchor")];
        for anchor in anchors.into_iter().flatten().filter(|anchor| !anchor.is_empty()) {
            self.targets.entry(format!("{base}#{anchor}")).or_insert(located);
        }
        if reference(object).is_some() {
            self.bases.insert(object, Rc::clone(&base));
        }
        Ok(base)
    }

    /// The target of `reference`, which is in `owner`.
    pub(super) fn resolve(&self, owner: &Object, reference: &str) -> Option<Located<'a>> {
        let base = self.bases.get(&std::ptr::from_ref(owner)).map_or("", |base| base);
        let (relative, fragment) = reference.split_once('#').unwrap_or((reference, ""));
        let uri = join(base, relative);
        let by_name = || self.names.get(relative.trim_start_matches("./"));
        let &(resource, document) = self.targets.get(&uri).or_else(by_name)?;
        let pointer = percent_decode(fragment);

        if pointer.is_empty() || pointer.starts_with('/') {
            let target = pointer.split('/').skip(1).try_fold(resource, step).or_else(|| {
                // Confluent treats the two places for definitions as one.
                let (first, rest) = pointer[1..].split_once('/')?;
                let other = [("definitions", "$defs"), ("$defs", "definitions")]
                    .into_iter()
                    .find(|pair| pair.0 == first)?;
                rest.split('/').try_fold(step(resource, other.1)?, step)
            });
            if let Some(target) = target {
                return Some((target, document));
            }
        }

        let own_uri = resource.as_object().and_then(id).map(|id| join(&uri, without_fragment(id)));
        [Some(uri), own_uri]
            .into_iter()
            .flatten()
            .find_map(|uri| self.targets.get(&format!("{uri}#{fragment}")).copied())
    }
}

/// The reference of a schema. A dynamic reference is treated as a static one.
pub(super) fn reference(object: &Object) -> Option<&Json> {
    object.get("$ref").or_else(|| object.get("$dynamicRef")).or_else(|| object.get("$recursiveRef"))
}

fn id(object: &Object) -> Option<&str> {
    object.text("$id").or_else(|| object.text("id"))
}

fn without_fragment(uri: &str) -> &str {
    uri.split_once('#').map_or(uri, |(before, _)| before)
}

fn check_length(uri: &str) -> Result<(), Invalid> {
    if uri.len() > URI_BYTES_MAX {
        return Err(Invalid::new(format!(
            "the URI {uri} is longer than {URI_BYTES_MAX} bytes; shorten the $id"
        )));
    }
    Ok(())
}

/// Follows one segment of a JSON pointer.
fn step<'a>(json: &'a Json, segment: &str) -> Option<&'a Json> {
    match json {
        Json::Object(object) => object.get(&segment.replace("~1", "/").replace("~0", "~")),
        Json::Array(items) => items.get(segment.parse::<usize>().ok()?),
        _ => None,
    }
}

/// Resolves a URI against a base. Either may be any name that a user gave to a reference.
fn join(base: &str, relative: &str) -> String {
    if relative.is_empty() {
        return base.to_owned();
    }
    if relative.split_once(':').is_some_and(|(scheme, _)| !scheme.contains('/')) {
        return relative.to_owned();
    }

    let path_start = base.find("://").map_or(0, |scheme| {
        base[scheme + 3..].find('/').map_or(base.len(), |authority| scheme + 3 + authority)
    });
    let (origin, path) = base.split_at(path_start);
    let directory =
        if relative.starts_with('/') { "" } else { path.rsplit_once('/').map_or("", |(start, _)| start) };

    let mut segments = Vec::new();
    for segment in directory.split('/').chain(relative.split('/')) {
        match segment {
            "" | "." => {}
            ".." => _ = segments.pop(),
            _ => segments.push(segment),
        }
    }

    format!("{origin}/{}{}", segments.join("/"), if relative.ends_with('/') { "/" } else { "" })
}

fn percent_decode(text: &str) -> String {
    let mut parts = text.split('%');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        match part.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok()) {
            Some(byte) => bytes.extend([byte].iter().chain(&part.as_bytes()[2..])),
            None => bytes.extend(b"%".iter().chain(part.as_bytes())),
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
