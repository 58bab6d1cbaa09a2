//! A YAML block after a comment that names a file, such as `<!-- examples/quickstart.yaml -->`, shows that file. Other
//! stages run the examples, so the block works if it agrees with the file.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::yaml;

/// The file's name and the text of each such block.
pub fn shown(markdown: &str) -> impl Iterator<Item = (&str, &str)> {
    let blocks = markdown.split("<!-- ").skip(1).filter_map(|rest| rest.split_once(" -->\n```yaml\n"));
    blocks.filter_map(|(file, rest)| Some((file, rest.split_once("```")?.0)))
}

/// Fails unless each document of `block` is one of `file`, perhaps without some of its fields.
pub fn check(file: &Path, block: &str) -> Result<()> {
    let whole = yaml::documents(&std::fs::read_to_string(file).with_context(|| file.display().to_string())?)?;
    for part in yaml::documents(block)? {
        ensure!(whole.iter().any(|whole| is_part(&part, whole)), "the file does not have {part}");
    }
    Ok(())
}

fn is_part(part: &Value, whole: &Value) -> bool {
    match (part, whole) {
        (Value::Object(part), Value::Object(_)) => part.iter().all(|(key, part)| is_part(part, &whole[key])),
        (Value::Array(part), Value::Array(whole)) => {
            part.len() == whole.len() && part.iter().zip(whole).all(|(part, whole)| is_part(part, whole))
        }
        _ => part == whole,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_may_omit_a_field_but_not_change_or_add_one() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "a: 1\n---\nb: [{c: 2, d: 3}]\n").unwrap();
        let blocks: Vec<_> = shown("<!-- a note -->\n<!-- x.yaml -->\n```yaml\nb: [{c: 2}]\n```\n").collect();
        assert_eq!(blocks, [("x.yaml", "b: [{c: 2}]\n")]);
        check(file.path(), blocks[0].1).unwrap();
        for wrong in ["a: 2", "b: [{e: 2}]", "b: []"] {
            check(file.path(), wrong).expect_err(wrong);
        }
    }
}
