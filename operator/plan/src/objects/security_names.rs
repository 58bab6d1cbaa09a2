//! The names of the objects that hold a cluster's CAs and listener certificates, and their keys. The names of the
//! CAs' Secrets are Strimzi's.

/// In a CA's public Secret: all certificates to trust. In its private Secret: the certificate of [`CA_KEY`].
pub const CA_CERTIFICATE: &str = "ca.crt";
/// In a CA's private Secret: the key that signs.
pub const CA_KEY: &str = "ca.key";
/// In a CA's public Secret: [`CA_CERTIFICATE`] as a PKCS#12 trust store.
pub const CA_STORE: &str = "ca.p12";
/// In a CA's public Secret: the password of [`CA_STORE`].
pub const CA_STORE_PASSWORD: &str = "ca.password";
/// In [`refused_certificates`]: hexadecimal serial numbers, one on each line.
pub const REFUSED_SERIALS: &str = "serials";

/// The Secret with the certificate of the nodes.
pub fn node_certificates(cluster: &str) -> String {
    format!("{cluster}-certificates")
}

/// The private Secret of the CA that signs listener certificates.
pub fn listener_ca(cluster: &str) -> String {
    format!("{cluster}-cluster-ca")
}

/// The public Secret of the listener CA: what clients trust.
pub fn listener_ca_certificates(cluster: &str) -> String {
    format!("{cluster}-cluster-ca-cert")
}

/// The private Secret of the CA that signs client certificates.
pub fn clients_ca(cluster: &str) -> String {
    format!("{cluster}-clients-ca")
}

/// The public Secret of the clients CA: what listeners with `tls` authentication trust.
pub fn clients_ca_certificates(cluster: &str) -> String {
    format!("{cluster}-clients-ca-cert")
}

/// Whether this is the name of a CA's public Secret.
pub(crate) fn is_public(secret: &str) -> bool {
    secret.ends_with(&listener_ca_certificates("")) || secret.ends_with(&clients_ca_certificates(""))
}

/// The Secret with the files of the listeners, which broker pods mount.
pub fn listener_files(cluster: &str) -> String {
    format!("{cluster}-listeners")
}

/// The Secret with the key of delegation tokens.
pub fn delegation_tokens(cluster: &str) -> String {
    format!("{cluster}-delegation-tokens")
}

/// The cert-manager `Certificate` of a listener, and the Secret that cert-manager writes for it.
pub fn cert_manager_certificate(cluster: &str, listener: &str) -> String {
    format!("{cluster}-{listener}-tls")
}

/// The ConfigMap of the deleted users whose credentials are still to be withdrawn from the backup.
pub fn withdrawals(cluster: &str) -> String {
    format!("{cluster}-withdrawals")
}

/// The ConfigMap of the users that resources have created in an external cluster.
pub fn created_users(cluster: &str) -> String {
    format!("{cluster}-created-users")
}

/// The ConfigMap of client certificates that the brokers refuse.
pub fn refused_certificates(cluster: &str) -> String {
    format!("{cluster}-refused-certificates")
}
