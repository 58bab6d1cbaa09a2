//! The statements of a text that the parser has accepted. They keep what a descriptor loses, such as
//! the digits of a number, and which ranges share a `reserved` statement.

/// What a statement declares, in the order in which a block is printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Syntax,
    Package,
    Import,
    PublicImport,
    Reserved,
    Option,
    /// Also a value of an enum.
    Field,
    Oneof,
    Group,
    Extensions,
    NestedExtend,
    Message,
    Enum,
    Extend,
    Service,
    Rpc,
}

pub(super) struct Statement<'a> {
    pub(super) kind: Kind,
    /// The tokens before its options, its body or its semicolon; at least one.
    pub(super) head: &'a [&'a str],
    /// The tokens of each option in brackets.
    pub(super) options: Vec<&'a [&'a str]>,
    pub(super) body: Vec<Statement<'a>>,
}

impl Statement<'_> {
    /// The first group that has options, or anything but plain fields.
    pub(super) fn complex_group(&self) -> Option<&Self> {
        let is_plain = || self.options.is_empty() && self.body.iter().all(|inner| inner.kind == Kind::Field);
        if self.kind == Kind::Group && !is_plain() {
            return Some(self);
        }
        self.body.iter().find_map(Self::complex_group)
    }

    pub(super) fn has_group(&self) -> bool {
        self.kind == Kind::Group || (self.kind != Kind::Message && self.body.iter().any(Self::has_group))
    }
}

/// Reads statements to the end of the block of `parent`, or of the file.
pub(super) fn read<'a>(rest: &mut &'a [&'a str], parent: Option<Kind>) -> Vec<Statement<'a>> {
    let mut statements = Vec::new();
    while let Some(&first) = rest.first() {
        let is_option = first == "option" && !matches!(parent, Some(Kind::Extend | Kind::NestedExtend));
        let (head, mut end) = take_until(rest, if is_option { &[";"] } else { &[";", "[", "{", "}"] });
        let mut options = Vec::new();
        while ["[", ","].contains(&end) {
            let option;
            (option, end) = take_until(rest, &[",", "]"]);
            options.push(option);
        }

        if end == "]" {
            end = take_until(rest, &[";", "{"]).1;
        }
        if end == "}" {
            break;
        }

        if !head.is_empty() {
            let kind = if is_option { Kind::Option } else { kind(head, parent, end == "{") };
            let body = if end == "{" { read(rest, Some(kind)) } else { Vec::new() };
            statements.push(Statement { kind, head, options, body });
        }
    }
    statements
}

/// The tokens before the first of `ends` that is outside braces, and that token.
fn take_until<'a>(rest: &mut &'a [&'a str], ends: &[&str]) -> (&'a [&'a str], &'a str) {
    let mut depth = 0;
    let length = rest.iter().position(|token| {
        let is_end = depth == 0 && ends.contains(token);
        depth += i32::from(*token == "{") - i32::from(*token == "}");
        is_end
    });
    let taken;
    (taken, *rest) = rest.split_at(length.unwrap_or(rest.len()));
    (taken, rest.split_off_first().copied().unwrap_or_default())
}

fn kind(head: &[&str], parent: Option<Kind>, has_body: bool) -> Kind {
    match (head, parent) {
        (["syntax", ..], None) => Kind::Syntax,
        _ if head.contains(&"=") => {
            if has_body {
                Kind::Group
            } else {
                Kind::Field
            }
        }
        (["package", ..], _) => Kind::Package,
        (["import", "public", ..], _) => Kind::PublicImport,
        (["import", ..], _) => Kind::Import,
        (["reserved", ..], _) => Kind::Reserved,
        (["oneof", ..], _) => Kind::Oneof,
        (["extensions", ..], _) => Kind::Extensions,
        (["message", ..], _) => Kind::Message,
        (["enum", ..], _) => Kind::Enum,
        (["service", ..], _) => Kind::Service,
        (["rpc", ..], _) => Kind::Rpc,
        (_, Some(_)) => Kind::NestedExtend,
        (_, None) => Kind::Extend,
    }
}
