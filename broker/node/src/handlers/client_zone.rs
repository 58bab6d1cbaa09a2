//! The zone of a request's client, and whether its bytes cross zones.

use env::Env;
use model::zones::ClientZone;

use super::Call;
use crate::metrics::Traffic;
use crate::network::Direction;

impl<E: Env> Call<E> {
    /// The zone that the client names, or else that of its address. `rack` is the one in a fetch.
    pub(super) fn client_zone<'a>(&'a self, rack: &'a str) -> Option<ClientZone<'a>> {
        let of_address = || self.node().zone_of(self.peer.address.ip()).map(ClientZone::OfAddress);
        ClientZone::named(rack, self.client_id()).or_else(of_address)
    }

    /// The counter for the client's records; `None` if they stay in this broker's zone, or it has none.
    pub(super) fn zone_traffic(&self, rack: &str, direction: Direction) -> Option<Traffic> {
        let own = self.node().config.rack.as_deref()?;
        match (self.client_zone(rack), direction) {
            (Some(zone), _) if zone.is(own) => None,
            (Some(_), Direction::Write) => Some(Traffic::CrossZoneBytesIn),
            (Some(_), Direction::Read) => Some(Traffic::CrossZoneBytesOut),
            (None, Direction::Write) => Some(Traffic::UnknownZoneBytesIn),
            (None, Direction::Read) => Some(Traffic::UnknownZoneBytesOut),
        }
    }
}
