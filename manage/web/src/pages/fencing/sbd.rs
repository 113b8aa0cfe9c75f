//! The state of sbd, and the form that enables it.

use admin::status::ClusterState;
use cib::Element;
use maud::{Html, html};

use crate::context::Context;
use crate::failure::Result;
use crate::form::{Field, FieldKind, Form, FormView, Input, Submission};
use crate::reply::Section;
use crate::ui::{self, State};

pub(super) const FORM: Form = Form { name: "sbd", view, submit };

/// Renders the section. Only a check asks pcsd whether sbd is enabled for the next start.
pub(super) fn render(
    context: &Context,
    state: &ClusterState,
    cib: &Element,
    is_check: bool,
) -> Html {
    let fencer = state.live.as_ref().and_then(|info| info.fencer.as_ref());
    let guarded = fencer.map_or(&[][..], |fencer| &fencer.self_fencing);
    let is_active = !guarded.is_empty()
        || pcs::property::value(cib, "have-watchdog").is_some_and(model::is_true);
    let is_enabled = is_check.then(|| context.session.host().is_sbd_enabled().ok()).flatten();
    let is_in_use = is_enabled.unwrap_or(is_active);
    let (sbd_state, word, note) = match (is_active, is_in_use) {
        (true, true) => (State::Well, "active", "A node that hangs is reset by its own watchdog."),
        (true, false) => {
            (State::Changing, "disabled", "It stays active until the cluster is restarted.")
        }
        (false, true) => {
            (State::Changing, "enabled", "It becomes active when the cluster is restarted.")
        }
        (false, false) => (
            State::Stopped,
            "not active",
            "With sbd, a node that hangs is reset by its own watchdog.",
        ),
    };
    let timeout = pcs::property::value(cib, "stonith-watchdog-timeout");
    let content = html! {
        p { (sbd_state.label(word)) }
        p.secondary { (note) }
        @if is_active {
            dl.facts {
                dt { "stonith-watchdog-timeout" } dd { (timeout.unwrap_or("not set")) }
                @if !guarded.is_empty() { dt { "Watchdog armed on" } dd { (guarded.join(", ")) } }
            }
        }
    };
    let enable =
        action::SbdEnable { watchdog: None, devices: Vec::new(), ..Default::default() }.into();
    let button = match (is_in_use, context.denial(&enable)) {
        (true, _) => ui::button(context, "Disable", &action::SbdDisable {}.into()),
        (false, Some(denial)) => html! { button disabled title=(denial) { "Enable…" } },
        (false, None) => ui::form_button(context, "Enable", FORM.name, &[]),
    };
    ui::section("sbd", "Watchdog (sbd)", &button, &content)
}

fn view(_: &mut Context) -> Result<FormView> {
    let fields = vec![
        Field::text("watchdog", "Watchdog device")
.placeholder("/dev/watchdog")
.help("It must exist on every node."),
        Field::new("devices", "Shared disks", FieldKind::Lines).placeholder("/dev/disk/by-id/…").help(
            "Up to three, one on each line, prepared with 'pcs stonith sbd device setup'. Without a \
             disk, a node resets itself when it loses quorum.",
        ),
    ];
    Ok(FormView::new(Section::Fencing, "Enable sbd", "/fencing", fields).introduction(
        "sbd protects all nodes after the next start of the cluster. Nothing is restarted now.",
    ))
}

fn submit(_: &mut Context, input: &Input) -> Result<Submission> {
    let (watchdog, devices) = (input.values.optional("watchdog"), input.values.lines("devices"));
    let actions = vec![action::SbdEnable { watchdog, devices, ..Default::default() }.into()];
    Ok(Submission { actions, next: "/fencing?check=true#sbd".to_owned() })
}
