//! Replaces the cluster key, and gives it to nodes that have missed a change.
//!
//! [`membership::key_change`] decides. This module sends its steps to the pcsd of each host.

use std::collections::BTreeMap;
use std::time::Duration;

use membership::heartbeat;
use membership::key_change::{Change, HostState, Key, Keys, Refusal, Survey};
use model::NodeId;
use model::feature::Feature;
use pcs::cluster::protocol::{FileKind, HostStatus, Request, StoredLog};

use super::error::KEY_LENGTHS;
use super::key_messages::{KeyChangeError, KeyProgress};
use super::key_takeover::{KeyHolder, Takeover};
use super::requests::names;
use super::{
    Fields, HostFailure, HostProgress, HostsError, Offline, RemoteHost, fill_random, run, to_json,
};
use crate::{Error, Result, Session};

impl From<KeyChangeError> for Error {
    fn from(error: KeyChangeError) -> Self {
        HostsError::from(error).into()
    }
}

/// The options of a key change.
#[derive(Clone, Copy, Debug)]
pub struct KeyOptions {
    pub offline: Offline,
    /// `true` to proceed even if a recovered node will replace the configuration in use.
    pub force: bool,
}

/// The nodes of corosync.conf, and those among them whose pcsd responds.
struct Nodes {
    names: BTreeMap<NodeId, String>,
    reached: Vec<RemoteHost>,
}

impl Nodes {
    fn is_reached(&self, name: &str) -> bool {
        self.reached.iter().any(|host| host.name == name)
    }

    fn absent(&self) -> Vec<String> {
        self.names.values().filter(|name| !self.is_reached(name)).cloned().collect()
    }

    fn explain(&self, refusal: Refusal) -> KeyChangeError {
        let name = |node| self.names.get(&node).cloned().unwrap_or_default();
        match refusal {
            Refusal::MayRun(node) => KeyChangeError::MayRun { node: name(node) },
            Refusal::TooFewHosts => KeyChangeError::TooFewHosts { absent: self.absent() },
            Refusal::ServesAlone => KeyChangeError::ServesAlone { absent: self.absent() },
            Refusal::NewerKeyOn(node) => KeyChangeError::NewerKeyOn { node: name(node) },
        }
    }
}

impl Session {
    /// Replaces the cluster key on all nodes. A running cluster keeps running.
    pub fn replace_key(&self, key: Vec<u8>, options: KeyOptions) -> Result {
        if !KEY_LENGTHS.contains(&key.len()) {
            return Err(HostsError::KeyLength { length: key.len() }.into());
        }
        let nodes = self.key_holders(options.offline)?;
        let (running, unknown) = self.running_nodes(&nodes.reached)?;
        if !unknown.is_empty() {
            return Err(HostsError::Requests(unknown).into());
        }
        if running.is_empty() {
            // Older versions support this, too.
            self.write_files(&nodes.reached, &[(FileKind::CorosyncAuthkey, key)])?;
        } else {
            let survey = self.survey_keys(&nodes)?;
            let change = Change::begin(&survey, Key(key), nonce()?);
            let change = change.map_err(|refusal| nodes.explain(refusal))?;
            self.check_takeover(&nodes, &survey, options.force)?;
            self.change_key(&nodes, change)?;
        }
        self.name_left_out(&nodes, true);
        Ok(())
    }

    /// Gives all nodes the newest key of this node, and so also finishes an interrupted change.
    pub fn sync_key(&self, options: KeyOptions) -> Result {
        let keys = self.local_keys()?;
        let nodes = self.key_holders(options.offline)?;
        let survey = self.survey_keys(&nodes)?;
        // The rules need only the rank of this host, which is the same for all hosts in its state.
        let own = keys.state(None);
        let is_like_own =
            |host: &HostState| (host.current, host.last_change) == (own.current, own.last_change);
        let alike = survey.hosts.iter().filter(|(_, host)| is_like_own(host));
        let source = alike.max_by_key(|(_, host)| host.is_quorate());
        let (source, _) = source.ok_or(KeyChangeError::NoLocalNode)?;
        let change = Change::sync(&survey, *source, &keys, nonce()?);
        let change = change.map_err(|refusal| nodes.explain(refusal))?;
        self.check_takeover(&nodes, &survey, options.force)?;
        // A repetition after a failure would no longer see the interrupted change.
        if change.abandons_key(&survey) {
            self.notify(HostProgress::Key(KeyProgress::Abandoned));
        }
        let keeps_old_keys = change.keeps_old_keys();
        self.change_key(&nodes, change)?;
        if keeps_old_keys {
            self.notify(HostProgress::Key(KeyProgress::OldKeysKept { absent: nodes.absent() }));
        } else {
            self.name_left_out(&nodes, false);
        }
        Ok(())
    }

    /// Fails if this host accepts several keys, because a new node would get only one of them.
    pub(super) fn require_one_key(&self) -> Result<(), HostsError> {
        let record = heartbeat::read_change_record(&self.host().paths);
        match record.map_err(KeyChangeError::from)?.keys.len() {
            0 | 1 => Ok(()),
            _ => Err(KeyChangeError::InProgress.into()),
        }
    }

    fn local_keys(&self) -> Result<Keys> {
        let keys = heartbeat::read_keys(&self.host().corosync_conf()?, &self.host().paths);
        Ok(keys.map_err(KeyChangeError::from)?)
    }

    fn key_holders(&self, offline: Offline) -> Result<Nodes> {
        let conf = self.host().corosync_conf()?;
        let names = conf.nodes.values().map(|node| (node.id, node.name.to_string())).collect();
        Ok(Nodes { names, reached: self.reachable(self.host().cluster_peers()?, offline)? })
    }

    fn survey_keys(&self, nodes: &Nodes) -> Result<Survey> {
        let outdated = self.nodes_without_feature(&nodes.reached, Feature::KeyChanges)?;
        if !outdated.is_empty() {
            return Err(KeyChangeError::Outdated { nodes: outdated }.into());
        }
        let (host, request) = (self.host(), Request::KeyState);
        let mut responses =
            host.request_all(&nodes.reached, request, &Fields::new(), host.timeout())?;
        let (mut survey, mut failures) = (Survey::default(), Vec::new());
        for (node, name) in &nodes.names {
            match responses.remove(name).map(|response| HostFailure::parse(name, response)) {
                Some(Ok(state)) => survey.hosts.extend([(*node, state)]),
                Some(Err(failure)) => failures.push(failure),
                None => survey.absent.extend([*node]),
            }
        }
        if failures.is_empty() { Ok(survey) } else { Err(HostsError::Requests(failures).into()) }
    }

    /// Fails, or warns with `force`, if one key for all hosts could let a recovered node replace the
    /// configuration that is in use.
    fn check_takeover(&self, nodes: &Nodes, survey: &Survey, force: bool) -> Result {
        let admits_all =
            |own: &HostState| survey.hosts.iter().all(|(node, other)| own.admits(*node, other));
        if survey.hosts.values().all(admits_all) {
            return Ok(());
        }
        let host = self.host();
        let fields = ["log", "in_service"].map(|flag| (flag, "1".to_owned())).to_vec();
        let mut responses =
            host.request_all(&nodes.reached, Request::Status, &fields, host.timeout())?;
        let mut hosts = Vec::new();
        for (id, name) in &nodes.names {
            let Some((keys, response)) = survey.hosts.get(id).zip(responses.remove(name)) else {
                continue;
            };
            let status: Option<HostStatus> = HostFailure::parse(name, response).ok();
            let unread = StoredLog::InUse { last_promotion: 0, is_read: false };
            let (log, serves) = status.map_or((unread, keys.is_quorate()), |status| {
                (status.log.unwrap_or(unread), status.in_service)
            });
            hosts.push(KeyHolder { id: *id, name, keys, log, serves });
        }
        match Takeover::find(&hosts) {
            Some(takeover) if force => {
                self.notify(HostProgress::Key(KeyProgress::Takeover(takeover)));
            }
            Some(takeover) => return Err(KeyChangeError::Takeover(takeover).into()),
            None => {}
        }
        Ok(())
    }

    fn change_key(&self, nodes: &Nodes, mut change: Change) -> Result {
        self.require_real_run()?;
        let (host, request) = (self.host(), Request::ChangeKey);
        while let Some(phase) = change.phase() {
            run(async { tokio::time::sleep(Duration::from_millis(phase.delay_ms())).await })?;
            let fields = vec![("data_json", to_json(&change.step())?)];
            let mut responses =
                host.request_all(&nodes.reached, request, &fields, host.timeout())?;
            let mut failures = Vec::new();
            for (node, name) in &nodes.names {
                match responses.remove(name) {
                    Some(Ok(_)) => change.confirm(*node),
                    Some(Err(error)) => failures.push(HostFailure::of_request(name, error)),
                    None => {}
                }
            }
            if change.phase() == Some(phase) {
                return Err(KeyChangeError::Unfinished { failures }.into());
            }
            let hosts = names(&nodes.reached);
            self.notify(HostProgress::Key(KeyProgress::Confirmed { phase, hosts }));
        }
        Ok(())
    }

    fn name_left_out(&self, nodes: &Nodes, is_new: bool) {
        for node in nodes.absent() {
            self.notify(HostProgress::Key(KeyProgress::LeftOut { node, is_new }));
        }
    }
}

fn nonce() -> Result<u64, HostsError> {
    let mut bytes = [0; 8];
    fill_random(&mut bytes)?;
    Ok(u64::from_be_bytes(bytes))
}
