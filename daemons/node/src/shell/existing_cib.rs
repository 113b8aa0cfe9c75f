//! Examines `cib.xml` at startup. It may predate the replicated log (for example, Pacemaker's file)
//! or have been edited while the node was stopped.
//!
//! The first committed change overwrites `cib.xml`, so such a file is backed up first.

use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use cib::Element;
use cib::versions::Version;
use exec::files::{self, FileOptions};
use model::ExitCode;
use tokio::sync::{mpsc, oneshot};

use crate::core::host_facts::Incident;
use crate::core::message::{Caller, Change, Outcome, ToolId, ToolRequest};
use crate::core::take_over::{self, has_same_configuration, is_unconfigured};

use super::publisher::Published;
use super::tools::ToolInput;

/// The reserved tool ID for the daemon's own requests.
pub(super) const INTERNAL_TOOL_ID: ToolId = ToolId(u64::MAX);

/// The interval between attempts to submit a configuration change while there is no DC.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// The maximum number of `cib-N.raw` backups that Pacemaker keeps.
const BACKUPS_MAX: u64 = 100;

/// The link to the backup of a file whose offer has had no response. The cluster's first writes
/// replace `cib.xml`, so a daemon that restarts after them offers that backup.
pub(super) const OFFERED: &str = "cib-offered";

/// The result of examining `cib.xml` at startup.
#[derive(Debug, Default)]
pub(super) struct ExistingCib {
    /// A configuration that the cluster may import.
    pub(super) offer: Option<Offer>,
    /// The warnings for the log and the status output.
    pub(super) remarks: Vec<String>,
}

/// A configuration that predates the replicated log and may be imported.
#[derive(Clone, Debug)]
pub(super) struct Offer {
    document: Element,
    /// The name of the file that was read.
    name: String,
    kept: PathBuf,
}

impl Offer {
    pub(super) fn version(&self) -> Version {
        Version::of(&self.document)
    }
}

/// Examines `cib.xml` and backs it up if its content would otherwise be lost.
pub(super) fn examine(cib_dir: &Path, has_log: bool) -> ExistingCib {
    let file = cib_dir.join("cib.xml");
    let text = match std::fs::read(&file) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        Err(error) => {
            let remarks = vec![format!("{} cannot be read ({error})", file.display())];
            return ExistingCib { offer: None, remarks };
        }
    };
    if has_log {
        return ExistingCib { offer: unanswered_offer(cib_dir), ..check_for_edits(cib_dir, &text) };
    }
    let mut found = read_for_import(cib_dir, text);
    let link = cib_dir.join(OFFERED);
    let _removed = std::fs::remove_file(&link);
    if let Some(offer) = &found.offer
        && let Err(error) = std::os::unix::fs::symlink(&offer.kept, &link)
    {
        found.remarks.push(format!("{} cannot be created ({error})", link.display()));
    }
    found
}

fn unanswered_offer(cib_dir: &Path) -> Option<Offer> {
    let kept = std::fs::read_link(cib_dir.join(OFFERED)).ok()?;
    let document = read(&std::fs::read(&kept).ok()?).ok()?;
    Some(Offer { document, name: "cib.xml".to_owned(), kept })
}

/// Backs up `cib.xml` if its signature shows that it was edited manually. The edits are not
/// applied, because the existing replicated log takes precedence.
fn check_for_edits(cib_dir: &Path, text: &[u8]) -> ExistingCib {
    // A crash can leave the old file with the new signature, so also accept the signature of the
    // latest backup.
    let copy = copies(cib_dir).next().map(|name| format!("{name}.sig"));
    let signatures = ["cib.xml.sig".to_owned()].into_iter().chain(copy);
    let signatures: Vec<String> =
        signatures.flat_map(|name| std::fs::read_to_string(cib_dir.join(name))).collect();
    let is_signed = |digest: &str| signatures.iter().any(|signature| signature.trim() == digest);
    let known = read(text).is_ok_and(|document| is_signed(&cib::digest::v1(&document)));
    if known || text.iter().all(|byte| byte.is_ascii_whitespace() || *byte == 0) {
        return ExistingCib::default();
    }
    let remark = match back_up(cib_dir, "edited", text) {
        Ok(kept) => format!(
            "cib.xml was changed while the cluster did not run here; the cluster continues with \
             its own configuration, and the changed file is kept as {0} (to use it: pcs cluster \
             cib-push {0})",
            kept.display()
        ),
        Err(error) => format!(
            "cib.xml was changed while the cluster did not run here, and cannot be kept \
             ({error}); the cluster continues with its own configuration"
        ),
    };
    ExistingCib { offer: None, remarks: vec![remark] }
}

/// Reads a `cib.xml` on a node without a replicated log, as a candidate for import.
fn read_for_import(cib_dir: &Path, text: Vec<u8>) -> ExistingCib {
    let mut remarks = Vec::new();
    let mut found = ("cib.xml".to_owned(), text);
    let mut document = read(&found.1);
    if let Err(why) = &document {
        // Fall back to the latest readable backup, as Pacemaker does.
        let copy = copies(cib_dir).find_map(|name| {
            let text = std::fs::read(cib_dir.join(&name)).ok()?;
            let document = read(&text).ok()?;
            Some((name, text, document))
        });
        let instead = copy.as_ref().map_or_else(
            || "there is no readable copy".to_owned(),
            |(name, ..)| format!("{name} is used instead"),
        );
        if !found.1.is_empty() {
            let kept = back_up(cib_dir, "damaged", &found.1);
            let place = kept.map_or_else(|e| format!("nowhere ({e})"), |p| p.display().to_string());
            remarks
                .push(format!("cib.xml cannot be read ({why}) and is kept as {place}; {instead}"));
        } else if let Some((name, ..)) = &copy {
            remarks.push(format!("cib.xml is missing or empty; {name} is used instead"));
        } else if cib_dir.join("cib.xml").exists() {
            remarks.push("cib.xml is empty, and there is no readable copy".to_owned());
        }
        if let Some((name, text, read)) = copy {
            found = (name, text);
            document = Ok(read);
        }
    }
    let (name, text) = found;
    let Ok(document) = document else { return ExistingCib { offer: None, remarks } };
    if is_unconfigured(&document) {
        return ExistingCib { offer: None, remarks };
    }
    match back_up(cib_dir, "found", &text) {
        Ok(kept) => ExistingCib { offer: Some(Offer { document, name, kept }), remarks },
        Err(error) => {
            remarks.push(format!(
                "{name} is not taken over, because no backup of it can be saved ({error})"
            ));
            ExistingCib { offer: None, remarks }
        }
    }
}

fn read(text: &[u8]) -> Result<Element, String> {
    let text = cib::decode(text.to_vec()).map_err(|error| error.to_string())?;
    let document = cib::parse(&text).map_err(|error| error.to_string())?;
    match document.name() {
        "cib" => Ok(document),
        other => Err(format!("it begins with <{other}>, not with <cib>")),
    }
}

/// Returns the names of the `cib-N.raw` backups, newest first. `cib.last` holds the next number.
fn copies(cib_dir: &Path) -> impl Iterator<Item = String> {
    let next = std::fs::read_to_string(cib_dir.join("cib.last"));
    let next: u64 = next.ok().and_then(|text| text.trim().parse().ok()).unwrap_or(0);
    (1..=BACKUPS_MAX)
        .map(move |back| format!("cib-{}.raw", (next + BACKUPS_MAX - back) % BACKUPS_MAX))
}

/// Saves `text` as `cib-<why>-<time>.xml` and returns the path.
fn back_up(cib_dir: &Path, why: &str, text: &[u8]) -> io::Result<PathBuf> {
    let time = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    let path = cib_dir.join(format!("cib-{why}-{time}.xml"));
    files::replace(&path, text, FileOptions::CONFIGURATION)?;
    Ok(path)
}

/// Offers a configuration to the DC until it is accepted or rejected, and reports the result.
pub(super) async fn offer(offer: Offer, tools: &mpsc::Sender<ToolInput>, shown: &Published) {
    let change = Change {
        action: take_over::ACTION.to_owned(),
        xml: offer.document.to_xml(),
        caller: Caller {
            user: "root".to_owned(),
            client: model::journal::TAKE_OVER_CLIENT.to_owned(),
            ..Caller::default()
        },
        ..Change::default()
    };
    let outcome = loop {
        let Some(outcome) = submit_with_retry(change.clone(), tools).await else { return };
        // Retry if the DC says that the cluster is already configured but this node has no
        // configuration yet. The DC's configuration may never be committed.
        let is_late =
            outcome.code == ExitCode::Old && take_over::awaits_import(&shown.document.borrow());
        if !is_late {
            break outcome;
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    };
    let _removed = std::fs::remove_file(offer.kept.with_file_name(OFFERED));
    let (name, version, kept) = (&offer.name, offer.version(), offer.kept.display());
    // Count the offer as used if the cluster has an equal configuration. After a graceful stop all
    // nodes have the same file, so another node's copy may have been imported.
    let is_used = has_same_configuration(&shown.document.borrow(), &offer.document);
    if outcome.code == ExitCode::Ok || is_used {
        tracing::info!(
            "the cluster has taken over the configuration that this node had in {name} (version \
             {version}); the file is kept as {kept}"
        );
        return;
    }
    let remark = format!(
        "{name} (version {version}) of this node is not used: {}; it is kept as {kept}",
        outcome.message
    );
    // Sending fails only when the process is exiting.
    let _sent = tools.send(ToolInput::Incident(Incident::SettingIgnored(remark))).await;
}

/// Submits a change and retries until it has a final outcome. Returns `None` if the daemon exits
/// first.
pub(super) async fn submit_with_retry(
    change: Change,
    tools: &mpsc::Sender<ToolInput>,
) -> Option<Outcome> {
    loop {
        let (reply, answer) = oneshot::channel();
        let request = ToolRequest::Change(change.clone());
        tools
            .send(ToolInput::Submit { id: INTERNAL_TOOL_ID, request: Box::new(request), reply })
            .await
            .ok()?;
        let outcome = answer.await.ok()?;
        #[allow(clippy::wildcard_enum_match_arm, reason = "all others are final")]
        match outcome.code {
            ExitCode::TempFail | ExitCode::NoDc | ExitCode::Quorum | ExitCode::Indeterminate => {
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
            _ => return Some(outcome),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PACEMAKERS: &str = "<cib epoch=\"40\" num_updates=\"2\" admin_epoch=\"0\"><configuration>\
        <resources><primitive id=\"moved\"/></resources></configuration><status/></cib>";

    fn directory(files: &[(&str, &str)]) -> tempfile::TempDir {
        let directory = tempfile::tempdir().unwrap();
        for (name, text) in files {
            std::fs::write(directory.path().join(name), text).unwrap();
        }
        directory
    }

    #[test]
    fn an_offer_without_a_response_survives_a_restart() {
        let directory = directory(&[("cib.xml", PACEMAKERS)]);
        examine(directory.path(), false);
        std::fs::write(directory.path().join("cib.xml"), "").unwrap();
        let offer = examine(directory.path(), true).offer.unwrap();
        assert_eq!(offer.version().to_string(), "0.40.2");
    }

    #[test]
    fn a_configuration_without_a_log_is_offered_and_kept() {
        let directory = directory(&[("cib.xml", PACEMAKERS)]);
        let found = examine(directory.path(), false);
        let offer = found.offer.unwrap();
        assert_eq!(offer.version().to_string(), "0.40.2");
        assert_eq!(std::fs::read_to_string(&offer.kept).unwrap(), PACEMAKERS);
        assert!(found.remarks.is_empty());
    }

    #[test]
    fn a_damaged_cib_is_kept_and_the_latest_backup_is_used() {
        let torn = &PACEMAKERS[..90];
        let older = PACEMAKERS.replace("40", "38");
        let newer = PACEMAKERS.replace("40", "39");
        let all = [
            ("cib.xml", torn),
            ("cib-99.raw", older.as_str()),
            ("cib-0.raw", newer.as_str()),
            ("cib-1.raw", "<cib"),
            ("cib.last", "2\n"),
        ];
        let directory = directory(&all);
        let found = examine(directory.path(), false);
        assert_eq!(found.offer.unwrap().version().epoch, 39);
        assert!(found.remarks[0].contains("cib-0.raw is used instead"), "{:?}", found.remarks);
        let kept = std::fs::read_dir(directory.path())
            .unwrap()
            .flatten()
            .find(|entry| entry.file_name().to_string_lossy().starts_with("cib-damaged-"));
        assert_eq!(std::fs::read_to_string(kept.unwrap().path()).unwrap(), torn);
    }

    #[test]
    fn a_missing_or_empty_configuration_is_not_offered() {
        let empty = crate::core::store::empty_document().to_xml();
        for files in [&[][..], &[("cib.xml", empty.as_str())]] {
            let found = examine(directory(files).path(), false);
            assert!(found.offer.is_none() && found.remarks.is_empty());
        }
    }

    #[test]
    fn an_empty_file_is_reported_and_the_latest_backup_is_used() {
        let found = examine(directory(&[("cib.xml", "")]).path(), false);
        assert!(found.offer.is_none());
        assert_eq!(found.remarks, ["cib.xml is empty, and there is no readable copy"]);
        for files in [&[("cib.xml", "")][..], &[]] {
            let copy = [("cib-0.raw", PACEMAKERS), ("cib.last", "1\n")];
            let found = examine(directory(&[files, &copy].concat()).path(), false);
            assert!(found.offer.is_some());
            assert_eq!(found.remarks, ["cib.xml is missing or empty; cib-0.raw is used instead"]);
        }
    }

    #[test]
    fn with_a_log_only_a_manually_edited_cib_is_kept_and_reported() {
        let document = cib::parse(PACEMAKERS).unwrap();
        let signature = cib::digest::v1(&document);
        let written = directory(&[("cib.xml", &document.to_xml()), ("cib.xml.sig", &signature)]);
        assert!(examine(written.path(), true).remarks.is_empty());
        // Simulate a power loss right after the new signature was written.
        std::fs::rename(written.path().join("cib.xml.sig"), written.path().join("cib-0.raw.sig"))
            .unwrap();
        std::fs::write(written.path().join("cib.xml.sig"), "another").unwrap();
        std::fs::write(written.path().join("cib.last"), "1").unwrap();
        assert!(examine(written.path(), true).remarks.is_empty());
        std::fs::write(written.path().join("cib.xml"), PACEMAKERS.replace("moved", "mine"))
            .unwrap();
        let found = examine(written.path(), true);
        assert!(found.offer.is_none());
        assert!(found.remarks[0].contains("cib-edited-"), "{:?}", found.remarks);
        let empty = directory(&[("cib.xml", "")]);
        assert!(examine(empty.path(), true).remarks.is_empty());
    }
}
