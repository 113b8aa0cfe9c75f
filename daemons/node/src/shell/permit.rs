//! Identifies callers on the tools' socket and checks their ACL permissions.
//!
//! The caller's identity comes from the kernel. Only root and hacluster may act as another user
//! (`CIB_user`). Changes of the CIB are checked against the CIB they apply to, and this module
//! checks all other requests.

use std::ffi::CString;

use nix::unistd::{Group, Uid, User, getgrouplist};
use tonic::Status;
use tonic::transport::server::UdsConnectInfo;

use cib::Element;
use cib::acl::{self, Permissions};
use cib::edit::Request;
use model::{ExitCode, NodeName};
use status::rights::Right;
use wire::tools::Caller;

/// The user who owns the cluster's files.
const OWNER: &str = "hacluster";

/// The group that access lists see for a user on a remote node.
const REMOTE_GROUP: &str = "pacemaker-remote";

/// A user who has connected to the tools' socket of a remote node.
#[derive(Clone, Debug)]
pub(crate) struct RemoteUser {
    pub(crate) node: NodeName,
    pub(crate) uid: u32,
}

/// A user who has connected to the tools' socket, here or on a remote node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LocalUser {
    uid: u32,
    /// The user name, or the UID if it has no name.
    name: String,
    remote_node: Option<NodeName>,
}

impl LocalUser {
    /// Identifies the user from the connection's peer credentials.
    pub(crate) fn of(extensions: &tonic::Extensions) -> Result<Self, Status> {
        if let Some(RemoteUser { node, uid }) = extensions.get().cloned() {
            let name = if uid == 0 { "root".to_owned() } else { uid.to_string() };
            return Ok(Self { uid, name, remote_node: Some(node) });
        }
        let credentials = extensions.get::<UdsConnectInfo>().and_then(|info| info.peer_cred);
        let Some(credentials) = credentials else {
            return Err(Status::unauthenticated("cannot identify the user of this connection"));
        };
        let uid = credentials.uid();
        if uid == 0 {
            return Ok(Self { uid, name: "root".to_owned(), remote_node: None });
        }
        let user = User::from_uid(Uid::from_raw(uid)).ok().flatten();
        let name = user.map_or_else(|| uid.to_string(), |user| user.name);
        Ok(Self { uid, name, remote_node: None })
    }

    /// Returns the remote node on which the user is, if any.
    pub(crate) fn remote_node(&self) -> Option<&NodeName> {
        self.remote_node.as_ref()
    }

    /// Returns `true` if this user may act as other users. That applies to root, hacluster and the
    /// daemon's own user.
    fn is_trusted(&self) -> bool {
        self.uid == 0 || self.name == OWNER || self.uid == Uid::effective().as_raw()
    }

    /// Returns the effective caller: the `claimed` user if this user is trusted, and otherwise this
    /// user.
    pub(crate) fn caller(&self, claimed: Option<Caller>, document: &Element) -> Caller {
        let mut claimed = claimed.unwrap_or_default();
        // The cluster records `HOST/TOOL`. The host is the node that was asked, unless it is given.
        let tool = claimed.client.rsplit('/').next().unwrap_or_default();
        claimed.client = self
            .remote_node
            .as_ref()
            .map_or_else(|| tool.to_owned(), |node| format!("{node}/{tool}"));
        if let Some(node) = self.remote_node.as_ref().filter(|_| acl::enabled(document)) {
            // The cluster does not trust the user accounts of a remote node.
            let groups = vec![REMOTE_GROUP.to_owned()];
            return Caller { user: node.to_string(), client: claimed.client, groups };
        }
        let user = if !self.is_trusted() {
            self.name.clone()
        } else if claimed.user.is_empty() {
            "root".to_owned()
        } else {
            claimed.user
        };
        // Look up the user's groups only if ACLs are enabled, because the lookup can be slow.
        let groups = if acl::enabled(document) { groups_of(&user) } else { Vec::new() };
        Caller { user, client: claimed.client, groups }
    }
}

/// Returns the names of a user's groups, or an empty list for an unknown user.
fn groups_of(user: &str) -> Vec<String> {
    let known = User::from_name(user).ok().flatten();
    let (Some(known), Ok(name)) = (known, CString::new(user)) else { return Vec::new() };
    let ids = getgrouplist(&name, known.gid).unwrap_or_default();
    ids.into_iter().filter_map(|id| Some(Group::from_gid(id).ok()??.name)).collect()
}

fn permissions(caller: &Caller, document: &Element) -> Permissions {
    Permissions::of(document, &caller.user, &caller.groups)
}

fn refused(caller: &Caller, what: &str) -> Status {
    Status::permission_denied(format!(
        "the access lists do not let user `{}` {what}; ask for a role that does (pcs acl)",
        caller.user
    ))
}

/// Returns the part of the CIB that the caller may read, or `None` if the caller may read all of
/// it.
pub(crate) fn readable(caller: &Caller, document: &Element) -> Result<Option<Element>, Status> {
    match permissions(caller, document) {
        Permissions::All => Ok(None),
        listed @ Permissions::Listed { .. } => listed
            .readable(document)
            .map(Some)
            .ok_or_else(|| refused(caller, "see anything of the configuration")),
    }
}

/// Checks that the caller may read the status section.
pub(crate) fn may_see_status(caller: &Caller, document: &Element) -> Result<(), Status> {
    let Ok(seen) = readable(caller, document) else {
        return Err(refused(caller, "see the status"));
    };
    let section = seen.as_ref().unwrap_or(document).child("status");
    section.map(|_| ()).ok_or_else(|| refused(caller, "see the status"))
}

/// Checks that the caller may change the status section, for example to set attributes or clean up
/// resources.
pub(crate) fn may_change_status(caller: &Caller, document: &Element) -> Result<(), Status> {
    let mut changed = document.clone();
    changed.child_or_insert("status").set("changed-by", caller.user.as_str());
    permissions(caller, document)
        .check(document, &changed)
        .map_err(|_| refused(caller, "change the status"))
}

/// Checks that the caller may change the transient attributes of `node`, or the whole status section.
pub(crate) fn may_change_attributes(
    caller: &Caller,
    document: &Element,
    node: &str,
) -> Result<(), Status> {
    let with = |attributes: Element| {
        let mut document = document.clone();
        let status = document.child_or_insert("status");
        let known = status.children().find(|state| state.get("uname") == Some(node));
        let id = known.and_then(Element::id).unwrap_or(node).to_owned();
        status.retain_children(|state| state.get("uname") != Some(node));
        let state = Element::new("node_state").with("id", id.as_str()).with("uname", node);
        status.push(state.with_child(attributes.with("id", id)));
        document
    };
    may_change_status(caller, document).or_else(|_| {
        let attributes = Element::new("transient_attributes");
        let (before, after) = (with(attributes.clone()), with(attributes.with("changed", "1")));
        let refusal = |_| refused(caller, "change the status or this node's attributes");
        permissions(caller, &before).check(&before, &after).map_err(refusal)
    })
}

/// Checks that the caller is exempt from ACLs. An ACL only grants access to parts of the CIB, so it
/// cannot permit an action such as stopping a node.
pub(crate) fn may_manage(caller: &Caller, document: &Element) -> Result<(), Status> {
    match permissions(caller, document) {
        Permissions::All => Ok(()),
        Permissions::Listed { .. } => Err(refused(caller, "manage this node")),
    }
}

/// Checks that the caller has a right. `patch` is the change that [`Right::Patch`] asks about. A
/// patch that fails for another reason than the access lists passes.
pub(crate) fn has_right(
    caller: &Caller,
    document: &Element,
    right: Right,
    patch: &str,
) -> Result<(), Status> {
    match (right, permissions(caller, document)) {
        (_, Permissions::All) => Ok(()),
        (Right::Status, Permissions::Listed { .. }) => may_change_status(caller, document),
        (Right::Manage, Permissions::Listed { .. }) => may_manage(caller, document),
        (Right::Patch, listed @ Permissions::Listed { .. }) => {
            let patch = cib::parse(patch).map_err(|e| Status::invalid_argument(e.to_string()))?;
            match listed.apply(document, &Request::Patch(patch)) {
                Err(error) if error.code == ExitCode::InsufficientPriv => {
                    Err(Status::permission_denied(error.message))
                }
                Ok(_) | Err(_) => Ok(()),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(enabled: bool) -> Element {
        let text = format!(
            r#"<cib><configuration><crm_config><cluster_property_set id="cs">
            <nvpair id="cn" name="enable-acl" value="{enabled}"/></cluster_property_set></crm_config>
            <resources><primitive id="A"/></resources><acls>
            <acl_target id="reader"><role id="r"/></acl_target>
            <acl_target id="operator"><role id="o"/></acl_target>
            <acl_role id="r"><acl_permission id="p1" kind="read" xpath="//resources"/></acl_role>
            <acl_role id="o"><acl_permission id="p2" kind="write" xpath="//status"/></acl_role>
            </acls></configuration><status/></cib>"#
        );
        cib::parse(&text).unwrap()
    }

    fn peer(uid: u32, name: &str) -> LocalUser {
        LocalUser { uid, name: name.to_owned(), remote_node: None }
    }

    fn claims(user: &str) -> Option<Caller> {
        Some(Caller { user: user.to_owned(), client: "t".to_owned(), groups: vec!["x".to_owned()] })
    }

    #[test]
    fn only_the_client_of_a_remote_node_has_a_host() {
        let claimed = Some(Caller { client: "n9/pcs".to_owned(), ..Caller::default() });
        let remote = LocalUser { remote_node: Some("r1".into()), ..peer(0, "root") };
        for (user, client) in [(peer(0, "root"), "pcs"), (remote, "r1/pcs")] {
            assert_eq!(user.caller(claimed.clone(), &document(false)).client, client);
        }
    }

    /// A UID other than that of the test process.
    const OTHER: u32 = u32::MAX - 7;

    #[test]
    fn only_root_and_the_cluster_user_may_act_as_another_user() {
        let document = document(true);
        let user = |peer: LocalUser, claim: &str| peer.caller(claims(claim), &document).user;
        assert_eq!(user(peer(0, "root"), "reader"), "reader");
        assert_eq!(user(peer(OTHER, "hacluster"), "reader"), "reader");
        assert_eq!(user(peer(0, "root"), ""), "root");
        assert_eq!(user(peer(OTHER, "reader"), "root"), "reader");
        assert_eq!(user(peer(OTHER, "reader"), "hacluster"), "reader");
        // Claimed groups are ignored too.
        let caller = peer(OTHER, "nobody-at-all").caller(claims("root"), &document);
        assert!(caller.groups.is_empty());
    }

    #[test]
    fn acls_restrict_unprivileged_users() {
        let document = document(true);
        let as_user = |name: &str| Caller { user: name.to_owned(), ..Caller::default() };
        let (root, reader, operator, stranger) =
            (as_user("root"), as_user("reader"), as_user("operator"), as_user("stranger"));
        assert_eq!(readable(&root, &document).unwrap(), None);
        let seen = readable(&reader, &document).unwrap().unwrap();
        assert!(seen.find_id("A").is_some() && seen.find_id("cn").is_none());
        let refused = readable(&stranger, &document).unwrap_err();
        assert_eq!(refused.code(), tonic::Code::PermissionDenied);
        assert!(refused.message().contains("`stranger`"), "{}", refused.message());
        assert!(may_see_status(&operator, &document).is_ok());
        assert!(may_see_status(&reader, &document).is_err());
        assert!(may_change_status(&operator, &document).is_ok());
        assert!(may_change_status(&reader, &document).is_err());
        assert!(may_manage(&root, &document).is_ok());
        assert!(may_manage(&operator, &document).is_err());
    }

    #[test]
    fn a_role_can_grant_the_attributes_of_one_node() {
        let own = "//node_state[@uname='far']/transient_attributes";
        let document =
            cib::parse(&document(true).to_xml_compact().replace("//status", own)).unwrap();
        let caller = Caller { user: "operator".to_owned(), ..Caller::default() };
        assert!(may_change_attributes(&caller, &document, "far").is_ok());
        for other in ["near", "*", ""] {
            assert!(may_change_attributes(&caller, &document, other).is_err(), "{other}");
        }
        assert!(may_change_status(&caller, &document).is_err());
    }

    #[test]
    fn without_acls_every_admitted_user_has_full_access() {
        let document = document(false);
        let stranger = Caller { user: "stranger".to_owned(), ..Caller::default() };
        assert_eq!(readable(&stranger, &document).unwrap(), None);
        assert!(may_change_status(&stranger, &document).is_ok());
        assert!(may_manage(&stranger, &document).is_ok());
    }
}
