//! The names that a set of files defines, and how a name is resolved in a scope.

use std::borrow::Cow;
use std::collections::HashMap;

use prost_types::field_descriptor_proto::Label;
use prost_types::{DescriptorProto, EnumDescriptorProto, FieldDescriptorProto, FileDescriptorProto};

use super::DEPTH_MAX;
use crate::Invalid;

/// The maximum length of a full name, which every use of a type repeats.
const NAME_BYTES_MAX: usize = 500;

/// The maximum number of reserved and extension ranges in a message or enum. Linking checks each
/// against every member.
const RANGES_MAX: usize = 1000;

/// Words that a parser does not read as the start of a type name.
const KEYWORDS: &str = "bool bytes double enum extend extensions fixed32 fixed64 float group int32 int64 map message \
    oneof option optional repeated required reserved sfixed32 sfixed64 sint32 sint64 stream string uint32 uint64";

/// An index into [`Symbols`].
pub(super) type SymbolId = usize;

/// The scope outside all packages.
const ROOT: SymbolId = 0;

/// A tree of packages, types and extensions.
#[derive(Debug)]
pub(super) struct Symbols(Vec<Symbol>);

#[derive(Debug)]
struct Symbol {
    name: String,
    full_length: usize,
    parent: SymbolId,
    children: HashMap<String, SymbolId>,
    definition: Definition,
}

/// What a name means. A later file replaces the definitions of an earlier one.
#[derive(Debug)]
pub(super) enum Definition {
    Package,
    /// `position` is the index among the file's messages, then among nested messages.
    Message {
        file: usize,
        position: Vec<usize>,
    },
    Enum {
        file: usize,
    },
    Extension {
        file: usize,
        is_repeated: bool,
        type_name: String,
    },
}

impl Symbols {
    pub(super) fn new(files: &[Cow<'_, FileDescriptorProto>]) -> Result<Self, Invalid> {
        let root = Symbol {
            name: String::new(),
            full_length: 0,
            parent: ROOT,
            children: HashMap::new(),
            definition: Definition::Package,
        };

        let mut symbols = Self(vec![root]);
        for (index, file) in files.iter().enumerate() {
            if file.package().split('.').count() > DEPTH_MAX {
                return Err(Invalid::new(format!(
                    "the package {} has more than {DEPTH_MAX} parts; shorten it",
                    file.package()
                )));
            }
            let mut scope = ROOT;
            for part in file.package().split('.').filter(|part| !part.is_empty()) {
                scope = symbols.add(scope, part, None)?;
            }
            symbols.add_members(scope, index, &[], (&file.message_type, &file.enum_type, &file.extension))?;
        }
        Ok(symbols)
    }

    fn add_members(
        &mut self,
        scope: SymbolId,
        file: usize,
        outer: &[usize],
        (messages, enums, extensions): (&[DescriptorProto], &[EnumDescriptorProto], &[FieldDescriptorProto]),
    ) -> Result<(), Invalid> {
        for extension in extensions {
            let is_repeated = extension.label() == Label::Repeated;
            let type_name = extension.type_name().to_owned();
            self.add(scope, extension.name(), Some(Definition::Extension { file, is_repeated, type_name }))?;
        }

        for enumeration in enums {
            check_ranges(enumeration.name(), enumeration.reserved_range.len())?;
            self.add(scope, enumeration.name(), Some(Definition::Enum { file }))?;
        }

        for (index, message) in messages.iter().enumerate() {
            check_ranges(message.name(), message.reserved_range.len() + message.extension_range.len())?;
            let position = [outer, &[index]].concat();
            let id = self.add(
                scope,
                message.name(),
                Some(Definition::Message { file, position: position.clone() }),
            )?;

            self.add_members(
                id,
                file,
                &position,
                (&message.nested_type, &message.enum_type, &message.extension),
            )?;
        }
        Ok(())
    }

    fn add(
        &mut self,
        parent: SymbolId,
        name: &str,
        definition: Option<Definition>,
    ) -> Result<SymbolId, Invalid> {
        let full_length = self.0[parent].full_length + 1 + name.len();
        if full_length > NAME_BYTES_MAX {
            return Err(Invalid::new(format!(
                "the full name of {name} is longer than {NAME_BYTES_MAX} bytes; shorten it"
            )));
        }

        let next = self.0.len();
        let id = *self.0[parent].children.entry(name.to_owned()).or_insert(next);
        if id == next {
            self.0.push(Symbol {
                name: name.to_owned(),
                full_length,
                parent,
                children: HashMap::new(),
                definition: Definition::Package,
            });
        }

        let Some(definition) = definition else { return Ok(id) };
        if self.0[id].definition.file() == definition.file() {
            return Err(Invalid::new(format!(
                "\"{}\" is defined twice; rename or remove one",
                self.full_name(id)
            )));
        }

        self.0[id].definition = definition;
        Ok(id)
    }

    pub(super) fn definition(&self, id: SymbolId) -> &Definition {
        &self.0[id].definition
    }

    /// The scope of a file's package.
    pub(super) fn package(&self, file: &FileDescriptorProto) -> SymbolId {
        file.package().split('.').fold(ROOT, |scope, part| self.inner(scope, part))
    }

    /// The scope of the message `name` in `scope`.
    pub(super) fn inner(&self, scope: SymbolId, name: &str) -> SymbolId {
        self.0[scope].children.get(name).copied().unwrap_or(scope)
    }

    /// `id`, and the scopes around it from the inside out.
    fn outwards(&self, id: SymbolId) -> impl Iterator<Item = SymbolId> {
        std::iter::successors(Some(id), |&id| (id != ROOT).then(|| self.0[id].parent))
    }

    /// The parts of the full name.
    fn parts(&self, id: SymbolId) -> Vec<&str> {
        let mut parts: Vec<_> =
            self.outwards(id).filter(|&id| id != ROOT).map(|id| self.0[id].name.as_str()).collect();
        parts.reverse();
        parts
    }

    pub(super) fn full_name(&self, id: SymbolId) -> String {
        self.parts(id).join(".")
    }

    fn descend(&self, scope: SymbolId, name: &str) -> Option<SymbolId> {
        name.split('.').try_fold(scope, |scope, part| self.0[scope].children.get(part).copied())
    }

    fn resolve(&self, scope: SymbolId, name: &str, is_needed: fn(&Definition) -> bool) -> Option<SymbolId> {
        let (scope, name) = name.strip_prefix('.').map_or((scope, name), |absolute| (ROOT, absolute));
        self.outwards(scope)
            .filter_map(|scope| self.descend(scope, name))
            .find(|&id| is_needed(self.definition(id)))
    }

    /// The message or enum that `name` means in `scope`.
    pub(super) fn resolve_type(&self, scope: SymbolId, name: &str) -> Option<SymbolId> {
        self.resolve(scope, name, |definition| {
            matches!(definition, Definition::Message { .. } | Definition::Enum { .. })
        })
    }

    pub(super) fn resolve_extension(&self, scope: SymbolId, name: &str) -> Option<SymbolId> {
        self.resolve(scope, name, |definition| matches!(definition, Definition::Extension { .. }))
    }

    /// Whether an extension is repeated, and its type unless that is a scalar.
    pub(super) fn extension(&self, id: SymbolId) -> Option<(bool, Option<SymbolId>)> {
        let Definition::Extension { is_repeated, type_name, .. } = self.definition(id) else { return None };
        Some((*is_repeated, self.resolve_type(self.0[id].parent, type_name)))
    }

    /// The name that a person writes for `target` in `scope`: the shortest one within `package`,
    /// and the full one otherwise. It means the same to `protoc`, which only searches for the first
    /// part of a name.
    pub(super) fn usual_name(&self, scope: SymbolId, package: SymbolId, target: SymbolId) -> String {
        let parts = self.parts(target);
        let mut chain: Vec<_> = self.outwards(target).filter(|&id| id != ROOT).collect();
        chain.reverse();

        let is_package = |&id: &SymbolId| matches!(self.definition(id), Definition::Package);
        let is_local = self.outwards(target).find(is_package) == Some(package);
        let starts =
            (0..parts.len()).rev().filter(|&start| start == 0 || (is_local && !is_package(&chain[start])));
        for start in starts {
            let first = self.outwards(scope).find_map(|scope| self.0[scope].children.get(parts[start]));
            if first == Some(&chain[start]) && !KEYWORDS.split(' ').any(|keyword| keyword == parts[start]) {
                return parts[start..].join(".");
            }
        }
        format!(".{}", parts.join("."))
    }
}

impl Definition {
    pub(super) fn file(&self) -> Option<usize> {
        match self {
            Self::Package => None,
            Self::Message { file, .. } | Self::Enum { file } | Self::Extension { file, .. } => Some(*file),
        }
    }
}

fn check_ranges(name: &str, count: usize) -> Result<(), Invalid> {
    if count > RANGES_MAX {
        return Err(Invalid::new(format!(
            "{name} has more than {RANGES_MAX} reserved and extension ranges; merge some"
        )));
    }
    Ok(())
}
