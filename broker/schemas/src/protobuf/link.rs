//! Links a file with the files that it needs, for records and for the serialized form.

use std::collections::{BTreeSet, HashMap, HashSet};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use prost::Message;
use prost_reflect::DescriptorPool;
use prost_types::field_descriptor_proto::Type;
use prost_types::{DescriptorProto, FieldDescriptorProto, FileDescriptorProto};

use super::symbols::{Definition, SymbolId, Symbols};
use super::{Protobuf, ROOT_NAME, options};
use crate::Invalid;

const DESCRIPTOR_FILE: &str = "google/protobuf/descriptor.proto";

/// Receives a type name with its scope and, for a field, the field's type.
type Visitor<'a> = &'a mut dyn FnMut(SymbolId, &mut String, Option<&mut Option<i32>>);

impl Protobuf {
    /// The file as a base64 `FileDescriptorProto`. If it cannot be linked with its options, it has
    /// none but those that affect records.
    pub(crate) fn serialized(&self) -> String {
        let linked = self.link(/* keeps_options */ true, &[]).or_else(|_| self.link_for_records());
        STANDARD.encode(match linked.ok().and_then(|pool| pool.get_file_by_name(ROOT_NAME)) {
            Some(file) => file.encode_to_vec(),
            None => self.resolved(self.root_index(), /* keeps_options */ false).encode_to_vec(),
        })
    }

    pub(super) fn link_for_records(&self) -> Result<DescriptorPool, Invalid> {
        self.link(/* keeps_options */ false, &[])
    }

    /// A pool that can decode the file's own descriptor, with its custom options.
    pub(super) fn link_for_options(&self) -> Result<DescriptorPool, Invalid> {
        self.link(/* keeps_options */ false, &[DESCRIPTOR_FILE])
    }

    fn link(&self, keeps_options: bool, more: &[&str]) -> Result<DescriptorPool, Invalid> {
        let indexes: HashMap<_, _> =
            self.files.iter().enumerate().map(|(index, file)| (file.name(), index)).collect();
        let mut pending: Vec<_> = more.iter().chain(&[ROOT_NAME]).map(|&name| name.to_owned()).collect();
        let mut seen = HashSet::new();
        let mut files = Vec::new();
        while let Some(name) = pending.pop() {
            if !seen.insert(name.clone()) {
                continue;
            }
            let index = indexes.get(name.as_str()).copied();
            // An import without a reference is harmless if none of its types is used.
            let empty = || FileDescriptorProto { name: Some(name.clone()), ..FileDescriptorProto::default() };
            let file =
                index.map_or_else(empty, |index| self.resolved(index, keeps_options && name == ROOT_NAME));
            pending.extend(file.dependency.iter().cloned());
            files.push((index, file));
        }

        files.sort_by_key(|&(index, _)| index);
        let mut pool = DescriptorPool::new();
        pool.add_file_descriptor_protos(files.into_iter().map(|(_, file)| file))
            .map_err(|error| Invalid::new(format!("the Protobuf schema cannot be compiled: {error}")))?;
        Ok(pool)
    }

    /// A copy of a file with full type names, which imports every file that it uses.
    fn resolved(&self, index: usize, keeps_options: bool) -> FileDescriptorProto {
        let mut file = FileDescriptorProto::clone(&self.files[index]);
        let mut used = BTreeSet::new();
        visit_type_names(&mut file, &self.symbols, &mut |scope, name, field_type| {
            let Some(id) = self.symbols.resolve_type(scope, name) else { return };
            let definition = self.symbols.definition(id);
            *name = format!(".{}", self.symbols.full_name(id));
            used.extend(definition.file());
            if let Some(field_type) = field_type {
                let is_enum = matches!(definition, Definition::Enum { .. });
                field_type.get_or_insert(if is_enum { Type::Enum } else { Type::Message }.into());
            }
        });
        if !keeps_options {
            options::keep_essential(&mut file);
        }

        let package = self.symbols.package(&file);
        options::visit(&mut file, &mut |options| {
            for part in options.iter().flat_map(|option| &option.name).filter(|part| part.is_extension) {
                let extension = self.symbols.resolve_extension(package, &part.name_part);
                used.extend(extension.and_then(|id| self.symbols.definition(id).file()));
            }
        });
        if index != self.root_index() {
            file.public_dependency.clear();
        }

        let imported: HashSet<_> = self.files[index].dependency.iter().map(String::as_str).collect();
        let names = used.into_iter().filter(|&other| other != index).map(|other| self.files[other].name());
        file.dependency.extend(names.filter(|name| !imported.contains(name)).map(str::to_owned));
        file
    }
}

/// Calls `visitor` with each use of a type in the file.
pub(super) fn visit_type_names(file: &mut FileDescriptorProto, symbols: &Symbols, visitor: Visitor<'_>) {
    let package = symbols.package(file);
    visit_fields(&mut file.extension, package, visitor);
    visit_messages(&mut file.message_type, symbols, package, visitor);
    for method in file.service.iter_mut().flat_map(|service| &mut service.method) {
        for name in method.input_type.iter_mut().chain(&mut method.output_type) {
            visitor(package, name, None);
        }
    }
}

fn visit_messages(
    messages: &mut [DescriptorProto],
    symbols: &Symbols,
    outer: SymbolId,
    visitor: Visitor<'_>,
) {
    for message in messages {
        let scope = symbols.inner(outer, message.name());
        visit_fields(&mut message.field, scope, visitor);
        visit_fields(&mut message.extension, scope, visitor);
        visit_messages(&mut message.nested_type, symbols, scope, visitor);
    }
}

fn visit_fields(fields: &mut [FieldDescriptorProto], scope: SymbolId, visitor: Visitor<'_>) {
    for field in fields {
        if let Some(name) = &mut field.type_name {
            visitor(scope, name, Some(&mut field.r#type));
        }
        if let Some(name) = &mut field.extendee {
            visitor(scope, name, None);
        }
    }
}
