//! Creates a cluster. This host must already be authenticated to the hosts of the new cluster.

use std::collections::BTreeSet;
use std::net::ToSocketAddrs as _;
use std::time::Duration;

use corosync_conf::{Conf, Document};
use pcs::cluster::config;
use pcs::cluster::known_hosts::{DEFAULT_PORT, KnownHosts};
use pcs::cluster::protocol::{FileKind, Request};
use pcs::cluster::setup::{NewNode, Setup, corosync_conf};

use super::{Fields, HostAction, HostProgress, HostsError, new_key, new_uuid, node_names, peers};
use crate::plan::{FileChanges, HostStep};
use crate::{Result, Session};

/// A request to create a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SetupRequest {
    /// The name, nodes and options of the new cluster. A node without addresses gets the address
    /// stored in `known-hosts`.
    pub setup: Setup,
    /// `true` to leave the cluster without a UUID if `setup` has none, instead of generating one.
    pub without_uuid: bool,
    /// `true` to accept unknown or questionable options, and to destroy any cluster that the hosts
    /// are already in.
    pub force: bool,
    /// `true` to overwrite the file that [`ConfFile::Detached`](crate::ConfFile::Detached) names,
    /// if it exists.
    pub overwrite: bool,
    /// `true` to make the cluster start at boot.
    pub enable: bool,
    pub start: bool,
    /// The time to wait for the started nodes to join, or `None` not to wait.
    pub wait: Option<Duration>,
}

impl Session {
    /// Creates a cluster, and returns its corosync.conf. All checks run before the first change.
    ///
    /// With [`ConfFile::Detached`](crate::ConfFile::Detached), only writes that file.
    pub(crate) fn set_up_cluster(&mut self, request: &SetupRequest) -> Result<Document> {
        let known = self.host().known_hosts()?;
        if self.host().conf_file.is_detached() {
            let conf = self.new_conf(request, &known)?;
            let path = self.host().corosync_conf_path();
            if path.exists() && !request.overwrite {
                return Err(HostsError::ConfExists { path }.into());
            }
            self.write_detached("", &conf)?;
            return Ok(conf);
        }
        let hosts: Vec<String> = request.setup.nodes.iter().map(|node| node.name.clone()).collect();
        let peers = peers(&known, &hosts)?;
        let conf = self.new_conf(request, &known)?;
        self.check_new_hosts(&peers, request.force)?;
        if self.plan_on_hosts(|| steps(request, &hosts, &conf)) {
            return Ok(conf);
        }
        let keys =
            [(FileKind::CorosyncAuthkey, new_key()?), (FileKind::PacemakerAuthkey, new_key()?)];
        // corosync.conf is written last, because its presence makes a host a member.
        self.prepare_hosts(&peers, &known, &keys)
            .and_then(|()| self.write_first_conf(&peers, &conf.to_string(), None))
            .map_err(|cause| HostsError::SetupIncomplete {
                cause: Box::new(cause),
                is_forced: request.force,
            })?;
        // Drop any connection and cached configuration, because they belong to the cluster that was
        // just destroyed.
        self.disconnect();
        self.invalidate_cache();
        self.notify(HostProgress::SetUp);
        if request.enable {
            self.notify(HostProgress::Enabling { hosts: hosts.clone() });
            self.run_plain(&peers, HostAction::EnableNewCluster)?;
        }
        if request.start {
            self.notify(HostProgress::Starting { hosts });
            self.run_plain(&peers, HostAction::Start { all: true })?;
            self.await_nodes(&peers, request.wait)?;
        }
        Ok(conf)
    }

    /// Returns `true` if this host and all `nodes` have the corosync.conf of a cluster with this
    /// name and exactly these nodes, so that a repeated setup has nothing to write.
    pub(crate) fn has_cluster(&self, name: &str, nodes: &[String]) -> bool {
        let is_same = |conf: &Conf| {
            config::view(&conf.document).cluster_name == name
                && BTreeSet::from_iter(&node_names(conf)) == BTreeSet::from_iter(nodes)
        };
        let host = self.host();
        if !self.is_live() || !host.corosync_conf().is_ok_and(|conf| is_same(&conf)) {
            return false;
        }
        let responses = host.cluster_peers().and_then(|peers| {
            host.request_all(&peers, Request::GetCorosyncConf, &Fields::new(), host.timeout())
        });
        let has_same = |text: String| {
            corosync_conf::load(text.as_bytes(), "corosync.conf").is_ok_and(|conf| is_same(&conf))
        };
        responses.is_ok_and(|all| all.into_values().all(|response| response.is_ok_and(has_same)))
    }

    /// Validates the request, and returns the corosync.conf of the new cluster.
    pub(crate) fn new_conf(&self, request: &SetupRequest, known: &KnownHosts) -> Result<Document> {
        let mut setup = request.setup.clone();
        setup.nodes.iter_mut().for_each(|node| self.complete_address(node, known));
        if setup.uuid.is_none() && !request.without_uuid {
            setup.uuid = Some(new_uuid()?);
        }
        setup.unresolvable = unresolvable(&setup.nodes);
        self.validate(|reports| corosync_conf(&setup, request.force, reports))
    }

    /// If a node has no addresses, gives it the address stored in `known-hosts`, or else its name.
    pub(super) fn complete_address(&self, node: &mut NewNode, known: &KnownHosts) {
        if node.addresses.is_empty() {
            let address = known.address(&node.name).unwrap_or(&node.name).to_owned();
            node.addresses.push(address.clone());
            self.notify(HostProgress::DefaultAddress { host: node.name.clone(), address });
        }
    }
}

fn steps(request: &SetupRequest, hosts: &[String], conf: &Document) -> Vec<HostStep> {
    let hosts = || hosts.to_vec();
    let changes = FileChanges::between("", &conf.to_string());
    let mut steps = vec![
        HostStep::DestroyRemains { hosts: hosts() },
        HostStep::WriteNewKeys { hosts: hosts() },
        HostStep::WriteConf { hosts: hosts(), changes },
    ];
    steps.extend(request.enable.then(|| HostStep::Enable { hosts: hosts() }));
    steps.extend(request.start.then(|| HostStep::Start { hosts: hosts() }));
    steps
}

/// Returns the addresses that this host cannot resolve.
fn unresolvable(nodes: &[NewNode]) -> BTreeSet<String> {
    nodes
        .iter()
        .flat_map(|node| &node.addresses)
        .filter(|address| !address.is_empty())
        .filter(|address| (address.as_str(), DEFAULT_PORT).to_socket_addrs().is_err())
        .cloned()
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hosts::{ConfChange, Offline};
    use crate::plan::Nodes;
    use crate::{ConfFile, Error, Host, Source};

    fn detached(directory: &std::path::Path) -> (Session, SetupRequest) {
        let host = Host {
            paths: model::Paths::under(Some(directory.into())),
            conf_file: ConfFile::Detached(directory.join("corosync.conf")),
            ..Host::new("test")
        };
        let node = NewNode { name: "n1".to_owned(), addresses: vec!["192.0.2.1".to_owned()] };
        let setup = Setup { name: "c".to_owned(), nodes: vec![node], ..Setup::default() };
        let session = Session::new(Source::File(directory.join("cib.xml")), host);
        (session, SetupRequest { setup, ..SetupRequest::default() })
    }

    #[test]
    fn a_detached_file_is_planned_written_once_and_edited() {
        let directory = tempfile::tempdir().unwrap();
        let (mut session, request) = detached(directory.path());
        let path = session.host().corosync_conf_path();

        let plan = session.plan(|session| session.set_up_cluster(&request)).unwrap();
        assert!(matches!(&plan.hosts[..], [HostStep::WriteFile { .. }]) && !path.exists());

        let conf = session.set_up_cluster(&request).unwrap();
        assert_eq!(std::fs::read_to_string(&path).unwrap(), conf.to_string());
        let again = session.set_up_cluster(&request);
        assert!(matches!(again, Err(Error::Hosts(HostsError::ConfExists { .. }))));

        let mut rename = |name| {
            let edit = |conf: &mut _, reports: &mut _| {
                pcs::cluster::config::rename(conf, name, false, reports)
            };
            session.change_corosync_conf(Offline::Refuse, edit).unwrap()
        };
        assert_eq!(rename("c"), ConfChange::Unchanged);
        assert_eq!(rename("d"), ConfChange::Written(path));
    }

    #[test]
    fn an_operation_without_a_plan_sends_nothing_in_a_dry_run() {
        let directory = tempfile::tempdir().unwrap();
        let (mut session, _) = detached(directory.path());
        let refused = |result| matches!(result, Err(Error::Hosts(HostsError::DryRun)));
        assert!(refused(session.plan(|session| session.kill_cluster())));
        assert!(refused(session.plan(|session| session.enable_cluster(&Nodes::Local))));
        assert!(refused(session.plan(|session| session.reload_corosync_conf())));
    }
}
