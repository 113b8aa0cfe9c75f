//! Checks the network for a load balancer that does not exist yet.

use std::io::ErrorKind;
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use action::DirectorCreate;
use director::core::VirtualAddress;

use super::validate;
use crate::Result;
use crate::hosts::run;

/// The time after which a silent virtual address counts as unused.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The state of a planned load balancer's addresses and servers, as seen from this host.
#[derive(Clone, Debug, Default)]
pub struct DirectorSurvey {
    /// Each virtual address, with `true` if a host already responds there.
    pub addresses: Vec<(SocketAddr, bool)>,
    /// Each checked server, with its response time or with the reason why it is unhealthy.
    pub servers: Vec<(String, Result<Duration, String>)>,
}

impl DirectorSurvey {
    /// Checks the values of a new load balancer, without regard to any host or cluster.
    pub fn check_values(new: &DirectorCreate) -> Result {
        Ok(validate(new, false, false).map(drop)?)
    }

    /// Connects to each virtual address, and runs the health check of each server once.
    pub fn of(new: &DirectorCreate) -> Result<Self> {
        let (settings, _) = validate(new, false, false)?;
        let addresses = settings.virtuals.iter().filter_map(|address| match address {
            VirtualAddress::Socket(socket) => Some((*socket, is_in_use(socket))),
            VirtualAddress::Mark(_) => None,
        });
        let addresses = addresses.collect();
        Ok(Self { addresses, servers: run(director::check_once(&settings))? })
    }
}

/// Returns `true` if a host accepts or refuses a connection.
fn is_in_use(address: &SocketAddr) -> bool {
    TcpStream::connect_timeout(address, CONNECT_TIMEOUT)
        .map_or_else(|error| error.kind() == ErrorKind::ConnectionRefused, |_| true)
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn a_listening_server_is_healthy_and_a_used_address_is_reported() {
        let listen = || TcpListener::bind("127.0.0.1:0").unwrap();
        let (front, server) = (listen(), listen());
        let (address, name) = (front.local_addr().unwrap(), server.local_addr().unwrap());
        let request = DirectorCreate {
            director: "web".to_owned(),
            addresses: vec![address.to_string()],
            servers: vec![name.to_string()],
            ..DirectorCreate::default()
        };
        let survey = DirectorSurvey::of(&request).unwrap();
        assert_eq!(survey.addresses, [(address, true)]);
        assert!(matches!(&survey.servers[..], [(found, Ok(_))] if *found == name.to_string()));
    }
}
