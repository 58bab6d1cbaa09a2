//! The indexes by which records name a message. A group is both a field and a message, so a text that orders its fields
//! differently can give them another meaning.

use std::collections::BTreeSet;

use prost_types::{DescriptorProto, FileDescriptorProto};

use super::{Protobuf, is_group, is_map_entry};

pub(super) fn has_groups(file: &FileDescriptorProto) -> bool {
    fn has(message: &DescriptorProto) -> bool {
        message.field.iter().chain(&message.extension).any(is_group) || message.nested_type.iter().any(has)
    }
    file.extension.iter().any(is_group) || file.message_type.iter().any(has)
}

/// Whether each message of `sent`, other than a map's entry, has the same indexes in `stored`.
pub(super) fn are_kept(sent: &[DescriptorProto], stored: &[DescriptorProto]) -> bool {
    sent.iter().enumerate().filter(|(_, message)| !is_map_entry(message)).all(|(index, message)| {
        let other = stored.get(index).filter(|other| other.name == message.name);
        other.is_some_and(|other| are_kept(&message.nested_type, &other.nested_type))
    })
}

/// The indexes of the oneofs that have a group.
pub(super) fn oneofs_with_groups(message: &DescriptorProto) -> BTreeSet<i32> {
    message.field.iter().filter(|field| is_group(field)).filter_map(|field| field.oneof_index).collect()
}

impl Protobuf {
    pub(crate) fn is_descriptor_with_groups(&self) -> bool {
        self.descriptor.is_some() && has_groups(self.root())
    }

    /// Whether the indexes of this file name the same messages in `text`.
    pub(crate) fn has_same_indexes(&self, text: &str) -> bool {
        let file = match super::descriptor::from_base64(text) {
            Some(bytes) => super::descriptor::decode(&bytes, None),
            None => super::source::parse(text),
        };
        file.is_ok_and(|file| are_kept(&self.root().message_type, &file.message_type))
    }
}
