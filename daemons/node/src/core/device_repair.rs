//! Corrects fence devices while there is no DC. All corrections together form one
//! [decision](super::decisions).
//!
//! Earlier versions read that decision as the removal of an attribute from a node that does not
//! exist. They neither apply nor show the patch, which can contain passwords.

use cib::Element;
use crmd::core::Now;
use model::ExitCode;
use stonithd::core::repair;

use super::changes::apply_change;
use super::decisions::{Decision, Repair, base_of};
use super::interface::Output;
use super::message::{Change, Outcome};
use super::node_core::NodeCore;
use super::size;

impl NodeCore {
    /// Handles a change for which there is no DC. Only a repair of the fencing can succeed.
    pub(super) fn change_without_dc(
        &mut self,
        now: Now,
        change: &Change,
        out: &mut Vec<Output>,
    ) -> Outcome {
        if change.action != repair::ACTION || self.log_stopped().is_some() || self.jobs.is_behind()
        {
            return self.no_dc_outcome();
        }
        match self.check_repair(change) {
            Ok(repair) => {
                let decision = Decision {
                    subject: Repair::subject(),
                    value: None,
                    base: base_of(self.store.committed()),
                    at: self.unwritten.decisions.time_after(now.wall.0),
                    repair: Some(repair),
                };
                self.share_decisions(now, vec![decision], out)
            }
            Err(outcome) => outcome,
        }
    }

    fn check_repair(&self, change: &Change) -> Result<Repair, Outcome> {
        let current = self.configuration();
        let wanted = apply_change(&current, change)?;
        size::admit(self.store.bytes(), &current, &wanted, change.xml.len())?;
        let restored = self.restored_configuration();
        let base: &Element = restored.as_ref().unwrap_or(self.store.committed());
        let text = "only fence devices can be changed without a DC; nothing was done";
        Some(wanted)
            .filter(|wanted| repair::is_repair(&current, wanted))
            .and_then(|wanted| Repair::between(base, wanted))
            .ok_or_else(|| Outcome::refused(ExitCode::Usage, text))
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use super::*;
    use crate::core::decisions::Decisions;
    use crate::core::message::ToolRequest;
    use crate::core::testing::{Cluster, FENCED};

    const SURVIVOR: NodeId = NodeId(1);

    /// Returns a pair whose survivor has given up on the fencing.
    fn stuck_pair() -> Cluster {
        let properties =
            [FENCED, &[("stonith-max-attempts", "1"), ("enable-acl", "true")]].concat();
        let mut cluster = Cluster::with(2, &properties, &["a"]);
        cluster.devices_work = false;
        cluster.power_off(NodeId(2));
        cluster.view(&[SURVIVOR], true);
        cluster.run(10_000);
        cluster
    }

    fn ask(cluster: &mut Cluster, user: &str, edit: impl Fn(&mut Element)) -> Option<ExitCode> {
        let before = cluster.core(SURVIVOR).configuration();
        let mut after = Element::clone(&before);
        edit(after.at_mut(&["configuration", "resources"]).unwrap());
        let xml = cib::patch::diff_unversioned(&before, &after).to_xml();
        let mut change = Change { action: repair::ACTION.to_owned(), xml, ..Change::default() };
        change.caller.user = user.to_owned();
        let id = cluster.tool(SURVIVOR, ToolRequest::Change(change));
        cluster.code(id)
    }

    fn set_password(id: &str) -> impl Fn(&mut Element) {
        let set = "<instance_attributes id='i'><nvpair id='n' name='password' value='s3cret'/></instance_attributes>";
        move |resources| resources.find_id_mut(id).unwrap().push(cib::parse(set).unwrap())
    }

    #[test]
    fn repairs_are_used_at_once_and_written_by_the_next_dc() {
        let mut cluster = stuck_pair();
        let new = cib::parse("<primitive id='new' class='stonith' type='fence_story'/>").unwrap();
        let delete = |all: &mut Element| all.retain_children(|one| one.id() != Some("device"));
        assert_eq!(ask(&mut cluster, "root", |all| all.push(new.clone())), Some(ExitCode::Ok));
        assert_eq!(ask(&mut cluster, "root", delete), Some(ExitCode::Ok));
        cluster.run(10_000);
        cluster.devices_work = true;
        assert_eq!(ask(&mut cluster, "root", set_password("new")), Some(ExitCode::Ok));
        let core = cluster.core(SURVIVOR);
        assert_eq!(core.fencer().devices()[0].parameters["password"], "s3cret");
        assert!(!core.unwritten_decisions()[0].to_string().contains("s3cret"));
        cluster.run(3_000);
        let written = cluster.core(SURVIVOR).store().committed();
        assert!(written.find_id("n").is_some() && written.find_id("device").is_none());
        assert_eq!(cluster.core(SURVIVOR).unwritten_decisions(), []);
        assert!(cluster.host(SURVIVOR).warnings.iter().all(|text| !text.contains("does not hold")));
    }

    #[test]
    fn a_repair_obeys_the_access_lists_and_changes_nothing_else() {
        let mut cluster = stuck_pair();
        assert_eq!(
            ask(&mut cluster, "ann", set_password("device")),
            Some(ExitCode::InsufficientPriv)
        );
        assert_eq!(ask(&mut cluster, "root", set_password("a")), Some(ExitCode::Usage));
        assert_eq!(cluster.core(SURVIVOR).unwritten_decisions(), []);
    }

    #[test]
    fn a_repair_survives_a_restart_and_a_copy_from_an_earlier_version() {
        let mut cluster = stuck_pair();
        ask(&mut cluster, "root", set_password("device"));
        cluster.start(SURVIVOR, false);
        let core = cluster.core(SURVIVOR);
        assert_eq!(core.fencer().devices()[0].parameters["password"], "s3cret");
        let stripped = Decision { repair: None, ..core.unwritten.decisions.list().remove(0) };
        assert!(!Decisions::default().merge(vec![stripped]));
    }
}
