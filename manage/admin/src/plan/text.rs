//! Formats the output of `--plan` as text.

use model::Interval;
use pcs::plan::{ChangeKind, Consequence, ElementChange, Stage};
use pcs::plan_time::Timing;

/// The maximum number of configuration changes that are listed. The rest are only counted.
const CHANGES_MAX: usize = 20;

/// The sentence for a step whose actions are withheld.
pub const UNPREDICTABLE: &str = "What the cluster would start, stop or move cannot be predicted from the parts that you may read";

/// Formats a plan as lines of text.
pub fn lines(stages: &[Stage]) -> Vec<String> {
    if stages.is_empty() {
        return vec!["Nothing to do: the configuration already has these settings".to_owned()];
    }
    let mut lines = Vec::new();
    for (at, stage) in stages.iter().enumerate() {
        lines.push(if stages.len() > 1 {
            format!("Step {} of {}:", at + 1, stages.len())
        } else {
            "Plan (nothing has been changed):".to_owned()
        });
        lines.extend(of(stage).into_iter().map(|line| format!("  {line}")));
    }
    if stages.len() > 1 {
        lines.push("Nothing has been changed".to_owned());
    }
    lines
}

fn of(stage: &Stage) -> Vec<String> {
    let mut lines = Vec::new();
    if !stage.configuration.is_empty() {
        lines.push("Configuration:".to_owned());
        lines.extend(configuration(&stage.configuration));
    }
    let titled = |title: &str, list: &[Consequence], lines: &mut Vec<String>| {
        if !list.is_empty() {
            lines.push(title.to_owned());
            lines.extend(list.iter().map(|one| format!("  {}", consequence(one))));
        }
    };
    if stage.is_quiet() {
        lines.push(quiet(stage).to_owned());
    }
    titled("The cluster would:", &stage.actions, &mut lines);
    titled("It would no longer:", &stage.prevented, &mut lines);
    titled("Regardless of this change, it will:", &stage.anyway, &mut lines);
    if !stage.actions.is_empty() && stage.actions.iter().all(|action| !action.blocked) {
        lines.push(time(&stage.time));
    }
    lines.extend(stage.warnings.iter().map(|text| format!("Warning: {text}")));
    lines
}

/// Formats configuration changes, one per line.
pub fn configuration(changes: &[ElementChange]) -> Vec<String> {
    let mut lines: Vec<String> = changes
        .iter()
        .take(CHANGES_MAX)
        .map(|change| {
            let sign = match change.fate {
                ChangeKind::Created => '+',
                ChangeKind::Changed => '~',
                ChangeKind::Removed => '-',
            };
            if let Some(owner) = &change.owner {
                return format!("  {sign} {owner}: {}", change.values.join(" "));
            }
            let value = change.value.as_ref().map(|v| format!(" ({v})")).unwrap_or_default();
            format!("  {sign} {} {}{value}", change.element, change.id)
        })
        .collect();
    if changes.len() > CHANGES_MAX {
        lines.push(format!("  … and {} more", changes.len() - CHANGES_MAX));
    }
    lines
}

fn quiet(stage: &Stage) -> &'static str {
    if stage.is_unpredictable {
        UNPREDICTABLE
    } else if stage.any_node_online {
        "The cluster would not start, stop, move or promote anything"
    } else {
        "No node of this configuration is online, so nothing would be started, stopped or moved"
    }
}

fn consequence(one: &Consequence) -> String {
    let mut line = match one.details.as_str() {
        "" => format!("{} {}", one.verb, one.subject),
        details => format!("{} {} ({details})", one.verb, one.subject),
    };
    if let Some(ms) = one.down_ms {
        line.push_str(&format!(", unavailable for about {}", Interval(ms).readable()));
    }
    if one.blocked {
        line.push_str(", but that is not possible now");
    }
    if let Some(reason) = &one.reason {
        line.push_str(&format!(", because: {reason}"));
    }
    line
}

/// Formats the estimated duration of a step.
pub fn time(timing: &Timing) -> String {
    let known = match timing.ms {
        0 if !timing.unknown.is_empty() => "The duration is not known yet".to_owned(),
        ms => format!("It takes about {}", Interval(ms).readable()),
    };
    match timing.unknown.as_slice() {
        [] => known,
        names => format!("{known}; no time is recorded for: {}", names.join(", ")),
    }
}
