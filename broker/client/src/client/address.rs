//! Bootstrap addresses, in the forms that Kafka's clients accept.

use crate::ClientError;

/// The port of an address that has none.
const DEFAULT_PORT: u16 = 9092;

/// The hosts and ports in `lists`. Each list holds addresses that are separated by commas or whitespace.
pub(super) fn parse_all(lists: &[String]) -> Result<Vec<(String, u16)>, ClientError> {
    let addresses = lists.iter().flat_map(|list| list.split(|c: char| c == ',' || c.is_whitespace()));
    let addresses: Vec<_> =
        addresses.filter(|address| !address.is_empty()).map(parse).collect::<Result<_, _>>()?;
    if addresses.is_empty() {
        return Err(ClientError::Invalid("no bootstrap server given".to_owned()));
    }
    Ok(addresses)
}

/// Splits `host:port`, `[v6]:port` or `host`, with or without a listener name such as `PLAINTEXT://` in front.
fn parse(address: &str) -> Result<(String, u16), ClientError> {
    let invalid = |reason: &str| ClientError::Invalid(format!("bootstrap address '{address}' {reason}"));
    let malformed = || invalid("is not host:port");
    let (listener, endpoint) = address.split_once("://").unwrap_or(("", address));
    let listener = listener.to_ascii_uppercase();
    if matches!(listener.as_str(), "HTTP" | "HTTPS") {
        return Err(invalid("is an HTTP URL; use the host:port of a broker's Kafka listener"));
    }

    let endpoint = endpoint.strip_suffix('/').unwrap_or(endpoint);
    let (host, port) = match endpoint.rsplit_once(':') {
        Some((host, port)) if !host.contains(':') || host.ends_with(']') => {
            (host, port.parse().map_err(|_| malformed())?)
        }
        _ => (endpoint, DEFAULT_PORT),
    };

    let host = host.trim_start_matches('[').trim_end_matches(']');
    let is_name = |text: &str| text.chars().all(|c| c.is_alphanumeric() || "-._%:".contains(c));
    if host.is_empty() || !is_name(host) || !is_name(&listener) {
        return Err(malformed());
    }
    Ok((host.to_owned(), port))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(list: &str) -> Result<String, String> {
        let addresses = parse_all(&[list.to_owned()]).map_err(|error| error.to_string())?;
        Ok(addresses.iter().map(|(host, port)| format!("{host} {port}")).collect::<Vec<_>>().join(", "))
    }

    #[test]
    fn addresses_and_lists_are_read_with_or_without_a_listener_name() {
        for (list, expected) in [
            ("a:1", "a 1"),
            (" a ", "a 9092"),
            ("[::1]:9", "::1 9"),
            ("[::1]", "::1 9092"),
            ("::1", "::1 9092"),
            ("PLAINTEXT://a:1", "a 1"),
            ("plaintext://a:1/", "a 1"),
            ("PLAINTEXT://a", "a 9092"),
            ("SASL_SSL://a:1", "a 1"),
            ("PLAINTEXT_HOST://[::1]:9", "::1 9"),
            ("PLAINTEXT://a:1, INTERNAL://b:2,,c:3 d:4,\r\n", "a 1, b 2, c 3, d 4"),
        ] {
            assert_eq!(parsed(list).as_deref(), Ok(expected), "{list}");
        }
    }

    #[test]
    fn invalid_addresses_are_rejected_with_the_reason() {
        for (list, expected) in [
            (" , ", "no bootstrap server given"),
            (":1", "is not host:port"),
            ("PLAINTEXT://:9092", "is not host:port"),
            ("a:b", "is not host:port"),
            ("a:70000", "is not host:port"),
            ("\"PLAINTEXT://a:1", "is not host:port"),
            ("a:1;b:2", "is not host:port"),
            ("https://a:1", "is an HTTP URL"),
        ] {
            let error = parsed(list).unwrap_err();
            assert!(error.contains(expected), "{list}: {error}");
        }
    }
}
