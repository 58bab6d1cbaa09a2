//! How a change names the resource that it is made for. The text follows the program's name in a request's client id or
//! `User-Agent`, which the audit log records.

/// `KafkaTopic/shop/orders@3`, for a resource on Kubernetes.
pub fn stored(kind: &str, namespace: &str, name: &str, generation: i64) -> String {
    format!("{kind}/{namespace}/{name}@{generation}")
}

/// `KafkaTopic/shop/orders`, for a resource of a file. An empty namespace is `default`, as with kubectl.
pub fn declared(kind: &str, namespace: &str, name: &str) -> String {
    let namespace = if namespace.is_empty() { "default" } else { namespace };
    format!("{kind}/{namespace}/{name}")
}
