//! Writes messages and their fields.

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};

use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{DescriptorProto, EnumDescriptorProto, FieldDescriptorProto};

use super::{Form, NUMBER_MAX, Printer, range};
use crate::protobuf::options::{Value, sort_key, written};
use crate::protobuf::symbols::SymbolId;
use crate::protobuf::tokens::quote;
use crate::protobuf::{is_group, is_map_entry, oneof_index};

/// The nested messages, by name, that are written as part of a field: groups and map entries.
type Inlined<'a> = HashMap<&'a str, &'a DescriptorProto>;

/// The other nested messages, each with the number of groups between it and the one before.
type Nested<'a> = VecDeque<(usize, &'a DescriptorProto)>;

/// The messages that are the bodies of groups. Each belongs to exactly one field.
pub(in crate::protobuf) fn groups<'a>(
    messages: &'a [DescriptorProto],
    fields: impl Iterator<Item = &'a FieldDescriptorProto>,
) -> Inlined<'a> {
    let mut uses: HashMap<&str, usize> = HashMap::new();
    for field in fields.filter(|field| is_group(field)) {
        *uses.entry(simple_type_name(field)).or_default() += 1;
    }
    messages
        .iter()
        .filter(|message| uses.get(message.name()) == Some(&1))
        .map(|message| (message.name(), message))
        .collect()
}

pub(super) fn simple_type_name(field: &FieldDescriptorProto) -> &str {
    field.type_name().rsplit('.').next().unwrap_or_default()
}

impl Printer<'_> {
    pub(super) fn types(
        &mut self,
        messages: &[&DescriptorProto],
        enums: &[EnumDescriptorProto],
        scope: SymbolId,
    ) {
        self.section(!messages.is_empty() || !enums.is_empty());
        for message in messages {
            self.open(format_args!("message {}", message.name()));
            self.body(message, scope);
        }
        for enumeration in enums {
            self.enumeration(enumeration, scope);
        }
    }

    /// Writes the members of a message, and closes its block.
    fn body(&mut self, message: &DescriptorProto, outer: SymbolId) {
        let scope = self.schema.symbols.inner(outer, message.name());
        let mut inlined = groups(&message.nested_type, message.field.iter().chain(&message.extension));
        if self.form != Form::Descriptor {
            self.inline_map_entries(message, scope, &mut inlined);
        }
        let mut nested = Nested::new();
        let mut group_count = 0;
        for inner in &message.nested_type {
            if inlined.contains_key(inner.name()) {
                group_count += usize::from(!is_map_entry(inner));
            } else {
                nested.push_back((std::mem::take(&mut group_count), inner))
            }
        }

        let ranges =
            message.reserved_range.iter().map(|range| (range.start(), range.end().saturating_sub(1)));
        self.reserved(ranges.collect(), &message.reserved_name, NUMBER_MAX);
        self.section(is_map_entry(message) || !written!(message).is_empty());
        if is_map_entry(message) {
            self.line("option map_entry = true;");
        }
        self.option_lines(written!(message), outer);
        let mut extensions = &message.extension[..];
        if self.is_in_index_order {
            self.members_in_index_order(
                message,
                &message.nested_type,
                std::mem::take(&mut extensions),
                scope,
            );
            nested.clear();
        } else {
            self.fields(message, message.field.iter().collect(), &inlined, &mut nested, scope);
        }

        let mut ranges: Vec<_> = message.extension_range.iter().collect();
        if self.normalizes {
            ranges.sort_by_key(|range| range.start());
        }
        self.section(!ranges.is_empty());
        for numbers in ranges {
            let options = self.options(written!(numbers), scope);
            self.member(
                format_args!(
                    "extensions {}",
                    range(numbers.start(), numbers.end().saturating_sub(1), NUMBER_MAX)
                ),
                &options,
            );
        }
        self.extensions(extensions, &inlined, scope);
        let nested: Vec<_> = nested.into_iter().map(|(_, inner)| inner).collect();
        self.types(&nested, &message.enum_type, scope);
        self.close();
    }

    /// Chooses the entries that become `map<K, V>`. Records identify a nested message by its index,
    /// so an entry that precedes another message stays.
    fn inline_map_entries<'a>(
        &self,
        message: &'a DescriptorProto,
        scope: SymbolId,
        inlined: &mut Inlined<'a>,
    ) {
        let symbols = &self.schema.symbols;
        let maps = message.field.iter().filter(|field| is_map(field)).filter(|field| {
            symbols.resolve_type(scope, field.type_name())
                == Some(symbols.inner(scope, simple_type_name(field)))
        });
        let names: HashSet<_> = maps.map(simple_type_name).collect();

        for nested in message.nested_type.iter().rev() {
            let has_entry_fields = nested
                .field
                .iter()
                .map(|field| (field.name(), field.number()))
                .eq([("key", 1), ("value", 2)]);
            if is_map_entry(nested)
                && names.contains(nested.name())
                && has_entry_fields
                && is_map_key(&nested.field[0])
            {
                inlined.insert(nested.name(), nested);
            } else if self.form != Form::NormalizedWithoutEntries && !inlined.contains_key(nested.name()) {
                return;
            }
        }
    }

    /// Writes the nested messages whose indexes are below those of the groups among `fields`.
    fn before_groups(&mut self, fields: &[&FieldDescriptorProto], nested: &mut Nested<'_>, scope: SymbolId) {
        for _ in fields.iter().filter(|field| is_group(field)) {
            while let Some(&(0, message)) = nested.front() {
                self.types(&[message], &[], scope);
                nested.pop_front();
            }
            if let Some((group_count, _)) = nested.front_mut() {
                *group_count -= 1;
            }
        }
    }

    pub(super) fn fields(
        &mut self,
        message: &DescriptorProto,
        mut fields: Vec<&FieldDescriptorProto>,
        inlined: &Inlined<'_>,
        nested: &mut Nested<'_>,
        scope: SymbolId,
    ) {
        if self.normalizes {
            fields.sort_by_key(|field| field.number());
        }

        let mut plain = Vec::new();
        let mut oneofs: BTreeMap<usize, Vec<_>> = BTreeMap::new();
        for field in fields {
            oneof_index(message, field)
                .map_or(&mut plain, |index| oneofs.entry(index).or_default())
                .push(field);
        }

        let mut oneofs: Vec<_> =
            oneofs.into_iter().map(|(index, fields)| (&message.oneof_decl[index], fields)).collect();
        if self.normalizes {
            oneofs.sort_by_key(|(_, fields)| fields[0].number());
        }

        self.section(!plain.is_empty());
        for field in plain {
            self.before_groups(&[field], nested, scope);
            self.field(field, /* is_in_oneof */ false, inlined, scope);
        }

        self.section(!oneofs.is_empty());
        for (oneof, fields) in oneofs {
            self.before_groups(&fields, nested, scope);
            self.open(format_args!("oneof {}", oneof.name()));
            self.option_lines(written!(oneof), scope);
            self.section(/* has_content */ true);
            for field in fields {
                self.field(field, /* is_in_oneof */ true, inlined, scope);
            }
            self.close();
        }
    }

    /// Writes one `extend` block for each extended message.
    pub(super) fn extensions(
        &mut self,
        fields: &[FieldDescriptorProto],
        inlined: &Inlined<'_>,
        scope: SymbolId,
    ) {
        let mut blocks: Vec<(String, Vec<&FieldDescriptorProto>)> = Vec::new();
        let mut positions = HashMap::new();
        for field in fields {
            let extendee = self.type_name(scope, field.extendee());
            let position = *positions.entry(extendee.clone()).or_insert(blocks.len());
            if position == blocks.len() {
                blocks.push((extendee, Vec::new()));
            }
            blocks[position].1.push(field);
        }

        self.section(!blocks.is_empty());
        for (extendee, mut fields) in blocks {
            if self.normalizes {
                fields.sort_by_key(|field| field.number());
            }
            self.open(format_args!("extend {extendee}"));
            for field in fields {
                self.field(field, /* is_in_oneof */ false, inlined, scope);
            }
            self.close();
        }
    }

    fn field(
        &mut self,
        field: &FieldDescriptorProto,
        is_in_oneof: bool,
        inlined: &Inlined<'_>,
        scope: SymbolId,
    ) {
        let label = match field.label() {
            _ if is_in_oneof => "",
            Label::Repeated => "repeated ",
            Label::Required => "required ",
            Label::Optional if field.proto3_optional() || self.schema.root().syntax() != "proto3" => {
                "optional "
            }
            Label::Optional => "",
        };

        let options = self.field_options(field, scope);
        let name = field.name();
        let number = field.number();
        match inlined.get(simple_type_name(field)) {
            Some(group) if is_group(field) && !is_map_entry(group) => {
                self.start(format_args!("{label}group {} = {number}", group.name()));
                self.bracketed(&options);
                self.out.push_str(" {\n");
                self.depth += 1;
                self.body(group, scope);
            }
            Some(entry) if is_map(field) && is_map_entry(entry) && entry.field.len() == 2 => {
                let [key, value] = [0, 1].map(|index| self.field_type(&entry.field[index], scope));
                self.member(format_args!("map<{key}, {value}> {name} = {number}"), &options);
            }
            _ => self.member(format!("{label}{} {name} = {number}", self.field_type(field, scope)), &options),
        }
    }

    fn field_type(&self, field: &FieldDescriptorProto, scope: SymbolId) -> String {
        match field.type_name() {
            "" => field.r#type().as_str_name().trim_start_matches("TYPE_").to_ascii_lowercase(),
            name => self.type_name(scope, name),
        }
    }

    fn field_options(&self, field: &FieldDescriptorProto, scope: SymbolId) -> Vec<(String, Value)> {
        let mut options = self.options(written!(field), scope);
        if let Some(default) = &field.default_value {
            let text = match field.r#type() {
                Type::String => quote(default.as_bytes()),
                // A descriptor holds the default of bytes with its escapes.
                Type::Bytes => format!("\"{default}\""),
                // For comparisons: a compiler rounds it to the type.
                Type::Float if self.normalizes && !self.keeps_json_names => {
                    let rounded = default.parse::<f64>().ok().map(|value| value as f32);
                    rounded
                        .filter(|value| value.is_finite())
                        .map_or(default.clone(), |value| value.to_string())
                }
                _ => default.clone(),
            };
            options.push(("default".to_owned(), Value::Scalar(text)));
        }

        // Some compilers write the implied JSON name into the descriptor.
        if let Some(name) = field.json_name.as_ref().filter(|&name| {
            self.keeps_json_names || *name != camel_case(field.name(), /* is_next_upper */ false)
        }) {
            options.push(("json_name".to_owned(), Value::Scalar(quote(name.as_bytes()))));
        }

        if self.normalizes {
            options.sort_by(|a, b| sort_key(&a.0).cmp(sort_key(&b.0)));
        }
        options
    }
}

/// Whether the field has the label and the type name that `map<K, V>` gives it.
fn is_map(field: &FieldDescriptorProto) -> bool {
    field.label() == Label::Repeated
        && field.extendee.is_none()
        && field.oneof_index.is_none()
        && simple_type_name(field).strip_suffix("Entry")
            == Some(&camel_case(field.name(), /* is_next_upper */ true))
}

fn is_map_key(field: &FieldDescriptorProto) -> bool {
    field.type_name.is_none() && !matches!(field.r#type(), Type::Double | Type::Float | Type::Bytes)
}

fn camel_case(name: &str, mut is_next_upper: bool) -> String {
    let mut out = String::new();
    for character in name.chars() {
        if character != '_' {
            out.push(if is_next_upper { character.to_ascii_uppercase() } else { character });
        }
        is_next_upper = character == '_';
    }
    out
}
