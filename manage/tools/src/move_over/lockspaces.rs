//! Checks for shared storage before a migration between Pacemaker and Systole.
//!
//! Neither `dlm_controld` can take over the lockspaces of the other, so all must be released first.

use cib::Element;
use model::Paths;
use pcs::shared_storage::Role;

use super::cluster::output;
use super::finding::Finding;

/// The unit with which the original `dlm_controld` runs without a resource.
pub(super) const UNIT: &str = "dlm.service";

const RELEASE: &str = "unmount the shared file systems ('umount -a -t gfs2,ocfs2'), and stop the \
                       shared volume groups ('vgchange -an VG', 'vgchange --lockstop') and \
                       clustered arrays ('mdadm --stop') that no resource manages";

fn controld_ids(document: &Element) -> impl Iterator<Item = &str> {
    Role::all(document).into_iter().filter(|(_, role)| *role == Role::Controld).map(|(id, _)| id)
}

/// Returns a blocker for each `controld` resource that is active on any node.
pub(super) fn active_resources(document: &Element) -> Vec<Finding> {
    let nodes = super::cluster::nodes(document);
    let finding = |id: &str| {
        let active = nodes.iter().filter(|node| node.running.iter().any(|one| one == id));
        let names: Vec<&str> = active.map(|node| node.name.as_str()).collect();
        let text = format!(
            "the lock manager {id} runs on {}, and shared file systems cannot stay mounted during \
             the move",
            names.join(", ")
        );
        let remedy = format!(
            "run 'pcs resource disable {id} --wait', which also stops the resources that need it; \
             after the move run 'pcs resource enable {id}'"
        );
        (!names.is_empty()).then(|| Finding::blocker(text, remedy))
    };
    controld_ids(document).filter_map(finding).collect()
}

/// Returns a blocker if a node has any of the lockspaces `names`.
pub(super) fn in_use(names: &[String]) -> Option<Finding> {
    let text = format!("lockspaces are in use: {}", names.join(", ").escape_debug());
    (!names.is_empty()).then(|| Finding::blocker(text, RELEASE))
}

/// Checks this host before a move to Systole.
pub(super) fn on_host(document: &Element, paths: &Paths) -> Vec<Finding> {
    let mut all = Vec::from_iter(match dlm::control::kernel_lockspaces(paths) {
        Ok(names) => in_use(&names),
        Err(error) => Some(Finding::blocker(format!("lockspaces may be in use: {error}"), RELEASE)),
    });
    for id in controld_ids(document) {
        let primitive = cib::resources::primitives(document).find(|one| one.id() == Some(id));
        let given = primitive.and_then(|primitive| {
            let primitive = status::effective::expanded(document, primitive);
            status::effective::all(document, &primitive, "instance_attributes").remove("args")
        });
        let arguments: Vec<String> =
            given.iter().flat_map(|text| text.split_whitespace()).map(str::to_owned).collect();
        if let Err(error) = dlm::control::check_settings(paths, &arguments) {
            let remedy = format!("correct /etc/dlm/dlm.conf or the parameter args of {id}");
            all.push(Finding::blocker(format!("dlm_controld would not start: {error}"), remedy));
        }
    }
    all
}

/// Returns a blocker if systemd runs `dlm_controld` on this host.
pub(super) fn unit() -> Option<Finding> {
    output("systemctl", &["is-active", "--quiet", UNIT], None).ok()?;
    Some(Finding::blocker(
        format!("{UNIT} is running, and Systole has no such unit"),
        "unmount the shared file systems and run 'systemctl disable --now dlm'; after the move, \
         run the lock manager as a clone of ocf:pacemaker:controld",
    ))
}

/// Checks the cluster, which runs Systole, before a move back to Pacemaker.
pub(super) fn before_move_back(document: &Element) -> Vec<Finding> {
    let mut all = active_resources(document);
    match client::live::Live::connect("systole").and_then(|mut live| live.info()) {
        Ok(info) => {
            for node in super::cluster::nodes(document) {
                let joined = info.lockspaces.iter().filter(|one| one.has_member(&node.name));
                let names: Vec<String> = joined.map(|one| one.name.clone()).collect();
                all.extend(in_use(&names).map(|finding| finding.on(&node.name)));
            }
        }
        Err(error) => {
            all.push(Finding::blocker(format!("lockspaces may be in use: {error}"), "try again"));
        }
    }
    all.extend(controld_ids(document).next().map(|id| {
        Finding::warning(
            format!("{id} needs the original dlm_controld"),
            "install the package dlm-controld (RPM: dlm) with the old packages, and disable its unit dlm",
        )
    }));
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a cluster whose `controld` resource has the options `args` and the last result `rc`.
    fn document(args: &str, rc: u8) -> Element {
        let agent = "class='ocf' provider='pacemaker' type='controld'";
        let text = format!(
            "<cib validate-with='pacemaker-3.9' have-quorum='1'><configuration><crm_config/>\
             <nodes><node id='1' uname='a'/></nodes><resources><clone id='c'>\
             <primitive id='dlm' {agent}><instance_attributes id='i'>\
             <nvpair id='p' name='args' value='{args}'/></instance_attributes></primitive></clone>\
             </resources><constraints/></configuration><status><node_state id='1' uname='a' \
             in_ccm='true' crmd='online' join='member' expected='member'><lrm id='1'>\
             <lrm_resources><lrm_resource id='dlm' {agent}><lrm_rsc_op id='dlm_last_0' \
             operation='monitor' transition-key='1:1:{rc}:x' call-id='1' rc-code='{rc}' \
             op-status='0' interval='0'/></lrm_resource></lrm_resources></lrm></node_state>\
             </status></cib>"
        );
        cib::parse(&text).unwrap()
    }

    #[test]
    fn only_an_active_lock_manager_blocks_the_move() {
        assert_eq!(active_resources(&document("", 7)), []);
        let found = active_resources(&document("", 0));
        assert!(found[0].text.contains("dlm runs on a,"), "{found:?}");
        assert!(found[0].remedy.contains("'pcs resource disable dlm --wait'"), "{found:?}");
    }

    #[test]
    fn a_lockspace_or_an_unsafe_option_blocks_the_move() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        assert_eq!(on_host(&document("-s 0", 7), &paths), []);
        let found = on_host(&document("-f 0", 7), &paths);
        assert!(found[0].text.starts_with("dlm_controld would not start"), "{found:?}");
        crate::testing::add_lockspace(root.path(), "data");
        assert_eq!(on_host(&document("", 7), &paths)[0].text, "lockspaces are in use: data");
    }
}
