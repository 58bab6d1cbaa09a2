pub(crate) mod acceptor;
pub(crate) mod client_quotas;
pub(crate) mod connection;
pub(crate) mod dispatch;
pub(crate) mod inbox;
pub(crate) mod scram_credentials;
