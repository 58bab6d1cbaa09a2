//! The entry point that the fuzz target and the property tests share.

use crate::{Decoder, Dependency, Encoder, Framed, Rewrite, Schema, SchemaType};

/// Inputs for [`exercise`] that use most features of each language.
pub const SEEDS: [&str; 4] = [
    concat!(
        r#"{"type":"record","name":"A","namespace":"n","aliases":["m.Z"],"fields":[
            {"name":"e","type":{"type":"enum","name":"E","symbols":["X","Y"],"default":"X"},"default":"Y"},
            {"name":"d","type":{"type":"fixed","name":"F","size":2,"logicalType":"decimal","precision":4,"scale":1}},
            {"name":"t","type":{"type":"long","logicalType":"timestamp-millis"},"default":0},
            {"name":"u","type":["null","A",{"type":"map","values":"double"}],"default":null}]}"#,
        "\0",
        r#"{"type":"record","name":"A","fields":[{"name":"u","type":["null","n.A"]},
            {"name":"l","aliases":["e"],"type":{"type":"array","items":"long"},"default":[1]}]}"#,
        "\0",
        r#"{"d":1.5,"t":"2024-02-29T12:00:00.5+01:00","u":{"k":2e3}}"#,
    ),
    concat!(
        r##"{"$id":"a","type":["object","null"],"required":["p"],"patternProperties":{"^q":{"enum":[1.0]}},
            "properties":{"p":{"$ref":"#/definitions/d"},"r":{"not":{"const":2},"pattern":"^(a|[b-c]){2}d?"}},"additionalProperties":false,
            "definitions":{"d":{"oneOf":[{"items":[{"$ref":"#"}]},{"type":"integer","multipleOf":2}]}}}"##,
        "\0",
        r##"{"$schema":"https://json-schema.org/draft/2020-12/schema","type":["object","null"],
            "properties":{"q":{"maximum":1e3},"p":{"$ref":"first#/definitions/d"}},"unevaluatedProperties":{}}"##,
        "\0",
        r#"{"p":[null],"q":1}"#,
    ),
    concat!(
        r#"syntax = "proto3"; package p.q; import "confluent/meta.proto"; option java_package = "j";
            message A { reserved 7 to 9; map<string, B> m = 1; optional E e = 2 [json_name = "x"];
              oneof o { A a = 3; bytes b = 4 [(confluent.field_meta) = { doc: "d" tags: ["t"] }]; } message B {} }
            enum E { X = 0; } service S { rpc R (A) returns (stream A.B); }"#,
        "\0",
        r#"syntax = "proto2"; package p.q; import "first"; message A { required E e = 2 [default = X];
            repeated group G = 3 { optional sint32 n = 1; } extensions 10 to max; } extend A { optional A a = 10; }"#,
        "\0",
        r#"{"m":{"k":{}},"a":{"x":"X"}}"#,
    ),
    // `message A { optional int32 a = 1; }` as a descriptor.
    "IgwKAUESBwoBYRgBKAU=\0message A {}\0{\"a\":1}",
];

/// Runs everything on up to four inputs that are separated by zero bytes: a schema, a second one
/// that is compared with it and also refers to it, a JSON value, and the data of a record.
///
/// # Panics
///
/// If a promise of the crate does not hold.
pub fn exercise(input: &[u8]) {
    let mut parts = input.splitn(4, |&byte| byte == 0);
    let [first, second, value] = [(); 3].map(|()| String::from_utf8_lossy(parts.next().unwrap_or_default()));
    let record = [&[0, 0, 0, 0, 1], parts.next().unwrap_or_default()].concat();
    for kind in [SchemaType::Avro, SchemaType::Json, SchemaType::Protobuf] {
        let parse = || Schema::parse(kind, &first, &[]).ok();
        let Some(schema) = parse() else { continue };
        check_forms(&schema, &[]);

        let references = [Dependency { name: "first", text: &first }];
        if let Ok(other) = Schema::parse(kind, &second, &references) {
            check_forms(&other, &references);
            assert!(schema.incompatibilities(&other, true).len() <= 100);
            assert!(other.incompatibilities(&schema, false).len() <= 100);
        }

        let Ok(decoder) = Decoder::new(schema) else { continue };
        let encoder = parse().and_then(|schema| Encoder::new(schema, 1, None).ok());
        let encoded = encoder.iter().flat_map(|it| [it.encode(&value), it.encode(&it.template())]).flatten();
        for data in encoded.chain([record.clone()]) {
            let framed = Framed::new(&data, None).expect("the data has an id");
            for text in [decoder.decode(&framed), decoder.decode_readable(&framed)].into_iter().flatten() {
                assert!(serde_json::from_str::<serde::de::IgnoredAny>(&text).is_ok(), "decoded to {text}");
            }
        }
    }
}

fn check_forms(schema: &Schema, references: &[Dependency<'_>]) {
    let formatted = ["resolved", "serialized"].map(|format| schema.formatted(format));
    assert_eq!(formatted.iter().flatten().count(), usize::from(schema.kind() != SchemaType::Json));
    if schema.validate().is_err() {
        return;
    }

    // Laying out a text must not change a verdict about it.
    let stored = Schema::parse(schema.kind(), &schema.canonical(), references).expect("it was validated");
    if schema.kind() == SchemaType::Protobuf {
        assert_eq!(stored.incompatibilities(schema, true), schema.incompatibilities(schema, true));
    }
    for rewrite in [Rewrite::AllOptions, Rewrite::Confluent, Rewrite::Karapace] {
        assert_ne!(schema.rewritten(rewrite, false), Some(String::new()));
    }

    for form in [Schema::canonical, Schema::normalized] {
        let text = form(schema);
        match Schema::parse(schema.kind(), &text, references) {
            Ok(again) => assert_eq!(form(&again), text),
            Err(error) => panic!("the stored text cannot be parsed: {error}\n{text}"),
        }
    }
}
