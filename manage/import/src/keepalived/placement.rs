//! Places a group on the node that keepalived would have made master, and arranges for its notify
//! scripts to run.
//!
//! Location rules and stickiness are enough for most VRRP instances. The other instances get a
//! clone of `ocf:systole:vrrp`, which computes the priority on each node.

use std::collections::{BTreeMap, BTreeSet};

use action::LocationScores;

use super::checks::{Checks, Source};
use super::commands::{NOTIFY_KEYS, Notifications};
use super::groups::Group;
use super::instances::{Instance, OWNER_PRIORITY};
use super::tracking::Subject;
use super::values::{NodeValue, for_all_nodes, join};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service;
use crate::step::{NewResource, constraint, options};

/// The stickiness that emulates `nopreempt`. It exceeds any difference between priorities.
const STICKINESS: u32 = 1_000;

/// The effect of a tracked check or file on a node's VRRP priority. With weight 0, a failure causes
/// the VRRP fault state.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct TrackEffect {
    source: Source,
    weight: i32,
    is_reversed: bool,
}

/// One node's keepalived settings for the VRRP instances that become one resource group.
#[derive(Debug)]
struct NodeConfig<'a> {
    /// The group's first VRRP instance, whose priority applies to the whole group.
    instance: &'a Instance,
    effects: Vec<TrackEffect>,
    nopreempt: bool,
    preempt_delay_ms: u64,
}

impl<'a> NodeConfig<'a> {
    /// Collects the checks and files that the group's VRRP instances track on one node. `column`
    /// selects the node, as an index into `group.members[0]`.
    fn read(group: &'a Group, column: usize, checks: &mut Checks<'_>, plan: &mut Plan) -> Self {
        let instance = &group.members[0][column];
        let file = instance.origin.file;
        let members = || group.members.iter().filter_map(|sides| in_file(sides, column, file));
        let sync = group.sync.iter().find(|sync| sync.origin.file == file);
        let of_sync = sync.iter().flat_map(|sync| &sync.tracked).map(|tracked| (tracked, false));
        let of_members =
            members().flat_map(|member| &member.tracked).map(|tracked| (tracked, true));
        let mut effects: Vec<TrackEffect> = Vec::new();
        let mut positions = BTreeMap::new();
        for (tracked, is_of_member) in of_members.chain(of_sync) {
            let Some(resolved) = checks.resolve(tracked, file, plan) else { continue };
            let is_restricted = is_of_member
                && sync.is_some_and(|sync| !sync.allows_weights)
                && matches!(tracked.subject, Subject::Script | Subject::File);
            if resolved.weight != 0 && (instance.priority == OWNER_PRIORITY || is_restricted) {
                let reason =
                    if is_restricted { "in a member of a sync group" } else { "with priority 255" };
                let text = format!(
                    "'{}' is not tracked, because keepalived ignored a weight {reason}",
                    tracked.name
                );
                plan.corrected(&tracked.place, text);
                continue;
            }
            plan.at(&tracked.place);
            let source = checks.source(&resolved, plan);
            let effect =
                TrackEffect { source, weight: resolved.weight, is_reversed: resolved.is_reversed };
            let at = *positions.entry(effect.source.clone()).or_insert(effects.len());
            match effects.get_mut(at) {
                None => effects.push(effect),
                Some(known) if effect.weight == 0 => *known = effect,
                Some(_) => {}
            }
        }
        let nopreempt = members().any(|member| member.nopreempt);
        let preempt_delay_ms = members().map(|member| member.preempt_delay_ms).max().unwrap_or(0);
        Self { instance, effects, nopreempt, preempt_delay_ms }
    }

    /// Returns `true` if location rules can express this node's priority. This requires that no
    /// file is tracked, the sum stays within VRRP's limits, and no preemption delay applies.
    fn fits_rules(&self) -> bool {
        let changes = || self.effects.iter().map(TrackEffect::change);
        let lowest = self.instance.priority + changes().filter(|change| *change < 0).sum::<i32>();
        let highest = self.instance.priority + changes().filter(|change| *change > 0).sum::<i32>();
        let has_file = self.effects.iter().any(|effect| matches!(effect.source, Source::File(_)));
        lowest >= 1
            && (highest < OWNER_PRIORITY || self.instance.priority == OWNER_PRIORITY)
            && !has_file
            && (self.nopreempt || self.preempt_delay_ms == 0)
    }

    fn value(&self, text: String) -> NodeValue<'a> {
        NodeValue { node: self.instance.origin.node.as_deref(), place: &self.instance.place, text }
    }

    /// Returns the value of the `track_file` parameter if `wants_files` is set, and of `track`
    /// otherwise.
    fn tracked(&self, wants_files: bool) -> String {
        join(self.effects.iter().filter_map(|effect| {
            let (Source::Check(name) | Source::File(name)) = &effect.source;
            let direction = if effect.is_reversed { ":reverse" } else { "" };
            let is_wanted = matches!(effect.source, Source::File(_)) == wants_files;
            is_wanted.then(|| format!("{name}:{}{direction}", effect.weight))
        }))
    }
}

/// Returns the definition of a VRRP instance that comes from the file with index `file`, among its
/// per-node definitions `sides`.
///
/// If that file holds several nodes, `column` selects one, because the nodes appear in the same
/// order for each instance.
fn in_file(sides: &[Instance], column: usize, file: usize) -> Option<&Instance> {
    let is_there = |side: &&Instance| side.origin.file == file;
    sides.get(column).filter(is_there).or_else(|| sides.iter().find(is_there))
}

impl TrackEffect {
    /// Returns the amount by which this entry changes the VRRP priority when it takes effect: its
    /// weight, negated for `reverse`.
    fn change(&self) -> i32 {
        if self.is_reversed { -self.weight } else { self.weight }
    }

    fn add_rule(&self, group: &str, plan: &mut Plan) {
        let Source::Check(id) = &self.source else { return };
        let (passes, fails) =
            (format!("check-{id} eq 1"), format!("not_defined check-{id} or check-{id} ne 1"));
        let (score, when) = match self.weight {
            0 if self.is_reversed => {
                ("-INFINITY".to_owned(), format!("not_defined check-{id} or {passes}"))
            }
            0 => ("-INFINITY".to_owned(), fails),
            1.. => (self.change().to_string(), passes),
            _ => (self.change().to_string(), fails),
        };
        rule(group, "score", &score, &when, plan);
    }
}

fn rule(group: &str, option: &str, score: &str, when: &str, plan: &mut Plan) {
    plan.push(constraint::rule(group, &[(option, score)], when));
}

/// Adds an optional order constraint, so that `then` waits for `first` only if both are scheduled
/// together.
fn order(first: [&str; 2], then: [&str; 2], is_symmetrical: bool, plan: &mut Plan) {
    let mut options = vec![("kind", "Optional")];
    options.extend((!is_symmetrical).then_some(("symmetrical", "false")));
    plan.push(constraint::order(first, then, &options));
}

/// Creates the checks, rules and notify scripts of the group `id`. `nodes` lists all nodes that
/// have a file.
pub(super) fn create(
    id: &str,
    group: &Group,
    nodes: &[String],
    checks: &mut Checks<'_>,
    plan: &mut Plan,
) {
    let columns = 0..group.members[0].len();
    let sides: Vec<NodeConfig<'_>> =
        columns.map(|column| NodeConfig::read(group, column, checks, plan)).collect();
    let first = &sides[0];
    plan.at(&first.instance.place);
    let sets: Vec<BTreeSet<&TrackEffect>> =
        sides.iter().map(|side| side.effects.iter().collect()).collect();
    // A `nopreempt` group with checks needs the `ocf:systole:vrrp` agent to choose its node. With
    // location rules alone, it would start on the node whose checks finish first, and stay there.
    let needs_election = first.nopreempt
        && !check_clones(&sides).is_empty()
        && sides.iter().all(|side| side.instance.origin.node.is_some());
    let fits_rules = !group.has_notify_scripts()
        && !needs_election
        && sets.iter().all(|set| *set == sets[0])
        && sides.iter().all(|side| side.fits_rules() && side.nopreempt == first.nopreempt);
    let stays = fits_rules && first.nopreempt;
    service::set_stickiness(id, if stays { STICKINESS } else { 0 }, plan);
    // Even if `ocf:systole:vrrp` computes the priority, use a location rule for a check with weight
    // 0 that all nodes track, because a rule reacts slightly sooner than that agent.
    let is_rule = |effect: &&TrackEffect| {
        fits_rules || (effect.weight == 0 && sets.iter().all(|set| set.contains(effect)))
    };
    for effect in first.effects.iter().filter(is_rule) {
        effect.add_rule(id, plan);
    }
    if fits_rules {
        let scores = sides.iter().filter_map(|side| {
            Some((side.instance.origin.node.as_deref()?, side.instance.priority.to_string()))
        });
        let scores: BTreeMap<&str, String> = scores.collect();
        if !scores.is_empty() {
            plan.push(LocationScores {
                resource: id.to_owned(),
                scores: options(scores),
                ..Default::default()
            });
        }
    } else {
        create_agents(id, group, &sides, plan);
    }
    report_nodes(id, group, &sides, nodes, plan);
}

fn check_clones(sides: &[NodeConfig<'_>]) -> BTreeSet<String> {
    let sources = sides.iter().flat_map(|side| &side.effects).map(|effect| &effect.source);
    let clones = sources.filter_map(|source| match source {
        Source::Check(id) => Some(format!("{id}-clone")),
        Source::File(_) => None,
    });
    clones.collect()
}

/// Bans the group from nodes whose keepalived.conf lacks its VRRP instance, and reports priorities
/// that cannot be imported.
fn report_nodes(
    id: &str,
    group: &Group,
    sides: &[NodeConfig<'_>],
    nodes: &[String],
    plan: &mut Plan,
) {
    for instance in sides.iter().map(|side| side.instance).filter(|side| side.origin.node.is_none())
    {
        let master = if instance.is_master { " (the master)" } else { "" };
        let text = format!(
            "the node with priority {}{master} is unknown. Give its name with 'pcs import \
             NODE={}', or run: pcs constraint location {id} prefers NODE={}",
            instance.priority, instance.place.file, instance.priority
        );
        plan.manual_step(&instance.place, text);
    }
    let named: Option<Vec<&String>> =
        sides.iter().map(|side| side.instance.origin.node.as_ref()).collect();
    for node in
        nodes.iter().filter(|node| named.as_ref().is_some_and(|named| !named.contains(node)))
    {
        plan.push(LocationScores { avoid: true, ..constraint::prefer(id, node, "INFINITY") });
        let text = format!(
            "the file of {node} does not have '{}', so that instance never runs on {node}",
            sides[0].instance.name
        );
        plan.manual_step(&sides[0].instance.place, text);
    }
    let best = |sides: &[Instance]| {
        sides.iter().max_by_key(|side| side.priority).map(|side| side.origin.file)
    };
    for other in group.members.iter().filter(|other| best(other) != best(&group.members[0])) {
        let text = format!(
            "'{}' prefers another node than '{}' in the same sync group; the priorities of the \
             latter are used",
            other[0].name, sides[0].instance.name
        );
        plan.differs(&other[0].place, text);
    }
}

/// One node's instance or sync group, with the data that its notify scripts need.
struct Notifier<'a> {
    name: &'a str,
    place: &'a SourceLocation,
    priority: i32,
    notifications: &'a Notifications,
}

/// Creates an `ocf:systole:vrrp` clone for each VRRP instance or sync group with notify scripts.
/// One clone also publishes each node's priority for the group's location rule, based on the first
/// instance.
fn create_agents(id: &str, group: &Group, sides: &[NodeConfig<'_>], plan: &mut Plan) {
    let has_scripts =
        |member: &[Instance]| member.iter().any(|side| !side.notifications.is_empty());
    let sync_has_scripts = group.sync.iter().any(|sync| !sync.notifications.is_empty());
    let sync_scores =
        sync_has_scripts && group.sync.len() == sides.len() && !has_scripts(&group.members[0]);
    for (at, member) in group.members.iter().enumerate() {
        let notifiers = sides.iter().enumerate().map(|(column, side)| {
            let Instance { name, place, priority, notifications, .. } =
                in_file(member, column, side.instance.origin.file)?;
            Some(Notifier { name, place, priority: *priority, notifications })
        });
        let role = Role { scores: at == 0 && !sync_scores, is_sync_group: false };
        if role.scores || has_scripts(member) {
            create_agent(id, role, sides, &notifiers.collect::<Vec<_>>(), plan);
        }
    }
    if sync_has_scripts {
        let notifiers = sides.iter().map(|side| {
            let sync =
                group.sync.iter().find(|sync| sync.origin.file == side.instance.origin.file)?;
            let (place, notifications) = (&sync.place, &sync.notifications);
            Some(Notifier {
                name: &sync.name,
                place,
                priority: side.instance.priority,
                notifications,
            })
        });
        let role = Role { scores: sync_scores, is_sync_group: true };
        create_agent(id, role, sides, &notifiers.collect::<Vec<_>>(), plan);
    }
}

/// The options of an `ocf:systole:vrrp` clone: whether it publishes the node's priority as a
/// location score, and whether it stands for a sync group.
#[derive(Clone, Copy)]
struct Role {
    scores: bool,
    is_sync_group: bool,
}

/// Creates one `ocf:systole:vrrp` clone and its constraints. `notifiers` has one entry for each of
/// `sides`.
fn create_agent(
    group: &str,
    role: Role,
    sides: &[NodeConfig<'_>],
    notifiers: &[Option<Notifier<'_>>],
    plan: &mut Plan,
) {
    let Some(first) = notifiers.iter().flatten().next() else { return };
    plan.at(first.place);
    let id = plan.id(&format!("{}-state", first.name));
    let attribute = format!("score-{group}");
    let resource = NewResource::new(&id, "ocf:systole:vrrp")
        .parameters(role.scores.then_some(("attribute", &attribute)))
        .parameters(role.is_sync_group.then_some(("sync_group", "true")))
        .parameters(parameters(role, sides, notifiers, plan));
    plan.push(resource.in_promotable_clone(&[]));
    let clone = format!("{id}-clone");
    if role.scores {
        rule(group, "score", "-INFINITY", &format!("not_defined {attribute}"), plan);
        rule(group, "score-attribute", &attribute, &format!("defined {attribute}"), plan);
    }
    plan.push(constraint::together((Some("Promoted"), &clone), (None, group)));
    for check in check_clones(sides) {
        order(["start", &check], ["start", &clone], true, plan);
    }
    order(["start", &clone], ["start", group], false, plan);
    order(["stop", group], ["demote", &clone], false, plan);
    plan.push(constraint::order(
        ["start", group],
        ["promote", &clone],
        &[("symmetrical", "false")],
    ));
}

fn parameters(
    role: Role,
    sides: &[NodeConfig<'_>],
    notifiers: &[Option<Notifier<'_>>],
    plan: &mut Plan,
) -> Vec<(String, String)> {
    let mut all = Vec::new();
    let mut add = |name: &str, text: &dyn Fn(&NodeConfig<'_>, &Notifier<'_>) -> String| {
        let values = sides.iter().zip(notifiers).map(|(side, notifier)| match notifier {
            Some(notifier) => {
                NodeValue { place: notifier.place, ..side.value(text(side, notifier)) }
            }
            None => side.value(String::new()),
        });
        all.extend(for_all_nodes(name, values, plan).map(|value| (name.to_owned(), value)));
    };
    let is_named = sides.iter().all(|side| side.instance.origin.node.is_some());
    add("priority", &|side, own| match (&side.instance.origin.node, sides.len()) {
        // Only one node's file was imported, so set the priority for that node alone. The other
        // nodes keep the default.
        (Some(node), 1) => format!("@{node}={}", own.priority),
        _ if is_named => own.priority.to_string(),
        // Leave the priority unset, because it is unknown which node each file belongs to.
        // `report_nodes` asks the user to name them.
        _ => String::new(),
    });
    add("track", &|side, _| side.tracked(false));
    add("track_file", &|side, _| side.tracked(true));
    if role.scores {
        add("nopreempt", &|side, _| if side.nopreempt { "true".to_owned() } else { String::new() });
        add("preempt_delay", &|side, _| match side.preempt_delay_ms {
            0 => String::new(),
            ms => std::time::Duration::from_millis(ms).as_secs_f64().to_string(),
        });
    }
    let scripts = || notifiers.iter().flatten().flat_map(|own| own.notifications);
    if scripts().any(|(key, _)| key == "notify") {
        add("name", &|_, own| own.name.to_owned());
    }
    let address = sides[0].instance.addresses.first().filter(|_| scripts().next().is_some());
    add("address", &|_, _| address.map(|line| line.ip.to_string()).unwrap_or_default());
    let users: BTreeSet<&String> = scripts().map(|(_, script)| &script.user).collect();
    for key in NOTIFY_KEYS {
        add(key, &|_, own| {
            own.notifications.get(key).map(|script| script.line.clone()).unwrap_or_default()
        });
        if users.len() > 1 {
            let user =
                |own: &Notifier<'_>| own.notifications.get(key).map(|script| script.user.clone());
            add(&format!("{key}_user"), &|_, own| user(own).unwrap_or_default());
        }
    }
    if let (Some(user), 1) = (users.first(), users.len()) {
        add("user", &|_, _| (*user).clone());
    }
    all
}
