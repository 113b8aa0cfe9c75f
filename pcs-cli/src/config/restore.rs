//! The `pcs config restore` command. It destroys the existing cluster on the hosts and installs a
//! backup, whose CIB takes effect at the next start.

use std::io::Read as _;

use admin::hosts::{DeviceCredentials, RestoreRequest};
use pcs::cluster::protocol::FileKind;
use pcs::text::quoted;

use super::backup::{DEVICE_FILES, FORMAT_VERSION, UIDGID_DIR};
use crate::context::{Cli, Context, Failure, fail};
use crate::hosts::{self, progress};
use client::tarball::{self, Files};

/// Runs `pcs config restore [--local] [FILE]`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--local", "--request-timeout"])?;
    let backup = match words {
        [] => {
            let mut packed = Vec::new();
            std::io::stdin()
                .lock()
                .read_to_end(&mut packed)
                .or_else(|error| fail(format!("unable to read the tarball: {error}")))?;
            Backup::unpack(&packed)?
        }
        [file] => {
            let packed = std::fs::read(file)
                .or_else(|error| fail(format!("unable to read the tarball '{file}': {error}")))?;
            Backup::unpack(&packed)?
        }
        _ => return Err(Failure::Usage { area: "config", command: "restore" }),
    };
    if !backup.users.is_empty() {
        context.warn(&format!(
            "the users in '{}' of the backup are not restored, add them with 'pcs cluster uidgid \
             add'",
            UIDGID_DIR.0
        ));
    }
    let mut names = backup.nodes()?;
    if context.has("--local") {
        names = vec![this_host(&names)?];
    }
    let request = RestoreRequest {
        nodes: names,
        files: backup.keys,
        device: backup.device,
        corosync_conf: backup.conf,
        cib: backup.document,
        is_whole_cluster: !context.has("--local"),
    };
    context.call(|session| session.restore_cluster(&request))?;
    if request.is_whole_cluster {
        progress("The cluster has been restored, start it with 'pcs cluster start --all'.");
    } else {
        progress(
            "This node has been restored, start it with 'pcs cluster start'. It waits for the other \
             nodes, and uses the backup's configuration only if none of them has one.",
        );
    }
    Ok(())
}

/// An unpacked and validated backup archive.
struct Backup {
    keys: Vec<(FileKind, Vec<u8>)>,
    device: Option<DeviceCredentials>,
    conf: String,
    document: String,
    users: Vec<String>,
}

impl Backup {
    fn unpack(packed: &[u8]) -> Cli<Self> {
        let broken = |why: String| fail(format!("unable to restore the cluster: {why}"));
        let mut files = match tarball::unpack(packed) {
            Ok(files) => files,
            Err(error) => {
                return broken(format!(
                    "the file is not an archive of 'pcs config backup': {error}"
                ));
            }
        };
        let version = text(&mut files, "version.txt")?;
        if version.trim() != FORMAT_VERSION {
            return broken(format!(
                "the backup has format version '{}', but only {FORMAT_VERSION} is supported",
                version.trim()
            ));
        }
        let conf = text(&mut files, "corosync.conf")?;
        let document = text(&mut files, "cib.xml")?;
        let mut document = match cib::parse(&document) {
            Ok(document) => document,
            Err(error) => {
                return broken(format!("the 'cib.xml' of the backup cannot be parsed: {error}"));
            }
        };
        // Replace the backup's stale status section with an empty one.
        document.retain_children(|child| child.name() != "status");
        document.push(cib::Element::new("status"));
        if let Some(finding) = cib::validate::errors(&document).first() {
            return broken(format!("the 'cib.xml' of the backup is not valid: {}", finding.what()));
        }
        let document = document.to_xml();
        let kinds = [
            ("corosync_authkey", FileKind::CorosyncAuthkey),
            ("pacemaker_authkey", FileKind::PacemakerAuthkey),
            ("pcs_settings.conf", FileKind::PcsdSettings),
        ];
        let keys: Vec<_> = kinds
            .into_iter()
            .filter_map(|(name, kind)| Some((kind, files.remove(name)?)))
            .collect();
        if !keys.iter().any(|(kind, _)| *kind == FileKind::CorosyncAuthkey) {
            return broken("there is no 'corosync_authkey' in the backup".to_owned());
        }
        let [ca, pkcs12] = DEVICE_FILES.map(|name| files.remove(name));
        let device = ca.zip(pkcs12).map(|(ca, pkcs12)| DeviceCredentials { ca, pkcs12 });
        let directory = format!("{}/", UIDGID_DIR.0);
        let users = files.into_keys().filter(|name| name.starts_with(&directory)).collect();
        Ok(Self { keys, device, conf, document, users })
    }

    fn nodes(&self) -> Cli<Vec<String>> {
        let conf = corosync_conf::load(&self.conf, "corosync.conf of the backup")
            .or_else(|error| fail(format!("unable to restore the cluster: {error}")))?;
        Ok(hosts::node_names(&conf))
    }
}

fn text(files: &mut Files, name: &str) -> Cli<String> {
    let Some(content) = files.remove(name) else {
        return fail(format!("unable to restore the cluster: there is no '{name}' in the backup"));
    };
    String::from_utf8(content)
        .or_else(|_| fail(format!("unable to restore the cluster: '{name}' is not valid UTF-8")))
}

/// Returns the name of this host among the nodes of the backup.
fn this_host(names: &[String]) -> Cli<String> {
    let own = nix::unistd::gethostname().ok().and_then(|name| name.into_string().ok());
    let own = own.unwrap_or_default();
    let short = own.split('.').next().unwrap_or_default();
    match names.iter().find(|name| **name == own || *name == short) {
        Some(name) => Ok(name.clone()),
        None => fail(format!(
            "unable to restore the cluster: this host '{own}' is not one of the backup's nodes: \
             {}",
            quoted(names)
        )),
    }
}
