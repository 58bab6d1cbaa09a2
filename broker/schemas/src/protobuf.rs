//! Protobuf schemas, given as `.proto` text or as a base64 `FileDescriptorProto`.
//!
//! A file is held as the descriptor that the parser produces, with type names as they are written
//! and options uninterpreted. A registry accepts files that `protoc` refuses, such as one with an
//! undefined option, so only records and the serialized form need a linked descriptor pool.

mod built_in;
mod compatibility;
mod descriptor;
mod indexes;
mod link;
mod options;
mod print;
mod records;
mod rewrite;
mod source;
mod statement;
mod symbols;
mod template;
mod tokens;

use std::borrow::Cow;

use prost_types::field_descriptor_proto::Type;
use prost_types::{DescriptorProto, FieldDescriptorProto, FileDescriptorProto};

pub(crate) use self::print::Form;
pub(crate) use self::records::{Messages, decode, encode};
use self::symbols::{Definition, SymbolId, Symbols};
pub(crate) use self::template::templates;
use crate::{Dependency, Invalid};

/// The maximum nesting of messages, as in `protoc`, and of the values of options.
const DEPTH_MAX: usize = 31;

/// The file name of the schema itself, as in Confluent's serialized form.
const ROOT_NAME: &str = "default";

type Files = Vec<Cow<'static, FileDescriptorProto>>;

/// A file, its references and the built-in files.
#[derive(Debug)]
pub(crate) struct Protobuf {
    /// The schema itself is last.
    files: Files,
    symbols: Symbols,
    /// The text from which the last file was parsed.
    source: String,
    /// The descriptor from which that text was printed.
    pub(crate) descriptor: Option<Vec<u8>>,
    pub(crate) normalized_form: Form,
}

impl Protobuf {
    pub(crate) fn parse(text: &str, dependencies: &[Dependency<'_>]) -> Result<Self, Invalid> {
        let is_replaced =
            |file: &FileDescriptorProto| dependencies.iter().any(|other| other.name == file.name());
        let mut files: Vec<_> =
            built_in::files().iter().filter(|file| !is_replaced(file)).map(Cow::Borrowed).collect();
        for dependency in dependencies {
            let file = match descriptor::from_base64(dependency.text) {
                Some(bytes) => descriptor::decode(&bytes, None),
                None => source::parse(dependency.text),
            };
            let mut file = file.map_err(|error| error.in_reference(dependency.name))?;
            file.name = Some(dependency.name.to_owned());
            options::keep_essential(&mut file);
            files.push(Cow::Owned(file));
        }

        let Some(bytes) = descriptor::from_base64(text) else {
            return Ok(Self { source: text.to_owned(), ..Self::new(files, source::parse(text)?)? });
        };

        let schema = Self::from_descriptor(files, descriptor::decode_portable(&bytes)?)?;
        Ok(Self { descriptor: Some(bytes), ..schema })
    }

    /// Passing through text gives a descriptor the same checks and the same forms.
    fn from_descriptor(files: Files, root: FileDescriptorProto) -> Result<Self, Invalid> {
        let mut schema = Self::new(files, root)?;
        let mut text = schema.print(Form::Descriptor);
        if indexes::has_groups(schema.root()) && !schema.has_same_indexes(&text) {
            text = schema.print_in_index_order();
        }

        crate::check_sizes(&text, &[])?;
        let file = source::parse(&text).map_err(|error| {
            Invalid::new(format!("the FileDescriptorProto is not a valid .proto file: {error}"))
        })?;
        if !indexes::are_kept(&schema.root().message_type, &file.message_type) {
            return Err(Invalid::new(
                "no .proto file has the order of messages and groups of this FileDescriptorProto; compile it with protoc",
            ));
        }

        schema.files.pop();
        Ok(Self { source: text, ..Self::new(schema.files, file)? })
    }

    fn new(mut files: Files, mut root: FileDescriptorProto) -> Result<Self, Invalid> {
        root.name = Some(ROOT_NAME.to_owned());
        files.push(Cow::Owned(root));
        Ok(Self {
            symbols: Symbols::new(&files)?,
            files,
            source: String::new(),
            descriptor: None,
            normalized_form: Form::Normalized,
        })
    }

    fn root_index(&self) -> usize {
        self.files.len() - 1
    }

    fn root(&self) -> &FileDescriptorProto {
        &self.files[self.root_index()]
    }

    /// The message that a symbol names, and the index of its file.
    fn message(&self, id: SymbolId) -> Option<(&DescriptorProto, usize)> {
        let Definition::Message { file, position } = self.symbols.definition(id) else { return None };
        let (first, nested) = position.split_first()?;
        let top = &self.files[*file].message_type[*first];
        Some((nested.iter().fold(top, |message, &index| &message.nested_type[index]), *file))
    }

    /// Checks that every type that the file uses is defined, and that its stored text can be read.
    pub(crate) fn validate(&self) -> Result<(), Invalid> {
        let text = self.canonical();
        crate::check_sizes(&text, &[])?;
        source::parse(&text)?;

        let tokens: Vec<_> = tokens::split(&text).collect();
        // Confluent's registry refuses such a text, but accepts its descriptor.
        if self.descriptor.is_none()
            && let Some(group) =
                statement::read(&mut &tokens[..], None).iter().find_map(|top| top.complex_group())
        {
            return Err(Invalid::new(format!(
                "\"{}\" has more than plain fields, which Java's deserializer cannot parse; use a message instead",
                group.head.join(" ")
            )));
        }

        if tokens.contains(&"/") {
            return Err(Invalid::new(
                "an option writes an Any as [URL] { ... }, which Java's deserializer cannot parse; set its type_url and value instead",
            ));
        }

        let mut undefined = None;
        link::visit_type_names(&mut self.root().clone(), &self.symbols, &mut |scope, name, _| {
            if undefined.is_none() && self.symbols.resolve_type(scope, name).is_none() {
                let scope = self.symbols.full_name(scope);
                undefined = Some(Invalid::new(format!(
                    "the type \"{name}\" is not defined, but {} uses it; correct the name, define the type, or \
                     import its file and add a reference to that",
                    if scope.is_empty() { "the file" } else { &scope }
                )));
            }
        });
        undefined.map_or(Ok(()), Err)
    }
}

fn is_map_entry(message: &DescriptorProto) -> bool {
    message.options.as_ref().is_some_and(|options| options.map_entry())
}

fn is_group(field: &FieldDescriptorProto) -> bool {
    field.r#type() == Type::Group
}

/// The index of the field's oneof, unless that only represents `optional`.
fn oneof_index(message: &DescriptorProto, field: &FieldDescriptorProto) -> Option<usize> {
    let index = usize::try_from(field.oneof_index?).ok()?;
    (!field.proto3_optional() && index < message.oneof_decl.len()).then_some(index)
}
