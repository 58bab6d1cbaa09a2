//! Oversized input. Each test runs on a thread with 2 MiB of stack, the default of the test harness.

use ottla_schemas::SchemaType::{Avro, Json, Protobuf};
use ottla_schemas::{NESTING_MAX, TEXT_BYTES_MAX, fuzzing};

use crate::{json, refusal, try_parse, valid, verdict};

fn nest(open: &str, middle: &str, close: &str, depth: usize) -> String {
    json(&format!("{}{middle}{}", open.repeat(depth), close.repeat(depth)))
}

fn join(count: usize, item: impl Fn(usize) -> String) -> String {
    (0..count).map(item).collect::<Vec<_>>().join(",")
}

/// Records of which each has `width` fields of the one before.
fn avro_chain(length: usize, width: usize, leaf: &str) -> String {
    let records = join(length, |level| {
        let field_type = if level == 0 { leaf.to_owned() } else { format!("R{}", level - 1) };
        let fields = join(width, |index| format!("{{'name':'f{index}','type':'{field_type}'}}"));
        format!("{{'type':'record','name':'R{level}','fields':[{fields}]}}")
    });
    json(&format!("[{records}]"))
}

/// Definitions of which each uses the next, as `NEXT` in `template`.
fn json_chain(length: usize, template: &str, last: &str) -> String {
    let next = |level: usize| format!("{{'$ref':'#/$defs/d{}'}}", level + 1);
    let definitions = join(length, |level| format!("'d{level}':{}", template.replace("NEXT", &next(level))));
    json(&format!("{{'$ref':'#/$defs/d0','$defs':{{{definitions},'d{length}':{last}}}}}"))
}

#[test]
fn oversized_schemas_are_refused() {
    for (kind, text, expected) in [
        (Avro, " ".repeat(TEXT_BYTES_MAX + 1), "the limit is 1048576"),
        (Avro, "[".repeat(100_000), "nested more than 256"),
        (Avro, avro_chain(3000, 1, "int"), "nested more than 256"),
        (Json, nest("{'not':", "{}", "}", 50_000), "nested more than 256"),
        (Json, json_chain(5000, "NEXT", "{}"), "nested more than 256"),
        (
            Json,
            json(&format!("{{'anyOf':[{}]}}", join(250_000, |_| "[]".into()))),
            "more than 200000 subschemas",
        ),
        (Json, nest("{'$id':'directory/','not':", "{}", "}", 200), "shorten the $id"),
        (Protobuf, nest("message M {", "", "}", 50_000), "nested more than 31"),
        (Protobuf, format!("option (a) = {{ {} }};", nest("a <", "", ">", 50_000)), "nested at most 31"),
        (Protobuf, format!("option (a){} = 1;", " . b".repeat(50_000)), "nested at most 31"),
        (Protobuf, format!("package a{};", " . b".repeat(50_000)), "more than 31 parts"),
        (Protobuf, format!("message {} {{}}", "M".repeat(500_000)), "longer than 1000 bytes"),
        (
            Protobuf,
            format!("message M {{ reserved {}; }}", join(2000, |n| (n + 1).to_string())),
            "more than 1000 reserved",
        ),
        (
            Protobuf,
            nest("message M {", &format!("option (a) = {{ {} }};", "b:1 ".repeat(20_000)), "}", 30),
            "the limit is 1048576",
        ),
    ] {
        let error = refusal(kind, &text);
        assert!(error.contains(expected) && error.len() < 1100, "{text:.80}: {error}");
    }
    let error = try_parse(Avro, "\"int\"", &[("a", "\"int\""); 1001]).unwrap_err().to_string();
    assert!(error.contains("1001 references"), "{error}");
}

#[test]
fn the_deepest_and_longest_schemas_fit_on_the_stack() {
    let depth = NESTING_MAX - 1;
    let filler = " ".repeat(300_000);
    for (kind, text, value) in [
        (Avro, nest("{'type':'array','items':", "'int'", "}", depth), nest("[", "1", "]", depth)),
        (Avro, avro_chain(depth - 1, 1, "int"), String::new()),
        (Json, nest("{'additionalProperties':", "{}", "}", depth), "{}".into()),
        (Json, json_chain(depth / 2, "{'properties':{'a':NEXT}}", "{}"), nest("{'a':", "1", "}", 120)),
        (Json, json_chain(depth / 2, "{'anyOf':[NEXT]}", "{}"), "1".into()),
        (Protobuf, nest("message M { optional M m = 1;", "", "}", 31), nest("{'m':", "{}", "}", 30)),
        (Protobuf, format!("/*{filler}*/{filler}option java_package = '{filler}';"), String::new()),
    ] {
        let schema = valid(kind, &text, &[]);
        assert_eq!(verdict(&schema, &schema), "");
        fuzzing::exercise(format!("{text}\0{text}\0{value}").as_bytes());
    }
}

#[test]
fn shared_types_are_compared_once() {
    let [old, new] = ["long", "int"].map(|leaf| valid(Avro, &avro_chain(120, 3, leaf), &[]));
    assert_eq!(verdict(&old, &new), "");
    assert_eq!(new.incompatibilities(&old, true).len(), 100);

    let [old, new] = ["{'type':'number'}", "{'type':'integer'}"].map(|last| {
        valid(
            Json,
            &json_chain(60, "{'oneOf':[{'items':NEXT},{'properties':{'a':NEXT,'b':NEXT}}]}", last),
            &[],
        )
    });
    assert_eq!(verdict(&old, &new), "");
    assert_eq!(verdict(&new, &old), "COMBINED_TYPE_SUBSCHEMAS_CHANGED #/");
}

#[test]
fn a_comparison_that_exceeds_the_limits_is_an_incompatibility() {
    // Two cycles with coprime lengths meet again only after the product of their lengths.
    let cycle = |length| valid(Json, &json_chain(length, "{'properties':{'a':NEXT}}", "{'$ref':'#'}"), &[]);
    let branches = |value: fn(usize) -> usize| {
        valid(
            Json,
            &json(&format!("{{'oneOf':[{}]}}", join(3000, |index| format!("{{'const':{}}}", value(index))))),
            &[],
        )
    };
    for (new, old) in [(cycle(100), cycle(101)), (branches(|index| index), branches(|index| 2999 - index))] {
        let messages = new.incompatibilities(&old, true);
        assert!(messages.len() == 1 && messages[0].contains("SCHEMA_TOO_COMPLEX"), "{messages:?}");
    }
}

#[test]
fn defaults_that_multiply_are_refused() {
    let text = avro_chain(40, 2, "null").replace("\"type\":\"R", "\"default\":{},\"type\":\"R");
    let text = text.replace("\"type\":\"null\"", "\"default\":null,\"type\":\"null\"");
    assert!(refusal(Avro, &text).contains("expands to too many values"));
}
