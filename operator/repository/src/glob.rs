//! The patterns of `.sourceignore`, and of Argo CD's `include` and `exclude`.

use regex::Regex;

use crate::paths;

/// What `*` matches.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dialect {
    /// Part of a name; only `**` crosses directories.
    Git,
    /// Any text, and `{a,b}` lists alternatives.
    ArgoCd,
}

/// Returns `None` for a malformed pattern.
pub(crate) fn compile(pattern: &str, dialect: Dialect) -> Option<Regex> {
    let any = if dialect == Dialect::Git { "[^/]" } else { "." };
    let mut expression = String::from("(?s)^(?:");
    let mut brace_depth = 0_usize;

    let mut characters = pattern.chars().peekable();
    while let Some(character) = characters.next() {
        match character {
            '*' if characters.next_if_eq(&'*').is_some() => {
                let is_directories = dialect == Dialect::Git && characters.next_if_eq(&'/').is_some();
                expression += if is_directories { "(?:.*/)?" } else { ".*" };
            }
            '*' => expression += &format!("{any}*"),
            '?' => expression += any,
            '[' => {
                expression +=
                    if characters.next_if(|next| "!^".contains(*next)).is_some() { "[^" } else { "[" };
                for member in characters.by_ref().take_while(|member| *member != ']') {
                    expression += &if member == '-' { "-".to_owned() } else { literal(member) };
                }
                expression += "]";
            }
            '{' if dialect == Dialect::ArgoCd => {
                brace_depth += 1;
                expression += "(?:";
            }
            ',' if brace_depth > 0 => expression += "|",
            '}' if brace_depth > 0 => {
                brace_depth -= 1;
                expression += ")";
            }
            '\\' => expression += &literal(characters.next()?),
            _ => expression += &literal(character),
        }
    }
    Regex::new(&format!("{expression})$")).ok()
}

fn literal(character: char) -> String {
    regex::escape(&character.to_string())
}

/// Rules in the format of `.gitignore`. The last one that matches decides.
#[derive(Default)]
pub(crate) struct IgnoreRules {
    rules: Vec<Rule>,
}

struct Rule {
    directory: String,
    pattern: Regex,
    is_negated: bool,
    is_for_directories: bool,
}

impl IgnoreRules {
    /// Adds the lines of a file in `directory`.
    pub(crate) fn add(&mut self, directory: &str, text: &str) {
        for line in text.lines().map(str::trim_end).filter(|line| !line.is_empty() && !line.starts_with('#'))
        {
            let pattern = line.strip_prefix('!').unwrap_or(line).trim_end_matches('/');
            let anchored = if pattern.contains('/') {
                pattern.trim_start_matches('/').to_owned()
            } else {
                format!("**/{pattern}")
            };

            self.rules.extend(compile(&anchored, Dialect::Git).map(|pattern| Rule {
                directory: directory.to_owned(),
                pattern,
                is_negated: line.starts_with('!'),
                is_for_directories: line.ends_with('/'),
            }));
        }
    }

    pub(crate) fn ignores(&self, file: &str) -> bool {
        let matches = |rule: &&Rule| {
            paths::below(file, &rule.directory).is_some_and(|rest| {
                let mut directories = paths::ancestors(rest).filter(|directory| !directory.is_empty());
                (!rule.is_for_directories && rule.pattern.is_match(rest))
                    || directories.any(|directory| rule.pattern.is_match(directory))
            })
        };
        self.rules.iter().rfind(matches).is_some_and(|rule| !rule.is_negated)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_matching_rule_decides() {
        let mut rules = IgnoreRules::default();
        rules.add("", "# all but apps\n/*\n!/apps/\n*.old.yaml\n");
        rules.add("apps", "drafts/\n");

        assert!(rules.ignores("docs/a.yaml") && rules.ignores("apps/x/a.old.yaml"));
        assert!(rules.ignores("apps/x/drafts/a.yaml"));
        assert!(!rules.ignores("apps/x/a.yaml") && !rules.ignores("apps/drafts"));
    }

    #[test]
    fn a_star_of_argo_cd_crosses_directories() {
        let pattern = compile("{*.y[a]ml,config.json}", Dialect::ArgoCd).unwrap();
        assert!(pattern.is_match("a/b.yaml") && pattern.is_match("config.json"));
        assert!(!pattern.is_match("a/config.json"));
        assert!(compile("{a", Dialect::ArgoCd).is_none());
    }
}
