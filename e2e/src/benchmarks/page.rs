//! The generated blocks of `docs/reference/benchmarks.md`. The results of case N are between `<!-- case N -->` and
//! `<!-- end of case N -->`; the text outside these markers is never changed.

use anyhow::{Result, bail};

/// Returns `page` with `body` as the block of `case`. Appends the block if the page has none.
///
/// Fails if the markers of the case are not exactly one pair in order, because text could be lost otherwise.
pub fn set_block(page: &str, case: &str, body: &str) -> Result<String> {
    let (start, end) = (format!("<!-- case {case} -->"), format!("<!-- end of case {case} -->"));
    let block = format!("{start}\n\n{}\n\n{end}", body.trim());
    let positions = |marker: &str| page.match_indices(marker).map(|(at, _)| at).collect::<Vec<_>>();
    match (positions(&start).as_slice(), positions(&end).as_slice()) {
        ([], []) => Ok(format!("{}\n\n{block}\n", page.trim_end())),
        (&[from], &[to]) if from < to => Ok(format!("{}{block}{}", &page[..from], &page[to + end.len()..])),
        _ => bail!("docs/reference/benchmarks.md must contain `{start}` once, followed by `{end}` once"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn block(case: &str, body: &str) -> String {
        format!("<!-- case {case} -->\n\n{body}\n\n<!-- end of case {case} -->\n")
    }

    #[test]
    fn replaces_only_the_block_of_the_case() {
        let page = |body| format!("Method\n\n{}\n{}\nCaveats\n", block("17a", "TLS"), block("17", body));
        assert_eq!(set_block(&page("old"), "17", "new\n").unwrap(), page("new"));
    }

    #[test]
    fn appends_a_missing_block() {
        let page = block("22", "other");
        assert_eq!(set_block(&page, "2", "new").unwrap(), format!("{page}\n{}", block("2", "new")));
    }

    #[test]
    fn rejects_unpaired_markers() {
        let (start, end) = ("<!-- case 2 -->\n", "<!-- end of case 2 -->\n");
        for page in [start.to_owned(), end.to_owned(), [end, start].concat(), [start, end].concat().repeat(2)]
        {
            assert!(set_block(&page, "2", "new").is_err(), "{page}");
        }
    }
}
