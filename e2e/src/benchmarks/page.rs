//! The generated parts of `docs/reference/benchmarks.md`.
//!
//! In a table whose first column is "case", a row's first cell starts with the name of a case in backquotes, or is empty
//! for the case above. Its second cell names a figure, and the others are generated. The list at the end of the page says
//! where each case was measured.

use anyhow::{Result, ensure};

const SETUP_START: &str = "- Cases ";

/// The names of the cases that have rows.
pub fn cases(page: &str) -> Vec<&str> {
    let labels = page.lines().filter_map(|line| line.strip_prefix("| `"));
    labels.filter_map(|label| label.split_once("`: ")).map(|(name, _)| name).collect()
}

/// Returns `page` with new results in the rows of `case`. `results` has those of a figure for all possible columns.
pub fn set_rows(page: &str, case: &str, results: impl Fn(&str) -> Result<[String; 3]>) -> Result<String> {
    let mut text = String::new();
    let mut column_count = None;
    let mut is_of_case = false;
    let mut row_count = 0;
    for line in page.lines() {
        let cells = Vec::from_iter(line.trim_matches('|').split('|').map(str::trim));
        match cells[..] {
            _ if !line.starts_with('|') => {
                column_count = None;
                is_of_case = false;
            }
            ["case", "figure", ..] => column_count = Some(cells.len() - 2),
            ["", ..] => {}
            _ => is_of_case = cells[0].starts_with(&format!("`{case}`")),
        }
        match (column_count.filter(|_| is_of_case), &cells[..]) {
            (Some(count), [label, figure, ..]) => {
                let results = Vec::from_iter(results(figure)?.into_iter().take(count));
                text += &format!("| {label} | {figure} | {} |\n", results.join(" | "));
                row_count += 1;
            }
            _ => text += &format!("{line}\n"),
        }
    }

    ensure!(row_count > 0, "docs/reference/benchmarks.md has no row for case {case} in a table of cases");
    Ok(text)
}

/// Returns `page` with `case` listed under `setup`, and under no other.
pub fn set_setup(page: &str, case: &str, setup: &str) -> String {
    let quoted = format!("`{case}`");
    let case = quoted.as_str();

    let mut text = String::new();
    let mut is_listed = false;
    for line in page.lines() {
        let Some((cases, listed)) = line.strip_prefix(SETUP_START).and_then(|rest| rest.split_once(": "))
        else {
            text += &format!("{line}\n");
            continue;
        };

        let mut cases = Vec::from_iter(cases.split(", ").filter(|other| *other != case));
        cases.extend((listed == setup).then_some(case));
        cases.sort_by_key(|case| case.trim_matches('`'));
        is_listed |= listed == setup;
        if !cases.is_empty() {
            text += &format!("{SETUP_START}{}: {listed}\n", cases.join(", "));
        }
    }

    if is_listed { text } else { format!("{text}{SETUP_START}{case}: {setup}\n") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::benchmarks::cases::CASES;

    fn results(figure: &str) -> Result<[String; 3]> {
        Ok([1, 2, 3].map(|column| format!("{figure}{column}")))
    }

    #[test]
    fn replaces_only_the_rows_of_the_case() {
        let page = |a, b| {
            format!(
                "| case | figure | Ottla | Kafka |\n|---|---|---|---|\n| `produce`: plain | a | {a} |\n|  | b | {b} |\n\
                 | `produce-tls`: TLS | a | x | x |\n|  | b | x | x |\n\n| other | table |\n| `produce`: kept | a |\n"
            )
        };
        assert_eq!(set_rows(&page("x | x", "x"), "produce", results).unwrap(), page("a1 | a2", "b1 | b2"));
        assert!(
            set_rows(&page("", ""), "prod", results)
                .unwrap_err()
                .to_string()
                .contains("no row for case prod ")
        );
    }

    #[test]
    fn each_case_of_the_page_exists_and_names_its_build() {
        let page = std::fs::read_to_string("../docs/reference/benchmarks.md").unwrap();
        let mut with_rows = cases(&page);
        for name in &with_rows {
            assert!(CASES.iter().any(|case| case.name == *name), "{name}");
            assert_ne!(set_rows(&page, name, results).unwrap(), page);
        }

        let setups = page.lines().filter_map(|line| line.strip_prefix(SETUP_START)?.split_once(": "));
        let mut with_setup = Vec::from_iter(
            setups.flat_map(|(names, _)| names.split(", ")).map(|name| name.trim_matches('`')),
        );
        with_rows.sort_unstable();
        with_setup.sort_unstable();
        assert!(!with_rows.is_empty());
        assert_eq!(with_rows, with_setup);
    }

    #[test]
    fn a_case_moves_to_its_new_setup() {
        let page = set_setup("Text\n- Cases `acls`, `produce`: old\n", "produce", "new");
        assert_eq!(page, "Text\n- Cases `acls`: old\n- Cases `produce`: new\n");
        assert_eq!(set_setup(&page, "acls", "new"), "Text\n- Cases `acls`, `produce`: new\n");
    }
}
