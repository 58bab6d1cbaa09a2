//! Texts by which a schema is recognized, however a client has written it or a registry has stored it.

use crate::{Language, Schema, avro, protobuf};

/// A way of storing a schema other than [`Schema::canonical`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rewrite {
    /// With all options of a Protobuf descriptor, as its `.proto` file has them.
    AllOptions,
    /// As Confluent's registry does.
    Confluent,
    /// As Karapace does.
    Karapace,
}

impl Schema {
    /// A text that the spellings of a schema share. In Avro, referenced types are written out. In
    /// Protobuf, names and maps are as short as they can be without changing the index of a message.
    /// With `is_normalized`, it is also without the differences that normalization removes.
    pub fn comparable(&self, is_normalized: bool) -> String {
        match &self.0 {
            Language::Avro(schema) => schema.print(avro::Form::Comparable),
            Language::Json(schema) if is_normalized => schema.print(/* sorts_keys */ true),
            Language::Json(schema) => schema.print_with_doubles(/* sorts_keys */ false),
            Language::Protobuf(schema) if is_normalized => schema.print(schema.normalized_form),
            Language::Protobuf(schema) => schema.print(protobuf::Form::Short),
        }
    }

    /// The [comparable](Self::comparable) text of what `rewrite` makes of the schema; `None` if it does not apply.
    pub fn rewritten(&self, rewrite: Rewrite, is_normalized: bool) -> Option<String> {
        match (&self.0, rewrite) {
            (Language::Protobuf(schema), _) => {
                let form = if is_normalized { schema.normalized_form } else { protobuf::Form::Short };
                Some(schema.rewritten(rewrite, is_normalized)?.print(form))
            }
            (Language::Json(schema), Rewrite::Karapace) if !is_normalized => {
                Some(schema.print_with_doubles(/* sorts_keys */ true))
            }
            _ => None,
        }
    }

    /// Declares that the client has asked for normalization. Java's serializer, which sends Protobuf as
    /// text, then leaves the entries of maps out of its message indexes. Those that send descriptors do not.
    pub fn set_normalized_by_client(&mut self) {
        if let Language::Protobuf(schema) = &mut self.0
            && schema.descriptor.is_none()
        {
            schema.normalized_form = protobuf::Form::NormalizedWithoutEntries;
        }
    }
}
