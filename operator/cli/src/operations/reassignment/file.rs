//! Reads and writes the files of `ottla reassign`, with a size limit and in any encoding. [`super::format`] parses them.

use std::io::Read;
use std::path::Path;

use credentials::text;
use local::shell;

use super::format::{self, Content, Parsed, Target};
use crate::terminal::failure::{CommandError, note};
use crate::terminal::precheck;

/// The largest file.
const FILE_BYTES_MAX: u64 = 32 << 20;
/// The command that writes a valid plan.
const MAKE_PLAN: &str = "ottla reassign plan --all-topics --save plan.json";
/// The suffix of every validation error.
pub const UNCHANGED: &str = "nothing was changed";

/// Reads a file, and returns its content and a failure for each invalid entry. `-` is standard input.
pub fn read(path: &Path) -> Result<(Content, Vec<CommandError>), CommandError> {
    let invalid = |reason: String| CommandError::new(format!("{}: {reason}", path.display()), MAKE_PLAN);
    let Parsed { content, heading, problems } =
        read_text(path).and_then(|text| format::parse(&text)).map_err(invalid)?;
    if let Some(heading) = heading {
        note(&format!("{}: using the plan under '{heading}'", path.display()));
    }
    Ok((content, problems.into_iter().map(invalid).collect()))
}

/// The text of a file, with lines that end in LF, or why it cannot be read. `-` is standard input.
pub fn read_text(path: &Path) -> Result<String, String> {
    read_text_up_to(path, FILE_BYTES_MAX)
}

/// Like [`read_text`], with another limit.
pub fn read_text_up_to(path: &Path, bytes_max: u64) -> Result<String, String> {
    let bytes = read_bytes(path, bytes_max).map_err(|error| error.to_string())?;
    if bytes.len() as u64 > bytes_max {
        return Err(format!("the file is larger than the limit of {} MiB; split it", bytes_max >> 20));
    }
    text::decode(&bytes)
}

/// At most one byte more than the limit: a pipe or a device has no size, and may never end.
fn read_bytes(path: &Path, bytes_max: u64) -> std::io::Result<Vec<u8>> {
    let input: Box<dyn Read> = if path == Path::new("-") {
        Box::new(std::io::stdin())
    } else {
        Box::new(std::fs::File::open(path)?)
    };
    let mut bytes = Vec::new();
    input.take(bytes_max + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Reads a file, and fails if any entry is invalid.
pub fn read_valid(path: &Path) -> Result<Content, CommandError> {
    let (content, problems) = read(path)?;
    precheck::fail_on(problems, UNCHANGED)?;
    Ok(content)
}

/// The plan in `content`, which was read from `path`.
pub fn plan(path: &Path, content: Content) -> Result<Target, CommandError> {
    match content {
        Content::Plan(target) => Ok(target),
        Content::Topics(_) => Err(CommandError::new(
            format!("{} is a list of topics to move, not a plan", path.display()),
            format!("ottla reassign plan --topics-file {} --save plan.json", shell::path(path)),
        )),
    }
}

/// The topics that a file names.
pub fn topics(path: &Path) -> Result<Vec<String>, CommandError> {
    match read_valid(path)? {
        Content::Topics(topics) => Ok(topics),
        Content::Plan(_) => Err(CommandError::new(
            format!("{} is a plan, not a list of topics to move", path.display()),
            format!("ottla reassign execute {}", shell::path(path)),
        )),
    }
}

pub fn write(path: &Path, target: &Target) -> Result<(), CommandError> {
    std::fs::write(path, format!("{}\n", format::print(target))).map_err(|error| {
        let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
        CommandError::new(
            format!("cannot write {}: {error}; {UNCHANGED}", path.display()),
            format!("ls -ld {}", shell::path(parent)),
        )
    })
}
