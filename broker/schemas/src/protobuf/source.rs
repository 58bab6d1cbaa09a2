//! Parses `.proto` text, after checking that it is safe for a recursive parser.

use prost_types::{DescriptorProto, FileDescriptorProto};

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

/// Replaces comments with spaces, and limits nesting and the length of words. It also splits a
/// `reserved` statement that has both numbers and names, which Confluent accepts.
fn without_comments(text: &str) -> Result<String, Invalid> {
    let mut out = String::with_capacity(text.len());
    let mut rest = text.trim_start_matches('\u{feff}');
    let mut depth = 0_usize;
    let mut is_in_reserved = false;
    while let Some(first) = rest.chars().next() {
        let comment = if rest.starts_with("//") {
            Some(rest.find('\n').unwrap_or(rest.len()))
        } else if let Some(body) = rest.strip_prefix("/*") {
            Some(4 + body.find("*/").ok_or_else(|| refusal(&out, "a comment is not closed; add */"))?)
        } else {
            None
        };
        let length = match (comment, first) {
            (Some(length), _) => length,
            (_, '"' | '\'') => string_length(rest),
            (_, '#') => return Err(refusal(&out, "a comment must start with // or /*, not with #")),
            (_, '{') if depth == DEPTH_MAX => {
                let problem =
                    format!("blocks are nested more than {DEPTH_MAX} levels deep; use a flatter structure");
                return Err(refusal(&out, &problem));
            }
            (_, '{' | '}') => {
                depth = if first == '{' { depth + 1 } else { depth.saturating_sub(1) };
                1
            }
            _ => match rest
                .bytes()
                .take_while(|byte| byte.is_ascii_alphanumeric() || b"_.".contains(byte))
                .count()
            {
                0 => first.len_utf8(),
                length if length <= WORD_BYTES_MAX => length,
                _ => {
                    return Err(refusal(
                        &out,
                        &format!("a name is longer than {WORD_BYTES_MAX} bytes; shorten it"),
                    ));
                }
            },
        };
        let (token, after) = rest.split_at(length);
        let is_next = |starts: fn(char) -> bool| after.trim_start().starts_with(starts);
        match token {
            "reserved" => is_in_reserved = is_next(|next| next.is_ascii_digit() || is_quote(next)),
            ";" => is_in_reserved = false,
            _ => {}
        }
        match comment {
            None if is_in_reserved
                && token == ","
                && out.trim_end().ends_with(is_quote) != is_next(is_quote)
                && !is_next(|next| next == '/') =>
            {
                out.push_str(";reserved ");
            }
            Some(_) => out.extend(token.chars().map(|character| if character == '\n' { '\n' } else { ' ' })),
            None => out.push_str(token),
        }
        rest = after;
    }
    Ok(out)
}

fn is_quote(character: char) -> bool {
    matches!(character, '"' | '\'')
}

/// The length of the string literal at the start of `text`. An unclosed one ends with its line.
pub(super) fn string_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let mut is_escaped = false;
    for (index, &byte) in bytes.iter().enumerate().skip(1) {
        if byte == b'\n' || (byte == bytes[0] && !is_escaped) {
            return index + 1;
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
    text.len()
}

fn refusal(before: &str, problem: &str) -> Invalid {
    Invalid::new(format!("invalid Protobuf at line {}: {problem}", before.matches('\n').count() + 1))
}
