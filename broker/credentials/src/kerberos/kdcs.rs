//! Sends requests to a realm's KDCs over TCP.

use std::io;
use std::time::Duration;

use env::machine::{AddressTrial, connect_tcp};
use futures::stream::{FuturesUnordered, StreamExt};
use security::kerberos::{
    KdcError, KdcOutcome, KdcRequest, Krb5Conf, MESSAGE_BYTES_MAX, Ticket, kdc_address,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::lookup_host;
use tokio::time::timeout;

use super::KDCS_OPTION;
use crate::tokens::now;

/// For one request to one KDC. It is below clients' connection timeouts, so that their errors name the KDC.
const TIMEOUT: Duration = Duration::from_secs(3);
/// How long one KDC is awaited before the next is tried as well.
const STAGGER: Duration = Duration::from_millis(500);

pub(super) fn random() -> u64 {
    let mut bytes = [0; 8];
    aws_lc_rs::rand::fill(&mut bytes).expect("the system has random numbers");
    u64::from_be_bytes(bytes)
}

/// Remembers which KDC responded last, and tries that one first.
#[derive(Debug, Default)]
pub(super) struct Kdcs {
    preferred: String,
}

impl Kdcs {
    pub(super) async fn ticket(
        &mut self,
        conf: &Krb5Conf,
        mut request: KdcRequest,
    ) -> Result<Ticket, KdcError> {
        loop {
            if let KdcOutcome::Issued(ticket) = self.send(conf, &mut request).await? {
                return Ok(ticket);
            }
        }
    }

    async fn send(&mut self, conf: &Krb5Conf, request: &mut KdcRequest) -> Result<KdcOutcome, KdcError> {
        let realm = request.realm().to_owned();
        let mut entries: Vec<&String> = conf.kdcs.get(&realm).into_iter().flatten().collect();
        if let Some(known) =
            conf.kdcs.keys().find(|known| **known != realm && known.eq_ignore_ascii_case(&realm))
            && entries.is_empty()
        {
            return Err(KdcError::Refused(format!(
                "realms are case-sensitive; write {known} instead of {realm}"
            )));
        }

        if entries.is_empty() {
            return Err(KdcError::Refused(format!(
                "no KDC is configured for realm {realm}, and DNS is not searched for one; add kdc = <host> under \
                 [realms] in krb5.conf, or {KDCS_OPTION}=\"<host>\" to the JAAS entry"
            )));
        }

        entries.sort_by_key(|entry| **entry != self.preferred);
        let frame = [&(request.message().len() as u32).to_be_bytes(), request.message()].concat();
        let mut untried = entries.into_iter();
        let mut running = FuturesUnordered::new();
        let mut causes = Vec::new();
        loop {
            if let Some(entry) = untried.next() {
                running.push(attempt(entry, &frame));
            }

            let Ok(finished) = timeout(STAGGER, running.next()).await else { continue };
            let Some((entry, response)) = finished else { break };
            let response = response.map_err(|error| KdcError::Unavailable(error.to_string()));
            match response.and_then(|response| request.receive(&response, now(), &mut random)) {
                Err(KdcError::Unavailable(cause)) => causes.push(format!("{entry}: {cause}")),
                outcome => {
                    entry.clone_into(&mut self.preferred);
                    return outcome;
                }
            }
        }

        Err(KdcError::Unavailable(format!(
            "the KDC of realm {realm} is unreachable ({}); check its address, and that it accepts TCP connections",
            causes.join("; ")
        )))
    }
}

async fn attempt<'a>(entry: &'a str, frame: &[u8]) -> (&'a str, io::Result<Vec<u8>>) {
    let exchange = async {
        let addresses = lookup_host(kdc_address(entry).map_err(io::Error::other)?).await?.collect();
        let mut stream = connect_tcp(addresses).await?;

        let trial = AddressTrial::begin(stream.peer_addr().ok());
        stream.write_all(frame).await?;
        let size = stream.read_u32().await? as usize;
        trial.pass();

        if size > MESSAGE_BYTES_MAX {
            return Err(io::Error::other(format!(
                "it is no KDC, or its response exceeds {MESSAGE_BYTES_MAX} bytes"
            )));
        }
        let mut response = vec![0; size];
        stream.read_exact(&mut response).await?;
        Ok(response)
    };
    let timed_out = |_| Err(io::Error::other(format!("no response within {TIMEOUT:?}")));
    (entry, timeout(TIMEOUT, exchange).await.unwrap_or_else(timed_out))
}
