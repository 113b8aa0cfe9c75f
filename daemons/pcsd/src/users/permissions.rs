//! Checks user permissions against `pcs_settings.conf`.

use std::path::Path;

use pcs::cluster::protocol::{Right, SUPERUSER, USERS_GROUP};
use serde::Deserialize;

use crate::store::{self, StoreError};

/// The authenticated sender of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Caller {
    /// The login name.
    pub(crate) user: String,
    /// The groups the user is in on this host.
    pub(crate) groups: Vec<String>,
}

#[derive(Debug, Default, Deserialize)]
struct File {
    #[serde(default)]
    permissions: Permissions,
}

#[derive(Debug, Default, Deserialize)]
struct Permissions {
    #[serde(default)]
    local_cluster: Vec<Entry>,
}

#[derive(Debug, Deserialize)]
struct Entry {
    #[serde(rename = "type")]
    kind: Kind,
    name: String,
    allow: Vec<Right>,
}

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Kind {
    User,
    Group,
}

/// An error in reading the permissions.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PermissionsError {
    /// The file cannot be read.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The file cannot be parsed.
    #[error("'{path}' is not a valid permissions file; repair or remove it")]
    Malformed {
        path: String,
        #[source]
        source: serde_json::Error,
    },
}

/// Returns `true` if `caller` has the permission `wanted` on this host.
pub(crate) fn is_permitted(
    path: &Path,
    caller: &Caller,
    wanted: Right,
) -> Result<bool, PermissionsError> {
    if wanted == Right::None || caller.user == SUPERUSER || caller.user == "root" {
        return Ok(true);
    }
    let entries = match store::read_text(path)? {
        // An empty file grants no permissions, whereas a missing file grants the defaults.
        Some(text) if text.trim().is_empty() => Vec::new(),
        Some(text) => {
            let file: File = serde_json::from_str(&text).map_err(|source| {
                PermissionsError::Malformed { path: path.display().to_string(), source }
            })?;
            file.permissions.local_cluster
        }
        None => vec![Entry {
            kind: Kind::Group,
            name: USERS_GROUP.into(),
            allow: vec![Right::Grant, Right::Read, Right::Write],
        }],
    };
    let applies = |entry: &Entry| match entry.kind {
        Kind::User => entry.name == caller.user,
        Kind::Group => caller.groups.contains(&entry.name),
    };
    let mut allowed = entries.iter().filter(|entry| applies(entry)).flat_map(|entry| &entry.allow);
    Ok(allowed.any(|right| includes(*right, wanted)))
}

/// Returns `true` if `right` implies `wanted`. `Grant` does not imply `Write`.
fn includes(right: Right, wanted: Right) -> bool {
    right == wanted || right == Right::Full || (right, wanted) == (Right::Write, Right::Read)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn caller(user: &str, groups: &[&str]) -> Caller {
        Caller { user: user.into(), groups: groups.iter().map(|&g| g.to_owned()).collect() }
    }

    /// Returns all permissions that a caller has.
    fn rights(path: &Path, caller: &Caller) -> Vec<Right> {
        let all = [Right::Read, Right::Write, Right::Grant, Right::Full];
        all.into_iter().filter(|right| is_permitted(path, caller, *right).unwrap()).collect()
    }

    #[test]
    fn by_default_haclient_has_all_rights_except_full() {
        let none = Path::new("/nowhere/at/all");
        let usual = [Right::Read, Right::Write, Right::Grant];
        assert_eq!(rights(none, &caller("ann", &["haclient"])), usual);
        assert_eq!(rights(none, &caller("ann", &["users"])), []);
        assert!(is_permitted(none, &caller("hacluster", &[]), Right::Full).unwrap());
        assert!(is_permitted(none, &caller("ann", &[]), Right::None).unwrap());
    }

    #[test]
    fn the_file_replaces_the_default() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("pcs_settings.conf");
        let allow = |rights: &str| {
            let text = format!(
                r#"{{"format_version":2,"data_version":1,"clusters":[],"permissions":
                {{"local_cluster":[{{"type":"user","name":"ann","allow":[{rights}]}}]}}}}"#
            );
            store::write(&path, text.as_bytes(), store::PUBLIC).unwrap();
            rights_of_ann(&path)
        };
        fn rights_of_ann(path: &Path) -> Vec<Right> {
            rights(path, &caller("ann", &["haclient"]))
        }
        assert_eq!(allow(r#""read""#), [Right::Read]);
        assert_eq!(allow(r#""write""#), [Right::Read, Right::Write]);
        assert_eq!(allow(r#""grant""#), [Right::Grant], "it is no right to change the cluster");
        assert_eq!(allow(r#""full""#).len(), 4);
        assert_eq!(rights(&path, &caller("bob", &["haclient"])), []);
        store::write(&path, b"", store::PUBLIC).unwrap();
        assert_eq!(rights_of_ann(&path), [], "an empty file names nobody");
        store::write(&path, b"{", store::PUBLIC).unwrap();
        assert!(
            is_permitted(&path, &caller("ann", &[]), Right::Read).is_err(),
            "in doubt nobody may"
        );
    }
}
