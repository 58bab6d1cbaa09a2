//! Other projects' servers that Ottla works with: object stores, KDCs, Keycloak, a database, a web server and Flux.

pub mod flux;
pub mod kdc;
pub mod keycloak;
pub mod minio;
pub mod postgres;
pub mod s3;
pub mod samba;
pub mod seaweedfs;
pub mod web;
