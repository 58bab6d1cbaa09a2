//! Splits input into lines as Kafka's console producer does: at LF, CRLF or CR, and at the end of the input.
//!
//! A line is returned as soon as its first terminator byte arrives, and memory is bounded by the line limit.

use std::io::{self, BufRead, BufReader};

use tokio::sync::mpsc;

/// How much of the input is read at once.
const READ_BYTES: usize = 64 << 10;
/// The most reads whose lines are queued for sending.
const READS_AHEAD_MAX: usize = 4;

/// Why the input cannot be read any further.
#[derive(Debug)]
pub enum LineError {
    /// A line is longer than the limit.
    TooLong,
    Io(io::Error),
}

/// Reads the lines of `input`.
pub struct Lines<R> {
    input: R,
    line_bytes_max: usize,
    /// The start of a line whose end has not arrived.
    partial: Vec<u8>,
    /// The previous byte was a CR, so an LF belongs to the same terminator.
    follows_cr: bool,
}

impl<R: BufRead> Lines<R> {
    pub fn new(input: R, line_bytes_max: usize) -> Self {
        Self { input, line_bytes_max, partial: Vec::new(), follows_cr: false }
    }

    /// Reads once and appends the lines that this completes, also those before an error. `false` at the end of the input.
    pub fn read(&mut self, lines: &mut Vec<Vec<u8>>) -> Result<bool, LineError> {
        let buffer = match self.input.fill_buf() {
            Ok(buffer) => buffer,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => return Ok(true),
            Err(error) => return Err(LineError::Io(error)),
        };
        if buffer.is_empty() {
            if !self.partial.is_empty() {
                lines.push(std::mem::take(&mut self.partial));
            }
            return Ok(false);
        }

        for piece in buffer.split_inclusive(|byte| matches!(byte, b'\n' | b'\r')) {
            let followed_cr = std::mem::replace(&mut self.follows_cr, piece.ends_with(b"\r"));
            if followed_cr && piece == b"\n" {
                continue;
            }

            let is_complete = self.follows_cr || piece.ends_with(b"\n");
            let content = &piece[..piece.len() - usize::from(is_complete)];
            if self.partial.len() + content.len() > self.line_bytes_max {
                return Err(LineError::TooLong);
            }

            self.partial.extend_from_slice(content);
            if is_complete {
                lines.push(std::mem::take(&mut self.partial));
            }
        }

        let consumed = buffer.len();
        self.input.consume(consumed);
        Ok(true)
    }
}

/// Reads lines ahead on a thread that ends with the input.
pub fn read_lines(line_bytes_max: usize) -> mpsc::Receiver<Result<Vec<Vec<u8>>, LineError>> {
    let (sender, receiver) = mpsc::channel(READS_AHEAD_MAX);
    std::thread::spawn(move || {
        let input = BufReader::with_capacity(READ_BYTES, std::io::stdin().lock());
        let mut input = Lines::new(input, line_bytes_max);
        loop {
            let mut lines = Vec::new();
            let read = input.read(&mut lines);
            if !lines.is_empty() && sender.blocking_send(Ok(lines)).is_err() {
                return;
            }
            match read {
                Ok(true) => {}
                Ok(false) => return,
                // The command may have exited already.
                Err(error) => return drop(sender.blocking_send(Err(error))),
            }
        }
    });
    receiver
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    /// The lines, and whether the input ended without an error.
    fn split(input: impl Read, buffer_bytes: usize) -> (Vec<String>, bool) {
        let mut reader = Lines::new(BufReader::with_capacity(buffer_bytes, input), 4);
        let mut lines = Vec::new();
        let mut read = Ok(true);
        while matches!(read, Ok(true)) {
            read = reader.read(&mut lines);
        }
        (lines.into_iter().map(|line| String::from_utf8(line).unwrap()).collect(), read.is_ok())
    }

    #[test]
    fn lines_are_split_like_kafkas_console_producer_for_any_read_size() {
        for (input, expected) in [
            ("a\rb\r\n\nc\n\r  \nd", &["a", "b", "", "c", "", "  ", "d"][..]),
            ("four\r\n", &["four"]),
            ("a\r\r\n", &["a", ""]),
            ("\n", &[""]),
            ("", &[]),
        ] {
            for buffer_bytes in 1..=16 {
                let (lines, is_ok) = split(input.as_bytes(), buffer_bytes);
                assert!(is_ok && lines == expected, "{input:?} by {buffer_bytes}: {lines:?}");
            }
        }
    }

    #[test]
    fn an_overlong_line_fails_after_the_lines_before_it() {
        assert_eq!(split(b"a\n".chain(io::repeat(b'x')), 3), (vec!["a".to_owned()], false));
        assert_eq!(split(&b"a\nfive!\nb\n"[..], 64), (vec!["a".to_owned()], false));
    }
}
