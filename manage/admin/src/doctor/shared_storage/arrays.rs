//! Checks that the hosts have the libraries that mdadm loads for a clustered array.

use pcs::shared_storage::{Role, is_cloned};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use crate::doctor::facts::Facts;

/// Each library with its package on Debian.
const PACKAGES: [(&str, &str); 2] = [("libcmap.so.4", "libcmap4"), ("libdlm_lt.so.3", "libdlm3")];

/// Takes the facts of a cluster that uses the lock manager.
pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    let is_clustered = |(id, role): &(&str, Role)| *role == Role::Raid && is_cloned(&facts.cib, id);
    let has_resource = Role::all(&facts.cib).iter().any(is_clustered);
    if !has_resource && !facts.info.lockspaces.iter().any(|one| is_array_lockspace(&one.name)) {
        return Vec::new();
    }
    let mut problems = Vec::new();
    for (node, report) in facts.reports().filter(|(node, _)| !facts.is_arbitrator(node)) {
        let Some(host) = &report.facts.storage else { continue };
        for (library, package) in PACKAGES {
            if !host.missing_libraries.iter().any(|name| name == library) {
                continue;
            }
            let message = text!(
                "{node} does not have the library {library}, without which mdadm cannot create a \
                 clustered array or add a disk to one",
                node = Text::node(node),
                library
            );
            let advice = format!("Install its package on {node}; on Debian that is {package}");
            let (kind, subject) = (ProblemKind::SharedStorageSoftware, Subject::Node(node.into()));
            let problem = Problem::new(kind, Severity::Warning, subject, message);
            problems.push(problem.with_remedy(Remedy::manual(advice)));
        }
    }
    problems
}

/// Returns `true` for a UUID with hyphens, which is the name of a clustered array's lockspace.
fn is_array_lockspace(name: &str) -> bool {
    name.split('-').map(str::len).eq([8, 4, 4, 4, 12])
        && name.chars().all(|one| one == '-' || one.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lockspace_of_an_array_is_told_from_that_of_ocfs2() {
        assert!(is_array_lockspace("9963fe1c-7070-4d78-9b71-5ec67fc18a94"));
        assert!(!is_array_lockspace("9963FE1C70704D789B715EC67FC18A94"));
    }
}
