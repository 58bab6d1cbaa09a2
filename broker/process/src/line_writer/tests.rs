use std::fs;
use std::io::{BufRead, BufReader};
use std::os::fd::OwnedFd;

use super::*;

/// Unlike a drain, it has no time limit that a busy machine could reach.
fn wait_until_written(writer: &LineWriter) {
    drop(writer.0.finished.wait_while(writer.0.lock(), |queue| queue.size_bytes > 0).unwrap());
}

#[test]
fn a_blocked_pipe_drops_ordinary_lines_and_keeps_important_ones() {
    let (reader, pipe) = io::pipe().unwrap();
    let writer =
        LineWriter::start_on("test", Output::for_open_file(OwnedFd::from(pipe).into()), 64 << 10).unwrap();

    (0..10_000).for_each(|_| writer.write("x".repeat(999)));
    writer.write_important("!".repeat(2000));
    assert!(writer.dropped_count() > 0);

    let lines = BufReader::new(reader).lines().map(Result::unwrap);
    let kept_count = lines.take_while(|line| !line.starts_with('!')).count() as u64;
    assert_eq!(kept_count + writer.dropped_count(), 10_000);
}

#[test]
fn a_closed_pipe_counts_its_lines() {
    let (_, pipe) = io::pipe().unwrap();
    let writer =
        LineWriter::start_on("test", Output::for_open_file(OwnedFd::from(pipe).into()), 1024).unwrap();

    writer.write_important("lost".to_owned());
    wait_until_written(&writer);
    assert_eq!(writer.dropped_count(), 1);
}

#[test]
fn a_file_is_continued_on_a_new_line_and_created_again_after_a_rotation() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("audit.log");
    fs::write(&path, "incompl").unwrap();
    let writer = LineWriter::start("test", Some(&path), 1024).unwrap();
    writer.write("first".to_owned());
    wait_until_written(&writer);

    let rotated = dir.path().join("audit.log.1");
    fs::rename(&path, &rotated).unwrap();
    writer.write("second".to_owned());
    wait_until_written(&writer);

    assert_eq!(fs::read_to_string(rotated).unwrap(), "incompl\nfirst\n");
    assert_eq!(fs::read_to_string(path).unwrap(), "second\n");
    assert!(LineWriter::start("test", Some(&dir.path().join("missing/audit.log")), 1024).is_err());
}
