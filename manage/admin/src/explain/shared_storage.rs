//! Adds the lockspaces and file systems for which a resource waits to its explanation.

use cib::Element;
use model::base_id;
use pcs::shared_storage::{Locking, Mismatch, Role, Superblock};
use status::live::LiveInfo;
use status::lockspaces::Lockspace;
use status::problem::{Problem, ProblemKind, Subject};

use super::report::ExplainReport;
use crate::Host;

/// The prefix of the lockspaces of lvmlockd.
const LVM_PREFIX: &str = "lvm_";

/// An explained resource that uses the lock manager.
struct User<'a> {
    id: &'a str,
    role: Role,
    /// The path and the superblock of its device, if it is a file system that this host can read.
    device: Option<(String, Superblock)>,
}

impl User<'_> {
    /// Returns `true` if a pause of the lockspace `name` can hold up the resource.
    fn may_use(&self, name: &str) -> bool {
        match (&self.role, &self.device) {
            (Role::Controld, _) => true,
            (Role::Lvmlockd, _) => name.starts_with(LVM_PREFIX),
            (Role::VolumeGroup(group), _) => {
                name.strip_prefix(LVM_PREFIX).is_some_and(|rest| rest == "global" || rest == group)
            }
            (_, Some((_, superblock))) => {
                matches!(&superblock.locking, Locking::Dlm { lockspace, .. } if lockspace == name)
            }
            (Role::FileSystem(_) | Role::Raid, None) => !name.starts_with(LVM_PREFIX),
        }
    }

    fn mismatch(&self, cluster: &str) -> Option<Problem> {
        let (path, superblock) = self.device.as_ref()?;
        let mismatch = superblock.mismatch(cluster)?;
        matches!(mismatch, Mismatch::OtherCluster { .. }).then(|| mismatch.problem(self.id, path))
    }
}

impl ExplainReport {
    /// Returns the problems of the lockspaces and devices of the explained resources.
    pub(super) fn storage_problems(
        &self,
        host: &Host,
        document: &Element,
        info: &LiveInfo,
    ) -> Vec<Problem> {
        let mut roles = Role::all(document);
        roles.retain(|(id, _)| self.involved().any(|involved| involved == *id));
        let has_failed = |id: &str| {
            self.resources.iter().any(|one| {
                let is_affected = one.base_id() == id && !one.failures.is_empty();
                is_affected || one.depends_on.iter().any(|other| base_id(other) == id)
            })
        };
        let kinds = [ProblemKind::LockspaceRefused, ProblemKind::FileSystemWithdrawn];
        let reported = info.problems.iter().filter(|one| kinds.contains(&one.kind));
        // Disabled fencing holds up no resource that runs, so it is left to `pcs status`.
        let pauses = |lockspaces: &[Lockspace]| status::lockspaces::problems(lockspaces, true);
        // Read no device unless something is wrong.
        let is_well =
            pauses(&info.lockspaces).is_empty() && !roles.iter().any(|(id, _)| has_failed(id));
        if is_well && reported.clone().next().is_none() {
            return Vec::new();
        }
        let user = |(id, role): (_, Role)| {
            let device =
                if let Role::FileSystem(mount) = &role { mount.read(&host.agents) } else { None };
            User { id, role, device }
        };
        let users: Vec<User<'_>> = roles.into_iter().map(user).collect();
        let is_used = |name: &str| users.iter().any(|user| user.may_use(name));
        let mut lockspaces = info.lockspaces.clone();
        lockspaces.retain(|lockspace| is_used(&lockspace.name));
        let mut problems = pauses(&lockspaces);
        let is_own =
            |one: &&Problem| matches!(&one.subject, Subject::Lockspace(name) if is_used(name));
        problems.extend(reported.filter(is_own).cloned());
        problems.extend(users.iter().filter_map(|user| user.mismatch(&info.cluster_name)));
        problems
    }
}
