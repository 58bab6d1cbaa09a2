use ottla_schemas::SchemaType::Avro;

use crate::{check_verdicts, json, refusal, try_parse, valid};

#[test]
fn the_canonical_form_is_that_of_java() {
    for (text, expected) in [
        ("{'type': 'string'} // comment", "'string'"),
        ("{'logicalType':'date','type':'int'}", "{'type':'int','logicalType':'date'}"),
        ("{'x':1.50,'items':{'type':'long'},'type':'array','x':1e3}", "{'type':'array','items':'long','x':1000.0}"),
        ("{'size':2,'name':'a.b.F','namespace':'ignored','type':'fixed'}", "{'type':'fixed','name':'F','namespace':'a.b','size':2}"),
        (
            "{'aliases':['n.Old','m.Older'],'p':1,'default':'A','symbols':['A'],'doc':'d','name':'n.E','type':'enum'}",
            "{'type':'enum','name':'E','namespace':'n','doc':'d','symbols':['A'],'default':'A','p':1,'aliases':['Old','m.Older']}",
        ),
        (
            "{'fields':[{'z':0,'aliases':['g'],'order':'DESCENDING','default':null,'doc':'é\\u001f','type':['null','n.R'],'name':'f'},
               {'name':'h','order':'ascending','type':'double','default':'1e-5'}],'name':'R','namespace':'n','type':'record'}",
            "{'type':'record','name':'R','namespace':'n','fields':[{'name':'f','type':['null','R'],'doc':'é\\u001F','default':null,\
             'order':'descending','aliases':['g'],'z':0},{'name':'h','type':'double','default':1.0E-5}]}",
        ),
        (
            "{'type':'record','name':'n.R','fields':[{'name':'a','type':'F'},{'name':'b','type':{'type':'fixed','name':'n.F','size':1}},
               {'name':'c','type':{'type':'fixed','name':'G','namespace':'','size':1}},{'name':'d','type':{'type':'G'}}]}",
            "{'type':'record','name':'R','namespace':'n','fields':[{'name':'a','type':{'type':'fixed','name':'F','size':1}},\
             {'name':'b','type':'F'},{'name':'c','type':{'type':'fixed','name':'G','namespace':'','size':1}},{'name':'d','type':'G'}]}",
        ),
    ] {
        let expected = json(expected);
        assert_eq!(valid(Avro, &json(text), &[]).canonical(), expected);
        assert_eq!(valid(Avro, &expected, &[]).canonical(), expected);
    }
}

#[test]
fn normalization_sorts_properties_but_not_fields() {
    let text = "{'type':'record','name':'R','aliases':['Z','Y'],'b':{'y':1,'x':2},'a':1,'fields':[
        {'name':'z','type':{'type':'bytes','a':0,'scale':2,'precision':4,'logicalType':'decimal'}},{'name':'y','type':'int'}]}";
    let expected = "{'type':'record','name':'R','fields':[{'name':'z','type':{'type':'bytes','logicalType':'decimal',\
        'precision':4,'scale':2,'a':0}},{'name':'y','type':'int'}],'a':1,'b':{'x':2,'y':1},'aliases':['Y','Z']}";
    assert_eq!(valid(Avro, &json(text), &[]).normalized(), json(expected));
}

#[test]
fn referenced_types_appear_by_name_unless_resolved() {
    let id = json("{'type':'fixed','name':'Id','namespace':'a','size':4}");
    let user = json("{'type':'record','name':'User','namespace':'b','fields':[{'name':'id','type':'a.Id'}]}");
    let text = json("['b.User','a.Id']");
    let schema = valid(Avro, &text, &[("a.Id", &id), ("b.User", &user)]);
    assert_eq!(schema.canonical(), text);
    assert_eq!(schema.formatted("resolved"), Some(format!("[{},\"a.Id\"]", user.replace("\"a.Id\"", &id))));
    assert_eq!(schema.formatted("serialized"), None);

    let error = try_parse(Avro, &text, &[("b.User", &user)]).unwrap_err().to_string();
    assert!(
        error.starts_with("the reference b.User is invalid: the type \"a.Id\" is not defined"),
        "{error}"
    );
}

#[test]
fn invalid_schemas_are_refused_with_the_reason() {
    for (text, expected) in [
        ("", "line 1, column 1: expected a value"),
        ("{'type':'int',\n}", "line 2, column 1: expected a string"),
        ("'int' 1", "expected the end of the text"),
        ("7", "must be a name, an object or an array"),
        ("'strin'", "\"strin\" is not defined"),
        ("{'type':{'type':'int'}}", "needs the attribute \"type\""),
        ("{'type':'array'}", "needs the attribute \"items\""),
        ("['int',{'type':'int','logicalType':'date'}]", "contains int twice"),
        ("['int',['null']]", "another union"),
        ("{'type':'record','name':'R'}", "\"fields\""),
        ("{'type':'record','name':'int','fields':[]}", "primitive"),
        (
            "{'type':'record','name':'R','fields':[{'name':'a','type':'int'},{'name':'a','type':'int'}]}",
            "field a twice",
        ),
        (
            "{'type':'record','name':'R','fields':[{'name':'a','type':{'type':'fixed','name':'R','size':1}}]}",
            "defined twice",
        ),
        ("{'type':'enum','name':'E','symbols':['A','A']}", "symbol A twice"),
        ("{'type':'enum','name':'E','symbols':['A'],'default':'B'}", "one of its symbols"),
        ("{'type':'fixed','name':'F','size':-1}", "\"size\""),
    ] {
        let error = refusal(Avro, &json(text));
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn only_new_schemas_need_valid_names_and_defaults() {
    for (field, expected) in [
        ("'name':'a-b','type':'int'", "the name \"a-b\""),
        ("'name':'a','type':'int','default':2147483648", "must have the type int"),
        ("'name':'a','type':'string','default':null", "but is null"),
        ("'name':'a','type':['null','int'],'default':'x'", "the default of the field a in R"),
        ("'name':'a','type':'R','default':{}", "the default of the field a in R"),
    ] {
        let text = json(&format!("{{'type':'record','name':'R','fields':[{{{field}}}]}}"));
        let error = try_parse(Avro, &text, &[]).unwrap().validate().unwrap_err().to_string();
        assert!(error.contains(expected), "{field}: {error}");
    }
}

#[test]
fn types_are_resolved_by_the_rules_of_avro() {
    check_verdicts(
        Avro,
        json,
        &[
            ("'int'", "'double'", ""),
            ("'long'", "'float'", ""),
            ("'bytes'", "'string'", ""),
            ("'long'", "'int'", "TYPE_MISMATCH /"),
            ("'int'", "['null','long']", ""),
            ("['int','long']", "'long'", ""),
            ("['null','int']", "'int'", "TYPE_MISMATCH /0"),
            ("['int','string']", "['int']", "MISSING_UNION_BRANCH /1"),
            ("{'type':'map','values':'long'}", "{'type':'map','values':'int'}", "TYPE_MISMATCH /values"),
            ("{'type':'array','items':'int'}", "{'type':'map','values':'int'}", "TYPE_MISMATCH /"),
            (
                "{'type':'fixed','name':'a.F','size':1}",
                "{'type':'fixed','name':'b.F','size':2}",
                "FIXED_SIZE_MISMATCH /size",
            ),
            (
                "{'type':'fixed','name':'a.F','size':1}",
                "{'type':'fixed','name':'G','aliases':['a.F'],'size':1}",
                "",
            ),
            (
                "{'type':'fixed','name':'a.F','size':1}",
                "{'type':'fixed','name':'G','aliases':['F'],'size':1}",
                "NAME_MISMATCH /name",
            ),
            (
                "{'type':'enum','name':'E','symbols':['A','B']}",
                "{'type':'enum','name':'E','symbols':['A']}",
                "MISSING_ENUM_SYMBOLS /symbols",
            ),
            (
                "{'type':'enum','name':'E','symbols':['A','B']}",
                "{'type':'enum','name':'E','symbols':['A'],'default':'A'}",
                "",
            ),
        ],
    );
}

#[test]
fn fields_are_resolved_by_name_alias_and_default() {
    check_verdicts(
        Avro,
        |fields| json(&format!("{{'type':'record','name':'R','fields':[{fields}]}}")),
        &[
            ("{'name':'a','type':'int'}", "", ""),
            ("", "{'name':'a','type':'int','default':1}", ""),
            ("", "{'name':'a','type':['null','int']}", "READER_FIELD_MISSING_DEFAULT_VALUE /fields/0"),
            ("{'name':'a','type':'int'}", "{'name':'b','aliases':['a'],'type':'long'}", ""),
            ("{'name':'next','type':['null','R']}", "{'name':'next','type':['R','null','int']}", ""),
            (
                "{'name':'all','type':{'type':'array','items':'R'}},{'name':'n','type':'long'}",
                "{'name':'all','type':{'type':'array','items':'R'}},{'name':'n','type':'int'}",
                "TYPE_MISMATCH /fields/1/type",
            ),
        ],
    );
}

#[test]
fn a_message_says_which_schema_is_new() {
    let old = valid(Avro, &json("{'type':'record','name':'R','fields':[]}"), &[]);
    let new = valid(Avro, &json("{'type':'record','name':'R','fields':[{'name':'f','type':'int'}]}"), &[]);
    assert_eq!(
        new.incompatibilities(&old, true),
        [
            "{errorType:'READER_FIELD_MISSING_DEFAULT_VALUE', description:'The field at path '/fields/0' in the new \
          schema is not in the old schema, and needs a default value', additionalInfo:'f'}"
        ]
    );
    assert!(new.incompatibilities(&old, false)[0].contains("in the old schema is not in the new schema"));
}
