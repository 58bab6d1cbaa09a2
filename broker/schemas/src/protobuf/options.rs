//! Visits, checks and prints the options of a file.

mod normalize;
mod value;

use prost_types::uninterpreted_option::NamePart;
use prost_types::{
    DescriptorProto, EnumDescriptorProto, FieldDescriptorProto, FileDescriptorProto, UninterpretedOption,
};

pub(super) use self::normalize::{Normalizer, sort_key};
pub(super) use self::value::Value;
use super::DEPTH_MAX;
use crate::Invalid;

/// The options of an element of a descriptor, as they are written.
macro_rules! written {
    ($element:expr) => {
        $element.options.as_ref().map_or(&[][..], |options| &options.uninterpreted_option)
    };
}
pub(super) use written;

type Visitor<'a> = &'a mut dyn FnMut(&mut Vec<UninterpretedOption>);

macro_rules! visit_each {
    ($elements:expr, $visitor:expr) => {
        for options in $elements.iter_mut().filter_map(|element| element.options.as_mut()) {
            $visitor(&mut options.uninterpreted_option);
        }
    };
}

/// Calls `visitor` with each list of options in the file.
pub(super) fn visit(file: &mut FileDescriptorProto, visitor: Visitor<'_>) {
    visit_each!(std::slice::from_mut(file), visitor);
    visit_each!(file.service, visitor);
    for service in &mut file.service {
        visit_each!(service.method, visitor);
    }
    visit_members(&mut file.message_type, &mut file.enum_type, &mut file.extension, visitor);
}

fn visit_members(
    messages: &mut [DescriptorProto],
    enums: &mut [EnumDescriptorProto],
    extensions: &mut [FieldDescriptorProto],
    visitor: Visitor<'_>,
) {
    visit_each!(extensions, visitor);
    visit_each!(enums, visitor);
    for enumeration in enums {
        visit_each!(enumeration.value, visitor);
    }

    visit_each!(messages, visitor);
    for message in messages {
        visit_each!(message.field, visitor);
        visit_each!(message.oneof_decl, visitor);
        visit_each!(message.extension_range, visitor);
        visit_members(&mut message.nested_type, &mut message.enum_type, &mut message.extension, visitor);
    }
}

/// Checks the syntax and nesting of all options, and interprets `map_entry`.
pub(super) fn prepare(file: &mut FileDescriptorProto) -> Result<(), Invalid> {
    let mut invalid = None;
    visit(file, &mut |options| {
        let is_invalid = |option: &&UninterpretedOption| {
            option.name.len() > DEPTH_MAX || Value::from_option(option).is_none()
        };
        invalid = invalid.take().or_else(|| options.iter().find(is_invalid).map(name));
    });

    if let Some(name) = invalid {
        return Err(Invalid::new(format!(
            "the value of the option {name} must be in Protobuf's text format, nested at most {DEPTH_MAX} levels deep"
        )));
    }

    file.message_type.iter_mut().for_each(mark_map_entries);
    Ok(())
}

fn mark_map_entries(message: &mut DescriptorProto) {
    if let Some(options) = &mut message.options {
        let is_marker = |option: &mut UninterpretedOption| {
            name(option) == "map_entry" && option.identifier_value() == "true"
        };
        if options.uninterpreted_option.extract_if(.., is_marker).count() > 0 {
            options.map_entry = Some(true);
        }
    }
    message.nested_type.iter_mut().for_each(mark_map_entries);
}

/// Removes all options but those that linking and the encoding of records depend on.
pub(super) fn keep_essential(file: &mut FileDescriptorProto) {
    visit(file, &mut |options| {
        options.retain(|option| ["packed", "allow_alias"].contains(&name(option).as_str()))
    });
}

pub(super) fn name(option: &UninterpretedOption) -> String {
    option.name.iter().map(part_name).collect::<Vec<_>>().join(".")
}

fn part_name(part: &NamePart) -> String {
    if part.is_extension { format!("({})", part.name_part) } else { part.name_part.clone() }
}

/// Names and values in their written order.
pub(super) fn as_written(options: &[UninterpretedOption]) -> Vec<(String, Value)> {
    options.iter().filter_map(|option| Some((name(option), Value::from_option(option)?))).collect()
}
