//! The clients that stages run against a broker. None shares code with the product.

pub mod applications;
pub mod batch;
pub mod drivers;
pub mod http;
pub mod in_zones;
pub mod java_driver;
pub mod pipeline;
pub mod probe;
pub mod share;
