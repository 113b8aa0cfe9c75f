//! The reasons for a plan, and its actions.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{AgentAction, NodeName, OcfCode, ResourceId};

use super::stored::{Field, Mention, Parser, captures, sentences};

sentences! {
    /// The reason why the DC has made a new plan or has interrupted one.
    Reason {
        ConfigurationChanged = "the configuration changed";
        Continued = "the previous plan was interrupted";
        Recheck = "it is time to check rules and failure timeouts";
        NewDc = "there is a new DC";
        HalfLost = "half of the nodes are lost";
        PeerLost = "the other node of this pair is lost";
        NoQuorum = "there is no quorum";
        FencingNotice = "a node is fenced";
        Hidden = "of something that the access lists hide";
        NoLastRouter = "no leaving node has to connect any more"
            => "the leaving nodes no longer need to connect to remote nodes";

        Joined(node: NodeName) = "{node} joined";
        Reported(node: NodeName) = "{node} reported its resources";
        LeaveAsked(node: NodeName) = "{node} asks to leave";
        LeaveWithdrawn(node: NodeName) = "{node} stays" => "{node} is no longer leaving";
        Left(node: NodeName) = "{node} left";
        Lost(node: NodeName) = "{node} is lost";
        LostWithLockspace(node: NodeName) = "{node} is lost and has a lockspace";
        Removed(node: NodeName) = "{node} was removed";
        Silent(node: NodeName) = "{node} does not answer" => "{node} has not reported its resources";
        Unresponsive(node: NodeName) = "{node} does not respond";
        OtherDc(node: NodeName) = "{node} takes its commands from another DC";
        Arbitrator(node: NodeName) = "{node} is an arbitrator";
        NoArbitrator(node: NodeName) = "{node} is no longer an arbitrator";
        MaintenanceEnded(node: NodeName) = "{node} is no longer in maintenance";
        ResourcesLocked(node: NodeName) = "resources are locked to {node}";
        AttributeChanged(name: String, node: NodeName) = "attribute {name} of {node} changed";

        Condemned(node: NodeName) = "{node} must be fenced";
        FencingRetried(node: NodeName) = "the fencing of {node} is tried again";
        Fenced(node: NodeName) = "{node} is confirmed off";
        FencedEarlier(node: NodeName) = "{node} was confirmed off, but is in a later boot"
            => "{node} was confirmed off, but has booted since";
        FencedButActive(node: NodeName) = "{node} was fenced and still runs resources";
        Unfenced(node: NodeName) = "{node} is unfenced";
        UnfencedEarlier(node: NodeName) = "{node} was unfenced, but is in a later boot"
            => "{node} was unfenced, but has rebooted since";
        MayBeUnfenced(node: NodeName) = "{node} may be unfenced";
        ProbedBeforeUnfencing(node: NodeName) = "{node} is probed before it is unfenced";
        MayBeCutOff(node: NodeName) = "{node} may have been cut off";
        MayBeRunning(node: NodeName) = "{node} may be running";
        RunsNothing(node: NodeName) = "{node} is known to run nothing";

        Failed(action: AgentAction, resource: ResourceId, node: NodeName)
            = "{action} of {resource} on {node} failed";
        Recovered(action: AgentAction, resource: ResourceId, node: NodeName)
            = "{action} of {resource} on {node} works again";
        Unplanned(action: AgentAction, resource: ResourceId, node: NodeName)
            = "{action} of {resource} on {node} was not planned";
        NotRun(action: AgentAction, resource: ResourceId, node: NodeName)
            = "{action} of {resource} on {node} came to nothing"
            => "{action} of {resource} on {node} was not executed";
        NotCancelled(action: AgentAction, resource: ResourceId, node: NodeName)
            = "the end of {action} of {resource} on {node} came to nothing"
            => "{action} of {resource} on {node} was not cancelled";
        Probed(resource: ResourceId, node: NodeName, result: OcfCode)
            = "a probe of {resource} on {node} says: {result}"
            => "a probe of {resource} on {node} returned '{result}'";
        NoResult(node: NodeName, resource: ResourceId) = "{node} sent no result for {resource}";
        OperationEnded(resource: ResourceId) = "the operation of {resource} has ended";
        NoMonitor(resource: ResourceId) = "{resource} has no monitor";
        AgentChanged(resource: ResourceId) = "{resource} has another agent"
            => "the agent of {resource} changed";
        FailureCounted(resource: ResourceId, node: NodeName) = "{resource} failed on {node}";
        NodeFailuresCleared(node: NodeName) = "failures on {node} are forgotten"
            => "failures on {node} were cleared";
        FailuresCleared(resource: ResourceId) = "failures of {resource} are forgotten"
            => "failures of {resource} were cleared";
        Cleanup(resources: ResourceList) = "cleanup of {resources}";
        Refresh(resources: ResourceList) = "refresh of {resources}";
        Outdated(resources: ResourceList) = "plan of {resources}"
            => "the records of {resources} were outdated";

        OperationsUnknown(node: NodeName) = "the operations of {node} are unknown";
        SourceGone(node: NodeName) = "{node} is gone";
        SourceLost(node: NodeName, resource: ResourceId)
            = "{node} was lost during the migration of {resource}";
        MigrationIncomplete(resource: ResourceId) = "the migration of {resource} cannot be completed";

        MayHaveUsedRemotes(node: NodeName) = "{node} may have used remote nodes";
        MayRunAnything(remote: NodeName) = "{remote} may run any resource";
        Disconnected(remote: NodeName) = "{remote} has no connection";
        SlowToConnect(remote: NodeName) = "{remote} does not connect";
        Unreachable(remote: NodeName) = "{remote} cannot be reached";
        Reachable(connection: ResourceId) = "{connection} can be reached again";
        Returned(connection: ResourceId) = "{connection} has returned";
        RouterChanged(connection: ResourceId) = "{connection} has another router"
            => "the connection to {connection} has moved";
        CannotReach(member: NodeName, connection: ResourceId) = "{member} cannot reach {connection}";
        CouldNotReach(member: NodeName, remote: NodeName) = "{member} could not reach {remote}";
        MayConnect(member: NodeName, remote: NodeName) = "{member} may connect to {remote} again";
        Reaches(member: NodeName, connection: ResourceId) = "{member} reaches {connection} again";

        TicketGranted(ticket: String) = "ticket {ticket} was granted";
        TicketExpired(ticket: String) = "ticket {ticket} has expired";
        TicketRevoked(ticket: String) = "ticket {ticket} was revoked";
        TicketInStandby(ticket: String) = "ticket {ticket} is in standby";
        TicketActivated(ticket: String) = "ticket {ticket} is no longer in standby";
    }
}

sentences! {
    /// An action of a plan. A resource ID may have an instance number.
    PlannedAction {
        Fence(node: NodeName) = "fence {node}";
        ShutDown(node: NodeName) = "shut down {node}";
        Probe(resource: ResourceId, node: NodeName) = "probe {resource} on {node}";
        CancelMonitor(resource: ResourceId, node: NodeName) = "cancel monitor {resource} on {node}";
        ClearFailCount(resource: ResourceId, node: NodeName)
            = "clear fail count {resource} on {node}";
        Run(action: AgentAction, resource: ResourceId, node: NodeName)
            = "{action} {resource} on {node}";
    }
}

/// The resources that one request has named.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ResourceList(pub Vec<ResourceId>);

impl Field for ResourceList {
    fn parse(text: &str) -> Option<Self> {
        text.split(", ").map(ResourceId::parse).collect::<Option<_>>().map(Self)
    }

    fn add_mentions<'a>(&'a self, mentions: &mut Vec<Mention<'a>>) {
        mentions.extend(self.0.iter().map(Mention::Resource));
    }
}

impl fmt::Display for ResourceList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.iter().map(ResourceId::as_str).collect::<Vec<_>>().join(", "))
    }
}

/// The actions of a plan. Probes and monitors come last.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<String>", into = "Vec<String>")]
pub struct ActionList {
    pub listed: Vec<PlannedAction>,
    /// The number of further actions.
    pub omitted: usize,
}

impl ActionList {
    /// The maximum number of listed actions. Released versions rely on this value to find the count
    /// of omitted actions.
    const LISTED_MAX: usize = 40;

    pub fn new(mut listed: Vec<PlannedAction>) -> Self {
        let omitted = listed.len().saturating_sub(Self::LISTED_MAX);
        listed.truncate(Self::LISTED_MAX);
        Self { listed, omitted }
    }

    pub fn is_empty(&self) -> bool {
        self.listed.is_empty()
    }
}

impl From<Vec<String>> for ActionList {
    fn from(mut items: Vec<String>) -> Self {
        let count = |item: &String| captures("and {count} more", item)?.first()?.parse().ok();
        let omitted = items.last().and_then(count);
        items.pop_if(|_| omitted.is_some());
        Self { listed: items.into_iter().map(Into::into).collect(), omitted: omitted.unwrap_or(0) }
    }
}

impl From<ActionList> for Vec<String> {
    fn from(ActionList { listed, omitted }: ActionList) -> Self {
        let count = (omitted > 0).then(|| format!("and {omitted} more"));
        listed.into_iter().map(String::from).chain(count).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that each stored form is read as its own variant, with all names, and is written back.
    fn check<T: for<'a> From<&'a str> + Into<String> + fmt::Debug>(
        forms: &[(&str, &str)],
        mentions: impl Fn(&T) -> usize,
    ) {
        for (variant, form) in forms {
            let named = form.replace("{action}", "start").replace("{result}", "not running");
            let text = named.replace(['{', '}'], "");
            let value = T::from(&text);
            assert_eq!(format!("{value:?}").split('(').next(), Some(*variant));
            assert_eq!(mentions(&value), named.matches('{').count(), "{text}");
            assert_eq!(value.into(), text);
        }
    }

    #[test]
    fn every_stored_form_is_read_as_its_variant() {
        check::<Reason>(Reason::STORED_FORMS, |one| one.mentions().len());
        check::<PlannedAction>(PlannedAction::STORED_FORMS, |one| one.mentions().len());
    }

    #[test]
    fn a_sentence_that_only_resembles_a_stored_form_is_unknown() {
        for text in ["the router of db is lost", "ser1 joined again", " joined", "cleanup of a b"] {
            assert_eq!(Reason::from(text), Reason::Unknown(text.to_owned()));
        }
    }
}
