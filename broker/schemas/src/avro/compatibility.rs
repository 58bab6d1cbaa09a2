//! Avro's rules of schema resolution.

use super::{Avro, Enum, Primitive, Record, Shape, Type, TypeId};
use crate::comparison::{self, Ages, Comparison, Rules};

impl Avro {
    pub(crate) fn incompatibilities(&self, writer: &Self, ages: Ages) -> Vec<String> {
        comparison::run(&Resolution { reader: self, writer }, self.root, writer.root, ages)
    }
}

struct Resolution<'a> {
    reader: &'a Avro,
    writer: &'a Avro,
}

impl Rules for Resolution<'_> {
    type Node = TypeId;
    const ROOT: &'static str = "/";

    fn check(&self, comparison: &mut Comparison<'_, Self>, reader_id: TypeId, writer_id: TypeId) {
        let reader = &self.reader.types[reader_id];
        let writer = &self.writer.types[writer_id];
        if reader.keyword() == writer.keyword() && !names_match(comparison, reader, writer) {
            let description =
                "The name at {path} differs, and {reader} has no alias for the name in {writer}";
            comparison.enter("name");
            comparison
                .fail_with("NAME_MISMATCH", description, || Some(format!("expected: {}", writer.label())));
            comparison.leave();
        }

        match (&reader.shape, &writer.shape) {
            (_, Shape::Union(branches)) => {
                for (index, &branch) in branches.iter().enumerate() {
                    comparison.require_at(index, reader_id, branch);
                }
            }
            (Shape::Union(branches), _) => self.check_branches(comparison, branches, writer_id),
            (Shape::Primitive(reader), Shape::Primitive(writer)) if is_promotable(*writer, *reader) => {}
            (Shape::Array(reader), Shape::Array(writer)) => {
                _ = comparison.require_at("items", *reader, *writer)
            }
            (Shape::Map(reader), Shape::Map(writer)) => _ = comparison.require_at("values", *reader, *writer),
            (Shape::Record(reader), Shape::Record(writer)) => check_fields(comparison, reader, writer),
            (Shape::Enum(reader), Shape::Enum(writer)) => check_symbols(comparison, reader, writer),
            (Shape::Fixed(reader), Shape::Fixed(writer)) => check_size(comparison, *reader, *writer),
            _ => {
                let description = "The type at {path} in {reader} cannot read the type in {writer}";
                comparison.fail_with("TYPE_MISMATCH", description, || {
                    let reader = reader.keyword().to_uppercase();
                    let writer = writer.keyword().to_uppercase();
                    Some(format!("reader type: {reader} not compatible with writer type: {writer}"))
                });
            }
        }
    }
}

impl Resolution<'_> {
    fn check_branches(&self, comparison: &mut Comparison<'_, Self>, branches: &[TypeId], writer_id: TypeId) {
        let writer = &self.writer.types[writer_id];
        for &branch in branches {
            if !comparison.spend(1) {
                return;
            }
            if names_match(comparison, &self.reader.types[branch], writer)
                && comparison.can_read(branch, writer_id)
            {
                return;
            }
        }

        let description = "The union at {path} in {reader} has no branch for a type in {writer}";
        comparison.fail_with("MISSING_UNION_BRANCH", description, || {
            Some(format!("reader union lacking writer type: {}", writer.keyword().to_uppercase()))
        });
    }
}

/// Namespaces are ignored, except in aliases. Types without names always match.
fn names_match(comparison: &mut Comparison<'_, Resolution<'_>>, reader: &Type, writer: &Type) -> bool {
    let (Some(reader), Some(writer)) = (&reader.naming, &writer.naming) else { return true };
    reader.name.simple == writer.name.simple
        || (comparison.spend(reader.aliases.len()) && reader.aliases.contains(&writer.name))
}

fn is_promotable(from: Primitive, to: Primitive) -> bool {
    use Primitive::{Bytes, Double, Float, Int, Long, String};
    from == to
        || matches!(
            (from, to),
            (Int, Long | Float | Double)
                | (Long, Float | Double)
                | (Float, Double)
                | (String, Bytes)
                | (Bytes, String)
        )
}

fn check_fields(comparison: &mut Comparison<'_, Resolution<'_>>, reader: &Record, writer: &Record) {
    for (index, field) in reader.fields.iter().enumerate() {
        let names = || std::iter::once(&field.name).chain(&field.aliases);
        if !comparison.spend(names().map(|name| 1 + name.len() / 64).sum()) {
            return;
        }

        let mut positions: Vec<_> = names().filter_map(|name| writer.positions.get(name)).collect();
        positions.dedup();
        comparison.enter(format_args!("fields/{index}"));

        match positions[..] {
            [&position] => _ = comparison.require_at("type", field.type_id, writer.fields[position].type_id),
            [] if field.default.is_some() => {}
            [] => {
                let description =
                    "The field at {path} in {reader} is not in {writer}, and needs a default value";
                comparison.fail_with("READER_FIELD_MISSING_DEFAULT_VALUE", description, || {
                    Some(field.name.clone())
                });
            }
            _ => {
                let description = "The name and aliases of the field at {path} in {reader} match several fields in {writer}";
                comparison.fail_with("NAME_MISMATCH", description, || Some(field.name.clone()));
            }
        }
        comparison.leave();
    }
}

fn check_symbols(comparison: &mut Comparison<'_, Resolution<'_>>, reader: &Enum, writer: &Enum) {
    if reader.default.is_some()
        || !comparison.spend(writer.symbols.iter().map(|symbol| 1 + symbol.len() / 64).sum())
    {
        return;
    }

    let symbols = writer.symbols.iter().map(String::as_str);
    let missing: Vec<_> = symbols.filter(|&symbol| !reader.positions.contains_key(symbol)).collect();
    if !missing.is_empty() {
        let description = "The enum at {path} in {reader} has no default, and lacks symbols of {writer}";
        comparison.enter("symbols");
        comparison
            .fail_with("MISSING_ENUM_SYMBOLS", description, || Some(format!("[{}]", missing.join(", "))));
        comparison.leave();
    }
}

fn check_size(comparison: &mut Comparison<'_, Resolution<'_>>, reader: usize, writer: usize) {
    if reader != writer {
        let description = "The size at {path} differs between {reader} and {writer}";
        comparison.enter("size");
        comparison.fail_with("FIXED_SIZE_MISMATCH", description, || {
            Some(format!("expected: {writer}, found: {reader}"))
        });
        comparison.leave();
    }
}
