//! Finds settings that endanger data or services while everything still runs. `pcs cluster doctor`
//! reports all of them, and a plan those that it creates.

use cib::Element;
use status::effective::{effective, expanded};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

/// The types of file systems that several nodes must not mount from one device.
const LOCAL_TYPES: [&str; 12] = [
    "btrfs", "exfat", "ext2", "ext3", "ext4", "f2fs", "jfs", "ntfs", "ntfs3", "reiserfs", "vfat",
    "xfs",
];

pub(crate) fn find(cib: &Element) -> Vec<Problem> {
    let mut problems = Vec::from_iter(ignored_quorum(cib));
    let resources = cib.at(&["configuration", "resources"]).into_iter().flat_map(Element::children);
    for clone in resources.filter(|one| pcs::resource::is_clone(one)) {
        for primitive in clone.descendants().filter(|one| one.name() == "primitive") {
            problems.extend(match expanded(cib, primitive).get("type") {
                Some("Filesystem") => local_file_system(cib, clone, primitive),
                Some("IPaddr" | "IPaddr2" | "IPv6addr") => shared_address(cib, clone, primitive),
                _ => None,
            });
        }
    }
    problems
}

fn ignored_quorum(cib: &Element) -> Option<Problem> {
    pcs::property::value(cib, "no-quorum-policy").filter(|policy| *policy == "ignore")?;
    let message =
        "no-quorum-policy=ignore lets both partitions of a split cluster run all resources";
    let remedy = Remedy::run("Change it", ["pcs", "property", "set", "no-quorum-policy=stop"]);
    let kind = ProblemKind::UnsafeQuorumPolicy;
    Some(Problem::new(kind, Severity::Warning, Subject::Cluster, message).with_remedy(remedy))
}

fn local_file_system(cib: &Element, clone: &Element, primitive: &Element) -> Option<Problem> {
    let id = primitive.id()?;
    let parameter = |name| effective(cib, primitive, "instance_attributes", name);
    let kind = parameter("fstype").filter(|kind| LOCAL_TYPES.contains(&kind.as_str()))?;
    let options = parameter("options").unwrap_or_default();
    if options.split(',').any(|option| matches!(option, "bind" | "rbind"))
        || parameter("force_clones").is_some_and(|value| model::is_true(&value))
    {
        return None;
    }
    let message = text!(
        "{id} is cloned, but {kind} is not a cluster file system, and mounting one device on \
         several nodes destroys it",
        id = Text::resource(id),
        kind = Text::quote(kind)
    );
    let advice = "Use gfs2 or ocfs2, or mount it on one node only";
    let (kind, subject) = (ProblemKind::FileSystemMismatch, Subject::Resource(id.to_owned()));
    let remedy = Remedy::run(advice, ["pcs", "resource", "unclone", clone.id()?]);
    Some(Problem::new(kind, Severity::Critical, subject, message).with_remedy(remedy))
}

fn shared_address(cib: &Element, clone: &Element, primitive: &Element) -> Option<Problem> {
    let id = primitive.id()?;
    let parameter = |name| effective(cib, primitive, "instance_attributes", name);
    let option = |name| effective(cib, clone, "meta_attributes", name);
    let is_on = |value: Option<String>| value.is_some_and(|value| model::is_true(&value));
    // The instances of a unique clone share the address's traffic, or have an address each. An
    // address on the loopback interface is not announced, and rules can give each node its own.
    if is_on(option("globally-unique"))
        || is_on(parameter("unique_clone_address"))
        || option("clone-max").as_deref() == Some("1")
        || parameter("nic").as_deref() == Some("lo")
        || primitive.children_named("instance_attributes").any(|set| set.child("rule").is_some())
    {
        return None;
    }
    let message = text!(
        "{id} is cloned, so several nodes announce the same address, and clients reach any of them",
        id = Text::resource(id)
    );
    let (kind, subject) = (ProblemKind::AddressCloned, Subject::Resource(id.to_owned()));
    let remedy =
        Remedy::run("Run it on one node only", ["pcs", "resource", "unclone", clone.id()?]);
    Some(Problem::new(kind, Severity::Warning, subject, message).with_remedy(remedy))
}
