//! Shows the shared volumes that have not got their new size on a node.

use dlm::core::report::{StaleCause, StaleVolume};
use status::problem::{Problem, ProblemKind, Remedy, Text};
use status::text;

use super::Lockspaces;
use crate::core::problems::wording::{critical, node_warning};
use crate::core::roster::Roster;

impl Lockspaces {
    /// Returns a problem for each stale volume in the report of the local `dlm_controld`.
    pub(in crate::core) fn volume_problems(&self, roster: &Roster<'_>) -> Vec<Problem> {
        let me = roster.name_of(roster.settings.me);
        let problem = |stale: &StaleVolume| match &stale.cause {
            StaleCause::Failure(reason) => too_small(&me, stale, Text::quote(reason)),
            StaleCause::Delay => too_small(&me, stale, "its refresh has not ended".into()),
            StaleCause::Silence(node) => unconfirmed(&roster.name_of(*node), stale),
        };
        self.dlm.report().into_iter().flat_map(|report| &report.stale).map(problem).collect()
    }
}

fn too_small(node: &str, stale: &StaleVolume, reason: Text) -> Problem {
    let message = text!(
        "volume {volume} is smaller on this node than on another one, so a file system that grows gets \
         I/O errors here: {reason}",
        volume = Text::quote(&stale.volume),
        reason
    );
    let advice = "Make sure that the node sees all disks of the volume in their full size, and \
                  refresh it before you grow the file system";
    critical(node_warning(ProblemKind::VolumeNotRefreshed, node, message))
        .with_remedy(refresh(advice, node, stale))
}

fn unconfirmed(node: &str, stale: &StaleVolume) -> Problem {
    let message = text!(
        "volume {volume} may have its old size on {node}, whose dlm_controld is stopped, hangs or is of \
         an older version",
        volume = Text::quote(&stale.volume),
        node = Text::node(node)
    );
    let advice = "Start or upgrade that daemon, which ends this warning. Until then, refresh the \
                  volume before you grow the file system";
    node_warning(ProblemKind::VolumeNotRefreshed, node, message)
        .with_remedy(refresh(advice, node, stale))
}

fn refresh(advice: &str, node: &str, stale: &StaleVolume) -> Remedy {
    let volume = stale.volume.to_string();
    Remedy::run(advice, ["lvchange", "--refresh", volume.as_str()]).on_node(node)
}
