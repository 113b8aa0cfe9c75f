//! Chooses the cause of an action among the triggers of its plan.

use std::collections::BTreeSet;
use std::rc::Rc;

use model::journal::{ActionList, JournalEvent, Mention, PlannedAction, Reason, list_within};
use model::{AgentAction, ExecStatus, OcfCode, base_id};
use status::time::Time;

use crate::history::entry::{Cause, Entry};
use crate::history::scope::Scope;

/// The maximum length, in characters, of the list of changes that is quoted as a cause.
const CAUSE_CHARS_MAX: usize = 100;

/// The maximum number of triggers that a plan takes over from earlier ones.
const EARLIER_MAX: usize = 100;

/// An operation of a plan. The resource has no instance number.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Action<'a> {
    name: AgentAction,
    resource: &'a str,
    pub(super) node: &'a str,
}

/// The event of a plan.
#[derive(Clone, Copy)]
pub(super) struct Plan<'a> {
    pub(super) entry: &'a Entry,
    pub(super) number: u64,
    pub(super) reasons: &'a [Reason],
    pub(super) actions: &'a ActionList,
}

#[derive(Clone, Copy)]
enum Source<'a> {
    Event(&'a Entry),
    /// A reason that has no event of its own, with the time of its plan.
    Reason(&'a Reason, Time),
}

/// An event or a reason that has led to a plan.
#[derive(Clone)]
pub(super) struct Trigger<'a> {
    source: Source<'a>,
    /// The resources that were active on a lost or fenced node, if that is known.
    stranded: Option<Rc<BTreeSet<&'a str>>>,
    is_of_takeover: bool,
    /// The resources on which a plan has acted since this trigger.
    handled: BTreeSet<&'a str>,
}

/// The triggers of a plan, and of the unfinished plans before it.
#[derive(Clone, Default)]
pub(super) struct Triggers<'a> {
    known: Vec<Trigger<'a>>,
    has_unknown: bool,
}

impl<'a> Action<'a> {
    pub(super) fn new(name: AgentAction, resource: &'a str, node: &'a str) -> Self {
        Self { name, resource: base_id(resource), node }
    }

    fn is_stop(&self) -> bool {
        matches!(self.name, AgentAction::Stop | AgentAction::Demote)
    }

    fn is_start(&self) -> bool {
        matches!(self.name, AgentAction::Start | AgentAction::Promote | AgentAction::MigrateFrom)
    }

    /// Returns the stop of the instance that this action starts, if it starts one.
    pub(super) fn stop_of_started(&self) -> Option<Self> {
        let starts = matches!(self.name, AgentAction::Start | AgentAction::MigrateFrom);
        starts.then_some(Self { name: AgentAction::Stop, ..*self })
    }
}

impl<'a> Plan<'a> {
    pub(super) fn is_takeover(self) -> bool {
        self.reasons.iter().any(Reason::is_takeover)
    }

    /// Returns the listed operations, without monitors.
    pub(super) fn operations(self) -> impl Iterator<Item = Action<'a>> {
        self.actions.listed.iter().filter_map(|action| match action {
            PlannedAction::Run(name, resource, node) if *name != AgentAction::Monitor => {
                Some(Action::new(name.clone(), resource.as_str(), node.as_str()))
            }
            _ => None,
        })
    }
}

/// Returns `true` if a plan with this reason does the work that an earlier one has left.
pub(super) fn continues(reason: &Reason) -> bool {
    matches!(reason, Reason::Continued | Reason::OperationEnded(_))
}

/// Returns `true` if a reason is a change in the cluster, and not a step of the DC's own work.
fn is_change(reason: &Reason) -> bool {
    use Reason as R;
    matches!(
        reason,
        R::ConfigurationChanged
            | R::Recheck
            | R::NoQuorum
            | R::AttributeChanged(..)
            | R::LeaveAsked(_)
            | R::LeaveWithdrawn(_)
            | R::Left(_)
            | R::Lost(_)
            | R::Removed(_)
            | R::Unresponsive(_)
            | R::MaintenanceEnded(_)
            | R::Fenced(_)
            | R::Unfenced(_)
            | R::Failed(..)
            | R::Recovered(..)
            | R::Probed(..)
            | R::FailureCounted(..)
            | R::AgentChanged(_)
            | R::NodeFailuresCleared(_)
            | R::FailuresCleared(_)
            | R::Outdated(_)
            | R::Unreachable(_)
            | R::Reachable(_)
            | R::Returned(_)
            | R::TicketGranted(_)
            | R::TicketExpired(_)
            | R::TicketRevoked(_)
            | R::TicketInStandby(_)
            | R::TicketActivated(_)
    )
}

impl<'a> Triggers<'a> {
    /// Prepares for the triggers of the plan that follows `previous`.
    pub(super) fn begin_plan(&mut self, previous: Option<Plan<'a>>) {
        let surplus = self.known.len().saturating_sub(EARLIER_MAX);
        self.has_unknown |= surplus > 0;
        self.known.drain(..surplus);
        let actions = previous.into_iter().flat_map(|plan| &plan.actions.listed);
        for mention in actions.flat_map(PlannedAction::mentions) {
            let Mention::Resource(id) = mention else { continue };
            for trigger in &mut self.known {
                trigger.handled.insert(base_id(id.as_str()));
            }
        }
    }

    /// Adds a trigger. The fencing of a lost node is only a consequence of the loss, and explains
    /// nothing once the node has joined again.
    pub(super) fn add(&mut self, trigger: Trigger<'a>) {
        let is_fencing_after = |fencing: &Trigger<'_>, loss: &Trigger<'_>| {
            matches!((fencing.journal_event(), loss.journal_event()),
                (Some(JournalEvent::Fenced { node, .. }), Some(JournalEvent::Lost { node: lost, .. }))
                    if node == lost)
        };
        let is_over = |fencing: &Trigger<'_>| {
            matches!((fencing.journal_event(), trigger.journal_event()),
                (Some(JournalEvent::Fenced { node, .. }), Some(JournalEvent::Joined { node: back, .. }))
                    if node == back)
        };
        self.known.retain(|known| !is_fencing_after(known, &trigger) && !is_over(known));
        if !self.known.iter().any(|known| is_fencing_after(&trigger, known)) {
            self.known.push(trigger);
        }
    }

    /// Adds a reason of `plan` for which no event was recorded since the previous plan.
    pub(super) fn add_reason(&mut self, reason: &'a Reason, plan: Plan<'a>) {
        // The fail count can follow its failure in a plan of its own.
        let is_counted = |one: &&mut Trigger<'_>| {
            matches!(reason, Reason::FailureCounted(..))
                && one.journal_event().is_some_and(|event| reason.names(event))
        };
        if let Some(failure) = self.known.iter_mut().rfind(is_counted) {
            failure.handled.clear();
        } else if is_change(reason) {
            let source = Source::Reason(reason, plan.entry.time);
            let handled = BTreeSet::new();
            self.known.push(Trigger { source, stranded: None, is_of_takeover: false, handled });
        } else if !continues(reason) && !reason.is_takeover() {
            self.note_unknown();
        }
    }

    /// Records that something else may have led to the plan.
    pub(super) fn note_unknown(&mut self) {
        self.has_unknown = true;
    }

    /// Returns the cause of an action of `plan`, or `None` if the triggers do not show it.
    pub(super) fn choose(
        &self,
        plan: Plan<'_>,
        action: &Action<'_>,
        scope: Option<&Scope>,
    ) -> Option<Cause> {
        let resource = action.resource;
        let own = plan.operations().filter(|one| one.resource == resource);
        let own: Vec<Action<'_>> = own.chain([action.clone()]).collect();
        // A partition that starts resources ignores its lack of quorum.
        let obeys_quorum = !plan.operations().any(|one| one.is_start());
        let scope = scope.filter(|scope| scope.is_own(resource));
        let relations: [&dyn Fn(&Trigger<'_>) -> bool; 6] = [
            &|one| action.is_stop() && one.is_shutdown_of(action.node),
            &|one| action.is_stop() && obeys_quorum && one.is_lack_of_quorum(),
            &|one| one.is_failure_of(resource, action.node),
            &|one| one.has_stranded(action),
            &|one| one.concerns(resource) || own.iter().any(|action| one.moves(action)),
            &|one| {
                scope.zip(one.journal_event()).is_some_and(|(scope, event)| scope.depends_on(event))
            },
        ];
        let related = relations.into_iter().find_map(|is_related| {
            let open = self.known.iter().filter(|one| !one.handled.contains(resource));
            let related: Vec<&Trigger<'_>> = open.filter(|one| is_related(one)).collect();
            (!related.is_empty()).then_some(related)
        });
        let is_empty_node =
            |one: &Trigger<'_>| one.stranded.as_ref().is_some_and(|all| all.is_empty());
        let candidates = match related {
            Some(related) => related,
            None if self.has_unknown || self.known.iter().any(is_empty_node) => return None,
            None => self.known.iter().collect(),
        };
        let last = candidates.last()?.cause()?;
        if candidates.iter().all(|one| one.cause().is_some_and(|cause| cause.text == last.text)) {
            return Some(last);
        }
        // Naming one of several changes could blame the wrong person.
        let is_changed =
            |one: &&Trigger<'_>| matches!(one.journal_event(), Some(JournalEvent::Changed { .. }));
        let reason = Source::Reason(&Reason::ConfigurationChanged, plan.entry.time);
        reason.cause().filter(|_| candidates.iter().all(is_changed))
    }
}

impl<'a> Trigger<'a> {
    pub(super) fn event(
        entry: &'a Entry,
        stranded: Option<Rc<BTreeSet<&'a str>>>,
        is_of_takeover: bool,
    ) -> Self {
        Self { source: Source::Event(entry), stranded, is_of_takeover, handled: BTreeSet::new() }
    }

    fn journal_event(&self) -> Option<&'a JournalEvent> {
        match self.source {
            Source::Event(entry) => entry.event.as_ref(),
            Source::Reason(..) => None,
        }
    }

    fn cause(&self) -> Option<Cause> {
        self.source.cause()
    }

    fn is_shutdown_of(&self, name: &str) -> bool {
        matches!(self.journal_event(), Some(JournalEvent::LeaveAsked { node }) if node.as_str() == name)
            || matches!(self.source, Source::Reason(Reason::LeaveAsked(node), _) if node.as_str() == name)
    }

    fn is_lack_of_quorum(&self) -> bool {
        matches!(self.journal_event(), Some(JournalEvent::TookOver { .. }))
            || matches!(self.source, Source::Reason(Reason::NoQuorum, _))
    }

    fn is_failure_of(&self, id: &str, name: &str) -> bool {
        matches!(self.journal_event(), Some(JournalEvent::Operation { resource, node, .. })
            if base_id(resource.as_str()) == id && node.as_str() == name)
    }

    /// Returns `true` if `action` starts a resource of the lost node on another node.
    fn has_stranded(&self, action: &Action<'_>) -> bool {
        let lost = self.journal_event().and_then(JournalEvent::node);
        action.is_start()
            && self.stranded.as_ref().is_some_and(|all| all.contains(action.resource))
            && lost.is_none_or(|node| node.as_str() != action.node)
    }

    fn concerns(&self, resource: &str) -> bool {
        match self.source {
            Source::Event(entry) => entry.event.as_ref().is_some_and(|one| one.concerns(resource)),
            Source::Reason(reason, _) => reason.mentions().into_iter().any(|one| one.is(resource)),
        }
    }

    /// Returns `true` if the trigger closes the node of a stop, or opens the node of a start.
    fn moves(&self, action: &Action<'_>) -> bool {
        match self.journal_event() {
            Some(JournalEvent::Changed { standby, .. }) => {
                standby.get(action.node).is_some_and(|is_on| *is_on != action.is_start())
            }
            // A new DC starts resources on any member, also if another one has brought the quorum.
            Some(JournalEvent::Joined { node, .. }) => {
                !self.is_of_takeover && action.is_start() && node.as_str() == action.node
            }
            _ => !action.is_start() && self.is_shutdown_of(action.node),
        }
    }
}

impl Source<'_> {
    fn cause(self) -> Option<Cause> {
        match self {
            Self::Event(entry) => Some(cause_from(entry, clause(entry)?)),
            Self::Reason(reason, time) => {
                Some(Cause { text: reason.to_string(), time, user: None, id: None })
            }
        }
    }
}

pub(super) fn cause_from(trigger: &Entry, text: String) -> Cause {
    Cause {
        text,
        time: trigger.time,
        user: trigger.user().map(str::to_owned),
        id: Some(trigger.id),
    }
}

/// Describes an event as the cause of an operation. Returns `None` if this kind of event never
/// triggers a scheduler run.
fn clause(entry: &Entry) -> Option<String> {
    Some(match entry.event.as_ref()? {
        JournalEvent::Changed { user, summary: Some(summary), .. } => format!("{user} {summary}"),
        JournalEvent::Changed { user, changes, more, .. } => {
            let changes = list_within(changes, "; ", CAUSE_CHARS_MAX, *more);
            format!("{user} changed the configuration ({changes})")
        }
        JournalEvent::Operation { resource, node, action, interval_ms: 0, rc, status, .. }
            if action == "monitor" =>
        {
            let is_done = *status == ExecStatus::Done;
            let result = if is_done { OcfCode::from_code(*rc).text() } else { status.text() };
            format!("a probe of {resource} on {node} returned '{result}'")
        }
        JournalEvent::Operation { resource, node, action, .. } => {
            format!("the {action} of {resource} on {node} failed")
        }
        JournalEvent::TookOver { quorate: false, .. } => "there was no quorum".to_owned(),
        JournalEvent::Lost { node, orderly: true, .. } => format!("{node} left"),
        JournalEvent::Lost { node, reason: None, .. } => format!("{node} was lost"),
        JournalEvent::Lost { node, reason: Some(why), .. } => format!("{node} was lost ({why})"),
        JournalEvent::Joined { node, .. } => format!("{node} joined"),
        // The proof may be an operator's word.
        JournalEvent::Fenced { node, .. } => format!("{node} was confirmed off"),
        JournalEvent::LeaveAsked { node } => format!("the cluster was being stopped on {node}"),
        // One cleanup has an event for each node.
        JournalEvent::Cleared { resource, .. } => format!("the records of {resource} were cleared"),
        _ => return None,
    })
}
