//! Reads the CAs of `spec.certificateAuthorities`. Their Secrets are never written, so they may have any owner.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;

use crate::cluster::live::listeners::{entries, secret_id};
use crate::cluster::live::secret_backup;
use crate::cluster::{Facts, Problem};
use crate::objects::ca::{Ca, CaRole, Origin};
use crate::objects::object::TypedObject;
use crate::objects::pki::{self, PkiError};
use crate::objects::security_names::{CA_CERTIFICATE, CA_KEY};
use crate::{ObjectId, Reason};

/// The Secrets that the CA of this role is imported from.
pub(super) fn ids(facts: &Facts, role: CaRole) -> Vec<ObjectId> {
    let Some(import) = role.import(&facts.cluster) else { return Vec::new() };
    vec![secret_id(&import.ca.secret_name), secret_id(&import.private_key.secret_name)]
}

/// The CA that the spec names, unless it is the one that was imported `last`.
pub(super) fn pending(
    facts: &Facts,
    role: CaRole,
    last: Option<&Origin>,
    now: Timestamp,
) -> Result<Option<Ca>, Problem> {
    let Some(import) = role.import(&facts.cluster) else { return Ok(None) };
    // A drill's manifest is a copy of the original's, which would accept every certificate that this CA signs.
    if role == CaRole::Clients && secret_backup::is_drill(facts) {
        return Ok(None);
    }

    let field = format!("spec.certificateAuthorities.{}", role.name());
    let names = [&import.ca.secret_name, &import.private_key.secret_name];
    let source = format!("{} and {}", names[0], names[1]);

    let secrets =
        names.map(|name| facts.objects.get(&secret_id(name)).and_then(Secret::from_object).ok_or(name));
    let [public, private] = match secrets {
        [Ok(public), Ok(private)] => [public, private].map(entries),
        _ if last.is_some_and(|last| last.source == source) => return Ok(None),
        [Err(name), _] | [_, Err(name)] => {
            let message = format!(
                "{field} needs Secret {name}, which does not exist: create it in the cluster's namespace"
            );
            return Err(Problem::stalled(Reason::SecretNotFound, message));
        }
    };

    let invalid = |error: PkiError| {
        let message = format!(
            "{field}: cannot import the CA in the Secrets {source}: {error}: correct them, or remove the field"
        );
        Problem::stalled(Reason::InvalidCertificate, message)
    };
    let certificate =
        pki::ca_bundle(&public, import.ca.key.as_deref().unwrap_or(CA_CERTIFICATE)).map_err(invalid)?;
    let origin = Origin { source: source.clone(), certificate };
    if last == Some(&origin) {
        return Ok(None);
    }

    let key = pki::entry(&private, import.private_key.key.as_deref().unwrap_or(CA_KEY)).map_err(invalid)?;
    Ca::imported(role, &facts.cluster, origin, key, now).map(Some).map_err(invalid)
}
