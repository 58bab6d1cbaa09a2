//! The entry point that the fuzz target and the property tests share.

use crate::{Decoder, Dependency, Encoder, Framed, Schema, SchemaType};

/// Runs everything on up to four inputs that are separated by zero bytes: a schema, a second one
/// that is compared with it and also refers to it, a JSON value, and the data of a record.
///
/// # Panics
///
/// If a promise of the crate does not hold.
pub fn exercise(input: &[u8]) {
    let mut parts = input.splitn(4, |&byte| byte == 0);
    let [first, second, value] = [(); 3].map(|()| String::from_utf8_lossy(parts.next().unwrap_or_default()));
    let record = [&[0; 5], parts.next().unwrap_or_default()].concat();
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
        let encoded = parse().and_then(|schema| Encoder::new(schema, 1, None).ok()?.encode(&value).ok());
        for data in encoded.iter().chain([&record]) {
            if let Ok(text) = decoder.decode(&Framed::new(data, None).expect("the data has an id")) {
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
    for form in [Schema::canonical, Schema::normalized] {
        let text = form(schema);
        match Schema::parse(schema.kind(), &text, references) {
            Ok(again) => assert_eq!(form(&again), text),
            Err(error) => panic!("the stored text cannot be parsed: {error}\n{text}"),
        }
    }
}
