//! A producer gets its id whichever registry has stored its schema, and never one that misreads its records.

use ottla_registry::rules::{lookup, register};
use serde_json::{Value, json};

use crate::{BY_OTTLA, Registry, code, record, request, with};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Writer {
    Confluent,
    Karapace,
    EarlierRelease,
}

impl Registry {
    /// Appends the record of a version as `writer` does.
    fn stored(
        &mut self,
        writer: Writer,
        subject: &str,
        (id, version): (i32, i32),
        body: &Value,
    ) -> Result<(), String> {
        let key = format!(r#"{{"keytype":"SCHEMA","subject":"{subject}","version":{version},"magic":1}}"#);
        let mut rest = with(body.clone(), json!({"id": id}));
        let first = if writer == Writer::Karapace { "schema" } else { "schemaType" };
        let moved = rest.as_object_mut().unwrap().remove(first).unwrap_or_default();
        let value = format!(r#"{{"{first}":{moved},{}"#, &rest.to_string()[1..]);
        match writer {
            Writer::EarlierRelease => self.state.apply(key.as_bytes(), Some(value.as_bytes()), BY_OTTLA),
            _ => self.append(&key, Some(&value)),
        }
    }

    /// The ids from a lookup, and then from a registration, in the subject `s`.
    fn ids(&mut self, body: &Value, normalize: bool) -> (Option<i32>, i32) {
        let found =
            lookup::by_schema(&self.state, &self.settings(Some("s")), "s", &request(body), normalize, false);
        let added = self.write(Some("s"), |state, settings, _| {
            register::register(state, settings, "s", &request(body), normalize)
        });
        (found.ok().map(|version| version.id), added.unwrap().id)
    }
}

fn proto(body: &str) -> Value {
    json!({"schemaType": "PROTOBUF", "schema": format!("syntax = \"proto3\";\n\n{body}")})
}

/// The descriptor of a text, in which an explicit map entry keeps its place.
fn descriptor(body: &str) -> Value {
    let schema =
        schemas::Schema::parse(schemas::SchemaType::Protobuf, proto(body)["schema"].as_str().unwrap(), &[]);
    json!({"schemaType": "PROTOBUF", "schema": schema.unwrap().formatted("serialized")})
}

const MAP: &str = "message M { map<int32, int32> a = 1; message Inner {} }";
const ENTRY: &str = "message M { repeated .M.AEntry a = 1;
    message AEntry { option map_entry = true; int32 key = 1; int32 value = 2; } message Inner {} }";

/// A file with a custom option, laid out as an earlier release stored it.
fn marked(options: &str) -> String {
    format!(
        "import \"google/protobuf/descriptor.proto\";\n\nmessage M {{\n  M m = 1{options};\n}}\n\n\
         extend google.protobuf.FieldOptions {{\n  double mark = 5000;\n}}\n"
    )
}

#[test]
fn an_id_has_the_message_indexes_of_its_producer() {
    for normalize in [false, true] {
        let mut registry = Registry::default();
        assert_eq!(registry.ids(&proto(MAP), normalize), (None, 1));
        assert_eq!(registry.ids(&descriptor(ENTRY), normalize), (None, 2));
        assert_eq!(registry.ids(&descriptor(ENTRY), normalize), (Some(2), 2));
        assert_eq!(registry.ids(&proto(MAP), normalize), (Some(1), 1));
        // Java counts the entry unless it has asked for normalization itself.
        registry.configure(None, &json!({"normalize": true})).unwrap();
        assert_eq!(
            [registry.ids(&proto(ENTRY), false), registry.ids(&proto(ENTRY), true)],
            [(Some(2), 2), (Some(1), 1)]
        );
    }
}

#[test]
fn what_another_registry_has_rewritten_is_found() {
    use Writer::{Confluent, EarlierRelease, Karapace};
    let json = |text: &str| json!({"schemaType": "JSON", "schema": text});
    let avro = |text: &str| json!({"schema": text});
    for (writer, stored, sent, normalize) in [
        (Confluent, proto(&marked("")), descriptor(&marked(" [(mark) = 1, lazy = true]")), false),
        (Confluent, proto(&marked(" [(mark) = 0.123]")), proto(&marked(" [(mark) = 0.1234]")), true),
        (Confluent, proto("option (a) = { b: [1, 2] };"), proto("option (a) = { b: 1 b: 2 };"), false),
        (Confluent, proto("option (a) = 'Ã©';"), proto(r"import weak 'w'; option (a) = '\303\251';"), false),
        (Karapace, proto(&ENTRY.replace("option map_entry = true;", "")), descriptor(ENTRY), false),
        (
            Karapace,
            proto("option optimize_for = 1; message M {}"),
            descriptor("option optimize_for = SPEED; message M { option deprecated = true; } service S {}"),
            false,
        ),
        (
            Karapace,
            proto(r"option (a) = { b: '1', c: '\d' };"),
            proto(r"option (a) = { b: 1, c: '\\d' };"),
            false,
        ),
        (
            Karapace,
            json(r#"{"maximum":1.5,"type":"number"}"#),
            json(r#"{"type":"number","maximum":1.50}"#),
            false,
        ),
        (Karapace, avro(r#"{"a":1,"b":2,"type":"int"}"#), avro(r#"{"type":"int","b":2,"a":1}"#), false),
        (Karapace, proto("enum E { A = 0; }"), proto("enum E { A = 0; reserved 1; }"), false),
        (Confluent, proto(&marked(" [(mark) = { a.b: 1 }]")), proto(&marked(" [(mark).(a.b) = 1]")), true),
        (EarlierRelease, proto("message M { M m = 1; }"), proto("message M { .M m = 1; }"), false),
    ] {
        let mut registry = Registry::default();
        registry.stored(writer, "s", (7, 1), &stored).unwrap();
        assert_eq!(registry.ids(&sent, normalize), (Some(7), 7), "{writer:?} {stored}");
    }
}

#[test]
fn a_change_that_only_karapace_drops_is_a_new_version() {
    for writer in [Writer::Confluent, Writer::EarlierRelease] {
        let mut registry = Registry::default();
        registry.stored(writer, "s", (1, 1), &proto("message M {}")).unwrap();
        assert_eq!(registry.ids(&descriptor("message M {} service S {}"), false), (None, 2));
    }
}

#[test]
fn a_map_that_karapace_stored_can_evolve() {
    let mut registry = Registry::default();
    registry
        .stored(Writer::Karapace, "s", (1, 1), &proto(&ENTRY.replace("option map_entry = true;", "")))
        .unwrap();
    assert_eq!(
        code(registry.register("s", &descriptor(&ENTRY.replace("int32 value", "string value")))),
        40901
    );
    assert_eq!(registry.add("s", &descriptor(&format!("{ENTRY} message N {{}}"))), (2, 2));
}

#[test]
fn the_descriptors_of_an_earlier_release_keep_their_ids_in_every_subject() {
    let mut registry = Registry::default();
    let versions = [(1, marked("")), (2, marked(" [(mark) = 1.5]")), (3, marked(" [(mark) = 2.5]"))];
    for (id, text) in &versions {
        registry.stored(Writer::EarlierRelease, "s", (*id, *id), &proto(text)).unwrap();
    }
    for (id, text) in &versions {
        assert_eq!(registry.ids(&descriptor(text), false), (Some(*id), *id));
        assert_eq!(registry.add(&format!("other{id}"), &descriptor(text)).0, *id);
    }

    // A new schema shares no id with a spelling in which Confluent's registry would not find it.
    assert_eq!(registry.add("a", &proto("message N { N n = 1; }")).0, 4);
    assert_eq!(registry.add("b", &proto("message N { .N n = 1; }")).0, 5);
}

#[test]
fn an_avro_schema_is_found_with_its_references_written_out() {
    let mut registry = Registry::default();
    registry.add("r", &record(&["x"]));
    registry.add(
        "s",
        &json!({"schema": r#"["null","R"]"#, "references": [{"name": "R", "subject": "r", "version": 1}]}),
    );
    let resolved =
        |fields| json!({"schema": format!(r#"["null",{}]"#, record(fields)["schema"].as_str().unwrap())});
    assert_eq!(registry.ids(&resolved(&["x"]), false), (Some(2), 2));
    assert_eq!(registry.ids(&resolved(&["x", "y?"]), false), (None, 3));
}

#[test]
fn an_id_keeps_its_first_schema_also_after_compaction() {
    let first = json!({"schema": "\"string\""});
    let second = json!({"schema": "\"long\""});
    for subject in ["first", "s"] {
        let mut registry = Registry::default();
        registry.stored(Writer::Confluent, "first", (7, 1), &first).unwrap();
        assert!(registry.stored(Writer::Confluent, subject, (7, 1), &second).unwrap_err().contains("id 7"));
        assert_eq!(registry.ids(&second, false), (None, 8));
        registry.delete_version("first", 1, false).unwrap();
        for state in [&registry.state, &registry.compacted().state] {
            assert_eq!(*state.schema(".", 7).unwrap().text, first["schema"]);
        }
    }
}

#[test]
fn an_id_may_have_two_layouts_but_an_import_adds_none() {
    let mut registry = Registry::default();
    registry.stored(Writer::Karapace, "a", (7, 1), &json!({"schema": r#"{"type":"int"}"#})).unwrap();
    registry.stored(Writer::EarlierRelease, "b", (7, 1), &json!({"schema": "\"int\""})).unwrap();
    registry.set_mode(Some("c"), "IMPORT", false).unwrap();
    let imported = registry.register("c", &json!({"schema": "\"int\"", "id": 7})).unwrap();
    assert_eq!(&*imported.content.text, r#"{"type":"int"}"#);
}

#[test]
fn stored_metadata_loses_unknown_fields_and_keeps_its_guid() {
    let mut registry = Registry::default();
    let body = json!({"schema": "\"int\"", "metadata": {"sensitive": ["b", "a"], "properties": {"n": 1}, "rows": [1]}});
    registry.stored(Writer::EarlierRelease, "s", (1, 1), &body).unwrap();
    assert_eq!(registry.ids(&body, false), (Some(1), 1));
    let content = registry.state.schema(".", 1).unwrap();
    assert_eq!(json!(content.metadata), json!({"properties": {"n": "1"}, "sensitive": ["a", "b"]}));
    assert_eq!(content.guid[..], <md5::Md5 as md5::Digest>::digest(b"\"int\"\x01nba")[..]);
}

/// A proto2 text and its descriptor.
fn proto2(body: &str) -> (Value, Value) {
    let text = format!("syntax = \"proto2\"; {body}");
    let schema = schemas::Schema::parse(schemas::SchemaType::Protobuf, &text, &[]).unwrap();
    [text, schema.formatted("serialized").unwrap()]
        .map(|it| json!({"schemaType": "PROTOBUF", "schema": it}))
        .into()
}

#[test]
fn groups_keep_their_indexes() {
    let entry = "repeated AEntry a = 3; message AEntry { option map_entry = true; optional int32 key = 1; optional int32 value = 2; }";
    for (body, order) in [
        (
            "message E { extensions 5 to 9; } extend E { optional group X = 5 {} } message Y {}",
            [" X ", " Y "],
        ),
        (
            "message E { extensions 5 to 9; message X {} extend E { optional group Y = 5 {} } }",
            [" X ", " Y "],
        ),
        ("message E { optional group X = 2 {} optional group Y = 1 {} }", [" X ", " Y "]),
        ("message E { oneof o { group X = 1 {} int32 i = 3; } optional group Y = 2 {} }", [" X ", " Y "]),
        (&format!("message E {{ {entry} optional group X = 1 {{}} }}"), ["message AEntry", " X "]),
    ] {
        for normalize in [false, true] {
            let mut registry = Registry::default();
            let (_, descriptor) = proto2(body);
            if body.contains(entry) {
                registry.ids(&proto2(&body.replace(entry, "map<int32, int32> a = 3;")).0, normalize);
            }
            let (found, id) = registry.ids(&descriptor, normalize);
            let text = registry.state.versions("s").last().unwrap().content.text.to_string();
            assert!(found.is_none() && order.map(|name| text.find(name).unwrap()).is_sorted(), "{text}");
            assert_eq!(registry.ids(&descriptor, normalize), (Some(id), id));
        }
    }
}

#[test]
fn a_descriptor_finds_its_file_although_the_compiler_rounds_defaults_and_reorders_options() {
    let mut registry = Registry::default();
    let float = |digits| proto2(&format!("message M {{ optional float f = 1 [default = {digits}]; }}"));
    registry.ids(&float("3.14159265358979").0, false);
    assert_eq!(registry.ids(&float("3.14159274").1, false).0, Some(1));
    let mut registry = Registry::default();
    let file = marked(" [(mark) = 1.5, deprecated = true]");
    registry.ids(&proto(&file), false);
    assert_eq!(registry.ids(&descriptor(&file), false), (Some(1), 1));
}
