//! Builds the graph of types from the JSON of a schema and its references.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use super::{Avro, Enum, Field, NAME_BYTES_MAX, Name, Naming, Primitive, Record, Shape, Type, TypeId};
use crate::json::{self, Json, Object};
use crate::{Dependency, Invalid, nesting};

const TYPE_ATTRIBUTES: [&str; 10] =
    ["type", "name", "namespace", "doc", "aliases", "fields", "items", "values", "size", "symbols"];
const FIELD_ATTRIBUTES: [&str; 6] = ["name", "type", "doc", "default", "order", "aliases"];

impl Avro {
    pub(crate) fn parse(text: &str, dependencies: &[Dependency<'_>]) -> Result<Self, Invalid> {
        let mut parser = Parser::default();
        for dependency in dependencies {
            parser.document(dependency.text).map_err(|error| error.in_reference(dependency.name))?;
        }
        let root = parser.document(text)?;
        let schema =
            Self { types: parser.types, root, first_own: parser.first_own, reads_quoted_decimals: false };
        nesting::check(schema.types.len(), root, &|id| schema.types[id].children())?;
        Ok(schema)
    }
}

#[derive(Default)]
struct Parser {
    types: Vec<Type>,
    names: HashMap<Name, TypeId>,
    /// Names that the current document has used but not yet defined.
    undefined: HashMap<Name, TypeId>,
    /// The first type of the current document.
    first_own: TypeId,
}

impl Parser {
    fn document(&mut self, text: &str) -> Result<TypeId, Invalid> {
        self.first_own = self.types.len();
        let root = self.any(&json::parse_with_comments(text)?, &Arc::from(""))?;
        if let Some((name, _)) = self.undefined.iter().min_by_key(|&(_, id)| id) {
            return Err(Invalid::new(format!(
                "the type \"{name}\" is not defined; correct the name, define the type or add a reference to it"
            )));
        }
        Ok(root)
    }

    fn add(&mut self, shape: Shape, properties: Object) -> TypeId {
        self.types.push(Type { shape, naming: None, properties });
        self.types.len() - 1
    }

    fn any(&mut self, json: &Json, namespace: &Arc<str>) -> Result<TypeId, Invalid> {
        match json {
            Json::String(name) => self.by_name(name, namespace),
            Json::Array(branches) => self.union(branches, namespace),
            Json::Object(object) => self.object(object, namespace),
            _ => Err(Invalid::new(format!(
                "a type must be a name, an object or an array, not {}",
                json.brief()
            ))),
        }
    }

    fn by_name(&mut self, text: &str, namespace: &Arc<str>) -> Result<TypeId, Invalid> {
        if let Some(primitive) = Primitive::from_name(text) {
            return Ok(self.add(Shape::Primitive(primitive), Object::default()));
        }
        let name = Name::new(text, namespace);
        let known = self.names.get(&name).or_else(|| self.names.get(&Name::new(text, &Arc::from(""))));
        if let Some(&id) = known.or_else(|| self.undefined.get(&name)) {
            return Ok(id);
        }
        let id = self.reserve(Naming { name: name.clone(), doc: None, aliases: Vec::new() });
        self.undefined.insert(name, id);
        Ok(id)
    }

    /// Adds a named type whose shape is not known yet.
    fn reserve(&mut self, naming: Naming) -> TypeId {
        let id = self.add(Shape::Fixed(0), Object::default());
        self.types[id].naming = Some(Box::new(naming));
        id
    }

    fn union(&mut self, items: &[Json], namespace: &Arc<str>) -> Result<TypeId, Invalid> {
        let mut branches = Vec::new();
        let mut labels = HashSet::new();
        for item in items {
            if item.as_array().is_some() {
                return Err(Invalid::new("a union directly contains another union; merge the two"));
            }
            let id = self.any(item, namespace)?;
            let branch = &self.types[id];
            if !labels.insert(branch.naming.as_ref().map(|_| id).ok_or(branch.keyword())) {
                return Err(Invalid::new(format!("a union contains {} twice; remove one", branch.label())));
            }
            branches.push(id);
        }

        Ok(self.add(Shape::Union(branches), Object::default()))
    }

    fn object(&mut self, object: &Object, namespace: &Arc<str>) -> Result<TypeId, Invalid> {
        let Some(keyword) = object.text("type") else {
            return Err(Invalid::new("a type that is an object needs the attribute \"type\" with a string"));
        };

        let properties =
            object.without(|key| TYPE_ATTRIBUTES.contains(&key) || (keyword == "enum" && key == "default"));
        let shape = match keyword {
            "record" | "error" | "enum" | "fixed" => {
                return self.named(keyword, object, properties, namespace);
            }
            "array" => Shape::Array(self.any(required(object, "items", "an array type")?, namespace)?),
            "map" => Shape::Map(self.any(required(object, "values", "a map type")?, namespace)?),
            _ => match Primitive::from_name(keyword) {
                Some(primitive) => Shape::Primitive(primitive),
                None => return self.by_name(keyword, namespace),
            },
        };
        Ok(self.add(shape, properties))
    }

    fn named(
        &mut self,
        keyword: &str,
        object: &Object,
        properties: Object,
        namespace: &Arc<str>,
    ) -> Result<TypeId, Invalid> {
        let naming = naming(keyword, object, namespace)?;
        let name = naming.name.clone();
        let id = self.define(naming)?;
        self.types[id].properties = properties;
        self.types[id].shape = match keyword {
            "enum" => enumeration(object, &name)?,
            "fixed" => fixed(object, &name)?,
            _ => self.record(object, &name, keyword == "error")?,
        };
        Ok(id)
    }

    /// A document may define a name again that a reference defines: two references often embed the
    /// same type.
    fn define(&mut self, naming: Naming) -> Result<TypeId, Invalid> {
        let name = naming.name.clone();
        if self.names.get(&name).is_some_and(|&id| id >= self.first_own) {
            return Err(Invalid::new(format!(
                "the type {name} is defined twice; use only its name after the first definition"
            )));
        }

        let id = match self.undefined.remove(&name) {
            Some(id) => {
                self.types[id].naming = Some(Box::new(naming));
                id
            }
            None => self.reserve(naming),
        };
        self.names.insert(name, id);
        Ok(id)
    }

    fn record(&mut self, object: &Object, name: &Name, is_error: bool) -> Result<Shape, Invalid> {
        let Some(items) = object.get("fields").and_then(Json::as_array) else {
            return Err(Invalid::new(format!(
                "the record {name} needs the attribute \"fields\" with an array"
            )));
        };

        let mut record = Box::new(Record { is_error, fields: Vec::new(), positions: HashMap::new() });
        for item in items {
            let (object, field_name, field_type) = field_parts(item, name)?;
            let type_id = self.any(field_type, &name.namespace)?;
            if record.positions.insert(field_name.to_owned(), record.fields.len()).is_some() {
                return Err(Invalid::new(format!(
                    "the record {name} has the field {field_name} twice; rename one"
                )));
            }
            record.fields.push(self.field(object, field_name, type_id)?);
        }
        Ok(Shape::Record(record))
    }

    fn field(&self, object: &Object, name: &str, type_id: TypeId) -> Result<Field, Invalid> {
        let order = match object.get("order").map(|order| order.as_str().map(str::to_ascii_lowercase)) {
            None => None,
            Some(order) => match order.as_deref() {
                Some("ascending") => None,
                Some("descending") => Some("descending"),
                Some("ignore") => Some("ignore"),
                _ => {
                    return Err(Invalid::new(format!(
                        "the order of the field {name} must be \"ascending\", \"descending\" or \"ignore\""
                    )));
                }
            },
        };

        let mut default = object.get("default").cloned();
        // Java reads a string as a number here, which is how a schema writes NaN.
        if let Shape::Primitive(Primitive::Float | Primitive::Double) = self.types[type_id].shape
            && let Some(Json::String(text)) = &default
            && let Some(value) = text.parse::<f64>().ok().filter(|value| value.is_finite())
        {
            default = Some(Json::Number(json::java_double(value)));
        }

        Ok(Field {
            name: name.to_owned(),
            type_id,
            doc: object.text("doc").map(str::to_owned),
            default,
            order,
            aliases: aliases(object, name)?.into_iter().map(str::to_owned).collect(),
            properties: object.without(|key| FIELD_ATTRIBUTES.contains(&key)),
        })
    }
}

fn required<'a>(object: &'a Object, key: &str, owner: &str) -> Result<&'a Json, Invalid> {
    object.get(key).ok_or_else(|| Invalid::new(format!("{owner} needs the attribute \"{key}\"")))
}

fn field_parts<'a>(item: &'a Json, record: &Name) -> Result<(&'a Object, &'a str, &'a Json), Invalid> {
    let Some((object, name)) = item.as_object().and_then(|object| Some((object, object.text("name")?)))
    else {
        return Err(Invalid::new(format!(
            "each field of the record {record} must be an object with a \"name\""
        )));
    };
    match object.get("type") {
        Some(field_type) => Ok((object, name, field_type)),
        None => {
            Err(Invalid::new(format!("the field {name} of the record {record} needs the attribute \"type\"")))
        }
    }
}

fn naming(keyword: &str, object: &Object, enclosing: &Arc<str>) -> Result<Naming, Invalid> {
    let Some(text) = object.text("name") else {
        return Err(Invalid::new(format!("each {keyword} type needs the attribute \"name\" with a string")));
    };

    let name = Name::new(text, &object.text("namespace").map_or_else(|| Arc::clone(enclosing), Arc::from));
    if name.simple.is_empty() || name.namespace.len() + name.simple.len() > NAME_BYTES_MAX {
        return Err(Invalid::new(format!("the name \"{name}\" must have 1 to {NAME_BYTES_MAX} bytes")));
    }

    if name.namespace.is_empty() && Primitive::from_name(&name.simple).is_some() {
        return Err(Invalid::new(format!(
            "the {keyword} type {name} has the name of a primitive type; rename it"
        )));
    }

    let mut seen = HashSet::new();
    let aliases = aliases(object, text)?.into_iter().map(|alias| Name::new(alias, &name.namespace));
    let aliases = aliases.filter(|alias| seen.insert(alias.clone())).collect();
    Ok(Naming { name, doc: object.text("doc").map(str::to_owned), aliases })
}

fn aliases<'a>(object: &'a Object, owner: &str) -> Result<Vec<&'a str>, Invalid> {
    let Some(aliases) = object.get("aliases") else { return Ok(Vec::new()) };
    let mut aliases = strings(aliases)
        .ok_or_else(|| Invalid::new(format!("the aliases of {owner} must be an array of strings")))?;
    let mut seen = HashSet::new();
    aliases.retain(|&alias| seen.insert(alias));
    Ok(aliases)
}

fn strings(json: &Json) -> Option<Vec<&str>> {
    json.as_array()?.iter().map(Json::as_str).collect()
}

fn enumeration(object: &Object, name: &Name) -> Result<Shape, Invalid> {
    let Some(symbols) = object.get("symbols").and_then(strings) else {
        return Err(Invalid::new(format!(
            "the enum {name} needs the attribute \"symbols\" with an array of strings"
        )));
    };

    let mut positions = HashMap::new();
    for (position, &symbol) in symbols.iter().enumerate() {
        if positions.insert(symbol.to_owned(), position).is_some() {
            return Err(Invalid::new(format!("the enum {name} has the symbol {symbol} twice; remove one")));
        }
    }

    let default = object.text("default").map(str::to_owned);
    if let Some(default) = default.as_ref().filter(|&default| !positions.contains_key(default)) {
        return Err(Invalid::new(format!(
            "the default {default} of the enum {name} must be one of its symbols"
        )));
    }

    let symbols = symbols.into_iter().map(str::to_owned).collect();
    Ok(Shape::Enum(Box::new(Enum { symbols, positions, default })))
}

fn fixed(object: &Object, name: &Name) -> Result<Shape, Invalid> {
    let size = object.get("size").and_then(Json::number::<i32>).and_then(|size| usize::try_from(size).ok());
    size.map(Shape::Fixed).ok_or_else(|| {
        Invalid::new(format!("the fixed type {name} needs the attribute \"size\" with a number of bytes"))
    })
}
