//! Each injected bug is one `mistakes::inject!` statement on its own line, so that deleting those lines leaves the correct code.

use std::path::Path;

use anyhow::{Result, ensure};

use super::files_matching;

pub(super) fn check(broker: &Path) -> Result<()> {
    let mut files = files_matching(broker, &|text| !text.lines().all(is_allowed))?;
    files.retain(|file| !Path::new(file).starts_with(broker.join("mistakes")));
    ensure!(files.is_empty(), "in {files:?}, write each as `mistakes::inject!(…);` on one line");
    Ok(())
}

fn is_allowed(line: &str) -> bool {
    let line = line.trim();
    let stands_alone = line.starts_with("mistakes::inject!(") && line.ends_with(");");
    !line.contains("is_made(") && (stands_alone || !line.contains("inject!("))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_switch_inside_other_code_is_found() {
        assert!(is_allowed("    mistakes::inject!(VoteIsNotKept => return);"));
        assert!(!is_allowed("None => mistakes::inject!(VoteIsNotKept => return),"));
        assert!(!is_allowed("mistakes::inject!(VoteIsNotKept => {"));
        assert!(!is_allowed("if mistakes::is_made(Mistake::VoteIsNotKept) {"));
    }
}
