//! The credentials of a request.

use std::collections::BTreeMap;
use std::sync::Arc;

use aws_lc_rs::digest::{Context, SHA256};
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use client::Sasl;
use env::machine::ClientChain;
use security::Secret;
use security::sasl::Mechanism;
use wire::describe_access_request::{DescribeAccessCertificate, DescribeAccessRequest};

pub(super) enum Credentials {
    Password {
        user: String,
        password: Secret,
    },
    Token(Secret),
    /// The caller has the key, but no CA has been checked yet.
    Certificate(ClientChain),
}

impl Credentials {
    /// Those in the header `Authorization`, or without that header the connection's certificate.
    pub(super) fn from_request(request: &Parts) -> Option<Self> {
        let Some(header) = request.headers.get(AUTHORIZATION) else {
            let chain = request.extensions.get::<ClientChain>().filter(|chain| !chain.0.is_empty());
            return chain.cloned().map(Self::Certificate);
        };

        // A string of Kafka's protocol holds no more.
        let header = header.to_str().ok().filter(|text| i16::try_from(text.len()).is_ok())?;
        let (scheme, value) = header.trim().split_once(' ')?;
        if scheme.eq_ignore_ascii_case("bearer") {
            return Some(Self::Token(value.trim().into()));
        }

        let pair = String::from_utf8(BASE64_STANDARD.decode(value.trim()).ok()?).ok()?;
        let (user, password) = pair.split_once(':').filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
        (!user.is_empty() && !password.is_empty() && !pair.contains('\0'))
            .then(|| Self::Password { user: user.to_owned(), password: password.into() })
    }

    /// A hash that tells them from all others.
    pub(super) fn digest(&self) -> Vec<u8> {
        let parts: [&[u8]; 3] = match self {
            Self::Password { user, password } => [b"password", user.as_bytes(), password.expose().as_bytes()],
            Self::Token(token) => [b"token", b"", token.expose().as_bytes()],
            Self::Certificate(chain) => [b"certificate", b"", &chain.0[0]],
        };
        let mut hash = Context::new(&SHA256);
        hash.update(&parts.join(&0));
        hash.finish().as_ref().to_vec()
    }

    pub(super) fn to_request(&self) -> DescribeAccessRequest {
        let mut request = DescribeAccessRequest::default();
        match self {
            Self::Password { user, password } => {
                request.user = Some(user.clone());
                request.password = Some(password.expose().to_owned());
            }
            Self::Token(token) => request.token = Some(token.expose().to_owned()),
            Self::Certificate(chain) => {
                request.certificates =
                    chain.0.iter().map(|der| DescribeAccessCertificate { der: der.clone() }).collect();
            }
        }
        request
    }

    /// A login with them, if they suit the mechanism.
    pub(super) fn to_sasl(&self, mechanism: Mechanism) -> Option<Sasl> {
        match (self, mechanism) {
            (Self::Password { user, password }, Mechanism::Plain) => {
                Some(Sasl::Plain { user: user.clone(), password: password.clone() })
            }
            (Self::Password { user, password }, Mechanism::Scram(mechanism)) => {
                Some(Sasl::Scram { mechanism, user: user.clone(), password: password.clone() })
            }
            (Self::Token(token), Mechanism::OAuthBearer) => {
                Some(Sasl::OAuthBearer { tokens: Arc::new(token.clone()), extensions: BTreeMap::new() })
            }
            _ => None,
        }
    }
}
