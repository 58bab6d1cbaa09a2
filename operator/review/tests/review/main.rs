//! Pull requests against `shop.yaml`, and what the check and the plan say about them.

mod check;
mod clusters;
mod effects;
mod every_field;
mod external;
mod output;
mod protection;
mod removals;
mod repository;
mod strimzi;
mod topics;
mod users;
mod variables;
mod workers;
