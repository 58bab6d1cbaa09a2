//! Lays out a text without changing its spelling, because Confluent's registry compares that.

use std::collections::{HashMap, HashSet};

use super::{Form, Printer};
use crate::protobuf::Protobuf;
use crate::protobuf::options::Value;
use crate::protobuf::statement::{self, Kind, Statement};
use crate::protobuf::symbols::SymbolId;
use crate::protobuf::tokens::{self, is_string, join_strings};

/// The keywords that a type's name can follow.
const BEFORE_TYPE: [&str; 5] = ["optional", "required", "repeated", "extend", "stream"];

impl Protobuf {
    pub(crate) fn canonical(&self) -> String {
        let tokens: Vec<_> = tokens::split(&self.source).collect();
        let mut printer = Printer::new(self, Form::Descriptor);
        printer.block(statement::read(&mut &tokens[..], None), None, printer.package);
        printer.out
    }
}

impl Printer<'_> {
    fn block(&mut self, mut statements: Vec<Statement<'_>>, parent: Option<Kind>, scope: SymbolId) {
        // A group is also a nested message, so moving it would change the indexes of the others.
        let last = if statements.iter().any(Statement::has_group) { Kind::Field } else { Kind::Rpc };
        statements.sort_by_key(|statement| statement.kind.min(last));

        let options = statements.iter().filter(|statement| statement.kind == Kind::Option);
        let mut options = self.readable_options(options.map(|option| &option.head[1..]), scope);
        let mut previous = Kind::Syntax;
        for statement in statements {
            let section = match statement.kind {
                Kind::Package => Kind::Syntax,
                Kind::PublicImport => Kind::Import,
                Kind::Enum => Kind::Message,
                Kind::Group => Kind::Field,
                other => other,
            };
            self.section(std::mem::replace(&mut previous, section) != section && parent != Some(Kind::Enum));
            match section {
                Kind::Option => self.option_statements(std::mem::take(&mut options)),
                _ => self.statement(statement, scope),
            }
        }
    }

    fn statement(&mut self, Statement { kind, head, options, body }: Statement<'_>, outer: SymbolId) {
        let mut options = self.readable_options(options.into_iter(), outer);
        options.sort_by_key(|(name, _)| ["default", "json_name"].iter().position(|last| last == name));
        let scope = match (kind, head) {
            (Kind::Message, [_, name]) | (Kind::Group, [.., name, _, _]) => {
                self.schema.symbols.inner(outer, name)
            }
            (Kind::Oneof | Kind::Enum | Kind::Extend | Kind::NestedExtend | Kind::Service, _) => outer,
            (Kind::Rpc, _) if !body.is_empty() => outer,
            _ => return self.member(spaced(head), &options),
        };
        self.start(spaced(head));
        self.bracketed(&options);
        self.out.push_str(" {\n");
        self.depth += 1;
        self.block(body, Some(kind), scope);
        self.close();
        if kind == Kind::Rpc {
            self.out.insert(self.out.len() - 1, ';');
        }
    }

    /// Java cannot parse the name `(a).b.(c)`, so all parts of such an `(a)` become one message.
    fn readable_options<'t>(
        &self,
        options: impl Iterator<Item = &'t [&'t str]>,
        scope: SymbolId,
    ) -> Vec<(String, Value)> {
        let options = options.filter_map(|tokens| {
            let (name, value) = tokens.split_at(tokens.iter().position(|token| *token == "=")?);
            Some((name.concat(), Value::parse(&value[1..].join(" "))?))
        });
        let options: Vec<_> = options.collect();
        let is_unreadable =
            |name: &&String| name.match_indices(".(").any(|(dot, _)| !name[..dot].ends_with(')'));
        let names = options.iter().map(|(name, _)| name).filter(is_unreadable);
        let merged: HashSet<_> = names.map(|name| self.option_path(name, scope).remove(0)).collect();
        let mut list = Vec::<(String, Value)>::new();
        let mut positions = HashMap::new();
        for (name, value) in options {
            let mut path = self.option_path(&name, scope);
            let first = path.remove(0);
            if !merged.contains(&first) {
                list.push((name, value));
                continue;
            }
            let position = *positions.entry(first.clone()).or_insert(list.len());
            match (list.get_mut(position), value.nested_in(path)) {
                (Some((_, Value::Message(fields))), Value::Message(more)) => fields.extend(more),
                (_, value) => list.push((first.replace('[', "(").replace(']', ")"), value)),
            }
        }

        let list = list.into_iter().map(|(name, value)| {
            let is_merged = merged.contains(&self.option_path(&name, scope)[0]);
            let value =
                if is_merged { self.normalizer.option(&name, value, scope) } else { value.with_lists() };
            (name, value)
        });
        list.collect()
    }

    /// The parts of an option's name, at least one, as the text format names fields.
    fn option_path(&self, name: &str, scope: SymbolId) -> Vec<String> {
        let mut is_in_parentheses = false;
        let parts = name.split(|character| {
            is_in_parentheses = character == '(' || (is_in_parentheses && character != ')');
            character == '.' && !is_in_parentheses
        });
        parts
            .map(|part| self.normalizer.key(part.trim_matches(['(', ')']), part.starts_with('('), scope))
            .collect()
    }
}

/// The tokens of a statement's head, with the usual spaces between them.
fn spaced(head: &[&str]) -> String {
    let mut out = String::new();
    let mut before = ["(", "("];
    for run in head.chunk_by(|a, b| is_string(a) && is_string(b)) {
        let token = run[0];
        let starts_type = before[1] == "," || (before[0] == "(" && BEFORE_TYPE.contains(&before[1]));
        let is_attached = before[1].ends_with(['(', '<', '-', '.'])
            || [",", ")", "<", ">"].contains(&token)
            || (token.starts_with('.') && !starts_type);
        out.push_str(if is_attached { "" } else { " " });
        out.push_str(&if is_string(token) { join_strings(run) } else { decimal(token) });
        before = [before[1], token];
    }
    out
}

/// Converts an octal or hexadecimal number, and leaves any other token.
fn decimal(token: &str) -> String {
    let number = token.strip_prefix('0').and_then(|digits| match digits.strip_prefix(['x', 'X']) {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None => u64::from_str_radix(digits, 8).ok(),
    });
    number.map_or_else(|| token.to_owned(), |number| number.to_string())
}
