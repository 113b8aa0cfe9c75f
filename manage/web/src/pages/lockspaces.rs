//! The lockspaces on the overview of a cluster with shared storage.

use maud::{Html, html};
use status::lockspaces::{Lockspace, LockspaceState};

use crate::ui::{self, State};

/// Renders the section of lockspaces, or nothing if the cluster has none.
pub(super) fn render(lockspaces: &[Lockspace]) -> Html {
    if lockspaces.is_empty() {
        return html! {};
    }
    let rows = html! { @for lockspace in lockspaces { (row(lockspace)) } };
    let table = ui::table(&["Lockspace", "State", "Members"], &rows);
    ui::section("lockspaces", "Lockspaces of shared storage", &html! {}, &table)
}

fn row(lockspace: &Lockspace) -> Html {
    let state = match lockspace.state {
        LockspaceState::Running => State::Well,
        LockspaceState::Changing => State::Changing,
        LockspaceState::Unknown => State::Unknown,
        LockspaceState::AwaitsFencing
        | LockspaceState::NoQuorum
        | LockspaceState::Stalled
        | LockspaceState::LinkDown
        | LockspaceState::Expelled => State::Failed,
    };
    html! {
        tr {
            th scope="row" { (lockspace.name) }
            td {
                (state.label(&lockspace.summary()))
                @if let Some(time) = lockspace.pause_time.filter(|_| !lockspace.is_running()) {
                    " " span.secondary { "since " (ui::time(time)) }
                }
            }
            td.grow data-label="members" {
                @for member in &lockspace.members {
                    (ui::node_link(&member.node)) " "
                    @if let Some(remark) = lockspace.remark(member) { span.secondary { "(" (remark) ")" } " " }
                }
            }
        }
    }
}
