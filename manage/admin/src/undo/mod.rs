//! Reverses one past change of the configuration.
//!
//! A change is everything that one command has committed. Each of its versions names it.

mod archive;
mod error;

use std::collections::BTreeSet;
use std::time::Duration;

use action::ConfigUndo;
use cib::Element;
use client::agent_files;
use model::journal::split_client;
use pcs::resource;
use pcs::undo::{self, Conflict, Footprint};

pub(crate) use archive::Archive;
use archive::{PastChange, version_of};
pub use error::UndoError;

use crate::checkpoint::CheckpointChange;
use crate::plan::DryRun;
use crate::{ConfigVersion, Error, Progress, Result, Session};

/// The pauses while the node daemon has not yet written the newest version to its disk.
const WRITE_PAUSES_MS: [u64; 8] = [10, 20, 40, 80, 160, 320, 640, 1_280];

/// The number of differences that the description of a change lists.
const PHRASES_MAX: usize = 5;

impl PastChange {
    /// Returns `cib` without the commits of this change that it contains.
    fn reversed_in(&self, cib: &Element) -> Result<Element, Conflict> {
        let version = ConfigVersion::of(cib);
        let mut steps =
            self.steps.iter().rev().filter(|(_, after)| ConfigVersion::of(after) <= version);
        steps.try_fold(cib.clone(), |now, (before, after)| undo::reverse(before, after, &now))
    }

    /// Returns `true` if the change was made with one of Pacemaker's tools. Agents and fence handlers
    /// use them, too, to store state such as the position of a replica.
    fn may_be_by_agent(&self) -> bool {
        let (_, tool) = split_client(&self.last.client);
        tool.starts_with("crm_") || tool == "cibadmin"
    }

    /// Returns `false` if the command has reversed its own commits, as a move does.
    fn has_effect(&self) -> bool {
        let is_unchanged =
            |last| self.reversed_in(last).is_ok_and(|result| is_equal(&result, last));
        !self.steps.last().is_some_and(|(_, last)| is_unchanged(last))
    }

    fn footprint(&self) -> Footprint {
        let mut footprint = Footprint::default();
        self.steps.iter().for_each(|(before, after)| footprint.add(before, after));
        footprint
    }

    /// Returns the version, the time, the author and the differences, with secrets masked.
    fn describe(&self, running: &Element) -> String {
        let masking = agent_files::masking(running);
        let differences = |(before, after): &(Element, Element)| {
            CheckpointChange::between(Some(before), after, &masking).changes
        };
        let mut phrases: Vec<String> = self.steps.iter().flat_map(differences).collect();
        let more = phrases.len().saturating_sub(PHRASES_MAX);
        phrases.truncate(PHRASES_MAX);
        phrases.extend((more > 0).then(|| format!("and {more} more")));
        let (node, tool) = split_client(&self.last.client);
        let tool = if tool.is_empty() { String::new() } else { format!(" with {tool}") };
        let (version, user) = (version_of(&self.last.after), &self.last.user);
        let time = status::clock::local(self.last.time.secs().saturating_mul(1_000));
        let heading = format!("change {version} of {time} by {user}{tool} on {node}");
        if phrases.is_empty() { heading } else { format!("{heading}: {}", phrases.join("; ")) }
    }
}

/// Compares two configurations, except for the empty sets that commands leave behind.
fn is_equal(one: &Element, other: &Element) -> bool {
    let pruned = |cib: &Element| cib.child("configuration").map(undo::without_empty_containers);
    pruned(one) == pruned(other)
}

/// Returns the later change since which `change` cannot be reversed, if this node has kept it.
fn conflicting_change(archive: &Archive, change: &PastChange, now: &Element) -> Option<PastChange> {
    let (first, mut version) =
        (ConfigVersion::of(&change.steps.first()?.1), ConfigVersion::of(now));
    for record in
        archive.records.iter().rev().skip_while(move |one| version_of(&one.after) > version)
    {
        if version_of(&record.after) != version || version <= first {
            break;
        }
        if change.reversed_in(&archive.document(&record.before)?).is_ok() {
            return archive.change(version).ok().filter(|later| later.last != change.last);
        }
        version = version_of(&record.before);
    }
    None
}

/// Returns the newest lasting change that has touched the same settings as `change`, with their
/// names. The present values cannot show that, because it may have set the same ones again.
fn overlapping_change(
    archive: &Archive,
    change: &PastChange,
    newest: ConfigVersion,
) -> Result<Option<(PastChange, Vec<String>)>, UndoError> {
    let own = change.footprint();
    for version in archive.lasting_changes_since(version_of(&change.last.after), newest)? {
        let later = archive.change(version)?;
        let names = own.overlap(&later.footprint());
        if !names.is_empty() && later.has_effect() {
            return Ok(Some((later, names)));
        }
    }
    Ok(None)
}

/// Returns the ids of the parameters whose values `cibsecret` keeps in files.
fn secret_parameters(cib: &Element) -> BTreeSet<&str> {
    let all = cib.child("configuration").into_iter().flat_map(Element::descendants);
    all.filter(|pair| pair.get("value") == Some(exec::secrets::MARK))
        .filter_map(Element::id)
        .collect()
}

impl Session {
    /// Returns `true` if this node knows that a user's change has produced `version`, and has left
    /// the configuration different. A later change can still conflict with its undo.
    pub fn offers_undo(&mut self, version: ConfigVersion) -> bool {
        let change = self.archive(version).ok().and_then(|archive| archive.change(version).ok());
        change.is_some_and(|change| !change.is_by_cluster && change.has_effect())
    }

    /// Reverses a change, and returns its description. Resources that this deletes are stopped
    /// first, unless `force` is set.
    pub(crate) fn undo(&mut self, request: &ConfigUndo, force: bool) -> Result<String> {
        let parse =
            |text: &String| text.parse().map_err(|_| UndoError::InvalidVersion(text.clone()));
        let version = request.version.as_ref().map(parse).transpose()?;
        let now = self.whole_configuration()?;
        let newest = ConfigVersion::of(&now);
        let archive = self.archive(newest)?;
        let version = match version {
            Some(version) if version > newest => {
                return Err(UndoError::Future { version, newest }.into());
            }
            Some(version) => version,
            None => archive.newest_change(newest)?,
        };
        let past = archive.change(version)?;
        if past.is_by_cluster {
            return Err(UndoError::ByCluster(version).into());
        }
        let running = self.running_document();
        let change = past.describe(&running);
        if request.version.is_none() && past.may_be_by_agent() {
            return Err(UndoError::MayBeByAgent { change, version }.into());
        }
        if let Some(part) = past.steps.iter().find_map(|(old, new)| undo::external(old, new)) {
            return Err(UndoError::External { change, part }.into());
        }
        let reverse = |now: &Element| {
            past.reversed_in(now).map_err(|conflict| {
                let later =
                    conflicting_change(&archive, &past, now).map(|one| one.describe(&running));
                UndoError::Conflict { change: change.clone(), later, conflict }
            })
        };
        let result = reverse(&now)?;
        if result.child("configuration") == now.child("configuration") {
            return Err(Error::Undo(match past.has_effect() {
                true => UndoError::AlreadyReversed { change },
                false => UndoError::NoEffect { change },
            }));
        }
        if let Some((later, names)) = overlapping_change(&archive, &past, newest)? {
            let (later, conflict) = (Some(later.describe(&running)), Conflict::Changed(names));
            return Err(UndoError::Conflict { change, later, conflict }.into());
        }
        self.check_change(|env| undo::apply(env, &result, force))?;
        self.report_step(Progress::Action(format!("Undoing {change}")));
        self.warn_of_secret_files(&now, &result);

        let mut deleted = undo::deleted_resources(&now, &result);
        deleted.retain(|one| !force && !resource::is_stonith(one));
        let ids: Vec<String> =
            deleted.iter().filter_map(|one| one.id()).map(str::to_owned).collect();
        let disabled = self.with_disabled(&now, &ids)?;
        self.stop_and_then(&ids, |session| {
            // The role that has stopped these resources must not count as a later change, unlike
            // whatever others have changed during the wait.
            let present =
                undo::reverse(&now, &disabled, &session.configuration()?).map_err(|conflict| {
                    UndoError::Conflict { change: change.clone(), later: None, conflict }
                })?;
            let result = reverse(&present)?;
            session.undone_change = Some(version_of(&past.last.after));
            let committed = session.change(|env| undo::apply(env, &result, force));
            session.undone_change = None;
            committed
        })?;
        Ok(change)
    }

    /// Returns a copy of `cib` in which the resources `ids` are disabled.
    fn with_disabled(&mut self, cib: &Element, ids: &[String]) -> Result<Element> {
        if ids.is_empty() {
            return Ok(cib.clone());
        }
        let outer = self.replace_dry_run(Some(DryRun::on(cib.clone())));
        let edited = self.change(|env| {
            let outcome = resource::enable::disable(env, ids, true);
            env.reports.retain(|_| outcome.is_err());
            outcome
        });
        let copy = edited.and_then(|()| self.cib());
        self.replace_dry_run(outer);
        copy
    }

    /// Reads the configuration of the running cluster, if access lists hide nothing of it.
    fn whole_configuration(&mut self) -> Result<Element> {
        if !self.is_live() {
            return Err(Error::NeedsCluster);
        }
        self.host().refuse_remote_node()?;
        let cib = self.configuration()?;
        if self.is_filtered() { Err(UndoError::Denied.into()) } else { Ok(cib) }
    }

    /// Reads the records of this node, after waiting a limited time for that of `version`.
    fn archive(&mut self, version: ConfigVersion) -> Result<Archive> {
        let mut pauses = WRITE_PAUSES_MS.into_iter();
        loop {
            let archive = Archive::read(self.host().paths.cib_dir())?;
            match pauses.next().filter(|_| !archive.has_reached(version)) {
                Some(pause) => self.cluster()?.pause(Duration::from_millis(pause)),
                None => return Ok(archive),
            }
        }
    }

    fn warn_of_secret_files(&self, now: &Element, result: &Element) {
        let (present, restored) = (secret_parameters(now), secret_parameters(result));
        let ids: Vec<&str> = present.symmetric_difference(&restored).copied().collect();
        if !ids.is_empty() {
            self.warn(Progress::Action(format!(
                "Warning: An undo neither restores nor deletes the files in which cibsecret keeps \
                 {}. Check them with 'cibsecret check'.",
                pcs::text::quoted(ids)
            )));
        }
    }
}
