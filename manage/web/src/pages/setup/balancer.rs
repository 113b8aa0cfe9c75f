//! The first three steps of the setup of a load balancer on machines without a cluster.
//!
//! All steps post to one address. The input so far travels encrypted in a hidden field, so the user
//! can go back, and can repeat a failed setup, without typing anything again.

use action::Action;
use admin::action::Change;
use admin::director::DirectorSurvey;
use admin::hosts::node_names;
use maud::{Html, html};
use serde::{Deserialize, Serialize};

use super::findings;
use super::machines::{self, CLUSTER_NAME, Machine};
use super::steps::{self, BALANCER_PATH, BALANCER_STEPS, BALANCER_TITLE, DRAFT_FIELD, GO_FIELD};
use crate::change::{self, Proposal};
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::form::{Field, FieldKind, Group, labelled};
use crate::pages::balancers;
use crate::reply::{Mode, Page, Reply};
use crate::ui::{self, State, layout};
use crate::url;
use crate::values::Values;

const DEFAULT_NAME: &str = "balancer";
const FENCING: &str = "fencing";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
enum Step {
    #[default]
    Machines,
    Service,
    Check,
}

/// The input so far. It contains passwords.
#[derive(Default, Serialize, Deserialize)]
struct Draft {
    /// The step that the browser shows.
    step: Step,
    values: Values,
    /// The machines as they were when they were checked last.
    machines: Vec<Machine>,
}

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    if context.has_cluster() {
        return Ok(Reply::Redirect(url::form("balancer", &[])));
    }
    steps::require_superuser(context)?;
    Draft::default().ask(context, Step::Machines, None)
}

pub(super) fn submit(context: &mut Context) -> Result<Reply> {
    steps::require_superuser(context)?;
    let mut draft: Draft = context.unseal(DRAFT_FIELD)?;
    steps::keep_input(&groups(draft.step), &context.form, &mut draft.values);
    match (draft.step, context.form.text(GO_FIELD)) {
        (Step::Machines, _) => match draft.survey_machines(context) {
            Ok(()) => draft.ask(context, Step::Service, None),
            Err(failure) => draft.ask(context, Step::Machines, Some(&failure)),
        },
        (Step::Service, "back") => draft.ask(context, Step::Machines, None),
        (Step::Check, "back") => draft.ask(context, Step::Service, None),
        (Step::Check, "apply") => draft.apply(context),
        (Step::Service | Step::Check, _) => draft.check(context),
    }
}

fn groups(step: Step) -> Vec<Group> {
    match step {
        Step::Machines => {
            machines::groups(machines::host_field("The other machine").required(), DEFAULT_NAME)
        }
        Step::Service => {
            let choices = labelled(&[
                ("off", "No fencing for now: both machines may then take the address"),
                ("device", "Add a fence device next: the load balancer starts after that"),
            ]);
            let label = "If the machines lose contact";
            let fencing = Field::new(FENCING, label, FieldKind::Radio(choices)).help(
                "A fence device, such as IPMI, lets one machine switch the other off. Without one, \
                 a broken link between them can break the clients' connections. The servers are \
                 not harmed.",
            );
            let mut groups = balancers::service_groups();
            groups.insert(groups.len().min(1), Group::open("", vec![fencing]));
            groups
        }
        Step::Check => Vec::new(),
    }
}

impl Draft {
    fn cluster_name(&self) -> String {
        self.values.optional(CLUSTER_NAME).unwrap_or_else(|| DEFAULT_NAME.to_owned())
    }

    /// Returns the nodes of the cluster if an earlier attempt has already created it.
    fn members(&self, context: &Context) -> Vec<String> {
        let conf = context.session.host().corosync_conf().ok();
        let own = conf.filter(|conf| conf.totem.cluster_name == Some(self.cluster_name()));
        own.as_ref().map(node_names).unwrap_or_default()
    }

    fn survey_machines(&mut self, context: &Context) -> Result<()> {
        self.values.required(machines::OTHER)?;
        self.machines = machines::survey_all(&self.values, &self.members(context))?;
        Ok(())
    }

    /// Returns the request for the load balancer. An error names its field.
    fn request(&self) -> Result<action::DirectorCreate> {
        let request = balancers::create_action(&self.values)?;
        DirectorSurvey::check_values(&request)?;
        if self.values.optional(FENCING).is_none() {
            return Err(Failure::field(FENCING, "Choose one"));
        }
        Ok(request)
    }

    /// Returns the actions of the setup. They can be repeated after an attempt that has failed.
    fn change(&self, context: &mut Context, id: &str) -> Result<Change> {
        let nodes = machines::names(&self.machines);
        let mut actions: Vec<Action> =
            self.machines.iter().map(|one| one.authenticate(&self.values)).collect();
        // This action keeps a cluster that has the same name and nodes.
        actions.push(
            action::ClusterSetup { name: self.cluster_name(), nodes, ..Default::default() }.into(),
        );
        if self.values.text(FENCING) == "off" {
            let properties = [("stonith-enabled".to_owned(), "false".to_owned())].into();
            actions.push(action::ClusterProperties { properties }.into());
        }
        let cib = context.session.configuration().unwrap_or_else(|_| cib::edit::empty());
        actions.extend(super::forms::stickiness(&cib));
        if admin::director::find(&cib, id).is_err() {
            actions.push(balancers::create_action(&self.values)?.into());
        }
        Ok(Change { actions, force: false })
    }

    /// Renders a step that has fields.
    fn ask(self, context: &Context, step: Step, failure: Option<&Failure>) -> Result<Reply> {
        let content = html! {
            @if step == Step::Machines {
                p.introduction {
                    "This machine, " strong { (layout::host_name(None)) } ", and a second one share \
                     the work: one balances, and the other takes over if the first is lost."
                }
            } @else {
                (self.machine_list())
            }
            (steps::fields(groups(step), &self.values, failure))
            div.buttons.footer {
                @if step == Step::Machines {
                    (steps::forward("Next", "service"))
                    a.button href="/" { "Cancel" }
                } @else {
                    (steps::forward("Check", "check"))
                    (steps::aside("Back", "back"))
                }
            }
        };
        self.page(context, step, &content)
    }

    fn machine_list(&self) -> Html {
        html! {
            ul.machines aria-label="Machines" {
                @for machine in &self.machines {
                    li { (State::Well.label(&machine.name)) " " code { (machine.survey.address) } }
                }
            }
        }
    }

    /// Runs the checks, and renders their results with the plan.
    fn check(mut self, context: &mut Context) -> Result<Reply> {
        let request = match self.request() {
            Ok(request) => request,
            Err(failure) => return self.ask(context, Step::Service, Some(&failure)),
        };
        if let Err(failure) = self.survey_machines(context) {
            return self.ask(context, Step::Machines, Some(&failure));
        }
        let findings = findings::collect(&self.machines, &DirectorSurvey::of(&request)?);
        let change = self.change(context, &request.director)?;
        let plan =
            Proposal::new(change, "/".to_owned(), result_path(&request.director)).preview(context);
        let content = html! {
            (findings::render(&findings, plan.is_ok()))
            details.more {
                summary { "Fingerprints of the machines' certificates" }
                dl.facts {
                    @for one in &self.machines { dt { (one.name) } dd { code { (one.survey.fingerprint) } } }
                }
            }
            @match &plan {
                Ok(preview) => (preview),
                Err(failure) => div.notice.failed.footer role="alert" tabindex="-1" {
                    strong { (failure.kind.describe().1) }
                    (ui::paragraphs(&failure.detail))
                },
            }
            div.buttons.footer {
                @if plan.is_ok() { (steps::forward("Apply", "apply")) }
                (steps::aside("Check again", "check"))
                (steps::aside("Back", "back"))
            }
        };
        self.page(context, Step::Check, &content)
    }

    /// Runs the setup as a task. If it fails, the same button runs the remaining actions again.
    fn apply(self, context: &mut Context) -> Result<Reply> {
        let id = self.request()?.director;
        let change = self.change(context, &id)?;
        change::check_rights(context, &change)?;
        context.run_task(BALANCER_TITLE.to_owned(), result_path(&id), |session| {
            session.apply_change(&change)?;
            Ok(session.settle(&change)?)
        });
        Ok(Reply::Task)
    }

    fn page(mut self, context: &Context, step: Step, content: &Html) -> Result<Reply> {
        self.step = step;
        let content = html! {
            div.guided {
                (steps::row(&BALANCER_STEPS, step as usize))
                (steps::form(context, BALANCER_PATH, &self, content)?)
            }
        };
        Ok(Page::new(None, BALANCER_TITLE, content).mode(Mode::Static).into())
    }
}

/// Returns the address of the last step.
fn result_path(director: &str) -> String {
    format!("{BALANCER_PATH}/{}", url::segment(director))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn at_most_eight_fields_are_open() {
        let groups = [Step::Machines, Step::Service, Step::Check].into_iter().flat_map(groups);
        assert!(
            groups.filter(|group| !group.is_folded).flat_map(|group| group.fields).count() <= 8
        );
    }

    #[test]
    fn a_password_is_kept_between_steps_and_never_rendered() {
        let mut values = Values::default();
        for submitted in ["other=lb2&password=sesame", "other=lb3&password="] {
            let submitted = Values::parse(submitted.as_bytes());
            steps::keep_input(&groups(Step::Machines), &submitted, &mut values);
        }
        assert_eq!((values.raw("other"), values.raw("password")), ("lb3", "sesame"));
        let page = steps::fields(groups(Step::Machines), &values, None).into_string();
        assert!(page.contains("lb3") && !page.contains("sesame"));
    }
}
