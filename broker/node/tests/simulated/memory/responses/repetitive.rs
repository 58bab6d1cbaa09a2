//! Builds, from a request's schema, a frame in which one array has many elements.

use bytes::Bytes;
use model::Uuid;
use wire::{ApiKey, Encoder, Message, RequestHeader};

use super::schema::{Field, Kind, Schema, Type};
use super::{GROUP, TOPIC};

/// What the elements name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Names {
    /// The same topic, partition or group, which exists.
    Repeated,
    /// Each has a name and a number of its own.
    Distinct,
    /// The structs around them have very long strings.
    LongAround,
    /// Only the group has a very long name.
    LongGroup,
}

impl Names {
    /// Those that make a difference for this request.
    pub(super) fn from_schema(schema: &Schema) -> impl Iterator<Item = Self> {
        let has_group = schema.fields.iter().any(|field| field.name == "GroupId");
        [Self::Repeated, Self::Distinct, Self::LongAround]
            .into_iter()
            .chain(has_group.then_some(Self::LongGroup))
    }
}

/// A request with `count` elements in the array at `path`, and one element in every other array that is not nullable.
#[derive(Clone, Copy)]
pub(super) struct Repetitive<'a> {
    pub(super) schema: &'a Schema,
    pub(super) version: i16,
    /// The names of the fields that lead to the array.
    pub(super) path: &'a [String],
    pub(super) count: usize,
    pub(super) names: Names,
    pub(super) topic_id: Uuid,
}

/// The paths to all arrays below these fields.
pub(super) fn arrays(schema: &Schema, fields: &[Field], version: i16) -> Vec<Vec<String>> {
    let mut paths = Vec::new();
    for field in fields.iter().filter(|field| field.versions.contains(version) && field.tag.is_none()) {
        let mut below = vec![Vec::new(); usize::from(field.array)];
        if let Type::Struct(name) = &field.ty {
            below.extend(arrays(schema, schema.fields_of(name), version));
        }
        paths.extend(below.into_iter().map(|path| [vec![field.name.clone()], path].concat()));
    }
    paths
}

impl Repetitive<'_> {
    pub(super) fn frame(&self) -> Bytes {
        let Kind::Request(key) = self.schema.kind else { panic!("{} is no request", self.schema.name) };
        let key = ApiKey::from_i16(key).unwrap();
        let header = RequestHeader {
            request_api_key: key.key(),
            request_api_version: self.version,
            ..Default::default()
        };

        let mut encoder = Encoder::new();
        header.encode(&mut encoder, key.request_header_version(self.version)).unwrap();
        self.write_fields(&mut encoder, &self.schema.fields, self.path, None);
        let frame = encoder.into_bytes().unwrap();
        [&(frame.len() as u32).to_be_bytes(), &frame[..]].concat().into()
    }

    /// `number` is that of the repeated element that these fields are in.
    fn write_fields(&self, e: &mut Encoder, fields: &[Field], path: &[String], number: Option<usize>) {
        let flexible = self.schema.is_flexible(self.version);
        for field in
            fields.iter().filter(|field| field.versions.contains(self.version) && field.tag.is_none())
        {
            let rest = path.split_first().filter(|(name, _)| **name == field.name).map(|(_, rest)| rest);
            let is_null =
                rest.is_none() && field.nullable.is_some_and(|nullable| nullable.contains(self.version));
            match rest {
                Some([]) => {
                    e.array_len(self.count, flexible).unwrap();
                    (0..self.count).for_each(|number| self.write_value(e, field, &[], Some(number)));
                }
                _ if field.array && is_null => e.null_array(flexible),
                // A new topic with a partition count has neither.
                None if ["Assignments", "Configs"].contains(&&*field.name) => {
                    e.array_len(0, flexible).unwrap()
                }
                _ if is_null && matches!(field.ty, Type::Struct(_)) => e.null_struct(),
                _ if is_null && field.ty == Type::String && field.name != "Name" => e.null_string(flexible),
                _ => {
                    if field.array {
                        e.array_len(1, flexible).unwrap();
                    }
                    self.write_value(e, field, rest.unwrap_or_default(), number);
                }
            }
        }
        if flexible {
            e.no_tagged_fields();
        }
    }

    fn write_value(&self, e: &mut Encoder, field: &Field, path: &[String], number: Option<usize>) {
        let flexible = self.schema.is_flexible(self.version);
        let distinct = number.filter(|_| self.names == Names::Distinct);
        let integer = || self.integer(field, distinct);
        match &field.ty {
            Type::Bool => e.bool(field.name != "AllowAutoTopicCreation"),
            Type::Int8 => e.i8(integer() as i8),
            Type::Int16 => e.i16(integer() as i16),
            Type::Uint16 => e.u16(integer() as u16),
            Type::Int32 => e.i32(integer() as i32),
            Type::Int64 => e.i64(integer()),
            Type::Float64 => e.f64(1.0),
            Type::Uuid => {
                e.uuid(distinct.map_or(self.topic_id, |number| Uuid((number as u128 + 9).to_be_bytes())))
            }
            Type::String => e.string(&self.text(field, number, distinct), flexible).unwrap(),
            Type::Bytes | Type::Records => e.bytes(&[0; 8], flexible).unwrap(),
            Type::Struct(name) => self.write_fields(e, self.schema.fields_of(name), path, number),
        }
    }

    fn integer(&self, field: &Field, distinct: Option<usize>) -> i64 {
        match &*field.name {
            // A group, which has a configuration whatever its name is, or a topic.
            "ResourceType" if distinct.is_some() => 32,
            "ResourceType" | "ResourceTypes" => 2,
            "Acks" | "NumPartitions" | "ReplicationFactor" | "PartitionMaxBytes" => 1,
            // The code ANY of an ACL filter.
            "ResourceTypeFilter" | "PatternTypeFilter" | "Operation" | "PermissionType" => 1,
            name if field.array || name.starts_with("Partition") || name == "Index" => {
                distinct.unwrap_or(0) as i64
            }
            _ => field.default.as_ref().and_then(|default| default.parse().ok()).unwrap_or(0),
        }
    }

    fn text(&self, field: &Field, number: Option<usize>, distinct: Option<usize>) -> String {
        let is_group = field.name.starts_with("Group");
        match (self.names, distinct) {
            (Names::LongAround, _) if number.is_none() => "n".repeat(30_000),
            (Names::LongGroup, _) if number.is_none() && is_group => "n".repeat(30_000),
            (_, Some(number)) => format!("name-{number}"),
            _ if is_group => GROUP.to_owned(),
            _ if field.name == "MemberId" => String::new(),
            _ if self.schema.name == "DescribeQuorumRequest" => "__cluster_metadata".to_owned(),
            _ => TOPIC.to_owned(),
        }
    }
}
