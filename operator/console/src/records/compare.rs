//! Whether a record meets a condition.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::value::RawValue;

use super::condition::{Condition, Literal, Operator};
use super::decoded::Decoded;
use super::json_text;

/// The best that was seen of a field, so that the page can explain why nothing matches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Seen {
    Absent,
    OtherType,
    Compared,
}

/// A record without the field, or with one of another type, meets no comparison but `== null`.
pub fn holds(condition: &Condition, record: &Decoded, seen: &mut BTreeMap<String, Seen>) -> bool {
    // Every comparison is made, so that `seen` is true of all records.
    let mut count = |all: &[Condition]| all.iter().filter(|it| holds(it, record, seen)).count();
    let (field, operator, literal) = match condition {
        Condition::Any(all) => return count(all) > 0,
        Condition::All(all) => return count(all) == all.len(),
        Condition::Not(inner) => return !holds(inner, record, seen),
        Condition::Compare(field, operator, literal) => (field, *operator, literal),
    };

    let values = record.values(field);
    let results: Vec<bool> =
        values.iter().filter_map(|json| compare(json, operator, literal, /* opens_arrays */ true)).collect();
    let now = match (&values[..], &results[..]) {
        ([], _) => Seen::Absent,
        (_, []) => Seen::OtherType,
        _ => Seen::Compared,
    };
    seen.entry(field.name.clone()).and_modify(|best| *best = now.max(*best)).or_insert(now);
    results.contains(&true)
        || values.is_empty() && matches!((operator, literal), (Operator::Equal, Literal::Null))
}

/// `None` if the two cannot be compared.
fn compare(json: &str, operator: Operator, literal: &Literal, opens_arrays: bool) -> Option<bool> {
    let (Literal::Number(requested) | Literal::Text(requested)) = literal else {
        return Some((json == "null") == (operator == Operator::Equal));
    };

    let text = match json.strip_prefix('"').and_then(|it| it.strip_suffix('"')) {
        Some(inside) => json_text::unescaped(inside),
        None if json == "null" => return (operator == Operator::Unequal).then_some(true),
        None if operator == Operator::Contains && json.starts_with('[') && opens_arrays => {
            let items: Vec<&RawValue> = serde_json::from_str(json).ok()?;
            return Some(items.iter().any(|it| {
                compare(it.get(), Operator::Equal, literal, /* opens_arrays */ false) == Some(true)
            }));
        }
        None if operator != Operator::Contains && json.starts_with(['{', '[']) => return None,
        None => json_text::readable(json),
    };

    let order = || match literal {
        Literal::Number(_) => numeric_order(&text, requested),
        _ if matches!(operator, Operator::Equal | Operator::Unequal) || json.starts_with('"') => {
            Some(text_order(&text, requested))
        }
        _ => numeric_order(&text, requested),
    };

    Some(match operator {
        Operator::Contains => text.to_lowercase().contains(&requested.to_lowercase()),
        Operator::Equal => order()?.is_eq(),
        Operator::Unequal => order()?.is_ne(),
        Operator::Less => order()?.is_lt(),
        Operator::AtMost => order()?.is_le(),
        Operator::Greater => order()?.is_gt(),
        Operator::AtLeast => order()?.is_ge(),
    })
}

/// Two times are compared as such. If one has no zone, both are taken as their clocks read.
fn text_order(left: &str, right: &str) -> Ordering {
    let clock = |text: &str| {
        let time = Some(text.trim_end_matches('Z')).filter(|it| it.as_bytes().get(4) == Some(&b'-'))?;
        time.parse::<jiff::civil::DateTime>().ok()
    };
    let Some((right_clock, left_clock)) = clock(right).and_then(|it| Some((it, clock(left)?))) else {
        return left.cmp(right);
    };
    match (left.parse::<jiff::Timestamp>(), right.parse::<jiff::Timestamp>()) {
        (Ok(left), Ok(right)) => left.cmp(&right),
        _ => left_clock.cmp(&right_clock),
    }
}

/// Exact for whole numbers, which doubles would round. Protobuf's JSON has its long numbers in strings.
fn numeric_order(left: &str, right: &str) -> Option<Ordering> {
    match (left.parse::<i128>(), right.parse::<i128>()) {
        (Ok(left), Ok(right)) => Some(left.cmp(&right)),
        _ => left.parse::<f64>().ok()?.partial_cmp(&right.parse().ok()?),
    }
}

#[cfg(test)]
mod tests {
    use model::{Offset, TimestampMs};
    use records::{Header, Record};

    use super::super::condition::{columns, parse};
    use super::super::part::{Decoder, Part};
    use super::*;

    fn order() -> Decoded {
        let value = r#"{"amount": 100.5, "id": 9007199254740993, "count": "12", "customer": {"id": "\ubd80"}, "note": null, "ratio": NaN,
            "items": [{"sku": "a"}, {"sku": "b"}], "tags": ["gift", 7], "a.b": true, "value": 3, "at": "2026-01-01T10:00:00.000Z"}"#;
        let header =
            |key: &'static str, value: &'static [u8]| Header { key: key.into(), value: Some(value.into()) };
        let headers = vec![header("trace.id", b"t-1"), header("try", b"1"), header("try", &[0, 0, 0, 2])];
        let record = Record {
            offset: Offset(0),
            timestamp: TimestampMs(0),
            sequence: -1,
            key: None,
            value: None,
            headers,
        };
        Decoded { record, parts: ["42", value].map(|text| Some(Part::new(&text.into(), Decoder::Automatic))) }
    }

    fn check(text: &str) -> (bool, Vec<Seen>) {
        let mut seen = BTreeMap::new();
        (holds(&parse(text).unwrap().unwrap(), &order(), &mut seen), seen.into_values().collect())
    }

    #[test]
    fn fields_keys_and_headers_are_compared() {
        for text in [
            "amount > 100",
            "amount>=1e2&&amount<101",
            "amount > '99'",
            "count > 9",
            "id == 9007199254740993",
            r#"customer.id == "부""#,
            "$.customer.id = “부”",
            "value.amount != 1",
            ".value == 3",
            "items.sku == 'b'",
            "items[0].sku == 'a'",
            "items[*].sku contains 'B'",
            "tags contains 7",
            r#"["a.b"] == true"#,
            "note == null and absent == null",
            "note != 'x'",
            "key == 42",
            "key == '42'",
            "header.trace.id == 't-1'",
            "headers['try'] == 2",
            "at == '2026-01-01T11:00:00+01:00'",
            "at > '2026-01-01'",
            "at < '2026-01-01 12:00:00'",
            "ratio == 'NaN'",
            "amount < 0 AND id < 0 OR NOT (key == 1)",
        ] {
            assert!(check(text).0, "{text}");
        }
        for text in [
            "id == 9007199254740992",
            "items[1].sku == 'a'",
            "tags contains 'gif'",
            "key == '042'",
            "note != null",
        ] {
            assert_eq!(check(text), (false, vec![Seen::Compared]), "{text}");
        }
    }

    #[test]
    fn a_misspelt_field_and_a_wrong_type_are_reported() {
        assert_eq!(check("amuont != 1 or at > 5"), (false, vec![Seen::Absent, Seen::OtherType]));
        assert_eq!(check("id > '2026-01-01'"), (false, vec![Seen::OtherType]));
    }

    #[test]
    fn a_syntax_error_names_its_place() {
        for (text, error) in [
            ("status == LATE", "or text in quotes at “LATE”"),
            ("amount >", "at its end"),
            ("a == 1 b == 2", "the end at “b == 2”"),
            ("a == 1,5", "at “,5”"),
            ("a == 'x", "a closing quote"),
            ("a < null", "null can be compared only"),
            (&"(".repeat(1000), "nested more than 16"),
        ] {
            assert!(parse(text).unwrap_err().contains(error), "{text}");
        }
    }

    #[test]
    fn a_column_tells_null_from_absent() {
        let cells: Vec<_> = columns("id, items.sku,note, absent, customer,")
            .unwrap()
            .iter()
            .map(|it| order().cell(it, 100))
            .collect();
        assert_eq!(
            serde_json::json!(cells),
            serde_json::json!(["9007199254740993", "a, b", "null", null, r#"{"id":"부"}"#])
        );
    }
}
