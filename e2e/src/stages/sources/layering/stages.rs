//! No stage imports another, and the harness imports no stage.
//!
//! Paths that start with `crate` or `super` are resolved, also in lists with braces. Comments and strings are not read.

use std::path::Path;
use std::sync::LazyLock;

use anyhow::{Result, ensure};
use regex::Regex;

use super::files_matching;

/// Comments and literals, whose text may look like a path.
static NOT_CODE: LazyLock<Regex> = LazyLock::new(|| {
    let comment = r"//[^\n]*";
    let raw_string = "\\bb?r(?:##\".*?\"##|#\".*?\"#|\".*?\")";
    let quote_character = r#"'\\?"'"#;
    let string = r#""(?:[^"\\]|\\.)*""#;
    Regex::new(&format!("(?s){comment}|{raw_string}|{quote_character}|{string}"))
        .expect("the pattern is valid")
});
static TOKEN: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\w+|::|\S").expect("the pattern is valid"));

/// Checks the files below `sources`, which is `e2e/src`.
pub(super) fn check(sources: &Path) -> Result<()> {
    let mut forbidden = Vec::new();
    for file in files_matching(sources, &|_| true)? {
        let name = Path::new(&file).strip_prefix(sources)?.display().to_string();
        let text = std::fs::read_to_string(&file)?;
        forbidden.extend(forbidden_paths(&name, &text).into_iter().map(|path| format!("{name} uses {path}")));
    }

    ensure!(forbidden.is_empty(), "{forbidden:?}; move what two stages use to e2e/src/harness");
    Ok(())
}

/// The paths in a file that lead into `stages`, but not into the file's own stage.
fn forbidden_paths(file: &str, text: &str) -> Vec<String> {
    let module: Vec<&str> = file.trim_end_matches(".rs").split('/').collect();
    let own_stage = match module[..] {
        // The catalog and the runner know every stage, and the command line calls the runner.
        ["main" | "command_line" | "stages"] | ["stages", _] | ["stages", "run", ..] => return Vec::new(),
        ["stages", _group, _stage, ..] => Some(&module[..3]),
        _ => None,
    };

    let code = NOT_CODE.replace_all(text, " ");
    let tokens: Vec<&str> = TOKEN.find_iter(&code).map(|token| token.as_str()).collect();

    let mut paths = absolute_paths(&module, &tokens);
    paths.retain(|path| path.starts_with(&["stages"]) && !own_stage.is_some_and(|own| path.starts_with(own)));
    paths.iter().map(|path| path.join("::")).collect()
}

/// Every path that starts with `crate` or `super`, from the root of the crate.
fn absolute_paths<'a>(file_module: &[&'a str], mut tokens: &[&'a str]) -> Vec<Vec<&'a str>> {
    let mut paths = Vec::new();
    // For each open brace, the inline module that it opens, if any. An inline module changes what `super` means.
    let mut open_braces: Vec<Option<&str>> = Vec::new();
    loop {
        tokens = match tokens {
            [] => return paths,
            ["crate" | "super", "::", ..] => {
                let module = file_module.iter().chain(open_braces.iter().flatten()).copied().collect();
                read_tree(tokens, module, &mut paths)
            }
            ["mod", name, "{", rest @ ..] => {
                open_braces.push(Some(name));
                rest
            }
            ["{", rest @ ..] => {
                open_braces.push(None);
                rest
            }
            ["}", rest @ ..] => {
                open_braces.pop();
                rest
            }
            [_, rest @ ..] => rest,
        };
    }
}

/// Follows a path or a tree of paths from `path`, adds where it ends to `paths`, and returns the tokens after it.
fn read_tree<'a, 't>(
    tokens: &'t [&'a str],
    mut path: Vec<&'a str>,
    paths: &mut Vec<Vec<&'a str>>,
) -> &'t [&'a str] {
    let Some((first, mut rest)) = tokens.split_first() else { return tokens };
    match *first {
        "{" => loop {
            rest = match rest {
                [] => return rest,
                ["}", after @ ..] => return after,
                [",", after @ ..] | ["as", _, after @ ..] => after,
                _ => read_tree(rest, path.clone(), paths),
            };
        },
        "crate" => path.clear(),
        "super" => path.truncate(path.len().saturating_sub(1)),
        "self" => {}
        name => path.push(name),
    }

    if let ["::", after @ ..] = rest {
        return read_tree(after, path, paths);
    }
    paths.push(path);
    rest
}

#[cfg(test)]
mod tests {
    use super::*;

    const STAGE: &str = "stages/faults/wan.rs";
    const PART_OF_STAGE: &str = "stages/faults/wan/links.rs";

    #[test]
    fn another_stage_is_found_however_it_is_named() {
        for (file, text, expected) in [
            (STAGE, "use crate::stages::programs::cli::run;", "stages::programs::cli::run"),
            (STAGE, "fn f() { super::hostile::run(context) }", "stages::faults::hostile::run"),
            (STAGE, "use super::super::programs::cli;", "stages::programs::cli"),
            (STAGE, "use super::{wan::links as own, hostile::{self}};", "stages::faults::hostile"),
            (STAGE, "use super::*;", "stages::faults::*"),
            (STAGE, "use crate::{harness::{lab, process},\n stages::guides};", "stages::guides"),
            (STAGE, "mod tests { use super::super::hostile; }", "stages::faults::hostile"),
            (STAGE, "mod tests { fn f() {} } use super::hostile;", "stages::faults::hostile"),
            (STAGE, "f('\"'); super::hostile::run(\"\");", "stages::faults::hostile::run"),
            (PART_OF_STAGE, "use super::super::hostile;", "stages::faults::hostile"),
            ("harness/lab.rs", "use crate::stages::faults::wan;", "stages::faults::wan"),
            ("harness/lab.rs", "use super::super::stages;", "stages"),
        ] {
            assert_eq!(forbidden_paths(file, text), [expected], "{text}");
        }
    }

    #[test]
    fn a_stage_may_use_its_own_parts_and_the_harness() {
        for (file, text) in [
            (STAGE, "use crate::harness::{lab, process};"),
            (STAGE, "mod tests { use super::*; }"),
            (STAGE, "/// [`super::hostile`]\nconst A: &str = \"super::hostile\";"),
            (PART_OF_STAGE, "use super::{LIMIT, sites::Site};"),
            (PART_OF_STAGE, "use crate::stages::faults::wan::LIMIT;"),
            ("stages/catalog.rs", "super::faults::wan::run"),
        ] {
            assert_eq!(forbidden_paths(file, text), [""; 0], "{text}");
        }
    }
}
