//! What other tools' users type: Kafka's scripts, the commands of rpk, and the variables of other vendors' images.

pub mod foreign;
#[cfg(any(feature = "broker", feature = "import"))]
pub mod images;
pub mod scripts;
