//! Parses and formats sizes in bytes.

use bytesize::ByteSize;

/// `50MB`, `10MiB`, or a plain number of bytes; never 0. Units are case-insensitive, and their `B` is optional.
pub fn parse_bytes(text: &str) -> Result<u64, String> {
    let bytes = text.trim_end().parse::<ByteSize>().ok().map(|size| size.as_u64());
    let bytes = bytes.filter(|bytes| *bytes > 0 && i64::try_from(*bytes).is_ok());
    bytes.ok_or_else(|| "write it as 50MB, 10MiB or 1000000".to_owned())
}

/// `1.5 GiB`, or `-` if unknown. `ByteSize` would change the tables: it has no negative sizes, and units above TiB.
pub fn format_bytes(bytes: Option<i64>) -> String {
    let Some(bytes) = bytes else { return "-".to_owned() };
    let mut value = bytes as f64;
    for unit in ["B", "KiB", "MiB", "GiB", "TiB"] {
        if value < 1024.0 || unit == "TiB" {
            return if unit == "B" { format!("{bytes} B") } else { format!("{value:.1} {unit}") };
        }
        value /= 1024.0;
    }
    format!("{bytes} B")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes() {
        for (text, bytes) in [
            ("7", 7),
            ("7B", 7),
            ("1kB", 1_000),
            ("1KB", 1_000),
            ("50MB", 50_000_000),
            ("1mb ", 1_000_000),
            ("1GB", 1_000_000_000),
            ("1KiB", 1 << 10),
            ("10 mib", 10 << 20),
            ("1GiB", 1 << 30),
            ("1M", 1_000_000),
            ("1m", 1_000_000),
            ("1Mi", 1 << 20),
            ("9223372036854775807B", i64::MAX as u64),
        ] {
            assert_eq!(parse_bytes(text), Ok(bytes), "{text}");
        }

        for bad in ["", "0", "MB", "-1", "5 apples", "99999999999GiB", "9223372036854775808"] {
            assert!(parse_bytes(bad).is_err(), "{bad}");
        }
        for (bytes, text) in [(0, "0 B"), (1023, "1023 B"), (1536, "1.5 KiB"), (5 << 40, "5.0 TiB")] {
            assert_eq!(format_bytes(Some(bytes)), text);
        }
        assert_eq!(format_bytes(None), "-");
    }
}
