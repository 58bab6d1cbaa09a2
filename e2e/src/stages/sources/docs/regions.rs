//! A manifest with an S3 bucket names its region. The default is `us-east-1`, so a reader who copies one without it gets
//! a redirect from any other region.

/// The numbers of the lines that have an S3 `url`, but no `region` in the same mapping. The manifest may be in a comment.
pub fn lines_without_region(text: &str) -> Vec<usize> {
    let lines = Vec::from_iter(text.lines().map(|line| line.replace(['"', '\''], "").replace('#', " ")));

    let mut numbers = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        if !line.replace(' ', "").contains("url:s3://") {
            continue;
        }

        let is_in_mapping = |other: &&String| !other.is_empty() && indentation(other) >= indentation(line);
        let before = lines[..index].iter().rev().take_while(is_in_mapping);
        let after = lines[index..].iter().take_while(is_in_mapping);
        if !before.chain(after).any(|other| other.contains("region:")) {
            numbers.push(index + 1);
        }
    }
    numbers
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_region_beside_the_url_counts() {
        for named in
            ["a:\n  region: r\n  url: s3://b", "#  url: s3://b\n#  region: r", "{url: s3://b, region: r}"]
        {
            assert!(lines_without_region(named).is_empty(), "{named}");
        }
        assert_eq!(lines_without_region("a:\n  url: s3://b\nc:\n  region: r"), [2]);
        assert_eq!(lines_without_region(r#"{"url":"s3://b"}"#), [1]);
    }
}
