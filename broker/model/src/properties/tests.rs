//! The expected entries of the syntax tests are those of `java.util.Properties` in OpenJDK 17.

use super::*;

fn entries(bytes: impl AsRef<[u8]>) -> Vec<String> {
    let properties = parse(bytes.as_ref()).unwrap();
    properties.iter().map(|(key, entry)| format!("{key}|{}", entry.untrimmed)).collect()
}

fn error(bytes: impl AsRef<[u8]>) -> String {
    parse(bytes.as_ref()).unwrap_err().to_string()
}

fn utf16(text: &str, bytes_of: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes_of).collect()
}

#[test]
fn separators_comments_and_escapes() {
    for (text, expected) in [
        ("a=1\n b : two words  \nc\t\x0c3\nd", &["a|1", "b|two words  ", "c|3", "d|"][..]),
        ("a = = b", &["a|= b"]),
        ("a:=b", &["a|=b"]),
        ("=v", &["|v"]),
        ("a\x0bb=c", &["a\x0bb|c"]),
        ("# c\n  ! \\u\n\n \t\na=1 # kept", &["a|1 # kept"]),
        (r"c\:d\ e\\=x\=y", &[r"c:d e\|x=y"]),
        (r"a=\ \t\n\r\f\q\\", &["a| \t\n\r\x0cq\\"]),
        (r"\u0061=\u00fC\ud83d\uDE00", &["a|ü\u{1f600}"]),
        ("a=\"quoted\"", &["a|\"quoted\""]),
        ("", &[]),
    ] {
        assert_eq!(entries(text), expected, "{text:?}");
    }
}

#[test]
fn continuation_lines() {
    for (text, expected) in [
        ("a=one,\\\n   two", &["a|one,two"][..]),
        ("a=b\\\r\n c\rd=e", &["a|bc", "d|e"]),
        ("a=b\\", &["a|b"]),
        ("a=b\\\n", &["a|b"]),
        ("a=b\\\\\nc=d", &["a|b\\", "c|d"]),
        ("a=b\\ \nc=d", &["a|b ", "c|d"]),
        ("a=1\\\n#x\nb=2", &["a|1#x", "b|2"]),
        ("a=1\\\n\nb=2", &["a|1", "b|2"]),
        ("a\\\n  b=c", &["ab|c"]),
        ("a=\\u00\\\n 41", &["a|A"]),
        ("#c\\\na=1", &["a|1"]),
        ("\\\n\nb=2", &["b|2"]),
        (" \\\n  \\\n#k=v", &[]),
    ] {
        assert_eq!(entries(text), expected, "{text:?}");
    }
}

#[test]
fn values_are_trimmed_and_the_last_duplicate_is_used() {
    for ending in ["\n", "\r\n", "\r"] {
        let text = "# comment\nnode.id=1\n\nlist = a,\\\n   b\nnode.id: 2 \t\n".replace('\n', ending);
        let properties = parse(text.as_bytes()).unwrap();
        let Property { value, untrimmed, place, replaces } = &properties["node.id"];
        assert_eq!((&**value, &**untrimmed), ("2", "2 \t"));
        assert_eq!((*place, *replaces), (Place::Line(6), Some(Place::Line(2))));
        assert_eq!((&*properties["list"].value, properties["list"].place), ("a,b", Place::Line(4)));
    }
}

#[test]
fn every_encoding_gives_the_same_entries() {
    let text = "dir=/zürich\r\n# größe\r\nid=1\r\n";
    let marked = format!("\u{feff}{text}");
    for bytes in [
        text.as_bytes().to_vec(),
        marked.as_bytes().to_vec(),
        text.chars().map(|character| character as u8).collect(),
        utf16(text, u16::to_le_bytes),
        utf16(text, u16::to_be_bytes),
        utf16(&marked, u16::to_le_bytes),
        utf16(&marked, u16::to_be_bytes),
        b"dir=/z\xc3\xbcrich\n# gr\xf6\xdfe\nid=1".to_vec(),
        "\u{feff}dir=/zürich\n\u{feff}id=1\n".into(),
    ] {
        assert_eq!(entries(&bytes), ["dir|/zürich", "id|1"], "{bytes:?}");
    }
}

#[test]
fn binary_data_is_rejected_with_its_line() {
    let appended = [b"a=1\nb=2\n".to_vec(), utf16("\u{feff}c=3\n", u16::to_le_bytes)].concat();
    let utf32: Vec<u8> = "\u{feff}a=1".chars().flat_map(|c| u32::from(c).to_le_bytes()).collect();
    let truncated = utf16("a=1\nb=2", u16::to_le_bytes)[..13].to_vec();
    for (bytes, line) in
        [(appended, 3), (utf32, 1), (truncated, 2), (vec![0xff, 0xfe, 0, 0xd8], 1), (vec![0; 9], 1)]
    {
        let expected =
            format!("line {line}: not text in UTF-8, ISO 8859-1 or UTF-16; save the whole file as UTF-8");
        assert_eq!(error(bytes), expected);
    }
}

#[test]
fn an_invalid_escape_is_refused_with_its_line() {
    for value in [r"\u12", r"C:\users", r"\u+041", r"\ud83d", r"\u00é0"] {
        let expected = r"line 2: invalid \uXXXX escape; write a literal backslash as \\";
        assert_eq!(error(format!("a=1\nb={value}\n")), expected, "{value}");
    }
}

#[test]
fn the_size_is_limited() {
    assert_eq!(read(io::repeat(b'#').take(BYTES_MAX as u64)).unwrap(), Properties::new());
    assert!(matches!(read(io::repeat(b'#')), Err(PropertiesError::TooLarge)));
}

#[test]
fn an_escaped_value_is_read_back() {
    for value in ["a=b:c#d!", "  both ", "tab\tand \\u\\", "ümlaut \u{1f600}", "\0\r\n\x0c\u{feff}", ""] {
        assert_eq!(entries(format!("k={}\n", escape_value(value))), [format!("k|{value}")]);
    }
    assert_eq!(escape_value("a b:c=ü€ "), r"a b\:c\=ü€ ");
}
