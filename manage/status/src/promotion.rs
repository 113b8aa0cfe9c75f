//! Explains why a promotable clone runs without a promoted instance.

use model::{Score, base_id};
use pengine::explain::{BuiltIn, Cause, Explanation, InactionReason};

use crate::dependencies::Dependencies;
use crate::effective::effective;
use crate::indexed_cib::IndexedCib;
use crate::names::joined;
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::remedies;
use crate::root_cause::{PromotionObstacle, RootCause, Verdict};
use crate::text;
use crate::{explain_text, meta_verdict};

/// A promotable clone or bundle that is running but will have no promoted instance.
#[derive(Debug)]
pub(crate) struct MissingPromotion {
    pub(crate) clone: String,
    /// The reason why the most promising instance is not promoted.
    obstacle: PromotionObstacle,
    /// A text that gives, for all instances, the reasons why they are not promoted.
    pub(crate) reason: String,
    pub(crate) remedies: Vec<Remedy>,
}

/// The obstacle to the promotion of one instance.
struct Refusal {
    obstacle: PromotionObstacle,
    text: String,
    /// `true` if the obstacle is specific to the instance's node, so that the node's name is
    /// appended to `text`.
    is_local: bool,
    remedies: Vec<Remedy>,
}

impl MissingPromotion {
    /// Finds out why none of a clone's instances is promoted. Returns `None` if the instances are
    /// not promotable, if none runs, or if one is promoted.
    pub(crate) fn of(instances: &[&Explanation], cib: &IndexedCib<'_>) -> Option<Self> {
        if instances.iter().any(|one| one.will_be_promoted()) {
            return None;
        }
        let mut running: Vec<&Explanation> = instances.to_vec();
        running.retain(|one| one.will_run() && one.promotion.is_some());
        let score = |one: &Explanation| one.promotion.as_ref().map(|promotion| promotion.score);
        running.sort_by_key(|one| (std::cmp::Reverse(score(one)), &one.target));
        running.dedup_by_key(|one| one.target.clone());
        let clone = running.first()?.inside.last()?;
        let mut groups: Vec<(Refusal, Vec<&str>)> = Vec::new();
        for instance in running {
            let node = instance.target.as_deref()?;
            let refusal = Refusal::of(instance, clone, node, cib);
            match groups.iter_mut().find(|(known, _)| known.text == refusal.text) {
                Some((_, nodes)) => nodes.push(node),
                None => groups.push((refusal, vec![node])),
            }
        }
        // List instances without a promotion score last. Such an instance is usually a replica that
        // is not ready, so a constraint against another instance is the more useful explanation.
        groups.sort_by_key(|(refusal, _)| refusal.obstacle == PromotionObstacle::NoScore);
        let describe = |(refusal, nodes): &(Refusal, Vec<&str>)| match refusal.is_local {
            true => format!("{} on {}", refusal.text, joined(nodes)),
            false => refusal.text.clone(),
        };
        let reason = groups.iter().map(describe).collect::<Vec<_>>().join("; ");
        let (Refusal { obstacle, remedies, .. }, _) = groups.into_iter().next()?;
        Some(Self { clone: clone.clone(), obstacle, reason, remedies })
    }

    /// Returns `true` if the configuration asks for no promotion.
    pub(crate) fn is_intended(&self) -> bool {
        use PromotionObstacle::{PromotedMax, TargetRole, Unmanaged};
        matches!(self.obstacle, PromotedMax | TargetRole | Unmanaged)
    }

    /// Converts this into an explanation whose text is `lead`, followed by the reason why the clone
    /// has no promoted instance.
    pub(crate) fn into_verdict(self, lead: &str) -> Verdict {
        let Self { clone, obstacle, reason, remedies } = self;
        let text = format!("{lead}{clone} has no promoted instance: {reason}");
        Verdict::new(RootCause::NotPromoted { clone, obstacle }, text).with_remedies(remedies)
    }

    fn into_problem(self) -> Problem {
        // A missing ticket is only a notice, because in a multi-site cluster all sites but one lack
        // the ticket.
        let is_normal = self.obstacle == PromotionObstacle::Ticket;
        let severity = if is_normal { Severity::Notice } else { Severity::Critical };
        let explain = Remedy::run("See the scores", ["pcs", "resource", "explain", &self.clone]);
        let subject = Subject::Resource(self.clone.clone());
        let Self { clone, reason, remedies, .. } = self;
        let (clone, reason) = (Text::resource(clone), Text::quote(reason));
        let message = text!("{clone} has no promoted instance: {reason}", clone, reason);
        Problem::new(ProblemKind::NotPromoted, severity, subject, message)
            .with_remedy(remedies.into_iter().next().unwrap_or(explain))
    }
}

impl Refusal {
    fn of(instance: &Explanation, clone: &str, node: &str, cib: &IndexedCib<'_>) -> Self {
        let general = |obstacle, text: &str, remedies: Vec<Remedy>| Self {
            obstacle,
            text: text.to_owned(),
            is_local: false,
            remedies,
        };
        let allow = |setting| {
            vec![Remedy::run("Allow a promotion", ["pcs", "resource", "meta", clone, setting])]
        };
        match instance.still {
            Some(InactionReason::Unmanaged) => {
                let Verdict { text, remedies, .. } = meta_verdict::unmanaged(instance, cib);
                return general(PromotionObstacle::Unmanaged, &text, remedies);
            }
            Some(InactionReason::Maintenance) => {
                let remedies = Vec::from_iter(meta_verdict::end_of_maintenance(instance, cib));
                return general(PromotionObstacle::Unmanaged, "it is in maintenance", remedies);
            }
            _ => {}
        }
        let limit = option(clone, "promoted-max", cib).or_else(|| option(clone, "master-max", cib));
        if limit.as_deref() == Some("0") {
            let remedies = allow("promoted-max=1");
            return general(PromotionObstacle::PromotedMax, "promoted-max is 0", remedies);
        }
        let negative = instance.promotion.iter().filter(|total| total.score < Score::ZERO);
        let worst = negative.flat_map(|total| &total.contributions).min_by_key(|part| part.score);
        let Some(cause) = worst.map(|part| &part.cause) else {
            let blocked = instance.actions.iter().find(|action| action.blocked);
            let why = blocked.and_then(|action| explain_text::action_reason(action, instance));
            let why = why.as_deref().unwrap_or("no instance can be promoted now");
            return general(PromotionObstacle::Blocked, why, Vec::new());
        };
        let local = |obstacle, text: &str, remedies| Self {
            is_local: true,
            ..general(obstacle, text, remedies)
        };
        match cause {
            Cause::BuiltIn { name: BuiltIn::MustNotPromote } => {
                let remedies = vec![meta_verdict::allow_promotion(instance, clone, cib)];
                general(PromotionObstacle::TargetRole, "its target-role is Unpromoted", remedies)
            }
            Cause::BuiltIn { name: name @ BuiltIn::NoPromotionTicket } => {
                match crate::tickets::verdict::missing(&instance.resource, cib) {
                    Some(one) => {
                        general(PromotionObstacle::Ticket, &one.obstacle(), one.remedies())
                    }
                    None => general(PromotionObstacle::Ticket, name.description(), Vec::new()),
                }
            }
            Cause::BuiltIn { name: BuiltIn::NoPromotionScore } => {
                let text = "its agent has set no promotion score";
                local(PromotionObstacle::NoScore, text, for_score(instance, clone, node, cib))
            }
            Cause::BuiltIn { name: BuiltIn::PromotionScore } => {
                let text = "its agent has set a negative promotion score";
                local(PromotionObstacle::NoScore, text, for_score(instance, clone, node, cib))
            }
            Cause::Location { .. } | Cause::Colocation { .. } => {
                let text = format!("{} prevents a promotion", explain_text::cause(cause));
                let remedies = remedies::for_cause(cause, clone, node, cib);
                local(PromotionObstacle::Constraint, &text, remedies)
            }
            _ => {
                let remedies = remedies::for_cause(cause, &instance.resource, node, cib);
                local(PromotionObstacle::Other, &explain_text::cause(cause), remedies)
            }
        }
    }
}

fn option(clone: &str, name: &str, cib: &IndexedCib<'_>) -> Option<String> {
    effective(cib.document, cib.element(clone)?, "meta_attributes", name)
}

/// Returns the ways to give an instance a promotion score.
fn for_score(instance: &Explanation, clone: &str, node: &str, cib: &IndexedCib<'_>) -> Vec<Remedy> {
    let mut remedies = vec![Remedy::manual(format!(
        "Check the service and its replication on {node}; the agent sets a promotion score when the instance is ready"
    ))];
    // Suggest setting `master-ID` only for an anonymous clone of a primitive. Cloned groups and
    // unique clones use other attribute names.
    let is_unique = option(clone, "globally-unique", cib).is_some_and(|on| model::is_true(&on));
    if instance.inside.len() == 1 && !is_unique {
        let name = format!("master-{}", base_id(&instance.resource));
        remedies.push(Remedy::run(
            format!("Overrule the agent, but only if the data on {node} is current"),
            ["crm_attribute", "-N", node, "-l", "reboot", "-n", &name, "-v", "1"],
        ));
    }
    remedies
}

/// Returns a problem for each clone in `clones` that gets no promoted instance, unless its
/// configuration intends that.
pub(crate) fn problems(
    clones: &[&str],
    dependencies: &Dependencies<'_>,
    cib: &IndexedCib<'_>,
) -> Vec<Problem> {
    let missing = |id: &&str| MissingPromotion::of(dependencies.instances(id), cib);
    let unintended = clones.iter().filter_map(missing).filter(|one| !one.is_intended());
    unintended.map(MissingPromotion::into_problem).collect()
}
