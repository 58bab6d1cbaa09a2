//! The Protobuf texts that are stored, which Confluent's registry must find and Java must read.

use ottla_schemas::SchemaType::Protobuf;

use crate::{refusal, valid};

const RULES: &str = "package r; import 'google/protobuf/descriptor.proto';
    message Text { optional int32 min = 1; optional int32 max = 2; extensions 9; }
    message Rules { optional Text text = 1; repeated Text any = 2; }
    extend Text { optional bool date = 9; } extend google.protobuf.FileOptions { optional Rules check = 5000; }";

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn the_spelling_is_kept() {
    for text in [
        "package a.b; message M { optional .a.b.M x = 1; optional b.M y = 2 [json_name = \"y\"]; map<int32, .a.b.M> z = 3; }",
        "message M { reserved \"a\", 1, 3 to 3; extensions 5, 7 to max; } extend .M { optional M a = 5; } extend .M { optional M b = 7; }",
        "message M { repeated .M.AEntry a = 1; message AEntry { option map_entry = true; optional int32 key = 1; optional int32 value = 2; } }",
        "option (a) = 1.50; option (b).(c) = 0x1F; option (d) = -inf; option (e) = 100000000000000000000; option (f) = \"\\303\\251\";",
        "message M { optional bytes b = 1 [default = abc]; optional float f = 2 [default = 1e-3]; extensions 5 [(a) = 1]; }",
        "message M {} enum E { A = -1; } service S { rpc R (stream .M) returns (.M) { option deprecated = true; }; }",
    ] {
        assert_eq!(one_line(&valid(Protobuf, text, &[]).canonical()), text);
    }
}

#[test]
fn what_java_cannot_parse_is_respelled_or_refused() {
    for (options, expected) in [
        (
            "(check).text.min = 1; option (r.check).text.(date) = true",
            "(r.check) = { text: { [r.date]: true, min: 1 } }",
        ),
        ("(other).a.(b) = 1", "(other) = { a: { [b]: 1 } }"),
        ("(other) = { a <b: 1e+3> }", "(other) = { a: { b: 1e3 } }"),
    ] {
        let schema = valid(Protobuf, &format!("package r; option {options};"), &[("r", RULES)]);
        assert_eq!(one_line(&schema.canonical()), format!("package r; option {expected};"));
        assert!(!schema.normalized().contains(".("));
    }
    assert!(refusal(Protobuf, "option (a) = { [b.c/d.E] {} };").contains("type_url"));
    assert!(refusal(Protobuf, "message M { optional group G = 1 { message N {} } }").contains("group G"));
}

#[test]
fn normalization_lists_only_repeated_fields() {
    let expected = "option (r.check) = { any: [ { min: 1 }, { min: 2 } ], text: { max: 3, min: 1 } };";
    for text in [
        "option (r.check).text.min = 1; option (r.check).any = { min: 1 }; option (r.check).text.max = 3; option (r.check).any = { min: 2 };",
        "option (r.check) = { any: [{ min: 1 }, { min: 2 }], text: [{ min: 1 }, { max: 3 }] };",
    ] {
        assert_eq!(one_line(&valid(Protobuf, text, &[("r", RULES)]).normalized()), expected);
    }
}

#[test]
fn normalization_keeps_the_default_of_an_enum() {
    let schema = valid(Protobuf, "enum E { B = 2; C = 3; A = 1; }", &[]);
    assert_eq!(one_line(&schema.normalized()), "enum E { B = 2; A = 1; C = 3; }");
}

#[test]
fn a_group_keeps_its_place_among_nested_messages() {
    let text = "message M { message A {} optional group G = 1 {} message B {} }";
    let serialized = valid(Protobuf, text, &[]).formatted("serialized").unwrap();
    for sent in [text, &serialized] {
        let schema = valid(Protobuf, sent, &[]);
        for stored in [schema.canonical(), schema.normalized()] {
            assert!(
                stored.find(" A ") < stored.find(" G ") && stored.find(" G ") < stored.find(" B "),
                "{stored}"
            );
        }
    }
}

#[test]
fn a_descriptor_keeps_the_options_that_confluent_keeps() {
    let text =
        "import 'r'; import 'confluent/meta.proto'; option (r.check).text.min = 1; option go_package = 'g';
        option (confluent.file_meta) = { params: { key: 'scale', value: '2' } };";
    let serialized = valid(Protobuf, text, &[("r", RULES)]).formatted("serialized").unwrap();
    let stored = one_line(&valid(Protobuf, &serialized, &[("r", RULES)]).canonical());
    let expected = r#"option go_package = "g"; option (confluent.file_meta) = { params: [ { value: "2", key: "scale" } ] };"#;
    assert!(stored.ends_with(expected), "{stored}");
}
