//! Grants the users and groups of `pcs cluster uidgid` access to the tools' socket with a POSIX
//! ACL.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use nix::unistd::{Group, User};

/// The users and groups with access besides root and `haclient`, as `(is_group, id)`.
pub(super) type AllowedIds = BTreeSet<(bool, u32)>;

/// The extended attribute that holds a file's POSIX ACL.
const ATTRIBUTE: &str = "system.posix_acl_access";
/// The version of the ACL's binary format.
const VERSION: u32 = 2;
/// The ID for ACL entries that name no user or group.
const UNDEFINED_ID: u32 = u32::MAX;

// These are the ACL entry tags, in the order that the kernel requires.
const OWNER: u16 = 0x01;
const USER: u16 = 0x02;
const OWNING_GROUP: u16 = 0x04;
const GROUP: u16 = 0x08;
const MASK: u16 = 0x10;
const OTHER: u16 = 0x20;

/// The permission bits `rw-`. Connecting to a socket requires write permission.
const READ_WRITE: u16 = 6;

/// Reads the uidgid files in `directory`. Unknown user and group names are skipped with a warning.
pub(super) fn read(directory: &Path) -> AllowedIds {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let mut allowed = AllowedIds::new();
    for entry in entries {
        let Ok(text) = std::fs::read_to_string(entry.path()) else { continue };
        let (uid, gid) = corosync_conf::parse_uidgid(&text);
        let user = || Some(User::from_name(&uid).ok()??.uid.as_raw());
        let group = || Some(Group::from_name(&gid).ok()??.gid.as_raw());
        let numbers = [
            (false, &uid, uid.parse().ok().or_else(user)),
            (true, &gid, gid.parse().ok().or_else(group)),
        ];
        for (is_group, name, number) in numbers {
            match number {
                Some(number) => drop(allowed.insert((is_group, number))),
                None if name.is_empty() => {}
                None => {
                    let file = entry.path();
                    tracing::warn!(
                        "{} names the user or group '{name}', which does not exist on this host",
                        file.display()
                    );
                }
            }
        }
    }
    allowed
}

/// Sets the socket's ACL. If `group` is `true`, the owning group gets access too.
pub(super) fn set_acl(socket: &Path, allowed: &AllowedIds, group: bool) -> io::Result<()> {
    let flags = rustix::fs::XattrFlags::empty();
    rustix::fs::setxattr(socket, ATTRIBUTE, &encode_acl(allowed, group), flags)
        .map_err(io::Error::from)
}

fn encode_acl(allowed: &AllowedIds, group: bool) -> Vec<u8> {
    let owning = if group { READ_WRITE } else { 0 };
    let of = |wanted: bool| allowed.iter().filter(move |(is_group, _)| *is_group == wanted);
    let mut entries = vec![(OWNER, READ_WRITE, UNDEFINED_ID)];
    entries.extend(of(false).map(|(_, number)| (USER, READ_WRITE, *number)));
    entries.push((OWNING_GROUP, owning, UNDEFINED_ID));
    entries.extend(of(true).map(|(_, number)| (GROUP, READ_WRITE, *number)));
    entries.extend([(MASK, READ_WRITE, UNDEFINED_ID), (OTHER, 0, UNDEFINED_ID)]);
    let mut bytes = VERSION.to_le_bytes().to_vec();
    for (kind, permissions, number) in entries {
        bytes.extend(kind.to_le_bytes());
        bytes.extend(permissions.to_le_bytes());
        bytes.extend(number.to_le_bytes());
    }
    bytes
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixListener;

    use super::*;

    #[test]
    fn uidgid_files_accept_names_and_numbers_and_skip_unknown_users() {
        let directory = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str| {
            std::fs::write(directory.path().join(name), text).unwrap();
        };
        file("a", "uidgid {\n uid: 4711\n gid: root\n}\n");
        file("b", "uidgid {\n uid: nobody-is-called-so\n}\n");
        assert_eq!(read(directory.path()), [(false, 4711), (true, 0)].into());
        assert!(read(&directory.path().join("missing")).is_empty());
    }

    #[test]
    fn the_kernel_accepts_the_socket_acl() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("socket");
        let _listener = UnixListener::bind(&socket).unwrap();
        let allowed = [(false, 4711), (true, 4712)].into();
        match set_acl(&socket, &allowed, true) {
            Ok(()) => {
                let mut shown = [0; 256];
                let length = rustix::fs::getxattr(&socket, ATTRIBUTE, &mut shown).unwrap();
                assert_eq!(shown[..length], encode_acl(&allowed, true));
            }
            // The file system has no ACLs, or the user namespace does not map the ID.
            Err(error) => assert!(
                matches!(error.kind(), io::ErrorKind::Unsupported | io::ErrorKind::InvalidInput),
                "{error}"
            ),
        }
    }
}
