//! The `Session` type, through which all administrative operations read and change the CIB.

use std::fmt;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use cib::Element;
use client::cib_source::{self, Cluster, SourceError};
use client::live::{self, Excerpt, Live, LiveError};
use status::start_failure::StartFailure;

use crate::plan::{DeviceAccess, DryRun};
use crate::progress::{InterruptGuard, Observer, Progress, TemporaryChange};
use crate::{ConfigVersion, Error, Host, Result};

/// The caveat for results that are computed from a CIB that access lists have filtered.
pub(crate) const FILTERED_NOTE: &str =
    "access lists hide part of the configuration from you, so the cluster may decide otherwise";

/// The location of the CIB that a session works on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// The running cluster of this host.
    Cluster,
    /// A CIB file. The first read creates an empty CIB if the file does not exist.
    File(PathBuf),
}

/// A handle for administering a cluster or a CIB file.
///
/// The session connects on first use. It caches the configuration, and drops the cache only when it
/// makes a change or waits for the cluster. A long-running program should therefore create a new
/// session for each user request.
pub struct Session {
    source: Source,
    host: Host,
    observer: Rc<dyn Observer>,
    is_forced: bool,
    connection: Option<Live>,
    /// The configuration as last read. It may be stale, which is safe because each change states
    /// the version that it is based on.
    configuration: Option<Element>,
    required_version: Option<ConfigVersion>,
    committed_version: Option<ConfigVersion>,
    dry_run: Option<DryRun>,
    /// The newest version that this session has committed to the cluster. The next commit names it,
    /// so that an undo treats all commits of a session as one change.
    pub(crate) previous_commit: Option<ConfigVersion>,
    /// The change that the commit in progress reverses.
    pub(crate) undone_change: Option<ConfigVersion>,
    /// What this session has committed, while the outcome of a change is being watched.
    pub(crate) own_changes: Option<crate::action::OwnChanges>,
    /// The state before that change.
    pub(crate) expected: Option<Rc<crate::action::Expectation>>,
}

impl fmt::Debug for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Session").field("source", &self.source).finish_non_exhaustive()
    }
}

impl Session {
    /// Creates a session that ignores progress messages and warnings.
    pub fn new(source: Source, host: Host) -> Self {
        Self {
            source,
            host,
            observer: Rc::new(|_: Progress| ()),
            is_forced: false,
            connection: None,
            configuration: None,
            required_version: None,
            committed_version: None,
            dry_run: None,
            previous_commit: None,
            undone_change: None,
            own_changes: None,
            expected: None,
        }
    }

    pub fn with_observer(self, observer: impl Observer + 'static) -> Self {
        Self { observer: Rc::new(observer), ..self }
    }

    /// Sets whether changes override the cluster's safety checks, as `--force` does.
    ///
    /// A forced session can set standby and maintenance without quorum, and can complete a
    /// migration from Pacemaker even if that disturbs running resources.
    pub fn with_force(self, is_forced: bool) -> Self {
        Self { is_forced, ..self }
    }

    pub fn set_source(&mut self, source: Source) {
        self.source = source;
        self.configuration = None;
    }

    /// Makes the next change fail unless the configuration has exactly this version.
    ///
    /// Without a required version, a change is merged with concurrent changes of other elements.
    pub fn require_version(&mut self, version: Option<ConfigVersion>) {
        self.required_version = version;
    }

    /// Returns the version that this session's last commit produced, if that is known. Another
    /// client may have produced a later one since.
    pub fn committed_version(&self) -> Option<ConfigVersion> {
        self.committed_version
    }

    /// Returns the version by which an undo names the commits of this session, if it has made any.
    pub fn undo_version(&self) -> Option<ConfigVersion> {
        self.previous_commit
    }

    pub(crate) fn set_committed_version(&mut self, version: Option<ConfigVersion>) {
        self.committed_version = version;
    }

    pub fn source(&self) -> &Source {
        &self.source
    }

    pub fn host(&self) -> &Host {
        &self.host
    }

    /// Returns `true` if the session works on the running cluster instead of a CIB file.
    pub fn is_live(&self) -> bool {
        self.source == Source::Cluster
    }

    /// Returns `true` if changes go to a copy of the CIB, as in [`Self::plan`].
    pub fn is_dry_run(&self) -> bool {
        self.dry_run.is_some()
    }

    /// Returns the state of the dry run, if the session is in one.
    pub fn dry_run(&mut self) -> Option<&mut DryRun> {
        self.dry_run.as_mut()
    }

    /// Begins, replaces or ends a dry run, and returns the previous one.
    pub fn replace_dry_run(&mut self, dry_run: Option<DryRun>) -> Option<DryRun> {
        std::mem::replace(&mut self.dry_run, dry_run)
    }

    /// Returns `true` if the node daemon of this host accepts a connection.
    pub fn is_running(&mut self) -> Result<bool> {
        match self.cluster() {
            Ok(_) => Ok(true),
            Err(Error::NotRunning { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Returns the connection to the node daemon. In a dry run the connection refuses changes.
    pub fn cluster(&mut self) -> Result<&mut Live> {
        let connection = match self.connection.take() {
            Some(connection) => connection,
            None => match self.host.endpoint.connect() {
                Ok(connection) => connection.with_force(self.is_forced),
                Err(LiveError::NotRunning) => {
                    let role = client::hosts::HostRole::of(&self.host.paths);
                    let start_failure = StartFailure::read(&self.host.paths);
                    return Err(Error::NotRunning { role, start_failure });
                }
                Err(error) => return Err(error.into()),
            },
        };
        let connection = self.connection.insert(connection);
        connection.set_read_only(self.dry_run.is_some());
        Ok(connection)
    }

    /// Closes the connection. The next request opens a new one.
    pub fn disconnect(&mut self) {
        self.connection = None;
    }

    /// Returns the name of this node in the running cluster.
    pub fn local_node(&mut self) -> Result<String> {
        Ok(self.cluster()?.info()?.local_node)
    }

    /// Reads the whole CIB, with its status section.
    pub fn cib(&mut self) -> Result<Element> {
        if let Some(copy) = self.dry_run.as_ref().and_then(DryRun::cib) {
            return Ok(copy.clone());
        }
        let cib = match self.source.clone() {
            Source::File(path) => self.read_file(&path)?,
            Source::Cluster => {
                let cib = self.cluster()?.query(None).map_err(Error::Read)?;
                self.configuration = Some(live::with_empty_status(cib.clone()));
                cib
            }
        };
        if !self.is_dry_run() {
            return Ok(cib);
        }
        let (is_filtered, mut cib) = (self.is_filtered(), self.without_false_changes(cib));
        self.mark_unreachable(&mut cib);
        if let Some(dry_run) = &mut self.dry_run {
            let devices = match self.source {
                _ if is_filtered => DeviceAccess::Hidden,
                Source::Cluster => DeviceAccess::Cluster(Box::new(self.host.clone())),
                Source::File(_) => DeviceAccess::Configuration,
            };
            dry_run.start_from(cib.clone(), devices);
            if is_filtered {
                dry_run.warn(FILTERED_NOTE.to_owned());
            }
        }
        Ok(cib)
    }

    /// Returns `true` if ACLs hid part of the CIB that was last read from the cluster.
    pub fn is_filtered(&self) -> bool {
        self.is_live() && self.connection.as_ref().is_some_and(Live::is_filtered)
    }

    /// Adjusts the most recently read CIB so that the scheduler does not mistake parameters hidden
    /// by ACLs for changed parameters.
    pub(crate) fn without_false_changes(&self, cib: Element) -> Element {
        if !self.is_filtered() {
            return cib;
        }
        let (now, options) = status::clock::scheduler();
        pengine::parameter_digests::assume_unchanged(&cib, now, &options)
    }

    /// Reads the configuration. The status section may be empty.
    pub fn configuration(&mut self) -> Result<Element> {
        if self.is_dry_run() {
            return self.cib();
        }
        if let Some(cached) = &self.configuration {
            return Ok(cached.clone());
        }
        let cib = if self.is_live() {
            self.cluster()?.configuration().map_err(Error::Read)?
        } else {
            self.cib()?
        };
        Ok(self.configuration.insert(cib).clone())
    }

    /// Reads the CIB with at least the operation histories of `resources`. Those of other resources
    /// may be missing.
    pub fn cib_with_histories(&mut self, resources: &[String]) -> Result<Element> {
        if self.is_dry_run() || !self.is_live() {
            return self.cib();
        }
        let mut cib = self.configuration()?;
        let primitives: Vec<String> =
            resources.iter().flat_map(|id| pengine::history_ids(&cib, id)).collect();
        if !primitives.is_empty() {
            let status = self.cluster()?.histories(primitives).map_err(Error::Read)?;
            cib.retain_children(|child| child.name() != "status");
            cib.push(status);
        }
        Ok(cib)
    }

    /// Returns `true` if a node has an operation history for this id, which need not be configured.
    pub fn has_history(&mut self, id: &str) -> Result<bool> {
        let status = self.cluster()?.histories(vec![id.to_owned()]).map_err(Error::Read)?;
        let mut histories = status.descendants().filter(|element| element.name() == "lrm_resource");
        Ok(histories.any(|history| history.id() == Some(id)))
    }

    /// Reads the part of the CIB that determines the state of nodes and resources.
    pub fn state_excerpt(&mut self) -> Result<Excerpt> {
        self.excerpt(Live::state)
    }

    /// Reads the part of the CIB that determines the placement of a resource.
    pub fn resource_excerpt(&mut self, id: &str) -> Result<Excerpt> {
        self.excerpt(|cluster| cluster.about_resource(id))
    }

    fn excerpt(
        &mut self,
        query: impl FnOnce(&mut Live) -> Result<Excerpt, SourceError>,
    ) -> Result<Excerpt> {
        if self.is_dry_run() || !self.is_live() {
            return Ok(Excerpt { document: self.cib()?, is_whole: true });
        }
        let cluster = self.cluster()?;
        // Request the daemon's membership information in the same round trip, because every caller
        // needs it next.
        cluster.prefetch_info();
        query(cluster).map_err(Error::Read)
    }

    fn read_file(&self, path: &Path) -> Result<Element> {
        if path.exists() && !path.is_dir() {
            return cib_source::read_cib(path).map_err(|error| match error {
                SourceError::NotXml { .. } => Error::NotXml(error),
                SourceError::NotWhole { .. } => Error::Read(error),
                _ => Error::File(error),
            });
        }
        let empty = cib::edit::empty();
        if !self.is_dry_run()
            && let Err(SourceError::File { source, .. }) = cib_source::write(path, &empty)
        {
            return Err(Error::CreateFile { path: path.to_owned(), source });
        }
        Ok(empty)
    }

    pub(crate) fn is_forced(&self) -> bool {
        self.is_forced
    }

    pub(crate) fn observer(&self) -> &dyn Observer {
        &*self.observer
    }

    pub(crate) fn shared_observer(&self) -> Rc<dyn Observer> {
        Rc::clone(&self.observer)
    }

    pub(crate) fn set_observer(&mut self, observer: Rc<dyn Observer>) {
        self.observer = observer;
    }

    /// Changes the setting of [`Self::with_force`], also for the open connection.
    pub(crate) fn set_force(&mut self, is_forced: bool) {
        self.is_forced = is_forced;
        self.connection = self.connection.take().map(|open| open.with_force(is_forced));
    }

    pub(crate) fn invalidate_cache(&mut self) {
        self.configuration = None;
    }

    pub(crate) fn required_version(&self) -> Option<ConfigVersion> {
        self.required_version
    }

    /// Reports a warning, also in a dry run.
    pub(crate) fn warn(&self, warning: Progress) {
        self.observer.progress(warning);
    }

    /// Reports progress to the observer, except in a dry run, where nothing really happens.
    pub(crate) fn report_step(&self, step: Progress) {
        if !self.is_dry_run() {
            self.observer.progress(step);
        }
    }

    /// Tells the observer about a temporary configuration change. The caller must undo the change
    /// before it drops the returned guard.
    pub(crate) fn guard(&self, change: &TemporaryChange) -> Option<Box<dyn InterruptGuard>> {
        if self.is_dry_run() { None } else { self.observer.temporary_change(change) }
    }
}
