use serde_json::{Value, json};

use super::*;

fn read(bytes: impl AsRef<[u8]>) -> Vec<Value> {
    documents(bytes.as_ref(), LIMITS).unwrap().iter().map(Node::to_json).collect()
}

fn error_within(limits: Limits, bytes: impl AsRef<[u8]>) -> String {
    let error = documents(bytes.as_ref(), limits).unwrap_err();
    format!("{}: {}", error.line, error.message)
}

#[track_caller]
fn assert_refused(bytes: impl AsRef<[u8]>, line: u64, fragment: &str) {
    let error = error_within(LIMITS, bytes);
    assert!(error.starts_with(&format!("{line}: ")) && error.contains(fragment), "{error}");
}

/// The expected values are those that kubectl 1.34 prints for the same input.
#[test]
fn scalars_have_the_types_that_kubectl_gives_them() {
    let cases = [
        (json!(true), &["true", "True", "yes", "YES", "y", "on", "!!bool 'yes'"][..]),
        (json!(false), &["false", "FALSE", "no", "N", "Off"]),
        (json!(null), &["", "~", "null", "NULL", "!!null ''"]),
        (
            json!(604_800_000),
            &["604800000", "6.048e+08", "6.048E8", "604_800_000", "+604800000", "604800000.0"],
        ),
        (json!(8), &["010", "0o10", "0x8", "0b1000", "08", "8.", "!!int '8'", "!!float 8"]),
        (json!(-16), &["-16", "-0x10", "-1.6e1"]),
        (json!(i64::MAX), &["9223372036854775807"]),
        (json!(i64::MIN), &["-9223372036854775808"]),
        (json!(0.5), &["0.5", ".5", "5e-1", "+.5"]),
        (json!("8"), &["'8'", "\"8\"", "!!str 8", "!custom 8", "!!binary OA==", "|-\n  8"]),
    ];

    for (expected, texts) in cases {
        for text in texts {
            assert_eq!(read(format!("- {text}\n")), [json!([expected])], "{text}");
        }
    }

    for text in
        ["tRue", "1:30", "2026-01-02", "1.2.3", "1e", "0x", "1Gi", "_1", "1,000", "-inf", "nan", "1e999"]
    {
        assert_eq!(read(format!("- {text}\n")), [json!([text])]);
    }

    assert_eq!(read("{on: 1, 0x10: 2, 'no': 3}"), [json!({"true": 1, "16": 2, "no": 3})]);
    assert_refused("a: 1\nb: .inf\n", 2, "write a finite number");
    assert_refused("a: !!int many\n", 1, "!!int");
}

#[test]
fn documents_are_separated_in_every_way() {
    for text in [
        "a: 1\n---\nb: 2",
        "---\na: 1\n---\nb: 2\n---\n",
        "# only a comment\n---\n\n---\n# Source: empty.yaml\n---\na: 1\n---\nnull\n---\nb: 2\n---",
        "--- # first\na: 1\n---\t \nb: 2\n",
        "---# first\na: 1\n---# second\nb: 2\n",
        "a: 1\n...\n---\nb: 2\n...\n",
        "a: 1\n...\nb: 2\n",
        "%YAML 1.1\n---\na: 1\n...\n%YAML 1.2\n%TAG !e! tag:example.com,2026:\n---\nb: 2\n",
        "--- {a: 1}\n--- !!map {b: 2}\n",
        "  a: 1\n---\n    b:\t2\n\t\n",
        "\u{feff}a: 1\n\u{feff}---\n\u{feff}b: 2\n",
        "{a: 1}\n---\n{b: 2,}\n",
        r#"{"a":1}{"b":2}"#,
        "\n{\n\t\"a\":\t1\n}\n{\n\t\"b\": 2\n}\n",
        "{\"a\": 1} # JSON\n---\nb: 2\n",
        "{\"a\": 1}\n---\n{\"b\": 2}\n",
    ] {
        assert_eq!(read(text), [json!({"a": 1}), json!({"b": 2})], "{text:?}");
    }
    assert_eq!(read("a: |\n  ---\n  ---# b\n"), [json!({"a": "---\n---# b\n"})]);
    assert_eq!(read(r#"{"a":["\ud83d\ude00\/\u003c"],"b":{}}"#), [json!({"a": ["😀/<"], "b": {}})]);
}

#[test]
fn encodings_and_line_endings_change_neither_values_nor_lines() {
    let text = "# größe\na: |\n  😀\n---\n\nb: 2\n";
    let expected = documents(text.as_bytes(), LIMITS).unwrap();
    assert_eq!((expected[0].to_json(), expected[1].line), (json!({"a": "😀\n"}), 6));

    for ending in ["\n", "\r\n", "\r"] {
        let text = text.replace('\n', ending);
        let marked = format!("\u{feff}{text}");
        let utf16 = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
        for bytes in [utf16(u16::to_le_bytes), utf16(u16::to_be_bytes), marked.clone().into(), text.into()] {
            assert_eq!(documents(&bytes, LIMITS).unwrap(), expected, "{bytes:?}");
        }
    }

    assert_eq!(read(b"# gr\xf6\xdfe in Latin-1\na: 1\n"), [json!({"a": 1})]);
    assert_refused(b"a: 1\n\0b: 2\n", 2, "save it as UTF-8");
}

#[test]
fn aliases_and_merge_keys_are_expanded() {
    let last =
        |text: &str| read(format!("- &p {{a: 1, b: 1}}\n- &q {{b: 2, c: 2}}\n- {text}\n"))[0][2].take();
    assert_eq!(last("*p"), json!({"a": 1, "b": 1}));
    assert_eq!(last("{<<: *p, b: 3}"), json!({"a": 1, "b": 3}));
    assert_eq!(last("{!!merge <<: *p, b: null}"), json!({"a": 1}));
    assert_eq!(last("{<<: [*p, *q]}"), json!({"a": 1, "b": 1, "c": 2}));

    // kubectl departs from the YAML specification here.
    assert_eq!(last("{b: 3, <<: *p}"), json!({"a": 1, "b": 1}));
    assert_eq!(last("{'<<': 1}"), json!({"<<": 1}));
    assert_refused("a: 1\n<<: 2\n", 2, "'<<: *defaults'");
    assert_refused("a: &x\n  b: *x\n", 2, "contains it");
    assert_refused("a: &x 1\n---\nb: *x\n", 3, "in the same document");
}

#[test]
fn syntax_errors_have_their_line_and_advice() {
    assert_refused("a: 1\n---\nb: 1\n  c: 2\n", 4, "check the indentation");
    assert_refused("a:\n\tb: 1\n", 2, "indent with spaces");
    assert_refused("a: b\n\tc: 1\n", 2, "indent with spaces");
    assert_refused("a:\u{a0}b\nc: 1\n", 2, "no-break spaces");
    assert_refused("```yaml\na: 1\n```\n", 1, "code fence");
    assert_refused("a: 1\nb: \"open\n", 2, "quote");
    assert_refused("a: 1\nb: {{ .Values.b }}\n", 2, "helm template");
    assert_refused("{{- if .Values.a }}\na: 1\n", 1, "helm template");
    assert_refused("{\"a\": 1}\n{\n\"b\": 2\n}\n{\"c\": [}\n", 5, "bracket");
}

#[test]
fn limits_count_what_aliases_expand_to() {
    let doubling = (1..60).map(|n| format!("a{n}: &a{n} [*a{}, *a{}]\n", n - 1, n - 1)).collect::<String>();
    assert_refused(format!("a0: &a0 x\n{doubling}"), 21, "limit of 3000000 keys and values");
    assert_refused(format!("a0: &a0 {}\n{doubling}", "x".repeat(1000)), 16, "limit of 32 MiB");

    let merging = (1..60).map(|n| format!("a{n}: &a{n} {{<<: [*a{}, *a{}]}}\n", n - 1, n - 1));
    let few = Limits { values: 1000, ..LIMITS };
    let error = error_within(few, format!("a0: &a0 {{x: 1}}\n{}", merging.collect::<String>()));
    assert!(error.contains("limit of 1000 keys and values"), "{error}");

    let copying = format!("{}{{{}}}{}", "{<<: ".repeat(50), "a: 1,".repeat(50), "}".repeat(50));
    assert!(error_within(few, copying).contains("limit of 1000 keys and values"));
    for repeated in ["a: 1\n---\n", "{\"a\": 1}\n"] {
        assert!(error_within(few, repeated.repeat(334)).contains("limit of 1000 keys and values"));
    }

    assert_refused(vec![b'#'; LIMITS.bytes + 1], 1, "larger than the limit of 32 MiB");
}

#[test]
fn nesting_is_limited() {
    let nested = |depth: usize| format!("{}{}", "[".repeat(depth), "]".repeat(depth));
    assert_eq!(read(nested(100)).len(), 1);
    for text in [nested(101), nested(100_000), "- ".repeat(100_000), "{\"a\":".repeat(100_000)] {
        assert_refused(text, 1, "limit of 100 levels");
    }
    let chain = (1..200).map(|n| format!("- &a{n} [*a{}]\n", n - 1)).collect::<String>();
    assert_refused(format!("- &a0 x\n{chain}"), 101, "limit of 100 levels");
}

#[test]
fn a_written_string_is_read_as_the_same_string() {
    let other_types = ["", "~", "null", "Off", "y", "007", "0x1f", "1e3", "1_000", ".inf", "<<"];
    let syntax = ["a: b", "a #b", " a ", " a\nb\n\n", "a\r\nb", "- a", "---", "*", "[a", "\u{2028}"];

    for text in other_types.into_iter().chain(syntax) {
        let value = serde_json::json!({text: [text]});
        let written = super::to_yaml(&value).unwrap();
        assert_eq!(super::from_yaml::<serde_json::Value>(&written).unwrap(), value, "{written}");
    }
}
