//! The CSV of `--export` and `--from-file`: `topic,partition,offset` for one group, or else with the group first.

use std::collections::BTreeMap;

use model::{Offset, PartitionIndex, TopicPartition};

/// Offsets by group.
pub type Plan = BTreeMap<String, BTreeMap<TopicPartition, Offset>>;

/// One line.
pub fn line(group: Option<&str>, partition: &TopicPartition, offset: Offset) -> String {
    let group = group.map(|group| format!("{},", field(group))).unwrap_or_default();
    format!("{group}{},{},{offset}\n", field(&partition.topic), partition.partition)
}

/// Kafka's CSV library quotes text that is long, or has any character up to the comma.
fn field(text: &str) -> String {
    const PLAIN_CHARS_MAX: usize = 24;
    if text.chars().count() > PLAIN_CHARS_MAX || text.chars().any(|character| character <= ',') {
        format!("\"{}\"", text.replace('"', "\"\""))
    } else {
        text.to_owned()
    }
}

/// Parses text whose lines end in LF. Lines without a group belong to `only_group`.
pub fn parse(text: &str, only_group: Option<&str>) -> Result<Plan, String> {
    let mut plan = Plan::new();
    for (index, line) in text.lines().enumerate() {
        let fields = fields(line).unwrap_or_else(|| vec![line.to_owned()]);
        if fields.iter().all(String::is_empty) {
            continue;
        }

        let entry = |group: &str, topic: &String, partition: &String, offset: &String| {
            let partition = TopicPartition::new(topic, PartitionIndex(partition.parse().ok()?));
            Some((group.to_owned(), partition, Offset(offset.parse().ok().filter(|offset| *offset >= 0)?)))
        };
        let parsed = match (fields.as_slice(), only_group) {
            ([topic, partition, offset], Some(group)) => entry(group, topic, partition, offset),
            ([group, topic, partition, offset], _) => entry(group, topic, partition, offset),
            _ => None,
        };

        let number = index + 1;
        let form = if only_group.is_some() { "" } else { "GROUP," };
        let (group, partition, offset) = parsed.ok_or_else(|| {
            format!("line {number} is not {form}TOPIC,PARTITION,OFFSET with commas and plain numbers; the file has no header")
        })?;

        if plan
            .entry(group)
            .or_default()
            .insert(partition.clone(), offset)
            .is_some_and(|other| other != offset)
        {
            return Err(format!(
                "line {number} gives partition {partition} a second offset; remove one of them"
            ));
        }
    }
    Ok(plan)
}

/// The fields of a line, without empty ones at its end; `None` if a quote is not closed.
fn fields(line: &str) -> Option<Vec<String>> {
    let mut fields = Vec::new();
    let mut rest = line.trim();
    while !rest.trim_matches(',').is_empty() {
        let (field, after) = match rest.strip_prefix('"') {
            None => {
                let (field, after) = rest.split_at(rest.find(',').unwrap_or(rest.len()));
                (field.trim().to_owned(), after)
            }
            Some(quoted) => {
                let mut end = quoted.find('"')?;
                while quoted[end + 1..].starts_with('"') {
                    end += 2 + quoted[end + 2..].find('"')?;
                }
                (quoted[..end].replace("\"\"", "\""), quoted[end + 1..].trim_start())
            }
        };
        fields.push(field);
        rest = if after.is_empty() { after } else { after.strip_prefix(',')?.trim_start() };
    }
    Some(fields)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn an_exported_line_is_read_back(group in "[^\\n\\r]*[a-z]", offset in 0..i64::MAX) {
            prop_assume!(group.trim() == group);
            let partition = TopicPartition::new("orders", PartitionIndex(3));
            let plan = parse(&line(Some(&group), &partition, Offset(offset)), None);
            prop_assert_eq!(plan, Ok(Plan::from([(group, [(partition, Offset(offset))].into())])));
        }

        #[test]
        fn no_text_panics(text in "[a0-9\",é \\n]{0,40}") {
            prop_assert!(parse(&text, Some("g")).map_or_else(|error| error.starts_with("line "), |plan| plan.len() <= 40));
        }
    }

    #[test]
    fn blank_lines_are_skipped_and_other_lines_are_named() {
        assert_eq!(parse("a,0,5,\n\n,,\n\"a\", 1 ,6\n", Some("g")).unwrap()["g"].len(), 2);
        for (text, line) in
            [("topic,partition,offset", 1), ("a,0,1\na;1;2", 2), ("a,0,1\na,0,2", 2), ("a,0,\"1,000\"", 1)]
        {
            assert!(parse(text, Some("g")).unwrap_err().starts_with(&format!("line {line} ")), "{text}");
        }
    }
}
