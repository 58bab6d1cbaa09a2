//! Parses `.proto` text, after checking that it is safe for a recursive parser.

use prost_types::{DescriptorProto, FileDescriptorProto};

use super::tokens::{self, Escapes, is_comment, is_string};
use super::{DEPTH_MAX, is_map_entry, options};
use crate::Invalid;

/// The maximum length of a name or number.
const WORD_BYTES_MAX: usize = 1000;

pub(super) fn parse(text: &str) -> Result<FileDescriptorProto, Invalid> {
    let parsed = protox::file::File::from_source("schema", &without_comments(text)?).map_err(|error| {
        // Only the debug form has the position, as `schema:LINE:COLUMN: message`.
        let located = format!("{error:?}");
        let mut parts = located.splitn(4, ':').skip(1);
        Invalid::new(match (parts.next(), parts.next(), parts.next()) {
            (Some(line), Some(column), Some(_)) => {
                format!("invalid Protobuf at line {line}, column {column}: {error}")
            }
            _ => format!("invalid Protobuf: {error}"),
        })
    })?;

    let mut file = FileDescriptorProto::from(parsed);
    file.source_code_info = None;
    file.message_type.iter_mut().for_each(move_map_entries_last);
    options::prepare(&mut file)?;
    Ok(file)
}

/// The message indexes in records do not count the entries of `map` fields in a text schema.
fn move_map_entries_last(message: &mut DescriptorProto) {
    message.nested_type.sort_by_key(is_map_entry);
    message.nested_type.iter_mut().for_each(move_map_entries_last);
}

/// Replaces comments with spaces, and limits nesting and the length of words. It also respells what
/// other registries store but the parser refuses, such as numbers and names in one `reserved`.
fn without_comments(text: &str) -> Result<String, Invalid> {
    let mut out = String::with_capacity(text.len());
    let mut rest = text.trim_start_matches('\u{feff}');
    let mut depth = 0_usize;
    let mut is_in_reserved = false;
    let mut is_in_bytes = false;

    // The first token of the statement, and the last three tokens.
    let mut statement = "";
    let mut before = [""; 3];
    while !rest.is_empty() {
        let token;
        (token, rest) = rest.split_at(tokens::length(rest));
        check(token, depth).map_err(|problem| refusal(&out, &problem))?;
        if is_comment(token) || token.trim_ascii().is_empty() {
            out.extend(token.chars().map(|character| if character == '\n' { '\n' } else { ' ' }));
            continue;
        }
        if [";", "{", "}"].contains(&before[2]) {
            statement = token;
        }

        let next = || tokens::split(rest).next().unwrap_or_default();
        match token {
            "{" => depth += 1,
            "}" => depth = depth.saturating_sub(1),
            "reserved" => {
                is_in_reserved = is_string(next()) || next().starts_with(|first: char| first.is_ascii_digit())
            }
            "=" if before[1] == "bytes" => is_in_bytes = true,
            ";" => {
                is_in_reserved = false;
                is_in_bytes = false;
            }
            _ => {}
        }

        let respelled = match (before, token) {
            ([.., last], ",") if is_in_reserved && is_string(last) != is_string(next()) => {
                Some(";reserved ".to_owned())
            }
            _ if is_string(token) => Some(token)
                .filter(|token| token.contains(['\\', '\0']))
                .and_then(|token| Some(tokens::quote(&tokens::unquote(token, Escapes::Protoc)?))),
            ([_, "default", "="], _) if is_in_bytes && token.starts_with(char::is_alphanumeric) => {
                Some(tokens::quote(token.as_bytes()))
            }
            // The parser accepts options only after a range.
            ([_, "extensions" | ",", number], "[")
                if statement == "extensions" && number.parse::<u32>().is_ok() =>
            {
                Some(format!(" to {number} ["))
            }
            ([_, "=", "-"], "inf") => Some("1e999".to_owned()),
            _ => is_beyond_integers(token, before[2] == "-").then(|| format!("{token}.0")),
        };
        out.push_str(respelled.as_deref().unwrap_or(token));
        before = [before[1], before[2], token];
    }
    Ok(out)
}

fn check(token: &str, depth: usize) -> Result<(), String> {
    Err(match token {
        "#" => "a comment must start with // or /*, not with #".to_owned(),
        "{" if depth == DEPTH_MAX => {
            format!("blocks are nested more than {DEPTH_MAX} levels deep; use a flatter structure")
        }
        _ if token.strip_prefix("/*").is_some_and(|body| !body.ends_with("*/")) => {
            "a comment is not closed; add */".to_owned()
        }
        _ if token.len() > WORD_BYTES_MAX && !is_comment(token) && !is_string(token) => {
            format!("a name is longer than {WORD_BYTES_MAX} bytes; shorten it")
        }
        _ => return Ok(()),
    })
}

/// Confluent's normalization writes a large float with all its digits.
fn is_beyond_integers(token: &str, is_negative: bool) -> bool {
    !token.starts_with('0')
        && token.bytes().all(|byte| byte.is_ascii_digit())
        && !token.parse::<u64>().is_ok_and(|number| !is_negative || number <= i64::MIN.unsigned_abs())
}

fn refusal(before: &str, problem: &str) -> Invalid {
    Invalid::new(format!("invalid Protobuf at line {}: {problem}", before.matches('\n').count() + 1))
}
