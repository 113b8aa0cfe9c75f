//! One state of the model of views: the nodes, and the heartbeats between them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use corosync_conf::Transport;
use membership::core::beat::Heartbeat;
use membership::core::quorum::VoteRules;
use membership::core::{Effect, Event, Group, GroupConf, Identity, NodeConf};
use model::group::LinkId;
use model::{BootId, Incarnation, Monotonic, NodeId, View};

const TOKEN_MS: u64 = 1_000;

/// The time after the change within which the cluster must be quiescent.
const SETTLE_MS_MAX: u64 = 20 * TOKEN_MS;

/// The IDs of a sender and a receiver.
type Direction = (u32, u32);

#[derive(Clone)]
struct Packet {
    direction: Direction,
    heartbeat: Arc<Heartbeat>,
    /// The heartbeat's fingerprint.
    contents: u64,
}

#[derive(Clone, Default)]
pub(super) struct Cluster {
    now: Monotonic,
    changed_at: Monotonic,
    /// The time of the change, or of the last heartbeat with new contents.
    news_at: Monotonic,
    /// Each running node, with the time of its next tick.
    nodes: BTreeMap<u32, (Arc<Group>, Monotonic)>,
    wire: VecDeque<Packet>,
    /// The contents of the last heartbeat that arrived in each direction.
    received: BTreeMap<Direction, u64>,
    cut: Vec<Direction>,
    stalled: BTreeSet<Direction>,
    deviations_left: u8,
    /// The nodes that neither join nor are an end of the broken link.
    bystanders: Vec<u32>,
    had_quorum: bool,
    has_harmed_bystander: bool,
}

fn conf(nodes: u32) -> GroupConf {
    let node = |id| NodeConf {
        name: format!("n{id}").into(),
        named: true,
        votes: 1,
        arbitrator: false,
        addresses: [(LinkId(0), format!("n{id}"))].into(),
    };
    GroupConf {
        cluster_name: "model".into(),
        transport: Transport::Knet,
        nodes: (1..=nodes).map(|id| (NodeId(id), node(id))).collect(),
        rules: VoteRules::default(),
        token_ms: TOKEN_MS,
        version: 1,
        digest: 1,
        quorum_digest: 1,
    }
}

fn digest(write: impl FnOnce(&mut DefaultHasher)) -> u64 {
    let mut hasher = DefaultHasher::new();
    write(&mut hasher);
    hasher.finish()
}

impl Cluster {
    /// Returns a settled cluster at the moment when `joining` start or `cut` breaks.
    ///
    /// With both, the link was broken before, and its first sender is outside the view.
    pub(super) fn new(nodes: u32, joining: &[u32], cut: Vec<Direction>, deviations: u8) -> Self {
        let mut cluster = Self::default();
        let running = || (1..=nodes).filter(|id| !joining.contains(id));
        let outsider = cut.first().map(|(from, _)| *from).filter(|_| !joining.is_empty());
        running().filter(|id| Some(*id) != outsider).for_each(|id| cluster.start(id, nodes));
        cluster.settle();
        if let Some(id) = outsider {
            cluster.cut.clone_from(&cut);
            cluster.start(id, nodes);
            cluster.settle();
        }
        joining.iter().for_each(|id| cluster.start(*id, nodes));
        let is_end = |id: &u32| cut.iter().any(|(from, to)| from == id || to == id);
        Self {
            changed_at: cluster.now,
            news_at: cluster.now,
            bystanders: running().filter(|id| !is_end(id)).collect(),
            had_quorum: running().any(|id| cluster.view(id).is_some_and(|view| view.quorate)),
            cut,
            deviations_left: deviations,
            ..cluster
        }
    }

    fn settle(&mut self) {
        self.news_at = self.now;
        while !self.nodes.is_empty() && !self.is_quiescent() && !self.is_overdue() {
            self.wait_for_news();
            self.deliver_until_choice();
        }
    }

    fn start(&mut self, id: u32, nodes: u32) {
        let me = Identity {
            node: NodeId(id),
            boot: BootId(id.into()),
            incarnation: Incarnation(1),
            seed: id.into(),
            last_view: 0,
        };
        self.nodes.insert(id, (Arc::new(Group::new(me, conf(nodes), self.now)), self.now));
    }

    fn view(&self, id: u32) -> Option<&View> {
        self.nodes.get(&id)?.0.view()
    }

    fn handle(&mut self, id: u32, event: Event) {
        let Some((group, wake_at)) = self.nodes.get_mut(&id) else { return };
        let mut effects = Vec::new();
        Arc::make_mut(group).handle(self.now, event, &mut effects);
        *wake_at = group.wake_at(self.now);
        for effect in effects {
            match effect {
                Effect::Send { to, heartbeat, .. } => self.send(&to, heartbeat),
                Effect::View(view) if self.bystanders.contains(&id) => {
                    let has_all =
                        self.bystanders.iter().all(|id| view.members.contains_key(&NodeId(*id)));
                    self.has_harmed_bystander |= !has_all || (self.had_quorum && !view.quorate);
                }
                _ => {}
            }
        }
    }

    fn send(&mut self, receivers: &[NodeId], heartbeat: Heartbeat) {
        let contents = digest(|hasher| heartbeat.fingerprint(hasher));
        let heartbeat = Arc::new(heartbeat);
        for to in receivers {
            let direction = (heartbeat.from.0, to.0);
            if self.nodes.contains_key(&to.0) && !self.cut.contains(&direction) {
                self.wire.push_back(Packet {
                    direction,
                    heartbeat: Arc::clone(&heartbeat),
                    contents,
                });
            }
        }
    }

    /// Returns the position of the heartbeat that arrives next.
    fn next(&self) -> usize {
        self.wire.iter().position(|packet| !self.stalled.contains(&packet.direction)).unwrap_or(0)
    }

    fn is_news(&self, packet: &Packet) -> bool {
        self.received.get(&packet.direction) != Some(&packet.contents)
    }

    pub(super) fn may_deviate(&self) -> bool {
        self.deviations_left > 0
            && self.wire.get(self.next()).is_some_and(|packet| self.is_news(packet))
    }

    pub(super) fn deliver(&mut self) {
        let Some(packet) = self.wire.remove(self.next()) else { return };
        self.stalled.remove(&packet.direction);
        if self.received.insert(packet.direction, packet.contents) != Some(packet.contents) {
            self.news_at = self.now;
        }
        let heartbeat = Box::new(Arc::unwrap_or_clone(packet.heartbeat));
        self.handle(packet.direction.1, Event::HeartbeatReceived { link: LinkId(0), heartbeat });
    }

    pub(super) fn deliver_until_choice(&mut self) {
        while !self.wire.is_empty() && !self.may_deviate() {
            self.deliver();
        }
    }

    /// Uses up a deviation, and returns the direction of the next heartbeat.
    fn deviate(&mut self) -> Direction {
        self.deviations_left -= 1;
        self.news_at = self.now;
        self.wire[self.next()].direction
    }

    pub(super) fn delay(&mut self) {
        let direction = self.deviate();
        self.wire.make_contiguous().sort_by_key(|packet| packet.direction == direction);
    }

    pub(super) fn stall(&mut self) {
        let direction = self.deviate();
        self.stalled.insert(direction);
    }

    pub(super) fn lose(&mut self) {
        let direction = self.deviate();
        self.wire.remove(self.next());
        self.stalled.remove(&direction);
    }

    /// Lets time pass until a heartbeat has new contents, or the run ends.
    pub(super) fn wait_for_news(&mut self) {
        while !self.is_quiescent() && !self.is_overdue() {
            self.now = self.nodes.values().map(|(_, at)| *at).min().unwrap_or(self.now + TOKEN_MS);
            let due = self.nodes.iter().filter(|(_, (_, at))| *at <= self.now);
            for id in due.map(|(id, _)| *id).collect::<Vec<_>>() {
                self.handle(id, Event::Tick { late_ms: 0 });
            }
            while let Some(packet) = self.wire.front() {
                if self.is_news(packet) {
                    return;
                }
                self.deliver();
            }
        }
    }

    /// Returns `true` if nothing can change any more. Half a token timeout is enough to repeat a
    /// lost heartbeat and to notice a silent peer.
    pub(super) fn is_quiescent(&self) -> bool {
        self.wire.is_empty()
            && self.now.since(self.news_at) >= TOKEN_MS / 2
            && self.nodes.values().all(|(group, _)| group.is_at_rest(self.now))
    }

    pub(super) fn is_overdue(&self) -> bool {
        self.now.since(self.changed_at) > SETTLE_MS_MAX
    }

    /// Returns `true` if all members of each view have that view, no view spans the broken link,
    /// and the largest one lacks at most one end of that link.
    pub(super) fn is_agreed(&self) -> bool {
        let is_shared =
            |view: &View| view.members.keys().all(|member| self.view(member.0) == Some(view));
        let largest = self.nodes.keys().filter_map(|id| Some(self.view(*id)?.members.len())).max();
        self.nodes.keys().all(|id| self.view(*id).is_some_and(is_shared))
            && self.cut.iter().all(|(from, to)| self.view(*from) != self.view(*to))
            && largest == Some(self.nodes.len() - usize::from(!self.cut.is_empty()))
    }

    pub(super) fn has_harmed_bystander(&self) -> bool {
        self.has_harmed_bystander
    }
}

impl Hash for Cluster {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        for (group, _) in self.nodes.values() {
            group.fingerprint(self.now, hasher);
        }
        for packet in &self.wire {
            (packet.direction, packet.contents).hash(hasher);
        }
        (&self.received, &self.cut, &self.stalled, &self.bystanders, self.deviations_left)
            .hash(hasher);
        (self.has_harmed_bystander, self.is_quiescent(), self.is_overdue()).hash(hasher);
    }
}

impl PartialEq for Cluster {
    fn eq(&self, other: &Self) -> bool {
        digest(|hasher| self.hash(hasher)) == digest(|hasher| other.hash(hasher))
    }
}

impl fmt::Display for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ms, cut {:?}", self.now.since(self.changed_at), self.cut)?;
        for (id, view) in self.nodes.keys().filter_map(|id| Some((id, self.view(*id)?))) {
            let members: Vec<u32> = view.members.keys().map(|member| member.0).collect();
            write!(f, ", n{id} #{} {members:?}", view.number)?;
        }
        let Some(Packet { direction: (from, to), heartbeat, .. }) = self.wire.get(self.next())
        else {
            return Ok(());
        };
        let members: Vec<u32> = heartbeat.proposal.members.iter().map(|member| member.0).collect();
        write!(f, "; n{from} proposes #{} {members:?} to n{to}", heartbeat.proposal.number)
    }
}
