//! The `pcs config backup` command, which saves the cluster's configuration in one archive.

use std::fs;
use std::io::{ErrorKind, IsTerminal as _, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::SystemTime;

use admin::hosts::DeviceCredentials;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;
use client::replace::replace_with_mode;
use client::tarball::{self, ArchiveEntry};

/// The version of the archive format.
pub(crate) const FORMAT_VERSION: &str = "1";

/// The files to back up, as pairs of the name in the archive and the path on the host.
pub(crate) const BACKUP_FILES: [(&str, &str); 4] = [
    ("corosync_authkey", "/etc/corosync/authkey"),
    ("pacemaker_authkey", "/etc/pacemaker/authkey"),
    ("corosync.conf", "/etc/corosync/corosync.conf"),
    ("pcs_settings.conf", "/var/lib/pcsd/pcs_settings.conf"),
];

/// The names in the archive of the quorum device's CA certificate, and of the cluster's key and
/// certificate for the device.
pub(crate) const DEVICE_FILES: [&str; 2] = ["qnetd-cacert.crt", "qdevice-net-node.p12"];

/// The uidgid directory, as `(name in the archive, path on the host)`.
pub(crate) const UIDGID_DIR: (&str, &str) = ("uidgid.d", "/etc/corosync/uidgid.d");

/// Runs `pcs config backup [FILE]`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force"])?;
    let file = match words {
        [] => None,
        [name] if name.ends_with(".tar.bz2") => Some(name.clone()),
        [name] => Some(format!("{name}.tar.bz2")),
        _ => return Err(Failure::Usage { area: "config", command: "backup" }),
    };
    let Some(file) = file else {
        if std::io::stdout().is_terminal() {
            return fail(
                "refusing to write an archive to a terminal, specify a file: 'pcs config backup \
                 FILE'",
            );
        }
        let packed = packed(context)?;
        let mut stdout = std::io::stdout().lock();
        let written = stdout.write_all(&packed).and_then(|()| stdout.flush());
        return written.or_else(|error| fail(format!("unable to write the tarball: {error}")));
    };
    if !context.force() && Path::new(&file).exists() {
        return fail(format!("'{file}' already exists, use --force to overwrite"));
    }
    let packed = packed(context)?;
    // The archive contains keys, so only its owner may read it.
    let written = replace_with_mode(Path::new(&file), &packed, 0o600);
    written.or_else(|error| fail(format!("unable to write '{file}': {error}")))
}

fn packed(context: &mut Context) -> Cli<Vec<u8>> {
    let mut files = vec![ArchiveEntry::public("version.txt", FORMAT_VERSION)];
    let text = document(context)?;
    if cib::parse(&text).is_ok_and(|root| is_placeholder(&root)) {
        return fail("unable to create tarball: this node has no copy of the configuration yet");
    }
    files.push(ArchiveEntry::public("cib.xml", text));
    for (name, place) in BACKUP_FILES {
        files.extend(file(name, &hosts::paths().at(place))?);
    }
    if !files.iter().any(|file| file.name == "corosync.conf") {
        return fail(
            "unable to create tarball: there is no corosync.conf, so this host is not a member \
             of a cluster",
        );
    }
    match DeviceCredentials::read(&hosts::paths()) {
        Ok(credentials) => {
            let contents = credentials.into_iter().flat_map(|one| [one.ca, one.pkcs12]);
            let entry = |(name, content): (&str, _)| ArchiveEntry {
                name: name.to_owned(),
                mode: 0o600,
                content,
            };
            files.extend(DEVICE_FILES.into_iter().zip(contents).map(entry));
        }
        Err(error) => context.warn(&format!("{error}; the backup does not contain them")),
    }
    let (name, place) = UIDGID_DIR;
    let mut users: Vec<_> =
        fs::read_dir(hosts::paths().at(place)).into_iter().flatten().flatten().collect();
    users.sort_by_key(fs::DirEntry::file_name);
    for user in users {
        let name = format!("{name}/{}", user.file_name().to_string_lossy());
        files.extend(file(&name, &user.path())?);
    }
    let seconds = SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_secs());
    tarball::pack(&files, seconds)
        .or_else(|error| fail(format!("unable to create tarball: {error}")))
}

/// Returns the CIB of the running cluster, or the saved `cib.xml` if the cluster is stopped.
fn document(context: &mut Context) -> Cli<String> {
    if context.is_running()? {
        let mut document = context.cib()?;
        document.retain_children(|child| child.name() != "status");
        return Ok(document.to_xml());
    }
    let path = hosts::paths().cib_dir().join("cib.xml");
    fs::read_to_string(&path).or_else(|error| {
        let path = path.display();
        fail(format!("unable to create tarball: '{path}' can't be read: {error}"))
    })
}

/// Returns `true` for the empty document of a node that waits for the configuration.
fn is_placeholder(root: &cib::Element) -> bool {
    ["epoch", "admin_epoch"].iter().all(|name| root.get(name) == Some("0"))
        && root.descendants().all(|one| {
            // Maintenance mode can be forced without a configuration.
            one.get("name") == Some("maintenance-mode")
                || !matches!(one.name(), "node" | "primitive" | "nvpair")
        })
}

fn file(name: &str, path: &Path) -> Cli<Option<ArchiveEntry>> {
    let read = fs::read(path).and_then(|content| Ok((content, fs::metadata(path)?)));
    match read {
        Ok((content, metadata)) => {
            let mode = metadata.permissions().mode() & 0o777;
            Ok(Some(ArchiveEntry { name: name.to_owned(), mode, content }))
        }
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => {
            fail(format!("unable to create tarball: '{}' can't be read: {error}", path.display()))
        }
    }
}
