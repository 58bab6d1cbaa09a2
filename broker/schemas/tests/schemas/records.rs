use ottla_schemas::SchemaType::{self, Avro, Json, Protobuf};
use ottla_schemas::{Decoder, Encoder, Framed, SchemaId};

use crate::{References, json, valid};

const PREFIX: [u8; 5] = [0, 0, 0, 1, 2];

const MESSAGES: &str = "syntax = 'proto3'; package p; import 'google/protobuf/any.proto';
    message First { int64 user_id = 1; string name = 2; }
    message Second { message Inner { google.protobuf.Any any = 1; bool on = 2; } }";

fn encode(
    kind: SchemaType,
    schema: &str,
    references: References<'_>,
    value: &str,
) -> Result<Vec<u8>, String> {
    let encoder =
        Encoder::new(valid(kind, schema, references), 258, None).map_err(|error| error.to_string())?;
    let bytes = encoder.encode(&json(value)).map_err(|error| error.to_string())?;
    Ok(bytes.strip_prefix(&PREFIX).expect("the record starts with the id").to_vec())
}

fn decode(kind: SchemaType, schema: &str, body: &[u8]) -> Result<String, String> {
    let data = [&PREFIX, body].concat();
    let decoder = Decoder::new(valid(kind, schema, &[])).unwrap();
    decoder.decode(&Framed::new(&data, None).unwrap()).map_err(|error| error.to_string())
}

#[test]
fn the_id_is_in_the_header_or_the_data() {
    let id = |data: &[u8], header: Option<&[u8]>| Framed::new(data, header).map(|framed| framed.id);
    assert_eq!(id(&PREFIX, None), Some(SchemaId::Id(258)));
    assert_eq!([id(b"plain text", None), id(&PREFIX[..4], None), id(&[1; 20], None)], [None; 3]);
    assert_eq!(id(&PREFIX, Some(b"other")), Some(SchemaId::Id(258)));
    let header: Vec<u8> = (1..=17).collect();
    assert_eq!(id(&PREFIX, Some(&header)).unwrap().to_string(), "02030405-0607-0809-0a0b-0c0d0e0f1011");
}

#[test]
fn avro_values_make_the_round_trip() {
    let decimal = "{'type':'bytes','logicalType':'decimal','precision':5,'scale':2}";
    let rows: [(&str, &str, &[u8]); 13] = [
        ("'long'", "-9223372036854775808", b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"),
        ("'float'", "0.1", b"\xcd\xcc\xcc\x3d"),
        ("'double'", "'-Infinity'", b"\0\0\0\0\0\0\xf0\xff"),
        ("'string'", "'é'", b"\x04\xc3\xa9"),
        ("'bytes'", "'é'", b"\xe9"),
        ("['null','bytes']", "'é'", b"\x02\x02\xe9"),
        (decimal, "-1.29", b"\xff\x7f"),
        (
            "{'type':'fixed','name':'F','size':3,'logicalType':'decimal','precision':5,'scale':2}",
            "0.05",
            b"\0\0\x05",
        ),
        ("['null','int']", "3", b"\x02\x06"),
        ("['int','long','null']", "{'long':3}", b"\x02\x06"),
        (
            "{'type':'array','items':{'type':'enum','name':'E','symbols':['A','B']}}",
            "['B','A']",
            b"\x04\x02\0\0",
        ),
        ("{'type':'map','values':'boolean'}", "{'k':true}", b"\x02\x02k\x01\0"),
        (
            "{'type':'record','name':'R','fields':[{'name':'next','type':['null','R']}]}",
            "{'next':{'next':null}}",
            b"\x02\0",
        ),
    ];
    for (schema, value, bytes) in rows {
        assert_eq!(encode(Avro, &json(schema), &[], value).as_deref(), Ok(bytes), "{schema}");
        assert_eq!(decode(Avro, &json(schema), bytes), Ok(json(value)), "{schema}");
    }

    assert_eq!(
        decode(Avro, &json("{'type':'array','items':'int'}"), b"\x01\x02\x02\x02\x04\0").unwrap(),
        "[1,2]"
    );
}

#[test]
fn avro_input_is_validated() {
    let schema = json(
        "{'type':'record','name':'R','fields':[{'name':'id','type':'int'},{'name':'next','type':['null','R'],'default':null},
          {'name':'price','type':['null',{'type':'bytes','logicalType':'decimal','precision':3,'scale':1}],'default':null}]}",
    );
    for value in ["{'id':1,'next':{'id':2}}", "{'next':{'R':{'id':2}},'id':1}"] {
        assert_eq!(encode(Avro, &schema, &[], value).unwrap(), b"\x02\x02\x04\0\0\0");
    }
    for (value, expected) in [
        ("{}", "the value at /id is missing, and the field has no default"),
        ("{'id':1,'di':1}", "the value at /di is not a field of the schema"),
        ("{'id':1,'next':{'id':1.5}}", "the value at /next/id must be an int, but is 1.5"),
        ("{'id':1,'next':7}", "the value at /next must be null or an object for the record R, but is 7"),
        (
            "{'id':1,'price':1.25}",
            "the value at /price must be null or a decimal with at most 3 digits, 1 of them after the point, but is 1.25",
        ),
    ] {
        assert_eq!(encode(Avro, &schema, &[], value).unwrap_err(), expected);
    }
}

#[test]
fn malformed_avro_is_refused() {
    let rows: [(&str, &[u8], &str); 6] = [
        ("'string'", b"\xfe\xff\xff\xff\x0f", "truncated"),
        ("'string'", b"\x01", "negative length"),
        ("'int'", b"\x02\x02", "continues for 1 bytes"),
        ("['null','int']", b"\x04", "union branch 2"),
        ("{'type':'record','name':'R','fields':[{'name':'r','type':'R'}]}", b"", "nested more than"),
        (
            "{'type':'array','items':{'type':'record','name':'R','fields':[{'name':'LONG','type':'null'}]}}",
            b"\xfe\xff\xff\xff\xff\x7f",
            "exceeds",
        ),
    ];
    for (schema, bytes, expected) in rows {
        let error = decode(Avro, &json(schema).replace("LONG", &"n".repeat(100)), bytes).unwrap_err();
        assert!(error.contains(expected), "{schema}: {error}");
    }
}

#[test]
fn json_is_validated_with_references() {
    let schema = json("{'properties':{'n':{'$ref':'dir/n.json'},'next':{'$ref':'#'}}}");
    let number = json("{'type':'integer'}");
    let references = [("dir/n.json", number.as_str())];
    assert_eq!(encode(Json, &schema, &references, " {'n': 1} ").unwrap(), b"{\"n\": 1}");

    let error = encode(Json, &schema, &references, "{'next':{'n':'x'}}").unwrap_err();
    assert!(error.starts_with("the value at /next/n violates the schema"), "{error}");
    assert!(
        encode(Json, &json("{'allOf':[{'$ref':'#'}]}"), &[], "1")
            .unwrap_err()
            .contains("leads back to itself")
    );
    assert_eq!(decode(Json, "{}", b"{\n \"b\": 1,\n \"a\": 2\n}").unwrap(), json("{'b':1,'a':2}"));
    assert!(decode(Json, "{}", b"{").unwrap_err().contains("invalid JSON"));
}

#[test]
fn json_schemas_that_bend_the_specification_validate_values() {
    for (schema, good, bad) in [
        (r"{'properties':{'a':{'pattern':'^[\\w-\\.]+@x$'}}}", "{'a':'a-b.c@x'}", "{'a':'a+b@x'}"),
        ("{'minimum':0,'exclusiveMinimum':true}", "1", "0"),
        ("{'type':'string','description':null,'examples':'x'}", "'a'", "1"),
        ("{'$schema':'http://json-schema.org/draft-04/schema#','type':'object','required':[]}", "{}", "1"),
    ] {
        encode(Json, &json(schema), &[], good).unwrap();
        assert!(encode(Json, &json(schema), &[], bad).unwrap_err().contains("violates"), "{schema}");
    }
    assert!(
        encode(Json, &json(r"{'pattern':'\\p{Unknown}'}"), &[], "1").unwrap_err().contains("at /pattern")
    );
}

#[test]
fn protobuf_records_name_their_message() {
    assert_eq!(encode(Protobuf, MESSAGES, &[], "{'user_id':7}").unwrap(), b"\0\x08\x07");
    assert_eq!(decode(Protobuf, MESSAGES, b"\0\x08\x07").unwrap(), json("{'userId':'7','name':''}"));
    let encoder = |name| Encoder::new(valid(Protobuf, MESSAGES, &[]), 258, Some(name));
    for name in ["Second.Inner", "p.Second.Inner"] {
        assert_eq!(encoder(name).unwrap().encode("{\"on\":true}").unwrap()[5..], *b"\x04\x02\0\x10\x01");
    }

    assert_eq!(
        encoder("Third").unwrap_err().to_string(),
        "the schema has no message Third; it has First, Second"
    );

    let header = [&[1; 17][..], b"\x04\x02\0"].concat();
    let framed = Framed::new(b"\x10\x01", Some(&header)).unwrap();
    assert_eq!(
        Decoder::new(valid(Protobuf, MESSAGES, &[])).unwrap().decode(&framed).unwrap(),
        "{\"on\":true}"
    );
}

#[test]
fn invalid_protobuf_is_refused() {
    assert!(encode(Protobuf, MESSAGES, &[], "{'other':1}").unwrap_err().contains("not a valid p.First"));
    assert_eq!(
        encode(Protobuf, "message M { required int32 a = 1; }", &[], "{}").unwrap_err(),
        "the required field M.a is missing"
    );

    for indexes in [&b"\x02\x04"[..], b"\x01", b"\xfe\xff\xff\x7f\0\0"] {
        assert!(decode(Protobuf, MESSAGES, indexes).unwrap_err().contains("name no message"));
    }

    let mut any = Vec::new();
    for _ in 0..2000 {
        any = prost::Message::encode_to_vec(&prost_types::Any {
            type_url: "type.googleapis.com/google.protobuf.Any".into(),
            value: any,
        });
    }

    let mut body = b"\x04\x02\0".to_vec();
    prost::encoding::bytes::encode(1, &any, &mut body);
    assert!(decode(Protobuf, MESSAGES, &body).unwrap_err().contains("nested more than"));
}

#[test]
fn a_small_long_names_no_schema_and_trailing_bytes_are_refused() {
    assert!(Framed::new(&7_i64.to_be_bytes(), None).is_none());
    for (kind, schema, body) in
        [(Avro, "\"long\"", &b"\x02"[..]), (Json, "{}", b"{}"), (Protobuf, MESSAGES, b"\0\x08\x01")]
    {
        assert!(decode(kind, schema, body).is_ok() && decode(kind, schema, &[body, b"\0"].concat()).is_err());
    }
}

#[test]
fn avro_dates_and_times_are_readable_and_encoded_from_both_forms() {
    for (primitive, logical, number, text, lossy) in [
        ("int", "date", "-1", "'1969-12-31'", "'1969-12-31T01:00'"),
        ("int", "date", "2147483647", "2147483647", "'20240101'"),
        ("int", "time-millis", "3723004", "'01:02:03.004'", "'01:02:03.0045'"),
        ("long", "time-micros", "-1", "-1", "'01:02:03+02:00'"),
        (
            "long",
            "timestamp-millis",
            "253402300799000",
            "'9999-12-31T23:59:59.000Z'",
            "'2024-01-01T00:00:00'",
        ),
        ("long", "timestamp-micros", "-1", "'1969-12-31T23:59:59.999999Z'", "'1'"),
        ("long", "timestamp-nanos", "1", "'1970-01-01T00:00:00.000000001Z'", "'3000-01-01T00:00:00Z'"),
        ("long", "local-timestamp-millis", "0", "'1970-01-01T00:00:00.000'", "'1970-01-01T00:00:00+01:00'"),
        ("long", "date", "0", "0", "'1970-01-01'"),
    ] {
        let schema = json(&format!("['null',{{'type':'{primitive}','logicalType':'{logical}'}}]"));
        let body = encode(Avro, &schema, &[], number).unwrap();
        assert_eq!(encode(Avro, &schema, &[], text).unwrap(), body);
        assert!(encode(Avro, &schema, &[], lossy).is_err(), "{lossy}");
        assert_eq!(decode(Avro, &schema, &body).unwrap(), number);
        let decoder = Decoder::new(valid(Avro, &schema, &[])).unwrap();
        let data = [&PREFIX, &body[..]].concat();
        assert_eq!(decoder.decode_readable(&Framed::new(&data, None).unwrap()).unwrap(), json(text));
    }

    let union = json("[{'type':'long','logicalType':'timestamp-millis'},'string']");
    assert_eq!(encode(Avro, &union, &[], "'1970-01-01T00:00:00Z'").unwrap()[0], 2);
    assert_eq!(encode(Avro, &union, &[], "{'long':'1970-01-01T01:00:00+01:00'}").unwrap(), [0, 0]);
}
