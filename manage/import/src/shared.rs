//! Merges a service that appears in several groups into one clone.
//!
//! Two resources for the same service would stop each other's instance. The clone runs the service
//! on all nodes, and the groups are colocated with it.

use std::collections::{BTreeMap, BTreeSet};

use action::{Action, NewClone};

use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::step::{Step, constraint};

/// The agents of system services. Two resources control the same service if they use the same one
/// of these agents with equal parameters.
const SERVICES: [&str; 4] = ["systemd:", "lsb:", "ocf:heartbeat:apache", "ocf:heartbeat:Xinetd"];

/// A service resource in a group.
struct Member {
    /// The index of the step that creates the resource.
    at: usize,
    id: String,
    group: String,
}

impl Member {
    /// If `step` creates a system service in a group, returns the agent and parameters that
    /// identify the service, and its `Member` entry.
    fn read(at: usize, step: &Step) -> Option<(String, Self)> {
        let Some(Action::ResourceCreate(request)) = step.action() else { return None };
        let (id, group) = new_member(step)?;
        if !SERVICES.iter().any(|service| request.agent.starts_with(service)) {
            return None;
        }
        let parameters = request.parameters.iter().map(|(name, value)| format!(" {name}={value}"));
        let service = request.agent.clone() + &parameters.collect::<String>();
        Some((service, Self { at, id, group }))
    }
}

/// If the step creates a resource in a group, returns the ids of both.
fn new_member(step: &Step) -> Option<(String, String)> {
    Some((step.created_id()?.to_owned(), step.group()?.to_owned()))
}

/// Formats names as `a, b and c`.
fn join_names(names: &[String]) -> String {
    match names {
        [before @ .., last] if !before.is_empty() => format!("{} and {last}", before.join(", ")),
        _ => names.concat(),
    }
}

/// Replaces resources in different groups that control the same service with one clone. Messages
/// for the user about this refer to the input location `place`.
pub(crate) fn merge_shared_services(place: &SourceLocation, plan: &mut Plan) {
    let mut services: BTreeMap<String, Vec<Member>> = BTreeMap::new();
    for (at, planned) in plan.steps.iter().enumerate() {
        if let Some((service, member)) = Member::read(at, &planned.step) {
            services.entry(service).or_default().push(member);
        }
    }
    let groups_of = |members: &[Member]| -> BTreeSet<String> {
        members.iter().map(|member| member.group.clone()).collect()
    };
    let all = services.values().filter(|members| groups_of(members).len() > 1).flatten();
    let shared_ids: BTreeSet<&String> = all.map(|member| &member.id).collect();
    // Collect each group's members that are not shared services, with the indices of the steps that
    // create them.
    let mut staying: BTreeMap<String, Vec<(usize, String)>> = BTreeMap::new();
    for (at, planned) in plan.steps.iter().enumerate() {
        if let Some((id, group)) =
            new_member(&planned.step).filter(|(id, _)| !shared_ids.contains(id))
        {
            staying.entry(group).or_default().push((at, id));
        }
    }
    let mut doubles = BTreeSet::new();
    let mut shared = Vec::new();
    for (service, members) in &services {
        if plan.is_full() {
            return;
        }
        let Some((first, others)) = members.split_first() else { continue };
        doubles.extend(others.iter().map(|other| other.at));
        let groups = groups_of(members);
        if groups.len() > 1 {
            if let Step::Action { action: Action::ResourceCreate(request), .. } =
                &mut plan.steps[first.at].step
            {
                (request.group, request.clone) = (None, Some(NewClone::default()));
            }
            let id = &first.id;
            let text = format!(
                "{} {} had {service}. It now runs on all nodes, and each group runs only where \
                 {id} runs",
                join_names(&Vec::from_iter(groups.clone())),
                if groups.len() == 2 { "both" } else { "all" }
            );
            plan.differs(place, text);
            let earlier = listed_before(members, &staying);
            if !earlier.is_empty() {
                let text = format!(
                    "{id} now starts before {}, although it was listed later; make it listen on \
                     all addresses, and keep its files on each node",
                    join_names(&earlier)
                );
                plan.manual_step(place, text);
            }
            shared.push((format!("{}-clone", first.id), groups));
        }
    }
    plan.retain(|at, _| !doubles.contains(&at));
    plan.at(place);
    tie_groups(&shared, plan);
}

/// Returns the resources of `staying` that come before one of `members` in its group.
fn listed_before(
    members: &[Member],
    staying: &BTreeMap<String, Vec<(usize, String)>>,
) -> Vec<String> {
    let last: BTreeMap<&String, usize> =
        members.iter().map(|member| (&member.group, member.at)).collect();
    let earlier = last.into_iter().flat_map(|(group, last)| {
        staying.get(group).into_iter().flatten().take_while(move |(at, _)| *at < last)
    });
    let mut earlier: Vec<&(usize, String)> = earlier.collect();
    earlier.sort();
    earlier.into_iter().map(|(_, id)| id.clone()).collect()
}

/// Makes the groups depend on the clone that has replaced one of their members.
fn tie_groups(shared: &[(String, BTreeSet<String>)], plan: &mut Plan) {
    let mut emptied = BTreeSet::new();
    for (clone, group) in shared.iter().flat_map(|(c, groups)| groups.iter().map(move |g| (c, g))) {
        if plan.has_members(group) {
            plan.push(constraint::together((None, group), (None, clone)));
            // The order is optional, because a restart of the clone on another node must not stop
            // this group.
            plan.push(constraint::order(
                ["start", clone],
                ["start", group],
                &[("kind", "Optional")],
            ));
        } else if !plan.is_missing(group) {
            // The shared service was the group's only member, so remove the steps that refer to the
            // group.
            emptied.insert(group.as_str());
        }
    }
    plan.retain(|_, step| !step.references().iter().any(|id| emptied.contains(id)));
}
