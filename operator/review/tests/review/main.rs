//! Pull requests against `shop.yaml`, and what the check and the plan say about them.

mod check;
mod clusters;
mod every_field;
mod external;
mod output;
mod removals;
mod repository;
mod topics;
mod users;
mod workers;
