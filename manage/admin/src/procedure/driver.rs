//! The I/O layer of [`procedure::Driver`], which runs in a child of the DC's node daemon.

use std::os::unix::process::parent_id;
use std::time::{Duration, Instant};

use client::peers::Fields;
use model::Monotonic;
use pcs::cluster::protocol::Request as HostRequest;
use procedure::{Driver, Effect, Event, Facts, Hosts, Inquiry};
use status::event_files;
use status::live::LiveInfo;
use status::procedure::{Holds, Ledger, Request, Run, holds};

use super::hosts::{self, Failure};
use crate::plan::FenceAction;
use crate::resource::CleanupRequest;
use crate::{Error, Host, Result, Session, Source};

/// The pause between two polls. It grows to a tenth of the time since the last change, up to its
/// maximum, because a hook, a boot or a stopped run can last long.
const POLL_PAUSE: Duration = Duration::from_millis(100);
const POLL_PAUSE_MAX: Duration = Duration::from_secs(1);

/// The time for which the driver waits for a start or a stop. The host finishes it in any case.
const SERVICE_TIMEOUT: Duration = Duration::from_secs(20);

/// The number of bytes that are first read from the end of the event files.
const EVENT_BYTES: u64 = 32 << 10;

/// The time after which the driver goes on without the newest events, for example on a full disk.
const EVENT_LAG_MAX: Duration = Duration::from_secs(30);

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let reason = error.to_string().replace('\n', ": ");
        Self { reason, is_unsure: procedure::is_transient(error.exit_code()) }
    }
}

/// Advances runs and removes their holds, until there is nothing left to do, another node is the DC,
/// or the parent process has ended.
///
/// # Errors
/// Fails if the node daemon cannot be asked. If it still runs, it starts a new driver.
pub fn drive(host: Host) -> Result {
    let (parent, begin) = (parent_id(), Instant::now());
    let mut shell = Shell {
        session: Session::new(Source::Cluster, host),
        ledger: None,
        is_busy: false,
        lagging_since: None,
    };
    let (mut driver, mut last_change) = (Driver::default(), (None, begin));
    let now = || Monotonic(begin.elapsed().as_millis().try_into().unwrap_or(u64::MAX));
    while parent_id() == parent {
        let Some(effects) = shell.poll(&mut driver, now)? else { break };
        let revision = shell.ledger.as_ref().map(|ledger| ledger.revision);
        if revision != last_change.0 || shell.is_busy {
            last_change = (revision, Instant::now());
        }
        if effects.is_empty() {
            super::pause((last_change.1.elapsed() / 10).clamp(POLL_PAUSE, POLL_PAUSE_MAX));
        }
        for effect in effects.into_iter().filter(|_| parent_id() == parent) {
            let result = shell.perform(effect);
            let event = match &result {
                Ok(()) => Event::Done,
                Err(Failure { is_unsure: true, .. }) => Event::Unsure,
                Err(Failure { reason, .. }) => Event::Refused(reason),
            };
            driver.handle(now(), event, &mut Vec::new());
            if result.is_err() {
                super::pause(POLL_PAUSE);
            }
        }
    }
    Ok(())
}

struct Shell {
    session: Session,
    ledger: Option<Ledger>,
    /// `true` if the cluster had work at the last poll.
    is_busy: bool,
    /// The time since which the cluster has been idle, and the files have lacked its newest event.
    lagging_since: Option<Instant>,
}

impl Shell {
    fn run(&self) -> Option<&Run> {
        self.ledger.as_ref()?.current()
    }

    /// Gathers the facts, and returns the driver's effects. Returns `None` if it is not needed here.
    fn poll(
        &mut self,
        driver: &mut Driver,
        now: impl Fn() -> Monotonic,
    ) -> Result<Option<Vec<Effect>>> {
        self.session.refresh_procedures(&mut self.ledger)?;
        let Some(ledger) = &self.ledger else { return Ok(None) };
        let inquiry = Inquiry::of(ledger);
        let hook = inquiry
            .hook
            .as_ref()
            .and_then(|hook| hosts::hook(self.session.host(), hook, false).ok());
        let hosts = match inquiry.hosts {
            true => {
                let mut info = self.session.cluster()?.info()?;
                info.nodes.retain(|node| inquiry.asks(&node.name));
                let boots = inquiry.endangered_boots.as_deref();
                hosts::inspect(self.session.host(), &info, boots, hosts::POLL_TIMEOUT)
            }
            false => Hosts::new(),
        };
        let events = recent_events(self.session.host(), ledger.current());
        let mut cluster = self.session.observe()?;
        // A step is measured from the event files, so the cluster is not idle until they are written.
        let last: Option<u64> = self.session.ask_for_ledger(Some(ledger))?.message.parse().ok();
        let own = events.iter().filter(|event| event.by.0 == cluster.info.local_id);
        let is_lagging = !cluster.info.busy && own.map(|event| event.number).max() < last;
        self.lagging_since = is_lagging.then(|| self.lagging_since.unwrap_or_else(Instant::now));
        cluster.info.busy |=
            self.lagging_since.is_some_and(|since| since.elapsed() < EVENT_LAG_MAX);
        self.is_busy = cluster.info.busy;
        if is_replaced(&cluster.info) || !(ledger.needs_driver() || holds::has_any(&cluster.cib)) {
            return Ok(None);
        }
        let facts = Facts {
            ledger,
            hosts: &hosts,
            hook: hook.as_ref(),
            events: &events,
            cluster: &cluster,
        };
        let mut effects = Vec::new();
        driver.handle(now(), Event::Poll(facts), &mut effects);
        Ok(Some(effects))
    }

    fn perform(&mut self, effect: Effect) -> Result<(), Failure> {
        let host = self.session.host();
        let send = |node: &str, request, fields: Fields| {
            hosts::send(host, node, (request, &fields), SERVICE_TIMEOUT).map(drop)
        };
        match effect {
            Effect::Record(advance) => {
                Ok(self.session.request_procedure(&Request::Advance { advance }).map(drop)?)
            }
            Effect::Hold(holds) => Ok(self.hold(&holds)?),
            Effect::StartHook(hook) => hosts::hook(host, &hook, true).map(drop),
            Effect::Stop(node) => {
                send(&node, HostRequest::ClusterStop, vec![("comes_back", "1".to_owned())])
            }
            Effect::Reboot { node, boot_id } => {
                send(&node, HostRequest::Reboot, vec![("boot_id", boot_id)])
            }
            Effect::Start(node) => send(&node, HostRequest::ClusterStart, Fields::new()),
            Effect::Cleanup { resource, node } => {
                let request = CleanupRequest {
                    resource: Some(resource),
                    node: Some(node),
                    ..CleanupRequest::default()
                };
                Ok(self.user_session().clean_up(&request)?)
            }
            Effect::Fence(node) => {
                let mut session = self.user_session();
                session.request_fencing(&node, FenceAction::Reboot).map_err(Failure::from)
            }
        }
    }

    /// Returns a session with the rights of the run's user, whom the history then names.
    fn user_session(&self) -> Session {
        let mut host = self.session.host().clone();
        if let Some(run) = self.run() {
            let tool = run.plan.kind.command();
            host.endpoint =
                client::live::Endpoint::new(host.paths.node_socket(), tool).with_user(&run.user);
        }
        Session::new(Source::Cluster, host)
    }

    fn hold(&mut self, holds: &Holds) -> Result {
        let write = |session: &mut Session| {
            let before = session.cib().map(client::live::with_empty_status)?;
            session.commit(&before, &holds.written_into(&before))
        };
        if !self.ledger.as_ref().is_some_and(Ledger::needs_driver) {
            return write(&mut self.session);
        }
        // The user may have lost the rights meanwhile, but the holds must still go.
        write(&mut self.user_session())
            .or_else(|error| if holds.is_empty() { write(&mut self.session) } else { Err(error) })
    }
}

/// Returns `true` if another node acts as the DC.
fn is_replaced(info: &LiveInfo) -> bool {
    info.dc.as_ref().is_some_and(|dc| *dc != info.local_node)
}

/// Reads the newest events, back to the beginning of the current step.
fn recent_events(host: &Host, run: Option<&Run>) -> Vec<status::events::Event> {
    let baseline = run.and_then(|run| run.position.baseline.as_ref());
    let mut bytes = EVENT_BYTES;
    loop {
        let Ok(tail) = event_files::tail(&host.paths.events_dir(), bytes) else {
            return Vec::new();
        };
        let reaches_back = baseline.is_none_or(|one| procedure::reaches_back(one, &tail.events));
        if reaches_back || tail.is_complete {
            return tail.events;
        }
        bytes *= 4;
    }
}
