//! What other registries and releases make of a file before they store it.

use prost_types::field_descriptor_proto::Type;
use prost_types::{DescriptorProto, EnumDescriptorProto, FileDescriptorProto, UninterpretedOption};

use super::options::{self, Value};
use super::tokens::{self, Escapes, quote, unquote};
use super::{Protobuf, descriptor, is_group, print, source};
use crate::Rewrite;

impl Protobuf {
    /// The result is only for [`Protobuf::print`].
    pub(crate) fn rewritten(&self, rewrite: Rewrite, is_normalized: bool) -> Option<Self> {
        let root = match (rewrite, &self.descriptor) {
            (Rewrite::AllOptions, Some(bytes)) => {
                // Custom options can only be read once the files that define them are linked.
                let pool = self.root().dependency.first().and_then(|_| self.link_for_options().ok());
                return Self::from_descriptor(
                    self.imported(),
                    descriptor::decode(bytes, pool.as_ref()).ok()?,
                )
                .ok();
            }
            (Rewrite::AllOptions, None) => {
                let mut file = self.root().clone();
                visit_messages(&mut file.message_type, &move_groups_first);
                file
            }
            (Rewrite::Confluent, _) => self.in_confluent(is_normalized)?,
            (Rewrite::Karapace, Some(_)) => self.descriptor_in_karapace(),
            (Rewrite::Karapace, None) => {
                let mut file = self.read_by_java(/* rounds */ false)?;
                options::visit(&mut file, &mut |options| options.iter_mut().for_each(option_in_karapace));
                file.enum_type.iter_mut().for_each(drop_reserved);
                visit_messages(&mut file.message_type, &|message| {
                    message.enum_type.iter_mut().for_each(drop_reserved)
                });
                file
            }
        };
        Self::new(self.imported(), root).ok()
    }

    fn imported(&self) -> super::Files {
        self.files[..self.root_index()].to_vec()
    }

    /// The file with Java's reading of escapes. `rounds` leaves three decimals in options, but not in defaults.
    fn read_by_java(&self, rounds: bool) -> Option<FileDescriptorProto> {
        let mut text = String::new();
        let mut is_default = false;
        for token in tokens::split(&self.canonical()) {
            match tokens::float(token) {
                Some(value) if rounds && !is_default => text.push_str(&format!("{value:.3}")),
                _ if tokens::is_string(token) => text.push_str(&quote(&unquote(token, Escapes::Java)?)),
                _ => text.push_str(token),
            }
            text.push(' ');
            is_default = token == "default" || (is_default && ["=", "-"].contains(&token));
        }
        source::parse(&text).ok()
    }

    fn in_confluent(&self, is_normalized: bool) -> Option<FileDescriptorProto> {
        let mut file = self.read_by_java(is_normalized)?;
        if is_normalized {
            options::visit(&mut file, &mut |options| options.iter_mut().for_each(drop_inner_parentheses));
        }

        let imports = std::mem::take(&mut file.dependency).into_iter().zip(0..);
        let public = std::mem::take(&mut file.public_dependency);
        for (path, index) in imports.filter(|(_, index)| file.weak_dependency.binary_search(index).is_err()) {
            file.public_dependency
                .extend(public.binary_search(&index).ok().map(|_| file.dependency.len() as i32));
            file.dependency.push(path);
        }

        visit_messages(&mut file.message_type, &|message| match self.descriptor {
            Some(_) => groups_as_messages(message),
            None => {
                message.field.sort_by_key(is_group);
                move_groups_first(message);
            }
        });
        Some(file)
    }

    /// Karapace keeps little more than the types. It also drops defaults, but a file without them
    /// gives records another meaning.
    fn descriptor_in_karapace(&self) -> FileDescriptorProto {
        let mut file =
            FileDescriptorProto { service: Vec::new(), extension: Vec::new(), ..self.root().clone() };
        let strip_enum = |enumeration: &mut EnumDescriptorProto| {
            enumeration.options = None;
            drop_reserved(enumeration);
            for options in enumeration.value.iter_mut().filter_map(|value| value.options.as_mut()) {
                options.uninterpreted_option.retain(|option| {
                    options::name(option) == "deprecated" && option.identifier_value() == "true"
                });
            }
        };
        file.enum_type.iter_mut().for_each(strip_enum);
        visit_messages(&mut file.message_type, &|message| {
            groups_as_messages(message);
            (message.options, message.extension, message.extension_range) = Default::default();
            message.enum_type.iter_mut().for_each(strip_enum);
            message.field.iter_mut().for_each(|field| {
                field.options = None;
                field.json_name = None;
            });
        });

        let options = &mut file.options.get_or_insert_default().uninterpreted_option;
        options.retain(|option| option.aggregate_value.is_none());
        for option in options {
            let mode = prost_types::file_options::OptimizeMode::from_str_name(option.identifier_value());
            option.identifier_value =
                mode.map(|mode| i32::from(mode).to_string()).or(option.identifier_value.take());
        }
        file
    }
}

/// Inside an option, Karapace writes strings without escapes, and all scalars of a message as strings.
fn option_in_karapace(option: &mut UninterpretedOption) {
    drop_inner_parentheses(option);
    let unescaped = |bytes: &[u8]| unquote(&format!("\"{}\"", str::from_utf8(bytes).ok()?), Escapes::Protoc);
    if option.name.len() > 1
        && let Some(bytes) = option.string_value.as_deref().and_then(unescaped)
    {
        option.string_value = Some(bytes);
    }

    let Some(value @ Value::Message(_)) = Value::from_option(option) else { return };
    let as_string = |text: String| {
        if tokens::is_string(&text) {
            unquote(&text, Escapes::Protoc)
                .and_then(|bytes| unescaped(&bytes))
                .map_or(text, |bytes| quote(&bytes))
        } else {
            quote(text.as_bytes())
        }
    };
    let mut text = String::new();
    value.map_scalars(&as_string).write(0, &mut text);
    option.aggregate_value = Some(tokens::split(&text[1..text.len() - 1]).collect::<Vec<_>>().join(" "));
}

fn drop_inner_parentheses(option: &mut UninterpretedOption) {
    option.name.iter_mut().skip(1).for_each(|part| part.is_extension = false);
}

fn drop_reserved(enumeration: &mut EnumDescriptorProto) {
    (enumeration.reserved_range, enumeration.reserved_name) = Default::default();
}

fn groups_as_messages(message: &mut DescriptorProto) {
    message.field.iter_mut().filter(|field| is_group(field)).for_each(|field| field.set_type(Type::Message));
}

fn move_groups_first(message: &mut DescriptorProto) {
    let groups = print::groups(&message.nested_type, message.field.iter());
    let names: std::collections::HashSet<_> = groups.into_keys().map(str::to_owned).collect();
    message.nested_type.sort_by_key(|nested| !names.contains(nested.name()));
}

fn visit_messages(messages: &mut [DescriptorProto], visitor: &dyn Fn(&mut DescriptorProto)) {
    for message in messages {
        visitor(message);
        visit_messages(&mut message.nested_type, visitor);
    }
}
