//! What watches Ottla from outside: Prometheus, the alert rules and the health checks of Argo CD.

pub mod alerts;
pub mod health_checks;
pub mod prometheus;
