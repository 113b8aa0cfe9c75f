//! Reads and writes a command's configuration: a file, the running cluster, or the copy of a plan.

use std::path::Path;
use std::time::Duration;

use cib::Element;
use cib::edit::Request;
use client::cib_source::{self, Cluster, SourceError};
use client::live;

use super::{Cli, Context, fail, no_cib, reason};

/// Others may be faster this many times in a row; each time the change is put on top of theirs.
const ATTEMPTS_MAX: usize = 50;

/// Pauses in which a change comes to this node that the DC has already, in milliseconds: a large one takes a
/// busy node seconds.
const LATE_MS: [u64; 10] = [20, 40, 80, 160, 320, 640, 1_280, 2_560, 5_120, 10_240];

impl Context {
    /// Reads the document.
    pub(crate) fn cib(&mut self) -> Cli<Element> {
        if let Some(document) = self.planning.as_ref().and_then(|plan| plan.document.as_ref()) {
            return Ok(document.clone());
        }
        let document = self.read_document()?;
        if self.is_live() {
            self.configuration = Some(live::with_empty_status(document.clone()));
        }
        if !self.has("--watch") {
            // To take a large document apart, element by element, costs a good part of what it
            // costs to read it, and the process ends soon: one handle is never given back.
            std::mem::forget(document.clone());
        }
        if let Some(planning) = &mut self.planning {
            planning.document = Some(document.clone());
        }
        Ok(document)
    }

    /// Reads the document for one who looks at its configuration only: the running cluster's comes
    /// with an empty status.
    pub(crate) fn configuration(&mut self) -> Cli<Element> {
        if self.planning.is_some() {
            return self.cib();
        }
        if let Some(known) = &self.configuration {
            return Ok(known.clone());
        }
        let document = if self.is_live() {
            let read = self.live()?.configuration();
            read.or_else(|error| fail(no_cib(&error)))?
        } else {
            self.cib()?
        };
        std::mem::forget(document.clone()); // as in `cib`
        self.configuration = Some(document.clone());
        Ok(document)
    }

    /// Reads the document for one who looks where these resources run: the running cluster's comes
    /// without the histories of others.
    pub(crate) fn with_histories_of(&mut self, ids: &[String]) -> Cli<Element> {
        if self.planning.is_some() || !self.is_live() {
            return self.cib();
        }
        let mut document = self.configuration()?;
        let primitives: Vec<String> = ids
            .iter()
            .filter_map(|id| pcs::resource::find(&document, id))
            .flat_map(Element::descendants)
            .filter(|element| element.name() == "primitive")
            .filter_map(|primitive| primitive.id().map(str::to_owned))
            .collect();
        if !primitives.is_empty() {
            let read = self.live()?.histories(primitives);
            let status = read.or_else(|error| fail(no_cib(&error)))?;
            document.retain_children(|child| child.name() != "status");
            document.push(status);
        }
        Ok(document)
    }

    /// Tells whether nodes know a resource that is no longer configured: its stop failed, or is under way.
    pub(crate) fn is_orphan(&mut self, id: &str) -> Cli<bool> {
        let read = self.live()?.histories(vec![id.to_owned()]);
        let status = read.or_else(|error| fail(no_cib(&error)))?;
        let mut known = status.descendants().filter(|element| element.name() == "lrm_resource");
        Ok(known.any(|history| history.id() == Some(id)))
    }

    fn read_document(&mut self) -> Cli<Element> {
        let Some(file) = self.arguments.value("-f") else {
            let live = self.live()?;
            return Cluster::query(live, None).or_else(|error| fail(no_cib(&error)));
        };
        let path = Path::new(file);
        if !path.exists() || path.is_dir() {
            return self.new_document(path);
        }
        match cib_source::read_cib(path) {
            Ok(cib) => Ok(cib),
            Err(error @ SourceError::NotXml { .. }) => {
                fail(format!("invalid cib: {}", error.chain()))
            }
            Err(error @ SourceError::NotWhole { .. }) => {
                self.remark(
                    "'pcs cluster cib FILE', without --config and scope, writes a whole one",
                );
                fail(no_cib(&error))
            }
            Err(error) => fail(error.chain()),
        }
    }

    /// Starts a file that is not there yet, with nothing in it.
    fn new_document(&self, path: &Path) -> Cli<Element> {
        let document = cib::edit::empty();
        if self.planning.is_none()
            && let Err(SourceError::File { source, .. }) = cib_source::write(path, &document)
        {
            let (file, number) = (path.display(), source.raw_os_error().unwrap_or_default());
            return fail(format!(
                "Unable to write to file: '{file}': '[Errno {number}] {}: '{file}''",
                reason(&source)
            ));
        }
        Ok(document)
    }

    /// Writes the document back, if it changed.
    pub(crate) fn push(&mut self, before: &Element, after: &Element) -> Cli {
        self.configuration = None;
        if before == after {
            if let Some(planning) = &mut self.planning {
                planning.touched = true;
            }
            return Ok(());
        }
        // a running cluster looks by itself at what it is given
        let judged_there = self.is_live() && self.planning.is_none();
        let refused = |cib: &Element| -> Vec<String> {
            let findings = if judged_there { Vec::new() } else { cib::validate::errors(cib) };
            let mut all: Vec<String> = findings.iter().map(cib::validate::Finding::what).collect();
            all.extend(pcs::verify::obsolete_properties(cib));
            all
        };
        let why = refused(after);
        if !why.is_empty() && refused(before).is_empty() {
            return self.invalid(&why);
        }
        if let Some(planning) = &mut self.planning {
            planning.change(before, after);
            return Ok(());
        }
        match self.arguments.value("-f").map(str::to_owned) {
            Some(file) => {
                let mut after = after.clone();
                let epoch = after.get("epoch").and_then(|e| e.parse::<u64>().ok()).unwrap_or(0);
                after.set("epoch", (epoch + 1).to_string());
                after.set("num_updates", "0");
                cib_source::write(Path::new(&file), &after).or_else(|error| fail(error.chain()))
            }
            None => {
                self.push_live(before.clone(), after.clone())?;
                if crate::left_running::changes_management(before, after) {
                    crate::left_running::warn_of_stopped_nodes(self);
                }
                Ok(())
            }
        }
    }

    /// Fails because the document would not be valid, for these reasons.
    fn invalid<T>(&self, why: &[String]) -> Cli<T> {
        fail(format!(
            "Unable to update cib\n{}\nCall failed: Update does not conform to the configured schema\n{}",
            why.join("\n"),
            if self.terse { "" } else { "\n" }
        ))
    }

    /// Makes a change of the running cluster's configuration. When somebody else was faster, it is
    /// made on top of theirs, unless both touch the same thing.
    fn push_live(&mut self, mut before: Element, mut after: Element) -> Cli {
        for _ in 0..ATTEMPTS_MAX {
            let version = cib::versions::Version::of(&before);
            let base = format!("{}.{}", version.admin_epoch, version.epoch);
            let patch = Request::Patch(cib::patch::diff_unversioned(&before, &after));
            let error = match self.live()?.change_from(&patch, base) {
                Ok(()) => {
                    // it may have been read again since the first attempt
                    self.configuration = None;
                    return Ok(());
                }
                Err(error) => error,
            };
            if error.code() == model::ExitCode::Config {
                return self.invalid(&[error.chain()]);
            }
            if matches!(error.code(), model::ExitCode::Quorum | model::ExitCode::NoDc)
                && let Some(decisions) = pcs::without_quorum::decisions(&before, &after)
            {
                return crate::without_quorum::decide(self, decisions, &error.chain());
            }
            if error.code() == model::ExitCode::Unsafe {
                return fail(error.chain());
            }
            if error.code() != model::ExitCode::Old {
                return fail(format!("Unable to update cib\n{}", error.chain()));
            }
            let mut now = self.cib()?;
            for pause in LATE_MS {
                if cib::versions::Version::of(&now).epoch != version.epoch {
                    break;
                }
                // the one who refused knows of a change that has not come here yet
                self.live()?.pause(Duration::from_millis(pause));
                now = self.cib()?;
            }
            after = match pcs::merge::onto(&before, &after, &now) {
                Ok(merged) => merged,
                Err(both) => {
                    return fail(format!(
                        "Unable to update cib\nSomebody else changed {} at the same time; nothing of this command was done, look at it and try again",
                        pcs::text::quoted(both)
                    ));
                }
            };
            before = now;
        }
        fail(
            "Unable to update cib\nThe configuration is being changed all the time; nothing of this command was done, try again",
        )
    }
}
