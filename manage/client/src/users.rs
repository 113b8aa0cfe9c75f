//! The user as whom a tool acts, and the permissions that a CIB gives to that user.

use cib::Element;
use cib::acl::Permissions;

/// Returns the user in `CIB_user`.
pub fn acting() -> Option<String> {
    std::env::var("CIB_user").ok().filter(|user| !user.is_empty())
}

/// Returns the permissions of a user in a CIB. Without a user, the access lists do not apply.
pub fn permissions(user: Option<&str>, document: &Element) -> Permissions {
    user.map_or(Permissions::All, |user| Permissions::of(document, user, &groups(user)))
}

/// Returns the names of a local user's groups.
pub fn groups(user: &str) -> Vec<String> {
    let Ok(Some(account)) = nix::unistd::User::from_name(user) else { return Vec::new() };
    let Ok(name) = std::ffi::CString::new(user) else { return Vec::new() };
    nix::unistd::getgrouplist(&name, account.gid)
        .unwrap_or_default()
        .into_iter()
        .filter_map(|gid| nix::unistd::Group::from_gid(gid).ok().flatten())
        .map(|group| group.name)
        .collect()
}
