use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ottla_schemas::Rewrite;
use ottla_schemas::SchemaType::Protobuf;
use prost::Message;
use prost_types::FileDescriptorProto;

use crate::{check_verdicts, refusal, try_parse, valid, verdict};

const SHOP: &str = r#"syntax = "proto3";
package shop.v1;

import "google/protobuf/timestamp.proto";
import "confluent/meta.proto";
import public "google/type/money.proto";

option java_package = "com.example";
option java_multiple_files = true;

message Order {
  reserved 9;
  reserved 20 to max;
  reserved "old";

  option deprecated = true;

  google.protobuf.Timestamp created = 2;
  optional string note = 1 [(confluent.field_meta) = {
    doc: "it\'s \"é\"",
    tags: [
      "PII"
    ]
  }];
  map<string, Line> lines = 3;
  repeated State states = 4 [
    packed = false,
    json_name = "all"
  ];

  oneof payment {
    google.type.Money cash = 5;
    Empty none = 6;
  }

  message Line {
    sint64 count = 1;
  }
}
message Empty {}
enum State {
  option allow_alias = true;
  NEW = 0;
  FRESH = 0 [deprecated = true];
}

service Shop {
  rpc Place (stream Order) returns (Order.Line);
}
"#;

const LEGACY: &str = r#"syntax = "proto2";

import "google/protobuf/descriptor.proto";

message Old {
  required string name = 1 [default = "a\nb"];
  optional bytes raw = 2 [default = "\001x"];
  optional double ratio = 3 [
    (limit) = -5,
    default = -inf
  ];
  repeated group Part = 4 {
    optional int32 n = 1;
  }

  extensions 100 to 199;
}

extend Old {
  optional bool flag = 100;
}
extend google.protobuf.FieldOptions {
  optional int32 limit = 5000;
}
"#;

fn proto3(body: &str) -> String {
    format!("syntax = \"proto3\"; {body}")
}

fn descriptor(serialized: &str) -> FileDescriptorProto {
    FileDescriptorProto::decode(&STANDARD.decode(serialized).unwrap()[..]).unwrap()
}

#[test]
fn text_and_descriptor_have_the_same_comparable_form() {
    for text in [SHOP, LEGACY] {
        let schema = valid(Protobuf, text, &[]);
        assert_eq!(schema.canonical(), text);
        let from_descriptor = valid(Protobuf, &schema.formatted("serialized").unwrap(), &[]);
        assert_eq!(from_descriptor.rewritten(Rewrite::AllOptions, false).unwrap(), text);
        assert_eq!(valid(Protobuf, &schema.normalized(), &[]).normalized(), schema.normalized());
    }
}

#[test]
fn layout_comments_and_qualification_do_not_matter() {
    let expected = "syntax = \"proto3\";\npackage a.b;\n\nmessage M {\n  E e = 1;\n  map<int32, M> by_id = 2;\n}\nenum E {\n  X = 0;\n}\n";
    for body in [
        "package a.b; /* /* */ enum E{X=0;} // }\n message M{b.E e=1[json_name='e'];map<int32,a.b.M>by_id=2;}",
        "package a.b; message M { .a.b.E e = 1; repeated .a.b.M.ByIdEntry by_id = 2;
           message ByIdEntry { option map_entry = true; int32 key = 1; .a.b.M value = 2; } } enum E { X = 0; }",
    ] {
        assert_eq!(valid(Protobuf, &proto3(body), &[]).comparable(false), expected);
    }
}

#[test]
fn numbers_and_names_may_be_reserved_together() {
    let canonical = valid(Protobuf, "message M { reserved 1, 'a', 'b', 3 to 4; }", &[]).comparable(false);
    assert!(
        canonical
            .ends_with("{\n  reserved 1;\n  reserved 3 to 4;\n  reserved \"a\";\n  reserved \"b\";\n}\n"),
        "{canonical}"
    );
}

#[test]
fn a_name_stays_qualified_where_a_shorter_one_means_something_else() {
    let body = "package p; message A { message B {} .p.B outer = 1; .p.string s = 2; } message B {} message string {}";
    let canonical = valid(Protobuf, &proto3(body), &[]).comparable(false);
    assert!(canonical.contains("  p.B outer = 1;\n  p.string s = 2;"), "{canonical}");
}

#[test]
fn nested_messages_keep_their_indexes() {
    let names = |text: &str| {
        let canonical = valid(Protobuf, text, &[]).canonical();
        let file = descriptor(&valid(Protobuf, &canonical, &[]).formatted("serialized").unwrap());
        (
            file.message_type[0]
                .nested_type
                .iter()
                .map(|nested| nested.name().to_owned())
                .collect::<Vec<_>>(),
            file,
        )
    };
    let (order, mut file) = names(&proto3("message M { map<string, string> tags = 1; message Inner {} }"));
    assert_eq!(order, ["Inner", "TagsEntry"]);

    file.message_type[0].nested_type.reverse();
    assert_eq!(names(&STANDARD.encode(file.encode_to_vec())).0, ["TagsEntry", "Inner"]);
}

#[test]
fn normalization_sorts_all_but_messages() {
    let body = "package p; import 'z.proto'; import 'confluent/meta.proto'; option java_package = 'j'; option go_package = 'g';
        message Z { A b = 2 [(confluent.field_meta).tags = 'x', (.confluent.field_meta) = { doc: 'd' }]; int32 a = 1; } message A {}";
    assert_eq!(
        valid(Protobuf, &proto3(body), &[]).normalized(),
        "syntax = \"proto3\";\npackage p;\n\nimport \"confluent/meta.proto\";\nimport \"z.proto\";\n\n\
         option go_package = \"g\";\noption java_package = \"j\";\n\nmessage Z {\n  int32 a = 1;\n  \
         .p.A b = 2 [(confluent.field_meta) = {\n    doc: \"d\",\n    tags: \"x\"\n  }];\n}\nmessage A {}\n"
    );
}

#[test]
fn an_undefined_option_is_kept_in_text_and_dropped_from_the_descriptor() {
    let schema = valid(Protobuf, &proto3("message M { M next = 1 [(unknown) = 1]; }"), &[]);
    assert!(schema.canonical().contains("[(unknown) = 1]"));
    let field = descriptor(&schema.formatted("serialized").unwrap()).message_type.remove(0).field.remove(0);
    assert_eq!((field.type_name(), field.options.clone().unwrap_or_default()), (".M", Default::default()));
}

#[test]
fn invalid_schemas_are_refused_with_the_reason() {
    for (text, expected) in [
        (proto3("\nmessage M { int32 a = 1 }"), "line 2, column 25"),
        (proto3("message M {} message M {}"), "\"M\" is defined twice"),
        (proto3("message M { Other a = 1; }"), "the type \"Other\" is not defined, but M uses it"),
        (proto3("/* open"), "not closed"),
        (proto3("option (a) = { b: [ };"), "text format"),
        ("AAAA".to_owned(), "neither .proto text nor a base64 FileDescriptorProto"),
        (STANDARD.encode(b"\x22\x03\x0a\x01-"), "the FileDescriptorProto is not a valid .proto file"),
    ] {
        let error = refusal(Protobuf, &text);
        assert!(error.contains(expected), "{text}: {error}");
    }
    assert!(try_parse(Protobuf, &proto3("message M { Other a = 1; }"), &[]).is_ok());
}

#[test]
fn fields_must_keep_their_encoding() {
    check_verdicts(
        Protobuf,
        |fields| proto3(&format!("message M {{ {fields} }} message N {{}} enum E {{ X = 0; }}")),
        &[
            ("int32 a = 1;", "string b = 2;", ""),
            ("int32 a = 1; string b = 2;", "E renamed = 1; repeated bytes b = 2;", ""),
            ("int32 a = 1;", "sint32 a = 1;", "FIELD_SCALAR_KIND_CHANGED #/M/1"),
            ("bytes a = 1;", "N a = 1;", "FIELD_KIND_CHANGED #/M/1"),
            ("M a = 1;", "N a = 1;", "FIELD_NAMED_TYPE_CHANGED #/M/1"),
            ("optional int32 a = 1;", "repeated int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED #/M/1"),
            ("map<string, int32> a = 1;", "map<string, int64> b = 1;", ""),
            ("map<string, int32> a = 1;", "map<string, float> a = 1;", "FIELD_SCALAR_KIND_CHANGED #/M/1"),
            ("message Inner {}", "", "MESSAGE_REMOVED #/M/Inner"),
            ("int32 a = 1;", "oneof o { int32 a = 1; int32 b = 2; }", ""),
            (
                "int32 a = 1; optional int32 b = 2;",
                "oneof o { int32 a = 1; int32 b = 2; }",
                "MULTIPLE_FIELDS_MOVED_TO_ONEOF #/M/o",
            ),
            (
                "int32 a = 1; oneof o { int32 b = 2; }",
                "oneof o { int32 a = 1; int32 b = 2; }",
                "FIELD_MOVED_TO_EXISTING_ONEOF #/M/o",
            ),
            (
                "oneof o { int32 a = 1; int32 b = 2; }",
                "oneof o { int32 a = 1; }",
                "ONEOF_FIELD_REMOVED #/M/o/2",
            ),
            ("oneof o { int32 a = 1; int32 b = 2; }", "", ""),
            ("oneof o { int32 a = 1; int32 b = 2; }", "oneof renamed { int32 a = 1; }", ""),
            (
                "oneof o { int32 a = 1; int32 b = 2; }",
                "oneof o { int32 a = 1; } int32 b = 2;",
                "ONEOF_FIELD_REMOVED #/M/o/2",
            ),
            (
                "oneof o { int32 a = 1; } oneof p { int32 b = 2; }",
                "oneof o { int32 a = 1; int32 b = 2; }",
                "",
            ),
            ("int32 a = 1;", "oneof o { string a = 1; }", ""),
        ],
    );
    check_verdicts(
        Protobuf,
        str::to_owned,
        &[
            ("package a;", "package b;", "PACKAGE_CHANGED #/"),
            (
                "message M { required int32 a = 1; }",
                "message M { required int32 b = 2; }",
                "REQUIRED_FIELD_REMOVED #/M/1, REQUIRED_FIELD_ADDED #/M/2",
            ),
        ],
    );
}

#[test]
fn referenced_messages_are_compared() {
    let text = proto3("import 'id.proto'; message M { ids.Id id = 1; }");
    let with = |kind: &str| {
        valid(
            Protobuf,
            &text,
            &[("id.proto", &proto3(&format!("package ids; message Id {{ {kind} v = 1; Id next = 2; }}")))],
        )
    };
    assert_eq!(verdict(&with("int64"), &with("int32")), "");
    assert!(
        verdict(&with("string"), &with("int32"))
            .starts_with("FIELD_SCALAR_KIND_CHANGED #/M/1/Id/1, FIELD_NAMED_TYPE_CHANGED")
    );
    assert_eq!(descriptor(&with("int32").formatted("serialized").unwrap()).dependency, ["id.proto"]);
}
