//! The console's cookies. Scripts cannot read them, and a browser sends them with no request that another site starts.

use hyper::header::{COOKIE, HOST, HeaderMap, HeaderValue, ORIGIN, SET_COOKIE};
use process::http::Response;

use crate::guard::header;
use crate::logins::fingerprint;

/// The cookies of one request. Each has a subject, such as the key of the cluster whose session it identifies.
pub struct Cookies<'a> {
    pub headers: &'a HeaderMap,
    pub has_tls: bool,
}

/// How long a browser keeps a cookie.
#[derive(Clone, Copy)]
pub enum Kept {
    UntilBrowserCloses,
    ForSeconds(u32),
}

impl<'a> Cookies<'a> {
    /// Empty if the request has no such cookie.
    pub fn get(&self, subject: &str) -> &'a str {
        let name = format!("{}=", self.name(subject));
        let values = self.headers.get_all(COOKIE).into_iter();

        // Other programs on this host may have set cookies that are not ASCII.
        let pairs = values.flat_map(|value| value.as_bytes().split(|byte| *byte == b';'));
        let mut pairs = pairs.filter_map(|pair| std::str::from_utf8(pair).ok());
        pairs.find_map(|pair| pair.trim().strip_prefix(&name)).unwrap_or_default()
    }

    pub fn set(&self, response: &mut Response, subject: &str, value: &str, kept: Kept) {
        let mut cookie = format!("{}={value}; Path=/; HttpOnly; SameSite=Strict", self.name(subject));
        if self.is_https() {
            cookie += "; Secure";
        }
        if let Kept::ForSeconds(seconds) = kept {
            cookie += &format!("; Max-Age={seconds}");
        }

        if let Ok(cookie) = HeaderValue::try_from(cookie) {
            response.headers_mut().append(SET_COOKIE, cookie);
        }
    }

    pub fn remove(&self, response: &mut Response, subject: &str) {
        self.set(response, subject, "", Kept::ForSeconds(0));
    }

    /// The console as the browser knows it. The guards have checked the host.
    pub fn origin(&self) -> String {
        format!("{}://{}", if self.is_https() { "https" } else { "http" }, self.host())
    }

    /// A proxy may have terminated TLS.
    fn is_https(&self) -> bool {
        self.has_tls || header(self.headers, ORIGIN).is_some_and(|origin| origin.starts_with("https:"))
    }

    fn host(&self) -> &str {
        header(self.headers, HOST).unwrap_or_default()
    }

    /// Browsers share cookies between ports, so the name has the port as well as the subject.
    fn name(&self, subject: &str) -> String {
        format!("ottla-{}", fingerprint(&format!("{} {subject}", self.host())))
    }
}
