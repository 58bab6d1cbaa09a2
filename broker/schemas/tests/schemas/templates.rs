use ottla_schemas::Encoder;
use ottla_schemas::SchemaType::{self, Avro, Json, Protobuf};

use crate::{json, valid};

/// The template, which the encoder must accept, with single quotes.
fn template(kind: SchemaType, schema: &str) -> String {
    let encoder = Encoder::new(valid(kind, &json(schema), &[]), 1, None).unwrap();
    let text = encoder.template();
    assert_eq!(encoder.encode(&text).err(), None, "{text}");
    text.replace('"', "'")
}

#[test]
fn avro_shows_optional_fields_until_they_recur() {
    let schema = "{'type':'record','name':'A','fields':[{'name':'n','type':'int','default':7},
        {'name':'day','type':['null',{'type':'int','logicalType':'date'}],'default':null},
        {'name':'u','type':['A',{'type':'fixed','name':'F','size':2}]},{'name':'next','type':['null','A']},
        {'name':'all','type':{'type':'map','values':{'type':'array','items':'A'}}},
        {'name':'sum','type':{'type':'bytes','logicalType':'decimal','precision':2,'scale':2}}]}";
    assert_eq!(
        template(Avro, schema),
        "{'n':7,'day':'1970-01-01','u':{'F':'00'},'next':null,'all':{'key':[]},'sum':0}"
    );
}

#[test]
fn json_schema_keeps_its_conditions() {
    for (schema, expected) in [
        (
            "{'properties':{'z':{'enum':['b','a']},'a':{'type':['null','string'],'format':'date'}}}",
            "{'z':'b','a':'1970-01-01'}",
        ),
        ("{'type':'integer','exclusiveMinimum':10,'multipleOf':5,'default':1}", "15"),
        ("{'type':'number','exclusiveMinimum':0,'exclusiveMaximum':1}", "0.5"),
        (r"{'type':'string','pattern':'^(?:x|é)-[A-Z]{2}\\d+(-b)?$','minLength':6}", "'é-AA00'"),
        ("{'type':'array','items':{'type':'integer'},'minItems':2,'uniqueItems':true}", "[0,1]"),
        ("{'allOf':[{'properties':{'a':{'const':1}}},{'required':['b']}]}", "{'a':1,'b':{}}"),
        (
            "{'required':['n'],'properties':{'n':{'oneOf':[{'type':'null'},{'$ref':'#'}]}},'type':'object'}",
            "{'n':null}",
        ),
    ] {
        assert_eq!(template(Json, schema), expected);
    }
}

#[test]
fn protobuf_has_one_field_of_each_oneof() {
    let schema = "syntax = 'proto3'; import 'google/protobuf/timestamp.proto'; import 'google/protobuf/wrappers.proto';
        message A { oneof o { A self = 1; string user_id = 2; bool b = 3; } repeated A all = 4; map<int32, E> m = 5;
          google.protobuf.Timestamp at = 6; google.protobuf.BoolValue on = 7; } enum E { X = 0; }";
    assert_eq!(
        template(Protobuf, schema),
        "{'userId':'','all':[],'m':{'0':'X'},'at':'1970-01-01T00:00:00Z','on':false}"
    );
}

#[test]
fn a_schema_that_doubles_with_each_level_has_a_small_template() {
    let levels: Vec<_> =
        (0..40).map(|n| format!("message M{n} {{ M{0} a = 1; M{0} b = 2; }}", n + 1)).collect();
    let text = template(Protobuf, &format!("syntax = 'proto3'; {} message M40 {{}}", levels.concat()));
    assert!(text.starts_with("{'a':{'a':") && text.len() < 1000, "{text}");
}

#[test]
fn a_quoted_decimal_can_be_read_as_its_digits() {
    let schema =
        json("{'type':'array','items':{'type':'bytes','logicalType':'decimal','precision':6,'scale':2}}");
    let encoder = Encoder::new(valid(Avro, &schema, &[]), 1, None).unwrap().with_quoted_decimals();
    assert_eq!(encoder.encode(r#"["19.99"]"#).unwrap(), encoder.encode("[19.99]").unwrap());
    for refused in [r#"["19,99"]"#, r#"[""]"#, r#"["123456.7"]"#] {
        assert!(encoder.encode(refused).is_err(), "{refused}");
    }
}
