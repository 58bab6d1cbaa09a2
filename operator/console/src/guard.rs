//! Refuses requests that another site makes through a user's browser.
//!
//! The check of `Host` stops DNS rebinding, in which a site's own name resolves to the console's address. The checks of
//! `Origin` and `Sec-Fetch-Site` stop its scripts and forms.

use std::net::IpAddr;

use hyper::HeaderMap;
use hyper::header::{HOST, HeaderName, ORIGIN};
use hyper::http::uri::Authority;

use crate::error::{Kind, Result};

/// The values of `Host` that the console responds to, with any port: `localhost` and loopback addresses, and these.
pub struct Hosts {
    pub names: Vec<String>,
    /// Whether it listens on more than loopback, so that any IP address may be its own.
    pub allows_any_ip_address: bool,
}

pub fn header(headers: &HeaderMap, name: HeaderName) -> Option<&str> {
    headers.get(name).map(|value| value.to_str().unwrap_or("?"))
}

impl Hosts {
    pub fn check(&self, headers: &HeaderMap) -> Result<()> {
        let given = header(headers, HOST).filter(|host| !host.contains('@')).unwrap_or_default();
        let authority = given.parse::<Authority>().ok().filter(|_| headers.get_all(HOST).iter().count() == 1);
        let host =
            authority.as_ref().map_or("", |it| it.host().trim_matches(['[', ']']).trim_end_matches('.'));
        let is_own = host.eq_ignore_ascii_case("localhost")
            || self.names.iter().any(|name| name.eq_ignore_ascii_case(host))
            || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback() || self.allows_any_ip_address);
        is_own.then_some(()).ok_or_else(|| {
            Kind::Refused.error(format!(
                "The console does not serve the host name {host:?}. Open it as localhost, or add the name with \
                 --allowed-host, or to console.hosts of the chart."
            ))
        })
    }
}

/// Checks that a browser's request comes from the console's own page. Other programs send neither header.
pub fn check_origin(headers: &HeaderMap) -> Result<()> {
    let host = header(headers, HOST).unwrap_or_default();
    let is_own_origin = |origin: &str| {
        let authority = origin.strip_prefix("http://").or(origin.strip_prefix("https://"));
        authority.is_some_and(|authority| authority.eq_ignore_ascii_case(host))
    };
    let site = header(headers, HeaderName::from_static("sec-fetch-site"));
    let is_own = header(headers, ORIGIN).is_none_or(is_own_origin)
        && site.is_none_or(|site| matches!(site, "same-origin" | "none"));
    is_own.then_some(()).ok_or_else(|| {
        Kind::Refused.error(
            "The request comes from another site. If a proxy is in front of the console, have it pass the Host header \
             unchanged.",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
        pairs.iter().map(|(name, value)| (HeaderName::from_static(name), value.parse().unwrap())).collect()
    }

    #[test]
    fn only_loopback_and_listed_hosts_are_served() {
        let mut hosts = Hosts { names: vec!["console.example.com".to_owned()], allows_any_ip_address: false };
        for own in ["localhost", "LOCALHOST:1", "127.0.0.1:8080", "[::1]:80", "Console.example.com."] {
            assert!(hosts.check(&headers(&[("host", own)])).is_ok(), "{own}");
        }

        for other in
            ["", "example.com", "localhost.example.com", "127.0.0.1.nip.io", "a@localhost", "10.0.0.1"]
        {
            assert!(hosts.check(&headers(&[("host", other)])).is_err(), "{other}");
        }

        assert!(hosts.check(&headers(&[])).is_err());
        assert!(hosts.check(&headers(&[("host", "localhost"), ("host", "example.com")])).is_err());
        hosts.allows_any_ip_address = true;
        assert!(hosts.check(&headers(&[("host", "10.0.0.1:8080")])).is_ok());
        assert!(hosts.check(&headers(&[("host", "example.com")])).is_err());
    }

    #[test]
    fn only_the_own_origin_is_served() {
        let check =
            |name, value| check_origin(&headers(&[("host", "localhost:8080"), (name, value)])).is_ok();
        assert!(check("origin", "http://localhost:8080") && check("sec-fetch-site", "same-origin"));
        for origin in
            ["null", "http://localhost:8081", "http://localhost", "http://localhost:8080.example.com"]
        {
            assert!(!check("origin", origin), "{origin}");
        }
        assert!(!check("sec-fetch-site", "same-site") && !check("sec-fetch-site", "cross-site"));
    }
}
