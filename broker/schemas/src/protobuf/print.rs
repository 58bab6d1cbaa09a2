//! Writes a file as `.proto` text, in the layout of Confluent's registry.

mod index_order;
mod message;
mod verbatim;

use std::collections::HashSet;
use std::fmt::Display;

use prost_types::{EnumDescriptorProto, ServiceDescriptorProto, UninterpretedOption};

pub(super) use self::message::groups;
use super::options::{self, Normalizer, Value, written};
use super::symbols::SymbolId;
use super::tokens::quote;
use super::{Protobuf, indexes};

/// The largest field number.
const NUMBER_MAX: i32 = (1 << 29) - 1;

/// A text form of a file. All but the last keep the indexes by which records name a nested message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// Everything as a descriptor has it.
    Descriptor,
    /// As a person writes it. Release 8ced473 stored this text, so it must not change.
    Short,
    /// Sorted, with full names.
    Normalized,
    /// Normalized, with `map<K, V>` for every map.
    NormalizedWithoutEntries,
}

impl Protobuf {
    /// The normalized text to store, in which Confluent's registry expects every `json_name` that was sent.
    pub(crate) fn normalized(&self) -> String {
        let mut printer = Printer { keeps_json_names: true, ..Printer::new(self, self.normalized_form) };
        printer.file();
        let moves_messages = self.normalized_form == Form::Normalized
            && indexes::has_groups(self.root())
            && !self.has_same_indexes(&printer.out);
        if moves_messages { self.canonical() } else { printer.out }
    }

    /// [`Form::Descriptor`] with each group where its index puts it.
    pub(super) fn print_in_index_order(&self) -> String {
        let mut printer = Printer { is_in_index_order: true, ..Printer::new(self, Form::Descriptor) };
        printer.file();
        printer.out
    }

    pub(crate) fn print(&self, form: Form) -> String {
        let mut printer = Printer::new(self, form);
        printer.file();
        printer.out
    }
}

struct Printer<'a> {
    schema: &'a Protobuf,
    form: Form,
    normalizes: bool,
    /// Whether to write a `json_name` that is the implied one.
    keeps_json_names: bool,
    is_in_index_order: bool,
    normalizer: Normalizer<'a>,
    package: SymbolId,
    depth: usize,
    out: String,
}

impl<'a> Printer<'a> {
    fn new(schema: &'a Protobuf, form: Form) -> Self {
        let normalizes = matches!(form, Form::Normalized | Form::NormalizedWithoutEntries);
        let normalizer = Normalizer::new(schema);
        let package = schema.symbols.package(schema.root());
        let keeps_json_names = form == Form::Descriptor;
        Self {
            schema,
            form,
            normalizes,
            keeps_json_names,
            is_in_index_order: false,
            normalizer,
            package,
            depth: 0,
            out: String::new(),
        }
    }

    fn file(&mut self) {
        let file = self.schema.root();
        // A descriptor does not say whether its text declared the default syntax. The short form
        // always does, and the normalized form never.
        match file.syntax() {
            "proto3" => self.line("syntax = \"proto3\";"),
            "" if self.form == Form::Descriptor => {}
            _ if self.normalizes => {}
            _ => self.line("syntax = \"proto2\";"),
        }

        if !file.package().is_empty() {
            self.line(format_args!("package {};", file.package()));
        }

        self.imports();
        self.section(!written!(file).is_empty());
        self.option_lines(written!(file), self.package);

        let groups = message::groups(&file.message_type, file.extension.iter());
        let messages: Vec<_> =
            file.message_type.iter().filter(|message| !groups.contains_key(message.name())).collect();
        if self.is_in_index_order {
            self.members_in_index_order(
                &Default::default(),
                &file.message_type,
                &file.extension,
                self.package,
            );
            self.types(&[], &file.enum_type, self.package);
        } else {
            self.types(&messages, &file.enum_type, self.package);
            self.extensions(&file.extension, &groups, self.package);
        }

        self.section(!file.service.is_empty());
        for service in &file.service {
            self.service(service);
        }
    }

    fn imports(&mut self) {
        let file = self.schema.root();
        let public: HashSet<_> =
            file.public_dependency.iter().filter_map(|&index| usize::try_from(index).ok()).collect();
        let mut imports: Vec<_> =
            file.dependency.iter().enumerate().map(|(index, path)| (public.contains(&index), path)).collect();
        imports.sort_by_key(|&(is_public, path)| (is_public, self.normalizes.then_some(path)));
        if self.normalizes {
            imports.dedup();
        }

        self.section(!imports.is_empty());
        let weak = file.weak_dependency.iter().filter(|_| self.form == Form::Descriptor);
        let weak: HashSet<_> =
            weak.filter_map(|&index| file.dependency.get(usize::try_from(index).ok()?)).collect();
        for (is_public, path) in imports {
            let kind = if weak.contains(path) { "weak " } else { "" };
            self.line(format_args!(
                "import {}{};",
                if is_public { "public " } else { kind },
                quote(path.as_bytes())
            ));
        }
    }

    fn enumeration(&mut self, enumeration: &EnumDescriptorProto, scope: SymbolId) {
        self.open(format_args!("enum {}", enumeration.name()));
        let ranges = enumeration.reserved_range.iter().map(|range| (range.start(), range.end()));
        self.reserved(ranges.collect(), &enumeration.reserved_name, i32::MAX);
        self.option_lines(written!(enumeration), scope);

        let mut values: Vec<_> = enumeration.value.iter().collect();
        if self.normalizes {
            // The default must stay first.
            let is_proto3 = self.schema.root().syntax() == "proto3";
            let default = values.first().filter(|_| !is_proto3).map_or(0, |first| first.number());
            values.sort_by_key(|value| (value.number() != default, value.number(), value.name()));
        }

        for value in values {
            let options = self.options(written!(value), scope);
            self.member(format_args!("{} = {}", value.name(), value.number()), &options);
        }
        self.close();
    }

    fn service(&mut self, service: &ServiceDescriptorProto) {
        self.open(format_args!("service {}", service.name()));
        self.option_lines(written!(service), self.package);
        self.section(!service.method.is_empty());

        for method in &service.method {
            let argument = |is_stream: bool, name: &str| {
                format!("({}{})", if is_stream { "stream " } else { "" }, self.type_name(self.package, name))
            };
            let input = argument(method.client_streaming(), method.input_type());
            let output = argument(method.server_streaming(), method.output_type());
            let head = format!("rpc {} {input} returns {output}", method.name());

            if written!(method).is_empty() {
                self.line(format_args!("{head};"));
            } else {
                self.open(head);
                self.option_lines(written!(method), self.package);
                self.depth -= 1;
                self.line("};");
            }
        }
        self.close();
    }

    /// The ends of the ranges are inclusive.
    fn reserved(&mut self, mut ranges: Vec<(i32, i32)>, names: &[String], max: i32) {
        let mut names: Vec<_> = names.iter().collect();
        if self.normalizes {
            ranges.sort_unstable();
            names.sort();
        }
        for (start, end) in ranges {
            self.line(format_args!("reserved {};", range(start, end, max)));
        }
        for name in names {
            self.line(format_args!("reserved {};", quote(name.as_bytes())));
        }
    }

    /// The name in this form. A name that is not defined stays as it is.
    fn type_name(&self, scope: SymbolId, name: &str) -> String {
        let symbols = &self.schema.symbols;
        match symbols.resolve_type(scope, name).filter(|_| self.form != Form::Descriptor) {
            Some(id) if self.normalizes => format!(".{}", symbols.full_name(id)),
            Some(id) => symbols.usual_name(scope, self.package, id),
            None => name.to_owned(),
        }
    }

    fn options(&self, options: &[UninterpretedOption], scope: SymbolId) -> Vec<(String, Value)> {
        if self.normalizes { self.normalizer.options(options, scope) } else { options::as_written(options) }
    }

    fn option_lines(&mut self, options: &[UninterpretedOption], scope: SymbolId) {
        self.option_statements(self.options(options, scope));
    }

    fn option_statements(&mut self, options: Vec<(String, Value)>) {
        for (name, value) in options {
            self.start(format_args!("option {name} = "));
            value.write(self.depth, &mut self.out);
            self.out.push_str(";\n");
        }
    }

    /// A statement with options in brackets.
    fn member(&mut self, head: impl Display, options: &[(String, Value)]) {
        self.start(head);
        self.bracketed(options);
        self.out.push_str(";\n");
    }

    fn bracketed(&mut self, options: &[(String, Value)]) {
        match options {
            [] => return,
            [(name, value)] => {
                self.out.push_str(&format!(" [{name} = "));
                value.write(self.depth, &mut self.out);
            }
            _ => {
                for (index, (name, value)) in options.iter().enumerate() {
                    self.out.push_str(if index == 0 { " [\n" } else { ",\n" });
                    self.start(format_args!("  {name} = "));
                    value.write(self.depth + 1, &mut self.out);
                }
                self.out.push('\n');
                self.start("");
            }
        }
        self.out.push(']');
    }

    fn start(&mut self, text: impl Display) {
        self.out.push_str(&format!("{}{text}", "  ".repeat(self.depth)));
    }

    fn line(&mut self, text: impl Display) {
        self.start(text);
        self.out.push('\n');
    }

    /// An empty line before a section that has content, unless it is the first of its block.
    fn section(&mut self, has_content: bool) {
        if has_content && !self.out.ends_with("{\n") {
            // Confluent indents empty lines, too, with the block around them.
            self.out.push_str(&"  ".repeat(self.depth.saturating_sub(1)));
            self.out.push('\n');
        }
    }

    fn open(&mut self, head: impl Display) {
        self.line(format_args!("{head} {{"));
        self.depth += 1;
    }

    fn close(&mut self) {
        self.depth -= 1;
        if self.out.ends_with("{\n") {
            self.out.pop();
            self.out.push_str("}\n");
        } else {
            self.line("}");
        }
    }
}

fn range(start: i32, end: i32, max: i32) -> String {
    match end {
        _ if end == start => start.to_string(),
        _ if end >= max => format!("{start} to max"),
        _ => format!("{start} to {end}"),
    }
}
