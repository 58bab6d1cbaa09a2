//! Reads a serialized `FileDescriptorProto` into the form that the text parser produces.

use std::sync::LazyLock;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use prost_reflect::{DescriptorPool, DynamicMessage, Kind, ReflectMessage, Value};
use prost_types::uninterpreted_option::NamePart;
use prost_types::{FileDescriptorProto, FileOptions, UninterpretedOption};

use super::tokens::quote;
use super::{Protobuf, options};
use crate::Invalid;

/// The standard options that Confluent's registry leaves out of a descriptor, and that records do not depend on.
const DROPPED_OPTIONS: [&str; 5] =
    ["lazy", "unverified_lazy", "weak", "deprecated_legacy_json_field_conflicts", "php_generic_services"];

/// The bytes of a schema that is base64. `.proto` text has other characters.
pub(super) fn from_base64(text: &str) -> Option<Vec<u8>> {
    let text = text.trim().trim_end_matches('=');
    STANDARD_NO_PAD.decode(text).ok().filter(|_| !text.is_empty() && !text.starts_with('/'))
}

/// The file with only the options that Confluent's registry stores: the standard ones and its own. With
/// any other, it would not recognize the descriptor.
pub(super) fn decode_portable(bytes: &[u8]) -> Result<FileDescriptorProto, Invalid> {
    static POOL: LazyLock<DescriptorPool> = LazyLock::new(|| {
        let mut schema = Protobuf::parse("import 'confluent/meta.proto';", &[]).expect("the text is valid");
        // As a list instead of a map, `params` keeps its order.
        for file in schema.files.iter_mut().filter(|file| file.package() == "confluent") {
            file.to_mut().message_type[0].nested_type[0].options = None;
        }
        schema.link_for_options().expect("the built-in files are valid")
    });

    let mut file = decode(bytes, Some(&POOL)).or_else(|_| decode(bytes, None))?;
    options::visit(&mut file, &mut |options| {
        options.retain(|option| {
            option.aggregate_value.as_deref() != Some("")
                && !DROPPED_OPTIONS.contains(&options::name(option).as_str())
        });
    });
    Ok(file)
}

/// Custom options are dropped unless `pool` defines them.
pub(super) fn decode(bytes: &[u8], pool: Option<&DescriptorPool>) -> Result<FileDescriptorProto, Invalid> {
    let undecodable = |error: prost::DecodeError| {
        Invalid::new(format!("the schema is neither .proto text nor a base64 FileDescriptorProto: {error}"))
    };
    let described = pool.and_then(|pool| pool.get_message_by_name("google.protobuf.FileDescriptorProto"));
    let described = described.unwrap_or_else(|| FileDescriptorProto::default().descriptor());
    let mut message = DynamicMessage::decode(described, bytes).map_err(undecodable)?;
    message.clear_field_by_name("source_code_info");
    rewrite_options(&mut message).map_err(undecodable)?;

    let mut file: FileDescriptorProto = message.transcode_to().map_err(undecodable)?;
    if !["", "proto2", "proto3"].contains(&file.syntax()) {
        return Err(Invalid::new(format!(
            "the syntax \"{}\" is not supported; use proto2 or proto3",
            file.syntax()
        )));
    }

    options::prepare(&mut file)?;
    Ok(file)
}

/// Replaces every option in the descriptor with its uninterpreted form.
fn rewrite_options(message: &mut DynamicMessage) -> Result<(), prost::DecodeError> {
    for (field, value) in message.fields_mut() {
        match value {
            Value::Message(options) if field.name() == "options" => {
                // All kinds of options have this list under the same number.
                let carrier =
                    FileOptions { uninterpreted_option: uninterpreted(options), ..FileOptions::default() };
                *options = DynamicMessage::new(options.descriptor());
                options.transcode_from(&carrier)?;
            }
            Value::List(items) => {
                items.iter_mut().filter_map(Value::as_message_mut).try_for_each(rewrite_options)?
            }
            _ => {}
        }
    }
    Ok(())
}

fn uninterpreted(options: &DynamicMessage) -> Vec<UninterpretedOption> {
    let described = options.descriptor();
    let mut standard: Vec<_> =
        options.fields().filter(|(field, _)| field.name() != "uninterpreted_option").collect();

    // Confluent prints them in the order of their declarations.
    let declared = &described.descriptor_proto().field;
    standard.sort_by_cached_key(|(field, _)| declared.iter().position(|other| other.name() == field.name()));

    let standard =
        standard.into_iter().map(|(field, value)| (field.name().to_owned(), false, field.kind(), value));
    let custom =
        options.extensions().map(|(field, value)| (field.full_name().to_owned(), true, field.kind(), value));
    let mut list = Vec::new();
    for (name_part, is_extension, kind, value) in standard.chain(custom) {
        for value in value.as_list().unwrap_or(std::slice::from_ref(value)) {
            let name = vec![NamePart { name_part: name_part.clone(), is_extension }];
            let mut option = UninterpretedOption { name, ..UninterpretedOption::default() };
            match value {
                Value::Message(message) => option.aggregate_value = Some(fields_text(message)),
                // The descriptor is only printed, so any scalar can be carried as its text.
                _ => option.identifier_value = Some(value_text(value, &kind)),
            }
            list.push(option);
        }
    }
    list
}

/// The fields of a message in text format, with spaces between all tokens.
fn fields_text(message: &DynamicMessage) -> String {
    if message.descriptor().full_name() == "confluent.Meta.ParamsEntry"
        && let [Some(key), Some(value)] = [1, 2].map(|number| message.get_field_by_number(number))
    {
        // Confluent writes the parameters of a decimal in this order.
        let is_reversed = matches!(key.as_str(), Some("precision" | "scale"));
        let [key, value] = [key, value].map(|text| value_text(&text, &Kind::String));
        return if is_reversed {
            format!("value : {value} key : {key}")
        } else {
            format!("key : {key} value : {value}")
        };
    }

    let fields = message
        .fields()
        .map(|(field, value)| format!("{} : {}", field.name(), value_text(value, &field.kind())));
    let extensions = message.extensions().map(|(field, value)| {
        format!("[ {} ] : {}", field.full_name().replace('.', " . "), value_text(value, &field.kind()))
    });
    fields.chain(extensions).collect::<Vec<_>>().join(" ")
}

fn value_text(value: &Value, kind: &Kind) -> String {
    let list = |items: Vec<String>| format!("[ {} ]", items.join(" , "));
    match value {
        Value::Bool(value) => value.to_string(),
        Value::I32(number) => number.to_string(),
        Value::I64(number) => number.to_string(),
        Value::U32(number) => number.to_string(),
        Value::U64(number) => number.to_string(),
        Value::F32(number) => format!("{number:?}").to_ascii_lowercase(),
        Value::F64(number) => format!("{number:?}").to_ascii_lowercase(),
        Value::String(text) => quote(text.as_bytes()),
        Value::Bytes(bytes) => quote(bytes),
        Value::EnumNumber(number) => {
            let known = kind.as_enum().and_then(|described| described.get_value(*number));
            known.map_or_else(|| number.to_string(), |known| known.name().to_owned())
        }
        Value::Message(message) => format!("{{ {} }}", fields_text(message)),
        Value::List(items) => list(items.iter().map(|item| value_text(item, kind)).collect()),
        Value::Map(entries) => {
            let value_kind =
                kind.as_message().map_or(Kind::Bytes, |entry| entry.map_entry_value_field().kind());
            let mut entries: Vec<_> = entries.iter().collect();
            entries.sort_by_key(|&(key, _)| key);
            let entries = entries.into_iter().map(|(key, value)| {
                let key = value_text(&key.clone().into(), &Kind::Bytes);
                format!("{{ key : {key} value : {} }}", value_text(value, &value_kind))
            });
            list(entries.collect())
        }
    }
}
