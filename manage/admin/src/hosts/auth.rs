//! Authentication to hosts, and the distribution of their tokens.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use client::peers::send_to_all;
use pcs::cluster::known_hosts::{Destination, KnownHost, KnownHosts};
use pcs::cluster::protocol::{KnownHostsChange, Request};

use super::{
    AuthError, AuthFailure, HostProgress, LOCAL_TIMEOUT, RemoteHost, node_names, run, to_json,
};
use crate::{Result, Session};

/// The timeout for authentication. It is long because the password check may query a directory
/// service, and a rejection is deliberately delayed.
pub(super) const AUTH_TIMEOUT: Duration = Duration::from_secs(35);

/// A request to log in to hosts with a password and obtain a token from each.
#[derive(Clone, Default)]
pub struct AuthRequest {
    /// The addresses of each host's pcsd, by host name.
    pub hosts: BTreeMap<String, Vec<Destination>>,
    pub user: String,
    pub password: String,
}

impl fmt::Debug for AuthRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fields = f.debug_struct("AuthRequest");
        fields.field("hosts", &self.hosts).field("user", &self.user).finish_non_exhaustive()
    }
}

impl Session {
    /// Authenticates to hosts, and stores their tokens on this host and on all cluster members.
    ///
    /// # Errors
    /// Returns an [`AuthError`] if any host fails, after it has stored the other tokens.
    pub(crate) fn authenticate(&self, request: &AuthRequest) -> Result {
        self.require_real_run()?;
        let former = self.host().known_hosts()?;
        let peer = |(name, dest_list): (String, Vec<Destination>)| RemoteHost {
            name,
            host: KnownHost { dest_list, token: String::new(), fingerprint: None },
        };
        let peers: Vec<RemoteHost> = request.hosts.clone().into_iter().map(peer).collect();
        let timeout = self.host().request_timeout.unwrap_or(AUTH_TIMEOUT);
        let fields = |_: &RemoteHost| {
            vec![("username", request.user.clone()), ("password", request.password.clone())]
        };
        let (mut tokens, mut failures) = (BTreeMap::new(), BTreeMap::new());
        run(send_to_all(&peers, Request::Auth, fields, timeout, |name, response| {
            let name = name.to_owned();
            match response {
                Ok(response) if !response.body.trim().is_empty() => {
                    let host = KnownHost {
                        dest_list: request.hosts.get(&name).cloned().unwrap_or_default(),
                        token: response.body.trim().to_owned(),
                        fingerprint: Some(response.fingerprint),
                    };
                    tokens.insert(name.clone(), host);
                    self.notify(HostProgress::Authorized { host: name });
                }
                Ok(_) => drop(failures.insert(name, AuthFailure::WrongPassword)),
                Err(error) => drop(failures.insert(name, AuthFailure::Request(error))),
            }
        }))?;
        if !tokens.is_empty() {
            self.host().update_known_hosts(tokens.clone(), Vec::new())?;
            self.share_tokens(&former, &tokens)?;
        }
        if failures.is_empty() {
            return Ok(());
        }
        Err(AuthError { user: request.user.clone(), failures }.into())
    }

    /// Sends new pcsd tokens to all cluster members. `former` holds the tokens known before, which
    /// are needed to reach the members.
    pub fn share_tokens(
        &self,
        former: &KnownHosts,
        tokens: &BTreeMap<String, KnownHost>,
    ) -> Result {
        let mut known = former.clone();
        known.change(tokens.clone(), &[]);
        let change =
            KnownHostsChange { known_hosts_add: tokens.clone(), known_hosts_remove: Vec::new() };
        self.send_known_hosts_change(&known, &change)
    }

    /// Sends a change to the list of known hosts to each cluster member that has a token in
    /// `known`. Does nothing if this host is not in a cluster.
    pub fn send_known_hosts_change(&self, known: &KnownHosts, change: &KnownHostsChange) -> Result {
        self.require_real_run()?;
        let Ok(conf) = self.host().corosync_conf() else { return Ok(()) };
        let member = |name: String| {
            known.known_hosts.get(&name).map(|host| RemoteHost { name, host: host.clone() })
        };
        let members: Vec<RemoteHost> = node_names(&conf).into_iter().filter_map(member).collect();
        let fields = vec![("data_json", to_json(change)?)];
        let responses =
            self.host().request_all(&members, Request::KnownHostsChange, &fields, LOCAL_TIMEOUT)?;
        for (host, response) in responses {
            if let Err(error) = response {
                self.notify(HostProgress::TokensNotShared { host, error });
            }
        }
        Ok(())
    }
}
