//! Applies a tool's change request to a copy of the configuration.

use cib::Element;
use cib::acl::Permissions;
use cib::edit::{Request, Target};
use cib::move_over::{self, Effect};
use cib::versions::{Version, copy_status_attributes};
use model::ExitCode;
use model::feature::Levels;

use super::message::{Change, Outcome};

/// Returns the CIB that results from applying `change` to the current CIB `head`.
///
/// # Errors
/// Returns the outcome to send to the caller if the change is rejected.
pub(super) fn apply_change(head: &Element, change: &Change) -> Result<Element, Outcome> {
    let version = Version::of(head);
    let base = format!("{}.{}", version.admin_epoch, version.epoch);
    if !change.base.is_empty() && change.base != base {
        return Err(Outcome::refused(
            ExitCode::Old,
            format!(
                "the configuration was changed meanwhile (its version is {base}, and this change \
                 is based on {}); nothing was done, review it and try again",
                change.base
            ),
        ));
    }
    let mut request = request(change)?;
    let permissions = Permissions::of(head, &change.caller.user, &change.caller.groups);
    if matches!(permissions, Permissions::Listed { .. }) {
        keep_status(head, &mut request);
    }
    let mut document = permissions
        .apply(head, &request)
        .map_err(|error| Outcome::refused(error.code, error.message))?;
    guard_migration(head, &mut document, change)?;
    if let Some(conflict) = pengine::NameConflict::added(head, &document) {
        let text = format!("{conflict}. Choose another name, or first remove the cluster node");
        return Err(Outcome::refused(ExitCode::InvalidParam, text));
    }
    Ok(document)
}

/// Removes the status that a request brings along from a saved CIB. It is not stored, and so needs no
/// permission.
fn keep_status(head: &Element, request: &mut Request) {
    if let Request::Replace { target: Target::Document, xml } = request
        && xml.name() == "cib"
    {
        copy_status_attributes(head, xml);
        xml.retain_children(|section| section.name() != "status");
        if let Some(status) = head.child("status") {
            xml.push(status.clone());
        }
    } else if let Request::Patch(patch) = request
        // A digest covers the result as the patch has it.
        && patch.get("digest").is_none()
    {
        let of_root = patch.children_mut().filter(|change| change.get("path") == Some("/cib"));
        for result in of_root.filter_map(|change| change.at_mut(&["change-result", "cib"])) {
            copy_status_attributes(head, result);
        }
    }
}

/// Rejects a change from `head` to `document` that adds a use of a feature which a node lacks.
pub(super) fn require_features(
    head: &Element,
    document: &Element,
    levels: &Levels,
) -> Result<(), Outcome> {
    if levels.allow_all() {
        return Ok(());
    }
    cib::features::require(levels, cib::features::added(head, document))
        .map_err(|error| Outcome::refused(error.refusal.exit_code(), error.to_string()))
}

/// Checks a change on behalf of a DC that accepts any feature. A change that does not apply to `head`
/// cannot be checked, and is rejected. If `head` `is_behind` the log, the tool is told to try again.
pub(super) fn check_change(
    head: &Element,
    change: &Change,
    levels: &Levels,
    is_behind: bool,
) -> Result<(), Outcome> {
    match apply_change(head, change) {
        Ok(document) => require_features(head, &document, levels),
        Err(_) if is_behind => Err(Outcome::refused(
            ExitCode::TempFail,
            "this node lacks the newest configuration; nothing was done, try again in a moment",
        )),
        Err(outcome) => Err(outcome),
    }
}

/// Rejects a change that would end maintenance mode during a migration from or to Pacemaker, unless
/// a tool has checked which actions would follow.
///
/// The tool runs that check when it receives [`ExitCode::Unsafe`]. The check needs read access to
/// the whole stored configuration.
fn guard_migration(head: &Element, document: &mut Element, change: &Change) -> Result<(), Outcome> {
    let code = match Effect::of(head, document) {
        Effect::None => return Ok(()),
        Effect::DropsMark => {
            move_over::carry_mark(head, document);
            return Ok(());
        }
        Effect::Ends | Effect::EndsAndChanges if change.ends_migration => return Ok(()),
        Effect::Ends if cib::acl::is_exempt(&change.caller.user) => ExitCode::Unsafe,
        Effect::Ends | Effect::EndsAndChanges => ExitCode::Error,
    };
    let text = "the cluster is moving between Pacemaker and Systole, so its plan must be checked first: as root, and without another change, run 'pcs property set maintenance-mode=false'";
    Err(Outcome::refused(code, text))
}

/// Parses a change.
pub(super) fn request(change: &Change) -> Result<Request, Outcome> {
    let target = if !change.xpath.is_empty() {
        Target::XPath(change.xpath.clone())
    } else if !change.section.is_empty() {
        Target::Section(change.section.clone())
    } else {
        Target::Document
    };
    let parse = || {
        cib::parse(&change.xml)
            .map_err(|error| Outcome::refused(ExitCode::DataErr, format!("invalid XML: {error}")))
    };
    let optional = || if change.xml.trim().is_empty() { Ok(None) } else { parse().map(Some) };
    Ok(match change.action.as_str() {
        "create" => Request::Create { target, xml: parse()? },
        "modify" => Request::Modify { target, xml: parse()?, allow_create: change.allow_create },
        "replace" => Request::Replace { target, xml: parse()? },
        "delete" => Request::Delete { target, xml: optional()? },
        "delete-all" => Request::DeleteAll { target, xml: optional()? },
        "patch" | stonithd::core::repair::ACTION => Request::Patch(parse()?),
        "upgrade" => Request::Upgrade,
        "erase" => Request::Erase,
        "bump" => Request::Bump,
        other => {
            return Err(Outcome::refused(
                ExitCode::Usage,
                format!("this version does not support the change `{other}`"),
            ));
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::core::store::empty_document;

    fn create(xml: &str, base: &str) -> Change {
        Change {
            action: "create".into(),
            section: "resources".into(),
            xml: xml.into(),
            base: base.into(),
            ..Change::default()
        }
    }

    const DUMMY: &str = "<primitive id=\"a\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"/>";

    #[test]
    fn a_change_made_from_another_version_is_refused() {
        let head = empty_document();
        assert!(apply_change(&head, &create(DUMMY, "0.0")).is_ok());
        let refused = apply_change(&head, &create(DUMMY, "0.7")).unwrap_err();
        assert_eq!(refused.code, ExitCode::Old);
        assert!(refused.message.contains("0.7"), "{}", refused.message);
    }

    #[test]
    fn a_change_is_checked_against_the_acls_of_the_current_document() {
        let acls = "<acls><acl_target id=\"ann\"><role id=\"w\"/></acl_target>\
                    <acl_group id=\"ops\"><role id=\"w\"/></acl_group><acl_role id=\"w\">\
                    <acl_permission id=\"p\" kind=\"write\" xpath=\"//resources\"/></acl_role></acls>";
        let property = "<cluster_property_set id=\"cs\"><nvpair id=\"cn\" name=\"enable-acl\" \
                        value=\"true\"/></cluster_property_set>";
        let mut head = empty_document();
        let configuration = head.child_or_insert("configuration");
        configuration.push(cib::parse(acls).unwrap());
        configuration.child_or_insert("crm_config").push(cib::parse(property).unwrap());
        let made = |user: &str, groups: &[&str]| {
            let groups = groups.iter().map(|group| (*group).to_owned()).collect();
            let caller =
                super::super::message::Caller { user: user.into(), groups, ..Default::default() };
            let change = Change { caller, ..create(DUMMY, "") };
            apply_change(&head, &change).map(|_| ()).map_err(|refused| refused.code)
        };
        assert_eq!(made("root", &[]), Ok(()));
        assert_eq!(made("ann", &[]), Ok(()));
        assert_eq!(made("bob", &["ops"]), Ok(()));
        assert_eq!(made("bob", &["haclient"]), Err(ExitCode::InsufficientPriv));

        let replace = |section: &str, xml: &str| {
            let mut saved = head.clone();
            saved.set("have-quorum", "1");
            saved.set("dc-uuid", "2");
            saved.child_or_insert("status").push(cib::parse("<node_state id='1'/>").unwrap());
            let configuration = saved.child_or_insert("configuration");
            configuration.child_or_insert(section).push(cib::parse(xml).unwrap());
            let mut change =
                Change { action: "replace".into(), xml: saved.to_xml(), ..Change::default() };
            change.caller.user = "ann".to_owned();
            apply_change(&head, &change).map_err(|refused| refused.code)
        };
        assert!(replace("resources", DUMMY).unwrap().find_id("a").is_some());
        let shown = head.clone().with("have-quorum", "1");
        let mut edited = shown.clone().with("epoch", "1");
        let resources = edited.child_or_insert("configuration").child_or_insert("resources");
        resources.push(cib::parse(DUMMY).unwrap());
        let xml = cib::patch::diff_unversioned(&shown, &edited).to_xml();
        let mut patch = Change { action: "patch".into(), xml, ..Change::default() };
        patch.caller.user = "ann".to_owned();
        assert!(apply_change(&head, &patch).unwrap().find_id("a").is_some());
        let node = "<node id='7' uname='n7'/>";
        assert_eq!(replace("nodes", node).unwrap_err(), ExitCode::InsufficientPriv);
    }

    #[test]
    fn a_move_ends_only_with_a_checked_plan() {
        let properties = |pairs: &str| {
            format!(
                "<crm_config><cluster_property_set id='o'>{pairs}</cluster_property_set></crm_config>"
            )
        };
        let maintenance = "<nvpair id='m' name='maintenance-mode' value='true'/>";
        let replace = |head: &Element, pairs: &str, user: &str, ends_move| {
            let mut change = Change {
                action: "replace".into(),
                section: "crm_config".into(),
                xml: properties(pairs),
                ends_migration: ends_move,
                ..Change::default()
            };
            change.caller.user = user.to_owned();
            apply_change(head, &change).map_err(|refused| refused.code)
        };
        let mut head = replace(&empty_document(), maintenance, "root", false).unwrap();
        move_over::mark_arrived(&mut head);
        let pushed = replace(&head, maintenance, "root", false).unwrap();
        assert_eq!(replace(&pushed, "", "root", false).unwrap_err(), ExitCode::Unsafe);
        assert_eq!(replace(&head, "", "ann", false).unwrap_err(), ExitCode::Error);
        let more = "<nvpair id='s' name='stop-all-resources' value='true'/>";
        assert_eq!(replace(&head, more, "root", false).unwrap_err(), ExitCode::Error);
        assert!(replace(&head, more, "root", true).is_ok());
    }

    #[test]
    fn invalid_xml_and_unknown_actions_are_refused() {
        let head = empty_document();
        assert_eq!(apply_change(&head, &create("banana", "")).unwrap_err().code, ExitCode::DataErr);
        let odd = Change { action: "frobnicate".into(), ..Change::default() };
        assert_eq!(apply_change(&head, &odd).unwrap_err().code, ExitCode::Usage);
    }
}
