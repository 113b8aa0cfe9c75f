//! The state machine of the replicated log: the configuration, a record for each node of whether it
//! may run resources, the tickets, the lockspaces, the record of drills and rolling restarts, and the
//! version of the entry format (feature level).
//!
//! `committed` is the CIB according to the log. The head is that CIB plus this leader's uncommitted
//! proposals, so each change is built and validated on the CIB it will be applied to. A node that
//! loses leadership drops its head.
//!
//! Each entry has the digest of the CIB it is based on. If that base was never committed, all
//! replicas skip the entry. This depends only on digests from the log, never on a replica's own
//! data. A replica that fails to apply an entry with a matching base has diverged, and stops.
//!
//! Entries are JSON, because the same type writes and reads them, and an administrator can inspect
//! the log with `strings`. Messages between processes of different versions use protobuf.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use cib::Element;
use cib::tree_digest::{TreeDigests, is_tree_digest};
use crmd::core::entry::{ConfigPatch, Entry, NodeRecord, RecordState};
use model::NodeId;
use model::lockspace::{self as lockspaces, Table as LockspaceTable};
use status::procedure::{self, Ledger};

use super::tickets::{TicketTable, TicketTransition};

/// The level of this program, which includes the entries that it understands. A log starts at
/// [`TREE_DIGESTS`], and is raised to the level that all nodes have.
pub const FEATURE_LEVEL: u32 = model::feature::LEVEL;

/// The first version of the log entry format that identifies a CIB by a digest cached per subtree,
/// which does not get slower as the CIB grows.
const TREE_DIGESTS: u32 = 2;

/// An error from proposing or applying a log entry. A node that cannot apply an entry needs a
/// snapshot, and the other nodes continue.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The entry cannot be decoded.
    #[error("an entry of the configuration database cannot be read: {0}")]
    Unreadable(String),
    /// A patch does not apply to this node's CIB.
    #[error("a committed change cannot be applied to this node's configuration: {0}")]
    PatchFailed(String),
    /// The changed CIB cannot be serialized as XML.
    #[error("the configuration after this change cannot be written as XML: {0}")]
    Unwritable(String),
    /// After a change, this node's CIB differs from the leader's.
    #[error(
        "the configuration differs from the leader's after a change (digest {found}, not {wanted})"
    )]
    Differs {
        /// The digest of this node's CIB.
        found: String,
        /// The digest of the leader's CIB.
        wanted: String,
    },
}

/// The effect of a committed entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Applied {
    /// The configuration changed.
    Config,
    /// The entry was skipped, because it is based on a change that was never committed.
    Skipped,
    /// The record of whether the given node may run resources changed.
    Node(NodeId),
    /// The version of the log entry format changed.
    Level,
    /// The state of a ticket changed.
    Ticket(Box<TicketTransition>),
    /// The members of a lockspace changed, or the entry had no effect.
    Lockspace(Option<lockspaces::Transition>),
    /// A request about a drill or a rolling restart was applied, or no longer fits.
    Procedure(Result<(), procedure::Refusal>),
}

/// The replicated state that all voters agree on.
#[derive(Clone, Debug)]
pub struct Store {
    committed: Arc<Element>,
    /// The digest of `committed`, as recorded in the log.
    digest: String,
    /// An upper bound for the size of `committed` as XML.
    bytes: usize,
    /// This leader's uncommitted proposals, each based on the previous one.
    proposed: VecDeque<Proposed>,
    records: BTreeMap<NodeId, NodeRecord>,
    tickets: Arc<TicketTable>,
    lockspaces: Arc<LockspaceTable>,
    procedures: Arc<Ledger>,
    feature_level: u32,
    /// The previous CIB and the last applied change, kept until `take_change` is called.
    change: Option<(Arc<Element>, Arc<ConfigPatch>)>,
    /// The digest cache, shared so that cloning the store is cheap.
    digests: Arc<TreeDigests>,
}

/// A proposed CIB that is not committed yet.
#[derive(Clone, Debug)]
struct Proposed {
    document: Arc<Element>,
    /// The digest by which the committed entry is matched to this proposal.
    digest: String,
    bytes: usize,
}

/// The serialized form of a snapshot.
#[derive(Serialize, Deserialize)]
struct Snapshot {
    document: String,
    /// The digest of `document`, verified on restore.
    #[serde(default)]
    digest: String,
    records: Vec<NodeRecord>,
    /// The feature level if there are no tickets and have never been lockspaces.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    feature_level: Option<u32>,
    /// Otherwise, the feature level and the tickets. A version that would drop tickets or lockspaces
    /// then misses `feature_level`, and refuses the snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    with_tickets: Option<(u32, TicketTable)>,
    #[serde(default, skip_serializing_if = "model::is_default")]
    lockspaces: LockspaceTable,
    #[serde(default, skip_serializing_if = "model::is_default")]
    procedures: Ledger,
}

/// Returns the CIB with which every replicated log starts.
///
/// It is not stored in the log, so it must never change between versions, or existing logs would no
/// longer apply. New defaults must be written as ordinary changes.
pub fn empty_document() -> Element {
    Element::new("cib")
        .with("crm_feature_set", "3.20.5")
        .with("validate-with", "pacemaker-4.0")
        .with("epoch", "0")
        .with("num_updates", "0")
        .with("admin_epoch", "0")
        .with_child(
            Element::new("configuration")
                .with_child(Element::new("crm_config"))
                .with_child(Element::new("nodes"))
                .with_child(Element::new("resources"))
                .with_child(Element::new("constraints")),
        )
}

impl Default for Store {
    fn default() -> Self {
        Self::of(empty_document(), BTreeMap::new(), TREE_DIGESTS)
    }
}

impl Store {
    fn of(document: Element, records: BTreeMap<NodeId, NodeRecord>, feature_level: u32) -> Self {
        let (committed, proposed) = (Arc::new(document), VecDeque::new());
        let (digest, digests, bytes) = (String::new(), Arc::default(), 0);
        let mut store = Self {
            committed,
            digest,
            bytes,
            proposed,
            records,
            tickets: Arc::default(),
            lockspaces: Arc::default(),
            procedures: Arc::default(),
            feature_level,
            change: None,
            digests,
        };
        store.digest = store.digest_of(&Arc::clone(&store.committed));
        store
    }

    /// Returns the digest of `document`, computed as the log's current entry format
    /// (`feature_level`) requires.
    fn digest_of(&mut self, document: &Element) -> String {
        if self.feature_level < TREE_DIGESTS {
            return cib::digest::v2(document);
        }
        Arc::make_mut(&mut self.digests).digest(document)
    }

    /// Returns the digest of `document` in the same format as `like`.
    fn digest_like(&mut self, like: &str, document: &Element) -> String {
        if !is_tree_digest(like) {
            return cib::digest::v2(document);
        }
        Arc::make_mut(&mut self.digests).digest(document)
    }

    /// Returns `true` if the committed CIB has this digest.
    fn is_at(&mut self, digest: &str) -> bool {
        if is_tree_digest(digest) == is_tree_digest(&self.digest) {
            return digest == self.digest;
        }
        let committed = Arc::clone(&self.committed);
        self.digest_like(digest, &committed) == digest
    }

    /// Returns the committed configuration.
    pub fn committed(&self) -> &Arc<Element> {
        &self.committed
    }

    /// Returns the configuration including this leader's uncommitted proposals.
    pub fn head(&self) -> &Arc<Element> {
        self.proposed.back().map_or(&self.committed, |last| &last.document)
    }

    /// Returns an upper bound for the size of the CIB as XML, including uncommitted proposals.
    pub(super) fn bytes(&self) -> usize {
        self.proposed.back().map_or(self.bytes, |last| last.bytes)
    }

    /// Replaces the estimate that [`Store::bytes`] returns.
    pub(super) fn set_bytes(&mut self, bytes: usize) {
        *self.proposed.back_mut().map_or(&mut self.bytes, |last| &mut last.bytes) = bytes;
    }

    /// Takes the last applied change, together with the CIB before it.
    pub(super) fn take_change(&mut self) -> Option<(Arc<Element>, Arc<ConfigPatch>)> {
        self.change.take()
    }

    pub fn records(&self) -> &BTreeMap<NodeId, NodeRecord> {
        &self.records
    }

    pub(super) fn tickets(&self) -> &Arc<TicketTable> {
        &self.tickets
    }

    /// Returns the members of all lockspaces. Each change gives a new `Arc`.
    pub fn lockspaces(&self) -> &Arc<LockspaceTable> {
        &self.lockspaces
    }

    pub(super) fn procedures(&self) -> &Ledger {
        &self.procedures
    }

    /// Returns the version of the entry format that all nodes are known to understand.
    pub fn feature_level(&self) -> u32 {
        self.feature_level
    }

    /// Discards all uncommitted proposals after a change of leader or term.
    pub fn drop_head(&mut self) {
        self.proposed.clear();
    }

    /// Discards a rejected proposal and all later ones. Earlier proposals are kept.
    pub fn withdraw(&mut self, digest: &str) {
        if let Some(at) = self.proposed.iter().position(|proposed| proposed.digest == digest) {
            self.proposed.truncate(at);
        }
    }

    /// Builds the log entry that turns the latest proposed CIB into `document`, and records
    /// `document` as the latest proposal. Returns `None` if nothing changes.
    ///
    /// `document` must be derived from [`Store::head`].
    ///
    /// # Errors
    /// Returns an error if replicas could not reproduce `document` from the entry.
    pub fn propose(
        &mut self,
        mut document: Element,
        author: &str,
        client: &str,
        time: model::WallTime,
    ) -> Result<Option<ConfigPatch>, StoreError> {
        document.retain_children(|child| child.name() != "status");
        let head = Arc::clone(self.head());
        cib::versions::bump(&head, &mut document);
        if document == *head {
            return Ok(None);
        }
        if cib::versions::change_scope(&head, &document)
            == cib::versions::ChangeScope::Configuration
        {
            document.set("cib-last-written", written_at(time));
            document.set("update-origin", client.split('/').next().unwrap_or_default());
            document.set("update-client", client.split('/').nth(1).unwrap_or_default());
            document.set("update-user", author);
        }
        let (patch, document) = verified_patch(&head, document)?;
        let digest = self.digest_of(&document);
        let base = self.proposed.back().map_or(&self.digest, |last| &last.digest).clone();
        let bytes = self.bytes().saturating_add(patch.len());
        let entry = ConfigPatch {
            patch,
            base,
            digest: digest.clone(),
            author: author.to_owned(),
            client: client.to_owned(),
            time,
            continues: None,
            undoes: None,
        };
        self.proposed.push_back(Proposed { document: Arc::new(document), digest, bytes });
        Ok(Some(entry))
    }

    /// Applies a committed entry.
    ///
    /// # Errors
    /// Returns an error, and leaves the committed state unchanged, if the entry cannot be decoded
    /// or applied.
    pub fn apply(&mut self, data: &[u8]) -> Result<Applied, StoreError> {
        match decode(data)? {
            Entry::Config(change) => {
                let before = Arc::clone(&self.committed);
                let applied = self.apply_patch(&change)?;
                self.change = Some((before, Arc::new(change)));
                Ok(applied)
            }
            Entry::Node(record) => {
                let node = record.node;
                self.records.insert(node, record);
                Ok(Applied::Node(node))
            }
            Entry::FeatureLevel(level) => {
                self.feature_level = level;
                Ok(Applied::Level)
            }
            Entry::Ticket(entry) => {
                // Always make a new table, because its users notice a change by its address.
                let mut tickets = TicketTable::clone(&self.tickets);
                let transition = tickets.apply(entry);
                self.tickets = Arc::new(tickets);
                Ok(Applied::Ticket(Box::new(transition)))
            }
            Entry::Lockspace(entry) => Ok(Applied::Lockspace(self.apply_lockspace(&entry))),
            Entry::Procedure(entry) => {
                let entry = serde_json::from_value(entry);
                let entry = entry.map_err(|e| StoreError::Unreadable(e.to_string()))?;
                Ok(Applied::Procedure(Arc::make_mut(&mut self.procedures).apply(entry)))
            }
        }
    }

    fn apply_lockspace(&mut self, entry: &lockspaces::Entry) -> Option<lockspaces::Transition> {
        if let lockspaces::Entry::Request { node, boot, .. } = entry {
            // A node that would not be fenced must not join. A fenced node must not leave in order,
            // because its journal would not be replayed.
            let is_active =
                |one: &&NodeRecord| one.boot == *boot && one.state == RecordState::Active;
            self.records.get(node).filter(is_active)?;
        }
        let mut table = LockspaceTable::clone(&self.lockspaces);
        let transition = table.apply(entry)?;
        self.lockspaces = Arc::new(table);
        Some(transition)
    }

    fn apply_patch(&mut self, change: &ConfigPatch) -> Result<Applied, StoreError> {
        if !self.is_at(&change.base) {
            // If the skipped entry is this node's own proposal, discard all its proposals. Entries
            // arrive in order, so the CIB that they build on will never be committed.
            if self.proposed.iter().any(|own| own.digest == change.digest) {
                self.proposed.clear();
            }
            return Ok(Applied::Skipped);
        }
        // If this node proposed the change, reuse the CIB from its proposal instead of applying the
        // patch.
        let own = self.proposed.pop_front().filter(|first| first.digest == change.digest);
        let (document, bytes) = match own {
            Some(first) => (first.document, first.bytes),
            None => {
                // Discard this node's own proposals. They are based on a different CIB and will be
                // skipped.
                self.proposed.clear();
                let bytes = self.bytes.saturating_add(change.patch.len());
                (Arc::new(self.patched(change)?), bytes)
            }
        };
        (self.committed, self.bytes) = (document, bytes);
        self.digest.clone_from(&change.digest);
        if !is_tree_digest(&change.digest) {
            // Fall back to the older digest format. The leader that wrote this entry does not
            // support tree digests, and other nodes may not either.
            self.feature_level = self.feature_level.min(TREE_DIGESTS - 1);
        }
        Ok(Applied::Config)
    }

    fn patched(&mut self, change: &ConfigPatch) -> Result<Element, StoreError> {
        let patch = cib::parse(&change.patch).map_err(|e| StoreError::Unreadable(e.to_string()))?;
        let patched = cib::patch::apply(&self.committed, &patch)
            .map_err(|e| StoreError::PatchFailed(e.to_string()))?;
        check_digest(self.digest_like(&change.digest, &patched), &change.digest)?;
        Ok(patched)
    }

    /// Serializes the committed state.
    pub fn snapshot(&self) -> Vec<u8> {
        let needs_level_3 = !self.tickets.is_empty() || self.lockspaces.change() > 0;
        let snapshot = Snapshot {
            document: self.committed.to_xml(),
            digest: self.digest.clone(),
            records: self.records.values().cloned().collect(),
            feature_level: (!needs_level_3).then_some(self.feature_level),
            with_tickets: needs_level_3.then(|| (self.feature_level, (*self.tickets).clone())),
            lockspaces: (*self.lockspaces).clone(),
            procedures: (*self.procedures).clone(),
        };
        serde_json::to_vec(&snapshot).unwrap_or_default()
    }

    /// Replaces the state with a snapshot. Empty `data` gives the state of a new cluster.
    ///
    /// # Errors
    /// Returns an error, and leaves the store unchanged, if the snapshot is invalid.
    pub fn restore(&mut self, data: &[u8]) -> Result<(), StoreError> {
        if data.is_empty() {
            *self = Self::default();
            return Ok(());
        }
        let unreadable = |e: &dyn std::fmt::Display| StoreError::Unreadable(e.to_string());
        let snapshot: Snapshot = serde_json::from_slice(data).map_err(|e| unreadable(&e))?;
        let document = cib::parse(&snapshot.document).map_err(|e| unreadable(&e))?;
        let records = snapshot.records.into_iter().map(|record| (record.node, record)).collect();
        let (feature_level, tickets) = snapshot
            .with_tickets
            .or(snapshot.feature_level.map(|level| (level, TicketTable::default())))
            .ok_or_else(|| unreadable(&"the snapshot has no feature level"))?;
        let mut restored = Self::of(document, records, feature_level);
        restored.tickets = Arc::new(tickets);
        restored.lockspaces = Arc::new(snapshot.lockspaces);
        restored.procedures = Arc::new(snapshot.procedures);
        restored.bytes = snapshot.document.len();
        if !snapshot.digest.is_empty() {
            let document = Arc::clone(&restored.committed);
            check_digest(restored.digest_like(&snapshot.digest, &document), &snapshot.digest)?;
            restored.digest = snapshot.digest;
        }
        *self = restored;
        Ok(())
    }
}

fn check_digest(found: String, wanted: &str) -> Result<(), StoreError> {
    if found == wanted {
        return Ok(());
    }
    Err(StoreError::Differs { found, wanted: wanted.to_owned() })
}

/// Returns the serialized patch from `head` to `document`, and the CIB that replicas get by
/// applying that patch.
///
/// Verifies that the patch reproduces `document`, and falls back to a full replacement if it does
/// not.
fn verified_patch(head: &Element, document: Element) -> Result<(String, Element), StoreError> {
    let read = |text: &str| {
        let patch = cib::parse(text).map_err(|error| error.to_string())?;
        cib::patch::apply(head, &patch).map_err(|error| error.to_string())
    };
    let same =
        |made: &Element| *made == document || cib::digest::v2(made) == cib::digest::v2(&document);
    let patch = cib::patch::diff(head, &document);
    let text = patch.to_xml_compact();
    let problem = match read(&text) {
        Ok(made) if same(&made) => return Ok((text, made)),
        Ok(_) => "the patch gives a different configuration".to_owned(),
        Err(error) => error,
    };
    tracing::error!(
        "a change is replicated as a whole configuration, because its patch is faulty: {problem}"
    );
    let text = whole_document(patch, &document).to_xml_compact();
    match read(&text) {
        Ok(made) if same(&made) => Ok((text, made)),
        Ok(_) => Err(StoreError::Unwritable(problem)),
        Err(error) => Err(StoreError::Unwritable(error)),
    }
}

/// Returns a patch that replaces the whole CIB, with the version header of `patch`.
fn whole_document(mut patch: Element, document: &Element) -> Element {
    patch.retain_children(|child| child.name() == "version");
    let everything = Element::new("change").with("operation", "create").with("path", "");
    patch.with_child(everything.with_child(document.clone()))
}

/// Formats a time in UTC for `cib-last-written`, such as `Sat Nov 21 02:19:28 2026`.
fn written_at(time: model::WallTime) -> String {
    jiff::Timestamp::from_second(time.secs()).map_or_else(
        |_out_of_range| String::new(),
        |stamp| stamp.strftime("%a %b %e %H:%M:%S %Y").to_string(),
    )
}

/// Serializes a log entry.
pub fn encode(entry: &Entry) -> Vec<u8> {
    serde_json::to_vec(entry).unwrap_or_default()
}

pub(super) fn decode(data: &[u8]) -> Result<Entry, StoreError> {
    serde_json::from_slice(data).map_err(|e| StoreError::Unreadable(e.to_string()))
}

#[cfg(test)]
mod tests {
    use membership::raft::log_store::LogStore;

    use super::super::testing::Cluster;
    use super::*;

    fn with_property(document: &Element, name: &str) -> Element {
        let mut document = document.clone();
        let pair = Element::new("nvpair").with("id", name).with("name", name).with("value", "1");
        document.child_or_insert("configuration").child_or_insert("crm_config").push(pair);
        document
    }

    fn propose(store: &mut Store, name: &str) -> ConfigPatch {
        let document = with_property(store.head(), name);
        store.propose(document, "root", "n1/test", model::WallTime(0)).unwrap().unwrap()
    }

    fn bytes(change: &ConfigPatch) -> Vec<u8> {
        encode(&Entry::Config(change.clone()))
    }

    fn has(store: &Store, name: &str) -> bool {
        store.committed().find_id(name).is_some()
    }

    /// Starts a one-node cluster from a compressed log that the first release wrote.
    fn first_version(packed: &[u8]) -> Cluster {
        let directory = tempfile::tempdir().unwrap();
        let raft = directory.path().join("raft");
        std::fs::create_dir(&raft).unwrap();
        let mut file = std::fs::File::create(raft.join("log-0000000000000001")).unwrap();
        std::io::copy(&mut bzip2::read::BzDecoder::new(packed), &mut file).unwrap();
        let (_, recovered) = LogStore::open(directory.path()).unwrap();
        assert_eq!(recovered.torn, None);
        Cluster::reopened("ser1", recovered.state)
    }

    #[test]
    fn a_log_of_the_first_version_is_read_from_its_beginning() {
        let cluster = first_version(include_bytes!("../../tests/first-version/young.bz2"));
        let document = cluster.core(NodeId(1)).store().committed();
        for id in ["a", "g", "d-clone", "location-a-ser2-50", "order-a-g-mandatory", "fred", "t"] {
            assert!(document.find_id(id).is_some(), "{id} is lost: {}", document.to_xml());
        }
    }

    #[test]
    fn a_log_of_the_first_version_is_read_from_its_snapshot_and_goes_on() {
        let mut cluster = first_version(include_bytes!("../../tests/first-version/grown.bz2"));
        let node = NodeId(1);
        let value = |cluster: &Cluster, id: &str| {
            let document = cluster.core(node).store().committed();
            document.find_id(id).and_then(|pair| pair.get("value")).map(str::to_owned)
        };
        let tick = "cib-bootstrap-options-tick";
        assert_eq!(value(&cluster, "nodes-1-rack").as_deref(), Some("7"), "of the snapshot");
        assert_eq!(value(&cluster, tick).as_deref(), Some("end"), "of the last entry");
        let change = format!("<nvpair id=\"{tick}\" name=\"tick\" value=\"on\"/>");
        let change = cluster.change(node, &change);
        cluster.run(1_000);
        assert_eq!(cluster.code(change), Some(model::ExitCode::Ok));
        assert_eq!(value(&cluster, tick).as_deref(), Some("on"));
    }

    #[test]
    fn the_initial_document_is_the_same_as_in_the_first_version() {
        let first = "<cib crm_feature_set=\"3.20.5\" validate-with=\"pacemaker-4.0\" epoch=\"0\" \
            num_updates=\"0\" admin_epoch=\"0\"><configuration><crm_config/><nodes/><resources/>\
            <constraints/></configuration></cib>";
        assert_eq!(Store::default().committed().to_xml_compact(), first);
    }

    #[test]
    fn a_leader_and_its_followers_hold_the_same_after_each_entry() {
        let (mut leader, mut follower) = (Store::default(), Store::default());
        let changes = ["a", "b", "c"].map(|name| propose(&mut leader, name));
        for change in &changes {
            assert_eq!(leader.apply(&bytes(change)).unwrap(), Applied::Config);
            assert_eq!(follower.apply(&bytes(change)).unwrap(), Applied::Config);
            assert_eq!(leader.committed(), follower.committed());
        }
        assert_eq!(leader.head(), leader.committed());
        let mut restored = Store::default();
        restored.restore(&follower.snapshot()).unwrap();
        let next = propose(&mut leader, "d");
        assert_eq!(restored.apply(&bytes(&next)).unwrap(), Applied::Config);
        assert!(has(&restored, "d"));
    }

    #[test]
    fn a_refused_proposal_discards_only_the_proposals_based_on_it() {
        let mut leader = Store::default();
        let first = propose(&mut leader, "first");
        let refused = propose(&mut leader, "refused");
        let _on_it = propose(&mut leader, "on-it");
        leader.withdraw(&refused.digest);
        let next = propose(&mut leader, "next");
        let mut follower = Store::default();
        for change in [&first, &next] {
            assert_eq!(leader.apply(&bytes(change)).unwrap(), Applied::Config);
            assert_eq!(follower.apply(&bytes(change)).unwrap(), Applied::Config);
        }
        assert!(has(&follower, "first") && has(&follower, "next") && !has(&follower, "refused"));
    }

    #[test]
    fn a_lost_proposal_invalidates_only_one_later_change() {
        let mut leader = Store::default();
        propose(&mut leader, "lost");
        let on_lost = propose(&mut leader, "on-lost");
        assert_eq!(leader.apply(&bytes(&on_lost)).unwrap(), Applied::Skipped);
        let next = propose(&mut leader, "next");
        assert_eq!(leader.apply(&bytes(&next)).unwrap(), Applied::Config);
        assert!(has(&leader, "next") && !has(&leader, "lost"));
    }

    #[test]
    fn an_overtaken_change_is_passed_over_by_every_replica() {
        let (mut old, mut new) = (Store::default(), Store::default());
        let lost = propose(&mut old, "lost");
        let on_lost = propose(&mut old, "on-lost");
        let other = propose(&mut new, "other");
        let mut third = Store::default();
        for store in [&mut old, &mut new, &mut third] {
            assert_eq!(store.apply(&bytes(&other)).unwrap(), Applied::Config);
            assert_eq!(store.apply(&bytes(&lost)).unwrap(), Applied::Skipped);
            assert_eq!(store.apply(&bytes(&on_lost)).unwrap(), Applied::Skipped);
            assert!(has(store, "other") && !has(store, "lost") && !has(store, "on-lost"));
        }
        assert_eq!(old.head(), old.committed());
    }

    #[test]
    fn a_diverged_replica_fails_and_keeps_its_state() {
        let mut leader = Store::default();
        let change = propose(&mut leader, "a");
        let rot = Arc::new(with_property(&empty_document(), "rot"));
        let mut rotten = Store { committed: rot, ..Store::default() };
        let before = rotten.committed.clone();
        assert!(matches!(rotten.apply(&bytes(&change)), Err(StoreError::Differs { .. })));
        assert_eq!(rotten.committed, before);
        // A corrupt snapshot is rejected too.
        let text = String::from_utf8(leader.snapshot()).unwrap().replace("crm_config", "crm_conf");
        assert!(matches!(rotten.restore(text.as_bytes()), Err(StoreError::Differs { .. })));
        assert_eq!(rotten.committed, before);
    }

    #[test]
    fn entries_and_snapshots_of_the_previous_format_level_are_supported() {
        let earlier = || Store::of(empty_document(), BTreeMap::new(), TREE_DIGESTS - 1);
        let mut leader = earlier();
        let changes = ["a", "b"].map(|name| propose(&mut leader, name));
        assert!(changes.iter().all(|change| !is_tree_digest(&change.digest)));
        // A new store starts with the current entry format and must follow a leader that uses the
        // older one.
        let mut follower = Store::default();
        for change in &changes {
            assert_eq!(leader.apply(&bytes(change)).unwrap(), Applied::Config);
            assert_eq!(follower.apply(&bytes(change)).unwrap(), Applied::Config);
        }
        let mut restored = Store::default();
        restored.restore(&leader.snapshot()).unwrap();
        for mut next_leader in [follower, restored] {
            let next = propose(&mut next_leader, "c");
            assert!(!is_tree_digest(&next.digest), "who knows the level before only must follow");
            let mut third = leader.clone();
            assert_eq!(third.apply(&bytes(&next)).unwrap(), Applied::Config);
            assert!(has(&third, "c"));
        }
        assert!(is_tree_digest(&propose(&mut Store::default(), "a").digest));
    }

    #[test]
    fn the_whole_document_fallback_patch_yields_the_target_document() {
        let store = Store::default();
        let document = with_property(store.committed(), "a");
        let patch = cib::patch::diff(store.committed(), &document);
        let whole = whole_document(patch, &document);
        assert_eq!(cib::patch::apply(store.committed(), &whole).unwrap(), document);
    }
}
