//! Checks the set-up of GFS2, OCFS2, shared volume groups and cluster MD.

mod arrays;
mod dependencies;
#[cfg(test)]
mod tests;

use cib::Element;
use pcs::cluster::protocol::StorageFacts;
use pcs::shared_storage::{FileSystemType, Locking, Mismatch, Role, is_cloned};
use status::effective::effective;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use self::dependencies::{Dependencies, Relation, outermost};
use super::facts::Facts;

/// The largest cluster for which the vendors of GFS2 support the lock manager.
const NODES_MAX: usize = 16;

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut users = Role::all(&facts.cib);
    problems.extend(users.iter().filter_map(|(id, _)| mismatch(facts, id)));
    users.retain(|(id, role)| uses_dlm(facts, id, role));
    if users.is_empty() && facts.info.lockspaces.is_empty() {
        return problems;
    }
    problems.extend(properties(facts));
    problems.extend(limits(facts));
    problems.extend(arrays::check(facts));
    // Access lists can hide the resources and constraints that these checks look for.
    if !facts.is_filtered {
        problems.extend(dependencies(facts, &users));
    }
    for (node, report) in facts.reports().filter(|(node, _)| !facts.is_arbitrator(node)) {
        problems.extend(report.facts.storage.iter().flat_map(|host| software(node, host, &users)));
    }
    problems
}

/// Returns `true` if a resource certainly needs the lock manager, or provides it.
fn uses_dlm(facts: &Facts, id: &str, role: &Role) -> bool {
    match (role, facts.superblocks.get(id)) {
        // Most arrays are not clustered, and the configuration does not say which are.
        (Role::Raid, _) => false,
        (_, Some((_, superblock))) => matches!(superblock.locking, Locking::Dlm { .. }),
        (_, None) => true,
    }
}

fn of_resource(kind: ProblemKind, severity: Severity, id: &str, message: Text) -> Problem {
    Problem::new(kind, severity, Subject::Resource(id.to_owned()), message)
}

fn setting(severity: Severity, message: impl Into<Text>, remedy: Remedy) -> Problem {
    Problem::new(ProblemKind::SharedStorageSetting, severity, Subject::Cluster, message)
        .with_remedy(remedy)
}

fn mismatch(facts: &Facts, id: &str) -> Option<Problem> {
    let (path, superblock) = facts.superblocks.get(id)?;
    let mismatch = superblock.mismatch(&facts.info.cluster_name)?;
    let is_intended = matches!(mismatch, Mismatch::Local { .. }) && !is_cloned(&facts.cib, id);
    (!is_intended).then(|| mismatch.problem(id, path))
}

fn properties(facts: &Facts) -> Vec<Problem> {
    let mut problems = Vec::new();
    let set = |advice, pair| Remedy::run(advice, ["pcs", "property", "set", pair]);
    if !facts.status.fencing {
        let message = "shared storage needs fencing: without it, each mount is refused, and the \
                       loss of a node pauses locking until you confirm that it is off";
        let kind = ProblemKind::LockspaceWithoutFencing;
        let remedy = set("Switch fencing on", "stonith-enabled=true");
        problems.push(Problem { kind, ..setting(Severity::Critical, message, remedy) });
    }
    let policy = facts.property("no-quorum-policy").unwrap_or_else(|| "stop".to_owned());
    if matches!(policy.to_lowercase().as_str(), "stop" | "demote" | "ignore") {
        let message = text!(
            "no-quorum-policy is {policy}, but shared storage can neither be started nor stopped \
             without quorum: the attempt times out, and the node is fenced",
            policy = Text::quote(policy)
        );
        let remedy = set(
            "Freeze resources instead of stopping them when quorum is lost",
            "no-quorum-policy=freeze",
        );
        problems.push(setting(Severity::Warning, message, remedy));
    }
    problems
}

fn limits(facts: &Facts) -> Vec<Problem> {
    let mut problems = Vec::new();
    let count = facts.nodes().count();
    if count > NODES_MAX {
        let message = text!(
            "the cluster has {count} nodes, but shared storage is meant for {limit} at most",
            count,
            limit = NODES_MAX
        );
        let remedy = Remedy::manual("Limit its clones with clone-max and location constraints");
        problems.push(setting(Severity::Warning, message, remedy));
    }
    if facts.info.nodes.iter().any(|node| node.addresses.len() > 1) {
        let message = "the lock manager uses only the first link (TCP port 21064, not encrypted): \
                       if that link fails, locking hangs although no node is lost";
        let remedy = Remedy::manual("Make that link redundant with bonding, and keep it private");
        problems.push(setting(Severity::Notice, message, remedy));
    }
    problems
}

fn dependencies(facts: &Facts, users: &[(&str, Role)]) -> Vec<Problem> {
    let cib = &facts.cib;
    let (daemons, users): (Vec<_>, Vec<_>) = users.iter().partition(|one| one.1 == Role::Controld);
    let Some((daemon, _)) = daemons.first() else {
        return Vec::from_iter(users.first().map(|(id, _)| no_controld(id)));
    };
    let mut problems = Vec::from_iter(clone_problem(cib, daemon, true));
    let graph = Dependencies::of(cib);
    let mut checked = vec![outermost(cib, daemon)];
    for (id, _) in users {
        let (own, needed) = (outermost(cib, id), outermost(cib, daemon));
        if !checked.contains(&own) {
            checked.push(own);
            problems.extend(clone_problem(cib, id, false));
        }
        let lacks = |relation| !daemons.iter().any(|(one, _)| graph.connects(relation, id, one));
        let (fault, advice, command) = if own == needed && lacks(Relation::Order) {
            let group = cib::resources::parent(cib, daemon).and_then(Element::id).unwrap_or(own);
            let first =
                cib::resources::parent(cib, id).into_iter().flat_map(cib::resources::members);
            let first = first.filter_map(Element::id).next().unwrap_or(id);
            (
                "start before",
                "Move it",
                vec!["resource", "group", "add", group, daemon, "--before", first],
            )
        } else if lacks(Relation::Order) {
            (
                "start before",
                "Order them",
                vec!["constraint", "order", "start", needed, "then", own],
            )
        } else if lacks(Relation::Colocation) {
            let command = vec!["constraint", "colocation", "add", own, "with", needed];
            ("run on a node without", "Colocate them", command)
        } else {
            continue;
        };
        let remedy = Remedy::run(advice, ["pcs"].into_iter().chain(command));
        // One constraint serves all members of a group.
        if problems.iter().all(|known| known.remedy.as_ref() != Some(&remedy)) {
            let message = text!(
                "{id} needs dlm_controld, but can {fault} {daemon}",
                id = Text::resource(id),
                fault,
                daemon = Text::resource(daemon)
            );
            problems.push(dependency(Severity::Warning, id, message, remedy));
        }
    }
    problems
}

fn dependency(severity: Severity, id: &str, message: Text, remedy: Remedy) -> Problem {
    of_resource(ProblemKind::SharedStorageDependency, severity, id, message).with_remedy(remedy)
}

fn no_controld(user: &str) -> Problem {
    let message =
        text!("{user} needs dlm_controld, but no resource runs it", user = Text::resource(user));
    let command = "pcs resource create dlm ocf:pacemaker:controld op monitor interval=30s \
                   on-fail=fence clone meta interleave=true --future";
    dependency(Severity::Critical, user, message, Remedy::run("Add one", command.split(' ')))
}

/// Checks that a resource is in an anonymous, interleaved clone. Unless `needs_clone` is set, a
/// resource without a clone passes.
fn clone_problem(cib: &Element, id: &str, needs_clone: bool) -> Option<Problem> {
    let top = outermost(cib, id);
    let is_set = |name| {
        let value = effective(cib, pcs::resource::find(cib, top)?, "meta_attributes", name)?;
        Some(model::is_true(&value))
    };
    let meta = |advice, pair| Remedy::run(advice, ["pcs", "resource", "meta", top, pair]);
    let (message, remedy) = if !is_cloned(cib, id) {
        let command = ["pcs", "resource", "clone", top, "meta", "interleave=true"];
        let message = text!(
            "{id} is not cloned, so only one node can use shared storage",
            id = Text::resource(id)
        );
        needs_clone.then(|| (message, Remedy::run("Clone it", command)))?
    } else if is_set("globally-unique") == Some(true) {
        let message = text!(
            "{top} is globally unique, but {id} must be the same on each node",
            top = Text::resource(top),
            id = Text::resource(id)
        );
        (message, meta("Make it anonymous", "globally-unique=false"))
    } else if is_set("interleave") != Some(true) {
        let message = text!(
            "{top} is not interleaved, so a start or stop on one node can restart the shared \
             storage on all nodes",
            top = Text::resource(top)
        );
        (message, meta("Interleave it", "interleave=true"))
    } else {
        return None;
    };
    Some(dependency(Severity::Warning, top, message, remedy))
}

fn software(node: &str, host: &StorageFacts, users: &[(&str, Role)]) -> Vec<Problem> {
    let mounts =
        |kind| users.iter().any(|one| matches!(&one.1, Role::FileSystem(own) if own.kind == kind));
    let has_lvm = users.iter().any(|one| matches!(one.1, Role::Lvmlockd | Role::VolumeGroup(_)));
    let problem = |message: Text, advice: String| {
        let subject = Subject::Node(node.to_owned());
        Problem::new(ProblemKind::SharedStorageSoftware, Severity::Critical, subject, message)
            .with_remedy(Remedy::manual(advice))
    };
    let modules = host.missing_modules.iter().map(String::as_str).filter(|name| match *name {
        "dlm" => true,
        "gfs2" => mounts(FileSystemType::Gfs2),
        "ocfs2" | "ocfs2_stack_user" => mounts(FileSystemType::Ocfs2),
        _ => false,
    });
    let modules: Vec<&str> = modules.collect();
    let mut problems = Vec::new();
    if !modules.is_empty() {
        let noun = if modules.len() == 1 { "module" } else { "modules" };
        problems.push(problem(
            text!(
                "the kernel of {node} ({kernel}) lacks the {noun} {modules}",
                node = Text::node(node),
                kernel = Text::quote(&host.kernel),
                noun,
                modules = Text::quote(modules.join(", "))
            ),
            "Install the kernel's extra modules, or boot a full kernel instead of a cloud kernel"
                .to_owned(),
        ));
    }
    for name in &host.missing_programs {
        let package = match name.as_str() {
            "lvmlockd" if has_lvm => "lvm2-lockd",
            "mount.ocfs2" if mounts(FileSystemType::Ocfs2) => "ocfs2-tools",
            _ => continue,
        };
        let message = text!(
            "{node} does not have the program {name}",
            node = Text::node(node),
            name = Text::quote(name)
        );
        problems.push(problem(message, format!("Install the package {package} on {node}")));
    }
    problems
}
