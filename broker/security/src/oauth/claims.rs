//! What a listener reads from a token beyond Kafka's validator: its type, required claims, a second name, and groups.

use serde::Deserialize;
use serde_json::Value;

use super::{Claims, TokenError, invalid, text, texts};
use crate::Groups;

/// The claims in which providers declare a token's type: Keycloak's, a common one, and those of Amazon Cognito, OpenIddict
/// and ForgeRock.
const TYPE_CLAIMS: [&str; 5] = ["typ", "token_type", "token_use", "token_usage", "tokenName"];
/// What they call an ID token, in lower case.
const ID_TOKEN_TYPES: [&str; 5] = ["id", "id_token", "id-token", "idtoken", "identity_token"];

/// Ottla's own rules for the claims of a token. The default only refuses ID tokens.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClaimRules {
    /// The type that a token must declare. ID tokens are refused unless this is their type.
    pub token_type: Option<String>,
    /// All of these must hold.
    pub required: Vec<RequiredClaim>,
    /// The claim that names the principal of a token without the usual one.
    pub fallback_claim: Option<String>,
    /// Precedes a name from `fallback_claim`, so that it cannot equal a name from the usual claim.
    pub fallback_prefix: String,
    /// The claim that lists the groups.
    pub groups_claim: Option<ClaimPath>,
}

/// The names that lead to a nested claim. A single text would not do, because a name can be a URL with dots.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "Vec<String>")]
pub struct ClaimPath(Vec<String>);

/// A claim that a token must have.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RequiredClaim {
    claim: ClaimPath,
    /// The claim must be one of these, or a list that contains one. Without them, any value will do.
    #[serde(default)]
    values: Vec<String>,
}

impl TryFrom<Vec<String>> for ClaimPath {
    type Error = &'static str;

    fn try_from(names: Vec<String>) -> Result<Self, Self::Error> {
        if names.is_empty() || names.iter().any(String::is_empty) {
            return Err("the path of a claim needs at least one name, and no empty one");
        }
        Ok(Self(names))
    }
}

impl std::fmt::Display for ClaimPath {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "'{}'", self.0.join("."))
    }
}

impl ClaimPath {
    /// Parses the name of a top-level claim, or a JSON list of names.
    ///
    /// # Errors
    /// It is neither.
    pub fn parse(text: &str) -> Result<Self, String> {
        if text.starts_with('[') {
            return serde_json::from_str(text).map_err(|error| error.to_string());
        }
        Ok(Self::try_from(vec![text.to_owned()])?)
    }

    /// `None` for a claim that is missing or null.
    fn find<'a>(&self, claims: &'a Claims) -> Result<Option<&'a Value>, TokenError> {
        let mut value = claims.get(&self.0[0]);
        for name in &self.0[1..] {
            value = match value {
                None | Some(Value::Null) => None,
                Some(Value::Object(members)) => members.get(name),
                Some(_) => return Err(invalid(format!("has no object on the way to the claim {self}"))),
            };
        }
        Ok(value.filter(|value| !value.is_null()))
    }
}

impl RequiredClaim {
    /// Parses a JSON list such as `[{"claim": ["azp"], "values": ["shop"]}]`.
    ///
    /// # Errors
    /// It has another form.
    pub fn parse_list(json: &str) -> Result<Vec<Self>, String> {
        serde_json::from_str(json).map_err(|error| error.to_string())
    }

    fn check(&self, claims: &Claims) -> Result<(), TokenError> {
        let Self { claim, values } = self;
        let found = claim.find(claims)?.ok_or_else(|| invalid(format!("has no claim {claim}")))?;

        let is_accepted = |value: &Value| match value {
            Value::String(text) => values.contains(text),
            Value::Bool(_) | Value::Number(_) => values.contains(&value.to_string()),
            Value::Null | Value::Array(_) | Value::Object(_) => false,
        };
        if values.is_empty() || elements(found).iter().any(is_accepted) {
            return Ok(());
        }
        Err(invalid(format!("has none of {values:?} in its claim {claim}")))
    }
}

/// The elements of a list, or else the value itself.
fn elements(value: &Value) -> &[Value] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

impl ClaimRules {
    /// Checks the type and the required claims.
    pub(super) fn check(&self, header: &Claims, claims: &Claims) -> Result<(), TokenError> {
        let required_type = self.token_type.as_deref();
        if is_id_token(header, claims) {
            // Login pages pass ID tokens around, and they can have the listener's issuer and audience.
            if !required_type.is_some_and(is_id_token_type) {
                return Err(invalid("is an ID token; the client must send an access token"));
            }
        } else if let Some(required) = required_type {
            check_type(required, header, claims)?;
        }

        self.required.iter().try_for_each(|required| required.check(claims))
    }

    /// A claim that cannot be read in full refuses the token, because a group that is left out could have a DENY.
    pub(super) fn groups(&self, claims: &Claims) -> Result<Groups, TokenError> {
        let Some(path) = &self.groups_claim else { return Ok(Groups::default()) };
        if is_held_back(path, claims) {
            return Err(invalid(format!(
                "refers to the provider for its claim {path}, as Entra ID does above 200 groups; let the provider send \
                 only the groups that are assigned to the application"
            )));
        }

        let mut names = Vec::new();
        for element in path.find(claims)?.map_or(&[][..], elements) {
            let name = element.as_str().filter(|name| !name.contains(char::REPLACEMENT_CHARACTER));
            let malformed = || invalid(format!("has a claim {path} that is not text or a list of texts"));
            names.push(name.ok_or_else(malformed)?);
        }

        // Some providers send an empty text for a user without groups.
        names.retain(|name| !name.is_empty());
        Groups::from_names(names).map_err(|excess| invalid(format!("has in its claim {path} {excess}")))
    }
}

/// Whether the token declares itself an ID token. Claims such as `nonce` and `at_hash` prove nothing: the access tokens
/// of Dex and of older Keycloak releases have them too.
fn is_id_token(header: &Claims, claims: &Claims) -> bool {
    let in_claims = TYPE_CLAIMS.iter().flat_map(|name| texts(claims, name));
    in_claims.chain(text(header, "typ")).any(is_id_token_type)
}

/// Also recognises a media type such as `application/id_token+jwt`.
fn is_id_token_type(declared: &str) -> bool {
    let declared = declared.to_ascii_lowercase();
    ID_TOKEN_TYPES.contains(&declared.trim_start_matches("application/").trim_end_matches("+jwt"))
}

/// Keycloak declares the type in the claim `typ`, others in `token_type`, and RFC 9068 in the header.
fn check_type(required: &str, header: &Claims, claims: &Claims) -> Result<(), TokenError> {
    let in_claims = text(claims, "typ").or_else(|| text(claims, "token_type"));
    let in_header = text(header, "typ");

    // The header has a media type, which ignores case and may be abbreviated.
    let media_type = |text: &str| text.to_ascii_lowercase().trim_start_matches("application/").to_owned();
    if in_claims == Some(required) || in_header.is_some_and(|it| media_type(it) == media_type(required)) {
        return Ok(());
    }

    let declared: String = in_claims.or(in_header).unwrap_or_default().chars().take(64).collect();
    Err(invalid(format!("has the type {declared:?}, not {required:?}; the client must send an access token")))
}

/// Whether the provider says that it has left the claim out: as a distributed claim, or with Entra ID's `hasgroups`.
fn is_held_back(path: &ClaimPath, claims: &Claims) -> bool {
    let name = &path.0[0];
    let is_distributed = claims.get("_claim_names").is_some_and(|names| names.get(name).is_some());
    let has_too_many = name == "groups" && !claims.contains_key(name) && claims.contains_key("hasgroups");
    is_distributed || has_too_many
}
