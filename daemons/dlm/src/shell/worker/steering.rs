//! Gives events to the core, and carries out its effects on the kernel.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::File;
use std::io;
use std::os::fd::{AsFd as _, BorrowedFd};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::sys::socket::{getsockopt, sockopt};
use socket2::{Domain, SockAddr, Socket, Type};

use model::{Monotonic, Paths};

use crate::core::interface::{Effect, Event};
use crate::core::link::{Cluster, FromNode, Message, Refusal, ToNode};
use crate::core::plock::Output;
use crate::core::saved::Saved;
use crate::core::{Departure, Lockspaces, lockspace_id, refresh};
use crate::shell::error::{ControlError, file_error};
use crate::shell::gfs2::Gfs2;
use crate::shell::kernel::{Kernel, MAX_CLUSTER_NAME, usable_name};
use crate::shell::module::{self, MONITOR_DEVICE, PLOCK_DEVICE};
use crate::shell::narration::{Narration, log_error};
use crate::shell::plocks::{Plocks, require_journal};
use crate::shell::refresh::Refresher;
use crate::shell::settings::{Settings, SettingsError};
use crate::shell::state::StateFile;
use crate::shell::status::{Detail, Status};
use crate::shell::uevent::{self, Action, Uevent, Uevents};

/// The abstract socket of the original `dlm_controld`. A worker later takes it for lvmlockd.
const ORIGINAL_SOCKET: &str = "\0dlmc_sock";

/// The core with the kernel that it steers.
#[derive(Debug)]
pub(super) struct Steering {
    paths: Paths,
    settings: Settings,
    core: Lockspaces,
    kernel: Kernel,
    gfs2: Gfs2,
    plocks: Plocks,
    refresher: Refresher,
    state: StateFile,
    narration: Narration,
    monitor_path: PathBuf,
    /// The kernel accepts new lockspaces only while this device is open, and stops all lockspaces
    /// when it closes.
    monitor: Option<File>,
    /// The node daemon's last description of a cluster that conflicts with the kernel, and the
    /// conflict.
    conflict: Option<(Box<Cluster>, String)>,
    messages: Vec<ToNode>,
    began: Instant,
}

impl Steering {
    /// Sets up the kernel, and stops the lockspaces that an earlier worker has left.
    pub(super) fn open(
        paths: &Paths,
        settings: Result<Settings, SettingsError>,
    ) -> Result<Self, ControlError> {
        let kernel = Kernel::new(paths);
        let found = kernel.lockspaces()?;
        let settings = match settings {
            Err(error) if found.is_empty() => {
                return Err(ControlError::Configuration(error.to_string()));
            }
            // A mistake in the file must not keep mounted file systems paused.
            settings => settings
                .inspect_err(|error| tracing::error!("{error}; the kernel keeps its settings"))
                .ok(),
        };
        module::prepare(paths)?;
        refuse_original()?;
        let monitor_path = module::device(paths, MONITOR_DEVICE)?;
        let state = StateFile::new(paths, exec::boot_id(&paths.boot_id())?);
        let joined = found.iter().filter(|(_, has_id)| **has_id);
        let joined: Vec<String> = joined.map(|(name, _)| name.display().to_string()).collect();
        let saved = state.load(&joined)?;
        if saved.is_none() && found.is_empty() {
            kernel.clear()?;
        }
        require_journal(&paths.dlm_dir(), &joined)?;
        let mut plocks = Plocks::open(&paths.dlm_dir(), &module::device(paths, PLOCK_DEVICE)?)?;
        plocks.set_known(&joined.iter().map(|name| lockspace_id(name)).collect())?;
        kernel.prepare()?;
        let mut effects = Vec::new();
        let mut steering = Self {
            paths: paths.clone(),
            settings: settings.clone().unwrap_or_default(),
            core: Lockspaces::open(saved.unwrap_or_default(), kernel.can_replay()?, &mut effects),
            kernel,
            gfs2: Gfs2::new(paths),
            plocks,
            refresher: Refresher::new(paths)?,
            state,
            narration: Narration::default(),
            monitor_path,
            monitor: None,
            conflict: None,
            messages: Vec::new(),
            began: Instant::now(),
        };
        if let Some(settings) = settings {
            settings.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
            steering.configure()?;
        }
        // Mounts and unmounts during a restart wait, instead of failing or bypassing the cluster.
        if steering.kernel.local_node()?.is_some() {
            steering.open_monitor()?;
        }
        steering.apply_all(effects)?;
        steering.refresher.listen();
        Ok(steering)
    }

    fn configure(&self) -> io::Result<()> {
        for name in self.kernel.configure(&self.settings)? {
            tracing::warn!(
                "the kernel does not accept the setting {name} now, and keeps its value"
            );
        }
        Ok(())
    }

    fn open_monitor(&mut self) -> io::Result<()> {
        if self.monitor.is_none() {
            let opened = File::open(&self.monitor_path);
            self.monitor =
                Some(opened.map_err(|error| file_error("open", &self.monitor_path, error))?);
        }
        Ok(())
    }

    /// Makes the kernel refuse new lockspaces until the cluster is back, unless it has some.
    pub(super) fn refuse_joins_if_unused(&mut self) {
        if self.core.report().lockspaces.is_empty() {
            self.monitor = None;
        }
    }

    /// Restores the deleted files of the lockspaces, the POSIX locks and the refreshes. Returns
    /// `true` if there were any.
    pub(super) fn restore_files(&mut self) -> io::Result<bool> {
        let lacked_journal = self.plocks.restore()?;
        let lacked_state = self.state.restore(self.core.saved())?;
        Ok(self.refresher.restore_socket()? || lacked_journal || lacked_state)
    }

    pub(super) fn cluster(&self) -> Option<&Cluster> {
        self.core.cluster()
    }

    pub(super) fn plock_fd(&self) -> BorrowedFd<'_> {
        self.plocks.as_fd()
    }

    pub(super) fn read_plock(&mut self) -> io::Result<()> {
        self.plocks.read_device()
    }

    pub(super) fn refresh_fd(&self) -> BorrowedFd<'_> {
        self.refresher.as_fd()
    }

    /// Advances the refreshes of volumes if they have inputs or are due.
    pub(super) fn advance_refreshes(&mut self, is_readable: bool) -> io::Result<()> {
        if is_readable || self.refresher.next_deadline().is_some_and(|at| Instant::now() >= at) {
            let me = self.core.cluster().map(|cluster| cluster.me);
            self.messages.extend(self.refresher.advance(me, self.core.report(), &self.narration));
            self.handle(Event::Stale(self.refresher.stale()))?;
        }
        Ok(())
    }

    pub(super) fn next_deadline(&self) -> Option<Instant> {
        [self.lockspaces_deadline(), self.refresher.next_deadline(), self.gfs2.next_deadline()]
            .into_iter()
            .flatten()
            .min()
    }

    fn lockspaces_deadline(&self) -> Option<Instant> {
        self.core.next_deadline().map(|at| self.began + Duration::from_millis(at.0))
    }

    fn report_withdrawn(&mut self) -> io::Result<()> {
        let withdrawn = self.gfs2.withdrawn();
        self.handle(Event::Withdrawn(withdrawn))
    }

    pub(super) fn tick(&mut self) -> io::Result<()> {
        if self.gfs2.next_deadline().is_some_and(|at| Instant::now() >= at) {
            self.report_withdrawn()?;
        }
        if self.lockspaces_deadline().is_some_and(|at| Instant::now() >= at) {
            self.handle(Event::Tick)?;
        }
        Ok(())
    }

    /// Returns the messages for the node daemon.
    pub(super) fn take_messages(&mut self) -> io::Result<Vec<ToNode>> {
        self.collect_plock_outputs()?;
        Ok(std::mem::take(&mut self.messages))
    }

    fn collect_plock_outputs(&mut self) -> io::Result<()> {
        for output in self.plocks.take_outputs() {
            match output {
                Output::Send { to, text } => {
                    self.messages.push(ToNode::Send { to, message: Message::Plock(text) });
                }
                Output::Resync(id) => self.handle(Event::Resync(id))?,
            }
        }
        Ok(())
    }

    pub(super) fn receive(&mut self, message: FromNode) -> io::Result<()> {
        match message {
            FromNode::Message { from, message: Message::Plock(text) }
                if refresh::Message::is_in(&text) =>
            {
                self.refresher.receive(from, &text);
                Ok(())
            }
            FromNode::Message { from, message: Message::Plock(text) } => {
                self.plocks.receive(from, &text)
            }
            FromNode::Cluster(cluster) => self.receive_cluster(cluster),
            other => self.handle(Event::Node(other)),
        }
    }

    pub(super) fn disconnect(&mut self) -> io::Result<()> {
        self.conflict = None;
        self.handle(Event::NodeDaemonLost)
    }

    fn receive_cluster(&mut self, cluster: Box<Cluster>) -> io::Result<()> {
        let nodes = cluster.members.keys().chain(cluster.table.hosts().keys());
        self.narration.learn_names(&self.paths, nodes.copied());
        let is_same = |known: &Cluster| (&known.name, known.me) == (&cluster.name, cluster.me);
        if self.conflict.is_some() || !self.core.cluster().is_some_and(is_same) {
            let former = self.conflict.take().map(|(_, text)| text);
            let (conflict, is_usable) = self.introduce(&cluster)?;
            if let Some(text) = conflict.as_ref().filter(|text| former.as_ref() != Some(text)) {
                tracing::error!("{text}");
            }
            self.conflict = conflict.map(|text| (cluster.clone(), text));
            if !is_usable {
                self.monitor = None;
                return self.handle(Event::NodeDaemonLost);
            }
            if self.core.cluster().is_none() {
                tracing::info!("serving the cluster {} as node {}", cluster.name, cluster.me.0);
            }
            self.open_monitor()?;
        }
        self.handle(Event::Node(FromNode::Cluster(cluster)))
    }

    /// Gives the kernel the cluster's name. Returns a conflict between the two, and `true` if
    /// lockspaces can run nevertheless.
    fn introduce(&mut self, cluster: &Cluster) -> io::Result<(Option<String>, bool)> {
        let name = &cluster.name;
        let is_unused = self.kernel.lockspaces()?.is_empty();
        if let Some(former) = self.kernel.local_node()?.filter(|node| *node != cluster.me) {
            if !is_unused {
                let text = format!(
                    "this node has the ID {} now, but joined its lockspaces with the ID {}; reboot it",
                    cluster.me.0, former.0
                );
                return Ok((Some(text), false));
            }
            self.reset()?;
        }
        let former = self.kernel.cluster_name().filter(|_| !is_unused);
        if let Some(former) = former.filter(|former| former != name) {
            let text = format!(
                "the cluster is named {name} now, but the kernel keeps the name {former} until \
                 this node has left all lockspaces"
            );
            return Ok((Some(text), true));
        }
        if name.is_empty() || name.len() > MAX_CLUSTER_NAME {
            let text = format!(
                "the kernel's lock manager needs a cluster name of 1 to {MAX_CLUSTER_NAME} bytes, \
                 not '{name}'; change cluster_name in corosync.conf"
            );
            return Ok((Some(text), false));
        }
        self.kernel.set_cluster_name(name)?;
        Ok((None, true))
    }

    /// Forgets all hosts. The kernel must have no lockspace.
    fn reset(&mut self) -> io::Result<()> {
        self.monitor = None;
        self.state.save(&Saved::default())?;
        self.core = Lockspaces::open(Saved::default(), self.kernel.can_replay()?, &mut Vec::new());
        self.kernel.clear()?;
        self.kernel.prepare()?;
        self.configure()
    }

    pub(super) fn handle_uevent(&mut self, uevent: Uevent) -> io::Result<()> {
        let Uevent::Lockspace(action, name) = uevent else { return Ok(()) };
        tracing::debug!("uevent {action:?} of lockspace {name:?}");
        match (action, usable_name(&name).map(str::to_owned)) {
            // A scan has found the lockspace before its uevent, and the join is complete.
            (Action::Online, Some(_)) if self.kernel.has_id(&name) == Some(true) => Ok(()),
            (Action::Online, Some(name)) => {
                self.handle(Event::Online(name))?;
                self.report_withdrawn()
            }
            (Action::Offline(departure), Some(name)) => {
                // A kernel can have the flag while its GFS2 does not use it yet.
                let is_wrong =
                    departure == Departure::Orderly && self.gfs2.withdrawn().contains(&name);
                let departure = if is_wrong { Departure::Unspecified } else { departure };
                self.handle(Event::Offline(name, departure))?;
                self.report_withdrawn()
            }
            (Action::Remove, Some(name)) => {
                self.handle(Event::Removed(name))?;
                let cluster = self.conflict.as_ref().map(|(cluster, _)| cluster.clone());
                cluster.map_or(Ok(()), |cluster| self.receive_cluster(cluster))
            }
            (Action::Online, None) => self.refuse_name(&name),
            (Action::Offline(_), None) => {
                self.kernel.finish(&uevent::directory_name(&name), Ok(()))
            }
            (Action::Remove, None) => Ok(()),
        }
    }

    /// Compares the core with the kernel after uevents may have been lost.
    pub(super) fn scan(&mut self) -> io::Result<()> {
        let mut found = BTreeMap::new();
        for (name, has_id) in self.kernel.lockspaces()? {
            match usable_name(&name) {
                Some(name) => drop(found.insert(name.to_owned(), has_id)),
                None => self.refuse_name(&name)?,
            }
        }
        self.handle(Event::Found(found))?;
        self.report_withdrawn()
    }

    /// Lets a program continue whose request to leave was lost.
    pub(super) fn finish_lost_leave(&mut self, uevents: &Uevents) -> io::Result<()> {
        let waiting = || {
            let threads = uevent::waiting_threads(&self.paths);
            uevents.is_empty().is_ok_and(|is_empty| is_empty).then_some(threads)
        };
        if !self.core.has_missed_leave(waiting) {
            return Ok(());
        }
        tracing::warn!("the request to leave a lockspace was lost; letting the program continue");
        self.handle(Event::LeaveLost)
    }

    fn refuse_name(&self, name: &OsStr) -> io::Result<()> {
        self.log_refusal(
            &format!("{name:?}"),
            "its name must be UTF-8 text without '/', '!' and control characters",
        );
        self.kernel.finish(&uevent::directory_name(name), Err(Errno::EINVAL))
    }

    /// Logs a refusal, also in the kernel's log, to which mount and other programs refer.
    fn log_refusal(&self, lockspace: &str, reason: &str) {
        log_error(&self.paths, &format!("cannot join lockspace {lockspace}: {reason}"));
    }

    /// Clears the kernel and returns `true`, unless a lockspace is in use.
    pub(super) fn try_close(&mut self) -> io::Result<bool> {
        let mut in_use = exec::dlm::kernel_lockspaces(&self.paths)?;
        if in_use.is_empty() && self.core.is_idle() {
            // Look again when no lockspace can appear any more.
            let was_open = self.monitor.take().is_some();
            in_use = exec::dlm::kernel_lockspaces(&self.paths)?;
            if in_use.is_empty() {
                return self.kernel.clear().map(|()| true);
            }
            if was_open {
                self.open_monitor()?;
            }
        }
        if in_use.is_empty() {
            tracing::warn!("ignoring the request to stop until the cluster has recorded a leave");
        } else {
            tracing::warn!("{}", ControlError::InUse(in_use));
        }
        Ok(false)
    }

    pub(super) fn status(&self, detail: Detail) -> Status {
        let conflict = self.conflict.as_ref();
        Status {
            pid: std::process::id(),
            keeper: None,
            version: model::version::get().to_owned(),
            report: self.core.report(),
            cluster: self.core.cluster().or(conflict.map(|(cluster, _)| &**cluster)).cloned(),
            is_ready: self.core.cluster().is_some(),
            problem: conflict.map(|(_, text)| text.clone()),
            settings: self.settings.listed(),
            plocks: (detail == Detail::Plocks).then(|| self.plocks.dump()),
        }
    }

    fn handle(&mut self, event: Event) -> io::Result<()> {
        let now = Monotonic(u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX));
        let mut effects = Vec::new();
        self.core.handle(now, event, &mut effects);
        self.apply_all(effects)
    }

    fn apply_all(&mut self, effects: Vec<Effect>) -> io::Result<()> {
        effects.into_iter().try_for_each(|effect| self.apply(effect))?;
        self.narration.update(self.core.report());
        Ok(())
    }

    fn apply(&mut self, effect: Effect) -> io::Result<()> {
        tracing::debug!("{effect:?}");
        match effect {
            Effect::Node(message) => {
                self.messages.push(message);
                Ok(())
            }
            Effect::Save(saved) => self.state.save(&saved),
            Effect::AddHost { node, address, is_local } => {
                let mark = self.settings.node_marks.get(&node).copied();
                self.kernel.add_host(node, address, is_local, mark)
            }
            Effect::RemoveHost(node) => self.kernel.remove_host(node),
            Effect::AddMember { lockspace, node } => self.kernel.add_member(&lockspace, node),
            Effect::RequestReplay { lockspace, node } => {
                self.kernel.request_replay(&lockspace, node)
            }
            Effect::RemoveMember { lockspace, node } => self.kernel.remove_member(&lockspace, node),
            Effect::SetId { lockspace, id } => self.kernel.set_id(&lockspace, id),
            Effect::Stop(lockspace) => {
                self.plocks.stopped(lockspace_id(&lockspace));
                self.kernel.stop(&lockspace)
            }
            Effect::Start { lockspace, change, members } => {
                let me = self.core.cluster().map(|cluster| cluster.me);
                let me = me.ok_or_else(|| io::Error::other("a start needs the cluster"))?;
                self.kernel.start(&lockspace)?;
                self.refresher.note_start();
                self.plocks.started(lockspace_id(&lockspace), change, me, &members)
            }
            Effect::Finish { lockspace, result } => {
                let result = result.map_err(|refusal| {
                    self.log_refusal(&lockspace, &refusal.to_string());
                    errno(&refusal)
                });
                self.kernel.finish(lockspace.as_ref(), result)
            }
            Effect::Release(lockspace) => {
                self.kernel.release(lockspace.as_ref())?;
                self.plocks.released(lockspace_id(&lockspace))
            }
        }
    }
}

/// Fails if the original `dlm_controld` steers the kernel.
fn refuse_original() -> Result<(), ControlError> {
    let socket = Socket::new(Domain::UNIX, Type::STREAM.nonblocking(), None)?;
    // Any user can take an abstract name.
    if socket.connect(&SockAddr::unix(ORIGINAL_SOCKET)?).is_ok()
        && getsockopt(&socket, sockopt::PeerCredentials).is_ok_and(|peer| peer.uid() == 0)
    {
        return Err(ControlError::Failed(
            "the dlm_controld of the package dlm is running; unmount the shared file systems and \
             stop it first"
                .into(),
        ));
    }
    Ok(())
}

/// Returns the error that the joining program gets.
fn errno(refusal: &Refusal) -> Errno {
    match refusal {
        Refusal::OlderNodes(_) => Errno::EPROTONOSUPPORT,
        Refusal::AddressChanged => Errno::EADDRNOTAVAIL,
        Refusal::LinkDown => Errno::EHOSTUNREACH,
        Refusal::FencingDisabled | Refusal::Arbitrator | Refusal::Fenced | Refusal::NotMember => {
            Errno::EPERM
        }
    }
}
