use ottla_schemas::SchemaType::Json;

use crate::{check_verdicts, json, refusal, try_parse, valid, verdict};

fn modern(keywords: &str) -> String {
    json(&format!("{{'$schema':'https://json-schema.org/draft/2020-12/schema',{keywords}}}"))
}

#[test]
fn the_canonical_form_keeps_the_order_of_keys() {
    let schema = valid(
        Json,
        &json(
            "{ 'type': 'number',\n 'enum': [1.50, 1e3, 0.0000001, -0.0, 12], 'a': {'z': 1, 'b': '\\u00e9'} }",
        ),
        &[],
    );
    assert_eq!(
        schema.canonical(),
        json("{'type':'number','enum':[1.50,1E+3,1E-7,0.0,12],'a':{'z':1,'b':'é'}}")
    );
    assert_eq!(
        schema.normalized(),
        json("{'a':{'b':'é','z':1},'enum':[1.50,1E+3,1E-7,0.0,12],'type':'number'}")
    );
}

#[test]
fn only_new_schemas_need_valid_keywords_and_references() {
    for (text, expected) in [
        ("[]", "the schema at # must be an object or a boolean"),
        ("{'type':'text'}", "\"type\" at # must be array, boolean"),
        ("{'properties':{'a':{'minLength':'1'}}}", "\"minLength\" at #/properties/a must be a number"),
        ("{'required':true}", "an array of strings"),
        ("{'items':7}", "the schema at #/items"),
        ("{'$ref':'#/definitions/none'}", "is not in the schema or its references"),
        ("{'$ref':'https://example.invalid/a.json'}", "never fetched"),
        ("{'$ref':'file:///no/such/schema.json'}", "never fetched"),
    ] {
        assert!(try_parse(Json, &json(text), &[]).is_ok(), "{text}");
        let error = refusal(Json, &json(text));
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn references_resolve_by_pointer_anchor_id_and_name() {
    let other = json("{'$id':'urn:other','type':'integer','definitions':{'n':{'$ref':'#'}}}");
    let string = valid(Json, &json("{'type':'string'}"), &[]);
    let integer = valid(Json, &json("{'type':'integer'}"), &[]);
    for text in [
        "{'$ref':'#/definitions/a~1b%20c','definitions':{'a/b c':{'type':'integer'}}}",
        "{'$ref':'#/definitions/a','$defs':{'a':{'type':'integer'}}}",
        "{'$ref':'#a','$defs':{'x':{'$anchor':'a','type':'integer'}}}",
        "{'$ref':'#a','definitions':{'x':{'$id':'#a','type':'integer'}}}",
        "{'$ref':'dir/other.json'}",
        "{'$ref':'./dir/other.json#/definitions/n'}",
        "{'$ref':'urn:other'}",
        "{'$id':'https://example.invalid/s/root.json','$ref':'https://example.invalid/s/dir/other.json'}",
    ] {
        let schema = valid(Json, &json(text), &[("dir/other.json", &other)]);
        assert_eq!(
            (verdict(&schema, &integer), verdict(&schema, &string)),
            (String::new(), "TYPE_CHANGED #/".into()),
            "{text}"
        );
    }
}

#[test]
fn constraints_may_only_be_loosened() {
    check_verdicts(
        Json,
        json,
        &[
            ("{'type':'string'}", "{}", ""),
            ("false", "{'type':'null'}", ""),
            ("true", "{'type':'null'}", "TYPE_CHANGED #/"),
            ("{'type':'integer'}", "{'type':'number'}", ""),
            ("{'type':'number'}", "{'type':'integer'}", "TYPE_NARROWED #/"),
            ("{'maxLength':3,'minLength':2}", "{'maxLength':4}", ""),
            (
                "{'maxLength':3}",
                "{'maxLength':2,'minLength':1}",
                "MAX_LENGTH_DECREASED #/maxLength, MIN_LENGTH_ADDED #/minLength",
            ),
            ("{'pattern':'a'}", "{'pattern':'b'}", "PATTERN_CHANGED #/pattern"),
            ("{'minimum':1}", "{'minimum':1.5}", "MINIMUM_INCREASED #/minimum"),
            ("{'multipleOf':0.3}", "{'multipleOf':0.1}", ""),
            ("{'multipleOf':2}", "{'multipleOf':4}", "MULTIPLE_OF_EXPANDED #/multipleOf"),
            ("{'enum':[1,'a']}", "{'enum':['a',1.0,null]}", ""),
            ("{'enum':[1,2]}", "{'enum':[1]}", "ENUM_ARRAY_NARROWED #/enum"),
            ("{'const':1}", "{'const':2}", "ENUM_ARRAY_CHANGED #/const"),
            ("{'not':{'type':'number'}}", "{'not':{'type':'integer'}}", ""),
            ("{'not':{'type':'integer'}}", "{'not':{'type':'number'}}", "NOT_TYPE_EXTENDED #/not"),
            (
                "{'type':'array'}",
                "{'items':{'type':'null'},'uniqueItems':true}",
                "SCHEMA_ADDED #/items, UNIQUE_ITEMS_ADDED #/uniqueItems",
            ),
            (
                "{'dependencies':{'a':['b']}}",
                "{'dependencies':{'a':['b','c']}}",
                "DEPENDENCY_ARRAY_EXTENDED #/dependencies/a",
            ),
        ],
    );
}

#[test]
fn each_branch_needs_a_partner() {
    check_verdicts(
        Json,
        json,
        &[
            ("{'type':'string'}", "{'type':['null','string']}", ""),
            ("{'type':['null','string']}", "{'type':'string'}", "TYPE_CHANGED #/"),
            ("{'type':['null','string']}", "{'type':['string']}", "SUM_TYPE_NARROWED #/"),
            ("{'type':'string','enum':['a']}", "{'type':'string'}", ""),
            (
                "{'type':'string','enum':['a','b']}",
                "{'type':'string','enum':['a']}",
                "COMBINED_TYPE_SUBSCHEMAS_CHANGED #/",
            ),
            (
                "{'oneOf':[{'type':'integer'},{'type':'number'}]}",
                "{'anyOf':[{'type':'number'},{'type':'integer'}]}",
                "",
            ),
            (
                "{'anyOf':[{'const':1},{'const':2}]}",
                "{'oneOf':[{'const':1},{'const':2}]}",
                "COMBINED_TYPE_CHANGED #/",
            ),
            (
                "{'allOf':[{'minimum':1}]}",
                "{'allOf':[{'minimum':1},{'maximum':2}]}",
                "PRODUCT_TYPE_EXTENDED #/",
            ),
        ],
    );
}

#[test]
fn the_content_model_decides_about_members() {
    check_verdicts(
        Json,
        |keywords| json(&format!("{{{keywords}}}")),
        &[
            (
                "'type':'object'",
                "'properties':{'a':{'type':'null'}}",
                "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a",
            ),
            ("'type':'object'", "'properties':{'a':true}", ""),
            ("'properties':{'a':{'type':'null'}}", "'type':'object'", ""),
            ("'additionalProperties':false", "'properties':{'a':{'type':'null'}}", ""),
            (
                "'additionalProperties':false",
                "'properties':{'a':{}},'required':['a']",
                "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL #/properties/a",
            ),
            ("'additionalProperties':false", "'properties':{'a':{'default':1}},'required':['a']", ""),
            (
                "'properties':{'a':{}},'additionalProperties':false",
                "'additionalProperties':false",
                "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/properties/a",
            ),
            (
                "'type':'object'",
                "'additionalProperties':false",
                "ADDITIONAL_PROPERTIES_REMOVED #/additionalProperties",
            ),
            (
                "'properties':{'a':{}}",
                "'properties':{'a':{}},'required':['a']",
                "REQUIRED_ATTRIBUTE_ADDED #/required/a",
            ),
            ("'patternProperties':{'^n_':{'type':'integer'}}", "'properties':{'n_a':{'type':'number'}}", ""),
            (
                "'additionalProperties':{'type':'string'}",
                "'properties':{'a':{'type':'null'}}",
                "TYPE_CHANGED #/properties/a, PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/properties/a",
            ),
            ("'items':[{}]", "'items':[{},{'type':'null'}]", "ITEM_ADDED_TO_OPEN_CONTENT_MODEL #/items/1"),
            ("'items':[{}],'additionalItems':false", "'items':[{},{'type':'null'}]", ""),
        ],
    );
}

#[test]
fn newer_drafts_have_their_own_keywords() {
    check_verdicts(
        Json,
        modern,
        &[
            (
                "'prefixItems':[{},{}],'items':false",
                "'prefixItems':[{}],'items':false",
                "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL #/items/1",
            ),
            (
                "'unevaluatedProperties':false",
                "'properties':{'a':{'type':'null'}},'unevaluatedProperties':false",
                "",
            ),
            (
                "'type':'object'",
                "'unevaluatedProperties':false",
                "UNEVALUATED_PROPERTIES_REMOVED #/unevaluatedProperties",
            ),
            ("'type':'object'", "'dependentRequired':{'a':['b']}", "DEPENDENCY_ARRAY_ADDED #/dependencies/a"),
            (
                "'$ref':'#/$defs/a','$defs':{'a':{'type':'string'}}",
                "'$ref':'#/$defs/a','maxLength':1,'$defs':{'a':{'type':'string'}}",
                "TYPE_CHANGED #/",
            ),
        ],
    );
}

#[test]
fn an_assumption_about_a_cycle_does_not_hide_a_failure() {
    // `b` passes while `a` is assumed to pass, and the `anyOf` then tolerates the failure of `a`.
    let schema = |first: &str, leaf: &str| {
        let text = format!(
            "{{'properties':{{'p':{first},'q':{{'$ref':'#/$defs/b'}}}},'$defs':{{
               'a':{{'properties':{{'b':{{'$ref':'#/$defs/b'}},'z':{{'type':'{leaf}'}}}}}},
               'b':{{'properties':{{'a':{{'$ref':'#/$defs/a'}}}}}}}}}}"
        );
        valid(Json, &json(&text), &[])
    };
    let old = schema("{'$ref':'#/$defs/a'}", "string");
    let new = schema("{'anyOf':[{'$ref':'#/$defs/a'},{}]}", "null");
    assert_eq!(verdict(&new, &old), "TYPE_CHANGED #/properties/q/properties/a/properties/z");
}

#[test]
fn a_new_pattern_must_be_one_for_java() {
    let schemas = |pattern: &str| {
        [format!(r#"{{"pattern":{pattern:?}}}"#), format!(r#"{{"patternProperties":{{{pattern:?}:{{}}}}}}"#)]
    };
    for text in ["[", "[]", "(a", "a)", "*a", "a**", "a{2,1}", "{a}", "[z-a]", r"\", r"\y", "(?P<a>b)"]
        .map(schemas)
        .concat()
    {
        assert!(refusal(Json, &text).contains("not a regular expression"), "{text}");
        assert!(crate::try_parse(Json, &text, &[]).is_ok());
    }
    for text in [r"^[\w-.]+?$", "[]a][^]]", r"\p{L}{2,}+", "(?i)(?<n>a|)(?<!b)", r"\Q[\E", "[a-z&&[^b]]}"]
        .map(schemas)
        .concat()
    {
        valid(Json, &text, &[]);
    }
}
