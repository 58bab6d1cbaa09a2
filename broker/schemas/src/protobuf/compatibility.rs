//! Whether one file can read the records of another, by Confluent's rules.

use std::collections::{BTreeMap, HashMap, HashSet};

use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{DescriptorProto, FieldDescriptorProto};

use super::symbols::SymbolId;
use super::{Protobuf, is_map_entry, oneof_index};
use crate::comparison::{self, Ages, Comparison, Rules};

const NAMED_TYPE_CHANGED: &str =
    "The message type of the field at {path} differs between {reader} and {writer}";

impl Protobuf {
    pub(crate) fn incompatibilities(&self, writer: &Self, ages: Ages) -> Vec<String> {
        comparison::run(&Files { reader: self, writer }, None, None, ages)
    }
}

struct Files<'a> {
    reader: &'a Protobuf,
    writer: &'a Protobuf,
}

type Check<'a, 'b> = Comparison<'a, Files<'b>>;

/// A field, with the scope of its message.
type Scoped<'a> = (SymbolId, &'a FieldDescriptorProto);

/// What a field holds, as far as the encoding is concerned.
enum Content<'a> {
    /// Scalars with the same representative are interchangeable.
    Scalar(Type),
    Map(SymbolId, &'a DescriptorProto),
    Message(SymbolId),
    Undefined,
}

impl Rules for Files<'_> {
    /// A message, or `None` for the file.
    type Node = Option<SymbolId>;
    const ROOT: &'static str = "#/";

    fn check(&self, check: &mut Comparison<'_, Self>, reader: Self::Node, writer: Self::Node) {
        let (Some(reader), Some(writer)) = (reader, writer) else {
            let new = self.reader.root();
            let old = self.writer.root();
            if new.package() != old.package() {
                check.fail("PACKAGE_CHANGED", "The package at {path} differs between {reader} and {writer}");
            }
            let reader = self.reader.symbols.package(new);
            let writer = self.writer.symbols.package(old);
            return self.check_messages(check, (reader, &new.message_type), (writer, &old.message_type));
        };

        let (Some((new, _)), Some((old, _))) = (self.reader.message(reader), self.writer.message(writer))
        else {
            return;
        };

        let size = |message: &DescriptorProto| -> usize {
            let names = message.oneof_decl.iter().map(|oneof| 1 + oneof.name().len() / 64);
            4 * message.field.len() + message.nested_type.len() + names.sum::<usize>()
        };
        if check.spend(size(new) + size(old)) {
            self.check_fields(check, (reader, new), (writer, old));
            self.check_messages(check, (reader, &new.nested_type), (writer, &old.nested_type));
        }
    }
}

impl<'a> Files<'a> {
    fn check_messages(
        &self,
        check: &mut Check<'_, 'a>,
        (reader, new): (SymbolId, &[DescriptorProto]),
        (writer, old): (SymbolId, &[DescriptorProto]),
    ) {
        let names: HashSet<_> = new.iter().map(DescriptorProto::name).collect();
        for name in old.iter().filter(|message| !is_map_entry(message)).map(DescriptorProto::name) {
            if names.contains(name) {
                let reader = self.reader.symbols.inner(reader, name);
                let writer = self.writer.symbols.inner(writer, name);
                check.require_at(name, Some(reader), Some(writer));
            } else {
                check.fail_at(
                    name,
                    "MESSAGE_REMOVED",
                    "The message at {path} in {writer} is not in {reader}",
                );
            }
        }
    }

    fn check_fields(
        &self,
        check: &mut Check<'_, 'a>,
        (reader, new): (SymbolId, &DescriptorProto),
        (writer, old): (SymbolId, &DescriptorProto),
    ) {
        let [new_fields, old_fields] = [new, old].map(|message| {
            message.field.iter().map(|field| (field.number(), field)).collect::<BTreeMap<_, _>>()
        });
        check_merged_oneofs(check, new, old, &old_fields);

        // A oneof may be removed or renamed as a whole. Confluent does not compare a field that moves.
        let oneofs = new.field.iter().filter_map(|field| oneof_index(new, field)).collect::<HashSet<_>>();
        let by_name: HashMap<_, _> =
            oneofs.into_iter().map(|index| (new.oneof_decl[index].name(), index)).collect();
        let kept: Vec<_> = old.oneof_decl.iter().map(|oneof| by_name.get(oneof.name()).copied()).collect();

        for (number, &field) in &old_fields {
            let oneof = oneof_index(old, field);
            let has_stayed = |other| oneof_index(new, other).map(Some) == oneof.map(|index| kept[index]);
            match (new_fields.get(number), oneof) {
                (Some(&new_field), _) if has_stayed(new_field) => {
                    match oneof_index(new, new_field) {
                        Some(index) => check.enter(format_args!("{}/{number}", new.oneof_decl[index].name())),
                        None => check.enter(number),
                    }
                    self.check_field(check, (reader, new_field), (writer, field), /* is_in_map */ false);
                    check.leave();
                }
                (_, Some(index)) if kept[index].is_some() => check.fail_at(
                    format_args!("{}/{number}", old.oneof_decl[index].name()),
                    "ONEOF_FIELD_REMOVED",
                    "The oneof field at {path} in {writer} is not in {reader}",
                ),
                (None, _) if field.label() == Label::Required => {
                    check.fail_at(
                        number,
                        "REQUIRED_FIELD_REMOVED",
                        "The required field at {path} in {writer} is not in {reader}",
                    );
                }
                _ => {}
            }
        }

        for (number, field) in new_fields {
            let is_new = old_fields.get(&number).is_none_or(|before| oneof_index(old, before).is_some());
            if field.label() == Label::Required && is_new {
                check.fail_at(
                    number,
                    "REQUIRED_FIELD_ADDED",
                    "The required field at {path} in {reader} is not in {writer}",
                );
            }
        }
    }

    fn check_field(&self, check: &mut Check<'_, 'a>, new: Scoped<'_>, old: Scoped<'_>, is_in_map: bool) {
        match (content(self.reader, new), content(self.writer, old)) {
            (Content::Scalar(new_type), Content::Scalar(old_type)) if new_type != old_type => check.fail(
                "FIELD_SCALAR_KIND_CHANGED",
                "The scalar type of the field at {path} is encoded differently in {reader} and {writer}",
            ),
            (Content::Scalar(scalar), Content::Scalar(_)) => {
                let labels = (written_label(self.reader, new), written_label(self.writer, old));
                if scalar != Type::Bytes
                    && !is_in_map
                    && matches!(labels, (Some(new), Some(old)) if new != old)
                {
                    let description =
                        "The label of the numeric field at {path} differs between {reader} and {writer}";
                    check.fail("FIELD_NUMERIC_LABEL_CHANGED", description);
                }
            }
            (Content::Map(reader, new), Content::Map(writer, old)) => {
                for (new, old) in new.field.iter().zip(&old.field).take(if is_in_map { 0 } else { 2 }) {
                    self.check_field(check, (reader, new), (writer, old), /* is_in_map */ true);
                }
            }
            // Karapace stores the entry of a map as an ordinary message.
            (Content::Map(reader, _), Content::Message(writer))
            | (Content::Message(reader), Content::Map(writer, _))
                if new.1.label() == old.1.label()
                    && self.reader.symbols.full_name(reader) == self.writer.symbols.full_name(writer) =>
            {
                check.require_at("entry", Some(reader), Some(writer));
            }
            (Content::Message(reader), Content::Message(writer)) => {
                self.check_message_type(check, reader, writer)
            }
            (Content::Message(_) | Content::Undefined, Content::Message(_) | Content::Undefined) => {
                if new.1.type_name().trim_start_matches('.') != old.1.type_name().trim_start_matches('.') {
                    check.fail("FIELD_NAMED_TYPE_CHANGED", NAMED_TYPE_CHANGED);
                }
            }
            _ => check.fail(
                "FIELD_KIND_CHANGED",
                "The field at {path} changes between scalar, message and map from {writer} to {reader}",
            ),
        }
    }

    /// The names must match apart from the package. The file's own messages are compared where they
    /// are defined, and those of references here.
    fn check_message_type(&self, check: &mut Check<'_, 'a>, reader: SymbolId, writer: SymbolId) {
        let [new, old] = [(self.reader, reader), (self.writer, writer)].map(|(schema, id)| {
            let file = schema.symbols.definition(id).file().unwrap_or_default();
            let name = schema.symbols.full_name(id);
            let local =
                name.strip_prefix(schema.files[file].package()).unwrap_or(&name).trim_start_matches('.');
            (local.to_owned(), file == schema.root_index())
        });
        if new.0 != old.0 || !((new.1 && old.1) || check.require_at(&new.0, Some(reader), Some(writer))) {
            check.fail("FIELD_NAMED_TYPE_CHANGED", NAMED_TYPE_CHANGED);
        }
    }
}

/// A field may move into a oneof only if the writer has none of its other fields.
fn check_merged_oneofs(
    check: &mut Check<'_, '_>,
    new: &DescriptorProto,
    old: &DescriptorProto,
    old_fields: &BTreeMap<i32, &FieldDescriptorProto>,
) {
    let mut origins: HashMap<usize, (usize, HashSet<usize>)> = HashMap::new();
    for field in &new.field {
        let (Some(index), Some(before)) = (oneof_index(new, field), old_fields.get(&field.number())) else {
            continue;
        };
        let (plain, oneofs) = origins.entry(index).or_default();
        match oneof_index(old, before) {
            Some(oneof) => _ = oneofs.insert(oneof),
            None => *plain += 1,
        }
    }
    for (index, oneof) in new.oneof_decl.iter().enumerate() {
        let Some((plain, _)) =
            origins.get(&index).filter(|(plain, oneofs)| *plain > 0 && plain + oneofs.len() > 1)
        else {
            continue;
        };
        let error_type =
            if *plain > 1 { "MULTIPLE_FIELDS_MOVED_TO_ONEOF" } else { "FIELD_MOVED_TO_EXISTING_ONEOF" };
        check.fail_at(
            oneof.name(),
            error_type,
            "The oneof at {path} in {reader} has fields that {writer} can set together",
        );
    }
}

fn content<'a>(schema: &'a Protobuf, (scope, field): Scoped<'_>) -> Content<'a> {
    if field.type_name().is_empty() {
        return Content::Scalar(match field.r#type() {
            Type::Int32 | Type::Uint32 | Type::Uint64 | Type::Bool => Type::Int64,
            Type::Sint32 => Type::Sint64,
            Type::Sfixed32 => Type::Fixed32,
            Type::Sfixed64 => Type::Fixed64,
            Type::String => Type::Bytes,
            other => other,
        });
    }
    let Some(id) = schema.symbols.resolve_type(scope, field.type_name()) else { return Content::Undefined };
    match schema.message(id) {
        Some((entry, _)) if is_map_entry(entry) => Content::Map(id, entry),
        Some(_) => Content::Message(id),
        None => Content::Scalar(Type::Int64),
    }
}

/// The label in the text of the field, if it has one.
fn written_label(schema: &Protobuf, (scope, field): Scoped<'_>) -> Option<Label> {
    let (message, file) = schema.message(scope)?;
    let is_implied = schema.files[file].syntax() == "proto3"
        && field.label() == Label::Optional
        && !field.proto3_optional();
    (!is_implied && oneof_index(message, field).is_none()).then_some(field.label())
}
