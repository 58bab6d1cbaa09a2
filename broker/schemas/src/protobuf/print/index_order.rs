//! The layout of a file in which the usual one would move a group past another message.

use std::collections::HashMap;

use prost_types::{DescriptorProto, FieldDescriptorProto};

use super::Printer;
use super::message::{groups, simple_type_name};
use crate::protobuf::indexes::oneofs_with_groups;
use crate::protobuf::is_group;
use crate::protobuf::symbols::SymbolId;

impl Printer<'_> {
    /// Writes the fields of `owner` and the `extensions` that declare no message, and then what declares each of
    /// `messages`.
    pub(super) fn members_in_index_order(
        &mut self,
        owner: &DescriptorProto,
        messages: &[DescriptorProto],
        extensions: &[FieldDescriptorProto],
        scope: SymbolId,
    ) {
        let all = || owner.field.iter().chain(extensions);
        let inlined = groups(messages, all());
        let declares =
            |field: &&FieldDescriptorProto| is_group(field) && inlined.contains_key(simple_type_name(field));
        let declaring: HashMap<_, _> =
            all().filter(declares).map(|field| (simple_type_name(field), field)).collect();
        let late = oneofs_with_groups(owner);
        let mut oneofs = HashMap::<_, Vec<_>>::new();
        let mut early = Vec::new();
        for field in &owner.field {
            match field.oneof_index.filter(|index| late.contains(index)) {
                Some(index) => oneofs.entry(index).or_default().push(field),
                None => early.extend(Some(field).filter(|field| !declares(field))),
            }
        }

        self.fields(owner, early, &inlined, &mut Default::default(), scope);
        let plain: Vec<_> = extensions.iter().filter(|field| !declares(field)).cloned().collect();
        self.extensions(&plain, &inlined, scope);

        for message in messages {
            match declaring.get(message.name()) {
                None => self.types(&[message], &[], scope),
                Some(field) if field.extendee.is_some() => {
                    self.extensions(std::slice::from_ref(field), &inlined, scope)
                }
                Some(field) => {
                    let fields = field
                        .oneof_index
                        .map_or(vec![*field], |index| oneofs.remove(&index).unwrap_or_default());
                    self.fields(owner, fields, &inlined, &mut Default::default(), scope);
                }
            }
        }

        let rest = late.iter().filter_map(|index| oneofs.remove(index)).flatten().collect();
        self.fields(owner, rest, &inlined, &mut Default::default(), scope);
    }
}
