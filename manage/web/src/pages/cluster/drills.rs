//! The last drill and the last rolling restart, and the proofs of all drills.

use std::ops::Range;

use admin::procedure::{Ability, ProofState, ProofStatus};
use maud::{Html, html};
use status::procedure::{self, Finding, Kind, Ledger, Run, Step};

use super::{abort, frame};
use crate::context::Context;
use crate::failure::Result;
use crate::procedures::{self, Record};
use crate::reply::Reply;
use crate::ui::{self, State, notices};
use crate::url;

/// The number of rows or findings that are shown. The others are folded.
const UNFOLDED_MAX: usize = 16;

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let content = match procedures::read(context) {
        Ok(record) => render(context, &record),
        Err(failure) => notices::unreadable(&failure),
    };
    Ok(frame::page(context, url::DRILLS, &content).into())
}

fn render(context: &Context, Record { ledger, proofs }: &Record) -> Html {
    let mut kinds = [Kind::Drill, Kind::RollingRestart];
    kinds.sort_by_key(|kind| std::cmp::Reverse(ledger.last_of(*kind).map(|run| run.number)));
    html! {
        @for kind in kinds { (section(context, ledger, kind)) }
        (ui::section("proofs", "What drills have proved", &html! {}, &proof_table(proofs)))
    }
}

fn section(context: &Context, ledger: &Ledger, kind: Kind) -> Html {
    let run = ledger.last_of(kind);
    let (heading, purpose) = match kind {
        Kind::Drill => (
            "Drill",
            "A drill moves each service to each node that may run it, and back. With --fence it also fences each node.",
        ),
        Kind::RollingRestart => (
            "Rolling restart",
            "A rolling restart empties and restarts one node at a time. It can also update and reboot the hosts.",
        ),
    };
    let command = |option: &str| ui::commands(&[format!("pcs cluster {}{option}", kind.command())]);
    let content = html! {
        @if let Some(run) = run { (report(run)) } @else { p { "This cluster has had no " (kind) ". " (purpose) } }
        @match run.map(|run| run.state) {
            Some(procedure::State::Stopped) => {
                p.secondary { "To continue after a repair, run this on any node:" }
                (command(" --resume"))
            }
            _ if ledger.admit_new_run().is_err() => {},
            _ => {
                p.secondary { "To begin one, run this on any node. It shows its plan, and asks first." }
                (command(""))
            }
        }
    };
    let button = run.map(|run| abort::button(context, run)).unwrap_or_default();
    ui::section(kind.command(), heading, &button, &html! { div.run { (content) } })
}

fn report(run: &Run) -> Html {
    let state = match run.state {
        procedure::State::Running | procedure::State::Aborting => State::Changing,
        procedure::State::Stopping | procedure::State::Stopped => State::Warning,
        procedure::State::Aborted => State::Stopped,
        procedure::State::Done if run.findings().all(Finding::is_difference) => State::Well,
        procedure::State::Done => State::Warning,
    };
    let findings: Vec<Html> = run.findings().map(finding).collect();
    let outage = |one: procedure::LongestOutage<'_>| {
        html! { (ui::resource_link(one.service)) ": " (one.length()) span.secondary { " in step " (one.step) } }
    };
    let outages: Vec<Html> = run.longest_outages().into_iter().map(outage).collect();
    let interruptions: Vec<Html> = run.interruptions.iter().map(finding).collect();
    let aftermath: Vec<Html> = run.aftermath().iter().map(|line| html! { (line) }).collect();
    html! {
        p.headline {
            span data-announce { (state.label(&run.headline())) }
            span.secondary {
                "Begun at " (ui::time(run.start_time)) ", as " (run.user) "."
                @if run.state == procedure::State::Done && findings.is_empty() { " No findings." }
            }
        }
        (list("Findings", &findings))
        (list("Resumed after", &interruptions))
        (list("State at its end", &aftermath))
        (steps(run))
        (list("Longest outages", &outages))
    }
}

/// Renders a finding. Its further lines are the output of a program.
fn finding(finding: &Finding) -> Html {
    let text = finding.to_string();
    let mut lines = text.lines();
    let first = lines.next().unwrap_or_default();
    let output: Vec<&str> = lines.map(|line| line.strip_prefix("    ").unwrap_or(line)).collect();
    html! { (first) @if !output.is_empty() { pre.output { (output.join("\n")) } } }
}

fn list(heading: &str, items: &[Html]) -> Html {
    let part =
        |range: Range<usize>| html! { ul.effects { @for one in &items[range] { li { (one) } } } };
    html! { @if !items.is_empty() { div { h3 { (heading) } (folded(items.len(), 0, part)) } } }
}

/// Renders `count` items with `part`, and folds all but those around the index `focus`.
fn folded(count: usize, focus: usize, part: impl Fn(Range<usize>) -> Html) -> Html {
    let start = focus.saturating_sub(UNFOLDED_MAX / 2).min(count.saturating_sub(UNFOLDED_MAX));
    let end = count.min(start + UNFOLDED_MAX);
    html! {
        @if start > 0 { details.more { summary { (start) " earlier" } (part(0..start)) } }
        (part(start..end))
        @if end < count { details.more { summary { (count - end) " more" } (part(end..count)) } }
    }
}

fn steps(run: &Run) -> Html {
    let row = |index: usize, step: &Step| {
        let is_current = index == run.position.step;
        let (state, word) = match run.state {
            _ if index < run.position.step => (State::Well, "done"),
            state if is_current && state.is_active() => (State::Changing, "in progress"),
            procedure::State::Stopped if is_current => (State::Warning, "stopped"),
            procedure::State::Aborted if is_current => (State::Stopped, "aborted"),
            procedure::State::Aborting | procedure::State::Aborted => (State::Stopped, "left out"),
            _ => (State::Stopped, "planned"),
        };
        html! {
            tr {
                th scope="row" { (index + 1) ". " (step.task.title(&run.plan.settings)) }
                td { (state.label(word)) }
                td.grow {
                    @if state == State::Changing { (run.activity()) }
                    @else if let Some(result) = &step.result { (result.summary()) }
                    @else { span.secondary { "plan: " (step.expectation()) } }
                }
            }
        }
    };
    let all = &run.plan.steps;
    let table = |range: Range<usize>| {
        ui::table(
            &["Step", "State", "Result"],
            &html! { @for index in range { (row(index, &all[index])) } },
        )
    };
    let focus = if run.state == procedure::State::Done { 0 } else { run.position.step };
    html! { div #(format!("{}-steps", run.plan.kind.command())) { (folded(all.len(), focus, table)) } }
}

/// Renders the nodes, and then the services with the weakest proofs first.
fn proof_table(proofs: &[ProofStatus]) -> Html {
    if proofs.is_empty() {
        return ui::empty(
            "There is no node that a drill could fence, and no service that it could move.",
            &html! {},
        );
    }
    let mut sorted: Vec<&ProofStatus> = proofs.iter().collect();
    sorted.sort_by_key(|one| (one.ability, one.state));
    let row = |proof: &ProofStatus| {
        html! {
            tr {
                th scope="row" {
                    @match proof.ability {
                        Ability::Fencing => { "Fencing of " (ui::node_link(&proof.name)) }
                        Ability::Failover => { "Failover of " (ui::resource_link(&proof.name)) }
                    }
                }
                td.grow { (ui::proofs::label(proof)) }
            }
        }
    };
    let table = |range: Range<usize>| {
        ui::table(&["Ability", "Last proof"], &html! { @for one in &sorted[range] { (row(one)) } })
    };
    let is_current = |one: &&ProofStatus| one.state == ProofState::Current;
    let lacks_fencing =
        proofs.iter().any(|one| one.ability == Ability::Fencing && !is_current(&one));
    html! {
        p {
            (proofs.iter().filter(is_current).count()) " of " (proofs.len()) " proved with the present configuration."
            @if lacks_fencing { " To prove the fencing, run " code.nowrap { "pcs cluster drill --fence" } "." }
        }
        (folded(sorted.len(), 0, table))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pages::cluster::tests::with_context;
    use crate::procedures::tests::stopped_restart;

    fn page(record: &Record, may_write: bool) -> String {
        with_context(url::DRILLS, |context| {
            context.request.user.may_write = may_write;
            render(context, record).into_string()
        })
    }

    #[test]
    fn a_stopped_run_comes_first_with_its_escaped_output_and_its_current_step() {
        let record = Record {
            ledger: stopped_restart("<script>1</script>\nE: no mirror"),
            proofs: Vec::new(),
        };
        let html = page(&record, true);
        assert!(html.contains("&lt;script&gt;1&lt;/script&gt;\nE: no mirror</pre>"), "{html}");
        let at = |text| html.find(text).unwrap();
        assert!(at("22 earlier") < at("</details>") && at("</details>") < at("31. Empty n31"));
        assert!(
            at("31. Empty n31") < at("12 more")
                && at("rolling-restart --resume") < at("has had no drill")
        );
        assert!(html.contains("Abort…") && !html.contains("disabled"));
        assert!(page(&record, false).contains("disabled"));
    }

    #[test]
    fn a_cib_file_has_no_record_and_claims_no_missing_proof() {
        for target in [url::DRILLS, "/fencing", "/nodes/n1", "/resources/pinned"] {
            let Reply::Page(page) = with_context(target, crate::router::respond) else {
                unreachable!()
            };
            let html = page.content.into_string();
            assert!(
                page.section.is_some() && !html.contains("proved") && !html.contains("has had no"),
                "{html}"
            );
        }
    }
}
