//! Formats the fencing history.

use cib::Element;
use model::Interval;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::clock::local_text;
use crate::problem::{Remedy, Text};
use crate::text;
use crate::time::Time;

/// The maximum time between the end of a fencing and the cluster noticing that the node is gone.
pub(crate) const NOTICE_DELAY_SECS: i64 = 15;

/// The state of a fencing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "FencingOutcome")]
pub enum Outcome {
    /// The fencing is in progress or waits for an operator.
    #[default]
    Pending,
    /// The fencing succeeded.
    Done,
    /// The fencing failed.
    Failed,
}

/// An entry in the fencing history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Fencing {
    /// The name of the node to fence.
    pub target: String,
    /// `reboot`, `off` or `on`.
    pub action: String,
    /// The daemon or program that requested the fencing.
    pub client: String,
    /// The node that coordinated the fencing.
    pub origin: String,
    /// The node that ran the fence agent.
    pub delegate: Option<String>,
    /// The fence devices that were used.
    pub devices: Vec<String>,
    pub outcome: Outcome,
    /// The evidence of success, or the reason why the fencing failed or is waiting.
    pub reason: String,
    /// The time of the request, in seconds since the epoch.
    pub began: i64,
    /// The time of the result, in seconds since the epoch.
    pub ended: Option<i64>,
    /// `true` if the target reappeared without having rebooted, which proves that it was never off.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refuted: bool,
    /// `true` if a reboot has left the target off, because no device switches it on again, as with
    /// `pcmk_reboot_action=off`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stays_off: bool,
    /// `true` if a reboot has switched the target off, and will switch it on when that is safe. See
    /// docs/safety.md#when-nodes-boot-without-the-others.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_kept_off: bool,
    /// `true` if a device has only cut the target off from its storage or network.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cuts_off: bool,
    /// The reason why the fencing was requested. `None` if 0.1.0 at level 0 requested it: see
    /// docs/install.md#while-the-nodes-run-different-versions.
    #[serde(default)]
    pub cause: Option<String>,
    /// The user who requested the fencing. `None` if the cluster itself requested it, or if an
    /// older version wrote the record.
    #[serde(default)]
    pub user: Option<String>,
    /// The time of the request.
    #[serde(default)]
    pub start_time: Option<Time>,
    /// The time of the result.
    #[serde(default)]
    pub end_time: Option<Time>,
    /// The time from the request to the result, including all delays and attempts.
    #[serde(default)]
    pub duration_ms: Option<u64>,
}

/// The runtime state of the fencer that affects how nodes can be fenced.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FencerInfo {
    /// The nodes that have guaranteed that their watchdogs reset them.
    pub self_fencing: Vec<String>,
    /// The devices that are skipped for a node, because their last reported success proved false.
    pub distrusted: Vec<DistrustedDevice>,
}

/// A device that is skipped for a node, because its last reported success proved false.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DistrustedDevice {
    pub device: String,
    pub node: String,
    pub reason: String,
}

impl Fencing {
    /// Returns `true` for an operator's confirmation that the target is off, which uses no device.
    pub fn is_confirmation(&self) -> bool {
        self.outcome == Outcome::Done && self.action == "off" && self.devices.is_empty()
    }

    /// Formats the fencing as one line.
    pub fn line(&self) -> String {
        let (how, when) = match self.outcome {
            Outcome::Pending => ("pending", "started"),
            Outcome::Done => ("successful", "completed"),
            Outcome::Failed => ("failed", "last-failed"),
        };
        let reason = match (self.outcome, self.reason.as_str()) {
            (Outcome::Done, _) if self.refuted => format!(" ({})", self.refutation()),
            (Outcome::Done, _) | (_, "") => String::new(),
            (_, reason) => format!(" ({reason})"),
        };
        let delegate = match self.outcome {
            Outcome::Pending => String::new(),
            Outcome::Done | Outcome::Failed => {
                format!("delegate={}, ", self.delegate.as_deref().unwrap_or_default())
            }
        };
        let at = local_text(self.ended.unwrap_or(self.began));
        let Self { target, action, client, origin, .. } = self;
        format!(
            "{action} of {target} {how}{reason}: {delegate}client={client}, origin={origin}, {when}='{at}'"
        )
    }

    /// Formats the reason, the requesting user, the duration and the evidence, one per line.
    pub fn details(&self) -> Vec<String> {
        let cause = self.cause.as_ref().map(|cause| format!("reason: {cause}"));
        let user = self.user.as_ref().map(|user| format!("user: {user}, with {}", self.client));
        let duration = self.duration_ms.map(|ms| {
            let rounded = if ms < 10_000 { ms } else { ms - ms % 1_000 };
            format!("duration: {}", Interval(rounded))
        });
        let evidence = (self.outcome == Outcome::Done).then(|| self.reason.clone());
        [cause, user, duration, evidence].into_iter().flatten().collect()
    }

    /// Returns the note shown for a fencing that reported success although its target was never
    /// off.
    fn refutation(&self) -> String {
        format!("wrong: {} was never off, it is back without a reboot", self.target)
    }
}

/// The reason why a failed fencing no longer blocks recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Resolution {
    /// The target is a cluster member and no longer needs to be fenced.
    Member,
    /// An operator has confirmed that the target is off.
    Confirmed,
    /// A later fencing of the target has succeeded.
    Fenced,
    /// The target is absent and need not be fenced, or has left the cluster.
    NotNeeded,
}

impl Resolution {
    pub(crate) fn describe(self, target: &str) -> Text {
        let target = Text::node(target);
        match self {
            Self::Member => text!("{target} is online and need not be fenced", target),
            Self::Confirmed => text!("an operator has confirmed that {target} is off", target),
            Self::Fenced => text!("a later fencing of {target} has succeeded", target),
            Self::NotNeeded => text!("nothing waits for a fencing of {target}", target),
        }
    }

    pub(crate) fn remedy(target: &str) -> Remedy {
        let advice = "Correct the cause, then clear the entry";
        Remedy::run(advice, ["pcs", "stonith", "history", "cleanup", target])
    }
}

/// Sorts fencings newest first. The times are whole seconds, so ties are decided by the order of
/// `all`, which is oldest first.
fn newest_first(all: &[Fencing]) -> Vec<&Fencing> {
    let mut sorted: Vec<&Fencing> = all.iter().rev().collect();
    sorted.sort_by_key(|fencing| std::cmp::Reverse((fencing.began, fencing.ended)));
    sorted
}

/// Returns the fencings with the given outcome, newest first. A failure is omitted if a later
/// fencing with the same target and action has finished.
pub fn with_outcome(all: &[Fencing], outcome: Outcome) -> Vec<&Fencing> {
    let mut seen: Vec<(&str, &str)> = Vec::new();
    let mut found = Vec::new();
    for fencing in newest_first(all) {
        let kind = (fencing.target.as_str(), fencing.action.as_str());
        let is_over = outcome == Outcome::Failed && seen.contains(&kind);
        if fencing.outcome != Outcome::Pending {
            seen.push(kind);
        }
        if fencing.outcome == outcome && !is_over {
            found.push(fencing);
        }
    }
    found
}

/// Returns `<fence_history>`.
pub fn xml(all: &[Fencing]) -> Element {
    let mut history = Element::new("fence_history").with("status", "0");
    for fencing in newest_first(all) {
        let (status, extended) = match fencing.outcome {
            Outcome::Pending => ("pending", "pending"),
            Outcome::Done => ("success", "success"),
            Outcome::Failed => ("failed", "failed"),
        };
        let mut event = Element::new("fence_event")
            .with("action", &fencing.action)
            .with("target", &fencing.target)
            .with("client", &fencing.client)
            .with("origin", &fencing.origin)
            .with("status", status)
            .with("extended-status", extended);
        if fencing.outcome == Outcome::Failed {
            event.set("exit-reason", &fencing.reason);
        } else if fencing.refuted {
            event.set("exit-reason", fencing.refutation());
        }
        if let Some(delegate) = &fencing.delegate {
            event.set("delegate", delegate);
        }
        if let Some(ended) = fencing.ended {
            event.set("completed", local_text(ended));
        }
        history.push(event);
    }
    history
}

#[cfg(test)]
mod tests {
    use super::{Fencing, Outcome, Resolution, with_outcome, xml};
    use crate::live::{LiveInfo, LiveNode};

    fn fencing(target: &str, outcome: Outcome, began: i64) -> Fencing {
        Fencing {
            target: target.to_owned(),
            action: "reboot".to_owned(),
            client: "pacemaker-controld".to_owned(),
            origin: "ser1".to_owned(),
            delegate: Some("ser1".to_owned()),
            devices: vec!["f".to_owned()],
            outcome,
            reason: "no route".to_owned(),
            began,
            ended: (outcome != Outcome::Pending).then_some(began + 1),
            ..Fencing::default()
        }
    }

    #[test]
    fn a_failure_after_a_successful_fencing_is_over_only_with_a_new_proof() {
        let failed = fencing("ser2", Outcome::Failed, 200);
        let resolution = |fencings| {
            let nodes = vec![LiveNode { id: 2, name: "ser2".to_owned(), ..LiveNode::default() }];
            let mut snapshot = crate::facts::seen(&cib::Element::new("cib"));
            snapshot.merge_live(&LiveInfo { nodes, fencings, ..LiveInfo::default() });
            Resolution::of(&failed, &snapshot)
        };
        let done = |began| fencing("ser2", Outcome::Done, began);
        assert_eq!(resolution(vec![failed.clone()]), Some(Resolution::NotNeeded));
        assert_eq!(resolution(vec![done(100), failed.clone()]), None);
        let fenced_again = vec![done(100), failed.clone(), done(300)];
        assert_eq!(resolution(fenced_again), Some(Resolution::Fenced));
    }

    #[test]
    fn only_a_refuted_confirmation_is_marked() {
        let right = fencing("ser2", Outcome::Done, 100);
        let wrong = Fencing { refuted: true, ..right.clone() };
        let wanted = "reboot of ser2 successful: delegate=ser1, client=";
        assert!(right.line().starts_with(wanted), "{}", right.line());
        let wanted = "reboot of ser2 successful (wrong: ser2 was never off, it is back without a reboot): delegate=ser1, client=";
        assert!(wrong.line().starts_with(wanted), "{}", wrong.line());
        let [right, wrong] = [right, wrong].map(|one| {
            let json = serde_json::to_string(&one).expect("written");
            (json.contains("refuted"), xml(&[one]).to_xml_compact().contains("never off"))
        });
        assert_eq!((right, wrong), ((false, false), (true, true)));
    }

    #[test]
    fn a_failure_is_shown_until_a_later_try_goes_well() {
        let all = [
            fencing("ser2", Outcome::Failed, 100),
            fencing("ser2", Outcome::Failed, 200),
            fencing("ser3", Outcome::Failed, 100),
            fencing("ser3", Outcome::Done, 200),
            fencing("ser4", Outcome::Pending, 300),
        ];
        let names = |outcome| {
            let found = with_outcome(&all, outcome);
            found.iter().map(|f| format!("{}@{}", f.target, f.began)).collect::<Vec<_>>()
        };
        assert_eq!(names(Outcome::Failed), ["ser2@200"]);
        assert_eq!(names(Outcome::Done), ["ser3@200"]);
        assert_eq!(names(Outcome::Pending), ["ser4@300"]);
        assert_eq!(xml(&all).children().count(), all.len());
        let line = all[0].line();
        let wanted = "reboot of ser2 failed (no route): delegate=ser1, client=pacemaker-controld, origin=ser1, last-failed='";
        assert!(line.starts_with(wanted), "{line}");
    }
}
